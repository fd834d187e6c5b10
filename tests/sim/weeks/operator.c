#include "tests/sim/weeks/operator.h"

#include <stdlib.h>

#include "lib/base/assert.h"
#include "ring/plan/vnodes/balancer.h"

enum { CANCELS_MAX = 2 };

/* Orders a target for each vnode, with the measure of the map and these weights. */
static void order_targets(struct world *world, uint32_t *targets, uint32_t *weights,
                          enum cluster_cause cause)
{
    const struct cluster_map *map = &world->map;
    uint32_t groups[SHARD_IDS], *vnodes = calloc(world->tenants.count, sizeof(*vnodes));
    TORC_ASSERT(vnodes != NULL);
    for (uint32_t v = 0; v < world->tenants.count; v++)
        vnodes[v] = v;
    for (uint32_t g = 1; g < map->group_count; g++)
        groups[g - 1] = map->groups[g].id;
    Torc__Wire__BalanceChoice choice = TORC__WIRE__BALANCE_CHOICE__INIT;
    choice.by = map->balancing.by;
    choice.groups = groups;
    choice.weights = weights;
    choice.n_groups = choice.n_weights = map->group_count - 1;
    Torc__Wire__Decision decision = TORC__WIRE__DECISION__INIT;
    decision.time_ms = EPOCH_MS + world->now_ms;
    decision.cause = cause;
    decision.by = map->balancing.by;
    if (cause == CLUSTER_CAUSE_SHRINK) { /* It empties the last shard. */
        decision.subject = map->groups[map->group_count - 1].id;
        decision.before_per_mille = UINT32_MAX;
    }
    Torc__Wire__SetTargets body = TORC__WIRE__SET_TARGETS__INIT;
    body.vnodes = vnodes;
    body.targets = targets;
    body.n_vnodes = body.n_targets = world->tenants.count;
    body.choice = weights == NULL ? NULL : &choice;
    body.decision = &decision;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    change.set_targets = &body;
    world_order(world, &change);
    world->cancelled_ms = cause == CLUSTER_CAUSE_CANCEL ? world->now_ms : 0;
    free(vnodes);
}

/* Does what `torc-admin rebalance --weight SHARD=WEIGHT` does: it plans by the present amounts. */
static void rebalance(struct world *world, uint32_t shard, uint32_t weight,
                      enum cluster_cause cause)
{
    const struct cluster_map *map = &world->map;
    uint32_t count = world->tenants.count, weights[SHARD_IDS];
    struct ring_balance_shard shards[SHARD_IDS];
    struct ring_balance_vnode *vnodes = calloc(count, sizeof(*vnodes));
    uint32_t *targets = calloc(count, sizeof(*targets));
    TORC_ASSERT(vnodes != NULL && targets != NULL);
    bool by_load = map->balancing.by == CLUSTER_BY_LOAD;
    for (uint32_t g = 1; g < map->group_count; g++) {
        weights[g - 1] = map->groups[g].id == shard ? weight : cluster_map_weight(&map->groups[g]);
        shards[g - 1] =
            (struct ring_balance_shard){.id = map->groups[g].id, .weight = weights[g - 1]};
    }
    for (uint32_t v = 0; v < count; v++) {
        const struct vnode *vnode = &world->tenants.vnodes[v];
        vnodes[v] = (struct ring_balance_vnode){
            .owner = map->owners[v],
            .target = map->targets[v],
            .bytes = (uint64_t)vnode->present_bytes,
            .amount = (uint64_t)(by_load ? vnode->present_load : vnode->present_bytes)};
    }
    const struct ring_balance_request request = {.by_load = by_load,
                                                 .vnodes = vnodes,
                                                 .vnode_count = count,
                                                 .shards = shards,
                                                 .shard_count = map->group_count - 1,
                                                 .tolerance_per_mille = 50,
                                                 .goal_per_mille = 25,
                                                 .steps_max = 1000000};
    struct ring_balance_result result;
    enum torc_status status = ring_balance(map->allocator, &request, targets, &result);
    TORC_ASSERT(status == TORC_OK);
    order_targets(world, targets, weights, cause);
    free(targets);
    free(vnodes);
}

/* ---- The script ---- */

static void weigh_shard(struct operator_state *state, struct world *world)
{
    (void)state;
    rebalance(world, world->map.groups[1].id, 2, CLUSTER_CAUSE_OPERATOR);
}

/* The shard stays in the map, where it looks starved. */
static void empty_shard(struct operator_state *state, struct world *world)
{
    (void)state;
    rebalance(world, world->map.groups[2].id, 0, CLUSTER_CAUSE_OPERATOR);
}

static void add_nodes(struct operator_state *state, struct world *world)
{
    (void)state;
    world->is_between_steps = true;
    for (int i = 0; i < ZONES; i++)
        world_add_node(world);
}

static void add_shards(struct operator_state *state, struct world *world)
{
    (void)state;
    for (int i = 0; i < 4; i++)
        world_add_shard(world);
}

static void fill_shards(struct operator_state *state, struct world *world)
{
    (void)state;
    rebalance(world, 0 /* no shard */, 0, CLUSTER_CAUSE_GROW);
    world->is_between_steps = false;
}

static void begin_shrink(struct operator_state *state, struct world *world)
{
    state->leaving_shard = world->map.groups[world->map.group_count - 1].id;
    world->is_between_steps = true;
    rebalance(world, state->leaving_shard, 0, CLUSTER_CAUSE_SHRINK);
}

static void remove_shard(struct operator_state *state, struct world *world)
{
    Torc__Wire__RemoveGroup removal = TORC__WIRE__REMOVE_GROUP__INIT;
    Torc__Wire__CloseGroup closing = TORC__WIRE__CLOSE_GROUP__INIT;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    removal.id = closing.id = state->leaving_shard;
    change.change_case = TORC__WIRE__PLACE__CHANGE_REMOVE_GROUP;
    change.remove_group = &removal;
    world_order(world, &change);
    change.change_case = TORC__WIRE__PLACE__CHANGE_CLOSE_GROUP;
    change.close_group = &closing;
    world_order(world, &change);
}

static void remove_nodes(struct operator_state *state, struct world *world)
{
    (void)state;
    for (uint32_t i = 1; i <= ZONES; i++) {
        Torc__Wire__SetNodeState body = TORC__WIRE__SET_NODE_STATE__INIT;
        body.node = world->scenario->nodes + i;
        body.state = CLUSTER_NODE_REMOVED;
        Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
        change.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE;
        change.set_node_state = &body;
        world_order(world, &change);
    }
    world->is_between_steps = false;
}

static const struct step {
    uint64_t wait_ms; /* After the step before. */
    bool waits_for_moves;
    void (*take)(struct operator_state *state, struct world *world);
} script[] = {
    {3 * DAY_MS, false, weigh_shard},   {DAY_MS, false, empty_shard},
    {4 * DAY_MS, false, add_nodes},     {8 * STEP_MS, false, add_shards},
    {8 * STEP_MS, false, fill_shards},  {6 * DAY_MS, false, begin_shrink},
    {10 * HOUR_MS, true, remove_shard}, /* The command was interrupted, and is run again. */
    {STEP_MS, false, remove_nodes},
};

static bool has_own_vnode_moves(const struct world *world)
{
    for (uint32_t v = 0; v < world->tenants.count && !world->has_foreign_moves; v++) {
        if (world->map.targets[v] != world->map.owners[v])
            return true;
    }
    return false;
}

void operator_act(struct operator_state *state, struct world *world)
{
    if (!(world->scenario->traits & OPERATOR) || cluster_map_is_loading(&world->map))
        return;
    if (state->cancel_count < CANCELS_MAX && has_own_vnode_moves(world) &&
        (state->cancel_count == 0 || world_draw(world, 8) == 0)) {
        state->cancel_count++;
        order_targets(world, world->map.owners, NULL, CLUSTER_CAUSE_CANCEL);
        return;
    }
    if (state->next == sizeof(script) / sizeof(script[0]))
        return;
    const struct step *step = &script[state->next];
    if (world->now_ms < state->at_ms + step->wait_ms ||
        (step->waits_for_moves && world_has_moves(world)))
        return;
    step->take(state, world);
    state->next++;
    state->at_ms = world->now_ms;
}
