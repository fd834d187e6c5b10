#include "lib/base/slice.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

enum { TEXT_SIZE = 8, ROUNDS = 500 };

static char *text_draw(struct base_prng *prng, size_t size_max, char text[TEXT_SIZE])
{
    size_t size = base_prng_range(prng, 0, size_max);
    for (size_t i = 0; i < size; i++)
        text[i] = "ab,"[base_prng_range(prng, 0, 2)];
    text[size] = '\0';
    return text;
}

Test(slice, splits_any_text_as_strsep_does)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int round = 0; round < ROUNDS; round++) {
        char text[TEXT_SIZE] = "", copy[TEXT_SIZE], *at = copy;
        struct base_bytes rest = base_bytes_text(text_draw(&prng, TEXT_SIZE - 1, text));
        memcpy(copy, text, sizeof(copy));
        while (at != NULL)
            cr_assert(base_slice_is(base_slice_split(&rest, ','), strsep(&at, ",")), "%s", text);
        cr_assert_eq(rest.size, 0);
    }
}

Test(slice, skips_exactly_the_prefixes)
{
    struct base_prng prng = base_prng_seeded(2);
    for (int round = 0; round < ROUNDS; round++) {
        char text[TEXT_SIZE], prefix[TEXT_SIZE];
        struct base_bytes rest = base_bytes_text(text_draw(&prng, 4, text));
        bool is_prefix = strstr(text, text_draw(&prng, 2, prefix)) == text;
        cr_assert_eq(base_starts_with(text, prefix), is_prefix);
        cr_assert_eq(base_slice_skip(&rest, prefix), is_prefix);
        cr_assert(base_slice_is(rest, text + (is_prefix ? strlen(prefix) : 0)));
    }
}

Test(slice, takes_nothing_from_no_bytes)
{
    struct base_bytes rest = {NULL, 0};
    cr_assert(base_slice_is(base_slice_split(&rest, ','), ""));
    cr_assert(base_slice_skip(&rest, "") && !base_slice_skip(&rest, "a"));
}
