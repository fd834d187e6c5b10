/* tests/unit/router/command/key/dump_test.c compares the bytes of strings with those of Redis. */
#include "router/rdb/encoding.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

#define INPUT(text, room)                                                                          \
    ((struct rdb_input){base_bytes_of(text, sizeof(text) - 1), room, RDB_OK, NULL})

/* Each number takes the fewest bytes, and is read back. */
Test(rdb_encoding, numbers_come_back)
{
    static const struct {
        uint64_t number;
        size_t size;
    } cases[] = {{0, 1},
                 {63, 1},
                 {64, 2},
                 {16383, 2},
                 {16384, 5},
                 {UINT32_MAX, 5},
                 {UINT64_C(1) << 32, 9},
                 {UINT64_MAX, 9}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct base_builder out = base_builder_empty(base_allocator_system());
        rdb_number_write(&out, cases[i].number);
        struct rdb_input input = {.rest = base_builder_bytes(&out)};
        cr_assert_eq(out.size, cases[i].size);
        cr_assert_eq(rdb_number_read(&input), cases[i].number);
        cr_assert(rdb_input_is_ok(&input) && input.rest.size == 0);
        base_builder_fini(&out);
    }
}

/* A signed integer has the sign of its highest bit, whatever its size. */
Test(rdb_encoding, signs_are_extended)
{
    struct rdb_input input = INPUT("\x80\xff\xff\x7f\xfe\xff\xff\0\0\0\0\0\0\0\x80", 0);
    cr_assert_eq(rdb_signed_read(&input, 1), -128);
    cr_assert_eq(rdb_signed_read(&input, 3), 0x7fffff);
    cr_assert_eq(rdb_signed_read(&input, 3), -2);
    cr_assert_eq(rdb_signed_read(&input, 8), INT64_MIN);
}

/* The first failure stays, and later reads give nothing. */
Test(rdb_encoding, a_failure_stays)
{
    struct rdb_input input = INPUT("\5\6", 0);
    cr_assert_eq(rdb_bytes_read(&input, 3).size, 0);
    cr_assert_eq(rdb_number_read(&input), 0);
    cr_assert_not(rdb_input_require(&input, false, RDB_TOO_LARGE));
    cr_assert_eq(input.status, RDB_MALFORMED);
}

/* All strings share the room, and one that claims more gets no memory. */
Test(rdb_encoding, strings_share_the_room)
{
    struct counting counting;
    struct base_builder memory = base_builder_empty(counting_init(&counting));
    struct rdb_input input = INPUT("\xc3\2\x80\x7f\0\0\0\0a", 1 << 20);
    cr_assert_eq(rdb_string_read(&input, &memory).size, 0);
    cr_assert(input.status == RDB_TOO_LARGE && counting.bytes_peak == 0);
    input = INPUT("\3one\3two", 5);
    cr_assert(base_bytes_equal(rdb_string_read(&input, &memory), base_bytes_text("one")));
    cr_assert_eq(rdb_string_read(&input, &memory).size, 0);
    cr_assert_eq(input.status, RDB_TOO_LARGE);
    base_builder_fini(&memory);
    counting_fini(&counting);
}
