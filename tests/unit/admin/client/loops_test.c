#include "admin/client/loops.h"

#include <criterion/criterion.h>

#include "lib/base/version.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/sent.h"
#include "tests/unit/admin/three_nodes.h"

static struct admin_pacing pacing = {0};

/* Node 1 is from torc-setup, leads shard 1, and is saturated. */
static void start(uint32_t nodes, uint32_t shards)
{
    static struct cluster_map map;
    set_up();
    simple_map_init(&map, nodes, shards, 8 /* vnode_bits */);
    snprintf(map.nodes[0].host, sizeof(map.nodes[0].host), "a");
    map.feature_level = TORC_LEVEL_MAX;
    status.map = sent_map(&map);
    cluster_map_fini(&map);
    lead(0 /* node */, 1 /* group */, 2 /* round */);
    reports[0].pacing = &pacing;
    reports[0].host = "a";
    reports[0].port_count = 1;
    pacing.idle_cpus = 28;
}

static void expect(const char *remedy, const char *part)
{
    cr_assert_not_null(strstr(remedy, part), "%s", remedy);
}

static void expect_of_node(const char *part)
{
    expect(admin_loop_node_remedy(&status, &status.nodes[0]).text, part);
}

Test(admin_loops, a_node_gets_company_as_far_as_cpus_are_idle)
{
    start(3 /* nodes */, 3 /* shards */);
    expect_of_node("`torc-setup --nodes 4 <INVITE`");
    pacing.idle_cpus = 1;
    expect_of_node("`torc-setup --nodes 2 <INVITE`");
    reports[0].port_count = 2;
    expect_of_node("have not joined, so run `torc-admin grow tcp://127.0.0.1:7380`");
    reports[0].port_count = 0;
    expect_of_node("start another node");
    pacing.at_cpu_quota = true;
    expect_of_node("raise the CPU quota");
}

Test(admin_loops, the_present_nodes_get_work_first)
{
    start(3 /* nodes */, 1 /* shards */);
    expect_of_node("`torc-admin shard add --count 2`");
    lead(0 /* node */, 0 /* group */, 2 /* round */);
    replicas[0][0].group = 2;
    expect_of_node("`torc-admin leader balance`");
    reports[1].pacing = reports[2].pacing = &pacing;
    expect_of_node("shard add");
}

Test(admin_loops, the_advice_stays_within_256_nodes)
{
    static struct cluster_map_node nodes[CLUSTER_MAP_NODES_MAX];
    start(3 /* nodes */, 256 /* shards */);
    for (size_t i = 0; i < CLUSTER_MAP_NODES_MAX; i++)
        nodes[i] = status.map->nodes[i > 0];
    struct cluster_map large = *status.map;
    large.nodes = nodes;
    large.node_count = CLUSTER_MAP_NODES_MAX - 1;
    struct cluster_map *small = status.map;
    status.map = &large;
    expect_of_node("--nodes 2 ");
    large.node_count++;
    expect_of_node("rebalance --by load");
    status.map = small;
}

Test(admin_loops, a_router_gets_company_unless_its_port_has_an_idle_one)
{
    struct admin_router_report busy = BLANK_ROUTER, other = busy, far = busy;
    struct admin_router list[] = {{.address = "a:7379", .report = &busy},
                                  {.address = "a:7379", .report = &other},
                                  {.address = "b:7379", .report = &far}};
    const struct admin_routers routers = {.list = list, .count = 3};
    busy.idle_cpus = 12;
    busy.paced_ms = 9000;
    busy.commands_per_s = 1000;
    busy.shares_port = true;
    expect(admin_loop_router_remedy(&routers, list).text, "has little to do");
    other.commands_per_s = 700;
    expect(admin_loop_router_remedy(&routers, list).text, "`torc-setup --routers 5 <INVITE`");
    busy.shares_port = false;
    expect(admin_loop_router_remedy(&routers, list).text, "start another `torc-router`");
    busy.at_cpu_quota = true;
    expect(admin_loop_router_remedy(&routers, list).text, "raise the CPU quota");
}
