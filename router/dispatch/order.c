/*
 * router/dispatch/order -- keeps the order of a connection's commands on a common key.
 *
 * The courier orders single operations, and the scheduler orders transactions. Neither knows the other.
 * So a connection notes the keys that it has given to each since it was last idle, as one bit for each
 * hash. A command with a key that the other side may have waits until the connection is idle again.
 *
 * Commands on different keys run side by side. But a client that writes a job and then pushes its name
 * needs the order: a worker must not pop the name first. So a command that adds to a list, set, sorted set
 * or stream waits for the connection's earlier writes on other keys. The rest of that pipeline's writes go
 * as transactions, which keep their order and share their commits.
 */
#include "router/command/key/call.h"
#include "router/dispatch/dispatch_int.h"

#include "lib/base/hash.h"
#include "router/resp/empty_key.h"

/* Bytes of a connection's transactions past which its next one waits. */
enum { TRANSACTIONS_SIZE_MAX = 4 << 20 };

#define SEVERAL_KEYS UINT64_MAX /* As written_hash. 0 stands for none. */

bool router_order_joins(const struct router_connection *connection)
{
    bool begins_pipeline = connection->first_call == NULL && connection->waiting_us == 0;
    return connection->orders_writes && !begins_pipeline;
}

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

bool router_order_admit(struct router_connection *connection, const struct router_command *command,
                        bool is_transaction)
{
    const struct router_resp *resp = &connection->resp;
    struct router_key_set *own = &connection->key_sets[is_transaction];
    const struct router_key_set *other = &connection->key_sets[!is_transaction];
    struct router_key_words keys = router_command_keys(command, resp->args, resp->arg_count);
    bool any_key = command->first_key == 0 || /* EXEC and scripts. */
                   router_command_has_key_patterns(command, resp->args, resp->arg_count);
    connection->orders_writes = router_order_joins(connection);
    if (connection->first_call == NULL) {
        memset(connection->key_sets, 0, sizeof(connection->key_sets));
        connection->written_hash = 0;
    }
    bool waits = other->has_all || (any_key && other->has_some) ||
                 (is_transaction && connection->transactions_size > TRANSACTIONS_SIZE_MAX);
    own->has_some = true;
    own->has_all |= any_key;
    for (size_t i = 0; i < keys.count && !any_key; i++) {
        size_t bit = base_hash(router_key_stored(resp->args[router_key_word(keys, i)])) %
                     (8 * sizeof(own->bits));
        own->bits[bit / 8] |= (uint8_t)(1 << bit % 8);
        waits |= (other->bits[bit / 8] >> bit % 8 & 1) != 0;
    }
    if ((command->flags & ROUTER_FLAG_WRITE) != 0 &&
        write_waits(connection, command, is_transaction))
        waits = connection->orders_writes = true;
    if (waits)
        connection->wait = ROUTER_WAIT_REPLIES;
    return !waits;
}
