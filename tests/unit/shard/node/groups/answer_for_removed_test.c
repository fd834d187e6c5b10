#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/token.h"
#include "shard/group/codec.h"
#include "shard/node/node.h"
#include "tests/lib/trio_map.h"

/* Nodes answer questions to groups that were removed. */

enum { FIRST_GROUPS = 2, ADDED = 3 };

static struct trio *trio;

static struct shard_machine_info info_of(uint32_t group)
{
    struct shard_machine_info info = {0};
    uint32_t leader = trio_leader(trio, group);
    if (leader != 0)
        shard_node_machine_info(trio_node(trio, leader), group, &info);
    return info;
}

/* Adds a group whose leader is on another node than that of group 1, so that their messages can get
 * lost. */
static void begin(void)
{
    trio = trio_new(FIRST_GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
    trio_settle(trio);
    trio_add_group(trio, ADDED);
    trio_run(trio, 2000);
    while (trio_leader(trio, ADDED) == 0 || trio_leader(trio, ADDED) == trio_leader(trio, 1)) {
        if (trio_leader(trio, 1) != 0)
            trio_drain(trio, trio_leader(trio, 1));
        trio_run(trio, 1000);
    }
}

static void wait_until_gone(void)
{
    trio_remove_group(trio, ADDED);
    for (int i = 0; i < 400 && cluster_map_find_group(trio_newest_map(trio), ADDED) != NULL; i++)
        trio_run(trio, 50);
    cr_assert(cluster_map_has_closed(trio_newest_map(trio), ADDED));
    trio_run(trio, 1000);
}

static uint32_t vnode_of(const char *key)
{
    unsigned vnode_bits = trio_newest_map(trio)->vnode_bits;
    return ring_vnode(ring_token(base_bytes_text(key), vnode_bits), vnode_bits);
}

/* Finds a key that the group owns by the map. */
static const char *key_of(uint32_t group, char key[8])
{
    for (unsigned i = 0; i < 1000; i++) {
        snprintf(key, 8, "k%u", i);
        if (trio_newest_map(trio)->owners[vnode_of(key)] == group)
            return key;
    }
    cr_assert_fail("the group owns nothing");
    return NULL;
}

static bool put(const char *key, uint64_t number)
{
    struct trio_answer answer;
    const struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("v")};
    trio_learn_owners(trio, trio_newest_map(trio));
    return trio_request(trio, trio_leader(trio, trio_group_of(trio, key)), number, &op, 2000,
                        &answer) &&
           answer.status == WIRE_DONE;
}

/* Delivers a late message of the removed group's leader to the leader of group 1. */
static void hear(const struct txn_message *message)
{
    static uint64_t number = UINT64_C(1) << 40;
    uint8_t body[512];
    uint32_t to = trio_leader(trio, 1), from = to % TRIO_NODES + 1;
    struct shard_codec_transaction encoded;
    shard_codec_transaction_init(&encoded, message);
    cr_assert_leq(protobuf_c_message_get_packed_size(&encoded.body.base), sizeof(body));
    struct wire_envelope envelope = {.type = WIRE_TYPE_TRANSACTION,
                                     .node = from,
                                     .incarnation = 1,
                                     .number = ++number,
                                     .payload = message->payload};
    envelope.storage = cluster_map_find_node(trio_map(trio), from)->storage;
    envelope.body = base_bytes_of(body, protobuf_c_message_pack(&encoded.body.base, body));
    cr_assert_eq(trio_receive(trio, to, false, envelope), TORC_OK);
}

/* Group 1 prepares a late transaction of the removed group. It was never committed, so the lock is
 * released. */
Test(node_answer_for_removed, an_uncommitted_transaction_is_aborted)
{
    uint8_t part[256];
    char key[8];
    begin();
    wait_until_gone();
    const struct wire_op op = {
        .type = WIRE_OP_PUT, .key = base_bytes_text(key_of(1, key)), .value = base_bytes_text("v")};
    size_t size =
        wire_request_begin(part, sizeof(part), (struct wire_client_id){5, 6}, 7, UINT64_MAX / 2, 0);
    size += wire_op_write(part + size, sizeof(part) - size, &op);
    wire_request_end(part, size, 1);
    struct txn_attempt attempt = {ADDED, {3, 1, 1}, 1};
    hear(&(struct txn_message){.type = TXN_SAYS_PREPARE,
                               .from = ADDED,
                               .to = 1,
                               .attempt = attempt,
                               .mark = attempt,
                               .age = {UINT64_MAX / 2, 5, 6, 7},
                               .payload = base_bytes_of(part, size)});
    trio_run(trio, 100);
    cr_assert_eq(info_of(1).txn_prepared, 1);
    trio_run(trio, 2000);
    cr_assert_eq(info_of(1).txn_prepared, 0);
    cr_assert(put(key, 1));
    trio_free(trio);
}

/* The removed group had committed its part of a transaction, and its acknowledgement was lost. */
Test(node_answer_for_removed, a_committed_transaction_is_acknowledged)
{
    char keys[2][8];
    struct trio_answer answer;
    begin();
    trio_order(trio, vnode_of("b"), ADDED);
    trio_run(trio, 3000);
    key_of(1, keys[0]);
    key_of(ADDED, keys[1]);
    const struct wire_op puts[] = {
        {.type = WIRE_OP_PUT, .key = base_bytes_text(keys[0]), .value = base_bytes_text("1")},
        {.type = WIRE_OP_PUT, .key = base_bytes_text(keys[1]), .value = base_bytes_text("2")}};
    (void)trio_request_ops(trio, trio_leader(trio, 1), 1, puts, 2, 1 /* ms */, &answer);
    for (int i = 0; i < 1000 && info_of(1).txn_unfinished == 0; i++)
        trio_run(trio, 1);
    trio_lose(
        trio,
        WIRE_TYPE_TRANSACTION); /* The other group has the commit, and has not acknowledged it. */
    trio_run(trio, 500);
    cr_assert_eq(info_of(ADDED).txn_ends, 1);
    cr_assert_eq(info_of(1).txn_unfinished, 1);
    trio_order_all(trio, ADDED, 2);
    trio_run(trio, 3000);
    wait_until_gone();
    trio_lose(trio, 0);
    trio_run(trio, 1000);
    cr_assert_eq(info_of(1).txn_unfinished, 0);
    trio_free(trio);
}

static void disks_fill(bool full)
{
    for (uint32_t id = 1; id <= TRIO_NODES; id++)
        shard_node_disk_room(trio_node(trio, id), full ? 10 : 1000, 100);
}

/* A vnode was being moved to the removed group, which refused it, and the refusal was lost. The
 * former owner gets the vnode back. */
Test(node_answer_for_removed, a_refused_vnode_returns_to_its_owner)
{
    char key[8];
    begin();
    uint32_t before = trio_owned(trio, 1), vnode = vnode_of(key_of(1, key));
    struct consensus_info info = {0};
    disks_fill(true); /* Nothing moves yet. */
    trio_order(trio, vnode, ADDED);
    disks_fill(false);
    for (int i = 0; i < 3000 && info.inflight == 0; i++) {
        trio_run(trio, 1);
        shard_node_replica_info(trio_node(trio, trio_leader(trio, 1)), 1, &info);
    }
    trio_lose(trio, WIRE_TYPE_MOVE); /* The vnode is about to be sealed. */
    trio_run(trio, 100);
    cr_assert_eq(trio_owned(trio, 1), before - 1);
    cr_assert_eq(trio_owned(trio, ADDED), 0);
    trio_order(trio, vnode, 1);
    wait_until_gone();
    cr_assert_eq(trio_owned(trio, 1), before);
    cr_assert(put(key, 1));
    trio_free(trio);
}
