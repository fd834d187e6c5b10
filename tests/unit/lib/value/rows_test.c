#include "lib/value/rows.h"

#include <criterion/criterion.h>

/* Zeros fill the gap between the old value and a range behind it, whatever the memory had. */
Test(value, a_patch_fills_its_gap_with_zeros)
{
    uint8_t at[] = "abXXXXX";
    struct value_change change = {
        .kind = VALUE_CHANGE_RANGE, .size = 6, .patch_at = 4, .patch = base_bytes_text("cd")};
    value_patch(&change, at, 2);
    cr_assert_arr_eq(at, "ab\0\0cdX", 7);
}

/* A range inside the value, and a change of the expiry, leave all other bytes alone. */
Test(value, a_patch_keeps_the_other_bytes)
{
    uint8_t at[] = "abcd";
    struct value_change change = {
        .kind = VALUE_CHANGE_RANGE, .size = 4, .patch_at = 1, .patch = base_bytes_text("X")};
    value_patch(&change, at, 4);
    value_patch(&(struct value_change){.kind = VALUE_CHANGE_EXPIRY, .size = 4}, at, 4);
    cr_assert_arr_eq(at, "aXcd", 4);
}
