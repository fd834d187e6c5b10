/* tests/cluster/birth/no_numbers.py has nodes that answer. */
#include "admin/nodes/newcomers.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/report.h"

static struct admin_discovery discovery;
static struct cluster_map_node node = {.id = 4, .address = "tcp://127.0.0.1:1", .joined = true};
static const struct cluster_map map = {.nodes = &node, .node_count = 1};

Test(newcomers, a_wrong_address_is_refused)
{
    cr_assert_eq(admin_newcomers_find(&map, "db4:port", true, &discovery), 2);
    cr_assert_not_null(strstr(admin_said(), "such as db4, db4:7401"), "%s", admin_said());
}

/* The node was added, and then it died. It must not be formatted again without a `node replace`. */
Test(newcomers, a_silent_node_of_the_map_is_named)
{
    cr_assert_eq(admin_newcomers_find(&map, "127.0.0.1:1", true, &discovery), 1);
    cr_assert_not_null(strstr(admin_said(), "node replace 4 --with"), "%s", admin_said());
    admin_discovery_free(&discovery);
}
