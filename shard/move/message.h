/*
 * shard/move/message -- the messages about a moving vnode between the leaders of two groups. A message
 * may be late, repeated or lost. Only the groups' logs decide.
 */
#ifndef TORC_SHARD_MOVE_MESSAGE_H
#define TORC_SHARD_MOVE_MESSAGE_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "shard/move/tally.h"
#include "shard/move/vnode.h"

/* Why a destination does not take chunk 0 now. The status shows the reason. */
enum move_obstacle {
    MOVE_OBSTACLE_NONE = 0,
    MOVE_OBSTACLE_DISK_FULL,
    MOVE_OBSTACLE_LEAVING, /* The group still deletes rows from the vnode's earlier stay. */
    MOVE_OBSTACLE_BUSY,    /* The group receives as many copies as its limit allows. */
    MOVE_OBSTACLE_CLOCK,   /* The group's clock is ahead, and would end the vnode's keys early. */
};

/* How far a destination has counted the rows that it took over. */
enum move_counting {
    /* The destination does not count them: the leader that did was lost, a row changed before the
     * count could begin, or this leader runs a version that does not compare. */
    MOVE_COUNTING_NONE = 0,
    MOVE_COUNTING_ON,
    MOVE_COUNTING_DONE,
};

struct move_message {
    uint32_t from, to; /* Group ids. */
    uint32_t vnode;
    struct move_copy copy;
    /* From the source: `entry` for the destination's log (shard/move/entry.h), or empty if it only asks.
     * From the destination: `is_answer`, and what its log says about the copy. */
    struct base_bytes entry;
    bool is_answer;
    enum move_answer answer;
    uint64_t chunks, finals;       /* Number of chunks and final chunks taken. */
    struct base_generation sender; /* The source's leader that sent the final chunks. */
    enum move_obstacle obstacle;
    enum move_counting counting; /* Set once the copy is activated. */
    struct move_tally tally; /* Tally of the rows that came with the copy, if counting is done. */
};

#endif /* TORC_SHARD_MOVE_MESSAGE_H */
