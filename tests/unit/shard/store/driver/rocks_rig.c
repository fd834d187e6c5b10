#include "tests/unit/shard/store/driver/rocks_rig.h"

#include <criterion/criterion.h>
#include <fcntl.h>
#include <rocksdb/c.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/base/prng.h"
#include "shard/store/driver/background.h"

enum { VALUE_SIZE_MAX = 1 << 20 };

char rig_path[SCRATCH_PATH_SIZE];

void rig_set_up(void)
{
    scratch_make(rig_path);
}

void rig_tear_down(void)
{
    scratch_remove(rig_path);
}

void rig_pause(uint64_t began_ms, const char *what)
{
    if (store_background_now_ms() - began_ms > RIG_WAIT_MS)
        cr_assert_fail("waited in vain until %s", what);
    nanosleep(&(struct timespec){.tv_nsec = 1000000}, NULL);
}

struct store_kv *rig_open(const struct store_rocks_config *config)
{
    char error[1024];
    struct store_kv *kv;
    struct store_rocks_config own = config != NULL ? *config : store_rocks_config_default(rig_path);
    glob_t current = rig_files("CURRENT");
    own.create = current.gl_pathc == 0;
    globfree(&current);
    if (store_rocks_open(&own, error, sizeof(error), &kv) != TORC_OK)
        cr_assert_fail("%s", error);
    return kv;
}

struct base_bytes rig_key(unsigned row)
{
    static char key[16];
    snprintf(key, sizeof(key), "d%07u", row);
    return base_bytes_of(key, RIG_KEY_SIZE);
}

struct base_bytes rig_value(unsigned row, size_t size)
{
    static uint8_t value[VALUE_SIZE_MAX];
    struct base_prng prng = base_prng_seeded(row);
    memset(value, 'v', size);
    for (size_t at = 0; at < size / 2; at += 8)
        base_put_le64(value + at, base_prng_next(&prng));
    return base_bytes_of(value, size);
}

static void write_batch(struct store_kv *kv, struct store_batch *batch)
{
    for (uint64_t began_ms = store_background_now_ms(); store_kv_write(kv, batch) != TORC_OK;)
        rig_pause(began_ms, "the store takes a write");
    store_batch_clear(batch);
}

void rig_write(struct store_kv *kv, struct rig_rows rows)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    for (unsigned row = rows.first; row < rows.end; row += rows.step) {
        if (rows.size == 0)
            store_batch_delete(batch, rig_key(row));
        else
            store_batch_put(batch, rig_key(row), rig_value(row + rows.version, rows.size));
        if (store_batch_size(batch) > 100000 || row + rows.step >= rows.end)
            write_batch(kv, batch);
    }
    store_batch_free(batch);
}

void rig_load(struct store_kv *kv, struct rig_rows rows)
{
    static uint8_t packed[STORE_ROW_HEAD_SIZE + RIG_KEY_SIZE + VALUE_SIZE_MAX];
    uint64_t began_ms = store_background_now_ms();
    struct store_load *load = store_kv_load(kv);
    base_put_le32(packed, RIG_KEY_SIZE);
    base_put_le32(packed + 4, (uint32_t)rows.size);
    for (unsigned row = rows.first; row < rows.end; row += rows.step) {
        uint8_t *key = packed + STORE_ROW_HEAD_SIZE;
        memcpy(key, rig_key(row).data, RIG_KEY_SIZE);
        memcpy(key + RIG_KEY_SIZE, rig_value(row, rows.size).data, rows.size);
        size_t size = STORE_ROW_HEAD_SIZE + RIG_KEY_SIZE + rows.size;
        while (store_load_add(load, base_bytes_of(packed, size)) != TORC_OK)
            rig_pause(began_ms, "the load takes a row");
    }
    while (store_load_finish(load) != TORC_OK)
        rig_pause(began_ms, "the load ends");
    store_load_free(load);
}

void rig_flush(struct store_kv *kv)
{
    static unsigned number;
    char key[32];
    struct store_value value;
    struct store_batch *batch = store_batch_new(base_allocator_system());
    snprintf(key, sizeof(key), "m%u", ++number);
    store_batch_put(batch, base_bytes_text(key), base_bytes_text("flushed"));
    write_batch(kv, batch);
    store_batch_free(batch);
    store_kv_flush(kv);
    for (uint64_t began_ms = store_background_now_ms();
         store_kv_get_flushed(kv, base_bytes_text(key), &value) != TORC_OK;
         (void)store_kv_unflushed_size(kv))
        rig_pause(began_ms, "the flush ends");
    store_value_release(&value);
}

static bool compact(size_t file_size, bool partitioned)
{
    enum { BOTTOMMOST_FORCE_OPTIMIZED = 3 };
    char *error = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_filter_policy(table,
                                                  rocksdb_filterpolicy_create_bloom_full(10));
    /* As in the store. Newer versions of RocksDB have other defaults. */
    rocksdb_block_based_options_set_format_version(table, 5);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 0);
    if (partitioned) {
        rocksdb_block_based_options_set_index_type(
            table, rocksdb_block_based_table_index_type_two_level_index_search);
        rocksdb_block_based_options_set_partition_filters(table, 1);
        rocksdb_block_based_options_set_metadata_block_size(table, 64);
    }
    rocksdb_options_set_block_based_table_factory(options, table);
    rocksdb_options_set_compression(options, rocksdb_lz4_compression);
    rocksdb_options_set_target_file_size_base(options, file_size);
    rocksdb_options_set_max_open_files(options, 512);
    rocksdb_t *db = rocksdb_open(options, rig_path, &error);
    if (db != NULL) {
        rocksdb_compactoptions_t *all = rocksdb_compactoptions_create();
        rocksdb_compactoptions_set_bottommost_level_compaction(all, BOTTOMMOST_FORCE_OPTIMIZED);
        rocksdb_compact_range_opt(db, all, NULL, 0, NULL, 0);
        rocksdb_compactoptions_destroy(all);
        rocksdb_close(db);
    }
    rocksdb_free(error);
    rocksdb_block_based_options_destroy(table);
    rocksdb_options_destroy(options);
    return db != NULL;
}

bool rig_compact(size_t file_size)
{
    return compact(file_size, false);
}

bool rig_compact_partitioned(size_t file_size)
{
    return compact(file_size, true);
}

glob_t rig_files(const char *pattern)
{
    char path[SCRATCH_PATH_SIZE + 32];
    glob_t files = {0};
    snprintf(path, sizeof(path), "%s/%s", rig_path, pattern);
    (void)glob(path, 0, NULL, &files);
    return files;
}

uint64_t rig_size(void)
{
    uint64_t size = 0;
    struct stat file;
    glob_t files = rig_files("*.sst");
    for (size_t i = 0; i < files.gl_pathc; i++)
        size += stat(files.gl_pathv[i], &file) == 0 ? (uint64_t)file.st_size : 0;
    globfree(&files);
    return size;
}

void rig_flip(const char *path, uint64_t offset)
{
    uint8_t byte;
    int fd = open(path, O_RDWR | O_CLOEXEC);
    bool found = pread(fd, &byte, 1, (off_t)offset) == 1;
    byte ^= (uint8_t)(1 << offset % 8);
    if (!found || pwrite(fd, &byte, 1, (off_t)offset) != 1)
        cr_assert_fail("%s has no byte %llu", path, (unsigned long long)offset);
    close(fd);
}
