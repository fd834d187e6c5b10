#include "lib/wire/cover.h"

#include <criterion/criterion.h>

/* A cover reads back as written, and the bytes before it remain. */
Test(cover, is_read_as_it_was_written)
{
    for (uint32_t count = 0; count < 40; count++) {
        uint8_t bytes[64] = "rows";
        wire_cover_write(bytes + 4, 77, count);
        for (uint32_t i = 0; i < count; i += 3)
            wire_cover_add(bytes + 4, i);
        struct wire_cover cover;
        struct base_bytes rest = base_bytes_of(bytes, 4 + wire_cover_size(count));
        cr_assert_eq(wire_cover_read(&rest, &cover), TORC_OK);
        cr_assert(rest.data == bytes && rest.size == 4);
        cr_assert(cover.first == 77 && cover.count == count);
        for (uint32_t i = 0; i < count; i++)
            cr_assert_eq(wire_cover_has(&cover, i), i % 3 == 0);
    }
}

/* If the bytes are too short for the cover, it is refused and they are unchanged. */
Test(cover, refuses_truncated_bytes)
{
    uint8_t bytes[64];
    struct wire_cover cover;
    wire_cover_write(bytes, 1, 100);
    for (size_t cut = 1; cut <= wire_cover_size(100); cut++) {
        struct base_bytes rest = base_bytes_of(bytes + cut, wire_cover_size(100) - cut);
        cr_assert_eq(wire_cover_read(&rest, &cover), TORC_MALFORMED);
        cr_assert_eq(rest.size, wire_cover_size(100) - cut);
    }
    base_put_le32(bytes + wire_cover_size(100) - 4, UINT32_MAX);
    struct base_bytes rest = base_bytes_of(bytes, wire_cover_size(100));
    cr_assert_eq(wire_cover_read(&rest, &cover), TORC_MALFORMED);
}
