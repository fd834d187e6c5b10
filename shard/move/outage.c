#include "shard/move/outage.h"

/* The longest time that counts in a bucket. */
static uint64_t bucket_ms(size_t bucket)
{
    if (bucket < MOVE_OUTAGE_EXACT_MS)
        return bucket;
    size_t doublings = (bucket - MOVE_OUTAGE_EXACT_MS) / MOVE_OUTAGE_STEPS;
    uint64_t step = (bucket - MOVE_OUTAGE_EXACT_MS) % MOVE_OUTAGE_STEPS;
    uint64_t first_ms = (uint64_t)MOVE_OUTAGE_EXACT_MS << doublings;
    return first_ms + first_ms / MOVE_OUTAGE_STEPS * (step + 1) - 1;
}

void move_outages_add(struct move_outages *outages, uint64_t ms)
{
    size_t bucket = 0;
    while (bucket < MOVE_OUTAGE_BUCKETS - 1 && bucket_ms(bucket) < ms)
        bucket++;
    outages->vnodes[bucket]++;
}

bool move_outages_next(const struct move_outages *outages, size_t *cursor, uint64_t *ret_ms,
                       uint64_t *ret_vnodes)
{
    while (*cursor < MOVE_OUTAGE_BUCKETS && outages->vnodes[*cursor] == 0)
        ++*cursor;
    if (*cursor == MOVE_OUTAGE_BUCKETS)
        return false;
    *ret_ms = bucket_ms(*cursor);
    *ret_vnodes = outages->vnodes[(*cursor)++];
    return true;
}
