/* Groups 0 to 2 are on nodes 1 to 3, and node 1 leads them. Nodes 4 and 5 have no replicas. */
#include "admin/inspect/rehearse/forecast.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 5, GROUPS = 3, WAIT_MS = 60000, MIB = 1 << 20, SHARD_BYTES = 80 * MIB };

static struct admin_view view;
static struct admin_forecast forecast;
static struct admin_node_report reports[NODES];
static struct admin_replica_report replicas[NODES][GROUPS];

static void add_replica(uint32_t at, uint32_t group)
{
    struct admin_replica_report *replica = &replicas[at][group];
    *replica = admin_unreported;
    if (reports[at].replica_count++ == 0) /* The groups of a node follow each other. */
        reports[at].replicas = replica;
    replica->group = group;
    replica->replica = view.map.groups[group].replicas[at].id;
    replica->role = at == 0 ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
    replica->serving = at == 0;
    replica->knows_keys = replica->knows_bytes = true;
    replica->bytes = SHARD_BYTES;
    view.map.groups[group].replicas[at].used = true;
    view.map.groups[group].replica_count = at + 1;
}

static void start(void)
{
    simple_map_init(&view.map, NODES, GROUPS - 1, 4 /* vnode_bits */);
    view.status.count = NODES;
    for (uint32_t at = 0; at < NODES; at++) {
        blank_node(&reports[at]);
        reports[at].node = at + 1;

        reports[at].replace_after_ms = WAIT_MS;
        reports[at].processors = 1;
        reports[at].disk_needed_bytes = MIB;
        reports[at].disk_free_bytes = UINT64_C(1000) * MIB;
        view.reports[at] = view.status.nodes[at].report = &reports[at];
        for (uint32_t group = 0; group < GROUPS && at < 3; group++)
            add_replica(at, group);
    }
}

static void finish(void)
{
    cluster_map_fini(&view.map);
}

TestSuite(forecast, .init = start, .fini = finish);

static void lose(uint32_t node)
{
    bool lost[CLUSTER_MAP_NODES_MAX] = {false};
    lost[node - 1] = true;
    admin_forecast_make(&view, lost, &forecast);
}

static void take_down(uint32_t node)
{
    view.reports[node - 1] = view.status.nodes[node - 1].report = NULL;
    view.liveness[node - 1] = CLUSTER_SILENT;
}

static void expect_all_wait(enum admin_wait wait)
{
    cr_assert(forecast.rebuild_count == 0 && forecast.wait_count == GROUPS);
    for (size_t i = 0; i < GROUPS; i++)
        cr_assert_eq(forecast.replicas[i].wait, wait);
}

/* Two leaders send one shard each, at 8 MiB a second. Then the slower of them decides. */
Test(forecast, copies_take_the_time_of_the_slowest_sender)
{
    lose(3);
    cr_assert(forecast.stop_count == 0 && forecast.wait_count == 0 && forecast.rebuild_count == 3);
    cr_assert(forecast.nodes[3].bytes == SHARD_BYTES && forecast.nodes[4].bytes == SHARD_BYTES);
    cr_assert(forecast.begins_ms == WAIT_MS && forecast.ends_ms == WAIT_MS + 10000);
    cr_assert_eq(view.map.groups[1].replica_count, 3, "the view stays as it is");

    reports[1].rebuild_rate_max = MIB;
    lose(3);
    cr_assert_eq(forecast.ends_ms, WAIT_MS + 80000);
}

/* With a preferred zone one node leads both shards, and they share its rate. */
Test(forecast, copies_of_one_sender_add_up)
{
    view.map.preferred_zone[0] = view.map.nodes[0].zone[0] = 'a';
    lose(3);
    cr_assert_eq(forecast.ends_ms, WAIT_MS + 20000);
}

/* Node 4 has room for exactly one shard, and node 5 for none. */
Test(forecast, a_replica_without_room_waits)
{
    reports[3].disk_free_bytes = UINT64_C(2) * (SHARD_BYTES + MIB);
    reports[4].disk_free_bytes = reports[3].disk_free_bytes - 1;
    lose(3);
    cr_assert(forecast.full_count == 1 && forecast.nodes[4].missing == 1);
    cr_assert_eq(forecast.replicas[forecast.replica_count - 1].wait, ADMIN_WAIT_ROOM);
    reports[3].disk_free_bytes *= 2;
    lose(3);
    cr_assert(forecast.wait_count + forecast.full_count == 0 && forecast.nodes[4].bytes == 0);
}

/* Its silence counts towards replace_after, and it neither votes nor gets replicas. */
Test(forecast, a_node_that_is_down_stays_down)
{
    struct admin_silence silent = {.node = 3, .silent_ms = 45000, .unheard_ms = 1 + 45000};
    reports[0].silent_peers = &silent;
    reports[0].silent_count = 1;
    take_down(3);
    lose(4);
    cr_assert(forecast.begins_ms == 15000 && forecast.nodes[4].rebuilds == GROUPS);
    lose(2);
    cr_assert(forecast.stop_count == GROUPS && forecast.wait_count == 2 * GROUPS);
    cr_assert_eq(forecast.replicas[0].wait, ADMIN_WAIT_MAJORITY);
}

/* Without the placement group, the shards that still serve get no successors either. */
Test(forecast, a_damaged_replica_does_not_vote)
{
    replicas[1][1].lost = true;
    lose(3);
    cr_assert(forecast.stop_count == 1 && forecast.stops[1] && forecast.rebuild_count == 2);
    replicas[1][0].lost = true;
    lose(3);
    cr_assert(forecast.stop_count == 2 && forecast.rebuild_count == 0);
    cr_assert_eq(forecast.replicas[2].wait, ADMIN_WAIT_PLACEMENT);
}

Test(forecast, waiting_replicas_have_a_reason)
{
    view.liveness[3] = view.liveness[4] = CLUSTER_FULL;
    lose(3);
    expect_all_wait(ADMIN_WAIT_NODE);
    view.liveness[4] = CLUSTER_ALIVE;
    view.map.nodes[0].host[0] = view.map.nodes[4].host[0] = 'a';
    lose(3);
    expect_all_wait(ADMIN_WAIT_SPREAD);
    reports[2].replace_after_ms = 0; /* Node 3 may be the next leader. */
    lose(1);
    expect_all_wait(ADMIN_WAIT_OPERATOR);
}

/* The replica on node 3 has its successor already, and gets no second one. */
Test(forecast, a_copy_under_way_counts_once)
{
    struct cluster_map_group *group = &view.map.groups[1];
    group->replicas[2].fate = CLUSTER_LEAVES;
    group->replicas[group->replica_count++] = (struct cluster_map_replica){.id = 99, .node = 5};
    lose(3);
    const struct admin_forecast_replica *first = &forecast.replicas[0];
    cr_assert(forecast.rebuild_count == GROUPS && forecast.begins_ms == 0);
    cr_assert(first->group == 1 && first->from == 0 && first->to == 5);
}

/* The map still has the voters 1, 2 and 3, while the log swaps node 3 for node 4. */
Test(forecast, a_swap_needs_both_majorities)
{
    struct consensus_member *members = replicas[0][1].members.list;
    for (uint32_t i = 0; i < 4; i++) {
        members[i].replica = members[i].node = i + 1;
        members[i].voter = true;
    }
    replicas[0][1].members.swap = (struct consensus_swap){.joining = 4, .leaving = 3};
    replicas[0][1].members.count = 4;
    take_down(4);
    lose(3);
    cr_assert_eq(forecast.stop_count, 0);
    lose(2);
    cr_assert(forecast.stop_count == 1 && forecast.stops[1]);
}
