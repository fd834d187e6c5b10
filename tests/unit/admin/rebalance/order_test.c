#include "admin/rebalance/order.h"

#include <criterion/criterion.h>
#include <string.h>

#include "cluster/map.h"
#include "tests/unit/admin/mock.h"

static struct mock mock;
static struct admin_plan plan;
static char text[ADMIN_PLACE_TEXT_SIZE];

static void plan_make(void)
{
    static const struct admin_plan_wish wish;
    cr_assert_null(admin_plan_make(mock.map, &wish, (struct admin_plan_facts){0}, &plan, text));
}

static void start(void)
{
    mock_start(&mock, &(struct mock_options){
                          .shards = 3, .empty_shards = 1, .feature_level = CLUSTER_LEVEL_BALANCE});
    plan_make();
}

static void expect_planned_targets_and_stop(void)
{
    cr_assert_arr_eq(mock.map->ring->targets, plan.targets, MOCK_VNODES * sizeof(uint32_t));
    admin_plan_free(&plan);
    mock_stop(&mock);
}

/* An order that insists also replaces the targets that were ordered after its plan was made. */
Test(order, insisting_replaces_later_orders, .timeout = 60)
{
    start();
    for (uint32_t v = 0; v < MOCK_VNODES; v++)
        mock.map->ring->targets[v] = 2;
    mock.map->version++;
    cr_assert_eq(admin_order_send(mock.map, &plan, CLUSTER_CAUSE_GROW, text), TORC_STALE);
    cr_assert_eq(admin_order_insist(mock.map, &plan, CLUSTER_CAUSE_GROW, text), TORC_OK);
    cr_assert_eq(mock.cause, CLUSTER_CAUSE_GROW);
    expect_planned_targets_and_stop();
}

/* Taking moves over ends with an operator's decision, and with the targets from before. */
Test(order, taking_over_keeps_the_targets, .timeout = 60)
{
    start();
    cr_assert_eq(admin_order_send(mock.map, &plan, CLUSTER_CAUSE_AUTOMATIC, text), TORC_OK);
    admin_plan_free(&plan);
    plan_make();
    cr_assert_not(admin_order_is_needed(&plan));
    cr_assert_eq(admin_order_take_over(mock.map, &plan, CLUSTER_CAUSE_OPERATOR, text), TORC_OK);
    cr_assert(mock.orders == 3 && mock.cause == CLUSTER_CAUSE_OPERATOR);
    expect_planned_targets_and_stop();
}
