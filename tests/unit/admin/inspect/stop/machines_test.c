/* Nodes 1 and 2 are on the host a, and node 3 on b, in the zone west. All addresses are numeric. */
#include "admin/inspect/stop/machines.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/simple_map.h"

static struct cluster_map map;

static void start(void)
{
    simple_map_init(&map, 3 /* nodes */, 1 /* shard */, 4 /* vnode_bits */);
    for (unsigned at = 0; at < 3; at++) {
        snprintf(map.nodes[at].address, CLUSTER_ADDRESS_SIZE, "tcp://127.0.1.%u:740%u", 1 + at / 2,
                 at + 1);
        snprintf(map.nodes[at].host, CLUSTER_HOST_SIZE, "%s", at < 2 ? "a" : "b");
    }
    snprintf(map.nodes[2].zone, CLUSTER_ZONE_SIZE, "west");
}

static void finish(void)
{
    cluster_map_fini(&map);
}

TestSuite(stop_machines, .init = start, .fini = finish);

/* Returns the digits of the nodes and the letters of the routers that the name stands for, or "?". */
static const char *find(const char *name)
{
    static struct admin_stop_machines machines;
    static char found[16];
    static struct admin_router_report on_a = {.host = "a"}, on_b = {.host = "b"},
                                      nameless = {.host = ""};
    struct admin_router list[] = {
        /* P: all machines might have this host name, so its address counts. */
        {.address = "127.0.1.1:7379", .peer = "127.0.0.1", .zone = "", .report = &on_b},
        /* Q: it is behind a load balancer, and reaches the nodes over another network. */
        {.address = "127.0.2.1:7379", .peer = "127.0.2.2", .zone = "", .report = &on_a},
        /* R: it tells no host name. */
        {.address = "127.0.1.2", .peer = "127.0.1.2", .zone = "", .report = &nameless},
        /* S: its machine has no node. */
        {.address = "127.0.1.9", .peer = "127.0.1.9", .zone = "west", .report = &nameless},
    };
    const struct admin_routers routers = {.list = list, .count = sizeof(list) / sizeof(list[0])};
    struct admin_stop_subject subject = {.node_count = 0};
    size_t size = 0;
    memset(&machines, 0, sizeof(machines));
    if (admin_stop_machines_find(&machines, &map, &routers, (char *const *)&name, 1, &subject) != 0)
        return "?";
    for (size_t i = 0; i < subject.node_count; i++)
        found[size++] = (char)('0' + subject.nodes[i]);
    for (size_t i = 0; i < routers.count && subject.has_router != NULL; i++) {
        if (subject.has_router(subject.context, &list[i]))
            found[size++] = (char)('P' + i);
    }
    found[size] = '\0';
    return found;
}

/* A host or zone stands for its routers too, and a number or address only for a node. */
Test(stop_machines, names_stand_for_nodes_and_routers)
{
    cr_assert_str_eq(find("a"), "12PQ");
    cr_assert_str_eq(find("127.0.1.1"), "12PQ");
    cr_assert_str_eq(find("host:b"), "3R");
    cr_assert_str_eq(find("west"), "3RS");
    cr_assert_str_eq(find("127.0.1.9"), "S");
    cr_assert_str_eq(find("2,127.0.1.2:7403"), "23");
    cr_assert_str_eq(find("127.0.1.8"), "?");
    cr_assert_str_eq(find("1,"), "?");
}
