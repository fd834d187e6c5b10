#include "admin/data/source/stream.h"

#include <criterion/criterion.h>

#include "lib/base/slice.h"
#include "tests/lib/counting.h"

static const char set[] = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2\r\n\r\n\r\n";

/* The offsets do not depend on how the bytes are cut, and the memory does not grow with the stream. */
Test(stream, commands_have_their_offsets)
{
    struct counting counting;
    struct admin_source_stream stream;
    struct admin_source_command command;
    struct base_builder all = base_builder_empty(base_allocator_system());
    uint64_t count = 0;
    for (int i = 0; i < 2000; i++)
        base_builder_text(&all, set);
    admin_source_stream_init(&stream, counting_init(&counting), 100, 1000);
    for (size_t at = 0, size = 0; at < all.size; at += size) {
        size = size % 71 + 1 < all.size - at ? size % 71 + 1 : all.size - at;
        admin_source_stream_add(&stream, base_bytes_of(all.data + at, size));
        while (admin_source_stream_next(&stream, &command) == ROUTER_TOKEN_WHOLE) {
            cr_assert(command.count == 3 && base_slice_is(command.words[2], "\r\n"));
            cr_assert_eq(command.end_offset, 100 + ++count * strlen(set));
        }
    }
    cr_assert_eq(count, 2000);
    cr_assert_lt(counting.bytes_peak, 4096);
    admin_source_stream_fini(&stream);
    counting_fini(&counting);
    base_builder_fini(&all);
}

/* A stream that is read from a wrong place, or announces too much, stops there for good. */
Test(stream, other_bytes_stop_it)
{
    static const char *const cases[] = {"PING\r\n", "\n", "*0\r\n", "*1\r\n$1001\r\n",
                                        "*1\r\n:1\r\n"};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct admin_source_stream stream;
        struct admin_source_command command;
        admin_source_stream_init(&stream, base_allocator_system(), 7, 1000);
        admin_source_stream_add(&stream, base_bytes_text(cases[i]));
        admin_source_stream_add(&stream, base_bytes_text(set));
        for (int again = 0; again < 2; again++)
            cr_assert_eq(admin_source_stream_next(&stream, &command), ROUTER_TOKEN_MALFORMED);
        cr_assert(stream.offset == 7 && stream.flaw != NULL);
        admin_source_stream_fini(&stream);
    }
}
