#include "shard/machine/state/first_count.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "tests/lib/machine_fixture.h"

enum { KEYS = 5000, REPLICAS = 2 };

/* Both get the same entries. The first writes a batch after each, the second only at the end. */
static struct fixture replicas[REPLICAS];

static void write_keys(unsigned first, unsigned step)
{
    for (struct fixture *replica = replicas; replica < replicas + REPLICAS; replica++) {
        for (unsigned i = first; i < KEYS; i += step) {
            char key[16];
            snprintf(key, sizeof(key), "key%u", i);
            struct wire_op op = i % 7 == 6 && step > 1 ? op_delete(key)
                                : i % 3 == 0           ? op_put_for(key, "value", 50000)
                                                       : op_put(key, "value");
            (void)fixture_request(replica, &op, 1);
        }
        fixture_apply(replica);
    }
    fixture_write(&replicas[0]);
}

static void start(void)
{
    for (size_t i = 0; i < REPLICAS; i++)
        fixture_init(&replicas[i]);
    write_keys(0, 1);
    fixture_write(&replicas[1]);
}

static void finish(void)
{
    for (size_t i = 0; i < REPLICAS; i++)
        fixture_fini(&replicas[i]);
}

TestSuite(shard_first_count, .init = start, .fini = finish);

static void take_step(const struct fixture *leader)
{
    uint8_t request[256];
    size_t size = shard_first_count_write(leader->machine, request, sizeof(request));
    for (size_t i = 0; i < REPLICAS; i++) {
        fixture_request_encoded(&replicas[i], base_bytes_of(request, size));
        fixture_apply(&replicas[i]);
    }
    fixture_write(&replicas[0]);
}

static void raise_level(void)
{
    for (size_t i = 0; i < REPLICAS; i++)
        replicas[i].level = WIRE_ENTRY_LEVEL_MIN;
}

static void settle(const struct fixture *leader)
{
    for (int steps = 0; !shard_first_count_is_settled(leader->machine); steps++) {
        cr_assert_lt(steps, 10);
        take_step(leader);
    }
}

/* The sums cover exactly the counted rows, whatever is written between the steps, and over restarts. */
Test(shard_first_count, it_goes_in_steps_between_writes)
{
    unsigned steps = 0;
    raise_level();
    for (; !shard_first_count_is_settled(replicas[0].machine); steps++) {
        take_step(&replicas[0]);
        write_keys(steps, 17);
        fixture_reopen(&replicas[0]);
        const struct shard_sums *sums = shard_machine_sums(replicas[0].machine);
        struct shard_sum covered = {0};
        struct base_bytes key, value;
        struct store_iterator *rows =
            store_kv_iterate(replicas[0].kv, NULL, base_bytes_text("d"), base_bytes_text("h"));
        while (store_iterator_next(rows, &key, &value) == TORC_OK) {
            if (shard_sums_cover(sums, key))
                shard_sum_add(&covered, shard_sum_of_row(key, value));
        }
        store_iterator_free(rows);
        cr_assert_gt(covered.rows, 0);
        cr_assert(shard_sum_equal(covered, shard_sums_of_parts(sums, 0, SHARD_PART_NONE)));
    }
    cr_assert_geq(steps, 4);
    fixture_write(&replicas[1]);
    cr_assert_eq(fixture_content(&replicas[0]), fixture_content(&replicas[1]));
}

/* Older versions must still be able to read the state. */
Test(shard_first_count, nothing_is_counted_below_the_level)
{
    size_t rows = fixture_space_count(&replicas[0], 'g');
    take_step(&replicas[0]);
    cr_assert_eq(fixture_space_count(&replicas[0], 'g'), rows);
}

/* The follower reports the difference, whichever side has the hole, and neither counts as damaged. */
Test(shard_first_count, an_old_hole_shows_as_a_difference)
{
    struct base_bytes key, value;
    struct store_iterator *rows =
        store_kv_iterate(replicas[0].kv, NULL, base_bytes_text("d"), base_bytes_text("e"));
    for (int i = 0; i < KEYS / 2 && store_iterator_next(rows, &key, &value) == TORC_OK; i++)
        store_batch_delete(replicas[0].batch, key);
    store_iterator_free(rows);
    fixture_write(&replicas[0]);
    raise_level();
    for (size_t leader = 0; leader < REPLICAS; leader++) {
        settle(&replicas[leader]);
        cr_assert_not(shard_first_count_differs(replicas[leader].machine));
        cr_assert(shard_first_count_differs(replicas[1 - leader].machine));
    }
    for (size_t i = 0; i < REPLICAS; i++)
        cr_assert_not(shard_sums_have_mismatch(shard_machine_sums(replicas[i].machine)));
}
