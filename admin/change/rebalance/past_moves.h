/*
 * admin/change/rebalance/past_moves -- sums what the nodes counted about vnodes that have moved: their data, how long
 * they had no owner while they changed hands, and how many old copies were deleted without a
 * comparison. Nodes forget their counts when they end. Pure.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_PAST_MOVES_H
#define TORC_ADMIN_CHANGE_REBALANCE_PAST_MOVES_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "admin/client/status.h"

enum { ADMIN_OUTAGES_MAX = 256 };

struct admin_past_moves {
    struct admin_outage outages[ADMIN_OUTAGES_MAX]; /* The shortest time first. */
    size_t outage_count;
    uint64_t vnodes;                      /* The sum over all outages. */
    uint64_t uncompared;                  /* Old copies that were deleted without a comparison. */
    uint64_t counted_vnodes, keys, bytes; /* Vnodes whose data was counted, and that data. */
};

/* Sums the moves away from a shard, or from all shards if `shard` is 0. Leaves out what the same
 * nodes had counted in `before`, an earlier status, or NULL. */
void admin_past_moves_read(const struct admin_status *status, const struct admin_status *before,
                           uint32_t shard, struct admin_past_moves *ret_past);

/* Half of the vnodes had no owner for at most so long. 0 if no vnode has moved. */
uint32_t admin_past_moves_median_ms(const struct admin_past_moves *past);
/* No vnode was without an owner for longer. */
uint32_t admin_past_moves_worst_ms(const struct admin_past_moves *past);

/* Returns an object with `vnodes`, `median_ms`, `worst_ms` and `times`. The caller releases it. */
json_t *admin_past_moves_json(const struct admin_past_moves *past);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_PAST_MOVES_H */
