/*
 * Gets snapshots for replicas that are new, or that need entries which their leader has dropped.
 *
 * A replica asks its leader, and gives up its old state only when it has an offer. Few replicas
 * receive at once: so the first ones vote early, and memory for chunks stays bounded.
 */
#include "base/assert.h"
#include "shard/node/node_int.h"

enum {
    RECEIVERS_MAX = 2,
    WINDOW_CHUNKS = 8,
    LOAD_AFTER_BYTES = 8 << 20,
    FLUSH_INTERVAL_MS = 250, /* Small groups that end at about the same time share a flush. */
};

bool node_needs_snapshot(const struct shard_node *node, const struct node_replica *replica)
{
    struct consensus_info info;
    if (replica->consensus == NULL || replica->trouble_stays ||
        node->map.feature_level < CLUSTER_LEVEL_MEMBERS)
        return false;
    shard_group_info(replica->consensus, &info);
    return info.installing || info.behind_compaction;
}

/* A load costs a flush and a file, too much for a small group. Simulated nodes have smaller chunks
 * so that small groups behave like large ones, and load from the second chunk on. */
static size_t load_after_bytes(const struct shard_node *node)
{
    return node->config.snapshot_chunk_bytes < NODE_SNAPSHOT_CHUNK_BYTES ? 0 : LOAD_AFTER_BYTES;
}

static enum torc_status take_offer(struct shard_node *node, struct node_replica *replica,
                                   struct node_remote sender, const struct snapshot_message *offer)
{
    struct node_rebuild *rebuild = &replica->rebuild;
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
    if (replica->state == NODE_REPLICA_RUNNING && !node_give_up_state(node, replica)) {
        snapshot_install_free(install);
        return TORC_BUSY;
    }
    *rebuild = (struct node_rebuild){.is_needed = true, .install = install, .sender = sender};
    return TORC_OK;
}

enum torc_status node_snapshots_in_receive(struct shard_node *node, struct node_replica *replica,
                                           struct node_remote sender,
                                           const struct snapshot_message *message)
{
    struct node_rebuild *rebuild = &replica->rebuild;
    if (sender.replica != rebuild->sender.replica || !node_needs_snapshot(node, replica))
        return TORC_STALE;
    node->in.at_ms = node->now_ms;
    if (rebuild->install != NULL)
        return snapshot_install_receive(rebuild->install, message, node->now_ms);
    return message->type == SNAPSHOT_OFFER ? take_offer(node, replica, sender, message)
                                           : TORC_STALE;
}

/* ---- The turn ---- */

/* Asks the leader for an offer. False: this replica cannot take one now. */
static bool ask_leader(struct shard_node *node, struct node_replica *replica)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    /* Without the placement group's state, only the stored copy of the map names the peers. */
    bool has_to_wait =
        replica->group == CLUSTER_PLACEMENT_GROUP ? !node_map_is_flushed(node) : node->room.full;
    /* Snapshots of one node share its rate, so a second one would only make the first last longer. */
    has_to_wait |= info.leader_node == node->in.busy_sender;
    if (info.leader_node == 0 || info.leader_node == node->config.id || has_to_wait)
        return false;
    replica->rebuild.sender = (struct node_remote){info.leader_node, info.leader};
    node->in.busy_sender = info.leader_node;
    replica->rebuild.asked_until_ms = node->now_ms + node->config.timing.election_timeout_ms;
    node_send_snapshot(node, replica, replica->rebuild.sender,
                       &(struct snapshot_message){
                           .type = SNAPSHOT_WANT, .slot = info.applied + 1, .takes_pieces = true});
    return true;
}

static bool all_rows_are_written(const struct shard_node *node)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_rebuild *rebuild = &node->replicas[i]->rebuild;
        if (rebuild->is_needed &&
            (rebuild->install == NULL ||
             snapshot_install_progress(rebuild->install)->stage < SNAPSHOT_FLUSHING))
            return false;
    }
    return true;
}

/* Runs an installation, and frees it when it has ended. Returns the stage that it has reached. */
static enum snapshot_stage advance(struct shard_node *node, struct node_replica *replica)
{
    struct node_rebuild *rebuild = &replica->rebuild;
    const struct snapshot_progress *progress = snapshot_install_progress(rebuild->install);
    struct snapshot_message message;
    if (snapshot_install_turn(rebuild->install, node->now_ms, &message)) {
        node_send_snapshot(node, replica, rebuild->sender, &message);
        if (message.type == SNAPSHOT_DONE && all_rows_are_written(node))
            node->in.flush_at_ms = node->now_ms; /* No other group could share the flush. */
    }
    enum snapshot_stage stage = progress->stage;
    if (stage == SNAPSHOT_INSTALLED)
        node_take_installed_state(node, replica, &progress->start);
    if (stage == SNAPSHOT_INSTALLED || stage == SNAPSHOT_FAILED) {
        snapshot_install_free(rebuild->install);
        *rebuild = (struct node_rebuild){.is_needed = stage == SNAPSHOT_FAILED};
    } else if (progress->wake_at_ms < node->in.at_ms) {
        node->in.at_ms = progress->wake_at_ms;
    }
    return stage;
}

/* Lets up to `count` replicas ask. They take turns, so one without an answer blocks no other. */
static void ask_in_turn(struct shard_node *node, size_t count)
{
    size_t first = node->in.next;
    for (size_t i = 0; i < node->replica_count && count > 0; i++) {
        size_t at = (first + i) % node->replica_count;
        const struct node_rebuild *rebuild = &node->replicas[at]->rebuild;
        if (rebuild->is_needed && rebuild->install == NULL &&
            node->now_ms >= rebuild->asked_until_ms && ask_leader(node, node->replicas[at])) {
            node->in.next = at + 1;
            count--;
        }
    }
}

uint64_t node_snapshots_in_turn(struct shard_node *node)
{
    if (node->now_ms < node->in.at_ms)
        return node->in.at_ms;
    node->in.at_ms = node->now_ms + node->config.timing.heartbeat_interval_ms;
    node->in.busy_sender = 0;
    size_t needing = 0, receiving = 0, flushing = 0;
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        needing += replica->rebuild.is_needed;
        if (replica->rebuild.install != NULL) {
            enum snapshot_stage stage = advance(node, replica);
            receiving += stage < SNAPSHOT_FLUSHING;
            if (stage < SNAPSHOT_FLUSHING)
                node->in.busy_sender = replica->rebuild.sender.node;
            flushing += stage == SNAPSHOT_FLUSHING;
        } else if (node->now_ms < replica->rebuild.asked_until_ms) {
            receiving++;
            node->in.busy_sender = replica->rebuild.sender.node;
        } else {
            replica->rebuild.sender.replica = 0; /* A late offer would exceed RECEIVERS_MAX. */
        }
    }
    if (receiving < RECEIVERS_MAX)
        ask_in_turn(node, RECEIVERS_MAX - receiving);
    if (flushing > 0 && node->now_ms >= node->in.flush_at_ms) {
        node->in.flush_at_ms = node->now_ms + FLUSH_INTERVAL_MS;
        store_kv_flush(node->kv);
    }
    if (needing == 0)
        node->in.at_ms = UINT64_MAX;
    return node->in.at_ms;
}

enum snapshot_stage shard_node_install_stage(const struct shard_node *node, uint32_t group)
{
    const struct node_replica *replica = node_find_replica(node, group);
    if (replica == NULL || replica->rebuild.install == NULL)
        return SNAPSHOT_NO_STAGE;
    return snapshot_install_progress(replica->rebuild.install)->stage;
}
