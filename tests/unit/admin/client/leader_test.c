#include "admin/client/leader.h"

#include <criterion/criterion.h>

static const uint32_t nodes[] = {7, 3, 5};

/* The caller's map may be too old to have the leader's replica. */
Test(leader, a_named_node_is_next_even_outside_the_circle)
{
    cr_assert_eq(admin_leader_next(nodes, 3, 7, 5), 5);
    cr_assert_eq(admin_leader_next(nodes, 3, 7, 9), 9);
}

Test(leader, without_a_useful_name_the_nodes_take_turns)
{
    cr_assert_eq(admin_leader_next(nodes, 3, 7, 0), 3);
    cr_assert_eq(admin_leader_next(nodes, 3, 3, 3), 5);
    cr_assert_eq(admin_leader_next(nodes, 3, 5, 0), 7);
    cr_assert_eq(admin_leader_next(nodes, 3, 9, 0), 3);
    cr_assert_eq(admin_leader_next(nodes, 1, 9, 0), 7);
}
