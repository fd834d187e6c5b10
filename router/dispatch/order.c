/*
 * router/dispatch/order -- makes a connection's commands take effect in their order (docs/use/pipelines.md).
 *
 * A command on keys takes one of two ways. As a *single operation* it goes straight to the courier, which orders it only
 * with others of its key or slot. As a *transaction* it goes to the scheduler, which orders it with all transactions of
 * the connection, and lets those that have arrived together share one request. Neither way knows the other.
 *
 * So each order is a rule for the choice of the way:
 *
 *   strict  A lone command is a single operation. Every command of a pipeline is a transaction.
 *   slots   The same for keys with a tag. Other keys rarely share a slot, so they stay single operations.
 *   keys    Commands are single operations. But a worker must not pop a job's name before the job is written. So a
 *           command that adds to a list, set, sorted set or stream waits for the connection's earlier writes on other
 *           keys, and the rest of that pipeline's writes go as transactions. That also holds for `slots`.
 *
 * In the strict order, some commands that would wait for all earlier ones join their batch instead, and run as in a MULTI:
 * LOCAL commands with the flag BATCHED, and blocking commands. If a blocking command finds nothing there, the batch breaks
 * up, and the connection reads that command and all later ones again (router_input_take_back). A PUBLISH joins the batch in any order.
 *
 * A connection notes the keys that it has sent each way since it was last idle, as one bit for each hash. A command
 * with a key that the other way may have waits until the connection is idle again. In the strict order every command
 * counts as having all keys.
 */
#include "router/connection/order.h"

#include "lib/base/hash.h"
#include "ring/token.h"
#include "router/command/handlers.h"
#include "router/command/key/call.h"
#include "router/command/local/monitor.h"
#include "router/command/local/pubsub.h"
#include "router/command/slots.h"
#include "router/dispatch/dispatch_int.h"
#include "router/resp/empty_key.h"
#include "router/transaction/scheduler.h"

enum {
    /* Bytes of a connection's transactions past which its next one waits. */
    TRANSACTIONS_SIZE_MAX = 8 << 20,
    /* No two larger commands fit into one batch, and a transaction would copy their values twice more. */
    BATCHED_SIZE_MAX = 128 << 10,
};

#define SEVERAL_KEYS UINT64_MAX /* As written_hash. 0 stands for none. */

/* ---- The choice of the way ---- */

/* Whether further commands have arrived behind the present one. */
static bool is_followed(const struct router *router, const struct router_connection *connection)
{
    return connection->backlog.size > 0 ||
           router->throttle.input_size > router->throttle.command_size;
}

/* With CLIENT READCACHE the client has accepted old values, so such a read needs no place in the order. */
static bool may_be_stale(const struct router_connection *connection,
                         const struct router_command *command)
{
    return connection->staleness_ms != 0 && (command->flags & ROUTER_FLAG_READONLY) != 0;
}

bool router_order_batches(const struct router *router, const struct router_connection *connection,
                          const struct router_command *command, const struct router_plan *plan)
{
    if (connection->first_call == NULL && !is_followed(router, connection))
        return false;
    enum router_order order = router_order_of(router, connection);
    if (order == ROUTER_ORDER_KEYS || plan->size > BATCHED_SIZE_MAX ||
        may_be_stale(connection, command))
        return false;
    struct base_bytes key = connection->resp.args[plan->first_key];
    return order == ROUTER_ORDER_STRICT || ring_tag(key).size < key.size;
}

/* MONITOR would show the command twice. And CLIENT REPLY SKIP or CLIENT CACHING would be used up at its second run. */
static bool may_be_taken_back(const struct router *router,
                              const struct router_connection *connection)
{
    return !router_is_monitored(router) && connection->replies_skipped == 0 &&
           !connection->tracker.has_opted;
}

bool router_order_runs_as_in_multi(struct router *router,
                                   const struct router_connection *connection,
                                   const struct router_command *command)
{
    if ((command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0)
        return connection->first_call != NULL ||
               !router_pubsub_replies_at_once(router, command, connection->resp.args);
    if (router_order_of(router, connection) != ROUTER_ORDER_STRICT)
        return false;
    if (command->local != NULL)
        return (command->flags & ROUTER_FLAG_BATCHED) != 0 && connection->first_call != NULL;
    return router_command_blocks(command, connection->resp.args, connection->resp.arg_count) &&
           is_followed(router, connection) && may_be_taken_back(router, connection) &&
           router_transactions_expect_element(router, connection, command);
}

bool router_order_joins(const struct router_connection *connection)
{
    bool begins_pipeline = connection->first_call == NULL && connection->waiting_us == 0;
    return connection->orders_writes && !begins_pipeline;
}

uint64_t router_order_sequence(const struct router_connection *connection, struct base_bytes key)
{
    if (connection->noted_order != ROUTER_ORDER_SLOTS)
        return base_hash(key);
    uint32_t slot = router_slot_of(router_key_given(base_key_read(key).name));
    return base_hash(base_bytes_of(&slot, sizeof(slot)));
}

/* ---- Waiting for earlier commands ---- */

/* Notes a write. Returns true if it must wait for earlier ones on other keys. */
static bool write_waits(struct router_connection *connection, const struct router_command *command,
                        bool is_transaction)
{
    bool announces = router_command_has(command, COLLECTION_ANNOUNCES);
    if (is_transaction) /* Earlier transactions come first anyway. */
        return announces && connection->written_hash != 0;
    uint64_t hash = connection->resp.arg_count > 1 && command->last_key == 1
                        ? base_hash(connection->resp.args[1]) | 1
                        : SEVERAL_KEYS;
    bool has_others = connection->written_hash != 0 && connection->written_hash != hash;
    connection->written_hash = has_others ? SEVERAL_KEYS : hash;
    return announces && (has_others || connection->key_sets[1].has_some);
}

/* Notes the keys of the command. Returns true if the other way may have one of them. */
static bool keys_meet(struct router_connection *connection, const struct router_command *command,
                      bool is_transaction)
{
    const struct router_resp *resp = &connection->resp;
    struct router_key_set *own = &connection->key_sets[is_transaction];
    const struct router_key_set *other = &connection->key_sets[!is_transaction];
    struct router_key_words keys = router_command_keys(command, resp->args, resp->arg_count);
    bool meets = false;
    for (size_t i = 0; i < keys.count; i++) {
        struct base_bytes name = resp->args[router_key_word(keys, i)];
        uint64_t hash = connection->noted_order == ROUTER_ORDER_SLOTS
                            ? router_slot_of(name)
                            : base_hash(router_key_stored(name));
        size_t bit = hash % (8 * sizeof(own->bits));
        own->bits[bit / 8] |= (uint8_t)(1 << bit % 8);
        meets |= (other->bits[bit / 8] >> bit % 8 & 1) != 0;
    }
    return meets;
}

static bool must_wait(struct router_connection *connection, const struct router_command *command,
                      bool is_transaction)
{
    const struct router_resp *resp = &connection->resp;
    struct router_key_set *own = &connection->key_sets[is_transaction];
    const struct router_key_set *other = &connection->key_sets[!is_transaction];
    bool hides_keys =
        (command->first_key == 0 && command->local == NULL) || /* EXEC, scripts. */
        (command->flags & ROUTER_FLAG_AFTER_COMMIT) != 0 ||    /* It follows all writes. */
        router_command_has_key_patterns(command, resp->args, resp->arg_count);
    own->has_some = true;
    own->has_all |= hides_keys;
    if (connection->noted_order == ROUTER_ORDER_STRICT) {
        if (is_transaction || may_be_stale(connection, command))
            return other->has_some;
        return connection->first_call != NULL;
    }
    bool waits = other->has_all ||
                 (hides_keys ? other->has_some : keys_meet(connection, command, is_transaction));
    connection->orders_writes = router_order_joins(connection);
    if ((command->flags & ROUTER_FLAG_WRITE) != 0 &&
        write_waits(connection, command, is_transaction))
        waits = connection->orders_writes = true;
    return waits;
}

bool router_order_admit(const struct router *router, struct router_connection *connection,
                        const struct router_command *command, bool is_transaction)
{
    enum router_order order = router_order_of(router, connection);
    if (connection->first_call == NULL) {
        memset(connection->key_sets, 0, sizeof(connection->key_sets));
        connection->written_hash = 0;
        connection->orders_writes &= order != ROUTER_ORDER_STRICT;
        connection->noted_order = order;
    }
    /* Each order notes keys in its own way, so a change of the order waits until the notes are void. */
    bool waits = order != connection->noted_order ||
                 must_wait(connection, command, is_transaction) ||
                 (is_transaction && connection->transactions_size > TRANSACTIONS_SIZE_MAX);
    if (waits)
        connection->wait = ROUTER_WAIT_REPLIES;
    return !waits;
}

/* These commands neither see nor change anything that an earlier command could, so no client can tell when they ran. */
static bool is_timeless(const struct router_command *command)
{
    router_local_function *function = command->local;
    return function == router_local_ping || function == router_local_echo ||
           function == router_local_select || function == router_local_client_caching ||
           function == router_local_client_readcache || function == router_local_client_reply ||
           function == router_local_quit;
}

/* In any order, INFO must not miss the script of an earlier EVAL. */
bool router_order_holds_local(const struct router *router,
                              const struct router_connection *connection,
                              const struct router_command *command)
{
    if (connection->may_block_count > 0) /* Its effect could not be taken back. */
        return true;
    if (command->local == router_local_multi)
        return false;
    return (connection->key_sets[1].has_all && connection->transactions_size > 0) ||
           (router_order_of(router, connection) == ROUTER_ORDER_STRICT && !is_timeless(command));
}
