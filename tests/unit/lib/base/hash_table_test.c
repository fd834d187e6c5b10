#include "lib/base/hash_table.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

static size_t times_found(const struct base_hash_table *table, uint64_t hash, uint64_t number)
{
    size_t count = 0;
    struct base_hash_search search = base_hash_table_search(table, hash);
    while (base_hash_search_next(&search))
        count += search.item.number == number;
    return count;
}

/* Many items share a hash, some hashes are 0, and their searches wrap around the table's end. */
static uint64_t crowded_hash(uint64_t number)
{
    return number % 23 - 11;
}

/* After random changes, searches and walks find exactly the items that an array of flags has. */
Test(base_hash_table, agrees_with_an_array)
{
    enum { ITEMS = 100 };
    struct counting counting;
    struct base_hash_table table = base_hash_table_empty(counting_init(&counting));
    struct base_prng prng = base_prng_seeded(1);
    bool has[ITEMS] = {false};
    for (int step = 0; step < 3000; step++) {
        uint64_t number = base_prng_range(&prng, 0, ITEMS - 1);
        bool removed =
            base_hash_table_remove(&table, crowded_hash(number), base_hash_number(number));
        cr_assert_eq(removed, has[number]);
        if (!removed)
            base_hash_table_add(&table, crowded_hash(number), base_hash_number(number));
        has[number] = !removed;

        size_t count = 0, walked = 0, wrong = 0;
        for (uint64_t i = 0; i < ITEMS; i++) {
            wrong += times_found(&table, crowded_hash(i), i) != (size_t)has[i];
            count += has[i];
        }
        union base_hash_item item;
        for (size_t cursor = 0; base_hash_table_next(&table, &cursor, &item); walked++)
            wrong += !has[item.number];
        cr_assert(wrong == 0 && walked == count && table.count == count, "step %d", step);
    }
    base_hash_table_fini(&table);
    counting_fini(&counting);
}

/* A table that is filled and cleared again and again keeps its memory. */
Test(base_hash_table, steady_use_allocates_nothing)
{
    struct counting counting;
    struct base_hash_table table = base_hash_table_empty(counting_init(&counting));
    base_hash_table_reserve(&table, 1000);
    uint64_t calls = counting.call_count;
    for (int round = 0; round < 3; round++) {
        for (uint64_t i = 0; i < 1000; i++)
            base_hash_table_add(&table, i, base_hash_number(i));
        base_hash_table_clear(&table);
        cr_assert_eq(times_found(&table, 7, 7), 0);
    }
    cr_assert_eq(counting.call_count, calls);
    base_hash_table_fini(&table);
    counting_fini(&counting);
}

/* Otherwise every small batch after a huge one would pay for clearing the huge table. */
Test(base_hash_table, clearing_a_large_table_with_few_items_frees_it)
{
    struct counting counting;
    struct base_hash_table table = base_hash_table_empty(counting_init(&counting));
    base_hash_table_reserve(&table, 100000);
    base_hash_table_add(&table, 1, base_hash_pointer(&table));
    base_hash_table_clear(&table);
    cr_assert_eq(table.count, 0);
    counting_fini(&counting);
}
