/* Groups 0 and 1 are on nodes 1 to 3, and node 1 leads them. Nodes 4 and 5 have no replicas. */
#include "admin/inspect/stop/verdict.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/simple_map.h"
#include "tests/unit/admin/blank.h"

enum { NODES = 5, GROUPS = 2, SETTLE_MS = 10000, APPLIED = 100 };

static struct admin_view view;
static struct admin_routers routers;
static struct admin_stop_marks marks;
static struct admin_stop_verdict verdict;
static struct admin_node_report reports[NODES];
static struct admin_replica_report replicas[NODES][GROUPS];

static void add_replica(uint32_t node, uint32_t group, bool votes)
{
    uint32_t at = node - 1;
    struct admin_replica_report *replica = &replicas[at][group];
    *replica = admin_unreported;
    if (reports[at].replica_count++ == 0) /* The groups of a node follow each other. */
        reports[at].replicas = replica;
    replica->group = group;
    replica->replica = view.map.groups[group].replicas[at].id;
    replica->leader = view.map.groups[group].replicas[0].id;
    replica->role = node == 1 ? CONSENSUS_LEADER : CONSENSUS_FOLLOWER;
    replica->serving = node == 1;
    replica->applied = votes ? APPLIED : 0;
    view.map.groups[group].replicas[at].voter = votes;
    view.map.groups[group].replica_count = node;
    view.map.groups[group].order = !votes;
}

static void start(void)
{
    simple_map_init(&view.map, NODES, GROUPS - 1, 4 /* vnode_bits */);
    view.status.count = NODES;
    for (uint32_t at = 0; at < NODES; at++) {
        blank_node(&reports[at]);
        reports[at].node = at + 1;

        reports[at].uptime_ms = SETTLE_MS;
        view.reports[at] = view.status.nodes[at].report = &reports[at];
        for (uint32_t group = 0; group < GROUPS && at < 3; group++)
            add_replica(at + 1, group, true /* votes */);
    }
    admin_stop_mark(&view, &marks);
}

static void finish(void)
{
    cluster_map_fini(&view.map);
}

TestSuite(stop_verdict, .init = start, .fini = finish);

static bool is_first_router(const void *context, const struct admin_router *router)
{
    (void)context;
    return router == routers.list;
}

/* `nodes` has a digit for each node that stops. */
static void expect(const char *nodes, enum admin_stop_answer answer, const char *words)
{
    struct admin_stop_subject subject = {.has_router = is_first_router, .settle_ms = SETTLE_MS};
    for (; *nodes != '\0'; nodes++)
        subject.nodes[subject.node_count++] = (uint32_t)(*nodes - '0');
    admin_stop_judge(&view, &routers, &marks, &subject, &verdict);
    cr_assert_eq(verdict.answer, answer, "%s", verdict.why.text);
    cr_assert_not_null(strstr(verdict.why.text, words), "%s", verdict.why.text);
}

static void take_down(uint32_t node)
{
    view.reports[node - 1] = view.status.nodes[node - 1].report = NULL;
}

/* All nodes of a machine count together, and waiting does not help if they have a majority. */
Test(stop_verdict, one_of_three_may_stop_and_two_never)
{
    expect("1", ADMIN_STOP_YES, "");
    expect("345", ADMIN_STOP_YES, "");
    expect("23", ADMIN_STOP_NEVER, "2 of its 3 replicas, and with that its majority. Stop fewer");
    cr_assert_eq(verdict.group_count, GROUPS);
}

/* That is said at once, even while an earlier shard only has to wait. */
Test(stop_verdict, a_single_replica_may_never_stop)
{
    view.map.groups[1].replica_count = 1;
    take_down(2);
    expect("1", ADMIN_STOP_NEVER, "shard 1 would lose 1 of its 1 replica,");
}

/* Each flaw of node 2 keeps node 3 from stopping, but neither node 2 itself nor a node of other shards. */
Test(stop_verdict, a_voter_with_a_flaw_does_not_count)
{
    bool *const flags[] = {&reports[1].stopping, &reports[1].stop_reserved, &reports[1].disk_full,
                           &replicas[1][1].lost};
    for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
        *flags[i] = true;
        expect("3", ADMIN_STOP_NOT_NOW, "1 of 3 voters, and needs 2; node 2 ");
        expect("24", ADMIN_STOP_YES, "");
        *flags[i] = false;
    }
    reports[1].uptime_ms--;
    expect("3", ADMIN_STOP_NOT_NOW, "node 2 has only just started");
    take_down(2);
    expect("3", ADMIN_STOP_NOT_NOW, "node 2 is unreachable");
    expect("2", ADMIN_STOP_YES, "");
}

/* Under load a follower is always behind, so it is compared with the leader of a moment ago. */
Test(stop_verdict, a_follower_must_have_what_the_leader_had_a_moment_ago)
{
    replicas[0][1].applied += 50;
    expect("3", ADMIN_STOP_YES, "");
    admin_stop_mark(&view, &marks);
    expect("3", ADMIN_STOP_NOT_NOW,
           "shard 1 would have 1 of 3 voters, and needs 2; node 2 has not");
    replicas[0][1].serving = false;
    expect("3", ADMIN_STOP_NOT_NOW, "shard 1 has no leader");
}

/* The follower has applied all entries, but they still wait for its disk. */
Test(stop_verdict, a_follower_that_its_leader_calls_behind_does_not_count)
{
    struct consensus_member *members = replicas[0][1].members.list;
    replicas[0][1].catch_up_ms[1] = 4999;
    for (uint32_t i = 0; i < 3; i++) {
        members[i].replica = replicas[i][1].replica;
        members[i].node = i + 1;
        members[i].voter = true;
    }
    replicas[0][1].members.count = 3;
    replicas[0][1].catch_up_count = 3;
    expect("3", ADMIN_STOP_YES, "");
    replicas[0][1].catch_up_ms[1]++;
    expect("3", ADMIN_STOP_NOT_NOW, "node 2 has not caught up");
    expect("2", ADMIN_STOP_YES, "");
}

/* Both followers hear the leader, but could not elect another. */
Test(stop_verdict, the_voters_that_are_left_must_hear_each_other)
{
    struct admin_silence silent = {0};
    silent.node = 3;
    reports[1].silent_peers = &silent;
    reports[1].silent_count = 1;
    expect("1", ADMIN_STOP_NOT_NOW, "node 3 is cut off");
    expect("3", ADMIN_STOP_YES, "");
}

/* Node 4 replaces the dead node 3. The learner will have a vote soon, but that does not help before the swap. */
Test(stop_verdict, a_learner_does_not_stand_in_for_a_voter)
{
    add_replica(4, 1 /* group */, false /* votes */);
    view.map.groups[1].replicas[2].fate = CLUSTER_LEAVES;
    expect("4", ADMIN_STOP_YES, "");
    expect("2", ADMIN_STOP_YES, "");
    take_down(3);
    expect("4", ADMIN_STOP_YES, "");
    expect("2", ADMIN_STOP_NOT_NOW, "1 of 3 voters, and needs 2");
}

/* A replica that is rebuilt on its own node first leaves the group. */
Test(stop_verdict, a_voter_that_leaves_does_not_count_for_long)
{
    view.map.groups[1].replicas[2].fate = CLUSTER_REBUILDS;
    expect("2", ADMIN_STOP_NOT_NOW, "1 of 2 voters while it replaces a replica");
}

/* The leader's log has made the learner a voter, and the map does not know that yet. */
Test(stop_verdict, the_log_says_who_votes)
{
    struct consensus_member *members = replicas[0][1].members.list;
    add_replica(4, 1 /* group */, false /* votes */);
    for (uint32_t i = 0; i < 4; i++) {
        members[i].replica = view.map.groups[1].replicas[i].id;
        members[i].node = i + 1;
        members[i].voter = true;
    }
    replicas[0][1].members.count = 4;
    expect("2", ADMIN_STOP_NOT_NOW, "2 of 4 voters, and needs 3; node 4 has not caught up");
}

/* With joint consensus the group never has four voters in one set, so only the old and the new voters matter. */
Test(stop_verdict, a_swap_needs_no_majority_of_all_four)
{
    add_replica(4, 1 /* group */, false /* votes */);
    view.map.groups[1].replicas[2].fate = CLUSTER_LEAVES;
    expect("34", ADMIN_STOP_YES, "");
    expect("24", ADMIN_STOP_NOT_NOW, "1 of 3 voters while it replaces a replica");
}

/* The log swaps node 3 for node 4, although the map has cancelled that since. */
Test(stop_verdict, both_sets_of_a_swap_need_their_majority)
{
    struct consensus_member *members = replicas[0][1].members.list;
    view.map.groups[0].replica_count = 0;
    add_replica(4, 1 /* group */, false /* votes */);
    view.map.groups[1].replicas[3].fate = CLUSTER_LEAVES;
    replicas[3][1].applied = APPLIED;
    for (uint32_t i = 0; i < 4; i++) {
        members[i].replica = view.map.groups[1].replicas[i].id;
        members[i].node = i + 1;
        members[i].voter = true;
    }
    replicas[0][1].members.swap =
        (struct consensus_swap){.joining = members[3].replica, .leaving = members[2].replica};
    replicas[0][1].members.count = 4;
    expect("34", ADMIN_STOP_YES, "");
    expect("23", ADMIN_STOP_NOT_NOW, "1 of 3 voters, and needs 2");
    expect("24", ADMIN_STOP_NOT_NOW, "1 of 3 voters while it replaces a replica");
}

/* Nodes 4 and 5 replace nodes 2 and 3, one after the other. Node 4 may be the first, and take either vote. */
Test(stop_verdict, the_voters_between_two_swaps_count)
{
    add_replica(4, 1 /* group */, false /* votes */);
    add_replica(5, 1 /* group */, false /* votes */);
    view.map.groups[1].replicas[1].fate = view.map.groups[1].replicas[2].fate = CLUSTER_LEAVES;
    expect("24", ADMIN_STOP_NOT_NOW, "1 of 3 voters while it replaces a replica");
    view.map.nodes[1].zone[0] = view.map.nodes[3].zone[0] = 'a';
    expect("24", ADMIN_STOP_YES, "");
}

/* Waiting helps if another router may come back, or the nodes may not know all. */
Test(stop_verdict, the_last_router_may_not_stop)
{
    struct admin_router_report report = BLANK_ROUTER, first = report;
    struct admin_router list[] = {{.address = "a:1", .report = &first},
                                  {.address = "b:1", .report = &report}};
    routers = (struct admin_routers){.list = list, .count = 1};
    expect("1", ADMIN_STOP_NOT_NOW, "without the router at a:1");
    routers.is_complete = true;
    expect("1", ADMIN_STOP_NEVER, "without the router at a:1");
    routers.count = 2;
    expect("1", ADMIN_STOP_NOT_NOW, "b:1 has only just started");
    report.uptime_ms = SETTLE_MS;
    expect("1", ADMIN_STOP_YES, "");
    report.serves_nothing = true;
    expect("1", ADMIN_STOP_NOT_NOW, "b:1 does not serve");
    list[0].report = &report;
    expect("1", ADMIN_STOP_YES, "");
    report.serves_nothing = false;
    list[1].state = WIRE_ROUTER_STOPPED;
    expect("1", ADMIN_STOP_NOT_NOW, "b:1 does not serve");
    list[0].state = WIRE_ROUTER_REFUSED;
    expect("1", ADMIN_STOP_YES, "");
}
