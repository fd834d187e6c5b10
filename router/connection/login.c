/*
 * router/connection/login -- which user a connection has, and the limits of one that has not logged in.
 */
#include "router/connection/connection.h"

#include "router/connection/account.h"

enum {
    ARGUMENT_SIZE_MAX = 64 << 20, /* Values have a lower limit, and their error names it. */
    COMMAND_SIZE_MAX = 128 << 20,
    STRANGER_ARGS_MAX = 10,
    STRANGER_ARGUMENT_SIZE_MAX = 16 << 10,
    STRANGER_US = 10 * 1000 * 1000,
    LOOK_PAUSE_US = 20 * 1000, /* A look at the deadlines takes time for each connection. */
};

struct base_bytes router_user_name(const struct router_connection *connection)
{
    return connection->user != NULL ? base_builder_bytes(&connection->user->name)
                                    : base_bytes_text(ACL_DEFAULT_NAME);
}

struct router_resp_limits router_login_limits(enum router_login login)
{
    bool is_stranger = login == ROUTER_LOGIN_MISSING;
    return (struct router_resp_limits){
        .args_max = is_stranger ? STRANGER_ARGS_MAX : ROUTER_RESP_ARGS_MAX,
        .bulk_size_max = is_stranger ? STRANGER_ARGUMENT_SIZE_MAX : ARGUMENT_SIZE_MAX,
        .command_size_max = COMMAND_SIZE_MAX,
    };
}

static void look_by(struct router *router, uint64_t at_us)
{
    if (at_us < router->logins_at_us)
        router->logins_at_us = at_us;
}

void router_login_set(struct router *router, struct router_connection *connection,
                      enum router_login login, struct acl_user *user)
{
    if (login == ROUTER_LOGIN_MISSING && connection->login != ROUTER_LOGIN_MISSING) {
        connection->login_by_us = router->now_us + STRANGER_US;
        look_by(router, connection->login_by_us);
    }
    if (connection->account != NULL &&
        (login != ROUTER_LOGIN_DONE || user == NULL || user != connection->account->user))
        router_connection_set_account(router, connection, NULL);
    acl_user_hold(user);
    acl_user_release(connection->user);
    connection->user = user;
    connection->login = login;
    connection->resp.limits = router_login_limits(login);
    connection->resp.is_unauthenticated = login == ROUTER_LOGIN_MISSING;
}

void router_login_reset(struct router *router, struct router_connection *connection)
{
    connection->login_us = router->now_us;
    router_login_set(router, connection, router->first_login, router->default_user);
}

void router_login_wait(struct router *router, struct router_connection *connection,
                       uint64_t until_us)
{
    connection->wait = ROUTER_WAIT_LOGIN;
    connection->waits_until_us = until_us;
    look_by(router, until_us);
}

void router_logins_look(struct router *router)
{
    if (router->now_us < router->logins_at_us)
        return;
    router->logins_at_us = BASE_NEVER;
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        bool is_stranger =
            at->login == ROUTER_LOGIN_MISSING && at->state < ROUTER_CONNECTION_KILLED;
        if (is_stranger && router->now_us >= at->login_by_us) {
            at->state = ROUTER_CONNECTION_KILLED;
            router->stats.connections_without_login++;
            router_connection_touch(router, at);
        } else if (is_stranger) {
            look_by(router, at->login_by_us);
        }
        if (at->wait == ROUTER_WAIT_LOGIN && router->now_us >= at->waits_until_us) {
            at->wait = ROUTER_WAIT_NOTHING;
            router_connection_touch(router, at);
        } else if (at->wait == ROUTER_WAIT_LOGIN) {
            look_by(router, at->waits_until_us);
        }
    }
    if (router->logins_at_us < router->now_us + LOOK_PAUSE_US)
        router->logins_at_us = router->now_us + LOOK_PAUSE_US;
}

BASE_COUNTER(router_stats, connections_without_login, NULL, TOTAL, "connections",
             "Closed because the client did not log in within 10 s, or left 64 KiB unread before.");
