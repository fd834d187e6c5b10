#include "ring/order/rehearsal.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "ring/cluster/order_change.h"
#include "tests/lib/long.h"
#include "tests/unit/ring/order/rig.h"

static struct order_plan plan;

static void end(void)
{
    order_plan_clear(&plan);
    rig_fini();
}

TestSuite(order_rehearsal, .fini = end);

/* False: no plan exists. */
static bool rehearse(void)
{
    const struct order_facts facts = rig_facts();
    if (order_plan_make(&facts, &plan) != TORC_OK)
        return false;
    cr_assert(order_rehearse(&facts, &plan));
    return true;
}

static uint32_t moving_vnodes(const uint32_t *targets)
{
    uint32_t count = 0;
    for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++)
        count += targets[v] != rig.map.owners[v];
    return count;
}

/* Carries the order out, and returns NULL if it has ended as the plan says. */
static const char *flaw_of_plan(void)
{
    const uint64_t first_replica = rig.map.next_replica;
    if (!rig_run_to(CLUSTER_STEP_END))
        return rig.verdict.reason.text;
    rig_work(UINT32_MAX);
    if (rig.map.group_count != plan.shards_then + 1)
        return "the number of shards differs";
    if (moving_vnodes(plan.later.targets) > 0)
        return "vnodes are in other shards";
    if (rig.map.next_replica - first_replica !=
        plan.early.count + plan.late.count + 3 * plan.added_count)
        return "another number of replicas was made";
    for (uint32_t at = 0; at < plan.later.node_count; at++) {
        if (rig_replicas_on(plan.later.nodes[at].id) != plan.then[at].replicas)
            return "a node has another number of replicas";
    }
    return NULL;
}

static void check_plan(void)
{
    const char *flaw = flaw_of_plan();
    cr_assert_null(flaw, "%s", flaw);
}

Test(order_rehearsal, a_cancel_moves_no_vnode_that_has_not_left)
{
    rig_init((struct rig_shape){3, 1, 3, 10});
    cr_assert_eq(rig_give((struct rig_wish){.joins = rig_add_machine(1), .by = CLUSTER_BY_SIZE}),
                 TORC_OK);
    cr_assert(rig_run_to(CLUSTER_STEP_REMOVE_SHARDS) && rig_cancel() == TORC_OK);
    const uint32_t ordered = moving_vnodes(rig.map.targets);
    cr_assert(ordered > 200 && rehearse());
    cr_assert_eq(moving_vnodes(plan.later.targets), 0);
    cr_assert(plan.kept_vnodes == ordered && !plan.vnodes.is_due);
    cr_assert_eq(plan.now[3].bytes, 0, "no data has reached the new node");
    check_plan();
}

Test(order_rehearsal, an_order_that_needs_an_operator_keeps_its_plan)
{
    rig_init((struct rig_shape){4, 1, 4, 6});
    rig_set_liveness(1 | 2, CLUSTER_SILENT);
    cr_assert_eq(rig_give((struct rig_wish){.joins = rig_add_machine(1), .dead = 1 | 2}), TORC_OK);
    const struct order_facts facts = rig_facts();
    cr_assert_eq(order_plan_make(&facts, &plan), TORC_OK, "%s", plan.refusal.text);
    const uint32_t count = plan.early.count;
    cr_assert(!order_rehearse(&facts, &plan) && plan.early.count == count);
}

static struct base_prng prng;

static uint32_t draw(uint32_t min, uint32_t max)
{
    return (uint32_t)base_prng_range(&prng, min, max);
}

/* Gives any kind of order, and sometimes cancels it later. False: it has ended. */
static bool draw_order(void)
{
    rig_init((struct rig_shape){draw(4, 6), draw(1, 3), draw(2, 14), 7});
    for (uint32_t v = 0; v < 1U << rig.map.vnode_bits; v++) {
        rig_vnodes[v].usage.bytes = draw(0, draw(0, 30) == 0 ? 8 * MIB : MIB);
        rig_vnodes[v].usage.traffic.reads = draw(0, draw(0, 30) == 0 ? 80000 : 10000);
    }
    struct rig_wish wish = {.by = (enum cluster_measure)draw(0, 2)};
    const uint32_t kind = draw(CLUSTER_ORDER_GROW, CLUSTER_ORDER_REPLACE);
    wish.joins = kind == CLUSTER_ORDER_SHRINK ? 0 : rig_add_machine(draw(1, 3));
    *(draw(0, 1) == 0 ? &wish.dead : &wish.leaves) =
        kind == CLUSTER_ORDER_GROW ? 0 : 1U << draw(0, 3);
    rig_set_liveness(wish.dead, CLUSTER_SILENT);
    const uint32_t variant = draw(0, 4);
    cr_assert_eq(rig_give(wish), TORC_OK);
    if (variant <= 2)
        return true;
    for (uint32_t i = draw(0, 12); i > 0 && cluster_order_is_under_way(&rig.map.order); i--) {
        if (!rig_step())
            rig_work(draw(1, 10));
    }
    rig_work(0);
    return rig_cancel() == TORC_OK;
}

Test(order_rehearsal, every_order_ends_as_its_plan_says)
{
    const unsigned seeds = test_is_long() ? 2000 : 60;
    unsigned checked = 0;
    for (unsigned seed = 1; seed <= seeds; seed++) {
        prng = base_prng_seeded(seed);
        if (draw_order() && rehearse()) {
            const char *flaw = flaw_of_plan();
            cr_expect_null(flaw, "seed %u: %s", seed, flaw);
            checked++;
        }
        rig_fini();
    }
    cr_assert_gt(checked, seeds * 3 / 4);
}
