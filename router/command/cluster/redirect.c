#include "router/command/cluster/redirect.h"

#include <string.h>

#include "lib/base/hash.h"
#include "lib/base/word.h"
#include "router/command/share.h"

enum {
    SPREAD_US = 2000 * 1000,  /* Routers ask for the roster once per second. */
    FETCHED_US = 3000 * 1000, /* A host's fetch speaks for its other connections for so long. */
    /* Different slots of this router in a row. A plain client reaches the last with a chance of about 2^-27. */
    MAYBE_SLOTS = 2,
    LIKELY_SLOTS = 6,
    LIKELY_SLOTS_OF_TWO = 10, /* Among two routers, every second key is an own one by chance. */
    PROVEN_SLOTS = 24,
    /* Among N routers, a client that misses one sends a wrong key once in N commands. */
    RUN_PER_MEMBER = 16,
    /* While the roster stays the same, only so many commands of a connection pay for the computing of slots. */
    LOOKS_MAX = 1000,
    /* Several clients hand a MOVED within a pipeline or a transaction to the application. So they get this time to
     * learn of a new router through a single command. */
    GRACE_US = 2000 * 1000,
    /* phpredis connects again to a router that it has given up only after MOVED has lasted for its two timeouts. */
    MOVED_AGAIN_US = 11 * 1000 * 1000,
    /* Further values of served_slot. */
    NO_SLOT = ROUTER_SLOT_COUNT,
    ANY_SLOT, /* The router has not looked. */
};

uint64_t router_redirect_spread_us(const struct router *router)
{
    return router->now_us > SPREAD_US ? router->now_us - SPREAD_US : 0;
}

/* ---- Which connections belong to cluster clients ---- */

uint64_t router_redirect_host(const struct router_connection *connection)
{
    size_t size = strlen(connection->address);
    while (size > 0 && connection->address[size] != ':')
        size--;
    return base_hash(base_bytes_of(connection->address, size));
}

static enum router_routes kind_by_host(const struct router *router,
                                       const struct router_fetches *fetches,
                                       const struct router_connection *connection)
{
    uint64_t hash = router_redirect_host(connection);
    size_t place = hash % ROUTER_FETCHES_MAX;
    if (fetches->hosts[place].hash != hash ||
        router->now_us >= fetches->hosts[place].maybe_until_us)
        return ROUTER_ROUTES_UNKNOWN;
    return router->now_us < fetches->hosts[place].likely_until_us ? ROUTER_ROUTES_LIKELY
                                                                  : ROUTER_ROUTES_MAYBE;
}

void router_redirect_open(const struct router *router, const struct router_fetches *fetches,
                          struct router_connection *connection)
{
    connection->has_keys_examined = true;
    connection->routing.known_us = router_redirect_spread_us(router);
    connection->routing.kind = kind_by_host(router, fetches, connection);
}

void router_redirect_note_fetch(const struct router *router, struct router_fetches *fetches,
                                struct router_connection *connection, struct base_bytes subcommand)
{
    uint64_t hash = router_redirect_host(connection);
    size_t place = hash % ROUTER_FETCHES_MAX;
    struct router_routing *routing = &connection->routing;
    if (fetches->hosts[place].hash != hash)
        fetches->hosts[place].likely_until_us = 0;
    fetches->hosts[place].hash = hash;
    fetches->hosts[place].maybe_until_us = router->now_us + FETCHED_US;
    router_roster_note_fetch(router->roster, hash);
    /* redis-rb 4 learns nothing from a closed connection, so its next connections need MOVED. It fetches with these
     * two commands, in lower case, on a new connection. */
    if (routing->has_sent_slots && base_bytes_equal(subcommand, base_bytes_text("nodes")) &&
        router->now_us - connection->opened_us < FETCHED_US)
        fetches->hosts[place].likely_until_us = router->now_us + FETCHED_US;
    routing->has_sent_slots |= base_word_is(subcommand, "slots");
    routing->known_us = router->now_us;
    routing->strays.end = 0;
    if (routing->kind < ROUTER_ROUTES_LIKELY)
        routing->kind = ROUTER_ROUTES_LIKELY;
}

/* Until a connection fetches the slots or shows a long run, the router only presumes which members it knows. */
bool router_redirect_has_old_list(const struct router *router,
                                  const struct router_connection *connection)
{
    uint64_t known_us = connection->routing.known_us;
    return known_us < connection->opened_us &&
           router_roster_host_lacks(router->roster, router_redirect_host(connection), known_us);
}

void router_redirect_note_change(struct router *router, bool is_join, bool is_leave)
{
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        at->has_keys_examined = at->is_on_cluster_port;
        at->routing.look_count = 0;
        if (is_join || is_leave) /* A cluster client sends strays while their router is down. */
            at->routing.strays.end = 0;
        if (is_join) {
            memset(&at->routing.run, 0, sizeof(at->routing.run));
            memset(&at->routing.moved, 0, sizeof(at->routing.moved));
        }
    }
}

/* A long run of this router's keys shows that the client routes by slots, and that its list is the present one. */
static void run_extend(const struct router *router, struct router_routing *routing, uint32_t slot,
                       size_t member_count)
{
    uint64_t bit = UINT64_C(1) << slot % 64;
    routing->run.slot_count += (routing->run.slots & bit) == 0;
    routing->run.slots |= bit;
    routing->run.length++;
    if ((routing->kind == ROUTER_ROUTES_UNKNOWN || routing->kind == ROUTER_ROUTES_MAYBE) &&
        routing->run.slot_count >= (member_count == 2 ? LIKELY_SLOTS_OF_TWO : LIKELY_SLOTS))
        routing->kind = ROUTER_ROUTES_LIKELY;
    if (routing->run.slot_count < PROVEN_SLOTS)
        return;
    routing->kind = ROUTER_ROUTES_PROVEN;
    if (routing->run.length >= RUN_PER_MEMBER * member_count)
        routing->known_us = router->now_us;
}

static void stray_note(struct router_routing *routing, uint32_t slot)
{
    if (routing->strays.end == 0 || slot < routing->strays.first)
        routing->strays.first = slot;
    if (slot >= routing->strays.end)
        routing->strays.end = slot + 1;
}

/* Until its first fetch, Predis guesses that each master has one range of the slots, of equal size. */
bool router_redirect_is_plain(const struct router_connection *connection)
{
    const struct router_routing *routing = &connection->routing;
    return routing->kind == ROUTER_ROUTES_NOT &&
           routing->strays.end > routing->strays.first + ROUTER_SLOT_COUNT / 2;
}

/* ---- MOVED, or a closed connection ---- */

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

static bool is_alone(const struct router *router, const struct router_connection *connection,
                     const struct router_command *command)
{
    return !connection->multi.open && (command->flags & ROUTER_FLAG_NOT_QUEUED) == 0 &&
           is_first(connection) && router->throttle.input_size == router->throttle.command_size;
}

/* The client will repeat the commands that have no reply, or their whole pipeline. So none of them may have run. A close
 * after a reply would not do: the pool of redis-py replaces an idle connection without telling its cluster client. */
static bool close_if_idle(const struct router *router, struct router_connection *connection)
{
    if (is_tied(connection) || !router_roster_is_current(router->roster) || !is_first(connection) ||
        router_subscriber_count(&connection->subscriber) > 0)
        return false;
    connection->state = ROUTER_CONNECTION_CLOSING;
    return true;
}

static bool close_at_pipeline(const struct router *router, struct router_fetches *fetches,
                              struct router_connection *connection, uint32_t slot)
{
    uint64_t hash = router_redirect_host(connection) + slot;
    size_t place = hash % ROUTER_FETCHES_MAX;
    if (!close_if_idle(router, connection))
        return false;
    if (fetches->closed[place].hash != hash ||
        router->now_us - fetches->closed[place].at_us >= FETCHED_US)
        fetches->closed[place].count = 0;
    fetches->closed[place].hash = hash;
    fetches->closed[place].at_us = router->now_us;
    fetches->closed[place].count++;
    return true;
}

/* The cluster client of redis-py repeats the commands of a failed pipeline one by one, and fetches the slots only if
 * one of those fails too. A plain client repeats the whole pipeline. */
static bool close_at_repeat(const struct router *router, struct router_fetches *fetches,
                            struct router_connection *connection, uint32_t slot)
{
    uint64_t hash = router_redirect_host(connection) + slot;
    size_t place = hash % ROUTER_FETCHES_MAX;
    if (fetches->closed[place].hash != hash || fetches->closed[place].count == 0 ||
        router->now_us - fetches->closed[place].at_us >= FETCHED_US ||
        !close_if_idle(router, connection))
        return false;
    fetches->closed[place].count--;
    return true;
}

/* Notes the slot if it returns true. Later commands of that slot get MOVED too, or they would overtake this one. */
static bool may_redirect(const struct router *router, struct router_connection *connection,
                         uint32_t slot, bool may_begin)
{
    struct router_routing *routing = &connection->routing;
    if (is_tied(connection) || !router_roster_is_current(router->roster))
        return false;
    for (size_t i = 0; i < routing->moved.count; i++) {
        if (routing->moved.slots[i] != slot)
            continue;
        routing->moved.is_ignored |= router->now_us - routing->moved.at_us >= MOVED_AGAIN_US;
        return !routing->moved.is_ignored;
    }
    if (!may_begin || routing->moved.is_ignored || routing->moved.count == ROUTER_MOVED_SLOTS_MAX ||
        has_queued(connection))
        return false;
    routing->moved.slots[routing->moved.count++] = (uint16_t)slot;
    routing->moved.at_us = router->now_us;
    return true;
}

static bool say_moved(struct router *router, struct router_routing *routing, uint32_t slot,
                      const struct router_member *owner)
{
    routing->served_slot = NO_SLOT;
    struct wire_router_address address = wire_router_address_of(owner->address);
    router->scratch.size = 0;
    base_builder_format(&router->scratch, "MOVED %u %.*s:%u", (unsigned)slot,
                        (int)address.host.size, (const char *)address.host.data,
                        (unsigned)address.port);
    return true;
}

/* All lists rank the routers of a slot in the same order (slots.c). So a chain of MOVED leads upwards in that order,
 * and ends, even while the lists differ. */
bool router_redirects(struct router *router, struct router_fetches *fetches,
                      struct router_connection *connection, const struct router_command *command)
{
    const struct router_layout *layout = router_layout_of(router->layout, router->roster);
    struct router_routing *routing = &connection->routing;
    int mode = router->config.cluster_redirects;
    bool may_miss = routing->kind >= ROUTER_ROUTES_MAYBE && routing->known_us < layout->joined_us;
    if (mode != ROUTER_REDIRECT_ALWAYS && !may_miss && routing->look_count >= LOOKS_MAX) {
        connection->has_keys_examined = false;
        routing->served_slot = ANY_SLOT;
        return false;
    }
    if (is_first(connection))
        routing->served_slot = NO_SLOT;
    struct router_members members = router_roster_members(router->roster);
    uint32_t slot;
    if (members.count == 0 || !slot_of(command, &connection->resp, &slot))
        return false;
    /* After a MOVED, redis-rb repeats a whole pipeline of one slot. So no part of it may have run. */
    bool has_begun = routing->served_slot == slot || routing->served_slot == ANY_SLOT;
    routing->served_slot = (uint16_t)slot;
    routing->look_count++;
    if (routing->kind == ROUTER_ROUTES_UNKNOWN && routing->run.slot_count >= MAYBE_SLOTS)
        routing->kind = kind_by_host(router, fetches, connection);
    size_t index = layout->slots.owners[slot / ROUTER_BLOCK_SLOTS];
    if (index == layout->self) {
        if (members.count > 1)
            run_extend(router, routing, slot, members.count);
        return false;
    }
    const struct router_member *owner = &members.list[index];
    memset(&routing->run, 0, sizeof(routing->run));
    if (mode == ROUTER_REDIRECT_ALWAYS)
        return !has_begun && !is_tied(connection) && router_roster_is_current(router->roster) &&
               !has_queued(connection) && say_moved(router, routing, slot, owner);
    if (!may_miss || owner->listed_us <= routing->known_us ||
        owner->listed_us <= connection->opened_us) {
        /* A proven client does this when it cannot reach the owner. */
        if (routing->kind != ROUTER_ROUTES_PROVEN)
            routing->kind = ROUTER_ROUTES_NOT;
        if (owner->listed_us <= routing->known_us)
            stray_note(routing, slot);
        return routing->look_count == 1 && is_alone(router, connection, command) &&
               close_at_repeat(router, fetches, connection, slot);
    }
    if (mode == ROUTER_REDIRECT_NEVER || has_begun)
        return false;
    bool may_begin = is_alone(router, connection, command) || router->is_leaving ||
                     router->now_us - owner->listed_us >= GRACE_US;
    if (routing->kind == ROUTER_ROUTES_MAYBE) {
        if (is_alone(router, connection, command))
            return close_if_idle(router, connection);
        if (!connection->multi.open && (command->flags & ROUTER_FLAG_NOT_QUEUED) == 0)
            return may_begin && close_at_pipeline(router, fetches, connection, slot);
        /* redis-py learns nothing from a close in a transaction. A stopping router cuts off plain clients anyway. */
        may_begin = router->is_leaving;
    }
    return may_redirect(router, connection, slot, may_begin) &&
           say_moved(router, routing, slot, owner);
}
