#include "admin/data/redis/import.h"

#include <string.h>

#include "admin/cli/json.h"
#include "admin/data/backup/handle.h"
#include "admin/data/backup/writer.h"
#include "admin/cli/frame.h"
#include "admin/cli/progress.h"
#include "admin/cli/report.h"
#include "admin/client/mark.h"
#include "admin/data/redis/holdings.h"
#include "admin/data/redis/libraries.h"
#include "admin/configure/settings/commands.h"
#include "lib/base/hash.h"
#include "ring/token.h"

enum { MIB = 1 << 20, FLUSH_TIMEOUT_MS = 30000 };

struct import {
    const struct admin_import_wish *wish;
    const struct admin_import_server *server; /* Or NULL. */
    /* Not NULL: the cluster keeps expired keys, since the source will delete them. */
    const struct admin_import_follower *follower;
    struct admin_excluded excluded;
    struct admin_writer *writer;
    struct admin_holdings holdings;
    struct admin_libraries libraries;
    bool is_surveyed;
    char source[CLUSTER_SOURCE_SIZE]; /* Names the files in the loading mark. */

    /* The reading that is under way. */
    size_t file;
    uint64_t earlier_size; /* Bytes of the files before that one. */
    uint64_t done_mib;
    struct admin_progress progress;
    struct admin_sorter gathered;
    struct base_builder record;
};

/* ---- Reading all files ---- */

static void advance(void *context, uint64_t offset)
{
    struct import *import = context;
    uint64_t done_mib = (import->earlier_size + offset) / MIB;
    import->done_mib = done_mib > import->done_mib ? done_mib : import->done_mib;
    admin_progress_show(&import->progress, import->done_mib);
}

static void interrupt(void *context)
{
    struct import *import = context;
    admin_progress_break(&import->progress);
}

static bool entry_skips(void *context, const struct rdb_entry *entry)
{
    struct import *import = context;
    if (entry->lack == RDB_LACK_FUNCTIONS)
        return import->follower != NULL && (import->file > 0 || !import->follower->takes_functions);
    if (entry->lack == RDB_LACK_MODULE_DATA ||
        !admin_exclusions_have_key(&import->wish->exclusions, entry->database, entry->name))
        return false;
    if (!import->is_surveyed)
        admin_excluded_add(&import->excluded, entry->database, entry->name);
    return true;
}

static enum torc_status files_read(struct import *import, const char *label,
                                   struct admin_reading reading)
{
    uint64_t size = 0;
    enum torc_status status = TORC_OK;
    reading.space = &import->wish->space;
    reading.key_size_max = import->holdings.key_size_max;
    reading.value_size_max = import->holdings.value_size_max;
    reading.string_size_max = import->holdings.string_size_max;
    reading.page_size = COLLECTION_PAGE_SIZE;
    reading.skips = entry_skips;
    reading.advance = advance;
    reading.interrupt = interrupt;
    reading.context = import;
    for (size_t i = 0; i < import->wish->file_count; i++)
        size += import->wish->files[i].size;
    import->earlier_size = import->done_mib = 0;
    admin_progress_start(&import->progress, stderr, label, "MiB", size / MIB);
    for (import->file = 0; import->file < import->wish->file_count && status == TORC_OK;
         import->file++) {
        struct admin_rdb *file = &import->wish->files[import->file];
        uint64_t checksum = file->facts.checksum;
        status = admin_rdb_read(file, &reading);
        if (status == TORC_OK && import->is_surveyed && file->facts.checksum != checksum) {
            interrupt(import);
            admin_fail("%s has changed since it was checked", file->path);
            status = TORC_MALFORMED;
        }
        import->earlier_size += file->size;
    }
    if (status == TORC_OK)
        admin_progress_end(&import->progress, size / MIB);
    return status;
}

/* ---- The first reading ---- */

static bool entry_count(void *context, const struct rdb_entry *entry, struct base_bytes key)
{
    struct import *import = context;
    struct admin_libraries *libraries = &import->libraries;
    if (entry->lack == RDB_LACK_NONE && import->follower != NULL &&
        !import->follower->owns(import->follower->context, import->file, entry->name))
        return false;
    /* The text of a library is empty if it passes the limit on values. */
    if (entry->lack != RDB_LACK_FUNCTIONS || entry->string.size == 0)
        return admin_holdings_add(&import->holdings, import->file, entry, key);
    if (admin_libraries_add(libraries, entry->string, import->holdings.value_size_max))
        import->holdings.libraries = libraries->count;
    else
        admin_holdings_refuse_library(&import->holdings,
                                      base_builder_bytes(&libraries->refused_name),
                                      base_builder_bytes(&libraries->refusal));
    return true;
}

/* The source depends on the bytes of the files and on the exclusions, and not on the files' names or order. */
static void source_name(struct import *import)
{
    const struct admin_exclusions *exclusions = &import->wish->exclusions;
    uint64_t sum =
        exclusions->size == 0 ? 0 : base_hash(base_bytes_of(exclusions->rules, exclusions->size));
    for (size_t i = 0; i < import->wish->file_count; i++)
        sum += import->wish->files[i].facts.checksum;
    const struct admin_mark mark = {ADMIN_MARK_FILES, .checksum = sum,
                                    .file_count = import->wish->file_count};
    admin_mark_encode(mark, import->source);
}

static int survey(struct import *import)
{
    struct admin_holdings *holdings = &import->holdings;
    *holdings = (struct admin_holdings){
        .files = import->wish->files,
        .file_count = import->wish->file_count,
        .key_size_max = import->wish->view->map.limits.key_size_max,
        .value_size_max = import->wish->view->map.limits.value_size_max,
        .string_size_max = cluster_map_string_size_max(&import->wish->view->map),
        .now_ms = import->follower != NULL ? 0 : admin_unix_ms(),
        .names.space = &import->wish->space};
    enum torc_status status =
        files_read(import, "checking", (struct admin_reading){.see = entry_count});
    if (status == TORC_OK)
        status = admin_holdings_check_twins(holdings);
    admin_holdings_fini(holdings);
    if (status != TORC_OK)
        return status == TORC_MALFORMED ? 2 : 1;
    import->is_surveyed = true;
    source_name(import);
    admin_holdings_print(holdings, admin_out());
    admin_excluded_print(&import->excluded, admin_out());
    for (size_t i = 0; i < import->wish->file_count; i++) {
        if (import->wish->files[i].facts.is_aof_base && !import->wish->is_trial)
            return admin_refuse(
                "%s is the base of an append-only file, and lacks all later writes. `redis-cli "
                "--rdb FILE` gets a whole snapshot, and --trial imports this one",
                import->wish->files[i].path);
    }
    if (holdings->lack_count > 0 && import->follower != NULL)
        return 2;
    if (holdings->lack_count > 0 && !import->wish->skips)
        return admin_refuse("torc cannot take all that the files hold, so nothing was imported. "
                            "Change that in Redis and save again, or add --skip-unsupported to "
                            "leave it out");
    return 0;
}

/* ---- The second reading ---- */

/*
 * Redis saves keys in the order of its hash table, and the writer batches only neighbours of one shard. So
 * records wait in a sorter until its memory is full, under their shard and token:
 *
 *     u64 expiry, u8 whether it is a collection, u32 size of the key, key, value
 */
enum { GATHERED_HEAD_SIZE = 13 };

static bool gathered_write(void *context, struct collection_item item)
{
    const struct import *import = context;
    const uint8_t *at = item.value.data;
    struct base_bytes key = base_bytes_of(at + GATHERED_HEAD_SIZE, base_get_le32(at + 9));
    const struct admin_record record = {
        .key = key,
        .value =
            base_bytes_of(key.data + key.size, item.value.size - GATHERED_HEAD_SIZE - key.size),
        .expiry_ms = base_get_le64(at),
        .is_collection = at[8] != 0};
    return admin_writer_put(import->writer, &record);
}

/* Expired keys are written too. That deletes a collection which an earlier try has left unfinished. */
static bool record_write(void *context, const struct admin_record *record)
{
    struct import *import = context;
    const struct cluster_map *map = &import->wish->view->map;
    uint8_t place[sizeof(uint64_t)];
    if (record->continues || record->has_more) {
        admin_progress_show(&import->progress, import->done_mib);
        return admin_writer_put(import->writer, record);
    }
    uint64_t token = ring_token(record->key, map->vnode_bits);
    uint64_t shard = map->owners[ring_vnode(token, map->vnode_bits)];
    base_put_be64(place, shard << 48 | token >> 16);
    uint8_t *head = base_builder_resize(&import->record, GATHERED_HEAD_SIZE);
    base_put_le64(head, record->expiry_ms);
    head[8] = record->is_collection;
    base_put_le32(head + 9, (uint32_t)record->key.size);
    base_builder_append(&import->record, record->key);
    base_builder_append(&import->record, record->value);
    const struct collection_item item = {base_bytes_of(place, sizeof(place)),
                                         base_builder_bytes(&import->record)};
    return (admin_sorter_has_room(&import->gathered, item) ||
            admin_sorter_drain(&import->gathered, gathered_write, import)) &&
           admin_sorter_add(&import->gathered, item);
}

static bool libraries_write(struct import *import)
{
    uint8_t key[BASE_KEY_HEAD_SIZE + sizeof(BASE_KEY_FUNCTIONS)];
    const struct admin_record record = {
        .key = base_key_code_write(key, base_bytes_text(BASE_KEY_FUNCTIONS)),
        .value = base_builder_bytes(&import->libraries.row)};
    return import->libraries.count == 0 || admin_writer_put(import->writer, &record);
}

static bool keys_write(struct import *import)
{
    import->gathered = (struct admin_sorter){.space = &import->wish->space};
    import->record = base_builder_empty(import->wish->space.allocator);
    bool good =
        files_read(import, "importing", (struct admin_reading){.take = record_write}) == TORC_OK &&
        admin_sorter_drain(&import->gathered, gathered_write, import);
    admin_sorter_clear(&import->gathered);
    base_builder_fini(&import->record);
    return good;
}

/* ---- The cluster ---- */

static bool is_snapshot(const char *source)
{
    return admin_mark_decode(source).kind == ADMIN_MARK_SNAPSHOT;
}

/* Makes the checks that need no file, so that the operator does not wait for them. */
static int target_check(struct import *import, uint64_t *ret_count)
{
    const struct cluster_map *map = &import->wish->view->map;
    const enum admin_mark_kind kind = admin_mark_decode(map->settings.loading).kind;
    if (cluster_map_is_loading(map) && kind != ADMIN_MARK_FILES && kind != ADMIN_MARK_SNAPSHOT)
        return admin_loading_refuse(map->settings.loading, "imported");
    import->writer = admin_writer_new(import->wish->view);
    if (import->writer == NULL || !admin_writer_count(import->writer, ret_count))
        return 1;
    if (*ret_count > 0 && !import->wish->overwrite && !cluster_map_is_loading(map))
        return admin_fail("the cluster has %s keys, so nothing was imported. Import into an empty "
                          "cluster, or add --overwrite to write the files' keys over them",
                          admin_count(*ret_count).text);
    return 0;
}

/* Sets the mark. The cluster has served until then, so its keys and limits may have changed. */
static int clients_exclude(struct import *import, bool resumes)
{
    const struct wire_limits *limits = &import->wish->view->map.limits;
    uint64_t count;
    int code = 0;
    if (admin_loading_set(import->wish->view, import->source, true /* begins */) != 0 ||
        !admin_writer_count(import->writer, &count))
        return 1;
    if (count > 0 && !resumes && (!import->wish->overwrite || is_snapshot(import->source)))
        code = admin_fail("clients have written keys meanwhile, so nothing was imported. Import "
                          "into an empty cluster, or run it again with --overwrite");
    else if (limits->key_size_max != import->holdings.key_size_max ||
             limits->value_size_max != import->holdings.value_size_max)
        code = admin_fail("the cluster's limits have changed meanwhile, so nothing was imported; "
                          "run it again");
    if (code != 0 && !resumes)
        (void)admin_loading_set(import->wish->view, import->source, false /* begins */);
    return code;
}

/* Deletes the keys of an earlier snapshot, since the server may have deleted some of them meanwhile. */
static bool keys_delete(const struct import *import)
{
    const struct torc_bytes word = torc_bytes("FLUSHALL", strlen("FLUSHALL"));
    struct torc *torc =
        admin_handle_open(&import->wish->view->map, true /* is_loader */, FLUSH_TIMEOUT_MS);
    if (torc == NULL)
        return false;
    struct torc_reply *reply =
        torc_command(torc, (struct torc_words){&word, 1}, NULL /* options */);
    const enum torc_status status = torc_reply_status(reply);
    if (status != TORC_OK)
        admin_fail("the earlier keys cannot be deleted: %s", torc_status_text(status));
    torc_reply_free(reply);
    torc_close(torc);
    return status == TORC_OK;
}

static int server_check(const struct import *import, enum admin_import_stage stage)
{
    const struct admin_import_server *server = import->server;
    const char *mark = import->wish->view->map.settings.loading;
    const char *doubt = server != NULL ? server->doubt(server->context, stage) : NULL;
    if (doubt == NULL)
        return 0;
    if (stage == ADMIN_IMPORT_OPENED) {
        admin_fail("the cluster has opened just now, but %s. Find that client", doubt);
        return ADMIN_EXIT_WRITTEN_AFTERWARDS;
    }
    return admin_fail(
        "%s. %s run this command again, or add --trial to accept a copy that lacks writes", doubt,
        is_snapshot(mark) ? "The cluster stays closed. Stop the writers and"
        : mark[0] == '\0'
            ? "Nothing was imported. Stop the writers and"
            : admin_text("The cluster stays closed. Stop the writers, open it with %s, and",
                         ADMIN_COMMAND("loading end"))
                  .text);
}

/* Names the mark and the harms, and asks. */
static int agree(struct import *import, uint64_t count)
{
    const struct cluster_map *map = &import->wish->view->map;
    const bool resumes = cluster_map_is_loading(map);
    if (is_snapshot(map->settings.loading))
        memcpy(import->source, map->settings.loading, sizeof(import->source));
    else if (import->server != NULL && count == 0 && !resumes)
        admin_mark_encode((struct admin_mark){ADMIN_MARK_SNAPSHOT, .name = import->server->name},
                          import->source);
    if (resumes && strcmp(map->settings.loading, import->source) != 0)
        return admin_loading_refuse(map->settings.loading, "imported");
    fprintf(admin_out(), "%s keys go into cluster %s, which has %s%s.\n",
            admin_count(import->holdings.keys).text,
            admin_id_text(map->cluster.bytes, WIRE_ID_SIZE).text,
            count == 0 ? "none" : admin_count(count).text,
            resumes ? " after an interrupted import" : "");
    if (count > 0 && is_snapshot(import->source))
        admin_harm(ADMIN_DELETES_DATA, "The keys that the cluster has so far are deleted.");
    if (count > 0 && !resumes)
        admin_harm(ADMIN_DELETES_DATA, "Keys that the files have too lose their present values.");
    if (import->holdings.libraries > 0)
        fputs("The functions of the files replace those of the cluster.\n", admin_out());
    admin_harm(ADMIN_INTERRUPTS_CLIENTS,
               "Clients get the error LOADING until the import has ended.");
    return !admin_agree("Import them?");
}

/* `*count` is the number of the cluster's keys, before and afterwards. */
static int fill(struct import *import, uint64_t *count)
{
    const struct admin_holdings *holdings = &import->holdings;
    const bool resumes = cluster_map_is_loading(&import->wish->view->map);
    /* A snapshot that is stale already must not close a cluster that serves other keys. An empty one closes, so that
     * no application takes it for the copy. */
    const bool serves = *count > 0 && !resumes;
    if (agree(import, *count) != 0 ||
        (serves && server_check(import, ADMIN_IMPORT_BEFORE_KEYS) != 0) ||
        clients_exclude(import, resumes) != 0 ||
        (!serves && server_check(import, ADMIN_IMPORT_BEFORE_KEYS) != 0))
        return 1;
    if ((resumes && is_snapshot(import->source) && !keys_delete(import)) ||
        !libraries_write(import) || !keys_write(import) ||
        !admin_writer_count(import->writer, count))
        return admin_fail("the import is not complete; run it again");
    if (*count < holdings->lasting)
        return admin_fail("all keys were acknowledged, but the cluster has only %s; run it again",
                          admin_count(*count).text);
    if (server_check(import, ADMIN_IMPORT_AFTER_KEYS) != 0)
        return 1;
    if (admin_loading_set(import->wish->view, import->source, false /* begins */) != 0)
        return admin_fail(
            "all keys are imported, but clients may still get LOADING; %s opens the cluster",
            ADMIN_COMMAND("loading end"));
    if (!admin_is_json)
        printf("Imported. The cluster has %s keys%s.\n", admin_count(*count).text,
               *count < holdings->keys ? "; the others have expired" : "");
    return server_check(import, ADMIN_IMPORT_OPENED);
}

int admin_import_files(struct admin_import_wish *wish, const struct admin_import_server *server)
{
    static struct import import;
    uint64_t count = 0;
    import = (struct import){.wish = wish, .server = server};
    admin_libraries_init(&import.libraries, wish->space.allocator);
    int code = wish->only_checks ? 0 : target_check(&import, &count);
    if (code == 0 && server != NULL)
        code = server->fetch(server->context, wish);
    if (code == 0)
        code = survey(&import);
    if (code == 0 && !wish->only_checks)
        code = fill(&import, &count);
    if (admin_is_json && import.is_surveyed) {
        json_t *json = admin_holdings_json(&import.holdings);
        ADMIN_JSON_SET(json, "excluded", admin_excluded_json(&import.excluded), "keys",
                       admin_json_number(code == 0 && !wish->only_checks, count), "error",
                       admin_json_error(code));
        if (admin_is_dry_run)
            ADMIN_JSON_SET(json, "dry_run", json_true());
        admin_json_print(json);
    }
    if (import.writer != NULL)
        admin_writer_free(import.writer);
    admin_libraries_fini(&import.libraries);
    return code;
}

int admin_import_snapshot(const struct admin_import_wish *wish,
                          const struct admin_import_follower *follower, uint64_t *ret_keys)
{
    static struct import import;
    import = (struct import){.wish = wish, .follower = follower};
    admin_libraries_init(&import.libraries, wish->space.allocator);
    int code = survey(&import);
    if (code == 0) {
        follower->checked(follower->context);
        import.writer = admin_writer_new(wish->view);
        code = import.writer != NULL && libraries_write(&import) && keys_write(&import) &&
                       admin_writer_flush(import.writer)
                   ? 0
                   : 1;
    }
    if (code == 0)
        *ret_keys = import.holdings.keys + import.holdings.expired;
    if (import.writer != NULL)
        admin_writer_free(import.writer);
    admin_libraries_fini(&import.libraries);
    return code;
}
