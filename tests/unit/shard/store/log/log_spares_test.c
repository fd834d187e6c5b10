/* Counts the zeroes with which the log fills new segments. */
#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "shard/store/log/log.h"
#include "tests/lib/log_disk.h"

enum {
    BLOCK_SIZE = 512,
    BLOCKS = 256,
    PIECE_SIZE = 4 * BLOCK_SIZE,
    PAYLOAD_MAX = 32000,
    GROUP = LOG_MODEL_GROUPS
};

static struct log_disk disk;
static struct store_device plain;
static uint64_t filled_size, zeroes, written_size, slot;
static bool is_full;

static enum torc_status prepare_piece(void *context, uint64_t segment, uint64_t size,
                                      bool *ret_done)
{
    filled_size = is_full ? 0 : (filled_size + PIECE_SIZE) % size;
    if (is_full)
        return TORC_FULL;
    zeroes += PIECE_SIZE;
    *ret_done = false;
    return filled_size == 0 ? plain.prepare(context, segment, size, ret_done) : TORC_OK;
}

static enum torc_status write_noted(void *context, uint64_t segment, uint64_t offset,
                                    const void *data, size_t size)
{
    written_size = size;
    return plain.write(context, segment, offset, data, size);
}

static void set_up(void)
{
    log_disk_init(&disk, base_allocator_system(), BLOCK_SIZE, BLOCKS,
                  PAYLOAD_MAX + STORE_RECORD_HEADER_SIZE);
    plain = disk.device;
    disk.device.prepare = prepare_piece;
    disk.device.write = write_noted;
    disk.config.piece_size = PIECE_SIZE;
    cr_assert_eq(log_disk_open(&disk), TORC_OK);
    const struct store_record replica = log_record_replica(GROUP);
    log_disk_append(&disk, &replica, 1);
    zeroes = 0;
}

static void tear_down(void)
{
    log_disk_fini(&disk);
}

TestSuite(log_spares, .init = set_up, .fini = tear_down);

static void append(uint64_t size)
{
    static const uint8_t payload[PAYLOAD_MAX];
    const struct store_record entry =
        log_record_entry(GROUP, ++slot, 3, base_bytes_of(payload, size));
    log_disk_append(&disk, &entry, 1);
}

/* The bound holds for every mix of sizes, with or without the storage thread's piece, and after restarts. */
Test(log_spares, a_batch_waits_for_twice_its_size_and_one_piece_at_most)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 1; i <= 1000; i++) {
        bool done;
        if (i % 97 == 0) {
            log_disk_close(&disk);
            filled_size = 0;
            cr_assert_eq(log_disk_open(&disk), TORC_OK);
        }
        zeroes = 0;
        if (base_prng_next(&prng) % 2 == 0)
            cr_assert_eq(store_log_prepare(disk.log, &done), TORC_OK);
        uint64_t size = base_prng_next(&prng) % PAYLOAD_MAX;
        append(size >> base_prng_next(&prng) % 7);
        cr_assert_leq(zeroes, 2 * written_size + PIECE_SIZE, "%lu zeroes for a batch of %lu",
                      zeroes, written_size);
    }
}

Test(log_spares, a_full_disk_fails_no_batch_that_fits_the_present_segment)
{
    is_full = true;
    for (int i = 0; i < 3; i++)
        append(PAYLOAD_MAX);
}

/* Lets the log grow by about six segments, and trims it. Returns the zeroes that this took. */
static uint64_t swing(void)
{
    zeroes = 0;
    for (int i = 0; i < 42; i++)
        append(PAYLOAD_MAX / 2);
    cr_assert_eq(store_log_trim(disk.log, GROUP, slot), TORC_OK);
    return zeroes;
}

Test(log_spares, extra_spares_save_the_zeroes_until_they_are_given_back)
{
    struct store_log_stats stats;
    cr_assert_eq(store_log_keep_spares(disk.log, 5), TORC_OK);
    for (int i = 0; i < 10; i++)
        swing();
    cr_assert_eq(swing(), 0);
    cr_assert_eq(store_log_keep_spares(disk.log, 0), TORC_OK);
    store_log_stats(disk.log, &stats);
    cr_assert_eq(stats.spares, 3);
    cr_assert_gt(swing(), 0);
}
