/*
 * lib/base/decimal -- exact addition of decimal fractions, without floating point, so every machine
 * gets the same digits.
 *
 * Numbers have up to 4932 digits before the decimal point, which is the range of Redis, and 36
 * digits after it. Further digits are cut off.
 */
#ifndef TORC_LIB_BASE_DECIMAL_H
#define TORC_LIB_BASE_DECIMAL_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"

enum {
    BASE_DECIMAL_LIMBS = 552,     /* Each limb has nine digits. */
    BASE_DECIMAL_READ_MAX = 5119, /* Longest text that base_decimal_read accepts, in bytes. */
    BASE_DECIMAL_TEXT_MAX = 4951, /* Sign, 4932 digits, point, 17 digits. */
};

struct base_decimal {
    bool negative;
    size_t count; /* Limbs in use. The others count as 0 and are uninitialised. */
    uint32_t limbs[BASE_DECIMAL_LIMBS]; /* Lowest limb first. The first four are the fraction. */
};

/* Reads digits with an optional sign, point and exponent, such as "-1.5e3", and nothing else.
 * Returns false for any other text and for a number that is too large. */
bool base_decimal_read(struct base_bytes text, struct base_decimal *ret_decimal);
/* Returns -1, 0 or 1 if `a` is less than, equal to or greater than `b`. */
int base_decimal_compare(const struct base_decimal *a, const struct base_decimal *b);
/* Whether the text is "inf", "-Infinity" or the like, which base_decimal_read refuses and Redis does not. */
bool base_decimal_is_infinite(struct base_bytes text);
/* Returns false if the sum is too large. */
bool base_decimal_add(const struct base_decimal *a, const struct base_decimal *b,
                      struct base_decimal *ret_sum);
/* Writes the number, rounded to 17 digits after the point (halves away from zero), without trailing
 * zeros and without "-0". Returns the size, or 0 if rounding made the number too large. */
size_t base_decimal_write(const struct base_decimal *decimal, uint8_t at[BASE_DECIMAL_TEXT_MAX]);

#endif /* TORC_LIB_BASE_DECIMAL_H */
