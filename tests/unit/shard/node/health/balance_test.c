/* Three nodes even out the leaders of six shards. */
#include <criterion/criterion.h>

#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { SHARDS = 6 };

static struct trio *trio;

/* Node 1 leads all shards afterwards. */
static void begin(bool balances)
{
    trio = trio_new(SHARDS);
    trio_config(trio)->leader_balance = balances;
    trio_config(trio)->timing.rest_interval_ms = 3000;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        trio_kill(trio, node);
        trio_start(trio, node);
    }
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    for (uint32_t group = 1; group <= SHARDS; group++)
        trio_txn_lead(trio, group, 1);
}

static void end(void)
{
    trio_free(trio);
}

/* Returns the numbers of shards that nodes 1, 2 and 3 lead, as the digits of one number. */
static unsigned counts(void)
{
    static const unsigned digits[] = {0, 100, 10, 1};
    unsigned sum = 0;
    for (uint32_t group = 1; group <= SHARDS; group++)
        sum += digits[trio_leader(trio, group)];
    return sum;
}

static uint64_t elections(void)
{
    uint64_t sum = 0;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        for (uint32_t group = 0; group <= SHARDS; group++)
            sum += shard_node_replica_counters(trio_node(trio, node), group)->elections_won;
    }
    return sum;
}

static void tell(uint32_t node, uint32_t pin, bool unpins)
{
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.pins = &pin;
    transfer.n_pins = pin != 0;
    transfer.unpins = unpins;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    trio_send(trio, node, WIRE_TYPE_PLACE, &place.base);
}

/* `nodes` has the wanted leaders of the first shards. */
static void want(uint32_t *nodes, size_t count)
{
    uint32_t groups[SHARDS] = {1, 2, 3, 4, 5, 6};
    Torc__Wire__WantedLeaders leaders = TORC__WIRE__WANTED_LEADERS__INIT;
    Torc__Wire__SetLeaders change = TORC__WIRE__SET_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    leaders.groups = groups;
    leaders.nodes = nodes;
    leaders.n_groups = leaders.n_nodes = count;
    change.leaders = &leaders;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_LEADERS;
    place.set_leaders = &change;
    trio_change(trio, &place);
}

Test(node_balance, leaders_become_even_and_stay, .fini = end)
{
    begin(true);
    uint64_t before = elections();
    trio_run(trio, 20000);
    cr_assert_eq(counts(), 600);
    trio_run(trio, 20000);
    cr_assert_eq(counts(), 222);
    trio_run(trio, 120000);
    cr_assert_eq(elections(), before + 4);
}

Test(node_balance, even_leaders_stay_whichever_they_are, .fini = end)
{
    begin(true);
    for (uint32_t group = 3; group <= SHARDS; group++)
        trio_txn_lead(trio, group, (group + 1) / 2);
    uint64_t before = elections();
    trio_run(trio, 90000);
    cr_assert_eq(elections(), before);
}

Test(node_balance, a_pin_lasts_until_it_is_taken_away, .fini = end)
{
    begin(true);
    for (uint32_t group = 1; group <= SHARDS; group++)
        tell(1, group, false);
    trio_run(trio, 90000);
    cr_assert_eq(counts(), 600);
    tell(1, 0, true);
    trio_run(trio, 10000);
    cr_assert_eq(counts(), 222);
}

Test(node_balance, nothing_moves_while_a_node_is_down_or_full, .fini = end)
{
    begin(true);
    trio_kill(trio, 3);
    trio_run(trio, 60000);
    trio_start(trio, 3);
    trio_run(trio, 20000);
    shard_node_disk_room(trio_node(trio, 2), 100, 1000);
    trio_run(trio, 60000);
    cr_assert_eq(counts(), 600);
    shard_node_disk_room(trio_node(trio, 2), 9000, 1000);
    trio_run(trio, 40000);
    cr_assert_eq(counts(), 222);
}

/* A node that loses large packets looks well until it leads. */
Test(node_balance, a_node_that_fails_as_a_leader_waits_longer_for_shards, .fini = end)
{
    begin(true);
    trio_check_rarely(trio);
    trio_isolate(trio, 3, true);
    trio_run(trio, 5000);
    trio_isolate(trio, 3, false);
    trio_run(trio, 40000);
    cr_assert_eq(counts(), 222);
    trio_isolate(trio, 3, true);
    trio_run(trio, 5000);
    trio_isolate(trio, 3, false);
    trio_run(trio, 80000);
    cr_assert_eq(counts() % 10, 0);
    trio_run(trio, 20000);
    cr_assert_eq(counts(), 222);
}

Test(node_balance, shards_that_copy_vnodes_keep_their_leaders, .fini = end)
{
    begin(true);
    trio_txn_lead(trio, SHARDS, 2); /* Only messages between nodes can be lost. */
    trio_lose(trio, WIRE_TYPE_MOVE);
    for (uint32_t group = 1; group < SHARDS; group++)
        trio_order_all(trio, group, SHARDS);
    trio_run(trio, 60000);
    cr_assert_eq(counts(), 510);
    trio_lose(trio, 0);
    trio_run(trio, 30000);
    cr_assert_eq(counts(), 222);
}

Test(node_balance, the_setting_turns_it_off, .fini = end)
{
    begin(false);
    trio_run(trio, 60000);
    cr_assert_eq(counts(), 600);
}

/* Each shard goes straight to its wanted leader, however uneven the numbers get, and also after an election. */
Test(node_balance, wanted_leaders_take_over_and_stay, .fini = end)
{
    begin(true);
    trio_settle(trio);
    want((uint32_t[]){3, 2, 2, 2, 2, 2}, SHARDS);
    uint64_t before = elections();
    trio_run(trio, 60000);
    cr_assert_eq(counts(), 51);
    cr_assert_eq(elections(), before + SHARDS);
    trio_txn_lead(trio, 2, 1);
    trio_run(trio, 20000);
    cr_assert_eq(counts(), 51);
    want(NULL, 0);
    trio_run(trio, 40000);
    cr_assert_eq(counts(), 222);
}

/* Node 9 does not exist, so shard 4 is spread with the shards that have no wanted leader. */
Test(node_balance, a_pin_beats_the_wanted_leader_and_the_rest_is_even, .fini = end)
{
    begin(true);
    trio_settle(trio);
    tell(1, 1, false);
    want((uint32_t[]){2, 2, 2, 9}, 4);
    trio_run(trio, 45000);
    cr_assert_eq(trio_leader(trio, 1), 1);
    cr_assert_eq(counts(), 231);
    tell(1, 0, true);
    trio_run(trio, 10000);
    cr_assert_eq(counts(), 141);
}
