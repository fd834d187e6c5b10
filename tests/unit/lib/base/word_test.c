#include "lib/base/word.h"

#include <criterion/criterion.h>

Test(word, only_the_case_of_ascii_letters_is_ignored)
{
    cr_assert(base_word_is(base_bytes_text("get"), "GET"));
    cr_assert(base_word_is(base_bytes_text("GeT"), "get"));
    cr_assert(base_word_is(base_bytes_text(""), ""));
    cr_assert_not(base_word_is(base_bytes_text("get"), "gets"));
    cr_assert_not(base_word_is(base_bytes_text("gets"), "get"));
    cr_assert_not(base_word_is(base_bytes_of("get\0", 4), "get"));
    cr_assert_not(base_word_is(base_bytes_text("@"), "`"));
    cr_assert_not(base_word_is(base_bytes_text("*"), "get"));
}
