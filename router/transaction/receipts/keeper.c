#include "router/transaction/receipts/keeper.h"

#include "lib/base/assert.h"
#include "lib/base/hash_table.h"
#include "lib/base/hlc.h"
#include "router/resp/reply.h"
#include "router/transaction/blocking/waiters.h"

enum {
    HOLD_US = ROUTER_RECEIPT_HOLD_MS * 1000,
    SWEEP_EVERY_US = 1000000,
    RETRY_US = 100000,
    DRAIN_LOOK_US = 10000,
    RECOVERIES_MAX = 256,  /* Under way at once, for each index. */
    REPEATS_MAX = 1 << 17, /* More than the receipts that one index holds. They take 4 MiB. */
};

/* The reads of one index. */
struct watch {
    struct router_call call;        /* Only takes their outcomes. */
    uint64_t answered_us, clock_ms; /* The last answer, by the router's and the shard's clock. */
    size_t recovery_count;
};

struct router_keeper {
    /* Items: receipts, in the order of due_us. Held ones wait for their client, failed ones for another try,
     * and due ones for a transaction. */
    struct router_list held, failed, due;
    /* By content_hash: how many such pops have gone back after a reset, and were not popped here again. */
    struct base_hash_table repeats;
    uint64_t sweep_at_us;
    struct watch watches[ROUTER_RECEIPT_INDEX_COUNT];
};

BASE_COUNTER(router_stats, receipts, "receipts_stored", TOTAL, "receipts",
             "Blocking pops that have stored a receipt (pop_receipts).");
BASE_COUNTER(
    router_stats, elements_returned, "receipt_elements_returned", TOTAL, "elements",
    "Popped elements that this router has put back, since their client may not have them.");
BASE_COUNTER(router_stats, receipts_discarded, "receipts_discarded", TOTAL, "receipts",
             "Receipts whose elements could not go back, since the key has another type now.");

static struct router_keeper *keeper_of(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    if (all->keeper == NULL) {
        all->keeper = base_alloc_zero(router->allocator, sizeof(*all->keeper));
        all->keeper->repeats = base_hash_table_empty(router->allocator);
    }
    return all->keeper;
}

static struct router_receipt *first_of(const struct router_list *list)
{
    return list->first != NULL ? list->first->item : NULL;
}

static struct router_receipt *take_first(struct router_list *list)
{
    struct router_receipt *receipt = first_of(list);
    if (receipt != NULL)
        router_list_remove(list, &receipt->in_keeper);
    return receipt;
}

static void enlist(struct router_list *list, struct router_receipt *receipt, uint64_t due_us)
{
    receipt->due_us = due_us;
    router_list_append(list, &receipt->in_keeper, receipt);
}

void router_keeper_free(const struct base_allocator *allocator, struct router_keeper *keeper)
{
    if (keeper == NULL)
        return;
    struct router_list *const lists[] = {&keeper->held, &keeper->failed, &keeper->due};
    for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
        while (lists[i]->count > 0)
            router_receipt_free(allocator, take_first(lists[i]));
    }
    base_hash_table_fini(&keeper->repeats);
    base_free(allocator, keeper, sizeof(*keeper));
}

/* ---- Elements that a reset has sent back ---- */

/* Returns the count that the hash had. */
static uint64_t repeats_remove(struct router_keeper *keeper, uint64_t hash)
{
    struct base_hash_search search = base_hash_table_search(&keeper->repeats, hash);
    if (!base_hash_search_next(&search))
        return 0;
    (void)base_hash_table_remove(&keeper->repeats, hash, search.item);
    return search.item.number;
}

/* The hashes of elements that other routers have handed out stay behind. Forgetting a hash costs at most a duplicate. */
static void repeat_add(struct router_keeper *keeper, uint64_t hash)
{
    uint64_t count = repeats_remove(keeper, hash);
    if (keeper->repeats.count == REPEATS_MAX)
        base_hash_table_clear(&keeper->repeats);
    base_hash_table_add(&keeper->repeats, hash, base_hash_number(count + 1));
}

static bool repeat_take(struct router_keeper *keeper, uint64_t hash)
{
    uint64_t count = repeats_remove(keeper, hash);
    if (count > 1)
        base_hash_table_add(&keeper->repeats, hash, base_hash_number(count - 1));
    return count > 0;
}

/* ---- The receipts of this router's clients ---- */

void router_keeper_hold(struct router *router, struct router_transaction *transaction)
{
    struct router_keeper *keeper = keeper_of(router);
    struct router_connection *connection = transaction->call->connection;
    struct router_receipt *receipt = transaction->receipt;
    if (!receipt->is_stored)
        return;
    transaction->receipt = NULL;
    router->stats.receipts++;
    /* A worker might be too late to record its job through a router that stops. */
    if (router->is_leaving) {
        transaction->reply.size = 0;
        router_reply_null_array(&transaction->reply, transaction->call->protocol);
    }
    if (router->is_leaving || router_has_departed(router, connection) ||
        (router_has_left(connection) && router_waiter_wait(transaction->waiter)->has_waited)) {
        receipt->step = ROUTER_RECEIPT_RETURN;
        enlist(&keeper->due, receipt, 0 /* at once */);
        return;
    }
    receipt->connection = connection;
    receipt->is_repeat = repeat_take(keeper, receipt->content_hash);
    receipt->heard_us = connection->heard_us;
    receipt->write_count = connection->write_count + connection->is_writing + 1;
    receipt->is_pipelined = connection->input.size > 0 || connection->backlog.size > 0;
    router_list_append(&connection->receipts, &receipt->in_connection, receipt);
    enlist(&keeper->held, receipt, router->now_us + HOLD_US);
}

static bool is_written(const struct router_receipt *receipt)
{
    return receipt->connection->write_count >= receipt->write_count;
}

/* A reset after the reply comes from a client that has not read the reply, or from one that always closes with a reset,
 * as Jedis does. TCP does not tell which. So the elements go back, but only once. */
static void hold_end(struct router_keeper *keeper, struct router_receipt *receipt)
{
    bool is_first_reset =
        is_written(receipt) && receipt->connection->is_gone && !receipt->is_repeat;
    bool goes_back = is_first_reset || !is_written(receipt);
    if (is_first_reset || (goes_back && receipt->is_repeat))
        repeat_add(keeper, receipt->content_hash);
    receipt->step = goes_back ? ROUTER_RECEIPT_RETURN : ROUTER_RECEIPT_DROP;
    router_list_remove(&receipt->connection->receipts, &receipt->in_connection);
    router_list_remove(&keeper->held, &receipt->in_keeper);
    receipt->connection = NULL;
    enlist(&keeper->due, receipt, 0 /* at once */);
}

/* A client reads its replies in order, so the newest receipt speaks for the older ones. The newest also goes
 * back first, which restores the order of a list. */
void router_keeper_look(struct router *router, struct router_connection *connection)
{
    struct router_receipt *newest = connection->receipts.last->item;
    bool has_sent_more = connection->heard_us != newest->heard_us;
    newest->is_pipelined |= has_sent_more && !is_written(newest);
    if ((has_sent_more && !newest->is_pipelined) || connection->is_gone ||
        router_is_closed(connection)) {
        while (connection->receipts.count > 0)
            hold_end(keeper_of(router), connection->receipts.last->item);
    }
}

static void holds_end(struct router *router, struct router_keeper *keeper)
{
    for (struct router_receipt *at;
         (at = first_of(&keeper->held)) != NULL && at->due_us <= router->now_us;) {
        if (is_written(at)) {
            hold_end(keeper, at);
            continue;
        }
        enlist(&keeper->held, take_first(&keeper->held), router->now_us + HOLD_US);
        enlist(&keeper->due,
               router_receipt_new(router->allocator, ROUTER_RECEIPT_RENEW, at->index, at->entry),
               0 /* at once */);
    }
    /* A router that drains begins no new pipeline, so it has nothing to wait for. */
    for (const struct router_link *at = keeper->held.first, *next; router->draining && at != NULL;
         at = next) {
        next = at->next;
        if (is_written(at->item))
            hold_end(keeper, at->item);
    }
}

/* ---- The receipts of all routers ---- */

/* The clock of the previous answer decides. So after an outage of the shard, the routers that live get a moment
 * for their drops. A stamp far in the future has come from a backup, or from a shard with another clock. */
static bool is_overdue(struct router_receipt_entry entry, uint64_t previous_ms, uint64_t now_ms)
{
    return entry.stamp_ms + ROUTER_RECEIPT_OVERDUE_MS <= previous_ms ||
           entry.stamp_ms > now_ms + ROUTER_RECEIPT_OVERDUE_MS;
}

static void index_done(struct router *router, struct router_call *call, uint32_t index,
                       const struct router_outcome *outcome)
{
    struct router_keeper *keeper = keeper_of(router);
    struct watch *watch = &keeper->watches[index];
    struct wire_result row;
    TORC_ASSERT(call == &watch->call);
    if (outcome->type != ROUTER_ANSWERED || !wire_result_next(outcome->answer, &(size_t){0}, &row))
        return;
    uint64_t previous_ms = watch->clock_ms;
    watch->answered_us = router->now_us;
    watch->clock_ms = base_hlc_to_ms(outcome->answer->clock);
    if (row.kind != WIRE_RESULT_BYTES)
        return;
    for (size_t i = router_receipt_entry_count(row.bytes);
         i > 0 && watch->recovery_count < RECOVERIES_MAX; i--) {
        struct router_receipt_entry entry = router_receipt_entry_at(row.bytes, i - 1);
        if (!is_overdue(entry, previous_ms, watch->clock_ms))
            continue;
        watch->recovery_count++;
        enlist(&keeper->due,
               router_receipt_new(router->allocator, ROUTER_RECEIPT_RECOVER, index, entry),
               0 /* at once */);
    }
}

static void index_read(struct router *router, struct watch *watch, unsigned index)
{
    static const struct router_call_type type = {.done = index_done};
    struct base_builder ops = base_builder_empty(router->allocator);
    uint8_t key[ROUTER_RECEIPT_KEY_SIZE];
    router_ops_append(
        &ops, &(struct wire_op){.type = WIRE_OP_GET, .key = router_receipt_index_key(key, index)});
    watch->call = (struct router_call){.type = &type, .pending = 1};
    router_courier_add_request(
        router->courier, &(struct router_courier_request){.ops = base_builder_bytes(&ops),
                                                          .op_count = 1,
                                                          .deadline_us = router_deadline_us(router),
                                                          .call = &watch->call,
                                                          .part = index});
    base_builder_fini(&ops);
}

static void sweep(struct router *router, struct router_keeper *keeper)
{
    keeper->sweep_at_us = router->now_us + SWEEP_EVERY_US;
    if (!router_receipts_are_on(router) || router->is_leaving || router_is_loading(router) ||
        router->pause != ROUTER_PAUSE_NOTHING)
        return;
    for (unsigned i = 0; i < ROUTER_RECEIPT_INDEX_COUNT; i++) {
        struct watch *watch = &keeper->watches[i];
        if (watch->call.pending == 0 && watch->recovery_count == 0 &&
            router->now_us >= watch->answered_us + SWEEP_EVERY_US / 2)
            index_read(router, watch, i);
    }
}

/* ---- Steps ---- */

void router_keeper_turn(struct router *router)
{
    struct router_keeper *keeper = keeper_of(router);
    holds_end(router, keeper);
    while (keeper->failed.count > 0 && first_of(&keeper->failed)->due_us <= router->now_us)
        enlist(&keeper->due, take_first(&keeper->failed), 0 /* at once */);
    if (router->now_us >= keeper->sweep_at_us)
        sweep(router, keeper);
}

struct router_receipt *router_keeper_next(struct router *router)
{
    return take_first(&keeper_of(router)->due);
}

/* Only a drop is repeated. A later sweep makes up for any other step. */
void router_keeper_end_step(struct router *router, struct router_transaction *transaction,
                            const struct router_outcome *failure)
{
    struct router_keeper *keeper = keeper_of(router);
    struct router_receipt *receipt = transaction->receipt;
    TORC_ASSERT(receipt->step != ROUTER_RECEIPT_STORE);
    keeper->watches[receipt->index].recovery_count -= receipt->step == ROUTER_RECEIPT_RECOVER;
    if (failure == NULL) {
        router->stats.elements_returned += receipt->returned_count;
        router->stats.receipts_discarded += receipt->is_discarded;
    } else if (receipt->step == ROUTER_RECEIPT_DROP) {
        transaction->receipt = NULL;
        enlist(&keeper->failed, receipt, router->now_us + RETRY_US);
    }
    router_call_discard(router, transaction->call);
}

uint64_t router_keeper_wake_at_us(const struct router *router)
{
    const struct router_keeper *keeper = router_transactions_of(router)->keeper;
    uint64_t at_us = router->config.pop_receipts ? keeper->sweep_at_us : BASE_NEVER;
    if (keeper->due.count > 0)
        return router->now_us;
    if (keeper->held.count > 0)
        at_us = base_earlier(at_us, router->draining ? router->now_us + DRAIN_LOOK_US
                                                     : first_of(&keeper->held)->due_us);
    return keeper->failed.count > 0 ? base_earlier(at_us, first_of(&keeper->failed)->due_us)
                                    : at_us;
}

bool router_keeper_is_idle(const struct router *router)
{
    const struct router_keeper *keeper = router_transactions_of(router)->keeper;
    return keeper == NULL || keeper->held.count + keeper->failed.count + keeper->due.count == 0;
}

void router_keeper_check(const struct router *router)
{
    const struct router_keeper *keeper = router_transactions_of(router)->keeper;
    size_t count = 0;
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        for (const struct router_link *link = at->receipts.first; link != NULL; link = link->next) {
            const struct router_receipt *receipt = link->item;
            TORC_ASSERT(receipt->connection == at && receipt->is_stored);
            TORC_ASSERT(receipt->due_us <= router->now_us + HOLD_US);
            count++;
        }
    }
    TORC_ASSERT(count == (keeper != NULL ? keeper->held.count : 0));
}
