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

/* All zero at a start. The owner keeps `node_count` up to date, and only clock.c uses the rest. */
struct shard_clocks {
    uint32_t node_count;                                      /* Nodes in the cluster map. */
    struct shard_clock_sample samples[SHARD_CLOCK_NODES_MAX]; /* Ascending by offset. */
    uint32_t count, heard_count;                              /* All samples, and recent ones. */

    int64_t offset_ms; /* The nodes' time. A guess until `is_known`. */
    bool is_known;
    uint64_t known_at_ms;
    uint64_t ahead_since_ms; /* Since then the time is far ahead of most clocks. 0: it is not. */

    int64_t floor_offset_ms; /* The clocks of groups show that the time is at least this. */
    bool has_floor;

    /* Stamps were made from a guess. They go on from there until they have reached the time. */
    int64_t held_offset_ms;
    bool is_held;
    uint64_t adjusted_ms; /* When the offsets were last moved a little. */
};

/* Stores the wall clock of a node, from a message that has just arrived. The caller passes its own
 * wall clock in the same way, in every turn. If the table is full of recent samples, new nodes are
 * ignored. */
void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms);
/* Takes the clock of a group on this node. That time has passed, so a wall clock far behind it is
 * wrong. */
void shard_clocks_passed(struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms);

/* A node sends these times for the sake of peers that have just started. Both are Unix time. */
struct shard_times {
    uint64_t time_ms; /* The nodes' time. 0: the node only guesses it. */
    uint64_t held_ms; /* The time of its stamps while they go on from a guess. Otherwise 0. */
};
struct shard_times shard_clocks_tell(const struct shard_clocks *clocks, uint64_t now_ms);
void shard_clocks_told(struct shard_clocks *clocks, struct shard_times times, uint64_t now_ms);

/* Whether the node has started lately, and has heard just two clocks, which disagree. */
bool shard_clocks_in_doubt(const struct shard_clocks *clocks);
/* Call it when a time to live may count from this stamp. If the stamp is from a guess that turns
 * out too low, later stamps do not jump to the true time: that would end the time to live. */
void shard_clocks_rely_on(struct shard_clocks *clocks, uint64_t stamp, uint64_t now_ms);

/* Returns the nodes' time in Unix milliseconds. 0: no clock was heard. */
uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the time for stamps: the nodes' time, unless stamps go on from a guess. */
uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the wall clock of a node minus the nodes' time. 0: the node was not heard. */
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
