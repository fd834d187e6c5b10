#include "lib/base/units.h"

#include <criterion/criterion.h>
#include <stdio.h>

Test(units, counts_and_durations_are_written_for_people)
{
    char text[BASE_UNITS_SIZE];
    cr_assert_str_eq(base_format_count(999, text), "999");
    cr_assert_str_eq(base_format_count(UINT64_MAX, text), "18,446,744,073,709,551,615");
    cr_assert_str_eq(base_format_duration(1599, text), "1.5 s");
    cr_assert_str_eq(base_format_duration(7260000, text), "2 h 1 min");
}

Test(units, a_size_takes_the_next_unit_when_it_would_round_to_1024)
{
    char text[BASE_UNITS_SIZE];
    cr_assert_str_eq(base_format_bytes(1023, text), "1023 B");
    cr_assert_str_eq(base_format_bytes(1048524, text), "1023.9 KiB");
    cr_assert_str_eq(base_format_bytes(1048525, text), "1.0 MiB");
    cr_assert_str_eq(base_format_bytes(UINT64_MAX, text), "16.0 EiB");
}

Test(units, a_size_is_rounded_as_by_printf)
{
    char text[BASE_UNITS_SIZE], wanted[BASE_UNITS_SIZE];
    for (unsigned bytes = 1024; bytes < 8192; bytes++) {
        snprintf(wanted, sizeof(wanted), "%.1f KiB", bytes / 1024.0);
        cr_assert_str_eq(base_format_bytes(bytes, text), wanted);
    }
}
