/*
 * shard/node/health/slowness -- decides whether this node is much slower than a peer
 * (docs/understand/replicas.md#slow-nodes).
 *
 * A node is slower while work waits for it FACTOR times as long as for the peer, plus a margin. So nothing happens
 * when all nodes are slow. The rule does not know what the work waits for. It looks at the usual wait, which shows
 * steady slowness, and at the longest wait of each second, which shows stalls.
 */
#ifndef TORC_SHARD_NODE_HEALTH_SLOWNESS_H
#define TORC_SHARD_NODE_HEALTH_SLOWNESS_H

#include <stdint.h>

enum {
    SHARD_DELAYS_KEPT = 5,
    SHARD_SLOW_FACTOR = 3,
    /* The usual wait must be longer by this margin, for HOLD without a break. */
    SHARD_SLOW_MARGIN_MS = 20,
    SHARD_SLOW_HOLD_MS = 2000,
    /* The longest wait must be longer by this margin, in STALL_SECONDS of the last SECONDS_KEPT seconds. */
    SHARD_STALL_MARGIN_MS = 100,
    SHARD_STALL_SECONDS = 6,
    SHARD_SECONDS_KEPT = 20,
    SHARD_HANG_MS = 2000, /* One stall is enough if it has lasted so long, and continues. */
    /* A node that is slower by this margin hardly serves at all, so even a peer that was slow is better. */
    SHARD_STALLED_MARGIN_MS = 1000,
    /* A peer that was the slow one gets no groups back for so long, and for twice as long after each relapse. If
     * leading is what makes a node slow, the groups would otherwise go round and round. */
    SHARD_SLOW_MEMORY_MS = 60000,
    SHARD_SLOW_MEMORY_MS_MAX = 8 * SHARD_SLOW_MEMORY_MS,
};

/* ---- Measurements ---- */

enum shard_slow_cause { /* Pulse.probe has these numbers. */
                        SHARD_SLOW_NONE = 0,
                        SHARD_SLOW_SYNC = 1,
                        SHARD_SLOW_READ = 2,
                        SHARD_SLOW_APPLY = 3,
                        SHARD_SLOW_LINK = 4,
                        SHARD_SLOW_CPU = 5,
                        SHARD_SLOW_CAUSES,
};

struct shard_delays { /* The newest measurements of one delay. Starts as all zero. */
    uint32_t ms[SHARD_DELAYS_KEPT];
    uint32_t next;
};
void shard_delays_add(struct shard_delays *delays, uint64_t ms);
/* The lower median of `count` numbers. 0 if there are none. */
uint32_t shard_median(const uint32_t *numbers, uint32_t count);

/* A large batch takes long on any disk, and a leader has it before its followers. So a batch's time counts only
 * beyond what a disk of 50 MiB per second needs for its bytes. */
uint64_t shard_disk_delay_ms(uint64_t ms, uint64_t size);

enum { SHARD_READ_MARKS = 20 }; /* They cover SHARD_HANG_MS. */
struct shard_open_reads { /* When the reads began that may still be open. Starts as all zero. */
    struct shard_read_mark {
        uint64_t begun, at_ms; /* So many reads had begun at that time. */
    } marks[SHARD_READ_MARKS]; /* The oldest first. */
    uint32_t count;
    uint64_t now_ms; /* The sum of all steps. */
};
/* Takes the time since the last call, and the counts of store_fetcher_stats. Returns a lower bound for the age
 * of the oldest open read. */
uint64_t shard_open_reads_age_ms(struct shard_open_reads *reads, uint64_t step_ms, uint64_t begun,
                                 uint64_t ended_through);

struct shard_peaks { /* The longest wait of each second, the newest first. Starts as all zero. */
    uint32_t ms[SHARD_SECONDS_KEPT];
    uint64_t second; /* ms[0] covers this second. */
    uint64_t empty_from_second;
};
/* Notes the age of this node's oldest work. Returns the wait with which peers compare theirs. That is the second
 * highest peak: a peer counts as slow only beside a node that has hardly stalled at all. */
uint32_t shard_peaks_report(struct shard_peaks *peaks, uint32_t wait_ms, uint64_t now_ms);

/* ---- The rule ---- */

struct shard_waits {
    uint64_t usual_ms; /* The median time that the node adds to a write: a sync and a round trip. */
    /* The age of the oldest work since the last comparison. For the peer, see shard_peaks_report. */
    uint32_t longest_ms; /* UINT32_MAX: the peer has reported none lately. */
    /* This node's long turns since `since_ms` of the comparison. It has measured nothing meanwhile. Unused for the peer. */
    uint64_t long_turns_ms;
    bool continues; /* That work still waits. Unused for the peer. */
};

struct shard_slowness { /* This node beside one peer. Starts as all zero. */
    int slower;         /* By the usual wait: 1 this node, -1 the peer, 0 neither. */
    uint64_t since_ms;
    struct shard_peaks stalls; /* The waits of this node that the peer has not matched. */
    uint32_t last_ms;          /* The wait at the last comparison. */
    uint64_t stall_second;     /* The present wait became a stall in this second. */
    bool is_suspect;           /* Several, or a long one. The peer may only lack such work. */
    uint64_t peer_slow_until_ms;
    uint32_t memory_ms;
};

/* Returns whether the peer should lead instead of this node. */
bool shard_slowness_compare(struct shard_slowness *slowness, struct shard_waits own,
                            struct shard_waits peer, uint64_t now_ms);
/* Notes that the peer is unfit to lead now. */
void shard_slowness_blame_peer(struct shard_slowness *slowness, uint64_t now_ms);

#endif /* TORC_SHARD_NODE_HEALTH_SLOWNESS_H */
