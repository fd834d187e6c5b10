/* Node 1 is drained from a group on nodes 1 to 3. Node 2 leads, and node 4 has the successor. */
#include "admin/change/nodes/goal.h"

#include <criterion/criterion.h>
#include <string.h>

#include "admin/client/facts.h"

enum { NODES = 4 };

static struct admin_view view;
static struct cluster_map_node nodes[NODES];
static struct cluster_map_group group = {.replica_count = NODES};
static Torc__Wire__StatusReply replies[NODES];
static Torc__Wire__ReplicaStatus statuses[NODES], *pointers[NODES];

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
        torc__wire__replica_status__init(pointers[i] = &statuses[i]);
        statuses[i].replica = i + 1;
        torc__wire__status_reply__init(&replies[i]);
        replies[i].node = i + 1;
        replies[i].replicas = &pointers[i];
        replies[i].n_replicas = 1;
        view.replies[i] = view.status.nodes[i].reply = &replies[i];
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
    cr_assert(rest.groups == 1 && rest.blocked == blocked && strstr(rest.text, text) != NULL, "%s",
              rest.text);
}

/* Each cause is named with its command, the most basic one first. */
Test(admin_goal, a_blocker_comes_with_its_remedy)
{
    expect(0, "");
    replies[3].disk_full = true;
    expect(1, "replica replace 0 4 --to NODE`");
    statuses[3].lost = true;
    expect(1, "replica replace 0 4`");
    view.replies[3] = NULL;
    expect(1, "node remove 4 --dead`");
    char trouble[] = "its state is damaged";
    replies[3].trouble = trouble;
    expect(1, "needs node 4, which runs but is damaged");
    group.replicas[0].fate = CLUSTER_STAYS;
    expect(1, "node add ADDRESS`");
    statuses[1].serving = false;
    expect(1, "has no leader");
}

/* The others are a majority without it. */
Test(admin_goal, one_silent_voter_blocks_nothing)
{
    view.replies[2] = NULL;
    expect(0, "");
}

static void cut_from_successor(uint32_t node)
{
    static Torc__Wire__SilentPeer peer = {.node = 4}, *peers = &peer;
    replies[3].uptime_ms = 60000;
    replies[node - 1].silent_peers = &peers;
    replies[node - 1].n_silent_peers = 1;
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
    cr_assert(rest.blocked == 1 && strstr(rest.text, "keeps its replica on node 1") != NULL, "%s",
              rest.text);
}

Test(admin_goal, a_successor_that_votes_by_the_log_can_lead)
{
    Torc__Wire__Replica self = TORC__WIRE__REPLICA__INIT, *members = &self;
    self.id = self.node = NODES;
    statuses[1].members = &members;
    statuses[1].n_members = 1;
    cr_assert_not_null(admin_facts_obstacle(&view, &group.replicas[NODES - 1]));
    self.voter = true;
    cr_assert_null(admin_facts_obstacle(&view, &group.replicas[NODES - 1]));
}
