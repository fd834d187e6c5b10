/*
 * admin/cli/speed -- the recent speed of a task, in steps a second. Pure.
 */
#ifndef TORC_ADMIN_CLI_SPEED_H
#define TORC_ADMIN_CLI_SPEED_H

#include <stdint.h>

/* The speed counts from the older of two earlier states, so that it follows changes. */
struct admin_speed {
    struct admin_speed_mark {
        uint64_t ms, done;
    } older, newer;
};

/* For a task of which nothing is done at this time. */
struct admin_speed admin_speed_start(uint64_t now_ms);
/* Takes the number of steps that are done by now, which must not fall. Returns the speed. */
double admin_speed_take(struct admin_speed *speed, uint64_t done, uint64_t now_ms);

#endif /* TORC_ADMIN_CLI_SPEED_H */
