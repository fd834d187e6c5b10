#include "lib/collection/words.h"

#include <criterion/criterion.h>
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

Test(words, a_walk_stops_before_what_is_no_word)
{
    struct base_bytes words = base_bytes_of("\0\0\0\0\2\0\0\0hi\2\0\0\0x", 15), word;
    size_t at = 0;
    cr_assert(collection_word_next(words, &at, &word) && word.size == 0);
    cr_assert(collection_word_next(words, &at, &word) &&
              base_bytes_equal(word, base_bytes_text("hi")));
    cr_assert(!collection_word_next(words, &at, &word) && at == 10);
}

Test(words, scores_keep_their_order_as_bytes)
{
    const double scores[] = {-INFINITY, -DBL_MAX, -1.5,    -5e-324, -0.0,
                             5e-324,    1,        DBL_MAX, INFINITY};
    uint8_t before[COLLECTION_SCORE_SIZE] = {0}, bytes[COLLECTION_SCORE_SIZE];
    for (size_t i = 0; i < sizeof(scores) / sizeof(scores[0]); i++) {
        collection_score_write(bytes, scores[i]);
        cr_assert(memcmp(before, bytes, sizeof(bytes)) < 0);
        cr_assert(collection_score_read(bytes) == scores[i]);
        memcpy(before, bytes, sizeof(bytes));
    }
    collection_score_write(bytes, -0.0);
    cr_assert(!signbit(collection_score_read(bytes)));
}

/* Returns 0 if the text is no number, 1 if it is only a bound, and 2 if it is a score too. */
static int uses_of(const char *text)
{
    double score;
    return collection_score_parse(base_bytes_text(text), false /* is_strict */, &score) +
           collection_score_parse(base_bytes_text(text), true /* is_strict */, &score);
}

Test(words, scores_are_stricter_than_bounds)
{
    static const char *const texts[][6] = {
        {"nan", "1x", "1 ", "--1", "0x", "1e"},
        {"", " 1", "1e999", "-1e999", "1e-999", "0xep-9999"},
        {"-inf", "+Infinity", "0.0e-999", "0x0p9", "5e-324", ".5"}};
    for (int uses = 0; uses < 3; uses++) {
        for (int i = 0; i < 6; i++)
            cr_assert_eq(uses_of(texts[uses][i]), uses, "%s", texts[uses][i]);
    }
}

/* Plain digits take a shortcut. Beyond 2^53 they need the rounding of strtod. */
Test(words, integers_have_the_scores_of_strtod)
{
    static const char *const texts[] = {"0",
                                        "000",
                                        "-0",
                                        "007",
                                        "1700000000000",
                                        "9007199254740992",
                                        "9007199254740993",
                                        "9007199254740995",
                                        "18446744073709551615",
                                        "18446744073709551616"};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        double score, wanted = strtod(texts[i], NULL);
        cr_assert(collection_score_parse(base_bytes_text(texts[i]), true /* is_strict */, &score));
        cr_assert(score == wanted && signbit(score) == signbit(wanted), "%s", texts[i]);
    }
}
