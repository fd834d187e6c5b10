#include "shard/node/sizes.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "shard/machine/format/keys.h"
#include "tests/lib/trio_map.h"

enum { GROUPS = 2, DUE_MAX = 4, KEY_SIZE = 7 };

static struct trio *trio;
static struct shard_row_sample due[DUE_MAX];
static uint64_t number, written[GROUPS + 1]; /* Keys that were added to each group. */

static void start(void)
{
    trio = trio_new(GROUPS);
    trio_run(trio, 50);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_run(trio, 400);
}

static void finish(void)
{
    trio_free(trio);
}

TestSuite(shard_sizes, .init = start, .fini = finish);

static void put(unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        char key[16];
        struct trio_answer answer;
        snprintf(key, sizeof(key), "key%04u", i);
        uint32_t group = trio_group_of(trio, key);
        const struct wire_op op = {
            .type = WIRE_OP_PUT, .key = base_bytes_text(key), .value = base_bytes_text("value")};
        cr_assert(trio_request(trio, trio_leader(trio, group), ++number, &op, 500, &answer));
        cr_assert_eq(answer.status, WIRE_DONE);
        written[group]++;
    }
    trio_run(trio, 400);
}

/* Returns the status of the group's replica on node 1. */
static const Torc__Wire__ReplicaStatus *replica(uint32_t group)
{
    const Torc__Wire__StatusReply *reply = trio_status(trio, 1);
    cr_assert(reply != NULL && reply->replicas[group]->group == group);
    return reply->replicas[group];
}

static size_t ask(uint32_t after_group, size_t max)
{
    return shard_node_samples_due(trio_node(trio, 1), after_group, due, max);
}

/* Answers all samples that are due, as if this many rows had values of this size. Returns their number. */
static size_t answer(uint64_t rows, uint64_t value_size)
{
    size_t count = ask(0, DUE_MAX);
    for (size_t i = 0; i < count; i++) {
        due[i].rows = rows;
        due[i].key_bytes = rows * (SHARD_KEY_DATA_SIZE + KEY_SIZE);
        due[i].value_bytes = rows * (SHARD_DATA_HEAD_SIZE + value_size);
        shard_node_sample_facts(trio_node(trio, 1), &due[i]);
    }
    return count;
}

/* Keys are unknown until the sums cover all rows, and bytes until a sample has found some. */
Test(shard_sizes, the_status_says_only_what_is_known)
{
    put(0, 40);
    cr_assert(!replica(1)->knows_keys && !replica(1)->knows_bytes && ask(0, DUE_MAX) == 0);
    trio_raise_level(trio, CLUSTER_LEVEL_GUARDS);
    trio_run(trio, 2000);
    cr_assert_not(replica(0)->knows_keys);
    for (uint32_t group = 1; group <= GROUPS; group++)
        cr_assert(replica(group)->knows_keys && replica(group)->keys == written[group]);
    cr_assert_eq(answer(0, 0), GROUPS);
    cr_assert_not(replica(1)->knows_bytes);
    cr_assert_eq(ask(0, DUE_MAX), 0);
    trio_run(trio, 5000);
    cr_assert_eq(answer(3, 100), GROUPS);
    cr_assert(replica(1)->knows_bytes && replica(1)->bytes == written[1] * (KEY_SIZE + 100));
}

/* An idle replica costs no reads, and a busy one few. */
Test(shard_sizes, samples_follow_changes)
{
    trio_raise_level(trio, CLUSTER_LEVEL_GUARDS);
    trio_run(trio, 2000);
    cr_assert(ask(0, DUE_MAX) == 0 && replica(1)->knows_bytes && replica(1)->bytes == 0);
    put(0, 40);
    cr_assert(ask(1, 1) == 1 && due[0].group == 2);
    cr_assert(ask(2, 1) == 1 && due[0].group == 1 && due[0].space == 'd');
    cr_assert_eq(answer(1, 5), GROUPS);
    put(0, 40);
    cr_assert_eq(ask(0, DUE_MAX), 0, "the same keys were written again");
    put(40, 80);
    cr_assert_eq(answer(1, 5), GROUPS, "there are many more keys");
    put(0, 40);
    trio_run(trio, 30000);
    cr_assert_eq(answer(1, 5), GROUPS, "the values may have other sizes");
    trio_run(trio, 60000);
    (void)answer(1, 5); /* The records of the requests have expired. */
    trio_run(trio, 30000);
    cr_assert_eq(ask(0, DUE_MAX), 0);
}

/* While vnodes move, no key counts in both groups. */
Test(shard_sizes, a_moving_key_counts_once)
{
    trio_raise_level(trio, CLUSTER_LEVEL_GUARDS);
    put(0, 100);
    trio_run(trio, 2000);
    trio_order_all(trio, 1, 2);
    for (unsigned ms = 0; replica(2)->keys < 100; ms++) {
        const Torc__Wire__StatusReply *reply = trio_status(trio, 1);
        cr_assert_leq(reply->replicas[1]->keys + reply->replicas[2]->keys, 100);
        cr_assert_lt(ms, 30000);
        trio_run(trio, 1);
    }
}
