#include "tests/sim/weeks/world.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "ring/cluster/spread.h"
#include "tests/lib/simple_map.h"

enum { REPLICAS = 3, VNODES_MAX = 1 << 13, DEAD_AFTER_MS = 30 * 60 * 1000 };

uint32_t world_draw(struct world *world, uint32_t count)
{
    return (uint32_t)base_prng_range(&world->prng, 0, count - 1);
}

bool world_happens(struct world *world, uint64_t interval_ms)
{
    return base_prng_chance(&world->prng, STEP_MS, interval_ms);
}

bool world_is_up(const struct world *world, uint32_t node)
{
    return world->now_ms >= world->nodes[node].down_until_ms;
}

bool world_has_moves(const struct world *world)
{
    const struct cluster_map *map = &world->map;
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (map->groups[g].replica_count != REPLICAS)
            return true;
    }
    return memcmp(map->owners, map->targets, sizeof(*map->owners) << map->vnode_bits) != 0;
}

/* ---- Changes ---- */

void world_change(struct world *world, const Torc__Wire__Place *change)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&world->map, change, &text);
    if (status != TORC_OK)
        fprintf(stderr, "the map refuses change %d: %s\n", (int)change->change_case, text);
    TORC_ASSERT(status == TORC_OK);
}

void world_order(struct world *world, const Torc__Wire__Place *change)
{
    uint64_t version = world->map.version;
    world_change(world, change);
    if (world->map.version == version)
        return;
    world->foreign_ms = world->now_ms;
    world->has_foreign_moves = world_has_moves(world);
}

static struct cluster_map_node node_of(struct world *world, uint32_t id)
{
    const struct scenario *scenario = world->scenario;
    struct cluster_map_node node = {.id = id};
    TORC_ASSERT(id < NODE_IDS);
    memcpy(node.storage.bytes, &id, sizeof(id));
    snprintf(node.address, sizeof(node.address), "tcp://127.0.0.1:%u", id);
    snprintf(node.host, sizeof(node.host), "host-%u", id);
    snprintf(node.zone, sizeof(node.zone), "zone-%u", id % ZONES);
    world->nodes[id].disk_size = 60 * GIB * REPLICAS * scenario->shards / scenario->nodes;
    return node;
}

void world_add_node(struct world *world)
{
    const struct cluster_map *map = &world->map;
    uint32_t id = 1;
    while (cluster_map_had_node(map, id))
        id++;
    struct cluster_map_node node = node_of(world, id);
    Torc__Wire__Node message = TORC__WIRE__NODE__INIT;
    message.id = id;
    message.storage = (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = node.storage.bytes};
    message.address = node.address;
    message.host = node.host;
    message.zone = node.zone;
    Torc__Wire__AddNode add = TORC__WIRE__ADD_NODE__INIT;
    add.node = &message;
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_ADD_NODE;
    change.add_node = &add;
    world_order(world, &change);
}

/* Returns the nodes with the fewest replicas, one in each zone. */
static struct cluster_spread_set choose_nodes(struct world *world,
                                              const struct cluster_spread *spread)
{
    const struct cluster_map *map = &world->map;
    uint32_t costs[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < map->node_count; at++)
        costs[at] = world_draw(world, 100);
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            costs[cluster_spread_position(map, map->groups[g].replicas[i].node)] += 100;
    }
    for (uint32_t at = 0; at < map->node_count; at++)
        costs[at] =
            map->nodes[at].state == CLUSTER_NODE_ACTIVE ? costs[at] : CLUSTER_SPREAD_UNUSABLE;
    struct cluster_spread_set set;
    bool is_found = cluster_spread_choose(spread, costs, REPLICAS, &set);
    TORC_ASSERT(is_found);
    return set;
}

void world_add_shard(struct world *world)
{
    struct cluster_spread spread;
    uint32_t nodes[REPLICAS];
    cluster_spread_init(&spread, &world->map);
    const struct cluster_spread_set set = choose_nodes(world, &spread);
    for (uint32_t i = 0; i < REPLICAS; i++)
        nodes[i] = world->map.nodes[set.nodes[i]].id;
    Torc__Wire__AddGroup add = TORC__WIRE__ADD_GROUP__INIT;
    add.id = world->map.next_group;
    add.nodes = nodes;
    add.n_nodes = REPLICAS;
    TORC_ASSERT(add.id < SHARD_IDS);
    Torc__Wire__Place change = TORC__WIRE__PLACE__INIT;
    change.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    change.add_group = &add;
    world_order(world, &change);
    struct cluster_map_group *group = &world->map.groups[world->map.group_count - 1];
    for (uint32_t i = 0; i < REPLICAS; i++)
        group->replicas[i].used = true;
    world->needs_leaders = true;
}

/* ---- The first map ---- */

static void make_map(struct world *world, enum cluster_auto_mode mode)
{
    const struct scenario *scenario = world->scenario;
    struct cluster_map *map = &world->map;
    struct cluster_spread spread;
    simple_map_init(map, 1 /* node */, scenario->shards, scenario->vnode_bits);
    map->version = 2;
    map->nodes[0] = node_of(world, 1);
    for (uint32_t id = 2; id <= scenario->nodes; id++) {
        const struct cluster_map_node node = node_of(world, id);
        cluster_map_add_node(map, &node);
    }
    cluster_spread_init(&spread, map);
    for (uint32_t g = 0; g < map->group_count; g++)
        map->groups[g].replica_count = 0;
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        const struct cluster_spread_set set = choose_nodes(world, &spread);
        for (uint32_t i = 0; i < REPLICAS; i++)
            group->replicas[group->replica_count++] =
                (struct cluster_map_replica){.id = map->next_replica++,
                                             .node = map->nodes[set.nodes[i]].id,
                                             .voter = true,
                                             .used = true};
    }
    map->balancing.is_chosen = !(scenario->traits & UNCHOSEN);
    map->balancing.by = map->balancing.is_chosen ? scenario->by : CLUSTER_BY_VNODES;
    map->balancing.automatic = scenario->settings;
    map->balancing.automatic.mode = mode;
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

void world_init(struct world *world, const struct scenario *scenario, uint64_t seed,
                enum cluster_auto_mode mode)
{
    TORC_ASSERT(UINT32_C(1) << scenario->vnode_bits <= VNODES_MAX);
    *world = (struct world){
        .scenario = scenario, .prng = base_prng_seeded(seed), .needs_leaders = true, .round = 1};
    make_map(world, mode);
    tenants_init(&world->tenants, scenario, &world->map, ~seed);
    tenants_advance(&world->tenants, &world->map, 0);
    world_carry_out(world);
    if (!(scenario->traits & SMALL_DISK))
        return;
    /* The node with the least would get the most. */
    struct node *least = &world->nodes[1];
    for (uint32_t id = 2; id <= scenario->nodes; id++)
        least = world->nodes[id].disk_used < least->disk_used ? &world->nodes[id] : least;
    least->disk_size = least->disk_used / (scenario->by == CLUSTER_BY_LOAD ? 0.78 : 0.6);
}

void world_fini(struct world *world)
{
    tenants_fini(&world->tenants);
    cluster_map_fini(&world->map);
}

/* ---- What the balancer is told ---- */

void world_tell_nodes(const struct world *world, struct balancer_node *ret_nodes)
{
    for (uint32_t at = 0; at < world->map.node_count; at++) {
        uint32_t id = world->map.nodes[at].id;
        const struct node *node = &world->nodes[id];
        double free_bytes =
            node->disk_size > node->disk_used ? node->disk_size - node->disk_used : 0;
        enum cluster_liveness liveness = free_bytes < 2 * GIB ? CLUSTER_FULL : CLUSTER_ALIVE;
        if (!world_is_up(world, id))
            liveness =
                world->now_ms - node->down_since_ms < DEAD_AFTER_MS ? CLUSTER_SILENT : CLUSTER_DEAD;
        ret_nodes[at] = (struct balancer_node){
            .liveness = liveness,
            .is_upgrading = at == 0 && world->now_ms < world->upgrade_until_ms,
            .disk_size = (uint64_t)node->disk_size,
            .disk_free = (uint64_t)free_bytes,
            .disk_needed = (uint64_t)(2 * GIB)};
    }
}

struct columns { /* The vnodes of all shards, one shard behind the other. */
    uint32_t firsts[SHARD_IDS + 1];
    uint32_t steps[VNODES_MAX];
    uint64_t bytes[VNODES_MAX], reads[VNODES_MAX], writes[VNODES_MAX], spans[VNODES_MAX];
};

static void fill_columns(struct world *world, struct columns *columns)
{
    const struct cluster_map *map = &world->map;
    uint32_t next[SHARD_IDS], last[SHARD_IDS] = {0};
    double noise = world->scenario->noise_percent / 100.0;
    uint64_t bits = 0;
    memset(columns->firsts, 0, sizeof(columns->firsts));
    for (uint32_t v = 0; v < world->tenants.count; v++)
        columns->firsts[map->owners[v] + 1]++;
    for (uint32_t id = 0; id < map->next_group; id++) {
        next[id] = columns->firsts[id];
        columns->firsts[id + 1] += columns->firsts[id];
    }
    for (uint32_t v = 0; v < world->tenants.count; v++, bits >>= 8) {
        const struct vnode *vnode = &world->tenants.vnodes[v];
        uint32_t shard = map->owners[v], at = next[shard]++;
        bits = v % 8 == 0 ? base_prng_next(&world->prng) : bits;
        double load = vnode->present_load * (1 + noise * ((int)(bits & 255) - 127.5) / 127.5);
        columns->steps[at] = v - last[shard];
        columns->bytes[at] = (uint64_t)(int64_t)vnode->present_bytes;
        columns->writes[at] = (uint64_t)(int64_t)(load * WRITE_PART + 0.5);
        columns->reads[at] = (uint64_t)(int64_t)(load * (1 - WRITE_PART) + 0.5);
        columns->spans[at] = 30000;
        last[shard] = v;
    }
}

void world_report(struct world *world, struct balancer *balancer, uint64_t clock_ms)
{
    static struct columns columns;
    fill_columns(world, &columns);
    for (uint32_t g = 1; g < world->map.group_count; g++) {
        uint32_t id = world->map.groups[g].id, first = columns.firsts[id];
        struct shard *shard = &world->shards[id];
        size_t count = columns.firsts[id + 1] - first;
        if (count > 0 && (shard->leader == 0 || world->now_ms < shard->mute_until_ms))
            continue;
        Torc__Wire__GroupUsage report = TORC__WIRE__GROUP_USAGE__INIT;
        report.group = id;
        report.round = world->round;
        report.knows_bytes = true;
        report.vnode_steps = columns.steps + first;
        report.bytes = columns.bytes + first;
        report.reads = columns.reads + first;
        report.writes = columns.writes + first;
        report.load_spans_ms = columns.spans + first;
        report.n_vnode_steps = report.n_bytes = count;
        report.n_reads = report.n_writes = report.n_load_spans_ms =
            shard->is_new_leader ? 0 : count;
        balancer_take_report(balancer, &world->map, clock_ms, shard->leader, &report);
        shard->is_new_leader = false;
        shard->reported_ms = world->now_ms;
    }
}
