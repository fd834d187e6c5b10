/*
 * router/command/routers/monitors -- a router with monitors on its ordinary port asks all others for their lines.
 *
 * Lines must not hold up other messages, so a router leaves some out rather than queue them. The messages are
 * numbered, and the monitors are told of each gap.
 */
#include "router/command/local/monitor.h"
#include "router/command/routers/routers_int.h"

enum {
    RENEW_US = 1000 * 1000,
    LEASE_US = 10 * RENEW_US,      /* Only matters if the end of the last monitor is not told. */
    SIZE_PER_SECOND_MAX = 4 << 20, /* For all other routers together. */
};

static_assert(2 * ROUTER_WATCHED_SIZE_MAX <= ROUTER_REMOTE_SIZE_MAX, "a turn's lines fit");

/* ---- The router that runs the commands ---- */

void router_monitors_serve(struct router *router, uint64_t id)
{
    struct router_peer_router *peer = router_peers_find(router, id);
    if (peer == NULL)
        return;
    peer->monitors_until_us = router->now_us + LEASE_US;
    router->is_watched = true;
}

static void lines_send(struct router *router, struct router_peer_router *peer,
                       struct base_bytes words)
{
    router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_LINES,
                                                      .to = peer->id,
                                                      .number = ++peer->lines_sent,
                                                      .words = words});
}

void router_monitors_send(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    struct base_builder words = base_builder_empty(router->allocator);
    router_remote_word_append(&words, base_builder_bytes(&router->watched_lines));
    if (router->now_us - routers->second_us >= 1000 * 1000) {
        routers->second_us = router->now_us;
        routers->lines_size = 0;
    }
    for (size_t i = 0; i < routers->peer_count; i++) {
        struct router_peer_router *peer = &routers->peers[i];
        if (peer->monitors_until_us <= router->now_us)
            continue;
        bool fits = routers->lines_size < SIZE_PER_SECOND_MAX && router_remote_has_room(router);
        if (fits) {
            routers->lines_size += words.size;
            lines_send(router, peer, base_builder_bytes(&words));
        }
        peer->lines_sent += !fits || router->watched_lines.size >= ROUTER_WATCHED_SIZE_MAX;
    }
    base_builder_fini(&words);
    base_builder_clear(&router->watched_lines);
}

/* ---- Both sides ---- */

void router_monitors_take(struct router *router, const struct router_remote *message)
{
    struct router_peer_router *peer = router_peers_find(router, message->router);
    struct base_bytes words = message->words, lines;
    if (peer == NULL)
        return;
    if (message->type == ROUTER_REMOTE_LINES) {
        if (message->number > peer->lines_taken + 1)
            router_monitor_tell_gap(router, peer->name);
        peer->lines_taken = message->number;
        if (router_remote_word_next(&words, &lines))
            router_monitor_send_remote(router, lines);
    } else if (message->value == 0) {
        peer->monitors_until_us = 0;
    } else {
        router_monitors_serve(router, peer->id);
        lines_send(router, peer, base_bytes_text("")); /* It shows a gap behind the last lines. */
    }
}

void router_monitors_look(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    bool wants_lines = false;
    router->is_watched = false;
    for (size_t i = 0; i < routers->peer_count; i++)
        router->is_watched |= routers->peers[i].monitors_until_us > router->now_us;
    for (const struct router_link *at = router->monitors.first; at != NULL; at = at->next)
        wants_lines |= !((const struct router_connection *)at->item)->is_on_cluster_port;
    if (routers->peer_count == 0 || router->draining || router->now_us < routers->renew_at_us ||
        (!wants_lines && routers->renew_at_us == 0))
        return;
    if (!wants_lines && routers->broadcasts.count > 0)
        return; /* It may be a MONITOR, which the other routers serve already. */
    routers->renew_at_us = wants_lines ? router->now_us + RENEW_US : 0;
    router_remote_send(router, (struct router_remote){.type = ROUTER_REMOTE_MONITORS,
                                                      .to = ROUTER_REMOTE_ALL,
                                                      .value = wants_lines});
}
