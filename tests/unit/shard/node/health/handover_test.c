/* Node 1 leads a shard, and the entries of one follower wait for its disk. That follower knows all that is decided. */
#include <criterion/criterion.h>

#include "lib/monitor/pacing.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { GROUP = 1, WRITE_MS = 50 };

static struct trio *trio; /* Each test is a process. */
static uint64_t number;
static uint32_t lagging;

/* No write may be refused or wait. */
static void write_for(uint64_t ms)
{
    const struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text("value")};
    for (uint64_t i = 0; i < ms / WRITE_MS; i++) {
        struct trio_answer answer;
        cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 20, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
        trio_run(trio, WRITE_MS);
    }
}

static void begin(uint32_t node)
{
    trio = trio_new(1);
    trio_config(trio)->slow_handover = false;
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        trio_kill(trio, id);
        trio_start(trio, id);
    }
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    trio_txn_lead(trio, CLUSTER_PLACEMENT_GROUP, 5 - node);
    trio_txn_lead(trio, GROUP, 1);
    write_for(500);
    lagging = node;
    trio_disk_hold(trio, lagging, true);
    write_for(2000);
}

static void end(void)
{
    trio_disk_hold(trio, lagging, false);
    trio_free(trio);
}

TestSuite(handover, .fini = end);

static void assert_other_follower_leads(uint64_t ms)
{
    trio_run(trio, ms);
    cr_assert_eq(trio_leader(trio, GROUP), 5 - lagging);
    write_for(500);
}

Test(handover, a_node_that_stops_chooses_the_follower_without_a_lag)
{
    begin(2);
    trio_drain(trio, 1);
    assert_other_follower_leads(50);
}

Test(handover, a_full_disk_chooses_the_follower_without_a_lag)
{
    begin(3);
    shard_node_disk_room(trio_node(trio, 1), 700, 800);
    assert_other_follower_leads(200);
}

/* A slow node and a replica that leaves choose in the same way. */
Test(handover, a_drained_node_chooses_the_follower_without_a_lag)
{
    begin(2);
    Torc__Wire__SetNodeState change = TORC__WIRE__SET_NODE_STATE__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    change.node = 1;
    change.state = CLUSTER_NODE_DRAINING;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_NODE_STATE;
    place.set_node_state = &change;
    trio_change(trio, &place);
    assert_other_follower_leads(400);
}

Test(handover, an_operator_has_to_wait_for_the_target)
{
    uint32_t group = GROUP;
    begin(2);
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.n_groups = transfer.n_nodes = 1;
    transfer.groups = &group;
    transfer.nodes = &lagging;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    trio_send(trio, 1, WIRE_TYPE_PLACE, &place.base);
    write_for(500);
    cr_assert_eq(trio_result(trio)->status, TORC_CONDITION);
    trio_disk_hold(trio, lagging, false);
    trio_run(trio, 300);
    trio_txn_lead(trio, GROUP, lagging);
}

static uint64_t reported_ms(uint32_t node)
{
    const Torc__Wire__ReplicaStatus *leader = trio_status(trio, 1)->replicas[GROUP];
    cr_assert(leader->n_catch_up_ms == TRIO_NODES && leader->members[node - 1]->node == node);
    return leader->catch_up_ms[node - 1];
}

Test(handover, the_leader_reports_the_lag_until_it_is_gone)
{
    begin(2);
    cr_assert_eq(trio_metric(trio, 1, "torc_groups_degraded"), 0);
    write_for(4000);
    cr_assert(reported_ms(2) >= MONITOR_BEHIND_MS && reported_ms(1) == 0 && reported_ms(3) < 500);
    cr_assert_geq(trio_metric(trio, 1, "torc_replica_lag_seconds"), 5);
    cr_assert_eq(trio_metric(trio, 1, "torc_groups_degraded"), 1);
    trio_disk_hold(trio, lagging, false);
    trio_run(trio, 300);
    cr_assert_eq(reported_ms(2), 0);
    cr_assert_eq(trio_metric(trio, 1, "torc_groups_degraded"), 0);
}
