/* Whole nodes with faults that last. At first node n leads shard n. */
#include <criterion/criterion.h>

#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"
#include "tests/sim/store/sim_kv.h"

enum { STEP_MS = 50 };

static struct trio *trio;
static struct trio_txn_keys keys;
static uint64_t number;
static bool writes, was_any_slow;

static struct machine {
    /* In each period, the fault is on for the first `on_ms`. */
    void (*fault)(struct trio *trio, uint32_t id, bool is_on);
    uint32_t on_ms, period_ms, offset_ms;
    bool is_on;
    uint32_t read_ms, readers; /* Clients read from its disk while it leads shard 1. */
    uint32_t overtaken_ms; /* One more read is open all the time, and each time takes so long. */
    uint64_t reads_end_ms, overtaken_end_ms;
    struct store_fetcher_stats reads;
} machines[TRIO_NODES + 1];

static void begin(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    trio_check_rarely(trio);
    keys = trio_txn_keys(trio, "k");
}

static void end(void)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        trio_disk_hold(trio, id, false);
    trio_free(trio);
}

TestSuite(node_progress, .init = begin, .fini = end);

static struct shard_speed speed(uint32_t id)
{
    return shard_node_speed(trio_node(trio, id));
}

static void read_disk(uint32_t id)
{
    struct machine *machine = &machines[id];
    if (trio_now_ms(trio) >= machine->reads_end_ms) {
        machine->reads.fetched += machine->reads.reading;
        machine->reads.reading =
            trio_leader(trio, 1) == id ? machine->readers : speed(id).wants_read;
        machine->reads.begun += machine->reads.reading;
        if (machine->reads.reading > 0)
            machine->reads_end_ms = trio_now_ms(trio) + machine->read_ms;
    }
    if (machine->overtaken_ms == 0) {
        machine->reads.ended_through = machine->reads.fetched;
    } else if (trio_now_ms(trio) >= machine->overtaken_end_ms) {
        machine->overtaken_end_ms = trio_now_ms(trio) + machine->overtaken_ms;
        machine->reads.ended_through = machine->reads.begun++;
    }
    struct store_fetcher_stats stats = machine->reads;
    stats.reading += machine->overtaken_ms > 0;
    shard_node_fetch_facts(trio_node(trio, id), stats);
}

static void run(uint64_t ms)
{
    for (uint64_t end_ms = trio_now_ms(trio) + ms; trio_now_ms(trio) < end_ms;
         trio_run(trio, STEP_MS)) {
        for (uint32_t id = 1; id <= TRIO_NODES; id++) {
            struct machine *machine = &machines[id];
            bool is_on =
                machine->on_ms > 0 &&
                (trio_now_ms(trio) + machine->offset_ms) % machine->period_ms < machine->on_ms;
            if (is_on != machine->is_on)
                machine->fault(trio, id, is_on);
            machine->is_on = is_on;
            read_disk(id);
            was_any_slow |= speed(id).is_slow;
        }
        const struct wire_op op = trio_txn_add(keys.names[0], 1);
        if (writes && trio_leader(trio, 1) != 0)
            trio_request_burst(trio, trio_leader(trio, 1), 1, ++number, &op, 1);
    }
}

static void expect_handover(uint64_t within_ms, const char *cause)
{
    for (uint64_t ms = 0; ms < within_ms && trio_leader(trio, 1) <= 1; ms += STEP_MS)
        run(STEP_MS);
    cr_assert_gt(trio_leader(trio, 1), 1);
    cr_assert(speed(1).is_slow && !speed(2).is_slow && !speed(3).is_slow);
    cr_assert_str_eq(trio_status(trio, 1)->slow_cause, cause);
}

/* Probes keep the mark while no client writes. The mark and the probes end with the fault. */
Test(node_progress, a_disk_that_stutters_loses_its_shards)
{
    machines[1] = (struct machine){.fault = trio_disk_hold, .on_ms = 1000, .period_ms = 2000};
    writes = true;
    expect_handover(10000, "sync");
    writes = false;
    run(22000);
    cr_assert(speed(1).is_slow);
    machines[1].on_ms = 0;
    run(4000);
    uint64_t syncs = trio_syncs(trio);
    run(2000);
    cr_assert(!speed(1).is_slow && trio_syncs(trio) == syncs);
}

Test(node_progress, disks_that_stutter_in_turn_keep_their_shards)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        machines[id] = (struct machine){
            .fault = trio_disk_hold, .on_ms = 700, .period_ms = 2100, .offset_ms = id * 700};
    writes = true;
    run(20000);
    cr_assert_not(was_any_slow);
}

Test(node_progress, a_follower_with_a_backlog_is_slow_only_once_its_log_stops)
{
    static const uint8_t value[40 << 10];
    const struct wire_op op = {.type = WIRE_OP_PUT,
                               .key = base_bytes_text(keys.names[0]),
                               .value = {value, sizeof(value)}};
    trio_txn_lead(trio, 3, 2);
    for (int i = 0; i < 12; i++) {
        cr_assert(i > 6 || !was_any_slow);
        if (i < 6)
            trio_disk_hold(trio, 3, true); /* This also stores the batches that wait. */
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
        run(1500);
    }
    cr_assert(speed(3).is_slow);
}

/* Each change of the map would have to pass that backlog. */
Test(node_progress, a_follower_with_a_backlog_gives_shard_0_away)
{
    static const uint8_t value[40 << 10];
    const struct wire_op op = {.type = WIRE_OP_PUT,
                               .key = base_bytes_text(keys.names[0]),
                               .value = {value, sizeof(value)}};
    trio_txn_lead(trio, 3, 2);
    if (trio_leader(trio, 0) != 3)
        trio_txn_lead(trio, 0, 3);
    for (int i = 0; i < 5; i++) {
        trio_disk_hold(trio, 3, true); /* This also stores the batches that wait. */
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
        run(1500);
    }
    cr_assert(trio_leader(trio, 0) == 1 || trio_leader(trio, 0) == 2);
}

/* Node 1 flushes amid many writes, which excuses its slow syncs for the next seconds. */
static void run_flush(void)
{
    static const uint8_t value[40 << 10];
    const struct store_intake_facts facts = {
        .is_flushing = true, .unflushed_bytes_max = 1 << 30, .file_size = 64 << 20};
    const struct wire_op op = {.type = WIRE_OP_PUT,
                               .key = base_bytes_text(keys.names[1]),
                               .value = {value, sizeof(value)}};
    writes = true;
    for (int i = 0; i < 40; i++) {
        trio_request_burst(trio, 2, 2, ++number, &op, 1);
        shard_node_store_facts(trio_node(trio, 1), &facts, trio_now_ms(trio));
        run(STEP_MS);
    }
}

Test(node_progress, a_flush_excuses_a_sync_only_until_it_counts_as_hanging)
{
    run_flush();
    trio_disk_hold(trio, 1, true);
    run(1900);
    cr_assert_not(was_any_slow);
    expect_handover(700, "sync");
}

Test(node_progress, followers_whose_syncs_hang_too_get_no_shard)
{
    writes = true;
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        trio_disk_hold(trio, id, true);
    run(10000);
    cr_assert_not(was_any_slow);
}

Test(node_progress, reads_that_hang_end_the_leadership)
{
    machines[1] = (struct machine){.read_ms = 60000, .readers = 1};
    expect_handover(2600, "read");
}

Test(node_progress, one_read_that_hangs_among_quick_ones_ends_the_leadership)
{
    machines[1] = (struct machine){.read_ms = 1, .readers = 4, .overtaken_ms = 60000};
    expect_handover(2600, "read");
}

Test(node_progress, reads_that_wait_behind_many_others_are_no_stall)
{
    machines[1] = (struct machine){.read_ms = 100, .readers = 127, .overtaken_ms = 1500};
    run(10000);
    cr_assert_not(was_any_slow);
}

Test(node_progress, slow_reads_end_the_leadership)
{
    machines[1] = (struct machine){.read_ms = 200, .readers = 4};
    expect_handover(7000, "read");
}

/* Only probes show that the followers are no better, also after their first measurements have expired. */
Test(node_progress, followers_that_read_as_slowly_get_no_shard)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        machines[id] = (struct machine){.read_ms = 400, .readers = 1};
    run(35000);
    cr_assert_not(was_any_slow);
}

Test(node_progress, followers_whose_reads_hang_too_get_no_shard)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        machines[id] = (struct machine){.read_ms = 60000, .readers = 1};
    run(10000);
    cr_assert_not(was_any_slow);
}

Test(node_progress, a_disk_that_is_busy_with_many_reads_is_not_slow)
{
    machines[1] = (struct machine){.read_ms = 250, .readers = 128};
    run(10000);
    cr_assert_not(was_any_slow);
}

static void refuse_writes(struct trio *of, uint32_t id, bool refuses)
{
    store_sim_kv_faults_set(trio_kv(of, id),
                            (struct store_sim_kv_faults){.write_busy_ppm = refuses ? 1000000 : 0});
}

/* The follower may only be catching up, and no client waits for it. */
Test(node_progress, a_store_that_takes_no_writes_counts_only_on_a_leader)
{
    trio_txn_lead(trio, 3, 2);
    machines[1] = machines[3] =
        (struct machine){.fault = refuse_writes, .on_ms = 1, .period_ms = 1};
    writes = true;
    expect_handover(2600, "apply");
    cr_assert_eq(trio_leader(trio, 1), 2);
}

/* Each peer has one bad link too, but only node 1 has two. */
Test(node_progress, links_that_stall_mark_only_their_common_node)
{
    machines[1] = (struct machine){.fault = trio_isolate, .on_ms = 300, .period_ms = 1000};
    run(8000);
    expect_handover(0, "link");
}

/* Node 1 syncs every `own_ms`, and its peers every 150 ms. */
static void run_queued_logs(uint32_t own_ms, uint64_t ms)
{
    static const uint8_t value[40 << 10];
    for (uint64_t at_ms = 0; at_ms < ms; at_ms += STEP_MS) {
        for (uint32_t id = 1; id <= TRIO_NODES; id++) {
            if (at_ms % (id == 1 ? own_ms : 150) == 0)
                trio_disk_hold(trio, id, true); /* This also stores the batches that wait. */
        }
        const struct wire_op op = {.type = WIRE_OP_PUT,
                                   .key = base_bytes_text(keys.names[0]),
                                   .value = {value, at_ms < 200 ? sizeof(value) : 1}};
        trio_request_burst(trio, 1, 1, ++number, &op, 1);
        run(STEP_MS);
    }
}

/* The first part ends before the rule for repeated stalls applies, so only the usual wait counts. */
Test(node_progress, under_bulk_only_a_stalled_node_hands_over_to_a_queued_log)
{
    run_queued_logs(900, 4500);
    cr_assert(!was_any_slow && trio_leader(trio, 1) == 1);
    run_queued_logs(4000, 8000);
    cr_assert(speed(1).is_slow);
}

/* Nodes 1 and 2 store the only data shard, and node 3 has only shard 0. Node 1 leads both shards. */
static void begin_with_idle_node(void)
{
    struct cluster_map map;
    trio = trio_new(1);
    trio_check_rarely(trio);
    cluster_map_init(&map, base_allocator_system());
    cluster_map_copy(&map, trio_map(trio));
    map.groups[1].replica_count = 2;
    map.groups[0].replicas[1] = map.groups[0].replicas[2];
    map.groups[0].replica_count = 2;
    trio_init_with(trio, &map);
    cluster_map_fini(&map);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    for (uint32_t group = 0; group <= 1; group++) {
        if (trio_leader(trio, group) != 1)
            trio_txn_lead(trio, group, 1);
    }
}

TestSuite(node_progress_idle, .init = begin_with_idle_node, .fini = end);

/* Nodes 1 to `last` sync every `sync_ms`. Two large values in every 4 s count as bulk. */
static void run_bulk(uint32_t last, uint32_t sync_ms, uint64_t ms)
{
    static const uint8_t value[40 << 10];
    for (uint64_t at_ms = 0; at_ms < ms; at_ms += STEP_MS) {
        for (uint32_t id = 1; id <= last && at_ms % sync_ms == 0; id++)
            trio_disk_hold(trio, id, true); /* This also stores the batches that wait. */
        const struct wire_op op = {.type = WIRE_OP_PUT,
                                   .key = base_bytes_text("k"),
                                   .value = {value, at_ms % 4000 == 0 ? sizeof(value) : 1}};
        for (int i = 0; i < 2 && trio_leader(trio, 1) != 0; i++)
            trio_request_burst(trio, trio_leader(trio, 1), 1, ++number, &op, 1);
        run(STEP_MS);
    }
}

Test(node_progress_idle, under_bulk_only_a_stalled_node_is_slow_beside_an_idle_one)
{
    run_bulk(2, 250, 10000);
    cr_assert(!was_any_slow && trio_leader(trio, 0) == 1);
    run_bulk(2, 4000, 4000);
    cr_assert(speed(1).is_slow);
}

Test(node_progress_idle, a_disk_that_is_slow_for_the_same_bulk_loses_shard_0_too)
{
    run_bulk(1, 100, 7000);
    cr_assert(trio_leader(trio, 1) == 2 && trio_leader(trio, 0) == 3);
    cr_assert(speed(1).is_slow);
}

/* The new replica on node 3 gets no snapshot, so its log stays idle. */
Test(node_progress_idle, a_busy_node_is_not_slow_beside_one_that_is_being_rebuilt)
{
    uint64_t replica = trio_newest_map(trio)->groups[1].replicas[1].id;
    Torc__Wire__ReplaceReplicas order = TORC__WIRE__REPLACE_REPLICAS__INIT;
    order.replicas = &replica;
    order.nodes = &(uint32_t){3};
    order.n_replicas = order.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &order;
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    trio_change(trio, &place);
    run_bulk(2, 250, 8000);
    cr_assert(trio_sent(trio, WIRE_TYPE_SNAPSHOT) > 0 && !was_any_slow);
}
