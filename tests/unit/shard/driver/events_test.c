/* The log of node 1 among three nodes on simulated time. */
#include "shard/driver/events.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/logged.h"
#include "tests/lib/trio_map.h"

enum { GROUP = 1, REPLACE_AFTER_MS = 10000 };

static struct trio *trio;
static struct shard_events *events;

static void run(unsigned seconds)
{
    static uint64_t now_ms = 100000;
    logged_begin();
    for (unsigned i = 0; i < seconds; i++) {
        trio_run(trio, 1000);
        shard_events_look(events, now_ms += 1000);
    }
}

static void give_lead(uint32_t group, uint32_t to)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.groups = &group;
    transfer.nodes = &to;
    transfer.n_groups = transfer.n_nodes = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    trio_send(trio, trio_leader(trio, group), WIRE_TYPE_PLACE, &place.base);
    run(2);
    cr_assert_eq(trio_leader(trio, group), to);
}

/* Node 1 leads both groups afterwards. */
static void begin(void)
{
    trio = trio_new(1);
    trio_config(trio)->replace_after_ms = REPLACE_AFTER_MS;
    trio_config(trio)->snapshot_chunk_bytes = 2400;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    events = shard_events_new(trio_node(trio, 1), 1, "data");
    give_lead(0, 1);
    give_lead(GROUP, 1);
}

static void end(void)
{
    shard_events_free(events);
    trio_free(trio);
}

Test(node_events, a_healthy_node_logs_nothing, .init = begin, .fini = end)
{
    run(70);
    LOGGED_EXPECT(0, "event=");
}

Test(node_events, a_condition_is_told_each_minute, .init = begin, .fini = end)
{
    trio_kill(trio, 3);
    run(130);
    LOGGED_EXPECT(3, "event=node_silent node=1 node_ids=\"3\" ");
    LOGGED_EXPECT(2, "event=replacement_blocked node=1 of_node=3 replicas=2 ");
    LOGGED_EXPECT(3, "event=group_degraded node=1 group_ids=\"0,1\" ");
    LOGGED_EXPECT(8, "event=");
    trio_start(trio, 3);
    run(3);
    LOGGED_EXPECT(1, "event=node_heard node=1 node_ids=\"3\" after_s=131");
    LOGGED_EXPECT(1, "event=replacement_unblocked");
    LOGGED_EXPECT(1, "event=group_whole");
}

Test(node_events, a_lost_majority, .init = begin, .fini = end)
{
    trio_isolate(trio, 1, true);
    run(10);
    LOGGED_EXPECT(2, "why=\"this node has not heard a majority in time\"");
    LOGGED_EXPECT(1, "node_ids=\"2,3\" for_s=3 others_heard=0 ");
    LOGGED_EXPECT(
        1, "event=group_leaderless node=1 group_ids=\"0,1\" count=2 for_s=3 why=\"no "
           "majority: this node reaches 1 of the 3 voters of shard 0; unreachable nodes: 2, 3\"");
    trio_isolate(trio, 1, false);
    run(3);
    LOGGED_EXPECT(1, "event=group_has_leader node=1 group_ids=\"0,1\" count=2 after_s=9");
}

/* During a swap, the new voters have a majority, but the old ones have none. */
Test(node_events, both_sets_of_joint_voters_count, .fini = end)
{
    trio = trio_new(1);
    trio_init_with_dead_node(trio);
    events = shard_events_new(trio_node(trio, 1), 1, "data");
    trio_move_replica(trio, GROUP, TRIO_DEAD_NODE, 3);
    const struct consensus_members *members = shard_node_members(trio_node(trio, 1), GROUP);
    for (int ms = 0; ms < 5000 && !(members->count == 4 && members->list[3].voter); ms++)
        trio_run(trio, 1);
    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_kill(trio, 2);
    run(10);
    LOGGED_EXPECT(1, "this node reaches 1 of the 3 voters of shard 1; unreachable nodes: 2, 4");
}

Test(node_events, leaders_say_why, .init = begin, .fini = end)
{
    give_lead(GROUP, 2);
    LOGGED_EXPECT(
        1, "leads_no_more node=1 group=1 why=\"an operator has asked for it; node 2 leads now\"");
    give_lead(GROUP, 1);
    LOGGED_EXPECT(1, "leads node=1 group=1 why=\"node 2 led before, and has handed over or");
}

static void restart_with_a_lost_replica(void)
{
    shard_events_free(events);
    store_kv_flush(trio_kv(trio, 1));
    trio_kill(trio, 1);
    trio_disk_rot(trio, 1, GROUP);
    trio_start(trio, 1);
    events = shard_events_new(trio_node(trio, 1), 1, "data");
}

Test(node_events, a_lost_replica_is_rebuilt, .init = begin, .fini = end)
{
    restart_with_a_lost_replica();
    run(20);
    cr_assert_gt(logged_count("event=replacement_ordered node=1 of_node=1 replicas=1 "), 0);
    LOGGED_EXPECT(1, "event=snapshot_begins node=1 group=1 ");
    LOGGED_EXPECT(1, "event=snapshot_installed node=1 group=1 ");
    LOGGED_EXPECT(0, "level=error");
}

Test(node_events, a_snapshot_whose_sender_falls_silent_fails, .init = begin, .fini = end)
{
    restart_with_a_lost_replica();
    for (int ms = 0;
         ms < 20000 && shard_node_install_stage(trio_node(trio, 1), GROUP) == SNAPSHOT_NO_STAGE;
         ms++)
        trio_run(trio, 1);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    run(40);
    LOGGED_EXPECT(1, "event=snapshot_failed node=1 group=1 ");
    trio_lose(trio, 0);
    run(5);
    LOGGED_EXPECT(1, "event=snapshot_installed node=1 group=1 ");
}
