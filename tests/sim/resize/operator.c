/*
 * The operator gives orders. At their steps machines fail or die, and cancels and competing commands arrive.
 */
#include "ring/cluster/order_codec.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum {
    LOOK_US = 3000, /* Most steps take longer. */
    PAUSE_US_MAX = 1500000,
    DOWN_US_MAX = 6000000,
    SHARDS_MAX = 4,
    /* The orders that are under way then still find ids for their shards in the simulator's tables. */
    LAST_ORDER_GROUP = SIM_GROUPS_MAX - 2 * SHARDS_MAX,
};

/* ---- Machines ---- */

void resize_draw(struct sim *sim)
{
    struct sim_resize *resize = &sim->resize;
    bool has_pair = sim_chance(sim, 650);
    uint32_t count = SIM_NODES_MAX - has_pair,
             pair = has_pair ? (uint32_t)sim_draw(sim, 0, count - 1) : count;
    sim->zones.machine_count = count;
    sim->zones.zone_count = 0;
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++)
        sim->zones.machines[i] = i - (i > pair);
    resize->first_machines = (uint32_t)sim_draw(sim, 3, count);
    resize->spare = has_pair && sim_chance(sim, 700) ? 1U << pair : 0;
    while (count - (uint32_t)__builtin_popcount(resize->spare) > 3)
        resize->spare |= 1U << sim_draw(sim, 0, count - 1);
    resize->disturbed = (uint32_t)sim_draw(sim, 100, 700);
}

static uint32_t nodes_before(const struct sim *sim, uint32_t machine)
{
    uint32_t count = 0;
    while (count < SIM_NODES_MAX && sim->zones.machines[count] < machine)
        count++;
    return count;
}

uint32_t resize_first_nodes(const struct sim *sim)
{
    return nodes_before(sim, sim->resize.first_machines);
}

uint32_t resize_first_node_of(const struct sim *sim, uint32_t group, uint32_t replica)
{
    uint32_t machine = (group + replica) % sim->resize.first_machines;
    return group % 2 == 0 ? nodes_before(sim, machine) + 1 : nodes_before(sim, machine + 1);
}

static uint32_t machine_of(const struct sim *sim, uint32_t node)
{
    return 1U << sim->zones.machines[node - 1];
}

static uint32_t machines_in(const struct sim *sim, const struct cluster_map *map)
{
    uint32_t machines = 0;
    for (uint32_t at = 0; at < map->node_count; at++)
        machines |= machine_of(sim, map->nodes[at].id);
    return machines;
}

static uint32_t one_of(struct sim *sim, uint32_t machines)
{
    uint32_t machine = 0;
    while (machines != 0 && (machine & machines) == 0)
        machine = 1U << sim_draw(sim, 0, SIM_NODES_MAX - 1);
    return machine;
}

/* Only one machine dies, because two may have two of a shard's three replicas. */
static void cut_power(struct sim *sim, uint32_t machine, bool for_good)
{
    uint64_t down_us = sim_draw(sim, 1, sim_chance(sim, 300) ? DOWN_US_MAX : PAUSE_US_MAX);
    if (machine == 0 || sim->now_us < sim->quiet_until_us || (for_good && sim->resize.dead != 0))
        return;
    sim_trace(sim, for_good ? "machine dies" : "machine fails", SIM_EVERYWHERE, machine, 0, 0);
    sim->resize.dead |= for_good ? machine : 0;
    sim->coverage->machines_died += for_good;
    for (struct sim_host *host = sim->hosts; host < sim->hosts + SIM_NODES_MAX; host++) {
        if (machine_of(sim, host->id) != machine)
            continue;
        if (host->node != NULL)
            host_crash(sim, host, true /* power */);
        host->lost |= for_good;
        fault_start_in(sim, host, down_us + fault_while_us(sim));
    }
}

bool resize_disturb_swap(struct sim *sim, const struct sim_host *host)
{
    for (uint32_t g = 0; g <= sim->group_last && !sim->healed && sim->resize.dead == 0; g++) {
        const struct consensus_members *members = shard_node_members(host->node, g);
        if (members == NULL || !consensus_members_are_joint(members))
            continue;
        uint32_t joining =
                     machine_of(sim, consensus_members_find(members, members->swap.joining)->node),
                 leaving =
                     machine_of(sim, consensus_members_find(members, members->swap.leaving)->node);
        if (!sim_chance(sim, joining == leaving ? 300 : 10))
            continue;
        cut_power(sim, one_of(sim, (joining | leaving) & sim->resize.spare), true /* for_good */);
        sim->coverage->machines_died_swapping += joining == leaving && sim->resize.dead != 0;
        return sim->resize.dead != 0;
    }
    return false;
}

/* ---- Commands ---- */

static void send_change(struct sim *sim, Torc__Wire__ChangeOrder *change)
{
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_CHANGE_ORDER;
    place.change_order = change;
    map_change(sim, &place);
}

/* Names the nodes of the machines that have no replicas. Returns false if it had to add one to the map first. */
static bool name_joiners(struct sim *sim, const struct cluster_map *map, uint32_t machines,
                         struct cluster_order *wish)
{
    bool has_all = true;
    for (uint32_t node = 1; node <= SIM_NODES_MAX; node++) {
        if ((machine_of(sim, node) & machines) == 0 || cluster_map_has_replicas_on(map, node))
            continue;
        bool is_spare = (machine_of(sim, node) & sim->resize.spare) != 0;
        if (cluster_map_find_node(map, node) != NULL)
            (void)cluster_order_set_role(wish, node,
                                         is_spare ? CLUSTER_ROLE_JOINS : CLUSTER_ROLE_GAINS);
        if (cluster_map_had_node(map, node))
            continue;
        has_all = false;
        repairs_add_node(sim, &sim->hosts[node - 1], 0 /* replaces */);
    }
    return has_all;
}

/* Without a machine that leaves, the order is a grow. */
static void give(struct sim *sim, const struct cluster_map *map, uint32_t leaver)
{
    const struct sim_resize *resize = &sim->resize;
    struct cluster_order wish = {
        .by = (enum cluster_measure)sim_draw(sim, CLUSTER_BY_VNODES, CLUSTER_BY_LOAD)};
    bool is_dead = (leaver & resize->dead) != 0;
    if ((!is_dead && map->next_group > LAST_ORDER_GROUP) ||
        !name_joiners(sim, map, leaver == 0 ? ~resize->dead : ~resize->spare, &wish))
        return;
    wish.kind = leaver == 0            ? CLUSTER_ORDER_GROW
                : wish.node_count == 0 ? CLUSTER_ORDER_SHRINK
                                       : CLUSTER_ORDER_REPLACE;
    for (uint32_t at = 0; at < map->node_count; at++) {
        uint32_t node = map->nodes[at].id;
        if (machine_of(sim, node) == leaver)
            (void)cluster_order_set_role(&wish, node,
                                         is_dead ? CLUSTER_ROLE_DEAD : CLUSTER_ROLE_LEAVES);
        else if (leaver == 0 && wish.node_count == 0 &&
                 (machine_of(sim, node) & resize->spare) == 0)
            (void)cluster_order_set_role(&wish, node, CLUSTER_ROLE_GAINS);
    }
    if (wish.kind == CLUSTER_ORDER_GROW)
        wish.shards = (uint32_t)sim_draw(sim, 2, SHARDS_MAX);
    else if (!is_dead)
        wish.shards = (uint32_t)sim_draw(sim, 0, 2);
    Torc__Wire__Order message = cluster_order_message(&wish, &(Torc__Wire__ShardWish){0});
    Torc__Wire__ChangeOrder change = TORC__WIRE__CHANGE_ORDER__INIT;
    change.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_GIVE;
    change.give = &message;
    sim_trace(sim, "give order", SIM_TOOL, wish.kind, leaver, wish.shards);
    send_change(sim, &change);
}

static void give_any(struct sim *sim, const struct cluster_map *map)
{
    give(sim, map,
         sim_chance(sim, 400) ? 0 : one_of(sim, sim->resize.spare & machines_in(sim, map)));
}

static void cancel(struct sim *sim, const struct cluster_map *map)
{
    Torc__Wire__ChangeOrder change = TORC__WIRE__CHANGE_ORDER__INIT;
    change.action_case = TORC__WIRE__CHANGE_ORDER__ACTION_CANCEL;
    change.cancel = map->order.number;
    sim_trace(sim, "cancel order", SIM_TOOL, change.cancel, map->order.step, 0);
    send_change(sim, &change);
}

/* As `rebalance --weight` of an older tool, which knows no orders. */
static void empty_shard(struct sim *sim, const struct cluster_map *map)
{
    for (uint32_t vnode = 0; vnode < 1U << map->vnode_bits; vnode++) {
        if (map->targets[vnode] == map->groups[map->group_count - 1].id)
            moves_order(sim, vnode, map->groups[1].id);
    }
}

/* As `replica replace`. Orders rarely move a replica within its machine, where one failure takes both of its copies. */
static void move_within_machine(struct sim *sim, const struct cluster_map *map)
{
    const struct cluster_map_group *group = &map->groups[sim_draw(sim, 0, map->group_count - 1)];
    for (uint32_t i = 0; i < group->replica_count; i++) {
        for (uint32_t at = 0; at < map->node_count; at++) {
            uint32_t node = map->nodes[at].id;
            if (machine_of(sim, node) != machine_of(sim, group->replicas[i].node) ||
                cluster_map_replica_on(group, node) != NULL)
                continue;
            repairs_replace(sim, group->id, group->replicas[i].id, node);
            return;
        }
    }
}

static void disturb(struct sim *sim, const struct cluster_map *map)
{
    const struct sim_host *leader = host_leader(sim, CLUSTER_PLACEMENT_GROUP);
    uint64_t kind = sim_draw(sim, 0, 19);
    if (kind < 1)
        cancel(sim, map);
    else if (kind < 11)
        give_any(sim, map);
    else if (kind < 16)
        empty_shard(sim, map);
    else if (kind < 19)
        cut_power(sim,
                  machine_of(sim, (kind < 18 && leader != NULL ? leader : fault_any_host(sim))->id),
                  false /* for_good */);
    else
        cut_power(sim, one_of(sim, sim->resize.spare & machines_in(sim, map)), true /* for_good */);
}

/* Half of the orders have a step at which they are cancelled. With an equal chance at each step, few would reach
 * the last ones. */
static bool meets_cancel(const struct sim *sim, const struct cluster_order *order)
{
    struct base_prng prng = base_prng_seeded(sim->options.seed << 16 ^ order->number);
    return order->state == CLUSTER_ORDER_RUNNING && base_prng_chance(&prng, 1, 2) &&
           order->step == base_prng_range(&prng, CLUSTER_STEP_NODES, CLUSTER_STEP_REMOVE_NODES);
}

void resize_continue(struct sim *sim)
{
    struct sim_resize *resize = &sim->resize;
    const struct cluster_map *map = moves_map(sim);
    sim_push(sim, (struct sim_event){.at_us = sim->now_us + LOOK_US, .type = SIM_REPAIRS});
    if (map == NULL)
        return;
    uint64_t step = map->order.revision << 32 | map->order.step << 16 | map->order.round;
    bool is_new = step != resize->seen_step, is_due = sim->now_us >= resize->act_at_us;
    resize->seen_step = step;
    if (is_due)
        resize->act_at_us = sim->now_us + sim_draw(sim, 1, PAUSE_US_MAX);
    if (is_due && (resize->dead & machines_in(sim, map)) != 0)
        give(sim, map, resize->dead);
    if (sim->healed)
        return;
    if (is_due && resize->dead == 0 && sim_chance(sim, 200))
        move_within_machine(sim, map);
    if (is_new && meets_cancel(sim, &map->order))
        cancel(sim, map);
    else if (is_due && !cluster_order_is_under_way(&map->order))
        give_any(sim, map);
    else if ((is_new || is_due) && sim_chance(sim, resize->disturbed))
        disturb(sim, map);
}
