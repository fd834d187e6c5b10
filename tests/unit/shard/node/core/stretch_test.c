#include "shard/node/core/stretch.h"

#include <criterion/criterion.h>

enum { MIB = 1 << 20, PERIOD_MS = SHARD_STRETCH_PERIOD_MS };

/* Small messages add nothing, and the largest message counts, up to the limit. */
Test(stretch, the_largest_message_counts)
{
    struct shard_stretch stretch = {0};
    shard_stretch_note(&stretch, SHARD_STRETCH_STEP_SIZE - 1, 1);
    cr_assert_eq(shard_stretch_ms(&stretch, 1), 0);
    shard_stretch_note(&stretch, (size_t)2 * MIB, 2);
    shard_stretch_note(&stretch, MIB, 3);
    cr_assert_eq(shard_stretch_ms(&stretch, 3), 512);
    shard_stretch_note(&stretch, SIZE_MAX, 4);
    cr_assert_eq(shard_stretch_ms(&stretch, 4), SHARD_STRETCH_MS_MAX);
}

/* A message counts for at least one period and less than two, whatever follows it. */
Test(stretch, a_message_is_forgotten)
{
    struct shard_stretch stretch = {0};
    uint64_t begin_ms = (uint64_t)7 * PERIOD_MS;
    shard_stretch_note(&stretch, (size_t)4 * MIB, begin_ms - 1);
    cr_assert_eq(shard_stretch_ms(&stretch, begin_ms + PERIOD_MS - 1), 1024);
    cr_assert_eq(shard_stretch_ms(&stretch, begin_ms + PERIOD_MS), 0);
    shard_stretch_note(&stretch, MIB, begin_ms);
    cr_assert_eq(shard_stretch_ms(&stretch, begin_ms + PERIOD_MS - 1), 1024);
    cr_assert_eq(shard_stretch_ms(&stretch, begin_ms + PERIOD_MS), 256);
    shard_stretch_note(&stretch, MIB / 2, begin_ms + (uint64_t)2 * PERIOD_MS);
    cr_assert_eq(shard_stretch_ms(&stretch, begin_ms + (uint64_t)2 * PERIOD_MS), 128);
}
