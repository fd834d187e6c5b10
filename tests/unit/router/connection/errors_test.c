#include "router/connection/errors.h"

#include <criterion/criterion.h>
#include <stdio.h>

static struct router_errors errors;

static void add(const char *text)
{
    router_errors_add(&errors, base_bytes_text(text));
}

static void expect_row(size_t row, const char *name, uint64_t count)
{
    cr_assert_str_eq(errors.codes[row].name, name);
    cr_assert_eq(errors.codes[row].count, count);
}

Test(errors, codes_that_would_break_a_line_of_info_count_as_err)
{
    add("-a:b,c=d e\r\n");
    add("-\r\n");
    add("ABCDEFGHIJKLMNOPQRSTUVWXYZABCDEFGH text");
    add("-ER\r\n");
    add("ER");
    cr_assert_eq(errors.count, 2);
    expect_row(0, "ERR", 3);
    expect_row(1, "ER", 2);
}

Test(errors, made_up_codes_take_bounded_room)
{
    char text[32];
    for (int i = 0; i < 200; i++) {
        snprintf(text, sizeof(text), "E%d text", i);
        add(text);
    }
    add("E1 again");
    cr_assert_eq(errors.count, ROUTER_ERROR_CODES_MAX);
    expect_row(1, "E1", 2);
    expect_row(ROUTER_ERROR_CODES_MAX - 1, "OTHER", 73);
}
