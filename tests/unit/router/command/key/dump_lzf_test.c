#include "router/command/key/dump.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/prng.h"
#include "router/rdb/crc64.h"

enum { SIZE_MAX_TRIED = 3000 };

static size_t below(struct base_prng *prng, size_t bound)
{
    return (size_t)base_prng_range(prng, 0, bound - 1);
}

/* Makes bytes that partly repeat earlier ones, so that there are matches of all sizes and
 * distances. */
static size_t make(struct base_prng *prng, uint8_t *at)
{
    size_t size = 1 + below(prng, SIZE_MAX_TRIED), used = 0;
    while (used < size) {
        size_t run = 1 + below(prng, below(prng, 8) == 0 ? 300 : 20);
        size_t distance = used == 0 ? 0 : 1 + below(prng, used);
        bool copies = used > 0 && below(prng, 2) == 0;
        for (; run > 0 && used < size; run--, used++)
            at[used] = copies ? at[used - distance] : (uint8_t)below(prng, 256);
    }
    return size;
}

/* Returns the payload's checksum. */
static uint64_t round_trip(struct base_bytes value)
{
    struct base_builder dump = base_builder_empty(base_allocator_system()), back = dump;
    router_dump_write(value, &dump);
    cr_assert_eq(router_dump_read(base_builder_bytes(&dump), value.size, &back), ROUTER_DUMP_OK);
    cr_assert(base_bytes_equal(base_builder_bytes(&back), value));
    uint64_t checksum = base_get_le64(dump.data + dump.size - 8);
    base_builder_fini(&dump);
    base_builder_fini(&back);
    return checksum;
}

/* The sum is that of the payloads which releases with a compressor of their own made of these values.
 * Each value is dumped twice, so that a compressor which remembers the first run gives other bytes. */
Test(dump_lzf, payloads_are_those_of_earlier_releases)
{
    static uint8_t input[SIZE_MAX_TRIED];
    struct base_prng prng = base_prng_seeded(4);
    uint64_t sum = 0;
    for (int i = 0; i < 2000; i++) {
        struct base_bytes value = base_bytes_of(input, make(&prng, input));
        uint64_t checksum = round_trip(value);
        cr_assert_eq(round_trip(value), checksum, "%d", i);
        sum += checksum;
    }
    cr_assert_eq(sum, UINT64_C(0xd7e211edd17f37b8), "%llx", (unsigned long long)sum);
}

/* Whether RESTORE takes a payload with these compressed bytes, fewer than 64, for a value of `size`. */
static bool expands(struct base_bytes packed, size_t size)
{
    const uint8_t head[] = {0, 0xc3, (uint8_t)packed.size, (uint8_t)(0x40 | size >> 8),
                            (uint8_t)size};
    struct base_builder dump = base_builder_empty(base_allocator_system()), value = dump;
    base_builder_append(&dump, base_bytes_of(head, sizeof(head)));
    base_builder_append(&dump, packed);
    base_put_le16(base_builder_grow(&dump, 2), 10 /* version */);
    uint64_t checksum = rdb_crc64(base_builder_bytes(&dump));
    base_put_le64(base_builder_grow(&dump, 8), checksum);
    enum router_dump_status status = router_dump_read(base_builder_bytes(&dump), 300, &value);
    cr_assert(status == ROUTER_DUMP_OK || status == ROUTER_DUMP_FORMAT);
    base_builder_fini(&dump);
    base_builder_fini(&value);
    return status == ROUTER_DUMP_OK;
}

/* There is a case for each possible damage. */
Test(dump_lzf, refuses_damaged_input)
{
    static const struct {
        const char *bytes;
        size_t size, expanded;
    } cases[] = {
        {"\x01"
         "ab\x20\x01",
         5, 5}, /* A copy that overlaps with itself. */
        {"\x01"
         "ab\x20\x02",
         5, 0}, /* A copy from before the beginning. */
        {"\x02"
         "ab",
         3, 0}, /* An incomplete run of literals. */
        {"\x01"
         "ab\x20",
         4, 0}, /* A copy without distance, */
        {"\x01"
         "ab\xe0",
         4, 0}, /* without its size, */
        {"\x01"
         "ab\xe0\x05",
         5, 0}, /* and with nothing behind it. */
        {"\x00"
         "a\xe0\xff\x00",
         5, 265},
        {"", 0, 0},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        for (size_t size = 1; size <= 300; size++)
            cr_assert_eq(expands(base_bytes_of(cases[i].bytes, cases[i].size), size),
                         size == cases[i].expanded, "%zu, %zu", i, size);
    }
}
