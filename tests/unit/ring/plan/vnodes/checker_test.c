#include "ring/plan/vnodes/checker.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "ring/token.h"
#include "tests/lib/counting.h"

enum { CASE_COUNT = 10000, GROUP_MAX = 40, MEMBERS_MAX = 24, VNODES_MAX = 512 };

static struct ring_group_weight groups[MEMBERS_MAX];
static struct ring_vnode_place places[VNODES_MAX];
static uint32_t existing[GROUP_MAX], targets[VNODES_MAX];
static struct ring_plan_request request;

static void groups_draw(struct base_prng *prng)
{
    uint64_t weight_max = base_prng_chance(prng, 1, 3) ? 1 : base_prng_range(prng, 1, 300);
    size_t count_max = request.vnode_count < MEMBERS_MAX ? request.vnode_count : MEMBERS_MAX;
    uint32_t group = 0;
    request.group_count = base_prng_range(prng, 1, count_max);
    for (size_t g = 0; g < request.group_count; g++) {
        uint32_t left = (uint32_t)(request.group_count - g); /* Room for all. */
        uint64_t step = base_prng_range(prng, 1, 3);
        group += (uint32_t)(group + step + left <= GROUP_MAX ? step : 1);
        groups[g] = (struct ring_group_weight){
            .group = group, .weight = (uint32_t)base_prng_range(prng, 1, weight_max)};
    }
}

static void plan(const struct base_allocator *allocator)
{
    cr_assert_eq(ring_plan_rebalance(allocator, groups, request.group_count, places,
                                     request.vnode_count, targets),
                 TORC_OK);
}

/* Draws a ring in any state and a request. The owners come from an earlier plan for other groups,
 * or are random, and some vnodes are on their way to random groups. The request may add groups,
 * remove them and change their weights. */
static void request_draw(struct base_prng *prng)
{
    for (uint32_t g = 0; g < GROUP_MAX; g++)
        existing[g] = g + 1;
    request = (struct ring_plan_request){.existing = existing,
                                         .existing_count = GROUP_MAX,
                                         .groups = groups,
                                         .places = places,
                                         .vnode_count = UINT32_C(1) << base_prng_range(prng, 0, 9)};
    bool planned = base_prng_chance(prng, 2, 3);
    for (uint32_t v = 0; v < request.vnode_count; v++)
        places[v].owner = places[v].target =
            (uint32_t)base_prng_range(prng, 1, planned ? 1 : GROUP_MAX);
    if (planned) {
        groups_draw(prng);
        plan(base_allocator_system());
        for (uint32_t v = 0; v < request.vnode_count; v++)
            places[v].owner = places[v].target = targets[v];
    }
    uint64_t moving = base_prng_range(prng, 0, 3);
    for (uint32_t v = 0; v < request.vnode_count; v++) {
        if (base_prng_chance(prng, moving, 10))
            places[v].target = (uint32_t)base_prng_range(prng, 1, GROUP_MAX);
    }
    groups_draw(prng);
}

static bool right(struct ring_flaw *flaw)
{
    *flaw = (struct ring_flaw){.kind = RING_FLAW_NONE};
    return ring_plan_right(base_allocator_system(), &request, targets, flaw);
}

static void expect(enum ring_flaw_kind kind, const char *text)
{
    struct ring_flaw flaw;
    char words[256];
    cr_assert_not(right(&flaw), "%s", text);
    cr_assert_eq(flaw.kind, kind, "%d: %s", flaw.kind,
                 ring_format_flaw(&flaw, words, sizeof(words)));
    cr_assert_str_eq(ring_format_flaw(&flaw, words, sizeof(words)), text);
}

/* ---- A simple check of plans ---- */

static uint64_t weight_of(uint32_t group, uint64_t *ret_sum)
{
    uint64_t weight = 0;
    *ret_sum = 0;
    for (size_t g = 0; g < request.group_count; g++) {
        *ret_sum += groups[g].weight;
        weight = groups[g].group == group ? groups[g].weight : weight;
    }
    return weight;
}

/* Counts and divides: each share must be rounded down or up, and the plan must have the fewest
 * moves that these shares allow. */
static bool plan_is_right_by_counting(void)
{
    uint32_t kept_most = 0, one_more = 0, left = request.vnode_count, kept = 0;
    for (uint32_t v = 0; v < request.vnode_count; v++)
        kept += targets[v] == places[v].owner;
    for (uint32_t group = 1; group <= GROUP_MAX; group++) {
        uint32_t owned = 0, planned = 0;
        uint64_t sum, product = request.vnode_count * weight_of(group, &sum);
        cr_assert_gt(sum, 0);
        for (uint32_t v = 0; v < request.vnode_count; v++) {
            owned += places[v].owner == group;
            planned += targets[v] == group;
        }
        uint32_t least = (uint32_t)(product / sum);
        bool exact = product % sum == 0;
        if (planned < least || planned > least + !exact)
            return false;
        left -= least;
        kept_most += owned < least ? owned : least;
        one_more += owned > least && !exact;
    }
    return kept == kept_most + (one_more < left ? one_more : left);
}

/* ---- Tests ---- */

/* The checker accepts the planner's plans. After one random change of a plan, the checker and the
 * simple check agree. */
Test(ring_checker, agrees_with_planner_and_simple_check)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct base_prng prng = base_prng_seeded(21);
    struct ring_flaw flaw;
    char words[256];
    uint32_t caught = 0, passed = 0;
    for (int i = 0; i < CASE_COUNT; i++) {
        request_draw(&prng);
        plan(allocator);
        if (!ring_plan_right(allocator, &request, targets, &flaw))
            cr_assert_fail("case %d: %s", i, ring_format_flaw(&flaw, words, sizeof(words)));
        uint32_t vnode = (uint32_t)base_prng_range(&prng, 0, request.vnode_count - 1);
        uint32_t other = (uint32_t)base_prng_range(&prng, 0, request.vnode_count - 1);
        uint32_t target = targets[vnode];
        targets[vnode] = targets[other];
        /* Swap the two targets, so that the shares stay right. */
        if (base_prng_chance(&prng, 1, 2))
            targets[other] = target;
        bool good = right(&flaw) || flaw.kind == RING_FLAW_REDIRECTED;
        cr_assert_eq(good, plan_is_right_by_counting(), "case %d: %s", i,
                     ring_format_flaw(&flaw, words, sizeof(words)));
        caught += !good;
        passed += good;
    }
    cr_assert_gt(caught, CASE_COUNT / 10);
    cr_assert_gt(passed, CASE_COUNT / 10);
    counting_fini(&counting);
}

/* Two groups with four vnodes each, and an empty third group. */
static void small_ring(void)
{
    static const uint32_t owners[8] = {1, 2, 1, 2, 1, 2, 1, 2};
    for (uint32_t g = 0; g < 3; g++) {
        existing[g] = g + 1;
        groups[g] = (struct ring_group_weight){.group = g + 1, .weight = 1};
    }
    for (uint32_t v = 0; v < 8; v++)
        places[v].owner = places[v].target = targets[v] = owners[v];
    request = (struct ring_plan_request){existing, 3, groups, 3, places, 8};
}

/* The text for each kind of flaw names the vnodes and groups. */
Test(ring_checker, names_each_flaw, .init = small_ring)
{
    expect(RING_FLAW_SHARE,
           "shard 1 would own 4 vnodes; by its weight it should own 2 or one more");
    targets[0] = targets[1] = 3;
    struct ring_flaw flaw;
    cr_assert(right(&flaw));
    targets[1] = 4;
    expect(RING_FLAW_TARGET, "vnode 1 would go to shard 4, which does not exist");
    targets[1] = 3;
    targets[2] = 2;
    targets[3] = 1;
    expect(RING_FLAW_EXCHANGE,
           "shard 1 would give vnodes away and get others, which is more moves than needed");
    targets[2] = 1;
    targets[3] = 2;
    places[5].owner = 9;
    expect(RING_FLAW_OWNER, "vnode 5 belongs to shard 9, which does not exist");
}

/* A group that should own nothing keeps no vnode and gets none. */
Test(ring_checker, nothing_stays_in_a_group_that_leaves, .init = small_ring)
{
    groups[1].group = 3;
    request.group_count = 2;
    for (uint32_t v = 1; v < 8; v += 2)
        targets[v] = 3;
    struct ring_flaw flaw;
    cr_assert(right(&flaw));
    targets[7] = 2;
    expect(RING_FLAW_LEAVING, "vnode 7 would be in shard 2, which should own nothing");
}

/* If the shares of two groups are not whole numbers, the group that has the extra vnode keeps
 * it. */
Test(ring_checker, rounding_saves_a_move, .init = small_ring)
{
    static const uint32_t owners[8] = {1, 1, 1, 2, 2, 2, 2, 3};
    for (uint32_t v = 0; v < 8; v++)
        places[v].owner = places[v].target = targets[v] = owners[v];
    targets[6] = 3;
    struct ring_flaw flaw;
    cr_assert(right(&flaw));
    targets[2] = targets[5] = 3;
    targets[6] = 2;
    expect(RING_FLAW_ROUNDING, "shard 3 would get a vnode that shard 1 could keep, which is a move "
                               "more than needed");
}

/* A plan must not stop a running move and start an equivalent one, because the copied data would be
 * lost. */
Test(ring_checker, running_moves_continue, .init = small_ring)
{
    targets[0] = targets[1] = 3;
    places[2].target = 3;
    expect(RING_FLAW_REDIRECTED, "vnode 2 is on its way to shard 3 and would be stopped, while "
                                 "another one would begin to go there");
    targets[0] = 1;
    targets[2] = 3;
    struct ring_flaw flaw;
    cr_assert(right(&flaw));
}

/* A request without a possible plan is refused, whatever the targets are. */
Test(ring_checker, impossible_requests_are_refused, .init = small_ring)
{
    struct ring_flaw flaw;
    targets[0] = targets[1] = 3;
    groups[1].weight = 0;
    cr_assert(!right(&flaw) && flaw.kind == RING_FLAW_REQUEST);
    groups[1].weight = 1;
    groups[1].group = 1;
    cr_assert(!right(&flaw) && flaw.kind == RING_FLAW_REQUEST);
    groups[1].group = 2;
    groups[2].group = 4;
    cr_assert(!right(&flaw) && flaw.kind == RING_FLAW_REQUEST);
    groups[2].group = 3;
    request.group_count = 0;
    cr_assert(!right(&flaw) && flaw.kind == RING_FLAW_REQUEST);
    request.group_count = 3;
    request.existing_count = 0;
    cr_assert(!right(&flaw) && flaw.kind == RING_FLAW_REQUEST);
}

/* The largest ring, with the most groups and the highest weights, does not overflow. */
Test(ring_checker, works_at_its_limits)
{
    static struct ring_group_weight all[RING_VNODE_COUNT_MAX];
    static struct ring_vnode_place all_places[RING_VNODE_COUNT_MAX];
    static uint32_t ids[RING_VNODE_COUNT_MAX], all_targets[RING_VNODE_COUNT_MAX];
    for (uint32_t g = 0; g < RING_VNODE_COUNT_MAX; g++) {
        ids[g] = all_targets[g] = g + 1;
        all[g] = (struct ring_group_weight){.group = g + 1, .weight = UINT32_MAX};
        all_places[g] = (struct ring_vnode_place){g + 1, g + 1};
    }
    request = (struct ring_plan_request){
        ids, RING_VNODE_COUNT_MAX, all, RING_VNODE_COUNT_MAX, all_places, RING_VNODE_COUNT_MAX};
    struct ring_flaw flaw;
    cr_assert(ring_plan_right(base_allocator_system(), &request, all_targets, &flaw));
    all_targets[5] = 1;
    cr_assert_not(ring_plan_right(base_allocator_system(), &request, all_targets, &flaw));
    cr_assert_eq(flaw.kind, RING_FLAW_SHARE);
}
