/*
 * Follows the rebuild of a replica here from its first snapshot until it has caught up. Reports the progress to the
 * other members, which keep their logs for it (backlogs.c), and describes it for the status.
 */
#include "lib/base/key.h"
#include "lib/base/minmax.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/node/repair/repair_int.h"

enum {
    /* Most catch-ups end sooner. They slow no writer, and the status shows them only if they have SHOWN_BYTES. */
    MEASURED_MS = 1000,
    SHOWN_BYTES = 16 << 20,
    LEFT_BYTES = 1 << 20, /* So small a backlog slows no writer, however slow the disk is. */
    /* The floor that a follower knows is some heartbeats old. Writers that were freed when the replica reaches it
     * could outrun the replica again, before it gets its entries from the leader's memory. */
    SETTLE_MS = 2000,
};

/* ---- Estimates ---- */

/* Rows arrive in the order of their tokens, and vnodes are about equal in size. If there are pieces of
 * split values, they come before the keys, and count as the first half. Pages of collections come next, and
 * count as half of the rest. */
static uint32_t written_per_mille(const struct cluster_map *map, uint32_t group,
                                  const struct snapshot_progress *progress)
{
    uint64_t token;
    struct base_bytes key = {NULL, 0};
    if (progress->last_key.size == 0)
        return 0;
    struct shard_piece_name piece;
    bool is_piece = shard_piece_key_read(progress->last_key, &piece) == TORC_OK;
    if (is_piece)
        token = piece.token;
    else if (!shard_key_is_data(progress->last_key, &group) ||
             shard_key_data_read(progress->last_key, &token, &key) != TORC_OK)
        return 1000;
    uint32_t current = ring_vnode(token, map->vnode_bits), owned = 0, written = 0;
    for (uint32_t vnode = 0; vnode < UINT32_C(1) << map->vnode_bits; vnode++) {
        owned += map->owners[vnode] == group;
        written += map->owners[vnode] == group && vnode < current;
    }
    uint32_t per_mille = owned == 0 ? 0 : 1000 * written / owned;
    if (progress->has_pages)
        per_mille = per_mille / 2 + (base_key_is_page(key) ? 0 : 500);
    return progress->has_pieces ? per_mille / 2 + (is_piece ? 0 : 500) : per_mille;
}

/* 0: there is no estimate yet. */
static uint64_t copy_left_ms(uint64_t running_ms, uint32_t per_mille)
{
    return per_mille == 0 ? 0 : running_ms * (1000 - per_mille) / per_mille + 1;
}

static uint64_t measured_speed(const struct node_progress *own)
{
    return own->catches_up && own->learned.measured_ms >= MEASURED_MS ? own->learned.rate : 0;
}

/* A guess for a catch-up that is still to come. The other replicas apply the writes as they arrive, and entries from
 * the log come in larger batches. */
static uint64_t likely_speed(const struct node_core *node, const struct node_progress *own)
{
    uint64_t least = cluster_repair_rate(0, node->turn.processors.count);
    return 2 * own->write_rate > least ? 2 * own->write_rate : least;
}

bool node_progress_describe(const struct node_core *node, const struct node_replica *replica,
                            Torc__Wire__Rebuild *ret_rebuild)
{
    if (replica->repair == NULL)
        return false;
    const struct node_rebuild *needed = &replica->repair->rebuild;
    const struct node_progress *own = &replica->repair->progress;
    Torc__Wire__Rebuild rebuild = TORC__WIRE__REBUILD__INIT;
    rebuild.copies = own->copies;
    if (needed->install != NULL) {
        const struct snapshot_progress *copy = snapshot_install_progress(needed->install);
        rebuild.from_node = needed->sender.node;
        rebuild.bytes = copy->bytes;
        rebuild.per_mille = written_per_mille(&node->map, replica->group, copy);
        rebuild.running_ms = node->now_ms - copy->began_ms;
        rebuild.stalled_ms = node->now_ms - copy->advanced_ms;
    } else if (own->catches_up && own->ends_at_ms == BASE_NEVER &&
               (own->learned.measured_ms >= MEASURED_MS || own->behind_bytes >= SHOWN_BYTES)) {
        rebuild.catches_up = true;
        rebuild.from_node = own->from_node;
        rebuild.bytes = replica->repair->snapshots.bytes;
        rebuild.per_mille = 1000;
        rebuild.stalled_ms = node->now_ms - own->advanced_ms;
    }
    if (!needed->is_needed && !rebuild.catches_up)
        return false;
    if (rebuild.from_node != 0) {
        uint64_t speed = measured_speed(own);
        rebuild.behind_bytes = own->behind_bytes;
        rebuild.catch_up_ms = rebuild_catch_up_ms((struct rebuild_catch_up){
            .behind_bytes = own->behind_bytes,
            .write_rate = own->write_rate,
            .copy_left_ms = copy_left_ms(rebuild.running_ms, rebuild.per_mille),
            .speed = speed != 0 ? speed : likely_speed(node, own)});
    }
    *ret_rebuild = rebuild;
    return true;
}

/* ---- Reports ---- */

static void tell_members(struct node_core *node, const struct node_replica *replica,
                         Torc__Wire__RebuildProgress *progress)
{
    /* The map is newer than the members that a snapshot or an old entry names. */
    const struct cluster_map_group *group = cluster_map_find_group(&node->map, replica->group);
    for (uint32_t i = 0; group != NULL && i < group->replica_count; i++) {
        const struct node_remote to = {group->replicas[i].node, group->replicas[i].id};
        Torc__Wire__Snapshot body = node_rebuild_message(replica, to);
        body.progress = progress;
        if (node_find_peer(node, to.node) != NULL)
            node_send(node, to.node, 0, WIRE_TYPE_SNAPSHOT, &body.base, base_bytes_of(NULL, 0));
    }
}

static void report_copy(struct node_repair *repair, const struct node_replica *replica)
{
    struct node_core *node = repair->node;
    const struct snapshot_progress *copy =
        snapshot_install_progress(replica->repair->rebuild.install);
    Torc__Wire__RebuildProgress progress = TORC__WIRE__REBUILD_PROGRESS__INIT;
    progress.slot = copy->is_abandoned ? 0 : copy->start.state.slot;
    progress.stalled_ms = node->now_ms - copy->advanced_ms;
    progress.left_ms = copy_left_ms(node->now_ms - copy->began_ms,
                                    written_per_mille(&node->map, replica->group, copy));
    progress.left_bytes = base_excess(replica->repair->room.bytes, copy->bytes);
    progress.disk_id = node_disk_id(repair->health);
    tell_members(node, replica, &progress);
}

static void end_catch_up(struct node_core *node, const struct node_replica *replica)
{
    struct node_progress *own = &replica->repair->progress;
    Torc__Wire__RebuildProgress ended = TORC__WIRE__REBUILD_PROGRESS__INIT;
    *own = (struct node_progress){.copies = replica->repair->rebuild.is_needed ? own->copies : 0};
    tell_members(node, replica, &ended);
}

static void report_catch_up(struct node_core *node, const struct node_replica *replica)
{
    struct node_progress *own = &replica->repair->progress;
    Torc__Wire__RebuildProgress progress = TORC__WIRE__REBUILD_PROGRESS__INIT;
    /* A replica that has caught up learns only as fast as clients write, so the cap would shrink itself. */
    if (own->ends_at_ms == BASE_NEVER)
        rebuild_meter_note(&own->learned, replica->repair->logged_bytes, node->now_ms);
    progress.slot = own->durable;
    progress.catches_up = true;
    progress.stalled_ms = node->now_ms - own->advanced_ms;
    progress.speed = measured_speed(own);
    tell_members(node, replica, &progress);
}

uint64_t node_progress_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    if (node->now_ms < repair->progress_at_ms)
        return repair->progress_at_ms;
    repair->progress_at_ms = BASE_NEVER;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->repair == NULL)
            continue;
        if (replica->repair->rebuild.install != NULL)
            report_copy(repair, replica);
        else if (!replica->repair->progress.catches_up)
            continue;
        else if (node->now_ms < replica->repair->progress.ends_at_ms)
            report_catch_up(node, replica);
        else
            end_catch_up(node, replica);
        repair->progress_at_ms = node->now_ms + NODE_REBUILD_INTERVAL_MS;
    }
    return repair->progress_at_ms;
}

/* ---- Stages ---- */

void node_progress_begin_copy(struct node_repair *repair, struct node_replica *replica)
{
    struct node_progress *own = &replica->repair->progress;
    *own = (struct node_progress){.copies = own->copies + 1,
                                  .from_node = replica->repair->rebuild.sender.node};
    repair->progress_at_ms = repair->node->now_ms;
}

void node_progress_begin_catch_up(struct node_repair *repair, struct node_replica *replica,
                                  uint64_t slot)
{
    struct node_progress *own = &replica->repair->progress;
    uint64_t now_ms = repair->node->now_ms;
    own->catches_up = true;
    own->ends_at_ms = BASE_NEVER;
    own->durable = slot;
    own->advanced_ms = now_ms;
    own->learned = (struct rebuild_meter){.total = replica->repair->logged_bytes, .at_ms = now_ms};
    repair->progress_at_ms = now_ms;
    node_wake_replica(replica); /* Its turn finds out whether there is anything to learn. */
}

/* No log drops entries above the majority's floor. After a start, that floor is 0 until a leader tells it.
 *
 * A whole window of decided entries may still wait for a slow disk. Nothing else slows writers for a learner, so it
 * would never get its vote. But under load a disk with long syncs always lacks some entries, so a second's work may be left. */
static bool has_caught_up(const struct node_progress *own, const struct consensus_info *info)
{
    return info->majority_floor != 0 && info->decided >= info->majority_floor &&
           (info->applied >= info->majority_floor ||
            own->behind_bytes <= base_max(measured_speed(own), LEFT_BYTES));
}

void node_progress_replica_ran(struct node_repair *repair, struct node_replica *replica,
                               const struct consensus_info *info)
{
    struct node_progress *own = &replica->repair->progress;
    if (info->durable > own->durable) {
        own->durable = info->durable;
        own->advanced_ms = repair->node->now_ms;
    }
    if (own->ends_at_ms == BASE_NEVER && has_caught_up(own, info))
        own->ends_at_ms = repair->node->now_ms + (measured_speed(own) != 0 ? SETTLE_MS : 0);
    if (replica->repair->rebuild.is_needed || replica->trouble_stays || replica->is_stopped ||
        info->contradicted_by != 0 || own->ends_at_ms <= repair->node->now_ms)
        end_catch_up(repair->node, replica);
}

void node_progress_take_backlog(struct node_repair *repair, struct node_replica *replica,
                                struct node_remote leader,
                                const Torc__Wire__RebuildBacklog *backlog)
{
    struct node_replica_repair *state = node_replica_repair(repair->node, replica);
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    if (leader.replica != info.leader)
        return;
    if (state->rebuild.install != NULL) {
        const struct snapshot_progress *copy = snapshot_install_progress(state->rebuild.install);
        if (backlog->slot != copy->start.state.slot)
            return;
        /* The rest of the copy may take hours, and the replica would need another snapshot after it. */
        if (backlog->is_dropped && copy->stage == SNAPSHOT_RECEIVING) {
            snapshot_install_abandon(state->rebuild.install);
            repair->in.at_ms = repair->node->now_ms;
        }
    } else if (state->rebuild.is_needed || replica->state != NODE_REPLICA_RUNNING) {
        return;
    } else if (!state->progress.catches_up) {
        /* This node has restarted during the catch-up, or the report of its end was lost. */
        node_progress_begin_catch_up(repair, replica, info.durable);
    }
    state->progress.from_node = leader.node;
    state->progress.behind_bytes = base_min(backlog->bytes, CLUSTER_AMOUNT_MAX);
    state->progress.write_rate = base_min(backlog->write_rate, CLUSTER_AMOUNT_MAX);
}
