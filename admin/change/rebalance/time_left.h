/*
 * admin/change/rebalance/time_left -- tells how long the moves between shards will go on. Pure.
 *
 * Each shard gives its vnodes away at its own pace, and does not speed up when the others have ended.
 * So the slowest shard decides, and not the speed of all together.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_TIME_LEFT_H
#define TORC_ADMIN_CHANGE_REBALANCE_TIME_LEFT_H

#include "admin/change/rebalance/moves.h"

struct admin_time_left {          /* All zero at first. */
    struct admin_source *sources; /* By the id of the shard. */
    size_t count, capacity;
};

/* Takes the present state of the moves, and returns the milliseconds that are left. UINT64_MAX: a shard
 * with vnodes to give has not given any yet. */
uint64_t admin_time_left_take(struct admin_time_left *time_left, const struct admin_moves *moves,
                              uint64_t now_ms);
void admin_time_left_free(struct admin_time_left *time_left);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_TIME_LEFT_H */
