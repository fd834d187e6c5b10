#include "ring/cluster/order.h"

#include <criterion/criterion.h>

/* Each node has the role with its own number. */
Test(cluster_order, a_cancel_turns_only_joining_and_leaving_around)
{
    struct cluster_order order = {0};
    for (enum cluster_role role = CLUSTER_ROLE_JOINS; role <= CLUSTER_ROLE_DEAD; role++)
        cr_assert(cluster_order_set_role(&order, role, role));
    for (order.state = CLUSTER_ORDER_RUNNING; order.state <= CLUSTER_ORDER_CANCELLING;
         order.state++) {
        const char *fates = order.state == CLUSTER_ORDER_RUNNING ? "ffrr-" : "rffr-";
        for (uint32_t node = 1; node <= 5; node++) {
            cr_assert_eq(cluster_order_fills(&order, node), fates[node - 1] == 'f');
            cr_assert_eq(cluster_order_removes(&order, node), fates[node - 1] == 'r');
        }
    }
}

Test(cluster_order, a_full_order_only_changes_roles)
{
    struct cluster_order order = {0};
    for (uint32_t node = 1; node <= CLUSTER_ORDER_NODES_MAX + 1; node++)
        cr_assert_eq(cluster_order_set_role(&order, node, CLUSTER_ROLE_JOINS),
                     node <= CLUSTER_ORDER_NODES_MAX);
    cr_assert_not(cluster_order_has_role(&order, CLUSTER_ROLE_DEAD));
    cr_assert(cluster_order_set_role(&order, 9, CLUSTER_ROLE_DEAD) &&
              cluster_order_has_role(&order, CLUSTER_ROLE_DEAD));
}
