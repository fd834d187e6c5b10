/*
 * router/command/routers/peers -- the list of the other routers.
 *
 * Nodes count the routers that they hear. While this router has not been greeted by as many, it sends HELLO to all, and
 * each answers WELCOME. Both messages have the sender's name and its lasting commands.
 */
#include "router/command/routers/routers_int.h"

enum {
    PEERS_MAX = 4096,
    /* A router that starts has sent its own HELLO long before the slow one is due. */
    HELLO_US = 1000 * 1000,
    URGENT_HELLO_US = 100 * 1000,
    /* Nodes count a crashed router for 3 s, so its replacement must not wait for all answers. */
    ANSWER_HOLD_US = 250 * 1000,
    COUNTED_US = 4000 * 1000, /* The same 3 s, and the time until this router hears of it. */
    GOODBYE_US = 500 * 1000,  /* Nodes may stop counting a router before its GOODBYE arrives. */
    FORGET_US = 10 * 1000 * 1000,
};

struct router_peer_router *router_peers_find(const struct router *router, uint64_t id)
{
    const struct router_routers *routers = router_routers_of(router);
    for (size_t i = 0; i < routers->peer_count; i++) {
        if (routers->peers[i].id == id)
            return &routers->peers[i];
    }
    return NULL;
}

bool router_peers_is_silent(const struct router *router, const struct router_peer_router *peer)
{
    return peer->gone_us != BASE_NEVER && router->now_us - peer->gone_us >= GOODBYE_US;
}

/* ---- Catching up ---- */

static void absence_note(struct router_routers *routers)
{
    routers->absences++;
    routers->hello_us = 0;
    for (size_t i = 0; i < routers->peer_count; i++)
        routers->peers[i].has_greeted = false;
}

void router_peers_catch_up(struct router *router, uint64_t hold_us)
{
    struct router_routers *routers = router_routers_of(router);
    absence_note(routers);
    router->catches_up = true;
    routers->hold_until_us = router->now_us + hold_us;
}

enum router_begun router_routers_wait(struct router *router, struct router_connection *connection)
{
    router_routers_of(router)->has_waiters = true;
    connection->wait = ROUTER_WAIT_ROUTERS;
    return ROUTER_BEGUN_LATER;
}

/* ---- Greetings ---- */

static void greet(struct router *router, struct router_remote message)
{
    struct base_builder words = base_builder_empty(router->allocator);
    router_remote_word_append(&words, base_bytes_text(router->config.name));
    router_lasting_write(router, &words);
    message.words = base_builder_bytes(&words);
    router_remote_send(router, message);
    base_builder_fini(&words);
}

/* NULL: the list is full. */
static struct router_peer_router *peer_add(struct router *router, uint64_t id,
                                           struct base_bytes name)
{
    struct router_routers *routers = router_routers_of(router);
    if (routers->peer_count == PEERS_MAX)
        return NULL;
    routers->peers = base_array_reserve(router->allocator, routers->peers, &routers->peer_capacity,
                                        routers->peer_count + 1, sizeof(*routers->peers));
    struct router_peer_router *peer = &routers->peers[routers->peer_count++];
    *peer = (struct router_peer_router){.id = id, .met_us = router->now_us, .gone_us = BASE_NEVER};
    /* The name goes into errors and lines of MONITOR. */
    for (size_t i = 0; i < name.size && i < sizeof(peer->name) - 1; i++)
        peer->name[i] = (char)(name.data[i] >= ' ' && name.data[i] <= '~' ? name.data[i] : '_');
    return peer;
}

void router_peers_take(struct router *router, const struct router_remote *message)
{
    struct router_routers *routers = router_routers_of(router);
    struct router_peer_router *peer = router_peers_find(router, message->router);
    struct base_bytes words = message->words, name;
    if (message->type == ROUTER_REMOTE_GOODBYE && peer != NULL)
        *peer = routers->peers[--routers->peer_count];
    if (message->type == ROUTER_REMOTE_GOODBYE || !router_remote_word_next(&words, &name) ||
        (peer == NULL && (peer = peer_add(router, message->router, name)) == NULL))
        return;
    /* A greeting that has waited for the end of a stall may be outdated. */
    bool is_hello = message->type == ROUTER_REMOTE_HELLO;
    peer->has_greeted |= is_hello ? !router->catches_up : message->number == routers->absences;
    router_lasting_replay(router, words);
    if (is_hello && routers->renew_at_us != 0)
        routers->renew_at_us = router->now_us; /* The monitors must not miss its first commands. */
    if (is_hello)
        greet(router, (struct router_remote){.type = ROUTER_REMOTE_WELCOME,
                                             .to = message->router,
                                             .number = message->number});
}

/* ---- Looking ---- */

/* Routers that share a port may have the same name. So only one that has started since can be its replacement. */
static bool has_restarted(const struct router_routers *routers,
                          const struct router_peer_router *gone)
{
    for (size_t i = 0; i < routers->peer_count; i++) {
        const struct router_peer_router *peer = &routers->peers[i];
        if (peer->met_us > gone->met_us && peer->met_us + COUNTED_US > gone->gone_us &&
            strcmp(peer->name, gone->name) == 0)
            return true;
    }
    return false;
}

/* Returns whether all routers that the nodes count have greeted. While no node answers, it may be this router that is
 * cut off, so it forgets nobody. */
static bool peers_count(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    const bool are_counted = router_remote_are_counted(router);
    const uint64_t count = are_counted ? router_remote_owners(router, ROUTER_REMOTE_ALL) : 0;
    uint64_t named = 0, greeted = 0;
    for (size_t i = routers->peer_count; i-- > 0;) {
        struct router_peer_router *peer = &routers->peers[i];
        if (are_counted && router_remote_owners(router, peer->id) > 0) {
            peer->gone_us = BASE_NEVER;
            named++;
            greeted += peer->has_greeted;
            continue;
        }
        peer->gone_us = base_earlier(peer->gone_us, router->now_us);
        if (!are_counted && router_peers_is_silent(router, peer))
            peer->gone_us = router->now_us - GOODBYE_US;
        else if (are_counted &&
                 (router->now_us - peer->gone_us >= FORGET_US || has_restarted(routers, peer)))
            *peer = routers->peers[--routers->peer_count];
    }
    routers->has_counted |= are_counted;
    routers->has_strangers = named < count;
    return are_counted && greeted >= count;
}

void router_peers_look(struct router *router)
{
    struct router_routers *routers = router_routers_of(router);
    const uint64_t now_us = router->now_us;
    const bool is_urgent = router->catches_up || routers->has_waiters;
    if (router->draining || !router_routers_are_one(router)) {
        router->catches_up &=
            router_courier_map(router->courier) == NULL && now_us < routers->hold_until_us;
        return;
    }
    if (peers_count(router)) {
        routers->hello_us = now_us;
        routers->hold_until_us = 0;
    } else if (!router_remote_are_counted(router)) {
        absence_note(routers);
    } else if (routers->hello_us == 0 ||
               now_us - routers->hello_us >= (is_urgent ? URGENT_HELLO_US : HELLO_US)) {
        if (routers->hello_us == 0 &&
            (routers->peer_count == 0 || routers->hold_until_us < now_us + ANSWER_HOLD_US))
            routers->hold_until_us = now_us + ANSWER_HOLD_US;
        routers->hello_us = now_us;
        greet(router, (struct router_remote){.type = ROUTER_REMOTE_HELLO,
                                             .to = ROUTER_REMOTE_ALL,
                                             .number = routers->absences});
    }
    router->catches_up = now_us < routers->hold_until_us || router_remote_awaits_count(router);
}
