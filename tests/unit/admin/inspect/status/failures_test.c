/* Node 1 leads shard 1, and two routers report. */
#include "admin/inspect/status/failures.h"

#include <criterion/criterion.h>
#include <string.h>

#include "paxos/consensus.h"

static struct admin_status status;
static struct admin_health health;
static struct admin_replica_report leader = {.group = 1, .role = CONSENSUS_LEADER, .serving = true};
static struct admin_node_report report = {
    .node = 1, .uptime_ms = 60000, .replicas = &leader, .replica_count = 1};
static Torc__Wire__ShardFailures failures = {.group = 1}, *pointers[] = {&failures};
static const Torc__Wire__RouterReport message = {.failures = pointers, .n_failures = 1};
static struct admin_router_report reports[] = {{.message = &message, .failure_count = 1},
                                               {.message = &message}};
static struct admin_router list[] = {{.address = "a:1", .report = &reports[0]},
                                     {.address = "b:1", .report = &reports[1]}};

static enum admin_health_state judge(void)
{
    status.count = 1;
    status.nodes[0].report = &report;
    admin_health_clear(&health);
    admin_failures_judge(&status, &(struct admin_routers){.list = list, .count = 2}, &health);
    return health.state;
}

static void expect(size_t index, enum admin_code code, const char *text)
{
    cr_assert(index < health.count && health.problems[index].code == code);
    cr_assert_not_null(strstr(health.problems[index].text, text), "%s",
                       health.problems[index].text);
}

Test(admin_failures, timeouts_are_one_problem_for_all_routers_and_need_no_cause)
{
    failures.reads = 3;
    reports[1].failure_count = 1;
    cr_assert(judge() == ADMIN_UNAVAILABLE && health.count == 1);
    expect(0, ADMIN_COMMANDS_FAILING, "a:1 and 1 more (6 reads and 0 writes");
    expect(0, ADMIN_COMMANDS_FAILING, "no cause is known");
    failures.overloaded = 3;
    cr_assert_eq(judge(), ADMIN_DEGRADED);
    expect(0, ADMIN_GROUP_OVERLOADED, "shard 1");
    list[0].state = list[1].state = WIRE_ROUTER_STOPPED;
    cr_assert_eq(judge(), ADMIN_HEALTHY);
}

Test(admin_failures, a_broken_link_is_a_problem_and_a_cause)
{
    reports[0].proxied_nodes = &report.node;
    reports[0].proxied_count = 1;
    judge();
    expect(1, ADMIN_COMMANDS_FAILING, "a broken link");
    reports[0].failure_count = 0;
    cr_assert_eq(judge(), ADMIN_DEGRADED);
    expect(0, ADMIN_ROUTER_LINK_DOWN, "node 1 answers the router at a:1 only through");
}

Test(admin_failures, a_shard_is_unreachable_only_if_its_leader_has_served_for_a_while)
{
    failures.unanswered_s = 9;
    cr_assert_eq(judge(), ADMIN_UNAVAILABLE);
    expect(0, ADMIN_GROUP_UNREACHABLE, "though node 1 leads it");
    leader.is_new_leader = true;
    cr_assert_eq(judge(), ADMIN_HEALTHY);
    leader.is_new_leader = leader.serving = false;
    cr_assert_eq(judge(), ADMIN_HEALTHY);
}

Test(admin_failures, a_router_that_is_cut_off_is_an_outage_only_if_it_is_the_last)
{
    failures.unanswered_s = 9;
    reports[0].serves_nothing = true;
    cr_assert(judge() == ADMIN_DEGRADED && health.count == 1);
    expect(0, ADMIN_ROUTER_CUT_OFF, "a:1");
    list[1].state = WIRE_ROUTER_STOPPED;
    cr_assert_eq(judge(), ADMIN_UNAVAILABLE);
}
