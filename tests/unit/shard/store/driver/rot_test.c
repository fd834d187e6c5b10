/*
 * Flips one bit at the start, middle and end of every kind of block of every file of a store. No way
 * to read the store may lose or change a row in silence, and the background read must find each bit.
 *
 * Damage ends the process, so each read runs in a child. The parent never opens RocksDB, whose
 * threads would not exist in a child.
 */
#include <criterion/criterion.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "shard/store/driver/background.h"
#include "shard/store/driver/table.h"
#include "tests/lib/long.h"
#include "tests/lib/test_body.h"
#include "tests/unit/shard/store/driver/rocks_rig.h"

enum { LEVEL_ROWS = 900, LOADED_ROWS = 150, ROWS = LEVEL_ROWS + LOADED_ROWS, VALUE_SIZE = 100 };
enum { BLOCKS_MAX = 10 };                               /* The blocks of a file that get damage. */
enum outcome { ALL_RIGHT = 10, REPORTED, SILENT_LOSS }; /* The exit status of a child. */

TestSuite(store_rot, .timeout = 600);

/* These two replace the real ones for RocksDB too. Syncs would take most of the test's time. */
int fsync(int fd)
{
    (void)fd;
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}

static void on_damage(void *context, const char *error)
{
    (void)context;
    (void)error;
    _exit(REPORTED);
}

static struct store_kv *open_store(uint64_t scrub_interval_ms)
{
    char error[1024];
    struct store_kv *kv;
    struct store_rocks_config config = store_rocks_config_default(rig_path);
    config.damaged = on_damage;
    config.scrub_interval_ms = scrub_interval_ms;
    enum torc_status status = store_rocks_open(&config, error, sizeof(error), &kv);
    if (status != TORC_OK)
        _exit(status == TORC_DAMAGED ? REPORTED : 1);
    return kv;
}

static pid_t start_child(enum outcome (*work)(void))
{
    pid_t child = fork();
    if (child == 0)
        _exit((int)work());
    return child;
}

static int outcome_of(pid_t child)
{
    int status;
    cr_assert_eq(waitpid(child, &status, 0), child);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static int in_child(enum outcome (*work)(void))
{
    return outcome_of(start_child(work));
}

/* A level of several files with an ingested one among them, and files of level 0 above them. */
static enum outcome make_store(void)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = LEVEL_ROWS, .step = 1, .size = VALUE_SIZE});
    store_kv_close(kv);
    if (!rig_compact(20000))
        return SILENT_LOSS;
    kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = LEVEL_ROWS, .step = 7, .size = VALUE_SIZE});
    rig_load(kv, (struct rig_rows){LEVEL_ROWS, ROWS, .step = 1, .size = VALUE_SIZE});
    store_kv_close(kv);
    return ALL_RIGHT;
}

/* ---- The ways to read ---- */

static enum outcome get_all(void)
{
    struct store_kv *kv = open_store(0);
    for (unsigned row = 0; row < ROWS; row++) {
        struct store_value value;
        if (store_kv_get(kv, NULL, rig_key(row), &value) != TORC_OK ||
            !base_bytes_equal(value.bytes, rig_value(row, VALUE_SIZE)))
            return SILENT_LOSS;
        store_value_release(&value);
    }
    return ALL_RIGHT;
}

static enum outcome iterate(void)
{
    struct base_bytes key, value;
    struct store_kv *kv = open_store(0);
    struct store_iterator *rows =
        store_kv_iterate(kv, store_kv_snapshot(kv), base_bytes_text("d"), base_bytes_text("e"));
    for (unsigned row = 0; row < ROWS; row++) {
        if (store_iterator_next(rows, &key, &value) != TORC_OK ||
            !base_bytes_equal(key, rig_key(row)) ||
            !base_bytes_equal(value, rig_value(row, VALUE_SIZE)))
            return SILENT_LOSS;
    }
    return store_iterator_next(rows, &key, &value) == TORC_NOT_FOUND ? ALL_RIGHT : SILENT_LOSS;
}

/* A compaction that went past the damage would leave intact files with a hole. */
static enum outcome compact(void)
{
    store_kv_close(open_store(0));
    return rig_compact(1 << 20) ? iterate() : REPORTED;
}

static enum outcome scrub(void)
{
    struct store_kv *kv = open_store(1);
    for (uint64_t began_ms = store_background_now_ms(); store_rocks_check(kv).ended_ms == 0;)
        rig_pause(began_ms, "the pass ends");
    return ALL_RIGHT;
}

/* ---- The damage ---- */

/* Makes rig_path a new copy of the original store. */
static void copy_store(const glob_t *files)
{
    char path[PATH_MAX];
    rig_set_up();
    for (size_t i = 0; i < files->gl_pathc; i++) {
        snprintf(path, sizeof(path), "%s%s", rig_path, strrchr(files->gl_pathv[i], '/'));
        int from = open(files->gl_pathv[i], O_RDONLY | O_CLOEXEC);
        int to = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        cr_assert_geq(sendfile(to, from, NULL, 1 << 20), 0);
        close(from);
        close(to);
    }
}

/* Lists the first, a middle and the last data block, then filter, index, properties, metaindex and
 * footer. Filter and index have two blocks each, except in the files that rig_compact wrote. */
static size_t blocks_of(const char *path, struct store_table_block ret_blocks[BLOCKS_MAX])
{
    enum { OTHER_BLOCKS = 6 };
    struct store_table *table;
    cr_assert_eq(store_table_open(path, false, &table), TORC_OK);
    size_t all = store_table_block_count(table), count = 0;
    size_t data = all > OTHER_BLOCKS ? all - OTHER_BLOCKS : 1;
    for (size_t i = 0; i < all; i++) {
        if (i == 0 || i == data / 2 || i >= data - 1)
            ret_blocks[count++] = store_table_block_at(table, i);
    }
    store_table_close(table);
    ret_blocks[count] = (struct store_table_block){
        ret_blocks[count - 1].offset + ret_blocks[count - 1].size, STORE_TABLE_FOOTER_SIZE};
    return count + 1;
}

/* Returns how many bytes of a block get damage in turn: with --long its first, middle and last one.
 * Otherwise the blocks take turns with these three places. */
static size_t tries_per_block(void)
{
    return test_is_long() ? 3 : 1;
}

/* Tries all damage of one file at once, because RocksDB pauses for a second after a failed compaction.
 * Returns how often the damage was reported. */
static unsigned damage_table(const glob_t *files, const char *table, enum outcome (*read)(void),
                             bool must_report)
{
    struct store_table_block blocks[BLOCKS_MAX];
    struct {
        char copy[SCRATCH_PATH_SIZE];
        uint64_t offset;
        pid_t child;
    } tries[3 * BLOCKS_MAX];
    size_t count = tries_per_block() * blocks_of(table, blocks);
    unsigned reported = 0;
    for (size_t i = 0; i < count; i++) {
        char path[PATH_MAX];
        copy_store(files);
        memcpy(tries[i].copy, rig_path, sizeof(rig_path));
        const struct store_table_block *block = &blocks[i / tries_per_block()];
        tries[i].offset = block->offset + (block->size - 1) * (i % 3) / 2;
        snprintf(path, sizeof(path), "%s%s", rig_path, strrchr(table, '/'));
        rig_flip(path, tries[i].offset);
        tries[i].child = start_child(read);
    }
    for (size_t i = 0; i < count; i++) {
        int outcome = outcome_of(tries[i].child);
        cr_expect(outcome == REPORTED || (outcome == ALL_RIGHT && !must_report),
                  "outcome %d with damage at %llu of %s", outcome,
                  (unsigned long long)tries[i].offset, table);
        reported += outcome == REPORTED;
        scratch_remove(tries[i].copy);
    }
    return reported;
}

static void try_all_damage(enum outcome (*read)(void), bool must_report)
{
    char original[SCRATCH_PATH_SIZE];
    unsigned reported = 0;
    cr_assert_eq(in_child(make_store), ALL_RIGHT);
    glob_t files = rig_files("*"), tables = rig_files("*.sst");
    cr_assert_geq(tables.gl_pathc, 5);
    memcpy(original, rig_path, sizeof(original));
    copy_store(&files);
    cr_assert_eq(in_child(read), ALL_RIGHT);
    rig_tear_down();
    for (size_t i = 0; i < tables.gl_pathc; i++)
        reported += damage_table(&files, tables.gl_pathv[i], read, must_report);
    cr_assert_geq(reported, 4 * tries_per_block() * tables.gl_pathc);
    memcpy(rig_path, original, sizeof(original));
    globfree(&files);
    globfree(&tables);
}

TEST_BODY(store_rot, gets_lose_nothing_in_silence, rig_set_up, rig_tear_down)
{
    try_all_damage(get_all, false);
}

TEST_BODY(store_rot, iterations_lose_nothing_in_silence, rig_set_up, rig_tear_down)
{
    try_all_damage(iterate, false);
}

TEST_BODY(store_rot, compactions_lose_nothing_in_silence, rig_set_up, rig_tear_down)
{
    try_all_damage(compact, false);
}

TEST_BODY(store_rot, the_background_read_finds_all_damage, rig_set_up, rig_tear_down)
{
    try_all_damage(scrub, true);
}

static enum outcome make_partitioned_store(void)
{
    struct store_kv *kv = rig_open(NULL);
    rig_write(kv, (struct rig_rows){.end = ROWS, .step = 1, .size = VALUE_SIZE});
    store_kv_close(kv);
    return rig_compact_partitioned(30000) ? ALL_RIGHT : SILENT_LOSS;
}

/* RocksDB reads the blocks of an index or filter only when it needs them, so it may meet their damage
 * in the middle of an iteration, or where it goes from one file to the next. */
TEST_BODY(store_rot, damaged_parts_of_an_index_lose_nothing_in_silence, rig_set_up, rig_tear_down)
{
    struct store_table *table;
    cr_assert_eq(in_child(make_partitioned_store), ALL_RIGHT);
    glob_t tables = rig_files("*.sst");
    cr_assert_geq(tables.gl_pathc, 2);
    for (size_t file = 0; file < 2; file++) {
        const char *path = tables.gl_pathv[file];
        cr_assert_eq(store_table_open(path, false, &table), TORC_OK);
        for (size_t i = 0; i < store_table_block_count(table); i++) {
            uint64_t offset = store_table_block_at(table, i).offset;
            rig_flip(path, offset);
            int iterated = in_child(iterate), got = in_child(get_all);
            cr_expect(iterated == REPORTED || iterated == ALL_RIGHT, "block %zu of %s", i, path);
            cr_expect(got == REPORTED || got == ALL_RIGHT, "block %zu of %s", i, path);
            cr_expect_eq(in_child(scrub), REPORTED, "block %zu of %s", i, path);
            rig_flip(path, offset);
        }
        store_table_close(table);
    }
    globfree(&tables);
}

static enum outcome delete_and_wait(void)
{
    struct store_kv *kv = open_store(0);
    rig_write(kv, (struct rig_rows){.end = 20000, .step = 1});
    for (uint64_t began_ms = store_background_now_ms();; (void)store_rocks_check(kv))
        rig_pause(began_ms, "the compaction fails");
    return SILENT_LOSS;
}

/* A compaction meets damage, and no write follows that RocksDB could refuse. */
TEST_BODY(store_rot, a_failed_compaction_is_reported_without_a_write, rig_set_up, rig_tear_down)
{
    cr_assert_eq(in_child(make_store), ALL_RIGHT);
    glob_t tables = rig_files("*.sst");
    rig_flip(tables.gl_pathv[1], 10);
    globfree(&tables);
    cr_assert_eq(in_child(delete_and_wait), REPORTED);
}
