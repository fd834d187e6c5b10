/* Three nodes that rebuild a replica while a client writes. The tests measure each log and disk as a driver does. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "shard/node/node_int.h"
#include "shard/node/repair/repair_int.h"
#include "tests/lib/trio_map.h"

#define MIB          (UINT64_C(1) << 20)
#define LOG_SIZE_MAX (2 * MIB)
#define NEEDED_BYTES (4 * MIB) /* With less free space, a disk is full. */

enum {
    GROUP = 1,
    VALUE_SIZE = 20000,
    STEP_MS = 20,       /* The client writes one value in this time: 1 MB/s. */
    COPY_RATE = 200000, /* So a copy takes 10 s. */
    WINDOW_ENTRIES = 4,
    SLOW_LOAD_MS = 100, /* A replica then catches up with 0.8 MB/s. */
};

static struct trio *trio;
static uint32_t leader, receiver, other;
static uint64_t key_count = 100;
static uint64_t sent, steps, capped_steps, disk_bytes, longest_log;

static struct node_replica *replica_on(uint32_t node)
{
    return node_find_replica(&trio_node(trio, node)->core, GROUP);
}

static struct shard_snapshot_counts snapshots(void)
{
    const struct node_replica *replica = replica_on(receiver);
    return replica == NULL ? (struct shard_snapshot_counts){0} : node_snapshot_counts(replica);
}

static void measure(uint32_t node)
{
    uint64_t bytes = trio_log_bytes(trio, node);
    shard_node_log_facts(trio_node(trio, node), bytes, 0, 0);
    if (node == receiver)
        return;
    longest_log = bytes > longest_log ? bytes : longest_log;
    cr_assert_leq(bytes + NEEDED_BYTES, disk_bytes, "the disk of node %u is full", node);
    shard_node_disk_room(trio_node(trio, node), disk_bytes - bytes, NEEDED_BYTES);
}

/* The client sends its next write when the last one is done, or seems lost. */
static void write_for(uint64_t ms)
{
    static const uint8_t value[VALUE_SIZE];
    static uint64_t done, sent_ms;
    for (uint64_t end = steps + ms / STEP_MS; steps < end; steps++) {
        uint32_t to = trio_leader(trio, GROUP);
        if (to != 0 &&
            (sent == 0 || trio_done(trio) > done || trio_now_ms(trio) > sent_ms + 1000)) {
            char key[16];
            (void)snprintf(key, sizeof(key), "key%u", (unsigned)(sent % key_count));
            struct wire_op op = {.type = WIRE_OP_PUT,
                                 .key = base_bytes_text(key),
                                 .value = base_bytes_of(value, sizeof(value))};
            done = trio_done(trio);
            sent_ms = trio_now_ms(trio);
            trio_request_burst(trio, to, GROUP, ++sent, &op, 1);
        }
        capped_steps += to != 0 && replica_on(to)->write_cap != 0;
        trio_run(trio, STEP_MS);
        for (uint32_t node = 1; node <= TRIO_NODES && steps % (1000 / STEP_MS) == 0; node++) {
            if (trio_node(trio, node) != NULL)
                measure(node);
        }
    }
}

/* Returns how long it took. */
static uint64_t write_until(bool (*holds)(void))
{
    uint64_t ms = 0;
    for (; !holds(); ms += STEP_MS) {
        cr_assert_lt(ms, 120000);
        write_for(STEP_MS);
    }
    return ms;
}

static bool copies(void)
{
    return snapshots().begun > 0;
}

static bool has_copied(void)
{
    return snapshots().installed > 0;
}

static bool has_caught_up(void)
{
    struct consensus_info own, others;
    return shard_node_replica_info(trio_node(trio, receiver), GROUP, &own) &&
           shard_node_replica_info(trio_node(trio, other), GROUP, &others) &&
           own.applied >= others.applied;
}

static void restart(uint32_t node)
{
    trio_kill(trio, node);
    trio_start(trio, node);
}

static void start(uint32_t consensus, uint64_t copy_rate)
{
    sent = steps = capped_steps = longest_log = receiver = 0;
    disk_bytes = 1000 * MIB;
    trio = trio_new(1);
    trio_check_rarely(trio);
    trio_config(trio)->snapshot_chunk_bytes = 60000;
    trio_config(trio)->log_size_max = LOG_SIZE_MAX;
    trio_config(trio)->flush_bytes = LOG_SIZE_MAX / 8;
    trio_config(trio)->rebuild_rate_max = copy_rate;
    trio_config(trio)->timing.window_entries_max = WINDOW_ENTRIES;
    trio_config(trio)->timing.cache_bytes_max = MIB / 4;
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        restart(node);
    struct cluster_map map;
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.groups[GROUP].consensus = consensus;
    trio_run(trio, 50);
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    cr_assert(trio_run_until_serving(trio, 5000));
    write_for(key_count * STEP_MS + 500);
    leader = trio_leader(trio, GROUP);
    receiver = leader % TRIO_NODES + 1;
    other = receiver % TRIO_NODES + 1;
}

/* The receiver is a new replica, as in a repair, a drain or a growth. */
static void replace(void)
{
    uint64_t old = replica_on(receiver)->replica;
    Torc__Wire__ReplaceReplicas order = TORC__WIRE__REPLACE_REPLICAS__INIT;
    order.replicas = &old;
    order.nodes = &receiver;
    order.n_replicas = order.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &order;
    trio_change(trio, &place);
    write_until(copies);
}

/* The receiver is a voter that was away for too long. */
static void leave_behind(void)
{
    trio_kill(trio, receiver);
    write_for(5000);
    trio_start(trio, receiver);
    write_until(copies);
}

static const Torc__Wire__Rebuild *status(void)
{
    return trio_status(trio, receiver)->replicas[GROUP]->rebuild;
}

/* Without a backlog, a log exceeds its limit only by what arrives while it is trimmed. */
static void expect_released(void)
{
    capped_steps = longest_log = 0;
    write_for(1000);
    cr_assert_eq(capped_steps, 0);
    cr_assert_lt(longest_log, 3 * LOG_SIZE_MAX);
}

/* Checks that the rebuild ends, and that the receiver's process has begun so many snapshots. */
static void finish(uint32_t begun)
{
    write_until(has_caught_up);
    write_for(2500);
    cr_assert_eq(snapshots().begun, begun);
    cr_assert_null(status());
    expect_released();
    trio_run(trio, 500);
    uint64_t hash = trio_status(trio, other)->replicas[GROUP]->state_hash;
    cr_assert_eq(trio_status(trio, receiver)->replicas[GROUP]->state_hash, hash);
    cr_assert(shard_group_member_on(replica_on(other)->consensus, receiver)->voter);
    trio_free(trio);
}

/* With room, that slows no writer. */
Test(backlogs, four_times_the_log_need_one_snapshot)
{
    for (int round = 0; round < 4; round++) {
        start(round % 2 == 0 ? CLUSTER_CONSENSUS_PAXOS : CLUSTER_CONSENSUS_RAFT, COPY_RATE);
        (round < 2 ? replace : leave_behind)();
        uint64_t before = trio_done(trio);
        write_until(has_copied);
        cr_assert_gt((trio_done(trio) - before) * VALUE_SIZE, 4 * LOG_SIZE_MAX);
        cr_assert_eq(capped_steps, 0);
        finish(1);
    }
}

/* A sender whose store stalls takes its snapshot below a slot that all members have stored already. */
Test(backlogs, entries_below_the_floor_stay_for_a_snapshot)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE);
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, leader), GROUP, &info));
    trio_lose(trio, WIRE_TYPE_SNAPSHOT); /* The receiver would say that it needs nothing. */
    node_backlogs_note_copy(trio_node(trio, leader)->repair, replica_on(leader),
                            (struct node_remote){receiver, replica_on(receiver)->replica},
                            info.applied, true /* has_advanced */);
    write_for(2000);
    cr_assert_gt(trio_trimmed(trio, other, GROUP), info.applied);
    cr_assert_leq(trio_trimmed(trio, leader, GROUP), info.applied);
    trio_free(trio);
}

/* The voter that does not send restarts, and then leads. */
Test(backlogs, every_voter_keeps_the_entries)
{
    start(CLUSTER_CONSENSUS_RAFT, COPY_RATE);
    leave_behind();
    write_for(5000);
    restart(other);
    measure(other);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    write_for(2500);
    trio_lose(trio, 0);
    cr_assert_eq(
        node_hand_over_to(&trio_node(trio, leader)->core, replica_on(leader), other, "a test"),
        TORC_OK);
    write_until(has_copied);
    cr_assert_eq(trio_leader(trio, GROUP), other);
    finish(1);
}

/* The client alone is faster than the catch-up. The status tells the time left within a quarter. */
Test(backlogs, a_replica_that_does_not_gain_slows_the_writers)
{
    for (uint32_t consensus = CLUSTER_CONSENSUS_PAXOS; consensus <= CLUSTER_CONSENSUS_RAFT;
         consensus++) {
        start(consensus, UINT64_C(2) * COPY_RATE);
        replace();
        trio_delay_loads(trio, SLOW_LOAD_MS);
        write_for(3000);
        cr_assert(status()->behind_bytes > 2 * MIB && status()->catch_up_ms > 0);
        write_until(has_copied);
        write_for(4000);
        cr_assert(status()->catches_up);
        uint64_t told_ms = status()->catch_up_ms, before = trio_done(trio);
        uint64_t took_ms = write_until(has_caught_up);
        cr_assert(4 * told_ms > 3 * took_ms && 4 * told_ms < 5 * took_ms, "%u, %u",
                  (unsigned)told_ms, (unsigned)took_ms);
        cr_assert_gt(trio_done(trio) - before, took_ms / STEP_MS / 3);
        finish(1);
    }
}

Test(backlogs, a_restart_during_the_catch_up_needs_no_snapshot)
{
    start(CLUSTER_CONSENSUS_PAXOS, UINT64_C(2) * COPY_RATE);
    leave_behind();
    trio_delay_loads(trio, SLOW_LOAD_MS);
    write_until(has_copied);
    write_for(2000);
    restart(receiver);
    finish(0);
}

/* The client would write 20 MB during the copy. */
Test(backlogs, a_small_disk_slows_the_writers)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE / 2);
    disk_bytes = 20 * MIB;
    replace();
    write_until(has_copied);
    cr_assert_gt(longest_log, 2 * LOG_SIZE_MAX);
    finish(1);
}

/* The client would write 20 times log_size_max during the copy. */
Test(backlogs, the_log_is_bounded_on_a_large_disk)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE / 4);
    replace();
    write_until(has_copied);
    cr_assert_lt(longest_log, 12 * LOG_SIZE_MAX);
    finish(1);
}

/* Other files take the room. The useless copy ends at once, and the status names the next one. */
Test(backlogs, a_disk_without_room_drops_the_entries)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE / 2);
    replace();
    write_for(9000);
    disk_bytes = 16 * MIB;
    write_for(4000);
    cr_assert_eq(status()->copies, 2);
    cr_assert_eq(snapshots().installed, 0);
    finish(2);
}

Test(backlogs, a_receiver_that_dies_in_the_copy_is_forgotten)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE);
    replace();
    write_for(3000);
    trio_kill(trio, receiver);
    write_for(20000);
    expect_released();
    trio_free(trio);
}

/* The receiver still reports. Writers are free after seconds, and the logs after a minute. */
Test(backlogs, a_receiver_that_stalls_is_given_up)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE);
    replace();
    trio_delay_loads(trio, SLOW_LOAD_MS);
    write_until(has_copied);
    write_for(1500);
    cr_assert_neq(replica_on(leader)->write_cap, 0);
    trio_delay_loads(trio, UINT32_MAX);
    trio_run(trio, 4000);
    cr_assert_eq(replica_on(leader)->write_cap, 0);
    uint64_t needed = trio_status(trio, receiver)->replicas[GROUP]->durable;
    trio_run(trio, 50000);
    write_for(3000);
    cr_assert_leq(trio_trimmed(trio, leader, GROUP), needed);
    write_for(6000);
    cr_assert_gt(trio_trimmed(trio, leader, GROUP), needed);
    trio_free(trio);
}

/* The placement group shares the log. Its voter on the receiver's node lags while the backlog makes the log long. */
Test(backlogs, other_groups_keep_their_entries_too)
{
    start(CLUSTER_CONSENSUS_PAXOS, COPY_RATE);
    leave_behind();
    write_for(6000);
    uint64_t had = trio_status(trio, receiver)->replicas[0]->durable;
    trio_kill(trio, receiver);
    write_for(1500);
    for (int i = 0; i < 12; i++)
        trio_order(trio, 0, GROUP);
    write_for(3000);
    cr_assert_gt(trio_status(trio, leader)->replicas[0]->durable, had + 8);
    cr_assert_leq(trio_trimmed(trio, leader, 0), had);
    trio_free(trio);
}

/* Returns the bytes of a snapshot that arrive in one period of rests, beside a read every `interval_ms`. */
static uint64_t copied_beside_reads(struct move_processors processors, uint32_t interval_ms)
{
    struct wire_op op = {.type = WIRE_OP_GET, .key = base_bytes_text("absent")};
    uint64_t before = shard_node_counters(trio_node(trio, receiver))->snapshot_bytes;
    shard_node_processors(trio_node(trio, leader), processors);
    for (uint32_t ms = 0; ms < MOVE_PACE_PERIOD_MS; ms += interval_ms) {
        trio_request_burst(trio, leader, GROUP, ++sent, &op, 1);
        trio_run(trio, interval_ms);
    }
    cr_assert_not(has_copied());
    return shard_node_counters(trio_node(trio, receiver))->snapshot_bytes - before;
}

/* The trio sends a chunk of one value in each millisecond, which is over twice the floor of one CPU. */
Test(backlogs, a_copy_rests_only_for_clients_that_keep_the_node_busy)
{
    const uint64_t floor_bytes = 8 * MIB * MOVE_PACE_PERIOD_MS / 1000;
    const struct move_processors idle = {1, 10}, busy = {1, 100}, two_busy = {2, 100};
    key_count = 2400;
    start(CLUSTER_CONSENSUS_PAXOS, 0 /* copy_rate */);
    replace();
    cr_assert_gt(copied_beside_reads(idle, 2), 2 * floor_bytes);
    uint64_t full = copied_beside_reads(busy, 200);
    cr_assert_gt(full, 2 * floor_bytes);
    copied_beside_reads(busy, 2);
    uint64_t shared = copied_beside_reads(busy, 2);
    cr_assert(100 * shared > 65 * full && 100 * shared < 75 * full, "%u of %u", (unsigned)shared,
              (unsigned)full);
    /* The floor of two CPUs is above that share. */
    copied_beside_reads(two_busy, 2);
    uint64_t floored = copied_beside_reads(two_busy, 2);
    cr_assert(10 * floored > 9 * 2 * floor_bytes && 10 * floored > 11 * shared && floored < full,
              "%u", (unsigned)floored);
    trio_free(trio);
}
