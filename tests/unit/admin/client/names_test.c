#include "admin/client/names.h"

#include <criterion/criterion.h>
#include <criterion/redirect.h>
#include <string.h>

#include "admin/cli/report.h"
#include "tests/lib/simple_map.h"

/* Returns the numbers of the nodes, or the error. */
static const char *named(const char *names)
{
    static char text[16];
    static const char *const labels[][2] = {
        {"db", "east"}, {"db", "1"}, {"west", "west"}, {"", ""}};
    struct cluster_map map;
    bool lost[CLUSTER_MAP_NODES_MAX] = {false};
    simple_map_init(&map, 4 /* nodes */, 1 /* shard */, 4 /* vnode_bits */);
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(map.nodes[i].host, CLUSTER_HOST_SIZE, "%s", labels[i][0]);
        (void)snprintf(map.nodes[i].zone, CLUSTER_ZONE_SIZE, "%s", labels[i][1]);
    }
    int code = admin_names_mark_with_zones(&map, names, lost);
    cluster_map_fini(&map);
    text[0] = '\0';
    for (unsigned i = 0; i < 4; i++)
        admin_append(text, sizeof(text), lost[i] ? "%u" : "", i + 1);
    return code == 0 ? text : admin_said();
}

TestSuite(names, .init = cr_redirect_stderr);

Test(names, names_stand_for_nodes_hosts_and_zones)
{
    cr_assert_str_eq(named("4"), "4");
    cr_assert_str_eq(named("db"), "12");
    cr_assert_str_eq(named("east,4,host:west"), "134");
}

/* Two meanings are an error only if they are different nodes. */
Test(names, a_prefix_chooses_between_meanings)
{
    cr_assert_str_eq(named("1"), "'1' has two meanings; write node:1 or zone:1");
    cr_assert_str_eq(named("node:1"), "1");
    cr_assert_str_eq(named("zone:1"), "2");
    cr_assert_str_eq(named("west"), "3");
}

/* An empty name does not stand for the nodes without a label. */
Test(names, unknown_names_are_refused)
{
    const char *names[] = {"5", "d", "dbx", "", "zone:", "db,", "zone:db"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        cr_assert_not_null(strstr(named(names[i]), "has no node, host or zone"), "%s", names[i]);
}

/* Returns the number of the one node, or the error. */
static const char *one(const char *name)
{
    static char text[16];
    static const char *const places[][2] = {{"db", "tcp://10.0.0.1:7401"},
                                            {"db", "tcp://10.0.0.1:7402"},
                                            {"1", "tcp://West.example.org:7401"},
                                            {"", "tcp://[fd00::4]:7401"}};
    struct cluster_map map;
    simple_map_init(&map, 4 /* nodes */, 1 /* shard */, 4 /* vnode_bits */);
    for (size_t i = 0; i < 4; i++) {
        (void)snprintf(map.nodes[i].host, CLUSTER_HOST_SIZE, "%s", places[i][0]);
        (void)snprintf(map.nodes[i].address, CLUSTER_ADDRESS_SIZE, "%s", places[i][1]);
        (void)snprintf(map.nodes[i].zone, CLUSTER_ZONE_SIZE, "east");
    }
    const struct cluster_map_node *node = admin_names_one(&map, name);
    (void)snprintf(text, sizeof(text), "%u", node != NULL ? node->id : 0);
    cluster_map_fini(&map);
    return node != NULL ? text : admin_said();
}

Test(names, one_node_goes_by_number_address_or_host)
{
    cr_assert_str_eq(one("1"), "1");
    cr_assert_str_eq(one("02"), "2");
    cr_assert_str_eq(one("host:1"), "3");
    cr_assert_str_eq(one("10.0.0.1:7402"), "2");
    cr_assert_str_eq(one("tcp://10.0.0.1:7401"), "1");
    cr_assert_str_eq(one("west.example.org"), "3");
    cr_assert_str_eq(one("fd00::4"), "4");
    cr_assert_str_eq(one("[fd00::4]"), "4");
}

Test(names, a_host_with_several_nodes_is_not_one_node)
{
    cr_assert_str_eq(one("db"), "the host db has 2 nodes, and this command takes one; give the "
                                "number or the address of one of these: 1 (10.0.0.1:7401), 2 "
                                "(10.0.0.1:7402)");
    cr_assert_not_null(strstr(one("10.0.0.1"), "has 2 nodes"));
}

Test(names, a_zone_or_a_list_is_not_one_node)
{
    const char *names[] = {"east", "1,2", "", "9", "west"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        cr_assert_not_null(strstr(one(names[i]), "has no node"), "%s", names[i]);
}

/* A node loses its address to the node that replaces it. Then only its label tells its machine. */
Test(names, an_ipv6_address_stands_for_its_label)
{
    const struct cluster_map_node node = {.id = 1, .host = "fd00__1"};
    const char *names[] = {"fd00__1", "fd00::1", "[FD00:0::1]", "host:fd00::1"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        cr_assert(admin_names_match(&node, names[i]), "%s", names[i]);
    cr_assert_not(admin_names_match(&node, "fd00::2"));
    cr_assert_not(admin_names_match(&node, "[fd00::1]:7401"));
}
