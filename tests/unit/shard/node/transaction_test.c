#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "shard/node/node.h"
#include "tests/lib/trio.h"
#include "tests/lib/trio_map.h"

/* Whole nodes execute requests over several groups. */

enum { GROUPS = 3, KEY_SIZE = 8 };

struct keys { /* One of each group. */
    char names[GROUPS][KEY_SIZE];
};

static struct keys keys_of(struct trio *trio, const char *prefix)
{
    struct keys keys;
    for (uint32_t group = 1; group <= GROUPS; group++) {
        char *name = keys.names[group - 1];
        unsigned i = 0;
        do
            snprintf(name, KEY_SIZE, "%s%u", prefix, i++);
        while (trio_group_of(trio, name) != group);
    }
    return keys;
}

static struct trio *serving(void)
{
    struct trio *trio = trio_new(GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    return trio;
}

static struct wire_op put(const char *key, const char *value)
{
    return (struct wire_op){
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text(value)};
}

static struct wire_op add(const char *key, int64_t delta)
{
    return (struct wire_op){.type = WIRE_OP_ADD, .key = base_bytes_text(key), .a = (uint64_t)delta};
}

/* Repeats a request to the leader of the first key's group until it is done, as a router does. */
static void ask_until_done(struct trio *trio, uint64_t number, const struct wire_op *ops,
                           uint16_t count, const char *first)
{
    struct trio_answer answer = {0};
    for (unsigned i = 0; i < 60; i++) {
        uint32_t leader = trio_leader(trio, trio_group_of(trio, first));
        if (leader == 0)
            trio_run(trio, 100);
        else if (trio_request_ops(trio, leader, number, ops, count, 500, &answer) &&
                 answer.status == WIRE_DONE && answer.number == number)
            return;
    }
    cr_assert_fail("request %u is never done", (unsigned)number);
}

static void expect(struct trio *trio, uint64_t number, const char *key, const char *value)
{
    struct wire_op get = {.type = WIRE_OP_GET, .key = base_bytes_text(key)};
    struct trio_answer answer = {0};
    for (unsigned i = 0; i < 40 && answer.status != WIRE_DONE; i++) {
        uint32_t leader = trio_leader(trio, trio_group_of(trio, key));
        if (leader == 0 || !trio_request(trio, leader, number + i, &get, 500, &answer))
            trio_run(trio, 100);
    }
    cr_assert_eq(answer.status, WIRE_DONE);
    cr_assert_eq(answer.size, strlen(value));
    cr_assert_eq(memcmp(answer.bytes, value, answer.size), 0);
}

/* One request writes to three groups at once. A retry gets the same answer. */
Test(node_txn, three_groups_at_once)
{
    struct trio *trio = serving();
    struct keys keys = keys_of(trio, "k");
    struct wire_op ops[GROUPS];
    for (unsigned i = 0; i < GROUPS; i++)
        ops[i] = put(keys.names[i], "new");
    ask_until_done(trio, 1, ops, GROUPS, keys.names[0]);
    ask_until_done(trio, 1, ops, GROUPS, keys.names[0]);
    for (unsigned i = 0; i < GROUPS; i++)
        expect(trio, 100 + 100 * i, keys.names[i], "new");
    trio_run(trio, 1000);
    cr_assert_lt(trio_sent(trio, WIRE_TYPE_TRANSACTION),
                 40); /* The transaction has ended: no more messages. */
    trio_free(trio);
}

/* A node dies in the middle of a transaction, which is still done once in every group and leaves no
 * lock. */
static void survives(uint32_t victim_group, unsigned after_ms)
{
    struct trio *trio = serving();
    struct keys keys = keys_of(trio, "k");
    struct wire_op ops[GROUPS];
    struct trio_answer answer;
    for (unsigned i = 0; i < GROUPS; i++)
        ops[i] = add(keys.names[i], 5);
    uint32_t victim = trio_leader(trio, victim_group);
    uint32_t leader = trio_leader(trio, trio_group_of(trio, keys.names[0]));
    (void)trio_request_ops(trio, leader, 1, ops, GROUPS, 0, &answer);
    trio_run(trio, after_ms);
    trio_kill(trio, victim);
    ask_until_done(trio, 1, ops, GROUPS, keys.names[0]);
    trio_start(trio, victim);
    trio_run(trio, 1500);
    for (unsigned i = 0; i < GROUPS; i++)
        expect(trio, 100 + 100 * i, keys.names[i], "5");
    for (unsigned i = 0; i < GROUPS; i++) {
        struct wire_op op = add(keys.names[i], 1);
        ask_until_done(trio, 1000 + i, &op, 1, keys.names[i]);
    }
    trio_free(trio);
}

Test(node_txn, a_leader_dies_in_the_middle)
{
    for (uint32_t group = 1; group <= GROUPS; group++) {
        for (unsigned ms = 0; ms <= 6; ms++)
            survives(group, ms);
    }
}

/* Request i takes one from a key, and adds it to a key of another group. */
static void transfer(const struct keys *keys, unsigned i, struct wire_op ops[2])
{
    ops[0] = add(keys->names[i % GROUPS], -1);
    ops[1] = add(keys->names[(i + 1 + i / 7 % 2) % GROUPS], 1);
}

/* Many transactions run at once on a few keys of several groups. The sum of the keys stays the
 * same, in whatever order the transactions run and whichever nodes die. */
static void transfers(bool deadly)
{
    enum { COUNT = 60 };
    struct trio *trio = serving();
    struct keys keys = keys_of(trio, "k");
    struct trio_answer answer;
    struct wire_op ops[2];
    for (unsigned i = 0; i < COUNT; i++) {
        uint32_t leader = trio_leader(trio, i % GROUPS + 1);
        transfer(&keys, i, ops);
        if (leader == 0)
            trio_run(trio, 50);
        else
            (void)trio_request_ops(trio, leader, 1 + i, ops, 2, i % 3, &answer);
        if (deadly && leader != 0 && i % 15 == 14) {
            trio_kill(trio, leader);
            trio_run(trio, 20 * (i % 4));
            trio_start(trio, leader);
        }
    }
    for (unsigned i = 0; i < COUNT; i++) {
        transfer(&keys, i, ops);
        ask_until_done(trio, 1 + i, ops, 2, keys.names[i % GROUPS]);
    }
    trio_run(trio, 2000);
    int64_t sum = 0;
    for (unsigned i = 0; i < GROUPS; i++) {
        struct shard_machine_info info;
        struct wire_op zero = add(keys.names[i], 0);
        uint32_t leader = trio_leader(trio, i + 1);
        cr_assert(trio_request(trio, leader, 1000 + i, &zero, 2000, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
        sum += (int64_t)answer.value_number;
        cr_assert(shard_node_machine_info(trio_node(trio, leader), i + 1, &info));
        cr_assert_eq(info.txn_prepared + info.txn_unfinished, 0);
    }
    cr_assert_eq(sum, 0);
    trio_free(trio);
}

Test(node_txn, nothing_is_lost_between_groups)
{
    transfers(false);
}

Test(node_txn, nothing_is_lost_when_leaders_die)
{
    transfers(true);
}

/* A request on one group waits for the lock of a transaction, and is done afterwards. */
Test(node_txn, a_request_waits_for_a_lock)
{
    struct trio *trio = serving();
    struct keys keys = keys_of(trio, "k");
    struct trio_answer answer;
    struct wire_op ops[] = {put(keys.names[0], "1"), put(keys.names[1], "1")};
    uint32_t leader = trio_leader(trio, 1);
    /* The leader of the second group is cut off, so its vote does not come. */
    uint32_t other = trio_leader(trio, 2);
    trio_lose(trio, WIRE_TYPE_TRANSACTION);
    (void)trio_request_ops(trio, leader, 1, ops, 2, 50, &answer);
    struct wire_op op = put(keys.names[0], "2");
    bool answered = trio_request(trio, leader, 2, &op, 200, &answer);
    cr_assert(leader == other || !answered || answer.number != 2);
    trio_lose(trio, 0);
    ask_until_done(trio, 2, &op, 1, keys.names[0]);
    ask_until_done(trio, 1, ops, 2, keys.names[0]);
    expect(trio, 100, keys.names[0], "2");
    expect(trio, 200, keys.names[1], "1");
    trio_free(trio);
}

struct cost {
    uint64_t entries, syncs, messages; /* Messages between the leaders of groups. */
};

static struct cost spent(struct trio *trio)
{
    struct cost cost = {.syncs = trio_syncs(trio),
                        .messages = trio_sent(trio, WIRE_TYPE_TRANSACTION)};
    const Torc__Wire__StatusReply *status = trio_status(trio, 1);
    for (size_t i = 0; i < status->n_replicas; i++)
        cost.entries += status->replicas[i]->group != 0 ? status->replicas[i]->chosen : 0;
    return cost;
}

static void separate_leaders(struct trio *trio)
{
    uint32_t group = 2, node = trio_leader(trio, 1) % TRIO_NODES + 1;
    Torc__Wire__TransferLeaders transfer = TORC__WIRE__TRANSFER_LEADERS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    transfer.n_groups = transfer.n_nodes = 1;
    transfer.groups = &group;
    transfer.nodes = &node;
    place.change_case = TORC__WIRE__PLACE__CHANGE_TRANSFER_LEADERS;
    place.transfer_leaders = &transfer;
    trio_send(trio, trio_leader(trio, group), WIRE_TYPE_PLACE, &place.base);
    trio_run(trio, 500);
    cr_assert_eq(trio_leader(trio, group), node);
}

/* One client sends `count` transactions on new keys of groups 1 and `second`, one after the other. */
static void expect_cost(uint32_t second, unsigned count, struct cost most)
{
    struct trio *trio = serving();
    trio_raise_level(trio, CLUSTER_LEVEL_DATABASES);
    separate_leaders(trio);
    struct cost before = spent(trio);
    for (unsigned i = 0; i < count; i++) {
        struct keys keys = keys_of(trio, (char[]){(char)('a' + i), '\0'});
        struct wire_op ops[] = {add(keys.names[0], 1), add(keys.names[second - 1], 1)};
        ask_until_done(trio, 1 + i, ops, 2, keys.names[0]);
    }
    trio_run(trio, 300);
    struct cost after = spent(trio);
    cr_assert(after.entries - before.entries == most.entries &&
                  after.messages - before.messages == most.messages &&
                  after.syncs - before.syncs <= most.syncs,
              "%u entries, %u syncs, %u messages", (unsigned)(after.entries - before.entries),
              (unsigned)(after.syncs - before.syncs), (unsigned)(after.messages - before.messages));
    trio_free(trio);
}

/* These are the figures of docs/transactions.md. */
Test(node_txn, costs)
{
    expect_cost(1, 1, (struct cost){.entries = 1, .syncs = 3, .messages = 0});
    expect_cost(2, 1, (struct cost){.entries = 4, .syncs = 12, .messages = 4});
    expect_cost(2, 20,
                (struct cost){.entries = 2 * 20 + 2, .syncs = 6 * 20 + 6, .messages = 4 * 20});
}

static uint64_t chosen_at_leader(struct trio *trio, uint32_t group)
{
    const Torc__Wire__StatusReply *status = trio_status(trio, trio_leader(trio, group));
    cr_assert_eq(status->replicas[group]->group, group);
    return status->replicas[group]->chosen;
}

/* An END waits 10 ms for another write, however far away the next heartbeat is. */
Test(node_txn, an_idle_group_ends_a_transaction_by_its_own_timer)
{
    struct trio *trio = serving();
    trio_raise_level(trio, CLUSTER_LEVEL_DATABASES);
    separate_leaders(trio);
    struct keys keys = keys_of(trio, "k");
    struct wire_op ops[] = {add(keys.names[0], 1), add(keys.names[1], 1)};
    for (unsigned i = 1; i <= 10; i++) {
        trio_run(trio, 100 + 7 * i);
        uint64_t before = chosen_at_leader(trio, 2);
        ask_until_done(trio, i, ops, 2, keys.names[0]);
        trio_run(trio, 18);
        cr_assert_eq(chosen_at_leader(trio, 2) - before, 2, "transaction %u has no END", i);
    }
    trio_free(trio);
}
