/* The leader sends entries to each member: a stream while that keeps up, probes when it does not. */
#include "paxos/raft/raft_int.h"

enum {
    /* After so many timeouts in a row, a member gets nothing until it answers a heartbeat. */
    TIMEOUTS_MAX = 3,
    /* A member that lags gets short bursts, so that heartbeats do not queue up behind them. */
    LAGGING_BURST_MESSAGES = 2,
};

void raft_rewind(struct raft_progress *progress, uint64_t slot, enum raft_flow flow)
{
    TORC_ASSERT(slot > progress->match);
    progress->flow = flow;
    progress->base = progress->next = progress->burst_first = slot;
    progress->burst_bytes = 0;
    progress->retry_at_ms = BASE_NEVER;
}

void raft_wait_begin(const struct replica *replica, struct raft_progress *progress)
{
    progress->waits_ms = replica->now_ms;
    progress->retry_at_ms = replica->now_ms + replica->config.retransmit_timeout_ms;
}

static void await_answer(const struct replica *replica, struct raft_progress *progress)
{
    if (progress->retry_at_ms != BASE_NEVER)
        return;
    raft_wait_begin(replica, progress);
    progress->sent_round = replica->round;
}

/* Flow control. A burst ends when it is as large as the window. The next one begins only when all
 * before the ended one is acknowledged. */
static bool may_send(const struct replica *replica, struct raft_progress *progress)
{
    if (progress->flow != RAFT_STREAMING)
        return progress->retry_at_ms == BASE_NEVER && progress->timeouts < TIMEOUTS_MAX;
    size_t bytes_max = progress->next <= replica->decided
                           ? LAGGING_BURST_MESSAGES * replica->config.message_bytes_max
                           : replica->config.window_bytes_max;
    if (progress->burst_bytes < bytes_max &&
        progress->next - progress->burst_first < replica->config.window_entries_max)
        return true;
    if (progress->base < progress->burst_first)
        return false;
    progress->burst_first = progress->next;
    progress->burst_bytes = 0;
    return true;
}

/* The last slot that a member's next message may have. An amnesiac stores only decided entries. */
static uint64_t send_limit(const struct replica *replica, uint32_t member)
{
    uint64_t last = replica->peers[member].amnesiac ? replica->decided : replica->window.last;
    uint64_t by_count =
        raft_of_const(replica)->progress[member].next + replica->config.window_entries_max - 1;
    return last < by_count ? last : by_count;
}

/* Sends the entries that are queued from index `place` on. They begin at the member's `next`. */
static void append_send(struct replica *replica, uint32_t member, uint32_t place)
{
    struct raft_progress *progress = &raft_of(replica)->progress[member];
    struct consensus_message *message = replica_send(replica, member, RAFT_APPEND);
    replica_send_carries(replica, place);
    message->generation = replica->generation;
    message->decided =
        replica->peers[member].amnesiac ? replica->decided : replica_visible_slot(replica);
    message->first = progress->next;
    if (progress->next >= replica->window.first)
        message->other = raft_origin_at(replica, progress->next - 1);
    progress->next += message->entry_count;
    message->last = progress->next - 1;
    for (uint32_t i = place; i < replica->output.entry_count; i++)
        progress->burst_bytes += replica_entry_cost(&replica->output.entries[i]);
    await_answer(replica, progress);
}

static void snapshot_send(struct replica *replica, uint32_t member)
{
    struct raft_progress *progress = &raft_of(replica)->progress[member];
    struct consensus_message *message = replica_send(replica, member, RAFT_SNAPSHOT);
    message->generation = replica->generation;
    message->decided = replica->decided;
    message->first = progress->next;
    message->last = replica->window.first - 1;
    message->other = replica->window.origin_before;
    raft_rewind(progress, progress->next, RAFT_PROBING);
    await_answer(replica, progress);
}

/* The entries have left the memory. A member that installs a snapshot will not need them. */
static void send_from_log(struct replica *replica, uint32_t member)
{
    const struct raft_progress *progress = &raft_of(replica)->progress[member];
    if (replica->peers[member].installing)
        return;
    if (progress->next > replica->compacted)
        replica_load(replica, member, progress->next, send_limit(replica, member));
    else if (progress->base == progress->next)
        snapshot_send(replica, member);
}

static void send_to(struct replica *replica, uint32_t member)
{
    struct raft_progress *progress = &raft_of(replica)->progress[member];
    if (progress->next == 0) /* A new member. */
        raft_rewind(progress, replica->window.last, RAFT_PROBING);
    while (progress->next <= send_limit(replica, member) && may_send(replica, progress)) {
        uint32_t place = replica->output.entry_count;
        if (progress->flow != RAFT_BLOCKED) {
            if (progress->next < replica->window.first) {
                send_from_log(replica, member);
                return;
            }
            uint64_t last;
            replica_send_range(replica, progress->next, send_limit(replica, member), &last);
        }
        append_send(replica, member, place);
    }
}

static bool is_follower(const struct replica *replica, uint32_t member)
{
    return member != replica->self && (replica->member_mask >> member & 1) != 0;
}

void raft_leader_flush(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (is_follower(replica, i))
            send_to(replica, i);
    }
}

void raft_loaded(struct replica *replica, uint32_t member, uint64_t first,
                 const struct consensus_entry *entries, uint32_t count)
{
    struct raft_progress *progress = &raft_of(replica)->progress[member];
    if (progress->next != first || progress->flow == RAFT_BLOCKED)
        return; /* An answer has moved the member meanwhile. */
    if (count == 0 || entries[0].slot != first) {
        /* The log did not give them. Asking again at once would keep the disk busy. */
        raft_rewind(progress, progress->base, RAFT_PROBING);
        if (first > replica->compacted)
            await_answer(replica, progress);
        return;
    }
    uint32_t sent = 0;
    while (sent < count && entries[sent].slot == progress->next && may_send(replica, progress)) {
        uint32_t place = replica->output.entry_count;
        sent += replica_send_loaded(replica, entries + sent, count - sent, progress->next);
        append_send(replica, member, place);
    }
}

/* Entries that were loaded from the log are no longer in memory, but they belong to the newest burst. */
static size_t unacknowledged_size(const struct replica *replica,
                                  const struct raft_progress *progress)
{
    if (progress->base < replica->window.first)
        return progress->burst_bytes;
    size_t size = 0;
    for (uint64_t s = progress->base; s < progress->next; s++)
        size += replica_entry_cost(&replica_window_get(&replica->window, s)->entry);
    return size;
}

void raft_retry(struct replica *replica)
{
    for (uint32_t i = 0; replica->role == CONSENSUS_LEADER && i < replica->peer_count; i++) {
        struct raft_progress *progress = &raft_of(replica)->progress[i];
        if (replica->now_ms < progress->retry_at_ms)
            continue;
        progress->retry_at_ms = replica_repeat_at(replica, i, progress->waits_ms,
                                                  unacknowledged_size(replica, progress));
        if (replica->now_ms < progress->retry_at_ms)
            continue;
        replica->counters.retransmitted += progress->next - progress->base;
        progress->timeouts++;
        /* A group rests without a member whose answers are late. The entries end that member's rest, so it
         * expects heartbeats again, and would canvass without them. */
        if (replica->resting)
            replica_rest_end(replica);
        raft_rewind(progress, progress->base,
                    progress->flow == RAFT_BLOCKED ? RAFT_BLOCKED : RAFT_PROBING);
    }
}

uint64_t raft_retry_at(const struct replica *replica)
{
    uint64_t at = BASE_NEVER;
    for (uint32_t i = 0; replica->role == CONSENSUS_LEADER && i < replica->peer_count; i++) {
        uint64_t retry_at_ms = raft_of_const(replica)->progress[i].retry_at_ms;
        if (retry_at_ms < at)
            at = retry_at_ms;
    }
    return at;
}
