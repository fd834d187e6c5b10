#include "router/command/cluster/port.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/word.h"
#include "router/command/all_keys/cursor.h"
#include "router/command/all_keys/walk.h"
#include "router/command/handlers.h"
#include "router/resp/reply.h"

enum {
    RETRY_US = 100 * 1000,
    FETCH_NEWS_US = 100 * 1000, /* In this time, the voters learn of a fetch at another router. */
};

void router_cluster_port_init(struct router *router)
{
    const struct router_config *config = &router->config;
    if (config->cluster_address == NULL)
        return;
    struct router_cluster_port *port = base_alloc_zero(router->allocator, sizeof(*port));
    router->roster =
        router_roster_new(router->allocator, config->cluster_address, config->master_address);
    (void)snprintf(port->master_address, sizeof(port->master_address), "%s",
                   config->master_address);
    router_roster_turn(router->roster, router->now_us, router->unix_us);
    router_courier_keep_roster(router->courier, router->roster);
    router->cluster_port = port;
    router->layout = &port->layout;
}

void router_cluster_port_fini(struct router *router)
{
    if (router->cluster_port == NULL)
        return;
    router_roster_free(router->roster);
    router_stopped_fini(&router->cluster_port->stopped, router->allocator);
    base_free(router->allocator, router->cluster_port, sizeof(*router->cluster_port));
}

/* ---- A router that is not ready ---- */

static uint64_t timeout_us(const struct router *router)
{
    return (uint64_t)router->config.courier.request_timeout_ms * 1000;
}

/* A router listens before it has heard any node. An error in that time would look like a broken cluster, and after
 * CLUSTERDOWN some clients repeat a whole pipeline, also the part that other routers have run. So clients wait. */
static bool is_starting(const struct router *router)
{
    return !router->cluster_port->was_listed &&
           router->now_us - router->started_us < timeout_us(router);
}

void router_connection_use_cluster_port(struct router *router, uint32_t slot)
{
    struct router_connection *connection = router_connection_at(router, slot);
    TORC_ASSERT(router->cluster_port != NULL);
    connection->is_on_cluster_port = true;
    router_redirect_open(router, connection);
    if (!router->cluster_port->is_closed)
        return;
    router_reply_error(
        &connection->output,
        "CLUSTERDOWN this router is not ready: it reaches no shard. Use another one");
    connection->state = ROUTER_CONNECTION_CLOSING;
    router_connection_touch(router, connection);
}

/* Clients turn to other routers only when their connections break. */
void router_set_ready(struct router *router, bool is_ready)
{
    struct router_cluster_port *port = router->cluster_port;
    if (port == NULL || router->is_leaving || port->is_closed == !is_ready || is_starting(router))
        return;
    port->is_closed = !is_ready;
    router_roster_set_ready(router->roster, is_ready);
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (!is_ready && at->is_on_cluster_port && at->state < ROUTER_CONNECTION_KILLED) {
            at->state = ROUTER_CONNECTION_KILLED;
            router_connection_touch(router, at);
        }
    }
}

/* ---- Commands that wait for the roster ---- */

static uint64_t waiting_since_us(const struct router *router,
                                 const struct router_connection *connection)
{
    return connection->waiting_us != 0 ? connection->waiting_us : router->now_us;
}

/* Waits for lists that are asked for at `wanted_us` or later. False: the command has waited for request_timeout_ms. */
static bool wait_for_roster(struct router *router, struct router_connection *connection,
                            uint64_t wanted_us)
{
    struct router_cluster_port *port = router->cluster_port;
    uint64_t since_us = waiting_since_us(router, connection);
    if (router->now_us - since_us >= timeout_us(router))
        return false;
    if (!port->has_waiters)
        port->retry_at_us = router->now_us + RETRY_US;
    port->has_waiters = true;
    connection->wait = ROUTER_WAIT_ROSTER;
    router_roster_want(router->roster, wanted_us);
    return true;
}

void router_cluster_port_take_news(struct router *router)
{
    struct router_cluster_port *port = router->cluster_port;
    const struct router_layout *layout = router_layout_of(&port->layout, router->roster);
    size_t count = router_roster_members(router->roster).count;
    port->has_news = true;
    port->was_listed |= layout->self < count;
    router_stopped_follow(&port->stopped, router->allocator, router->roster, router->now_us);
    if (layout->joined_us > port->noted_join_us)
        router_redirect_note_join(router);
    port->noted_join_us = layout->joined_us;
}

void router_cluster_port_resume(struct router *router)
{
    struct router_cluster_port *port = router->cluster_port;
    if (!router->draining) /* It waits until all output is written. */
        router_sentinel_follow(router);
    bool is_due = port->has_waiters && (port->has_news || router->now_us >= port->retry_at_us);
    port->has_news = false;
    if (!is_due)
        return;
    port->has_waiters = false;
    router_connections_resume(router, ROUTER_WAIT_ROSTER);
}

uint64_t router_cluster_port_send(struct router *router)
{
    const struct router_cluster_port *port = router->cluster_port;
    return base_earlier(router_courier_ask_roster(router->courier),
                        port->has_waiters ? port->retry_at_us : BASE_NEVER);
}

/* ---- Commands that clients send to all masters ---- */

static enum router_begun reply_no_keys(struct router *router, struct router_connection *connection,
                                       const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct router_walk *walk = /* Only checks the words. */
        router_walk_new(router, command, resp->args, resp->arg_count, connection->database);
    if (walk == NULL)
        return router_fail(router, connection);
    router_walk_call.work_free(router, walk);
    struct base_builder *out = router_reply_begin(router, connection);
    if (command->walk == &router_scan) {
        router_reply_array(out, 2);
        router_reply_bulk_text(out, "0");
    }
    if (command->walk == &router_dbsize)
        router_reply_integer(out, 0);
    else
        router_reply_array(out, 0);
    return ROUTER_BEGUN_REPLIED;
}

/* CLUSTERDOWN makes several clients fetch the slots and repeat the command. */
static enum router_begun fail_for_old_list(struct router *router,
                                           struct router_connection *connection)
{
    return router_fail_text(
        router, connection,
        "CLUSTERDOWN a router has joined, and the client may not know it. Fetch "
        "the slots again, and repeat the command on all masters");
}

/* A reply with a share of the keys is right only if other routers give the rest. The client may know of a router's
 * death before this router does. So the command waits for lists that the voters have made after it arrived. */
static enum router_begun begin_share(struct router *router, struct router_connection *connection,
                                     const struct router_command *command,
                                     const struct router_share *share)
{
    struct router_roster *roster = router->roster;
    if (share->block_count == ROUTER_BLOCK_COUNT)
        return router_walk_begin(router, connection, command);
    uint64_t host = connection->routing.host;
    bool is_old = router_redirect_has_old_list(router, connection) &&
                  (command->walk == &router_scan || !router_roster_host_is_warned(roster, host));
    uint64_t wanted_us = waiting_since_us(router, connection) + (is_old ? FETCH_NEWS_US : 0);
    bool is_settled = router_roster_is_current(roster) && router_roster_is_settled(roster);
    bool is_confirmed = is_settled && router_roster_is_confirmed(roster, wanted_us);
    if (is_confirmed && !is_old)
        return share->block_count == 0
                   ? reply_no_keys(router, connection, command)
                   : router_walk_begin_share(router, connection, command, share);
    /* A router that has just started or joined settles within seconds. SCAN has a right answer meanwhile. */
    bool will_settle =
        command->walk != &router_scan && (router_roster_is_current(roster) || is_starting(router));
    if ((is_settled || will_settle) && !is_confirmed &&
        wait_for_roster(router, connection, wanted_us))
        return ROUTER_BEGUN_LATER;
    if (command->walk == &router_scan)
        return router_walk_begin(router, connection, command);
    if (is_old) {
        router_roster_note_warning(roster, host);
        return fail_for_old_list(router, connection);
    }
    return router_fail_text(router, connection,
                            "TRYAGAIN this router cannot tell which router lists the keys: the "
                            "nodes of shard 0 do not answer, or do not list it yet. Repeat the "
                            "command on all masters, or use the ordinary port");
}

/* SCAN may give a key twice. So in any doubt it lists more keys, and does not fail. */
static enum router_begun begin_scan(struct router *router, struct router_connection *connection,
                                    const struct router_command *command)
{
    const struct router_share share =
        router_layout_share_at(router_layout_of(router->layout, router->roster),
                               router_roster_members(router->roster), connection->routing.known_us);
    uint64_t token;
    if (router_cursor_read(connection->resp.args[1], &token) && token == 0)
        return begin_share(router, connection, command, &share);
    return router_walk_begin_share(router, connection, command, &share);
}

/* KEYS and DBSIZE must be exact, so they fail in doubt. The router may not see the client's next fetch,
 * so it warns a connection only until all routers list the new one. */
static enum router_begun begin_exact(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    const struct router_layout *layout = router_layout_of(router->layout, router->roster);
    struct router_routing *routing = &connection->routing;
    if (layout->joined_us <= routing->known_us || layout->joined_us <= routing->warned_us)
        return begin_share(router, connection, command, &layout->share);
    routing->warned_us = router_redirect_spread_us(router);
    return fail_for_old_list(router, connection);
}

/* CLUSTER and SENTINEL describe the live routers, and clients expect the router that they ask among those. */
static bool lacks_members(const struct router *router, const struct router_command *command,
                          const struct router_resp *resp)
{
    if (command->on_cluster_port != router_cluster_command)
        return false;
    return is_starting(router) || (router_roster_members(router->roster).count == 0 &&
                                   base_word_is(resp->args[0], "cluster") &&
                                   router_cluster_needs_members(resp->args, resp->arg_count));
}

bool router_cluster_port_intercepts(struct router *router, struct router_connection *connection,
                                    const struct router_command *command,
                                    enum router_begun *ret_begun)
{
    if (command->on_cluster_port != NULL) {
        bool waits = lacks_members(router, command, &connection->resp) &&
                     wait_for_roster(router, connection, waiting_since_us(router, connection));
        *ret_begun = waits ? ROUTER_BEGUN_LATER : router_local_begin(router, connection, command);
        return true;
    }
    if (command->walk == &router_scan)
        *ret_begun = begin_scan(router, connection, command);
    else if (command->walk == &router_keys || command->walk == &router_dbsize)
        *ret_begun = begin_exact(router, connection, command);
    else
        return false;
    return true;
}
