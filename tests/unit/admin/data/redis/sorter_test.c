#include "admin/data/redis/sorter.h"

#include "lib/base/prng.h"
#include "tests/unit/admin/data/redis/fixture.h"

struct seen {
    uint8_t key[16];
    size_t key_size;
    uint64_t number, count, sum;
};

static bool item_check(void *context, struct collection_item item)
{
    struct seen *seen = context;
    uint64_t number = base_get_le64(item.value.data);
    int order = base_bytes_compare(base_bytes_of(seen->key, seen->key_size), item.key);
    cr_assert(seen->count == 0 || order < 0 || (order == 0 && seen->number < number));
    memcpy(seen->key, item.key.data, seen->key_size = item.key.size);
    seen->number = number;
    seen->count++;
    seen->sum += number;
    return true;
}

/* The keys are few, share beginnings, and differ also in zeros at their ends. */
static void sort(uint64_t count, size_t large_size)
{
    static uint8_t value[8192];
    struct admin_sorter sorter = {.space = &space};
    struct base_prng prng = base_prng_seeded(count);
    struct seen seen = {.count = 0};
    for (uint64_t i = 0; i < count; i++) {
        uint8_t key[10];
        for (size_t k = 0; k < sizeof(key); k++)
            key[k] = (uint8_t)base_prng_range(&prng, 0, 1);
        base_put_le64(value, i);
        cr_assert(admin_sorter_add(
            &sorter, (struct collection_item){base_bytes_of(key, base_prng_range(&prng, 0, 10)),
                                              base_bytes_of(value, i % 50 == 0 ? large_size : 8)}));
    }
    cr_assert(admin_sorter_drain(&sorter, item_check, &seen));
    cr_assert_eq(seen.count, count);
    cr_assert_eq(2 * seen.sum, count * (count - 1));
}

/* The counts need no file, one merge, and several rounds of merges. */
TEST(admin_sorter, sorts_and_keeps_the_order_of_equal_keys)
{
    const uint64_t counts[] = {0, 1, 10, 100, 5000};
    for (size_t i = 0; i < sizeof(counts) / sizeof(counts[0]); i++)
        sort(counts[i], 8);
    cr_assert_leq(counting.bytes_peak, 3 * space.memory_max);
}

/* Each of 60 runs has an item that is larger than the memory. */
TEST(admin_sorter, large_items_are_merged_two_at_a_time)
{
    sort(3000, 8000);
    cr_assert_leq(counting.bytes_peak, 3 * 8000);
}

TEST(admin_sorter, a_missing_directory_is_named)
{
    struct admin_sorter sorter = {.space = &space};
    const struct collection_item item = {.key = base_bytes_text("key")};
    space.dir = "no-such-directory";
    while (admin_sorter_has_room(&sorter, item))
        cr_assert(admin_sorter_add(&sorter, item));
    cr_assert_not(admin_sorter_add(&sorter, item));
    EXPECT_SAID("no-such-directory");
    admin_sorter_clear(&sorter);
}
