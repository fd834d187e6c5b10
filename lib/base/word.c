#include "lib/base/word.h"

#include <stddef.h>
#include <stdint.h>
#include <string.h>

static uint8_t lower(uint8_t byte)
{
    return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte - 'A' + 'a') : byte;
}

bool base_word_is(struct base_bytes word, const char *text)
{
    if (word.size != strlen(text))
        return false;
    for (size_t i = 0; i < word.size; i++) {
        if (lower(word.data[i]) != lower((uint8_t)text[i]))
            return false;
    }
    return true;
}
