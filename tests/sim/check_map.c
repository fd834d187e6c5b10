/*
 * Checks that each version of the cluster map has one content on all nodes, and that no node or
 * router goes back to an older version, or to an older epoch of a vnode. With an old map a router
 * sends requests to a former owner. shard/node/core/map_exchange.c and router/courier/map.c keep this rule.
 *
 * Also checks that a node takes no map of a higher feature level than its data is marked with. The
 * mark keeps older versions of torc from misreading what the node stores from then on.
 * shard/node/core/level.c keeps this rule.
 */
#include "lib/base/version.h"
#include "ring/cluster/codec.h"
#include "tests/sim/checks.h"
#include "tests/sim/ledger.h"
#include "tests/sim/sim.h"

static uint64_t hash_of(struct sim *sim, const struct cluster_map *map)
{
    struct base_bytes encoded;
    cluster_map_encode(map, sim->allocator, &encoded);
    uint64_t hash = base_hash(encoded);
    base_free(sim->allocator, (void *)(uintptr_t)encoded.data, encoded.size);
    return hash;
}

static void check_content(struct sim *sim, const struct sim_host *host,
                          const struct cluster_map *map)
{
    struct ledger *ledger = sim->ledger;
    uint64_t base = sim_base_of(map->version), at = map->version - base;
    size_t before = base > ledger->maps_base ? 0 : ledger->maps_capacity;
    if (base < ledger->maps_base)
        return;
    ledger->maps_base = base;
    ledger->maps = base_array_reserve(sim->allocator, ledger->maps, &ledger->maps_capacity,
                                      (size_t)at + 1, sizeof(*ledger->maps));
    for (size_t i = before; i < ledger->maps_capacity; i++)
        ledger->maps[i] = 0;
    uint64_t hash = hash_of(sim, map);
    if (ledger->maps[at] != 0 && ledger->maps[at] != hash)
        sim_fail(sim, "map", "node %u has another content of map %llu than others", host->id,
                 (unsigned long long)map->version);
    ledger->maps[at] = hash;
}

void check_node_map(struct sim *sim, struct sim_host *host)
{
    const struct cluster_map *map = shard_node_map(host->node);
    if (map->version == host->map_version)
        return;
    if (map->version < host->map_version)
        sim_fail(sim, "map", "node %u goes back from map %llu to map %llu", host->id,
                 (unsigned long long)host->map_version, (unsigned long long)map->version);
    /* A disk that lied may have lost the mark, and kept the stored map with which the node starts. */
    bool may_lack_mark = host->map_version == 0 && host->log_harmed;
    if (map->feature_level > host->superblock.feature_level && !may_lack_mark)
        sim_fail(sim, "map", "node %u takes a map of level %u, and its data is marked with %u",
                 host->id, map->feature_level, host->superblock.feature_level);
    host->map_version = map->version;
    sim->old_logs.awaits_raise &= map->feature_level < TORC_LEVEL_SERVED;
    sim->coverage->maps_taken++;
    check_content(sim, host, map);
    check_recover_map(sim, map);
    if (sim->options.narrowing.orders)
        resize_check_map(sim, map);
    if (zones_are_wanted(sim))
        check_spread_map(sim, map);
}

static bool has_group(const struct router_map *map, uint32_t group)
{
    for (size_t i = 0; i < map->group_count; i++) {
        if (map->groups[i].id == group)
            return true;
    }
    return false;
}

/* Returns true if the newest owner that the router knew of some vnode is a removed group. An answer
 * had named that group, which then refused the vnode and closed. The router cannot send requests
 * there, so it begins again with the owners of the map. */
static bool knew_removed_owner(const struct sim_router *router, const struct router_map *map)
{
    for (uint32_t vnode = 0; vnode < map->ring->vnode_count; vnode++) {
        struct ring_owner known = router->owners[vnode];
        if (known.epoch > ring_owner_at(map->ring, vnode).epoch && !has_group(map, known.group))
            return true;
    }
    return false;
}

void check_router_map(struct sim *sim, struct sim_router *router)
{
    const struct router_map *map = router_courier_map(sim_router_courier(router));
    /* Between two maps, answers tell routers of vnodes that have moved. */
    if (map == NULL || (map->version == router->map_version && !sim_has(sim, SIM_FAULT_moves)))
        return;
    if (map->version < router->map_version)
        sim_fail(sim, "map", "router %u goes back from map %llu to map %llu", router->index + 1,
                 (unsigned long long)router->map_version, (unsigned long long)map->version);
    bool begins_again = map->version > router->map_version && knew_removed_owner(router, map);
    router->map_version = map->version;
    for (uint32_t vnode = 0; vnode < 1u << sim->options.vnode_bits; vnode++) {
        struct ring_owner owner = ring_owner_at(map->ring, vnode);
        if (owner.epoch < router->owners[vnode].epoch && !begins_again)
            sim_fail(sim, "map", "router %u goes back to an older epoch of vnode %u",
                     router->index + 1, vnode);
        router->owners[vnode] = owner;
    }
}
