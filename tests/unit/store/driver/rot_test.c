/*
 * Damages the files of a RocksDB store, and checks that no way to read them loses a row in silence.
 */
#include <criterion/criterion.h>
#include <glob.h>
#include <rocksdb/c.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "store/driver/rocks.h"
#include "tests/lib/scratch.h"
#include "tests/lib/test_body.h"

enum { LOADS = 3, LOAD_ROWS = 300, ROWS = LOADS * LOAD_ROWS, KEY_SIZE = 8, VALUE_SIZE = 100 };

static char folder[SCRATCH_PATH_SIZE], error[1024];

static void setup(void)
{
    scratch_make(folder);
}

static void teardown(void)
{
    scratch_remove(folder);
}

TestSuite(store_rot, .timeout = 120);

static struct store_kv *open_store(bool create)
{
    struct store_rocks_config config = store_rocks_config_default(folder);
    struct store_kv *kv;
    config.create = create;
    cr_assert_eq(store_rocks_open(&config, error, sizeof(error), &kv), TORC_OK, "%s", error);
    return kv;
}

/* Each load makes a file of its own. */
static void load_rows(struct store_kv *kv, unsigned first)
{
    uint8_t row[STORE_ROW_HEAD_SIZE + KEY_SIZE + VALUE_SIZE] = {KEY_SIZE, 0, 0, 0, VALUE_SIZE};
    struct store_load *load = store_kv_load(kv);
    for (unsigned i = first; i < first + LOAD_ROWS; i++) {
        snprintf((char *)row + STORE_ROW_HEAD_SIZE, KEY_SIZE + VALUE_SIZE, "d%07u", i);
        while (store_load_add(load, base_bytes_of(row, sizeof(row))) != TORC_OK)
            continue;
    }
    while (store_load_finish(load) != TORC_OK)
        nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
    store_load_free(load);
}

static void flip(const char *name, long at)
{
    FILE *file = fopen(name, "r+b");
    cr_assert(file != NULL && fseek(file, at, SEEK_SET) == 0);
    int byte = fgetc(file);
    cr_assert(byte != EOF && fseek(file, at, SEEK_SET) == 0);
    fputc(byte ^ 1, file);
    cr_assert_eq(fclose(file), 0);
}

/* Walks over all rows. Returns the status that ended the walk. */
static enum torc_status walk(struct store_kv *kv, unsigned *ret_rows)
{
    struct base_bytes key, value;
    struct store_iterator *rows =
        store_kv_iterate(kv, NULL, base_bytes_text("d"), base_bytes_text("e"));
    enum torc_status status;
    for (*ret_rows = 0; (status = store_iterator_next(rows, &key, &value)) == TORC_OK;)
        ++*ret_rows;
    store_iterator_free(rows);
    return status;
}

/* Compacts the whole store into small files, and leaves a newer file above them. */
static void make_level_of_files(void)
{
    char *failure = NULL;
    struct store_kv *kv = open_store(true);
    for (unsigned i = 0; i < LOADS; i++)
        load_rows(kv, i * LOAD_ROWS);
    store_kv_close(kv);
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_compression(options, rocksdb_no_compression);
    rocksdb_options_set_target_file_size_base(options, 30000);
    rocksdb_t *db = rocksdb_open(options, folder, &failure);
    cr_assert_null(failure);
    rocksdb_compact_range(db, NULL, 0, NULL, 0);
    rocksdb_close(db);
    rocksdb_options_destroy(options);
    kv = open_store(false);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, base_bytes_text("d0000000"), base_bytes_text("new"));
    store_batch_put(batch, base_bytes_text("d0000899"), base_bytes_text("new"));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
    store_kv_close(kv);
}

/* An iteration reports a damaged first block of any file. */
TEST_BODY(store_rot, an_iteration_skips_no_file, setup, teardown)
{
    char pattern[SCRATCH_PATH_SIZE + 8];
    glob_t files;
    make_level_of_files();
    snprintf(pattern, sizeof(pattern), "%s/*.sst", folder);
    cr_assert(glob(pattern, 0, NULL, &files) == 0 && files.gl_pathc > LOADS);
    for (size_t i = 0; i < files.gl_pathc; i++) {
        unsigned rows;
        flip(files.gl_pathv[i], 10);
        struct store_kv *kv = open_store(false);
        enum torc_status status = walk(kv, &rows);
        cr_expect_eq(status, TORC_DAMAGED, "%s: %u of %d rows", files.gl_pathv[i], rows, ROWS);
        store_kv_close(kv);
        flip(files.gl_pathv[i], 10);
    }
    globfree(&files);
}
