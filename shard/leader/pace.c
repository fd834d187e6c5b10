#include "shard/leader/pace.h"

enum { DEBT_PER_LOAD = 2 };

struct shard_pace shard_pace_begin(const struct shard_removal_info *info)
{
    return (struct shard_pace){.added = info->added, .removed = info->removed};
}

void shard_pace_update(struct shard_pace *pace, const struct shard_removal_info *info)
{
    int64_t debt = (int64_t)(pace->debt + DEBT_PER_LOAD * (info->added - pace->added) -
                             (info->removed - pace->removed));
    *pace = shard_pace_begin(info);
    pace->debt = debt > 0 ? (uint64_t)debt : 0;
    /* Without a backlog the data just grows. Its writers must not pay for it when it expires one day. */
    if (!info->is_behind && pace->debt > SHARD_PACE_ENTRY_LOAD)
        pace->debt = SHARD_PACE_ENTRY_LOAD;
}

uint32_t shard_pace_shares(const struct shard_pace *pace)
{
    uint64_t shares = 1 + pace->debt / SHARD_SHARE_LOAD;
    return shares < SHARD_SHARES_MAX ? (uint32_t)shares : SHARD_SHARES_MAX;
}
