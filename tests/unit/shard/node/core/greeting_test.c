/* A node starts on an older copy of its disk. Either the handshake stops it, or the replicas notice the harm later. */
#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/long.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_recover.h"

enum { INTACT = 1, OLD = 2, THIRD = 3, SHARD = 1 };

static void write_some(struct trio *trio, int count)
{
    static uint64_t number = 1000;
    const struct wire_op add = {.type = WIRE_OP_ADD, .key = base_bytes_text("n"), .a = 1};
    struct trio_answer answer;
    trio_run(trio, 3000);
    cr_assert_neq(trio_leader(trio, SHARD), 0);
    for (int i = 0; i < count; i++) {
        cr_assert(trio_request(trio, trio_leader(trio, SHARD), ++number, &add, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
    trio_run(trio, 300);
}

static struct consensus_info info_of(struct trio *trio, uint32_t node)
{
    struct consensus_info info;
    cr_assert(shard_node_replica_info(trio_node(trio, node), SHARD, &info));
    return info;
}

static void restart(struct trio *trio, uint32_t node)
{
    trio_kill(trio, node);
    trio_start(trio, node);
}

static void roll_back(struct trio *trio)
{
    trio_kill(trio, OLD);
    trio_disk_restore(trio, OLD);
    trio_start(trio, OLD);
}

static void expect_refused(struct trio *trio)
{
    cr_assert_not_null(trio_fatal(trio, OLD));
    cr_assert_not_null(strstr(trio_fatal(trio, OLD), "older copy"));
}

/* Only OLD and INTACT store the last writes. THIRD has seen no more of OLD's log than the saved copy has. */
static struct trio *write_without_third(uint32_t consensus, bool elects)
{
    struct trio *trio = trio_recover_new(consensus, 0 /* lease_ms */);
    trio_kill(trio, THIRD);
    trio_run(trio, 3000);
    trio_disk_save(trio, OLD);
    for (int i = 0; elects && i < 3; i++) {
        write_some(trio, 3);
        restart(trio, INTACT);
        restart(trio, OLD);
    }
    write_some(trio, 20);
    return trio;
}

/* However late the handshake gets through, the node does not vote before it, even if all other messages arrive. */
Test(greeting, has_no_time_limit)
{
    struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
    trio_lose(trio, WIRE_TYPE_WELCOME);
    roll_back(trio);
    trio_run(trio, 10000);
    cr_assert_eq(trio_leader(trio, SHARD), 0);
    cr_assert_eq(info_of(trio, OLD).leader, 0);
    trio_lose(trio, 0);
    trio_run(trio, 200);
    expect_refused(trio);
    trio_free(trio);
}

/* The record of such a birth would be on the copy. The node's own disk could then never build that replica. */
Test(greeting, no_replica_is_marked_as_used_before_it)
{
    enum { ADDED = SHARD + 1 };
    struct trio *trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0 /* lease_ms */);
    trio_disk_save(trio, OLD);
    write_some(trio, 20);
    trio_lose(trio, WIRE_TYPE_WELCOME);
    roll_back(trio);
    trio_run(trio, 3000);
    trio_add_group(trio, ADDED);
    trio_run(trio, 5000);
    const struct cluster_map_group *group = cluster_map_find_group(trio_newest_map(trio), ADDED);
    cr_assert(cluster_map_replica_on(group, INTACT)->used);
    cr_assert_not(cluster_map_replica_on(group, OLD)->used);
    trio_lose(trio, 0);
    trio_run(trio, 200);
    expect_refused(trio);
    trio_free(trio);
}

/* When the network comes up late, the peer that answers first does not decide alone. */
Test(greeting, waits_for_the_others_after_a_late_first_answer)
{
    struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
    trio_isolate(trio, OLD, true);
    trio_start(trio, THIRD);
    trio_config(trio)->greeting_timeout_ms = 5000;
    roll_back(trio);
    trio_run(trio, 8000);
    trio_isolate(trio, INTACT, true);
    trio_isolate(trio, OLD, false);
    trio_run(trio, 4500);
    cr_assert_eq(info_of(trio, OLD).leader, 0);
    trio_isolate(trio, INTACT, false);
    trio_run(trio, 200);
    expect_refused(trio);
    trio_free(trio);
}

/* A late answer is about the log at the start: later growth neither hides an older copy, nor blames a sound disk. */
Test(greeting, judges_the_log_as_it_was_at_the_start)
{
    for (int is_old = 0; is_old <= 1; is_old++) {
        struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
        if (!is_old)
            trio_disk_save(trio, OLD);
        trio_isolate(trio, INTACT, true);
        roll_back(trio);
        trio_start(trio, THIRD);
        write_some(trio, 100);
        trio_lose(
            trio,
            WIRE_TYPE_WELCOME); /* INTACT hears of the node many times before its answer counts. */
        trio_isolate(trio, INTACT, false);
        trio_run(trio, 3000);
        trio_lose(trio, 0);
        trio_run(trio, 3000);
        if (is_old) {
            expect_refused(trio);
        } else {
            cr_assert_null(trio_fatal(trio, OLD));
            cr_assert_eq(info_of(trio, INTACT).applied, info_of(trio, OLD).applied);
        }
        trio_free(trio);
    }
}

/* The copy runs with THIRD while INTACT is away, so its log outgrows the one that INTACT has seen. */
static void outgrow(uint32_t consensus, bool is_copied_stopped, bool witness_restarts)
{
    struct trio *trio = trio_recover_new(consensus, 0 /* lease_ms */);
    trio_kill(trio, THIRD);
    trio_run(trio, 3000);
    trio_disk_save(trio, OLD);
    if (is_copied_stopped)
        restart(trio, OLD);
    write_some(trio, 20);
    trio_isolate(trio, INTACT, true);
    if (witness_restarts) {
        trio_disk_keep_seen(trio, INTACT);
        store_kv_flush(trio_kv(trio, INTACT));
        restart(trio, INTACT);
    }
    roll_back(trio);
    trio_start(trio, THIRD);
    for (int start = 0; start < 3; start++) {
        write_some(trio, 60);
        restart(trio, OLD);
    }
    write_some(trio, 1);
    trio_kill(trio, THIRD); /* As a proxy, it would bring the answers that are lost below. */
    trio_lose(trio, WIRE_TYPE_WELCOME); /* INTACT hears the copy long before its answer counts. */
    trio_isolate(trio, INTACT, false);
    trio_run(trio, 3000);
    cr_assert_null(trio_fatal(trio, OLD));
    trio_lose(trio, 0);
    trio_run(trio, 3000);
    expect_refused(trio);
    trio_free(trio);
}

Test(greeting, further_starts_do_not_hide_an_older_copy)
{
    for (unsigned bits = 0; bits < 4; bits++)
        outgrow((bits & 1) != 0 ? CLUSTER_CONSENSUS_RAFT : CLUSTER_CONSENSUS_PAXOS, (bits & 2) != 0,
                false /* witness_restarts */);
}

Test(greeting, a_restarted_peer_remembers_the_log)
{
    outgrow(CLUSTER_CONSENSUS_PAXOS, false /* is_copied_stopped */, true);
    outgrow(CLUSTER_CONSENSUS_RAFT, true /* is_copied_stopped */, true);
}

static void expect_accepted(struct trio *trio)
{
    write_some(trio, 5); /* THIRD is down, so each write needs OLD. */
    cr_assert_null(trio_fatal(trio, OLD));
    cr_assert_not(trio_skip_incarnations(trio, OLD));
}

/* Starts that INTACT has missed are no sign of a copy: not those of an older version, and not so many that the lineage
 * has lost the start which INTACT remembers. */
Test(greeting, missed_starts_raise_no_alarm)
{
    static const struct {
        int starts;
        bool is_recorded;
    } gaps[] = {{3, true}, {3, false}, {SHARD_LINEAGE_STARTS_MAX + 1, true}};
    struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
    for (size_t i = 0; i < sizeof(gaps) / sizeof(gaps[0]); i++) {
        trio_kill(trio, OLD);
        for (int start = 0; start < gaps[i].starts; start++)
            trio_disk_grow(trio, OLD, 2 /* batch_count */, gaps[i].is_recorded);
        trio_start(trio, OLD);
        expect_accepted(trio);
    }
    trio_free(trio);
}

/* Starts that write nothing take no place in the lineage, so even a node that crashes in a loop stays recognizable. */
Test(greeting, a_copy_is_refused_after_many_starts)
{
    struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
    trio_kill(trio, OLD);
    trio_disk_restore(trio, OLD);
    for (int start = 0; start < 3 * SHARD_LINEAGE_STARTS_MAX; start++)
        trio_disk_grow(trio, OLD, start % 4 == 0 ? 1000 : 0, true /* is_recorded */);
    trio_start(trio, OLD);
    trio_run(trio, 200);
    expect_refused(trio);
    trio_free(trio);
}

/* A start of a copy that has written nothing has used the incarnation of the directory's next start, or a higher one. */
Test(greeting, the_newest_directory_runs_after_its_copy)
{
    for (int starts = 1; starts <= 3; starts += 2) {
        struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
        trio_disk_save(trio, OLD);
        trio_lose(trio, WIRE_TYPE_WELCOME);
        for (int start = 0; start < starts; start++) {
            restart(trio, OLD);
            trio_run(trio, 300);
        }
        roll_back(trio);
        trio_lose(trio, 0);
        /* The driver is slow to start again. INTACT must not take the batches of this time for those of the copy. */
        trio_run(trio, 200);
        if (starts == 1)
            write_some(trio, 1);
        cr_assert(trio_skip_incarnations(trio, OLD));
        expect_accepted(trio);
        trio_free(trio);
    }
}

/* INTACT gets the HELLO of a start that has found an empty log, and has the incarnation of OLD's running process. */
static void greet_as_copy(struct trio *trio)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    uint8_t body[64];
    hello.start_id = UINT64_MAX;
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_HELLO,
        .node = OLD,
        .storage = trio_map(trio)->nodes[OLD - 1].storage,
        .incarnation = trio_status(trio, OLD)->incarnation,
        .number = 1,
        .body = base_bytes_of(body, torc__wire__hello__pack(&hello, body))};
    restart(trio, INTACT);
    cr_assert_eq(trio_receive(trio, INTACT, false /* on_dealer */, envelope), TORC_OK);
}

/* A restarted peer hears a copy first, and then the real process, with or without its WELCOME. */
Test(greeting, a_copy_gets_no_credit_for_batches_of_the_real_process)
{
    for (int is_welcome_lost = 0; is_welcome_lost <= 1; is_welcome_lost++) {
        struct trio *trio = write_without_third(CLUSTER_CONSENSUS_PAXOS, false);
        greet_as_copy(trio);
        trio_lose(trio, is_welcome_lost ? WIRE_TYPE_WELCOME : 0);
        trio_run(trio, is_welcome_lost ? 500 : 2000); /* A welcomed INTACT first waits for THIRD. */
        restart(trio, OLD);
        trio_lose(trio, 0);
        trio_run(trio, 200);
        cr_assert_null(trio_fatal(trio, OLD));
        expect_accepted(trio);
        trio_free(trio);
    }
}

/* After a flush, only the log's records tell a start where the barriers were. */
static void flush_and_restart(struct trio *trio, uint32_t node)
{
    store_kv_flush(trio_kv(trio, node));
    restart(trio, node);
}

static void contradict(uint32_t consensus, int later_writes, bool lost_elects, bool later_elects)
{
    struct trio *trio = write_without_third(consensus, lost_elects);
    uint64_t applied = info_of(trio, INTACT).applied;
    trio_isolate(trio, INTACT, true);
    flush_and_restart(trio, INTACT);
    roll_back(trio);
    trio_start(trio, THIRD);
    write_some(trio, later_writes);
    for (int i = 0; later_elects && i < 2; i++) {
        flush_and_restart(trio, OLD);
        flush_and_restart(trio, THIRD);
        write_some(trio, 1);
    }
    trio_isolate(trio, INTACT, false);
    write_some(trio, 50);
    trio_run(trio, 20000); /* A lost replica would be replaced by now. */
    cr_assert_neq(info_of(trio, INTACT).contradicted_by, 0);
    cr_assert_eq(info_of(trio, trio_leader(trio, SHARD)).contradicted_by, INTACT);
    cr_assert_geq(trio_metric(trio, INTACT, "torc_copies_differing"), 1);
    trio_kill(trio, OLD); /* The two sides make no majority together. */
    trio_run(trio, 5000);
    cr_assert_eq(trio_leader(trio, SHARD), 0);
    cr_assert_eq(info_of(trio, INTACT).applied, applied);
    cr_assert_eq(info_of(trio, INTACT).last, applied);
    trio_free(trio);
}

/* No reachable node can know of the older copy, and the shard continues without the last writes. The replica that has them
 * keeps them and raises the alarm, whichever side has the longer log, and whichever the higher generation. */
Test(greeting, a_contradicted_replica_keeps_its_data)
{
    for (unsigned bits = 0; bits < 16; bits += test_is_long() ? 1 : 3)
        contradict((bits & 1) != 0 ? CLUSTER_CONSENSUS_RAFT : CLUSTER_CONSENSUS_PAXOS,
                   (bits & 2) != 0 ? 60 : 0, (bits & 4) != 0, (bits & 8) != 0);
}

/* The other side has removed a shard. Its map has the higher version, but deletes nothing on this side. */
Test(greeting, a_contradicted_map_deletes_no_replica)
{
    struct trio *trio = trio_recover_new(CLUSTER_CONSENSUS_PAXOS, 0 /* lease_ms */);
    struct consensus_info info;
    trio_add_group(trio, SHARD + 1);
    trio_run(trio, 2000);
    trio_kill(trio, THIRD);
    trio_disk_save(trio, OLD);
    write_some(trio, 1);
    trio_add_group(trio, SHARD + 2);
    trio_run(trio, 2000);
    trio_isolate(trio, INTACT, true);
    restart(trio, INTACT);
    trio_run(trio, 1000);
    roll_back(trio);
    trio_start(trio, THIRD);
    write_some(trio, 1);
    trio_remove_group(trio, SHARD + 1);
    for (uint32_t group = SHARD + 2; group <= SHARD + 3; group++)
        trio_add_group(trio, group);
    trio_run(trio, 10000);
    trio_isolate(trio, INTACT, false);
    trio_run(trio, 5000);
    cr_assert_null(cluster_map_find_group(shard_node_map(trio_node(trio, INTACT)), SHARD + 1));
    cr_assert(shard_node_replica_info(trio_node(trio, INTACT), SHARD + 1, &info));
    trio_free(trio);
}
