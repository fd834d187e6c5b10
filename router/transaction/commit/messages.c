#include "router/transaction/commit/messages.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "router/command/local/pubsub.h"
#include "router/resp/reply.h"
#include "router/transaction/commit/direct.h"

/* A batch that holds locks or a ticket may wait for a commit that waits for it. So after this time it begins again. */
enum { GIVE_WAY_US = 100 * 1000 };
/* A session with a ticket has ended so long after the router has given it up. The clocks may differ in their rates. */
enum { SESSION_END_US = WIRE_TICKET_SILENT_MS * 1100 };

static struct wire_publisher *publisher_of(const struct router *router)
{
    return router_relay_publisher(router->relay);
}

/* Until the router has a map, a commit must expect to need its ticket. */
static bool is_below_level(const struct router *router)
{
    return router_courier_map(router->courier) != NULL && !router_relay_is_sequenced(router->relay);
}

static void wait_begin(struct router_batch *batch, uint64_t until_us)
{
    TORC_ASSERT(!batch->publishing.waits);
    batch->pending++;
    batch->publishing.until_us = until_us;
    batch->publishing.waits = true;
    router_list_append(&router_transactions_of(batch->router)->publishing, &batch->publishing.link,
                       batch);
}

static void wait_end(struct router_batch *batch)
{
    batch->publishing.waits = false;
    router_list_remove(&router_transactions_of(batch->router)->publishing, &batch->publishing.link);
}

/* ---- Tickets ---- */

static bool has_lost_ticket(const struct router_batch *batch)
{
    bool has_lost = false;
    for (size_t i = 0; i < ROUTER_TICKETS_MAX; i++)
        has_lost |=
            wire_publisher_has_lost(publisher_of(batch->router), batch->publishing.tickets[i]);
    return has_lost;
}

/* A router may die before it can report a loss. So a batch whose ticket is lost begins again. Without a sequencer it
 * commits only if all its messages are keyspace notifications, whose loss the nodes report (Request.muted_events). */
static bool must_not_commit(const struct router_batch *batch)
{
    if (!router_relay_cannot_publish(batch->router->relay))
        return has_lost_ticket(batch);
    const struct router_transaction *at = batch->first;
    while (at != NULL && (!at->has_publish || at->is_void))
        at = at->next_in_batch;
    return at != NULL;
}

/* The next router_messages_turn ends the run. */
static bool stops(struct router_batch *batch)
{
    batch->publishing.is_stopped = must_not_commit(batch);
    if (batch->publishing.is_stopped)
        wait_begin(batch, BASE_NEVER);
    return batch->publishing.is_stopped;
}

static bool holds_something(const struct router_batch *batch)
{
    return batch->publishing.tickets[0] != 0 || batch->staging != NULL;
}

/* While a batch waits for a shard that is down, its ticket would block its keys in healthy shards. So it first reads a
 * key of a shard whose leader is missed. It must not do so behind its own locks. */
static void key_add(struct router_batch *batch, struct base_builder *keys, struct base_bytes key)
{
    const struct router_courier *courier = batch->router->courier;
    wire_ticket_add_key(keys, key);
    if (batch->publishing.probes || holds_something(batch) || batch->reserved_group != 0 ||
        router_courier_map(courier) == NULL ||
        !router_courier_misses_leader(courier, router_courier_key_group(courier, key)))
        return;
    router_ops_append(&router_transactions_of(batch->router)->ops,
                      &(struct wire_op){.type = WIRE_OP_STAT, .key = key});
    batch->publishing.probes = true;
}

/* Frees the keys. */
static bool ask(struct router_batch *batch, struct base_builder *keys)
{
    struct router_publishing *own = &batch->publishing;
    struct wire_publisher *publisher = publisher_of(batch->router);
    bool holds = holds_something(batch);
    if (keys->size == 0 || own->probes) {
        base_builder_fini(keys);
        return own->probes || stops(batch);
    }
    own->tickets[own->tickets[0] != 0] =
        holds ? wire_publisher_ask_to_pass(publisher, keys) : wire_publisher_ask(publisher, keys);
    wait_begin(batch, base_earlier(holds ? batch->router->now_us + GIVE_WAY_US : BASE_NEVER,
                                   batch->deadline_us));
    return true;
}

static void words_keys_add(struct router_batch *batch, const struct router_transaction *transaction,
                           struct base_builder *keys)
{
    struct wire_op watch;
    for (size_t cursor = 0; router_ops_next(&transaction->watches, &cursor, &watch);)
        key_add(batch, keys, watch.key);
    for (size_t i = 0; i < transaction->statements.count; i++) {
        const struct router_statement *statement = &transaction->statements.list[i];
        struct router_key_words words =
            router_command_keys(statement->command, statement->args, statement->arg_count);
        for (size_t k = 0; k < words.count; k++)
            key_add(batch, keys,
                    router_key_in(batch->router, statement->database,
                                  statement->args[router_key_word(words, k)]));
    }
}

/* A PUBLISH of a pipeline has no keys, and only has to follow the earlier commands. */
static bool needs_ticket(const struct router_transaction *transaction)
{
    return transaction->publishes && !transaction->is_pipelined;
}

bool router_messages_ask_first(struct router_batch *batch)
{
    struct router *router = batch->router;
    struct base_builder keys = base_builder_empty(router->allocator);
    bool is_direct = router_direct_runs(batch->traits, batch->count);
    const struct router_transaction *at = batch->first;
    while (at != NULL && !needs_ticket(at))
        at = at->next_in_batch;
    if (at == NULL || is_below_level(router))
        return false;
    for (; is_direct && at != NULL; at = at->next_in_batch) {
        if (needs_ticket(at))
            words_keys_add(batch, at, &keys);
    }
    for (size_t i = 0; i < batch->space.count; i++)
        key_add(batch, &keys, batch->space.rows[i]->key);
    batch->publishing.covered_count = batch->space.count;
    return ask(batch, &keys);
}

/* A key that was read without a ticket may have changed since, and the message of that change may be out. */
bool router_messages_ask_after_run(struct router_batch *batch)
{
    struct base_builder keys = base_builder_empty(batch->router->allocator);
    bool publishes = false;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        at->publishes |= at->messages.size > 0 && !at->is_void;
        publishes |= needs_ticket(at) && at->messages.size > 0 && !at->is_void;
    }
    if (!publishes || is_below_level(batch->router))
        return false;
    for (size_t i = batch->publishing.covered_count; i < batch->space.count; i++) {
        const struct router_row *row = batch->space.rows[i];
        if (row->observed || row->written)
            key_add(batch, &keys, row->key);
    }
    batch->publishing.checks_reads = keys.size > 0;
    return ask(batch, &keys);
}

static void tickets_give_back(struct router_batch *batch)
{
    for (size_t i = 0; i < ROUTER_TICKETS_MAX; i++) {
        wire_publisher_give_back(publisher_of(batch->router), batch->publishing.tickets[i]);
        batch->publishing.tickets[i] = 0;
    }
}

void router_messages_end(struct router_batch *batch)
{
    if (batch->publishing.waits)
        wait_end(batch);
    tickets_give_back(batch);
}

/* ---- Publishing ---- */

static void publish(struct router_batch *batch, bool is_lost)
{
    struct router_publishing *own = &batch->publishing;
    TORC_ASSERT(!own->has_published);
    own->has_published = true;
    own->had_ticket = own->tickets[0] != 0;
    if (own->had_ticket) {
        const bool has_lost = has_lost_ticket(batch);
        own->is_late =
            has_lost || batch->router->now_us >=
                            wire_publisher_session(publisher_of(batch->router))->tickets_until_us;
        is_lost |= has_lost;
    }
    for (const struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        struct base_bytes rest = base_builder_bytes(&at->messages);
        for (struct wire_published message; !at->is_void && wire_published_next(&rest, &message);) {
            message.kind = is_lost ? WIRE_LOST_MESSAGE : WIRE_MESSAGE;
            uint64_t mark = router_pubsub_publish(batch->router, &message);
            own->mark = mark != 0 ? mark : own->mark;
        }
    }
    tickets_give_back(batch);
}

/* A batch that the shards run makes its messages only from their answer. */
void router_messages_lose(struct router_batch *batch)
{
    if (!router_relay_is_sequenced(batch->router->relay))
        return;
    for (struct router_transaction *at = batch->first;
         batch->phase == ROUTER_PHASE_DIRECT && at != NULL; at = at->next_in_batch) {
        for (size_t i = 0; i < at->statements.count; i++) {
            if ((at->statements.list[i].command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0)
                router_transaction_publish(batch->router, at, &at->statements.list[i], &at->reply);
        }
    }
    publish(batch, true /* is_lost */);
}

/* Success promises that no later message passes these. So a PUBLISH without a ticket fails. It has had no other effect.
 * A transaction with a ticket has committed, and should not get an error. Returns whether there is one: it must wait until the
 * sequencer has ended the ticket's session, and so has reported the loss. But that report may have come before a late
 * commit, and without a sequencer the router cannot tell whether the shard's has arrived. */
static bool publishers_fail(const struct router_batch *batch)
{
    const bool is_reported = batch->publishing.had_ticket &&
                             !(batch->publishing.is_late &&
                               wire_publisher_session(publisher_of(batch->router))->is_down);
    bool has_committed = false;
    for (struct router_transaction *at = batch->first; at != NULL; at = at->next_in_batch) {
        if (at->messages.size == 0 || !at->has_publish || at->is_void)
            continue;
        if (is_reported && !at->is_pipelined) {
            has_committed = true;
            continue;
        }
        at->is_void = at->is_exec; /* Its reply is no array. */
        at->reply.size = 0;
        router_reply_error(&at->reply,
                           "UNKNOWN the leader of shard 0 has not confirmed the message; "
                           "subscribers that have missed it lose their connections");
    }
    return has_committed;
}

bool router_messages_hold(struct router_batch *batch)
{
    const struct wire_publisher *publisher = publisher_of(batch->router);
    struct router_publishing *own = &batch->publishing;
    if (!own->has_published)
        publish(batch, false /* is_lost */);
    if (own->mark == 0 || TORC_MUTANT(MESSAGE_NOT_AWAITED))
        return false;
    if (!wire_publisher_has_ended(publisher, own->mark)) {
        wait_begin(batch, BASE_NEVER);
        return true;
    }
    if (wire_publisher_has_failed(publisher, own->mark) && publishers_fail(batch) &&
        wire_publisher_session(publisher)->is_down) {
        own->replies_at_us = batch->router->now_us + SESSION_END_US;
        wait_begin(batch, own->replies_at_us);
    }
    own->mark = 0;
    return own->waits;
}

/* ---- Waiting ---- */

static bool is_over(const struct router_batch *batch)
{
    const struct wire_publisher *publisher = publisher_of(batch->router);
    const struct router_publishing *own = &batch->publishing;
    if (own->has_published)
        return wire_publisher_has_ended(publisher, own->mark) &&
               batch->router->now_us >= own->replies_at_us;
    return own->is_stopped || is_below_level(batch->router) ||
           wire_publisher_may_commit(publisher, own->tickets[own->tickets[1] != 0]);
}

void router_messages_turn(struct router *router)
{
    for (struct router_link *at = router_transactions_of(router)->publishing.first, *next;
         at != NULL; at = next) {
        struct router_batch *batch = at->item;
        bool has_ended = is_over(batch);
        next = at->next;
        if (!has_ended && router->now_us < batch->publishing.until_us)
            continue;
        bool has_stopped = has_ended && !batch->publishing.has_published &&
                           (batch->publishing.is_stopped || must_not_commit(batch));
        has_ended &= !has_stopped;
        if (has_stopped && router_relay_cannot_publish(router->relay))
            router_batch_time_out(batch,
                                  "messages need the leader of shard 0, which does not answer");
        else if (!has_ended && router->now_us < batch->deadline_us)
            batch->conflicts = true;
        else if (!has_ended)
            router_batch_time_out(batch, "its messages have waited for those of other transactions "
                                         "on its keys, or for the leader of shard 0");
        wait_end(batch);
        router_batch_settle(batch, NULL);
    }
}

uint64_t router_messages_wake_at_us(const struct router *router)
{
    uint64_t at_us = BASE_NEVER;
    for (const struct router_link *at = router_transactions_of(router)->publishing.first;
         at != NULL; at = at->next) {
        const struct router_batch *batch = at->item;
        at_us = base_earlier(at_us, is_over(batch) ? router->now_us : batch->publishing.until_us);
    }
    return at_us;
}
