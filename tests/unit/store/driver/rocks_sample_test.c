#include "store/driver/rocks_sample.h"

#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/store/driver/rocks_rig.h"

enum { THOUSANDS_SIZE = 5 }; /* Keys of the same thousand share so many bytes. */

/* Samples the rows from 1000 * `thousand` on, and before the next thousand. */
static struct store_sample sample_of(struct store_kv *kv, unsigned thousand)
{
    struct store_sampling sampling = {.count = 1};
    memcpy(sampling.samples[0].first, rig_key(1000 * thousand).data, THOUSANDS_SIZE);
    memcpy(sampling.samples[0].end, rig_key(1000 * (thousand + 1)).data, THOUSANDS_SIZE);
    store_rocks_sample(kv, &sampling);
    cr_assert(sampling.is_running);
    store_readers_wait(store_rocks_readers(kv));
    cr_assert(!sampling.is_running && sampling.count == 1);
    return sampling.samples[0];
}

/* On a busy machine the limit of time may end a sample earlier. */
static void expect_sample(struct store_sample sample, uint64_t rows_max, uint64_t value_size)
{
    cr_assert(sample.rows > 0 && sample.rows <= rows_max, "%u rows", (unsigned)sample.rows);
    cr_assert_eq(sample.key_bytes, sample.rows * RIG_KEY_SIZE);
    cr_assert_eq(sample.value_bytes, sample.rows * value_size);
}

/* A sample has rows of files and of memory, no deleted ones, and none of another range. */
TEST_BODY(store_rocks_sample, a_sample_keeps_to_its_range_and_limits, rig_set_up, rig_tear_down)
{
    enum { LARGE_SIZE = 256 << 10 };
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){0, 1000, .step = 1, .size = 10});
    rig_write(kv, (struct rig_rows){1000, 1100, .step = 1, .size = 20});
    rig_flush(kv);
    rig_write(kv, (struct rig_rows){1000, 1090, .step = 1});
    rig_write(kv, (struct rig_rows){3000, 3020, .step = 1, .size = LARGE_SIZE});
    expect_sample(sample_of(kv, 0), STORE_SAMPLE_ROWS_MAX, 10);
    expect_sample(sample_of(kv, 1), 10, 20);
    cr_assert_eq(sample_of(kv, 2).rows, 0);
    expect_sample(sample_of(kv, 3), STORE_SAMPLE_BYTES_MAX / LARGE_SIZE, LARGE_SIZE);
    store_kv_close(kv);
}

/* A damaged block would end the process in any other read. */
TEST_BODY(store_rocks_sample, damage_only_ends_the_sample, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_load(kv, (struct rig_rows){0, 1000, .step = 1, .size = 100});
    store_kv_close(kv); /* The load has left the first block in the cache. */
    glob_t files = rig_files("*.sst");
    rig_flip(files.gl_pathv[0], 10);
    kv = rig_open(NULL);
    cr_assert_eq(sample_of(kv, 0).rows, 0);
    rig_flip(files.gl_pathv[0], 10);
    expect_sample(sample_of(kv, 0), STORE_SAMPLE_ROWS_MAX, 100);
    globfree(&files);
    store_kv_close(kv);
}
