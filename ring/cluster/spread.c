#include "ring/cluster/spread.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "lib/base/search.h"

static bool is_active(const struct cluster_map *map, uint32_t at)
{
    return map->nodes[at].state == CLUSTER_NODE_ACTIVE;
}

/* ---- The rule of a map ---- */

static bool is_same(const char *label, const char *other)
{
    return label[0] != '\0' && strcmp(label, other) == 0;
}

static void number_places(struct cluster_spread *spread)
{
    const struct cluster_map_node *nodes = spread->map->nodes;
    for (uint32_t at = 0; at < spread->map->node_count; at++) {
        uint32_t host = 0, zone = 0;
        while (host < at && !is_same(nodes[at].host, nodes[host].host))
            host++;
        while (zone < at && !is_same(nodes[at].zone, nodes[zone].zone))
            zone++;
        spread->hosts[at] = host;
        spread->zones[at] = zone;
    }
}

static uint32_t count_places(const struct cluster_map *map, const uint32_t *places)
{
    bool seen[CLUSTER_MAP_NODES_MAX] = {false};
    uint32_t count = 0;
    for (uint32_t at = 0; at < map->node_count; at++) {
        count += is_active(map, at) && !seen[places[at]];
        seen[places[at]] |= is_active(map, at);
    }
    return count;
}

static void count_zones(struct cluster_spread *spread)
{
    const struct cluster_map *map = spread->map;
    const char *zone_of_host[CLUSTER_MAP_NODES_MAX] = {NULL};
    uint32_t spoiler = 0;
    bool has_zone = false;
    for (uint32_t at = 0; at < map->node_count; at++) {
        const char *zone = map->nodes[at].zone, **expected = &zone_of_host[spread->hosts[at]];
        if (!is_active(map, at))
            continue;
        has_zone |= zone[0] != '\0';
        /* The single host of a development cluster may have several zones. */
        if (*expected == NULL || spread->host_count == 1)
            *expected = zone;
        if (spoiler == 0 && !is_same(zone, *expected))
            spoiler = map->nodes[at].id;
    }
    spread->zone_spoiler = has_zone ? spoiler : 0;
    spread->zone_count = has_zone && spoiler == 0 ? count_places(map, spread->zones) : 0;
}

/* Whether a group of this size fits on the active nodes within the limit. */
static bool fits(const struct cluster_spread *spread, uint32_t size,
                 struct cluster_spread_limit limit)
{
    uint8_t on_host[CLUSTER_MAP_NODES_MAX] = {0}, in_zone[CLUSTER_MAP_NODES_MAX] = {0};
    uint32_t count = 0;
    for (uint32_t at = 0; at < spread->map->node_count && count < size; at++) {
        uint32_t host = spread->hosts[at], zone = spread->zones[at];
        if (!is_active(spread->map, at) || on_host[host] == limit.host ||
            in_zone[zone] == limit.zone)
            continue;
        on_host[host]++;
        in_zone[zone]++;
        count++;
    }
    return count == size;
}

static struct cluster_spread_limit limit_for(const struct cluster_spread *spread, uint32_t size)
{
    struct cluster_spread_limit limit = {.host = 1, .zone = size};
    while (limit.host < size && !fits(spread, size, limit))
        limit.host++;
    limit.zone = spread->zone_count == 0 ? size : 1;
    while (limit.zone < size && !fits(spread, size, limit))
        limit.zone++;
    return limit;
}

void cluster_spread_init(struct cluster_spread *spread, const struct cluster_map *map)
{
    TORC_ASSERT(map->node_count <= CLUSTER_MAP_NODES_MAX);
    *spread = (struct cluster_spread){.map = map};
    number_places(spread);
    spread->host_count = count_places(map, spread->hosts);
    count_zones(spread);
    for (uint32_t size = 1; size <= CLUSTER_REPLICAS_MAX; size++)
        spread->limits[size] = limit_for(spread, size);
}

bool cluster_spread_restricts(const struct cluster_spread *spread, uint32_t size)
{
    uint32_t on_host[CLUSTER_MAP_NODES_MAX] = {0}, in_zone[CLUSTER_MAP_NODES_MAX] = {0};
    TORC_ASSERT(size <= CLUSTER_REPLICAS_MAX);
    const struct cluster_spread_limit limit = spread->limits[size];
    for (uint32_t at = 0; at < spread->map->node_count; at++) {
        if (is_active(spread->map, at) &&
            ((limit.host < size && ++on_host[spread->hosts[at]] > limit.host) ||
             (limit.zone < size && ++in_zone[spread->zones[at]] > limit.zone)))
            return true;
    }
    return false;
}

/* ---- The nodes of a group ---- */

uint32_t cluster_spread_position(const struct cluster_map *map, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, map->node_count, map->nodes[i].id < id);
    TORC_ASSERT(at < map->node_count && map->nodes[at].id == id);
    return (uint32_t)at;
}

struct cluster_spread_set cluster_spread_set_of(const struct cluster_map *map,
                                                const struct cluster_map_group *group)
{
    struct cluster_spread_set set = {.count = 0};
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].fate != CLUSTER_LEAVES)
            set.nodes[set.count++] = cluster_spread_position(map, group->replicas[i].node);
    }
    return set;
}

/* Returns set->count if the set does not have the node. */
static uint32_t index_of(const struct cluster_spread_set *set, uint32_t node)
{
    uint32_t i = 0;
    while (i < set->count && set->nodes[i] != node)
        i++;
    return i;
}

bool cluster_spread_set_has(const struct cluster_spread_set *set, uint32_t node)
{
    return index_of(set, node) < set->count;
}

void cluster_spread_set_replace(struct cluster_spread_set *set, uint32_t from, uint32_t to)
{
    uint32_t i = index_of(set, from);
    TORC_ASSERT(i < set->count);
    set->nodes[i] = to;
}

/* Counts the nodes of the set that are on the host of `node`, and in its zone. */
static struct cluster_spread_limit count_near(const struct cluster_spread *spread,
                                              const struct cluster_spread_set *set, uint32_t node)
{
    struct cluster_spread_limit near = {0, 0};
    for (uint32_t i = 0; i < set->count; i++) {
        near.host +=
            spread->hosts[set->nodes[i]] == spread->hosts[node] && !TORC_MUTANT(HOSTS_UNCOUNTED);
        near.zone += spread->zone_count > 0 &&
                     spread->zones[set->nodes[i]] == spread->zones[node] &&
                     !TORC_MUTANT(ZONES_UNCOUNTED);
    }
    return near;
}

struct cluster_spread_limit cluster_spread_crowd(const struct cluster_spread *spread,
                                                 const struct cluster_spread_set *set)
{
    struct cluster_spread_limit most = {0, 0};
    for (uint32_t i = 0; i < set->count; i++) {
        struct cluster_spread_limit near = count_near(spread, set, set->nodes[i]);
        most.host = near.host > most.host ? near.host : most.host;
        most.zone = near.zone > most.zone ? near.zone : most.zone;
    }
    return most;
}

bool cluster_spread_is_violated(const struct cluster_spread *spread,
                                const struct cluster_spread_set *set)
{
    const struct cluster_spread_limit most = cluster_spread_crowd(spread, set),
                                      limit = spread->limits[set->count];
    return most.host > limit.host || most.zone > limit.zone;
}

enum cluster_spread_move cluster_spread_judge(const struct cluster_spread *spread,
                                              const struct cluster_spread_set *set, uint32_t from,
                                              uint32_t to)
{
    const struct cluster_spread_limit limit = spread->limits[set->count],
                                      old = count_near(spread, set, from),
                                      new = count_near(spread, set, to);
    bool changes_host = spread->hosts[from] != spread->hosts[to];
    bool changes_zone = spread->zones[from] != spread->zones[to];
    if ((changes_host && new.host >= limit.host) || (changes_zone && new.zone >= limit.zone))
        return CLUSTER_SPREAD_BREAKS;
    return (changes_host && old.host > limit.host) || (changes_zone && old.zone > limit.zone)
               ? CLUSTER_SPREAD_MENDS
               : CLUSTER_SPREAD_KEEPS;
}

uint32_t cluster_spread_nearness(const struct cluster_map *map, uint32_t id, uint32_t other_id)
{
    const struct cluster_map_node *node = cluster_map_find_node(map, id),
                                  *other = cluster_map_find_node(map, other_id);
    if (node == NULL || other == NULL)
        return 0;
    return (uint32_t)is_same(node->host, other->host) + (uint32_t)is_same(node->zone, other->zone);
}

bool cluster_spread_choose(const struct cluster_spread *spread, const uint32_t *costs,
                           uint32_t size, struct cluster_spread_set *ret_set)
{
    TORC_ASSERT(size <= CLUSTER_REPLICAS_MAX);
    const struct cluster_spread_limit limit = spread->limits[size];
    struct cluster_spread_set set = {.count = 0};
    while (set.count < size) {
        uint32_t best = 0, best_cost = CLUSTER_SPREAD_UNUSABLE;
        for (uint32_t at = 0; at < spread->map->node_count; at++) {
            if (costs[at] >= best_cost || cluster_spread_set_has(&set, at))
                continue;
            struct cluster_spread_limit near = count_near(spread, &set, at);
            if (near.host < limit.host && near.zone < limit.zone) {
                best = at;
                best_cost = costs[at];
            }
        }
        if (best_cost == CLUSTER_SPREAD_UNUSABLE)
            return false;
        set.nodes[set.count++] = best;
    }
    *ret_set = set;
    return true;
}

bool cluster_spread_survives(const struct cluster_map *map, const struct cluster_map_group *group,
                             const bool *lost)
{
    uint32_t voters = 0, left = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        voters += group->replicas[i].voter;
        left += group->replicas[i].voter &&
                !lost[cluster_spread_position(map, group->replicas[i].node)];
    }
    return left > voters / 2;
}
