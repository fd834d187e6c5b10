#include "shard/store/driver/dead_rows.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "shard/store/driver/background.h"
#include "shard/store/driver/read_options.h"
#include "shard/store/driver/table.h"

enum {
    SAMPLES = 32, /* One bit of a uint32_t each. */
    /* Written keys set a bit in a table, by their hash. A key that shares its bit with a sample
     * only costs a needless look. */
    WRITTEN_BITS = 1 << 19,
    WORD_BITS = 64,
};

enum fate { LIVE, OVERWRITTEN, DELETED, TOMBSTONE };

struct file {
    uint64_t number;
    int listed_at;          /* Index in `live`. */
    uint32_t suspects;      /* The samples that need a look. */
    uint32_t bits[SAMPLES]; /* The bit of each sample's key in `written`. */
    uint8_t fates[SAMPLES]; /* enum fate. */
};

struct store_dead_rows {
    rocksdb_t *db;
    const char *path;
    rocksdb_readoptions_t *options;
    _Atomic uint64_t written[WRITTEN_BITS / WORD_BITS];
    atomic_bool has_written;
    uint64_t taken[WRITTEN_BITS / WORD_BITS]; /* The last survey took these from `written`. */
    uint64_t version;                         /* RocksDB's number for the list in `live`. */
    const rocksdb_livefiles_t *live;
    struct file *files; /* Ascending by number. */
    struct store_dead_file *estimates;
    size_t count, next; /* The next survey begins with file `next`, so all files get their turn. */
};

static uint32_t bit_of(struct base_bytes key)
{
    return (uint32_t)(base_hash(key) % WRITTEN_BITS);
}

void store_dead_rows_written(struct store_dead_rows *rows, struct base_bytes key)
{
    uint32_t bit = bit_of(key);
    uint64_t mask = UINT64_C(1) << bit % WORD_BITS;
    if ((rows->written[bit / WORD_BITS] & mask) ==
        0) /* An atomic change costs far more than a read. */
        rows->written[bit / WORD_BITS] |= mask;
    if (!rows->has_written)
        rows->has_written = true;
}

/* ---- The list of files ---- */

static int compare_numbers(const void *a, const void *b)
{
    uint64_t one = ((const struct file *)a)->number, other = ((const struct file *)b)->number;
    return (one > other) - (one < other);
}

static void free_list(struct store_dead_rows *rows)
{
    if (rows->live != NULL)
        rocksdb_livefiles_destroy(rows->live);
    free(rows->files);
    free(rows->estimates);
}

/* Keeps what is known of the files that still exist. */
static void follow_list(struct store_dead_rows *rows)
{
    uint64_t version;
    int failed = rocksdb_property_int(rows->db, "rocksdb.current-super-version-number", &version);
    TORC_ASSERT(failed == 0);
    if (rows->live != NULL && version == rows->version)
        return;
    const rocksdb_livefiles_t *live = rocksdb_livefiles(rows->db);
    size_t count = (size_t)rocksdb_livefiles_count(live);
    struct file *files = calloc(count + 1, sizeof(*files));
    struct store_dead_file *estimates = calloc(count + 1, sizeof(*estimates));
    TORC_ASSERT(files != NULL && estimates != NULL);
    for (int i = 0; i < (int)count; i++) {
        files[i] = (struct file){.number = store_table_number(rocksdb_livefiles_name(live, i)),
                                 .suspects = UINT32_MAX};
        const struct file *known = rows->count == 0 ? NULL
                                                    : bsearch(&files[i], rows->files, rows->count,
                                                              sizeof(*files), compare_numbers);
        if (known != NULL)
            files[i] = *known;
        files[i].listed_at = i;
    }
    qsort(files, count, sizeof(*files), compare_numbers);
    free_list(rows);
    rows->version = version;
    rows->live = live;
    rows->files = files;
    rows->estimates = estimates;
    rows->count = count;
}

/* ---- Samples ---- */

static void suspect_written(struct store_dead_rows *rows)
{
    if (!atomic_exchange(&rows->has_written, false))
        return;
    for (size_t i = 0; i < WRITTEN_BITS / WORD_BITS; i++)
        rows->taken[i] = rows->written[i] == 0 ? 0 : atomic_exchange(&rows->written[i], 0);
    for (struct file *file = rows->files; file < rows->files + rows->count; file++) {
        for (uint32_t i = 0; i < SAMPLES; i++) {
            uint32_t bit = file->bits[i];
            if (file->fates[i] < DELETED && (rows->taken[bit / WORD_BITS] >> bit % WORD_BITS & 1))
                file->suspects |= UINT32_C(1) << i;
        }
    }
}

static enum fate fate_of(const struct store_dead_rows *rows, const struct store_table_row *row)
{
    if (row->is_tombstone)
        return TOMBSTONE;
    char *error = NULL;
    rocksdb_pinnableslice_t *newest = rocksdb_get_pinned(
        rows->db, rows->options, (const char *)row->key.data, row->key.size, &error);
    if (newest == NULL) {
        enum fate fate = error == NULL ? DELETED : LIVE;
        rocksdb_free(error);
        return fate;
    }
    size_t size;
    const char *value = rocksdb_pinnableslice_value(newest, &size);
    bool is_same = base_bytes_equal(base_bytes_of(value, size), row->value);
    rocksdb_pinnableslice_destroy(newest);
    return is_same ? LIVE : OVERWRITTEN;
}

/* Rows that cannot be read keep their fate. To report damage is the scrubber's job. */
static void look_at(const struct store_dead_rows *rows, struct file *file)
{
    char path[PATH_MAX];
    struct store_table *table;
    struct store_table_row row;
    store_table_path(rows->path, file->number, path);
    enum torc_status status = store_table_open(path, false /* from_disk */, &table);
    uint32_t suspects = file->suspects;
    if (status != TORC_IO)
        file->suspects = 0;
    if (status != TORC_OK)
        return;
    for (uint32_t i = 0; i < SAMPLES; i++) {
        if ((suspects >> i & 1) == 0 || store_table_sample(table, i, SAMPLES, &row) != TORC_OK)
            continue;
        file->bits[i] = bit_of(row.key);
        /* A large row holds several samples, and one get is enough for them. */
        bool is_repeated = i > 0 && file->bits[i] == file->bits[i - 1];
        file->fates[i] = is_repeated ? file->fates[i - 1] : (uint8_t)fate_of(rows, &row);
    }
    store_table_close(table);
}

void store_dead_rows_survey(struct store_dead_rows *rows, uint64_t until_ms)
{
    follow_list(rows);
    suspect_written(rows);
    for (size_t i = 0; i < rows->count; i++) {
        struct file *file = &rows->files[rows->next++ % rows->count];
        if (file->suspects == 0)
            continue;
        look_at(rows, file);
        if (store_background_now_ms() >= until_ms)
            return;
    }
}

/* ---- Estimates ---- */

static struct store_dead_file estimate(const struct store_dead_rows *rows, const struct file *file,
                                       bool with_overwritten)
{
    size_t first_size, last_size;
    const char *first = rocksdb_livefiles_smallestkey(rows->live, file->listed_at, &first_size);
    const char *last = rocksdb_livefiles_largestkey(rows->live, file->listed_at, &last_size);
    uint64_t size = rocksdb_livefiles_size(rows->live, file->listed_at), dead = 0, tombstones = 0;
    for (size_t i = 0; i < SAMPLES; i++) {
        dead += file->fates[i] >= (with_overwritten ? OVERWRITTEN : DELETED);
        tombstones += file->fates[i] == TOMBSTONE;
    }
    return (struct store_dead_file){.level = rocksdb_livefiles_level(rows->live, file->listed_at),
                                    .first = base_bytes_of(first, first_size),
                                    .last = base_bytes_of(last, last_size),
                                    .size = size,
                                    .dead_size = size * dead / SAMPLES,
                                    .tombstone_size = size * tombstones / SAMPLES};
}

static int compare_first_keys(const void *a, const void *b)
{
    return base_bytes_compare(((const struct store_dead_file *)a)->first,
                              ((const struct store_dead_file *)b)->first);
}

const struct store_dead_file *store_dead_rows_files(struct store_dead_rows *rows,
                                                    bool with_overwritten, size_t *ret_count)
{
    TORC_ASSERT(rows->live != NULL); /* There was a survey. */
    for (size_t i = 0; i < rows->count; i++)
        rows->estimates[i] = estimate(rows, &rows->files[i], with_overwritten);
    qsort(rows->estimates, rows->count, sizeof(*rows->estimates), compare_first_keys);
    *ret_count = rows->count;
    return rows->estimates;
}

/* ---- Lifecycle ---- */

struct store_dead_rows *store_dead_rows_new(void *db, const char *path)
{
    struct store_dead_rows *rows = base_alloc_zero(base_allocator_system(), sizeof(*rows));
    rows->db = db;
    rows->path = path;
    rows->options = store_read_options_new();
    rocksdb_readoptions_set_fill_cache(rows->options, 0);
    return rows;
}

void store_dead_rows_free(struct store_dead_rows *rows)
{
    free_list(rows);
    rocksdb_readoptions_destroy(rows->options);
    base_free(base_allocator_system(), rows, sizeof(*rows));
}
