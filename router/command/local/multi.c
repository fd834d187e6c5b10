/*
 * router/command/local/multi -- MULTI, DISCARD and UNWATCH only change the connection.
 * router/transaction/multi.c has the queue of commands, EXEC and WATCH.
 */
#include "router/command/handlers.h"
#include "router/command/local/local.h"

static void unwatch(struct router_connection *connection)
{
    base_builder_fini(&connection->watches);
    connection->watch_failed = false;
}

void router_multi_discard(struct router_connection *connection)
{
    connection->multi = (struct router_multi){.open = false};
    base_builder_fini(&connection->queued);
    unwatch(connection);
}

void router_local_multi(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    if (connection->multi.open) {
        router_local_fail(local, "ERR MULTI calls can not be nested");
        return;
    }
    connection->multi = (struct router_multi){.open = true, .database = connection->database};
    router_local_ok(local);
}

void router_local_discard(struct router_local *local)
{
    if (!local->connection->multi.open) {
        router_local_fail(local, "ERR DISCARD without MULTI");
        return;
    }
    router_multi_discard(local->connection);
    router_local_ok(local);
}

void router_local_unwatch(struct router_local *local)
{
    unwatch(local->connection);
    router_local_ok(local);
}
