#include "shard/node/lifecycle/untouched.h"

#include <criterion/criterion.h>

#include "tests/lib/machine_fixture.h"

static bool is_untouched(const struct fixture *fixture)
{
    return shard_untouched_state(fixture->kv, FIXTURE_GROUP);
}

static void tick(struct fixture *fixture)
{
    uint8_t request[128];
    size_t size = shard_tick_write(request, sizeof(request));
    fixture_request_encoded(fixture, base_bytes_of(request, size));
    fixture_apply(fixture);
    fixture_write(fixture);
}

/* A group is untouched while it has only entries that leaders write by themselves. */
Test(untouched, genesis_and_ticks_are_no_data)
{
    struct fixture fixture;
    fixture_init_bare(&fixture);
    cr_assert(is_untouched(&fixture));
    fixture_fini(&fixture);
    fixture_init(&fixture);
    tick(&fixture);
    cr_assert(is_untouched(&fixture));
    fixture_fini(&fixture);
}

/* A key counts, even after it was deleted and the records of its requests are gone. */
Test(untouched, a_key_is_data_for_ever)
{
    struct fixture fixture;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("k", "v"));
    cr_assert_not(is_untouched(&fixture));
    fixture_do_op(&fixture, op_delete("k"));
    cr_assert_not(is_untouched(&fixture));
    for (int i = 0; i < 4; i++) {
        fixture_sleep(&fixture, 3600 * 1000);
        tick(&fixture);
    }
    cr_assert_eq(fixture_info(&fixture).records_count, 0);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    cr_assert_not(is_untouched(&fixture));
    fixture_fini(&fixture);
}

/* A write that changed nothing counts: it leaves a record, so that a retry gets the same answer. */
Test(untouched, a_request_record_is_data)
{
    struct fixture fixture;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_delete("k"));
    cr_assert_not(is_untouched(&fixture));
    fixture_fini(&fixture);
}

/* Rows of other groups do not count. */
Test(untouched, rows_of_other_groups_do_not_count)
{
    struct fixture fixture;
    fixture_init(&fixture);
    fixture_do_op(&fixture, op_put("k", "v"));
    cr_assert(shard_untouched_state(fixture.kv, FIXTURE_GROUP - 1));
    cr_assert(shard_untouched_state(fixture.kv, FIXTURE_GROUP + 1));
    fixture_fini(&fixture);
}

static bool is_untouched_by(struct fixture *fixture, struct base_bytes value)
{
    struct base_pool pool;
    base_pool_init(&pool, fixture->allocator, 1 << 20);
    struct consensus_entry entry = {
        .slot = 2, .kind = CONSENSUS_VALUE, .value = base_buffer_copy(&pool, value)};
    bool untouched = shard_untouched_by_entry(&entry);
    base_buffer_unref(entry.value);
    base_pool_fini(&pool);
    return untouched;
}

/* An entry that is not applied yet counts if it has any request of a client. */
Test(untouched, entries_with_requests_are_data)
{
    struct fixture fixture;
    uint8_t request[128];
    const struct wire_op put = op_put("k", "v"), get = op_get("k");
    size_t size = shard_tick_write(request, sizeof(request));
    fixture_init(&fixture);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    cr_assert(is_untouched_by(&fixture, fixture_entry(&fixture)));
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    fixture_request(&fixture, &put, 1);
    cr_assert_not(is_untouched_by(&fixture, fixture_entry(&fixture)));
    fixture_request(&fixture, &get, 1);
    cr_assert_not(is_untouched_by(&fixture, fixture_entry(&fixture)));
    cr_assert_not(is_untouched_by(&fixture, base_bytes_of("rubbish", 7)));
    struct consensus_entry barrier = {.slot = 3, .kind = CONSENSUS_BARRIER};
    cr_assert(shard_untouched_by_entry(&barrier));
    fixture_fini(&fixture);
}
