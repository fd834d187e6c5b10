#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "shard/node/node.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

/* Whole nodes execute requests over several groups. */

enum { GROUPS = TRIO_TXN_GROUPS };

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
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct wire_op ops[GROUPS];
    for (unsigned i = 0; i < GROUPS; i++)
        ops[i] = put(keys.names[i], "new");
    trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]);
    trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]);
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
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct wire_op ops[GROUPS];
    struct trio_answer answer;
    for (unsigned i = 0; i < GROUPS; i++)
        ops[i] = trio_txn_add(keys.names[i], 5);
    uint32_t victim = trio_leader(trio, victim_group);
    uint32_t leader = trio_leader(trio, trio_group_of(trio, keys.names[0]));
    (void)trio_request_ops(trio, leader, 1, ops, GROUPS, 0, &answer);
    trio_run(trio, after_ms);
    trio_kill(trio, victim);
    trio_txn_ask(trio, 1, ops, GROUPS, keys.names[0]);
    trio_start(trio, victim);
    trio_run(trio, 1500);
    for (unsigned i = 0; i < GROUPS; i++)
        expect(trio, 100 + 100 * i, keys.names[i], "5");
    for (unsigned i = 0; i < GROUPS; i++) {
        struct wire_op op = trio_txn_add(keys.names[i], 1);
        trio_txn_ask(trio, 1000 + i, &op, 1, keys.names[i]);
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
static void transfer(const struct trio_txn_keys *keys, unsigned i, struct wire_op ops[2])
{
    ops[0] = trio_txn_add(keys->names[i % GROUPS], -1);
    ops[1] = trio_txn_add(keys->names[(i + 1 + i / 7 % 2) % GROUPS], 1);
}

/* Many transactions run at once on a few keys of several groups. The sum of the keys stays the
 * same, in whatever order the transactions run and whichever nodes die. */
static void transfers(struct trio *trio, bool deadly)
{
    enum { COUNT = 60 };
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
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
        trio_txn_ask(trio, 1 + i, ops, 2, keys.names[i % GROUPS]);
    }
    trio_run(trio, 2000);
    int64_t sum = 0;
    for (unsigned i = 0; i < GROUPS; i++) {
        struct shard_machine_info info;
        struct wire_op zero = trio_txn_add(keys.names[i], 0);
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
    transfers(serving(), false);
    transfers(trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_REPLICATED), false);
}

Test(node_txn, nothing_is_lost_when_leaders_die)
{
    transfers(serving(), true);
    transfers(trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_REPLICATED), true);
}

/* A request on one group waits for the lock of a transaction, and is done afterwards. */
Test(node_txn, a_request_waits_for_a_lock)
{
    struct trio *trio = serving();
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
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
    trio_txn_ask(trio, 2, &op, 1, keys.names[0]);
    trio_txn_ask(trio, 1, ops, 2, keys.names[0]);
    expect(trio, 100, keys.names[0], "2");
    expect(trio, 200, keys.names[1], "1");
    trio_free(trio);
}

/* One client sends `count` transactions on new keys of groups 1 and `second`, one after the other. */
static void expect_cost(uint32_t second, unsigned count, struct trio_txn_cost most)
{
    struct trio *trio = serving();
    trio_settle(trio);
    trio_txn_lead(trio, 2, trio_leader(trio, 1) % TRIO_NODES + 1);
    struct trio_txn_cost before = trio_txn_spent(trio);
    for (unsigned i = 0; i < count; i++) {
        struct trio_txn_keys keys = trio_txn_keys(trio, (char[]){(char)('a' + i), '\0'});
        struct wire_op ops[] = {trio_txn_add(keys.names[0], 1),
                                trio_txn_add(keys.names[second - 1], 1)};
        trio_txn_ask(trio, 1 + i, ops, 2, keys.names[0]);
    }
    trio_run(trio, 300);
    struct trio_txn_cost after = trio_txn_spent(trio);
    cr_assert(after.entries - before.entries == most.entries &&
                  after.messages - before.messages == most.messages &&
                  after.syncs - before.syncs <= most.syncs,
              "%u entries, %u syncs, %u messages", (unsigned)(after.entries - before.entries),
              (unsigned)(after.syncs - before.syncs), (unsigned)(after.messages - before.messages));
    trio_free(trio);
}

/* These are the figures of docs/use/transactions.md. */
Test(node_txn, costs)
{
    expect_cost(1, 1, (struct trio_txn_cost){.entries = 1, .syncs = 3, .messages = 0});
    expect_cost(2, 1, (struct trio_txn_cost){.entries = 4, .syncs = 12, .messages = 4});
    expect_cost(
        2, 20,
        (struct trio_txn_cost){.entries = 2 * 20 + 2, .syncs = 6 * 20 + 6, .messages = 4 * 20});
}

static uint64_t leader_decided_slot(struct trio *trio, uint32_t group)
{
    const Torc__Wire__StatusReply *status = trio_status(trio, trio_leader(trio, group));
    cr_assert_eq(status->replicas[group]->group, group);
    return status->replicas[group]->decided;
}

/* An END waits 10 ms for another write, however far away the next heartbeat is. */
Test(node_txn, an_idle_group_ends_a_transaction_by_its_own_timer)
{
    struct trio *trio = serving();
    trio_settle(trio);
    trio_txn_lead(trio, 2, trio_leader(trio, 1) % TRIO_NODES + 1);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct wire_op ops[] = {trio_txn_add(keys.names[0], 1), trio_txn_add(keys.names[1], 1)};
    for (unsigned i = 1; i <= 10; i++) {
        trio_run(trio, 100 + 7 * i);
        uint64_t before = leader_decided_slot(trio, 2);
        trio_txn_ask(trio, i, ops, 2, keys.names[0]);
        trio_run(trio, 18);
        cr_assert_eq(leader_decided_slot(trio, 2) - before, 2, "transaction %u has no END", i);
    }
    trio_free(trio);
}

/* Several routers work on a queue, so each reservation of its key begins as the one before ends. */
Test(node_txn, reservations_in_a_row_let_a_transaction_pass)
{
    struct trio *trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct trio_answer answer;
    const struct base_bytes queue = base_bytes_text(keys.names[1]);
    const struct wire_op both[] = {put(keys.names[0], "new"), put(keys.names[1], "new")};
    const struct wire_op reserve = {.type = WIRE_OP_RESERVE, .b = 1000, .key = queue};
    const struct wire_op commit[] = {
        {.type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = queue},
        {.type = WIRE_OP_DELETE, .key = queue}};
    const struct wire_op get = {.type = WIRE_OP_GET, .key = both[0].key};
    uint32_t coordinator = trio_leader(trio, trio_group_of(trio, keys.names[0]));
    uint32_t participant = trio_leader(trio, trio_group_of(trio, keys.names[1]));
    uint64_t number = 0;
    cr_assert(trio_request(trio, participant, ++number, &reserve, 100, &answer));
    cr_assert_eq(answer.status, WIRE_DONE);
    (void)trio_request_ops(trio, coordinator, ++number, both, 2, 0 /* ms */, &answer);
    trio_run(trio, 20);
    for (unsigned i = 0; i < 10; i++) {
        (void)trio_request_ops(trio, participant, ++number, commit, 2, 0 /* ms */, &answer);
        (void)trio_request(trio, participant, ++number, &reserve, 0 /* ms */, &answer);
        trio_run(trio, 20);
    }
    cr_assert(trio_request(trio, coordinator, ++number, &get, 100, &answer));
    cr_assert_eq(answer.size, strlen("new"));
    trio_free(trio);
}

static void other_router_reserves(struct trio *trio, const char *key)
{
    uint8_t request[128], packed[64];
    const struct wire_op reserve = {
        .type = WIRE_OP_RESERVE, .b = 1000, .key = base_bytes_text(key)};
    size_t size =
        wire_request_begin(request, sizeof(request), (struct wire_client_id){8, 8}, 1 /* number */,
                           base_hlc_from_ms(trio_wall_ms(trio) + 1000), 0 /* flags */);
    size += wire_op_write(request + size, sizeof(request) - size, &reserve);
    wire_request_end(request, size, 1 /* operation */);
    Torc__Wire__Request body = TORC__WIRE__REQUEST__INIT;
    body.group = trio_group_of(trio, key);
    body.sequence = body.request_count = 1;
    const struct wire_envelope envelope = {
        .type = WIRE_TYPE_REQUEST,
        .cluster = trio_map(trio)->cluster,
        .incarnation = 1,
        .number = 1,
        .body = base_bytes_of(packed, torc__wire__request__pack(&body, packed)),
        .payload = base_bytes_of(request, size)};
    cr_assert_eq(shard_node_receive(trio_node(trio, trio_leader(trio, body.group)),
                                    NULL /* caller */, TRIO_CLIENT_ROUTE + 1, false /* on_dealer */,
                                    &envelope, trio_now_ms(trio)),
                 TORC_OK);
    trio_run(trio, 20);
}

/* A script that has not reserved its keys must hear of its conflict, however long others keep them reserved. */
Test(node_txn, a_reservation_holds_back_only_commits_whose_checks_hold)
{
    struct trio *trio = trio_txn_new(CLUSTER_COMMIT_TWO_PHASE, TRIO_TXN_REPLICATED);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    struct trio_answer answer;
    const struct base_bytes queue = base_bytes_text(keys.names[1]);
    struct wire_op commit[] = {
        {.type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = base_bytes_text(keys.names[0])},
        {.type = WIRE_OP_CHECK, .condition = WIRE_IF_VERSION, .a = 1, .key = queue},
        put(keys.names[0], "new"),
        put(keys.names[1], "new")};
    uint32_t coordinator = trio_leader(trio, trio_group_of(trio, keys.names[0]));
    other_router_reserves(trio, keys.names[1]);
    cr_assert(trio_request_ops(trio, coordinator, 1, commit, 4, 100 /* ms */, &answer));
    cr_assert_eq(answer.status, WIRE_CHECK_FAILED);
    commit[1] = (struct wire_op){.type = WIRE_OP_CHECK, .condition = WIRE_IF_ABSENT, .key = queue};
    cr_assert_not(trio_request_ops(trio, coordinator, 2, commit, 4, 100 /* ms */, &answer));
    trio_free(trio);
}
