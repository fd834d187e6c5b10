/*
 * router/command/local/session -- commands that set up, test and end a connection.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/resp/reply.h"

/* A subscriber in RESP2 expects every reply in the form of a message. */
static void reply_pong_message(struct router_local *local)
{
    router_reply_array(local->out, 2);
    router_reply_bulk_text(local->out, "pong");
    router_reply_bulk(local->out, local->arg_count == 2 ? local->args[1] : base_bytes_text(""));
}

void router_local_ping(struct router_local *local)
{
    if (local->arg_count > 2)
        router_local_fail_arity(local);
    else if (router_pubsub_is_restricted(local->connection))
        reply_pong_message(local);
    else if (local->arg_count == 2)
        router_reply_bulk(local->out, local->args[1]);
    else
        router_reply_simple(local->out, "PONG");
}

void router_local_echo(struct router_local *local)
{
    router_reply_bulk(local->out, local->args[1]);
}

void router_local_quit(struct router_local *local)
{
    router_local_ok(local);
    local->connection->state = ROUTER_CONNECTION_CLOSING;
}

/* Switches replies on first, so that it has a reply even after CLIENT REPLY OFF. */
void router_local_reset(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    connection->replies_off = false;
    connection->database = 0;
    router_multi_discard(connection);
    router_login_reset(local->router, connection);
    connection->protocol = ROUTER_PROTOCOL_2;
    base_builder_clear(&connection->name);
    if (router_subscriber_count(&connection->subscriber) > 0) {
        router_subscriptions_end(&local->router->subscriptions, &connection->subscriber);
        router_push_hold(local->router, connection);
    }
    router_tracker_end(local->router, connection);
    router_monitor_end(local->router, connection);
    connection->staleness_ms = 0;
    connection->order = ROUTER_ORDER_AUTO;
    connection->no_touch = false;
    router_local_begin_reply(local);
    router_reply_simple(local->out, "RESET");
}

void router_local_select(struct router_local *local)
{
    const char *error =
        router_database_read(local->router, local->args[1], &local->connection->database);
    if (error != NULL)
        router_local_fail(local, error);
    else
        router_local_ok(local);
}

/* ---- HELLO ---- */

const char *router_local_mode(const struct router_connection *connection)
{
    if (!connection->is_on_cluster_port)
        return "standalone";
    return connection->asks_sentinel ? "sentinel" : "cluster";
}

static void reply_hello(struct router_local *local)
{
    struct base_builder *out = local->out;
    unsigned protocol = local->connection->protocol;
    router_reply_map(out, protocol, 7);
    router_reply_bulk_text(out, "server");
    router_reply_bulk_text(out, "redis");
    router_reply_bulk_text(out, "version");
    router_reply_bulk_text(out, router_redis_version(local->router));
    router_reply_bulk_text(out, "proto");
    router_reply_integer(out, (int64_t)protocol);
    router_reply_bulk_text(out, "id");
    router_reply_integer(out, (int64_t)local->connection->id);
    router_reply_bulk_text(out, "mode");
    router_reply_bulk_text(out, router_local_mode(local->connection));
    router_reply_bulk_text(out, "role");
    router_reply_bulk_text(out, "master");
    router_reply_bulk_text(out, "modules");
    router_reply_array(out, 0);
}

/* Each option takes effect when it is read, as in Redis. False: the error was replied. */
static bool hello_options(struct router_local *local)
{
    for (size_t i = 2; i < local->arg_count; i++) {
        size_t left = local->arg_count - i - 1;
        if (base_word_is(local->args[i], "AUTH") && left >= 2) {
            if (!router_login(local, local->args[i + 1], local->args[i + 2]))
                return false;
            i += 2;
        } else if (base_word_is(local->args[i], "SETNAME") && left >= 1) {
            if (!router_client_set_name(local, local->args[++i]))
                return false;
        } else {
            router_local_fail_word(local, "ERR Syntax error in HELLO option '", local->args[i],
                                   "'");
            return false;
        }
    }
    return true;
}

void router_local_hello(struct router_local *local)
{
    struct router_connection *connection = local->connection;
    int64_t version = (int64_t)connection->protocol;
    if (local->arg_count > 1 && !base_number_read(local->args[1], &version)) {
        router_local_fail(local, "ERR Protocol version is not an integer or out of range");
    } else if (version != ROUTER_PROTOCOL_2 && version != ROUTER_PROTOCOL_3) {
        router_local_fail(local, "NOPROTO unsupported protocol version");
    } else if (!hello_options(local)) {
        return;
    } else if (connection->login == ROUTER_LOGIN_MISSING) {
        router_local_fail(local, "NOAUTH HELLO must be called with the client already "
                                 "authenticated, otherwise the HELLO AUTH <user> <pass> option can "
                                 "be used to authenticate the client and select the RESP protocol "
                                 "version at the same time");
    } else {
        connection->protocol = (unsigned)version;
        reply_hello(local);
    }
}
