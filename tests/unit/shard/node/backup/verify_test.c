/* Three nodes, of which one has lost keys without any error of its store. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/trio_old.h"

enum { GROUP = 1, KEYS = 100, CUT = 5 };

static struct trio *trio;
static uint32_t leader, follower;
static uint64_t number;

static void put(unsigned i)
{
    char key[16];
    struct trio_answer answer;
    snprintf(key, sizeof(key), "key%u", i);
    struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("value")};
    cr_assert(trio_request(trio, leader, ++number, &op, 500, &answer));
}

static void start(void)
{
    trio = trio_new(1);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_settle(trio);
    leader = trio_leader(trio, GROUP);
    follower = leader % TRIO_NODES + 1;
    for (unsigned i = 0; i < KEYS; i++)
        put(i);
    trio_run(trio, 200);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_verify, .init = start, .fini = finish);

static struct store_iterator *iterate_keys(uint32_t node, uint8_t group)
{
    const uint8_t first[] = {'d', 0, 0, 0, group}, end[] = {'d', 0, 0, 0, (uint8_t)(group + 1)};
    return store_kv_iterate(trio_kv(trio, node), NULL, base_bytes_of(first, sizeof(first)),
                            base_bytes_of(end, sizeof(end)));
}

static unsigned keys_on(uint32_t node, uint8_t group)
{
    struct base_bytes key, value;
    unsigned count = 0;
    struct store_iterator *rows = iterate_keys(node, group);
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}

static void lose_a_key(uint32_t node)
{
    struct base_bytes key, value;
    struct store_batch *batch = store_batch_new(base_allocator_system());
    struct store_iterator *rows = iterate_keys(node, GROUP);
    cr_assert_eq(store_iterator_next(rows, &key, &value), TORC_OK);
    store_batch_delete(batch, key);
    store_iterator_free(rows);
    cr_assert_eq(store_kv_write(trio_kv(trio, node), batch), TORC_OK);
    store_batch_free(batch);
}

static const Torc__Wire__ReplicaStatus *status_on(uint32_t node)
{
    return trio_status(trio, node)->replicas[GROUP];
}

static void expect_only_damaged(uint32_t damaged)
{
    for (uint32_t node = 1; node <= TRIO_NODES; node++)
        cr_assert_eq(status_on(node)->lost, node == damaged, "node %u", node);
    cr_assert(damaged == 0 || strstr(status_on(damaged)->trouble, "rows are damaged") != NULL);
}

static void replace_replica_on(uint32_t node)
{
    uint64_t id = cluster_map_replica_on(&trio_newest_map(trio)->groups[GROUP], node)->id;
    Torc__Wire__ReplaceReplicas replace = TORC__WIRE__REPLACE_REPLICAS__INIT;
    replace.replicas = &id;
    replace.nodes = &node;
    replace.n_replicas = replace.n_nodes = 1;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    place.change_case = TORC__WIRE__PLACE__CHANGE_REPLACE_REPLICAS;
    place.replace_replicas = &replace;
    trio_change(trio, &place);
    trio_run(trio, 8000);
}

static enum torc_status take_step(uint32_t node, Torc__Wire__Backup__Step step, uint64_t slot)
{
    static uint8_t first[] = {'d', 0, 0, 0, GROUP}, end[] = {'d', 0, 0, 0, GROUP + 1};
    Torc__Wire__Backup request = TORC__WIRE__BACKUP__INIT;
    request.takes_long_strings = true;
    request.id = trio_result(trio)->count + 1;
    request.cut = CUT;
    request.step = step;
    request.group = GROUP;
    request.slot = slot;
    request.first = (ProtobufCBinaryData){sizeof(first), first};
    request.end = (ProtobufCBinaryData){sizeof(end), end};
    trio_send(trio, node, WIRE_TYPE_BACKUP, &request.base);
    trio_run(trio, 5);
    cr_assert_eq(trio_result(trio)->id, request.id);
    return trio_result(trio)->status;
}

#define STEP(node, step, slot) take_step(node, TORC__WIRE__BACKUP__STEP__##step, slot)

/* The damaged leader keeps voting, so that the third replica can lead and send the snapshot. */
Test(node_verify, a_snapshot_does_not_copy_a_hole)
{
    lose_a_key(leader);
    replace_replica_on(follower);
    expect_only_damaged(leader);
    cr_assert_eq(keys_on(follower, GROUP), KEYS);
    replace_replica_on(leader);
    expect_only_damaged(0);
    cr_assert_eq(keys_on(leader, GROUP), KEYS);
}

Test(node_verify, a_move_does_not_copy_a_hole)
{
    lose_a_key(leader);
    trio_add_group(trio, GROUP + 1);
    trio_order_all(trio, GROUP, GROUP + 1);
    trio_run(trio, 20000);
    expect_only_damaged(leader);
    cr_assert_eq(keys_on(follower, GROUP + 1), KEYS);
}

Test(node_verify, a_backup_does_not_copy_a_hole)
{
    lose_a_key(leader);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        cr_assert(STEP(node, HOLD, 0) == TORC_OK && STEP(node, RELEASE, 0) == TORC_OK);
        cr_assert_eq(STEP(node, READ, 0) == TORC_OK, node != leader);
    }
    expect_only_damaged(leader);
}

Test(node_verify, an_audit_finds_a_hole_in_a_follower)
{
    lose_a_key(follower);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        cr_assert_eq(STEP(node, VIEW, status_on(node)->applied), TORC_OK);
        cr_assert_eq(STEP(node, SUM, 0), node == follower ? TORC_DAMAGED : TORC_OK);
    }
    expect_only_damaged(follower);
}

Test(node_verify, a_damaged_replica_neither_leads_nor_answers)
{
    struct trio_answer answer;
    const struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_text("key1")};
    uint32_t damaged = leader;
    lose_a_key(damaged);
    cr_assert_eq(STEP(damaged, VIEW, status_on(damaged)->applied), TORC_OK);
    cr_assert_eq(STEP(damaged, SUM, 0), TORC_DAMAGED);
    trio_run(trio, 200);
    leader = trio_leader(trio, GROUP);
    cr_assert(leader != 0 && leader != damaged);
    put(0);
    trio_run(trio, 200);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        bool answers = trio_request_stale(trio, node, ++number, &get, 60000, 100, &answer) &&
                       answer.status == WIRE_DONE;
        cr_assert_eq(answers, node != damaged);
    }
}

/* A paused replica applies exactly up to the slot of the view, and goes on by itself if no tool comes. */
Test(node_verify, views_are_taken_at_the_wanted_slot)
{
    uint64_t slot = status_on(follower)->applied;
    cr_assert_eq(STEP(follower, PAUSE, 0), TORC_OK);
    for (unsigned i = 0; i < 3; i++)
        put(i);
    trio_run(trio, 150);
    cr_assert_eq(status_on(follower)->applied, slot);
    cr_assert_eq(STEP(follower, VIEW, slot + 1), TORC_BUSY);
    cr_assert_eq(STEP(follower, VIEW, slot + 1), TORC_OK);
    cr_assert_eq(status_on(follower)->applied, slot + 3);
    cr_assert_eq(STEP(follower, VIEW, slot + 1), TORC_STALE);

    cr_assert_eq(STEP(follower, PAUSE, 0), TORC_OK);
    put(0);
    trio_run(trio, 600);
    cr_assert_eq(status_on(follower)->applied, slot + 4);
    trio_run(trio, 61000);
    cr_assert_eq(STEP(follower, SUM, 0), TORC_NOT_FOUND);
}

static void upgrade_with_hole(uint32_t node)
{
    trio_free(trio);
    trio = trio_new_at(1, CLUSTER_LEVEL_GUARDS - 1);
    trio_old_init(trio, trio_map(trio), KEYS);
    if (node != 0)
        lose_a_key(node);
    trio_old_upgrade(trio);
    trio_run(trio, 1000);
}

/* The leader had its hole before there were sums. Its followers stay good, and no move deletes their rows. */
Test(node_verify, an_old_hole_pauses_moves_until_its_replica_is_replaced)
{
    upgrade_with_hole(0); /* The trio is deterministic, so this run shows which node will lead. */
    leader = trio_leader(trio, GROUP);
    follower = leader % TRIO_NODES + 1;
    upgrade_with_hole(leader);
    expect_only_damaged(0);
    cr_assert(status_on(follower)->count_differs);
    cr_assert_eq(trio_metric(trio, follower, "torc_copies_differing"), 1);
    cr_assert(trio_newest_map(trio)->moves.paused);
    replace_replica_on(leader);
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        cr_assert_not(status_on(node)->count_differs || status_on(node)->counting);
        cr_assert_eq(trio_metric(trio, node, "torc_copies_differing"), 0);
        cr_assert_eq(keys_on(node, GROUP), KEYS);
    }
}
