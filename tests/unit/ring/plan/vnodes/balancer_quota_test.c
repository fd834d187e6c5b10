/* Plans by size or load keep each shard's part of the ring near its weight, so that new keys spread evenly. */
#include <stdio.h>

#include "lib/base/prng.h"
#include "tests/lib/long.h"
#include "tests/unit/ring/plan/vnodes/balancer_fixture.h"

enum { TOTAL = 1 << 30, MOST_SHARDS = 24 };

static struct base_prng prng;

static uint32_t pick(uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(&prng, min, max);
}

static uint64_t seeds(uint64_t quick)
{
    return test_is_long() ? 20 * quick : quick;
}

/* Adds ordinary keys. With few of them, some vnodes stay empty. */
static void keys_add(uint64_t bytes, uint32_t keys_per_vnode)
{
    for (uint32_t v = 0; v < request.vnode_count; v++) {
        uint64_t keys = keys_per_vnode - 2 + pick(0, 2) + pick(0, 2);
        size_set(v, vnodes[v].bytes + bytes * keys / keys_per_vnode / request.vnode_count);
    }
}

/* Adds hash tags whose sizes fall as 1/(n + offset). A large offset makes them equal. */
static void tenants_add(uint64_t bytes, uint32_t count, uint32_t offset)
{
    double sum = 0;
    for (uint32_t n = 1; n <= count; n++)
        sum += 1.0 / (n + offset);
    for (uint32_t n = 1; n <= count; n++) {
        uint32_t v = pick(0, request.vnode_count - 1);
        size_set(v, vnodes[v].bytes + (uint64_t)((double)bytes / sum / (n + offset)));
    }
}

/* Fills the shards after the first `owning` with the largest vnodes that fit, as a plan for the fewest moves does. */
static void ring_skew(uint32_t owning)
{
    for (uint32_t s = owning + 1; s <= request.shard_count; s++) {
        uint64_t room = TOTAL / request.shard_count;
        for (uint64_t least = room / 2; least > 0; least /= 2) {
            for (uint32_t v = 0; v < request.vnode_count; v++) {
                if (vnodes[v].owner <= owning && vnodes[v].bytes >= least &&
                    vnodes[v].bytes <= room) {
                    vnodes[v].owner = vnodes[v].target = s;
                    room -= vnodes[v].bytes;
                }
            }
        }
    }
}

static void second_plan_is_empty(void)
{
    order(true /* arrive */);
    plan();
    if (result.changes != 0)
        cr_assert_fail("seed %lu: a second plan changes %u targets", seed, result.changes);
}

/* Doubles the data with evenly hashed keys. Returns the most that a shard without an oversized vnode then has, in
 * shares, and writes the mean of these shards. */
static double peak_after_doubling(double *ret_mean)
{
    bool is_isolated[MOST_SHARDS + 1] = {false};
    double total = 0, weights = 0, open_weights = 0, open_part = 0, peak = 0;
    for (uint32_t s = 0; s < request.shard_count; s++)
        weights += shards[s].weight;
    for (uint32_t v = 0; v < request.vnode_count; v++)
        total += (double)vnodes[v].bytes;
    for (uint32_t v = 0; v < request.vnode_count; v++)
        is_isolated[targets[v]] |=
            (double)vnodes[v].bytes > total * shards[targets[v] - 1].weight / weights;
    for (uint32_t s = 1; s <= request.shard_count; s++) {
        double weight = shards[s - 1].weight;
        if (weight == 0 || is_isolated[s])
            continue;
        struct holding has = holding_of(s);
        double part = ((double)has.bytes / total + (double)has.vnodes / request.vnode_count) / 2;
        peak = part * weights / weight > peak ? part * weights / weight : peak;
        open_part += part;
        open_weights += weight;
    }
    *ret_mean = open_part * weights / open_weights;
    return peak;
}

/* After a grow, a shrink, a change of weights or the repair of a skewed ring, doubling the data leaves no shard above
 * 1.2 shares. If isolated shards leave the others nearly that much on average, those are within 3 % of their mean. */
Test(balancer_quota, doubled_data_is_still_balanced)
{
    for (seed = 1; seed <= seeds(200); seed++) {
        prng = base_prng_seeded(seed);
        uint32_t count = pick(2, seed % 5 == 0 ? MOST_SHARDS : 8);
        uint32_t owning = seed % 4 < 2 ? pick(1, count - 1) : count;
        uint64_t ordinary = (uint64_t)TOTAL / 100 * pick(0, pick(0, 1) == 0 ? 20 : 90);
        ring_make(count > 8 ? 4096 : 1024, count, owning);
        keys_add(ordinary, 2U << pick(0, 6));
        uint32_t tenants = pick(1, 4U << pick(0, 7));
        tenants_add(TOTAL - ordinary, tenants, pick(0, 1) == 0 ? pick(0, 4) : 1000);
        if (seed % 4 == 1)
            ring_skew(owning);
        for (uint32_t s = 1; s < count && seed % 4 == 2; s++)
            shards[s].weight = pick(0, 2);
        plan();
        double mean, peak = peak_after_doubling(&mean);
        if (peak > 1.2 && peak > 1.03 * mean)
            cr_assert_fail("seed %lu: %.3f shares beside a mean of %.3f", seed, peak, mean);
        second_plan_is_empty();
    }
}

enum measure { SIZE, LOAD, FEW_BUSY, NO_LOAD, MEASURES };

static void measure_set(enum measure measure)
{
    request.by_load = measure != SIZE;
    request.tolerance_per_mille = request.by_load ? 100 : 40;
    request.goal_per_mille = request.tolerance_per_mille / 2;
    for (uint32_t v = 0; v < request.vnode_count && measure >= FEW_BUSY; v++)
        vnodes[v].amount = measure == FEW_BUSY && v < 20 ? 100000 : 0;
}

/* Sixty tenants have 60 % of the data, and three shards become five. Returns the most that a plan moves, of all data. */
static double five_shards_plan(enum measure measure, bool is_skewed)
{
    uint64_t most = 0;
    for (seed = 1; seed <= seeds(5); seed++) {
        prng = base_prng_seeded(seed);
        ring_make(4096, 5, 3);
        keys_add((uint64_t)TOTAL / 10 * 4, 2U << pick(0, 6));
        tenants_add((uint64_t)TOTAL / 10 * 6, 60, 2);
        if (is_skewed)
            ring_skew(3);
        measure_set(measure);
        plan();
        for (uint32_t s = 1; s <= 5; s++) {
            uint64_t count = holding_of(s).vnodes;
            if (count < 655 || count > 983 ||
                result.after_per_mille > 1000 + request.tolerance_per_mille)
                cr_assert_fail("measure %d, seed %lu: %lu vnodes, peak %u", measure, seed, count,
                               result.after_per_mille);
        }
        most = result.bytes > most ? result.bytes : most;
        second_plan_is_empty();
    }
    printf("measure %d, skewed %d: at most %.2f of the data moves\n", measure, is_skewed,
           (double)most / TOTAL);
    return (double)most / TOTAL;
}

/* The new shards need two fifths of the data in any case. */
Test(balancer_quota, new_shards_get_their_part_of_the_ring)
{
    for (enum measure measure = SIZE; measure < MEASURES; measure++)
        cr_assert_leq(five_shards_plan(measure, false /* is_skewed */), 1.5 * 0.4);
}

Test(balancer_quota, a_skewed_ring_is_repaired)
{
    for (enum measure measure = SIZE; measure < MEASURES; measure++)
        cr_assert_leq(five_shards_plan(measure, true /* is_skewed */), 1.5 * 0.4);
}

/* Two of the five shards must hold two of seven equal hashes. Taking their few other keys away would gain next to nothing. */
Test(balancer_quota, shards_with_large_hashes_keep_their_part_of_the_ring)
{
    for (enum measure measure = SIZE; measure <= LOAD; measure++) {
        ring_make(1000, 5, 3);
        for (uint32_t v = 0; v < 1000; v++)
            size_set(v, v < 7 ? TOTAL / 7 : TOTAL / 50000);
        measure_set(measure);
        plan();
        for (uint32_t s = 1; s <= 5; s++)
            cr_assert_geq(holding_of(s).vnodes, 160, "measure %d, shard %u", measure, s);
        second_plan_is_empty();
    }
}

/* Where amounts and quotas conflict, sizes that waver by half a percent soon cause no more moves. */
Test(balancer_quota, a_compromise_is_stable)
{
    static uint64_t sizes[512];
    for (seed = 1; seed <= seeds(20); seed++) {
        uint32_t plans = 0;
        prng = base_prng_seeded(seed);
        ring_make(512, 5, 3);
        keys_add((uint64_t)TOTAL / 100 * pick(1, 60), 50);
        tenants_add(TOTAL, pick(6, 12), 20);
        for (uint32_t v = 0; v < 512; v++)
            sizes[v] = vnodes[v].bytes;
        for (unsigned turn = 0; turn < 12; turn++) {
            for (uint32_t v = 0; v < 512; v++)
                size_set(v, sizes[v] * pick(9975, 10025) / 10000);
            plan();
            plans += result.changes > 0;
            order(true /* arrive */);
        }
        if (plans > 3)
            cr_assert_fail("seed %lu: %u plans move vnodes", seed, plans);
    }
}
