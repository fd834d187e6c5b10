#include "router/command/cluster/redirect.h"

#include <string.h>

#include "lib/base/hash.h"
#include "router/command/share.h"

enum {
    SPREAD_US = 2000 * 1000, /* Routers ask for the roster once per second. */
    /* Among N routers, a client that misses one sends a wrong key once in N commands. */
    RUN_PER_MEMBER = 16,
    /* A client that ignores the slots sends a run of so many of this router's slots with a chance of about 2^-27. */
    RUN_SLOTS_MIN = 24,
    NO_SLOT = ROUTER_SLOT_COUNT, /* A further value of served_slot. */
};

/* ---- Which routers a client knows ---- */

uint64_t router_redirect_spread_us(const struct router *router)
{
    return router->now_us > SPREAD_US ? router->now_us - SPREAD_US : 0;
}

static uint64_t host_of(const char *address)
{
    size_t size = strlen(address);
    while (size > 0 && address[size] != ':')
        size--;
    return base_hash(base_bytes_of(address, size));
}

void router_redirect_open(const struct router *router, struct router_connection *connection)
{
    connection->routing.host = host_of(connection->address);
    connection->routing.known_us = router_redirect_spread_us(router);
}

void router_redirect_note_fetch(const struct router *router, struct router_connection *connection)
{
    router_roster_note_fetch(router->roster, connection->routing.host);
    connection->routing.known_us = router->now_us;
}

/* Until a connection fetches the slots or shows a long run, the router only presumes which members it knows. */
bool router_redirect_has_old_list(const struct router *router,
                                  const struct router_connection *connection)
{
    uint64_t known_us = connection->routing.known_us;
    return known_us < connection->opened_us &&
           router_roster_host_lacks(router->roster, connection->routing.host, known_us);
}

void router_redirect_note_join(struct router *router)
{
    for (struct router_connection *at = router->connections; at != NULL; at = at->next)
        memset(&at->routing.run, 0, sizeof(at->routing.run));
}

/* A long run of this router's keys shows that the client's list is the present one. */
static void run_extend(const struct router *router, struct router_routing *routing, uint32_t slot,
                       size_t member_count)
{
    uint64_t bit = UINT64_C(1) << slot % 64;
    routing->run.slot_count += (routing->run.slots & bit) == 0;
    routing->run.slots |= bit;
    routing->run.length++;
    if (routing->run.slot_count >= RUN_SLOTS_MIN &&
        routing->run.length >= RUN_PER_MEMBER * member_count)
        routing->known_us = router->now_us;
}

/* ---- MOVED ---- */

/* False: the command has no key, or keys of several slots. */
static bool slot_of(const struct router_command *command, const struct router_resp *resp,
                    uint32_t *ret_slot)
{
    struct router_key_words keys = router_command_keys(command, resp->args, resp->arg_count);
    if (keys.count == 0 || (command->flags & ROUTER_FLAG_PUBSUB) != 0)
        return false;
    uint32_t slot = router_slot_of(resp->args[keys.first]);
    for (size_t i = 1; i < keys.count; i++) {
        if (router_slot_of(resp->args[router_key_word(keys, i)]) != slot)
            return false;
    }
    *ret_slot = slot;
    return true;
}

/* Whether the command relies on state of the connection, which the other router would lack. */
static bool is_tied(const struct router_connection *connection)
{
    return connection->watches.size > 0 || connection->receipts.count > 0 ||
           connection->database != 0 || connection->replies_off || connection->replies_skipped > 0;
}

/* A transaction may have keys of several routers, so only its first command decides where it runs. */
static bool has_queued(const struct router_connection *connection)
{
    return connection->multi.open && connection->multi.count > 0;
}

/* Whether all earlier commands have their replies, so that this one may begin a pipeline. */
static bool is_first(const struct router_connection *connection)
{
    return connection->first_call == NULL && connection->waiting_us == 0 &&
           connection->output.size == 0 && connection->backlog.size == 0;
}

static void say_moved(struct router *router, uint32_t slot, const struct router_member *owner)
{
    struct wire_router_address address = wire_router_address_of(owner->address);
    router->scratch.size = 0;
    base_builder_format(&router->scratch, "MOVED %u %.*s:%u", (unsigned)slot,
                        (int)address.host.size, (const char *)address.host.data,
                        (unsigned)address.port);
}

/* Whether the client can repeat the command at another router. After a MOVED, redis-rb repeats a whole pipeline of one
 * slot. So no part of it may have run. */
static bool may_leave(const struct router_connection *connection, uint32_t slot)
{
    return !is_tied(connection) && !has_queued(connection) &&
           connection->routing.served_slot != slot;
}

/* All lists rank the routers of a slot in the same order (slots.c). So a chain of MOVED leads upwards in that order,
 * and ends, even while the lists differ. */
bool router_redirects(struct router *router, struct router_connection *connection,
                      const struct router_command *command)
{
    struct router_routing *routing = &connection->routing;
    uint32_t slot;
    if (is_first(connection))
        routing->served_slot = NO_SLOT;
    if (!slot_of(command, &connection->resp, &slot))
        return false;
    const struct router_layout *layout = router_layout_of(router->layout, router->roster);
    struct router_members members = router_roster_members(router->roster);
    if (members.count == 0)
        return false;
    size_t owner = layout->slots.owners[slot / ROUTER_BLOCK_SLOTS];
    if (owner != layout->self)
        memset(&routing->run, 0, sizeof(routing->run));
    else if (members.count > 1)
        run_extend(router, routing, slot, members.count);
    bool is_moved = owner != layout->self && may_leave(connection, slot) &&
                    router_roster_is_current(router->roster);
    routing->served_slot = (uint16_t)(is_moved ? NO_SLOT : slot);
    if (is_moved)
        say_moved(router, slot, &members.list[owner]);
    return is_moved;
}
