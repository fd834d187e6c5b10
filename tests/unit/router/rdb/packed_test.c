#include "router/rdb/packed.h"

#include <criterion/criterion.h>

#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

/* Returns the number of items, or -1 if the container is damaged. */
static int count_of(enum rdb_container container, struct base_bytes bytes)
{
    struct rdb_packed packed = rdb_packed_open(container, bytes);
    struct rdb_item item;
    while (rdb_packed_next(&packed, &item))
        continue;
    return rdb_input_is_ok(&packed.input) ? (int)packed.count : -1;
}

/* Strings and integers at the bounds between encodings are read back. */
Test(rdb_packed, a_listpack_comes_back)
{
    static const size_t sizes[] = {0, 63, 64, 125, 126, 4095, 4096, 16377, 16378, 16379};
    static const int64_t integers[] = {0,     127,    128,    -1,        32767,
                                       32768, -32768, -32769, INT64_MIN, INT64_MAX};
    static const uint8_t zeros[16379];
    struct rdb_listpack listpack = {.bytes = base_builder_empty(base_allocator_system())};
    rdb_listpack_begin(&listpack);
    for (size_t i = 0; i < 10; i++) {
        rdb_listpack_add(&listpack, base_bytes_of(zeros, sizes[i]));
        rdb_listpack_add_integer(&listpack, integers[i]);
    }
    struct base_bytes bytes = rdb_listpack_end(&listpack);
    struct rdb_packed packed = rdb_packed_open(RDB_LISTPACK, bytes);
    for (size_t i = 0; i < 10; i++) {
        cr_assert(
            base_bytes_equal(rdb_packed_take(&packed).string, base_bytes_of(zeros, sizes[i])));
        cr_assert_eq(rdb_packed_take_integer(&packed), integers[i]);
    }
    cr_assert_eq(count_of(RDB_LISTPACK, bytes), 20);
    base_builder_fini(&listpack.bytes);
}

/* The header of a listpack has no room for a count from 65,535 on. */
Test(rdb_packed, a_long_listpack_has_no_count)
{
    struct rdb_listpack listpack = {.bytes = base_builder_empty(base_allocator_system())};
    rdb_listpack_begin(&listpack);
    for (int i = 0; i < 70000; i++)
        rdb_listpack_add_integer(&listpack, 1);
    cr_assert_eq(count_of(RDB_LISTPACK, rdb_listpack_end(&listpack)), 70000);
    base_builder_fini(&listpack.bytes);
}

/* In these containers every byte but a letter says something that can be checked. */
Test(rdb_packed, each_size_and_count_is_checked)
{
    uint8_t listpack[] = "\x0d\0\0\0\2\0\x81x\2\x81x\2\xff";
    uint8_t ziplist[] = "\x15\0\0\0\x0d\0\0\0\2\0\0\1x\xfe\3\0\0\0\1x\xff";
    for (int is_ziplist = 0; is_ziplist < 2; is_ziplist++) {
        enum rdb_container container = is_ziplist ? RDB_ZIPLIST : RDB_LISTPACK;
        uint8_t *at = is_ziplist ? ziplist : listpack;
        struct base_bytes bytes = base_bytes_of(at, at[0]);
        cr_assert_eq(count_of(container, bytes), 2);
        for (size_t i = 0; i < bytes.size; i++) {
            int expected = at[i] == 'x' ? 2 : -1;
            at[i] ^= 4;
            cr_assert_eq(count_of(container, bytes), expected, "%d, %zu", is_ziplist, i);
            at[i] ^= 4;
            cr_assert_eq(count_of(container, base_bytes_of(at, i)), -1);
        }
    }
}

/* An intset has a known width, its stated count, and ascending integers. */
Test(rdb_packed, an_intset_ascends)
{
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\2\0\0\0\2\0\0\0\xff\xff\1\0")), 2);
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\2\0\0\0\2\0\0\0\1\0\xff\xff")), -1);
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\2\0\0\0\2\0\0\0\1\0\1\0")), -1);
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\2\0\0\0\3\0\0\0\1\0\2\0")), -1);
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\1\0\0\0\2\0\0\0\1\2")), -1);
    cr_assert_eq(count_of(RDB_INTSET, BYTES("\0\0\0\0\2\0\0\0")), -1);
}
