/*
 * The third part of a plan: the targets of the vnodes. A shard that goes has the weight 0 only in here. The map never
 * stores that weight, so an order that ends early leaves no shard that the next rebalance would empty.
 */
#include <string.h>

#include "ring/order/choice.h"
#include "ring/order/plan_int.h"
#include "ring/order/tolerance.h"
#include "ring/plan/nodes/disks.h"
#include "ring/plan/nodes/shares.h"
#include "ring/plan/vnodes/balancer_check.h"
#include "ring/plan/vnodes/checker.h"
#include "ring/plan/vnodes/planner.h"

enum { STEPS_MAX = 4000000 }; /* Holds a node's loop up for some 20 ms. */

struct work {
    const struct order_facts *facts;
    struct order_plan *plan;
    struct cluster_map *map; /* The plan's. */
    uint32_t vnode_count;
    bool rebalances; /* The order is a rebalance. */
    bool has_empty_shard, empties_shard, changes_weight;
    /* These have the order of the map's groups. */
    struct ring_balance_shard shards[CLUSTER_GROUPS_MAX];
    bool is_target[CLUSTER_GROUPS_MAX];
    uint64_t before[CLUSTER_GROUPS_MAX], after[CLUSTER_GROUPS_MAX];
    uint64_t rooms[CLUSTER_MAP_NODES_MAX];
};

static uint64_t amount_of(const struct work *work, enum cluster_measure by, uint32_t vnode)
{
    const struct ring_usage *usage = &work->facts->vnodes[vnode].usage;
    uint64_t amount = by == CLUSTER_BY_LOAD   ? ring_usage_load(usage)
                      : by == CLUSTER_BY_SIZE ? usage->bytes
                                              : 1;
    return amount < RING_BALANCE_AMOUNT_MAX ? amount : RING_BALANCE_AMOUNT_MAX;
}

/* ---- Shards and disks ---- */

static uint32_t mean_weight(const struct work *work)
{
    uint64_t sum = 0, count = 0;
    for (uint32_t g = 1; g < work->map->group_count; g++) {
        sum += work->is_target[g] ? cluster_map_weight(&work->map->groups[g]) : 0;
        count += work->is_target[g];
    }
    return count == 0 ? 1 : (uint32_t)((sum + count / 2) / count);
}

/* Gives the shards the weights of a rebalance. Somebody is emptying a shard if all its vnodes were ordered away. Unless
 * the operator names that shard, it gets the weight 0, so that the plan sends nothing back. */
static void take_weights(struct work *work)
{
    const struct cluster_shard_wish *wish = &work->facts->order->wish;
    bool is_owner[CLUSTER_GROUPS_MAX] = {false};
    for (uint32_t v = 0; v < work->vnode_count; v++)
        is_owner[order_group_position(work->map, work->map->owners[v])] = true;
    for (uint32_t g = 1; g < work->map->group_count; g++) {
        struct cluster_map_group *group = &work->map->groups[g];
        uint32_t weight = is_owner[g] && !work->is_target[g] ? 0 : cluster_map_weight(group);
        for (uint32_t i = 0; i < wish->weight_count; i++)
            weight = wish->weighted[i] == group->id ? wish->weights[i] : weight;
        work->changes_weight |= weight != cluster_map_weight(group);
        group->has_weight = true;
        group->weight = weight;
    }
}

static void read_shards(struct work *work)
{
    order_mark_targets(work->map, work->is_target);
    if (work->rebalances)
        take_weights(work);
    uint32_t mean = mean_weight(work);
    for (uint32_t g = 1; g < work->map->group_count; g++) {
        struct cluster_map_group *group = &work->map->groups[g];
        struct ring_balance_shard *shard = &work->shards[g];
        bool goes = order_plan_removes_shard(work->plan, group->id);
        /* Beside weights such as 100, the weight 1 would leave a new shard empty. */
        if (!goes && mean > 1 && !work->is_target[g] && !group->has_weight) {
            work->changes_weight = group->has_weight = true;
            group->weight = mean;
        }
        *shard = (struct ring_balance_shard){.id = group->id,
                                             .weight = goes ? 0 : cluster_map_weight(group),
                                             .disk_count = group->replica_count};
        for (uint32_t i = 0; i < group->replica_count; i++)
            shard->disks[i] = cluster_spread_position(work->map, group->replicas[i].node);
        work->has_empty_shard |= shard->weight > 0 && !work->is_target[g];
        work->empties_shard |= goes && work->is_target[g];
    }
}

/* The nodes of one disk all report its free space, so each gets only its part of the room. A drained node sets no
 * limit, since its replicas move before the vnodes. */
static void read_rooms(struct work *work)
{
    const struct cluster_facts survey = order_plan_survey(work->facts, work->plan);
    /* A plan by size may be the way to relieve a disk. Load is no reason to come near the limit. */
    enum cluster_reserve reserve =
        work->facts->order->by == CLUSTER_BY_LOAD ? CLUSTER_RESERVE_AMPLE : CLUSTER_RESERVE_LEAST;
    uint32_t sharers[CLUSTER_MAP_NODES_MAX] = {0};
    struct cluster_spread spread;
    struct cluster_disks disks;
    cluster_spread_init(&spread, work->map);
    cluster_disks_init(&disks, &survey, &spread);
    for (uint32_t at = 0; at < work->map->node_count; at++)
        sharers[disks.firsts[at]]++;
    for (uint32_t at = 0; at < work->map->node_count; at++) {
        uint64_t room = cluster_room_bytes(cluster_room_of(&survey.disks[at], reserve), reserve);
        if (survey.liveness[at] == CLUSTER_FULL)
            work->rooms[at] = 0;
        else if (room == UINT64_MAX || work->map->nodes[at].state != CLUSTER_NODE_ACTIVE)
            work->rooms[at] = UINT64_MAX;
        else
            work->rooms[at] = room / sharers[disks.firsts[at]];
    }
}

/* ---- The planners. Each returns all zero, or why it has no plan. ---- */

static struct wire_reason spread_by_number(struct work *work)
{
    struct cluster_map *map = work->map;
    struct ring_group_weight groups[CLUSTER_GROUPS_MAX];
    uint32_t existing[CLUSTER_GROUPS_MAX];
    struct ring_vnode_place *places =
        base_alloc(map->allocator, work->vnode_count * sizeof(*places));
    struct ring_plan_request request = {
        .existing = existing, .groups = groups, .places = places, .vnode_count = work->vnode_count};
    for (uint32_t g = 1; g < map->group_count; g++) {
        existing[request.existing_count++] = work->shards[g].id;
        if (work->shards[g].weight > 0)
            groups[request.group_count++] =
                (struct ring_group_weight){work->shards[g].id, work->shards[g].weight};
    }
    for (uint32_t v = 0; v < work->vnode_count; v++)
        places[v] = (struct ring_vnode_place){map->owners[v], map->targets[v]};
    struct ring_flaw flaw;
    char text[WIRE_SENTENCE_SIZE];
    struct wire_reason why = {0};
    if (ring_plan_rebalance(map->allocator, groups, request.group_count, places, work->vnode_count,
                            map->targets) != TORC_OK)
        why = request.group_count == 0 ? WIRE_REASON(NO_WEIGHT) : WIRE_REASON(TOO_FEW_VNODES);
    else if (!ring_plan_right(map->allocator, &request, map->targets, &flaw))
        why = WIRE_REASON(PLAN_WRONG, ring_format_flaw(&flaw, text, sizeof(text)));
    base_free(map->allocator, places, work->vnode_count * sizeof(*places));
    return why;
}

static struct wire_reason balance(struct work *work, enum cluster_measure by,
                                  struct ring_balance_vnode *vnodes)
{
    struct cluster_map *map = work->map;
    struct ring_balance_result *result = &work->plan->vnodes.balance;
    uint32_t span_ms = UINT32_MAX;
    for (uint32_t v = 0; v < work->vnode_count; v++) {
        vnodes[v].amount = amount_of(work, by, v);
        if (work->facts->vnodes[v].load_span_ms < span_ms)
            span_ms = work->facts->vnodes[v].load_span_ms;
    }
    struct ring_balance_request request = {.by_load = by == CLUSTER_BY_LOAD,
                                           .vnodes = vnodes,
                                           .vnode_count = work->vnode_count,
                                           .shards = work->shards + 1,
                                           .shard_count = map->group_count - 1,
                                           .disk_rooms = work->rooms,
                                           .disk_count = map->node_count,
                                           .steps_max = STEPS_MAX};
    order_tolerance_of_vnodes(&request, span_ms);
    if (ring_balance(map->allocator, &request, map->targets, result) != TORC_OK)
        return WIRE_REASON(NO_WEIGHT);
    if (result->stranded > 0)
        return WIRE_REASON(NO_ROOM_TO_EMPTY);
    const char *flaw = ring_balance_flaw(map->allocator, &request, map->targets, result);
    return flaw == NULL ? WIRE_REASON(NONE) : WIRE_REASON(PLAN_WRONG, flaw);
}

/* Pretends that the vnodes have reached their targets. One that the next plan moves again is still copied only once. */
static void take_as_moved(struct work *work, struct ring_balance_vnode *vnodes)
{
    for (uint32_t v = 0; v < work->vnode_count; v++) {
        const struct ring_balance_shard *to =
            &work->shards[order_group_position(work->map, work->map->targets[v])];
        for (uint32_t i = 0; i < to->disk_count && to->id != vnodes[v].owner; i++) {
            uint64_t *room = &work->rooms[to->disks[i]];
            if (*room != UINT64_MAX)
                *room -= *room < vnodes[v].bytes ? *room : vnodes[v].bytes;
        }
        vnodes[v].owner = vnodes[v].target = to->id;
    }
}

/* Whether a shard that the order has added gets no vnode, because a disk is too full. */
static bool starves_new_shard(const struct work *work)
{
    bool is_target[CLUSTER_GROUPS_MAX] = {false};
    order_mark_targets(work->map, is_target);
    for (uint32_t g = 1; g < work->map->group_count; g++) {
        if (!is_target[g] && work->shards[g].weight > 0 &&
            work->shards[g].id >= work->facts->order->first_new_shard)
            return work->plan->vnodes.balance.lacks_room;
    }
    return false;
}

static uint64_t moving_bytes(const struct work *work, const struct ring_balance_vnode *vnodes)
{
    uint64_t bytes = 0;
    for (uint32_t v = 0; v < work->vnode_count; v++)
        bytes += work->map->targets[v] == vnodes[v].owner ? 0 : vnodes[v].bytes;
    return bytes;
}

/* The balancer builds on the moves that are under way. If those were ordered for another measure or other weights,
 * giving them up can be far cheaper. Takes that plan if it saves a quarter of the bytes. */
static void try_fresh_plan(struct work *work, struct ring_balance_vnode *vnodes)
{
    struct cluster_map *map = work->map;
    const struct ring_balance_result first = work->plan->vnodes.balance;
    const uint64_t first_bytes = moving_bytes(work, vnodes);
    const size_t size = work->vnode_count * sizeof(*map->targets);
    bool any_moves = false;
    for (uint32_t v = 0; v < work->vnode_count; v++) {
        any_moves |= vnodes[v].target != vnodes[v].owner;
        vnodes[v].target = vnodes[v].owner;
    }
    if (!any_moves || first.changes == 0)
        return;
    uint32_t *first_targets = memcpy(base_alloc(map->allocator, size), map->targets, size);
    if (balance(work, work->facts->order->by, vnodes).code != WIRE_TROUBLE_NONE ||
        moving_bytes(work, vnodes) >= first_bytes / 4 * 3) {
        memcpy(map->targets, first_targets, size);
        work->plan->vnodes.balance = first;
    }
    base_free(map->allocator, first_targets, size);
}

static struct wire_reason spread_by_amount(struct work *work)
{
    const struct cluster_map *map = work->map;
    enum cluster_measure by = work->facts->order->by;
    struct ring_balance_vnode *vnodes =
        base_alloc(map->allocator, work->vnode_count * sizeof(*vnodes));
    for (uint32_t v = 0; v < work->vnode_count; v++)
        vnodes[v] = (struct ring_balance_vnode){.owner = map->owners[v],
                                                .target = map->targets[v],
                                                .bytes = amount_of(work, CLUSTER_BY_SIZE, v)};
    read_rooms(work);
    /* By load alone, a new shard may get a few busy vnodes and hardly any data. A rebalance promises the fewest moves. */
    if (by == CLUSTER_BY_LOAD && work->has_empty_shard && !work->rebalances &&
        balance(work, CLUSTER_BY_SIZE, vnodes).code == WIRE_TROUBLE_NONE)
        take_as_moved(work, vnodes);
    const struct wire_reason flaw = balance(work, by, vnodes);
    if (flaw.code == WIRE_TROUBLE_NONE && work->rebalances)
        try_fresh_plan(work, vnodes);
    base_free(map->allocator, vnodes, work->vnode_count * sizeof(*vnodes));
    if (flaw.code == WIRE_TROUBLE_NONE && starves_new_shard(work))
        return WIRE_REASON(NO_ROOM_TO_FILL);
    return flaw;
}

/* ---- The result ---- */

static uint32_t per_mille(uint64_t amount, uint64_t total, uint32_t weight, uint64_t weights)
{
    if (amount == 0 || weight == 0)
        return amount == 0 ? 0 : UINT32_MAX;
    uint64_t part = (cluster_portion(2000 * weights, amount, total) / weight + 1) / 2;
    return part < UINT32_MAX ? (uint32_t)part : UINT32_MAX - 1;
}

static void sum_up(struct work *work)
{
    const struct cluster_map *map = work->map;
    struct cluster_decision *decision = &work->plan->vnodes.decision;
    uint64_t total = 0, weights = 0;
    *decision = (struct cluster_decision){.cause = order_cause(work->facts->order),
                                          .moves = CLUSTER_MOVES_VNODES,
                                          .by = work->facts->order->by};
    for (uint32_t v = 0; v < work->vnode_count; v++) {
        uint64_t amount = amount_of(work, work->facts->order->by, v);
        uint32_t to = order_group_position(map, map->targets[v]);
        bool changes = map->targets[v] != work->facts->map->targets[v];
        total += amount;
        work->before[order_group_position(map, map->owners[v])] += amount;
        work->after[to] += amount;
        work->plan->vnodes.fills_shards |= !work->is_target[to];
        decision->count += changes;
        if (changes && map->targets[v] != map->owners[v])
            decision->bytes += amount_of(work, CLUSTER_BY_SIZE, v);
    }
    for (uint32_t g = 1; g < map->group_count; g++)
        weights += work->shards[g].weight;
    for (uint32_t g = 1; g < map->group_count; g++) {
        uint32_t before = per_mille(work->before[g], total, work->shards[g].weight, weights);
        uint32_t after = per_mille(work->after[g], total, work->shards[g].weight, weights);
        if (before > decision->before_per_mille) {
            decision->subject = map->groups[g].id;
            decision->before_per_mille = before;
        }
        if (after > decision->after_per_mille)
            decision->after_per_mille = after;
    }
}

static bool changes_choice(const struct work *work)
{
    const struct cluster_balancing *balancing = &work->map->balancing;
    if (work->rebalances && !work->facts->order->wish.chooses)
        return false;
    return !balancing->is_chosen || balancing->by != work->facts->order->by || work->changes_weight;
}

/* Vnodes move only for a reason that the order gives. Other imbalances are left to `rebalance`. */
static bool has_reason(const struct work *work)
{
    const struct cluster_order *order = work->facts->order;
    if (cluster_order_has_one_step(order))
        return work->rebalances;
    if (work->empties_shard || work->map->next_group > order->first_new_shard)
        return work->empties_shard || work->has_empty_shard || order->has_set_targets;
    if (order->state == CLUSTER_ORDER_CANCELLING)
        return order->has_set_targets;
    if (order->kind == CLUSTER_ORDER_REPLACE || cluster_map_is_loading(work->map))
        return false;
    return work->has_empty_shard || changes_choice(work) || order_has_bare_node(work->facts);
}

enum torc_status order_plan_vnodes(const struct order_facts *facts, struct order_plan *plan)
{
    struct work *work = base_alloc_zero(facts->map->allocator, sizeof(*work));
    struct wire_reason flaw = {0};
    work->facts = facts;
    work->plan = plan;
    work->map = &plan->later;
    work->vnode_count = UINT32_C(1) << facts->map->vnode_bits;
    work->rebalances = facts->order->kind == CLUSTER_ORDER_REBALANCE;
    read_shards(work);
    if (has_reason(work)) {
        flaw =
            facts->order->by == CLUSTER_BY_VNODES ? spread_by_number(work) : spread_by_amount(work);
        if (flaw.code == WIRE_TROUBLE_NONE)
            sum_up(work);
        plan->vnodes.changes_choice = changes_choice(work);
        plan->vnodes.is_due = plan->vnodes.changes_choice || plan->vnodes.decision.count > 0;
    }
    if (!plan->vnodes.is_due)
        plan->vnodes = (struct order_vnodes){.balance = plan->vnodes.balance};
    base_free(facts->map->allocator, work, sizeof(*work));
    if (flaw.code == WIRE_TROUBLE_NONE)
        return TORC_OK;
    plan->refusal = flaw;
    return flaw.code == WIRE_TROUBLE_NO_WEIGHT ? TORC_INVALID : TORC_CONDITION;
}
