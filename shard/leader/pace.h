/*
 * shard/leader/pace -- makes one kind of removal keep pace with the writes that cause it. Pure.
 *
 * Each unit of load that clients add is a debt of two units, and removals pay the debt off. So a backlog
 * shrinks even while clients write as fast as they can. The debt decides how much the next entry removes,
 * and whether writers have to wait. A backlog alone is no debt: a mass expiry, or the deletion of a huge
 * collection, goes in small entries and slows nobody down (docs/understand/time.md#keeping-pace).
 */
#ifndef TORC_SHARD_LEADER_PACE_H
#define TORC_SHARD_LEADER_PACE_H

#include <stdint.h>

#include "shard/machine/expiry/removal.h"

enum {
    SHARD_PACE_ENTRY_LOAD = SHARD_SHARES_MAX * SHARD_SHARE_LOAD, /* The most for one entry. */
    SHARD_PACE_DEBT_MAX = 4 * SHARD_PACE_ENTRY_LOAD,             /* With more, writers wait. */
};

/* Open, so that it can be embedded. */
struct shard_pace {
    uint64_t debt;
    uint64_t added, removed; /* As of the last update. */
};

/* Returns a pace without debt. */
struct shard_pace shard_pace_begin(const struct shard_removal_info *info);
void shard_pace_update(struct shard_pace *pace, const struct shard_removal_info *info);
/* The size of the next entry, from 1 to SHARD_SHARES_MAX. */
uint32_t shard_pace_shares(const struct shard_pace *pace);

static inline bool shard_pace_slows_writers(const struct shard_pace *pace)
{
    return pace->debt > SHARD_PACE_DEBT_MAX;
}

#endif /* TORC_SHARD_LEADER_PACE_H */
