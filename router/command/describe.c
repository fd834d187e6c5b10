/*
 * router/command/describe -- the line about a client in CLIENT LIST and ACL LOG.
 */
#include "router/command/command_int.h"

void router_client_describe_flags(const struct router_connection *connection,
                                  struct base_builder *text)
{
    size_t start = text->size;
    if (connection->is_monitor)
        base_builder_text(text, "O");
    if (router_subscriber_count(&connection->subscriber) > 0)
        base_builder_text(text, "P");
    if (connection->multi.open)
        base_builder_text(text, "x");
    if (connection->wait == ROUTER_WAIT_PAUSE || connection->blocking >= ROUTER_BLOCKED)
        base_builder_text(text, "b");
    if (connection->tracker.is_on)
        base_builder_text(text, "t");
    if (connection->tracker.is_broken)
        base_builder_text(text, "R");
    if (connection->tracker.is_broadcast)
        base_builder_text(text, "B");
    if (connection->state == ROUTER_CONNECTION_KILLED)
        base_builder_text(text, "A");
    else if (connection->state == ROUTER_CONNECTION_CLOSING)
        base_builder_text(text, "c");
    if (connection->address[0] == '/')
        base_builder_text(text, "U");
    if (connection->no_evict)
        base_builder_text(text, "e");
    if (connection->no_touch)
        base_builder_text(text, "T");
    if (text->size == start)
        base_builder_text(text, "N");
}

void router_client_describe(const struct router *router, const struct router_connection *connection,
                            struct base_builder *text)
{
    size_t replies = connection->writing.size + connection->held_size;
    size_t memory = sizeof(*connection) + connection->input.capacity + connection->backlog.size +
                    connection->output.capacity + connection->writing.capacity +
                    connection->name.capacity + connection->lib_name.capacity +
                    connection->lib_version.capacity + connection->held_size +
                    connection->subscriber.size;
    const char *command = "NULL";
    if (connection->last_command != NULL)
        command = connection->last_command->name;
    base_builder_format(text,
                        "id=%llu addr=%s laddr=%s fd=%u name=", (unsigned long long)connection->id,
                        connection->address, connection->local, (unsigned)connection->slot);
    base_builder_append(text, base_builder_bytes(&connection->name));
    base_builder_format(text, " age=%llu idle=%llu flags=",
                        (unsigned long long)(router->now_us - connection->opened_us) / 1000000,
                        (unsigned long long)(router->now_us - connection->heard_us) / 1000000);
    router_client_describe_flags(connection, text);
    base_builder_format(text, " db=%u sub=%zu psub=%zu ssub=%zu", (unsigned)connection->database,
                        connection->subscriber.topics[ROUTER_CHANNEL].count,
                        connection->subscriber.topics[ROUTER_PATTERN].count,
                        connection->subscriber.topics[ROUTER_SHARD_CHANNEL].count);
    base_builder_format(text,
                        " multi=%d qbuf=%zu qbuf-free=%zu argv-mem=0 "
                        "multi-mem=%zu rbs=%zu rbp=0 obl=%zu oll=%u omem=%zu tot-mem=%zu",
                        connection->multi.open ? (int)connection->multi.count : -1,
                        connection->input.size + connection->backlog.size,
                        connection->input.capacity - connection->input.size,
                        connection->queued.size, connection->output.capacity,
                        connection->output.size, (unsigned)connection->call_count, replies, memory);
    base_builder_format(text, " events=%s%s cmd=%s user=", connection->reading ? "r" : "",
                        connection->is_writing ? "w" : "", command);
    base_builder_append(text, router_user_name(connection));
    base_builder_format(text, " redir=%lld resp=%u lib-name=",
                        (long long)router_tracker_redirect(&connection->tracker),
                        connection->protocol);
    base_builder_append(text, base_builder_bytes(&connection->lib_name));
    base_builder_text(text, " lib-ver=");
    base_builder_append(text, base_builder_bytes(&connection->lib_version));
    base_builder_text(text, connection->takes_redirects ? " capa=r\n" : " capa=\n");
}
