/*
 * shard/move/outage -- a histogram of how long vnodes had no owner while they changed hands. Its size is
 * fixed. Times below 16 ms are exact; longer ones are rounded up by at most an eighth.
 */
#ifndef TORC_SHARD_MOVE_OUTAGE_H
#define TORC_SHARD_MOVE_OUTAGE_H

#include <stddef.h>
#include <stdint.h>

enum {
    MOVE_OUTAGE_EXACT_MS = 16,
    MOVE_OUTAGE_STEPS = 8, /* Buckets for each doubling of the time. */
    /* Outages of more than 17 minutes count in the last bucket. */
    MOVE_OUTAGE_BUCKETS = MOVE_OUTAGE_EXACT_MS + 16 * MOVE_OUTAGE_STEPS,
};

/* Starts as all zero. */
struct move_outages {
    uint64_t vnodes[MOVE_OUTAGE_BUCKETS];
};

void move_outages_add(struct move_outages *outages, uint64_t ms);

/* Walks over the buckets that are not empty, the shortest outages first. `*cursor` starts at 0.
 * Returns false at the end. `*ret_ms` is the longest time that counts in the bucket. */
bool move_outages_next(const struct move_outages *outages, size_t *cursor, uint64_t *ret_ms,
                       uint64_t *ret_vnodes);

#endif /* TORC_SHARD_MOVE_OUTAGE_H */
