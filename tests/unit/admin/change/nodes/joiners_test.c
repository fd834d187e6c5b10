/* tests/cluster/change/resize/adds.py has commands that race for nodes that run. */
#include "admin/change/nodes/joiners.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "admin/cli/report.h"

static struct admin_joiners joiners;
static struct cluster_map_node member = {.id = 4, .storage = {{4}}, .address = "tcp://127.0.0.1:1"};
static uint32_t former = 2;
static const struct cluster_map map = {
    .nodes = &member, .node_count = 1, .former_nodes = &former, .former_node_count = 1};

Test(joiners, a_wrong_address_is_refused)
{
    static struct admin_view view;
    joiners.addresses = (const char *[]){"db4:port"};
    joiners.address_count = 1;
    cr_assert_eq(admin_joiners_find(&joiners, &view), 2);
    cr_assert_not_null(strstr(admin_said(), "such as db4, db4:7401"), "%s", admin_said());
}

static bool is_outrun(uint32_t id, uint8_t storage)
{
    return admin_joiner_is_outrun(&map,
                                  &(struct cluster_map_node){.id = id, .storage = {{storage}}});
}

/* A number that the map has given to this very node is no conflict: the same command has run before. */
Test(joiners, a_choice_is_outrun_if_the_map_has_its_number_or_its_node_apart)
{
    cr_assert_not(is_outrun(4, 4));
    cr_assert_not(is_outrun(5, 5));
    cr_assert(is_outrun(4, 5));
    cr_assert(is_outrun(5, 4));
    cr_assert(is_outrun(former, 5));
}

Test(joiners, only_a_replacement_may_take_the_address_of_a_member)
{
    joiners.discovery.count = 1;
    joiners.discovery.found[0].node = member;
    joiners.discovery.found[0].node.storage.bytes[0] = 5;
    cr_assert_eq(admin_joiners_check(&joiners, &map), 1);
    cr_assert_not_null(strstr(admin_said(), "torc-admin replace 4 --with"), "%s", admin_said());
    static struct cluster_order leavers;
    cr_assert(cluster_order_set_role(&leavers, member.id, CLUSTER_ROLE_DEAD));
    joiners.leavers = &leavers;
    cr_assert_eq(admin_joiners_check(&joiners, &map), 0);
}

static const char *zone_of(uint32_t replaces, const char *host, const char *zone)
{
    static struct cluster_map_node node;
    struct cluster_map_node nodes[] = {{.id = 1, .host = "a", .zone = "east"},
                                       {.id = 2, .host = "b", .zone = "west"}};
    (void)snprintf(node.host, sizeof(node.host), "%s", host);
    (void)snprintf(node.zone, sizeof(node.zone), "%s", zone);
    admin_joiner_inherit_zone(&(struct cluster_map){.nodes = nodes, .node_count = 2}, replaces,
                              &node);
    return node.zone;
}

Test(joiners, a_replacement_without_a_zone_gets_that_of_its_host_or_of_the_old_node)
{
    cr_assert_str_eq(zone_of(1, "a", ""), "east");
    cr_assert_str_eq(zone_of(1, "c", ""), "east");
    cr_assert_str_eq(zone_of(1, "b", ""), "west");
    cr_assert_str_eq(zone_of(1, "a", "north"), "north");
    cr_assert_str_eq(zone_of(0, "c", ""), "");
}
