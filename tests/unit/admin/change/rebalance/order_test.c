#include "admin/change/rebalance/order.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/cluster/map.h"
#include "tests/unit/admin/mock.h"

static struct mock mock;
static struct cluster_map *map; /* As it was at the last plan. */
static struct admin_plan plan;
static char text[ADMIN_PLACE_TEXT_SIZE];

static void plan_make(void)
{
    static const struct admin_plan_wish wish;
    admin_map_free(map);
    map = admin_map_read(mock.map);
    cr_assert_null(admin_plan_make(map, &wish, (struct admin_plan_facts){0}, &plan, text));
}

static void start(void)
{
    mock_start(&mock, &(struct mock_options){.shards = 3, .empty_shards = 1});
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
    cr_assert_eq(admin_order_send(map, &plan, CLUSTER_CAUSE_GROW, text), TORC_STALE);
    cr_assert_eq(admin_order_insist(map, &plan, CLUSTER_CAUSE_GROW, text), TORC_OK);
    cr_assert_eq(mock.cause, CLUSTER_CAUSE_GROW);
    expect_planned_targets_and_stop();
}

/* Taking moves over is one change with an operator's decision. It leaves the targets alone, also those that
 * another command has ordered since this one looked. */
Test(order, taking_over_keeps_the_targets, .timeout = 60)
{
    uint32_t stays = 0;
    start();
    cr_assert_eq(admin_order_send(map, &plan, CLUSTER_CAUSE_AUTOMATIC, text), TORC_OK);
    admin_map_free(map);
    map = admin_map_read(mock.map);
    while (map->targets[stays] != map->owners[stays])
        stays++;
    plan.targets[stays] = mock.map->ring->targets[stays] = 3;
    cr_assert_eq(admin_order_take_over(map, &(struct admin_ring_usage){0}), 0);
    cr_assert(mock.orders == 2 && mock.cause == CLUSTER_CAUSE_OPERATOR);
    expect_planned_targets_and_stop();
}
