/*
 * The times in which automatic balancing has to wait: nodes that are down, upgrades, restores, recoveries, pauses
 * and reports that do not come. Repairs are planned as the leader of shard 0 plans them.
 */
#include "tests/sim/weeks/world.h"

static uint64_t hours_from_now(struct world *world, uint32_t hours_max)
{
    return world->now_ms + (1 + world_draw(world, hours_max)) * HOUR_MS;
}

/* One node is down at a time, so no shard loses its majority. */
static void stop_node(struct world *world, uint64_t until_ms)
{
    const struct cluster_map *map = &world->map;
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (!world_is_up(world, map->nodes[at].id))
            return;
    }
    struct node *node = &world->nodes[map->nodes[world_draw(world, map->node_count)].id];
    node->down_since_ms = world->now_ms;
    node->down_until_ms = until_ms;
}

static double bytes_if_dead(const struct world *world, uint64_t replica)
{
    for (const struct cluster_map_group *group = world->map.groups;
         group < world->map.groups + world->map.group_count; group++) {
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].id == replica && !world_is_up(world, group->replicas[i].node))
                return world->shards[group->id].bytes;
        }
    }
    return 0;
}

static void repair(struct world *world)
{
    const struct cluster_map *map = &world->map;
    struct balancer_node nodes[CLUSTER_MAP_NODES_MAX];
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_replacement steps[SHARD_IDS];
    uint64_t replicas[SHARD_IDS];
    uint32_t places[SHARD_IDS];
    bool is_needed = false;
    world_tell_nodes(world, nodes);
    for (uint32_t at = 0; at < map->node_count; at++) {
        liveness[at] = nodes[at].liveness;
        is_needed |= liveness[at] == CLUSTER_DEAD || map->nodes[at].state != CLUSTER_NODE_ACTIVE;
    }
    size_t count = is_needed ? cluster_repair_plan(map, liveness, steps, SHARD_IDS) : 0;
    if (count == 0)
        return;
    for (size_t i = 0; i < count; i++) {
        replicas[i] = steps[i].replica;
        places[i] = steps[i].node;
        world->repaired_bytes += bytes_if_dead(world, steps[i].replica);
    }
    Torc__Wire__ReplaceReplicas body = TORC__WIRE__REPLACE_REPLICAS__INIT;
    body.replicas = replicas;
    body.nodes = places;
    body.n_replicas = body.n_nodes = count;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    change.replace_replicas = &body;
    world_order(world, &change);
}

static void pause_moves(struct world *world)
{
    Torc__Wire__MoveSettings body = TORC__WIRE__MOVE_SETTINGS__INIT;
    body.paused = world->now_ms < world->paused_until_ms;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_SET_MOVES;
    change.set_moves = &body;
    world_change(world, &change);
}

static void mark_restore(struct world *world)
{
    bool is_loading = world->now_ms < world->loading_until_ms;
    if (is_loading == cluster_map_is_loading(&world->map))
        return;
    world->map.settings.loading[0] = is_loading ? 'x' : '\0';
    world->map.settings.first_limits = world->map.limits;
    world->map.settings.version++;
    world->map.version++;
}

/* Half of the faults begin when the hot spot has just moved, since the balancer then wants to act. */
static bool strikes(struct world *world)
{
    bool is_tempting = world->now_ms - world->tenants.shifted_ms < HOUR_MS;
    return world_happens(world, is_tempting ? 8 * HOUR_MS : 28 * DAY_MS);
}

void world_inject_faults(struct world *world)
{
    const struct cluster_map *map = &world->map;
    if ((world->scenario->traits & RESTARTS) && world_happens(world, 2 * DAY_MS))
        stop_node(world, world->now_ms + (1 + world_draw(world, 4)) * STEP_MS);
    if (!(world->scenario->traits & FAILURES))
        return;
    if (world_happens(world, 7 * DAY_MS))
        stop_node(world, hours_from_now(world, 12));
    if (strikes(world))
        world->upgrade_until_ms = hours_from_now(world, 12);
    if (strikes(world))
        world->held_until_ms = hours_from_now(world, 8);
    if (strikes(world))
        world->paused_until_ms = hours_from_now(world, 12);
    if (strikes(world) && !world->is_between_steps)
        world->loading_until_ms = hours_from_now(world, 8);
    if (strikes(world))
        world->shards[map->owners[0]].mute_until_ms = hours_from_now(world, 8);
    pause_moves(world);
    mark_restore(world);
    repair(world);
}
