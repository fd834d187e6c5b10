#include "shard/node/usage/report.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/cluster/usage.h"
#include "ring/token.h"
#include "tests/lib/trio_map.h"

enum { GROUPS = 2, KEYS = 60, ROW_SIZE = 7 + 5, VNODES_MAX = 1024 };

static struct trio *trio;
static uint64_t number;
static uint32_t vnode_count;
static struct cluster_vnode_usage table[GROUPS + 1]
                                       [VNODES_MAX]; /* By the group that has told it. */

static void start(void)
{
    trio = trio_new(GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    vnode_count = UINT32_C(1) << trio_map(trio)->vnode_bits;
    cr_assert_leq(vnode_count, VNODES_MAX);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(node_usage, .init = start, .fini = finish);

static uint32_t vnode_of(const char *key)
{
    unsigned bits = trio_map(trio)->vnode_bits;
    return ring_vnode(ring_token(base_bytes_text(key), bits), bits);
}

static void put_keys(void)
{
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        struct trio_answer answer;
        snprintf(key, sizeof(key), "key%04u", i);
        const struct wire_op op = {
            .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("value")};
        uint32_t leader = trio_leader(trio, trio_group_of(trio, key));
        cr_assert(trio_request(trio, leader, ++number, &op, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
    }
}

/* Asks all nodes, and fills the table. Returns the sum of all that they tell. */
static struct ring_usage gather(void)
{
    struct ring_usage sum = {0};
    memset(table, 0, sizeof(table));
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        const Torc__Wire__StatusReply *reply =
            trio_node(trio, node) == NULL ? NULL : trio_status_with_usage(trio, node);
        for (size_t i = 0; reply != NULL && i < reply->n_usage; i++) {
            const Torc__Wire__GroupUsage *message = reply->usage[i];
            struct cluster_vnode_usage told;
            cr_assert(cluster_usage_is_valid(message, vnode_count));
            for (struct cluster_usage_cursor at = {0}; cluster_usage_next(message, &at, &told);) {
                table[told.group][at.vnode] = told;
                ring_usage_add(&sum, &told.usage);
            }
        }
    }
    return sum;
}

static const struct cluster_vnode_usage *told_of(const char *key)
{
    return &table[trio_group_of(trio, key)][vnode_of(key)];
}

/* Each leader tells its own vnodes, if it is asked. */
Test(node_usage, leaders_tell_what_they_know)
{
    put_keys();
    const Torc__Wire__StatusReply *reply = trio_status(trio, trio_leader(trio, 1));
    cr_assert_eq(reply->n_usage, 0);
    trio_run(trio, 2500);
    struct ring_usage sum = gather();
    cr_assert(sum.traffic.writes > 0 && sum.traffic.reads == 0);
    cr_assert(sum.bytes == (uint64_t)KEYS * ROW_SIZE && sum.keys == KEYS);
    for (uint32_t vnode = 0; vnode < vnode_count; vnode++) {
        uint32_t owner = trio_map(trio)->owners[vnode];
        const struct cluster_vnode_usage *told = &table[owner][vnode];
        cr_assert(told->knows_bytes && told->load_span_ms > 2000);
        cr_assert_eq(told->usage.bytes, told->usage.keys * ROW_SIZE);
        cr_assert_eq(told->usage.keys > 0, told->usage.traffic.writes > 0);
        cr_assert_eq(table[GROUPS + 1 - owner][vnode].group, 0);
    }
    shard_node_disk_facts(trio_node(trio, 1), 1 << 30, 7, 0 /* step_bytes */);
    reply = trio_status(trio, 1);
    cr_assert(reply->disk_size_bytes == 1 << 30 && reply->disk_id == 7);
    cr_assert(!reply->replicas[0]->knows_keys && reply->replicas[1]->knows_bytes);
    cr_assert_eq(reply->replicas[1]->bytes + reply->replicas[2]->bytes, sum.bytes);
}

/* A new leader knows the bytes at once, and says for how short a time it has seen the load. */
Test(node_usage, the_span_begins_with_the_leadership)
{
    trio_settle(trio);
    put_keys();
    trio_run(trio, 3000);
    (void)gather();
    struct cluster_vnode_usage before = *told_of("key0000");
    cr_assert(before.load_span_ms > 3000 && before.usage.traffic.writes > 0);
    trio_kill(trio, trio_leader(trio, before.group));
    cr_assert(trio_run_until_serving(trio, 5000));
    (void)gather();
    const struct cluster_vnode_usage *after = told_of("key0000");
    cr_assert(after->knows_bytes && after->usage.bytes == before.usage.bytes);
    cr_assert(after->load_span_ms < 2000 && after->usage.traffic.writes == 0);
}

/* Bytes go with their vnode, and the status never counts them twice. The load begins anew. */
Test(node_usage, a_moved_vnode_takes_its_bytes_along)
{
    trio_settle(trio);
    put_keys();
    trio_run(trio, 6000);
    (void)gather();
    uint32_t vnode = vnode_of("key0000"), from = trio_group_of(trio, "key0000");
    uint32_t to = GROUPS + 1 - from, stayed = vnode ^ 1;
    uint64_t bytes = table[from][vnode].usage.bytes;
    trio_order(trio, vnode, to);
    for (unsigned tries = 0; table[to][vnode].group == 0 || table[from][vnode].group != 0;
         tries++) {
        const Torc__Wire__StatusReply *reply = trio_status(trio, 1);
        cr_assert_leq(reply->replicas[1]->keys + reply->replicas[2]->keys, KEYS);
        cr_assert_leq(reply->replicas[1]->bytes + reply->replicas[2]->bytes, KEYS * ROW_SIZE);
        cr_assert_lt(tries, 1000);
        (void)gather();
    }
    cr_assert(bytes > 0 && table[to][vnode].usage.bytes == bytes);
    cr_assert(table[to][vnode].load_span_ms < 1000 && table[to][stayed].load_span_ms > 5000);
    trio_run(trio, 3000);
    cr_assert_eq(gather().bytes, KEYS * ROW_SIZE);
    cr_assert(table[to][vnode].load_span_ms > 2500 && table[to][vnode].load_span_ms < 4000);
}
