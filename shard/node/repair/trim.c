/*
 * Keeps the log short: lets it drop entries that are in the flushed state. A member that lacks such
 * entries needs a snapshot.
 */
#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "shard/node/repair/repair_int.h"

enum {
    NODE_TRIM_INTERVAL_MS = 500,
    /* A log that is large at the start may hold a backlog, whose replica reports within this time. */
    START_KEEP_MS = 5000,
};

void node_trim_log_size(struct node_repair *repair, uint64_t bytes)
{
    const struct node_core *node = repair->node;
    /* A backlog must not cost the lagging members of other shards their entries. It keeps segments of up to twice
     * its size alive (shard/store/log/log_recycle.c). */
    bool is_large = bytes > node->config.log_size_max + 2 * repair->backlogs.bytes;
    if (is_large && repair->log_bytes == 0 && node->config.recovered_batch > 0)
        repair->keep_until_ms = node->now_ms + START_KEEP_MS;
    repair->log_bytes = bytes;
    repair->log_is_large = is_large && node->now_ms >= repair->keep_until_ms;
}

void node_trim_stored(struct node_repair *repair, const struct shard_log_batch *batch)
{
    if (repair->backlogs.count == 0 && repair->progress_at_ms == BASE_NEVER)
        return;
    for (size_t i = 0; i < batch->record_count; i++) {
        struct node_replica *replica = node_find_replica(repair->node, batch->records[i].group);
        if (replica != NULL && replica->repair != NULL)
            replica->repair->logged_bytes += store_record_size(&batch->records[i]);
    }
}

/* Whether the group has a member that is to be replaced, or that is still to be built. Such a repair may wait for
 * room for days, and the entries that are kept for the member would fill the disk meanwhile. */
static bool awaits_repair(struct node_core *node, const struct node_replica *replica)
{
    const struct consensus_members *members = shard_group_members(replica->consensus);
    uint64_t wait_ms = node->config.replace_after_ms;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct node_peer *peer = node_find_peer(node, members->list[i].node);
        if (!members->list[i].voter ||
            (peer != NULL && wait_ms != 0 && node->now_ms - peer->heard_ms >= wait_ms))
            return true;
    }
    return false;
}

static bool is_too_large(const struct node_repair *repair, const struct node_replica *replica)
{
    bool lacks_room = node_room(repair->health)->tight || repair->backlogs.is_short;
    return repair->log_is_large || repair->backlogs.given_up == replica->replica ||
           (lacks_room && awaits_repair(repair->node, replica));
}

/* Returns the slot up to which the log may drop the replica's entries. They must be in the flushed
 * state, and every member must have them. While the log is too large, a quarter of the other
 * entries goes too, oldest first: a member that lags only a little finds what it still needs, and
 * one that lags more gets a snapshot. That one writes over its state, so a majority must have
 * the entries without it.
 *
 * A snapshot is of no use without the entries after it. Even the floor may be above the snapshot's
 * slot: it dates from before the new member, and the sender may not have applied it yet. */
static uint64_t trim_slot(const struct node_repair *repair, const struct node_replica *replica)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    bool is_large = is_too_large(repair, replica);
    if (info.floor <= replica->trimmed && !is_large)
        return replica->trimmed;
    uint64_t flushed = node_replica_flushed(replica);
    uint64_t backlog = repair->backlogs.given_up == replica->replica
                           ? UINT64_MAX
                           : node_backlogs_slot(repair, replica);
    uint64_t slot = flushed < info.floor && !TORC_MUTANT(TRIM_BEFORE_FLUSH) ? flushed : info.floor;
    slot = base_max(base_min(slot, backlog), replica->trimmed);
    uint64_t droppable = base_min(info.majority_floor, backlog);
    uint64_t last = flushed < droppable || TORC_MUTANT(TRIM_BY_OWN_STATE) ? flushed : droppable;
    if (is_large && last > slot)
        slot += (last - slot) / 4;
    return slot;
}

uint64_t node_trim_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    if (node->now_ms < repair->trim_at_ms)
        return repair->trim_at_ms;
    repair->trim_at_ms = node_next_tick(node, NODE_TRIM_INTERVAL_MS);
    for (size_t i = 0; i < node->replica_count && node_serves(node); i++) {
        struct node_replica *replica = node->replicas[i];
        /* The rows of a stopped replica may be ahead of it, while a recovery forces it. */
        if (replica->state != NODE_REPLICA_RUNNING || replica->is_stopped)
            continue;
        uint64_t slot = trim_slot(repair, replica);
        if (slot <= replica->trimmed)
            continue;
        struct consensus_event event = {
            .type = CONSENSUS_TRIMMED, .now_ms = node->now_ms, .u.trimmed_slot = slot};
        enum torc_status status = shard_group_step(replica->consensus, &event);
        TORC_ASSERT(status == TORC_OK || status == TORC_DAMAGED);
        node_trim_replica(node, replica, slot);
    }
    repair->log_is_large = false; /* Until shard_node_log_facts says so again. */
    return repair->trim_at_ms;
}
