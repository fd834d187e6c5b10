/*
 * Deletes the replicas that the map no longer has, because their group or they alone were removed.
 *
 *     the replica ends, and a DROP record goes to the log
 *         ──▶ the record is durable: rows are deleted, some at a time
 *         ──▶ the deletion is flushed: the node may build another replica of the group
 *
 * The map lets go of a group only when the group has closed, and of a replica only when the group's
 * log has removed it. From then on nobody needs its data.
 *
 * The process may die at any moment. If DROP was not durable, the next one finds the replica again.
 * Otherwise it finds rows of a group without a replica, and goes on deleting them.
 */
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/keys.h"
#include "shard/node/lifecycle/lifecycle_int.h"

/* The persist_seq of the DROP record of a removed group. When that is durable, the log has dropped
 * the replica. */
#define NODE_DROPPED UINT64_MAX

enum { REMOVALS_INTERVAL_MS = 5, REMOVALS_WAIT_MS = 100 };

/* A row with a number that is never used twice, written after deletions. The store flushes in order,
 * so the deletions are flushed once this row is. */
static const uint8_t fence_key[] = {'m', 'f', 'e', 'n', 'c', 'e'};

static struct node_removal *find_removal(const struct node_lifecycle *lifecycle, uint32_t group)
{
    for (size_t i = 0; i < lifecycle->removals.count; i++) {
        if (lifecycle->removals.list[i].rows.group == group)
            return &lifecycle->removals.list[i];
    }
    return NULL;
}

bool node_has_remains(const struct node_lifecycle *lifecycle, uint32_t group)
{
    return find_removal(lifecycle, group) != NULL;
}

void node_add_removal(struct node_lifecycle *lifecycle, uint32_t group, uint64_t replica)
{
    struct node_core *node = lifecycle->node;
    struct node_removals *removals = &lifecycle->removals;
    TORC_ASSERT(find_removal(lifecycle, group) == NULL);
    removals->list = base_array_reserve(node->allocator, removals->list, &removals->capacity,
                                        removals->count + 1, sizeof(*removals->list));
    removals->list[removals->count++] = (struct node_removal){
        .replica = replica, .rows = {.allocator = node->allocator, .kv = node->kv, .group = group}};
}

/* ---- After a start ---- */

/* Finds the next group, from `group` on, that has a row in the space that is deleted last. */
static bool next_group(const struct node_core *node, uint32_t group, uint32_t *ret_group)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    struct base_bytes key, value;
    shard_key_space_write(first, 'g', group);
    shard_key_space_end_write(end, 'g', UINT32_MAX);
    struct store_iterator *rows = store_kv_iterate(
        node->kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    bool found = store_iterator_next(rows, &key, &value) == TORC_OK && key.size >= sizeof(first);
    if (found)
        *ret_group = base_get_be32(key.data + 1);
    store_iterator_free(rows);
    return found;
}

void node_removals_init(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    uint32_t group = CLUSTER_PLACEMENT_GROUP;
    lifecycle->removals.fence = (uint64_t)node->config.incarnation << 32;
    while (next_group(node, group, &group)) {
        if (node_find_replica(node, group) == NULL && find_removal(lifecycle, group) == NULL)
            node_add_removal(lifecycle, group, 0 /* no log */);
        if (group++ == UINT32_MAX)
            return;
    }
}

void node_removals_free(struct node_lifecycle *lifecycle)
{
    struct node_removals *removals = &lifecycle->removals;
    for (size_t i = 0; i < removals->count; i++)
        snapshot_walk_fini(&removals->list[i].rows);
    base_array_free(lifecycle->node->allocator, removals->list, &removals->capacity,
                    sizeof(*removals->list));
}

/* ---- The log ---- */

/* Whether the map has let go of the replica. A map from before its birth says nothing about it. */
static bool is_removed(const struct cluster_map *map, uint32_t node, uint32_t group_id,
                       uint64_t replica)
{
    const struct cluster_map_group *group = cluster_map_find_group(map, group_id);
    if (group == NULL)
        return cluster_map_has_closed(map, group_id);
    const struct cluster_map_replica *here = cluster_map_replica_on(group, node);
    return group->order > 0 && replica < map->next_replica && (here == NULL || here->id != replica);
}

/* Whether the remains may go. Those of a lost replica stay until the map has replaced it. */
static bool may_remove(const struct node_core *node, const struct node_removal *removal)
{
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, removal->rows.group);
    const struct cluster_map_replica *here =
        group == NULL ? NULL : cluster_map_replica_on(group, node->config.id);
    if (here != NULL && (removal->replica == 0 || removal->replica == here->id))
        return !node_replica_is_lost(node, group); /* A birth waits for the place. */
    return is_removed(&node->map, node->config.id, removal->rows.group, removal->replica);
}

/* Whether the placement group's replica here has not decided the removal. The node then has its map from a peer. Usually
 * the replica only lags by a moment. But if that group's replicas contradict each other, the map may be the other side's,
 * and must not delete this side's data. A replica that cannot catch up has no say. */
static bool awaits_placement(const struct node_core *node, const struct node_replica *replica)
{
    const struct node_replica *own = node_find_replica(node, CLUSTER_PLACEMENT_GROUP);
    if (own == NULL || own->state != NODE_REPLICA_RUNNING || own->trouble_stays ||
        own->is_stopped || shard_group_stall(own->consensus) == TORC_FULL ||
        is_removed(&node->map, node->config.id, own->group, own->replica))
        return false;
    return !is_removed(shard_placement_map(own->placement), node->config.id, replica->group,
                       replica->replica);
}

static void drop_log(struct node_core *node, struct node_removal *removal)
{
    const struct store_record record = {
        .kind = STORE_RECORD_DROP, .group = removal->rows.group, .replica = removal->replica};
    removal->stage = removal->replica == 0 ? NODE_REMOVAL_DELETES : NODE_REMOVAL_DROPS;
    if (removal->replica == 0)
        return;
    shard_log_batch_add(node->turn.log, node->allocator, &record, NULL);
    shard_log_batch_part(node->turn.log, node->allocator,
                         (struct shard_batch_part){record.group, record.replica, NODE_DROPPED});
}

void node_removal_stored(struct node_lifecycle *lifecycle, const struct shard_batch_part *part)
{
    struct node_core *node = lifecycle->node;
    struct node_removal *removal = find_removal(lifecycle, part->group);
    TORC_ASSERT(removal != NULL && removal->replica == part->replica);
    if (part->persist_seq != NODE_DROPPED)
        return; /* Records that the replica wrote before it ended. */
    removal->stage = NODE_REMOVAL_DELETES;
    lifecycle->removals.at_ms = node->now_ms;
    /* The log frees segments only when it trims, so it is told to trim nothing. */
    node_trim(node, part->group, 0);
}

static void follow_map(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    struct node_removals *removals = &lifecycle->removals;
    removals->map_version = node->map.version;
    removals->at_ms = node->now_ms;
    for (size_t i = 0; i < removals->count; i++) {
        if (removals->list[i].stage == NODE_REMOVAL_WAITS && !node_holds(node) &&
            may_remove(node, &removals->list[i]))
            drop_log(node, &removals->list[i]);
    }
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        /* A recovery that does not end may need any replica in its next run. */
        if (node_holds(node)
                ? !node_replica_lifecycle(node, replica)->is_discarded
                : !is_removed(&node->map, node->config.id, replica->group, replica->replica))
            continue;
        if (replica->group == CLUSTER_PLACEMENT_GROUP && !node_map_is_flushed(node)) {
            removals->map_version = 0; /* A crash would leave the node without a map: look again. */
            continue;
        }
        if (!node_holds(node) && awaits_placement(node, replica)) {
            removals->map_version = 0;
            continue;
        }
        node_add_removal(lifecycle, replica->group, replica->replica);
        drop_log(node, find_removal(lifecycle, replica->group));
        node_end_replica(lifecycle->groups, replica);
    }
}

void node_discard(struct node_lifecycle *lifecycle, uint32_t group)
{
    struct node_core *node = lifecycle->node;
    struct node_replica *replica = node_find_replica(node, group);
    struct node_removal *removal = find_removal(lifecycle, group);
    if (removal != NULL && removal->stage == NODE_REMOVAL_WAITS)
        drop_log(node, removal);
    else if (removal == NULL && replica != NULL)
        node_replica_lifecycle(node, replica)->is_discarded = true;
    else
        return;
    lifecycle->removals.map_version = 0; /* The next turn goes on. */
}

/* ---- Rows ---- */

static bool write_fence(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    uint8_t value[sizeof(lifecycle->removals.fence)];
    base_put_le64(value, ++lifecycle->removals.fence);
    struct store_batch *batch = store_batch_new(node->allocator);
    store_batch_put(batch, base_bytes_of(fence_key, sizeof(fence_key)),
                    base_bytes_of(value, sizeof(value)));
    enum torc_status status = store_kv_write(node->kv, batch);
    store_batch_free(batch);
    return status == TORC_OK;
}

static uint64_t flushed_fence(const struct node_core *node)
{
    struct store_value value;
    if (store_kv_get_flushed(node->kv, base_bytes_of(fence_key, sizeof(fence_key)), &value) !=
        TORC_OK)
        return 0;
    uint64_t fence = value.bytes.size == sizeof(fence) ? base_get_le64(value.bytes.data) : 0;
    store_value_release(&value);
    return fence;
}

static void delete_rows(struct node_lifecycle *lifecycle, struct node_removal *removal)
{
    enum torc_status status = snapshot_walk_delete(&removal->rows, false /* keep_start */);
    lifecycle->removals.waits_for_rows = status == TORC_IO;
    if (status == TORC_DAMAGED)
        removal->stage = NODE_REMOVAL_FAILED;
    if (status == TORC_NOT_FOUND && write_fence(lifecycle)) {
        removal->stage = NODE_REMOVAL_FLUSHES;
        removal->fence = lifecycle->removals.fence;
    }
}

/* Forgets the removals that are flushed. Until then a crash brings rows back, which a successor
 * would take for its own. Returns whether others still wait. */
static bool finish_flushed(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    struct node_removals *removals = &lifecycle->removals;
    uint64_t flushed = flushed_fence(node);
    bool waits = false;
    for (size_t i = removals->count; i-- > 0;) {
        struct node_removal *removal = &removals->list[i];
        if (removal->stage != NODE_REMOVAL_FLUSHES)
            continue;
        if (removal->fence > flushed && !TORC_MUTANT(SUCCESSOR_ON_OLD_ROWS)) {
            waits = true;
            continue;
        }
        snapshot_walk_fini(&removal->rows);
        *removal = removals->list[--removals->count];
        lifecycle->births_at_ms = node->now_ms;
    }
    return waits;
}

static bool has_flushing(const struct node_removals *removals)
{
    for (size_t i = 0; i < removals->count; i++) {
        if (removals->list[i].stage == NODE_REMOVAL_FLUSHES)
            return true;
    }
    return false;
}

void node_removals_turn(struct node_lifecycle *lifecycle)
{
    struct node_core *node = lifecycle->node;
    struct node_removals *removals = &lifecycle->removals;
    if (removals->map_version != node->map.version)
        follow_map(lifecycle);
    if (node->now_ms < removals->at_ms && !removals->waits_for_rows)
        return;
    removals->waits_for_rows = false;
    removals->at_ms = BASE_NEVER;
    if (removals->count == 0)
        return;
    bool waits = has_flushing(removals) && finish_flushed(lifecycle);
    for (size_t i = 0; i < removals->count; i++) {
        if (removals->list[i].stage == NODE_REMOVAL_DELETES) {
            delete_rows(lifecycle, &removals->list[i]);
            removals->at_ms =
                node->now_ms + (removals->waits_for_rows ? REMOVALS_WAIT_MS : REMOVALS_INTERVAL_MS);
            return;
        }
    }
    if (waits) {
        store_kv_flush(node->kv);
        removals->at_ms = node->now_ms + REMOVALS_WAIT_MS;
    }
}
