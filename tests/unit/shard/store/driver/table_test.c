#include "shard/store/driver/table.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

static char path[PATH_MAX];

/* Sets `path` to the store's newest table file, and returns its size. */
static uint64_t find_newest(void)
{
    struct stat file;
    glob_t files = rig_files("*.sst");
    snprintf(path, sizeof(path), "%s", files.gl_pathv[files.gl_pathc - 1]);
    globfree(&files);
    cr_assert_eq(stat(path, &file), 0);
    return (uint64_t)file.st_size;
}

static enum torc_status verify(bool from_disk, uint64_t size)
{
    struct store_table *table;
    uint64_t offset = 0;
    enum torc_status status = store_table_open(path, from_disk, &table);
    if (status != TORC_OK)
        return status;
    for (size_t i = 0; status == TORC_OK && i < store_table_block_count(table); i++) {
        struct store_table_block block = store_table_block_at(table, i);
        if (block.offset != offset)
            cr_assert_fail("the blocks have a gap");
        offset += block.size;
        status = store_table_verify(table, i);
    }
    cr_assert(status != TORC_OK || offset + STORE_TABLE_FOOTER_SIZE == size);
    store_table_close(table);
    return status;
}

/* Flushed, ingested and compacted files are all intact, with small and with large rows. */
TEST_BODY(store_table, intact_files_verify, rig_set_up, rig_tear_down)
{
    for (size_t size = 16; size <= 1 << 20; size *= 16) {
        unsigned count = size < 4096 ? 20000 : (unsigned)((4 << 20) / size);
        struct store_kv *kv = rig_open(NULL);
        rig_write(kv, (struct rig_rows){.end = count, .step = 1, .size = size});
        rig_flush(kv);
        cr_assert_eq(verify(true, find_newest()), TORC_OK);
        rig_load(kv, (struct rig_rows){count, count + count / 4, .step = 1, .size = size});
        cr_assert_eq(verify(true, find_newest()), TORC_OK);
        store_kv_close(kv);
        cr_assert(rig_compact(64 << 20));
        cr_assert_eq(verify(false, find_newest()), TORC_OK);
        cr_assert(rig_compact_partitioned(64 << 20));
        cr_assert_eq(verify(false, find_newest()), TORC_OK);
        rig_tear_down();
        rig_set_up();
    }
}

/* A bit that is flipped anywhere in the file is found, and so is a missing end. */
TEST_BODY(store_table, every_byte_is_covered, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = 50, .step = 1, .size = 100});
    store_kv_close(kv);
    uint64_t size = find_newest();
    for (uint64_t offset = 0; offset < size; offset++) {
        rig_flip(path, offset);
        if (verify(false, size) != TORC_DAMAGED)
            cr_assert_fail("byte %llu", (unsigned long long)offset);
        rig_flip(path, offset);
    }
    cr_assert_not(store_table_has_bad_footer(path));
    for (off_t left = (off_t)size - 1; left > 0; left /= 2) {
        cr_assert_eq(truncate(path, left), 0);
        cr_assert_eq(verify(true, size), TORC_DAMAGED);
        cr_assert_not(store_table_has_bad_footer(path)); /* It may be unfinished. */
    }
    cr_assert_eq(unlink(path), 0);
    cr_assert_eq(verify(true, size), TORC_NOT_FOUND);
}

/* A footer with another version and another layout is no damage. */
TEST_BODY(store_table, another_format_is_newer, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = 50, .step = 1, .size = 100});
    store_kv_close(kv);
    uint64_t size = find_newest();
    rig_flip(path, size - 12);
    cr_assert(store_table_has_bad_footer(path));
    rig_flip(path, size - STORE_TABLE_FOOTER_SIZE + 1);
    cr_assert_eq(verify(false, size), TORC_NEWER);
}

/* Samples are spread evenly over the bytes, in compressed blocks too. */
TEST_BODY(store_table, samples_are_rows_of_the_file, rig_set_up, rig_tear_down)
{
    struct store_kv *kv = rig_open(NULL);
    struct store_table *table;
    struct store_table_row row;
    rig_load(kv, (struct rig_rows){.end = 1000, .step = 1, .size = 200});
    cr_assert_lt(find_newest(), 1000 * 200);
    cr_assert_eq(store_table_open(path, false, &table), TORC_OK);
    for (uint32_t part = 0; part < 10; part++) {
        cr_assert_eq(store_table_sample(table, part, 10, &row), TORC_OK);
        unsigned number = part * 100 + 40;
        while (number < part * 100 + 60 && !base_bytes_equal(row.key, rig_key(number)))
            number++;
        cr_assert(base_bytes_equal(row.value, rig_value(number, 200)) && !row.is_tombstone);
    }
    store_table_close(table);
    rig_write(kv, (struct rig_rows){.end = 100, .step = 1});
    store_kv_close(kv);
    (void)find_newest();
    cr_assert_eq(store_table_open(path, false, &table), TORC_OK);
    cr_assert(store_table_sample(table, 0, 1, &row) == TORC_OK && row.is_tombstone);
    store_table_close(table);
}
