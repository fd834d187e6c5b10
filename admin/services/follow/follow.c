/*
 * `import --follow`. It takes the cluster through the stages of position.h. Each stage begins with a look at the
 * position and the spool, so the command may be killed at any instant.
 */
#include <string.h>

#include "admin/cli/agree.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/configure/settings/commands.h"
#include "admin/data/source/checks.h"
#include "admin/services/follow/applier.h"
#include "admin/services/follow/effect.h"
#include "admin/services/follow/reporter.h"
#include "admin/services/follow/wish.h"
#include "admin/services/frame/service.h"
#include "lib/base/assert.h"
#include "lib/base/key.h"

enum { POLL_MS = 50, RETRY_MIN_MS = 50, LOADS_MAX = 5, FIRST_READS_MAX = 3 };

#define RESTART_ADVICE "add --restart, which empties the cluster and takes a new snapshot"

struct follower {
    struct admin_follow_wish *wish;
    FILE *out; /* For people. */
    struct admin_follow_site site;
    struct admin_source_replica *replica;
    struct admin_source_state spool;
    struct admin_applier applier;
    struct admin_reporter *reporter;
    enum admin_follow_phase phase;
    bool must_claim; /* --restart has not taken effect in the cluster yet. */
    unsigned load_count;
    bool is_loaded; /* This process has written all of the snapshot, which has so many keys. */
    uint64_t snapshot_keys;
    bool has_applied;
    int code; /* For STOPPED. */
};

static void tell(struct follower *follower, enum admin_follow_phase phase, const char *trouble)
{
    TORC_ASSERT(follower->phase != ADMIN_PHASE_STOPPED);
    TORC_ASSERT(phase != ADMIN_PHASE_STOPPED || trouble != NULL);
    const struct admin_follow_position *position = &follower->site.position;
    follower->phase = phase;
    admin_reporter_tell(
        follower->reporter,
        (struct admin_follow_progress){.phase = phase,
                                       .has_snapshot = position->stage == ADMIN_FOLLOW_APPLYING &&
                                                       !follower->must_claim,
                                       .offset = position->offset,
                                       .write_count = follower->applier.write_count,
                                       .trouble = trouble});
}

static enum admin_follow_outcome note(struct follower *follower, enum admin_follow_outcome outcome,
                                      const char *trouble)
{
    snprintf(follower->site.trouble, sizeof(follower->site.trouble), "%s", trouble);
    return outcome;
}

/* Returns the present position, with the server that the spool comes from now. */
static struct admin_follow_position position_next(const struct follower *follower)
{
    const struct admin_source *source = &follower->wish->source;
    struct admin_follow_position next = follower->site.position;
    memcpy(next.replication_id, follower->spool.replication_id, sizeof(next.replication_id));
    memcpy(next.host, follower->spool.host, sizeof(next.host));
    memcpy(next.user, source->user, sizeof(next.user));
    next.port = follower->spool.port;
    next.has_tls = source->tls != NULL;
    next.unix_ms = admin_reporter_reached_ms(follower->reporter);
    return next;
}

/* ---- The stages ---- */

/* Clients have used the cluster until the mark was set, so only a count from then on shows that it is empty. */
static enum admin_follow_outcome claim(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.stage == ADMIN_FOLLOW_NO_ROW || follower->must_claim);
    struct admin_follow_site *site = &follower->site;
    const struct admin_follow_position next = {.stage = ADMIN_FOLLOW_CLAIMED};
    uint64_t count = 0;
    if (site->position.stage == ADMIN_FOLLOW_NO_ROW && !admin_follow_site_count_keys(site, &count))
        return ADMIN_FOLLOW_AGAIN;
    if (count > 0)
        return admin_follow_site_open_cluster(site)
                   ? note(follower, ADMIN_FOLLOW_STOPPED,
                          "clients have written keys meanwhile, so nothing was imported. Import "
                          "into an empty cluster")
                   : ADMIN_FOLLOW_AGAIN;
    enum admin_follow_outcome outcome = admin_follow_site_commit(site, base_bytes_text(""), &next);
    follower->must_claim &= outcome != ADMIN_FOLLOW_DONE;
    return outcome;
}

static enum admin_follow_outcome empty(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.stage == ADMIN_FOLLOW_CLAIMED);
    TORC_ASSERT(!follower->has_applied);
    const struct base_bytes flush = base_bytes_text("FLUSHALL");
    const struct admin_follow_position next = {.stage = ADMIN_FOLLOW_LOADING,
                                               .spool_id = follower->spool.spool_id,
                                               .recovery = follower->site.view->map.recovery.begun};
    if (follower->spool.phase != ADMIN_SOURCE_STREAMING) {
        if (follower->spool.has_failed)
            return note(follower, ADMIN_FOLLOW_STOPPED, follower->spool.trouble);
        tell(follower, ADMIN_PHASE_WAITING, NULL);
        admin_wait_delay(POLL_MS);
        return ADMIN_FOLLOW_DONE;
    }
    enum admin_follow_outcome outcome =
        admin_follow_site_run(&follower->site, 0 /* database */, &flush, 1, NULL);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    return admin_follow_site_commit(
        &follower->site, base_bytes_text("*2\r\n$8\r\nFUNCTION\r\n$5\r\nFLUSH\r\n"), &next);
}

static void on_checked(void *context)
{
    tell(context, ADMIN_PHASE_LOADING, NULL);
}

/* Each record replaces its key, so a repeat doubles nothing. */
static enum admin_follow_outcome load(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.stage == ADMIN_FOLLOW_LOADING);
    TORC_ASSERT(follower->load_count < LOADS_MAX);
    struct admin_import_wish wish = follower->wish->import;
    struct admin_rdb file;
    if (follower->spool.has_failed) /* The stream could not be applied to its end. */
        return note(follower, ADMIN_FOLLOW_STOPPED, follower->spool.trouble);
    if (!follower->spool.has_snapshot ||
        !admin_rdb_open(&file, admin_source_replica_snapshot_path(follower->replica)))
        return note(follower, ADMIN_FOLLOW_STOPPED,
                    "the spool has lost its snapshot; " RESTART_ADVICE);
    wish.files = &file;
    wish.file_count = 1;
    tell(follower, ADMIN_PHASE_CHECKING, NULL);
    int code = admin_import_snapshot(&wish, on_checked, follower, &follower->snapshot_keys);
    admin_rdb_close(&file);
    follower->is_loaded = code == 0;
    if (code == 2) {
        follower->code = 2;
        return note(follower, ADMIN_FOLLOW_STOPPED,
                    "the snapshot cannot be imported. If a limit is in the way, raise it with "
                    "`torc-admin limits`, and run this command again. Otherwise change the keys in "
                    "the source, and " RESTART_ADVICE);
    }
    if (code != 0)
        return ++follower->load_count < LOADS_MAX
                   ? note(follower, ADMIN_FOLLOW_AGAIN, "the snapshot is loaded once more")
                   : note(follower, ADMIN_FOLLOW_STOPPED,
                          "the snapshot is not loaded; run this command again");
    /* A late copy of a record would undo a write of the stream. */
    return admin_follow_site_take(&follower->site);
}

static enum admin_follow_outcome stream_begin(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.stage == ADMIN_FOLLOW_LOADING);
    TORC_ASSERT(follower->is_loaded);
    struct admin_follow_site *site = &follower->site;
    struct admin_follow_position next = position_next(follower);
    uint64_t keys, rows;
    if (!admin_follow_site_count_keys(site, &keys) || !admin_follow_site_count_rows(site, &rows))
        return ADMIN_FOLLOW_AGAIN;
    if (keys != follower->snapshot_keys)
        return note(follower, ADMIN_FOLLOW_STOPPED,
                    "all keys of the snapshot were acknowledged, but the cluster has another "
                    "number of keys; " RESTART_ADVICE);
    next.stage = ADMIN_FOLLOW_APPLYING;
    next.offset = follower->spool.snapshot_offset;
    next.database = (uint32_t)follower->spool.snapshot_database;
    next.swaps = site->swaps;
    next.other_rows = rows - keys;
    return admin_follow_site_commit(site, base_bytes_text(""), &next);
}

/* The command stands on a line of its own, so that the operator can copy it. */
static void next_step_print(const struct follower *follower)
{
    static const char command[] = "torc-admin import --finish";
    fputs("The cluster has the snapshot, and now gets the source's writes. Once it has caught up, "
          "stop the writers, and run this in another terminal:\n    ",
          follower->out);
    admin_command_write(command, sizeof(command) - 1, follower->out);
    admin_source_options_write(&follower->wish->login, follower->out);
    fputc('\n', follower->out);
    fflush(follower->out);
}

static enum admin_follow_outcome apply(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.stage == ADMIN_FOLLOW_APPLYING);
    TORC_ASSERT(follower->site.position.spool_id == follower->spool.spool_id);
    struct admin_follow_position next = position_next(follower);
    if (follower->spool.has_snapshot)
        admin_source_replica_drop_snapshot(follower->replica);
    if (!follower->has_applied)
        next_step_print(follower);
    follower->has_applied = true;
    follower->phase = ADMIN_PHASE_APPLYING;
    return admin_applier_step(&follower->applier, &next);
}

static enum admin_follow_outcome step(struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    admin_source_replica_state(follower->replica, &follower->spool);
    if (position->stage == ADMIN_FOLLOW_NO_ROW || follower->must_claim)
        return claim(follower);
    if (position->stage == ADMIN_FOLLOW_CLAIMED) {
        follower->is_loaded = false;
        return follower->phase == ADMIN_PHASE_WAITING
                   ? empty(follower)
                   : note(follower, ADMIN_FOLLOW_STOPPED,
                          "another command has restarted the import");
    }
    if (position->spool_id != follower->spool.spool_id)
        return note(follower, ADMIN_FOLLOW_STOPPED, "another command has taken the import over");
    if (admin_follow_site_has_recovered(&follower->site))
        return note(follower, ADMIN_FOLLOW_STOPPED,
                    "`torc-admin recover` may have lost writes of this import; " RESTART_ADVICE);
    if (position->stage == ADMIN_FOLLOW_APPLYING)
        return apply(follower);
    return follower->is_loaded ? stream_begin(follower) : load(follower);
}

/* Returns OPEN or STOPPED. The cluster may be away for any time: the spool takes the writes meanwhile. */
static enum admin_follow_outcome follow(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    enum admin_follow_outcome outcome = admin_follow_site_take(site);
    bool has_begun = false;
    for (struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);;) {
        if (outcome == ADMIN_FOLLOW_OPEN || outcome == ADMIN_FOLLOW_STOPPED)
            return outcome;
        if (outcome == ADMIN_FOLLOW_DONE) {
            /* The row has gone with the mark, which the nodes' maps will soon show. */
            if (has_begun && site->position.stage == ADMIN_FOLLOW_NO_ROW)
                return ADMIN_FOLLOW_OPEN;
            has_begun = site->position.stage != ADMIN_FOLLOW_NO_ROW;
            outcome = step(follower);
            if (outcome == ADMIN_FOLLOW_DONE) {
                retry = admin_service_backoff(RETRY_MIN_MS);
                tell(follower, follower->phase, NULL);
            }
            continue;
        }
        /* One failure, as after an election or at the end of the mark, is not worth a word. */
        tell(follower, follower->phase, retry.tries > 1 ? site->trouble : NULL);
        admin_wait_next(&retry);
        outcome = admin_follow_site_take(site);
        admin_reporter_set_map(follower->reporter, &site->view->map);
    }
}

/* ---- Before the start ---- */

static int spool_open(struct follower *follower)
{
    char error[ADMIN_SOURCE_ERROR_SIZE];
    const struct admin_follow_wish *wish = follower->wish;
    const struct admin_source_replica_config config = {
        .source = &wish->source, .dir = wish->spool, .spool_size_max = wish->spool_size_max};
    follower->replica = NULL;
    if (admin_source_replica_open(&config, error, &follower->replica) != TORC_OK)
        return admin_fail("%s", error);
    admin_source_replica_state(follower->replica, &follower->spool);
    return 0;
}

static int cluster_check(struct follower *follower)
{
    char number[ADMIN_NUMBER_SIZE];
    struct admin_follow_site *site = &follower->site;
    const struct cluster_map *map = &site->view->map;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    uint64_t count;
    if (map->feature_level < CLUSTER_LEVEL_HISTORY)
        return admin_fail("--follow needs feature level %d; run `torc-admin upgrade` first",
                          CLUSTER_LEVEL_HISTORY);
    if (admin_follow_is_marked(site->view)) {
        for (int i = 0; i < FIRST_READS_MAX && outcome == ADMIN_FOLLOW_AGAIN; i++)
            outcome = admin_follow_site_read(site);
        if (outcome != ADMIN_FOLLOW_OPEN)
            return outcome == ADMIN_FOLLOW_DONE ? 0 : admin_fail("%s", site->trouble);
    }
    if (cluster_map_is_loading(map))
        return admin_loading_refuse(map->settings.loading, "imported");
    if (!admin_follow_site_count_keys(site, &count))
        return admin_fail("%s; `torc-admin status` may say more", site->trouble);
    return count == 0 ? 0
                      : admin_fail("the cluster is open and has %s keys, so nothing was imported. "
                                   "--follow needs an empty cluster",
                                   admin_count(count, number));
}

static int source_check(const struct follower *follower)
{
    const struct admin_follow_wish *wish = follower->wish;
    const struct admin_source_checks checks = {.source = &wish->source,
                                               .spool_dir = wish->spool,
                                               .spool_size_max = wish->spool_size_max,
                                               .database_count = BASE_DATABASES_MAX,
                                               .has_command = admin_effect_is_known,
                                               .out = follower->out};
    json_t *json = NULL;
    int code = admin_source_check(&checks, wish->import.json ? &json : NULL);
    if (json != NULL) {
        json_object_set_new(json, "error", admin_json_error(code));
        if (admin_is_dry_run)
            json_object_set_new(json, "dry_run", json_true());
        admin_json_print(json);
    }
    return code;
}

/* A spool that the cluster does not know may be that of another cluster, so only --restart deletes it. */
static int spool_check(const struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    const struct admin_source_state *spool = &follower->spool;
    bool has_spool = spool->phase == ADMIN_SOURCE_STREAMING;
    if (position->stage >= ADMIN_FOLLOW_LOADING &&
        (!has_spool || spool->spool_id != position->spool_id))
        return admin_fail(
            "the cluster has keys from another spool than %s, so nothing was changed. "
            "Name the spool with which the import began, or " RESTART_ADVICE,
            follower->wish->spool);
    if (position->stage < ADMIN_FOLLOW_LOADING && has_spool &&
        (!spool->has_snapshot || !admin_follow_is_marked(follower->site.view)))
        return admin_fail(
            "%s has the spool of another import, so nothing was changed. Name another "
            "directory, or add --restart, which deletes that spool",
            follower->wish->spool);
    return 0;
}

static int begin(struct follower *follower)
{
    char cluster[33];
    const struct admin_follow_wish *wish = follower->wish;
    struct admin_follow_site *site = &follower->site;
    bool has_functions;
    int code = source_check(follower);
    if (code != 0)
        return code;
    if (!admin_follow_site_find_functions(site, &has_functions))
        return admin_fail("%s; `torc-admin status` may say more", site->trouble);
    fprintf(follower->out,
            "Cluster %s will follow %s.%s%s\n"
            "Clients of the cluster get the error LOADING until the end.\n",
            admin_id_text(site->view->map.cluster.bytes, WIRE_ID_SIZE, cluster), wish->source.name,
            site->position.stage >= ADMIN_FOLLOW_LOADING
                ? " The keys that it has so far are deleted."
                : "",
            has_functions ? " Its libraries of functions are replaced by the source's." : "");
    if (!admin_agree(wish->import.agreed, "Begin?"))
        return 1;
    if (wish->restarts) {
        admin_source_replica_close(follower->replica, true /* removes */);
        if ((code = spool_open(follower)) != 0)
            return code;
        follower->must_claim = true;
    }
    if (!admin_follow_is_marked(site->view) && !admin_follow_site_mark(site, wish->source.name))
        return admin_fail("%s. Run this command again", site->trouble);
    return 0;
}

static int prepare(struct follower *follower)
{
    const struct admin_follow_wish *wish = follower->wish;
    int code = cluster_check(follower);
    bool begins = wish->restarts || follower->site.position.stage == ADMIN_FOLLOW_NO_ROW;
    /* Opening the spool writes files, so a dry run leaves the spool unchecked. */
    if (code == 0 && begins && admin_is_dry_run)
        return begin(follower);
    if (code == 0 && admin_dry_run_stops()) {
        fputs("The cluster continues the import that it has begun.\n", follower->out);
        admin_json_plan(json_pack("{s:b}", "continues", true));
        return 1;
    }
    if (code == 0)
        code = spool_open(follower);
    if (code == 0 && !wish->restarts)
        code = spool_check(follower);
    if (code == 0 && begins)
        code = begin(follower);
    return code;
}

/* Returns the exit status. */
static int serve(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    bool resumes = site->position.stage == ADMIN_FOLLOW_APPLYING && !follower->must_claim;
    admin_service_ready();
    admin_source_replica_start(follower->replica);
    follower->reporter = admin_reporter_start(follower->replica, &site->view->map,
                                              resumes ? site->position.unix_ms : admin_unix_ms(),
                                              follower->wish->import.json);
    if (follower->reporter == NULL)
        return admin_fail("the system gives no thread");
    admin_applier_init(&follower->applier, site, follower->replica);
    tell(follower, resumes ? ADMIN_PHASE_APPLYING : ADMIN_PHASE_WAITING, NULL);
    enum admin_follow_outcome outcome = follow(follower);
    TORC_ASSERT(outcome == ADMIN_FOLLOW_OPEN || outcome == ADMIN_FOLLOW_STOPPED);
    if (outcome == ADMIN_FOLLOW_STOPPED)
        tell(follower, ADMIN_PHASE_STOPPED, site->trouble);
    admin_reporter_stop(follower->reporter);
    admin_applier_fini(&follower->applier);
    if (outcome == ADMIN_FOLLOW_OPEN) {
        fputs("The cluster is open, so it follows the source no longer.\n", follower->out);
        if (follower->wish->import.json)
            admin_json_print(json_pack("{s:s, s:n}", "phase", "ended", "error"));
        return 0;
    }
    admin_fail("%s%s%s", site->trouble,
               strstr(site->trouble, " anew") != NULL ? ": " RESTART_ADVICE : "",
               admin_follow_is_marked(site->view) ? ". The cluster stays closed" : "");
    if (follower->wish->import.json)
        admin_json_print(json_pack("{s:s, s:o}", "phase", "stopped", "error", admin_json_error(1)));
    return follower->code;
}

int admin_follow_run(struct admin_follow_wish *wish)
{
    static const struct admin_service service = {.name = "import", .dies_of_signal = true};
    static struct follower follower;
    follower = (struct follower){.wish = wish,
                                 .out = wish->import.json ? stderr : stdout,
                                 .site.view = wish->import.view,
                                 .code = 1};
    if (wish->import.only_checks)
        return source_check(&follower);
    int code = prepare(&follower);
    bool is_service = code == 0;
    if (is_service && (code = admin_service_begin(&service)) == 0)
        code = serve(&follower);
    admin_source_replica_close(follower.replica, code == 0 /* removes */);
    admin_follow_site_close(&follower.site);
    return is_service ? admin_service_end(code) : code;
}
