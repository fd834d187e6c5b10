#include "admin/install/init/map.h"

#include <string.h>

#include "admin/client/map.h"
#include "lib/base/assert.h"
#include "lib/base/version.h"
#include "ring/cluster/spread.h"
#include "ring/plan/vnodes/planner.h"

/* Checks the numbers from which the map is made. cluster_map_flaw checks the map itself. */
static const char *numbers_flaw(const struct admin_map_spec *spec)
{
    if (spec->node_count == 0 || spec->node_count > CLUSTER_MAP_NODES_MAX)
        return "a cluster has 1 to 256 nodes";
    if (spec->shard_count == 0 || spec->shard_count > ADMIN_MAP_SHARDS_MAX)
        return "a cluster begins with 1 to 1024 shards";
    if (spec->replica_count == 0 || spec->replica_count > CLUSTER_NEW_REPLICAS_MAX)
        return "a shard has 1 to 7 replicas";
    if (spec->replica_count > spec->node_count)
        return "there are fewer nodes than replicas; replicas of a shard lie on distinct nodes";
    if (spec->vnode_count < spec->shard_count || spec->vnode_count > 1 << CLUSTER_VNODE_BITS_MAX ||
        (spec->vnode_count & (spec->vnode_count - 1)) != 0)
        return "vnodes must be a power of two, at least as many as shards, at most 65536";
    return NULL;
}

static uint32_t consensus_of(const struct admin_map_spec *spec)
{
    return spec->protocols.consensus == 0 ? CLUSTER_CONSENSUS_PAXOS : spec->protocols.consensus;
}

static struct cluster_spread_set consecutive_nodes(const struct admin_map_spec *spec,
                                                   uint32_t group)
{
    struct cluster_spread_set set = {.count = spec->replica_count};
    for (uint32_t i = 0; i < set.count; i++)
        set.nodes[i] = ((group == 0 ? 0 : group - 1) + i) % spec->node_count;
    return set;
}

/* `loads` has the replicas of each node so far. A tie goes to the zone, and then to the host, with the most
 * nodes of that load. Otherwise these would be left for one group, which cannot take them all. */
static struct cluster_spread_set emptiest_nodes(const struct admin_map_spec *spec,
                                                const struct cluster_spread *spread,
                                                uint32_t *loads)
{
    enum { RANKS = CLUSTER_MAP_NODES_MAX + 1 };
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < spec->node_count; at++) {
        costs[at] = (loads[at] + 1) * RANKS * RANKS;
        for (uint32_t other = 0; other < spec->node_count; other++) {
            if (loads[other] == loads[at])
                costs[at] -=
                    (spread->zone_count > 0 && spread->zones[other] == spread->zones[at] ? RANKS
                                                                                         : 0) +
                    (spread->hosts[other] == spread->hosts[at] ? 1U : 0U);
        }
    }
    struct cluster_spread_set set;
    bool is_chosen = cluster_spread_choose(spread, costs, spec->replica_count, &set);
    TORC_ASSERT(is_chosen); /* The rule always leaves room for a group. */
    for (uint32_t i = 0; i < set.count; i++)
        loads[set.nodes[i]]++;
    return set;
}

static void fill_groups(const struct admin_map_spec *spec, struct cluster_map *map)
{
    uint32_t loads[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_spread spread;
    cluster_spread_init(&spread, map);
    bool is_restricted = cluster_spread_restricts(&spread, spec->replica_count);
    for (uint32_t id = 0; id < map->group_count; id++) {
        const struct cluster_spread_set set =
            is_restricted ? emptiest_nodes(spec, &spread, loads) : consecutive_nodes(spec, id);
        struct cluster_map_group *group = &map->groups[id];
        group->id = id;
        group->consensus = consensus_of(spec);
        group->replica_count = set.count;
        for (uint32_t i = 0; i < set.count; i++)
            group->replicas[i] = (struct cluster_map_replica){
                .id = map->next_replica++, .node = map->nodes[set.nodes[i]].id, .voter = true};
    }
}

/* Every vnode is at its target, so nothing moves. */
static void fill_ring(const struct admin_map_spec *spec, struct cluster_map *map)
{
    struct ring_group_weight shards[ADMIN_MAP_SHARDS_MAX];
    for (uint32_t i = 0; i < spec->shard_count; i++)
        shards[i] = (struct ring_group_weight){.group = i + 1, .weight = 1};
    enum torc_status status = ring_plan_initial(map->allocator, shards, spec->shard_count,
                                                spec->vnode_count, map->owners);
    TORC_ASSERT(status == TORC_OK); /* numbers_flaw has checked its rules. */
    memcpy(map->targets, map->owners, spec->vnode_count * sizeof(*map->targets));
    for (uint32_t i = 0; i < spec->vnode_count; i++)
        map->epochs[i] = 1;
}

static void fill_map(const struct admin_map_spec *spec, struct cluster_map *map)
{
    uint32_t vnode_bits = 0;
    while (UINT32_C(1) << vnode_bits < spec->vnode_count)
        vnode_bits++;
    cluster_map_reserve(map, spec->node_count, spec->shard_count + 1, vnode_bits);
    map->cluster = spec->cluster;
    map->version = 1;
    map->feature_level = spec->feature_level == 0 ? TORC_LEVEL_MAX : spec->feature_level;
    map->read_mode = spec->lease_ms > 0 ? CONSENSUS_READ_LEASE : CONSENSUS_READ_QUORUM;
    map->lease_ms = spec->lease_ms;
    map->commit = spec->protocols.commit;
    map->limits = spec->limits.key_size_max == 0 ? admin_limits_preset : spec->limits;
    map->next_replica = 1;
    map->next_group = spec->shard_count + 1;
    memcpy(map->nodes, spec->nodes, spec->node_count * sizeof(*map->nodes));
    fill_groups(spec, map);
    fill_ring(spec, map);
}

const char *admin_map_make(const struct admin_map_spec *spec, struct cluster_map **ret_map)
{
    const char *flaw = numbers_flaw(spec);
    if (flaw != NULL)
        return flaw;
    struct cluster_map *map = admin_map_new();
    fill_map(spec, map);
    flaw = cluster_map_flaw(map);
    if (flaw == NULL)
        *ret_map = map;
    else
        admin_map_free(map);
    return flaw;
}
