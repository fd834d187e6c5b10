#include "tests/unit/ring/balancer/rig.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "tests/lib/simple_map.h"

static const struct balancer_node roomy = {
    .disk_size = 100000 * RIG_MIB, .disk_free = 99000 * RIG_MIB, .disk_needed = 2000 * RIG_MIB};

static void mark_used(struct cluster_map *map)
{
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++)
            map->groups[g].replicas[i].used = true;
    }
}

void rig_init(struct rig *rig, enum cluster_measure by)
{
    *rig = (struct rig){.facts = {.map = &rig->map,
                                  .nodes = rig->nodes,
                                  .now_ms = 123456,
                                  .unix_ms = UINT64_C(20000) * RIG_DAY_S * 1000}};
    rig->balancer = balancer_new(counting_init(&rig->counting), RIG_AGE_MS);
    simple_map_init(&rig->map, RIG_NODES, RIG_SHARDS, 6);
    mark_used(&rig->map);
    rig->map.version = 2;
    rig->map.balancing = (struct cluster_balancing){
        .is_chosen = true,
        .by = by,
        .automatic = {.mode = CLUSTER_AUTO_ON, .after_ms = UINT64_C(1000) * RIG_AFTER_S}};
    for (uint32_t at = 0; at < CLUSTER_MAP_NODES_MAX; at++)
        rig->nodes[at] = roomy;
    for (uint32_t v = 0; v < RIG_VNODES; v++)
        rig->vnodes[v] = (struct ring_usage){.bytes = 10 * RIG_MIB, .traffic.reads = 6000};
    for (uint32_t id = 1; id < 2 * RIG_SHARDS; id++)
        rig->leaders[id] = 1 + (id - 1) % RIG_NODES;
}

void rig_fini(struct rig *rig)
{
    balancer_free(rig->balancer);
    counting_fini(&rig->counting);
    cluster_map_fini(&rig->map);
}

/* ---- Changes ---- */

static void change(struct rig *rig, const Torc__Wire__Place *place)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&rig->map, place, &text);
    TORC_ASSERT(status == TORC_OK);
}

void rig_skew(struct rig *rig, uint32_t shard)
{
    for (uint32_t v = 0; v < RIG_VNODES; v++) {
        rig->vnodes[v].bytes *= rig->map.owners[v] == shard ? 3 : 1;
        rig->vnodes[v].traffic.reads *= rig->map.owners[v] == shard ? 3 : 1;
    }
}

void rig_add_node(struct rig *rig)
{
    struct cluster_map_node node = {.id = rig->map.node_count + 1, .joined = true};
    node.storage.bytes[0] = (uint8_t)node.id;
    snprintf(node.address, sizeof(node.address), "tcp://127.0.0.1:%u", node.id);
    cluster_map_add_node(&rig->map, &node);
    rig->map.version++;
}

void rig_add_shard(struct rig *rig)
{
    uint32_t nodes[] = {1, 2, 3};
    Torc__Wire__AddGroup body = TORC__WIRE__ADD_GROUP__INIT;
    body.id = rig->map.next_group;
    body.nodes = nodes;
    body.n_nodes = 3;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_ADD_GROUP;
    place.add_group = &body;
    change(rig, &place);
    mark_used(&rig->map);
}

void rig_order(struct rig *rig, uint32_t vnode, uint32_t target, enum cluster_cause cause)
{
    Torc__Wire__Decision decision = TORC__WIRE__DECISION__INIT;
    decision.cause = cause;
    decision.time_ms = rig->facts.unix_ms;
    Torc__Wire__SetTargets body = TORC__WIRE__SET_TARGETS__INIT;
    body.vnodes = &vnode;
    body.targets = &target;
    body.n_vnodes = body.n_targets = 1;
    body.decision = cause == 0 ? NULL : &decision;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &body;
    change(rig, &place);
}

void rig_change_leader(struct rig *rig)
{
    balancer_free(rig->balancer);
    rig->balancer = balancer_new(&rig->counting.allocator, RIG_AGE_MS);
    rig->facts.now_ms = 5;
}

void rig_apply(struct rig *rig)
{
    TORC_ASSERT(rig->order != NULL);
    change(rig, rig->order);
}

void rig_settle(struct rig *rig)
{
    struct cluster_map *map = &rig->map;
    for (uint32_t v = 0; v < RIG_VNODES; v++) {
        map->owners[v] = map->targets[v];
        map->epochs[v] = map->orders[v] > map->epochs[v] ? map->orders[v] : map->epochs[v];
    }
    for (struct cluster_map_group *group = map->groups; group < map->groups + map->group_count;
         group++) {
        uint32_t kept = 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            group->replicas[i].voter = true;
            if (group->replicas[i].fate == CLUSTER_STAYS)
                group->replicas[kept++] = group->replicas[i];
        }
        group->replica_count = kept;
    }
    mark_used(map);
    map->version++;
}

/* ---- Steps ---- */

static void report(struct rig *rig, uint32_t shard)
{
    uint32_t steps[RIG_VNODES], last = 0;
    uint64_t bytes[RIG_VNODES], reads[RIG_VNODES], writes[RIG_VNODES], spans[RIG_VNODES];
    size_t count = 0;
    for (uint32_t v = 0; v < RIG_VNODES; v++) {
        if (rig->map.owners[v] != shard)
            continue;
        steps[count] = v - last;
        bytes[count] = rig->vnodes[v].bytes;
        reads[count] = rig->vnodes[v].traffic.reads;
        writes[count] = rig->vnodes[v].traffic.writes;
        spans[count++] = 30000;
        last = v;
    }
    Torc__Wire__GroupUsage message = TORC__WIRE__GROUP_USAGE__INIT;
    message.group = shard;
    message.knows_bytes = true;
    message.vnode_steps = steps;
    message.bytes = bytes;
    message.reads = reads;
    message.writes = writes;
    message.load_spans_ms = spans;
    message.n_vnode_steps = message.n_bytes = message.n_reads = message.n_writes = count;
    message.n_load_spans_ms = count;
    balancer_take_report(rig->balancer, &rig->map, rig->facts.now_ms, rig->leaders[shard],
                         &message);
}

enum balancer_state rig_run(struct rig *rig, uint32_t seconds)
{
    rig->order = NULL;
    for (uint32_t i = 0; i < seconds && rig->order == NULL; i++) {
        rig->facts.now_ms += 1000;
        rig->facts.unix_ms += 1000;
        for (uint32_t g = 1; g < rig->map.group_count; g++) {
            if (rig->leaders[rig->map.groups[g].id] != 0)
                report(rig, rig->map.groups[g].id);
        }
        rig->order = balancer_step(rig->balancer, &rig->facts, &rig->verdict);
    }
    return rig->verdict.state;
}
