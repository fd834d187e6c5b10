#include "admin/status/health.h"

#include <criterion/criterion.h>
#include <string.h>

#include "cluster/map.h"

enum { NODES = 3 };

static struct admin_status status;
static struct admin_health health;
static Torc__Wire__StatusReply replies[NODES];
static Torc__Wire__ReplicaStatus reported[NODES], *pointers[NODES];
static Torc__Wire__Map map;
static Torc__Wire__Group group, *groups[1] = {&group};
static Torc__Wire__Replica replicas[NODES], *members[NODES];

/* Three nodes with one group, which node 1 leads. */
static void set_up(void)
{
    static char no_text[] = "";
    memset(&status, 0, sizeof(status));
    torc__wire__map__init(&map);
    torc__wire__group__init(&group);
    map.n_groups = 1;
    map.groups = groups;
    group.n_replicas = NODES;
    group.replicas = members;
    status.map = &map;
    status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        torc__wire__replica__init(&replicas[i]);
        replicas[i].id = 10 + i;
        replicas[i].node = i + 1;
        members[i] = &replicas[i];
        torc__wire__replica_status__init(&reported[i]);
        reported[i].role = i == 0 ? 3 : 1;
        reported[i].serving = i == 0;
        reported[i].trouble = no_text;
        pointers[i] = &reported[i];
        torc__wire__status_reply__init(&replies[i]);
        replies[i].node = i + 1;
        replies[i].initialised = 1;
        replies[i].n_replicas = 1;
        replies[i].replicas = &pointers[i];
        status.nodes[i] =
            (struct admin_status_node){.address = "tcp://127.0.0.1:7380", .reply = &replies[i]};
    }
}

static void silence(uint32_t node)
{
    status.nodes[node - 1].reply = NULL;
    status.nodes[node - 1].reason = "does not answer";
    status.nodes[node - 1].id = node;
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
    cr_assert_not_null(strstr(health.problems[0], "node 3 at tcp://127.0.0.1:7380 does not answer"),
                       "%s", health.problems[0]);
}

/* A group without a majority comes first, with the numbers of missing and needed replicas. */
Test(health, group_without_majority_is_unavailable, .init = set_up)
{
    silence(1);
    silence(3);
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.count, 3);
    cr_assert_str_eq(health.problems[0],
                     "group 0 has no leader that serves: 2 of its 3 replicas are missing, and it "
                     "needs 2");
}

/* The problem of a replica that does not vote names its node and group. */
Test(health, replica_in_trouble_degrades, .init = set_up)
{
    static char trouble[] = "its log is damaged";
    reported[1].trouble = trouble;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_str_eq(health.problems[0], "node 2, group 0: its log is damaged");
}

/* Between two steps of a rebuild no node has anything to report. Whoever took that moment for healthy
 * would stop the next node, and the shard with it. */
Test(health, a_shard_that_lacks_a_voter_degrades, .init = set_up)
{
    group.order = 1;
    replicas[0].voter = replicas[1].voter = true;
    replies[2].n_replicas = 0;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0], "shard 0 has 2 of its 3 voters"), "%s",
                       health.problems[0]);

    replies[2].n_replicas = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED, "a learner is no voter");

    replicas[2].voter = true;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
}

/* While a replica moves, the one that leaves votes until its successor does. */
Test(health, a_replica_that_moves_takes_no_vote_away, .init = set_up)
{
    group.order = 1;
    replicas[0].voter = replicas[1].voter = true;
    replicas[1].fate = CLUSTER_LEAVES;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
}

/* A disk is reported as nearly full before it is full, with the free and the needed space. */
Test(health, disks_are_judged, .init = set_up)
{
    replies[2].disk_needed_bytes = UINT64_C(2) << 30;
    replies[2].disk_free_bytes = UINT64_C(4) << 30;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    replies[2].disk_free_bytes = UINT64_C(3) << 30;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0], "nearly full: 3.0 GiB are free"), "%s",
                       health.problems[0]);
    replies[2].disk_free_bytes = UINT64_C(1) << 30;
    replies[2].disk_full = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0], "1.0 GiB are free and it needs 2.0 GiB"), "%s",
                       health.problems[0]);
}

/* A leader that refuses writes makes its group unavailable, and is reported once. */
Test(health, leader_in_trouble_is_unavailable, .init = set_up)
{
    static char trouble[] = "it refuses writes";
    reported[0].trouble = trouble;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_eq(health.count, 1);
    cr_assert_str_eq(health.problems[0], "node 1, group 0: it refuses writes");
}

/* Node 3 answers and has no map. Its storage id shows whether `init` missed it or its data was
 * lost, and the problem names only that cause. */
Test(health, mapless_nodes_are_told_apart, .init = set_up)
{
    static uint8_t storages[2][WIRE_ID_SIZE] = {{1}, {2}};
    static Torc__Wire__Node node, *nodes[1] = {&node};
    torc__wire__node__init(&node);
    node.id = 3;
    node.storage = (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = storages[0]};
    map.n_nodes = 1;
    map.nodes = nodes;
    replies[2].initialised = 0;
    replies[2].storage = (ProtobufCBinaryData){.len = WIRE_ID_SIZE, .data = storages[0]};
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_not_null(strstr(health.problems[0], "repeat the same `init`"));
    cr_assert_null(strstr(health.problems[0], "lost"), "%s", health.problems[0]);
    replies[2].storage.data = storages[1];
    admin_health_judge(&status, &health);
    cr_assert_not_null(strstr(health.problems[0], "formatted again after its data was lost"));
    cr_assert_null(strstr(health.problems[0], "repeat"), "%s", health.problems[0]);
}

/* If no node answers, the address may be wrong, so no problem blames a group. */
Test(health, silence_says_nothing_of_groups, .init = set_up)
{
    for (uint32_t id = 1; id <= NODES; id++)
        silence(id);
    status.map = NULL;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_UNAVAILABLE);
    cr_assert_not_null(strstr(health.problems[0], "no node answers at the addresses"));
    for (size_t i = 0; i < health.count; i++)
        cr_assert_null(strstr(health.problems[i], "group"), "%s", health.problems[i]);
}

/* Paused moves are not a fault, but a note reminds the operator of them. */
Test(health, paused_moves_are_noted, .init = set_up)
{
    static Torc__Wire__MoveSettings moves;
    static Torc__Wire__Ring ring;
    uint32_t owners[3] = {1, 1, 2}, targets[3] = {1, 2, 3};
    torc__wire__move_settings__init(&moves);
    torc__wire__ring__init(&ring);
    ring.n_owners = ring.n_targets = 3;
    ring.owners = owners;
    ring.targets = targets;
    map.ring = &ring;
    map.moves = &moves;
    admin_health_judge(&status, &health);
    cr_assert_str_eq(health.note, "");
    moves.paused = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    cr_assert_eq(health.count, 0);
    cr_assert_str_eq(health.note, "moves between shards are paused, and 2 vnodes wait; "
                                  "`torc-admin rebalance --resume` lets them go on");
}

/* A copy that differs is a problem, and then no note advises to resume the moves. */
Test(health, a_copy_that_differs_is_named, .init = set_up)
{
    static Torc__Wire__MoveSettings settings;
    static Torc__Wire__MoveStatus move, *moves[] = {&move};
    torc__wire__move_settings__init(&settings);
    torc__wire__move_status__init(&move);
    settings.paused = 1;
    map.moves = &settings;
    move.vnode = 17;
    move.from = 1;
    move.to = 4;
    reported[0].moves = moves;
    reported[0].n_moves = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_HEALTHY);
    move.differs = 1;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.state, ADMIN_DEGRADED);
    cr_assert_eq(health.count, 1);
    cr_assert_not_null(strstr(health.problems[0], "vnode 17 has moved from shard 1 to 4"));
    cr_assert_not_null(strstr(health.problems[0], "docs/run/repair.md"));
    cr_assert_str_eq(health.note, "");
}

/* Problems for which there is no room are counted. */
Test(health, problems_are_bounded, .init = set_up)
{
    for (uint32_t i = 0; i < ADMIN_PROBLEMS_MAX + 5; i++)
        status.nodes[NODES + i] =
            (struct admin_status_node){.address = "tcp://127.0.0.1:1", .reason = "does not answer"};
    status.count = NODES + ADMIN_PROBLEMS_MAX + 5;
    admin_health_judge(&status, &health);
    cr_assert_eq(health.count, ADMIN_PROBLEMS_MAX);
    cr_assert_eq(health.left_out, 5);
}
