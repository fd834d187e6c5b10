#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "shard/machine/format/database_table.h"

/* The table follows a plain array through random swaps, and through its stored form. */
Test(database_table, is_a_permutation)
{
    struct base_prng prng = base_prng_seeded(1);
    struct shard_database_table table = {0};
    uint8_t plain[BASE_DATABASES_MAX], bytes[SHARD_DATABASE_TABLE_SIZE_MAX];
    bool same = true;
    for (unsigned i = 0; i < BASE_DATABASES_MAX; i++)
        plain[i] = (uint8_t)i;
    for (unsigned round = 0; round < 1000; round++) {
        uint8_t a = (uint8_t)base_prng_range(&prng, 0, round / 2), b = (uint8_t)(round % 4),
                of_a = plain[a];
        plain[a] = plain[b];
        plain[b] = of_a;
        shard_database_table_swap(&table, a, b);
        cr_assert_eq(shard_database_table_read(
                         base_bytes_of(bytes, shard_database_table_write(&table, bytes)), &table),
                     TORC_OK);
        for (unsigned i = 0; i < BASE_DATABASES_MAX; i++)
            same &= shard_database_stored(&table, (uint8_t)i) == plain[i] &&
                    shard_database_given(&table, plain[i]) == i;
    }
    cr_assert(same && table.swaps == 1000);
}

/* Without the last swaps, the row has the form that versions below level 7 read. */
Test(database_table, stores_the_last_swaps_only_if_it_has_them)
{
    struct shard_database_table table = {0}, read;
    uint8_t bytes[SHARD_DATABASE_TABLE_SIZE_MAX];
    shard_database_table_swap(&table, 0, 1);
    shard_database_table_swap(&table, 0, 2);
    size_t size = shard_database_table_write(&table, bytes);
    cr_assert_eq(shard_database_table_read(base_bytes_of(bytes, size), &read), TORC_OK);
    cr_assert(read.swaps == 2 && read.recent_count == 2);
    cr_assert_arr_eq(read.recent, "\1\2\0\1", 4);
    for (size = 8; size < 8 + 1 + 4; size++)
        cr_assert_eq(shard_database_table_read(base_bytes_of(bytes, size), &read), TORC_DAMAGED);
    table.recent_count = 0;
    cr_assert_eq(shard_database_table_write(&table, bytes), 11);
    cr_assert_arr_eq(bytes, "\2\0\0\0\0\0\0\0\2\0\1", 11);
}

/* Two databases must never share their rows. */
Test(database_table, refuses_a_number_twice)
{
    struct shard_database_table table;
    cr_assert_eq(shard_database_table_read(base_bytes_text("swapping\1\1"), &table), TORC_DAMAGED);
    cr_assert_eq(shard_database_table_read(base_bytes_text("short"), &table), TORC_DAMAGED);
}
