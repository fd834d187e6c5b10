/* Properties of the balancer over seeded requests. The checker also confirms each plan. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "lib/base/prng.h"
#include "tests/lib/long.h"
#include "tests/lib/slowdown.h"
#include "tests/unit/ring/plan/vnodes/balancer_fixture.h"

static struct base_prng prng;

static uint32_t pick(uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(&prng, min, max);
}

static uint64_t seeds(uint64_t quick)
{
    return test_is_long() ? 20 * quick : quick;
}

enum shape { EQUAL, UNIFORM, HEAVY_TAIL, SPARSE, SHAPES };

static uint64_t figure(enum shape shape)
{
    if (shape == EQUAL)
        return 100000 + pick(0, 2000);
    if (shape == UNIFORM)
        return pick(1000, 200000);
    return shape == SPARSE && pick(0, 9) > 0 ? 0 : 10000000 / pick(1, 1000);
}

/* Gives the vnodes figures of these shapes. The lower shards get more vnodes, and the last ones may have none. */
static void random_make(uint32_t vnode_count, uint32_t shard_count, enum shape bytes,
                        enum shape load)
{
    uint32_t owning = pick(0, 1) == 0 ? shard_count : pick(1, shard_count), skew = pick(0, 2);
    ring_make(vnode_count, shard_count, owning);
    request.by_load = load != SHAPES;
    request.tolerance_per_mille = request.by_load ? 100 : 40;
    request.goal_per_mille = request.tolerance_per_mille / 2;
    for (uint32_t v = 0; v < vnode_count; v++) {
        vnodes[v].owner = vnodes[v].target = pick(1, pick(1, 4) <= skew ? pick(1, owning) : owning);
        vnodes[v].bytes = figure(bytes);
        vnodes[v].amount = request.by_load ? figure(load) : vnodes[v].bytes;
    }
}

/* Gives some shards other weights. The first one keeps a weight. */
static void weights_vary(void)
{
    for (uint32_t s = 0; s < request.shard_count; s++)
        shards[s].weight = pick(0, 2) == 0 ? pick(s == 0, 3) : 1;
}

static enum shape load_shape(enum shape last)
{
    return pick(0, 1) == 0 ? SHAPES : (enum shape)pick(0, last);
}

static double share_of(uint32_t shard)
{
    double total = 0, weights = 0;
    for (uint32_t v = 0; v < request.vnode_count; v++)
        total += (double)vnodes[v].amount;
    for (uint32_t s = 0; s < request.shard_count; s++)
        weights += shards[s].weight;
    return total * shards[shard - 1].weight / weights;
}

/* Plans with so many more empty vnodes that these alone meet the quotas. All bytes then move for the amounts, as in the
 * references of the tests below. */
static void plan_with_free_quotas(void)
{
    uint32_t count = request.vnode_count;
    request.vnode_count *= request.shard_count;
    for (uint32_t v = count; v < request.vnode_count; v++)
        vnodes[v] = (struct ring_balance_vnode){.owner = 1, .target = 1};
    plan();
    request.vnode_count = count;
}

/* ---- A second plan ---- */

static void obstacles_add(void)
{
    bool has_stays = pick(0, 3) == 0, has_moves = pick(0, 3) == 0, has_disks = pick(0, 3) == 0;
    request.noise = pick(0, 1) == 0 ? 0 : pick(0, 100000);
    for (uint32_t v = 0; v < request.vnode_count; v++) {
        vnodes[v].stays = has_stays && pick(0, 4) == 0;
        if (has_moves && pick(0, 4) == 0)
            vnodes[v].target = pick(1, request.shard_count);
    }
    for (uint32_t s = 0; has_disks && s < request.shard_count; s++) {
        shards[s].disks[0] = pick(0, request.shard_count - 1);
        rooms[s] = pick(0, 1) == 0 ? UINT64_MAX : pick(0, 3) * (uint64_t)pick(0, 3000000);
    }
}

static bool has_limited_disk(void)
{
    bool has = false;
    for (uint32_t s = 0; s < request.shard_count; s++)
        has |= rooms[s] != UINT64_MAX;
    return has;
}

/* A second plan is empty, while the moves run and after them. Only room that the moves have freed on a full disk
 * may allow more. */
Test(balancer_property, a_second_plan_is_empty)
{
    for (seed = 1; seed <= seeds(1500); seed++) {
        prng = base_prng_seeded(seed);
        random_make(pick(1, 1U << pick(3, 9)), pick(1, 12), (enum shape)pick(0, SPARSE),
                    load_shape(SPARSE));
        weights_vary();
        obstacles_add();
        plan();
        for (int arrive = 0; arrive <= !has_limited_disk(); arrive++) {
            order(arrive);
            plan();
            if (result.changes != 0)
                cr_assert_fail("seed %lu: a second plan changes %u targets", seed, result.changes);
        }
    }
}

/* The checker finds no harm under any limits of bytes and steps. */
Test(balancer_property, limited_plans_do_no_harm)
{
    for (seed = 1; seed <= seeds(1000); seed++) {
        prng = base_prng_seeded(seed);
        random_make(pick(1, 1U << pick(3, 9)), pick(1, 12), (enum shape)pick(0, SPARSE),
                    load_shape(SPARSE));
        weights_vary();
        obstacles_add();
        request.bytes_max = pick(0, 1U << pick(10, 24));
        request.steps_max = pick(0, 1U << pick(0, 16));
        plan();
    }
}

/* ---- The bytes, for many vnodes ---- */

/* Returns the fewest bytes that have this amount, if vnodes could be split. Takes only vnodes of `shard`, or with 0
 * those of all shards that are above their floors. */
static double cheapest_bytes(uint32_t shard, double amount, const double *spare)
{
    static bool is_taken[RING_VNODE_COUNT_MAX];
    double bytes = 0;
    memset(is_taken, 0, request.vnode_count);
    while (amount > 0) {
        uint32_t best = UINT32_MAX;
        for (uint32_t v = 0; v < request.vnode_count; v++) {
            bool may = shard == 0 ? spare[vnodes[v].owner] > 0 : vnodes[v].owner == shard;
            if (may && !is_taken[v] &&
                (best == UINT32_MAX ||
                 vnodes[v].bytes * vnodes[best].amount < vnodes[best].bytes * vnodes[v].amount))
                best = v;
        }
        if (best == UINT32_MAX)
            break;
        double part = amount / (double)vnodes[best].amount;
        bytes += (part < 1 ? part : 1) * (double)vnodes[best].bytes;
        amount -= (double)vnodes[best].amount;
        is_taken[best] = true;
    }
    return bytes;
}

/*
 * Returns bytes that any plan must move to bring all shards within the goal. Each shard above it must give its
 * excess away, and the shards below it must get what they lack. Either takes at least the bytes of the cheapest
 * vnodes with that amount. The bound is the larger of the two sums.
 */
static double lower_bound(void)
{
    static double spare[SHARDS_MAX + 1];
    double goal = request.goal_per_mille / 1000.0, giving = 0, lacking = 0;
    for (uint32_t s = 1; s <= request.shard_count; s++) {
        double share = share_of(s), held = 0;
        for (uint32_t v = 0; v < request.vnode_count; v++)
            held += vnodes[v].owner == s ? (double)vnodes[v].amount : 0;
        spare[s] = held - share * (1 - goal);
        giving += cheapest_bytes(s, held - share * (1 + goal), spare);
        lacking += spare[s] < 0 ? -spare[s] : 0;
    }
    double getting = cheapest_bytes(0 /* any shard */, lacking, spare);
    return giving > getting ? giving : getting;
}

/* With many vnodes on each shard, a plan reaches the tolerance with at most 1.5 times the lower bound. */
Test(balancer_property, many_vnodes_move_little_more_than_the_lower_bound)
{
    double worst = 0;
    for (seed = 1; seed <= seeds(150); seed++) {
        prng = base_prng_seeded(seed);
        random_make(1024, pick(2, 8), (enum shape)pick(0, UNIFORM), load_shape(UNIFORM));
        weights_vary();
        plan_with_free_quotas();
        double ratio = result.bytes == 0 ? 0 : (double)result.bytes / lower_bound();
        worst = ratio > worst ? ratio : worst;
        if (ratio > 1.5 || result.after_per_mille > 1000 + request.tolerance_per_mille)
            cr_assert_fail("seed %lu: %.2f times the bytes, peak %u", seed, ratio,
                           result.after_per_mille);
    }
    printf("many vnodes: at most %.2f times the lower bound\n", worst);
}

/* The same holds for sixty tenants whose sizes fall as 1/(n + 1), although the largest has most of a share. */
Test(balancer_property, sixty_tenants_move_little_more_than_the_lower_bound)
{
    double worst = 0;
    for (seed = 1; seed <= seeds(100); seed++) {
        prng = base_prng_seeded(seed);
        ring_make(60, 6, 6);
        for (uint32_t v = 0; v < 60; v++) {
            vnodes[v].owner = vnodes[v].target = pick(1, 6);
            size_set(v, 1000000000 / (v + 2));
        }
        plan_with_free_quotas();
        double ratio = result.bytes == 0 ? 0 : (double)result.bytes / lower_bound();
        worst = ratio > worst ? ratio : worst;
        if (ratio > 1.5 || result.after_per_mille > 1150)
            cr_assert_fail("seed %lu: %.2f times the bytes, peak %u", seed, ratio,
                           result.after_per_mille);
    }
    printf("sixty tenants: at most %.2f times the lower bound\n", worst);
}

/* ---- The bytes, for few vnodes ---- */

struct brute {
    double shares[5], held[5], lowers[5], uppers[5];
    uint64_t fewest_bytes; /* The least of the plans within these bounds. */
    double lowest_peak;    /* The least of all plans. */
};

static void assignment_judge(struct brute *brute, uint64_t bytes)
{
    bool is_within = true;
    double peak = 0;
    for (uint32_t s = 1; s <= request.shard_count; s++) {
        double held = brute->held[s];
        is_within &= held >= brute->lowers[s] && held <= brute->uppers[s];
        if (held > peak * brute->shares[s])
            peak = brute->shares[s] == 0 ? 1e9 : held / brute->shares[s];
    }
    if (is_within && bytes < brute->fewest_bytes)
        brute->fewest_bytes = bytes;
    if (peak < brute->lowest_peak)
        brute->lowest_peak = peak;
}

static void all_assignments_judge(struct brute *brute)
{
    uint32_t count = 1;
    for (uint32_t v = 0; v < request.vnode_count; v++)
        count *= request.shard_count;
    for (uint32_t number = 0; number < count; number++) {
        uint64_t bytes = 0;
        memset(brute->held, 0, sizeof(brute->held));
        for (uint32_t v = 0, rest = number; v < request.vnode_count;
             v++, rest /= request.shard_count) {
            uint32_t s = 1 + rest % request.shard_count;
            brute->held[s] += (double)vnodes[v].amount;
            bytes += s == vnodes[v].owner ? 0 : vnodes[v].bytes;
        }
        assignment_judge(brute, bytes);
    }
}

/*
 * Few vnodes rarely allow the goal. So the plan is compared with all plans that are as even: no shard is above the
 * goal and the plan's peak, and none is below both the goal and what the plan gives it. The peak itself must be near
 * the lowest of all plans.
 */
Test(balancer_property, few_vnodes_move_little_more_than_by_brute_force)
{
    double worst = 0, worst_peak = 0;
    for (seed = 1; seed <= seeds(1000); seed++) {
        prng = base_prng_seeded(seed);
        random_make(pick(4, 8), pick(2, 4), (enum shape)pick(0, UNIFORM), load_shape(UNIFORM));
        weights_vary();
        plan_with_free_quotas();
        if (result.oversized_count > 0)
            continue;
        struct brute brute = {.fewest_bytes = UINT64_MAX, .lowest_peak = 1e9};
        double goal = request.goal_per_mille / 1000.0, peak = 0;
        for (uint32_t s = 1; s <= request.shard_count; s++) {
            double share = brute.shares[s] = share_of(s), held = (double)holding_of(s).amount;
            brute.lowers[s] = held < share * (1 - goal) ? held : share * (1 - goal);
            peak = held > peak * share ? held / share : peak;
        }
        for (uint32_t s = 1; s <= request.shard_count; s++)
            brute.uppers[s] = brute.shares[s] * (peak > 1 + goal ? peak : 1 + goal) + 0.01;
        all_assignments_judge(&brute);
        double ratio = result.bytes == 0 ? 0 : (double)result.bytes / (double)brute.fewest_bytes;
        worst = ratio > worst ? ratio : worst;
        worst_peak = peak / brute.lowest_peak > worst_peak ? peak / brute.lowest_peak : worst_peak;
        if (ratio > 1.5 || peak > 1.34 * brute.lowest_peak)
            cr_assert_fail("seed %lu: %.2f times the bytes, peak %.2f for %.2f", seed, ratio, peak,
                           brute.lowest_peak);
    }
    printf("few vnodes: at most %.2f times the bytes, and %.2f times the peak\n", worst,
           worst_peak);
}

/* ---- The bytes, for heavy tails ---- */

enum { TAIL_VNODES_MAX = 40, TAIL_SHARDS_MAX = 5, TAIL_STEPS_MAX = 400000 };

/* A depth-first search for a cheaper plan that is as even. The vnodes before `depth` have their places, and the
 * others are with their owners. */
struct tail {
    double upper, lowers[TAIL_SHARDS_MAX], placed[TAIL_SHARDS_MAX], held[TAIL_SHARDS_MAX];
    double
        prices[TAIL_VNODES_MAX + 1]; /* The fewest bytes for an amount of 1, from each depth on. */
    double fewest_bytes;
    uint32_t steps;
};

/* Returns the amount that still has to move. */
static double tail_unevenness(const struct tail *tail)
{
    double excess = 0, lack = 0;
    for (uint32_t s = 0; s < request.shard_count; s++) {
        excess += tail->held[s] > tail->upper ? tail->held[s] - tail->upper : 0;
        lack += tail->held[s] < tail->lowers[s] ? tail->lowers[s] - tail->held[s] : 0;
    }
    return excess > lack ? excess : lack;
}

// NOLINTNEXTLINE(misc-no-recursion): the depth is at most TAIL_VNODES_MAX.
static void tail_search(struct tail *tail, uint32_t depth, double bytes)
{
    double uneven = tail_unevenness(tail);
    if (tail->steps++ > TAIL_STEPS_MAX ||
        bytes + uneven * tail->prices[depth] >= tail->fewest_bytes)
        return;
    if (uneven == 0)
        tail->fewest_bytes = bytes;
    for (uint32_t i = 0; uneven > 0 && depth < request.vnode_count && i < request.shard_count;
         i++) {
        uint32_t from = vnodes[depth].owner - 1, to = (from + i) % request.shard_count;
        double amount = (double)vnodes[depth].amount;
        if (tail->placed[to] + amount > tail->upper)
            continue;
        tail->placed[to] += amount;
        tail->held[to] += amount;
        tail->held[from] -= amount;
        tail_search(tail, depth + 1, bytes + (i == 0 ? 0 : (double)vnodes[depth].bytes));
        tail->placed[to] -= amount;
        tail->held[to] -= amount;
        tail->held[from] += amount;
    }
}

/* Returns the bytes of the cheapest plan that the search finds, and at most those of the balancer's. */
static double tail_fewest_bytes(void)
{
    double goal = request.goal_per_mille / 1000.0, share = share_of(1);
    struct tail tail = {.upper = share * (1 + goal), .fewest_bytes = (double)result.bytes};
    for (uint32_t s = 0; s < request.shard_count; s++) {
        double held = (double)holding_of(s + 1).amount;
        tail.upper = held > tail.upper ? held : tail.upper;
        tail.lowers[s] = held < share * (1 - goal) ? held : share * (1 - goal);
    }
    tail.prices[request.vnode_count] = 1e9;
    for (uint32_t v = request.vnode_count; v-- > 0;) {
        double price = (double)vnodes[v].bytes / (double)vnodes[v].amount;
        tail.prices[v] = price < tail.prices[v + 1] ? price : tail.prices[v + 1];
        tail.held[vnodes[v].owner - 1] += (double)vnodes[v].amount;
    }
    tail_search(&tail, 0, 0);
    return tail.fewest_bytes;
}

static int larger_first(const void *a, const void *b)
{
    const struct ring_balance_vnode *first = a, *second = b;
    return (first->amount < second->amount) - (first->amount > second->amount);
}

/* With some large vnodes among dozens, no plan that is as even moves less than two thirds of the bytes. */
Test(balancer_property, heavy_tails_move_little_more_than_by_a_search)
{
    uint32_t count = 0, above = 0;
    double worst = 0;
    for (seed = 1; seed <= seeds(200); seed++) {
        prng = base_prng_seeded(seed);
        uint32_t vnode_count = pick(14, TAIL_VNODES_MAX);
        random_make(vnode_count, pick(2, TAIL_SHARDS_MAX), HEAVY_TAIL,
                    seed % 2 == 0 ? SHAPES : HEAVY_TAIL);
        qsort(vnodes, request.vnode_count, sizeof(*vnodes), larger_first);
        plan_with_free_quotas();
        if (result.oversized_count > 0 || result.bytes == 0)
            continue;
        double ratio = (double)result.bytes / tail_fewest_bytes();
        count++;
        above += ratio > 1.5;
        worst = ratio > worst ? ratio : worst;
    }
    printf("heavy tails: %u of %u plans above 1.5 times the bytes, at most %.2f\n", above, count,
           worst);
    cr_assert(count > 50 && above == 0);
}

/* ---- The time ---- */

/* The largest ring takes less than a second of CPU time, whatever its figures are. */
Test(balancer_property, the_largest_ring_takes_under_a_second)
{
    double worst = 0;
    for (seed = 0; seed < (test_is_long() ? 24 : 8); seed++) {
        prng = base_prng_seeded(seed);
        enum shape shape = (enum shape)(seed % SHAPES);
        random_make(65536, 1024, shape, seed / SHAPES % 2 == 0 ? SHAPES : shape);
        for (uint32_t s = 0; s < 1024; s++)
            rooms[s] = seed % 3 == 2 && s % 16 == 0 ? 1000000 : UINT64_MAX;
        clock_t from = clock();
        plan();
        double seconds = (double)(clock() - from) / CLOCKS_PER_SEC;
        worst = seconds > worst ? seconds : worst;
        cr_assert_lt(seconds, 1.0 * TEST_SLOWDOWN, "seed %lu", seed);
        order(false /* arrive */);
        plan();
        cr_assert_eq(result.changes, 0, "seed %lu", seed);
    }
    printf("65,536 vnodes on 1,024 shards: at most %.2f s\n", worst);
}
