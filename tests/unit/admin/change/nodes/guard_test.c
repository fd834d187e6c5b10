/* Three of five nodes have all replicas. */
#include "admin/change/nodes/guard.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"
#include "tests/lib/simple_map.h"

static struct admin_view view;

static void start(void)
{
    simple_map_init(&view.map, 5, 1, 1);
    view.map.groups[0].replica_count = view.map.groups[1].replica_count = 3;
}

TestSuite(admin_guard, .init = start);

Test(admin_guard, nodes_that_an_order_removes_take_no_replicas)
{
    view.map.order = (struct cluster_order){.kind = CLUSTER_ORDER_SHRINK,
                                            .state = CLUSTER_ORDER_RUNNING,
                                            .node_count = 2,
                                            .nodes = {4, 5},
                                            .roles = {CLUSTER_ROLE_LEAVES, CLUSTER_ROLE_LEAVES}};
    cr_assert_eq(admin_guard_count(&view.map, 1), 1);
    cr_assert_not_null(strstr(admin_said(), "only 2"), "%s", admin_said());
    cr_assert_eq(admin_guard_stays(&view.map, 4), 1);
    view.map.order.state = CLUSTER_ORDER_STOPPED;
    cr_assert_eq(admin_guard_count(&view.map, 1), 0);
    cr_assert_eq(admin_guard_stays(&view.map, 4), 0);
}

Test(admin_guard, no_node_is_replaced_without_a_majority_of_shard_0)
{
    view.liveness[0] = CLUSTER_SILENT;
    cr_assert_eq(admin_guard_majority(&view), 0);
    view.liveness[1] = CLUSTER_SILENT;
    cr_assert_eq(admin_guard_majority(&view), 1);
}
