/*
 * With --zones, the five nodes of a run with repairs stand on two to four machines, in up to three zones.
 * Machines and zones fail as a whole, nodes restart on other machines, and the operator uses the planners of
 * `grow` and `replica balance`. The first map has no labels: the nodes report them.
 */
#include <string.h>

#include "ring/order/tolerance.h"
#include "ring/plan/nodes/replica_plan.h"
#include "tests/sim/faults.h"
#include "tests/sim/operator.h"
#include "tests/sim/sim.h"

enum { DOWN_US_MAX = 12000000 }; /* Often longer than replace_after. */

bool zones_are_wanted(const struct sim *sim)
{
    return sim->options.narrowing.zones && repairs_are_wanted(sim);
}

void zones_draw(struct sim *sim)
{
    struct base_prng prng = base_prng_seeded(sim->options.seed ^ UINT64_C(0x7A6F6E6573));
    struct sim_zones *zones = &sim->zones;
    zones->machine_count = (uint32_t)base_prng_range(&prng, 2, 4);
    zones->zone_count = (uint32_t)base_prng_range(&prng, 0, 3);
    for (uint32_t i = 0; i < SIM_NODES_MAX; i++)
        zones->machines[i] = i < zones->machine_count
                                 ? i
                                 : (uint32_t)base_prng_range(&prng, 0, zones->machine_count - 1);
}

void zones_label(const struct sim *sim, uint32_t index, char ret_host[CLUSTER_HOST_SIZE],
                 char ret_zone[CLUSTER_ZONE_SIZE])
{
    const struct sim_zones *zones = &sim->zones;
    if (zones_are_wanted(sim) || sim->options.narrowing.orders)
        snprintf(ret_host, CLUSTER_HOST_SIZE, "machine-%u", zones->machines[index]);
    if (zones_are_wanted(sim) && zones->zone_count > 0)
        snprintf(ret_zone, CLUSTER_ZONE_SIZE, "zone-%u",
                 zones->machines[index] % zones->zone_count);
}

/* ---- Faults ---- */

/* The power fails on one machine, or in its whole zone. The nodes come back one by one. */
static void fail_together(struct sim *sim)
{
    const struct sim_zones *zones = &sim->zones;
    uint32_t places =
        zones->zone_count > 1 && sim_chance(sim, 600) ? zones->zone_count : zones->machine_count;
    uint64_t place = sim_draw(sim, 0, places - 1), down_us = sim_draw(sim, 1, DOWN_US_MAX);
    sim_trace(sim, "place fails", SIM_EVERYWHERE, place, places, 0);
    for (struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        if (zones->machines[host->index] % places != place || !fault_is_crashable(sim, host))
            continue;
        host_crash(sim, host, true /* power */);
        fault_start_in(sim, host, down_us + fault_while_us(sim));
    }
}

/* As a container does that is started elsewhere with its volume. */
static void move_node(struct sim *sim)
{
    struct sim_host *host = fault_any_host(sim);
    if (fault_crash(sim, host, false /* power */))
        sim->zones.machines[host->index] = (uint32_t)sim_draw(sim, 0, sim->zones.machine_count - 1);
}

/* ---- The operator ---- */

/* Plans as `replica balance` does, or else as an order does that gives nodes their shares. */
static size_t plan(const struct sim *sim, const struct cluster_map *map, bool is_order,
                   struct cluster_replacement ret_steps[CLUSTER_GROUPS_MAX])
{
    enum cluster_liveness liveness[SIM_NODES_MAX];
    for (uint32_t i = 0; i < map->node_count; i++)
        liveness[i] =
            sim->hosts[map->nodes[i].id - 1].node == NULL ? CLUSTER_SILENT : CLUSTER_ALIVE;
    static const struct cluster_shard_facts shards[SIM_GROUPS_MAX];
    static const struct cluster_disk disks[SIM_NODES_MAX];
    static struct cluster_replica_plan planned;
    struct cluster_plan_options options = order_tolerance_of_nodes(CLUSTER_BY_VNODES);
    options.is_exact = !is_order;
    cluster_replica_plan(&(struct cluster_facts){map, liveness, shards, disks}, &options,
                         is_order ? CLUSTER_DRAINED_MOVE : CLUSTER_DRAINED_STAY, &planned);
    memcpy(ret_steps, planned.steps, planned.figures.count * sizeof(*ret_steps));
    return planned.figures.count;
}

static void order(struct sim *sim, const struct cluster_map *map, bool is_order)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    uint64_t replicas[SIM_GROUPS_MAX * SIM_NODES_MAX];
    uint32_t nodes[SIM_GROUPS_MAX * SIM_NODES_MAX];
    size_t count = plan(sim, map, is_order, steps);
    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++) {
        replicas[i] = steps[i].replica;
        nodes[i] = steps[i].node;
    }
    check_spread_plan(sim, map, replicas, nodes, count);
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = replicas;
    replace.nodes = nodes;
    replace.n_replicas = replace.n_nodes = count;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    sim_trace(sim, "planned moves", SIM_TOOL, count, is_order, 0);
    map_change(sim, &place);
}

void zones_continue(struct sim *sim, const struct cluster_map *map)
{
    if (sim->healed) {
        /* A dead node keeps its place in the rule until the operator gives it up. */
        for (uint32_t i = 0; i < map->node_count; i++) {
            if (sim->hosts[map->nodes[i].id - 1].lost &&
                map->nodes[i].state != CLUSTER_NODE_REMOVED)
                repairs_set_state(sim, map->nodes[i].id, CLUSTER_NODE_REMOVED);
        }
        order(sim, map, false /* is_order */);
        return;
    }
    uint64_t kind = sim_draw(sim, 0, 19);
    bool may_fail = sim->born && sim->now_us >= sim->quiet_until_us;
    const struct cluster_map_node *node = &map->nodes[sim_draw(sim, 0, map->node_count - 1)];
    if (kind < 2 && may_fail)
        fail_together(sim);
    else if (kind == 2 && may_fail)
        move_node(sim);
    else if (kind == 3 || (kind == 4 && node->state == CLUSTER_NODE_ACTIVE))
        order(sim, map, kind == 4 /* is_order */);
}

bool zones_are_at_rest(const struct sim *sim, const struct cluster_map *map)
{
    static struct cluster_replacement steps[CLUSTER_GROUPS_MAX];
    for (const struct sim_host *host = sim->hosts; host < sim->hosts + sim->options.nodes; host++) {
        const struct cluster_map_node *node = cluster_map_find_node(map, host->id);
        struct cluster_map_node wanted = {0};
        zones_label(sim, host->index, wanted.host, wanted.zone);
        if (node == NULL ? !host->lost && !cluster_map_had_node(map, host->id)
                         : host->lost || strcmp(node->host, wanted.host) != 0 ||
                               strcmp(node->zone, wanted.zone) != 0)
            return false;
    }
    return plan(sim, map, false /* is_order */, steps) == 0;
}
