/*
 * shard/leader/clock -- compares the wall clocks of the voters, and computes the leader's stamps
 * for log entries (docs/time.md).
 *
 * Every message between nodes carries the wall clock of its sender. The receiver stores it as an
 * offset to its own monotonic clock. So a jump of the receiver's own wall clock changes only its
 * own sample.
 */
#ifndef TORC_SHARD_LEADER_CLOCK_H
#define TORC_SHARD_LEADER_CLOCK_H

#include <stdint.h>

enum {
    SHARD_CLOCK_NODES_MAX = 256,
    SHARD_CLOCK_AGE_MAX_MS = 10000, /* Older samples do not count. */
};

struct shard_clocks {
    struct {
        uint32_t node;
        int64_t offset_ms; /* The node's wall clock minus this node's monotonic clock. */
        uint64_t heard_ms;
    } samples[SHARD_CLOCK_NODES_MAX];
    uint32_t count;
};

/* Stores the wall clock of a node, from a message that has just arrived. The caller passes its own
 * wall clock in the same way, in every turn. If the table is full of recent samples, new nodes are ignored. */
void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms);

/* Returns the lower median of the nodes' clocks at this moment, in Unix milliseconds. Nodes without
 * a message for SHARD_CLOCK_AGE_MAX_MS do not count. 0: no node counts. */
uint64_t shard_clocks_median(const struct shard_clocks *clocks, const uint32_t *nodes,
                             uint32_t node_count, uint64_t now_ms);

/* State for the stamps of one group's leader. Set it to zero when a leadership begins. */
struct shard_stamp {
    uint64_t last;    /* The last stamp. */
    uint64_t last_ms; /* Time of the last stamp, on the monotonic clock. */
};

/* Returns the stamp for an entry that is made now: normally the median. If the group's clock is
 * ahead of the median, the stamps go on from there at half speed until the median has caught up. */
uint64_t shard_stamp_next(struct shard_stamp *stamp, uint64_t group_clock, uint64_t median_ms,
                          uint64_t now_ms);

#endif /* TORC_SHARD_LEADER_CLOCK_H */
