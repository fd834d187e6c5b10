#include "admin/client/pacing.h"

#include <criterion/criterion.h>

#include "lib/monitor/pacing.h"
#include "lib/wire/routers.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/sent.h"
#include "tests/unit/admin/three_nodes.h"

static struct admin_pacing pacing = {0};

/* Node 1 leads shard 1, and paces. Shard 2 has no leader. */
static void start(void)
{
    static struct cluster_map map;
    set_up();
    simple_map_init(&map, 3 /* nodes */, 2 /* shards */, 6 /* vnode_bits */);
    status.map = sent_map(&map);
    cluster_map_fini(&map);
    lead(0 /* node */, 1 /* group */, 2 /* round */);
    reports[0].pacing = &pacing;
    pacing.for_ms = 12000;
}

TestSuite(admin_pacing, .init = start);

static size_t count_of(json_t *list)
{
    size_t count = json_array_size(list);
    json_decref(list);
    return count;
}

static void expect_json(const char *part)
{
    json_t *list = admin_pacing_json(&status);
    char *text = json_dumps(list, JSON_COMPACT);
    cr_assert_not_null(strstr(text, part), "%s", text);
    free(text);
    json_decref(list);
}

Test(admin_pacing, a_slow_follower_is_named_for_the_shards_that_the_node_leads)
{
    pacing.pace.limit = MONITOR_LIMIT_FOLLOWER;
    pacing.pace.follower = 3;
    pacing.pace.group = 1;
    pacing.pace.bytes_per_s = 2 << 20;
    expect_json("{\"node\":1,\"router\":null,\"limit\":\"follower\",\"follower\":3,\"group\":1,"
                "\"for_ms\":12000,\"bytes_per_s\":2097152,");
    expect_json("because node 3, a follower of shard 1, cannot keep up (2.0 MiB/s, for 12");
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 1)), 1);
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 2)), 0);
}

Test(admin_pacing, a_disk_concerns_all_shards_of_its_node_and_a_rebuild_only_one)
{
    pacing.pace.limit = MONITOR_LIMIT_DISK;
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 2)), 1);
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 9)), 0);
    pacing.pace.limit = MONITOR_LIMIT_REBUILD;
    pacing.pace.group = 1;
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 1)), 1);
    cr_assert_eq(count_of(admin_pacing_json_of_group(&status, 2)), 0);
}

Test(admin_pacing, a_limit_of_a_later_version_is_unknown)
{
    pacing.pace.limit = UINT32_MAX;
    expect_json("\"limit\":\"unknown\"");
}

Test(admin_pacing, a_router_counts_only_while_it_serves)
{
    struct admin_router_report report = BLANK_ROUTER;
    struct admin_router router = {.peer = "", .key = "", .report = &report};
    struct admin_router_table table = BLANK_TABLE;
    report.listen = "10.0.0.1:7379";
    report.paced_ms = 7000;
    router.instance = 1;
    table.routers = &router;
    table.count = 1;
    reports[0].routers = &table;
    reports[0].pacing = NULL;
    expect_json("{\"node\":null,\"router\":\"10.0.0.1:7379\",\"limit\":\"router_loop\"");
    router.state = WIRE_ROUTER_UNREACHABLE;
    router.silent_ms = WIRE_ROUTER_SILENT_MS;
    cr_assert_eq(count_of(admin_pacing_json(&status)), 0);
}
