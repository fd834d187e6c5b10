#include "router/transaction/run/listing.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/key.h"
#include "lib/base/type.h"
#include "ring/token.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/command/local/time.h"
#include "router/courier/covered.h"
#include "router/resp/reply.h"

/* Each step takes a round trip and a pass over the workspace, and the COUNT of SCAN is only a hint. */
enum { LONG_STEP_COUNT = 1000 };

/* Whether the transaction has written the row, and the walk is about it. Scripts and functions are rows too, but no keys. */
static bool concerns(const struct router_walk *walk, const struct router_row *row)
{
    if (!row->written)
        return false;
    const struct base_key key = base_key_read(row->key);
    return key.kind == BASE_KEY_NAMED &&
           (walk->sweep.all_databases || key.database == walk->sweep.database);
}

static struct base_bytes whole_key(struct router *router, const struct router_walk *walk,
                                   struct base_bytes listed)
{
    return walk->sweep.all_databases ? listed : router_key_in(router, walk->sweep.database, listed);
}

static void row_append(struct base_builder *rows, uint64_t token, struct base_bytes key)
{
    size_t size = WIRE_KEY_HEADER_SIZE + key.size;
    wire_key_write(base_builder_grow(rows, size), size, token, key);
}

/* Makes the keys of a step what they will be after the commit. The first step of a pass gets all new keys. */
static void correct_rows(struct router *router, struct router_walk *walk)
{
    struct router_batch *batch = walk->host_context;
    const struct router_workspace *space = &batch->space;
    unsigned vnode_bits = router_courier_map(router->courier)->ring->vnode_bits;
    struct base_builder rows = base_builder_empty(router->allocator);
    struct base_bytes key;
    uint64_t token;
    for (size_t at = 0;
         wire_key_next(base_builder_bytes(&walk->rows), &at, &token, &key) == TORC_OK;) {
        const struct router_row *row = router_workspace_find(space, whole_key(router, walk, key));
        batch->listed_count++;
        if (row == NULL || !row->written)
            row_append(&rows, token, key);
    }
    for (size_t i = 0; i < space->count && !walk->is_going_on; i++) {
        const struct router_row *row = space->rows[i];
        if (concerns(walk, row) && row->now.live &&
            (!walk->sweep.has_type ||
             walk->sweep.value_type == base_type_shown(base_summary_type(row->now.summary))) &&
            (token = ring_token(row->key, vnode_bits)) >= walk->sweep.first)
            row_append(&rows, token,
                       walk->sweep.all_databases ? row->key : base_key_read(row->key).name);
    }
    base_builder_fini(&walk->rows);
    walk->rows = rows;
    router_batch_go_long_if_large(batch);
}

static bool nodes_lock_patterns(const struct router *router)
{
    const struct router_map *map = router_courier_map(router->courier);
    return map != NULL && map->feature_level >= CLUSTER_LEVEL_SAFE;
}

/* Has the transaction take turns with the others of this router that list the same keys. In the shards the younger ones
 * would give way and pause, while the lock is free. Returns true if it must now queue behind such a transaction. */
static bool must_queue(struct router_batch *batch, struct base_pattern pattern, uint64_t token)
{
    struct router_transaction *own = batch->first;
    uint8_t room[BASE_KEY_PATTERN_SIZE_MAX];
    struct base_bytes key = base_key_pattern_write(room, token, pattern);
    const struct router_transaction *other = router_transactions_of(batch->router)->first;
    while (other != NULL && (other->locks_since_unix_us == 0 ||
                             !router_transaction_has_claimed(other, base_hash(key))))
        other = other->next;
    router_transaction_claim(batch->router, own, key);
    own->pattern_claim = base_hash(key);
    own->takes_turns = true;
    /* The clock may begin at 0. */
    batch->locks_since_unix_us = own->locks_since_unix_us = router_time_us(batch->router) + 1;
    return other != NULL;
}

/* DONE: the walk may begin, since its pattern is locked. INFO lists no keys. */
static enum router_progress pattern_lock(struct router_batch *batch, const struct router_walk *walk)
{
    struct router *router = batch->router;
    if (!nodes_lock_patterns(router) || walk->type->ask != NULL)
        return ROUTER_DONE;
    const struct ring *ring = router_courier_map(router->courier)->ring;
    struct base_pattern pattern = {walk->sweep.all_databases ? BASE_ALL_DATABASES
                                                             : walk->sweep.database,
                                   base_builder_bytes(&walk->pattern)};
    uint32_t vnode = ROUTER_ALL_VNODES;
    uint64_t token = 0;
    /* Shards know the empty name by another one (router/resp/empty_key.h). */
    if (pattern.glob.size == 0 || pattern.glob.size > BASE_KEY_GLOB_MAX) {
        pattern.glob = base_bytes_text("*");
    } else if (router_sweep_has_one_vnode(&walk->sweep, router->allocator, ring, &token)) {
        vnode = ring_vnode(token, ring->vnode_bits);
        token = router_vnode_token(ring, vnode);
    }
    if (batch->locks_since_unix_us == 0 && must_queue(batch, pattern, token))
        return router_batch_leave(batch, ROUTER_RETRY_SLOW);
    return router_patterns_want(&batch->patterns, router->allocator, ring, pattern, vnode)
               ? ROUTER_DONE
               : ROUTER_WAITS;
}

/* Steps before and after a swap would list keys of two databases. And a walk may have begun without a lock, before the
 * router had a map. */
static void answered(struct router_walk *walk, uint64_t swaps)
{
    struct router_batch *batch = walk->host_context;
    batch->conflicts |= batch->patterns == NULL && nodes_lock_patterns(batch->router);
    batch->conflicts |= batch->has_walked && swaps != batch->walked_swaps;
    batch->read_count += !batch->has_walked;
    batch->has_walked = batch->needs_check = true;
    batch->walked_swaps = swaps;
}

static void ended(struct router_call *call, const struct router_outcome *failure)
{
    router_batch_settle(((struct router_walk *)call->work)->host_context, failure);
}

static bool flush_step_end(struct router *router, struct router_call *call)
{
    struct router_walk *walk = call->work;
    struct router_batch *batch = walk->host_context;
    struct base_bytes key;
    uint64_t token;
    for (size_t at = 0;
         wire_key_next(base_builder_bytes(&walk->rows), &at, &token, &key) == TORC_OK;)
        router_workspace_erase(router_workspace_row(&batch->space, whole_key(router, walk, key)));
    if (!walk->bounded || router_batch_overflows(batch))
        return true;
    router_walk_step(router, call, walk->bound);
    return false;
}

/* A count begins with what the transaction adds to it, so it must know which keys have existed. */
static void count_own_writes(struct router_workspace *space, struct router_walk *walk)
{
    for (size_t i = 0; i < space->count; i++) {
        struct router_row *row = space->rows[i];
        if (!concerns(walk, row))
            continue;
        router_workspace_want(space, row, ROUTER_DEPTH_STAT);
        row->observed = true;
        walk->key_count += (uint64_t)row->now.live - (uint64_t)row->was_live;
    }
}

/* A transaction may run many times, and a script may flush in a loop. Each database gets one record. */
static void flush_audit(const struct router_execution *execution, const struct router_walk *walk)
{
    struct router_transaction *transaction = execution->batch->current;
    size_t at = walk->sweep.all_databases ? UINT8_MAX + 1 : walk->sweep.database;
    uint8_t *byte = &transaction->audited_flushes[at / 8], bit = (uint8_t)(1U << at % 8);
    if ((*byte & bit) == 0)
        router_walk_audit_flush(execution->batch->router, transaction->call->connection,
                                transaction->user, execution->statement->command, walk);
    *byte |= bit;
}

enum router_progress router_listing_run(const struct router_execution *execution)
{
    static const struct router_walk_host host = {correct_rows, answered, ended};
    static const struct router_walk_type flush = {.step_end = flush_step_end,
                                                  .reply = router_flush_reply};
    const struct router_statement *statement = execution->statement;
    struct router_batch *batch = execution->batch;
    struct router *router = batch->router;
    if (batch->walk != NULL) {
        base_builder_append(execution->out, base_builder_bytes(&batch->walk->out));
        router_call_free(router, batch->walk);
        batch->walk = NULL;
        return ROUTER_DONE;
    }
    if (!router_batch_go_alone(batch))
        return ROUTER_LEAVES;
    /* Each walk has a deadline of its own, so nothing else would end a loop of them. */
    if (router->now_us >= batch->deadline_us) {
        router_batch_time_out(batch, "its commands over all keys did not end");
        return ROUTER_WAITS;
    }
    struct router_walk *walk = router_walk_new(router, statement->command, statement->args,
                                               statement->arg_count, statement->database);
    if (walk == NULL) {
        router_reply_error_bytes(execution->out, base_builder_bytes(&router->scratch));
        return ROUTER_DONE;
    }
    if (walk->op == WIRE_OP_COUNT)
        count_own_writes(&batch->space, walk);
    enum router_progress progress =
        batch->space.wanted != NULL ? ROUTER_WAITS : pattern_lock(batch, walk);
    if (progress != ROUTER_DONE) {
        router_walk_call.work_free(router, walk);
        return progress;
    }
    if (walk->op == WIRE_OP_CLEAR) {
        flush_audit(execution, walk);
        walk->op = WIRE_OP_SCAN;
        walk->type = &flush;
    }
    if (router_batch_is_long(batch) && walk->count < LONG_STEP_COUNT &&
        walk->type != &router_randomkey)
        walk->count = LONG_STEP_COUNT;
    walk->host = &host;
    walk->host_context = batch;
    walk->client_call = batch->first->call;
    /* This call is in no queue, so its reply stays in its own buffer. */
    batch->walk = base_alloc(router->allocator, sizeof(*batch->walk));
    *batch->walk = (struct router_call){.connection = batch->first->call->connection,
                                        .command = statement->command,
                                        .type = &router_walk_call,
                                        .protocol = execution->protocol,
                                        .out = base_builder_empty(router->allocator),
                                        .words = base_builder_empty(router->allocator),
                                        .work = walk};
    TORC_ASSERT(batch->count == 1); /* The walk has the connection of the first transaction. */
    batch->pending++;
    router_walk_start(router, batch->walk);
    return ROUTER_WAITS;
}
