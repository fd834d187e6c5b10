#include "tests/unit/ring/cluster/random_map.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "tests/lib/simple_map.h"

static uint32_t draw(struct base_prng *prng, uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(prng, min, max);
}

static void draw_labels(struct cluster_map *map, struct base_prng *prng)
{
    uint32_t hosts = draw(prng, 1, map->node_count), zones = draw(prng, 0, 4);
    bool is_untidy = base_prng_chance(prng, 1, 5);
    for (struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count; node++) {
        uint32_t host = draw(prng, 1, hosts);
        bool strays = hosts == 1 || (is_untidy && base_prng_chance(prng, 1, 5));
        if (!is_untidy || base_prng_chance(prng, 4, 5))
            snprintf(node->host, sizeof(node->host), "host-%u", host);
        if (zones > 0 && (!is_untidy || base_prng_chance(prng, 9, 10)))
            snprintf(node->zone, sizeof(node->zone), "zone-%u",
                     (strays ? draw(prng, 1, 12) : host) % zones);
    }
}

void random_map_draw(struct cluster_map *map, struct base_prng *prng, uint32_t nodes_max,
                     uint32_t shards_max)
{
    TORC_ASSERT(nodes_max <= RANDOM_MAP_NODES_MAX);
    uint32_t nodes = draw(prng, 4, nodes_max);
    uint32_t size = base_prng_chance(prng, 1, 2) ? 3 : draw(prng, 1, nodes < 8 ? nodes - 1 : 7);
    simple_map_init(map, nodes, draw(prng, 1, shards_max), 5);
    map->feature_level = CLUSTER_LEVEL_PLACES;
    draw_labels(map, prng);
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        while (group->replica_count > size) {
            uint32_t gone = draw(prng, 0, --group->replica_count);
            memmove(&group->replicas[gone], &group->replicas[gone + 1],
                    (group->replica_count - gone) * sizeof(*group->replicas));
        }
        for (uint32_t i = 0; i < size; i++)
            group->replicas[i].used = true;
    }
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

unsigned random_map_nodes_of(const struct cluster_map_group *group)
{
    unsigned nodes = 0;
    for (uint32_t i = 0; i < group->replica_count; i++)
        nodes |= (unsigned)(group->replicas[i].fate != CLUSTER_LEAVES)
                 << (group->replicas[i].node - 1);
    return nodes;
}

static unsigned active_nodes(const struct cluster_map *map)
{
    unsigned nodes = 0;
    for (uint32_t i = 0; i < map->node_count; i++)
        nodes |= (unsigned)(map->nodes[i].state == CLUSTER_NODE_ACTIVE) << i;
    return nodes;
}

static bool share_host(const struct cluster_map_node *a, const struct cluster_map_node *b)
{
    return a == b || (a->host[0] != '\0' && strcmp(a->host, b->host) == 0);
}

static bool zones_count(const struct cluster_map *map)
{
    bool is_one_host = true, splits_host = false;
    for (const struct cluster_map_node *a = map->nodes; a < map->nodes + map->node_count; a++) {
        for (const struct cluster_map_node *b = map->nodes; b <= a; b++) {
            if (a->state != CLUSTER_NODE_ACTIVE || b->state != CLUSTER_NODE_ACTIVE)
                continue;
            if (a->zone[0] == '\0')
                return false;
            is_one_host &= share_host(a, b);
            splits_host |= share_host(a, b) && strcmp(a->zone, b->zone) != 0;
        }
    }
    return is_one_host || !splits_host;
}

struct cluster_spread_limit random_map_excess(const struct cluster_map *map, unsigned nodes,
                                              struct cluster_spread_limit limit)
{
    struct cluster_spread_limit excess = {0, 0};
    for (uint32_t a = 0; a < map->node_count; a++) {
        struct cluster_spread_limit earlier = {0, 0};
        for (uint32_t b = 0; b < a && (nodes >> a & 1); b++) {
            const struct cluster_map_node *one = &map->nodes[a], *other = &map->nodes[b];
            earlier.host += (nodes >> b & 1) && share_host(one, other);
            earlier.zone +=
                (nodes >> b & 1) && one->zone[0] != '\0' && strcmp(one->zone, other->zone) == 0;
        }
        excess.host += earlier.host >= limit.host;
        excess.zone += earlier.zone >= limit.zone;
    }
    return excess;
}

bool random_map_fits(const struct cluster_map *map, unsigned nodes,
                     struct cluster_spread_limit limit)
{
    struct cluster_spread_limit excess = random_map_excess(map, nodes, limit);
    return excess.host == 0 && excess.zone == 0;
}

static bool any_set_fits(const struct cluster_map *map, uint32_t size,
                         struct cluster_spread_limit limit)
{
    unsigned active = active_nodes(map);
    for (unsigned nodes = active; nodes != 0; nodes = (nodes - 1) & active) {
        if ((uint32_t)__builtin_popcount(nodes) == size && random_map_fits(map, nodes, limit))
            return true;
    }
    return false;
}

struct cluster_spread_limit random_map_limit(const struct cluster_map *map, uint32_t size)
{
    struct cluster_spread_limit limit = {size, size};
    while (limit.host > 1 &&
           any_set_fits(map, size, (struct cluster_spread_limit){limit.host - 1, size}))
        limit.host--;
    while (limit.zone > 1 && zones_count(map) &&
           any_set_fits(map, size, (struct cluster_spread_limit){limit.host, limit.zone - 1}))
        limit.zone--;
    return limit;
}

void random_map_settle(struct cluster_map *map)
{
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            group->replicas[i].voter = group->replicas[i].used = true;
            if (group->replicas[i].fate != CLUSTER_LEAVES)
                group->replicas[kept++] = group->replicas[i];
        }
        group->replica_count = kept;
    }
}

void random_map_carry_out(struct cluster_map *map, const struct cluster_replacement *steps,
                          size_t count)
{
    static uint64_t replicas[CLUSTER_GROUPS_MAX];
    static uint32_t nodes[CLUSTER_GROUPS_MAX];
    static unsigned before[CLUSTER_GROUPS_MAX];
    const char *text;
    for (size_t i = 0; i < count; i++) {
        replicas[i] = steps[i].replica;
        nodes[i] = steps[i].node;
    }
    for (uint32_t g = 0; g < map->group_count; g++)
        before[g] = random_map_nodes_of(&map->groups[g]);
    Torc__Wire__ReplaceReplicas change = {
        .n_replicas = count, .replicas = replicas, .n_nodes = count, .nodes = nodes};
    const Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS,
                                     .replace_replicas = &change};
    enum torc_status status = cluster_change_apply(map, &place, &text);
    TORC_ASSERT(status == TORC_OK);
    const struct cluster_spread_limit limit =
        random_map_limit(map, (uint32_t)__builtin_popcount(before[0]));
    for (uint32_t g = 0; g < map->group_count; g++) {
        unsigned after = random_map_nodes_of(&map->groups[g]);
        const struct cluster_spread_limit old = random_map_excess(map, before[g], limit),
                                          new = random_map_excess(map, after, limit);
        TORC_ASSERT(__builtin_popcount(after) == __builtin_popcount(before[g]));
        TORC_ASSERT(new.host <= old.host);
        TORC_ASSERT(new.zone <= old.zone);
    }
    random_map_settle(map);
}
