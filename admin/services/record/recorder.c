#include "admin/services/record/recorder.h"

#include <stdio.h>

#include "admin/client/cut/budget.h"
#include "admin/data/points/settings.h"
#include "admin/services/record/changes.h"
#include "admin/services/record/claim.h"
#include "admin/services/record/commit.h"
#include "admin/services/record/forks.h"
#include "admin/services/record/progress.h"
#include "admin/services/record/times.h"
#include "admin/services/record/users.h"
#include "lib/base/assert.h"
#include "lib/base/prng.h"

enum {
    NAMES_SIZE = 96 << 20,
    BURST_MS = 60000,
    REST_MS = 10000,
    ROUND_SIZE = 256 << 20,
    /* The pause before a try doubles between these two while the cluster is not ready, or the archive fails. */
    RETRY_US_MIN = 50000,
    RETRY_US_MAX = 1000000,
    ARCHIVE_RETRY_US_MAX = 5000000,
    /* Between two points, the recorder looks whether its history was stopped, or a shard is being removed. */
    LOOK_US = 5000000,
    SLOW_TRY_US = 3000000,
    /* A point's notes: u64 next_group of the cluster map, u64 owed_ms of the images, u64 version of the map's settings,
     * the stored settings, and the closed shards (gaps.h). Before version 0.20 they had only the first two. */
    OLD_NOTES_SIZE = 16,
    NOTES_SIZE = ADMIN_HISTORY_SETTINGS_AT,
};

enum stage { RESTS, LOOKS, CUTS, READS, COMMITS };

struct admin_recorder {
    struct recorder_context context;
    char archive[CLUSTER_SOURCE_SIZE];
    struct base_prng prng;
    struct admin_instant *instant;
    struct admin_budget budget;
    enum stage stage;
    uint64_t retry_at_us, retry_us, look_at_us;
    /* No node is asked to hold until a look has brought a map that allows a point. */
    bool waits_for_map;
    /* The archive: */
    struct admin_history_state state;
    uint64_t newest, next_group;
    /* The try: */
    uint64_t cut, time_ms;
    bool skips_budget;
    struct admin_error failure;
    struct recorder_changes *changes;
    struct admin_history_state after;
    struct recorder_gaps gaps;
    struct recorder_commit commit;

    struct recorder_claim claim;
    struct recorder_forks forks;
    struct cut_snapshot snapshot;
    uint64_t flushed_rows; /* At the last point that this recorder has made. */
    bool knows_flushed_rows;
    struct recorder_times times;
    struct recorder_users users;
    struct recorder_damage damage;
    struct recorder_images images;
    struct recorder_progress progress;
};

static const struct admin_history_head *last_head(const struct admin_recorder *recorder)
{
    return recorder->state.head.number != 0 ? &recorder->state.head
                                            : &recorder->context.config.last_head;
}

/* ---- Failures ---- */

static void retry_later(struct admin_recorder *recorder)
{
    uint64_t most_us =
        recorder->failure.kind == RECORDER_OF_ARCHIVE ? ARCHIVE_RETRY_US_MAX : RETRY_US_MAX;
    recorder->retry_us = base_earlier(2 * recorder->retry_us + RETRY_US_MIN, most_us);
    recorder->retry_at_us = recorder->context.client.now_us + recorder->retry_us;
}

/* The budget of cuts protects clients. During a switch the cluster serves none, and all wait for this point. */
static bool is_urgent(const struct admin_recorder *recorder)
{
    return recorder->context.config.is_for_switch &&
           recorder->context.client.map->settings.mark == WIRE_MARK_STANDBY;
}

static void failure_tell(struct admin_recorder *recorder)
{
    bool has_cut = recorder->stage == READS || recorder->stage == COMMITS;
    recorder_progress_failed(&recorder->progress, &recorder->failure,
                             has_cut ? recorder->snapshot.views.taken_us
                                     : recorder->context.client.now_us);
    recorder->failure = (struct admin_error){};
}

/* The next point covers more. */
static enum stage try_drop(struct admin_recorder *recorder)
{
    TORC_ASSERT(recorder->stage == CUTS || recorder->stage == READS);
    recorder_changes_free(recorder->changes, true /* discards */);
    recorder->changes = NULL;
    cut_views_end(&recorder->context.client, &recorder->snapshot.views);
    admin_budget_hurry(&recorder->budget);
    if (recorder->stage == READS)
        recorder_delays_dropped(&recorder->progress.delays);
    if (recorder->failure.kind == RECORDER_OF_ARCHIVE || recorder->skips_budget)
        retry_later(recorder);
    failure_tell(recorder);
    return RESTS;
}

/* ---- The stages. Each returns the next one, or its own while it waits. ---- */

static enum stage look_begin(struct admin_recorder *recorder)
{
    admin_instant_look(recorder->instant, recorder->context.client.now_us);
    return LOOKS;
}

static enum stage rest(struct admin_recorder *recorder)
{
    struct recorder_context *context = &recorder->context;
    uint64_t due_us = recorder->budget.due_us > recorder->retry_at_us ? recorder->budget.due_us
                                                                      : recorder->retry_at_us;
    if (context->client.now_us < due_us) {
        cut_wake_at(&context->client, base_earlier(due_us, recorder->look_at_us));
        return context->client.now_us < recorder->look_at_us ? RESTS : look_begin(recorder);
    }
    if (recorder->waits_for_map)
        return look_begin(recorder);
    recorder->skips_budget = is_urgent(recorder);
    struct admin_cut_wish wish =
        recorder->skips_budget ? (struct admin_cut_wish){.hold_ms = ADMIN_HOLD_MS_MAX}
                               : admin_budget_begin(&recorder->budget, context->client.now_us);
    wish.history = recorder->claim.history;
    recorder->cut = base_prng_next(&recorder->prng);
    admin_instant_begin(recorder->instant, recorder->cut, wish, context->client.now_us);
    return CUTS;
}

static bool instant_waits(struct admin_recorder *recorder)
{
    uint64_t at_us = admin_instant_tick(recorder->instant, recorder->context.client.now_us);
    cut_wake_at(&recorder->context.client, at_us);
    return at_us != BASE_NEVER;
}

/* Judges the map that a look or a cut has brought. False: `failure` says why the cluster cannot be recorded now. */
static bool map_admits(struct admin_recorder *recorder)
{
    recorder->look_at_us = recorder->context.client.now_us + LOOK_US;
    recorder->waits_for_map =
        recorder_claim_check(&recorder->claim, &recorder->context, last_head(recorder),
                             &recorder->failure) != ADMIN_DONE;
    if (recorder->waits_for_map)
        retry_later(recorder);
    return !recorder->waits_for_map;
}

static bool removes_shard(const struct cluster_map *map)
{
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (map->groups[g].closing)
            return true;
    }
    return false;
}

static enum stage look(struct admin_recorder *recorder)
{
    const struct admin_cut_result *result = admin_instant_result(recorder->instant);
    if (instant_waits(recorder))
        return LOOKS;
    /* That shard waits for a point, but not for all of a long interval. */
    if (removes_shard(recorder->context.client.map))
        admin_budget_skip_interval(&recorder->budget);
    if (map_admits(recorder))
        return RESTS;
    /* While a shard has no leader, the map may be old, and the missing leader is the better reason. */
    if (result->failure.kind != ADMIN_CUT_TAKEN &&
        recorder->context.status.end == ADMIN_RECORDER_RUNS)
        ADMIN_FAIL_LIKE(&recorder->failure, &result->failure);
    failure_tell(recorder);
    return RESTS;
}

static enum stage cut(struct admin_recorder *recorder)
{
    struct recorder_context *context = &recorder->context;
    const struct admin_cut_result *result = admin_instant_result(recorder->instant);
    if (instant_waits(recorder))
        return CUTS;
    if (!recorder->skips_budget)
        admin_budget_end(&recorder->budget, result->failure.kind, result->paused_us);
    if (result->failure.kind == ADMIN_CUT_TAKEN) {
        admin_instant_hand_over(recorder->instant);
        cut_snapshot_begin(&recorder->snapshot, recorder->cut, result);
    }
    if (!map_admits(recorder) || result->failure.kind != ADMIN_CUT_TAKEN) {
        ADMIN_FAIL_LIKE(admin_if_first(&recorder->failure), &result->failure);
        return try_drop(recorder);
    }
    recorder_delays_cut(&recorder->progress.delays);
    recorder->time_ms = recorder_times_unix_ms(&recorder->times, context, result->instant_us,
                                               last_head(recorder)->time_ms);
    recorder->changes =
        recorder_changes_new(&(struct recorder_try){.context = context,
                                                    .snapshot = &recorder->snapshot,
                                                    .before = &recorder->state,
                                                    .number = recorder->newest + 1,
                                                    .next_group = recorder->next_group,
                                                    .failure = &recorder->failure});
    return READS;
}

static struct admin_history_head head_make(const struct admin_recorder *recorder)
{
    const struct cluster_map *map = recorder->context.client.map;
    const struct admin_history_packer *packer = recorder_changes_packer(recorder->changes);
    /* Readers search by time, so the time must not fall behind an unreadable point either. */
    uint64_t last_ms = recorder->newest != 0 ? last_head(recorder)->time_ms : 0;
    struct admin_history_head head = {.number = recorder->newest + 1,
                                      .cut = recorder->cut,
                                      .history = recorder->claim.history,
                                      .time_ms =
                                          recorder->time_ms > last_ms ? recorder->time_ms : last_ms,
                                      .interval_ms = recorder->context.config.interval_ms,
                                      .clock = recorder->snapshot.clock,
                                      .feature_level = map->feature_level,
                                      .vnode_bits = map->vnode_bits,
                                      .limits = map->limits,
                                      .keys = cut_snapshot_key_count(&recorder->snapshot),
                                      .changed_keys = packer->changed_keys,
                                      .deleted_keys = packer->deleted_keys};
    memcpy(head.cluster, map->cluster.bytes, sizeof(head.cluster));
    return head;
}

/* A flushed key counts as deleted in the point of its flush, and not in the one that removes its row. Otherwise
 * `history list` would advise a point after the flush. */
static void flushed_keys_count(struct admin_recorder *recorder, struct admin_history_head *head)
{
    uint64_t rows = cut_snapshot_flushed_rows(&recorder->snapshot);
    uint64_t before = recorder->knows_flushed_rows ? recorder->flushed_rows : rows;
    uint64_t deleted = head->deleted_keys + rows > before ? head->deleted_keys + rows - before : 0;
    head->changed_keys += deleted - head->deleted_keys;
    head->deleted_keys = deleted;
    recorder->flushed_rows = rows;
    recorder->knows_flushed_rows = true;
}

static void point_make(struct admin_recorder *recorder)
{
    const struct admin_history_packer *packer = recorder_changes_packer(recorder->changes);
    const struct admin_history_state *before = &recorder->state;
    struct admin_history_state *after = &recorder->after;
    admin_history_state_copy(after, before);
    if (after->vnodes == NULL)
        admin_history_state_begin(after, recorder->context.client.map->vnode_bits);
    after->head = head_make(recorder);
    flushed_keys_count(recorder, &after->head);
    if (recorder_damage_breaks(&recorder->damage, &before->head))
        after->head.last_whole = after->head.number;
    recorder->gaps = *recorder_changes_gaps(recorder->changes);
    after->head.recovery = recorder_forks_lineage(&recorder->forks, &recorder->context,
                                                  last_head(recorder), &recorder->gaps);
    recorder->forks.cut_us = recorder->snapshot.views.taken_us;
    recorder_gaps_apply(&recorder->gaps, after);
    recorder_images_list(&recorder->images, &recorder->snapshot, before, after, packer->size);
    after->users.size = 0;
    base_builder_append(&after->users, base_builder_bytes(&recorder->users.encoded));
    uint8_t *notes = base_builder_resize(&after->notes, NOTES_SIZE);
    base_put_le64(notes, recorder->context.client.map->next_group);
    base_put_le64(notes + 8, recorder->images.owed_ms);
    base_put_le64(notes + 16, recorder->context.client.map->settings.version);
    admin_history_settings_write(recorder->context.client.map, &after->notes);
    recorder_gaps_note_closed(&recorder->snapshot, &after->notes);
    admin_history_notes_end(
        recorder->context.client.map,
        recorder_progress_cause(&recorder->progress, &before->head, &after->head), &after->notes);
    admin_history_point_write(before, after, packer, &recorder->commit.bytes);
}

static enum stage changes_read(struct admin_recorder *recorder)
{
    enum admin_step step = recorder_changes_read(recorder->changes);
    if (step == ADMIN_DONE)
        step = recorder_users_fetch(&recorder->users, &recorder->context, &recorder->failure);
    if (step != ADMIN_DONE)
        return step == ADMIN_FAILED ? try_drop(recorder) : READS;
    point_make(recorder);
    recorder_changes_free(recorder->changes, false /* discards */);
    recorder->changes = NULL;
    recorder->retry_at_us = 0;
    return COMMITS;
}

/* A shard keeps its open row, so one that has filled no row gets no message, unless it has closed. */
static void journals_trim(struct admin_recorder *recorder, const struct cut_views *views)
{
    TORC_ASSERT(recorder->state.head.cut == recorder->cut); /* The point is durable. */
    const struct cut_snapshot *snapshot = &recorder->snapshot;
    struct base_builder arguments = base_builder_empty(snapshot->allocator);
    for (uint32_t node_at = 0; node_at < views->count; node_at++) {
        base_put_le64(base_builder_resize(&arguments, 8), recorder->claim.history);
        for (size_t i = 0; i < snapshot->shard_count; i++) {
            const struct cut_shard *shard = &snapshot->shards[i];
            if (shard->node_at != node_at)
                continue;
            if (shard->is_closed)
                node_step_pair_add(&arguments,
                                   (struct node_step_pair){shard->id, NODE_TRIM_CLOSED});
            else if (shard->journal.end / SHARD_JOURNAL_ROW_SIZE >
                     shard->journal.first / SHARD_JOURNAL_ROW_SIZE)
                node_step_pair_add(&arguments,
                                   (struct node_step_pair){shard->id, shard->journal.end});
        }
        if (arguments.size > 8)
            cut_tell_trim(&recorder->context.client, views->nodes[node_at],
                          base_builder_bytes(&arguments));
    }
    base_builder_fini(&arguments);
}

static void notes_read(struct admin_recorder *recorder)
{
    const struct base_builder *notes = &recorder->state.notes;
    if (notes->size < OLD_NOTES_SIZE)
        return;
    if (notes->size >= NOTES_SIZE)
        recorder->forks.settings_version = base_get_le64(notes->data + 16);
    recorder->next_group = base_get_le64(notes->data);
    recorder->images.owed_ms =
        base_earlier(base_get_le64(notes->data + 8), recorder->context.config.round_ms);
}

static enum stage commit(struct admin_recorder *recorder)
{
    struct recorder_context *context = &recorder->context;
    struct cut_views *views = &recorder->snapshot.views;
    if (context->client.now_us < recorder->retry_at_us) {
        cut_wake_at(&context->client, recorder->retry_at_us);
        return COMMITS;
    }
    enum admin_step step =
        recorder_commit_store(&recorder->commit, context, recorder->newest + 1, &recorder->failure);
    if (step == ADMIN_FAILED) {
        /* The archive may stay away for long, and nodes free no space while they keep a view. */
        cut_views_end(&context->client, views);
        retry_later(recorder);
        failure_tell(recorder);
        cut_wake_at(&context->client, recorder->retry_at_us);
    }
    if (step != ADMIN_DONE)
        return COMMITS;
    TORC_ASSERT(recorder->after.head.previous == recorder->state.checksum);
    recorder_damage_recorded(&recorder->damage, &recorder->after);
    recorder_progress_recorded(&recorder->progress, &recorder->after.head, &recorder->gaps);
    const struct admin_history_state before = recorder->state;
    recorder->state = recorder->after;
    recorder->after = before;
    recorder->newest++;
    recorder->retry_us = 0;
    if (recorder->skips_budget) /* The driver needs no further point, and must get to stop first. */
        retry_later(recorder);
    notes_read(recorder);
    base_builder_clear(&recorder->commit.bytes);
    journals_trim(recorder, views);
    recorder_images_plan(&recorder->images, &recorder->snapshot, &recorder->state);
    cut_views_end(&context->client, views);
    if (context->config.recorded != NULL)
        context->config.recorded(context->config.context, &recorder->state);
    return RESTS;
}

/* ---- Driving ---- */

/* Only this function changes the stage. It asserts what holds in each stage. */
static void stage_set(struct admin_recorder *recorder, enum stage next)
{
    static const bool may_follow[COMMITS + 1][COMMITS + 1] = {
        [RESTS] = {[LOOKS] = true, [CUTS] = true},
        [LOOKS] = {[RESTS] = true},
        [CUTS] = {[READS] = true, [RESTS] = true},
        [READS] = {[COMMITS] = true, [RESTS] = true},
        [COMMITS] = {[RESTS] = true},
    };
    TORC_ASSERT(next == recorder->stage || may_follow[recorder->stage][next]);
    recorder->stage = next;
    TORC_ASSERT((recorder->changes != NULL) == (next == READS));
    TORC_ASSERT((recorder->commit.bytes.size > 0) == (next == COMMITS));
    TORC_ASSERT(recorder->state.head.number == 0 ||
                recorder->state.head.number == recorder->newest);
    if (next == COMMITS)
        TORC_ASSERT(recorder->after.head.number == recorder->newest + 1);
    else
        TORC_ASSERT(recorder->commit.job == NULL);
    if (next != READS &&
        next != COMMITS) /* A forgotten view would keep a node from freeing space. */
        TORC_ASSERT(recorder->snapshot.views.count == 0);
    if (next != RESTS && next != LOOKS) {
        TORC_ASSERT(!recorder->waits_for_map);
        TORC_ASSERT(recorder->context.status.has_history);
    }
    if (next == READS)
        TORC_ASSERT(recorder->snapshot.views.cut == recorder->cut);
    if (next == COMMITS) {
        TORC_ASSERT(recorder->after.head.cut == recorder->cut);
        TORC_ASSERT(recorder->after.head.history == recorder->claim.history);
    }
    if (next != CUTS)
        TORC_ASSERT(!admin_instant_holds(recorder->instant));
    TORC_ASSERT(recorder->damage.verdict.healed_point <= recorder->newest);
    recorder_images_check(&recorder->images, recorder->newest);
}

static const char *slow_phase(const struct admin_recorder *recorder)
{
    if (recorder->context.client.now_us - recorder->snapshot.views.taken_us < SLOW_TRY_US)
        return NULL;
    return recorder->stage == READS     ? "reading a backlog of changes"
           : recorder->stage == COMMITS ? "waiting for the archive"
                                        : NULL;
}

static enum recorder_delay delay_of(const struct admin_recorder *recorder)
{
    if (recorder->stage == READS || recorder->stage == COMMITS)
        return recorder->stage == READS ? RECORDER_READS : RECORDER_STORES;
    return recorder->progress.failing_us != BASE_NEVER ? RECORDER_FAILS : RECORDER_RESTS;
}

uint64_t admin_recorder_tick(struct admin_recorder *recorder, uint64_t now_us, uint64_t unix_us)
{
    static enum stage (*const stages[])(struct admin_recorder *) = {
        [RESTS] = rest, [LOOKS] = look, [CUTS] = cut, [READS] = changes_read, [COMMITS] = commit};
    struct recorder_context *context = &recorder->context;
    context->client.now_us = now_us;
    context->client.due_us = BASE_NEVER;
    recorder->times.ahead_us = unix_us - now_us;
    recorder_delays_count(&recorder->progress.delays, now_us);
    while (context->status.end == ADMIN_RECORDER_RUNS) {
        enum stage stage = recorder->stage;
        stage_set(recorder, stages[stage](recorder));
        if (recorder->stage == stage)
            break;
    }
    if (context->status.end != ADMIN_RECORDER_RUNS)
        return BASE_NEVER;
    /* The whole cluster waits for the recorder while the nodes hold, so no other work may come between. */
    if (!admin_instant_holds(recorder->instant)) {
        recorder_images_read(&recorder->images);
        recorder_forks_watch(&recorder->forks, context, recorder->claim.history);
        cut_views_keep(&context->client, &recorder->snapshot.views);
        recorder->progress.slow_phase = slow_phase(recorder);
        recorder_progress_report(&recorder->progress, &recorder->state.head, &recorder->images);
    }
    uint64_t due_us = base_earlier(context->client.due_us, now_us + LOOK_US);
    recorder_delays_wait(&recorder->progress.delays, delay_of(recorder), now_us, due_us);
    return due_us;
}

void admin_recorder_receive(struct admin_recorder *recorder, const struct wire_envelope *envelope,
                            const void *body, uint64_t now_us)
{
    struct recorder_context *context = &recorder->context;
    const struct admin_answer answer = admin_answer_of(envelope, body);
    context->client.now_us = now_us;
    if (memcmp(&envelope->cluster, &context->client.map->cluster, WIRE_ID_SIZE) != 0 ||
        context->status.end != ADMIN_RECORDER_RUNS)
        return;
    if (envelope->type == WIRE_TYPE_DENIED) {
        context->status.end = ADMIN_RECORDER_REFUSED;
        ADMIN_TROUBLE_INTO(&context->status.failure, QUOTED, answer.text);
    } else if (envelope->type == WIRE_TYPE_ACCESS) {
        recorder_users_take(&recorder->users, envelope->payload);
    } else if (!cut_readers_receive(&context->client, envelope, body)) {
        if (envelope->type == WIRE_TYPE_RESULT)
            recorder_forks_receive(&recorder->forks, &answer);
        recorder_times_hear(&recorder->times, context, envelope);
        admin_instant_receive(recorder->instant, envelope, body, now_us);
    }
}

void admin_recorder_job_done(struct admin_recorder *recorder, struct admin_record_job *job)
{
    recorder_job_return(&recorder->context, (struct recorder_job *)job);
}

void admin_recorder_leave(struct admin_recorder *recorder)
{
    struct recorder_context *context = &recorder->context;
    struct cut_views *views = &recorder->snapshot.views;
    if (recorder->stage == CUTS) { /* Any node may hold. */
        *views = (struct cut_views){.cut = recorder->cut};
        for (; views->count < context->client.map->node_count; views->count++)
            views->nodes[views->count] = context->client.map->nodes[views->count].id;
    }
    cut_views_end(&context->client, views);
    if (recorder->images.burst != NULL)
        recorder_burst_leave(recorder->images.burst);
}

void admin_recorder_set_kept(struct admin_recorder *recorder, uint64_t oldest_ms, uint64_t keep_ms)
{
    if (oldest_ms != 0)
        recorder->progress.oldest_ms = oldest_ms;
    if (keep_ms == 0)
        return;
    /* Pruning must keep all points since the oldest image, so a longer round would defeat the retention. */
    uint64_t round_ms = base_earlier(keep_ms, ADMIN_RECORDER_ROUND_MS_MAX);
    recorder->context.config.round_ms = round_ms;
    recorder->images.owed_ms = base_earlier(recorder->images.owed_ms, round_ms);
    recorder->progress.keep_ms = keep_ms;
}

/* A commit notices only a rival's point with the next number. But if the archive was emptied, a rival may have added a
 * point with its old, higher number. Readers would take that point for the newest one. */
void admin_recorder_saw_point(struct admin_recorder *recorder, uint64_t number)
{
    struct admin_recorder_status *status = &recorder->context.status;
    TORC_ASSERT(!recorder->context.config.is_for_switch);
    /* This recorder's own next point may be stored before its commit has heard of that. */
    if (status->end != ADMIN_RECORDER_RUNS || number <= recorder->newest + 1)
        return;
    status->end = ADMIN_RECORDER_OVERTAKEN;
    ADMIN_TROUBLE_INTO(&status->failure, OTHER_RECORDER);
}

struct admin_history_written admin_recorder_written(const struct admin_recorder *recorder,
                                                    struct admin_history_kept kept)
{
    struct admin_history_written written = {
        .head = recorder->state.head, .kept = kept, .verdict = recorder->damage.verdict};
    if (recorder->state.objects.count > 0)
        written.image = recorder->state.objects.at[0];
    return written;
}

void admin_recorder_found(struct admin_recorder *recorder,
                          const struct admin_history_finding *finding, uint64_t now_us)
{
    TORC_ASSERT(recorder->context.status.has_history);
    TORC_ASSERT(!recorder->context.config.is_for_switch);
    bool was_healing = recorder->damage.is_healing;
    recorder->context.client.now_us = now_us;
    recorder_damage_take(&recorder->damage, &recorder->state, finding);
    if (finding->kind != ADMIN_FOUND_DAMAGE || recorder->damage.is_healing != was_healing)
        recorder->progress.report_at_us = 0;
    recorder->progress.is_known_complete &= !recorder->damage.is_healing;
}

void admin_recorder_set_suspended(struct admin_recorder *recorder, int64_t suspended_ms)
{
    recorder->times.suspended_ms = suspended_ms;
}

const struct admin_recorder_status *admin_recorder_status(const struct admin_recorder *recorder)
{
    return &recorder->context.status;
}

const struct admin_history_state *admin_recorder_state(const struct admin_recorder *recorder)
{
    return &recorder->state;
}

void admin_recorder_note_unstored(const struct admin_recorder *recorder,
                                  struct admin_history_state *unstored)
{
    TORC_ASSERT(recorder->context.status.end == ADMIN_RECORDER_OVERTAKEN);
    TORC_ASSERT(recorder->stage == COMMITS);
    if (!admin_recorder_point_replaces(&recorder->after, unstored))
        admin_history_state_copy(unstored, &recorder->after);
}

/* Each change of a key lengthens a journal, and within one lineage no journal gets shorter. */
bool admin_recorder_point_replaces(const struct admin_history_state *stored,
                                   const struct admin_history_state *unstored)
{
    const struct admin_history_head *head = &stored->head, *wanted = &unstored->head;
    return wanted->number != 0 && head->number >= wanted->number &&
           head->history == wanted->history && head->recovery == wanted->recovery &&
           head->clock >= wanted->clock && stored->journal_count == unstored->journal_count &&
           memcmp(stored->journals, unstored->journals,
                  stored->journal_count * sizeof(*stored->journals)) == 0 &&
           base_bytes_equal(base_builder_bytes(&stored->users),
                            base_builder_bytes(&unstored->users));
}

const struct cluster_map *admin_recorder_map(const struct admin_recorder *recorder)
{
    return recorder->context.client.map;
}

/* ---- Life ---- */

static struct admin_recorder_sizes sizes_complete(struct admin_recorder_sizes sizes)
{
    return (struct admin_recorder_sizes){
        .object_size = sizes.object_size != 0 ? sizes.object_size : ADMIN_HISTORY_OBJECT_SIZE,
        .names_size = sizes.names_size != 0 ? sizes.names_size : NAMES_SIZE,
        .burst_ms = sizes.burst_ms != 0 ? sizes.burst_ms : BURST_MS,
        .rest_ms = sizes.rest_ms != 0 ? sizes.rest_ms : REST_MS,
        .round_size = sizes.round_size != 0 ? sizes.round_size : ROUND_SIZE};
}

struct admin_recorder *admin_recorder_new(const struct admin_recorder_config *config,
                                          uint64_t now_us)
{
    const struct base_allocator *allocator = config->allocator;
    TORC_ASSERT(config->round_ms > 0 && config->round_ms <= ADMIN_RECORDER_ROUND_MS_MAX);
    TORC_ASSERT(config->state->head.number == 0 || config->state->head.number == config->newest);
    struct admin_recorder *recorder = base_alloc_zero(allocator, sizeof(*recorder));
    struct recorder_context *context = &recorder->context;
    const struct admin_instant_config nodes = {allocator, config->map, config->send,
                                               config->context};
    recorder->instant = admin_instant_new(&nodes);
    *context = (struct recorder_context){
        .config = *config,
        .allocator = allocator,
        .client = cut_client_of(&nodes, admin_instant_map(recorder->instant), now_us)};
    snprintf(recorder->archive, sizeof(recorder->archive), "%s", config->archive);
    context->config.archive = recorder->archive;
    context->config.sizes = sizes_complete(config->sizes);
    recorder->prng = base_prng_seeded(config->seed);
    /* A late answer to an earlier recorder on the same connections must not match a question. */
    context->client.question += base_prng_next(&recorder->prng) >> 2;
    admin_budget_init(&recorder->budget, config->interval_ms, now_us);
    admin_history_state_init(&recorder->state, allocator);
    admin_history_state_init(&recorder->after, allocator);
    admin_history_state_copy(&recorder->state, config->state);
    recorder->newest = config->newest;
    recorder->waits_for_map = true;
    recorder->claim = recorder_claim_of(config->map, base_prng_next(&recorder->prng));
    cut_snapshot_init(&recorder->snapshot, &context->client);
    recorder->users.encoded = recorder->commit.bytes = base_builder_empty(allocator);
    recorder->images.context = recorder->damage.context = context;
    recorder->images.damage = &recorder->damage;
    recorder->progress = (struct recorder_progress){
        .context = context, .damage = &recorder->damage, .failing_us = BASE_NEVER};
    if (config->newest != config->state->head.number)
        recorder_damage_inherit(&recorder->damage);
    notes_read(recorder);
    return recorder;
}

void admin_recorder_free(struct admin_recorder *recorder)
{
    if (recorder == NULL)
        return;
    recorder_changes_free(recorder->changes, false /* discards */);
    recorder_images_fini(&recorder->images);
    recorder_damage_fini(&recorder->damage);
    recorder_jobs_free(&recorder->context);
    cut_snapshot_fini(&recorder->snapshot);
    base_builder_fini(&recorder->users.encoded);
    base_builder_fini(&recorder->commit.bytes);
    admin_history_state_fini(&recorder->state);
    admin_history_state_fini(&recorder->after);
    admin_instant_free(recorder->instant);
    base_free(recorder->context.allocator, recorder, sizeof(*recorder));
}
