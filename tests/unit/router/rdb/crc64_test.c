#include "router/rdb/crc64.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"

/* Computes the checksum bit by bit. */
static uint64_t slow_crc64(struct base_bytes bytes)
{
    uint64_t crc = 0;
    for (size_t i = 0; i < bytes.size; i++) {
        crc ^= bytes.data[i];
        for (unsigned bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (UINT64_C(0x95ac9329ac4bc9b5) & -(crc & 1));
    }
    return crc;
}

/* The first value is the usual check value of this kind of CRC. */
Test(rdb_crc64, has_known_values)
{
    cr_assert_eq(rdb_crc64(base_bytes_text("123456789")), UINT64_C(0xe9c6d914c4b8d9ca));
    cr_assert_eq(rdb_crc64(base_bytes_text("")), 0);
    cr_assert_neq(rdb_crc64(base_bytes_text("a")), rdb_crc64(base_bytes_text("b")));
}

/* Tries sizes and addresses for each loop of the function. */
Test(rdb_crc64, is_the_same_bit_by_bit)
{
    static uint8_t bytes[5000];
    struct base_prng prng = base_prng_seeded(64);
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)base_prng_range(&prng, 0, 255);
    for (size_t size = 0; size < 1100; size++) {
        struct base_bytes part = base_bytes_of(bytes + size % 13, size);
        cr_assert_eq(rdb_crc64(part), slow_crc64(part), "%zu bytes", size);
    }
    cr_assert_eq(rdb_crc64(base_bytes_of(bytes, sizeof(bytes))),
                 slow_crc64(base_bytes_of(bytes, sizeof(bytes))));
}
