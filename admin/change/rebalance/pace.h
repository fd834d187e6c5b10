/*
 * admin/change/rebalance/pace -- reads and describes throttles.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_PACE_H
#define TORC_ADMIN_CHANGE_REBALANCE_PACE_H

#include <stdint.h>

#include "admin/cli/text.h"
#include "shard/move/pace.h"

/*
 * Reads a throttle, as a limit of shard/move/pace.h: "auto", "gentle", "off", or bytes per second such as
 * "50MiB", "1.5 GiB", "800kB/s". Returns 0, or 2 after it has printed what is wrong.
 */
int admin_rate_read(const char *text, uint64_t *ret_bytes_max);

/* Returns a sentence that says what shards do under the throttle. */
struct admin_text admin_rate_text(uint64_t bytes_max);

/* The throttles that have names. */
enum { ADMIN_THROTTLE_COUNT = 3 };
extern const struct admin_throttle {
    const char *name;
    uint64_t bytes_max;
    const char *text;
} admin_throttles[ADMIN_THROTTLE_COUNT];

#endif /* TORC_ADMIN_CHANGE_REBALANCE_PACE_H */
