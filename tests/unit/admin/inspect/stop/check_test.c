/* No node of this cluster has an address, so none answers. tests/cluster/inspect/restart has the reservations. */
#include "admin/inspect/stop/check.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "admin/cli/report.h"
#include "lib/base/deadline.h"
#include "tests/lib/simple_map.h"

static struct admin_view view;
static struct admin_stop_verdict verdict;

static void check(uint32_t node_count, uint64_t wait_ms)
{
    simple_map_init(&view.map, node_count, 1 /* shard */, 4 /* vnode_bits */);
    for (uint32_t at = 0; at < node_count; at++)
        snprintf(view.map.nodes[at].address, CLUSTER_ADDRESS_SIZE, CLUSTER_NO_ADDRESS "%u", at + 1);
    admin_stop_check(&view, &(struct admin_stop_subject){.nodes = {1}, .node_count = 1},
                     (struct admin_stop_manner){.wait_ms = wait_ms, .reserves = true}, &verdict);
    admin_view_close(&view);
}

/* Nodes that stop answering never turn a no into a yes. */
Test(stop_check, it_waits_until_its_time_is_over)
{
    uint64_t began_ms = admin_now_ms();
    check(3 /* nodes */, 900 /* ms */);
    cr_assert_geq(admin_now_ms() - began_ms, 900);
    cr_assert_eq(verdict.answer, ADMIN_STOP_NOT_NOW);
    cr_assert_str_eq(verdict.reason, "no_leader");
}

/* A loop over the machines of such a cluster must not hang. */
Test(stop_check, it_does_not_wait_for_a_single_replica)
{
    check(1 /* node */, BASE_NEVER);
    cr_assert_eq(verdict.answer, ADMIN_STOP_NEVER);
}
