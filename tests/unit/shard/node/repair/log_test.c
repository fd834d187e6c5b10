/* When the log may drop entries, and what the status says of a replica that needs dropped entries,
 * or has no disk space. */
#include <criterion/criterion.h>
#include <string.h>

#include "shard/node/node.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/trio.h"

enum { GROUP = 1, LARGE = 1 << 30 /* The log_size_max of the nodes. */ };

static uint64_t number;

static struct trio *serving(void)
{
    struct trio *trio = trio_new(1);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    return trio;
}

static bool put(struct trio *trio, const char *value)
{
    struct trio_answer answer;
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text("key"), .value = base_bytes_text(value)};
    return trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 500, &answer) &&
           answer.status == WIRE_DONE;
}

static void put_many(struct trio *trio, unsigned count, const char *value)
{
    for (unsigned i = 0; i < count; i++)
        cr_assert(put(trio, value));
}

static struct consensus_info info_of(struct trio *trio, uint32_t node)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, node), GROUP, &info));
    return info;
}

static void flush_all(struct trio *trio)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        if (trio_node(trio, node) != NULL)
            store_kv_flush(trio_kv(trio, node));
    }
}

/* Returns the status of the data replica on a node. */
static const Torc__Wire__ReplicaStatus *replica_status(struct trio *trio, uint32_t node)
{
    const Torc__Wire__StatusReply *status = trio_status(trio, node);
    cr_assert_not_null(status);
    size_t at = 0;
    while (at < status->n_replicas && status->replicas[at]->group != GROUP)
        at++;
    cr_assert_lt(at, status->n_replicas);
    return status->replicas[at];
}

/* The log drops entries only when the flushed state has them. */
Test(node_log, unflushed_entries_stay)
{
    struct trio *trio = serving();
    put_many(trio, 20, "value");
    trio_run(trio, 2000);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        cr_assert_eq(trio_trimmed(trio, node, GROUP), 0);
    uint64_t applied = info_of(trio, 1).applied;
    flush_all(trio);
    trio_run(trio, 2000);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        cr_assert_geq(trio_trimmed(trio, node, GROUP), applied - 1); /* The last one may stay. */
    trio_free(trio);
}

/* While the log is small enough, it also keeps entries that a voter lacks. */
Test(node_log, entries_that_a_voter_lacks_stay)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP), down = leader % TRIO_NODES + 1;
    put_many(trio, 20, "value");
    trio_run(trio, 300);
    uint64_t had = info_of(trio, down).applied;
    trio_kill(trio, down);
    put_many(trio, 100, "value");
    flush_all(trio);
    trio_run(trio, 5000);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        cr_assert_leq(trio_trimmed(trio, node, GROUP), had);
    trio_free(trio);
}

/* The state is flushed when enough was logged. Entries that a start replays count too. Otherwise a
 * process that dies early again and again would replay more at each start. */
Test(node_log, processes_that_die_early_flush_too)
{
    static char value[3500];
    struct trio *trio = serving();
    memset(value, 'v', sizeof(value) - 1);
    uint32_t follower = trio_leader(trio, GROUP) % TRIO_NODES + 1;
    for (int life = 0; life < 2; life++) {
        put_many(trio, 200, value); /* Two thirds of flush_bytes. */
        trio_run(trio, 300);
        if (life == 1)
            break;
        cr_assert_gt(store_sim_kv_unflushed_batches(trio_kv(trio, follower)), 200);
        trio_kill(trio, follower);
        trio_start(trio, follower);
        trio_run(trio, 1000);
    }
    cr_assert_lt(store_sim_kv_unflushed_batches(trio_kv(trio, follower)), 200);
    trio_free(trio);
}

/* A node with a lead flushes while its peers do not. */
Test(node_log, a_lead_brings_the_flush_forward)
{
    static char value[3500];
    struct trio *trio = serving();
    memset(value, 'v', sizeof(value) - 1);
    uint32_t leader = trio_leader(trio, GROUP), follower = leader % TRIO_NODES + 1;
    trio_config(trio)->flush_lead_bytes = trio_config(trio)->flush_bytes / 2;
    trio_kill(trio, follower);
    trio_start(trio, follower);
    trio_run(trio, 1000);
    put_many(trio, 200, value); /* Two thirds of flush_bytes. */
    trio_run(trio, 300);
    cr_assert_gt(store_sim_kv_unflushed_batches(trio_kv(trio, leader)), 200);
    cr_assert_lt(store_sim_kv_unflushed_batches(trio_kv(trio, follower)), 100);
    trio_free(trio);
}

/* Above log_size_max the log drops the oldest quarter of the entries that only a lagging voter
 * needs, once for each time that its size is measured. */
Test(node_log, a_large_log_drops_its_oldest_quarter)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP), down = leader % TRIO_NODES + 1;
    trio_kill(trio, down);
    put_many(trio, 100, "value");
    flush_all(trio);
    trio_run(trio, 1000);
    for (int round = 0; round < 3; round++) {
        uint64_t before = trio_trimmed(trio, leader, GROUP);
        uint64_t last = info_of(trio, leader).majority_floor;
        if (before == 0)
            before = info_of(trio, leader).floor;
        shard_node_log_facts(trio_node(trio, leader), (uint64_t)LARGE + 1, 0, 0);
        trio_run(trio, 3000);
        uint64_t after = trio_trimmed(trio, leader, GROUP);
        cr_assert_eq(after, before + (last - before) / 4);
        cr_assert_eq(info_of(trio, leader).compacted, after);
    }
    shard_node_log_facts(trio_node(trio, leader), LARGE, 0, 0);
    uint64_t before = trio_trimmed(trio, leader, GROUP);
    trio_run(trio, 3000);
    cr_assert_eq(trio_trimmed(trio, leader, GROUP), before);
    trio_free(trio);
}

/* A replica applies entries before it hears that a majority has them for good. Even a large log keeps those. */
Test(node_log, a_large_log_keeps_what_no_majority_is_known_to_have)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP), follower = leader % TRIO_NODES + 1;
    for (int i = 0;
         i < 200 && info_of(trio, follower).applied < info_of(trio, follower).majority_floor + 8;
         i++)
        cr_assert(put(trio, "value"));
    trio_isolate(trio, follower, true);
    struct consensus_info info = info_of(trio, follower);
    cr_assert_geq(info.applied, info.majority_floor + 8);
    flush_all(trio);
    for (int round = 0; round < 10; round++) {
        shard_node_log_facts(trio_node(trio, follower), (uint64_t)LARGE + 1, 0, 0);
        trio_run(trio, 1000);
    }
    cr_assert_leq(trio_trimmed(trio, follower, GROUP), info_of(trio, follower).majority_floor,
                  "the log has dropped entries that a majority may lack");
    trio_free(trio);
}

/* A voter that is down while a large log drops entries needs a rebuild. Its status says so and
 * since when, and the others go on. A voter that is down for a moment catches up, since the oldest
 * entries go first. */
Test(node_log, a_replica_that_needs_a_rebuild_says_so)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP), down = leader % TRIO_NODES + 1;
    trio_kill(trio, down);
    put_many(trio, 100, "value");
    flush_all(trio);
    shard_node_log_facts(trio_node(trio, leader), (uint64_t)LARGE + 1, 0, 0);
    trio_run(trio, 1000);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    trio_start(trio, down);
    trio_run(trio, 3000);
    const Torc__Wire__ReplicaStatus *status = replica_status(trio, down);
    cr_assert_not_null(strstr(status->trouble, "being rebuilt"), "'%s'", status->trouble);
    cr_assert_gt(status->trouble_since_ms, 0);
    cr_assert(info_of(trio, down).behind_compaction);
    put_many(trio, 300, "value"); /* More entries than a window has. */
    cr_assert_eq(trio_leader(trio, GROUP), leader);
    status = replica_status(trio, leader);
    cr_assert_str_eq(status->trouble, "");
    trio_free(trio);
}

/* The replica catches up if another leader still has the entries, and the status is clean again. */
Test(node_log, another_leader_may_spare_a_rebuild)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP), down = leader % TRIO_NODES + 1;
    trio_kill(trio, down);
    put_many(trio, 100, "value");
    store_kv_flush(trio_kv(trio, leader)); /* The third node keeps all entries. */
    shard_node_log_facts(trio_node(trio, leader), (uint64_t)LARGE + 1, 0, 0);
    trio_run(trio, 1000);
    trio_lose(trio, WIRE_TYPE_SNAPSHOT);
    trio_start(trio, down);
    trio_run(trio, 2000);
    cr_assert_str_neq(replica_status(trio, down)->trouble, "");
    trio_drain(trio, leader);
    trio_run(trio, 5000);
    cr_assert_neq(trio_leader(trio, GROUP), 0);
    cr_assert_neq(trio_leader(trio, GROUP), leader);
    const Torc__Wire__ReplicaStatus *status = replica_status(trio, down);
    cr_assert_str_eq(status->trouble, "");
    cr_assert_eq(status->trouble_since_ms, 0);
    cr_assert_eq(info_of(trio, down).applied, info_of(trio, leader).applied);
    trio_free(trio);
}

/* Without disk space for the state, a group answers nothing and loses nothing. The status says why
 * and since when, and the group goes on by itself when there is space. */
Test(node_log, a_group_waits_for_disk_space)
{
    struct trio *trio = serving();
    uint32_t leader = trio_leader(trio, GROUP);
    cr_assert(put(trio, "before"));
    store_sim_kv_faults_set(trio_kv(trio, leader),
                            (struct store_sim_kv_faults){.write_full = true});
    cr_assert_not(shard_node_is_full(trio_node(trio, leader)));
    cr_assert_not(put(trio, "after"));
    cr_assert(shard_node_is_full(trio_node(trio, leader)));
    const Torc__Wire__ReplicaStatus *status = replica_status(trio, leader);
    cr_assert_not_null(strstr(status->trouble, "no room"), "'%s'", status->trouble);
    uint64_t since_ms = status->trouble_since_ms;
    cr_assert_gt(since_ms, 0);
    trio_run(trio, 1000);
    cr_assert_eq(replica_status(trio, leader)->trouble_since_ms, since_ms);
    store_sim_kv_faults_set(trio_kv(trio, leader), (struct store_sim_kv_faults){0});
    trio_run(trio, 1000);
    cr_assert_not(shard_node_is_full(trio_node(trio, leader)));
    cr_assert_str_eq(replica_status(trio, leader)->trouble, "");
    struct trio_answer answer;
    struct wire_op op = {.type = WIRE_OP_GET, .key = base_bytes_text("key")};
    cr_assert(trio_request(trio, trio_leader(trio, GROUP), ++number, &op, 500, &answer));
    cr_assert_eq(answer.size, strlen("after"));
    cr_assert_eq(memcmp(answer.bytes, "after", answer.size), 0);
    trio_free(trio);
}
