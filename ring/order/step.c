#include "ring/order/step.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/settings.h"
#include "ring/order/choice.h"
#include "ring/order/guard.h"
#include "ring/order/plan_int.h"
#include "ring/order/step_int.h"

/* A step repeats a plan that the limit on its work has cut short, but only so often. */
enum { ROUNDS_MAX = 32, HANDOVER_ROUNDS_MAX = 6 };

/* A step without a change only advances the order. */
static void make_one(struct order_changes *changes, Torc__Wire__Place__ChangeCase kind)
{
    if (changes->thing_count > 0)
        changes->kind = kind;
}

static void make_each(struct order_changes *changes, Torc__Wire__Place__ChangeCase kind)
{
    make_one(changes, kind);
    if (changes->thing_count > 0)
        changes->count = changes->thing_count;
}

static void repeat_step(struct order_changes *changes)
{
    if (changes->thing_count > 0)
        changes->first.next_step = changes->first.step;
}

static void list(struct order_changes *changes, uint32_t thing, uint32_t place)
{
    changes->things[changes->thing_count] = thing;
    changes->places[changes->thing_count++] = place;
}

static void list_replica(struct order_changes *changes, struct cluster_replacement step)
{
    TORC_ASSERT(changes->thing_count < CLUSTER_GROUPS_MAX);
    changes->replicas[changes->thing_count] = step.replica;
    changes->places[changes->thing_count++] = step.node;
}

/* ---- A cancel gives up moves ---- */

static void keep_vnodes(const struct order_facts *facts, struct order_changes *changes)
{
    const struct cluster_map *map = facts->map;
    /* The cancel of a rebalance also gives up the moves that it has found under way. */
    if ((!facts->order->has_set_targets && facts->order->kind != CLUSTER_ORDER_REBALANCE) ||
        cluster_map_is_loading(map))
        return;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        if (map->targets[v] != map->owners[v] &&
            !cluster_map_find_group(map, map->owners[v])->closing)
            list(changes, v, map->owners[v]);
    }
    /* Only a rebalance gets the cause CANCEL, which keeps automatic balancing waiting for a day. */
    changes->decision = (struct cluster_decision){
        .cause = order_cause(facts->order), .by = facts->order->by, .count = changes->thing_count};
    changes->map_version = 0;
    make_one(changes, TORC__WIRE__PLACE__CHANGE_SET_TARGETS);
}

/* Whether `old` can stay instead of `successor`, which is still being copied for the sake of the order. */
static bool can_keep(const struct order_facts *facts, const struct cluster_spread *spread,
                     const struct cluster_map_group *group, const struct cluster_map_replica *old,
                     const struct cluster_map_replica *successor)
{
    if (old->fate != CLUSTER_LEAVES || !old->voter || successor->fate != CLUSTER_STAYS ||
        successor->voter)
        return false;
    const struct cluster_spread_set set = cluster_spread_set_of(facts->map, group);
    uint32_t home = cluster_spread_position(facts->map, old->node),
             away = cluster_spread_position(facts->map, successor->node);
    return (facts->order->kind == CLUSTER_ORDER_REPLICAS ||
            cluster_order_fills(facts->order, old->node) ||
            cluster_order_removes(facts->order, successor->node)) &&
           !cluster_order_removes(facts->order, old->node) &&
           facts->map->nodes[home].state == CLUSTER_NODE_ACTIVE &&
           facts->nodes[home].liveness <= CLUSTER_FULL &&
           cluster_spread_judge(spread, &set, away, home) != CLUSTER_SPREAD_BREAKS;
}

static void keep_replica(const struct order_facts *facts, const struct cluster_spread *spread,
                         const struct cluster_map_group *group, struct order_changes *changes)
{
    const struct cluster_map_replica *end = group->replicas + group->replica_count;
    for (const struct cluster_map_replica *old = group->replicas; old < end; old++) {
        for (const struct cluster_map_replica *successor = old + 1; successor < end; successor++) {
            if (!can_keep(facts, spread, group, old, successor))
                continue;
            list_replica(changes, (struct cluster_replacement){successor->id, old->node});
            return;
        }
    }
}

static void keep_replicas(const struct order_facts *facts, struct order_changes *changes)
{
    struct cluster_spread spread;
    cluster_spread_init(&spread, facts->map);
    for (uint32_t g = 0; g < facts->map->group_count && facts->order->round < ROUNDS_MAX; g++)
        keep_replica(facts, &spread, &facts->map->groups[g], changes);
    make_one(changes, TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS);
    repeat_step(changes);
}

/* ---- Steps without a whole plan ---- */

static void remove_nodes(const struct order_facts *facts, struct order_changes *changes)
{
    const struct cluster_map *map = facts->map;
    for (const struct cluster_map_node *node = map->nodes; node < map->nodes + map->node_count;
         node++) {
        if (node->state != CLUSTER_NODE_REMOVED && order_step_removes(facts->order, node->id))
            list(changes, node->id, 0);
    }
    make_each(changes, TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE);
    repeat_step(changes);
}

static enum torc_status remove_shards(const struct order_facts *facts,
                                      struct order_changes *changes)
{
    struct order_plan *plan = &changes->plan;
    bool is_target[CLUSTER_GROUPS_MAX] = {false};
    order_plan_nodes(facts, plan);
    const bool has_one_step = cluster_order_has_one_step(facts->order);
    if ((!has_one_step && !order_guard_count(&plan->later, &plan->refusal)) ||
        order_plan_shards(facts, plan) != TORC_OK)
        return TORC_CONDITION;
    if (plan->removed_count > 0 && cluster_map_is_loading(facts->map))
        return ORDER_REFUSE_LOADING(plan, facts->map);
    order_mark_targets(facts->map, is_target);
    for (uint32_t i = 0; i < plan->removed_count; i++) {
        /* The map would refuse to remove such a shard, and the order would never end. */
        if (is_target[order_group_position(facts->map, plan->removed[i])]) {
            changes->first.next_step = CLUSTER_STEP_VNODES;
            return TORC_OK;
        }
        list(changes, plan->removed[i], 0);
    }
    make_each(changes, TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP);
    if (!has_one_step)
        repeat_step(changes);
    return TORC_OK;
}

/* A hand-over may fail, and the nodes make some of their own. So the step plans again from the result. */
static void hand_over(const struct order_facts *facts, struct order_changes *changes)
{
    const struct order_plan *plan = &changes->plan;
    struct order_handovers *handovers = &changes->handovers;
    changes->hands_over = true;
    for (uint32_t g = 1; g < facts->map->group_count; g++) {
        if (plan->leaders.leaders[g] == plan->shards[g].leader)
            continue;
        handovers->groups[handovers->count] = facts->map->groups[g].id;
        handovers->nodes[handovers->count++] = plan->leaders.leaders[g];
    }
    if (handovers->count > 0)
        changes->first.next_step = CLUSTER_STEP_LEADERS;
}

/* The nodes hand the shards to their wanted leaders within minutes, and spread the others by their number. While a
 * replica cannot lead, the map keeps its earlier wanted leaders: the nodes would otherwise shun that replica for good. */
static void choose_leaders(const struct order_facts *facts, struct order_changes *changes)
{
    const struct cluster_map *map = facts->map;
    const struct cluster_leader_plan *leaders = &changes->plan.leaders;
    const bool is_own = facts->order->kind == CLUSTER_ORDER_LEADERS;
    if (is_own && (facts->order->state == CLUSTER_ORDER_CANCELLING ||
                   facts->order->round >= HANDOVER_ROUNDS_MAX))
        return;
    order_plan_nodes(facts, &changes->plan);
    order_plan_leaders(facts, &changes->plan);
    const bool stores = changes->plan.all_can_lead || leaders->figures.by == CLUSTER_BY_VNODES;
    for (uint32_t g = 1; stores && g < map->group_count; g++) {
        if (leaders->wanted[g] != map->groups[g].wanted_leader)
            changes->kind = TORC__WIRE__PLACE__CHANGE_SET_LEADERS;
        if (leaders->wanted[g] != 0)
            list(changes, map->groups[g].id, leaders->wanted[g]);
    }
    changes->decision = cluster_figures_decision(&leaders->figures, CLUSTER_MOVES_LEADERS,
                                                 order_cause(facts->order));
    if (is_own)
        hand_over(facts, changes);
}

/* ---- Steps that take their part of a plan ---- */

static void add_shards(struct order_changes *changes)
{
    const struct cluster_map *later = &changes->plan.later;
    for (uint32_t g = later->group_count - changes->plan.added_count; g < later->group_count; g++)
        list(changes, later->groups[g].id, 0);
    make_each(changes, TORC__WIRE__PLACE__CHANGE_ADD_GROUP);
    changes->first.next_step = CLUSTER_STEP_EARLY_REPLICAS;
}

static void move_replicas(const struct order_facts *facts, const struct order_copies *copies,
                          struct order_changes *changes)
{
    const struct cluster_plan_figures *figures = &changes->plan.replicas.figures;
    struct cluster_decision *decision = &changes->decision;
    *decision =
        cluster_figures_decision(figures, CLUSTER_MOVES_REPLICAS, order_cause(facts->order));
    decision->count = copies->count;
    decision->bytes = copies->bytes;
    for (uint32_t i = 0; i < copies->count; i++) {
        list_replica(changes, copies->steps[i]);
        if (cluster_order_removes(facts->order, copies->moves[i].from)) {
            decision->subject = copies->moves[i].from;
            decision->before_per_mille = UINT32_MAX; /* The node is to be emptied. */
        }
    }
    make_one(changes, TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS);
    if (figures->is_cut && facts->order->round < ROUNDS_MAX)
        repeat_step(changes);
}

static void move_vnodes(const struct order_facts *facts, struct order_changes *changes)
{
    const struct cluster_map *map = facts->map, *later = &changes->plan.later;
    if (!changes->plan.vnodes.is_due)
        return;
    for (uint32_t v = 0; v < UINT32_C(1) << map->vnode_bits; v++) {
        if (later->targets[v] != map->targets[v])
            list(changes, v, later->targets[v]);
    }
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *stays = cluster_map_find_group(later, map->groups[g].id);
        uint32_t weight = cluster_map_weight(stays != NULL ? stays : &map->groups[g]);
        if (weight == 1)
            continue;
        changes->weighted[changes->weight_count] = map->groups[g].id;
        changes->weights[changes->weight_count++] = weight;
    }
    changes->kind = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    changes->decision = changes->plan.vnodes.decision;
    /* Each vnode that arrives makes a new map, but no other command changes targets beside an order. */
    changes->map_version = 0;
}

/* An order that empties nodes has moved its replicas early. Another plan would only follow the noise in the
 * figures, unless a repair has put replicas back on those nodes. */
static bool has_late_replicas(const struct order_facts *facts)
{
    const struct cluster_order *order = facts->order;
    for (uint32_t i = 0; i < order->node_count; i++) {
        if (cluster_order_removes(order, order->nodes[i]) &&
            cluster_map_has_replicas_on(facts->map, order->nodes[i]))
            return true;
    }
    return order->kind == CLUSTER_ORDER_REPLICAS || order_cause(order) == CLUSTER_CAUSE_GROW;
}

static enum torc_status follow_plan(const struct order_facts *facts, struct order_changes *changes)
{
    const struct order_plan *plan = &changes->plan;
    enum cluster_step step = facts->order->step;
    enum torc_status status = order_plan_make(facts, &changes->plan);
    if (status != TORC_OK)
        return status;
    uint64_t late_bytes = order_cause(facts->order) == CLUSTER_CAUSE_GROW ? plan->late.bytes : 0;
    changes->first.shards = plan->shards_then;
    if (step == CLUSTER_STEP_ADD_SHARDS || plan->added_count > 0) {
        add_shards(changes);
        changes->first.later_bytes = plan->early.bytes + plan->vnodes.decision.bytes + late_bytes;
    } else if (step == CLUSTER_STEP_EARLY_REPLICAS) {
        move_replicas(facts, &plan->early, changes);
        changes->first.later_bytes = plan->vnodes.decision.bytes + late_bytes;
    } else if (step == CLUSTER_STEP_VNODES) {
        move_vnodes(facts, changes);
        changes->first.later_bytes = late_bytes;
    } else {
        move_replicas(facts, &plan->late, changes);
        changes->first.later_bytes = 0;
    }
    return TORC_OK;
}

/* ---- Any step ---- */

static enum torc_status find_changes(const struct order_facts *facts, struct order_changes *changes)
{
    if (!cluster_order_is_exclusive(facts->order)) {
        changes->first.next_step = CLUSTER_STEP_END; /* An order of one step has its result. */
        return TORC_OK;
    }
    switch (facts->order->step) {
    case CLUSTER_STEP_KEEP_VNODES:
        keep_vnodes(facts, changes);
        return TORC_OK;
    case CLUSTER_STEP_KEEP_REPLICAS:
        keep_replicas(facts, changes);
        return TORC_OK;
    case CLUSTER_STEP_NODES:
    case CLUSTER_STEP_REMOVE_NODES:
        remove_nodes(facts, changes);
        return TORC_OK;
    case CLUSTER_STEP_REMOVE_SHARDS:
        return remove_shards(facts, changes);
    case CLUSTER_STEP_LATE_REPLICAS:
        return has_late_replicas(facts) ? follow_plan(facts, changes) : TORC_OK;
    case CLUSTER_STEP_LEADERS:
        choose_leaders(facts, changes);
        return TORC_OK;
    default:
        return follow_plan(facts, changes);
    }
}

static struct order_changes *changes_new(const struct order_facts *facts)
{
    const struct cluster_order *order = facts->order;
    struct order_changes *changes = base_alloc_zero(facts->map->allocator, sizeof(*changes));
    changes->allocator = facts->map->allocator;
    changes->kind = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    changes->count = 1;
    changes->map_version = facts->map->version;
    torc__wire__order_step__init(&changes->first);
    changes->first.revision = order->revision;
    changes->first.step = order->step;
    changes->first.round = order->round;
    changes->first.next_step = order->step + 1;
    changes->first.shards = order->shards;
    changes->first.later_bytes = order->later_bytes;
    return changes;
}

struct order_changes *order_step(const struct order_facts *facts, struct order_verdict *ret_verdict)
{
    TORC_ASSERT(cluster_order_is_under_way(facts->order));
    TORC_ASSERT(facts->newcomer_count == 0);
    order_find_wait(facts, ret_verdict);
    ret_verdict->reason = order_verdict_reason(ret_verdict);
    if (ret_verdict->wait != ORDER_WAIT_NONE)
        return NULL;
    struct order_changes *changes = changes_new(facts);
    if (find_changes(facts, changes) == TORC_OK) {
        changes->decision.time_ms = facts->unix_ms;
        return changes;
    }
    ret_verdict->wait = ORDER_WAIT_NO_PLAN;
    ret_verdict->reason = changes->plan.refusal;
    order_changes_free(changes);
    return NULL;
}
