#include "admin/inspect/status/health.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/cli/text.h"
#include "lib/base/version.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "ring/cluster/order_codec.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 3 };

static struct admin_status status;
static struct admin_health health;
static struct admin_node_report reports[NODES];
static struct admin_replica_report reported[NODES];
static struct cluster_map map;
static struct cluster_map_group
    groups[2]; /* The map has only the first, unless a test adds the second. */
static struct cluster_map_replica *const replicas = groups[0].replicas;
static uint32_t owners[4], targets[4];

/* Three nodes with one group, which node 1 leads. */
static void set_up(void)
{
    static char no_text[] = "";
    memset(&status, 0, sizeof(status));
    map = (struct cluster_map){0};
    groups[0] = (struct cluster_map_group){0};
    map.feature_level = TORC_LEVEL_MAX;
    map.group_count = 1;
    map.groups = groups;
    map.vnode_bits = 2;
    map.owners = owners;
    map.targets = targets;
    groups[0].replica_count = NODES;

    status.map = &map;
    status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {

        replicas[i].id = 10 + i;
        replicas[i].node = i + 1;

        reported[i] = admin_unreported;
        reported[i].role = i == 0 ? 3 : 1;
        reported[i].serving = i == 0;
        reported[i].trouble = no_text;

        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].initialised = 1;
        reports[i].replica_count = 1;
        reports[i].replicas = &reported[i];
        status.nodes[i] =
            (struct admin_status_node){.address = "tcp://127.0.0.1:7380", .report = &reports[i]};
    }
}

static void silence(uint32_t node)
{
    status.nodes[node - 1].report = NULL;
    status.nodes[node - 1].reason = "does not answer";
    status.nodes[node - 1].failure = ADMIN_FAILURE_SILENT;
    status.nodes[node - 1].id = node;
}

#define NONE ADMIN_NO_GROUP

/* Judges the status, and expects exactly one problem with this code. */
static void expect_code(const char *code, uint32_t node, uint32_t in_group,
                        enum admin_health_state state)
{
    size_t found = 0;
    admin_health_judge(&status, &health);
    for (const struct admin_problem *problem = health.problems;
         problem < health.problems + health.count; problem++) {
        if (strcmp(admin_code_row(problem->code)->code, code) != 0)
            continue;
        cr_assert(problem->node == node && problem->group == in_group && problem->state == state,
                  "%s: node %u, group %u, state %d", code, problem->node, problem->group,
                  problem->state);
        found++;
    }
    cr_assert_eq(found, 1, "%zu problems have the code %s", found, code);
}

/* Gives the map this many nodes. Only the first three have replicas, and all answer. */
static struct cluster_map_node *map_nodes(size_t count)
{
    static struct cluster_map_node nodes[NODES + 1];
    static struct admin_node_report fourth = BLANK_NODE;
    static char address[] = "tcp://127.0.0.1:7384";
    for (uint32_t i = 0; i < count; i++) {
        nodes[i] = (struct cluster_map_node){0};
        nodes[i].id = i + 1;
        ADMIN_STORE(nodes[i].address, "%s", address);
    }
    map.nodes = nodes;
    status.count = map.node_count = (uint32_t)count;
    fourth.node = NODES + 1;
    fourth.initialised = 1;
    status.nodes[NODES] = (struct admin_status_node){.address = address, .report = &fourth};
    return nodes;
}

/* A healthy cluster has no problems. */
Test(health, whole_cluster_is_healthy, .init = set_up)
{
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    cr_assert_eq(health.count, 0);
}

/* If one node does not answer, the cluster still serves, and the problem names the node. */
Test(health, silent_node_degrades, .init = set_up)
{
    silence(3);
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(
        strstr(health.problems[0].text, "node 3 at tcp://127.0.0.1:7380 does not answer"), "%s",
        health.problems[0].text);
    expect_code("node_silent", 3, NONE, ADMIN_DEGRADED);
    status.nodes[2].id = 0;
    status.map = NULL;
    expect_code("node_silent", ADMIN_NO_NODE, NONE, ADMIN_DEGRADED);
}

/* The seeds of a profile keep the address of a machine that was removed. */
Test(health, an_address_that_the_map_lacks_is_only_noted, .init = set_up)
{
    status.nodes[status.count++] = (struct admin_status_node){
        .address = "tcp://gone:7380", .reason = "does not answer", .failure = ADMIN_FAILURE_SILENT};
    admin_health_judge(&status, &health);
    cr_assert(health.state == ADMIN_HEALTHY && health.note_count == 1);
    cr_assert_not_null(strstr(health.notes[0].text, "tcp://gone:7380 is no node of the cluster"));
    /* The machine may even run again, with the keys from before a rotation. */
    status.nodes[NODES].reason = net_refusal_text(NET_REFUSAL_CLOSED);
    status.nodes[NODES].failure = ADMIN_FAILURE_CLOSED;
    admin_health_judge(&status, &health);
    cr_assert(health.state == ADMIN_HEALTHY && health.note_count == 1);
}

static void expect_advice(const char *part)
{
    admin_health_judge(&status, &health);
    const struct admin_problem *last = &health.problems[health.count - 1];
    cr_assert(last->advice_at > 0 && strstr(last->text + last->advice_at, part) != NULL, "%s",
              last->text);
}

/* A wiped node refuses the admin key of a profile, since it has no access record. */
Test(health, a_wiped_node_is_recognised_without_the_cluster_key, .init = set_up)
{
    map_nodes(NODES);
    silence(3);
    status.nodes[2].reason = net_refusal_text(NET_REFUSAL_STRANGER);
    status.nodes[2].failure = ADMIN_FAILURE_STRANGER;
    expect_advice("`torc-admin replace 3 --with tcp://127.0.0.1:7380`");
    silence(1);
    expect_advice("`torc-admin recover --lost 1,3`");
    cr_assert_null(strstr(health.problems[health.count - 1].text, "torc-admin replace"));
}

Test(health, advice_names_the_tool_of_a_profile, .init = set_up)
{
    silence(3);
    status.nodes[2].address = "tcp://db3:7380";
    expect_advice("start it again");
    admin_key_options.profile = "prod";
    expect_advice("run `ssh db3 sudo torc-setup start`;");
}

/* After `shard add` the map has the shard before its nodes report it. No key is in it. */
Test(health, a_new_shard_without_a_leader_is_no_outage, .init = set_up)
{
    static char building[] = "it is being built";
    groups[1] = groups[0];
    groups[1].id = 1;
    map.group_count = 2;
    targets[0] = 7;
    reported[1].group = 1;
    reported[1].trouble = building;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    targets[0] = 1;
    expect_code("group_leaderless", ADMIN_NO_NODE, 1, ADMIN_UNAVAILABLE);
    targets[0] = 7;
    silence(2);
    silence(3);
    expect_code("group_leaderless", ADMIN_NO_NODE, 1, ADMIN_UNAVAILABLE);
}

/* A `grow` plans moves to its new shard at once. No key depends on the shard before it has had a leader. */
Test(health, the_new_shard_of_a_grow_is_no_outage, .init = set_up)
{

    static struct admin_replica_report two[NODES][2];
    groups[1] = groups[0];
    groups[1].id = 1;
    map.group_count = 2;
    targets[0] = 1;
    map.order.state = CLUSTER_ORDER_RUNNING;
    for (uint32_t i = 0; i < NODES; i++) {
        two[i][0] = reported[i];
        two[i][1] = reported[1];
        two[i][1].group = 1;
        reports[i].replica_count = 2;
        reports[i].replicas = two[i];
    }
    two[2][1].trouble = (char *)(uintptr_t) "it is being built";
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    two[0][1].role = reported[0].role;
    two[0][1].serving = true;
    two[0][1].decided = two[1][1].decided = 2;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    owners[0] = 1;
    expect_code("group_degraded", 3, 1, ADMIN_DEGRADED);
    owners[0] = 0;
    two[0][1].serving = false;
    expect_code("group_leaderless", ADMIN_NO_NODE, 1, ADMIN_UNAVAILABLE);
}

/* A group without a majority comes first, with the numbers of missing and needed replicas. */
Test(health, group_without_majority_is_unavailable, .init = set_up)
{
    silence(1);
    silence(3);
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.count, 3);
    cr_assert_str_eq(health.problems[0].text,
                     "shard 0 has no leader that serves: 2 of its 3 replicas are missing, and it "
                     "needs 2");
    expect_code("group_leaderless", ADMIN_NO_NODE, 0, ADMIN_UNAVAILABLE);
}

Test(health, leader_that_only_the_tool_misses_needs_no_recovery, .init = set_up)
{
    silence(1);
    admin_health_judge(&status, &health);
    cr_assert_null(strstr(health.problems[0].text, "follows"));
    reported[2].leader = replicas[0].id;
    admin_health_judge(&status, &health);
    cr_assert_not_null(strstr(health.problems[0].text, "node 3 still follows node 1"));
    silence(2);
    admin_health_judge(&status, &health);
    cr_assert_null(strstr(health.problems[0].text, "follows"));
}

/* The problem of a replica that does not vote names its node and group. */
Test(health, replica_in_trouble_degrades, .init = set_up)
{
    static char trouble[] = "its log is damaged";
    reported[1].trouble = trouble;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_str_eq(health.problems[0].text, "node 2, shard 0: its log is damaged");
}

/* Between two steps of a rebuild no node has anything to report. Whoever took that moment for healthy
 * would stop the next node, and the shard with it. */
Test(health, a_shard_that_lacks_a_voter_degrades, .init = set_up)
{
    groups[0].order = 1;
    replicas[0].voter = replicas[1].voter = true;
    reports[2].replica_count = 0;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "shard 0 has 2 of its 3 voters"), "%s",
                       health.problems[0].text);
    expect_code("group_degraded", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);

    reports[2].replica_count = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED, "a learner is no voter");

    replicas[2].voter = true;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
}

/* While a replica moves, the one that leaves votes until its successor does. */
Test(health, a_replica_that_moves_takes_no_vote_away, .init = set_up)
{
    groups[0].order = 1;
    replicas[0].voter = replicas[1].voter = true;
    replicas[1].fate = CLUSTER_LEAVES;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
}

/* A disk is reported as nearly full before it is full, with the free and the needed space. */
Test(health, disks_are_judged, .init = set_up)
{
    reports[2].disk_needed_bytes = UINT64_C(2) << 30;
    reports[2].disk_free_bytes = UINT64_C(4) << 30;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    reports[2].disk_free_bytes = UINT64_C(3) << 30;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "nearly full: 3.0 GiB are free"), "%s",
                       health.problems[0].text);
    expect_code("disk_low", 3, NONE, ADMIN_DEGRADED);
    reports[2].disk_free_bytes = UINT64_C(1) << 30;
    reports[2].disk_full = 1;
    expect_code("disk_full", 3, NONE, ADMIN_DEGRADED);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "1.0 GiB are free and it needs 2.0 GiB"),
                       "%s", health.problems[0].text);
}

/* A leader that refuses writes makes its group unavailable, and is reported once. */
Test(health, leader_in_trouble_is_unavailable, .init = set_up)
{
    static char trouble[] = "it refuses writes";
    reported[0].trouble = trouble;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.count, 1);
    cr_assert_str_eq(health.problems[0].text, "node 1, shard 0: it refuses writes");
    expect_code("writes_refused", 1, 0, ADMIN_UNAVAILABLE);
}

/* Node 3 answers and has no map. Its storage id shows whether `init` missed it or its data was
 * lost, and the problem names only that cause. */
Test(health, mapless_nodes_are_told_apart, .init = set_up)
{
    static uint8_t storages[2][WIRE_ID_SIZE] = {{1}, {2}};
    static struct cluster_map_node node;
    node = (struct cluster_map_node){0};
    node.id = 3;
    memcpy(node.storage.bytes, storages[0], WIRE_ID_SIZE);
    map.node_count = 1;
    map.nodes = &node;
    reports[2].initialised = 0;
    memcpy(&reports[2].storage, storages[0], WIRE_ID_SIZE);
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "repeat the same `init`"));
    cr_assert_null(strstr(health.problems[0].text, "lost"), "%s", health.problems[0].text);
    memcpy(&reports[2].storage, storages[1], WIRE_ID_SIZE);
    expect_code("node_mapless", 3, NONE, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "formatted again after its data was lost"));
    cr_assert_null(strstr(health.problems[0].text, "repeat"), "%s", health.problems[0].text);
}

/* If no node answers, the address may be wrong, so no problem blames a group. */
Test(health, silence_says_nothing_of_groups, .init = set_up)
{
    for (uint32_t id = 1; id <= NODES; id++)
        silence(id);
    status.map = NULL;
    expect_code("cluster_unreachable", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_not_null(strstr(health.problems[0].text, "no node answers at the addresses"));
    for (size_t i = 0; i < health.count; i++)
        cr_assert_null(strstr(health.problems[i].text, "group"), "%s", health.problems[i].text);
}

/* Nodes that refuse the key do run. Before `init`, all refuse the admin key of a profile. */
Test(health, refusals_are_not_blamed_on_the_addresses, .init = set_up)
{
    for (uint32_t id = 1; id <= NODES; id++)
        silence(id);
    status.map = NULL;
    status.nodes[1].reason = net_refusal_text(NET_REFUSAL_CLOSED);
    status.nodes[1].failure = ADMIN_FAILURE_CLOSED;
    expect_code("cluster_unreachable", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    cr_assert_not_null(strstr(health.problems[0].text, "check that the profile"));
    status.nodes[1].reason = net_refusal_text(NET_REFUSAL_STRANGER);
    status.nodes[1].failure = ADMIN_FAILURE_STRANGER;
    expect_code("cluster_unreachable", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    cr_assert_not_null(strstr(health.problems[0].text, "`torc-admin init`"));
}

/* Each restart has a moment in which the node has heard no peer. Its clock is not at fault. */
Test(health, a_starting_node_gets_time_to_check_its_clock, .init = set_up)
{
    static char why[] = "it hears no other node";
    reports[1].no_time = why;
    expect_advice("only just started");
    reports[1].uptime_ms = 60000;
    expect_code("time_unknown", 2, NONE, ADMIN_DEGRADED);
    cr_assert_null(strstr(health.problems[0].text, "only just started"));
}

Test(health, an_unreachable_node_may_run, .init = set_up)
{
    map_nodes(NODES);
    silence(3);
    expect_advice("If it runs, check its address and the firewall");
}

/* Paused moves are not a fault, but a note reminds the operator of them. */
Test(health, paused_moves_are_noted, .init = set_up)
{
    targets[1] = targets[2] = 2;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.note_count, 0);
    map.moves.paused = true;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    cr_assert_eq(health.count, 0);
    cr_assert_str_eq(health.notes[0].text, "moves between shards are paused, and 2 vnodes wait; "
                                           "`torc-admin rebalance --resume` resumes them");
}

/* A copy that differs is a problem, and then no note advises to resume the moves. */
Test(health, a_copy_that_differs_is_named, .init = set_up)
{

    static struct admin_move_report move;

    move = (struct admin_move_report){.obstacle = ""};
    map.moves.paused = true;
    move.vnode = 17;
    move.from = 1;
    move.to = 4;
    reported[0].moves = &move;
    reported[0].move_count = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    move.differs = 1;
    expect_code("copy_differs", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(strstr(health.problems[0].text, "vnode 17 has moved from shard 1 to 4"));
    cr_assert_not_null(strstr(health.problems[0].text, "docs/run/repair.md"));
    cr_assert_eq(health.note_count, 0);
}

/* Problems for which there is no room are counted. */
Test(health, problems_are_bounded, .init = set_up)
{
    for (uint32_t i = 0; i < ADMIN_PROBLEMS_MAX + 5; i++)
        status.nodes[NODES + i] = (struct admin_status_node){
            .address = "tcp://127.0.0.1:1", .reason = "does not answer", .id = 10 + i};
    status.count = NODES + ADMIN_PROBLEMS_MAX + 5;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.count, ADMIN_PROBLEMS_MAX);
    cr_assert_eq(health.left_out, 5);
    cr_assert(health.kind_count == 1 && health.kinds[0].node_count == ADMIN_PROBLEMS_MAX + 5);
}

/* The reports have the fields that a node sends with each trouble. Version 0.23 sends all but the code, and a later
 * version may send a code that is unknown. */
Test(health, troubles_have_codes_in_all_versions, .init = set_up)
{

    static const struct {
        enum wire_trouble trouble;
        const char *code;
        bool lost, runs, is_full;
    } cases[] = {{WIRE_TROUBLE_ROWS_DAMAGED, "state_damaged", .lost = true, .runs = true},
                 {WIRE_TROUBLE_LOG_DAMAGED, "state_damaged", .lost = true, .runs = true},
                 {WIRE_TROUBLE_DATA_LOST, "replica_lost", .lost = true},
                 {WIRE_TROUBLE_NO_ROOM_FOR_STATE, "disk_full", .runs = true, .is_full = true},
                 {WIRE_TROUBLE_BEING_REBUILT, "group_degraded", .runs = true},
                 {WIRE_TROUBLE_BEING_BUILT, "group_degraded", .runs = false}};
    for (uint32_t version = 0; version < 3; version++) {
        const uint32_t unknown = version == 0 ? 0 : WIRE_TROUBLE_COUNT;
        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
            WIRE_TROUBLE_SET(&reported[1], trouble, cases[i].trouble);
            reported[1].trouble_code = version == 1 ? cases[i].trouble : unknown;
            reported[1].lost = cases[i].lost;
            reported[1].has_generation = cases[i].runs;
            reported[1].trouble_since_ms = cases[i].runs;
            reports[1].disk_full = cases[i].is_full;
            admin_health_judge(&status, &health);
            /* A full disk is also a problem of its node, which comes first. */
            const struct admin_problem *problem = &health.problems[cases[i].is_full];
            cr_assert(problem->node == 2 && problem->group == 0);
            cr_assert_str_eq(admin_code_row(problem->code)->code, cases[i].code);
        }
        for (uint64_t has_map = 0; has_map <= 1; has_map++) {
            WIRE_TROUBLE_SET(&reports[2], trouble,
                             has_map ? WIRE_TROUBLE_REMOVED : WIRE_TROUBLE_STATE_DAMAGED);
            reports[2].trouble_code = version == 1 ? reports[2].trouble_code : unknown;
            reports[2].map_version = has_map;
            expect_code(has_map ? "node_removed" : "state_damaged", 3, NONE, ADMIN_DEGRADED);
        }
    }
    WIRE_TROUBLE_SET(&reports[2], trouble, WIRE_TROUBLE_RETIRED);
    expect_code("node_inactive", 3, NONE, ADMIN_DEGRADED);
}

Test(health, measures_of_a_node_have_codes, .init = set_up)
{
    static struct admin_rebuild rebuild = {0};
    static struct admin_silence peer = {0};
    static char why[] = "it hears no other clock";
    reports[1].slow = 1;
    expect_code("node_slow", 2, NONE, ADMIN_DEGRADED);
    reports[1].clock_ahead_ms = -2001;
    expect_code("clock_wrong", 2, NONE, ADMIN_DEGRADED);
    reports[1].no_time = why;
    expect_code("time_unknown", 2, NONE, ADMIN_DEGRADED);
    reports[1].refuses_requesters = 1;
    expect_code("requesters_refused", 2, NONE, ADMIN_DEGRADED);

    reports[1].state_calls_unseen = 1;
    expect_code("state_calls_unseen", 2, NONE, ADMIN_DEGRADED);
    reported[1].count_differs = 1;
    expect_code("replica_differs", 2, 0, ADMIN_DEGRADED);
    reported[1].rebuild = &rebuild;
    expect_code("node_copying", 2, NONE, ADMIN_DEGRADED);
    peer.node = 3;
    reports[1].silent_peers = &peer;
    reports[1].silent_count = 1;
    reports[2].uptime_ms = 60000;
    expect_code("link_down", 3, NONE, ADMIN_DEGRADED);
}

Test(health, a_slow_node_names_its_cause, .init = set_up)
{
    static char cause[] = "read";
    reports[1].slow = 1;
    reports[1].slow_cause = cause;
    reports[1].slow_wait_ms = 900;
    expect_code("node_slow", 2, NONE, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0].text, "a read takes 900 ms; check the disk"));
}

Test(health, a_link_with_a_proxy_is_reported_once, .init = set_up)
{
    static struct admin_silence peer = {.node = 3};
    reports[1].proxied_nodes = &peer.node;
    reports[1].proxied_count = 1;
    reports[2].uptime_ms = 60000;
    expect_code("link_down", 3, NONE, ADMIN_DEGRADED);
    reports[1].silent_peers = &peer;
    reports[1].silent_count = 1;
    expect_code("link_down", 3, NONE, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
}

Test(health, measures_of_a_leader_have_codes, .init = set_up)
{
    reported[0].lock_age_ms = 10000;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    reported[0].lock_age_ms++;
    expect_code("transaction_old", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);
    reported[0].clock_ahead_ms = 5000;
    expect_code("group_clock_wrong", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);
}

/* A leader may send its members without their lags. */
Test(health, a_voter_that_is_behind_is_a_problem, .init = set_up)
{
    struct consensus_member *logged = reported[0].members.list;
    reported[0].catch_up_ms[1] = 4999;
    reported[0].catch_up_ms[2] = 29000;
    for (uint32_t i = 0; i < NODES; i++) {
        reported[i].replica = replicas[i].id;
        replicas[i].voter = true;
        logged[i] =
            (struct consensus_member){.replica = replicas[i].id, .node = i + 1, .voter = true};
    }
    reported[0].members.count = NODES;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    reported[0].catch_up_count = NODES;
    expect_code("replica_behind", 3, 0, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(strstr(health.problems[0].text, "node 3 needs about 29"));
    logged[2].voter = replicas[2].voter = false;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
}

Test(health, facts_of_the_map_have_codes, .init = set_up)
{

    map_nodes(NODES)[1].state = CLUSTER_NODE_DRAINING;
    expect_code("group_misplaced", 2, NONE, ADMIN_DEGRADED);
    ADMIN_STORE(map.settings.loading, "a backup");
    expect_code("restore_unfinished", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    status.nodes[status.count++] = status.nodes[2];
    silence(3);
    expect_code("node_address_wrong", 3, NONE, ADMIN_DEGRADED);
}

/* A node that still holds for a recovery which the newest map has ended is only behind. */
Test(health, a_recovery_is_unfinished_until_the_map_says_otherwise, .init = set_up)
{

    reports[1].hold = 1;
    expect_code("recovery_unfinished", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    map.recovery.begun = map.recovery.ended = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    map.recovery.begun = 2;
    expect_code("recovery_unfinished", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
}

Test(health, users_without_keys_are_a_problem_unless_the_nodes_are_insecure, .init = set_up)
{
    reports[1].has_unguarded_users = true;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    reports[1].refuses_users = true;
    expect_code("users_unguarded", ADMIN_NO_NODE, NONE, ADMIN_DEGRADED);
}

/* Without this, a large cluster would show a thousand shards without a leader, and advise `recover`. */
Test(health, an_old_cluster_has_one_problem_that_names_the_command, .init = set_up)
{
    map.feature_level = TORC_LEVEL_SERVED - 1;
    reports[0].level_max = TORC_LEVEL_SERVED;
    expect_code("upgrade_needed", ADMIN_NO_NODE, NONE, ADMIN_DEGRADED);
    reports[0].level_max = TORC_LEVEL_MAX;
    expect_code("upgrade_needed", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    reported[0].serving = false;
    reported[1].trouble = "it has no leader";
    expect_code("upgrade_needed", ADMIN_NO_NODE, NONE, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(strstr(health.problems[0].text, "`torc-admin upgrade`"));

    silence(3); /* `upgrade` needs this node, so the operator must hear of it. */
    expect_code("node_silent", 3, NONE, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 2);
}

Test(health, a_level_that_all_nodes_could_leave_is_a_note, .init = set_up)
{
    struct cluster_map_node nodes[NODES];
    for (uint32_t i = 0; i < NODES; i++) {
        nodes[i] = (struct cluster_map_node){0};
        nodes[i].id = i + 1;
        reports[i].level_max = i == 0 ? TORC_LEVEL_SERVED : TORC_LEVEL_MAX;
    }
    map.nodes = nodes;
    map.node_count = NODES;
    map.feature_level = TORC_LEVEL_SERVED;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.note_count, 0);
    reports[0].level_max = TORC_LEVEL_MAX;
    admin_health_judge(&status, &health);
    cr_assert(health.state == ADMIN_HEALTHY && health.note_count == 1);
    cr_assert_not_null(strstr(health.notes[0].text, "`torc-admin upgrade`"));
    map.feature_level = TORC_LEVEL_MAX;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.note_count, 0);
}

/* A lost node has no replicas that could be drained. */
Test(health, a_place_on_a_lost_node_is_a_missing_voter, .init = set_up)
{
    struct cluster_map_node *lost = &map_nodes(NODES)[2];
    lost->state = CLUSTER_NODE_REMOVED;
    lost->lost = true;
    silence(3);
    groups[0].order = 1;
    replicas[0].voter = replicas[1].voter = true;
    expect_code("group_degraded", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(strstr(health.problems[0].text, "2 of its 3 voters since a recovery"));
    replicas[2].voter = true; /* The shard has kept its majority, and so its members. */
    expect_code("group_degraded", ADMIN_NO_NODE, 0, ADMIN_DEGRADED);
}

static void expect_hint(const char *command)
{
    admin_health_judge(&status, &health);
    cr_assert(health.state == ADMIN_HEALTHY && health.count == 0 && health.note_count == 1);
    cr_assert_not_null(strstr(health.notes[0].text, command), "%s", health.notes[0].text);
}

Test(health, a_node_that_an_order_empties_gets_no_hint, .init = set_up)
{
    const struct cluster_order order = {.kind = CLUSTER_ORDER_SHRINK,
                                        .number = 1,
                                        .revision = 1,
                                        .state = CLUSTER_ORDER_RUNNING,
                                        .step = CLUSTER_STEP_VNODES,
                                        .node_count = 1,
                                        .nodes = {NODES + 1},
                                        .roles = {CLUSTER_ROLE_LEAVES}};

    map_nodes(NODES + 1);
    map.order = order;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.note_count, 0, "%s", health.notes[0].text);
    map.order.state = CLUSTER_ORDER_STOPPED;
    expect_hint("node 4 has no replicas");
}

/* The hint names a command that has an effect in this cluster, and it leaves the cluster healthy. */
Test(health, a_node_without_replicas_gets_a_hint, .init = set_up)
{

    struct cluster_map_node *idle = &map_nodes(NODES + 1)[NODES];
    expect_hint("`torc-admin shard add`");
    groups[1] = groups[0];
    map.group_count = 2;
    expect_hint("node 4 has no replicas; `torc-admin node add tcp://127.0.0.1:7384`");
    idle->state = CLUSTER_NODE_DRAINING;
    expect_hint("`torc-admin node drain 4 --cancel`");
    silence(NODES + 1);
    admin_health_judge(&status, &health);
    cr_assert_eq(health.note_count, 0, "a silent node is a problem, and can take no replicas");
}

/* The map has the voters 1, 2 and 3. The log has also promoted node 4, and the leader was gone before it could say so. */
Test(health, without_a_leader_the_log_says_who_votes, .init = set_up)
{
    struct consensus_member *logged = reported[0].members.list;
    for (uint32_t i = 0; i < 4; i++) {

        logged[i].replica = 10 + i;
        logged[i].node = i + 1;
        logged[i].voter = true;
    }
    reported[0].role = 1;
    reported[0].serving = false;
    reported[0].members.count = 4;
    silence(3);
    admin_health_judge(&status, &health);
    size_t found = 0;
    for (size_t i = 0; i < health.count; i++)
        found += strstr(health.problems[i].text,
                        "2 of its 4 replicas are missing, and it needs 3") != NULL;
    cr_assert_eq(found, 1);
}
