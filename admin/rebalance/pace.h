/*
 * admin/rebalance/pace -- tells how far the moves between shards are while a command watches them, and
 * whether they have stopped. Pure.
 */
#ifndef TORC_ADMIN_REBALANCE_PACE_H
#define TORC_ADMIN_REBALANCE_PACE_H

#include <stdbool.h>
#include <stdint.h>

#include "admin/rebalance/moves.h"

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

/* No limit: shards copy as fast as they can, even if clients wait longer. MOVE_PACE_UNLIMITED of
 * move/pace.h. */
#define ADMIN_RATE_OFF ((uint64_t)INT64_MAX)

/*
 * Reads a rate in bytes per second: "50MiB", "1.5 GiB", "800kB/s". "auto" gives 0: shards use the
 * capacity that clients leave. "off" gives ADMIN_RATE_OFF. Returns false if the text is none of
 * these.
 */
bool admin_rate_read(const char *text, uint64_t *ret_bytes_max);

#endif /* TORC_ADMIN_REBALANCE_PACE_H */
