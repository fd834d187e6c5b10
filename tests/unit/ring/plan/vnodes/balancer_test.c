#include "ring/plan/vnodes/balancer.h"

#include "lib/base/prng.h"
#include "tests/unit/ring/plan/vnodes/balancer_fixture.h"

enum { MIB = 1 << 20 };

static void by_load(void)
{
    request.by_load = true;
    request.tolerance_per_mille = 100;
    request.goal_per_mille = 50;
}

/* Tenant n has 1/(n + offset) of a GiB, in a vnode that the seed chooses. */
static uint32_t tenants_make(uint32_t offset)
{
    struct base_prng prng = base_prng_seeded(seed);
    uint32_t vnode = 0;
    ring_make(4096, 6, 6);
    for (uint32_t n = 60; n >= 1; n--) {
        vnode = n * 64 + (uint32_t)base_prng_range(&prng, 0, 63);
        size_set(vnode, 1024 * MIB / (n + offset));
    }
    return vnode;
}

/* With sizes of 1/n, the largest of sixty tenants is 1.28 of a sixth. It gets a shard to itself. */
Test(balancer, the_largest_of_sixty_tenants_is_isolated)
{
    for (seed = 1; seed <= 20; seed++) {
        uint32_t largest = tenants_make(0);
        plan();
        cr_assert(result.oversized_count == 1 && result.oversized[0] == largest);
        cr_assert_eq(targets[largest], vnodes[largest].owner, "moving it would cost the most");
        cr_assert_eq(holding_of(targets[largest]).vnodes, 1);
        cr_assert_eq(result.after_per_mille, 1282);
        for (uint32_t s = 1; s <= 6; s++)
            cr_assert(s == targets[largest] || holding_of(s).bytes < 1024 * MIB / 1.282 * 1.02);
    }
}

/* By size, even a neighbour within the tolerance leaves. It could grow, and the plan says "isolated". */
Test(balancer, a_small_neighbour_of_an_oversized_vnode_leaves)
{
    ring_make(4, 2, 2);
    size_set(0, 100 * MIB);
    size_set(1, 50 * MIB);
    size_set(2, MIB);
    plan();
    cr_assert(result.changes == 1 && targets[2] == 2);
}

/* If the largest tenant fits a share, all shards reach the goal. */
Test(balancer, sixty_tenants_that_fit_are_spread_evenly)
{
    for (seed = 1; seed <= 20; seed++) {
        tenants_make(1);
        plan();
        cr_assert(result.oversized_count == 0 && result.after_per_mille <= 1040);
    }
}

/* Only the busy vnodes move, although the idle ones have all the bytes. */
Test(balancer, twelve_busy_tenants_are_spread)
{
    ring_make(4096, 3, 3);
    by_load();
    for (uint32_t v = 0; v < 4096; v++)
        vnodes[v] = (struct ring_balance_vnode){1 + v % 3, 1 + v % 3, MIB,
                                                v % 3 == 0 && v < 36 ? 100000 : 1, false};
    plan();
    cr_assert_eq(result.changes, 8);
    cr_assert(result.fullest == 1 && result.before_per_mille > 2900 &&
              result.after_per_mille < 1010);
}

/* If vnodes have equal loads, the small ones move. */
Test(balancer, load_is_moved_with_few_bytes)
{
    ring_make(64, 2, 1);
    by_load();
    for (uint32_t v = 0; v < 64; v++)
        vnodes[v] = (struct ring_balance_vnode){1, 1, v % 2 == 0 ? MIB : 1, 1000, false};
    plan();
    cr_assert_lt(result.bytes, 64);
    cr_assert_leq(result.after_per_mille, 1050);
}

/* Shares follow the weights, and the weight 0 also takes a shard's empty and idle vnodes. */
Test(balancer, weights_set_the_shares)
{
    for (int is_load = 0; is_load <= 1; is_load++) {
        ring_make(1200, 3, 3);
        request.by_load = is_load;
        for (uint32_t v = 0; v < 900; v++)
            size_set(v, 1000);
        vnodes[1001].bytes = is_load ? 5 : 0;
        shards[1].weight = 2;
        shards[2].weight = 0;
        plan();
        cr_assert_eq(holding_of(3).vnodes, 0);
        cr_assert(holding_of(2).amount >= 588000 && holding_of(2).amount <= 612000);
    }
}

/* A new shard gets its share although each of the hundred others is within the tolerance. */
Test(balancer, a_new_shard_among_many_is_filled)
{
    ring_make(8192, 101, 100);
    for (uint32_t v = 0; v < 8192; v++)
        size_set(v, MIB);
    plan();
    cr_assert_eq(result.changes, holding_of(101).vnodes);
    cr_assert_geq(result.changes, 78);
}

/* Without its share of the empty vnodes, a new shard of a nearly empty cluster would never get data. */
Test(balancer, a_new_shard_gets_empty_vnodes)
{
    for (uint32_t keys = 0; keys <= 30; keys += 30) {
        ring_make(4096, 4, 3);
        request.noise = 4096;
        for (uint32_t v = 0; v < keys; v++)
            size_set(v, 20);
        plan();
        cr_assert(result.is_faint && result.oversized_count == 0);
        cr_assert(holding_of(4).vnodes >= 1020 && result.changes <= 1028);
    }
}

/* Without load, a new shard gets its share of the bytes. Nothing else moves, however uneven the sizes are. */
Test(balancer, no_load_only_fills_new_shards)
{
    ring_make(600, 2, 2);
    by_load();
    for (uint32_t v = 0; v < 600; v++)
        vnodes[v].bytes = v % 2 == 0 ? 3 * MIB : MIB;
    plan();
    cr_assert(result.is_faint && result.changes == 0);
    request.shard_count = 3;
    shards[2] = (struct ring_balance_shard){.id = 3, .weight = 1};
    plan();
    cr_assert(holding_of(3).bytes > 390 * MIB && result.bytes <= 400 * MIB);
}

/* Loads that waver by a twentieth cause no moves after the first plan, although no plan can be even. */
Test(balancer, noise_moves_nothing)
{
    struct base_prng prng = base_prng_seeded(1);
    ring_make(13, 6, 1);
    by_load();
    for (seed = 0; seed < 200; seed++) {
        for (uint32_t v = 0; v < 13; v++) {
            vnodes[v].bytes = MIB;
            vnodes[v].amount = base_prng_range(&prng, 9500, 10500);
        }
        plan();
        cr_assert_eq(result.changes > 0, seed == 0, "%lu", seed);
        order(true /* arrive */);
    }
}

/* Two hot vnodes are parted once. They do not change places when the other one becomes the hotter. */
Test(balancer, two_equally_hot_vnodes_settle)
{
    ring_make(400, 4, 4);
    by_load();
    shards[1].weight = 2;
    for (uint32_t v = 0; v < 400; v++)
        vnodes[v].bytes = MIB;
    for (seed = 0; seed < 4; seed++) {
        vnodes[0].amount = 100000 + seed % 2 * 5000;
        vnodes[4].amount = 102500;
        plan();
        cr_assert(result.oversized_count == 2 && targets[0] != targets[4]);
        cr_assert(seed == 0 ? result.changes <= 2 : result.changes == 0);
        order(true /* arrive */);
    }
}

/* A hot vnode moves to a free shard if that is cheaper than clearing its own. */
Test(balancer, a_hot_vnode_is_isolated_the_cheap_way)
{
    ring_make(300, 4, 3);
    by_load();
    for (uint32_t v = 0; v < 300; v++)
        vnodes[v] = (struct ring_balance_vnode){1 + v % 3, 1 + v % 3, MIB, 100, false};
    vnodes[7].amount = 20000;
    plan();
    cr_assert(result.changes == 1 && targets[7] == 4);
}

/* Shards on one disk share its room, with the moves that are under way. The owner's own disk is not charged. */
Test(balancer, disks_are_not_filled)
{
    ring_make(90, 3, 1);
    by_load();
    for (uint32_t v = 0; v < 90; v++)
        size_set(v, MIB);
    shards[2].disks[0] = 1;
    rooms[1] = 20 * MIB;
    vnodes[0].target = 2;
    plan();
    cr_assert_eq(holding_of(2).bytes + holding_of(3).bytes, 20 * MIB);
    cr_assert(result.lacks_room);
    shards[0].disks[0] = 1;
    plan();
    cr_assert(result.after_per_mille <= 1050 && !result.lacks_room);
    rooms[1] = 0;
    shards[0].weight = 0;
    plan();
    cr_assert(result.stranded == 89 && result.changes == 0 && result.lacks_room);
}

/* Other vnodes move instead of those that must stay. */
Test(balancer, vnodes_stay_if_they_must)
{
    ring_make(100, 2, 1);
    for (uint32_t v = 0; v < 100; v++) {
        size_set(v, MIB);
        vnodes[v].stays = v < 70;
    }
    plan();
    cr_assert(result.changes >= 29 && result.changes <= 30);
}

/* Cut plans relieve the fullest shard first, and reach the tolerance and the quotas together. */
Test(balancer, a_limit_of_bytes_gives_steps)
{
    ring_make(300, 4, 3);
    for (uint32_t v = 0; v < 300; v++)
        size_set(v, v % 3 == 1 ? 2 * MIB : MIB);
    request.bytes_max = 10 * MIB;
    plan();
    cr_assert(result.is_cut && result.bytes == 10 * MIB && holding_of(2).bytes == 190 * MIB);
    request.bytes_max = 1;
    plan();
    cr_assert_eq(result.changes, 1, "a single vnode may exceed the limit");
    request.bytes_max = 10 * MIB;
    for (int plans = 0; result.changes > 0; plans++) {
        cr_assert_lt(plans, 25);
        order(true /* arrive */);
        plan();
    }
    cr_assert_leq(result.after_per_mille, 1040);
}

/* The largest figures overflow nothing. */
Test(balancer, extreme_figures_are_planned)
{
    ring_make(65536, 3, 2);
    for (uint32_t v = 0; v < 65536; v++)
        size_set(v, UINT64_MAX - v);
    for (uint32_t s = 0; s < 3; s++)
        shards[s].weight = RING_BALANCE_WEIGHT_MAX;
    plan();
    cr_assert(result.before_per_mille >= 1499 && result.after_per_mille <= 1020);
}

Test(balancer, wrong_requests_are_refused)
{
    for (int fault = 0; fault < 7; fault++) {
        ring_make(8, 2, 2);
        request.goal_per_mille += fault == 0 ? 100 : 0;
        shards[1].id -= fault == 1;
        shards[0].weight = shards[1].weight = fault != 2;
        vnodes[3].target += fault == 3 ? 7 : 0;
        shards[1].disks[0] += fault == 4;
        shards[0].disk_count += fault == 5;
        request.vnode_count = fault == 6 ? 0 : 8;
        cr_assert_eq(ring_balance(base_allocator_system(), &request, targets, &result),
                     TORC_INVALID, "%d", fault);
    }
}
