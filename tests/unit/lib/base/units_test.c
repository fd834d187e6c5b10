#include "lib/base/units.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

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

static const struct base_units_form duration = {.quantity = BASE_MILLISECONDS},
                                    seconds = {.quantity = BASE_MILLISECONDS, .bare = 1000},
                                    retention = {.quantity = BASE_MILLISECONDS,
                                                 .refuses_months = true},
                                    micros = {.quantity = BASE_MICROSECONDS, .bare = 1},
                                    size = {.quantity = BASE_BYTES, .bare = 1},
                                    rate = {.quantity = BASE_BYTES_PER_SECOND, .bare = 1 << 20},
                                    count = {.quantity = BASE_COUNT_PER_SECOND, .bare = 1};

Test(units, each_spelling_has_its_value)
{
    static const struct {
        const struct base_units_form *form;
        const char *text;
        uint64_t value;
    } cases[] = {
        {&duration, "500ms", 500},
        {&duration, "2000 MS", 2000},
        {&duration, "10M", 600000},
        {&duration, "1.5h", 5400000},
        {&duration, "1w2d3h", 788400000},
        {&duration, "1 hour  30 seconds ", 3630000},
        {&retention, "6m", 360000},
        {&seconds, "30", 30000},
        {&seconds, "0.25", 250},
        {&seconds, "0", 0},
        {&micros, "250", 250},
        {&micros, "1.5ms1us", 1501},
        {&size, "100", 100},
        {&size, "64 mib", 64 << 20},
        {&size, "20MB", 20000000},
        {&size, "4.1mb", 4100000},
        {&size, "2TB", 2000000000000},
        {&size, "0.1GiB", 107374182},
        {&size, "0.99999999999999999999999KiB", 1023},
        {&size, "18446744073709551615", UINT64_MAX},
        {&rate, "20", 20 << 20},
        {&rate, "800kB/s", 800000},
        {&rate, ".5MiB", 1 << 19},
        {&rate, "5.MiB", 5 << 20},
        {&count, "1000/s", 1000},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint64_t value;
        cr_assert_null(base_units_read(*cases[i].form, cases[i].text, &value), "%s", cases[i].text);
        cr_assert_eq(value, cases[i].value, "%s", cases[i].text);
    }
}

Test(units, a_wrong_text_gets_its_reason_and_no_value)
{
    static const struct {
        const struct base_units_form *form;
        const char *text, *flaw;
    } cases[] = {
        {&seconds, "", "digit"},
        {&seconds, ".s", "digit"},
        {&seconds, "-1s", "digit"},
        {&duration, "7", "lacks a unit"},
        {&seconds, "1h30", "lacks a unit"},
        {&seconds, "1 30s", "extra"},
        {&seconds, "1,5s", "extra"},
        {&seconds, "7d x", "extra"},
        {&seconds, "1e3", "unknown unit"},
        {&seconds, "1minutess", "unknown unit"},
        {&retention, "6M", "months"},
        {&seconds, "0.5ms", "fraction"},
        {&seconds, "0.00000001", "fraction"},
        {&seconds, "30000000w30000000w", "large"},
        {&size, "18446744073709551616", "large"},
        {&size, "16777216TiB", "large"},
        {&size, "18446744.1TB", "large"},
        {&size, "1.5", "fraction"},
        {&size, "0.0001kB", "fraction"},
        {&size, "20M", "unknown unit"},
        {&size, "20MiB/s", "extra"},
        {&rate, "20MiB/h", "extra"},
        {&count, "20MiB", "unknown unit"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint64_t value = 77;
        const char *flaw = base_units_read(*cases[i].form, cases[i].text, &value);
        cr_assert(flaw != NULL && strstr(flaw, cases[i].flaw) != NULL, "%s", cases[i].text);
        cr_assert_eq(value, 77);
    }
}

Test(units, exact_texts_have_only_the_units_of_every_release)
{
    char text[BASE_UNITS_SIZE];
    cr_assert_str_eq(base_spell_duration(7 * BASE_DAY_MS, text), "168h");
    cr_assert_str_eq(base_spell_duration(1500, text), "1500ms");
    cr_assert_str_eq(base_spell_duration(0, text), "0ms");
    cr_assert_str_eq(base_spell_size(3 << 29, text), "1536MiB");
    cr_assert_str_eq(base_spell_size(20000000, text), "20000000B");
    cr_assert_str_eq(base_spell_size(0, text), "0B");
}
