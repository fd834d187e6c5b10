#include "shard/store/driver/scrubber.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/base/alloc.h"
#include "lib/base/clock.h"
#include "lib/base/hash.h"
#include "lib/base/log.h"
#include "shard/store/driver/background.h"
#include "shard/store/driver/manifest.h"
#include "shard/store/driver/table.h"

enum {
    STEP_MS = 100,
    LOOK_MS = 1000,
    LOOK_MS_PER_FILE = 2, /* A look at more than 500 files comes less often. */
    RATE_MIN = 1 << 20,   /* Bytes a second. */
    FILE_MODE = 0600,
};

/* The file `scrub` has these numbers and their checksum, in the machine's byte order. A file that is
 * lost or damaged only makes a pass begin again, so it is never synced. */
struct position {
    uint64_t began_ms, ended_ms; /* Unix time. */
    uint64_t is_reading;
    uint64_t number, offset; /* The next block. A pass reads the files in the order of numbers. */
    uint64_t number_max;     /* Files with higher numbers were written during the pass. */
};

struct saved_position {
    struct position position;
    uint64_t checksum;
};

struct store_scrubber {
    struct store_scrubber_config config;
    struct store_background background;
    _Atomic uint64_t ended_ms, left_bytes;
    atomic_bool is_damaged; /* Set after `damage` was written. */
    char damage[PATH_MAX + 128];
    /* Used by the thread only: */
    const rocksdb_livefiles_t *files; /* As of the last look. */
    uint64_t files_size, look_at_ms;
    char missing[PATH_MAX]; /* The last look did not find this file. */
    char manifest[PATH_MAX];
    ino_t manifest_inode;
    int position_fd;
    struct position position;
    struct store_table *table; /* The file position.number, or NULL. */
    size_t block;              /* The block of `table` at position.offset. */
    int64_t credit;            /* Bytes that may be read now. */
};

static void report(struct store_scrubber *scrubber, const char *path, const char *what)
{
    snprintf(scrubber->damage, sizeof(scrubber->damage), "Corruption: %s %s", path, what);
    scrubber->is_damaged = true;
}

static uint64_t number_at(const struct store_scrubber *scrubber, int index)
{
    return store_table_number(rocksdb_livefiles_name(scrubber->files, index));
}

/* ---- Files that are gone ---- */

/* RocksDB appends to the MANIFEST that it has open, so a copy under the same name is of no use. */
static bool is_manifest_replaced(struct store_scrubber *scrubber, const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0)
        return false;
    if (strcmp(path, scrubber->manifest) != 0) {
        memcpy(scrubber->manifest, path, strlen(path) + 1);
        scrubber->manifest_inode = file.st_ino;
    }
    return file.st_ino != scrubber->manifest_inode;
}

static bool find_missing(struct store_scrubber *scrubber, char ret_path[PATH_MAX])
{
    enum torc_status status = store_manifest_find(scrubber->config.path, ret_path);
    if (status == TORC_DAMAGED || (status == TORC_OK && is_manifest_replaced(scrubber, ret_path)))
        return true;
    for (int i = 0; i < rocksdb_livefiles_count(scrubber->files); i++) {
        struct stat file;
        store_table_path(scrubber->config.path, number_at(scrubber, i), ret_path);
        if (stat(ret_path, &file) != 0
                ? errno == ENOENT
                : (size_t)file.st_size != rocksdb_livefiles_size(scrubber->files, i))
            return true;
    }
    return false;
}

/* RocksDB may delete a file right after it has listed it. So only a file that two looks miss is
 * damage. */
static void look(struct store_scrubber *scrubber)
{
    char path[PATH_MAX];
    if (scrubber->files != NULL)
        rocksdb_livefiles_destroy(scrubber->files);
    scrubber->files = rocksdb_livefiles(scrubber->config.db);
    int count = rocksdb_livefiles_count(scrubber->files);
    scrubber->files_size = 0;
    for (int i = 0; i < count; i++)
        scrubber->files_size += rocksdb_livefiles_size(scrubber->files, i);
    uint64_t pause_ms = (uint64_t)count * LOOK_MS_PER_FILE;
    scrubber->look_at_ms = store_background_now_ms() + (pause_ms > LOOK_MS ? pause_ms : LOOK_MS);
    if (!find_missing(scrubber, path))
        path[0] = '\0';
    else if (strcmp(path, scrubber->missing) == 0)
        report(scrubber, path, "was deleted or replaced while the store was open");
    memcpy(scrubber->missing, path, strlen(path) + 1);
}

/* ---- The position ---- */

static uint64_t checksum(const struct position *position)
{
    return base_hash(base_bytes_of(position, sizeof(*position)));
}

static void load_position(struct store_scrubber *scrubber)
{
    char path[PATH_MAX];
    struct saved_position saved;
    snprintf(path, sizeof(path), "%s/scrub", scrubber->config.path);
    scrubber->position_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
    if (pread(scrubber->position_fd, &saved, sizeof(saved), 0) == (ssize_t)sizeof(saved) &&
        saved.checksum == checksum(&saved.position))
        scrubber->position = saved.position;
    scrubber->ended_ms = scrubber->position.ended_ms;
}

static void save_position(const struct store_scrubber *scrubber)
{
    const struct saved_position saved = {scrubber->position, checksum(&scrubber->position)};
    ssize_t written = pwrite(scrubber->position_fd, &saved, sizeof(saved), 0);
    (void)written; /* The next process then reads some files again. */
}

/* Returns the lowest number among the files that the pass has still to read; 0: there is none. */
static uint64_t files_left(const struct store_scrubber *scrubber, uint64_t *ret_bytes)
{
    const struct position *position = &scrubber->position;
    uint64_t lowest = 0, bytes = 0;
    for (int i = 0; i < rocksdb_livefiles_count(scrubber->files); i++) {
        uint64_t number = number_at(scrubber, i), size = rocksdb_livefiles_size(scrubber->files, i);
        if (number < position->number || number > position->number_max)
            continue;
        bytes +=
            size - (number == position->number && position->offset < size ? position->offset : 0);
        lowest = lowest == 0 || number < lowest ? number : lowest;
    }
    *ret_bytes = bytes;
    return lowest;
}

/* ---- A pass ---- */

static void begin_pass_if_due(struct store_scrubber *scrubber)
{
    struct position *position = &scrubber->position;
    uint64_t now_ms = base_clock_ms(CLOCK_REALTIME);
    /* After the clock was set back, the difference wraps around, and the pass is due. */
    if (position->is_reading || now_ms - position->began_ms < scrubber->config.interval_ms)
        return;
    *position =
        (struct position){.began_ms = now_ms, .ended_ms = position->ended_ms, .is_reading = true};
    for (int i = 0; i < rocksdb_livefiles_count(scrubber->files); i++) {
        if (number_at(scrubber, i) > position->number_max)
            position->number_max = number_at(scrubber, i);
    }
}

/* Each of the next three functions returns TORC_IO if it has to be tried again later. */

static enum torc_status end_pass(struct store_scrubber *scrubber)
{
    char path[PATH_MAX];
    if (store_manifest_find(scrubber->config.path, path) != TORC_OK)
        return TORC_IO; /* The looks report a file that stays away. */
    enum torc_status status = store_manifest_verify(path);
    if (status == TORC_DAMAGED)
        report(scrubber, path, "has a damaged record");
    if (status != TORC_OK)
        return status;
    scrubber->position.is_reading = false;
    scrubber->position.ended_ms = base_clock_ms(CLOCK_REALTIME);
    return TORC_OK;
}

static void leave_file(struct store_scrubber *scrubber)
{
    store_table_close(scrubber->table);
    scrubber->table = NULL;
    scrubber->position.number++;
    scrubber->position.offset = 0;
}

static enum torc_status open_next_file(struct store_scrubber *scrubber)
{
    struct position *position = &scrubber->position;
    char path[PATH_MAX];
    uint64_t bytes, number = files_left(scrubber, &bytes);
    if (number == 0)
        return end_pass(scrubber);
    if (number != position->number)
        position->offset = 0;
    position->number = number;
    scrubber->block = 0;
    store_table_path(scrubber->config.path, number, path);
    enum torc_status status = store_table_open(path, true /* from_disk */, &scrubber->table);
    if (status == TORC_DAMAGED)
        report(scrubber, path, "has a damaged footer, metaindex or index");
    if (status == TORC_NEWER)
        base_log(BASE_LOG_WARN, "scrub_skipped",
                 "file=%06" PRIu64 ".sst why=\"the file has a format that torc does not write, so "
                 "the background read cannot verify it\"",
                 number);
    if (status != TORC_NEWER && status != TORC_NOT_FOUND)
        return status;
    leave_file(scrubber); /* A compaction has replaced a file that is not found. */
    return TORC_OK;
}

static enum torc_status read_block(struct store_scrubber *scrubber)
{
    struct position *position = &scrubber->position;
    struct store_table_block block = store_table_block_at(scrubber->table, scrubber->block);
    if (block.offset >= position->offset) { /* An earlier process has read the others. */
        enum torc_status status = store_table_verify(scrubber->table, scrubber->block);
        if (status == TORC_DAMAGED) {
            char path[PATH_MAX], what[64];
            store_table_path(scrubber->config.path, position->number, path);
            snprintf(what, sizeof(what), "has a damaged block at offset %" PRIu64, block.offset);
            report(scrubber, path, what);
        }
        if (status != TORC_OK)
            return status;
        scrubber->credit -= (int64_t)block.size;
        position->offset = block.offset + block.size;
    }
    if (++scrubber->block == store_table_block_count(scrubber->table))
        leave_file(scrubber);
    return TORC_OK;
}

static void read_some(struct store_scrubber *scrubber)
{
    uint64_t bytes = 2 * scrubber->files_size * STEP_MS / scrubber->config.interval_ms;
    uint64_t bytes_min = (uint64_t)RATE_MIN * STEP_MS / 1000;
    scrubber->credit = (scrubber->credit < 0 ? scrubber->credit : 0) +
                       (int64_t)(bytes > bytes_min ? bytes : bytes_min);
    enum torc_status status = TORC_OK;
    while (status == TORC_OK && scrubber->position.is_reading && scrubber->credit > 0 &&
           store_background_pause(&scrubber->background, 0))
        status = scrubber->table == NULL ? open_next_file(scrubber) : read_block(scrubber);
    save_position(scrubber);
    (void)files_left(scrubber, &bytes);
    scrubber->left_bytes = scrubber->position.is_reading ? bytes : 0;
    scrubber->ended_ms = scrubber->position.ended_ms;
}

static void *run(void *context)
{
    struct store_scrubber *scrubber = context;
    do {
        if (store_background_now_ms() >= scrubber->look_at_ms)
            look(scrubber);
        if (scrubber->config.interval_ms == 0 || scrubber->is_damaged)
            continue;
        begin_pass_if_due(scrubber);
        if (scrubber->position.is_reading)
            read_some(scrubber);
    } while (!scrubber->is_damaged &&
             store_background_pause(&scrubber->background,
                                    scrubber->position.is_reading ? STEP_MS : LOOK_MS));
    return NULL;
}

/* ---- Interface ---- */

struct store_scrubber *store_scrubber_new(const struct store_scrubber_config *config)
{
    struct store_scrubber *scrubber = base_alloc_zero(base_allocator_system(), sizeof(*scrubber));
    scrubber->config = *config;
    scrubber->position_fd = -1;
    if (config->interval_ms > 0)
        load_position(scrubber);
    store_background_start(&scrubber->background, run, scrubber);
    return scrubber;
}

void store_scrubber_free(struct store_scrubber *scrubber)
{
    store_background_stop(&scrubber->background);
    store_table_close(scrubber->table);
    rocksdb_livefiles_destroy(scrubber->files);
    if (scrubber->position_fd >= 0)
        close(scrubber->position_fd);
    base_free(base_allocator_system(), scrubber, sizeof(*scrubber));
}

struct store_scrub_progress store_scrubber_progress(const struct store_scrubber *scrubber)
{
    return (struct store_scrub_progress){scrubber->ended_ms, scrubber->left_bytes};
}

const char *store_scrubber_damage(const struct store_scrubber *scrubber)
{
    return scrubber->is_damaged ? scrubber->damage : NULL;
}
