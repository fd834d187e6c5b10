/*
 * admin/change/rebalance/pace -- tells how far the moves between shards are while a command watches them, and
 * whether they have stopped. Reads and describes throttles.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_PACE_H
#define TORC_ADMIN_CHANGE_REBALANCE_PACE_H

#include <stdint.h>

#include "admin/change/rebalance/moves.h"
#include "admin/cli/text.h"
#include "shard/move/pace.h"

enum { ADMIN_PACE_STILL_MS = 10000 };

struct admin_pace {
    uint64_t start_ms;
    uint64_t changed_ms;  /* Time of the last progress. */
    uint32_t total, left; /* total: vnodes to move since the start. left: those still to move. */
    uint64_t sent_bytes;
};

/* Begins to measure. All times are as admin_now_ms. */
void admin_pace_start(struct admin_pace *pace, const struct admin_moves *moves, uint64_t now_ms);
/* Takes the present state of the moves. Vnodes that were ordered since the start add to `total`. */
void admin_pace_take(struct admin_pace *pace, const struct admin_moves *moves, uint64_t now_ms);
/* Returns true if vnodes are left and nothing has moved for ADMIN_PACE_STILL_MS. */
bool admin_pace_is_still(const struct admin_pace *pace, uint64_t now_ms);

/* Returns the time until the next look. It gets shorter near the end, so that the command ends soon
 * after the moves. */
unsigned admin_pace_look_ms(const struct admin_pace *pace);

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
