#include <criterion/criterion.h>

#include "tests/unit/router/courier/courier_rig.h"

enum { SHARDS = 24, LINGER_US = 500, STEP_US = 100 };

static struct rig rig;

static void end(void)
{
    rig_end(&rig);
}

TestSuite(linger, .fini = end);

/* Returns the number of messages of a turn with so many new GETs. */
static size_t get(uint64_t after_us, uint32_t count)
{
    rig_turn(&rig, after_us);
    for (uint32_t i = 0; i < count; i++)
        rig_get(&rig, 1 + i % SHARDS);
    return rig_send(&rig);
}

static void start(uint32_t linger_us, uint32_t under_way)
{
    rig_start(&rig, (struct rig_setup){.shard_count = SHARDS, .linger_us = linger_us});
    cr_assert_eq(get(0, under_way), RIG_NODES);
}

Test(linger, reads_wait_for_more_until_a_deadline)
{
    start(LINGER_US, 12);
    uint64_t sent_us = rig.now_us;
    cr_assert_eq(get(STEP_US, 3), 0);
    cr_assert_eq(get(STEP_US, 3), 0);
    cr_assert_eq(router_courier_wake_at_us(rig.courier), sent_us + LINGER_US);
    cr_assert_eq(get(LINGER_US - 2 * STEP_US, 0), RIG_NODES);
}

Test(linger, reads_leave_when_as_many_wait_as_are_under_way)
{
    start(LINGER_US, 12);
    cr_assert_eq(get(STEP_US, 11), 0);
    cr_assert_eq(get(STEP_US, 1), RIG_NODES);
}

Test(linger, a_full_batch_leaves_at_once)
{
    start(LINGER_US, 200);
    cr_assert_eq(get(STEP_US, 31), 0);
    cr_assert_eq(get(STEP_US, 1), RIG_NODES);
}

Test(linger, a_few_clients_never_wait)
{
    start(LINGER_US, 7);
    cr_assert_eq(get(STEP_US, 3), RIG_NODES);
}

Test(linger, zero_turns_it_off)
{
    start(0, 12);
    cr_assert_eq(get(STEP_US, 3), RIG_NODES);
}

Test(linger, a_write_does_not_wait_and_takes_the_reads_along)
{
    start(LINGER_US, 12);
    cr_assert_eq(get(STEP_US, 3), 0);
    rig_turn(&rig, STEP_US);
    rig_add(&rig, 1, (struct wire_op){.type = WIRE_OP_PUT, .value = base_bytes_text("v")});
    cr_assert_eq(rig_send(&rig), RIG_NODES);
}

/* Writes take long, so their answers would not end the wait soon. */
Test(linger, reads_do_not_wait_behind_writes)
{
    start(LINGER_US, 3);
    rig_turn(&rig, STEP_US);
    for (uint32_t shard = 1; shard <= SHARDS; shard++)
        rig_add(&rig, shard, (struct wire_op){.type = WIRE_OP_PUT, .value = base_bytes_text("v")});
    cr_assert_eq(rig_send(&rig), RIG_NODES);
    cr_assert_eq(get(STEP_US, 3), RIG_NODES);
}
