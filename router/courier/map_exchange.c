/*
 * router/courier/map_exchange -- asks nodes for the cluster map, and moves groups and requests to a new one.
 */
#include "router/courier/courier_int.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "router/courier/notifications.h"
#include "router/courier/roster.h"
#include "router/courier/state.h"

enum {
    MAP_RETRY_US = 200 * 1000, /* Between two requests for the first map. */
    /* Between two subscriptions to new maps. Each goes to the next node. */
    MAP_REFRESH_US = 2 * 1000 * 1000,
    /* Between two requests for a newer map of which a node has told. */
    MAP_ASK_PAUSE_US = 50 * 1000,
};

/* The first request to a seed may be lost. */
static_assert((int)ROUTER_SEED_ANSWERS_WAIT_US > (int)MAP_RETRY_US, "each seed is asked again");

const struct router_map *router_courier_map(const struct router_courier *courier)
{
    return courier->map;
}

bool router_courier_awaits_upgrade(const struct router_courier *courier)
{
    return courier->awaits_upgrade;
}

void router_courier_map_version(struct router_courier *courier, uint32_t node, uint64_t version)
{
    if (courier->map == NULL || version > courier->map->version)
        courier->map_ask_node = node;
}

/* ---- Changing the map ---- */

/* Retires the groups of the former map that the present one does not have. */
static void groups_retire(struct router_courier *courier, struct router_group **former,
                          size_t former_count)
{
    for (size_t i = 0; i < former_count; i++) {
        struct router_group *group = former[i];
        if (router_courier_group(courier, group->id) == group)
            continue;
        router_group_retire(courier, group);
        group->removed_next = courier->removed;
        courier->removed = group;
    }
}

static void map_adopt(struct router_courier *courier, struct router_map *map)
{
    struct router_map *old = courier->map;
    struct router_group **former = courier->groups;
    size_t former_count = courier->group_count;
    router_notifications_follow_map(courier, map);
    courier->map = map;
    router_paths_follow_map(courier);
    struct router_group **groups =
        base_alloc(courier->allocator, map->group_count * sizeof(*groups));
    for (size_t i = 0; i < map->group_count; i++) {
        groups[i] = router_courier_group(courier, map->groups[i].id);
        if (groups[i] == NULL)
            groups[i] = router_group_new(courier, map->groups[i].id);
        /* A recovery may have set the group's clock back. Its leader would then look deposed. */
        if (old != NULL && old->recovery != map->recovery) {
            groups[i]->clock = 0;
            groups[i]->settled = (struct router_settled_history){0};
        }
        router_group_update(courier, groups[i], &map->groups[i]);
    }
    courier->groups = groups;
    courier->group_count = map->group_count;
    groups_retire(courier, former, former_count);
    base_free(courier->allocator, former, former_count * sizeof(*former));
    router_map_free(old);
    for (size_t i = 0; i < courier->group_count; i++)
        router_courier_reroute(courier, courier->groups[i]);
    for (struct router_group *group = courier->removed; group != NULL; group = group->removed_next)
        router_courier_reroute(courier, group);
    router_requests_reroute(courier, true /* all */);
}

/* Takes the waiting requests back from a group whose map is forgotten. Operations on keys wait for
 * the next map. Steps of a walk fail, because they were planned with the ring of this map. */
static void requests_withdraw(struct router_courier *courier, struct router_group *group)
{
    router_lanes_flush(courier, group);
    for (size_t left = group->waiting.count; left > 0; left--) {
        struct router_request *request = group->waiting.first;
        if (!request->ordered && !request->whole) {
            router_request_fail(courier, request);
            continue;
        }
        request->reason = NULL;
        router_request_enter(courier, request, ROUTER_REQUEST_UNROUTED, NULL);
    }
}

/* Forgets the map of a younger cluster, to which no request has gone. */
static void map_forget(struct router_courier *courier)
{
    struct router_group **former = courier->groups;
    size_t former_count = courier->group_count;
    router_map_free(courier->first_map);
    router_map_free(courier->map);
    cluster_addresses_fini(&courier->addresses);
    wire_paths_fini(&courier->paths, courier->allocator);
    router_users_forget(courier);
    courier->first_map = NULL;
    courier->map = NULL;
    courier->groups = NULL;
    courier->group_count = 0;
    courier->map_ask_node = 0;
    courier->map_at_us = courier->now_us;
    groups_retire(courier, former, former_count);
    for (size_t i = 0; i < former_count; i++)
        requests_withdraw(courier, former[i]);
    base_free(courier->allocator, former, former_count * sizeof(*former));
}

/* Begins to use the first map, once all seeds have answered or had time to. One of them may know an
 * older cluster with the same id, or a level to which this map's node has not been raised yet. */
void router_courier_adopt_first_map(struct router_courier *courier)
{
    struct router_map *map = courier->first_map;
    bool is_final =
        map != NULL && router_seed_answers_suffice(&courier->seed_answers, courier->now_us);
    bool is_old = is_final && map->feature_level < TORC_LEVEL_SERVED;
    courier->users.serial += is_old != courier->awaits_upgrade; /* Logins wait for the users. */
    courier->awaits_upgrade = is_old;
    if (!is_final || is_old || !router_users_admit_first_map(courier))
        return;
    courier->first_map = NULL;
    map_adopt(courier, map);
}

void router_courier_release_map(struct router_courier *courier)
{
    TORC_ASSERT(courier->users.holds_map && courier->request_count == 0);
    courier->users.is_released = true;
    router_courier_adopt_first_map(courier);
    courier->users.is_released = false;
}

/* ---- Receiving ---- */

static void map_take(struct router_courier *courier, const Torc__Wire__Map *message)
{
    struct router_map *map;
    const struct router_map *known = courier->map != NULL ? courier->map : courier->first_map;
    enum torc_status status =
        router_map_read(courier->allocator, message, &courier->config.cluster, known, &map);
    if (status == TORC_STALE)
        return;
    if (status != TORC_OK) {
        courier->counters.messages_rejected++;
        return;
    }
    /* Only a recovery from a lost majority can lower the level. The cluster then serves nobody. */
    if (courier->map != NULL && map->feature_level < TORC_LEVEL_SERVED) {
        router_map_free(map);
        courier->counters.messages_rejected++;
        return;
    }
    router_notifications_restrict(map, courier->config.notifies);
    if (courier->map != NULL) {
        map_adopt(courier, map);
        return;
    }
    router_map_free(courier->first_map);
    courier->first_map = map;
    router_seed_answers_map_arrived(&courier->seed_answers, courier->now_us);
}

static void addresses_take(struct router_courier *courier, const Torc__Wire__MapReply *reply)
{
    const struct router_map *map = courier->map != NULL ? courier->map : courier->first_map;
    if (map == NULL)
        return;
    const struct cluster_nodes nodes = {map->nodes, map->node_count};
    cluster_addresses_prune(&courier->addresses, &nodes);
    if (!cluster_addresses_merge(&courier->addresses, reply->addresses, reply->n_addresses, &nodes))
        return;
    for (size_t i = 0; i < courier->group_count; i++)
        router_group_update(courier, courier->groups[i], &map->groups[i]);
}

void router_map_exchange_receive(struct router_courier *courier, uint32_t node,
                                 const Torc__Wire__MapReply *reply, bool known_storage)
{
    struct router_birth birth = {.made_ms = reply->made_ms, .hash = reply->first_entry_hash};
    enum router_cluster_verdict verdict = router_cluster_choice_judge(
        &courier->choice, &birth, courier->counters.copies > 0 /* used */);
    if (verdict == ROUTER_CLUSTER_OLDER)
        map_forget(courier);
    /* The map of another cluster is not read: it may have the same nodes and another ring. */
    if (verdict == ROUTER_CLUSTER_OTHER || (verdict == ROUTER_CLUSTER_SERVED && !known_storage)) {
        courier->counters.messages_rejected++;
        return;
    }
    router_users_hear(courier, reply->access_version);
    if (reply->map != NULL) /* NULL: the node has no newer map. */
        map_take(courier, reply->map);
    addresses_take(courier, reply);
    if (reply->roster != NULL && courier->roster != NULL &&
        !router_roster_take(courier->roster, node, reply->roster))
        courier->counters.messages_rejected++;
}

/* ---- Asking ---- */

static void map_request_send(struct router_courier *courier, uint32_t peer, uint32_t node)
{
    Torc__Wire__MapRequest request = TORC__WIRE__MAP_REQUEST__INIT;
    request.known_version = courier->map == NULL ? 0 : courier->map->version;
    request.subscribe = true;
    request.key = router_courier_public_key(&courier->config);
    router_courier_send(courier, peer, node, WIRE_TYPE_MAP_REQUEST, &request.base);
}

static void map_request_node(struct router_courier *courier, const struct cluster_map_node *node)
{
    map_request_send(courier, router_courier_node_peer(courier, node), node->id);
}

/* Asks the seeds that are not in the map. They may be nodes of another cluster with the same id.
 * The router has to notice that, above all when it serves the younger one. */
static void unknown_seeds_ask(struct router_courier *courier)
{
    for (uint32_t i = 0; i < courier->seed_peers; i++) {
        size_t at = 0;
        while (at < courier->map->node_count &&
               strcmp(router_courier_node_address(courier, &courier->map->nodes[at]),
                      courier->peers[i].address) != 0)
            at++;
        if (at == courier->map->node_count)
            map_request_send(courier, i, 0);
    }
}

/* Asks all seeds for the first map, and later any node that is known to have a newer one. Also
 * subscribes to new maps at one node after another, again and again, because a node that restarts
 * forgets its subscribers. */
void router_map_exchange_turn(struct router_courier *courier)
{
    uint64_t now_us = courier->now_us;
    if (courier->map == NULL) {
        if (now_us >= courier->map_at_us) {
            for (uint32_t i = 0; i < courier->seed_peers; i++)
                map_request_send(courier, i, 0);
            courier->map_at_us = now_us + MAP_RETRY_US;
        }
        router_courier_wake(courier, courier->map_at_us);
        if (courier->awaits_upgrade && courier->request_count > 0)
            router_courier_wake(courier, now_us);
        if (courier->first_map != NULL && now_us < courier->seed_answers.end_us)
            router_courier_wake(courier, courier->seed_answers.end_us);
        return;
    }
    const struct cluster_map_node *asked =
        router_map_node_find(courier->map, courier->map_ask_node);
    if (asked != NULL && now_us >= courier->map_ask_at_us) {
        map_request_node(courier, asked);
        courier->map_ask_node = 0;
        courier->map_ask_at_us = now_us + MAP_ASK_PAUSE_US;
    } else if (asked != NULL) {
        router_courier_wake(courier, courier->map_ask_at_us);
    }
    if (now_us >= courier->map_at_us) {
        size_t index = courier->map_refreshed++ % courier->map->node_count;
        map_request_node(courier, &courier->map->nodes[index]);
        unknown_seeds_ask(courier);
        courier->map_at_us = now_us + MAP_REFRESH_US;
    }
    router_courier_wake(courier, courier->map_at_us);
}
