/* The receiver of AppendEntries: compares its log with the leader's, truncates, appends, commits. */
#include "paxos/raft/raft_int.h"

/* The slot up to which the log is known to be the leader's. An entry that the leader itself created
 * proves that for all slots up to it (log matching), also after a restart. */
static uint64_t matched(const struct replica *replica)
{
    const struct raft *raft = raft_of_const(replica);
    if (base_generation_equal(raft_origin_at(replica, replica->window.last), replica->followed))
        return replica->window.last;
    return base_generation_equal(raft->matched_generation, replica->followed) ? raft->matched : 0;
}

static void matched_raise(struct replica *replica, uint64_t slot)
{
    struct raft *raft = raft_of(replica);
    if (!base_generation_equal(raft->matched_generation, replica->followed) || slot > raft->matched)
        raft->matched = slot;
    raft->matched_generation = replica->followed;
}

void raft_follower_commit(struct replica *replica)
{
    uint64_t end = matched(replica);
    while (replica->decided < end && replica->decided < replica->leader_decided) {
        replica_decided_advance(replica);
        replica->behind_compaction = false;
    }
}

/* ---- Replies ---- */

void raft_describe_match(const struct replica *replica, struct consensus_message *reply)
{
    reply->last = matched(replica);
}

/* Acknowledges all matching entries once they are durable. Records become durable in order, so the
 * last one decides. */
static void acknowledge(struct replica *replica)
{
    struct consensus_message reply = {.type = RAFT_APPENDED,
                                      .to = replica->leader,
                                      .generation = replica->followed,
                                      .last = matched(replica)};
    const struct replica_slot *slot = replica_window_get(&replica->window, reply.last);
    uint64_t seq =
        slot != NULL && slot->seq > replica->highest_seq ? slot->seq : replica->highest_seq;
    replica_send_after(replica, seq, &reply);
}

bool raft_merge_replies(struct consensus_message *waiting, const struct consensus_message *reply)
{
    if (waiting->type != reply->type ||
        !base_generation_equal(waiting->generation, reply->generation))
        return false;
    waiting->last = reply->last;
    return true;
}

void raft_send_reply(struct replica *replica, uint32_t member,
                     const struct consensus_message *reply)
{
    /* A later leader may have truncated the entries while the reply waited. */
    if (replica_is_outdated(replica, reply->generation))
        return;
    struct consensus_message *message = replica_send(replica, member, reply->type);
    message->generation = reply->generation;
    if (reply->type == RAFT_VOTE)
        return;
    message->last = reply->last;
    message->decided = replica->decided;
    message->durable = replica_durable_reported(replica);
    message->flags =
        (raft_of(replica)->full ? RAFT_FULL : 0) | (replica->amnesiac ? REPLICA_AMNESIAC : 0);
}

/* Skips all own entries of later terms than the leader's previous entry: its log cannot have them
 * there. The leader does the same with the answer, so each round trip skips at least a term. */
static void report_mismatch(struct replica *replica, uint32_t from,
                            const struct consensus_message *append)
{
    uint64_t last = append->first - 1;
    if (last > replica->window.last)
        last = replica->window.last;
    last = raft_last_up_to_term(replica, replica->decided, last, append->other.round);
    struct consensus_message *reply = replica_send(replica, from, RAFT_MISMATCH);
    reply->generation = append->generation;
    reply->echo = append->first;
    reply->last = last;
    reply->other = raft_origin_at(replica, last);
    reply->decided = replica->decided;
    reply->flags = replica->amnesiac ? REPLICA_AMNESIAC : 0;
}

void raft_follower_flush(struct replica *replica)
{
    struct raft *raft = raft_of(replica);
    if (!raft->full || replica->applied <= raft->full_applied ||
        replica->decided - replica->applied > replica->config.window_entries_max / 2)
        return;
    raft->full = false;
    if (replica->leader != 0)
        acknowledge(replica);
}

/* ---- Appending ---- */

/* Whether the log has the leader's entry in a slot. Decided entries are in the log of every leader
 * that can still commit, so they count even where one side no longer knows the origin. */
static bool has_entry(const struct replica *replica, uint64_t slot, struct base_generation origin)
{
    if (slot > replica->window.last)
        return false;
    if (slot + 1 < replica->window.first || base_generation_is_none(origin))
        return slot <= replica->decided || slot <= matched(replica);
    return base_generation_equal(raft_origin_at(replica, slot), origin);
}

/* A new leader commits nothing before its barrier is on a majority. So the barrier and the entries
 * before it may exceed the window, or the group could never commit again. */
static bool has_room(const struct replica *replica, const struct consensus_entry *entry)
{
    bool up_to_barrier = entry->kind == CONSENSUS_BARRIER ||
                         !base_generation_equal(entry->origin, replica->followed);
    return replica_has_room(replica, entry) ||
           (up_to_barrier && entry->slot - replica->decided < REPLICA_SPAN_MAX / 4 &&
            replica->decided - replica->applied < replica->config.window_entries_max);
}

/* False: the entry is not stored. Then no entry is truncated either, which recovery relies on. */
static bool store(struct replica *replica, const struct consensus_message *append,
                  struct consensus_entry entry)
{
    struct raft *raft = raft_of(replica);
    bool decided = entry.slot <= replica->leader_decided;
    /* Only a leader that is deposed, or broken, contradicts these slots. */
    if (entry.slot <= replica->decided || entry.slot <= matched(replica) ||
        !raft_entry_follows(raft_origin_at(replica, entry.slot - 1), &entry))
        return false;
    /* An amnesiac's mark may cover slots that it has lost. They must get no other values. */
    if (replica->amnesiac && !decided)
        return false;
    if (!has_room(replica, &entry)) {
        raft->full = true;
        raft->full_applied = replica->applied;
        return false;
    }
    if (entry.slot <= replica->window.last) {
        replica->counters.truncated += replica->window.last - entry.slot + 1;
        replica->counters.generation_mismatch += decided;
        raft_truncate(replica, entry.slot - 1);
    }
    entry.generation = append->generation;
    replica_entry_put(replica, &entry,
                      replica->amnesiac ? CONSENSUS_RECORD_DECIDED : CONSENSUS_RECORD_ENTRY);
    replica->counters.caught_up += decided;
    return true;
}

/* Commits after each entry. That makes room for the next one, and puts a change of members directly
 * behind the decided entries. */
static void append_entries(struct replica *replica, const struct consensus_message *append)
{
    if (append->entry_count > 0)
        raft_of(replica)->full = false;
    for (uint32_t i = 0; i < append->entry_count; i++) {
        const struct consensus_entry *entry = &append->entries[i];
        bool kept = has_entry(replica, entry->slot, entry->origin) || PAXOS_MUTANT(CONFLICT_KEPT);
        if (!kept && !store(replica, append, *entry))
            return;
        matched_raise(replica, entry->slot);
        raft_follower_commit(replica);
    }
}

static bool append_valid(const struct consensus_message *append)
{
    if (append->first == 0 || append->last + 1 - append->first != append->entry_count ||
        base_generation_compare(append->other, append->generation) > 0)
        return false;
    struct base_generation before = append->other;
    for (uint32_t i = 0; i < append->entry_count; i++) {
        const struct consensus_entry *entry = &append->entries[i];
        if (entry->kind == CONSENSUS_NOOP ||
            (!base_generation_is_none(before) && !raft_entry_follows(before, entry)))
            return false;
        before = entry->origin;
    }
    return before.round < append->generation.round ||
           base_generation_equal(before, append->generation);
}

/* False: the sender's term is over, and it is told so. */
static bool follow(struct replica *replica, uint32_t from, const struct consensus_message *message)
{
    if (replica_is_outdated(replica, message->generation)) {
        replica_refuse(replica, from, message, 0);
        return false;
    }
    replica_follow(replica, from, message->generation);
    if (message->decided > replica->leader_decided)
        replica->leader_decided = message->decided;
    return true;
}

enum torc_status raft_on_append(struct replica *replica, uint32_t from,
                                const struct consensus_message *message)
{
    if (!append_valid(message))
        return TORC_MALFORMED;
    if (!follow(replica, from, message))
        return TORC_OK;
    uint64_t previous = message->first - 1;
    if (!has_entry(replica, previous, message->other) && !PAXOS_MUTANT(PREVIOUS_TERM_IGNORED)) {
        report_mismatch(replica, from, message);
        return TORC_OK;
    }
    matched_raise(replica, previous);
    raft_follower_commit(replica);
    append_entries(replica, message);
    acknowledge(replica);
    return TORC_OK;
}

/* ---- Snapshots ---- */

/* The driver fetches the snapshot itself when it sees `behind_compaction`. */
enum torc_status raft_on_snapshot(struct replica *replica, uint32_t from,
                                  const struct consensus_message *message)
{
    if (message->first == 0 || message->first > message->last || message->last > message->decided)
        return TORC_MALFORMED;
    if (!follow(replica, from, message))
        return TORC_OK;
    if (has_entry(replica, message->last, message->other))
        matched_raise(replica, message->last);
    raft_follower_commit(replica);
    if (message->first > replica->decided)
        replica->behind_compaction = true;
    else
        acknowledge(replica);
    return TORC_OK;
}

/* The entries above a snapshot stay only if the log has the snapshot's last entry. */
void raft_snapshot_arrives(struct replica *replica, uint64_t slot, struct base_generation barrier)
{
    struct raft *raft = raft_of(replica);
    if (slot > replica->decided && slot < replica->window.last &&
        !has_entry(replica, slot, barrier) && !PAXOS_MUTANT(SNAPSHOT_KEEPS_CONFLICT)) {
        replica->counters.truncated += replica->window.last - slot;
        raft_truncate(replica, slot);
        raft->matched = 0;
    }
    if (barrier.round > replica->highest.round)
        replica_generation_raise(replica, barrier);
    /* The next flush tells the leader where to go on. */
    raft->full = true;
    raft->full_applied = replica->applied;
}
