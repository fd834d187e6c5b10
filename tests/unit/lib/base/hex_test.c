#include "lib/base/hex.h"

#include <criterion/criterion.h>
#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "lib/base/prng.h"

/* Each byte is a digit exactly if the C library says so. A text with another byte changes no result. */
Test(hex, knows_the_digits_of_the_c_library)
{
    for (int byte = 0; byte < 256; byte++) {
        const char text[] = {'0', '0', '0', (char)byte, '\0'};
        uint8_t read[2] = {7, 7};
        bool is_digit = isxdigit(byte);
        cr_assert_eq(base_hex_digit((uint8_t)byte), is_digit ? strtol(text, NULL, 16) : -1);
        cr_assert_eq(base_hex_is_lower(base_bytes_of(text, 4), 4), is_digit && !isupper(byte));
        cr_assert_eq(base_hex_read(base_bytes_of(text, 4), 2, read), is_digit);
        cr_assert_eq(read[0], is_digit ? 0 : 7);
    }
}

/* Any number is written as printf writes it, and read back in either case, but only at its exact length. */
Test(hex, reads_what_it_writes)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 200; i++) {
        uint64_t number = base_prng_next(&prng) >> i % 64, read;
        uint8_t bytes[8];
        char text[17], expected[17];
        base_put_be64(bytes, number);
        snprintf(expected, sizeof(expected), "%016" PRIx64, number);
        cr_assert_str_eq(base_hex_write(bytes, sizeof(bytes), text), expected);
        text[i % 16] = (char)toupper(text[i % 16]);
        cr_assert(base_hex_read_u64(base_bytes_text(text), &read) && read == number);
        cr_assert(!base_hex_read_u64(base_bytes_of(text, (size_t)i % 16), &read));
        cr_assert(!base_hex_read(base_bytes_text(text), 7, bytes));
        cr_assert(!base_hex_is_lower(base_bytes_text(expected), 15));
    }
}
