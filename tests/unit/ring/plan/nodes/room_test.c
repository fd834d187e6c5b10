/* The rule for room on a disk. */
#include "ring/plan/nodes/room.h"

#include <criterion/criterion.h>

#include "tests/unit/ring/plan/nodes/weighed.h"

static uint64_t any_size(struct base_prng *prng)
{
    uint64_t bits = base_prng_next(prng);
    return bits >> (5 + base_prng_next(prng) % 59);
}

/* The receiver takes every copy that a planner allows, and always keeps the space that it needs. */
Test(cluster_room, each_reserve_is_within_the_one_before)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 10000; i++) {
        struct cluster_disk disk = {.free = any_size(&prng)};
        disk.size = disk.free + any_size(&prng) + 1;
        disk.needed = any_size(&prng);
        uint64_t before = 0;
        for (enum cluster_reserve reserve = 0; reserve < CLUSTER_RESERVE_COUNT; reserve++) {
            int64_t room = cluster_room_of(&disk, reserve);
            uint64_t bytes = cluster_room_bytes(room, reserve);
            cr_assert_geq(bytes, before);
            cr_assert(bytes == 0 || cluster_room_cost(bytes, reserve) + disk.needed <= disk.free);
            cr_assert_gt(cluster_room_missing(room, cluster_room_cost(bytes + 1, reserve)), 0);
            before = bytes;
        }
    }
}

/* A disk below its reserve lacks that difference too. */
Test(cluster_room, the_missing_space_includes_the_reserve)
{
    const struct cluster_disk disk = {.size = 1000 * GIB, .free = GIB, .needed = 2 * GIB};
    int64_t room = cluster_room_of(&disk, CLUSTER_RESERVE_LEAST);
    cr_assert_eq(cluster_room_missing(room, cluster_room_cost(10 * GIB, CLUSTER_RESERVE_LEAST)),
                 12 * GIB + GIB / 4);
}

/* A peer may send any figures. */
Test(cluster_room, extreme_figures_do_not_overflow)
{
    const struct cluster_disk disk = {.size = UINT64_MAX, .needed = UINT64_MAX}, unknown = {0};
    uint64_t cost = cluster_room_cost(UINT64_MAX, CLUSTER_RESERVE_AMPLE);
    cr_assert_gt(cluster_room_missing(cluster_room_of(&disk, CLUSTER_RESERVE_AMPLE), cost), cost);
    cr_assert_eq(cluster_room_missing(cluster_room_of(&unknown, CLUSTER_RESERVE_AMPLE), cost), 0);
}
