#include "router/transaction/home/guests.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "router/command/local/time.h"
#include "router/transaction/home/handover.h"
#include "router/transaction/home/homes.h"
#include "router/transaction/home/returns.h"

enum {
    /* The origins have admitted the guests. These limits only bound the memory of a home that falls behind. */
    GUESTS_MAX = 16384,
    GUESTS_SIZE_MAX = 32 << 20,
    ROW_SIZE_MAX = ROUTER_REMOTE_SIZE_MAX / 2, /* So the replies also fit a handover's answer. */
};

BASE_COUNTER(router_stats, guests, "transactions_taken_over", TOTAL, "transactions",
             "Transactions on hot keys that this router has run for other routers.");

static void guests_free(const struct base_allocator *allocator, struct router_transactions *all,
                        struct router_guests *guests)
{
    router_list_remove(&all->guests, &guests->link);
    all->guests_size -= guests->size;
    base_builder_fini(&guests->replies);
    base_free(allocator, guests, sizeof(*guests));
}

void router_guests_free_all(const struct base_allocator *allocator, struct router_transactions *all)
{
    while (all->guests.first != NULL)
        guests_free(allocator, all, all->guests.first->item);
}

/* The messages that the guests have published are ahead of this one. So the next message of their clients cannot
 * overtake them. */
static void answer(struct router *router, struct router_guests *guests)
{
    TORC_ASSERT(guests->count == 0);
    guests->replies.size = guests->done_size;
    router_remote_send(router,
                       (struct router_remote){.type = ROUTER_REMOTE_REPLIES,
                                              .to = guests->origin,
                                              .number = guests->number,
                                              .value = guests->flags,
                                              .words = base_builder_bytes(&guests->replies)});
    router_returns_await(router, guests);
    guests_free(router->allocator, router_transactions_of(router), guests);
}

/* ---- Arriving ---- */

static void guests_begin(struct router *router, struct router_guests *guests,
                         struct base_bytes words, const struct router_call_type *type)
{
    struct router_connection *connection = router_connection_without_client(router);
    const struct router_command *command;
    struct base_bytes word;
    bool is_exec;
    while (guests->count < ROUTER_BATCH_COUNT_MAX && router_remote_word_next(&words, &word) &&
           (command = router_handover_read(router, word, connection, &is_exec)) != NULL) {
        router_transaction_new(router, connection, router_table(router), command,
                               is_exec ? ROUTER_OF_EXEC : ROUTER_OF_COMMAND, type);
        struct router_transaction *guest = connection->last_call->work;
        guests->computes |= (guest->traits & ROUTER_COMPUTES) != 0;
        const struct router_home *home = router_home_of(router, guest);
        if (guests->count++ == 0 && home != NULL)
            guests->rank = home->rank;
        guest->guests = guests;
        /* Only a run on the router can check and write the reply row. */
        guest->traits |= ROUTER_COMPUTES | ROUTER_WRITES;
        guest->takes_turns = true;
        guest->writes_to_shards = false;
        /* The closed connection must not count as a client that has left. */
        guest->call->wants_reply = false;
        guest->call->drops_reply = true;
    }
    router_transactions_of(router)->guest_count += guests->count;
    router_connection_touch(router, connection);
}

/* An origin that cannot recall a handover gives up after its timeout. The handover must not run long after that, as it
 * would when this router goes on after a stall. */
static bool is_fresh(const struct router *router, const struct router_remote *message)
{
    return router_time_us(router) < message->value + ROUTER_HANDOVER_US ||
           TORC_MUTANT(HOME_TAKES_OLD_HANDOVER);
}

void router_guests_take(struct router *router, const struct router_remote *message,
                        const struct router_call_type *type)
{
    struct router_transactions *all = router_transactions_of(router);
    struct base_bytes words = message->words, key;
    if (message->to != router->first_id || !router_remote_word_next(&words, &key) ||
        !router_reply_key_is_valid(key))
        return;
    struct router_guests *guests = base_alloc(router->allocator, sizeof(*guests));
    *guests = (struct router_guests){.origin = message->router,
                                     .number = message->number,
                                     .oldest_number = message->from,
                                     .size = words.size,
                                     .came_us = router->now_us,
                                     .replies = base_builder_empty(router->allocator)};
    memcpy(guests->key, key.data, key.size);
    router_list_append(&all->guests, &guests->link, guests);
    all->guests_size += guests->size;
    if (router_handovers_are_possible(router) && is_fresh(router, message) &&
        all->guest_count < GUESTS_MAX && all->guests_size <= GUESTS_SIZE_MAX)
        guests_begin(router, guests, words, type);
    router_returns_note(router, guests);
    if (guests->count == 0)
        answer(router, guests);
}

/* ---- Running ---- */

bool router_guest_goes_back(struct router *router, struct router_transaction *transaction)
{
    bool goes_back = transaction->guests != NULL &&
                     ((transaction->guests->is_broken && !TORC_MUTANT(HOME_SKIPS_GUEST)) ||
                      transaction->is_slow || router_transaction_lacks_leader(router, transaction));
    if (goes_back)
        router_guest_end(router, transaction,
                         &(struct router_outcome){.type = ROUTER_NOTHING_DONE});
    return goes_back;
}

static struct router_row *row_of(struct router_batch *batch, const struct router_guests *guests)
{
    return router_workspace_row(&batch->space, base_bytes_of(guests->key, sizeof(guests->key)));
}

void router_guest_want(struct router_batch *batch, const struct router_transaction *guest)
{
    router_workspace_want(&batch->space, row_of(batch, guest->guests), ROUTER_DEPTH_VALUE);
}

static bool is_first_guest(const struct router_transaction *transaction)
{
    return transaction->guests != NULL &&
           transaction->call == transaction->call->connection->first_call;
}

/* A run without an effect may be repeated at the origin. So it stores no replies, and needs no sync. */
static bool has_effect(const struct router_batch *batch)
{
    for (size_t i = 0; i < batch->space.count; i++) {
        if (batch->space.rows[i]->written)
            return true;
    }
    const struct router_transaction *at = batch->first;
    while (at != NULL && at->messages.size == 0)
        at = at->next_in_batch;
    return at != NULL;
}

/* Reading the row makes the commit check it. False: the origin has deleted it, or the replies do not fit. */
static bool row_write(struct router_batch *batch, const struct router_guests *guests)
{
    const struct router_row *row = row_of(batch, guests);
    const struct wire_result *old =
        router_batch_run(batch, row, (struct wire_op){.type = WIRE_OP_GET});
    if (old->kind != WIRE_RESULT_BYTES && !TORC_MUTANT(HOME_IGNORES_RECALL))
        return false;
    struct base_builder value = base_builder_empty(batch->router->allocator);
    struct base_bytes rest = old->bytes, replies;
    for (uint64_t number; router_reply_row_next(&rest, &number, &replies);) {
        if (number >= guests->oldest_number && number != guests->number &&
            !TORC_MUTANT(HOME_DROPS_REPLIES))
            router_reply_row_append(&value, number, replies);
    }
    router_reply_row_append(&value, guests->number, base_builder_bytes(&guests->replies));
    bool fits = value.size <= base_earlier(ROW_SIZE_MAX, batch->limits.value_size_max);
    if (fits)
        (void)router_batch_run(batch, row,
                               (struct wire_op){.type = WIRE_OP_PUT,
                                                .expiry_mode = WIRE_EXPIRY_KEEP,
                                                .value = base_builder_bytes(&value)});
    base_builder_fini(&value);
    return fits;
}

static enum router_progress leave(struct router_batch *batch, struct router_transaction *guest)
{
    batch->current = guest;
    return router_batch_leave(batch, ROUTER_RETRY_SLOW);
}

enum router_progress router_guests_store(struct router_batch *batch)
{
    struct router_transaction *at;
    bool has_guests = false;
    TORC_ASSERT(batch->current == NULL);
    for (at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->guests == NULL)
            continue;
        struct base_builder *replies = &at->guests->replies;
        if (is_first_guest(at))
            replies->size = at->guests->done_size;
        if (at->is_slow || replies->size + at->reply.size > ROW_SIZE_MAX)
            return leave(batch, at);
        router_replies_append(replies, at);
        has_guests = true;
    }
    if (!has_guests || !has_effect(batch))
        return ROUTER_DONE;
    for (at = batch->first; at != NULL; at = at->next_in_batch) {
        if (is_first_guest(at) && !row_write(batch, at->guests))
            return leave(batch, at);
    }
    return ROUTER_DONE;
}

/* ---- The end ---- */

void router_guest_end(struct router *router, struct router_transaction *guest,
                      const struct router_outcome *failure)
{
    struct router_guests *guests = guest->guests;
    struct router_call *call = guest->call;
    if (failure == NULL) {
        struct base_bytes rest = base_bytes_of(guests->replies.data + guests->done_size,
                                               guests->replies.size - guests->done_size);
        bool has_reply = router_remote_word_next(&rest, &(struct base_bytes){0});
        /* The origin matches replies to transactions by their order. */
        TORC_ASSERT(has_reply && is_first_guest(guest));
        guests->done_size = guests->replies.size - rest.size;
        guests->flags |= router_transaction_hands_out(guest) ? ROUTER_REPLIES_HAND_OUT : 0;
        router_transaction_count_run(router, guest);
        router->stats.guests++;
        guests->done_count++;
    } else {
        guests->is_broken = true;
        if (failure->type == ROUTER_UNKNOWN && !TORC_MUTANT(HOME_HIDES_DOUBT))
            guests->flags |= ROUTER_REPLIES_IN_DOUBT;
    }
    router_transaction_free(router, guest);
    router_call_discard(router, call);
    router_transactions_of(router)->guest_count--;
    if (--guests->count == 0)
        answer(router, guests);
}
