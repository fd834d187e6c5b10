/*
 * shard/leader/throttle -- decides whether a shard's log may take another write that adds data
 * (docs/understand/overload.md). Pure. A write needs room under two limits:
 *
 * The rate is a token bucket. Each entry is charged when it is applied, with the bytes that it has stored:
 * only then is the cost of a SETRANGE known. Until then an estimate is reserved. A write of any size passes
 * while the bucket has a token, and leaves a debt.
 *
 * The window bounds the bytes under way: those that wait for an entry, or are proposed and not applied.
 * A round is the time until all bytes that were under way at its start are applied. Each round gives a
 * throughput, and the window is what that throughput finishes within a target delay.
 *
 * A huge write may exceed the whole window. Then it waits until little is under way, and the node's shards
 * let one such write pass at a time.
 *
 * Deletes and upkeep use up both limits too, and never ask. So that they starve nobody, each kind of write
 * keeps a small part of the rate and of every round for itself.
 */
#ifndef TORC_SHARD_LEADER_THROTTLE_H
#define TORC_SHARD_LEADER_THROTTLE_H

#include "shard/group/group.h"
#include "shard/leader/limit.h"
#include "shard/leader/waiting.h"

enum shard_write_kind {
    SHARD_WRITE_SMALL, /* A client's request of at most SHARD_WRITE_SMALL_SIZE. */
    SHARD_WRITE_LARGE, /* At most SHARD_WRITE_LARGE_SIZE. */
    SHARD_WRITE_HUGE,
    SHARD_WRITE_CHUNK, /* Rows of a vnode that moves here. */
    /* This shard's part of a transaction that another shard has begun. A refusal wastes the work of the
     * other shards, so both limits have some slack for parts. */
    SHARD_WRITE_PART,
    SHARD_WRITE_KIND_COUNT,
};

enum { SHARD_WRITE_SMALL_SIZE = 4 << 10, SHARD_WRITE_LARGE_SIZE = 256 << 10 };

/* Open, so that it can be embedded. The owner may read `pacing`, and set `log`. */
struct shard_throttle {
    const struct shard_waiting *waiting;
    uint64_t now_ms;
    struct shard_pacing pacing;
    uint64_t held_at_ms;

    struct shard_limit limit;
    int64_t tokens, own_tokens[SHARD_WRITE_KIND_COUNT];
    uint64_t saved_tokens;       /* See shard_throttle_take_overdue. */
    struct shard_applied recent; /* Their ratio estimates what a request will store. */

    uint64_t proposed_size;
    uint64_t begun_size; /* See shard_throttle_begun. */
    uint64_t window_size;
    struct shard_round {
        uint64_t from_ms, size, left_size;
        bool follows; /* Some of its entries were proposed during the last round. */
        uint64_t extra_sizes[SHARD_WRITE_KIND_COUNT]; /* These have passed beyond the window. */
    } round;
    uint64_t last_round_ms, last_round_size, quickest_round_ms;
    uint64_t proposed_at_ms;
    uint64_t drains_until_ms; /* 0: the throttle does not drain the log. */

    struct shard_shared_log *log; /* NULL: the shard has the log to itself. */
    uint64_t served_ms;           /* When the shard last had its turn. */
    uint32_t
        full_rounds; /* Rounds in a row, since that turn, that have left no room for a huge write. */
};

/* Begins a leadership. Keeps only `pacing` and `log`. Borrows the queue of the writes that wait for an entry. */
void shard_throttle_begin(struct shard_throttle *throttle, const struct shard_waiting *waiting,
                          uint64_t now_ms);
/* The rate counts stored bytes. */
void shard_throttle_limit(struct shard_throttle *throttle, struct shard_limit limit);
/* Estimates how many bytes requests of this size will store. At least `size`. */
uint64_t shard_throttle_cost(const struct shard_throttle *throttle, uint64_t size);
/* Sets the time for the calls below. */
void shard_throttle_advance(struct shard_throttle *throttle, uint64_t now_ms);

/* Whether every write of this size may pass. This saves the look at a write's operations. */
bool shard_throttle_is_open(const struct shard_throttle *throttle, size_t size);
/* Asks for a write. True: the caller queues the write now. False: the wait is noted in `pacing`. */
bool shard_throttle_take(struct shard_throttle *throttle, enum shard_write_kind kind, size_t size);
/* Asks for a write that cannot wait any longer. When the rate falls steeply, routers have already begun more writes
 * than the new rate finishes in time. So each stored byte earns a small allowance beyond the rate. */
bool shard_throttle_take_overdue(struct shard_throttle *throttle, size_t size);
/* Estimates for how long the bytes under way would delay another write. 0 if they are few, and no write waits. */
uint64_t shard_throttle_delay_ms(const struct shard_throttle *throttle);
/* Whether so many bytes may wait for locks. When the locks go, they all enter the log without asking again. */
bool shard_throttle_lets_wait(const struct shard_throttle *throttle, size_t size);
/* Whether applied entries have stored more than the rate allows. */
bool shard_throttle_is_in_debt(const struct shard_throttle *throttle);
/* Whether the entries under way wait in a long queue. A write that waited for them would pass that queue twice. */
bool shard_throttle_is_queued(const struct shard_throttle *throttle);

/* Call it before a request is queued that will lock all keys. Writes behind that request would only meet the lock,
 * and delay the entry that releases the lock. So if the log has a queue, no write passes for now. */
void shard_throttle_drain(struct shard_throttle *throttle);
static inline bool shard_throttle_drains(const struct shard_throttle *throttle)
{
    return throttle->drains_until_ms != 0;
}
/* Writes pass again once the queue and the lock have both gone, or after a second. */
void shard_throttle_end_drain_if_done(struct shard_throttle *throttle, bool is_locked);

/* A transaction of this size has begun. Its entries come later, or never. Under overload its size counts as
 * under way for a moment: otherwise one token would let all waiting transactions begin. */
void shard_throttle_begun(struct shard_throttle *throttle, size_t size);
/* An entry was proposed. Its requests must have left the queue. */
void shard_throttle_proposed(struct shard_throttle *throttle, size_t size);
/* Entries of these sizes were applied. */
void shard_throttle_applied(struct shard_throttle *throttle, struct shard_applied sizes);

#endif /* TORC_SHARD_LEADER_THROTTLE_H */
