/*
 * lib/base/hex -- hexadecimal digits. torc writes them in lower case.
 */
#ifndef TORC_LIB_BASE_HEX_H
#define TORC_LIB_BASE_HEX_H

#include "lib/base/bytes.h"

#define BASE_HEX_DIGITS "0123456789abcdef"

/* Returns the value of a digit in either case. -1: the byte is none. */
static inline int base_hex_digit(uint8_t byte)
{
    if (byte >= '0' && byte <= '9')
        return byte - '0';
    byte |= 'a' - 'A';
    return byte >= 'a' && byte <= 'f' ? byte - 'a' + 10 : -1;
}

/* Whether the text is `digit_count` digits in lower case, and nothing else. */
bool base_hex_is_lower(struct base_bytes text, size_t digit_count);
/* Reads 2 * size digits in either case. False: the text is anything else. */
bool base_hex_read(struct base_bytes text, size_t size, uint8_t *ret_bytes);
/* Reads 16 digits in either case, the highest first. False: the text is anything else. */
bool base_hex_read_u64(struct base_bytes text, uint64_t *ret_number);
/* Writes 2 * size digits and a NUL. Returns `buffer`. */
const char *base_hex_write(const uint8_t *bytes, size_t size, char *buffer);

#endif /* TORC_LIB_BASE_HEX_H */
