/*
 * Knows the sizes of shards and disks by the time that the replicas of a dead or drained node get successors.
 *
 * The leader of the placement group asks for them only while a node is unreachable or being drained. The first
 * begins long before replace_after has passed, so no repair waits for an answer. A drain waits for one turn of the
 * repairs. A size that is missing counts as no obstacle, since the receiver checks too (snapshot_room.c).
 */
#include "ring/plan/nodes/shortfall.h"
#include "ring/cluster/usage.h"
#include "shard/node/repair/repair_int.h"
#include "shard/node/usage/report.h"

enum { ASK_INTERVAL_MS = 5000 };

/* The arrays have the order of the map. An item counts only while the map has its id at that position. */
struct node_space {
    uint64_t ask_at_ms;
    uint64_t voter_sum; /* The sum of the voters' ids at the last turn. */
    bool has_waited;    /* The last turn made no plan. */
    uint32_t group_ids[CLUSTER_GROUPS_MAX], node_ids[CLUSTER_MAP_NODES_MAX];
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
};

void node_space_forget(struct node_repair *repair)
{
    base_free(repair->node->allocator, repair->space, sizeof(*repair->space));
    repair->space = NULL;
}

/* ---- Reports ---- */

static void take_shard(struct node_repair *repair, const Torc__Wire__GroupUsage *message)
{
    const struct cluster_map *map = &repair->node->map;
    const struct cluster_map_group *group = cluster_map_find_group(map, message->group);
    if (group == NULL || !message->knows_bytes ||
        !cluster_usage_is_valid(message, UINT32_C(1) << map->vnode_bits))
        return;
    struct cluster_vnode_usage vnode;
    uint64_t bytes = 0;
    for (struct cluster_usage_cursor at = {0}; cluster_usage_next(message, &at, &vnode);)
        bytes += vnode.usage.bytes;
    repair->space->group_ids[group - map->groups] = group->id;
    repair->space->shards[group - map->groups].bytes = bytes;
}

static void take_disk(struct node_repair *repair, uint32_t id, struct cluster_disk disk)
{
    const struct cluster_map *map = &repair->node->map;
    const struct cluster_map_node *node = cluster_map_find_node(map, id);
    if (node == NULL)
        return;
    repair->space->node_ids[node - map->nodes] = id;
    repair->space->disks[node - map->nodes] = disk;
    if (repair->repairs.waits_for_room)
        repair->repairs.idle_hash = 0;
}

void node_space_take_report(struct node_repair *repair, uint32_t from,
                            const Torc__Wire__UsageReport *report)
{
    if (repair->space == NULL)
        return;
    take_disk(repair, from,
              (struct cluster_disk){.size = report->disk_size_bytes,
                                    .free = report->disk_free_bytes,
                                    .needed = report->disk_needed_bytes,
                                    .id = report->disk_id});
    for (size_t i = 0; i < report->n_groups; i++)
        take_shard(repair, report->groups[i]);
}

static void take_own(struct node_repair *repair)
{
    const struct node_core *node = repair->node;
    take_disk(repair, node->config.id, node_disk(repair->health));
    for (size_t i = 0; i < node->replica_count; i++) {
        Torc__Wire__GroupUsage *message = node_usage_report_new(node, node->replicas[i]);
        if (message != NULL)
            take_shard(repair, message);
        node_usage_report_free(node, message);
    }
}

static bool has_drain(const struct cluster_map *map)
{
    for (uint32_t at = 0; at < map->node_count; at++) {
        for (uint32_t g = 0; map->nodes[at].state != CLUSTER_NODE_ACTIVE && g < map->group_count;
             g++) {
            if (cluster_map_replica_on(&map->groups[g], map->nodes[at].id) != NULL)
                return true;
        }
    }
    return false;
}

/* A learner that votes no longer counts as on its way, but older reports still show its room as free. */
static bool has_copy_ended(struct node_space *space, const struct cluster_map *map)
{
    uint64_t before = space->voter_sum;
    space->voter_sum = 0;
    for (uint32_t g = 1; g < map->group_count; g++) {
        const struct cluster_map_group *group = &map->groups[g];
        for (uint32_t i = 0; i < group->replica_count; i++)
            space->voter_sum += group->replicas[i].voter ? group->replicas[i].id : 0;
    }
    return before != 0 && space->voter_sum > before; /* A successor has a higher id. */
}

bool node_space_watch(struct node_repair *repair, const enum cluster_liveness *liveness)
{
    struct node_core *node = repair->node;
    const Torc__Wire__Usage question = TORC__WIRE__USAGE__INIT;
    bool drains = has_drain(&node->map), is_needed = drains, is_first = repair->space == NULL;
    for (uint32_t at = 0; at < node->map.node_count; at++)
        is_needed |= liveness[at] > CLUSTER_FULL;
    if (!is_needed) {
        node_space_forget(repair);
        return true;
    }
    if (is_first)
        repair->space = base_alloc_zero(node->allocator, sizeof(*repair->space));
    bool is_outdated = has_copy_ended(repair->space, &node->map) || (drains && is_first);
    repair->space->has_waited = is_outdated && !repair->space->has_waited;
    if (!is_outdated && node->now_ms < repair->space->ask_at_ms)
        return true;
    repair->space->ask_at_ms = node->now_ms + ASK_INTERVAL_MS;
    for (uint32_t at = 0; at < node->map.node_count; at++) {
        uint32_t id = node->map.nodes[at].id;
        if (liveness[at] <= CLUSTER_FULL && node_find_peer(node, id) != NULL)
            node_send(node, id, 0, WIRE_TYPE_USAGE, &question.base, base_bytes_of(NULL, 0));
    }
    take_own(repair);
    return !repair->space->has_waited;
}

/* ---- The plan ---- */

size_t node_space_plan_repair(const struct node_repair *repair,
                              const enum cluster_liveness *liveness,
                              struct cluster_replacement *ret_steps, size_t max)
{
    const struct cluster_map *map = &repair->node->map;
    struct node_space *space = repair->space;
    if (space == NULL)
        return cluster_repair_plan(map, liveness, ret_steps, max);
    for (uint32_t g = 0; g < map->group_count; g++) {
        if (space->group_ids[g] != map->groups[g].id)
            space->shards[g].bytes = 0;
    }
    for (uint32_t at = 0; at < map->node_count; at++) {
        if (space->node_ids[at] != map->nodes[at].id || liveness[at] > CLUSTER_FULL)
            space->disks[at] = (struct cluster_disk){.size = 0};
    }
    const struct cluster_facts facts = {map, liveness, space->shards, space->disks};
    return cluster_disks_plan_repair(&facts, ret_steps, max);
}

bool node_space_note_waits(const struct node_repair *repair, const enum cluster_liveness *liveness,
                           struct shard_replacement_facts *facts)
{
    const struct cluster_map *map = &repair->node->map;
    const struct node_space *space = repair->space;
    struct cluster_shortfall shortfall;
    if (space == NULL)
        return false;
    cluster_shortfall_find(&(struct cluster_facts){map, liveness, space->shards, space->disks},
                           &shortfall);
    if (shortfall.count == 0 || facts->blocked_count > 0)
        return shortfall.count > 0;
    facts->lacks_majority = false;
    for (uint32_t at = 0; at < map->node_count; at++) {
        for (uint32_t g = 0; liveness[at] == CLUSTER_DEAD && g < map->group_count; g++) {
            if (cluster_shortfall_has(&shortfall, map, g, map->nodes[at].id) &&
                facts->blocked_count++ == 0)
                facts->blocked_node = map->nodes[at].id;
        }
    }
    return true;
}
