#include "router/transaction/commit/staging.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/mutant.h"
#include "ring/token.h"
#include "router/transaction/commit/commit.h"
#include "router/transaction/state/events.h"

enum {
    /* A shard applies a part in one piece, which should take a few milliseconds. */
    PART_SIZE = 256 << 10,
    ROW_SIZE_MIN = 256, /* A row counts as at least so many bytes of a part. */
    /* A few bytes of ranges may make a shard write all of their string. So that counts with this share of its size. */
    PATCHED_SHARE = 16,
    ROUND_PARTS = 8,
    SORTED_MAX = 8192, /* Rows that a turn looks at. */
    RENEW_US = 1000000,
    PAUSE_MIN_US = 10000, /* It doubles with each new beginning. */
    PAUSE_MAX_US = 640000,
    FINISH_PAUSE_US = 10000,
    BRIEF_PARTS_MAX = 2, /* A shard finishes so many parts before a client notices their locks. */
    LOCK_ALL_FROM_CONFLICTS = 3,
    READ_WAIT_SHARE = 4, /* A run keeps its locks while it waits for a quarter of a timeout. */
};

#define NO_STAGE UINT32_MAX /* In the place of a stage's index, for a request that is no part. */

struct rows {
    struct router_row *first, *last;
    size_t count;
};

struct stage {
    uint32_t group;
    uint8_t key[BASE_KEY_STAGE_SIZE];
    bool may_exist;                    /* The shard may have the stage. */
    uint32_t part_count;               /* The parts that the shard has taken. */
    struct rows queue;                 /* The rows that are not staged yet. */
    struct router_pages_cursor cursor; /* How much of the first row is staged. */
    /* The part in flight: its operations, the rows that it completes, and the cursor behind it. */
    struct base_builder ops;
    size_t sent_count;
    struct router_pages_cursor sent_cursor;
};

struct router_staging {
    struct router_batch *batch;
    struct router_staging *next;
    struct base_stage_id id;
    struct stage *stages;
    size_t stage_count, stage_capacity;
    size_t next_row;   /* Rows of the workspace before this one are sorted into queues. */
    struct rows moved; /* These must be sorted again. */
    enum { SENDS_PARTS, BEGINS_AGAIN, COMMITS, IS_COMMITTED } step;
    bool has_probed; /* All shards that must lock the wanted pattern have answered a read. */
    bool has_asked;  /* IS_COMMITTED: the last round has asked the shards, so a pause comes next. */
    uint64_t renew_at_us, resume_at_us, pause_us;
    uint64_t unlock_at_us; /* Set while the run waits for reads. */
};

static void rows_append(struct rows *rows, struct router_row *row)
{
    row->next_staged = NULL;
    *(rows->count++ > 0 ? &rows->last->next_staged : &rows->first) = row;
    rows->last = row;
}

static struct router_row *rows_take(struct rows *rows)
{
    struct router_row *row = rows->first;
    TORC_ASSERT(row != NULL);
    rows->first = row->next_staged;
    rows->count--;
    return row;
}

static size_t part_size_of(const struct router_staging *staging)
{
    uint32_t size = staging->batch->router->config.part_size;
    return size != 0 ? size : PART_SIZE;
}

/* ---- Requests about stages ---- */

/* A stage's key has the vnode of a key that the stage locks, so it stays with the stage's shard. */
static void key_write(const struct router_staging *staging, struct base_bytes locked,
                      uint8_t at[BASE_KEY_STAGE_SIZE])
{
    unsigned bits = router_courier_map(staging->batch->router->courier)->ring->vnode_bits;
    (void)base_key_stage_write(at, ring_token(locked, bits) & ~(UINT64_MAX >> bits), staging->id);
}

static struct wire_op op_on(enum wire_op_type type, const uint8_t *key, uint32_t part_count)
{
    return (struct wire_op){
        .type = type, .a = part_count, .key = base_bytes_of(key, BASE_KEY_STAGE_SIZE)};
}

static struct base_builder *ops_of(const struct router_staging *staging)
{
    return &router_transactions_of(staging->batch->router)->ops;
}

/* Asks how many parts a stage has. */
static void stage_ask(struct router_staging *staging, const uint8_t *key, uint32_t part)
{
    struct wire_op op = op_on(WIRE_OP_STAGE_RENEW, key, 0);
    router_ops_append(ops_of(staging), &op);
    router_batch_send(staging->batch, 1 /* operation */, part);
}

/* The batch does not wait for these requests. If a renewal is lost, the commit fails. If an abort is lost,
 * the leader aborts the stage a few seconds later. */
static void stages_tell(const struct router_staging *staging, enum wire_op_type type)
{
    struct router *router = staging->batch->router;
    uint8_t bytes[WIRE_OP_HEADER_SIZE + BASE_KEY_STAGE_SIZE];
    for (size_t i = 0; i < staging->stage_count; i++) {
        struct wire_op op = op_on(type, staging->stages[i].key, 0);
        const struct router_courier_request request = {
            .ops = base_bytes_of(bytes, wire_op_write(bytes, sizeof(bytes), &op)),
            .op_count = 1,
            .deadline_us = router_deadline_us(router)};
        if (staging->stages[i].may_exist)
            router_courier_add_request(router->courier, &request);
    }
}

static void stages_drop(struct router_staging *staging)
{
    /* A router that is being freed has no courier. */
    if (staging->step != IS_COMMITTED && staging->batch->router->courier != NULL)
        stages_tell(staging, WIRE_OP_STAGE_ABORT);
    for (; staging->stage_count > 0; staging->stage_count--)
        base_builder_fini(&staging->stages[staging->stage_count - 1].ops);
}

/* Gives up all locks, and takes a new id for the next stages. The commit can check a key that was read, but not what a
 * walk has found. The time of the id stays, so a transaction that gives way becomes the oldest in the end. */
static void stages_restart(struct router_staging *staging)
{
    struct router_batch *batch = staging->batch;
    uint64_t since_us = batch->first->long_since_unix_us;
    if (batch->locks_since_unix_us != 0)
        since_us = batch->locks_since_unix_us;
    stages_drop(staging);
    router_patterns_lose(batch->patterns);
    batch->conflicts |=
        batch->patterns != NULL && batch->has_walked && !TORC_MUTANT(PATTERN_LOSS_UNSEEN);
    staging->id =
        (struct base_stage_id){since_us, base_prng_next(&batch->router->command_state->prng) ^
                                             batch->router->config.courier.client.low};
}

/* A pause counts as a request, which the timer settles. */
static void pause_for(struct router_staging *staging, uint64_t pause_us)
{
    TORC_ASSERT(staging->resume_at_us == BASE_NEVER);
    staging->batch->pending++;
    staging->resume_at_us = staging->batch->router->now_us + pause_us;
}

static void begin_again(struct router_staging *staging)
{
    TORC_ASSERT(staging->step != IS_COMMITTED);
    stages_restart(staging);
    staging->next_row = 0;
    staging->moved = (struct rows){NULL, NULL, 0};
    staging->step = SENDS_PARTS;
    pause_for(staging, staging->pause_us);
    staging->pause_us = base_earlier(2 * staging->pause_us, PAUSE_MAX_US);
}

/* ---- Sorting rows by their shards ---- */

/* Most keys of a long transaction have no other user. So it first locks only those that it has declared,
 * and those that had conflicts. Other batches have few keys, and lock all. */
static bool is_staged(const struct router_batch *batch, const struct router_row *row)
{
    if (batch->phase == ROUTER_PHASE_STAGING)
        return row->observed || (row->written && !router_batch_is_void(batch));
    return batch->locks_since_unix_us != 0 ||
           batch->first->long_conflicts >= LOCK_ALL_FROM_CONFLICTS ||
           router_transaction_has_claimed(batch->first, base_hash(row->key));
}

static struct stage *stage_of(struct router_staging *staging, struct base_bytes key)
{
    struct router *router = staging->batch->router;
    uint32_t group = router_courier_key_group(router->courier, key);
    for (size_t i = 0; i < staging->stage_count; i++) {
        if (staging->stages[i].group == group)
            return &staging->stages[i];
    }
    staging->stages =
        base_array_reserve(router->allocator, staging->stages, &staging->stage_capacity,
                           staging->stage_count + 1, sizeof(*staging->stages));
    struct stage *stage = &staging->stages[staging->stage_count++];
    *stage = (struct stage){.group = group, .ops = base_builder_empty(router->allocator)};
    staging->batch->overflows |= staging->stage_count > WIRE_GROUPS_MAX;
    return stage;
}

static bool rows_sort(struct router_staging *staging)
{
    const struct router_workspace *space = &staging->batch->space;
    for (size_t i = 0; i < SORTED_MAX; i++) {
        if (staging->moved.count == 0 && staging->next_row == space->count)
            return true;
        struct router_row *row = staging->moved.count > 0 ? rows_take(&staging->moved)
                                                          : space->rows[staging->next_row++];
        if (is_staged(staging->batch, row))
            rows_append(&stage_of(staging, row->key)->queue, row);
    }
    return false;
}

/* ---- Parts ---- */

static void row_add(const struct router_batch *batch, const struct router_row *row,
                    struct router_commit *commit)
{
    if (batch->phase == ROUTER_PHASE_LOCKING) {
        router_commit_add(commit, &(struct wire_op){.type = WIRE_OP_STAT, .key = row->key});
        return;
    }
    if (!router_commit_is_in_row(commit))
        router_commit_check(commit, row);
    if (!router_batch_is_void(batch))
        router_commit_write(commit, row);
}

/* Begins the next part of a stage, which will lock this key. */
static struct router_commit part_begin(struct router_staging *staging, struct stage *stage,
                                       struct base_bytes key)
{
    struct router_commit commit = {.ops = &stage->ops,
                                   .adding_flags = router_batch_adding_flags(staging->batch),
                                   .expires_later = router_events_of_expiry(staging->batch->router),
                                   .cursor = stage->cursor};
    if (stage->part_count == 0)
        key_write(staging, key, stage->key);
    struct wire_op op = op_on(WIRE_OP_STAGE, stage->key, stage->part_count);
    stage->ops.size = stage->sent_count = 0;
    router_commit_add(&commit, &op);
    return commit;
}

static void part_end(struct router_staging *staging, struct stage *stage,
                     const struct router_commit *commit)
{
    stage->sent_cursor = commit->cursor;
    stage->may_exist = true;
    base_builder_append(ops_of(staging), base_builder_bytes(commit->ops));
    router_batch_send(staging->batch, commit->op_count, (uint32_t)(stage - staging->stages));
}

/* The rest of a collection has parts of its own. Its key is locked, so they never meet a vnode that has
 * moved. A part may pass its size by one value or page, for which request_size_max has room. */
static void part_send(struct router_staging *staging, uint32_t index)
{
    struct router_batch *batch = staging->batch;
    struct stage *stage = &staging->stages[index];
    size_t size_max = part_size_of(staging);
    const struct router_row *row = stage->queue.first;
    struct router_commit commit = part_begin(staging, stage, row->key);
    bool goes_on = router_commit_is_in_row(&commit);
    if (!goes_on)
        commit.op_count += router_batch_walks_check(batch, row->key, commit.ops);
    do {
        commit.pages_size_max = size_max > stage->ops.size ? size_max - stage->ops.size : 0;
        row_add(batch, row, &commit);
        if (router_commit_is_in_row(&commit))
            break;
        stage->sent_count++;
        row = row->next_staged;
    } while (row != NULL && !goes_on &&
             stage->ops.size + commit.patched_size / PATCHED_SHARE < size_max &&
             stage->sent_count * ROW_SIZE_MIN < size_max);
    if (!router_batch_lacks_time(batch, commit.ops))
        part_end(staging, stage, &commit);
}

/* Returns false if all queues are empty. */
static bool parts_send(struct router_staging *staging)
{
    size_t count = 0;
    for (uint32_t i = 0; i < staging->stage_count && count < ROUND_PARTS; i++) {
        if (staging->stages[i].queue.count == 0)
            continue;
        part_send(staging, i);
        count++;
    }
    return count > 0;
}

/* Asks the owner of each vnode that lacks the lock of the wanted pattern. The first round only reads. Otherwise a shard
 * that is down would make each try hold up the writers of all other shards. */
static void pattern_send(struct router_staging *staging)
{
    struct router_batch *batch = staging->batch;
    const struct router_map *map = router_courier_map(batch->router->courier);
    struct wire_op op;
    for (size_t i = 0; i < map->group_count; i++) {
        if (!router_patterns_ask(batch->patterns, map->ring, map->groups[i].id, &op))
            continue;
        if (!staging->has_probed) {
            router_ops_append(ops_of(staging), &op);
            router_batch_send(batch, 1 /* operation */, NO_STAGE);
            continue;
        }
        struct stage *stage = stage_of(staging, op.key);
        struct router_commit commit = part_begin(staging, stage, op.key);
        router_commit_add(&commit, &op);
        part_end(staging, stage, &commit);
    }
    staging->has_probed = true;
}

static bool pattern_take(struct router_batch *batch, const struct wire_answer *answer)
{
    struct wire_result result = {0};
    for (size_t cursor = 0; wire_result_next(answer, &cursor, &result);)
        continue;
    return router_patterns_take(batch->patterns, &result);
}

static struct wire_op sent_op(const struct stage *stage, uint32_t index)
{
    struct wire_op op = {.type = WIRE_OP_STAGE};
    for (size_t cursor = 0; router_ops_next(&stage->ops, &cursor, &op) && index > 0;)
        index--;
    return op;
}

/* The courier learns the new owner of a vnode from a request that goes there. */
static void part_moved(struct router_staging *staging, struct stage *stage, struct base_bytes key)
{
    uint8_t probe[BASE_KEY_STAGE_SIZE];
    if (stage->cursor.pages > 0 || stage->cursor.garbage > 0) {
        staging->step = BEGINS_AGAIN;
        return;
    }
    for (size_t i = 0; i <= stage->sent_count && stage->queue.count > 0; i++)
        rows_append(&staging->moved, rows_take(&stage->queue));
    stage->may_exist = stage->part_count > 0;
    key_write(staging, key, probe);
    stage_ask(staging, probe, NO_STAGE);
}

static const struct router_row *part_answered(struct router_staging *staging, struct stage *stage,
                                              const struct router_outcome *outcome)
{
    struct router_batch *batch = staging->batch;
    const struct wire_answer *answer = outcome->answer;
    if (answer->status == WIRE_DONE) {
        if (router_commit_has_error(answer) ||
            (sent_op(stage, 1).type == WIRE_OP_LOCK_PATTERN && !pattern_take(batch, answer)))
            router_batch_fail_malformed(batch);
        stage->group = outcome->group; /* Part 0 may have followed its vnode. */
        stage->part_count++;
        stage->cursor = stage->sent_cursor;
        for (size_t i = 0; i < stage->sent_count; i++)
            (void)rows_take(&stage->queue);
        return NULL;
    }
    struct wire_op op = sent_op(stage, (uint32_t)answer->detail);
    if (answer->detail >> 32 == WIRE_PART_CHECK) {
        batch->conflicts = true;
        const struct router_row *row = router_workspace_find(&batch->space, op.key);
        /* If the key has expired, others will expire during the next run, unless they are locked. */
        if (row != NULL && row->stored_expiry_ms != 0 &&
            row->stored_expiry_ms <= base_hlc_to_ms(answer->clock))
            batch->first->long_conflicts += LOCK_ALL_FROM_CONFLICTS;
        /* The CHECK for walks has no condition, and says nothing about its key. */
        return op.condition == WIRE_IF_ALWAYS ? NULL : row;
    }
    if (answer->detail >> 32 == WIRE_PART_MOVED)
        part_moved(staging, stage, op.key);
    else
        staging->step = BEGINS_AGAIN;
    return NULL;
}

/* ---- The commit ---- */

static void commit_send(struct router_staging *staging)
{
    struct router_commit commit = {.ops = ops_of(staging)};
    TORC_ASSERT(staging->step == SENDS_PARTS && staging->moved.count == 0);
    for (size_t i = 0; i < staging->stage_count; i++) {
        const struct stage *stage = &staging->stages[i];
        struct wire_op op = op_on(WIRE_OP_STAGE_COMMIT, stage->key, stage->part_count);
        if (stage->part_count > 0)
            router_commit_add(&commit, &op);
    }
    staging->step = commit.op_count > 0 ? COMMITS : IS_COMMITTED;
    if (commit.op_count > 0)
        router_batch_send(staging->batch, commit.op_count, NO_STAGE);
}

/* The client could be answered at the commit. But its next command would then wait for the locks, and might
 * time out. A shard that does not answer is not asked again. */
static enum router_progress finish_await(struct router_staging *staging)
{
    enum router_progress progress = ROUTER_DONE;
    staging->has_asked = !staging->has_asked;
    for (uint32_t i = 0; i < staging->stage_count; i++) {
        if (!staging->stages[i].may_exist || staging->stages[i].part_count <= BRIEF_PARTS_MAX)
            continue;
        progress = ROUTER_WAITS;
        if (staging->has_asked)
            stage_ask(staging, staging->stages[i].key, i);
    }
    if (progress == ROUTER_WAITS && !staging->has_asked)
        pause_for(staging, FINISH_PAUSE_US);
    return progress;
}

/* ---- The interface ---- */

void router_staging_begin(struct router_batch *batch)
{
    struct router_transactions *all = router_transactions_of(batch->router);
    TORC_ASSERT(batch->phase == ROUTER_PHASE_LOCKING || batch->phase == ROUTER_PHASE_STAGING);
    TORC_ASSERT(router_batch_takes_locks(batch));
    if (batch->staging == NULL) {
        batch->staging = base_alloc(batch->router->allocator, sizeof(*batch->staging));
        *batch->staging = (struct router_staging){.batch = batch,
                                                  .next = all->stagings,
                                                  .renew_at_us = batch->router->now_us + RENEW_US,
                                                  .resume_at_us = BASE_NEVER,
                                                  .unlock_at_us = BASE_NEVER,
                                                  .pause_us = PAUSE_MIN_US};
        all->stagings = batch->staging;
        stages_restart(batch->staging);
    }
    batch->staging->next_row = 0;
}

void router_staging_begin_pattern(struct router_batch *batch)
{
    router_staging_begin(batch);
    batch->staging->next_row = batch->space.count;
    batch->staging->has_probed = false;
}

enum router_progress router_staging_advance(struct router_batch *batch)
{
    struct router_staging *staging = batch->staging;
    if (staging->step == IS_COMMITTED)
        return finish_await(staging);
    if (staging->step == BEGINS_AGAIN || router_courier_map(batch->router->courier) == NULL) {
        begin_again(staging);
        return ROUTER_WAITS;
    }
    bool is_sorted = rows_sort(staging);
    if (parts_send(staging))
        return ROUTER_WAITS;
    if (!is_sorted)
        return ROUTER_YIELDS;
    if (batch->phase == ROUTER_PHASE_STAGING)
        commit_send(staging);
    else if (router_patterns_are_wanted(batch->patterns))
        pattern_send(staging);
    else
        return ROUTER_DONE;
    return ROUTER_WAITS;
}

const struct router_row *router_staging_done(struct router_batch *batch, uint32_t part,
                                             const struct router_outcome *outcome)
{
    struct router_staging *staging = batch->staging;
    struct router_outcome failure = *outcome;
    const struct router_row *row = NULL;
    bool is_answered = outcome->type == ROUTER_ANSWERED;
    struct wire_result result;
    if (staging->step == IS_COMMITTED)
        staging->stages[part].may_exist =
            is_answered && wire_result_next(outcome->answer, &(size_t){0}, &result) &&
            result.number > 0;
    else if (is_answered && staging->step == COMMITS)
        staging->step = outcome->answer->status == WIRE_DONE ? IS_COMMITTED : BEGINS_AGAIN;
    else if (is_answered && part != NO_STAGE)
        row = part_answered(staging, &staging->stages[part], outcome);
    else if (failure.type == ROUTER_UNKNOWN && staging->step != COMMITS)
        failure.type = ROUTER_NOTHING_DONE; /* A part shows nothing without the commit. */
    if (part != NO_STAGE)
        base_builder_clear(&staging->stages[part].ops);
    router_batch_settle(batch, is_answered || staging->step == IS_COMMITTED ? NULL : &failure);
    return row;
}

void router_staging_note_reads(struct router_batch *batch, bool are_under_way)
{
    const struct router *router = batch->router;
    uint64_t wait_us = (uint64_t)router->config.courier.request_timeout_ms * 1000 / READ_WAIT_SHARE;
    if (batch->staging != NULL)
        batch->staging->unlock_at_us = are_under_way ? router->now_us + wait_us : BASE_NEVER;
}

bool router_staging_is_committed(const struct router_batch *batch)
{
    return batch->staging != NULL && batch->staging->step == IS_COMMITTED;
}

void router_staging_end(struct router_batch *batch)
{
    struct router_staging *staging = batch->staging;
    struct router_staging **link = &router_transactions_of(batch->router)->stagings;
    if (staging == NULL)
        return;
    stages_drop(staging);
    while (*link != staging)
        link = &(*link)->next;
    *link = staging->next;
    base_array_free(batch->router->allocator, staging->stages, &staging->stage_capacity,
                    sizeof(*staging->stages));
    base_free(batch->router->allocator, staging, sizeof(*staging));
    batch->staging = NULL;
}

uint64_t router_stagings_turn(struct router *router)
{
    uint64_t at_us = BASE_NEVER;
    for (struct router_staging *at = router_transactions_of(router)->stagings; at != NULL;
         at = at->next) {
        if (at->unlock_at_us <= router->now_us) {
            at->unlock_at_us = BASE_NEVER;
            stages_restart(at);
        }
        at_us = base_earlier(at_us, at->unlock_at_us);
        if (at->renew_at_us <= router->now_us) {
            at->renew_at_us = router->now_us + RENEW_US;
            stages_tell(at, WIRE_OP_STAGE_RENEW);
        }
        at_us = base_earlier(at_us, base_earlier(at->renew_at_us, at->resume_at_us));
        if (at->resume_at_us <= router->now_us) { /* The next turn comes at once, and goes on. */
            at->resume_at_us = BASE_NEVER;
            router_batch_settle(at->batch, NULL);
        }
    }
    return at_us > router->now_us ? at_us : router->now_us;
}

void router_stagings_check(const struct router *router, size_t count)
{
    for (const struct router_staging *at = router_transactions_of(router)->stagings; at != NULL;
         at = at->next, count--) {
        const struct router_batch *batch = at->batch;
        bool pauses = batch->phase != ROUTER_PHASE_RUNNING && !batch->publishing.waits &&
                      batch->pending == batch->first->call->pending;
        TORC_ASSERT(count > 0 && batch->staging == at);
        TORC_ASSERT(pauses == (at->resume_at_us != BASE_NEVER));
        TORC_ASSERT(at->next_row <= batch->space.count);
        /* Only a run may give up its locks. Later the stages have its writes. */
        TORC_ASSERT(at->unlock_at_us == BASE_NEVER || batch->phase == ROUTER_PHASE_RUNNING);
        for (size_t i = 0; i < at->stage_count; i++) {
            const struct stage *stage = &at->stages[i];
            TORC_ASSERT(stage->may_exist || stage->part_count == 0 || at->step == IS_COMMITTED);
            TORC_ASSERT(stage->queue.count == 0 ||
                        (at->step != COMMITS && at->step != IS_COMMITTED));
        }
    }
    TORC_ASSERT(count == 0);
}
