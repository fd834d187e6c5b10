/*
 * router/connection/input -- runs the commands in the bytes of a client, and keeps the commands
 * that cannot run yet.
 */
#include "lib/base/word.h"
#include "router/connection/connection.h"

#include <string.h>

#include "lib/base/assert.h"
#include "router/connection/account.h"
#include "router/connection/call.h"
#include "router/connection/throttle.h"
#include "router/resp/reply.h"

enum {
    /* Bytes of a command that must have arrived before memory for the rest is allocated. */
    ROOM_FROM = 16 * 1024,
    /* Bytes of one client's commands and expected replies that may be under way. A leader queues no more
     * writes than that. Further bytes would only wait in the router, in memory that is new to the process
     * and has left the processor's caches when it is used. */
    UNDER_WAY_SIZE_MAX = 4 << 20,
    /* So many calls may pass that size: large values should keep several shards busy, and nothing is known
     * of a new client's replies. */
    CALLS_MIN = 16,
};

/* Whether the calls under way will probably have so large replies that the next command should
 * wait. The estimate is the mean size of the last replies. So a client that asks for many large
 * values gets one after the other in time, instead of all at once and too late. */
static bool expects_large_replies(const struct router *router,
                                  const struct router_connection *connection)
{
    size_t size_max = router->config.replies_size_max != 0 ? router->config.replies_size_max
                                                           : ROUTER_REPLIES_SIZE_MAX;
    return connection->call_count > 0 &&
           (connection->call_count + 1) * connection->reply_size_mean > size_max;
}

/* The answers to the client's own calls end this wait. So it waits neither for other clients, nor until it
 * reads its replies. */
static bool has_enough_under_way(const struct router_connection *connection)
{
    return connection->call_count >= CALLS_MIN &&
           connection->commands_size + connection->call_count * connection->reply_size_mean >=
               UNDER_WAY_SIZE_MAX;
}

bool router_input_may_run(const struct router *router, const struct router_connection *connection)
{
    return connection->state == ROUTER_CONNECTION_OPEN && connection->wait == ROUTER_WAIT_NOTHING &&
           !router_runs_alone(connection) &&
           (!router->draining ||
            (connection->finishes && router->now_us < router->finish_until_us)) &&
           !(connection->is_gone && connection->resumes) &&
           connection->call_count < router->config.client_inflight_max &&
           !expects_large_replies(router, connection) && !has_enough_under_way(connection) &&
           (router_unread_size(connection) <= router->config.client_output_pause ||
            router_unread_has_room(router, connection));
}

/* A web page can make a browser send a POST to this port, with commands in the body. So a client
 * that speaks HTTP is closed, as in Redis. */
static bool speaks_http(const struct router_resp *resp)
{
    return base_word_is(resp->args[0], "post") || base_word_is(resp->args[0], "host:");
}

static void protocol_error(struct router *router, struct router_connection *connection)
{
    router->scratch.size = 0;
    base_builder_format(&router->scratch, "ERR %s", connection->resp.error);
    router_reply_error_bytes(router_reply_begin(router, connection),
                             base_builder_bytes(&router->scratch));
    router_error_count(router, base_builder_bytes(&router->scratch));
    connection->state = ROUTER_CONNECTION_CLOSING;
}

/* Counts a command that has just begun, if it has made a call that is still under way. */
static void command_count(struct router_connection *connection, size_t size)
{
    struct router_call *call = connection->last_call;
    if (call == NULL || call->finished || call->command_size != 0)
        return;
    call->command_size = size;
    connection->commands_size += size;
}

static bool command_run(struct router *router, struct router_connection *connection)
{
    return (router->throttle.turn_commands_max == 0 ||
            router_throttle_ask_loop(router, connection)) &&
           router->dispatcher->run(router, connection);
}

static void wait_end(const struct router *router, struct router_connection *connection)
{
    if (connection->first_call == NULL)
        router_departure_note_progress(router, connection);
    connection->waiting_us = connection->throttled.since_us = 0;
    connection->throttled.cause = 0;
    router_booking_end(&connection->throttled.booking);
}

/* Runs commands from the beginning of `input` until one has to wait. Returns how many bytes they
 * had. */
static size_t commands_run(struct router *router, struct router_connection *connection,
                           struct base_bytes input)
{
    size_t at = 0;
    while (router_input_may_run(router, connection)) {
        size_t used;
        struct base_bytes rest = base_bytes_of(input.data + at, input.size - at);
        enum router_resp_status status = router_resp_read(&connection->resp, rest, &used);
        if (status == ROUTER_RESP_MORE)
            break;
        if (status == ROUTER_RESP_ERROR && connection->may_block_count > 0) {
            router_resp_restart(
                &connection->resp); /* A connection that closes reads nothing again. */
            connection->wait = ROUTER_WAIT_REPLIES;
            break;
        }
        if (status == ROUTER_RESP_ERROR) {
            protocol_error(router, connection);
            break;
        }
        if (connection->resp.arg_count > 0 && speaks_http(&connection->resp)) {
            router->stats.connections_http++;
            connection->state = ROUTER_CONNECTION_KILLED;
            break;
        }
        router->throttle.command_size = used;
        router->throttle.input_size = rest.size;
        /* The user has asked for this wait, so it does not count as the command's latency. */
        if (connection->account != NULL && connection->waiting_us == 0 &&
            !router_throttle_ask_account(router, connection))
            break;
        if (connection->resp.arg_count > 0 && !command_run(router, connection)) {
            if (connection->wait == ROUTER_WAIT_PAUSE)
                router_list_append(&router->paused, &connection->in_paused, connection);
            if (connection->waiting_us == 0)
                connection->waiting_us = router->now_us;
            break;
        }
        if (connection->waiting_us != 0)
            wait_end(router, connection);
        if (connection->account != NULL)
            router_account_count_command(router, connection->account, used);
        command_count(connection, used);
        if (connection->may_block_count > 0 && connection->resp.arg_count > 0)
            memcpy(base_builder_resize(&connection->last_call->state, used), rest.data, used);
        at += used;
    }
    return at;
}

static void input_run(struct router *router, struct router_connection *connection)
{
    size_t used = commands_run(router, connection, base_builder_bytes(&connection->input));
    base_builder_consume(&connection->input, used);
}

void router_input_take_back(struct router *router, struct router_call *first)
{
    struct router_connection *connection = first->connection;
    struct base_builder input = base_builder_empty(router->allocator);
    for (struct router_call *call = first; call != NULL; call = call->next) {
        base_builder_append(&input, base_builder_bytes(&call->state));
        router->stats.commands -= call->state.size > 0; /* Else it was taken back before. */
        call->state.size = 0;
    }
    /* The end of the connection's first call frees the ended ones behind it, so that call comes last. */
    for (struct router_call *call = first->next; call != NULL; call = call->next)
        router_call_discard(router, call);
    router_call_discard(router, first);
    if (!router_is_closed(connection)) {
        base_builder_append(&input, base_builder_bytes(&connection->input));
        base_builder_fini(&connection->input);
        connection->input = input;
        router_resp_restart(&connection->resp);
    } else {
        base_builder_fini(&input);
    }
}

void router_input_resume_later(struct router *router, struct router_connection *connection)
{
    if (connection->resumes)
        return;
    connection->resumes = true;
    connection->resumes_next = router->resumes_first;
    router->resumes_first = connection;
}

/* Runs one piece of the backlog in each turn, so that commands of other clients run in between. */
static void backlog_run(struct router *router, struct router_connection *connection)
{
    if (connection->state != ROUTER_CONNECTION_OPEN)
        router_backlog_clear(&connection->backlog);
    if (connection->backlog.size == 0 || connection->resumes ||
        !router_input_may_run(router, connection))
        return;
    router_backlog_take(&connection->backlog, &connection->input);
    input_run(router, connection);
    router_input_resume_later(router, connection);
}

void router_input_run(struct router *router, struct router_connection *connection)
{
    if (connection->input.size > 0)
        input_run(router, connection);
    if (connection->backlog.size > 0)
        backlog_run(router, connection);
    if (connection->finishes && connection->backlog.size == 0)
        connection->finishes =
            connection->input.size > 0 && !router_input_may_run(router, connection);
    /* All complete commands were run. The rest is half a command that the client will not
     * complete. */
    if (connection->input_ended && connection->backlog.size == 0 &&
        connection->may_block_count == 0 && router_input_may_run(router, connection))
        connection->state = ROUTER_CONNECTION_CLOSING;
}

void router_input_resume(struct router *router)
{
    while (router->resumes_first != NULL) {
        struct router_connection *connection = router->resumes_first;
        router->resumes_first = connection->resumes_next;
        connection->resumes = false;
        router_connection_touch(router, connection);
    }
}

/* ---- Bytes from the driver ---- */

size_t router_connection_read_max(const struct router *router, uint32_t slot)
{
    enum { FEW_CONNECTIONS = 16 };
    if (router->throttle.count == 0)
        return SIZE_MAX;
    const struct router_connection *connection = router_connection_at(router, slot);
    if (connection->wait == ROUTER_WAIT_THROTTLE && !router_unread_reads_on(router, connection))
        return router_input_has_room(connection) ? ROUTER_THROTTLED_INPUT_SIZE : 0;
    return router->throttle.count > FEW_CONNECTIONS && router_input_has_room(connection)
               ? ROUTER_THROTTLED_INPUT_SIZE
               : SIZE_MAX;
}

struct router_room router_connection_room(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    struct base_builder *input = &connection->input;
    size_t wanted = router_resp_wanted(&connection->resp);
    if (connection->state != ROUTER_CONNECTION_OPEN || connection->backlog.size > 0 ||
        input->size < ROOM_FROM || wanted <= input->size)
        return (struct router_room){NULL, 0};
    base_builder_reserve(input, wanted);
    return (struct router_room){input->data + input->size, wanted - input->size};
}

void router_connection_bytes(struct router *router, uint32_t slot, struct base_bytes bytes)
{
    struct router_connection *connection = router_connection_at(router, slot);
    struct base_builder *input = &connection->input;
    router->stats.bytes_in += bytes.size;
    connection->heard_us = router->now_us;
    router_connection_touch(router, connection);
    if (connection->state != ROUTER_CONNECTION_OPEN)
        return;
    if (input->size == 0 && connection->backlog.size == 0) {
        size_t used = commands_run(router, connection, bytes);
        base_builder_append(input, base_bytes_of(bytes.data + used, bytes.size - used));
    } else if (bytes.data == input->data + input->size) {
        /* The driver has read them to router_connection_room, so they are in their place. */
        TORC_ASSERT(bytes.size <= input->capacity - input->size);
        input->size += bytes.size;
    } else if (connection->backlog.size > 0 || (input->size >= ROUTER_BACKLOG_PIECE_SIZE &&
                                                !router_input_may_run(router, connection))) {
        router_backlog_append(&connection->backlog, bytes);
    } else {
        /* router_connections_settle runs them at the end of the turn. */
        base_builder_append(input, bytes);
    }
}
