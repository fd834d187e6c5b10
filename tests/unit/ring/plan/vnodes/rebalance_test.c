#include "ring/plan/vnodes/planner.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "ring/token.h"
#include "tests/lib/counting.h"

/* Tests of ring_plan_rebalance that do not use the planner's arithmetic. */

enum { CASE_COUNT = 10000, GROUP_END = 80, MEMBERS_MAX = 24, VNODES_MAX = 1024 };

struct change {
    struct ring_group_weight groups[MEMBERS_MAX];
    size_t group_count;
    uint64_t weights[GROUP_END]; /* By group. 0: the group should own nothing. */
    uint64_t weight_sum;
    uint32_t vnode_count;
    struct ring_vnode_place places[VNODES_MAX];
    uint32_t targets[VNODES_MAX];
};

static void groups_draw(struct change *change, struct base_prng *prng)
{
    uint64_t weight_max = base_prng_chance(prng, 1, 3) ? 1 : base_prng_range(prng, 1, 300);
    size_t count_max = change->vnode_count < MEMBERS_MAX ? change->vnode_count : MEMBERS_MAX;
    change->group_count = base_prng_range(prng, 1, count_max);
    memset(change->weights, 0, sizeof(change->weights));
    change->weight_sum = 0;
    uint32_t group = 0;
    for (size_t g = 0; g < change->group_count; g++) {
        group += (uint32_t)base_prng_range(prng, 1, 3);
        uint32_t weight = (uint32_t)base_prng_range(prng, 1, weight_max);
        change->groups[g] = (struct ring_group_weight){.group = group, .weight = weight};
        change->weights[group] = weight;
        change->weight_sum += weight;
    }
}

static void plan(struct change *change, const struct base_allocator *allocator)
{
    cr_assert_eq(ring_plan_rebalance(allocator, change->groups, change->group_count, change->places,
                                     change->vnode_count, change->targets),
                 TORC_OK);
}

/* Draws a ring in any state: owners from an earlier plan or at random, and some vnodes on their way
 * to random groups. */
static void change_draw(struct change *change, struct base_prng *prng)
{
    change->vnode_count = UINT32_C(1) << base_prng_range(prng, 0, 10);
    bool planned = base_prng_chance(prng, 1, 2);
    for (uint32_t v = 0; v < change->vnode_count; v++)
        change->places[v].owner = change->places[v].target =
            (uint32_t)base_prng_range(prng, 1, planned ? 1 : GROUP_END - 1);
    if (planned) {
        groups_draw(change, prng);
        plan(change, base_allocator_system());
        for (uint32_t v = 0; v < change->vnode_count; v++)
            change->places[v].owner = change->places[v].target = change->targets[v];
    }
    uint64_t moving = base_prng_range(prng, 0, 3);
    for (uint32_t v = 0; v < change->vnode_count; v++) {
        if (base_prng_chance(prng, moving, 10))
            change->places[v].target = (uint32_t)base_prng_range(prng, 1, GROUP_END - 1);
    }
    groups_draw(change, prng);
}

static void count_by_group(const struct change *change, uint32_t *owned, uint32_t *planned)
{
    memset(owned, 0, GROUP_END * sizeof(*owned));
    memset(planned, 0, GROUP_END * sizeof(*planned));
    for (uint32_t v = 0; v < change->vnode_count; v++) {
        cr_assert_lt(change->targets[v], GROUP_END);
        owned[change->places[v].owner]++;
        planned[change->targets[v]]++;
    }
}

/* The fewest moves that give every group its share, rounded down or up. A group keeps at most its
 * share rounded up. The number of groups that keep the extra vnode is limited by the vnodes that
 * are left after rounding down. */
static uint32_t moves_min(const struct change *change, const uint32_t *owned)
{
    uint32_t kept = 0;
    uint32_t left = change->vnode_count;
    uint32_t keep_one_more = 0;
    for (uint32_t g = 0; g < GROUP_END; g++) {
        uint64_t product = change->vnode_count * change->weights[g];
        uint32_t floor = (uint32_t)(product / change->weight_sum);
        left -= floor;
        kept += owned[g] < floor ? owned[g] : floor;
        keep_one_more += owned[g] > floor && product % change->weight_sum != 0;
    }
    return change->vnode_count - kept - (keep_one_more < left ? keep_one_more : left);
}

/* After the plan, every group owns its share, and no plan needs fewer moves. */
Test(ring_rebalance, gives_shares_with_the_fewest_moves)
{
    struct counting counting;
    const struct base_allocator *allocator = counting_init(&counting);
    struct base_prng prng = base_prng_seeded(11);
    static struct change change;
    uint32_t owned[GROUP_END];
    uint32_t planned[GROUP_END];
    for (int i = 0; i < CASE_COUNT; i++) {
        change_draw(&change, &prng);
        plan(&change, allocator);
        count_by_group(&change, owned, planned);
        for (uint32_t g = 0; g < GROUP_END; g++) {
            uint64_t product = change.vnode_count * change.weights[g];
            uint64_t floor = product / change.weight_sum;
            cr_assert(planned[g] == floor ||
                      (planned[g] == floor + 1 && product % change.weight_sum != 0));
        }
        uint32_t moves = 0;
        for (uint32_t v = 0; v < change.vnode_count; v++)
            moves += change.targets[v] != change.places[v].owner;
        cr_assert_eq(moves, moves_min(&change, owned));
    }
    counting_fini(&counting);
}

/* Planning again while the moves are running gives the same plan. */
Test(ring_rebalance, is_stable_while_its_moves_go_on)
{
    struct base_prng prng = base_prng_seeded(12);
    static struct change change;
    static uint32_t first[VNODES_MAX];
    for (int i = 0; i < CASE_COUNT; i++) {
        change_draw(&change, &prng);
        plan(&change, base_allocator_system());
        memcpy(first, change.targets, sizeof(first));
        uint64_t done = base_prng_range(&prng, 0, 10);
        for (uint32_t v = 0; v < change.vnode_count; v++) {
            change.places[v].target = first[v];
            if (base_prng_chance(&prng, done, 10))
                change.places[v].owner = first[v];
        }
        plan(&change, base_allocator_system());
        cr_assert_arr_eq(change.targets, first, change.vnode_count * sizeof(first[0]));
    }
}

/* A new group takes the same number of vnodes from each of several equal groups, spread over the
 * ring in runs of neighbours. */
Test(ring_rebalance, a_new_group_takes_from_all_around_the_ring)
{
    static struct change change = {.vnode_count = 1024};
    uint32_t owners[1024];
    struct ring_group_weight groups[4] = {{1, 1}, {2, 1}, {3, 1}, {4, 1}};
    cr_assert_eq(ring_plan_initial(base_allocator_system(), groups, 3, 1024, owners), TORC_OK);
    for (uint32_t v = 0; v < 1024; v++)
        change.places[v].owner = change.places[v].target = owners[v];
    cr_assert_eq(ring_plan_rebalance(base_allocator_system(), groups, 4, change.places, 1024,
                                     change.targets),
                 TORC_OK);
    uint32_t moved = 0;
    uint32_t last = 0, gaps = 0;
    for (uint32_t v = 0; v < 1024; v++) {
        if (change.targets[v] == owners[v])
            continue;
        cr_assert_eq(change.targets[v], 4);
        cr_assert_leq(v - last, 1024 / 8);
        gaps += v - last > 3;
        last = v;
        moved++;
    }
    cr_assert_eq(moved, 256);
    cr_assert_geq(last, 1024 - 1024 / 8);
    cr_assert_leq(gaps, 12);
}

/* Invalid input is refused. */
Test(ring_rebalance, refuses_invalid_input)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct ring_group_weight groups[2] = {{1, 1}, {2, 0}};
    struct ring_vnode_place places[4] = {{1, 1}, {1, 1}, {1, 1}, {1, 1}};
    uint32_t targets[4];
    cr_assert_eq(ring_plan_rebalance(allocator, groups, 2, places, 4, targets), TORC_INVALID);
    cr_assert_eq(ring_plan_rebalance(allocator, groups, 1, places, 3, targets), TORC_INVALID);
    cr_assert_eq(ring_plan_rebalance(allocator, groups, 0, places, 4, targets), TORC_INVALID);
    cr_assert_eq(ring_plan_rebalance(allocator, groups, 1, places, 4, targets), TORC_OK);
}
