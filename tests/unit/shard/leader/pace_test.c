#include "shard/leader/pace.h"

#include <criterion/criterion.h>

/* The counters wrap around, and fall when clients delete more than they add. */
Test(pace, removals_and_deletions_pay_the_debt_off)
{
    struct shard_removal_info info = {.is_behind = true, .added = UINT64_MAX - 5};
    struct shard_pace pace = shard_pace_begin(&info);
    cr_assert_eq(shard_pace_shares(&pace), 1);
    info.added += SHARD_PACE_DEBT_MAX;
    shard_pace_update(&pace, &info);
    cr_assert(shard_pace_slows_writers(&pace) && shard_pace_shares(&pace) == SHARD_SHARES_MAX);
    info.removed += SHARD_PACE_DEBT_MAX;
    shard_pace_update(&pace, &info);
    cr_assert_not(shard_pace_slows_writers(&pace));
    info.added -= SHARD_PACE_DEBT_MAX;
    shard_pace_update(&pace, &info);
    cr_assert_eq(pace.debt, 0);
}

/* Writers pay only for what they add while there is a backlog. */
Test(pace, growth_without_a_backlog_slows_nobody)
{
    struct shard_removal_info info = {0};
    struct shard_pace pace = shard_pace_begin(&info);
    info.added = 1000000;
    shard_pace_update(&pace, &info);
    info.is_behind = true;
    shard_pace_update(&pace, &info);
    cr_assert_not(shard_pace_slows_writers(&pace));
}
