/* tests/cluster/configure/access/roles.py changes the record of real nodes. */
#include <criterion/criterion.h>

#include "admin/client/access.h"

/* A node has confirmed only what it has stored, and the obstacle says how far it has come. */
Test(admin_access, only_a_stored_version_is_confirmed)
{
    struct admin_access_node node = {.id = 1};
    cr_assert(!admin_access_has_confirmed(&node, 0));
    cr_assert_str_eq(admin_access_obstacle(&node, 1), "does not answer");
    node.answers = true;
    node.version = 5;
    node.stored_version = 4;
    cr_assert(admin_access_has_confirmed(&node, 4) && !admin_access_has_confirmed(&node, 5));
    cr_assert_not_null(strstr(admin_access_obstacle(&node, 5), "not stored"));
    cr_assert_not_null(strstr(admin_access_obstacle(&node, 6), "not got"));
}
