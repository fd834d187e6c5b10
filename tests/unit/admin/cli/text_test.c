#include "admin/cli/text.h"

#include <criterion/criterion.h>
#include <string.h>

Test(text, a_long_text_is_cut_off)
{
    struct admin_text text = admin_text("%*s", ADMIN_TEXT_SIZE - 3, "a");
    admin_text_add(&text, "%s", "bcd");
    admin_text_add(&text, "e");
    cr_assert_str_eq(text.text + ADMIN_TEXT_SIZE - 4, "abc");
    char field[4];
    ADMIN_STORE(field, "%u", 12);
    ADMIN_APPEND(field, "%u", 34);
    cr_assert_str_eq(field, "123");
}

Test(text, a_path_is_never_cut_off)
{
    const struct admin_text dir = admin_text("%*s", ADMIN_TEXT_SIZE - 3, "d");
    cr_assert_eq(strlen(admin_path(dir.text, "a").text), ADMIN_TEXT_SIZE - 1);
    cr_assert_str_empty(admin_path(dir.text, "ab").text);
}

Test(text, a_noun_agrees_with_its_count)
{
    cr_assert_str_eq(admin_counted(1, "key").text, "1 key");
    cr_assert_str_eq(admin_counted(1234, "key").text, "1,234 keys");
}

Test(text, only_a_first_letter_becomes_a_capital)
{
    cr_assert_str_eq(admin_capitalised("node a").text, "Node a");
    cr_assert_str_eq(admin_capitalised("`init`").text, "`init`");
    cr_assert_str_empty(admin_capitalised("").text);
}

Test(text, foreign_bytes_become_printable)
{
    char text[] = "a\n\xff";
    cr_assert_str_eq(admin_make_printable(text, strlen(text)), "a??");
    cr_assert_str_eq(admin_printable(base_bytes_of("a\0b", 3)).text, "a?b");
    cr_assert_str_empty(admin_printable(base_bytes_of(NULL, 0)).text);
}
