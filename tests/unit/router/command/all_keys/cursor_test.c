#include "router/command/all_keys/cursor.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"

enum { ROUNDS = 100000 };

static uint64_t token_of(uint64_t cursor)
{
    char text[24];
    uint64_t token = 1;
    snprintf(text, sizeof(text), "%llu", (unsigned long long)cursor);
    cr_assert(router_cursor_read(base_bytes_text(text), &token), "%s", text);
    return token;
}

/* Tokens of every size, so that there are some near both ends of the ring. */
static uint64_t random_token(struct base_prng *prng)
{
    uint64_t token = base_prng_next(prng) >> base_prng_range(prng, 0, 63);
    return base_prng_chance(prng, 1, 2) ? token : ~token;
}

/* Some clients keep cursors as floating-point numbers, which have 53 exact bits. */
Test(cursor, cursors_fit_floating_point_numbers)
{
    struct base_prng prng = base_prng_seeded(1);
    for (unsigned i = 0; i < ROUNDS; i++) {
        uint64_t token = random_token(&prng), floor = router_cursor_floor(token);
        uint64_t cursor = router_cursor_of(floor);
        cr_assert_leq(floor, token);
        cr_assert_lt(token - floor, UINT64_C(1) << 32);
        cr_assert_lt(cursor, UINT64_C(1) << 53);
        cr_assert_eq((uint64_t)(double)cursor, cursor);
        cr_assert_eq(token_of(cursor), floor, "token %llu", (unsigned long long)token);
    }
}

/* Only the beginning has cursor 0, since that would end the scan. */
Test(cursor, cursors_grow_with_the_token)
{
    struct base_prng prng = base_prng_seeded(2);
    for (unsigned i = 0; i < ROUNDS; i++) {
        uint64_t a = router_cursor_floor(random_token(&prng));
        uint64_t b = router_cursor_floor(random_token(&prng));
        cr_assert_eq(router_cursor_of(a) < router_cursor_of(b), a < b);
        cr_assert_eq(router_cursor_of(a) == 0, a == 0);
    }
}

/* Cursors of older routers are half of an even token plus 1. */
Test(cursor, cursors_of_older_routers_are_valid)
{
    struct base_prng prng = base_prng_seeded(3);
    for (unsigned i = 0; i < ROUNDS; i++) {
        uint64_t token = random_token(&prng) & ~UINT64_C(1);
        cr_assert_eq(token_of((token >> 1) + 1), token);
    }
    cr_assert_eq(token_of(1), 0);
    cr_assert_eq(token_of(UINT64_C(1) << 63), UINT64_MAX - 1);
}

Test(cursor, other_words_are_refused)
{
    static const char *const words[] = {
        "", "x", "-1", "1x", " 1", "1.5", "9223372036854775809", "18446744073709551616"};
    uint64_t token = 7;
    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
        cr_assert_not(router_cursor_read(base_bytes_text(words[i]), &token), "%s", words[i]);
    cr_assert_eq(token, 7);
}
