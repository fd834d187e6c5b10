/*
 * The second part of a plan: the shards that the cluster will have, and their vnodes.
 */
#include <string.h>

#include "admin/change/grow/choice.h"
#include "admin/change/grow/plan_int.h"
#include "admin/change/rebalance/order.h"
#include "lib/base/assert.h"
#include "ring/cluster/codec.h"
#include "ring/plan/nodes/disks.h"

/* Unreachable nodes count too: a number that followed them would differ from one run to the next. */
static uint32_t active_nodes(const struct cluster_map *map)
{
    uint32_t count = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        count += map->nodes[at].state == CLUSTER_NODE_ACTIVE;
    return count;
}

static uint64_t total_bytes(const struct admin_resize_plan *plan)
{
    uint64_t bytes = 0;
    for (uint32_t g = 1; g < plan->later.map.group_count; g++)
        bytes += cluster_facts_shard(&plan->facts.facts, g).bytes;
    return bytes;
}

/* ---- More shards ---- */

/* Adds the group on the nodes with the fewest replicas of shards, which are the new ones at first. */
static bool add_shard(struct admin_resize_plan *plan, const struct cluster_spread *spread,
                      struct cluster_disks *disks, uint32_t *counts, uint64_t bytes)
{
    struct cluster_map *map = &plan->later.map;
    uint32_t size = map->groups[map->group_count - 1].replica_count, costs[CLUSTER_MAP_NODES_MAX];
    struct cluster_map_group group = {
        .id = map->next_group,
        .consensus = map->groups[0].consensus,
        .replica_count = size < CLUSTER_NEW_REPLICAS_MAX ? size : CLUSTER_NEW_REPLICAS_MAX};
    for (uint32_t at = 0; at < map->node_count; at++) {
        bool is_usable = map->nodes[at].state == CLUSTER_NODE_ACTIVE &&
                         plan->later.liveness[at] == CLUSTER_ALIVE &&
                         cluster_disks_have_room(disks, at, bytes);
        costs[at] = is_usable ? counts[at] : CLUSTER_SPREAD_UNUSABLE;
    }
    struct cluster_spread_set set;
    if (!cluster_spread_choose(spread, costs, group.replica_count, &set))
        return false;
    for (uint32_t i = 0; i < set.count; i++) {
        counts[set.nodes[i]]++;
        cluster_disks_take(disks, set.nodes[i], bytes);
        group.replicas[i] = (struct cluster_map_replica){.id = map->next_replica++,
                                                         .node = map->nodes[set.nodes[i]].id,
                                                         .voter = true,
                                                         .used = true};
    }
    cluster_map_add_group(map, &group);
    map->next_group++;
    return true;
}

static int add_shards(struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    uint32_t counts[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, map);
    cluster_disks_init(&disks, &plan->facts.facts, &spread);
    for (uint32_t g = 1; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            counts[cluster_spread_position(map, map->groups[g].replicas[i].node)]++;
    }
    uint64_t all_bytes = total_bytes(plan);
    for (; plan->shards_now + plan->added_count < plan->shards_then; plan->added_count++) {
        if (!add_shard(plan, &spread, &disks, counts, all_bytes / plan->shards_then))
            return ADMIN_RESIZE_REFUSE(
                plan, 1,
                "too few nodes on different hosts or in different zones have room on their disks "
                "for a new shard. With --shards %u the command moves only what is there to the new "
                "nodes, which makes room; then run it again without",
                plan->shards_now);
    }
    return 0;
}

static int plan_more(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    uint32_t vnodes = UINT32_C(1) << map->vnode_bits, wanted = request->shard_count;
    uint32_t most = plan->shards_now + CLUSTER_GROUPS_MAX - map->group_count;
    most = most < vnodes ? most : vnodes;
    if (wanted > most && wanted > plan->shards_now)
        return ADMIN_RESIZE_REFUSE(plan, 2, "--shards is %u; this cluster can have at most %u",
                                   wanted, most);
    /* Once the nodes have joined, the further shards may be those of a later command. */
    if (wanted != 0 && wanted < plan->shards_now && map->node_count > request->view->map.node_count)
        return ADMIN_RESIZE_REFUSE(plan, 2,
                                   "--shards is %u, and the cluster has %u already; it must be the "
                                   "number of all shards, with the new ones",
                                   wanted, plan->shards_now);
    if (wanted == 0)
        wanted = admin_choose_more_shards(plan->shards_now, active_nodes(map), most);
    plan->shards_then = wanted > plan->shards_now ? wanted : plan->shards_now;
    return add_shards(plan);
}

/* ---- Fewer shards ---- */

static int plan_fewer(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    if (request->shard_count > plan->shards_now)
        return ADMIN_RESIZE_REFUSE(plan, 2,
                                   "--shards is %u, and the cluster has only %u; it must be the "
                                   "number of the shards that stay",
                                   request->shard_count, plan->shards_now);
    plan->shards_then =
        request->shard_count != 0
            ? request->shard_count
            : admin_choose_fewer_shards(plan->shards_now, active_nodes(map), total_bytes(plan));
    plan->removed_count = plan->shards_now - plan->shards_then;
    admin_choose_removed_shards(map, plan->removed_count, plan->removed);
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (map->groups[g].closing)
            plan->removed[plan->removed_count++] = map->groups[g].id;
    }
    return 0;
}

/* ---- Vnodes ---- */

static bool is_removed(const struct admin_resize_plan *plan, uint32_t shard)
{
    for (uint32_t i = 0; i < plan->removed_count; i++) {
        if (plan->removed[i] == shard)
            return true;
    }
    return false;
}

static void mark_targets(const struct cluster_map *map, bool is_target[CLUSTER_GROUPS_MAX])
{
    for (size_t vnode = 0; vnode < (size_t)1 << map->vnode_bits; vnode++)
        is_target[cluster_map_find_group(map, map->targets[vnode]) - map->groups] = true;
}

/* Shards that go get the weight 0. An empty shard without a weight gets the mean of the others: beside weights
 * such as 100, a weight of 1 would leave it empty. */
static void weigh(const struct admin_resize_plan *plan, struct admin_weights *ret_weights)
{
    const struct cluster_map *map = &plan->later.map;
    bool is_target[CLUSTER_GROUPS_MAX] = {false};
    uint64_t sum = 0, count = 0;
    mark_targets(map, is_target);
    for (uint32_t g = 1; g < map->group_count; g++) {
        sum += is_target[g] ? cluster_map_weight(&map->groups[g]) : 0;
        count += is_target[g];
    }
    uint32_t mean = count == 0 ? 1 : (uint32_t)((sum + count / 2) / count);
    ret_weights->count = 0;
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        bool goes = group->closing || is_removed(plan, group->id);
        if (goes || (mean > 1 && !is_target[g] && !group->has_weight))
            ret_weights->items[ret_weights->count++] =
                (struct ring_group_weight){group->id, goes ? 0 : mean};
    }
}

static Torc__Wire__Map *message_of(const struct cluster_map *map)
{
    struct base_bytes bytes;
    cluster_map_encode(map, map->allocator, &bytes);
    Torc__Wire__Map *message = torc__wire__map__unpack(NULL, bytes.size, bytes.data);
    TORC_ASSERT(message != NULL);
    base_free(map->allocator, (void *)(uintptr_t)bytes.data, bytes.size);
    return message;
}

/* Whether a shard that stays has a replica on a drained node. Its vnodes then arrive on other disks than the map
 * names. */
static bool has_replicas_to_drain(const struct admin_resize_plan *plan)
{
    const struct cluster_map *map = &plan->later.map;
    for (const struct cluster_map_group *group = map->groups + 1;
         group < map->groups + map->group_count; group++) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (cluster_map_find_node(map, group->replicas[i].node)->state != CLUSTER_NODE_ACTIVE &&
                !is_removed(plan, group->id))
                return true;
        }
    }
    return false;
}

/* A plan by load differs a little from one measurement to the next. So vnodes move only for a reason that their
 * order ends, and a command that comes later or runs beside this one does not order them again. */
static bool are_due(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    const struct admin_plan *vnodes = &plan->vnodes;
    bool empties = false, is_moving = false;
    for (const struct admin_plan_shard *shard = vnodes->shards;
         shard < vnodes->shards + vnodes->shard_count; shard++) {
        plan->fills_shards |= shard->wanted == 0 && shard->gets > 0;
        empties |= shard->wanted > 0 && is_removed(plan, shard->id);
    }
    for (uint32_t vnode = 0; vnode < vnodes->vnode_count; vnode++)
        is_moving |= vnodes->places[vnode].owner != vnodes->places[vnode].target;
    return admin_order_is_needed(vnodes) &&
           (plan->fills_shards || empties || vnodes->changes_choice ||
            (!is_moving && admin_resize_has_bare_joiner(request)));
}

/* Whether a shard that is to have vnodes has none. */
static bool has_empty_shard(const struct cluster_map *map)
{
    bool is_target[CLUSTER_GROUPS_MAX] = {false};
    mark_targets(map, is_target);
    for (uint32_t g = 1; g < map->group_count; g++) {
        if (!is_target[g] && !map->groups[g].closing && cluster_map_weight(&map->groups[g]) > 0)
            return true;
    }
    return false;
}

static int plan_vnodes(const struct admin_resize_request *request, struct admin_resize_plan *plan)
{
    struct cluster_map *map = &plan->later.map;
    struct admin_plan_wish wish = {
        .has_by = request->has_by || admin_resize_chooses_measure(request), .by = plan->by};
    const struct admin_plan_facts facts = {
        .usage = request->usage,
        .status = has_replicas_to_drain(plan) ? NULL : &request->view->status};
    char text[ADMIN_PLAN_TEXT_SIZE];
    /* By load alone, a new shard may get a few busy vnodes and hardly any data. */
    wish.sizes_first = plan->cause == CLUSTER_CAUSE_GROW && has_empty_shard(map);
    weigh(plan, &wish.weights);
    Torc__Wire__Map *message = message_of(map);
    const char *flaw = admin_plan_make(message, &wish, facts, &plan->vnodes, text);
    torc__wire__map__free_unpacked(message, NULL);
    if (flaw != NULL)
        return ADMIN_RESIZE_REFUSE(plan, 1, "%s", flaw);
    if (are_due(request, plan))
        memcpy(map->targets, plan->vnodes.targets,
               plan->vnodes.vnode_count * sizeof(*map->targets));
    else
        admin_plan_free(&plan->vnodes);
    return 0;
}

int admin_resize_plan_shards(const struct admin_resize_request *request,
                             struct admin_resize_plan *plan)
{
    struct cluster_map *map = &plan->later.map;
    bool grows = plan->cause == CLUSTER_CAUSE_GROW;
    /* A shard that is to stay empty does no work, so `grow` does not count it. `shrink` removes it first. */
    for (uint32_t g = 1; g < map->group_count; g++)
        plan->shards_now +=
            !map->groups[g].closing && (!grows || cluster_map_weight(&map->groups[g]) > 0);
    plan->shards_then = plan->shards_now;
    if (request->only_replicas)
        return 0;
    admin_facts_of(&plan->later, request->usage, &plan->facts);
    int code = grows ? plan_more(request, plan) : plan_fewer(request, plan);
    if (code == 0)
        code = plan_vnodes(request, plan);
    for (uint32_t i = 0; i < plan->removed_count && code == 0; i++)
        cluster_map_remove_group(map, plan->removed[i]);
    return code;
}
