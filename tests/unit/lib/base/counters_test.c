/* The statements BASE_COUNTER in this file are in the forms that the build has to find. */
#include "lib/base/counters.h"

#include <criterion/criterion.h>

#include "tests/unit/lib/base/sample.inc"

#define SAMPLE(X) X(listed, "in_the_list", TOTAL, "things", "In the list.") SAMPLE_FROM_FILES(X)

struct sample {
    SAMPLE(BASE_COUNTER_FIELD)
};

struct sample_other {
    uint64_t foreign;
};

BASE_COUNTER(sample, one_line, NULL, GAUGE, "bytes", "On one line."); /* With a comment. */
BASE_COUNTER(sample_other, foreign, "foreign", TOTAL, "things", "Another struct has it.");
BASE_COUNTER(
    sample, long_one, "long", TOTAL, "things",
    "A help that has a parenthesis at the end of a line, and is too long for one (as here);"
    " & more.");

static const struct base_counter rows[] = {SAMPLE(BASE_COUNTER_ROW)};

Test(counters, the_table_has_the_list_and_then_the_statements_of_its_struct)
{
    BASE_COUNTER(sample, inner, "inner", TOTAL, "things", "In a function.");
    const char *fields[] = {"listed", "one_line", "long_one", "inner"};
    cr_assert_eq(sizeof(rows) / sizeof(rows[0]), 4);
    for (size_t i = 0; i < 4; i++)
        cr_assert_str_eq(rows[i].field, fields[i]);
    cr_assert_str_eq(rows[0].name, "in_the_list");
    cr_assert_null(rows[1].name);
    cr_assert_eq(rows[1].kind, BASE_COUNTER_GAUGE);
    cr_assert_str_eq(rows[1].unit, "bytes");
    cr_assert_not_null(strstr(rows[2].help, "(as here); & more."));
}

Test(counters, a_row_describes_the_field_of_its_number)
{
    struct sample sample = {.listed = 10, .one_line = 11, .long_one = 12, .inner = UINT64_MAX};
    for (size_t i = 0; i < 3; i++)
        cr_assert_eq(base_counter_value(&sample, i), 10 + i);
    cr_assert_eq(base_counter_value(&sample, BASE_COUNTER_INDEX(sample, inner)), UINT64_MAX);
}
