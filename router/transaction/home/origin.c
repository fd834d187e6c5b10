#include "router/transaction/home/origin.h"

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/mutant.h"
#include "router/cache/cache.h"
#include "router/command/local/time.h"
#include "router/transaction/blocking/waiters.h"
#include "router/transaction/home/handover.h"
#include "router/transaction/home/homes.h"

enum {
    ROWS_MAX = 256, /* The transactions of further hot keys stay here. */
    NAME_TRIES = 4096,
    ROW_USE_US = 60 * 1000000,
    OUTCOME_WAIT_US = ROUTER_OUTCOME_WAIT_S * 1000000,
    /* A row that expires before its recall only leaves outcomes unknown. */
    ROW_LIFE_MS = (ROW_USE_US + 2 * OUTCOME_WAIT_US) / 1000,
};

/* This router's reply row for the keys of one announcement. */
struct reply_row {
    struct router_call call; /* Only takes the outcomes of the creation and of the recall. */
    uint64_t home, rank;
    uint8_t key[ROUTER_REPLY_KEY_SIZE];
    bool is_open;                 /* It exists, and takes further handovers. */
    uint64_t until_us;            /* Until then the keys get no other row. */
    bool hands_out;               /* The replies have had data of which they were the only copy. */
    uint64_t recall_at_us;        /* Not BASE_NEVER: no answer can make the recall needless. */
    uint64_t heard_us;            /* The home has then said that it runs the oldest handover. */
    struct base_builder recalled; /* The row's last value, while its replies wait for the ticket. */
    uint64_t ticket;              /* 0: there is none. */
    struct router_list handovers; /* They have no outcome yet. The oldest is first. */
    struct router_link link;
};

struct router_handover {
    struct reply_row *row;
    uint64_t number, began_us;
    struct base_builder words;               /* Empty once it is sent. */
    struct router_transaction *first, *last; /* Linked by next_in_batch. */
    size_t count;
    bool is_in_doubt; /* The home does not know the outcome either. */
    struct router_link link;
};

BASE_COUNTER(
    router_stats, handed_over, "transactions_handed_over", TOTAL, "transactions",
    "Transactions on hot keys that this router has handed to the router that runs those keys.");
BASE_COUNTER(
    router_stats, recalls, "transaction_recalls", TOTAL, "requests",
    "Requests that take handed-over transactions back, since the other router has not answered.");

static struct base_bytes key_of(const struct reply_row *row)
{
    return base_bytes_of(row->key, sizeof(row->key));
}

static void handover_free(const struct base_allocator *allocator, struct router_handover *handover)
{
    router_list_remove(&handover->row->handovers, &handover->link);
    base_builder_fini(&handover->words);
    base_free(allocator, handover, sizeof(*handover));
}

static void row_free(const struct base_allocator *allocator, struct router_transactions *all,
                     struct reply_row *row)
{
    while (row->handovers.first != NULL)
        handover_free(allocator, row->handovers.first->item);
    router_list_remove(&all->reply_rows, &row->link);
    base_builder_fini(&row->recalled);
    base_free(allocator, row, sizeof(*row));
}

void router_origin_free_all(const struct base_allocator *allocator, struct router_transactions *all)
{
    while (all->reply_rows.first != NULL)
        row_free(allocator, all, all->reply_rows.first->item);
}

/* The router runs the transactions itself for as long as the announcement of a dead home may hold. */
static void row_close(const struct router *router, struct reply_row *row)
{
    row->is_open = false;
    row->until_us = router->now_us + ROUTER_HOME_US;
}

static void row_send(struct router *router, struct reply_row *row,
                     const struct router_call_type *type, struct wire_op op)
{
    struct base_builder ops = base_builder_empty(router->allocator);
    TORC_ASSERT(row->call.pending == 0);
    op.key = key_of(row);
    router_ops_append(&ops, &op);
    row->call = (struct router_call){.type = type, .work = row, .pending = 1};
    router_courier_add_request(
        router->courier, &(struct router_courier_request){.ops = base_builder_bytes(&ops),
                                                          .op_count = 1,
                                                          .deadline_us = router_deadline_us(router),
                                                          .call = &row->call});
    base_builder_fini(&ops);
}

static bool has_result(const struct router_outcome *outcome, enum wire_result_kind kind,
                       struct wire_result *ret_result)
{
    return outcome->type == ROUTER_ANSWERED &&
           wire_result_next(outcome->answer, &(size_t){0}, ret_result) && ret_result->kind == kind;
}

/* ---- Outcomes ---- */

/* A blocking command that has found nothing at the home tries again here, where it can wait. */
static void reply_take(struct router *router, struct router_transaction *transaction)
{
    transaction->stays =
        transaction->waiter != NULL && router_transaction_found_nothing(transaction);
    if (transaction->stays)
        return;
    router_waiter_end(router, transaction);
    router_transaction_succeed(router, transaction);
}

/* Ends the transactions that have replies. The others get the failure. Without one they run here. */
static void handover_end(struct router *router, struct router_handover *handover,
                         struct base_bytes replies, const struct router_outcome *failure)
{
    static const struct router_outcome malformed = {
        .type = ROUTER_UNKNOWN, .reason = "the router that ran it has sent a malformed reply"};
    /* A client may have begun to use the cache meanwhile. The router does not know which keys were written. */
    if (router_cache_is_used(router->cache))
        router_cache_wrote(router, &(struct wire_op){.type = WIRE_OP_CLEAR},
                           router_courier_key_group(router->courier, key_of(handover->row)),
                           0 /* clock */);
    for (struct router_transaction *at = handover->first, *next; at != NULL; at = next) {
        next = at->next_in_batch;
        at->handover = NULL;
        bool has_run = replies.size > 0 && failure == NULL;
        if (has_run && router_replies_next(&replies, at)) {
            reply_take(router, at);
        } else if (has_run || failure != NULL) {
            failure = has_run ? &malformed : failure;
            router_waiter_end(router, at);
            router_transaction_fail(router, at, failure);
        } else {
            at->stays = true;
            row_close(router, handover->row);
        }
    }
    router_transactions_of(router)->changed = true;
    handover_free(router->allocator, handover);
}

static void answer_take(struct router *router, struct router_handover *handover,
                        const struct router_remote *answer)
{
    handover->row->hands_out |= (answer->value & ROUTER_REPLIES_HAND_OUT) != 0;
    handover->is_in_doubt = (answer->value & ROUTER_REPLIES_IN_DOUBT) != 0;
    if (handover->is_in_doubt)
        handover->row->recall_at_us = 0;
    else
        handover_end(router, handover, answer->words, NULL);
}

/* Only the oldest handover counts, so that later ones do not hide its loss. Its transactions must have time left. */
static void notice_take(const struct router *router, struct reply_row *row, struct base_bytes words)
{
    const struct router_handover *oldest = row->handovers.first->item;
    if (!router_transaction_has_time(router, oldest->first))
        return;
    for (struct base_bytes word; router_remote_word_next(&words, &word);) {
        if (word.size == sizeof(uint64_t) &&
            base_get_le64(word.data) == router->first_id + oldest->number)
            row->heard_us = router->now_us;
    }
}

void router_origin_take(struct router *router, const struct router_remote *message)
{
    const struct router_list *rows = &router_transactions_of(router)->reply_rows;
    for (const struct router_link *link = rows->first; link != NULL; link = link->next) {
        struct reply_row *row = link->item;
        if (row->home != message->router)
            continue;
        if (message->type == ROUTER_REMOTE_HOME_STOPS)
            row->recall_at_us = 0;
        if (message->type == ROUTER_REMOTE_HOME_WORKS && row->handovers.first != NULL)
            notice_take(router, row, message->words);
        if (message->type != ROUTER_REMOTE_REPLIES)
            continue;
        for (const struct router_link *at = row->handovers.first; at != NULL; at = at->next) {
            struct router_handover *handover = at->item;
            if (handover->number == message->number && message->to == router->first_id) {
                answer_take(router, handover, message);
                return;
            }
        }
    }
}

/* ---- Recalls ---- */

static bool may_wait(const struct router *router, const struct router_handover *handover)
{
    return router->now_us < handover->began_us + OUTCOME_WAIT_US;
}

/* As for a commit of its own, the router waits even without a leader for a reply that may have popped elements. */
static bool needs_outcome(const struct router *router, const struct router_handover *handover)
{
    if (handover->is_in_doubt || !may_wait(router, handover))
        return false;
    const struct router_transaction *at = handover->first;
    while (at != NULL && !((handover->row->hands_out || router_transaction_hands_out(at)) &&
                           router_call_is_awaited(router, at->call)))
        at = at->next_in_batch;
    return at != NULL;
}

static bool recall_needs_outcome(const struct router *router, const struct router_call *call)
{
    const struct router_link *at = ((const struct reply_row *)call->work)->handovers.first;
    while (at != NULL && !needs_outcome(router, at->item))
        at = at->next;
    return at != NULL;
}

static struct base_bytes replies_find(struct base_bytes value, uint64_t wanted)
{
    struct base_bytes replies;
    for (uint64_t number; router_reply_row_next(&value, &number, &replies);) {
        if (number == wanted && !TORC_MUTANT(RECALL_IGNORES_REPLIES))
            return replies;
    }
    return base_bytes_of(NULL, 0);
}

static void recall_done(struct router *router, struct router_call *call, uint32_t,
                        const struct router_outcome *outcome)
{
    const struct router_outcome unknown = {
        .type = ROUTER_UNKNOWN,
        .group = outcome->group,
        .reason = "neither the router that runs this hot key nor the shard has told the outcome"};
    struct reply_row *row = call->work;
    struct wire_result old;
    bool has_value = has_result(outcome, WIRE_RESULT_BYTES, &old);
    bool may_repeat = outcome->type == ROUTER_NOTHING_DONE || outcome->type == ROUTER_UNKNOWN;
    bool is_overloaded = outcome->type == ROUTER_NOTHING_DONE &&
                         !router_courier_misses_leader(router->courier, outcome->group);
    row->recall_at_us = router->now_us + ROUTER_HANDOVER_US;
    for (const struct router_link *at = row->handovers.first, *next; at != NULL; at = next) {
        struct router_handover *handover = at->item;
        bool repeats = is_overloaded ? may_wait(router, handover)
                                     : may_repeat && needs_outcome(router, handover);
        next = at->next;
        if (has_value ? replies_find(old.bytes, handover->number).size == 0 : !repeats)
            handover_end(router, handover, base_bytes_of(NULL, 0), has_value ? NULL : &unknown);
    }
    if (has_value)
        base_builder_append(&row->recalled, old.bytes);
}

/* BASE_NEVER: nothing is to be recalled now. A router that drains hears no answers. */
static uint64_t recall_at_us(const struct router *router, const struct reply_row *row)
{
    if (row->handovers.first == NULL || row->call.pending > 0 || row->recalled.size > 0)
        return BASE_NEVER;
    const struct router_handover *oldest = row->handovers.first->item;
    uint64_t silent_since_us = row->heard_us > oldest->began_us ? row->heard_us : oldest->began_us;
    return row->recall_at_us != BASE_NEVER ? row->recall_at_us
           : router->draining              ? 0
                                           : silent_since_us + ROUTER_HANDOVER_US;
}

/* The home's commits with messages hold a ticket on the row until those are out. A reply from the row must not come
 * sooner, or the client's next message would overtake them. Transactions that have not run need no ticket, so they
 * do not wait for a sequencer that was lost together with the home. */
static bool has_ticket(struct router *router, struct reply_row *row)
{
    struct wire_publisher *publisher = router_relay_publisher(router->relay);
    if (row->ticket == 0) {
        struct base_builder keys = base_builder_empty(router->allocator);
        wire_ticket_add_key(&keys, key_of(row));
        row->ticket = wire_publisher_ask(publisher, &keys);
    }
    return wire_publisher_may_commit(publisher, row->ticket);
}

static void recall(struct router *router, struct reply_row *row)
{
    static const struct router_call_type type = {.done = recall_done,
                                                 .needs_outcome = recall_needs_outcome};
    router->stats.recalls++;
    /* The home has not answered in time. A client would wait as long again for each of its other keys. */
    if (row->recall_at_us == BASE_NEVER)
        router_homes_forget(router, row->home);
    row_close(router, row);
    row_send(router, row, &type,
             (struct wire_op){.type = WIRE_OP_DELETE, .flags = WIRE_OP_RETURN_OLD});
}

/* ---- Handing over ---- */

static void creation_done(struct router *router, struct router_call *call, uint32_t,
                          const struct router_outcome *outcome)
{
    struct reply_row *row = call->work;
    row->is_open = has_result(outcome, WIRE_RESULT_OK, &(struct wire_result){0});
    if (!row->is_open)
        row_close(router, row);
}

/* Any name is correct. One in the shard of the hot key adds no shard to the home's commits. */
static void row_create(struct router *router, const struct router_transaction *transaction,
                       const struct router_home *home)
{
    static const struct router_call_type type = {.done = creation_done};
    struct router_transactions *all = router_transactions_of(router);
    const struct router_claim *claim = transaction->claims;
    while (claim->hash != home->key_hash)
        claim++;
    struct reply_row *row = base_alloc(router->allocator, sizeof(*row));
    *row = (struct reply_row){.home = home->router,
                              .rank = home->rank,
                              .until_us = router->now_us + ROW_USE_US,
                              .recall_at_us = BASE_NEVER,
                              .recalled = base_builder_empty(router->allocator)};
    for (int i = 0; i < NAME_TRIES; i++) {
        (void)router_reply_key_write(row->key, router->config.courier.client, ++all->last_handover);
        if (router_courier_key_group(router->courier, key_of(row)) == claim->group)
            break;
    }
    router_list_append(&all->reply_rows, &row->link, row);
    row_send(router, row, &type,
             (struct wire_op){
                 .type = WIRE_OP_PUT, .expiry_mode = WIRE_EXPIRY_RELATIVE, .b = ROW_LIFE_MS});
}

/* NULL: the transaction runs here, also while its row is being created. */
static struct reply_row *row_for(struct router *router,
                                 const struct router_transaction *transaction)
{
    const struct router_list *rows = &router_transactions_of(router)->reply_rows;
    const struct router_home *home = router_home_of(router, transaction);
    /* Plain writes meet no conflict here, but cause one at the home. Those to several shards are cheaper in a round. */
    if (home == NULL || home->router == router->first_id || transaction->writes_to_shards ||
        (transaction->traits & ROUTER_WRITES) == 0 || !router_handovers_are_possible(router) ||
        !router_handover_admits(router, transaction))
        return NULL;
    for (const struct router_link *link = rows->first; link != NULL; link = link->next) {
        struct reply_row *row = link->item;
        if (row->rank == home->rank && row->home == home->router && router->now_us < row->until_us)
            return row->is_open && row->recall_at_us == BASE_NEVER ? row : NULL;
    }
    if (rows->count < ROWS_MAX)
        row_create(router, transaction, home);
    return NULL;
}

static bool has_room(const struct router_handover *handover)
{
    return handover->words.size > 0 && handover->words.size < ROUTER_BATCH_SIZE_MAX &&
           handover->count < ROUTER_BATCH_COUNT_MAX;
}

static struct router_handover *handover_for(struct router *router, struct reply_row *row)
{
    if (row->handovers.last != NULL && has_room(row->handovers.last->item))
        return row->handovers.last->item;
    struct router_handover *handover = base_alloc(router->allocator, sizeof(*handover));
    *handover = (struct router_handover){.row = row,
                                         .number = ++router_transactions_of(router)->last_handover,
                                         .began_us = router->now_us,
                                         .words = base_builder_empty(router->allocator)};
    router_remote_word_append(&handover->words, key_of(row));
    router_list_append(&row->handovers, &handover->link, handover);
    return handover;
}

static void handover_add(struct router *router, struct router_handover *handover,
                         struct router_transaction *transaction)
{
    TORC_ASSERT(handover->row->is_open && handover->words.size > 0);
    router_handover_append(router, &handover->words, transaction);
    *(handover->first != NULL ? &handover->last->next_in_batch : &handover->first) = transaction;
    handover->last = transaction;
    handover->count++;
    transaction->next_in_batch = NULL;
    transaction->handover = handover;
    router->stats.handed_over++;
}

/* The later commands of a pipeline follow whatever their keys are. A client that sends all its commands over one
 * connection would otherwise wait for the home at each change between a hot key and another one. */
bool router_origin_hands_over(struct router *router, struct router_transaction *transaction,
                              bool is_first, struct router_handover **forming)
{
    TORC_ASSERT(transaction->batch == NULL);
    if (transaction->handover != NULL) {
        /* The home does not know that the client has left, and would pop for it. */
        struct reply_row *row = transaction->handover->row;
        if ((transaction->takes || transaction->may_only_take) && row->recall_at_us == BASE_NEVER &&
            router_call_is_abandoned(router, transaction->call))
            row->recall_at_us = 0;
        return true;
    }
    if (*forming == NULL) {
        struct reply_row *row = is_first ? row_for(router, transaction) : NULL;
        if (row == NULL)
            return false;
        *forming = handover_for(router, row);
    } else if (!has_room(*forming) || !router_handover_admits(router, transaction)) {
        *forming = NULL;
        return true;
    }
    handover_add(router, *forming, transaction);
    return true;
}

/* ---- The turn ---- */

static void handovers_send(struct router *router, const struct reply_row *row)
{
    for (const struct router_link *at = row->handovers.first; at != NULL; at = at->next) {
        struct router_handover *handover = at->item, *oldest = row->handovers.first->item;
        if (handover->words.size == 0)
            continue;
        router_remote_send(router,
                           (struct router_remote){.type = ROUTER_REMOTE_HANDOVER,
                                                  .to = row->home,
                                                  .from = oldest->number,
                                                  .number = handover->number,
                                                  .value = router_time_us(router),
                                                  .words = base_builder_bytes(&handover->words)});
        base_builder_fini(&handover->words);
    }
}

uint64_t router_origin_turn(struct router *router)
{
    struct router_transactions *all = router_transactions_of(router);
    uint64_t at_us = BASE_NEVER;
    for (const struct router_link *link = all->reply_rows.first, *next; link != NULL; link = next) {
        struct reply_row *row = link->item;
        next = link->next;
        handovers_send(router, row);
        if (router->now_us >= recall_at_us(router, row))
            recall(router, row);
        while (row->recalled.size > 0 && row->handovers.first != NULL && has_ticket(router, row)) {
            struct router_handover *first = row->handovers.first->item;
            handover_end(router, first,
                         replies_find(base_builder_bytes(&row->recalled), first->number), NULL);
        }
        if (row->handovers.first == NULL) {
            wire_publisher_give_back(router_relay_publisher(router->relay), row->ticket);
            row->ticket = 0;
        }
        at_us = base_earlier(at_us, recall_at_us(router, row));
        if (router->now_us >= row->until_us && row->handovers.count == 0 && row->call.pending == 0)
            row_free(router->allocator, all, row);
    }
    return at_us;
}
