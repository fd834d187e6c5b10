#include "lib/base/program.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *nearest_of(const char *word)
{
    static const char *const names[] = {"status", "restart", "ring show", "up"};
    struct base_nearest nearest = {.word = word};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        base_nearest_offer(&nearest, names[i]);
    return nearest.name == NULL ? "" : nearest.name;
}

/* A mistyped word finds the intended name. A different word finds none. */
Test(program, nearest_is_the_intended_word)
{
    cr_assert_str_eq(nearest_of("status"), "status");
    cr_assert_str_eq(nearest_of("stauts"), "status");
    cr_assert_str_eq(nearest_of("restat"), "restart");
    cr_assert_str_eq(nearest_of("rings show"), "ring show");
    cr_assert_str_eq(nearest_of("ip"), "up");
    cr_assert_str_eq(nearest_of("delete"), "");
    cr_assert_str_eq(nearest_of(""), "");
}

/* Very long words are allowed and match no name. */
Test(program, long_words_match_no_name)
{
    char word[BASE_NEAREST_SIZE_MAX + 2];
    memset(word, 's', sizeof(word));
    word[BASE_NEAREST_SIZE_MAX + 1] = '\0';
    cr_assert_str_eq(nearest_of(word), "");
    word[BASE_NEAREST_SIZE_MAX] = '\0';
    cr_assert_str_eq(nearest_of(word), "");
}

/* Long texts wrap between words, with indentation. */
Test(program, texts_wrap_between_words)
{
    char word[61], text[200], *said;
    size_t size;
    memset(word, 'x', sizeof(word) - 1);
    word[60] = '\0';
    snprintf(text, sizeof(text), "a %s %s b", word, word);
    FILE *out = open_memstream(&said, &size);
    base_program_print_text(out, text, 4, 2);
    fclose(out);
    snprintf(text, sizeof(text), "a %s\n  %s b\n", word, word);
    cr_assert_str_eq(said, text);
    free(said);
}

/* All programs accept the same options for help and version. */
Test(program, help_and_version_have_two_spellings)
{
    cr_assert(base_program_asks_help("--help"));
    cr_assert(base_program_asks_help("-h"));
    cr_assert(!base_program_asks_help("--helpful"));
    cr_assert(base_program_asks_version("--version"));
    cr_assert(base_program_asks_version("-V"));
    cr_assert(!base_program_asks_version("-v"));
    cr_assert_eq(base_program_print_version("torc-test"), 0);
}
