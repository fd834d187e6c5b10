/*
 * shard/leader/clock -- finds the nodes' time from their wall clocks, and computes the leader's
 * stamps for log entries (docs/understand/time.md).
 *
 * Every message between nodes carries the wall clock of its sender. The receiver stores each clock,
 * and the nodes' time too, as an offset to its own monotonic clock. So the time goes on by itself,
 * and a jump of the receiver's own wall clock changes only its own sample.
 */
#ifndef TORC_SHARD_LEADER_CLOCK_H
#define TORC_SHARD_LEADER_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "wire/op.h"

enum {
    SHARD_CLOCK_NODES_MAX = 256,
    SHARD_CLOCK_AGE_MAX_MS = 10000, /* Older samples do not count. */
    SHARD_CLOCK_ERROR_MS = 2000,    /* A clock that is off by more is wrong, not just inexact. */
};

struct shard_clock_sample {
    uint32_t node;
    int64_t offset_ms; /* The node's wall clock minus this node's monotonic clock. */
    uint64_t heard_ms;
};

/* All zero at a start. The owner keeps the first two fields up to date. Only clock.c uses the rest. */
struct shard_clocks {
    uint32_t node_count;                                      /* Nodes in the cluster map. */
    bool has_no_pulses;                                       /* The feature level is too low. */
    struct shard_clock_sample samples[SHARD_CLOCK_NODES_MAX]; /* Ascending by offset. */
    uint32_t count, heard_count;                              /* All samples, and recent ones. */

    int64_t offset_ms; /* The nodes' time. A guess until `is_known`. */
    bool is_known;
    uint64_t ahead_since_ms;    /* Since then the time is far ahead of most clocks. 0: it is not. */
    uint64_t disputed_since_ms; /* Since then the guess is far behind one clock. 0: it is not. */

    int64_t floor_offset_ms; /* The clocks of groups show that the time is at least this. */
    bool has_floor;

    uint64_t stood_ms;            /* Samples from before this time do not count. */
    uint64_t catches_up_until_ms; /* Until then the node adopts any later time of a peer. */

    uint64_t adjusted_ms;              /* When the time was last slowed down a little. */
    uint64_t updated_ms;               /* When the node last heard any clock, even its own. */
    uint64_t pause_ms, pause_ended_ms; /* The longest recent time in which it heard none. */
};

/* Stores the wall clock of a node, from a message that has just arrived. The caller passes its own
 * wall clock in the same way, in every turn. If the table is full of recent samples, new nodes are
 * ignored. */
void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms);
/* Takes the clock of a group on this node. That time has passed, so a wall clock far behind it is
 * wrong. */
void shard_clocks_passed(struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms);

/* Tells that the monotonic clock may have stood still. Earlier samples would then make their clocks look
 * slow. */
void shard_clocks_stood(struct shard_clocks *clocks, uint64_t now_ms);

/* Returns the nodes' time in Unix milliseconds. 0: the node does not know the time. */
uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Takes a pulse with that time of a peer, after shard_clocks_heard has got the peer's wall clock from
 * the same message. The peer sent it after `sent_after_ms` of this node's monotonic clock. 0: the peer
 * cannot say. */
void shard_clocks_told(struct shard_clocks *clocks, uint64_t time_ms, uint64_t sent_after_ms,
                       uint64_t now_ms);

/* Whether the node has started lately, and has heard just two clocks, which disagree. */
bool shard_clocks_in_doubt(const struct shard_clocks *clocks);
/* Whether the node is one of three or more, and has not found the time since its start. Its stamps may
 * then be far behind, and jump later. So no expiry may count from them. */
bool shard_clocks_lack_time(const struct shard_clocks *clocks);
/* Writes why the node lacks the time and what helps, for clients and operators. Empty: it does not. */
void shard_clocks_explain(const struct shard_clocks *clocks, uint64_t now_ms,
                          char ret_text[WIRE_NO_TIME_TEXT_SIZE]);

/* Returns the time for stamps: the nodes' time. While the node lacks it, a time that has passed even if
 * one clock is wrong. 0: there is none. */
uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the wall clock of a node minus the nodes' time. 0: the node was not heard, or this node lacks
 * the time. */
int64_t shard_clocks_error_ms(const struct shard_clocks *clocks, uint32_t node);

/* State for the stamps of one group's leader. Set it to zero when a leadership begins. */
struct shard_stamp {
    uint64_t last;    /* The last stamp. */
    uint64_t last_ms; /* Time of the last stamp, on the monotonic clock. */
};

/* Returns the stamp for an entry that is made now: normally `time_ms`. If the group's clock is
 * ahead of that time, the stamps go on from there at half speed until the time has caught up. */
uint64_t shard_stamp_next(struct shard_stamp *stamp, uint64_t group_clock, uint64_t time_ms,
                          uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_CLOCK_H */
