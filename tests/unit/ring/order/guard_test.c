#include "ring/order/guard.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/ring/order/rig.h"

/* Three machines with two nodes each lose one node after the other. */
Test(order_guard, hosts_run_out_before_nodes_do)
{
    struct wire_reason why;
    struct cluster_map after;
    rig_init((struct rig_shape){3, 2, 2, 4});
    cluster_map_init(&after, rig.map.allocator);
    cluster_map_copy(&after, &rig.map);
    for (uint32_t gone = 1; gone <= 4; gone++) {
        after.nodes[gone - 1].state = CLUSTER_NODE_DRAINING;
        cr_assert_eq(order_guard_spread(&rig.map, &after, &why), gone < 2);
        cr_assert(gone < 2 || strstr(why.text, "too few hosts") != NULL);
        cr_assert_eq(order_guard_count(&after, &why), gone < 4);
    }
    cr_assert_str_eq(why.text, "shard 0 needs 3 nodes, and the cluster would have only 2");
    cluster_map_fini(&after);
    rig_fini();
}
