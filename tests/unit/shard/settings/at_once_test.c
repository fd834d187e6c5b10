/* Each test changes the setting of its name while the nodes run, and while the old value holds something up. */
#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

static struct trio *trio;
static struct shard_node_config *config;
static uint64_t number;

static void apply(void)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        shard_node_reconfigure(trio_node(trio, node), config);
}

/* Node n leads shard n. */
static void begin(void)
{
    trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    trio_check_rarely(trio);
    config = trio_config(trio);
}

static void end(void)
{
    trio_free(trio);
}

TestSuite(at_once, .init = begin, .fini = end);

static void write_to_shard_1(void)
{
    static const uint8_t value[10000];
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    const struct wire_op op = {.type = WIRE_OP_PUT,
                               .key = base_bytes_text(keys.names[0]),
                               .value = {value, sizeof(value)}};
    trio_request_burst(trio, 1, 1, ++number, &op, 1);
}

static const struct cluster_map_replica *third_replica(void)
{
    return cluster_map_replica_on(&trio_newest_map(trio)->groups[1], 3);
}

/* Returns the id of the lost replica. */
static uint64_t lose_third_replica(void)
{
    store_kv_flush(trio_kv(trio, 3));
    trio_kill(trio, 3);
    trio_disk_rot(trio, 3, 1);
    trio_start(trio, 3);
    return third_replica()->id;
}

static bool is_replaced_after(uint64_t lost, uint64_t ms)
{
    trio_run(trio, ms);
    return third_replica()->id != lost && third_replica()->voter;
}

Test(at_once, replace_after)
{
    config->replace_after_ms = 0;
    uint64_t lost = lose_third_replica();
    cr_assert_not(is_replaced_after(lost, 8000));
    config->replace_after_ms = 1000;
    apply();
    cr_assert(is_replaced_after(lost, 5000));
}

/* At one byte per second, the first copy uses up the rate for hours, so the second one waits. */
Test(at_once, rebuild_rate_max)
{
    static const uint64_t rates[] = {0, 1 << 20};
    write_to_shard_1();
    trio_run(trio, 100);
    config->replace_after_ms = 1000;
    for (size_t i = 0; i < sizeof(rates) / sizeof(rates[0]); i++) {
        config->rebuild_rate_max = 1;
        apply();
        cr_assert(is_replaced_after(lose_third_replica(), 6000), "round %zu", i);
        uint64_t lost = lose_third_replica();
        cr_assert_not(is_replaced_after(lost, 15000));
        config->rebuild_rate_max = rates[i];
        apply();
        cr_assert(is_replaced_after(lost, 3000), "round %zu", i);
    }
}

Test(at_once, leader_balance)
{
    trio_txn_lead(trio, 2, 1);
    trio_run(trio, 40000);
    cr_assert(trio_leader(trio, 1) == 1 && trio_leader(trio, 2) == 1);
    config->leader_balance = true;
    apply();
    trio_run(trio, 40000);
    cr_assert_neq(trio_leader(trio, 1), trio_leader(trio, 2));
}

static bool is_slow_with(bool slow_handover)
{
    config->slow_handover = slow_handover;
    apply();
    for (int second = 0; second < 12; second++) {
        trio_disk_hold(trio, 1, second % 2 == 0);
        write_to_shard_1();
        trio_run(trio, 1000);
    }
    return shard_node_speed(trio_node(trio, 1)).is_slow;
}

Test(at_once, slow_handover)
{
    cr_assert(!is_slow_with(false) && trio_leader(trio, 1) == 1);
    cr_assert(is_slow_with(true) && trio_leader(trio, 1) != 1);
    cr_assert_not(is_slow_with(false));
}
