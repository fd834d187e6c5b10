#include "router/rdb/window.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "router/rdb/crc64.h"
#include "tests/lib/counting.h"

enum { SIZE = 5000, ROOM = 100 };

static uint8_t file[SIZE];
static uint64_t readable = SIZE;
static struct rdb_window window;
static struct counting counting;

static bool file_read(void *context, uint64_t offset, uint8_t *to, size_t size)
{
    (void)context;
    cr_assert_leq(offset + size, SIZE);
    memcpy(to, file + offset, size);
    return offset + size <= readable;
}

static struct rdb_input input_open(void)
{
    for (size_t i = 0; i < SIZE; i++)
        file[i] = (uint8_t)(i * 7 + i / 256);
    return rdb_window_open(&window, &(struct rdb_source){file_read, NULL, SIZE, 16},
                           counting_init(&counting), ROOM);
}

static void input_close(void)
{
    rdb_window_close(&window);
    cr_assert_leq(counting.bytes_peak, 2 * ROOM); /* A buffer that grows is there twice. */
    counting_fini(&counting);
}

/* Bytes that are read twice count once, and skipped ones count too. */
Test(rdb_window, reads_skips_and_rewinds_keep_the_checksum)
{
    for (uint64_t seed = 1; seed <= 50; seed++) {
        struct rdb_input input = input_open();
        struct base_prng prng = base_prng_seeded(seed);
        for (uint64_t offset = 0; offset < seed * 90;) {
            uint64_t size = base_prng_range(&prng, 1, ROOM), kind = base_prng_range(&prng, 0, 3);
            if (kind == 0 && offset >= size)
                rdb_window_rewind(&input, offset -= size);
            if (kind == 1)
                rdb_bytes_skip(&input, size *= 3);
            else
                cr_assert(base_bytes_equal(rdb_bytes_read(&input, size),
                                           base_bytes_of(file + offset, size)));
            offset += size;
            cr_assert_eq(rdb_window_offset(&input), offset);
        }
        for (size_t size = SIZE - RDB_CHECKSUM_SIZE; size > 1000; size /= 2) {
            cr_assert_eq(rdb_window_checksum(&input, size), rdb_crc64(base_bytes_of(file, size)));
            cr_assert_eq(rdb_big_endian_read(&input, 1), file[size]);
        }
        input_close();
    }
}

Test(rdb_window, failures_are_told_apart)
{
    struct rdb_input input = input_open();
    cr_assert_eq(rdb_bytes_read(&input, ROOM + 1).size, 0);
    cr_assert(input.status == RDB_TOO_LARGE && !window.is_overrun);
    rdb_window_rewind(&input, 0);
    rdb_bytes_skip(&input, UINT64_MAX);
    cr_assert(input.status == RDB_MALFORMED && window.is_overrun && !window.has_failed);
    rdb_window_rewind(&input, 0);
    readable = 1000;
    rdb_bytes_skip(&input, 2000);
    cr_assert(input.status == RDB_MALFORMED && window.has_failed);
    input_close();
}
