/* Three nodes that rebuild and replace replicas, hand groups over, and let idle groups rest. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/trio_map.h"

enum { GROUP = 1, REPLACE_AFTER_MS = 4000, LOG_SIZE_MAX = 32 << 10 };

static struct trio *trio;
static uint32_t leader, follower;

static void put_many(unsigned count)
{
    static uint64_t number;
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        struct trio_answer answer;
        snprintf(key, sizeof(key), "key%u", i);
        struct wire_op op = {
            .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("value")};
        cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
}

static void start(void)
{
    trio = trio_new(1);
    trio_config(trio)->snapshot_chunk_bytes = 2400;
    trio_config(trio)->log_size_max = LOG_SIZE_MAX;
    trio_config(trio)->replace_after_ms = REPLACE_AFTER_MS;
    trio_config(trio)->timing.rest_interval_ms = 3000;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    put_many(20);
    leader = trio_leader(trio, GROUP);
    follower = leader % TRIO_NODES + 1;
}

static struct consensus_info info_of(uint32_t node)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, node), GROUP, &info));
    return info;
}

static uint64_t replica_on(uint32_t node, uint32_t group)
{
    return cluster_map_replica_on(&trio_newest_map(trio)->groups[group], node)->id;
}

/* Checks that all replicas vote and are equal, also after a restart of all nodes. */
static void finish(void)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_run(trio, 2000);
    for (uint32_t group = 0; group <= GROUP; group++) {
        uint64_t hash = trio_status(trio, 1)->replicas[group]->state_hash;
        for (uint32_t node = 1; node <= TRIO_NODES; node++) {
            const Torc__Wire__ReplicaStatus *status = trio_status(trio, node)->replicas[group];
            cr_assert_str_empty(status->trouble);
            cr_assert_eq(status->state_hash, hash);
            cr_assert(trio_newest_map(trio)->groups[group].replicas[node - 1].voter);
            cr_assert(shard_node_members(trio_node(trio, 1), group)->list[node - 1].voter);
        }
    }
    trio_free(trio);
}

/* Has the logs of all running nodes drop what they may. */
static void overflow_logs(void)
{
    for (int i = 0; i < 6; i++) {
        for (uint32_t node = 1; node <= TRIO_NODES; node++) {
            if (trio_node(trio, node) == NULL)
                continue;
            store_kv_flush(trio_kv(trio, node));
            shard_node_log_facts(trio_node(trio, node), LOG_SIZE_MAX + 1, 0, 0);
        }
        trio_run(trio, 500);
    }
}

static void leave_follower_behind_until(enum snapshot_stage stage)
{
    trio_kill(trio, follower);
    put_many(150);
    overflow_logs();
    trio_start(trio, follower);
    for (int ms = 0;
         ms < 5000 && shard_node_install_stage(trio_node(trio, follower), GROUP) != stage; ms++)
        trio_run(trio, 1);
    cr_assert_eq(shard_node_install_stage(trio_node(trio, follower), GROUP), stage);
}

/* A voter that needs dropped entries comes back by itself, whichever side restarts at any stage. */
Test(node_repair, a_voter_behind_the_log_gets_a_snapshot)
{
    for (enum snapshot_stage stage = SNAPSHOT_MARKING; stage <= SNAPSHOT_FLUSHING; stage++) {
        for (int sender_dies = 0; sender_dies <= 1; sender_dies++) {
            start();
            leave_follower_behind_until(stage);
            store_kv_flush(trio_kv(trio, follower));
            trio_kill(trio, sender_dies ? leader : follower);
            trio_start(trio, sender_dies ? leader : follower);
            trio_run(trio, 3000);
            cr_assert_eq(info_of(follower).applied, info_of(leader).applied);
            finish();
        }
    }
}

static void set_free(uint32_t node, uint64_t free_bytes)
{
    shard_node_disk_room(trio_node(trio, node), free_bytes, 100 /* needed_bytes */);
}

static uint64_t missing_on(uint32_t node)
{
    return shard_node_counters(trio_node(trio, node))->rebuilds_missing_bytes;
}

/* The disk is not full, but the snapshot would fill it. The voter keeps its old state meanwhile. */
Test(node_repair, a_snapshot_waits_for_room)
{
    start();
    trio_settle(trio);
    trio_run(trio, 3000);
    trio_kill(trio, follower);
    put_many(150);
    overflow_logs();
    trio_start(trio, follower);
    set_free(follower, 300);
    trio_run(trio, 5000);
    cr_assert(missing_on(follower) > 0 && !info_of(follower).installing);
    cr_assert_eq(shard_node_counters(trio_node(trio, follower))->snapshot_bytes, 0);
    set_free(follower, 1 << 20);
    trio_run(trio, 3000);
    cr_assert(missing_on(follower) == 0 && info_of(follower).applied == info_of(leader).applied);
    finish();
}

/* Other data takes the room after the snapshot has begun. */
Test(node_repair, a_snapshot_that_loses_its_room_begins_again)
{
    for (enum snapshot_stage stage = SNAPSHOT_MARKING; stage <= SNAPSHOT_RECEIVING; stage++) {
        start();
        leave_follower_behind_until(stage);
        set_free(follower, 140);
        trio_run(trio, 8000);
        cr_assert(missing_on(follower) > 0 && info_of(follower).installing);
        set_free(follower, 1 << 20);
        trio_run(trio, 3000);
        cr_assert_eq(info_of(follower).applied, info_of(leader).applied);
        finish();
    }
}

/* While a repair waits, the entries for the dead node would fill the disk. */
Test(node_repair, a_tight_disk_keeps_no_entries_for_a_dead_node)
{
    start();
    trio_run(trio, 300);
    uint64_t had = info_of(follower).applied;
    trio_kill(trio, follower);
    put_many(50);
    store_kv_flush(trio_kv(trio, leader));
    set_free(leader, 150);
    trio_run(trio, REPLACE_AFTER_MS / 2);
    cr_assert_leq(trio_trimmed(trio, leader, GROUP), had);
    trio_run(trio, REPLACE_AFTER_MS);
    cr_assert_gt(trio_trimmed(trio, leader, GROUP), had);
    trio_free(trio);
}

/* A rolling restart must not stop the next node while this one lacks its data. */
Test(node_repair, a_node_is_not_ready_until_its_snapshot_has_come)
{
    start();
    leave_follower_behind_until(SNAPSHOT_CLEARING);
    cr_assert_not_null(shard_node_why_not_ready(trio_node(trio, follower)));
    cr_assert_geq(trio_metric(trio, follower, "torc_replicas{state=\"building\"}"), 1);
    trio_run(trio, 3000);
    cr_assert_null(shard_node_why_not_ready(trio_node(trio, follower)));
    cr_assert_eq(trio_metric(trio, follower, "torc_replicas{state=\"building\"}"), 0);
    cr_assert_gt(trio_metric(trio, follower, "torc_copied_bytes_total{kind=\"snapshot\"}"), 750);
    finish();
}

/* The sender's log keeps the entries that follow a snapshot, and the status shows the rebuild. */
Test(node_repair, the_log_keeps_what_follows_a_snapshot)
{
    start();
    leave_follower_behind_until(SNAPSHOT_CLEARING);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    uint64_t slot = info_of(leader).applied;
    put_many(150);
    overflow_logs();
    cr_assert_leq(trio_trimmed(trio, leader, GROUP), slot);
    cr_assert_eq(trio_status(trio, follower)->replicas[GROUP]->rebuild->from_node, leader);
    trio_lose(trio, 0);
    trio_run(trio, 3000);
    finish();
}

/* Counts the messages of a snapshot that is held up for so many writes, and then runs beside a client. */
static uint64_t snapshot_messages_after(unsigned writes)
{
    start();
    leave_follower_behind_until(SNAPSHOT_CLEARING);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    put_many(writes);
    trio_lose(trio, 0);
    uint64_t before = trio_sent(trio, WIRE_TYPE_SNAPSHOT);
    for (int i = 0; i < 10; i++) {
        put_many(1);
        trio_run(trio, 300);
    }
    cr_assert_eq(info_of(follower).applied, info_of(leader).applied);
    uint64_t count = trio_sent(trio, WIRE_TYPE_SNAPSHOT) - before;
    finish();
    return count;
}

/* Beside clients, chunks have a quarter of their size, until half of log_size_max was written. */
Test(node_repair, a_snapshot_stops_giving_way_when_the_log_grows)
{
    uint64_t giving_way = snapshot_messages_after(20), hurrying = snapshot_messages_after(200);
    cr_assert_lt(2 * hurrying, giving_way);
}

/* A replica with a damaged entry or REPLICA record gets a successor after replace_after. */
Test(node_repair, a_lost_replica_is_replaced_by_itself)
{
    for (uint32_t round = 0; round < 4; round++) {
        uint32_t group = round % 2;
        start();
        uint64_t old = replica_on(follower, group);
        store_kv_flush(trio_kv(trio, follower));
        trio_kill(trio, follower);
        (round < 2 ? trio_disk_damage : trio_disk_rot)(trio, follower, group);
        trio_start(trio, follower);
        trio_run(trio, REPLACE_AFTER_MS - 100);
        cr_assert_eq(trio_newest_map(trio)->groups[group].order, 0);
        trio_run(trio, 5000);
        cr_assert_gt(replica_on(follower, group), old);
        finish();
    }
}

/* A leader that is replaced hands over first, and waits while the others would be no majority. */
Test(node_repair, a_change_waits_for_a_majority)
{
    start();
    trio_kill(trio, follower);
    uint64_t old = replica_on(leader, GROUP);
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = &old;
    replace.nodes = &leader;
    replace.n_replicas = replace.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    trio_run(trio, 1000);
    trio_change(trio, &place);
    trio_run(trio, 2000);
    put_many(5);
    cr_assert_str_eq(trio_status(trio, trio_leader(trio, GROUP))->replicas[GROUP]->change_obstacle,
                     "the voters that answer would be no majority after the change");
    trio_start(trio, follower);
    trio_run(trio, 5000);
    cr_assert_gt(replica_on(leader, GROUP), old);
    finish();
}

/* Heartbeats go on while a disk hangs, so only the leader's own measurement moves the group. */
Test(node_repair, a_leader_whose_disk_hangs_hands_over)
{
    start();
    trio_disk_hold(trio, leader, true);
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text("value")};
    trio_request_burst(trio, leader, GROUP, 9999, &op, 1);
    trio_run(trio, 1500);
    cr_assert_eq(trio_leader(trio, GROUP), leader);
    trio_run(trio, 2000);
    cr_assert(trio_status(trio, leader)->slow);
    cr_assert_neq(trio_leader(trio, GROUP), leader);
    put_many(5);
    trio_disk_hold(trio, leader, false);
    finish();
}

/* The leader cannot decide its last entry, but the other two nodes can. */
Test(node_repair, a_leader_whose_disk_hangs_hands_over_with_one_link_cut)
{
    start();
    trio_disk_hold(trio, leader, true);
    trio_cut(trio, leader, follower, true);
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text("value")};
    trio_request_burst(trio, leader, GROUP, 9999, &op, 1);
    trio_run(trio, 3500);
    cr_assert_neq(trio_leader(trio, GROUP), leader);
    put_many(5);
    trio_cut(trio, leader, follower, false);
    trio_disk_hold(trio, leader, false);
    finish();
}

/* Without any client's write, a node counts as slow for just as long as its disk is. Then it stops probing. */
Test(node_repair, an_idle_node_probes_its_slow_disk)
{
    start();
    trio_disk_hold(trio, follower, true);
    put_many(1);
    trio_run(trio, 3500);
    for (int second = 0; second < 100; second++) {
        trio_disk_hold(trio, follower, false);
        trio_disk_hold(trio, follower, true);
        trio_run(trio, 1000);
        cr_assert(trio_status(trio, follower)->slow);
    }
    trio_disk_hold(trio, follower, false);
    trio_run(trio, 3000);
    cr_assert_not(trio_status(trio, follower)->slow);
    uint64_t syncs = trio_syncs(trio);
    trio_run(trio, 3000);
    cr_assert_eq(trio_syncs(trio), syncs);
    trio_kill(trio, follower);
    trio_start(trio, follower);
    trio_run(trio, 2000);
    finish();
}

/* A resting group elects within the usual time, whether its leader stays dead or restarts at once. */
Test(node_repair, the_pulse_wakes_resting_groups)
{
    for (int restarts = 0; restarts <= 1; restarts++) {
        start();
        trio_run(trio, 5000);
        cr_assert(info_of(leader).resting && info_of(follower).resting);
        trio_kill(trio, leader);
        if (restarts)
            trio_start(trio, leader);
        cr_assert(trio_run_until_serving(trio, 700));
        trio_free(trio);
    }
}
