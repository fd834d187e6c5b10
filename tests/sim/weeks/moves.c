/*
 * Carries out what the map wants: copies vnodes and replicas at a limited rate, hands shards over to their
 * leaders, and works out how full the disks are.
 */
#include "ring/balancer/moves.h"
#include "ring/plan/nodes/leaders.h"
#include "tests/sim/weeks/world.h"

#define COPY_RATE (8 * MIB) /* Per second, for each shard. */

/* ---- Vnodes ---- */

/* Returns the bytes that each shard may send in this step. */
static double step_budget(const struct world *world)
{
    const struct cluster_map *map = &world->map;
    bool are_automatic = balancer_moves_are_automatic(map);
    uint64_t throttle = are_automatic ? balancer_moves_bytes_max(map) : 0;
    if (map->moves.paused ||
        (are_automatic && balancer_moves_wait_ms(map, EPOCH_MS + world->now_ms) > 0))
        return 0;
    return (throttle != 0 ? (double)throttle : COPY_RATE) * STEP_MS / 1000;
}

static void publish(struct world *world, uint32_t vnode)
{
    Torc__Wire__VnodeOwner owner = TORC__WIRE__VNODE_OWNER__INIT, *owners[] = {&owner};
    owner.vnode = vnode;
    owner.group = world->map.targets[vnode];
    owner.epoch = world->map.orders[vnode];
    Torc__Wire__Publish body = TORC__WIRE__PUBLISH__INIT;
    body.owners = owners;
    body.n_owners = 1;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_PUBLISH;
    change.publish = &body;
    world_change(world, &change);
}

static void copy_vnodes(struct world *world)
{
    const struct cluster_map *map = &world->map;
    bool has_sent[SHARD_IDS] = {false}, has_more[SHARD_IDS] = {false};
    double budget = step_budget(world);
    if (budget == 0)
        return;
    for (uint32_t v = 0; v < world->tenants.count; v++) {
        uint32_t from = map->owners[v];
        struct shard *source = &world->shards[from];
        if (map->targets[v] == from || has_more[from])
            continue;
        bool can_send = source->leader != 0 && world->shards[map->targets[v]].leader != 0;
        source->sent += can_send && !has_sent[from] ? budget : 0;
        has_sent[from] = true;
        has_more[from] = !can_send || source->sent < world->tenants.vnodes[v].present_bytes;
        if (has_more[from])
            continue;
        source->sent -= world->tenants.vnodes[v].present_bytes;
        publish(world, v);
    }
    for (uint32_t id = 0; id < map->next_group; id++)
        world->shards[id].sent = has_more[id] ? world->shards[id].sent : 0;
}

/* ---- Replicas ---- */

struct members {
    Torc__Wire__Group group;
    Torc__Wire__Replica replicas[CLUSTER_REPLICAS_MAX], *pointers[CLUSTER_REPLICAS_MAX];
};

static Torc__Wire__Group *members_of(struct cluster_map_group *group, struct members *members)
{
    torc__wire__group__init(&members->group);
    members->group.id = group->id;
    members->group.order = group->order;
    members->group.reported_slot = group->reported_slot + 1;
    members->group.replicas = members->pointers;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].fate != CLUSTER_STAYS)
            continue;
        Torc__Wire__Replica *replica = &members->replicas[i];
        torc__wire__replica__init(replica);
        replica->id = group->replicas[i].id;
        replica->node = group->replicas[i].node;
        replica->voter = group->replicas[i].used = true;
        members->pointers[members->group.n_replicas++] = replica;
    }
    return &members->group;
}

/* Returns true if the group changes its members, and its new replicas now have all data. */
static bool copy_replicas(struct world *world, const struct cluster_map_group *group)
{
    struct shard *shard = &world->shards[group->id];
    bool can_copy = cluster_repair_is_under_way(&world->map, group);
    for (uint32_t i = 0; can_copy && i < group->replica_count; i++)
        can_copy = group->replicas[i].voter || world_is_up(world, group->replicas[i].node);
    if (!can_copy)
        return false;
    shard->rebuilt += COPY_RATE * STEP_MS / 1000;
    if (shard->rebuilt < shard->bytes)
        return false;
    shard->rebuilt = 0;
    return true;
}

static void change_members(struct world *world)
{
    static struct members members[SHARD_IDS];
    Torc__Wire__Group *groups[SHARD_IDS];
    Torc__Wire__ReportMembers body = TORC__WIRE__REPORT_MEMBERS__INIT;
    body.groups = groups;
    for (uint32_t g = 0; g < world->map.group_count; g++) {
        if (copy_replicas(world, &world->map.groups[g]))
            groups[body.n_groups++] = members_of(&world->map.groups[g], &members[g]);
    }
    if (body.n_groups == 0)
        return;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_REPORT_MEMBERS;
    change.report_members = &body;
    world_change(world, &change);
    world->needs_leaders = true;
}

/* ---- Leaders ---- */

static bool can_lead(const struct world *world, const struct cluster_map_group *group,
                     uint32_t node)
{
    const struct cluster_map_replica *replica = cluster_map_replica_on(group, node);
    return replica != NULL && replica->voter && world_is_up(world, node);
}

static uint32_t leader_of(struct world *world, const struct cluster_map_group *group,
                          uint32_t preferred)
{
    const uint32_t choices[] = {group->wanted_leader, preferred, world->shards[group->id].leader};
    for (size_t i = 0; i < 3; i++) {
        if (choices[i] != 0 && can_lead(world, group, choices[i]))
            return choices[i];
    }
    world->needs_leaders = true;
    uint32_t first = world_draw(world, group->replica_count);
    for (uint32_t i = 0; i < group->replica_count; i++) {
        uint32_t node = group->replicas[(first + i) % group->replica_count].node;
        if (can_lead(world, group, node))
            return node;
    }
    return 0;
}

/* While all nodes are up, they spread the shards that have no wanted leader by their number. */
static void elect(struct world *world)
{
    const struct cluster_map *map = &world->map;
    uint32_t preferred[SHARD_IDS] = {0};
    bool spreads = world->needs_leaders;
    for (uint32_t at = 0; at < map->node_count; at++)
        spreads &= world_is_up(world, map->nodes[at].id);
    if (spreads)
        cluster_leaders_prefer(map->allocator, map, preferred);
    world->needs_leaders &= !spreads;
    for (uint32_t g = 1; g < map->group_count; g++) {
        struct shard *shard = &world->shards[map->groups[g].id];
        uint32_t leader = leader_of(world, &map->groups[g], preferred[g]);
        shard->is_new_leader |= leader != shard->leader;
        world->round += leader != shard->leader;
        shard->leader = leader;
    }
}

/* ---- Disks ---- */

/* A replica takes its whole space when its copy begins, and gives it back when its successor is complete. */
static void fill_disks(struct world *world)
{
    const struct cluster_map *map = &world->map;
    for (uint32_t id = 0; id < map->next_group; id++)
        world->shards[id].bytes = 0;
    for (uint32_t v = 0; v < world->tenants.count; v++)
        world->shards[map->owners[v]].bytes += world->tenants.vnodes[v].present_bytes;
    for (uint32_t at = 0; at < map->node_count; at++)
        world->nodes[map->nodes[at].id].disk_used = GIB;
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++)
            world->nodes[group->replicas[i].node].disk_used +=
                OVERHEAD * world->shards[group->id].bytes;
    }
}

void world_carry_out(struct world *world)
{
    if (world->has_foreign_moves)
        world->foreign_ms = world->now_ms;
    if (world_has_moves(world)) {
        copy_vnodes(world);
        change_members(world);
    }
    world->has_foreign_moves = world->has_foreign_moves && world_has_moves(world);
    elect(world);
    fill_disks(world);
}
