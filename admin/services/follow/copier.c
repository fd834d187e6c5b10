/*
 * Takes the place of stages.c for a source that forbids PSYNC. It copies each primary by a pass of SCAN, and copies the
 * keys that notifications name again. README.md says when a copy is stale.
 */
#include <string.h>

#include "admin/cli/frame.h"
#include "admin/cli/interrupt.h"
#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/services/follow/applier.h"
#include "admin/services/follow/copier_int.h"
#include "admin/services/follow/sweep.h"
#include "admin/services/frame/log.h"
#include "admin/services/frame/service.h"
#include "lib/base/entropy.h"

enum {
    TURN_MS = 100, /* A key that keeps changing is copied at most so often. */
    QUIET_MS = 1000,
    RECONNECT_MS = 500,
    READ_MS = 250,
    RETRY_MIN_MS = 50,
    SETS_SIZE_MAX =
        128 << 20, /* For the changed keys of all primaries, and again for their streams. */
    FINISHES_MAX = 3,
};

static const struct admin_source *server_of(const struct copier_primary *primary)
{
    return &primary->copier->follower->source.servers[primary->index];
}

/* ---- Losses ---- */

static void disconnect(struct copier_primary *primary)
{
    admin_source_link_close(primary->link);
    admin_source_link_close(primary->subscription);
    primary->link = primary->subscription = NULL;
    primary->has_lost_subscription = false;
    primary->selected = 0;
    admin_key_set_clear(&primary->changed);
}

/* A command without --follow stops instead, since the operator has said that the writers have stopped. */
static enum admin_follow_outcome copy_discard(struct copier_primary *primary, const char *reason)
{
    struct copier *copier = primary->copier;
    if (state_of(primary) == ADMIN_COPY_IS_STALE ||
        (copier->follower->wish->import.is_trial && copier->has_passed))
        return ADMIN_FOLLOW_DONE;
    admin_progress_break(&copier->progress);
    if (copier->follower->wish->is_alone && copier->has_passed)
        return ADMIN_FAIL_AS(
            ADMIN_FOLLOW_STOPPED, &copier->site->trouble,
            "the copy of %s may be stale: %s. Stop its writers and run this command again, "
            "or use --follow",
            server_of(primary)->name, reason);
    admin_service_log(BASE_LOG_WARN, "import_trouble", "all keys of %s must be copied again: %s",
                      server_of(primary)->name, reason);
    admin_follow_copy_state_set(stream_of(primary), ADMIN_COPY_IS_STALE, 0 /* stamp */);
    admin_key_set_clear(&primary->changed);
    return ADMIN_FOLLOW_DONE;
}

/* ---- Looking ---- */

static enum admin_follow_outcome info_read(struct copier_primary *primary,
                                           struct admin_audit_look *ret_look)
{
    struct admin_source_reply reply;
    enum torc_status status = admin_source_ask(primary->link, &reply, "INFO all");
    if (status == TORC_OK && admin_source_is_replica(reply.text))
        status = ADMIN_FAIL_AS(TORC_BUSY, admin_source_link_failure(primary->link),
                               "is no primary any more");
    if (status != TORC_OK)
        return admin_copier_link_fail(primary, status);
    *ret_look = admin_audit_look_of(reply.text);
    /* A trial ignores losses, so no other run may continue or finish its copy. */
    primary->stamp = primary->copier->follower->wish->import.is_trial
                         ? primary->copier->next.streams[0].spool_id
                         : admin_audit_stamp(ret_look);
    primary->keyspace = admin_keyspace_read(reply.text, &primary->copier->next.exclusions);
    primary->libraries = admin_source_info_number(reply.text, "number_of_libraries", UINT64_MAX);
    primary->rules.has_timed_fields = primary->keyspace.has_timed_fields;
    primary->rules.lacks_field_expiries &= !primary->keyspace.has_timed_fields;
    primary->rules.value_size_max = primary->copier->site->view->map.limits.value_size_max;
    return ADMIN_FOLLOW_DONE;
}

/* After a failover of a Redis Cluster, another server has the slots. */
static enum admin_follow_outcome server_find(struct copier_primary *primary)
{
    struct copier *copier = primary->copier;
    struct admin_primaries *source = &copier->follower->source;
    struct admin_error *trouble = &copier->site->trouble;
    if (!source->layout.is_cluster)
        return ADMIN_FOLLOW_DONE;
    if (admin_primaries_find(source->source, &copier->next, trouble, &source->seen) != TORC_OK)
        return ADMIN_FOLLOW_AGAIN;
    if (!admin_primaries_keep_slots(&source->seen, source->layout.checksum, trouble))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, trouble, MIGRATION_STOPS,
                                WIRE_CAUSE(trouble->reason));
    source->layout.primaries[primary->index] = source->seen.primaries[primary->index];
    return admin_primaries_name(source, trouble) ? ADMIN_FOLLOW_DONE : ADMIN_FOLLOW_STOPPED;
}

/* A refusal leaves the audit without notifications, so that every write makes the copy stale. */
static enum admin_follow_outcome subscribe(struct copier_primary *primary)
{
    struct admin_error *trouble = &primary->copier->site->trouble;
    if (admin_source_link_open(server_of(primary), -1 /* cancel_fd */, trouble,
                               &primary->subscription) != TORC_OK)
        return ADMIN_FOLLOW_AGAIN;
    enum torc_status status = admin_notifications_subscribe(primary->subscription);
    if (status == TORC_OK)
        status = admin_notifications_catch_up(primary->subscription, admin_copier_hear, primary);
    if (status == TORC_OK)
        return ADMIN_FOLLOW_DONE;
    ADMIN_FAIL_INTO(trouble, "%s", admin_source_link_error(primary->subscription).text);
    admin_source_link_close(primary->subscription);
    primary->subscription = NULL;
    if (!admin_source_is_answered(status))
        return ADMIN_FOLLOW_AGAIN;
    if (!primary->copier->follower->wish->is_alone)
        admin_service_log(BASE_LOG_WARN, "import_trouble",
                          "%s. Without notifications, the pause lasts for a whole import",
                          trouble->text);
    return ADMIN_FOLLOW_DONE;
}

/* Notifications since the last commit are lost, so the stored copy counts only if the server's stamp is still the same. */
static enum admin_follow_outcome primary_connect(struct copier_primary *primary)
{
    struct copier *copier = primary->copier;
    struct admin_follow_stream *stream = stream_of(primary);
    struct admin_source_reply reply, name, value;
    enum admin_follow_outcome outcome = server_find(primary);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    enum torc_status status = admin_source_link_open(server_of(primary), -1 /* cancel_fd */,
                                                     &copier->site->trouble, &primary->link);
    if (status != TORC_OK)
        return status == TORC_DENIED ? ADMIN_FOLLOW_STOPPED : ADMIN_FOLLOW_AGAIN;
    primary->audit = (struct admin_audit){.wanted = primary->audit.wanted & ~primary->audit.proven};
    if ((outcome = subscribe(primary)) != ADMIN_FOLLOW_DONE ||
        (outcome = info_read(primary, &primary->audit.look)) != ADMIN_FOLLOW_DONE)
        return outcome;
    if (primary->subscription != NULL &&
        admin_source_ask(primary->link, &reply, "CONFIG GET notify-keyspace-events") == TORC_OK &&
        admin_source_reply_next(&reply, &name) && admin_source_reply_next(&reply, &value))
        admin_audit_configure(&primary->audit, value.text);
    stream->server = copier->follower->source.layout.primaries[primary->index];
    primary->lacks_functions |= state_of(primary) == ADMIN_COPY_IS_PARTIAL;
    return admin_follow_copy_has_stamp(stream, primary->stamp)
               ? ADMIN_FOLLOW_DONE
               : copy_discard(primary, "it may have changed while this command had no connection");
}

/* Afterwards `changed` has every key that a client has changed before the look, or the copy is stale. */
static enum admin_follow_outcome look(struct copier_primary *primary)
{
    struct admin_audit_look seen;
    struct admin_set_key key;
    enum admin_follow_outcome outcome = info_read(primary, &seen);
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    if (primary->subscription != NULL &&
        (primary->has_lost_subscription ||
         admin_notifications_catch_up(primary->subscription, admin_copier_hear, primary) !=
             TORC_OK))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_AGAIN, &primary->copier->site->trouble,
                                SUBSCRIPTION_BROKEN,
                                admin_source_link_error(primary->subscription).text);
    struct admin_audit_verdict verdict = admin_audit_judge(&primary->audit, &seen);
    if (verdict.has_changed)
        primary->changed_ms = admin_now_ms();
    primary->lacks_functions |= verdict.has_changed_functions;
    for (size_t at = 0;
         verdict.has_changed_groups && admin_key_set_next(&primary->streams, &at, &key);)
        admin_key_set_add(&primary->changed, key);
    if (verdict.loss == NULL && verdict.has_changed_groups && primary->streams.is_incomplete)
        verdict.loss = "consumer groups have changed, and this process does not know all streams";
    if (verdict.loss == NULL && primary->changed.is_incomplete)
        verdict.loss = "it changes keys faster than they are copied";
    return verdict.loss != NULL ? copy_discard(primary, verdict.loss) : ADMIN_FOLLOW_DONE;
}

/* ---- Passes ---- */

/* A pass that the next write would spoil is no use, and loads the source. */
static bool pass_is_due(struct copier_primary *primary)
{
    char letters[ADMIN_AUDIT_LETTERS_SIZE];
    if (primary->link == NULL || state_of(primary) != ADMIN_COPY_IS_STALE)
        return false;
    if (!admin_audit_lacks_classes(&primary->audit, letters) ||
        primary->copier->follower->wish->is_alone ||
        admin_now_ms() - primary->changed_ms >= QUIET_MS)
        return true;
    const char *name = server_of(primary)->name;
    return admin_fail_because(&primary->trouble, 0 /* kind */,
                              !primary->audit.look.has_calls ? WIRE_REASON(NO_COMMANDSTATS, name)
                              : letters[0] == '\0'           ? WIRE_REASON(NO_NOTIFICATIONS, name)
                                                   : WIRE_REASON(CLASSES_UNHEARD, name, letters));
}

/* `--finish` may have seen a whole copy, and be about to open the cluster. Taking the site between the commit and the
 * sweep makes that fail, or shows that it has happened. */
static enum admin_follow_outcome passes_begin(struct copier *copier)
{
    struct admin_sweep sweep = {.layout = &copier->follower->source.layout};
    uint64_t kept_keys = 0;
    size_t count = 0;
    for (size_t i = 0; i < copier->next.count; i++) {
        sweep.drops[i] = pass_is_due(&copier->primaries[i]);
        count += sweep.drops[i];
        if (state_of(&copier->primaries[i]) == ADMIN_COPY_IS_WHOLE)
            kept_keys += copier->primaries[i].keyspace.key_count;
    }
    if (count == 0)
        return ADMIN_FOLLOW_DONE;
    admin_copier_tell(copier, NULL);
    enum admin_follow_outcome outcome = admin_copier_commit(copier, NULL /* torn */);
    struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);
    for (bool is_swept = false; outcome == ADMIN_FOLLOW_DONE && !is_swept;) {
        if ((outcome = admin_copier_site_retake(copier, &retry)) == ADMIN_FOLLOW_DONE &&
            (outcome = admin_copier_position_check(copier)) == ADMIN_FOLLOW_DONE)
            is_swept = admin_sweep_run(copier->site, &sweep) == ADMIN_FOLLOW_DONE;
    }
    if (state_count(copier, ADMIN_COPY_IS_PARTIAL) == 0) {
        copier->next.kept_keys = kept_keys;
        copier->has_bar = false;
    }
    for (size_t i = 0; i < copier->next.count; i++) {
        struct copier_primary *primary = &copier->primaries[i];
        struct admin_follow_stream *stream = stream_of(primary);
        if (!sweep.drops[i])
            continue;
        admin_follow_copy_state_set(stream, ADMIN_COPY_IS_PARTIAL, primary->stamp);
        stream->offset = stream->database = 0;
        admin_key_set_clear(&primary->streams);
        primary->lacks_functions = true;
    }
    copier->has_passed = true;
    return outcome;
}

/* `--finish` needs this number. If a count fails, it counts all keys instead. */
static void other_rows_count(struct copier *copier)
{
    uint64_t keys, rows;
    if (admin_follow_site_count_keys(copier->site, &keys) &&
        admin_follow_site_count_rows(copier->site, &rows))
        copier->next.other_rows = rows - keys;
}

/* ---- Turns ---- */

/* The scan gets as much time as the changed keys have taken, so that neither starves the other. */
static enum admin_follow_outcome keys_copy(struct copier_primary *primary, bool *ret_is_whole)
{
    struct admin_key_set changed = primary->changed;
    const uint64_t began_ms = admin_now_ms();
    primary->changed = admin_key_set_empty(base_allocator_system(), changed.size_max);
    enum admin_follow_outcome outcome = admin_copier_keys_copy(primary, &changed);
    admin_key_set_clear(&changed);
    if (outcome == ADMIN_FOLLOW_DONE && primary->lacks_functions && primary->index == 0)
        outcome = admin_copier_functions_copy(primary);
    const uint64_t end_ms = 2 * admin_now_ms() - began_ms;
    *ret_is_whole = state_of(primary) == ADMIN_COPY_IS_WHOLE;
    while (outcome == ADMIN_FOLLOW_DONE && !*ret_is_whole) {
        outcome = admin_copier_page_copy(primary, ret_is_whole);
        if (admin_now_ms() >= end_ms)
            break;
    }
    return outcome;
}

static enum admin_follow_outcome turn_run(struct copier_primary *primary)
{
    struct copier *copier = primary->copier;
    struct admin_follow_stream *stream = stream_of(primary);
    const uint64_t unix_ms = admin_unix_ms();
    bool is_whole = false;
    enum admin_follow_outcome outcome =
        primary->link == NULL ? primary_connect(primary) : ADMIN_FOLLOW_DONE;
    if (outcome != ADMIN_FOLLOW_DONE || (outcome = look(primary)) != ADMIN_FOLLOW_DONE)
        return outcome;
    primary->trouble.text[0] = '\0';
    if (state_of(primary) != ADMIN_COPY_IS_STALE) {
        if ((outcome = keys_copy(primary, &is_whole)) != ADMIN_FOLLOW_DONE)
            return outcome;
        if (is_whole && state_of(primary) == ADMIN_COPY_IS_PARTIAL &&
            state_count(copier, ADMIN_COPY_IS_PARTIAL) == 1)
            other_rows_count(copier);
        admin_follow_copy_state_set(stream, is_whole ? ADMIN_COPY_IS_WHOLE : ADMIN_COPY_IS_PARTIAL,
                                    primary->stamp);
        primary->lacks_functions = false;
    }
    if (copier->batch.size > 0 ||
        !admin_follow_stream_equal(stream, &copier->site->position.streams[primary->index]))
        outcome = admin_copier_commit(copier, NULL /* torn */);
    if (is_whole)
        primary->reached_unix_ms = unix_ms;
    return outcome;
}

/* After a failure of the source, only what the cluster has stored counts. */
static enum admin_follow_outcome turn_take(struct copier_primary *primary)
{
    struct copier *copier = primary->copier;
    if (admin_now_ms() < primary->retry_ms)
        return ADMIN_FOLLOW_DONE;
    enum admin_follow_outcome outcome = turn_run(primary);
    if (outcome != ADMIN_FOLLOW_AGAIN)
        return outcome;
    if (copier->follower->wish->is_alone)
        return ADMIN_FAIL_AS(ADMIN_FOLLOW_STOPPED, &copier->site->trouble,
                             "%s. Run this command again", copier->site->trouble.text);
    primary->trouble = copier->site->trouble;
    disconnect(primary);
    base_builder_clear(&copier->batch);
    if (state_of(primary) != ADMIN_COPY_IS_STALE)
        *stream_of(primary) = copier->site->position.streams[primary->index];
    primary->retry_ms = admin_now_ms() + RECONNECT_MS;
    return ADMIN_FOLLOW_DONE;
}

/* An idle follower learns from this read that the cluster is open. */
static enum admin_follow_outcome position_watch(struct copier *copier)
{
    struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);
    if (admin_now_ms() - copier->committed_ms < READ_MS)
        return ADMIN_FOLLOW_DONE;
    enum admin_follow_outcome outcome = admin_follow_site_read(copier->site);
    if (outcome == ADMIN_FOLLOW_AGAIN)
        outcome = admin_copier_site_retake(copier, &retry);
    copier->committed_ms = admin_now_ms();
    return outcome == ADMIN_FOLLOW_DONE ? admin_copier_position_check(copier) : outcome;
}

/* Gives each primary a turn. */
static enum admin_follow_outcome round_run(struct copier *copier)
{
    const uint64_t began_ms = admin_now_ms();
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_DONE;
    bool has_pass = false;
    for (size_t i = 0; i < copier->next.count && outcome == ADMIN_FOLLOW_DONE; i++)
        outcome = turn_take(&copier->primaries[i]);
    if (outcome != ADMIN_FOLLOW_DONE || (outcome = passes_begin(copier)) != ADMIN_FOLLOW_DONE)
        return outcome;
    admin_copier_bar_update(copier);
    admin_copier_tell(copier, NULL);
    for (size_t i = 0; i < copier->next.count; i++)
        has_pass |= copier->primaries[i].link != NULL &&
                    state_of(&copier->primaries[i]) == ADMIN_COPY_IS_PARTIAL;
    const uint64_t passed_ms = admin_now_ms() - began_ms;
    if (!has_pass && passed_ms < TURN_MS)
        admin_wait_delay(TURN_MS - passed_ms);
    return position_watch(copier);
}

/* ---- The run ---- */

/* The first commit stores the id of this run, so an earlier follower stops. */
static enum admin_follow_outcome position_take(struct copier *copier)
{
    struct follower *follower = copier->follower;
    struct admin_follow_site *site = copier->site;
    const struct admin_source *source = &follower->wish->source;
    struct admin_wait retry = admin_service_backoff(RETRY_MIN_MS);
    enum admin_follow_outcome outcome = ADMIN_FOLLOW_AGAIN;
    uint64_t run_id;
    while (outcome == ADMIN_FOLLOW_AGAIN || outcome == ADMIN_FOLLOW_REFUSED) {
        outcome = admin_copier_site_retake(copier, &retry);
        if (outcome == ADMIN_FOLLOW_DONE && (site->position.count == 0 || follower->must_claim))
            outcome = admin_follower_claim(follower);
    }
    if (outcome != ADMIN_FOLLOW_DONE)
        return outcome;
    if (!admin_follow_position_is_copied(&site->position) ||
        site->position.layout_checksum != follower->source.layout.checksum ||
        !admin_exclusions_cover(&follower->wish->import.exclusions, &site->position.exclusions))
        return ADMIN_TROUBLE_AS(ADMIN_FOLLOW_STOPPED, &site->trouble, IMPORT_RESTARTED);
    struct admin_follow_position *next = &copier->next;
    base_entropy_fill(&run_id, sizeof(run_id));
    *next = site->position;
    const bool keeps_copies =
        !admin_follow_site_has_recovered(site) &&
        admin_exclusions_cover(&next->exclusions, &follower->wish->import.exclusions);
    next->exclusions = follower->wish->import.exclusions;
    next->recovery = site->view->map.recovery.begun;
    next->has_tls = source->tls != NULL;
    memcpy(next->host, source->host, sizeof(next->host));
    memcpy(next->user, source->user, sizeof(next->user));
    next->streams[0].spool_id = run_id;
    for (size_t i = 0; i < next->count; i++) {
        const struct admin_key_set empty =
            admin_key_set_empty(base_allocator_system(), SETS_SIZE_MAX / next->count);
        copier->primaries[i] = (struct copier_primary){
            .copier = copier,
            .index = i,
            .changed = empty,
            .streams = empty,
            .reached_unix_ms = next->unix_ms != 0 ? next->unix_ms : admin_unix_ms()};
        copier->primaries[i].streams.is_incomplete = true; /* Only a pass finds them all. */
        if (!keeps_copies)
            admin_follow_copy_state_set(&next->streams[i], ADMIN_COPY_IS_STALE, 0 /* stamp */);
    }
    return admin_copier_commit(copier, NULL /* torn */);
}

static int trial_end(struct admin_follow_site *site)
{
    uint64_t keys;
    admin_view_refresh(site->view);
    if (!admin_follow_site_count_keys(site, &keys) ||
        (admin_follow_is_marked(site->view) && !admin_follow_site_open_cluster(site)))
        return admin_fail("%s. Run this command again", site->trouble.text);
    fprintf(admin_out(), "Imported. The cluster has %s keys, which were not compared.\n",
            admin_count(keys).text);
    if (admin_is_json)
        admin_json_print(ADMIN_JSON("keys", admin_json_number(true, keys), "error", json_null()));
    return 0;
}

/* A save of the source changes its stamp, and only a further round can show that it has changed nothing else. */
static enum admin_follow_outcome alone_run(struct copier *copier)
{
    struct follower *follower = copier->follower;
    for (int i = 0; i < FINISHES_MAX && !admin_is_interrupted();) {
        enum admin_follow_outcome outcome = round_run(copier);
        if (outcome != ADMIN_FOLLOW_DONE)
            return outcome;
        if (state_count(copier, ADMIN_COPY_IS_WHOLE) < copier->next.count)
            continue;
        const int code = follower->wish->import.is_trial ? trial_end(copier->site)
                                                         : admin_follow_finish(follower->wish);
        if (code != ADMIN_FINISH_BEHIND) {
            follower->code = code;
            return ADMIN_FOLLOW_DONE;
        }
        i++;
    }
    return ADMIN_FAIL_AS(ADMIN_FOLLOW_STOPPED, &copier->site->trouble, "%s",
                         admin_is_interrupted()
                             ? "interrupted"
                             : "the source is still being written. Stop its writers and "
                               "run this command again, or use --follow");
}

enum admin_follow_outcome admin_copier_run(struct follower *follower)
{
    static struct copier copier;
    memset(&copier, 0, sizeof(copier));
    copier.follower = follower;
    copier.site = &follower->site;
    copier.batch = base_builder_empty(base_allocator_system());
    copier.commands_max = UINT16_MAX;
    enum admin_follow_outcome outcome = position_take(&copier);
    if (outcome == ADMIN_FOLLOW_DONE && follower->wish->is_alone) {
        outcome = alone_run(&copier);
    } else if (outcome == ADMIN_FOLLOW_DONE) {
        admin_follower_next_step_print(follower, "The cluster now gets the source's keys");
        do
            outcome = round_run(&copier);
        while (outcome == ADMIN_FOLLOW_DONE);
    }
    admin_progress_break(&copier.progress);
    for (size_t i = 0; i < copier.next.count; i++) {
        disconnect(&copier.primaries[i]);
        admin_key_set_clear(&copier.primaries[i].streams);
    }
    base_builder_fini(&copier.batch);
    return outcome;
}
