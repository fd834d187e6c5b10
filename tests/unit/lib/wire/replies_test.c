#include "lib/wire/replies.h"

#include <criterion/criterion.h>

/* tests/unit/router/libtorc/value_test.c takes each row from its bytes to its status. */
Test(wire_replies, a_cut_error_has_no_code)
{
    const struct base_bytes whole =
        base_bytes_text("ERR key is too large: 70 bytes, the limit key_size_max is ");
    cr_assert_eq(wire_reply_decode(whole), WIRE_REPLY_LARGE_KEY);
    for (size_t size = 0; size < whole.size; size++)
        cr_assert_eq(wire_reply_decode(base_bytes_of(whole.data, size)), WIRE_REPLY_OTHER);
}

Test(wire_replies, only_a_number_stands_for_an_argument)
{
    cr_assert_eq(wire_reply_decode(base_bytes_text(
                     "ERR key is too large: many bytes, the limit key_size_max is 64")),
                 WIRE_REPLY_OTHER);
}
