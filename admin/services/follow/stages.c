/*
 * Takes each primary through the stages of position.h. Each step begins with a look at the position and the spools, so
 * the command may be killed at any instant.
 */
#include <string.h>

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/services/follow/follower_int.h"
#include "admin/services/follow/scope.h"
#include "admin/services/follow/sweep.h"
#include "admin/services/frame/service.h"
#include "lib/base/assert.h"
#include "lib/base/deadline.h"

enum {
    POLL_MS = 10,
    READ_MS = 250,
    /* No batch is applied during a look at the layout, so a distant source is asked less often. */
    WATCH_MIN_MS = 500,
    WATCH_MAX_MS = 5000,
    WATCH_SHARE = 20,
    RETRY_MIN_MS = 50,
    LOADS_MAX = 5,
    /* Each snapshot makes a primary fork. The count begins again after a calm time. */
    RESYNCS_MAX = 10,
    RESYNCS_CALM_MS = 3600 * 1000,
};

void admin_follower_tell(struct follower *follower, enum admin_follow_phase phase,
                         const struct admin_error *trouble)
{
    TORC_ASSERT(follower->phase != ADMIN_PHASE_STOPPED);
    TORC_ASSERT(phase != ADMIN_PHASE_STOPPED || trouble != NULL);
    struct admin_follow_progress progress = {
        .phase = phase, .reached_unix_ms = follower->site.position.unix_ms, .trouble = trouble};
    follower->phase = phase;
    for (size_t i = 0; i < follower->site.position.count; i++) {
        const struct admin_follow_stream *stream = &follower->site.position.streams[i];
        if (stream->stage == ADMIN_FOLLOW_APPLYING)
            progress.primaries[i] = (struct admin_follow_reach){stream->spool_id, stream->offset};
        progress.write_count += follower->primaries[i].applier.write_count;
    }
    admin_reporter_tell(follower->reporter, &progress);
}

/* Returns the present position, with the follower's login and time. */
static struct admin_follow_position position_next(const struct follower *follower)
{
    const struct admin_source *source = &follower->wish->source;
    struct admin_follow_position next = follower->site.position;
    memcpy(next.host, source->host, sizeof(next.host));
    memcpy(next.user, source->user, sizeof(next.user));
    next.has_tls = source->tls != NULL;
    next.unix_ms = admin_reporter_reached_ms(follower->reporter);
    return next;
}

/* Notes the server that the spool comes from now. */
static void server_note(const struct admin_source_state *spool, struct admin_follow_stream *stream)
{
    memcpy(stream->replication_id, spool->replication_id, sizeof(stream->replication_id));
    memcpy(stream->server.host, spool->host, sizeof(stream->server.host));
    stream->server.port = spool->port;
}

static enum admin_follow_outcome position_store(struct follower *follower,
                                                const struct admin_follow_position *next)
{
    return admin_follow_site_commit(&follower->site, base_bytes_text(""), next);
}

/* Only a primary that continues its own stream can vouch for a server with another stream. If no primary can, the source may
 * have lost its data, or the address may be that of another source. Then the operator decides. */
static bool awaits_resync(const struct follower *follower, size_t index)
{
    if (!follower->primaries[index].spool.needs_snapshot)
        return false;
    for (size_t i = 0; i < follower->source.layout.count; i++) {
        if (!follower->primaries[i].spool.needs_snapshot)
            return true;
    }
    return false;
}

/* ---- Claiming ---- */

/* Clients have used the cluster until the mark was set, so only a count from then on shows that it is empty. */
enum admin_follow_outcome admin_follower_claim(struct follower *follower)
{
    TORC_ASSERT(follower->site.position.count == 0 || follower->must_claim);
    struct admin_follow_site *site = &follower->site;
    const struct admin_source_layout *layout = &follower->source.layout;
    struct admin_follow_position next = {.count = layout->count,
                                         .layout_checksum = layout->checksum,
                                         .exclusions = follower->wish->import.exclusions};
    uint64_t count = 0;
    if (site->position.count == 0 && !admin_follow_site_count_keys(site, &count))
        return ADMIN_FOLLOW_AGAIN;
    if (count > 0)
        return admin_follow_site_open_cluster(site)
                   ? ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble,
                                      CLUSTER_WRITTEN)
                   : ADMIN_FOLLOW_AGAIN;
    for (size_t i = 0; i < next.count; i++)
        next.streams[i] = (struct admin_follow_stream){.stage = ADMIN_FOLLOW_CLAIMED,
                                                       .server = layout->primaries[i]};
    for (size_t i = 0; i < next.count && follower->wish->scans; i++)
        admin_follow_copy_state_set(&next.streams[i], ADMIN_COPY_IS_STALE, 0 /* stamp */);
    enum admin_follow_outcome outcome = position_store(follower, &next);
    follower->must_claim &= outcome != ADMIN_FOLLOW_DONE;
    return outcome;
}

/* The position gets the new rules before any key goes. Otherwise a later run without these rules would lack keys. A
 * load begins again, since its counts of keys no longer hold. */
static enum admin_follow_outcome exclusions_widen(struct follower *follower)
{
    struct admin_follow_position next = position_next(follower);
    next.exclusions = follower->wish->import.exclusions;
    next.has_excluded_keys = admin_follow_position_count(&next, ADMIN_FOLLOW_APPLYING) > 0;
    for (size_t i = 0; i < next.count; i++) {
        if (next.streams[i].stage != ADMIN_FOLLOW_LOADING)
            continue;
        next.streams[i].stage = ADMIN_FOLLOW_CLAIMED;
        next.streams[i].spool_id = 0;
        follower->primaries[i].has_begun = false;
    }
    return position_store(follower, &next);
}

static enum admin_follow_outcome excluded_delete(struct follower *follower)
{
    struct admin_follow_position next = position_next(follower);
    next.has_excluded_keys = false;
    admin_follower_tell(follower, ADMIN_PHASE_LOADING, NULL);
    enum admin_follow_outcome outcome =
        admin_sweep_run(&follower->site, &(struct admin_sweep){.layout = &follower->source.layout});
    return outcome == ADMIN_FOLLOW_DONE ? position_store(follower, &next) : outcome;
}

/* The position gives the spool up before the spool is emptied, so a kill between the two does no harm. */
static enum admin_follow_outcome resync(struct follower *follower, size_t index)
{
    struct follower_primary *primary = &follower->primaries[index];
    struct admin_follow_position next = position_next(follower);
    TORC_ASSERT(next.streams[index].stage != ADMIN_FOLLOW_LOADING);
    if (admin_now_ms() - primary->resynced_ms > RESYNCS_CALM_MS)
        primary->resync_count = 0;
    primary->resynced_ms = admin_now_ms();
    if (primary->resync_count == RESYNCS_MAX)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, TOO_MANY_SNAPSHOTS,
                                follower->source.servers[index].name, RESYNCS_MAX);
    next.streams[index] =
        (struct admin_follow_stream){.stage = ADMIN_FOLLOW_CLAIMED,
                                     .spool_id = primary->spool.spool_id,
                                     .server = follower->source.layout.primaries[index]};
    enum admin_follow_outcome outcome = position_store(follower, &next);
    primary->resync_count += outcome == ADMIN_FOLLOW_DONE;
    return outcome;
}

static enum admin_follow_outcome source_watch(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    const uint64_t began_ms = admin_now_ms();
    if (!admin_primaries_watch(&follower->source, &site->trouble))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, MIGRATION_STOPS,
                                WIRE_CAUSE(site->trouble.reason));
    bool one_continues = false;
    for (size_t i = 0; i < site->position.count; i++) {
        admin_source_replica_state(follower->source.replicas[i], &follower->primaries[i].spool);
        one_continues |= follower->primaries[i].spool.is_connected;
    }
    for (size_t i = 0; one_continues && i < site->position.count && outcome == ADMIN_FOLLOW_DONE;
         i++) {
        if (awaits_resync(follower, i) && admin_primaries_confirm(&follower->source, i))
            outcome = resync(follower, i);
    }
    const uint64_t now_ms = admin_now_ms();
    follower->watch_at_ms =
        now_ms + base_earlier(WATCH_MIN_MS + WATCH_SHARE * (now_ms - began_ms), WATCH_MAX_MS);
    return outcome;
}

/* ---- Loading ---- */

/* Deletes the keys of all claimed primaries, whose spools have their snapshots. */
static enum admin_follow_outcome empty(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    struct admin_follow_position next = position_next(follower);
    struct admin_sweep sweep = {.layout = &follower->source.layout};
    TORC_ASSERT(admin_follow_position_count(&next, ADMIN_FOLLOW_LOADING) == 0);
    for (size_t i = 0; i < next.count; i++) {
        if (next.streams[i].stage != ADMIN_FOLLOW_CLAIMED)
            continue;
        sweep.drops[i] = true;
        next.streams[i].stage = ADMIN_FOLLOW_LOADING;
        next.streams[i].spool_id = follower->primaries[i].spool.spool_id;
    }
    next.recovery = site->view->map.recovery.begun;
    follower->is_loaded = false;
    follower->load_count = 0;
    enum admin_follow_outcome outcome = admin_sweep_run(site, &sweep);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    if (!admin_follow_site_count_keys(site, &next.kept_keys))
        return ADMIN_FOLLOW_AGAIN;
    return admin_follow_site_commit(
        site, base_bytes_text(sweep.drops[0] ? "*2\r\n$8\r\nFUNCTION\r\n$5\r\nFLUSH\r\n" : ""),
        &next);
}

static void on_checked(void *context)
{
    admin_follower_tell(context, ADMIN_PHASE_LOADING, NULL);
}

static bool file_owns(void *context, size_t file, struct base_bytes name)
{
    struct follower *follower = context;
    const size_t index = follower->file_owners[file];
    follower->has_foreign_key = admin_scope_owner(&follower->source.layout, name) != index;
    if (follower->has_foreign_key)
        admin_fail("the snapshot of %s has the key \"%s\" of another primary's slot",
                   follower->source.servers[index].name, admin_source_show(name).text);
    return !follower->has_foreign_key;
}

/* Returns the exit status of the import, or -1 if a snapshot is missing. */
static int snapshots_import(struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    const struct admin_import_follower hooks = {.takes_functions = position->streams[0].stage ==
                                                                   ADMIN_FOLLOW_LOADING,
                                                .owns = file_owns,
                                                .checked = on_checked,
                                                .context = follower};
    struct admin_import_wish wish = follower->wish->import;
    struct admin_rdb files[ADMIN_FOLLOW_PRIMARIES_MAX];
    int code = 0;
    wish.files = files;
    wish.file_count = 0;
    for (size_t i = 0; i < position->count && code == 0; i++) {
        if (position->streams[i].stage != ADMIN_FOLLOW_LOADING)
            continue;
        if (follower->primaries[i].spool.has_snapshot &&
            admin_rdb_open(&files[wish.file_count],
                           admin_source_replica_snapshot_path(follower->source.replicas[i])))
            follower->file_owners[wish.file_count++] = i;
        else
            code = -1;
    }
    if (code == 0)
        code = admin_import_snapshot(&wish, &hooks, &follower->snapshot_keys);
    for (size_t i = 0; i < wish.file_count; i++)
        admin_rdb_close(&files[i]);
    return code;
}

/* Each record replaces its key, so a repeat doubles nothing. */
static enum admin_follow_outcome load(struct follower *follower)
{
    TORC_ASSERT(follower->load_count < LOADS_MAX);
    admin_follower_tell(follower, ADMIN_PHASE_CHECKING, NULL);
    int code = snapshots_import(follower);
    follower->is_loaded = code == 0;
    if (code < 0)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, SNAPSHOT_LOST);
    if (follower->has_foreign_key)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, SNAPSHOT_MIGRATED);
    if (code == 2) {
        follower->code = 2;
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, SNAPSHOT_REFUSED);
    }
    if (code != 0)
        return ++follower->load_count < LOADS_MAX
                   ? ADMIN_TROUBLE_AS(ADMIN_FOLLOW_AGAIN, &follower->site.trouble,
                                      SNAPSHOT_REPEATED)
                   : ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble,
                                      SNAPSHOT_UNLOADED);
    /* A late copy of a record would undo a write of the stream. */
    return admin_follow_site_take(&follower->site);
}

static enum admin_follow_outcome streams_begin(struct follower *follower)
{
    TORC_ASSERT(follower->is_loaded);
    struct admin_follow_site *site = &follower->site;
    struct admin_follow_position next = position_next(follower);
    uint64_t keys, rows;
    if (!admin_follow_site_count_keys(site, &keys) || !admin_follow_site_count_rows(site, &rows))
        return ADMIN_FOLLOW_AGAIN;
    if (keys != next.kept_keys + follower->snapshot_keys)
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, SNAPSHOT_MISCOUNTED);
    for (size_t i = 0; i < next.count; i++) {
        const struct admin_source_state *spool = &follower->primaries[i].spool;
        struct admin_follow_stream *stream = &next.streams[i];
        if (stream->stage != ADMIN_FOLLOW_LOADING)
            continue;
        stream->stage = ADMIN_FOLLOW_APPLYING;
        stream->offset = spool->snapshot_offset;
        stream->database = (uint32_t)spool->snapshot_database;
        server_note(spool, stream);
    }
    next.swaps = site->swaps;
    next.other_rows = rows - keys;
    return position_store(follower, &next);
}

/* ---- Applying ---- */

/* The command stands on a line of its own, so that the operator can copy it. */
void admin_follower_next_step_print(const struct follower *follower, const char *news)
{
    static const char command[] = "torc-admin import --finish";
    fprintf(follower->out,
            "%s. Once it has caught up, stop the writers, and run this in another terminal:\n    ",
            news);
    admin_command_write(command, sizeof(command) - 1, follower->out);
    admin_source_options_write(&follower->wish->login, follower->out);
    fputc('\n', follower->out);
    fflush(follower->out);
}

static bool has_work(const struct follower *follower, size_t index)
{
    const struct admin_source_state *spool = &follower->primaries[index].spool;
    const struct admin_follow_stream *stream = &follower->site.position.streams[index];
    return stream->stage == ADMIN_FOLLOW_APPLYING && !awaits_resync(follower, index) &&
           (spool->synced_offset != stream->offset || spool->has_failed || spool->has_snapshot ||
            strcmp(spool->replication_id, stream->replication_id) != 0 ||
            strcmp(spool->host, stream->server.host) != 0 || spool->port != stream->server.port);
}

static enum admin_follow_outcome batch_apply(struct follower *follower, size_t index)
{
    struct follower_primary *primary = &follower->primaries[index];
    struct admin_follow_position next = position_next(follower);
    TORC_ASSERT(next.streams[index].spool_id == primary->spool.spool_id);
    server_note(&primary->spool, &next.streams[index]);
    if (primary->spool.has_snapshot)
        admin_source_replica_drop_snapshot(follower->source.replicas[index]);
    enum admin_follow_outcome outcome = admin_applier_step(&primary->applier, &next);
    while (follower->excluded_printed < follower->excluded.listed_count) {
        admin_excluded_key_print(&follower->excluded.listed[follower->excluded_printed++],
                                 "Left out: writes to ", follower->out);
        fflush(follower->out);
    }
    /* The receiver may have given up since the step began. */
    admin_source_replica_state(follower->source.replicas[index], &primary->spool);
    if (outcome != ADMIN_FOLLOW_STOPPED || !awaits_resync(follower, index))
        return outcome;
    follower->site.needs_restart = false; /* This primary gets a new snapshot by itself. */
    return ADMIN_FOLLOW_DONE;
}

/* Applies one batch. The primaries take turns. */
static enum admin_follow_outcome apply(struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    const size_t count = position->count;
    bool has_all = admin_follow_position_count(position, ADMIN_FOLLOW_APPLYING) == count;
    if (has_all && !follower->has_applied)
        admin_follower_next_step_print(
            follower, "The cluster has the snapshot, and now gets the source's writes");
    follower->has_applied |= has_all;
    follower->phase = has_all ? ADMIN_PHASE_APPLYING : ADMIN_PHASE_WAITING;
    for (size_t i = 0; i < count; i++) {
        const size_t index = follower->turn++ % count;
        const uint64_t offset = position->streams[index].offset;
        enum admin_follow_outcome outcome =
            has_work(follower, index) ? batch_apply(follower, index) : ADMIN_FOLLOW_DONE;
        if (outcome != ADMIN_FOLLOW_DONE || position->streams[index].offset != offset) {
            follower->heard_ms = admin_now_ms();
            return outcome;
        }
    }
    admin_wait_delay(POLL_MS);
    return ADMIN_FOLLOW_DONE;
}

/* ---- Choosing the next step ---- */

/* Reads the state of a spool, and empties a spool that the position has given up. False: the follower must stop, and
 * its trouble says why. */
static bool spool_look(struct follower *follower, size_t index)
{
    const struct admin_follow_stream *stream = &follower->site.position.streams[index];
    struct follower_primary *primary = &follower->primaries[index];
    struct admin_source_state *spool = &primary->spool;
    bool is_claimed = stream->stage == ADMIN_FOLLOW_CLAIMED;
    admin_source_replica_state(follower->source.replicas[index], spool);
    if (is_claimed && stream->spool_id == 0 && primary->has_begun)
        return ADMIN_TROUBLE_INTO(&follower->site.trouble, IMPORT_RESTARTED);
    if (!is_claimed && stream->spool_id != spool->spool_id)
        return ADMIN_TROUBLE_INTO(&follower->site.trouble, IMPORT_TAKEN);
    if (!is_claimed && admin_follow_site_has_recovered(&follower->site))
        return ADMIN_TROUBLE_INTO(&follower->site.trouble, IMPORT_RECOVERED);
    primary->has_begun |= !is_claimed;
    if (is_claimed && stream->spool_id != 0 && stream->spool_id == spool->spool_id) {
        admin_primaries_refetch(&follower->source, index);
        admin_source_replica_state(follower->source.replicas[index], spool);
    }
    /* The applier first applies what the spool has, and then meets the failure itself. */
    bool needs_receiver =
        is_claimed || (stream->stage == ADMIN_FOLLOW_LOADING && !follower->is_loaded);
    if (!needs_receiver || !spool->has_failed || awaits_resync(follower, index))
        return true;
    follower->site.needs_restart = spool->needs_snapshot;
    return ADMIN_FAIL_LIKE(&follower->site.trouble, &spool->trouble);
}

/* Snapshots are loaded together, so that one sweep and one count serve all of them. */
static bool has_all_snapshots(const struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    for (size_t i = 0; i < position->count; i++) {
        if (position->streams[i].stage == ADMIN_FOLLOW_CLAIMED &&
            follower->primaries[i].spool.phase != ADMIN_SOURCE_STREAMING)
            return false;
    }
    return true;
}

static enum admin_follow_outcome step(struct follower *follower)
{
    const struct admin_follow_position *position = &follower->site.position;
    const struct admin_exclusions *exclusions = &follower->wish->import.exclusions;
    if (position->count == 0 || follower->must_claim)
        return admin_follower_claim(follower);
    if (admin_follow_position_is_copied(position) ||
        position->count != follower->source.layout.count ||
        position->layout_checksum != follower->source.layout.checksum ||
        !admin_exclusions_cover(exclusions, &position->exclusions))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &follower->site.trouble, IMPORT_RESTARTED);
    for (size_t i = 0; i < position->count; i++) {
        if (!spool_look(follower, i))
            return ADMIN_FOLLOW_STOPPED;
    }
    if (!admin_exclusions_cover(&position->exclusions, exclusions))
        return exclusions_widen(follower);
    if (position->has_excluded_keys)
        return excluded_delete(follower);
    /* No batch is applied during a load, so the count of the kept keys stays true. */
    if (admin_follow_position_count(position, ADMIN_FOLLOW_LOADING) > 0)
        return follower->is_loaded ? streams_begin(follower) : load(follower);
    if (admin_follow_position_count(position, ADMIN_FOLLOW_CLAIMED) > 0 &&
        has_all_snapshots(follower))
        return empty(follower);
    enum admin_follow_outcome outcome = apply(follower);
    if (outcome == ADMIN_FOLLOW_DONE && admin_now_ms() >= follower->watch_at_ms)
        outcome = source_watch(follower);
    if (outcome != ADMIN_FOLLOW_DONE || admin_now_ms() - follower->heard_ms < READ_MS)
        return outcome;
    /* An idle follower learns from this read that the cluster is open. */
    follower->heard_ms = admin_now_ms();
    return admin_follow_site_read(&follower->site);
}

enum admin_follow_outcome admin_follower_run_stages(struct follower *follower)
{
    struct admin_follow_site *site = &follower->site;
    enum admin_follow_outcome outcome = admin_follow_site_take(site);
    bool has_begun = false;
    for (struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);;) {
        if (outcome == ADMIN_FOLLOW_OPEN || outcome == ADMIN_FOLLOW_STOPPED)
            return outcome;
        if (outcome == ADMIN_FOLLOW_DONE) {
            /* The row has gone with the mark, which the nodes' maps will soon show. */
            if (has_begun && site->position.count == 0)
                return ADMIN_FOLLOW_OPEN;
            has_begun = site->position.count > 0;
            outcome = step(follower);
            if (outcome == ADMIN_FOLLOW_DONE) {
                retry = admin_service_backoff(RETRY_MIN_MS);
                admin_follower_tell(follower, follower->phase, NULL);
            }
            continue;
        }
        /* One failure, as after an election or at the end of the mark, is not worth a word. */
        admin_follower_tell(follower, follower->phase, retry.tries > 1 ? &site->trouble : NULL);
        admin_wait_next(&retry);
        outcome = admin_follow_site_take(site);
        admin_reporter_set_map(follower->reporter, &site->view->map);
    }
}
