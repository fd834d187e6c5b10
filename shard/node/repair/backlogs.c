/*
 * Keeps the entries that replicas on other nodes need after their snapshots, and slows a shard's writers if its
 * rebuild would not end otherwise (docs/understand/replicas.md).
 *
 * Every member keeps such a backlog, because any voter may lead by the time that the copy ends. A backlog lasts only
 * while its replica reports progress (progress.c), so a dead or stuck replica needs no message to release it.
 */
#include <string.h>

#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "ring/plan/nodes/shares.h"
#include "shard/node/repair/repair_int.h"

enum {
    STALLED_MS_MAX = 60000, /* Enough for a restart of the replica's node during the catch-up. */
    COPY_SILENCE_MS = 2 * SNAPSHOT_SILENCE_MS, /* The sender has given the copy up by then. */
    /* A start reads the whole log, so even on a large disk the log stays below this multiple of log_size_max. */
    LOG_SIZE_FACTOR = 16,
    /* The log's index has 32 bytes for an entry, in arrays that double. So this takes about an eighth of the
     * memory budget. */
    BUDGET_PER_ENTRY = 512,
    ENTRIES_MIN = 1 << 19,
    MARGIN_SHARE = 4,  /* Writers are slowed so that a quarter of those two limits stays unused. */
    SHORT_SECONDS = 4, /* The disk and the log are measured only once a second. */
};

/* ---- Reports ---- */

static struct node_backlog *find(const struct node_backlogs *backlogs,
                                 const struct node_replica *replica, uint64_t member)
{
    for (size_t i = 0; i < backlogs->count; i++) {
        if (backlogs->list[i].replica == replica && backlogs->list[i].member.replica == member)
            return &backlogs->list[i];
    }
    return NULL;
}

static bool is_member(const struct node_replica *replica, struct node_remote remote)
{
    if (replica->state != NODE_REPLICA_RUNNING || replica->is_stopped)
        return false;
    const struct consensus_member *member = shard_group_member_on(replica->consensus, remote.node);
    return member != NULL && member->replica == remote.replica;
}

static uint64_t entries_after(const struct node_replica *replica, uint64_t slot)
{
    struct consensus_info info;
    shard_group_info(replica->consensus, &info);
    return base_excess(info.last, slot);
}

static struct node_backlog *add(struct node_repair *repair, struct node_replica *replica,
                                struct node_remote member, uint64_t slot)
{
    struct node_core *node = repair->node;
    struct node_backlogs *backlogs = &repair->backlogs;
    backlogs->list = base_array_reserve(node->allocator, backlogs->list, &backlogs->capacity,
                                        backlogs->count + 1, sizeof(*backlogs->list));
    struct node_backlog *backlog = &backlogs->list[backlogs->count++];
    *backlog =
        (struct node_backlog){.replica = replica,
                              .member = member,
                              .slot = slot,
                              .began_ms = node->now_ms,
                              .advanced_ms = node->now_ms,
                              .writes = {.total = node_replica_repair(node, replica)->logged_bytes,
                                         .at_ms = node->now_ms}};
    /* This node has restarted during the rebuild. Only the size of its log still tells that of the backlog. */
    if (entries_after(replica, slot) > node->config.timing.window_entries_max)
        backlog->bytes =
            base_excess(repair->log_bytes, node->config.log_size_max + backlogs->bytes);
    backlogs->bytes += backlog->bytes;
    return backlog;
}

/* Returns the member's backlog, which now begins after `slot`. NULL: it is no member. */
static struct node_backlog *note_slot(struct node_repair *repair, struct node_replica *replica,
                                      struct node_remote member, uint64_t slot, bool catches_up)
{
    if (!is_member(replica, member))
        return NULL;
    struct node_backlog *backlog = find(&repair->backlogs, replica, member.replica);
    if (backlog == NULL)
        backlog = add(repair, replica, member, slot);
    uint64_t before = entries_after(replica, backlog->slot), after = entries_after(replica, slot);
    if (after < before)
        backlog->bytes = cluster_portion(backlog->bytes, after, before);
    if (!catches_up && slot != backlog->slot) { /* Another copy has begun. */
        backlog->began_ms = backlog->advanced_ms = repair->node->now_ms;
        backlog->left_ms = backlog->speed = 0;
        backlog->is_short = false;
    }
    backlog->slot = slot;
    backlog->catches_up = catches_up;
    backlog->heard_ms = repair->node->now_ms;
    return backlog;
}

void node_backlogs_note_copy(struct node_repair *repair, struct node_replica *replica,
                             struct node_remote member, uint64_t slot, bool has_advanced)
{
    struct node_backlog *backlog = note_slot(repair, replica, member, slot, false /* catches_up */);
    if (backlog != NULL && has_advanced)
        backlog->advanced_ms = repair->node->now_ms;
}

static bool shares_disk(const struct node_repair *repair, uint32_t id, uint64_t disk_id)
{
    const struct cluster_map *map = &repair->node->map;
    const struct cluster_map_node *own = cluster_map_find_node(map, repair->node->config.id),
                                  *other = cluster_map_find_node(map, id);
    return own != NULL && other != NULL && own->host[0] != '\0' &&
           strcmp(own->host, other->host) == 0 && disk_id == node_disk_id(repair->health);
}

static void release(struct node_backlogs *backlogs, struct node_backlog *backlog)
{
    node_cap_writes(backlog->replica, 0);
    *backlog = backlogs->list[--backlogs->count];
    backlogs->at_ms = 0; /* The totals change, and another backlog may need the cap. */
}

void node_backlogs_take_progress(struct node_repair *repair, struct node_replica *replica,
                                 struct node_remote member,
                                 const Torc__Wire__RebuildProgress *progress)
{
    struct node_backlog *backlog =
        progress->slot == 0
            ? find(&repair->backlogs, replica, member.replica)
            : note_slot(repair, replica, member, progress->slot, progress->catches_up);
    if (backlog == NULL)
        return;
    if (progress->slot == 0) {
        release(&repair->backlogs, backlog);
        return;
    }
    backlog->advanced_ms = base_excess(repair->node->now_ms, progress->stalled_ms);
    backlog->left_ms = progress->left_ms;
    backlog->speed = progress->speed;
    backlog->incoming_bytes = shares_disk(repair, member.node, progress->disk_id)
                                  ? base_min(progress->left_bytes, CLUSTER_AMOUNT_MAX)
                                  : 0;
}

void node_backlogs_end(struct node_repair *repair, const struct node_replica *replica)
{
    struct node_backlogs *backlogs = &repair->backlogs;
    for (size_t i = backlogs->count; i-- > 0;) {
        if (backlogs->list[i].replica == replica)
            backlogs->list[i] = backlogs->list[--backlogs->count];
    }
}

/* ---- What the log keeps ---- */

static bool is_dropped(const struct node_backlog *backlog)
{
    struct consensus_info info;
    shard_group_info(backlog->replica->consensus, &info);
    return backlog->slot < info.compacted;
}

static bool is_wanted(const struct node_repair *repair, const struct node_backlog *backlog)
{
    return repair->node->now_ms - backlog->advanced_ms < STALLED_MS_MAX && !is_dropped(backlog) &&
           !TORC_MUTANT(OVERLOAD_LOG_DROPPED);
}

uint64_t node_backlogs_slot(const struct node_repair *repair, const struct node_replica *replica)
{
    uint64_t slot = UINT64_MAX;
    for (size_t i = 0; i < repair->backlogs.count; i++) {
        const struct node_backlog *backlog = &repair->backlogs.list[i];
        if (backlog->replica == replica && is_wanted(repair, backlog))
            slot = base_min(slot, backlog->slot);
    }
    return slot;
}

/* ---- The turn ---- */

/* Sums over the wanted backlogs. Two backlogs of one group count twice, which errs on the safe side. */
struct totals {
    uint64_t bytes, entries, write_rate, incoming_bytes;
    uint64_t shard_count; /* Without the placement group, whose entries are few. */
    const struct node_backlog *largest;
};

static bool has_ended(const struct node_repair *repair, const struct node_backlog *backlog)
{
    return !is_member(backlog->replica, backlog->member) ||
           repair->node->now_ms - backlog->heard_ms >=
               (backlog->catches_up ? STALLED_MS_MAX : COPY_SILENCE_MS);
}

static struct totals measure(struct node_repair *repair)
{
    struct totals totals = {0};
    for (size_t i = 0; i < repair->backlogs.count; i++) {
        struct node_backlog *backlog = &repair->backlogs.list[i];
        uint64_t before = backlog->writes.total;
        rebuild_meter_note(&backlog->writes, backlog->replica->repair->logged_bytes,
                           repair->node->now_ms);
        backlog->bytes += backlog->writes.total - before;
        if (!is_wanted(repair, backlog))
            continue;
        totals.bytes += backlog->bytes;
        totals.entries += entries_after(backlog->replica, backlog->slot);
        totals.write_rate += backlog->writes.rate;
        totals.incoming_bytes += backlog->incoming_bytes;
        totals.shard_count += backlog->replica->group != CLUSTER_PLACEMENT_GROUP;
        if (totals.largest == NULL || backlog->bytes > totals.largest->bytes)
            totals.largest = backlog;
    }
    return totals;
}

static uint64_t entries_max(const struct node_core *node)
{
    uint64_t count = node->config.memory.memory_budget / BUDGET_PER_ENTRY;
    return count > ENTRIES_MIN ? count : ENTRIES_MIN;
}

static uint64_t left_below(uint64_t limit, uint64_t used)
{
    return base_excess(limit - limit / MARGIN_SHARE, used);
}

/* Returns by how much the backlogs may still grow. They may always have flush_bytes, which a log holds without any
 * rebuild too. Otherwise no replica could be moved away from a full disk. */
static uint64_t room_for(const struct node_repair *repair, const struct totals *totals)
{
    const struct node_core *node = repair->node;
    uint64_t room =
        base_min(node_snapshot_room_for_log(repair, totals->incoming_bytes),
                 left_below(LOG_SIZE_FACTOR * node->config.log_size_max, repair->log_bytes));
    if (totals->entries > 0)
        room = base_min(room, left_below(entries_max(node), totals->entries) *
                                  (totals->bytes / totals->entries + STORE_RECORD_HEADER_SIZE));
    uint64_t least = base_excess(node->config.flush_bytes, totals->bytes);
    return room > least ? room : least;
}

static bool is_out_of_room(const struct node_repair *repair, const struct totals *totals)
{
    const struct node_core *node = repair->node;
    return totals->bytes > node->config.flush_bytes &&
           (node_room(repair->health)->tight ||
            repair->log_bytes >= LOG_SIZE_FACTOR * node->config.log_size_max ||
            (totals->entries >= entries_max(node) &&
             repair->log_bytes > node->config.log_size_max));
}

/* Gives the replica the lowest cap that one of its backlogs asks for. */
static void cap_writes(const struct node_repair *repair, struct node_replica *replica,
                       uint64_t room_bytes)
{
    uint64_t now_ms = repair->node->now_ms, lowest = 0;
    for (size_t i = 0; i < repair->backlogs.count; i++) {
        const struct node_backlog *backlog = &repair->backlogs.list[i];
        if (backlog->replica != replica || !is_wanted(repair, backlog))
            continue;
        uint64_t cap =
            rebuild_write_cap(&(struct rebuild_facts){.is_short = backlog->is_short,
                                                      .room_bytes = room_bytes,
                                                      .running_ms = now_ms - backlog->began_ms,
                                                      .left_ms = backlog->left_ms,
                                                      .speed = backlog->speed,
                                                      .stalled_ms = now_ms - backlog->advanced_ms});
        if (cap != 0 && (lowest == 0 || cap < lowest))
            lowest = cap;
    }
    node_cap_writes(replica, lowest);
}

static void tell_member(struct node_core *node, const struct node_backlog *backlog)
{
    struct consensus_info info;
    shard_group_info(backlog->replica->consensus, &info);
    if (info.role != CONSENSUS_LEADER)
        return;
    Torc__Wire__RebuildBacklog message = TORC__WIRE__REBUILD_BACKLOG__INIT;
    message.slot = backlog->slot;
    message.bytes = backlog->bytes;
    message.write_rate = backlog->writes.rate;
    message.is_dropped = is_dropped(backlog);
    Torc__Wire__Snapshot body = node_rebuild_message(backlog->replica, backlog->member);
    body.backlog = &message;
    node_send(node, backlog->member.node, 0, WIRE_TYPE_SNAPSHOT, &body.base,
              base_bytes_of(NULL, 0));
}

uint64_t node_backlogs_turn(struct node_repair *repair)
{
    struct node_core *node = repair->node;
    struct node_backlogs *backlogs = &repair->backlogs;
    if (backlogs->count == 0) {
        backlogs->bytes = backlogs->given_up = 0;
        backlogs->is_short = false;
        return BASE_NEVER;
    }
    if (node->now_ms < backlogs->at_ms)
        return backlogs->at_ms;
    for (size_t i = backlogs->count; i-- > 0;) {
        if (has_ended(repair, &backlogs->list[i]))
            release(backlogs, &backlogs->list[i]);
    }
    const struct totals totals = measure(repair);
    uint64_t room = room_for(repair, &totals);
    backlogs->bytes = totals.bytes;
    backlogs->is_short = room < totals.bytes || room < SHORT_SECONDS * totals.write_rate;
    backlogs->given_up = totals.largest != NULL && is_out_of_room(repair, &totals)
                             ? totals.largest->replica->replica
                             : 0;
    for (size_t i = 0; i < backlogs->count; i++) {
        struct node_backlog *backlog = &backlogs->list[i];
        /* It stays set, because the cap lowers the very rate that has made the room short. */
        backlog->is_short |= backlogs->is_short;
        cap_writes(repair, backlog->replica,
                   totals.shard_count > 1 ? room / totals.shard_count : room);
        tell_member(node, backlog);
    }
    backlogs->at_ms = node->now_ms + NODE_REBUILD_INTERVAL_MS;
    return backlogs->at_ms;
}
