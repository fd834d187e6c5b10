/*
 * shard/node/pace/lag -- measures a follower's lag as the time that it needs to catch up.
 *
 * If another voter fails, the shard's writes wait until the follower has stored all that it lacks. So the time is
 * what matters, and a number of entries or bytes does not say it. The leader measures the time in two ways:
 *
 * It gives a follower that lacks entries a *goal*, the slot that a majority has stored, and times how long the
 * follower needs to reach that goal. This time is exact, but known only afterwards.
 *
 * It also divides the bytes that the follower lacks by the follower's speed. The speed counts only while the follower
 * has a backlog, since otherwise it would show what clients send, and not what the follower can take. A short stall
 * makes this estimate far too long. So the time for the last two goals bounds it, until one goal takes long itself.
 */
#ifndef TORC_SHARD_NODE_PACE_LAG_H
#define TORC_SHARD_NODE_PACE_LAG_H

#include <stdint.h>

enum {
    SHARD_LAG_MARKS = 32,
    SHARD_LAG_KEEPS_UP_MS = 500, /* A follower that reaches its goal sooner has no backlog. */
    /* A follower that stores nothing for so long is hung. The batches of a slow disk grow with its lag,
     * so twice the time of its last step is added. */
    SHARD_LAG_HUNG_MS = 4000,
};

/* Says how many bytes the shard had stored at some of its slots. The oldest comes first. All zero at first. */
struct shard_lag_marks {
    struct shard_lag_mark {
        uint64_t slot, stored_size;
    } list[SHARD_LAG_MARKS];
    uint32_t count;
};

/* Notes the shard's applied slot, and all bytes that it has stored. Neither may fall. */
void shard_lag_mark(struct shard_lag_marks *marks, struct shard_lag_mark now);

struct shard_lag_facts {
    uint64_t now_ms;
    uint64_t last, majority_floor; /* The leader's, as in struct consensus_info. */
    uint64_t durable, decided;     /* The follower's, as in struct consensus_progress. */
    bool is_heard;                 /* The follower is reachable, and takes entries. */
    uint64_t paced_from_ms;        /* Writers slow down for a lag of this length. */
};

/* One follower. All zero at first. */
struct shard_lag {
    /* The results: */
    uint64_t catch_up_ms; /* If no more entries came. */
    bool is_live;         /* The follower is heard, and not hung. */
    uint64_t rate_max;    /* The lag shrinks if the shard stores no more per second. 0: no limit. */

    /* Only lag.c uses the other fields. */
    struct shard_lag_goal {
        uint64_t slot; /* 0: the follower lacks nothing. */
        uint64_t last; /* The leader's last slot when it set the goal. */
        uint64_t set_ms, waited_ms;
        bool is_excused; /* The follower lacks only the note that its last entries are decided. */
    } goal;
    uint64_t last_goal_ms; /* How long the follower needed for the goal before. */
    bool has_kept_up;      /* At some time under this leader. */
    struct shard_lag_point {
        uint64_t slot, at_ms;
    } older, newer, advanced; /* The speed counts from `older` on. at_ms is 0 while it does not. */
    uint64_t step_ms;
};

void shard_lag_update(struct shard_lag *lag, const struct shard_lag_marks *marks,
                      const struct shard_lag_facts *facts);

#endif /* TORC_SHARD_NODE_PACE_LAG_H */
