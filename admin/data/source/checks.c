#include "admin/data/source/checks.h"

#include <inttypes.h>

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/data/source/disk.h"
#include "admin/data/source/psync.h"
#include "lib/base/builder.h"
#include "lib/base/number.h"
#include "lib/base/slice.h"

/* The rates are cautious guesses, in bytes of the source's memory per second. */
enum {
    MIB = 1 << 20,
    WATCH_MS = 1000,
    TRANSFER_RATE = 20 * MIB,
    IMPORT_RATE = 10 * MIB,
    TRANSFER_START_S = 10, /* The source waits for more replicas, and forks. */
    OUTAGE_S = 60,         /* The backlog should last through a restart of the tool. */
    COMMAND_NAME_SIZE_MAX = 128,
};

/* Larger figures from a source are cut to this, so that no product overflows. */
#define FIGURE_MAX ((uint64_t)1 << 44)

struct examination {
    const struct admin_source_checks *checks;
    struct admin_source_link *link;
    struct base_builder kept; /* A reply that is needed beyond the next call. */
    struct base_builder info;
    json_t *findings;
    bool stops;
    uint64_t keys, memory, write_rate, spool_needed, spool_room;
};

__attribute__((format(printf, 4, 5))) static void find(struct examination *exam, const char *code,
                                                       bool stops, const char *format, ...)
{
    struct admin_text text;
    ADMIN_FORMAT(text.text, format);
    ADMIN_JSON_APPEND(exam->findings, "code", code, "stops", stops, "text", text.text);
    exam->stops |= stops;
}

static uint64_t figure(struct base_bytes info, const char *name)
{
    uint64_t number = admin_source_info_number(info, name, 0);
    return number < FIGURE_MAX ? number : FIGURE_MAX;
}

static void name_add(struct admin_text *names, struct base_bytes name)
{
    admin_text_add(names, "%s%s", names->text[0] != '\0' ? ", " : "", admin_source_show(name).text);
}

static enum torc_status text_get(struct examination *exam, const char *command,
                                 struct base_builder *text)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(exam->link, &reply, "%s", command);
    base_builder_clear(text);
    if (status == TORC_OK)
        base_builder_append(text, reply.text);
    return status;
}

/* ---- What kind of server it is ---- */

static void role_check(struct examination *exam, struct base_bytes info)
{
    if (admin_source_is_sentinel(info)) {
        find(exam, "sentinel", true,
             "The source is a Sentinel, which has no data. Give the address of the primary; "
             "SENTINEL MASTERS lists it.");
    } else if (admin_source_is_replica(info)) {
        find(exam, "replica", true,
             "The source is a replica, so it cannot tell when the last write has arrived. Give the "
             "address of its primary: host %s, port %" PRIu64 ".",
             admin_source_show(admin_source_info_text(info, "master_host")).text,
             figure(info, "master_port"));
    }
}

/* ---- What torc cannot take ---- */

static void data_check(struct examination *exam, struct base_bytes info)
{
    struct admin_text modules = {""}, databases = {""};
    struct base_bytes name, value, policy = admin_source_info_text(info, "maxmemory_policy");
    for (struct base_bytes rest = info; admin_source_info_next(&rest, &name, &value);) {
        struct base_bytes module = admin_source_info_part(value, "name");
        uint64_t database, keys;
        /* These two are part of the server. The check of the commands notices vector sets. */
        if (base_slice_is(name, "module") && !base_slice_is(module, "lua") &&
            !base_slice_is(module, "vectorset"))
            name_add(&modules, module);
        if (base_slice_skip(&name, "db") && base_number_read_unsigned(name, &database) &&
            base_number_read_unsigned(admin_source_info_part(value, "keys"), &keys)) {
            exam->keys += keys < FIGURE_MAX ? keys : FIGURE_MAX;
            if (database >= exam->checks->database_count &&
                (exam->checks->is_excluded == NULL ||
                 !exam->checks->is_excluded(exam->checks->context, database)))
                name_add(&databases, name);
        }
    }
    if (databases.text[0] != '\0')
        find(exam, "databases", true,
             "torc has the databases 0 to %" PRIu64 ", but the source has keys in these: %s. Move "
             "or delete those keys, or leave them out with --exclude-database.",
             exam->checks->database_count - 1, databases.text);
    if (modules.text[0] != '\0')
        find(exam, "modules", false,
             "The source has loaded modules: %s. torc takes neither their values nor their "
             "commands.",
             modules.text);
    if (figure(info, "maxmemory") != 0 && policy.size > 0 && !base_slice_is(policy, "noeviction"))
        find(exam, "eviction", false,
             "The source evicts keys (maxmemory-policy %s). torc evicts none, so after the move "
             "only expiries and deletions limit the data.",
             admin_source_show(policy).text);
    if (exam->checks->scans && !admin_source_text_has(info, "cmdstat_") &&
        !admin_source_text_has(info, "rdb_changes_since_last_save:"))
        find(exam, "changes_hidden", !exam->checks->is_trial,
             "The source's INFO counts neither changes nor commands, so nothing shows whether a "
             "copy lacks writes. Stop all writers first. An import with --trial then copies the "
             "keys, and does not compare them.");
    if (exam->checks->scans)
        return;
    if (admin_source_major_version(info) < 7)
        find(exam, "old_version", false,
             "The source is older than Redis 7.0, and following it is not tested. It may send "
             "scripts "
             "instead of their effects, and expiries that count from the time of their arrival.");
    if (admin_source_info_text(info, "min_slaves_good_slaves").size > 0)
        find(exam, "min_replicas", false,
             "The source counts the tool as a replica for min-replicas-to-write and WAIT, but the "
             "tool cannot take over. While it runs, one real replica less satisfies them.");
}

/* Reads a reply to COMMAND INFO, whose third item lists the command's flags. */
static bool is_write(struct admin_source_reply reply)
{
    struct admin_source_reply command, flags = {.type = ADMIN_SOURCE_NULL}, flag;
    if (!admin_source_reply_next(&reply, &command))
        return false;
    for (int i = 0; i < 3; i++) {
        if (!admin_source_reply_next(&command, &flags))
            return false;
    }
    while (admin_source_reply_next(&flags, &flag)) {
        if (base_slice_is(flag.text, "write"))
            return true;
    }
    return false;
}

static enum torc_status commands_check(struct examination *exam)
{
    struct admin_text writes = {""};
    struct base_bytes name, value;
    enum torc_status status = text_get(exam, "INFO commandstats", &exam->kept);
    struct base_bytes stats = base_builder_bytes(&exam->kept);
    while (status == TORC_OK && admin_source_info_next(&stats, &name, &value)) {
        char lower[COMMAND_NAME_SIZE_MAX];
        struct admin_source_reply reply;
        if (!base_slice_skip(&name, "cmdstat_") || name.size > sizeof(lower) ||
            base_slice_is(admin_source_info_part(value, "calls"), "0"))
            continue;
        for (size_t i = 0; i < name.size; i++) /* Modules may name their commands in capitals. */
            lower[i] = (char)(name.data[i] >= 'A' && name.data[i] <= 'Z' ? name.data[i] | 0x20
                                                                         : name.data[i]);
        name = base_bytes_of(lower, name.size);
        if (exam->checks->has_command(name))
            continue;
        const struct base_bytes words[] = {base_bytes_text("COMMAND"), base_bytes_text("INFO"),
                                           name};
        status = admin_source_call(exam->link, words, 3, &reply);
        if (status == TORC_OK && is_write(reply))
            name_add(&writes, name);
    }
    if (!admin_source_is_answered(status))
        return status;
    if (status != TORC_OK)
        find(exam, "commands_unchecked", false, "The source's commands were not checked: %s.",
             admin_source_link_error(exam->link).text);
    /* The statistics do not say whether the writes went to excluded keys. */
    if (writes.text[0] != '\0')
        find(exam, "commands", exam->checks->is_excluded == NULL,
             "The source has run writes that torc lacks: %s. The next such write would stop the "
             "import, unless its key is excluded. If the application no longer sends them, run "
             "CONFIG RESETSTAT on the source.",
             writes.text);
    return TORC_OK;
}

/* ---- Room ---- */

/* The offset counts only while the source has a backlog. Until then the bytes of all requests stand in for it. */
static enum torc_status rate_measure(struct examination *exam, struct base_bytes before)
{
    uint64_t start_ms = admin_now_ms();
    admin_wait_delay(WATCH_MS);
    enum torc_status status = text_get(exam, "INFO", &exam->kept);
    struct base_bytes after = base_builder_bytes(&exam->kept);
    const char *counter =
        figure(before, "repl_backlog_active") != 0 ? "master_repl_offset" : "total_net_input_bytes";
    uint64_t first = admin_source_info_number(before, counter, 0),
             last = admin_source_info_number(after, counter, 0);
    if (last > first && last - first < FIGURE_MAX / 1000 &&
        figure(after, "rdb_changes_since_last_save") !=
            figure(before, "rdb_changes_since_last_save"))
        exam->write_rate = (last - first) * 1000 / (admin_now_ms() - start_ms + 1);
    return status;
}

static void spool_check(struct examination *exam)
{
    const struct admin_source_checks *checks = exam->checks;
    uint64_t seconds = exam->memory / TRANSFER_RATE + exam->memory / IMPORT_RATE + OUTAGE_S;
    exam->spool_needed = exam->memory + exam->write_rate * seconds;
    exam->spool_room = admin_source_disk_room(checks->spool_dir);
    if (exam->spool_room != UINT64_MAX)
        exam->spool_room /= checks->other_spools + 1;
    bool is_limited = checks->spool_size_max != 0 && checks->spool_size_max < exam->spool_room;
    if (is_limited)
        exam->spool_room = checks->spool_size_max;
    if (exam->spool_room < exam->spool_needed)
        find(exam, "spool_room", false,
             "The spool may need %s, but has room for %s. The import stops if the spool is full, "
             "so %s.",
             admin_bytes(exam->spool_needed).text, admin_bytes(exam->spool_room).text,
             is_limited ? "raise --spool-size-max" : "choose a larger disk for --spool");
}

/* Twice the need, in whole MiB. */
static uint64_t advised_mib(uint64_t needed)
{
    return 2 * (needed / MIB + 1);
}

static void backlog_check(struct examination *exam, struct base_bytes info)
{
    uint64_t backlog = figure(info, "repl_backlog_size"), needed = exam->write_rate * OUTAGE_S;
    if (backlog != 0 && backlog < needed)
        find(exam, "backlog", false,
             "The source's backlog of %s holds only %s of its writes. If the tool is away for "
             "longer, the import must begin anew. Run on the source: CONFIG SET repl-backlog-size "
             "%" PRIu64 "mb",
             admin_bytes(backlog).text, admin_duration(backlog * 1000 / exam->write_rate).text,
             advised_mib(needed));
}

/* Returns the smaller limit for replicas in "normal 0 0 0 slave HARD SOFT SECONDS ...". UINT64_MAX: none. */
static uint64_t buffer_limit_read(struct base_bytes text)
{
    uint64_t smallest = UINT64_MAX, limit;
    struct base_bytes word = {NULL, 0};
    while (text.size > 0 && !base_slice_is(word, "slave") && !base_slice_is(word, "replica"))
        word = base_slice_split(&text, ' ');
    for (int i = 0; i < 2; i++) {
        if (base_number_read_unsigned(base_slice_split(&text, ' '), &limit) && limit != 0 &&
            limit < smallest)
            smallest = limit;
    }
    return smallest;
}

/* The source keeps the writes in the tool's output buffer until it has sent the snapshot. */
static enum torc_status buffer_check(struct examination *exam)
{
    struct admin_source_reply reply, name, value;
    uint64_t needed = exam->write_rate * (exam->memory / TRANSFER_RATE + TRANSFER_START_S);
    enum torc_status status =
        admin_source_ask(exam->link, &reply, "CONFIG GET client-output-buffer-limit");
    if (!admin_source_is_answered(status))
        return status;
    if (status != TORC_OK) {
        find(exam, "buffer_unchecked", false,
             "The source's client-output-buffer-limit for replicas should be at least %" PRIu64
             "mb, and was not checked: %s.",
             advised_mib(needed), admin_source_link_error(exam->link).text);
    } else if (admin_source_reply_next(&reply, &name) && admin_source_reply_next(&reply, &value) &&
               buffer_limit_read(value.text) < needed) {
        find(exam, "output_buffer", false,
             "The source may write %s while it sends the snapshot, but drops a replica that is %s "
             "behind. Run on the source: CONFIG SET client-output-buffer-limit \"replica %" PRIu64
             "mb 0 0\"",
             admin_bytes(needed).text, admin_bytes(buffer_limit_read(value.text)).text,
             advised_mib(needed));
    }
    return TORC_OK;
}

/* ---- All checks ---- */

/* Stops after the role if the server cannot be followed at all, and leaves `spool_needed` 0. */
static enum torc_status examine(struct examination *exam)
{
    enum torc_status status =
        text_get(exam, exam->checks->scans ? "INFO all" : "INFO", &exam->info);
    struct base_bytes info = base_builder_bytes(&exam->info);
    if (status == TORC_OK)
        role_check(exam, info);
    if (status != TORC_OK || exam->stops)
        return status;
    exam->memory = figure(info, "used_memory");
    data_check(exam, info);
    if (exam->checks->scans)
        return rate_measure(exam, info);
    status = admin_source_psync_probe(exam->link, info);
    if (status == TORC_OK)
        status = rate_measure(exam, info);
    if (status == TORC_OK)
        status = commands_check(exam);
    if (status != TORC_OK)
        return status;
    spool_check(exam);
    backlog_check(exam, info);
    return buffer_check(exam);
}

static json_t *report(const struct examination *exam)
{
    FILE *out = exam->checks->out;
    struct base_bytes info = base_builder_bytes(&exam->info);
    bool is_valkey = admin_source_info_text(info, "valkey_version").size > 0;
    const char *server = is_valkey ? "Valkey" : "Redis";
    struct admin_text version = admin_source_show(
        admin_source_info_text(info, is_valkey ? "valkey_version" : "redis_version"));
    if (exam->spool_needed != 0 || (exam->checks->scans && !exam->stops))
        fprintf(out, "%s is %s %s, with %s keys in %s of memory.\n", exam->checks->source->name,
                server, version.text, admin_count(exam->keys).text, admin_bytes(exam->memory).text);
    if (exam->spool_needed != 0) {
        fprintf(out,
                "It takes %s of writes per second. The spool needs up to about %s, and has room "
                "for %s.\n",
                admin_bytes(exam->write_rate).text, admin_bytes(exam->spool_needed).text,
                exam->spool_room == UINT64_MAX ? "an unknown amount"
                                               : admin_bytes(exam->spool_room).text);
    }
    for (size_t i = 0; i < json_array_size(exam->findings); i++) {
        const json_t *finding = json_array_get(exam->findings, i);
        fprintf(out, "%s: %s\n", admin_json_get_truth(finding, "stops") ? "problem" : "warning",
                admin_json_get_text(finding, "text"));
    }
    fflush(out);
    return ADMIN_JSON("server", server, "version", version.text, "keys", exam->keys, "memory_bytes",
                      exam->memory, "write_bytes_per_second", exam->write_rate,
                      "spool_needed_bytes", exam->spool_needed, "spool_room_bytes",
                      admin_json_number(exam->spool_room != UINT64_MAX, exam->spool_room),
                      "findings", json_incref(exam->findings));
}

/* Other troubles, such as a server that is still loading, are left to the import itself. */
enum torc_status admin_source_psync_check(const struct admin_source *source,
                                          struct admin_error *error)
{
    struct admin_source_link *link;
    struct admin_source_reply reply;
    enum torc_status status = admin_source_link_open(source, -1 /* cancel_fd */, error, &link);
    if (status != TORC_OK)
        return TORC_IO;
    if (admin_source_ask(link, &reply, "INFO") != TORC_OK) {
        status = TORC_IO;
    } else if (!admin_source_is_sentinel(reply.text)) {
        status = admin_source_psync_probe(link, reply.text);
        status = status == TORC_DENIED || status == TORC_UNSUPPORTED ? TORC_UNSUPPORTED : TORC_OK;
    }
    ADMIN_FAIL_INTO(error, "%s", admin_source_link_error(link).text);
    admin_source_link_close(link);
    return status;
}

int admin_source_check(const struct admin_source_checks *checks, json_t **ret_json)
{
    struct admin_error error = {0};
    struct examination exam = {.checks = checks, .spool_room = UINT64_MAX};
    json_t *json = NULL;
    int code = 0;
    if (ret_json != NULL)
        *ret_json = NULL;
    if (admin_source_link_open(checks->source, -1, &error, &exam.link) != TORC_OK)
        return admin_fail("%s", error.text);
    exam.kept = exam.info = base_builder_empty(base_allocator_system());
    exam.findings = json_array();
    if (examine(&exam) != TORC_OK)
        code = admin_fail("%s", admin_source_link_error(exam.link).text);
    else
        json = report(&exam);
    if (code == 0 && exam.stops)
        code = admin_refuse("%s cannot be followed, for the reasons above; nothing was changed",
                            checks->source->name);
    if (ret_json != NULL)
        *ret_json = json;
    else
        json_decref(json);
    json_decref(exam.findings);
    base_builder_fini(&exam.kept);
    base_builder_fini(&exam.info);
    admin_source_link_close(exam.link);
    return code;
}
