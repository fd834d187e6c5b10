/*
 * Step 2 of a recovery: makes stopped replicas the only voters of their groups.
 *
 *     the note gets the replica's time, and the last slot that it keeps
 *         ──▶ the note is synced: the replica starts anew, and applies the entries up to that slot
 *         ──▶ one batch sets slot, round and members to the base
 *         ──▶ the batch is flushed: the replica starts anew from it, and elects itself
 *
 * Before that flush the log must get no record from above the base, or a crash would leave it ahead of the state.
 * A process that starts takes the replica for forced if its slot has reached the base.
 */
#include <string.h>

#include "lib/access/codec.h"
#include "lib/base/mutant.h"
#include "ring/cluster/recovery.h"
#include "shard/machine/format/flushed.h"
#include "shard/machine/vnodes/recover.h"
#include "shard/node/recover/recover_int.h"

static struct node_outcome busy(const char *text)
{
    return (struct node_outcome){TORC_BUSY, text};
}

static struct node_outcome damaged(void)
{
    return (struct node_outcome){TORC_CONDITION, "it has found that a chosen replica is damaged"};
}

/* ---- The newest map and access record ---- */

static bool take_map(struct node_core *node, const Torc__Wire__Map *message)
{
    if (message == NULL || message->version <= node->map.version)
        return true;
    struct cluster_map map;
    cluster_map_init(&map, node->allocator);
    bool is_good = cluster_map_read(message, &map) == TORC_OK &&
                   memcmp(&map.cluster, &node->config.cluster, sizeof(map.cluster)) == 0 &&
                   map.feature_level <= node->level.stored;
    if (is_good)
        node_take_map(node, &map);
    cluster_map_fini(&map);
    return is_good;
}

static bool take_access(struct node_core *node, const Torc__Wire__AccessRecord *message)
{
    if (message == NULL || message->version <= node->access.record.version)
        return true;
    struct access_record record;
    access_record_init(&record, node->allocator);
    bool is_good = access_record_read(message, &record);
    if (is_good)
        node_take_access(node, &record);
    access_record_fini(&record);
    return is_good;
}

/* ---- One replica ---- */

static enum torc_status put_forced(struct node_core *node, const struct node_replica *replica,
                                   struct store_batch *batch)
{
    uint64_t base = cluster_recovery_base(node->fence.hold);
    struct snapshot_start start;
    enum torc_status status = snapshot_start_read(node->kv, replica->group, &start);
    if (status != TORC_OK)
        return status;
    start.state.slot = start.installed = base;
    start.state.barrier = (struct base_generation){.round = base};
    start.state.genesis |= replica->group == CLUSTER_PLACEMENT_GROUP;
    start.members = (struct consensus_members){
        .order = base,
        .count = 1,
        .list = {{.replica = replica->replica, .node = node->config.id, .voter = true}}};
    snapshot_start_put(batch, replica->group, &start);
    if (replica->group == CLUSTER_PLACEMENT_GROUP) {
        shard_placement_put(batch, &node->map, &node->access.record);
        return TORC_OK;
    }
    const struct shard_force force = {.group = replica->group,
                                      .number = node->fence.hold,
                                      .ended = node->map.recovery.ended,
                                      .time_ms = node_stopped_of(node, replica)->time_ms};
    return shard_loss_put_forced(node->allocator, node->kv, batch, &force);
}

static struct node_outcome write_forced(struct node_core *node, struct node_replica *replica)
{
    struct store_batch *batch = store_batch_new(node->allocator);
    enum torc_status status = put_forced(node, replica, batch);
    if (status == TORC_OK)
        status = store_kv_write(node->kv, batch);
    store_batch_free(batch);
    if (status == TORC_BUSY || status == TORC_FULL)
        return busy("its disk takes no writes");
    if (status != TORC_OK) {
        node_mark_damaged(node, replica->group);
        return damaged();
    }
    return busy("it flushes its state");
}

/* Takes the next step with a stopped replica that has consensus. Sets *flushes if that is a flush. */
static struct node_outcome advance(struct node_core *node, struct node_replica *replica,
                                   bool *flushes)
{
    uint64_t base = cluster_recovery_base(node->fence.hold);
    struct snapshot_start start;
    struct consensus_info info;
    if (!node_replica_is_at_rest(replica))
        return busy("its chosen replicas still apply entries");
    bool is_written = snapshot_start_read(node->kv, replica->group, &start) == TORC_OK &&
                      start.state.slot >= base;
    if (shard_state_flushed_slot(node->kv, replica->group) >= base) {
        node_restart_replica(node, replica, 0 /* no further entry is decided */);
        if (!node_replica_is_usable(replica))
            return damaged();
        node_publish_forget(replica);
        node_trim_replica(node, replica, base);
        node_set_stopped(node, replica, false);
        return NODE_DONE;
    }
    if (is_written) {
        *flushes = true;
        return busy("it flushes its state");
    }
    shard_group_info(replica->consensus, &info);
    struct node_stopped stopped = *node_stopped_of(node, replica);
    uint64_t kept = replica->state == NODE_REPLICA_RUNNING ? node_kept_slot(node, replica) : 0;
    if (!stopped.has_time || (stopped.kept == 0 && kept != 0)) {
        stopped.time_ms = node_replica_time(node, replica);
        stopped.has_time = true;
        stopped.kept = kept;
        node_note_stopped(node, &stopped);
    }
    if (node->fence.is_unsaved)
        return busy("it syncs its note");
    if (kept <= info.decided) {
        *flushes = true;
        return write_forced(node, replica);
    }
    node_restart_replica(node, replica, kept);
    return busy("its chosen replicas still apply entries");
}

static struct node_outcome force_chosen(struct node_core *node, uint32_t group, bool *flushes)
{
    struct node_replica *replica = node_find_replica(node, group);
    const struct node_stopped *stopped = replica == NULL ? NULL : node_stopped_of(node, replica);
    if (stopped == NULL || stopped->number != node->fence.hold)
        return (struct node_outcome){TORC_INVALID, "it has not stopped a chosen replica"};
    if (!replica->is_stopped)
        return NODE_DONE;
    if (!node_replica_is_usable(replica))
        return damaged();
    return advance(node, replica, flushes);
}

/* ---- Empty replicas ---- */

static bool read_empty(const struct node_core *node, const Torc__Wire__Group *message,
                       struct cluster_map_group *ret_group)
{
    uint64_t base = cluster_recovery_base(node->fence.hold);
    if (message->n_replicas != 1 || message->replicas[0]->id < base ||
        message->replicas[0]->id - base >= CLUSTER_GROUPS_MAX ||
        cluster_protocols_level(message->consensus, node->map.commit) == 0)
        return false;
    *ret_group = (struct cluster_map_group){.id = message->id,
                                            .consensus = message->consensus,
                                            .order = base,
                                            .replica_count = 1,
                                            .replicas = {{.id = message->replicas[0]->id,
                                                          .node = node->config.id,
                                                          .voter = true,
                                                          .used = true}}};
    return true;
}

/* The new replica begins as one that waits for a snapshot. The batch of the forced rows takes its place. */
static struct node_outcome force_empty(struct node_core *node, struct node_lifecycle *lifecycle,
                                       const Torc__Wire__Group *message, bool *flushes)
{
    struct cluster_map_group group;
    if (!read_empty(node, message, &group))
        return (struct node_outcome){TORC_INVALID, "it was asked for a malformed empty replica"};
    struct node_replica *replica = node_find_replica(node, group.id);
    if (replica != NULL && replica->replica != group.replicas[0].id &&
        (node_replica_is_usable(replica) || !replica->is_stopped))
        return (struct node_outcome){TORC_CONDITION,
                                     "it has a usable replica of a shard that should begin empty"};
    replica = node_build_empty(lifecycle, &group);
    if (replica == NULL)
        return busy("it builds an empty replica");
    if (!replica->is_stopped)
        return NODE_DONE;
    if (replica->trouble_stays)
        return damaged();
    return advance(node, replica, flushes);
}

/* ---- The step ---- */

/* A refusal counts more than a wait. */
static void add_outcome(struct node_outcome *all, struct node_outcome one)
{
    if (one.status != TORC_OK && (all->status == TORC_OK || all->status == TORC_BUSY))
        *all = one;
}

struct node_outcome node_force(struct node_core *node, struct node_lifecycle *lifecycle,
                               const Torc__Wire__Recover *request)
{
    if (node->greeting)
        return busy("it has just started");
    if (request->n_empty > CLUSTER_GROUPS_MAX || !take_map(node, request->map) ||
        !take_access(node, request->access))
        return (struct node_outcome){TORC_INVALID,
                                     "it was sent a map or an access record that it cannot take"};
    if (node->has_new_map || node->fatal != NULL)
        return busy("it takes the newest map"); /* The other parts must learn of it first. */
    struct node_outcome outcome = NODE_DONE;
    bool flushes = false;
    for (size_t i = 0; i < request->n_groups; i++)
        add_outcome(&outcome, force_chosen(node, request->groups[i], &flushes));
    for (size_t i = 0; i < request->n_empty; i++)
        add_outcome(&outcome, force_empty(node, lifecycle, request->empty[i], &flushes));
    if (flushes && !TORC_MUTANT(RECOVER_FORCE_UNFLUSHED))
        store_kv_flush(node->kv);
    return outcome;
}
