#include "router/transaction/state/batch.h"

#include "lib/base/assert.h"
#include "lib/wire/publisher.h"
#include "router/command/local/time.h"
#include "router/connection/waits.h"

enum {
    /* A batch yields after so many commands, or bytes of values. */
    WORK_MAX = 512,
    COPIED_MAX = 1 << 20,
    LONG_KEY_COUNT = 4097,
    SHARED_READ_SHARE = 4, /* A shared read has this share of the timeout. */
};

BASE_COUNTER(router_stats, long_transactions, "long_transactions", TOTAL, "transactions",
             "Transactions with so many keys or bytes that they became long.");

void router_batch_list_append(struct router_batch_list *list, struct router_batch *batch)
{
    TORC_ASSERT(batch->pending == 0);
    batch->next = NULL;
    *(list->first != NULL ? &list->last->next : &list->first) = batch;
    list->last = batch;
}

/* ---- States ---- */

enum router_progress router_batch_leave(struct router_batch *batch, enum router_retry reason)
{
    TORC_ASSERT(batch->phase == ROUTER_PHASE_RUNNING);
    TORC_ASSERT(batch->leaves_for == ROUTER_RETRY_NONE);
    batch->leaves_for = reason;
    return ROUTER_LEAVES;
}

void router_batch_fail(struct router_batch *batch, struct router_outcome failure)
{
    bool may_have_written = batch->failure.type == ROUTER_UNKNOWN &&
                            (batch->traits & ROUTER_WRITES) != 0 &&
                            batch->phase != ROUTER_PHASE_RUNNING;
    TORC_ASSERT(failure.type != 0 && failure.type != ROUTER_ANSWERED);
    /* Any other type promises that nothing was done, and would let the transactions run twice. */
    TORC_ASSERT(failure.type == ROUTER_UNKNOWN || !may_have_written);
    batch->failure = failure;
}

void router_batch_time_out(struct router_batch *batch, const char *reason)
{
    router_batch_fail(batch,
                      (struct router_outcome){.type = ROUTER_NOTHING_DONE, .reason = reason});
}

void router_batch_fail_malformed(struct router_batch *batch)
{
    router_batch_fail(batch,
                      (struct router_outcome){.type = ROUTER_REFUSED, .status = TORC_MALFORMED});
}

/* ---- Limits ---- */

void router_batch_count_size(struct router_batch *batch, size_t size)
{
    struct router_connection *connection = batch->first->call->connection;
    connection->transactions_size = connection->transactions_size - batch->counted_size + size;
    batch->counted_size = size;
}

bool router_batch_may_be_long(const struct router_batch *batch)
{
    return batch->router->config.long_timeout_ms != 0 &&
           router_courier_map(batch->router->courier) != NULL;
}

bool router_batch_go_long(struct router_batch *batch)
{
    struct router *router = batch->router;
    if (router_batch_is_long(batch))
        return true;
    if (batch->count > 1 || !router_batch_may_be_long(batch))
        return false;
    batch->first->long_since_us = router->now_us + 1; /* The clock may begin at 0. */
    batch->first->long_since_unix_us = router_time_us(router);
    batch->first->is_slow = router_transactions_of(router)->changed = true;
    router->stats.long_transactions++;
    return true;
}

void router_batch_go_long_if_large(struct router_batch *batch)
{
    uint32_t key_count = batch->router->config.long_key_count;
    if ((batch->space.count + batch->listed_count >=
             (key_count != 0 ? key_count : LONG_KEY_COUNT) ||
         batch->space.size > batch->limits.request_size_max) &&
        batch->limits.request_size_max > 0)
        (void)router_batch_go_long(batch);
}

bool router_batch_overflows(struct router_batch *batch)
{
    struct router_connection *connection = batch->first->call->connection;
    size_t size = batch->space.size;
    if (size > batch->counted_size + BASE_BUILDER_KEEP_MAX) {
        router_batch_count_size(batch, size);
        router_connection_touch(batch->router, connection);
    }
    size_t replies =
        batch->current == NULL
            ? 0
            : batch->current->reply.size + batch->current->messages.size + batch->eval.reply.size;
    size_t most = batch->router->config.transaction_size_max;
    batch->has_too_many_bytes |= size > most;
    /* These bytes take no memory here. But without a limit, a short script could make a shard stage gigabytes. */
    batch->overflows |= batch->space.rewritten_size > most;
    /* The memory of a closed connection is not counted, so its reads end early. Its writes go on, because later
     * commands of its pipeline may rely on them. The pool limits their workspaces, and so their replies. */
    if (router_is_closed(connection))
        most = base_earlier(most, batch->limits.value_size_max +
                                      ((batch->traits & ROUTER_WRITES) != 0 ? 2 * size : 0));
    router_batch_go_long_if_large(batch);
    batch->overflows |=
        size > most || replies > most ||
        (batch->space.count > ROUTER_TRANSACTION_KEYS_MAX && !router_batch_is_long(batch));
    return batch->overflows;
}

bool router_batch_is_spent(const struct router_batch *batch)
{
    return batch->work >= WORK_MAX || batch->space.copied >= COPIED_MAX;
}

bool router_batch_go_alone(struct router_batch *batch)
{
    if (batch->count > 1) {
        (void)router_batch_leave(batch, batch->prediction.guess_count > 0 ? ROUTER_RETRY_SLOW_GUESS
                                                                          : ROUTER_RETRY_SLOW);
        return false;
    }
    router_transactions_of(batch->router)->changed |= !batch->current->is_slow;
    batch->current->is_slow = true;
    return true;
}

/* ---- Requests ---- */

void router_batch_note_write(struct router_batch *batch, bool adds)
{
    batch->fills |= adds && !batch->eval.has_removed;
    batch->eval.has_removed |= !adds && batch->eval.script != NULL;
    batch->current->script_has_removed |= batch->eval.has_removed;
}

uint8_t router_batch_adding_flags(const struct router_batch *batch)
{
    return batch->fills ? 0 : WIRE_OP_DRAINS;
}

/* A walk leaves no versions to check, so the commit checks that no databases were swapped since. */
size_t router_batch_walks_check(const struct router_batch *batch, struct base_bytes key,
                                struct base_builder *ops)
{
    if (!batch->has_walked || batch->patterns != NULL)
        return 0;
    router_ops_append(ops, &(struct wire_op){.type = WIRE_OP_CHECK,
                                             .flags = WIRE_OP_WATCH,
                                             .b = batch->walked_swaps,
                                             .key = key});
    return 1;
}

/* The leader may know the time by now. But an expiry from its earlier clock would come early. */
bool router_batch_lacks_time(struct router_batch *batch, const struct base_builder *ops)
{
    if (batch->no_time == NULL ||
        !wire_request_sets_expiry(&(struct wire_request){.ops = base_builder_bytes(ops)}))
        return false;
    router_batch_fail(batch, (struct router_outcome){.type = ROUTER_REFUSED,
                                                     .status = TORC_BUSY,
                                                     .reason = batch->no_time});
    return true;
}

/* The first ticket is lost whenever the second is. */
static uint16_t tag_of(const struct router_batch *batch)
{
    if (batch->publishing.tickets[0] == 0)
        return 0;
    const struct router_transaction *at = batch->first;
    while (at != NULL && !at->has_publish)
        at = at->next_in_batch;
    return wire_publisher_tag(router_relay_publisher(batch->router->relay),
                              batch->publishing.tickets[0], at != NULL);
}

void router_batch_send(struct router_batch *batch, size_t op_count, uint32_t part)
{
    struct base_builder *ops = &router_transactions_of(batch->router)->ops;
    bool bounded = batch->phase == ROUTER_PHASE_DIRECT &&
                   !wire_request_writes(&(struct wire_request){.ops = base_builder_bytes(ops)});
    uint64_t fresh_us = router_deadline_us(batch->router);
    /* A shard may have died unnoticed. The reads of other clients must then have time left to go again by themselves. */
    uint64_t shared_us =
        batch->router->now_us + (fresh_us - batch->router->now_us) / SHARED_READ_SHARE;
    const struct router_courier_request request = {
        .ops = base_builder_bytes(ops),
        .op_count = (uint16_t)op_count,
        .flags = (bounded ? WIRE_REQUEST_BOUNDED : 0) | batch->parts_flag,
        .has_reservations = batch->reserved_group != 0,
        .is_divisible = batch->has_company && batch->phase == ROUTER_PHASE_DIRECT,
        .may_shrink =
            batch->count > 1 && batch->first->is_pipelined && batch->phase == ROUTER_PHASE_DIRECT,
        .deadline_us = base_earlier(batch->deadline_us,
                                    bounded && batch->has_company ? shared_us : BASE_NEVER),
        .spent_us = (uint32_t)(fresh_us - base_earlier(fresh_us, batch->deadline_us)),
        .instant = batch->phase == ROUTER_PHASE_RUNNING ? batch->instant : 0,
        .tag = tag_of(batch),
        .call = batch->first->call,
        .part = part,
    };
    /* The batch may have begun before the router had a map, and so without a limit. */
    size_t size_max = batch->limits.request_size_max > 0
                          ? batch->limits.request_size_max
                          : router_limits(batch->router)->request_size_max;
    batch->overflows |= op_count > WIRE_OPS_MAX ||
                        (size_max > 0 && WIRE_REQUEST_HEADER_SIZE + ops->size > size_max);
    if (!batch->overflows) {
        batch->pending++;
        batch->first->call->pending++;
        router_lanes_set_light(batch->router->courier, batch->is_light);
        router_courier_add_request(batch->router->courier, &request);
        router_lanes_set_light(batch->router->courier, false);
    }
    base_builder_clear(ops);
}

void router_batch_add_waits(struct router_batch *batch, uint64_t began_us,
                            const struct wire_waits *waits)
{
    struct router *router = batch->router;
    /* A turn may bring hundreds of the batch's answers, and the first one explains all the time up to now. */
    if (batch->explained_us == router->now_us)
        return;
    batch->explained_us = router->now_us;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->conflicts > 0 && at->call->idle_cause == WIRE_CAUSE_ROUTER_QUEUE)
            at->call->idle_cause = WIRE_CAUSE_RETRIES;
        router_call_add_waits(router, at->call, began_us, waits);
    }
}

void router_batch_settle(struct router_batch *batch, const struct router_outcome *failure)
{
    TORC_ASSERT(batch->pending > 0);
    if (failure != NULL && router_is_too_large(failure))
        batch->overflows = true;
    else if (failure != NULL && batch->failure.type == 0)
        batch->failure = *failure;
    if (batch->failure.type == ROUTER_UNKNOWN && batch->phase == ROUTER_PHASE_RESERVING)
        batch->failure.type = ROUTER_NOTHING_DONE;
    if (--batch->pending == 0)
        router_batch_list_append(&router_transactions_of(batch->router)->ready, batch);
}

/* ---- Rows ---- */

struct router_row *router_batch_row(struct router_batch *batch, uint8_t database,
                                    struct base_bytes name, enum router_depth depth)
{
    if (name.size > router_key_size_max(&batch->limits))
        return NULL;
    struct router_row *row =
        router_workspace_row(&batch->space, router_key_in(batch->router, database, name));
    router_workspace_want(
        &batch->space, row,
        router_row_is_replaced(row) && depth >= ROUTER_DEPTH_RANGES ? ROUTER_DEPTH_NONE : depth);
    return row;
}

const struct wire_result *router_batch_run(struct router_batch *batch, const struct router_row *row,
                                           struct wire_op op)
{
    static const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    if (row == NULL)
        return &absent;
    op.key = row->key;
    const struct wire_result *result =
        router_workspace_run(&batch->space, &op, batch->limits.value_size_max);
    TORC_ASSERT(result != NULL);
    return result;
}
