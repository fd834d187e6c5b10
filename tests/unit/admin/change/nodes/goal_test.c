/* Node 1 is drained from a group on nodes 1 to 3. Node 2 leads, and node 4 has the successor. */
#include "admin/change/nodes/goal.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/client/facts.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 4 };

static struct admin_view view;
static struct cluster_map_node nodes[NODES];
static struct cluster_map_group group = {.replica_count = NODES};
static struct admin_node_report reports[NODES];
static struct admin_replica_report statuses[NODES];

static void start(void)
{
    static uint32_t ring[1];
    static uint64_t epochs[1];
    view.map = (struct cluster_map){.allocator = base_allocator_system(),
                                    .version = 1,
                                    .owners = ring,
                                    .decided_by = ring,
                                    .targets = ring,
                                    .epochs = epochs,
                                    .orders = epochs,
                                    .nodes = nodes,
                                    .node_count = NODES,
                                    .groups = &group,
                                    .group_count = 1};
    view.status.count = NODES;
    for (uint32_t i = 0; i < NODES; i++) {
        nodes[i].id = i + 1;
        group.replicas[i] =
            (struct cluster_map_replica){.id = i + 1, .node = i + 1, .voter = i < 3};
        statuses[i] = admin_unreported;
        statuses[i].replica = i + 1;
        blank_node(&reports[i]);
        reports[i].node = i + 1;
        reports[i].replicas = &statuses[i];
        reports[i].replica_count = 1;
        view.reports[i] = view.status.nodes[i].report = &reports[i];
    }
    nodes[0].state = CLUSTER_NODE_DRAINING;
    group.replicas[0].fate = CLUSTER_LEAVES;
    statuses[1].role = CONSENSUS_LEADER;
    statuses[1].serving = true;
}

TestSuite(admin_goal, .init = start);

static void expect(uint32_t blocked, const char *text)
{
    struct admin_goal_rest rest;
    admin_goal_rest(&view, &(struct admin_goal){.leaver = 1}, &rest);
    cr_assert(rest.groups == 1 && rest.blocked == blocked && strstr(rest.why.text, text) != NULL,
              "%s", rest.why.text);
}

/* Each cause is named with its command, the most basic one first. */
Test(admin_goal, a_blocker_comes_with_its_remedy)
{
    expect(0, "");
    reports[3].disk_full = true;
    expect(1, "replica replace 0 4 --to NODE`");
    statuses[3].lost = true;
    expect(1, "replica replace 0 4`");
    view.reports[3] = NULL;
    expect(1, "node remove 4 --dead`");
    char trouble[] = "its state is damaged";
    reports[3].trouble = trouble;
    expect(1, "needs node 4, which runs but is damaged");
    group.replicas[0].fate = CLUSTER_STAYS;
    expect(1, "node add ADDRESS`");
    statuses[1].serving = false;
    expect(1, "has no leader");
}

/* The others are a majority without it. */
Test(admin_goal, one_silent_voter_blocks_nothing)
{
    view.reports[2] = NULL;
    expect(0, "");
}

static void cut_from_successor(uint32_t node)
{
    static struct admin_silence peer = {.node = 4};
    reports[3].uptime_ms = 60000;
    reports[node - 1].silent_peers = &peer;
    reports[node - 1].silent_count = 1;
}

Test(admin_goal, a_leader_that_cannot_reach_the_successor_is_named)
{
    cut_from_successor(2);
    expect(1, "needs node 4, which its leader on node 2 cannot reach");
}

/* The cluster gives up a successor that no voter reaches, and an operator may cancel a replacement too. */
Test(admin_goal, a_replacement_that_was_called_off_blocks)
{
    const struct cluster_replacement step = {.replica = 1, .node = 4};
    const struct admin_goal goal = {.steps = &step, .step_count = 1};
    struct admin_goal_rest rest;
    admin_goal_rest(&view, &goal, &rest);
    cr_assert(rest.groups == 1 && rest.blocked == 0);
    group.replicas[0].fate = CLUSTER_STAYS;
    group.replica_count = 3;
    admin_goal_rest(&view, &goal, &rest);
    cr_assert(rest.blocked == 1 && strstr(rest.why.text, "keeps its replica on node 1") != NULL,
              "%s", rest.why.text);
}

Test(admin_goal, a_successor_that_votes_by_the_log_can_lead)
{
    struct consensus_member *self = statuses[1].members.list;
    self->replica = self->node = NODES;
    statuses[1].members.count = 1;
    cr_assert_not_null(admin_facts_obstacle(&view, &group.replicas[NODES - 1]));
    self->voter = true;
    cr_assert_null(admin_facts_obstacle(&view, &group.replicas[NODES - 1]));
}
