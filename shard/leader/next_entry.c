#include "shard/leader/next_entry.h"

#include "lib/base/deadline.h"

/* Returns when the next entry may join those under way. */
static uint64_t overlap_at(const struct shard_next_entry *next, uint32_t inflight)
{
    uint64_t round_ms = next->quickest_round_ms;
    uint64_t gap_ms = (round_ms + SHARD_OVERLAP_PARTS - 1) / SHARD_OVERLAP_PARTS;
    if (gap_ms < SHARD_OVERLAP_GAP_MS_MIN)
        gap_ms = SHARD_OVERLAP_GAP_MS_MIN;
    /* More entries than the quickest round holds would only wait in a queue. */
    bool has_room = round_ms >= 2 * gap_ms && inflight <= round_ms / gap_ms;
    return has_room ? next->proposed_ms + gap_ms : BASE_NEVER;
}

/* Returns until when writes wait although the last entry has ended: at most as long as that entry took. If no
 * write has come meanwhile, all writers were waiting for their replies, and lingering would only delay them. */
static uint64_t linger_until(struct shard_next_entry *next,
                             const struct shard_next_entry_facts *facts)
{
    if (next->may_linger && facts->waiting_size > 0)
        next->linger_until_ms =
            facts->now_ms + base_earlier(facts->now_ms - next->proposed_ms, SHARD_LINGER_MS_MAX);
    next->may_linger = false;
    return facts->waiting_size < SHARD_LINGER_SIZE_ENOUGH ? next->linger_until_ms : 0;
}

uint64_t shard_next_entry_at(struct shard_next_entry *next,
                             const struct shard_next_entry_facts *facts)
{
    /* A full entry gains nothing from waiting, and replicas can log it while they apply another. */
    bool is_full = facts->waiting_size >= SHARD_ENTRY_FULL_SIZE || next->has_left_requests;
    bool has_turn = facts->is_log_queued ||
                    facts->inflight < facts->entries_max + (is_full ? SHARD_FULL_ENTRIES_MAX : 0);
    uint64_t at_ms = has_turn ? linger_until(next, facts) : overlap_at(next, facts->inflight);
    if (facts->waiting_size == 0)
        return BASE_NEVER;
    /* An entry of their own would cost the ends a sync, and the next write would have to wait for it. */
    bool only_ends = next->finishing_size == facts->waiting_size && !facts->are_ends_wanted;
    return only_ends && next->finish_at_ms > at_ms ? next->finish_at_ms : at_ms;
}

void shard_next_entry_proposed(struct shard_next_entry *next, struct shard_proposal proposal,
                               uint64_t now_ms)
{
    *next = (struct shard_next_entry){
        .proposed_ms = now_ms,
        .has_left_requests = proposal.has_left_requests,
        .may_linger = proposal.request_count >= SHARD_LINGER_REQUESTS_MIN &&
                      proposal.busy_percent >= SHARD_LINGER_BUSY_PERCENT,
        .quickest_round_ms = next->quickest_round_ms,
        .quickest_at_ms = next->quickest_at_ms,
    };
}

void shard_next_entry_timed(struct shard_next_entry *next, uint64_t round_ms, uint64_t now_ms)
{
    bool is_known =
        next->quickest_at_ms != 0 && now_ms - next->quickest_at_ms < SHARD_QUICKEST_ROUND_AGE_MS;
    if (is_known && round_ms > next->quickest_round_ms)
        return;
    next->quickest_round_ms = round_ms;
    next->quickest_at_ms = now_ms;
}

void shard_next_entry_add_end(struct shard_next_entry *next, size_t size, bool is_first,
                              uint64_t now_ms)
{
    if (is_first) {
        next->finishing_size = 0;
        next->finish_at_ms = now_ms + SHARD_FINISH_DELAY_MS;
    }
    next->finishing_size += size;
}

void shard_next_entry_add_step(struct shard_next_entry *next)
{
    next->may_linger = false;
    next->linger_until_ms = next->finish_at_ms = 0;
}

bool shard_next_entry_hurry_ends(struct shard_next_entry *next, uint64_t now_ms)
{
    bool were_waiting = next->finish_at_ms > now_ms;
    next->finish_at_ms = 0;
    return were_waiting;
}
