/* Groups 0 and 1 are on nodes 1 to 3, and node 4 has no replicas. Node 1 leads both. */
#include "admin/inspect/status/blocked.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/inspect/status/health.h"
#include "lib/base/version.h"
#include "tests/unit/admin/blank.h"
#include "tests/unit/admin/sent.h"

enum { NODES = 4, REPLACE_AFTER_MS = 60000 };

static struct cluster_map map;
static struct admin_status status;
static struct admin_health health;
static struct admin_blocked blocked[CLUSTER_MAP_NODES_MAX];
static struct admin_node_report reports[NODES];
static struct admin_replica_report leaders[2];
static struct admin_silence silent[NODES];

static void start(void)
{
    simple_map_init(&map, NODES, 1 /* shard */, 4 /* vnode_bits */);
    map.version = 2;
    map.feature_level = TORC_LEVEL_MAX;
    status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].initialised = true;
        reports[i].uptime_ms = 10 * (uint64_t)REPLACE_AFTER_MS;
        status.nodes[i] = (struct admin_status_node){
            .address = map.nodes[i].address, .report = &reports[i], .id = i + 1};
    }
    for (uint32_t group = 0; group < 2; group++) {
        map.groups[group].replica_count = 3;
        leaders[group] = admin_unreported;
        leaders[group].group = group;
        leaders[group].role = CONSENSUS_LEADER;
        leaders[group].serving = true;
    }
    reports[0].replicas = leaders;
    reports[0].replica_count = 2;
    reports[0].silent_peers = silent;
    reports[0].replace_after_ms = REPLACE_AFTER_MS;
}

static void finish(void)
{
    admin_map_free(status.map);
    cluster_map_fini(&map);
}

TestSuite(blocked, .init = start, .fini = finish);

static struct admin_silence *silence(uint32_t node, uint64_t ms)
{
    struct admin_silence *peer = &silent[reports[0].silent_count++];
    *peer = (struct admin_silence){0};
    peer->node = node;
    peer->silent_ms = ms;
    peer->unheard_ms = 1 + ms;
    status.nodes[node - 1].report = NULL;
    status.nodes[node - 1].reason = "does not answer";
    return peer;
}

/* Also judges the health. */
static size_t find(void)
{
    admin_map_free(status.map);
    status.map = sent_map(&map);
    admin_health_judge(&status, &health);
    return admin_blocked_find(&status, blocked);
}

Test(blocked, a_node_that_another_node_hears_needs_no_replacement)
{
    struct admin_silence *cut = silence(3, REPLACE_AFTER_MS);
    reports[3].disk_full = true;
    cut->unheard_ms = 1 + 100;
    cr_assert_eq(find(), 0);
    cut->unheard_ms = 1 + REPLACE_AFTER_MS;
    cr_assert_eq(find(), 1);
}

/* A silent node is blocked only when it is overdue, and no other node can take its replicas. */
Test(blocked, a_dead_node_needs_a_free_one)
{
    struct admin_silence *dead = silence(3, REPLACE_AFTER_MS);
    cr_assert_eq(find(), 0);
    reports[3].disk_full = true;
    cr_assert_eq(find(), 1);
    cr_assert(blocked[0].node == 3 && blocked[0].replicas == 2 && blocked[0].group == 0 &&
              blocked[0].obstacle == CLUSTER_NO_NODE);
    const struct admin_problem *last = &health.problems[health.count - 1];
    cr_assert(last->code == ADMIN_REPLACEMENT_BLOCKED && last->node == 3 && last->group == 0);
    cr_assert_not_null(strstr(last->text, "cannot move 2 replicas from node 3"), "%s", last->text);

    reports[0].replace_after_ms = 0;
    cr_assert_eq(find(), 0);
    reports[0].replace_after_ms = REPLACE_AFTER_MS;
    dead->unheard_ms--;
    cr_assert_eq(find(), 0);
}

/* The leader has not heard the restarted node yet, but nothing is wrong any more. */
Test(blocked, a_node_that_returns_is_not_blocked)
{
    reports[3].disk_full = true;
    (void)silence(3, REPLACE_AFTER_MS);
    status.nodes[2].report = &reports[2];
    cr_assert_eq(find(), 1, "the node is cut off from the leader");
    reports[2].uptime_ms = 100;
    cr_assert_eq(find(), 0);
}

Test(blocked, a_drain_needs_a_majority)
{
    map.nodes[0].state = CLUSTER_NODE_DRAINING;
    cr_assert_eq(find(), 0);
    (void)silence(2, 4000);
    (void)silence(3, 4000);
    cr_assert(find() == 1 && blocked[0].node == 1 && blocked[0].obstacle == CLUSTER_NO_MAJORITY);
    map.groups[0].replicas[0].fate = CLUSTER_LEAVES;
    cr_assert(find() == 1 && blocked[0].replicas == 1 && blocked[0].group == 1);
}

/* The rules assert that the nodes of replicas exist, so a map that is not valid must not reach them. */
Test(blocked, a_broken_map_is_not_judged)
{
    map.nodes[0].state = CLUSTER_NODE_DRAINING;
    map.groups[1].replicas[2].node = 9;
    cr_assert_eq(find(), 0);
}
