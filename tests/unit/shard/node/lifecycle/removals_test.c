#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/version.h"
#include "shard/machine/format/keys.h"
#include "shard/node/node.h"
#include "tests/lib/long.h"
#include "tests/lib/trio_old.h"

/* A group is removed only once it has closed, and the nodes delete all its data. */

enum { FIRST_GROUPS = 2, ADDED = 3, KEYS = 40 };

static struct trio *trio;
static uint64_t number;

/* ---- The map ---- */

static void add_group(uint32_t group)
{
    trio_add_group(trio, group);
    for (int i = 0; i < 100 && trio_leader(trio, group) == 0; i++)
        trio_run(trio, 50);
    cr_assert_neq(trio_leader(trio, group), 0);
}

static void wait_until_owned(uint32_t group, uint32_t count)
{
    for (int i = 0; i < 400 && trio_owned_by_map(trio, group) != count; i++)
        trio_run(trio, 50);
    cr_assert_eq(trio_owned_by_map(trio, group), count);
}

static void wait_until_removed(uint32_t group)
{
    for (int i = 0; i < 400 && cluster_map_find_group(trio_newest_map(trio), group) != NULL; i++)
        trio_run(trio, 50);
    cr_assert_null(cluster_map_find_group(trio_newest_map(trio), group));
}

/* ---- Keys ---- */

/* Adds one to each key. Repeats each request until it is done, as routers do. */
static void add_to_keys(int64_t expected)
{
    trio_learn_owners(trio, trio_newest_map(trio));
    for (unsigned k = 0; k < KEYS; k++) {
        char key[8];
        struct trio_answer answer = {0};
        snprintf(key, sizeof(key), "n%u", k);
        const struct wire_op op = {.type = WIRE_OP_ADD, .key = base_bytes_text(key), .a = 1};
        number++;
        for (int i = 0; i < 300; i++) {
            uint32_t leader = trio_leader(trio, trio_group_of(trio, key));
            if (leader == 0)
                trio_run(trio, 50);
            else if (trio_request(trio, leader, number, &op, 500, &answer) &&
                     answer.status == WIRE_DONE && answer.number == number)
                break;
            trio_run(trio, 2);
        }
        cr_assert_eq((int64_t)answer.value_number, expected, "%s: %lld", key,
                     (long long)answer.value_number);
    }
}

/* ---- Rows ---- */

static size_t rows_in_space(uint32_t node, uint32_t group, char space)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    struct base_bytes key, value;
    size_t count = 0;
    shard_key_space_write(first, space, group);
    shard_key_space_end_write(end, space, group);
    struct store_iterator *rows =
        store_kv_iterate(trio_kv(trio, node), NULL, base_bytes_of(first, sizeof(first)),
                         base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}

static size_t rows_of(uint32_t node, uint32_t group)
{
    return rows_in_space(node, group, 'd') + rows_in_space(node, group, 'e') +
           rows_in_space(node, group, 'g');
}

/* Rows that a replica still has because it lags. */
static void add_rows(uint32_t node, uint32_t group, uint32_t count)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    uint8_t key[SHARD_KEY_SPACE_SIZE + 4];
    shard_key_space_write(key, 'd', group);
    for (uint32_t i = 0; i < count; i++) {
        base_put_be32(key + SHARD_KEY_SPACE_SIZE, i);
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_text("v"));
    }
    cr_assert_eq(store_kv_write(trio_kv(trio, node), batch), TORC_OK);
    store_batch_free(batch);
}

static bool is_shown(uint32_t node, uint32_t group)
{
    const Torc__Wire__StatusReply *status = trio_status(trio, node);
    cr_assert_not_null(status);
    for (size_t i = 0; i < status->n_replicas; i++) {
        if (status->replicas[i]->group == group)
            return true;
    }
    return false;
}

/* Checks every node, before and after a restart. */
static void expect_nothing_left(void)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++) {
        for (int life = 0; life < 2; life++) {
            struct consensus_info info;
            cr_assert_not(shard_node_replica_info(trio_node(trio, id), ADDED, &info));
            cr_assert_eq(rows_of(id, ADDED), 0, "node %u has rows of it", id);
            cr_assert_not(is_shown(id, ADDED));
            trio_kill(trio, id);
            trio_start(trio, id);
            trio_run(trio, 1500);
        }
    }
}

static void begin(void)
{
    number = 0;
    trio = trio_new(FIRST_GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    trio_settle(trio);
    add_group(ADDED);
}

/* A group that had keys gives them back and is removed. No node keeps any of its data. */
Test(node_removals, a_removed_group_leaves_no_data)
{
    begin();
    trio_order_all(trio, 1, ADDED);
    wait_until_owned(1, 0);
    add_to_keys(1);
    cr_assert_gt(rows_of(1, ADDED), 0);
    trio_order_all(trio, ADDED, 1);
    wait_until_owned(ADDED, 0);
    trio_remove_group(trio, ADDED);
    wait_until_removed(ADDED);
    trio_run(trio, 1000);
    expect_nothing_left();
    add_to_keys(2);
    trio_free(trio);
}

/* Nodes die at each moment of a removal, and it still finishes. */
Test(node_removals, nodes_may_die_during_a_removal)
{
    begin();
    trio_free(trio);
    for (uint32_t moment = 0; moment < 24; moment += test_is_long() ? 1 : 4) {
        begin();
        uint32_t node = 1 + moment % TRIO_NODES;
        trio_remove_group(trio, ADDED);
        for (int death = 0; death < 3; death++) {
            trio_run(trio, 7 * moment);
            trio_disk_hold(trio, node, true);
            trio_run(trio, 5);
            trio_power_loss(trio, node);
            trio_start(trio, node);
        }
        wait_until_removed(ADDED);
        trio_run(trio, 1500);
        expect_nothing_left();
        trio_free(trio);
    }
}

/* The map shows no vnode in the group, but one has just arrived there. The group gives it away
 * before it closes, and no write is lost. */
Test(node_removals, an_unknown_vnode_is_given_away_first)
{
    begin();
    add_to_keys(1);
    uint32_t leader = trio_leader(trio, ADDED);
    if (leader ==
        trio_leader(
            trio,
            CLUSTER_PLACEMENT_GROUP)) { /* Its messages to the placement group must get lost. */
        trio_drain(trio, leader);
        trio_run(trio, 1000);
    }
    trio_lose(trio, WIRE_TYPE_PLACE);
    trio_order_all(trio, 1, ADDED);
    trio_run(trio, 3000);
    cr_assert_gt(trio_owned(trio, ADDED), 0);
    cr_assert_eq(trio_owned_by_map(trio, ADDED), 0);
    trio_order_all(trio, ADDED, 1);
    trio_remove_group(trio, ADDED);
    trio_run(trio, 1000);
    cr_assert(cluster_map_find_group(trio_newest_map(trio), ADDED)->closing);
    trio_lose(trio, 0);
    wait_until_removed(ADDED);
    trio_run(trio, 1000);
    expect_nothing_left();
    add_to_keys(2);
    trio_free(trio);
}

/* A node that was down during the removal deletes the group's data afterwards. */
Test(node_removals, a_node_that_was_down_deletes_later)
{
    begin();
    trio_order_all(trio, 1, ADDED);
    wait_until_owned(1, 0);
    add_to_keys(1);
    trio_kill(trio, 3);
    trio_order_all(trio, ADDED, 1);
    wait_until_owned(ADDED, 0);
    trio_remove_group(trio, ADDED);
    wait_until_removed(ADDED);
    trio_start(trio, 3);
    trio_run(trio, 4000);
    expect_nothing_left();
    add_to_keys(2);
    trio_free(trio);
}

/* Below feature level 3 a group was removed although it might own vnodes. After the upgrade it returns to
 * the map, gives its vnodes away, and is removed for good. */
Test(node_removals, a_group_that_had_not_closed_returns)
{
    struct cluster_map first, of_logs;
    trio = trio_new_at(ADDED, CLUSTER_LEVEL_MOVES);
    cluster_map_init(&first, base_allocator_system());
    cluster_map_init(&of_logs, base_allocator_system());
    cluster_map_copy(&first, trio_map(trio));
    cluster_map_copy(&of_logs, trio_map(trio));
    for (uint32_t vnode = 0; vnode < 1u << first.vnode_bits; vnode++) {
        if (first.owners[vnode] != ADDED)
            continue;
        first.owners[vnode] = first.targets[vnode] = 1;
        of_logs.epochs[vnode] = 3;
    }
    cluster_map_remove_group(&first, ADDED);
    trio_old_init_with(trio, &first, (struct trio_old_logs){.map = &of_logs, .key_count = KEYS});
    cluster_map_fini(&first);
    cluster_map_fini(&of_logs);
    cr_assert_gt(rows_in_space(1, ADDED, 'd'), 0);
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        trio_old_mark(trio, node);
    trio_raise_level(trio, TORC_LEVEL_MAX);
    trio_run(trio, 10000);
    cr_assert(cluster_map_has_closed(trio_newest_map(trio), ADDED));
    expect_nothing_left();
    cr_assert_eq(rows_in_space(1, 1, 'd') + rows_in_space(1, 2, 'd'), KEYS);
    add_to_keys(1);
    trio_free(trio);
}

/* A node deletes the rows of one removed group when another one is removed, whose replica it has
 * lost before. It goes over to that one, and must not touch the group between them. */
Test(node_removals, two_removals_spare_the_group_between)
{
    enum { NODE = 3, KEPT = ADDED + 1, LOST = ADDED + 2, MANY = 100000, FEW = 10 };
    begin();
    add_group(KEPT);
    add_group(LOST);
    trio_run(trio, 1000);
    store_kv_flush(trio_kv(trio, NODE));
    trio_kill(trio, NODE);
    trio_disk_rot(trio, NODE, LOST);
    cr_assert_gt(rows_of(NODE, LOST), 0);
    trio_start(trio, NODE);
    trio_run(trio, 1500);
    add_rows(NODE, ADDED, MANY);
    add_rows(NODE, KEPT, FEW);
    add_rows(NODE, LOST, FEW);
    trio_remove_group(trio, ADDED);
    wait_until_removed(ADDED);
    trio_remove_group(trio, LOST);
    wait_until_removed(LOST);
    cr_assert_gt(rows_of(NODE, ADDED), 0, "the test is too slow: nothing is left to delete");
    trio_run(trio, 5000);
    cr_assert_eq(rows_in_space(NODE, KEPT, 'd'), FEW);
    cr_assert_eq(rows_of(NODE, ADDED), 0);
    cr_assert_eq(rows_of(NODE, LOST), 0);
    trio_free(trio);
}
