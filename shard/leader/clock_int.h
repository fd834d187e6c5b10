/*
 * shard/leader/clock_int -- what clock.c uses of clock_peers.c, and the helpers of both.
 */
#ifndef TORC_SHARD_LEADER_CLOCK_INT_H
#define TORC_SHARD_LEADER_CLOCK_INT_H

#include "lib/base/hlc.h"
#include "shard/leader/clock.h"

enum {
    /* Two clocks confirm each other if their difference and the age of the message are together at most
     * this much. Their middle is then off by at most half of it, whichever clock is right. */
    AGREE_MS = SHARD_CLOCK_ERROR_MS + 500,
};

/* The limit keeps the offset far from an overflow, whatever a clock shows. */
static inline int64_t offset_of(uint64_t unix_ms, uint64_t now_ms)
{
    return (int64_t)(unix_ms < BASE_HLC_MS_MAX ? unix_ms : BASE_HLC_MS_MAX) - (int64_t)now_ms;
}

static inline uint64_t time_of(int64_t offset_ms, uint64_t now_ms)
{
    int64_t unix_ms = (int64_t)now_ms + offset_ms;
    return unix_ms > 0 ? (uint64_t)unix_ms : 0;
}

static inline bool is_recent(const struct shard_clocks *clocks,
                             const struct shard_clock_sample *sample, uint64_t now_ms)
{
    return sample->heard_ms >= clocks->stood_ms &&
           sample->heard_ms + SHARD_CLOCK_AGE_MAX_MS >= now_ms;
}

static inline bool is_checked(const struct shard_clocks *clocks)
{
    return clocks->peer_count > 0 && clocks->machine_count > 1;
}

/* Returns the latest time that this node may put into a stamp. */
static inline uint64_t clock_peers_limit_ms(const struct shard_clocks *clocks)
{
    return is_checked(clocks) ? clocks->confirmed_ms + SHARD_CLOCK_ERROR_MS : UINT64_MAX;
}

/* Returns the latest time that this node may give to a peer that starts. That peer will confirm this node with the time
 * that it has taken. So with the limit above, each start could add SHARD_CLOCK_ERROR_MS to the error of a fast clock. */
static inline uint64_t clock_peers_start_limit_ms(const struct shard_clocks *clocks)
{
    return is_checked(clocks) ? clocks->wall_confirmed_ms + SHARD_CLOCK_ERROR_MS : UINT64_MAX;
}

/* Returns NULL if the node is not in the cluster map, or a recovery has left it out. */
struct shard_clock_peer *clock_peers_find(struct shard_clocks *clocks, uint32_t node);
/* Notices a step of the monotonic clock. Call it before anything is stored at `now_ms`. */
void clock_peers_tick(struct shard_clocks *clocks, uint64_t now_ms);
/* Notices a gap between this node's two clocks. Call it before the sample of its own wall clock is stored. */
void clock_peers_watch_gap(struct shard_clocks *clocks, const struct shard_clock_sample *own);
/* Confirms this node's time, `own_ms`, as far as the message that `peer` has just sent allows. `peer` may be NULL. */
void clock_peers_confirm(struct shard_clocks *clocks, const struct shard_clock_peer *peer,
                         uint64_t own_ms, uint64_t now_ms);
/* Compares the time with that of a pulse, and may correct it. `is_outvoted`: most wall clocks are far behind the pulse. */
void clock_peers_compare(struct shard_clocks *clocks, struct shard_clock_peer *peer,
                         const struct shard_clock_pulse *pulse, bool is_outvoted, uint64_t now_ms);

/* Whether the time includes a step of the monotonic clock that no peer has confirmed. */
bool clock_peers_doubt_step(const struct shard_clocks *clocks, uint64_t now_ms);
/* Whether a peer's time is far ahead, and no third machine says which is right. */
bool clock_peers_dispute(const struct shard_clocks *clocks, uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_CLOCK_INT_H */
