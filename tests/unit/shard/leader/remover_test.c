/* Tests remover.c and pace.c in rounds: clients write much, and the leader gets one entry. */
#include "shard/leader/remover.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/deadline.h"
#include "lib/collection/head.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/state/first_count.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

static struct fixture fixture;
static struct shard_remover remover;
static uint64_t now_ms, key_count;

static void set_up(void)
{
    on_machine_init(&fixture, COLLECTION_PAGE_SIZE);
    fixture.level = CLUSTER_LEVEL_STEADY;
    remover = (struct shard_remover){
        .allocator = fixture.allocator, .machine = fixture.machine, .request_size_max = 1 << 20};
    shard_remover_reset(&remover);
}

static void tear_down(void)
{
    fixture_fini(&fixture);
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
    shard_remover_update(&remover);
}

static uint64_t propose_entry(void *context, struct base_bytes request)
{
    (void)context;
    fixture_request_encoded(&fixture, request);
    return 1;
}

/* Lets 20 ms pass, and applies the entry that is due then. False: none is. */
static bool leader_turn(void)
{
    const struct shard_leader_sink sink = {.propose_entry = propose_entry};
    fixture_sleep(&fixture, 20);
    now_ms += 20;
    bool has_proposed = shard_remover_turn(&remover, now_ms, fixture.stamp, &sink) > 0;
    if (has_proposed)
        apply();
    return has_proposed;
}

static void put_new_keys(int count, int64_t ttl_ms)
{
    char key[32];
    for (int i = 0; i < count; i++) {
        snprintf(key, sizeof(key), "k%llu", (unsigned long long)key_count++);
        struct wire_op op = op_put_for(key, "v", ttl_ms);
        fixture_request(&fixture, &op, 1);
        if (i % 500 == 499 || i == count - 1)
            apply();
    }
}

static uint64_t index_rows(void)
{
    return shard_sums_of_part(shard_machine_sums(fixture.machine), SHARD_PART_INDEX).rows;
}

static uint64_t pages(void)
{
    const struct shard_sums *sums = shard_machine_sums(fixture.machine);
    return shard_sums_of_parts(sums, shard_sums_first_page_part(sums), SHARD_PART_NONE).rows;
}

static bool slows(struct wire_op op)
{
    uint8_t at[1024];
    struct wire_request request;
    size_t size = wire_request_begin(at, sizeof(at), fixture_client(), 1, 1, 0);
    size += wire_op_write(at + size, sizeof(at) - size, &op);
    wire_request_end(at, size, 1);
    cr_assert_eq(wire_request_read(base_bytes_of(at, size), &fixture.config.limits, &request),
                 TORC_OK);
    return shard_remover_slows(&remover, &request);
}

TEST_BODY(remover, entries_grow_with_the_writes, set_up, tear_down)
{
    for (int round = 0; round < 15; round++) {
        put_new_keys(2000, 1);
        (void)leader_turn();
        cr_assert_leq(index_rows(), 6000, "round %d", round);
        cr_assert_not(shard_remover_slows_writers(&remover));
    }
}

TEST_BODY(remover, only_writers_with_expiries_wait_for_expiry, set_up, tear_down)
{
    int slowed = 0;
    for (int round = 0; round < 20; round++) {
        if (slows(op_put_for("k", "v", 1)))
            slowed++;
        else
            put_new_keys(2 * SHARD_PACE_ENTRY_LOAD, 1);
        cr_assert(!slows(op_put("k", "v")) && !slows(op_delete("k")));
        cr_assert(!slows(line_call("RPUSH k v")));
        (void)leader_turn();
        cr_assert_leq(index_rows(), 2 * (uint64_t)SHARD_PACE_DEBT_MAX, "round %d", round);
    }
    cr_assert(slowed > 0 && slowed < 17);
}

TEST_BODY(remover, a_mass_expiry_slows_nobody, set_up, tear_down)
{
    put_new_keys(2 * SHARD_PACE_DEBT_MAX, 1000);
    fixture_sleep(&fixture, 1000);
    for (int round = 0; index_rows() > 1000; round++) {
        uint64_t before = index_rows();
        cr_assert(leader_turn());
        cr_assert_not(shard_remover_slows_writers(&remover));
        cr_assert(round < 5 || before - index_rows() <= 2 * (uint64_t)SHARD_SHARE_LOAD);
        put_new_keys(2, 1000000);
    }
}

TEST_BODY(remover, freeing_keeps_pace_with_trimmed_pages, set_up, tear_down)
{
    for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 10; i++) {
            (void)on_machine_call(&fixture, "RPUSH k 1..100:#x*1500");
            (void)on_machine_call(&fixture, "LTRIM k -1 -1");
        }
        (void)leader_turn();
        cr_assert_leq(pages(), 3000, "round %d", round);
    }
}

TEST_BODY(remover, writers_of_pages_wait_for_garbage, set_up, tear_down)
{
    int slowed = 0;
    for (int round = 0; round < 12; round++) {
        bool waits = slows(line_call("RPUSH k v"));
        slowed += waits;
        for (int i = 0; i < 50 && !waits; i++) { /* Each of these pages is a load of 15. */
            (void)on_machine_call(&fixture, "RPUSH k 1..10:#x*60000");
            fixture_do_op(&fixture, op_delete("k"));
        }
        shard_remover_update(&remover);
        cr_assert(!slows(op_put_for("k", "v", 1)) && !slows(line_call("LPOP k")));
        (void)leader_turn();
        cr_assert_leq(pages(), 2000, "round %d", round);
    }
    cr_assert_gt(slowed, 0);
}

/* The deletion of a large collection slows nobody, and a key that expires meanwhile goes at once. */
TEST_BODY(remover, keys_and_garbage_take_turns, set_up, tear_down)
{
    for (int i = 0; i < 200; i++)
        (void)on_machine_call(&fixture, "RPUSH k 1..100:#x*1500");
    fixture_do_op(&fixture, op_delete("k"));
    shard_remover_update(&remover);
    for (int i = 0; i < 4; i++)
        cr_assert(leader_turn() && !shard_remover_slows_writers(&remover));
    put_new_keys(1, 1);
    for (int i = 0; i < 3; i++)
        cr_assert(leader_turn());
    cr_assert(fixture_space_count(&fixture, 'd') == 0 && pages() > 1000);
    while (leader_turn())
        cr_assert_not(shard_remover_slows_writers(&remover));
    cr_assert_eq(pages() + index_rows(), 0);
    cr_assert_eq(shard_remover_wake_at(&remover, now_ms, fixture.stamp), BASE_NEVER);
}
