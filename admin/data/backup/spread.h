/*
 * admin/data/backup/spread -- looks for holes in a backup that no sums have checked.
 *
 * Tokens are hashes, so keys spread evenly over the ring. A damaged file that was skipped has left out keys with
 * neighbouring tokens. So such a hole shows as parts of the ring with too few keys. Pure.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SPREAD_H
#define TORC_ADMIN_DATA_BACKUP_SPREAD_H

#include <stdint.h>

#include "lib/base/bytes.h"

enum { ADMIN_SPREAD_BITS = 12 };

struct admin_spread { /* All zero at first. */
    uint64_t counts[1 << ADMIN_SPREAD_BITS];
    uint64_t keys;
};

/* Leaves out keys with a hash tag and keys of other databases than 0, since many of those may share a token. */
void admin_spread_add(struct admin_spread *spread, struct base_bytes key);
/* Estimates how many keys of that kind are missing. 0: chance explains the spread, or the keys are too few to
 * tell. */
uint64_t admin_spread_missing(const struct admin_spread *spread);

#endif /* TORC_ADMIN_DATA_BACKUP_SPREAD_H */
