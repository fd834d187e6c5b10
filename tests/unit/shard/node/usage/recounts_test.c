#include "shard/node/usage/recounts.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "shard/machine/state/bytes.h"
#include "tests/lib/trio_old.h"

enum { GROUPS = 2, KEYS = 150, ROW_SIZE = 7 + 5, LOG_SIZE_MAX = 8 << 10 };

static struct trio *trio;

static void start(void)
{
    trio = trio_new(GROUPS);
    trio_config(trio)->log_size_max = LOG_SIZE_MAX;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_recounts, .fini = finish);

static void put_keys(unsigned count)
{
    static uint64_t number;
    for (unsigned i = 0; i < count; i++) {
        char key[16];
        struct trio_answer answer;
        snprintf(key, sizeof(key), "key%04u", i);
        const struct wire_op op = {
            .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("value")};
        uint32_t leader = trio_leader(trio, trio_group_of(trio, key));
        cr_assert(trio_request(trio, leader, ++number, &op, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
    trio_run(trio, 400);
}

static unsigned known_count(uint32_t node)
{
    unsigned count = 0;
    for (uint32_t group = 1; group <= GROUPS; group++) {
        const struct shard_machine *machine = shard_node_machine(trio_node(trio, node), group);
        count += machine != NULL && shard_bytes_are_known(machine);
    }
    return count;
}

static void expect_all_bytes(uint32_t node)
{
    const Torc__Wire__StatusReply *reply = trio_status(trio, node);
    cr_assert_eq(reply->replicas[1]->bytes + reply->replicas[2]->bytes, KEYS * ROW_SIZE);
}

static void restart(uint32_t node)
{
    store_kv_flush(trio_kv(trio, node));
    trio_kill(trio, node);
    trio_start(trio, node);
}

/* Below level 16 nothing stores the numbers. A node counts such replicas after the upgrade. */
Test(node_recounts, only_old_data_needs_one_at_a_start)
{
    trio = trio_new_at(GROUPS, CLUSTER_LEVEL_BALANCE - 1);
    trio_old_init(trio, trio_map(trio), KEYS);
    restart(1);
    cr_assert_eq(known_count(1), 0);
    trio_old_upgrade(trio);
    trio_run(trio, 1000);
    cr_assert_eq(known_count(1), GROUPS);
    expect_all_bytes(1);
    put_keys(10); /* The next entry of each group stores the numbers. */
    restart(1);
    cr_assert_eq(known_count(1), GROUPS);
    expect_all_bytes(1);
}

/* A snapshot does not bring the sender's numbers, and leaves none of the receiver's older ones. */
Test(node_recounts, a_snapshot_is_followed_by_one)
{
    start();
    put_keys(10);
    store_kv_flush(trio_kv(trio, 3));
    trio_kill(trio, 3);
    cr_assert(trio_run_until_serving(trio, 5000));
    put_keys(KEYS);
    for (int i = 0; i < 6; i++) {
        for (uint32_t node = 1; node <= 2; node++) {
            store_kv_flush(trio_kv(trio, node));
            shard_node_log_facts(trio_node(trio, node), LOG_SIZE_MAX + 1, 0, 0);
        }
        trio_run(trio, 500);
    }
    trio_start(trio, 3);
    cr_assert_eq(known_count(3), GROUPS);
    trio_run(trio, 3000);
    cr_assert_gt(trio_sent(trio, WIRE_TYPE_SNAPSHOT), 0);
    expect_all_bytes(3);
}
