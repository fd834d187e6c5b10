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
    uint64_t ahead_since_ms; /* Since then the time is far ahead of most clocks. 0: it is not. */

    int64_t floor_offset_ms; /* The clocks of groups show that the time is at least this. */
    bool has_floor;

    /* Expiries count from stamps that were made from a guess. So the stamps go on from there, until
     * they have reached the time or the last of these expiries. */
    int64_t held_offset_ms;
    uint64_t held_until_ms; /* That expiry. 0: no stamps are held. */
    uint64_t adjusted_ms;   /* When the offsets were last moved a little. */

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

/* Nodes send these times to each other. All are Unix time. */
struct shard_times {
    uint64_t time_ms;       /* The nodes' time. 0: the node only guesses it. */
    uint64_t held_ms;       /* The time of its stamps while they go on from a guess. Otherwise 0. */
    uint64_t held_until_ms; /* As in struct shard_clocks. Nodes of earlier versions send 0. */
};
struct shard_times shard_clocks_tell(const struct shard_clocks *clocks, uint64_t now_ms);
/* The peer sent the times after `sent_after_ms` of this node's monotonic clock. 0: it cannot say. */
void shard_clocks_told(struct shard_clocks *clocks, struct shard_times times,
                       uint64_t sent_after_ms, uint64_t now_ms);

/* Whether the node has started lately, and has heard just two clocks, which disagree. */
bool shard_clocks_in_doubt(const struct shard_clocks *clocks);
/* Whether the node is one of three or more, has started lately, and hears no other clock. Its own may
 * be the wrong one. So its stamps go on from the clocks of its groups, and no expiry may count from
 * them. */
bool shard_clocks_lack_time(const struct shard_clocks *clocks);
bool shard_clocks_are_held(const struct shard_clocks *clocks);
/* Whether later stamps may jump forward from this one, because it is from a guess or lags. */
bool shard_clocks_may_jump(const struct shard_clocks *clocks, uint64_t stamp, uint64_t now_ms);
/* Call it when an entry with such a stamp sets an expiry. The stamps of all nodes then do not jump
 * before `expiry_ms`: that would end the key early. */
void shard_clocks_rely_on(struct shard_clocks *clocks, uint64_t stamp, uint64_t expiry_ms,
                          uint64_t now_ms);

/* Returns the nodes' time in Unix milliseconds. 0: no clock was heard. */
uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms);
/* Returns the time for the stamps of a group with this clock: the nodes' time, unless the stamps are
 * held or the node lacks the time. */
uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t group_clock,
                               uint64_t now_ms);
/* Returns what held stamps will show when the nodes' time is `unix_ms`. */
uint64_t shard_clocks_held_at_ms(const struct shard_clocks *clocks, uint64_t unix_ms,
                                 uint64_t now_ms);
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
