#include "shard/move/tally.h"

#include <criterion/criterion.h>

static struct move_row row_of(const char *key, const char *value)
{
    return (struct move_row){.key = base_bytes_text(key),
                             .present = true,
                             .version = 7,
                             .expiry_ms = 9,
                             .value = base_bytes_text(value)};
}

/* Returns the tally of k1, this row and k3. */
static struct move_tally tally_with(const struct move_row *row)
{
    const struct move_row first = row_of("k1", "v1"), last = row_of("k3", "v3");
    struct move_tally tally = {0};
    move_tally_add(&tally, &first);
    move_tally_add(&tally, row);
    move_tally_add(&tally, &last);
    return tally;
}

static bool is_noticed(const struct move_row *other)
{
    const struct move_row row = row_of("k2", "v2");
    struct move_tally a = tally_with(&row), b = tally_with(other);
    return !move_tally_equal(&a, &b);
}

/* Any difference in a row changes the tally. */
Test(tally, every_part_of_a_row_counts)
{
    struct move_row other = row_of("k2", "v2");
    cr_assert_not(is_noticed(&other));
    other = row_of("k2", "v");
    cr_assert(is_noticed(&other));
    other = row_of("k", "v2");
    cr_assert(is_noticed(&other));
    other = row_of("k2v", "2");
    cr_assert(is_noticed(&other));
    other = row_of("k2", "v2");
    other.version++;
    cr_assert(is_noticed(&other));
    other = row_of("k2", "v2");
    other.expiry_ms = 0;
    cr_assert(is_noticed(&other));
}

Test(tally, a_lost_row_is_noticed)
{
    const struct move_row rows[] = {row_of("k1", ""), row_of("k2", "")};
    struct move_tally all = {0}, first = {0}, last = {0}, none = {0};
    move_tally_add(&all, &rows[0]);
    move_tally_add(&all, &rows[1]);
    move_tally_add(&first, &rows[0]);
    move_tally_add(&last, &rows[1]);
    cr_assert_not(move_tally_equal(&all, &first));
    cr_assert_not(move_tally_equal(&first, &last));
    cr_assert_not(move_tally_equal(&first, &none));
    cr_assert(move_tally_equal(&none, &none));
}

/* The content of a row that does not decode is unknown, so its tally equals no other. */
Test(tally, a_damaged_row_equals_nothing)
{
    const struct move_row row = row_of("k1", "v1");
    struct move_tally tally = {0};
    move_tally_spoil(&tally);
    move_tally_add(&tally, &row);
    cr_assert_not(move_tally_equal(&tally, &tally));
}
