#include "tests/unit/ring/order/rig.h"

#include <stdio.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "ring/cluster/nodes.h"
#include "ring/cluster/order_change.h"
#include "tests/lib/simple_map.h"

struct rig rig;
struct cluster_vnode_usage rig_vnodes[1 << CLUSTER_VNODE_BITS_MAX];

uint32_t rig_add_machine(uint32_t nodes)
{
    const uint64_t size = UINT64_C(1000000) * MIB;
    for (; nodes > 0; nodes--) {
        uint32_t id = ++rig.last_node;
        struct cluster_map_node node = {.id = id, .storage = {{(uint8_t)id, (uint8_t)(id >> 8)}}};
        snprintf(node.address, sizeof(node.address), "tcp://127.0.0.1:%u", id);
        snprintf(node.host, sizeof(node.host), "machine%u", rig.machine_count);
        if (id <= 3)
            rig.map.nodes[id - 1] = node;
        else
            cluster_map_add_node(&rig.map, &node);
        rig.machines[id] = 1U << rig.machine_count;
        rig.nodes[id].disk = (struct cluster_disk){.size = size, .free = size, .id = id};
    }
    rig.map.version++;
    return 1U << rig.machine_count++;
}

void rig_init(struct rig_shape shape)
{
    rig = (struct rig){0};
    simple_map_init(&rig.map, 3, shape.shards, shape.vnode_bits);
    for (uint32_t i = 0; i < shape.machines; i++)
        rig_add_machine(shape.nodes_each);
    for (uint32_t i = 0; i < 3 * rig.map.group_count; i++) {
        struct cluster_map_replica *replica = &rig.map.groups[i / 3].replicas[i % 3];
        replica->node =
            1 + i % shape.machines * shape.nodes_each + i / shape.machines % shape.nodes_each;
        replica->used = true;
    }
    for (uint32_t v = 0; v < 1U << shape.vnode_bits; v++)
        rig_vnodes[v] = (struct cluster_vnode_usage){
            .usage.bytes = MIB, .knows_bytes = true, .load_span_ms = 30000};
}

static void drop_changes(void)
{
    order_changes_free(rig.changes);
    rig.changes = NULL;
}

void rig_fini(void)
{
    drop_changes();
    cluster_map_fini(&rig.map);
}

void rig_set_liveness(uint32_t machines, enum cluster_liveness liveness)
{
    for (uint32_t id = 1; id <= rig.last_node; id++) {
        if ((rig.machines[id] & machines) != 0)
            rig.nodes[id].liveness = liveness;
    }
}

/* ---- The order ---- */

struct cluster_order rig_order_of(struct rig_wish wish)
{
    struct cluster_order order = {.shards = wish.shards, .by = wish.by};
    order.kind = (wish.leaves | wish.dead) == 0 ? CLUSTER_ORDER_GROW
                 : wish.joins == 0              ? CLUSTER_ORDER_SHRINK
                                                : CLUSTER_ORDER_REPLACE;
    const uint32_t sets[] = {[CLUSTER_ROLE_JOINS] = wish.joins,
                             [CLUSTER_ROLE_LEAVES] = wish.leaves,
                             [CLUSTER_ROLE_DEAD] = wish.dead};
    for (uint32_t id = 1; id <= rig.last_node; id++) {
        for (enum cluster_role role = CLUSTER_ROLE_JOINS; role <= CLUSTER_ROLE_DEAD; role++) {
            if ((sets[role] & rig.machines[id]) != 0)
                cluster_order_set_role(&order, id, role);
        }
    }
    return order;
}

enum torc_status rig_give(struct rig_wish wish)
{
    struct wire_sentence why;
    const struct cluster_order order = rig_order_of(wish);
    return cluster_order_give(&rig.map.order, &rig.map, &order, &why);
}

enum torc_status rig_cancel(void)
{
    struct wire_sentence why;
    return cluster_order_cancel(&rig.map.order, &why);
}

struct order_facts rig_facts(void)
{
    static struct order_node nodes[CLUSTER_MAP_NODES_MAX];
    for (uint32_t at = 0; at < rig.map.node_count; at++)
        nodes[at] = rig.nodes[rig.map.nodes[at].id];
    return (struct order_facts){
        .map = &rig.map, .order = &rig.map.order, .nodes = nodes, .vnodes = rig_vnodes};
}

static void apply(const Torc__Wire__Place *place)
{
    const char *text;
    enum torc_status status = cluster_change_apply(&rig.map, place, &text);
    fputs(text, stderr);
    TORC_ASSERT(status == TORC_OK);
}

bool rig_step(void)
{
    const struct order_facts facts = rig_facts();
    if (rig.changes == NULL)
        rig.changes = order_step(&facts, &rig.verdict);
    if (rig.changes == NULL)
        return false;
    const Torc__Wire__Place *change = order_changes_next(rig.changes, &rig.map.order);
    if (change != NULL)
        apply(change);
    if (order_changes_next(rig.changes, &rig.map.order) == NULL)
        drop_changes();
    return true;
}

/* ---- The nodes ---- */

uint32_t rig_vnodes_of(uint32_t shard)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++)
        count += rig.map.owners[v] == shard;
    return count;
}

uint32_t rig_replicas_on(uint32_t node)
{
    uint32_t count = 0;
    for (uint32_t g = 0; g < rig.map.group_count; g++)
        count += cluster_map_replica_on(&rig.map.groups[g], node) != NULL;
    return count;
}

/* Returns whether the group had anything to do. */
static bool change_members(struct cluster_map_group *group)
{
    bool has_changed = false, all_vote = true;
    for (struct cluster_map_replica *at = group->replicas;
         at < group->replicas + group->replica_count; at++) {
        if (at->fate == CLUSTER_STAYS && !at->used &&
            rig.nodes[at->node].liveness == CLUSTER_ALIVE) {
            for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++)
                rig.copied += rig.map.owners[v] == group->id ? rig_vnodes[v].usage.bytes : 0;
            has_changed = at->used = at->voter = true;
        }
        all_vote &= at->voter || at->fate != CLUSTER_STAYS;
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        if (group->replicas[i].fate == CLUSTER_STAYS || (group->replicas[i].voter && !all_vote))
            group->replicas[kept++] = group->replicas[i];
    }
    group->replica_count = kept;
    return has_changed;
}

static void repair(void)
{
    enum { STEPS_MAX = 256 };
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_replacement steps[STEPS_MAX];
    uint64_t replicas[STEPS_MAX];
    uint32_t nodes[STEPS_MAX];
    for (uint32_t at = 0; at < rig.map.node_count; at++)
        liveness[at] = rig.nodes[rig.map.nodes[at].id].liveness;
    size_t count = cluster_repair_plan(&rig.map, liveness, steps, STEPS_MAX);
    for (size_t i = 0; i < count; i++) {
        replicas[i] = steps[i].replica;
        nodes[i] = steps[i].node;
    }
    Torc__Wire__ReplaceReplicas list = {
        .n_replicas = count, .replicas = replicas, .n_nodes = count, .nodes = nodes};
    apply(&(Torc__Wire__Place){.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS,
                               .replace_replicas = &list});
}

void rig_work(uint32_t count)
{
    struct cluster_map *map = &rig.map;
    drop_changes(); /* As a new leader does. */
    for (uint32_t g = map->group_count; g-- > 0 && count > 0;) {
        if (map->groups[g].closing)
            cluster_map_remove_group(map, map->groups[g].id);
        else
            count -= change_members(&map->groups[g]);
    }
    for (uint32_t v = 0; v < 1U << map->vnode_bits && count > 0 && !map->moves.paused; v++) {
        if (map->owners[v] == map->targets[v])
            continue;
        map->owners[v] = map->targets[v];
        rig.copied += rig_vnodes[v].usage.bytes;
        count--;
    }
    map->version++;
    cluster_nodes_drop_removed(map);
    repair();
    TORC_ASSERT(cluster_map_flaw(map) == NULL);
}

bool rig_run_to(enum cluster_step step)
{
    for (unsigned waits = 0; rig.map.order.step < step && waits < 8;) {
        waits = rig_step() ? 0 : waits + 1;
        if (waits > 0)
            rig_work(UINT32_MAX);
    }
    return rig.map.order.step >= step;
}
