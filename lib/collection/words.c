#include "lib/collection/words.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/number.h"

enum { SCORE_TEXT_MAX = 5 * 1024 };
#define SIGN (UINT64_C(1) << 63)

void collection_word_append(struct base_builder *words, struct base_bytes word)
{
    TORC_ASSERT(word.size <= UINT32_MAX);
    uint8_t *at = base_builder_grow(words, COLLECTION_WORD_HEAD_SIZE + word.size);
    base_put_le32(at, (uint32_t)word.size);
    if (word.size > 0)
        memcpy(at + COLLECTION_WORD_HEAD_SIZE, word.data, word.size);
}

bool collection_word_next(struct base_bytes words, size_t *cursor, struct base_bytes *ret_word)
{
    size_t rest = words.size - *cursor;
    if (rest < COLLECTION_WORD_HEAD_SIZE)
        return false;
    size_t size = base_get_le32(words.data + *cursor);
    if (size > rest - COLLECTION_WORD_HEAD_SIZE)
        return false;
    *ret_word = base_bytes_of(words.data + *cursor + COLLECTION_WORD_HEAD_SIZE, size);
    *cursor += COLLECTION_WORD_HEAD_SIZE + size;
    return true;
}

/* Whether strtod has made infinity or 0 of a number that is neither. The text says so, and errno is
 * out of a core's reach. */
static bool is_out_of_range(const char *text, double score)
{
    bool is_hex = false;
    text += *text == '-' || *text == '+';
    if (isinf(score))
        return *text != 'i' && *text != 'I';
    for (; score == 0 && *text != '\0'; text++) {
        int letter = *text | 0x20;
        if (letter == (is_hex ? 'p' : 'e'))
            break;
        is_hex |= letter == 'x';
        if (*text != '0' && *text != '.' && letter != 'x')
            return true;
    }
    return false;
}

/* Most scores are times, counters or priorities. A double holds them exactly, and strtod takes ten times as long. */
static bool small_integer_parse(struct base_bytes text, double *ret_score)
{
    uint64_t number;
    if (!base_number_read_unsigned(text, &number) || number > UINT64_C(1) << DBL_MANT_DIG)
        return false;
    *ret_score = (double)number;
    return true;
}

bool collection_score_parse(struct base_bytes text, bool is_strict, double *ret_score)
{
    char copy[SCORE_TEXT_MAX], *end;
    if (text.size >= sizeof(copy))
        return false;
    if (small_integer_parse(text, ret_score))
        return true;
    if (text.size > 0)
        memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    double score = strtod(copy, &end);
    if (isnan(score) || *end != '\0')
        return false;
    if (is_strict &&
        (end != copy + text.size || (uint8_t)copy[0] <= ' ' || is_out_of_range(copy, score)))
        return false;
    *ret_score = score;
    return true;
}

void collection_score_write(uint8_t at[COLLECTION_SCORE_SIZE], double score)
{
    uint64_t bits = 0;
    if (score != 0)
        memcpy(&bits, &score, sizeof(bits));
    base_put_be64(at, (bits & SIGN) != 0 ? ~bits : bits | SIGN);
}

double collection_score_read(const uint8_t at[COLLECTION_SCORE_SIZE])
{
    uint64_t bits = base_get_be64(at);
    double score;
    bits = (bits & SIGN) != 0 ? bits & ~SIGN : ~bits;
    memcpy(&score, &bits, sizeof(score));
    return score;
}
