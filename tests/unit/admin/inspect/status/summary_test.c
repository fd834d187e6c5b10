/* Node N is in zone (N - 1) % 3. Each shard has one replica in each zone, and the first that runs leads. */
#include "admin/inspect/status/summary.h"

#include <criterion/criterion.h>
#include <stdlib.h>
#include <string.h>

#include "admin/cli/report.h"
#include "admin/client/map.h"
#include "lib/base/version.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/sent.h"
#include "lib/monitor/pacing.h"
#include "lib/wire/routers.h"

enum { NODES_MAX = 256, SHARDS_MAX = 1024, PER_NODE_MAX = 16, ROUTERS_MAX = 100, ZONES = 3 };

static struct cluster_map map;
static struct cluster_map *small, large;
static struct admin_status status;
static struct admin_node_report reports[NODES_MAX];
static struct admin_replica_report replicas[NODES_MAX][PER_NODE_MAX];
static struct admin_router_table table = BLANK_TABLE;
static struct admin_router routers[ROUTERS_MAX];
static char shown[16384];

static void map_make(uint32_t nodes, uint32_t shards)
{
    simple_map_init(&map, ZONES, shards, 12 /* vnode_bits */);
    map.version = 2;
    map.feature_level = TORC_LEVEL_MAX;
    small = sent_map(&map);
    cluster_map_fini(&map);
    /* A simple map has a replica of each shard on each node, so the nodes are added afterwards. */
    static struct cluster_map_node list[NODES_MAX];
    for (uint32_t i = 0; i < nodes; i++) {
        list[i] = (struct cluster_map_node){
            .id = i + 1, .storage = {{1, (uint8_t)i}}, .zone = {"abc"[i % ZONES]}};
        (void)snprintf(list[i].address, sizeof(list[i].address), "tcp://db%u.example.test:7380",
                       i + 1);
    }
    for (uint32_t g = 0; g <= shards; g++) {
        for (uint32_t i = 0; i < ZONES; i++)
            small->groups[g].replicas[i].node =
                ZONES * (g % ((nodes + ZONES - 1 - i) / ZONES)) + i + 1;
    }
    large = *small;
    large.nodes = list;
    large.node_count = nodes;
    status.map = &large;
}

static void map_free(void)
{
    admin_map_free(small);
}

TestSuite(summary, .fini = map_free);

static void routers_make(uint32_t count)
{
    static struct admin_router_report sent[ROUTERS_MAX];
    static char listen[ROUTERS_MAX][32];
    for (uint32_t i = 0; i < count; i++) {
        struct admin_router_report report = BLANK_ROUTER;
        (void)snprintf(listen[i], sizeof(listen[i]), "10.0.0.%u:7379", i + 1);
        report.listen = listen[i];
        report.version = "0.17.0";
        report.clients = 20;
        report.commands_per_s = 1000;
        sent[i] = report;
        routers[i] = (struct admin_router){i + 1, .peer = "", .key = "", .report = &sent[i]};
    }
    table.routers = routers;
    table.count = count;
    table.is_complete = table.expects_routers = true;
}

/* The first `zones_down` zones do not answer. */
static void cluster_make(uint32_t nodes, uint32_t shards, uint32_t router_count,
                         uint32_t zones_down)
{
    map_make(nodes, shards);
    routers_make(router_count);
    status.count = nodes;
    status.cluster.bytes[0] = 7;
    for (uint32_t i = 0; i < nodes; i++) {
        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].initialised = true;
        reports[i].version = "0.17.0";
        reports[i].uptime_ms = 7200000;
        reports[i].replicas = replicas[i];
        reports[i].routers = i < ZONES ? &table : NULL;
        status.nodes[i] =
            (struct admin_status_node){.address = status.map->nodes[i].address,
                                       .id = i + 1,
                                       .reason = "does not answer",
                                       .report = i % ZONES < zones_down ? NULL : &reports[i]};
    }
    for (uint32_t g = 0; g <= shards; g++) {
        for (uint32_t i = 0; i < ZONES; i++) {
            uint32_t at = status.map->groups[g].replicas[i].node - 1;
            struct admin_replica_report *replica = &replicas[at][reports[at].replica_count++];
            *replica = admin_unreported;
            replica->group = g;
            replica->serving = i == zones_down && zones_down < 2;
            replica->role = replica->serving ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
            replica->knows_keys = g > 0;
            replica->keys = 1000;
        }
    }
}

/* Returns the number of lines, none of which may be too wide. */
static size_t show(bool wraps)
{
    size_t lines = 0;
    FILE *out = fmemopen(shown, sizeof(shown), "w");
    admin_summary_print(&status, (struct admin_screen){
                                     .out = out, .columns = ADMIN_SCREEN_COLUMNS, .wraps = wraps});
    cr_assert_eq(fclose(out), 0);
    for (const char *line = shown; *line != '\0'; line = strchr(line, '\n') + 1, lines++)
        cr_assert(!wraps || strcspn(line, "\n") <= ADMIN_SCREEN_COLUMNS, "%s", line);
    return lines;
}

#define SAYS(words) cr_assert_not_null(strstr(shown, words), "%s in:\n%s", words, shown)

Test(summary, twelve_nodes_are_listed_one_by_one)
{
    static const char first[] = "cluster 07000000000000000000000000000000\n\n";
    cluster_make(12, 48, 3, 0 /* zones_down */);
    cr_assert_leq(show(true), 26);
    cr_assert_eq(strncmp(shown, first, strlen(first)), 0);
    SAYS("\nc     db12.example.test    12  7380   up 2 h 0 min");
    SAYS("\n10.0.0.3:7379 ");
    SAYS("routers:  3 of 3 serving; 60 clients, 3,000 commands/s\n");
    SAYS("shards:   48 of 48 serving; 48,000 keys\n");
    cr_assert_str_eq(strstr(shown, "\nthe cluster is"), "\nthe cluster is healthy\n");
}

Test(summary, a_zone_that_is_down_is_one_problem)
{
    cluster_make(NODES_MAX, SHARDS_MAX, ROUTERS_MAX, 1 /* zones_down */);
    routers[77].state = WIRE_ROUTER_UNREACHABLE;
    cr_assert_leq(show(true), ADMIN_SCREEN_ROWS);
    show(false);
    SAYS(" 0 of 86 ");
    SAYS("cert expires\n10.0.0.78:7379 ");
    SAYS("\nthe cluster is degraded\n  All 86 machines of zone a are unreachable.\n    86 nodes "
         "(1, 4, 7, 10, 13, 16, ...), such as: "
         "node 1 at tcp://db1.example.test:7380 does not answer");
    SAYS("--with MACHINE` [node_silent]\n");
    SAYS("\nreplicas: shards 0, 1, 2, 3, 4, 5, 6, 7 and 1,017 more could not lose another "
         "replica\n");
}

/* A command is never broken, although the option makes it long. */
Test(summary, many_kinds_of_problems_fit_with_the_worst_first)
{
    admin_cluster_option_add("--profile", "profiles/of/the/company/production");
    cluster_make(NODES_MAX, SHARDS_MAX, ROUTERS_MAX, 2 /* zones_down */);
    for (uint32_t i = 0; i < NODES_MAX; i++) {
        reports[i].slow = reports[i].refuses_requesters = true;
        reports[i].disk_needed_bytes = 1 << 30;
        reports[i].disk_full = i % 2 == 0;
        reports[i].clock_ahead_ms = 9000;
        reports[i].no_time = "the clocks disagree";
        replicas[i][1].count_differs = true;
    }
    cr_assert_leq(show(true), ADMIN_SCREEN_ROWS);
    SAYS("the cluster is unavailable\n  171 machines are unreachable, so 1,025 shards have no "
         "leader.\n");
    SAYS("`torc-admin recover --lost NODES --profile profiles/of/the/company/production`");
    SAYS("`torc-admin status --verbose --profile profiles/of/the/company/production` shows "
         "more\n");
    cr_assert_lt(strstr(shown, "[node_silent]"), strstr(shown, "[disk_full]"));
    SAYS("[node_slow]\n");
}

Test(summary, like_notes_share_a_line)
{
    cluster_make(NODES_MAX, 1, 1, 0 /* zones_down */);
    cr_assert_leq(show(true), ADMIN_SCREEN_ROWS);
    show(false);
    SAYS("(and 249 more like it)\n");
}

Test(summary, each_limit_of_a_paced_cluster_has_one_line_and_the_cluster_is_healthy)
{
    struct admin_pacing disk = {0}, loop = {0};
    disk.pace.limit = MONITOR_LIMIT_DISK;
    loop.pace.limit = MONITOR_LIMIT_LOOP;
    cluster_make(12, 48, 3, 0 /* zones_down */);
    for (size_t i = 0; i < 12; i++)
        reports[i].pacing = i == 4 ? &loop : &disk;
    (void)show(false);
    SAYS("the cluster is healthy\n  note: node 1 is pacing writes, because its disk");
    SAYS("(and 10 more like it)\n  note: node 5 is pacing clients, because its loop");
}

Test(summary, a_loop_beside_idle_cpus_is_shown_before_other_loops_and_the_cluster_is_healthy)
{
    struct admin_pacing starved = {0}, alone = {0};
    starved.pace.limit = alone.pace.limit = MONITOR_LIMIT_LOOP;
    alone.idle_cpus = 28;
    cluster_make(12, 48, 3, 0 /* zones_down */);
    for (size_t i = 0; i < 12; i++)
        reports[i].pacing = i == 4 ? &alone : &starved;
    (void)show(false);
    SAYS("the cluster is healthy\n  note: node 5 is pacing clients, because its loop is saturated "
         "beside 28 idle CPUs");
}
