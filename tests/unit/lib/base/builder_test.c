#include "lib/base/builder.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/lib/counting.h"

Test(base_builder, appends_in_order)
{
    struct counting counting;
    struct base_builder buffer = base_builder_empty(counting_init(&counting));
    base_builder_text(&buffer, "ab");
    base_builder_append(&buffer, base_bytes_of(NULL, 0));
    base_builder_format(&buffer, "%d-%s", 7, "x");
    cr_assert(base_bytes_equal(base_builder_bytes(&buffer), base_bytes_text("ab7-x")));
    base_builder_fini(&buffer);
    counting_fini(&counting);
}

Test(base_builder, consumes_from_the_front)
{
    struct counting counting;
    struct base_builder buffer = base_builder_empty(counting_init(&counting));
    base_builder_text(&buffer, "abcdef");
    base_builder_consume(&buffer, 2);
    cr_assert(base_bytes_equal(base_builder_bytes(&buffer), base_bytes_text("cdef")));
    base_builder_consume(&buffer, 4);
    cr_assert_eq(buffer.size, 0);
    base_builder_fini(&buffer);
    counting_fini(&counting);
}

/* The next use then needs no allocation. */
Test(base_builder, an_empty_buffer_keeps_little_memory)
{
    struct counting counting;
    struct base_builder buffer = base_builder_empty(counting_init(&counting));
    base_builder_grow(&buffer, 100);
    base_builder_clear(&buffer);
    cr_assert_geq(buffer.capacity, 100);
    base_builder_grow(&buffer, BASE_BUILDER_KEEP_MAX + 1);
    base_builder_clear(&buffer);
    cr_assert_eq(counting.bytes, 0);
    base_builder_fini(&buffer);
    counting_fini(&counting);
}

Test(base_builder, format_keeps_long_texts_whole)
{
    struct counting counting;
    struct base_builder buffer = base_builder_empty(counting_init(&counting));
    for (int size = 510; size <= 514; size++) {
        base_builder_clear(&buffer);
        base_builder_format(&buffer, "%0*d", size, 1);
        cr_assert(buffer.size == (size_t)size && buffer.data[size - 1] == '1');
    }
    base_builder_format(&buffer, "%.*s", (int)buffer.size, (const char *)buffer.data);
    cr_assert(buffer.size == 1028 && buffer.data[1027] == '1');
    base_builder_fini(&buffer);
    counting_fini(&counting);
}

/* Otherwise growth doubles the capacity. */
Test(base_builder, a_large_piece_gets_just_its_size)
{
    enum { LARGE = (8 << 20) + 1 };
    struct counting counting;
    struct base_builder buffer = base_builder_empty(counting_init(&counting));
    base_builder_text(&buffer, "$8388609\r\n");
    base_builder_grow(&buffer, LARGE);
    uint64_t calls = counting.call_count;
    base_builder_text(&buffer, "\r\n");
    cr_assert_eq(counting.call_count, calls);
    cr_assert_leq(counting.bytes, LARGE + 100);
    base_builder_reserve(&buffer, LARGE);
    cr_assert_eq(counting.call_count, calls);
    base_builder_fini(&buffer);
    counting_fini(&counting);
}
