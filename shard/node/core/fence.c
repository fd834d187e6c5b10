/*
 * Derives from the note and the map whether the node holds and which nodes it never hears again. Ends a
 * node that a recovery has left out (docs/adr/0039-recovery-from-a-lost-majority.md).
 */
#include <string.h>

#include "lib/base/mutant.h"
#include "shard/node/core/core.h"

static bool is_node(const struct cluster_map_node *found, const struct wire_id *storage)
{
    return found != NULL && memcmp(&found->storage, storage, sizeof(*storage)) == 0;
}

/* ---- The hold ---- */

/* The note names the survivors, because a lost node may be one that no survivor knows. Once the recovery has
 * ended, the map has every node that may be heard. */
bool node_shuts_out(const struct node_core *node, uint32_t id, const struct wire_id *storage)
{
    if (node_holds(node))
        return !node_note_has_survivor(&node->fence.note, storage);
    if (node->map.recovery.begun == 0)
        return false;
    const struct cluster_map_node *found = cluster_map_find_node(&node->map, id);
    return !is_node(found, storage) || found->lost;
}

void node_update_hold(struct node_core *node)
{
    struct node_fence *fence = &node->fence;
    uint32_t hold = fence->note.number > node->map.recovery.ended ? fence->note.number : 0;
    if (hold != fence->hold)
        node_wake_replicas(node);
    fence->hold = hold;
    bool is_shut_out[CLUSTER_MAP_NODES_MAX];
    for (uint32_t i = 0; i < node->map.node_count; i++) {
        const struct cluster_map_node *other = &node->map.nodes[i];
        is_shut_out[i] =
            other->id != node->config.id && node_shuts_out(node, other->id, &other->storage);
    }
    shard_clocks_place(&node->clocks, &node->map, is_shut_out, node->config.id);
}

/* ---- The note ---- */

const struct node_stopped *node_stopped_of(const struct node_core *node,
                                           const struct node_replica *replica)
{
    const struct node_stopped *stopped = node_note_find(&node->fence.note, replica->group);
    return stopped != NULL && stopped->replica == replica->replica ? stopped : NULL;
}

/* The new note keeps the replicas that are still stopped. Until a recovery has ended it also keeps the forced
 * ones, for their times. */
void node_note_run(struct node_core *node, const Torc__Wire__Recover *fence)
{
    struct node_note note = {.number = fence->number, .run = fence->run};
    for (size_t i = 0; i < fence->n_survivors; i++)
        node_note_add_survivor(&note, node->allocator, fence->survivors[i].data);
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_stopped *stopped = node_stopped_of(node, node->replicas[i]);
        if (stopped != NULL && (node->replicas[i]->is_stopped || node_holds(node)))
            node_note_put(&note, node->allocator, stopped);
    }
    node_note_fini(&node->fence.note, node->allocator);
    node->fence.note = note;
    node->fence.is_unsaved = true;
    node_update_hold(node);
}

void node_note_stopped(struct node_core *node, const struct node_stopped *stopped)
{
    node_note_put(&node->fence.note, node->allocator, stopped);
    node->fence.is_unsaved = true;
}

struct base_bytes node_finish_note(struct node_core *node)
{
    struct node_fence *fence = &node->fence;
    if (!fence->is_unsaved)
        return base_bytes_of(NULL, 0);
    fence->is_unsaved = false;
    base_builder_clear(&fence->encoded);
    node_note_encode(&fence->note, &fence->encoded);
    return base_builder_bytes(&fence->encoded);
}

/* ---- A lost node ---- */

static void retire(struct node_core *node, uint32_t recovery)
{
    node->fence.is_unsaved |= node->fence.note.lost_in != recovery;
    node->fence.note.lost_in = recovery;
    node->fatal = SHARD_LOST_TEXT;
}

/* Peers also tell a node that has joined after the recovery, as long as their maps lack it. Its own map has the
 * recovery. A node that has noted a later run waits for the operator, who may give up the peer instead. */
void node_told_lost(struct node_core *node, uint32_t recovery)
{
    if (recovery > node->map.recovery.begun && recovery >= node->fence.note.number)
        retire(node, recovery);
}

bool node_retires_for(struct node_core *node, const struct cluster_map *map)
{
    if (map->recovery.begun == 0)
        return false;
    const struct cluster_map_node *self = cluster_map_find_node(map, node->config.id);
    /* A lost node leaves the map with its last replica, and its own map is from before the recovery. */
    bool is_lost = is_node(self, &node->config.storage)
                       ? self->lost
                       : map->recovery.begun > node->map.recovery.begun &&
                             map->recovery.begun > node->fence.note.number;
    if (is_lost)
        retire(node, map->recovery.begun);
    return is_lost;
}

/* ---- Start and end ---- */

enum torc_status node_fence_init(struct node_core *node, struct base_bytes note)
{
    node->fence.encoded = base_builder_empty(node->allocator);
    node->config.note = base_bytes_of(NULL, 0); /* It was only lent. */
    if (note.size > 0 && !TORC_MUTANT(RECOVER_NOTE_FORGOTTEN) &&
        node_note_decode(note, node->allocator, &node->fence.note) != TORC_OK)
        return TORC_DAMAGED;
    if (node->fence.note.lost_in != 0 && !TORC_MUTANT(RECOVER_RETIRED_FORGOTTEN))
        retire(node, node->fence.note.lost_in);
    node_update_hold(node);
    return TORC_OK;
}

void node_fence_free(struct node_core *node)
{
    node_note_fini(&node->fence.note, node->allocator);
    base_builder_fini(&node->fence.encoded);
}
