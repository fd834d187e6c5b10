#include "ring/order/rehearsal.h"

#include <string.h>

#include "lib/base/assert.h"
#include "ring/cluster/change.h"
#include "ring/cluster/nodes.h"
#include "ring/cluster/order_change.h"
#include "ring/order/plan_int.h"
#include "ring/order/step_int.h"
#include "ring/plan/nodes/disks.h"

/* Each step repeats a few dozen times at most, and waits once after each change. */
enum { TURNS_MAX = 1000 };

struct rehearsal {
    const struct order_facts *present;
    const struct cluster_map *all; /* It has the nodes that join, and keeps those that leave. */
    struct order_node all_nodes[CLUSTER_MAP_NODES_MAX];

    struct cluster_map map;
    /* These have the order of the map's nodes or groups. `survey` fills them. */
    struct order_node nodes[CLUSTER_MAP_NODES_MAX];
    enum cluster_liveness liveness[CLUSTER_MAP_NODES_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    uint32_t leaders[CLUSTER_GROUPS_MAX];

    struct order_copies early, late;
    struct order_vnodes vnodes;
    uint32_t kept_vnodes;

    struct cluster_replacement repairs[CLUSTER_GROUPS_MAX];
    uint64_t repaired[CLUSTER_GROUPS_MAX];
    uint32_t heirs[CLUSTER_GROUPS_MAX];
};

/* ---- The cluster on paper ---- */

static void take_node(struct rehearsal *run, uint32_t id, struct order_node told)
{
    /* The order waits for such a node, so it ends as if the node had answered. */
    if (told.liveness > CLUSTER_FULL &&
        cluster_order_role(&run->map.order, id) != CLUSTER_ROLE_DEAD)
        told.liveness = CLUSTER_ALIVE;
    run->all_nodes[cluster_spread_position(run->all, id)] = told;
}

static void begin(struct rehearsal *run, const struct order_facts *facts,
                  const struct order_plan *plan)
{
    const struct cluster_map *present = facts->map;
    run->present = facts;
    run->all = &plan->later;
    cluster_map_init(&run->map, present->allocator);
    cluster_map_copy(&run->map, present);
    run->map.moves.paused = false;
    run->map.order = *facts->order;
    for (uint32_t at = 0; at < present->node_count; at++)
        take_node(run, present->nodes[at].id, facts->nodes[at]);
    for (uint32_t i = 0; i < facts->newcomer_count; i++) {
        struct cluster_map_node node = *cluster_map_find_node(run->all, facts->newcomers[i].id);
        node.state = CLUSTER_NODE_ACTIVE;
        cluster_map_add_node(&run->map, &node);
        take_node(run, node.id, facts->nodes[present->node_count + i]);
    }
}

static void count_bytes(const struct order_facts *facts, const struct cluster_map *map,
                        struct cluster_shard_facts *ret_shards)
{
    memset(ret_shards, 0, map->group_count * sizeof(*ret_shards));
    for (size_t v = 0; v < (size_t)1 << map->vnode_bits; v++)
        ret_shards[order_group_position(map, map->owners[v])].bytes += facts->vnodes[v].usage.bytes;
}

static struct order_facts survey(struct rehearsal *run)
{
    const struct order_facts *present = run->present;
    const struct cluster_map *map = &run->map;
    for (uint32_t at = 0; at < map->node_count; at++) {
        run->nodes[at] = run->all_nodes[cluster_spread_position(run->all, map->nodes[at].id)];
        run->liveness[at] = run->nodes[at].liveness;
        run->disks[at] = run->nodes[at].disk;
    }
    count_bytes(present, map, run->shards);
    for (uint32_t g = 0; g < map->group_count; g++) {
        const struct cluster_map_group *old =
            cluster_map_find_group(present->map, map->groups[g].id);
        uint32_t leader = old != NULL && present->leaders != NULL
                              ? present->leaders[old - present->map->groups]
                              : 0;
        run->leaders[g] = cluster_map_replica_on(&map->groups[g], leader) != NULL ? leader : 0;
    }
    return (struct order_facts){.map = map,
                                .order = &run->map.order,
                                .nodes = run->nodes,
                                .vnodes = present->vnodes,
                                .leaders = run->leaders,
                                .unix_ms = present->unix_ms};
}

/* ---- Changes of the map ---- */

/* A replica that returns to a node of its group gives up a copy, and needs none. */
static void note_copy(struct rehearsal *run, struct cluster_replacement step)
{
    struct order_copies *copies =
        run->map.order.step <= CLUSTER_STEP_EARLY_REPLICAS ? &run->early : &run->late;
    for (uint32_t g = 0; g < run->map.group_count; g++) {
        const struct cluster_map_group *group = &run->map.groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++) {
            if (group->replicas[i].id != step.replica ||
                cluster_map_replica_on(group, step.node) != NULL)
                continue;
            copies->bytes += run->shards[g].bytes;
            if (copies->count == CLUSTER_GROUPS_MAX)
                return;
            copies->steps[copies->count] = step;
            copies->moves[copies->count] =
                (struct cluster_replica_move){group->id, group->replicas[i].node, step.node};
            copies->sizes[copies->count++] = run->shards[g].bytes;
        }
    }
}

static bool apply(struct rehearsal *run, const Torc__Wire__Place *place)
{
    const char *text;
    if (place->change_case == TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS) {
        const Torc__Wire__ReplaceReplicas *list = place->replace_replicas;
        for (size_t i = 0; i < list->n_replicas; i++)
            note_copy(run, (struct cluster_replacement){list->replicas[i], list->nodes[i]});
    }
    return cluster_change_apply(&run->map, place, &text) == TORC_OK;
}

static bool apply_step(struct rehearsal *run, struct order_changes *changes)
{
    if (run->map.order.step == CLUSTER_STEP_KEEP_VNODES)
        run->kept_vnodes = changes->thing_count;
    else if (changes->kind == TORC__WIRE__PLACE__CHANGE_SET_TARGETS)
        run->vnodes = changes->plan.vnodes;
    for (const Torc__Wire__Place *place;
         (place = order_changes_next(changes, &run->map.order)) != NULL;) {
        if (!apply(run, place))
            return false;
    }
    return true;
}

/* ---- The work of the nodes. Each function returns whether it has found any. ---- */

static bool finish_members(const struct cluster_map *map, struct cluster_map_group *group)
{
    bool has_worked = false;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < group->replica_count; i++) {
        struct cluster_map_replica replica = group->replicas[i];
        if (replica.fate == CLUSTER_LEAVES) {
            has_worked = true;
            continue;
        }
        if (!cluster_map_is_place(map, &replica)) {
            has_worked |= !replica.voter || !replica.used || replica.fate != CLUSTER_STAYS;
            replica.voter = replica.used = true;
            replica.fate = CLUSTER_STAYS;
        }
        group->replicas[kept++] = replica;
    }
    group->replica_count = kept;
    return has_worked;
}

static bool finish_copies(struct cluster_map *map)
{
    const size_t size = sizeof(*map->owners) << map->vnode_bits;
    const uint32_t node_count = map->node_count;
    bool has_worked = memcmp(map->owners, map->targets, size) != 0;
    memcpy(map->owners, map->targets, size);
    for (uint32_t g = map->group_count; g-- > 0;) {
        has_worked |= map->groups[g].closing || finish_members(map, &map->groups[g]);
        if (map->groups[g].closing)
            cluster_map_remove_group(map, map->groups[g].id);
    }
    cluster_nodes_drop_removed(map);
    map->version++;
    return has_worked || map->node_count < node_count;
}

static bool repair(struct rehearsal *run)
{
    (void)survey(run);
    const struct cluster_facts facts = {&run->map, run->liveness, run->shards, run->disks};
    size_t count = cluster_disks_plan_repair(&facts, run->repairs, CLUSTER_GROUPS_MAX);
    for (size_t i = 0; i < count; i++) {
        run->repaired[i] = run->repairs[i].replica;
        run->heirs[i] = run->repairs[i].node;
    }
    Torc__Wire__ReplaceReplicas list = {
        .n_replicas = count, .replicas = run->repaired, .n_nodes = count, .nodes = run->heirs};
    const Torc__Wire__Place place = {.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS,
                                     .replace_replicas = &list};
    return count > 0 && apply(run, &place);
}

static bool take_turn(struct rehearsal *run)
{
    struct order_verdict verdict;
    const struct order_facts facts = survey(run);
    struct order_changes *changes = order_step(&facts, &verdict);
    if (changes == NULL)
        return finish_copies(&run->map) || repair(run);
    bool is_applied = apply_step(run, changes);
    order_changes_free(changes);
    return is_applied;
}

/* ---- The outcome ---- */

/* A replica that is still being copied holds nothing yet. */
static void tally(struct rehearsal *run, const struct cluster_map *map,
                  struct order_holding ret_holdings[CLUSTER_MAP_NODES_MAX])
{
    memset(ret_holdings, 0, CLUSTER_MAP_NODES_MAX * sizeof(*ret_holdings));
    count_bytes(run->present, map, run->shards);
    for (uint32_t g = 0; g < map->group_count; g++) {
        for (uint32_t i = 0; i < map->groups[g].replica_count; i++) {
            const struct cluster_map_replica *replica = &map->groups[g].replicas[i];
            struct order_holding *holding =
                &ret_holdings[cluster_spread_position(run->all, replica->node)];
            holding->replicas += replica->voter;
            holding->bytes += replica->voter ? run->shards[g].bytes : 0;
        }
    }
}

static void take_outcome(struct rehearsal *run, struct order_plan *plan)
{
    const struct cluster_map *present = run->present->map, *end = &run->map;
    struct cluster_map *later = &plan->later;
    TORC_ASSERT(later->groups[0].id == end->groups[0].id);
    tally(run, present, plan->now);
    tally(run, end, plan->then);
    while (later->group_count > 1)
        cluster_map_remove_group(later, later->groups[later->group_count - 1].id);
    later->groups[0] = end->groups[0];
    plan->added_count = plan->removed_count = 0;
    for (uint32_t g = 1; g < end->group_count; g++) {
        cluster_map_add_group(later, &end->groups[g]);
        plan->added_count += end->groups[g].id >= present->next_group;
    }
    for (uint32_t g = 1; g < present->group_count; g++) {
        if (cluster_map_find_group(end, present->groups[g].id) == NULL)
            plan->removed[plan->removed_count++] = present->groups[g].id;
    }
    memcpy(later->targets, end->targets, sizeof(*end->targets) << end->vnode_bits);
    later->next_group = end->next_group;
    later->next_replica = end->next_replica;
    plan->shards_then = cluster_order_count_shards(end, run->map.order.kind);
    plan->vnodes = run->vnodes;
    plan->kept_vnodes = run->kept_vnodes;
    plan->early = run->early;
    plan->late = run->late;
}

bool order_rehearse(const struct order_facts *facts, struct order_plan *plan)
{
    const struct base_allocator *allocator = facts->map->allocator;
    TORC_ASSERT(cluster_order_is_under_way(facts->order));
    TORC_ASSERT(plan->later.node_count == facts->map->node_count + facts->newcomer_count);
    struct rehearsal *run = base_alloc_zero(allocator, sizeof(*run));
    begin(run, facts, plan);
    for (unsigned turn = 0; turn < TURNS_MAX && cluster_order_is_under_way(&run->map.order);
         turn++) {
        if (!take_turn(run))
            break;
    }
    const bool has_ended = !cluster_order_is_under_way(&run->map.order);
    if (has_ended) {
        (void)finish_copies(&run->map);
        take_outcome(run, plan);
    }
    cluster_map_fini(&run->map);
    base_free(allocator, run, sizeof(*run));
    return has_ended;
}
