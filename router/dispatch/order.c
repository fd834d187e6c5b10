/*
 * router/dispatch/order -- keeps the order of a connection's commands on a common key.
 *
 * The courier orders single operations, and the scheduler orders transactions. Neither knows the other.
 * So a connection notes the keys that it has given to each since it was last idle, as one bit for each
 * hash. A command with a key that the other side may have waits until the connection is idle again.
 */
#include "router/dispatch/dispatch_int.h"

#include "base/hash.h"
#include "router/command/empty_key.h"

/* Bytes of a connection's transactions past which its next one waits. */
enum { TRANSACTIONS_SIZE_MAX = 4 << 20 };

bool router_order_admit(struct router_connection *connection, const struct router_command *command,
                        bool is_transaction)
{
    const struct router_resp *resp = &connection->resp;
    struct router_key_set *own = &connection->key_sets[is_transaction];
    const struct router_key_set *other = &connection->key_sets[!is_transaction];
    struct router_key_words keys = router_command_keys(command, resp->args, resp->arg_count);
    bool any_key = command->first_key == 0; /* EXEC and scripts. */
    if (connection->first_call == NULL)
        memset(connection->key_sets, 0, sizeof(connection->key_sets));
    bool waits = other->has_all || (any_key && other->has_some) ||
                 (is_transaction && connection->transactions_size > TRANSACTIONS_SIZE_MAX);
    own->has_some = true;
    own->has_all |= any_key;
    for (size_t i = 0; i < keys.count && !any_key; i++) {
        size_t bit = base_hash(router_key_stored(resp->args[keys.first + i * keys.step])) %
                     (8 * sizeof(own->bits));
        own->bits[bit / 8] |= (uint8_t)(1 << bit % 8);
        waits |= (other->bits[bit / 8] >> bit % 8 & 1) != 0;
    }
    if (waits)
        connection->wait = ROUTER_WAIT_REPLIES;
    return !waits;
}
