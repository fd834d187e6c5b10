/*
 * router/connection/unread_replies -- clients that send commands and read no replies.
 *
 * Many programs write a whole pipeline before they read the first reply. While such a program
 * writes, the router has to read, or each would wait for the other for ever. From a client that
 * only reads slowly the router must not read on: its commands would fill the memory.
 *
 * The difference is whether the client receives anything. So the driver reports at intervals how
 * many written bytes the client has not received yet. While that number stays the same, the router
 * reads commands and keeps them in the backlog, up to client_input_max bytes. A client that has
 * sent so much and still receives nothing gets an error and is closed.
 */
#include "router/connection/connection.h"

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "router/connection/call.h"
#include "router/resp/reply.h"

enum {
    /* Between two reports. The client's system makes room in steps, so with shorter intervals a
     * client that reads all the time could seem to read nothing. */
    REPORT_US = 250000,
    /* A client with a full backlog is closed after so many reports with the same number. */
    REPORTS_MAX = 40,
};

static size_t waiting_input(const struct router_connection *connection)
{
    return connection->input.size + connection->backlog.size;
}

bool router_unread_has_room(const struct router *router, const struct router_connection *connection)
{
    size_t most = router->config.client_output_max / 2, waiting = waiting_input(connection);
    return router_unread_size(connection) <= (waiting < most ? waiting : most);
}

bool router_unread_reads_on(const struct router *router, const struct router_connection *connection)
{
    if (connection->reports_unchanged == 0 || TORC_MUTANT(STALLED_NOT_READ))
        return false;
    /* A connection that is not open has no limit, because its input is dropped. */
    return connection->state != ROUTER_CONNECTION_OPEN ||
           waiting_input(connection) < router->config.client_input_max;
}

static void watch_end(struct router *router, struct router_connection *connection)
{
    if (connection->watched_previous != NULL)
        connection->watched_previous->watched_next = connection->watched_next;
    else
        router->watched_first = connection->watched_next;
    if (connection->watched_next != NULL)
        connection->watched_next->watched_previous = connection->watched_previous;
    else
        router->watched_last = connection->watched_previous;
    connection->watched = false;
}

/* Appends the connection to the watched list. All connections have the same interval, so the list
 * stays sorted by `report_at_us`. */
static void watch_begin(struct router *router, struct router_connection *connection)
{
    connection->watched = true;
    connection->report_at_us = router->now_us + REPORT_US;
    connection->watched_next = NULL;
    connection->watched_previous = router->watched_last;
    if (router->watched_last != NULL)
        router->watched_last->watched_next = connection;
    else
        router->watched_first = connection;
    router->watched_last = connection;
}

/* A closing connection is watched however little is unread, so that the client still gets every
 * reply. */
static bool needs_watch(const struct router *router, const struct router_connection *connection)
{
    if (router_is_closed(connection))
        return false;
    return router_unread_size(connection) > router->config.client_output_pause ||
           connection->write_lingers ||
           (connection->state != ROUTER_CONNECTION_OPEN && connection->is_writing);
}

void router_unread_watch(struct router *router, struct router_connection *connection)
{
    bool needed = needs_watch(router, connection);
    if (needed == connection->watched)
        return;
    if (!needed) {
        watch_end(router, connection);
        return;
    }
    connection->unread = SIZE_MAX;
    connection->reports_unchanged = 0;
    watch_begin(router, connection);
}

void router_unread_ask(struct router *router, struct router_ready *ready)
{
    ready->slow_reader_count = 0;
    while (router->watched_first != NULL && router->watched_first->report_at_us <= router->now_us) {
        struct router_connection *connection = router->watched_first;
        watch_end(router, connection);
        watch_begin(router, connection);
        router->slow_readers = base_array_reserve(
            router->allocator, router->slow_readers, &router->slow_reader_capacity,
            ready->slow_reader_count + 1, sizeof(*router->slow_readers));
        router->slow_readers[ready->slow_reader_count++] = connection->slot;
    }
    ready->slow_readers = router->slow_readers;
    if (router->watched_first != NULL && router->watched_first->report_at_us < ready->wake_at_us)
        ready->wake_at_us = router->watched_first->report_at_us;
}

static void give_up(struct router *router, struct router_connection *connection)
{
    router->stats.connections_killed++;
    router_error_count(router, base_bytes_text("ERR"));
    router_reply_error(
        router_reply_begin(router, connection),
        "ERR more than client_input_max bytes of commands were sent while no reply "
        "was read: those without a reply were not run. Read replies while you write");
    connection->state = ROUTER_CONNECTION_CLOSING;
    connection->close_reason =
        "it sent more than client_input_max bytes of commands and read no reply";
}

bool router_connection_unread(struct router *router, uint32_t slot, size_t size)
{
    struct router_connection *connection = router_connection_at(router, slot);
    if (!connection->watched)
        return false;
    uint32_t before = connection->reports_unchanged;
    /* Without a write under way the client has nothing to receive: its replies wait for an earlier
     * command. */
    bool still = connection->is_writing && size == connection->unread;
    if (size != connection->unread && connection->unread != SIZE_MAX)
        connection->served_us = router->now_us;
    connection->unread = size;
    connection->reports_unchanged = still ? before + 1 : 0;
    if (connection->reports_unchanged >= REPORTS_MAX &&
        connection->state == ROUTER_CONNECTION_OPEN &&
        waiting_input(connection) >= router->config.client_input_max)
        give_up(router, connection);
    else if ((before > 0) == still)
        return false;
    router_connection_touch(router, connection);
    return true;
}

void router_unread_check(const struct router *router)
{
    uint64_t at_us = 0;
    for (const struct router_connection *at = router->watched_first; at != NULL;
         at = at->watched_next) {
        TORC_ASSERT(at->watched && !router_is_closed(at));
        TORC_ASSERT(at->report_at_us >= at_us);
        TORC_ASSERT(at->watched_next != NULL || at == router->watched_last);
        at_us = at->report_at_us;
    }
}
