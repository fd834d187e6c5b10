/*
 * shard/leader/next_entry -- decides when the waiting writes become an entry. Pure.
 *
 * An entry costs each replica a sync and several wake-ups, however few writes it has. So writes wait for others,
 * but only while that saves much work, or costs them little time (docs/understand/writes.md#when-the-next-entry-goes):
 *
 *   what waits                         the entry goes
 *   enough for a full entry            at once
 *   only the ends of transactions      with the next write, or after a moment
 *   writes, behind a short round       when that round ends; on a busy machine a moment later (they "linger")
 *   writes, behind a long round        a fraction of a round after the last entry, so entries overlap
 *
 * A round is the time from an entry's proposal until the leader has applied it. Only the quickest recent round
 * counts. Distance and slow syncs lengthen every round, and overlapping entries hide that time. Queues lengthen
 * only some rounds, and further entries would feed those queues. So a leader whose rounds grow under load keeps
 * its number of entries under way, and the entries get larger.
 */
#ifndef TORC_SHARD_LEADER_NEXT_ENTRY_H
#define TORC_SHARD_LEADER_NEXT_ENTRY_H

#include <stddef.h>
#include <stdint.h>

enum {
    /* An entry of this size takes no further requests. Its bytes are copied several times on their way
     * to the log and the state, and larger entries do not stay in the processor's cache meanwhile. */
    SHARD_ENTRY_FULL_SIZE = 256 << 10,
    SHARD_FULL_ENTRIES_MAX = 32, /* Full entries that may be under way beside the usual ones. */
    SHARD_FINISH_DELAY_MS = 10,

    SHARD_LINGER_REQUESTS_MIN = 4, /* After a smaller entry, too few writes would come. */
    SHARD_LINGER_BUSY_PERCENT = 67,
    SHARD_LINGER_MS_MAX = 4,
    SHARD_LINGER_SIZE_ENOUGH = 32 << 10, /* So many bytes outweigh the cost of their entry. */

    SHARD_OVERLAP_PARTS = 8, /* Overlapping entries are this fraction of a round apart, */
    /* and at least so long. So a shard with long rounds makes no more entries than one with short rounds. */
    SHARD_OVERLAP_GAP_MS_MIN = 4,
    /* The quickest round is forgotten after this time, since the nearest follower may have gone. */
    SHARD_QUICKEST_ROUND_AGE_MS = 5000,
};

/* Open, so that it can be embedded. All zero when a leadership begins. */
struct shard_next_entry {
    uint64_t proposed_ms;   /* When the last entry was proposed. */
    bool has_left_requests; /* That entry had the most requests, and more were waiting. */
    bool may_linger;        /* That entry was shared on a busy machine, and has not ended. */
    uint64_t linger_until_ms;
    uint64_t quickest_round_ms, quickest_at_ms;
    /* The waiting bytes that only finish transactions, and until when they wait for a write. */
    size_t finishing_size;
    uint64_t finish_at_ms;
};

struct shard_next_entry_facts {
    uint64_t now_ms;
    size_t waiting_size;
    uint32_t inflight;    /* Entries that are proposed and not decided. */
    uint32_t entries_max; /* So many may be under way however short the rounds are. */
    bool is_log_queued;   /* See shard_throttle_is_queued. */
    bool are_ends_wanted; /* Something waits for the locks or the room of finished transactions. */
};

/* Returns when the waiting writes should be proposed: at once if that time has come. BASE_NEVER: no write waits,
 * or an entry must be decided first. Call it in each turn, also if no write waits, so that it sees rounds end. */
uint64_t shard_next_entry_at(struct shard_next_entry *next,
                             const struct shard_next_entry_facts *facts);

struct shard_proposal {
    uint32_t request_count;
    bool has_left_requests;
    uint32_t busy_percent; /* How busy the machine's CPUs are. */
};
void shard_next_entry_proposed(struct shard_next_entry *next, struct shard_proposal proposal,
                               uint64_t now_ms);
/* An entry has taken so long from its proposal until it was applied. */
void shard_next_entry_timed(struct shard_next_entry *next, uint64_t round_ms, uint64_t now_ms);

/* The leader has queued the END or FORGET of a transaction, for which no client waits. `is_first`: the queue
 * was empty. */
void shard_next_entry_add_end(struct shard_next_entry *next, size_t size, bool is_first,
                              uint64_t now_ms);
/* The leader has queued another step of its own. Others may wait for that step, so it does not linger. */
void shard_next_entry_add_step(struct shard_next_entry *next);
/* A read has met a lock, so the queued ends wait no longer. Returns whether any were waiting. */
bool shard_next_entry_hurry_ends(struct shard_next_entry *next, uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_NEXT_ENTRY_H */
