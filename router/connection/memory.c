/*
 * router/connection/memory -- counts the memory that each client holds, and closes the largest
 * clients when all together hold too much.
 */
#include "router/connection/connection.h"

#include "router/connection/call.h"

/* Counts the size of `input` and not its capacity: for a large argument the capacity includes the
 * part that has not arrived, for which the system has given no memory yet. Only the first call is
 * asked: others with `work` are transactions, which transactions_size counts. */
static size_t held_size(const struct router_connection *connection)
{
    const struct router_call *first = connection->first_call;
    size_t size = connection->input.size + connection->backlog.size + connection->output.capacity +
                  connection->writing.capacity + connection->name.capacity +
                  connection->lib_name.capacity + connection->lib_version.capacity +
                  connection->held_size + connection->queued.capacity +
                  connection->watches.capacity + connection->transactions_size +
                  router_resp_size(&connection->resp);
    if (first != NULL && first->work != NULL)
        size += first->type->work_size(first->work);
    return size + connection->subscriber.size + connection->tracker.keys.size +
           connection->driver_size;
}

void router_memory_count(struct router *router, struct router_connection *connection)
{
    size_t size = router_is_closed(connection) ? 0 : held_size(connection);
    router->clients_size = router->clients_size - connection->counted_size + size;
    connection->counted_size = size;
}

void router_connection_holds(struct router *router, uint32_t slot, size_t size)
{
    struct router_connection *connection = router_connection_at(router, slot);
    connection->driver_size = size;
    router_memory_count(router, connection);
}

/* NULL: no client that may be closed holds more than ROUTER_EVICT_MIN. */
static struct router_connection *find_largest(const struct router *router)
{
    struct router_connection *largest = NULL;
    size_t size = ROUTER_EVICT_MIN;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (!router_is_closed(at) && !at->no_evict && at->counted_size > size) {
            largest = at;
            size = at->counted_size;
        }
    }
    return largest;
}

/* Closing is the only way: if the memory is full of incomplete commands, a pause in reading frees
 * nothing. */
void router_memory_evict(struct router *router)
{
    struct router_connection *largest;
    while (router->clients_size > router->config.clients_size_max &&
           (largest = find_largest(router)) != NULL) {
        router->stats.connections_evicted++;
        largest->state = ROUTER_CONNECTION_KILLED;
        largest->close_reason =
            "all clients together held more than clients_size_max bytes, and this one held most";
        router_connection_touch(router, largest);
        router_connections_settle(router);
    }
}

size_t router_memory_clients(const struct router *router)
{
    return router->clients_size + router->connection_count * sizeof(struct router_connection) +
           router->call_count * sizeof(struct router_call);
}
