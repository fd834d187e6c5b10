#include "admin/client/loss.h"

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
    int code = admin_loss_add(&map, names, lost);
    cluster_map_fini(&map);
    text[0] = '\0';
    for (unsigned i = 0; i < 4; i++)
        admin_text_add(text, sizeof(text), lost[i] ? "%u" : "", i + 1);
    return code == 0 ? text : admin_said();
}

TestSuite(loss, .init = cr_redirect_stderr);

Test(loss, names_stand_for_nodes_hosts_and_zones)
{
    cr_assert_str_eq(named("4"), "4");
    cr_assert_str_eq(named("db"), "12");
    cr_assert_str_eq(named("east,4,host:west"), "134");
}

/* Two meanings are an error only if they are different nodes. */
Test(loss, a_prefix_chooses_between_meanings)
{
    cr_assert_str_eq(named("1"), "'1' has two meanings; write node:1 or zone:1");
    cr_assert_str_eq(named("node:1"), "1");
    cr_assert_str_eq(named("zone:1"), "2");
    cr_assert_str_eq(named("west"), "3");
}

/* An empty name does not stand for the nodes without a label. */
Test(loss, unknown_names_are_refused)
{
    const char *names[] = {"5", "d", "dbx", "", "zone:", "db,", "zone:db"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        cr_assert_not_null(strstr(named(names[i]), "has no node, host or zone"), "%s", names[i]);
}
