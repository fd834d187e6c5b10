#include "admin/change/rebalance/plan.h"

#include <stdlib.h>
#include <string.h>

#include "admin/cli/array.h"
#include "admin/client/map.h"
#include "ring/cluster/map.h"

static void nodes_take(const struct cluster_map *map, const struct cluster_map_group *group,
                       struct admin_plan_shard *shard)
{
    for (uint32_t n = 0; n < map->node_count && shard->node_count < RING_SHARD_DISKS_MAX; n++) {
        if (cluster_map_replica_on(group, map->nodes[n].id) != NULL)
            shard->nodes[shard->node_count++] = n;
    }
}

/* Copies shards, owners and targets from the map. */
static void plan_begin(const struct cluster_map *map, struct admin_plan *plan)
{
    *plan = (struct admin_plan){.map_version = map->version,
                                .vnode_count = admin_map_vnode_count(map),
                                .shard_count = map->group_count - 1,
                                .node_count = map->node_count};
    plan->data = admin_array(admin_map_vnode_count(map), sizeof(*plan->data));
    plan->places = admin_array(admin_map_vnode_count(map), sizeof(*plan->places));
    plan->targets = admin_array(admin_map_vnode_count(map), sizeof(*plan->targets));
    plan->shards = admin_array(plan->shard_count, sizeof(*plan->shards));
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        plan->places[v].owner = map->owners[v];
        plan->places[v].target = map->targets[v];
    }
    for (size_t i = 0; i < plan->shard_count; i++) {
        plan->shards[i].id = map->groups[i + 1].id;
        nodes_take(map, &map->groups[i + 1], &plan->shards[i]);
    }

    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *owner = admin_plan_shard(plan, plan->places[v].owner);
        struct admin_plan_shard *target = admin_plan_shard(plan, plan->places[v].target);
        if (owner != NULL)
            owner->owns++;
        if (target != NULL)
            target->wanted++;
    }
}

static void usage_take(struct admin_plan *plan, const struct admin_ring_usage *usage)
{
    if (usage == NULL || usage->vnode_count != plan->vnode_count || !usage->knows_bytes)
        return;
    plan->knows_bytes = true;
    plan->knows_load = usage->knows_load;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        const struct ring_usage *used = &usage->vnodes[v].usage;
        plan->data[v] =
            (struct admin_plan_data){.keys = used->keys,
                                     .bytes = used->bytes,
                                     .load = usage->knows_load ? ring_usage_load(used) : 0};
    }
}

static void data_add(struct admin_plan_data *sum, struct admin_plan_data data)
{
    sum->keys += data.keys;
    sum->bytes += data.bytes;
    sum->load += data.load;
}

static uint64_t amount_of(const struct admin_plan *plan, uint64_t vnodes,
                          struct admin_plan_data data)
{
    return plan->by == CLUSTER_BY_SIZE   ? data.bytes
           : plan->by == CLUSTER_BY_LOAD ? data.load
                                         : vnodes;
}

static void moves_count(struct admin_plan *plan)
{
    for (size_t i = 0; i < plan->shard_count; i++) {
        plan->shards[i].knows_size = plan->knows_bytes;
        plan->weights += plan->shards[i].weight;
    }
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        struct admin_plan_shard *from = admin_plan_shard(plan, plan->places[v].owner);
        struct admin_plan_shard *to = admin_plan_shard(plan, plan->targets[v]);
        plan->changes += plan->targets[v] != plan->places[v].target;
        plan->moves += plan->targets[v] != plan->places[v].owner;
        plan->total += amount_of(plan, 1 /* vnode */, plan->data[v]);
        if (from != NULL)
            data_add(&from->now, plan->data[v]);
        if (from == to || from == NULL || to == NULL)
            continue;
        from->gives++;
        to->gets++;
        data_add(&from->given, plan->data[v]);
        data_add(&to->got, plan->data[v]);
    }
}

void admin_plan_between(const struct cluster_map *map, const struct cluster_map *later,
                        enum cluster_measure by, const struct admin_ring_usage *usage,
                        struct admin_plan *ret_plan)
{
    plan_begin(map, ret_plan);
    usage_take(ret_plan, usage);
    ret_plan->by = by;
    for (size_t i = 0; i < ret_plan->shard_count; i++) {
        struct admin_plan_shard *shard = &ret_plan->shards[i];
        const struct cluster_map_group *group = cluster_map_find_group(later, shard->id);
        shard->weight = group == NULL ? 0 : cluster_map_weight(group);
        shard->emptied = shard->weight == 0 && shard->owns > 0 && shard->wanted == 0;
    }
    memcpy(ret_plan->targets, later->targets, ret_plan->vnode_count * sizeof(*later->targets));
    moves_count(ret_plan);
}

void admin_plan_free(struct admin_plan *plan)
{
    free(plan->places);
    free(plan->targets);
    free(plan->data);
    free(plan->shards);
    memset(plan, 0, sizeof(*plan));
}

/* ---- What it does ---- */

struct admin_plan_data admin_plan_then(const struct admin_plan_shard *shard)
{
    return (struct admin_plan_data){.keys = shard->now.keys - shard->given.keys + shard->got.keys,
                                    .bytes =
                                        shard->now.bytes - shard->given.bytes + shard->got.bytes,
                                    .load = shard->now.load - shard->given.load + shard->got.load};
}

uint32_t admin_plan_per_mille(const struct admin_plan *plan, const struct admin_plan_shard *shard,
                              bool is_after)
{
    uint32_t vnodes = is_after ? shard->owns - shard->gives + shard->gets : shard->owns;
    uint64_t amount = amount_of(plan, vnodes, is_after ? admin_plan_then(shard) : shard->now);
    if (shard->weight == 0)
        return vnodes == 0 ? 0 : UINT32_MAX;
    if (amount == 0)
        return 0;
    double part =
        1000.0 * (double)amount / (double)plan->total * (double)plan->weights / shard->weight;
    return part < UINT32_MAX - 2 ? (uint32_t)(part + 0.5) : UINT32_MAX - 1;
}
