/*
 * router/command/timing -- records how long commands take, for SLOWLOG, LATENCY and the metrics:
 * from when a command was first read until its reply. A command with its reply at once takes 0,
 * since the router's clock stands still within a turn.
 */
#include "router/command/command_int.h"

#include "router/connection/waits.h"

void router_timing_follow_slowlog(struct router *router)
{
    struct router_slowlog *slowlog = &router->command_state->slowlog;
    slowlog->slower_than_us = router->config.slowlog_slower_than_us;
    if (slowlog->entries_max != router->config.slowlog_entries_max)
        router_slowlog_resize(slowlog, router->config.slowlog_entries_max);
    router_courier_explain(router->courier, router_slowlog_on(slowlog)
                                                ? (uint64_t)slowlog->slower_than_us
                                                : BASE_NEVER);
}

struct router_call *router_command_call(struct router *router, struct router_connection *connection,
                                        const struct router_command *command,
                                        const struct router_call_type *type)
{
    struct router_call *call = router_call_new(router, connection, command, type);
    if (router_slowlog_on(&router->command_state->slowlog))
        router_slowlog_words(connection->resp.args, connection->resp.arg_count, &call->words);
    return call;
}

static void add_to_slowlog(struct router *router, const struct router_connection *connection,
                           uint64_t took_us, const struct base_builder *words,
                           const struct wire_waits *waits, bool is_notable)
{
    struct router_slowlog_command ended = {
        .unix_us = router->unix_us,
        .took_us = took_us,
        .words = base_builder_bytes(words),
        .address = base_bytes_text(connection->address),
        .name = base_builder_bytes(&connection->name),
        .waits = waits,
        .is_notable = is_notable,
    };
    struct router_slowlog *slowlog = &router->command_state->slowlog;
    if (router_slowlog_add(slowlog, &ended))
        router_slowest_add(&router->command_state->slowest, router_slowlog_at(slowlog, 0));
}

static enum router_class class_of(const struct router_command *command)
{
    if ((command->flags & ROUTER_FLAG_WRITE) != 0)
        return ROUTER_CLASS_WRITE;
    if ((command->flags & ROUTER_FLAG_MAY_WRITE) != 0 || command->script != ROUTER_NO_SCRIPT)
        return ROUTER_CLASS_TRANSACTION;
    return (command->flags & ROUTER_FLAG_READONLY) != 0 ? ROUTER_CLASS_READ : ROUTER_CLASS_OTHER;
}

void router_call_ended(struct router *router, struct router_call *call, uint64_t took_us)
{
    monitor_histogram_add(&router->command_state->call_times[class_of(call->command)], took_us);
    router_latency_add(&router->command_state->latency, call->command, took_us);
    struct router_command_counts *counts = router_counts_of(router, call->command);
    counts->took_us += took_us;
    counts->failed += call->has_failed;
    if (call->is_notable || router_slowlog_keeps(&router->command_state->slowlog, took_us))
        add_to_slowlog(router, call->connection, took_us, &call->words,
                       router_call_waits(router, call), call->is_notable);
}

void router_replied_at_once(struct router *router, struct router_connection *connection,
                            const struct router_command *command)
{
    const struct router_slowlog *slowlog = &router->command_state->slowlog;
    struct router_resp *resp = &connection->resp;
    struct base_builder *words = &router->scratch;
    router_latency_add(&router->command_state->latency, command, 0);
    if (!router_slowlog_keeps(slowlog, 0))
        return;
    if (command->hide_passwords != NULL)
        command->hide_passwords(resp->args, resp->arg_count); /* They are not read again. */
    words->size = 0;
    router_slowlog_words(resp->args, resp->arg_count, words);
    add_to_slowlog(router, connection, 0, words, NULL /* waits */, false /* is_notable */);
}
