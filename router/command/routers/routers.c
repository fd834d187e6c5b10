#include "router/command/routers/routers.h"

#include "router/command/routers/routers_int.h"

enum {
    LOOK_US = 100 * 1000,
    PAUSING_LOOK_US = 5 * 1000, /* While CLIENT PAUSE waits for writes. */
    /* A router has a turn at least twice per second, and nodes stop counting it after 3 s of silence. */
    STALL_US = 2000 * 1000,
    /* Commands wait at most so long for the first map, or for the other routers after a stall. */
    START_HOLD_US = 500 * 1000,
    STALL_HOLD_US = 1000 * 1000,
};

void router_routers_init(struct router *router)
{
    if (router->config.name == NULL)
        return;
    struct router_routers *routers = base_alloc_zero(router->allocator, sizeof(*routers));
    router->command_state->routers = routers;
    router->watched_lines = routers->held_parts = base_builder_empty(router->allocator);
    for (size_t i = 0; i < ROUTER_KILLS_KEPT; i++)
        routers->lasting.kills[i].words = base_builder_empty(router->allocator);
    routers->turn_us = router->now_us;
    routers->paused_us = BASE_NEVER;
    router_peers_catch_up(router, START_HOLD_US);
}

void router_routers_fini(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers == NULL)
        return;
    for (size_t i = 0; i < ROUTER_KILLS_KEPT; i++)
        base_builder_fini(&routers->lasting.kills[i].words);
    base_builder_fini(&routers->held_parts);
    base_builder_fini(&router->watched_lines);
    base_array_free(router->allocator, routers->peers, &routers->peer_capacity,
                    sizeof(*routers->peers));
    base_free(router->allocator, routers, sizeof(*routers));
}

void router_routers_begin_turn(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers == NULL)
        return;
    if (router->now_us - routers->turn_us >= STALL_US && routers->peer_count > 0)
        router_peers_catch_up(router, STALL_HOLD_US);
    routers->turn_us = router->now_us;
}

/* The sender may have the new level a moment before this router has, so the level does not count here. */
void router_routers_take(struct router *router, const struct router_remote *message)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers == NULL || (message->to != ROUTER_REMOTE_ALL && message->to != router->first_id))
        return;
    if (message->type >= ROUTER_REMOTE_MONITORS) {
        router_monitors_take(router, message);
        return;
    }
    (message->type >= ROUTER_REMOTE_BROADCAST ? router_broadcasts_take
                                              : router_peers_take)(router, message);
    routers->look_at_us = 0;
}

void router_routers_resume(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers == NULL ||
        (router->now_us < routers->look_at_us && !router->catches_up && routers->has_counted))
        return;
    router_peers_look(router);
    router_broadcasts_look(router);
    router_monitors_look(router);
    routers->look_at_us =
        router->now_us + (routers->paused_us != BASE_NEVER ? PAUSING_LOOK_US : LOOK_US);
    if (routers->has_waiters && !router->catches_up) {
        routers->has_waiters = false;
        router_connections_resume(router, ROUTER_WAIT_ROUTERS);
    }
}

/* An idle router needs no turn for its looks: it has enough turns anyway. */
uint64_t router_routers_send(struct router *router)
{
    const struct router_routers *routers = router_routers_of(router);
    if (routers == NULL)
        return BASE_NEVER;
    if (router->watched_lines.size > 0)
        router_monitors_send(router);
    bool waits = router->catches_up || routers->has_waiters || routers->broadcasts.count > 0 ||
                 routers->paused_us != BASE_NEVER;
    if (!waits)
        return BASE_NEVER;
    return routers->look_at_us > router->now_us ? routers->look_at_us : router->now_us;
}

void router_routers_leave(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers == NULL)
        return;
    routers->look_at_us = 0;
    if (routers->peer_count > 0 && router_remote_are_counted(router))
        router_remote_send(
            router, (struct router_remote){.type = ROUTER_REMOTE_GOODBYE, .to = ROUTER_REMOTE_ALL});
}
