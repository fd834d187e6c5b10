/*
 * Gets snapshots for replicas that are new, or that need entries which their leader has dropped.
 *
 * A replica asks its leader, and gives up its old state only when it has an offer that fits its disk.
 * Few replicas receive at once: so the first ones vote early, and memory for chunks stays bounded.
 */
#include "lib/base/assert.h"
#include "ring/plan/nodes/repair.h"
#include "shard/node/repair/repair_int.h"

enum {
    WINDOW_CHUNKS = 8,
    LOAD_AFTER_BYTES = 8 << 20,
    FLUSH_INTERVAL_MS = 250, /* Small groups that end at about the same time share a flush. */
};

static struct node_rebuild *rebuild_of(const struct node_core *node, struct node_replica *replica)
{
    return &node_replica_repair(node, replica)->rebuild;
}

const struct node_rebuild *node_rebuild(const struct node_replica *replica)
{
    static const struct node_rebuild none = {.is_needed = false};
    return replica->repair == NULL ? &none : &replica->repair->rebuild;
}

struct shard_snapshot_counts node_snapshot_counts(const struct node_replica *replica)
{
    return replica->repair == NULL ? (struct shard_snapshot_counts){0} : replica->repair->snapshots;
}

static void count_end(const struct node_core *node, struct node_replica *replica,
                      const struct snapshot_progress *progress)
{
    struct shard_snapshot_counts *counts = &node_replica_repair(node, replica)->snapshots;
    if (progress->stage == SNAPSHOT_FAILED) {
        counts->failed++;
        return;
    }
    counts->installed++;
    counts->bytes = progress->bytes;
    counts->took_ms = node->now_ms - progress->began_ms;
}

static bool needs_snapshot(const struct node_core *node, const struct node_replica *replica)
{
    struct consensus_info info;
    if (replica->consensus == NULL || replica->trouble_stays || replica->is_stopped ||
        !node_runs_group(node, replica->group))
        return false;
    shard_group_info(replica->consensus, &info);
    /* A contradicted state may be the only one that has some acknowledged writes. */
    return info.installing || (info.behind_compaction && info.contradicted_by == 0);
}

/* Returns what keeps the replica from voting or applying now, and may end by itself. */
static enum wire_trouble passing_trouble(const struct node_core *node,
                                         const struct node_replica *replica,
                                         const struct consensus_info *info)
{
    /* Otherwise the tools of the old version would count the replica as healthy, and let a second node stop. */
    if (node_awaits_upgrade(node) && !node_runs_group(node, replica->group))
        return WIRE_TROUBLE_AWAITS_UPGRADE;
    if (info->contradicted_by != 0 && (info->leader == 0 || info->behind_compaction))
        return WIRE_TROUBLE_CONTRADICTED;
    if (node_rebuild(replica)->is_needed && replica->repair->room.missing > 0)
        return WIRE_TROUBLE_NO_ROOM_FOR_SNAPSHOT;
    if (node_rebuild(replica)->is_needed)
        return WIRE_TROUBLE_BEING_REBUILT;
    if (shard_group_stall(replica->consensus) == TORC_FULL)
        return WIRE_TROUBLE_NO_ROOM_FOR_STATE;
    return WIRE_TROUBLE_NONE;
}

void node_repair_replica_ran(struct node_repair *repair, struct node_replica *replica,
                             const struct consensus_info *info)
{
    struct node_core *node = repair->node;
    struct node_rebuild *rebuild = rebuild_of(node, replica);
    bool needed = (info->installing || info->behind_compaction) && needs_snapshot(node, replica);
    if (needed && !rebuild->is_needed)
        repair->in.at_ms = node->now_ms;
    if (!needed && rebuild->is_needed)
        replica->repair->room = (struct node_snapshot_room){0};
    rebuild->is_needed = needed;
    if (replica->repair->progress.catches_up)
        node_progress_replica_ran(repair, replica, info);
    if (!replica->is_stopped)
        node_set_passing_trouble(node, replica, passing_trouble(node, replica, info));
}

/* A load costs a flush and a file, too much for a small group. Simulated nodes have smaller chunks
 * so that small groups behave like large ones, and load from the second chunk on. */
static size_t load_after_bytes(const struct node_core *node)
{
    return node->config.snapshot_chunk_bytes < NODE_SNAPSHOT_CHUNK_BYTES ? 0 : LOAD_AFTER_BYTES;
}

/* Releases the sender, whose view would keep deleted rows on its disk. */
static void decline_offer(struct node_core *node, struct node_replica *replica,
                          struct node_remote sender, const struct snapshot_message *offer)
{
    *rebuild_of(node, replica) = (struct node_rebuild){.is_needed = true};
    node_send_snapshot(node, replica, sender,
                       &(struct snapshot_message){.type = SNAPSHOT_DONE, .slot = offer->slot});
}

static enum torc_status take_offer(struct node_repair *repair, struct node_replica *replica,
                                   struct node_remote sender, const struct snapshot_message *offer)
{
    struct node_core *node = repair->node;
    struct node_rebuild *rebuild = rebuild_of(node, replica);
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    const struct snapshot_install_config config = {
        .group = replica->group,
        .applied = info.applied,
        .barrier = info.barrier,
        .window_bytes = WINDOW_CHUNKS * node->config.snapshot_chunk_bytes,
        .load_after_bytes = load_after_bytes(node),
        .resend_ms = node->config.timing.retransmit_timeout_ms};
    struct snapshot_install *install;
    enum torc_status status =
        snapshot_install_new(&config, offer, node->kv, node->allocator, node->now_ms, &install);
    if (status != TORC_OK)
        return status;
    if (!node_snapshot_room_admits(repair, replica, offer->limit)) {
        if (replica->state == NODE_REPLICA_RUNNING || replica->repair->room.is_cleared) {
            snapshot_install_free(install);
            decline_offer(node, replica, sender, offer);
            return TORC_FULL;
        }
        /* The rows of an earlier attempt may take the very space that is missing. */
        snapshot_install_abandon(install);
    }
    if (replica->state == NODE_REPLICA_RUNNING && !node_give_up_state(node, replica)) {
        snapshot_install_free(install);
        return TORC_BUSY;
    }
    node_publish_forget(replica);
    *rebuild = (struct node_rebuild){.is_needed = true, .install = install, .sender = sender};
    replica->repair->snapshots.begun++;
    replica->repair->snapshots.from_node = sender.node;
    node_progress_begin_copy(repair, replica);
    return TORC_OK;
}

BASE_COUNTER(shard_node_counters, snapshot_bytes, NULL, TOTAL, "bytes",
             "Size of the chunks of snapshots that replicas here have received.");

enum torc_status node_snapshots_in_receive(struct node_repair *repair, struct node_replica *replica,
                                           struct node_remote sender,
                                           const struct snapshot_message *message)
{
    struct node_core *node = repair->node;
    struct node_rebuild *rebuild = rebuild_of(node, replica);
    if (sender.replica != rebuild->sender.replica || !needs_snapshot(node, replica))
        return TORC_STALE;
    repair->in.at_ms = node->now_ms;
    if (message->type == SNAPSHOT_ROWS || message->type == SNAPSHOT_LAST_ROWS)
        node->counters.snapshot_bytes += message->bytes.size;
    if (rebuild->install != NULL) {
        node_snapshot_room_grow(replica, message->limit);
        return snapshot_install_receive(rebuild->install, message, node->now_ms);
    }
    return message->type == SNAPSHOT_OFFER ? take_offer(repair, replica, sender, message)
                                           : TORC_STALE;
}

/* ---- The turn ---- */

/* Asks the leader for an offer. False: this replica cannot take one now. */
static bool ask_leader(struct node_repair *repair, struct node_replica *replica)
{
    struct node_core *node = repair->node;
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    /* Without the placement group's state, only the stored copy of the map names the peers. */
    bool has_to_wait = replica->group == CLUSTER_PLACEMENT_GROUP
                           ? !node_map_is_flushed(node)
                           : node->now_ms < replica->repair->room.ask_at_ms;
    /* Snapshots of one node share its rate, so a second one would only make the first last longer. */
    has_to_wait |= info.leader_node == repair->in.busy_sender;
    if (info.leader_node == 0 || info.leader_node == node->config.id || has_to_wait)
        return false;
    struct node_rebuild *rebuild = rebuild_of(node, replica);
    rebuild->sender = (struct node_remote){info.leader_node, info.leader};
    repair->in.busy_sender = info.leader_node;
    rebuild->asked_until_ms = node->now_ms + node->config.timing.election_timeout_ms +
                              node_present_delay_ms(node, node->own_delay);
    node_send_snapshot(node, replica, rebuild->sender,
                       &(struct snapshot_message){.type = SNAPSHOT_WANT, .slot = info.applied + 1});
    return true;
}

static bool all_rows_are_written(const struct node_core *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_rebuild *rebuild = node_rebuild(node->replicas[i]);
        if (rebuild->is_needed &&
            (rebuild->install == NULL ||
             snapshot_install_progress(rebuild->install)->stage < SNAPSHOT_FLUSHING))
            return false;
    }
    return true;
}

/* Runs an installation, and frees it when it has ended. Returns the stage that it has reached. */
static enum snapshot_stage advance(struct node_repair *repair, struct node_replica *replica)
{
    struct node_core *node = repair->node;
    struct node_rebuild *rebuild = rebuild_of(node, replica);
    const struct snapshot_progress *progress = snapshot_install_progress(rebuild->install);
    struct snapshot_message message;
    node_snapshot_room_enforce(repair, replica);
    snapshot_install_delayed(rebuild->install, node->own_delay);
    if (snapshot_install_turn(rebuild->install, node->now_ms, &message)) {
        node_send_snapshot(node, replica, rebuild->sender, &message);
        if (message.type == SNAPSHOT_DONE && all_rows_are_written(node))
            repair->in.flush_at_ms = node->now_ms; /* No other group could share the flush. */
    }
    enum snapshot_stage stage = progress->stage;
    repair->in.waits_for_rows |= progress->waits_for_rows;
    if (stage == SNAPSHOT_INSTALLED) {
        node_take_installed_state(node, replica, &progress->start);
        node_progress_begin_catch_up(repair, replica, progress->start.state.slot);
    }
    if (stage == SNAPSHOT_INSTALLED || stage == SNAPSHOT_FAILED) {
        count_end(node, replica, progress);
        if (stage == SNAPSHOT_INSTALLED)
            replica->repair->room = (struct node_snapshot_room){0};
        replica->repair->room.is_cleared = progress->is_abandoned;
        snapshot_install_free(rebuild->install);
        *rebuild = (struct node_rebuild){.is_needed = stage == SNAPSHOT_FAILED};
    } else if (progress->wake_at_ms < repair->in.at_ms) {
        repair->in.at_ms = progress->wake_at_ms;
    }
    return stage;
}

/* Lets up to `count` replicas ask. They take turns, so one without an answer blocks no other. */
static void ask_in_turn(struct node_repair *repair, size_t count)
{
    struct node_core *node = repair->node;
    size_t first = repair->in.next;
    for (size_t i = 0; i < node->replica_count && count > 0; i++) {
        size_t at = (first + i) % node->replica_count;
        const struct node_rebuild *rebuild = node_rebuild(node->replicas[at]);
        if (rebuild->is_needed && rebuild->install == NULL &&
            node->now_ms >= rebuild->asked_until_ms && ask_leader(repair, node->replicas[at])) {
            repair->in.next = at + 1;
            count--;
        }
    }
}

uint64_t node_snapshots_in_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    if (node->now_ms < repair->in.at_ms && !repair->in.waits_for_rows)
        return repair->in.at_ms;
    repair->in.waits_for_rows = false;
    repair->in.at_ms = node->now_ms + node->config.timing.heartbeat_interval_ms;
    repair->in.busy_sender = 0;
    size_t needing = 0, receiving = 0, flushing = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        struct node_rebuild *rebuild = rebuild_of(node, replica);
        needing += rebuild->is_needed;
        if (rebuild->install != NULL) {
            enum snapshot_stage stage = advance(repair, replica);
            receiving += stage < SNAPSHOT_FLUSHING;
            if (stage < SNAPSHOT_FLUSHING)
                repair->in.busy_sender = rebuild->sender.node;
            flushing += stage == SNAPSHOT_FLUSHING;
        } else if (node->now_ms < rebuild->asked_until_ms) {
            receiving++;
            repair->in.busy_sender = rebuild->sender.node;
        } else {
            rebuild->sender.replica = 0; /* A late offer would make too many receivers. */
        }
    }
    if (receiving < CLUSTER_REPAIR_RECEIVERS_MAX)
        ask_in_turn(repair, CLUSTER_REPAIR_RECEIVERS_MAX - receiving);
    if (flushing > 0 && node->now_ms >= repair->in.flush_at_ms) {
        repair->in.flush_at_ms = node->now_ms + FLUSH_INTERVAL_MS;
        store_kv_flush(node->kv);
    }
    node_snapshot_room_report(repair);
    if (needing == 0)
        repair->in.at_ms = BASE_NEVER;
    return repair->in.at_ms;
}
