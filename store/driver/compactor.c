#include "store/driver/compactor.h"

#include <pthread.h>
#include <rocksdb/c.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <time.h>

#include "base/assert.h"
#include "base/log.h"
#include "store/driver/read_options.h"

enum {
    CHECK_INTERVAL_MS = 500,
    /* While a compaction runs that may not fit. It writes about 1 MiB in this time. */
    WATCH_INTERVAL_MS = 2,
    WORK_INTERVAL_MS = 50,
    RETRY_INTERVAL_MS = 3000,
    /* With low space: the time between two compactions, or two checks whether one fits. */
    LOW_INTERVAL_MS = 1000,
    ROW_SIZE = 32,      /* The most that a file needs for a row beside its key and value. */
    DELETED_MIN = 1000, /* Walks skip fewer deleted rows in no time. */
    /* Compact when at least one row is deleted for every four that exist. The compaction then
     * writes four rows for each deleted one. */
    DELETED_SHARE = 4,
    /* While rows are still being deleted, wait for more, so that one compaction removes them all: a
     * vnode that moves away deletes its rows, and the next one follows. */
    DELETED_SOON_SHARE = 1,
    DELETES_REST_MS = 3000, /* After so long without a delete no more are expected. */
    /* Compact also when deleted rows have a sixth of the size of all files. A cluster that grows from
     * three shards to four deletes a fifth. */
    FREED_SHARE = 6,
    FREED_MIN = 1 << 20,
    DELETED_LOW_MIN = 1,
    DELETED_LOW_SHARE = 32,
    LEVEL0_FILES_MAX = 8, /* With low space, this many files are compacted in any case. */
    /* To leave the low-space state, the disk must have the required space and this fraction of it
     * in addition. */
    ROOM_SHARE = 8,
    BULK_FREE_GIB = 8, /* Compactions wait only with this much free space beside their own. */
};

struct store_compactor {
    rocksdb_t *db;
    char *path;
    uint64_t free_size_min;
    _Atomic uint64_t deleted; /* Rows deleted since the last compaction of the whole store began. */
    _Atomic uint64_t freed_bytes, freed_ms; /* Their known size, and when it last grew. */
    _Atomic uint64_t upcoming_size;
    atomic_bool bulk;

    pthread_t thread, worker;
    pthread_mutex_t mutex;
    pthread_cond_t wake;
    bool stopping;
    atomic_bool working;          /* The worker is still running. */
    atomic_bool worker_must_stop; /* Tells the worker to end. */
    /* Used by the thread only: */
    uint64_t compacted;  /* The value of `deleted` when the worker was started. */
    bool worker_started; /* The worker was started and must be joined. */
    bool low_space;      /* The next automatic compaction may not fit. */
    bool disabled;       /* Automatic compactions are disabled. */
    bool checked;
    uint64_t retry_ms;
    uint64_t deleted_seen, deletes_rest_ms; /* Since when `deleted` has been `deleted_seen`. */
    uint64_t errors;                        /* Errors in RocksDB's background threads so far. */
};

/* ---- Decisions ---- */

bool store_levels_read(const char *text, struct store_levels *ret_levels)
{
    *ret_levels = (struct store_levels){0};
    const char *line = strstr(text, "---\n");
    if (line == NULL)
        return false;
    unsigned level;
    unsigned long long files, mebibytes;
    for (line += 4; sscanf(line, " %u %llu %llu", &level, &files, &mebibytes) == 3; line++) {
        /* Rounded down by RocksDB. */
        uint64_t size = files == 0 ? 0 : (uint64_t)(mebibytes + 1) << 20;
        if (level == 0) {
            ret_levels->first_files = files;
            ret_levels->first_size = size;
        } else if (level == 1) {
            ret_levels->second_size = size;
        } else {
            ret_levels->rest_size += size;
        }
        line = strchr(line, '\n');
        if (line == NULL)
            break;
    }
    return true;
}

/* Either all files of levels 0 and 1, because each file of level 0 may have any keys. Or a part of
 * one level and the overlapping files of the next. */
uint64_t store_levels_upcoming_size(const struct store_levels *levels)
{
    uint64_t first = levels->first_size + levels->second_size;
    uint64_t later = levels->rest_size == 0 ? 0 : levels->second_size + levels->rest_size;
    if (later > STORE_COMPACTION_SIZE_MAX)
        later = STORE_COMPACTION_SIZE_MAX;
    return first > later ? first : later;
}

bool store_compaction_fits(uint64_t size, uint64_t free_bytes, uint64_t free_size_min,
                           bool low_space)
{
    return free_bytes >= free_size_min &&
           free_bytes - free_size_min >= size + (low_space ? size / ROOM_SHARE : 0);
}

bool store_compaction_may_wait(const struct store_levels *levels, uint64_t free_bytes,
                               bool compacts)
{
    return !compacts && levels->first_files < STORE_BULK_FILES_MAX &&
           store_compaction_fits(store_levels_upcoming_size(levels), free_bytes,
                                 (uint64_t)BULK_FREE_GIB << 30, false);
}

bool store_compaction_is_due(uint64_t deleted, uint64_t rows, uint64_t rest_ms, bool low_space)
{
    uint64_t share = low_space                   ? DELETED_LOW_SHARE
                     : rest_ms < DELETES_REST_MS ? DELETED_SOON_SHARE
                                                 : DELETED_SHARE;
    return deleted >= (low_space ? DELETED_LOW_MIN : DELETED_MIN) && deleted >= rows / share;
}

bool store_compaction_frees_enough(uint64_t freed_bytes, const struct store_levels *levels,
                                   uint64_t rest_ms)
{
    uint64_t size = levels->first_size + levels->second_size + levels->rest_size;
    return rest_ms >= DELETES_REST_MS && freed_bytes >= FREED_MIN &&
           freed_bytes >= size / FREED_SHARE;
}

/* ---- State of the disk and the store ---- */

static uint64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

static uint64_t free_size(const struct store_compactor *compactor)
{
    struct statvfs disk;
    return statvfs(compactor->path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize
                                                : UINT64_MAX;
}

static uint64_t property(const struct store_compactor *compactor, const char *name)
{
    uint64_t number = 0;
    TORC_ASSERT(rocksdb_property_int(compactor->db, name, &number) == 0);
    return number;
}

static struct store_levels levels_of(const struct store_compactor *compactor)
{
    struct store_levels levels;
    char *text = rocksdb_property_value(compactor->db, "rocksdb.levelstats");
    TORC_ASSERT(text != NULL);
    bool read = store_levels_read(text, &levels);
    TORC_ASSERT(read);
    rocksdb_free(text);
    return levels;
}

/* ---- Compactions ---- */

/* RocksDB also saves the option in a file. It does not matter if that fails. */
static void set_disabled(struct store_compactor *compactor, bool disabled)
{
    const char *name = "disable_auto_compactions", *value = disabled ? "true" : "false";
    char *error = NULL;
    compactor->disabled = disabled;
    rocksdb_set_options(compactor->db, 1, &name, &value, &error);
    rocksdb_free(error);
}

/* True if the remaining rows fit on the disk beside the files that contain them now. Reads them
 * only until their size exceeds the free space. Reading skips all deleted rows, which is slow, but
 * a compaction that fails is worse. */
static bool has_room_for_rows(const struct store_compactor *compactor)
{
    uint64_t size = 0, free_bytes = free_size(compactor);
    rocksdb_readoptions_t *options = store_read_options_new();
    rocksdb_readoptions_set_fill_cache(options, 0);
    rocksdb_iterator_t *rows = rocksdb_create_iterator(compactor->db, options);
    bool fits = true;
    for (rocksdb_iter_seek_to_first(rows);
         fits && rocksdb_iter_valid(rows) && !compactor->worker_must_stop;
         rocksdb_iter_next(rows)) {
        size_t key_size, value_size;
        (void)rocksdb_iter_key(rows, &key_size);
        (void)rocksdb_iter_value(rows, &value_size);
        size += key_size + value_size + ROW_SIZE;
        fits = store_compaction_fits(size, free_bytes, compactor->free_size_min, true);
    }
    rocksdb_iter_destroy(rows);
    rocksdb_readoptions_destroy(options);
    return fits && !compactor->worker_must_stop;
}

/* Flushes the memory and compacts the whole store. */
static void *compact_all(void *context)
{
    struct store_compactor *compactor = context;
    if (compactor->low_space && !has_room_for_rows(compactor)) {
        compactor->deleted += DELETED_MIN; /* So that the compaction is tried again later. */
        compactor->working = false;
        return NULL;
    }
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compact_range_opt(compactor->db, options, NULL, 0, NULL, 0);
    rocksdb_compactoptions_destroy(options);
    compactor->working = false;
    return NULL;
}

/* Blocks signals in the new thread, because the loop thread handles them. */
static bool create(pthread_t *thread, void *(*body)(void *context), void *context)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int error = pthread_create(thread, NULL, body, context);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return error == 0;
}

static void start_worker(struct store_compactor *compactor)
{
    compactor->compacted = atomic_exchange(&compactor->deleted, 0);
    compactor->freed_bytes = 0;
    compactor->worker_must_stop = false;
    compactor->working = true;
    compactor->worker_started = create(&compactor->worker, compact_all, compactor);
    if (!compactor->worker_started)
        compactor->working = false;
}

/* RocksDB removes the output of the unfinished part and keeps the finished part. */
static void stop_worker(struct store_compactor *compactor)
{
    compactor->worker_must_stop = true;
    rocksdb_disable_manual_compaction(compactor->db);
    pthread_join(compactor->worker, NULL);
    rocksdb_enable_manual_compaction(compactor->db);
    compactor->worker_started = false;
}

/* Returns whether a flush or compaction has failed since the last call, because another program
 * took its space. Until it is opened again, RocksDB then requires twice the space for each
 * compaction. */
static bool has_failed(struct store_compactor *compactor)
{
    uint64_t errors = property(compactor, "rocksdb.background-errors"), before = compactor->errors;
    if (before == 0 && errors > 0)
        base_log(BASE_LOG_ERROR, "state_not_compacted",
                 "errors=%llu why=\"another program took the disk space of a flush or compaction: "
                 "until the next start, compactions need twice the space, and without it deleted "
                 "keys keep theirs\" remedy=\"free more space, or start the node again\"",
                 (unsigned long long)errors);
    compactor->errors = errors;
    return errors > before;
}

static void watch_worker(struct store_compactor *compactor)
{
    if (!compactor->working) {
        pthread_join(compactor->worker, NULL);
        compactor->worker_started = false;
        compactor->retry_ms = now_ms() + (compactor->low_space ? LOW_INTERVAL_MS : 0);
        if (has_failed(compactor)) {
            compactor->deleted += compactor->compacted;
            compactor->retry_ms = now_ms() + RETRY_INTERVAL_MS;
        }
    } else if (free_size(compactor) < compactor->free_size_min) {
        stop_worker(compactor);
        compactor->deleted += DELETED_MIN;
        compactor->retry_ms = now_ms() + RETRY_INTERVAL_MS;
    }
}

/* Returns for how long no row has been deleted. */
static uint64_t deletes_rest(struct store_compactor *compactor)
{
    uint64_t deleted = compactor->deleted;
    if (deleted != compactor->deleted_seen) {
        compactor->deleted_seen = deleted;
        compactor->deletes_rest_ms = now_ms();
    }
    return now_ms() - compactor->deletes_rest_ms;
}

/* Returns true if RocksDB runs a compaction, or is about to. */
static bool compacts(const struct store_compactor *compactor)
{
    return !compactor->disabled && (property(compactor, "rocksdb.num-running-compactions") > 0 ||
                                    property(compactor, "rocksdb.compaction-pending") > 0);
}

/* Decides whether RocksDB may compact automatically, and whether to start a compaction now. */
static void check(struct store_compactor *compactor)
{
    struct store_levels levels = levels_of(compactor);
    uint64_t upcoming = store_levels_upcoming_size(&levels), free_bytes = free_size(compactor);
    compactor->upcoming_size = upcoming;
    (void)has_failed(compactor); /* A flush or an automatic compaction. */
    bool low_space = !store_compaction_fits(upcoming, free_bytes, compactor->free_size_min,
                                            compactor->low_space);
    bool waits =
        compactor->bulk && store_compaction_may_wait(&levels, free_bytes, compacts(compactor));
    compactor->low_space = low_space;
    if ((low_space || waits) != compactor->disabled)
        set_disabled(compactor, low_space || waits);
    uint64_t rest_ms = deletes_rest(compactor);
    uint64_t unflushed = property(compactor, "rocksdb.cur-size-all-mem-tables");
    if (waits || now_ms() < compactor->retry_ms ||
        !store_compaction_fits(unflushed, free_bytes, compactor->free_size_min, false))
        return;
    uint64_t rows = property(compactor, "rocksdb.estimate-num-keys");
    uint64_t freed_ms =
        compactor->freed_ms; /* Read before the clock, which is then not behind it. */
    /* The number of rows that an earlier process deleted is unknown, so compact once. */
    if (store_compaction_is_due(compactor->deleted, rows, rest_ms, low_space) ||
        store_compaction_frees_enough(compactor->freed_bytes, &levels, now_ms() - freed_ms) ||
        (low_space && (!compactor->checked || levels.first_files >= LEVEL0_FILES_MAX)))
        start_worker(compactor);
    compactor->checked = true;
}

/* ---- The thread ---- */

/* Waits for at most this time. Returns false when the compactor should end. */
static bool pause_for(struct store_compactor *compactor, uint64_t ms)
{
    uint64_t until_ms = now_ms() + ms;
    struct timespec until = {.tv_sec = (time_t)(until_ms / 1000),
                             .tv_nsec = (long)(until_ms % 1000) * 1000000};
    pthread_mutex_lock(&compactor->mutex);
    if (!compactor->stopping)
        (void)pthread_cond_timedwait(&compactor->wake, &compactor->mutex, &until);
    bool go_on = !compactor->stopping;
    pthread_mutex_unlock(&compactor->mutex);
    return go_on;
}

static void *run(void *context)
{
    struct store_compactor *compactor = context;
    do {
        if (compactor->worker_started)
            watch_worker(compactor);
        else
            check(compactor);
    } while (pause_for(compactor, !compactor->worker_started ? CHECK_INTERVAL_MS
                                  : compactor->low_space     ? WATCH_INTERVAL_MS
                                                             : WORK_INTERVAL_MS));
    if (compactor->worker_started)
        stop_worker(compactor);
    return NULL;
}

/* ---- Interface ---- */

struct store_compactor *store_compactor_new(const struct store_compactor_config *config)
{
    struct store_compactor *compactor = calloc(1, sizeof(*compactor));
    TORC_ASSERT(compactor != NULL);
    compactor->db = config->db;
    compactor->path = strdup(config->path);
    TORC_ASSERT(compactor->path != NULL);
    compactor->free_size_min = config->free_size_min;
    compactor->low_space = compactor->disabled = config->started_without;
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&compactor->wake, &attributes);
    pthread_condattr_destroy(&attributes);
    pthread_mutex_init(&compactor->mutex, NULL);
    bool created = create(&compactor->thread, run, compactor);
    TORC_ASSERT(created);
    return compactor;
}

void store_compactor_free(struct store_compactor *compactor)
{
    if (compactor == NULL)
        return;
    pthread_mutex_lock(&compactor->mutex);
    compactor->stopping = true;
    pthread_cond_signal(&compactor->wake);
    pthread_mutex_unlock(&compactor->mutex);
    pthread_join(compactor->thread, NULL);
    pthread_cond_destroy(&compactor->wake);
    pthread_mutex_destroy(&compactor->mutex);
    free(compactor->path);
    free(compactor);
}

void store_compactor_deleted(struct store_compactor *compactor, size_t count)
{
    if (count > 0)
        compactor->deleted += count;
}

void store_compactor_freed(struct store_compactor *compactor, uint64_t bytes)
{
    compactor->freed_ms = now_ms();
    compactor->freed_bytes += bytes;
}

void store_compactor_expect_bulk(struct store_compactor *compactor, bool bulk)
{
    if (atomic_exchange(&compactor->bulk, bulk) != bulk)
        pthread_cond_signal(&compactor->wake); /* If this is missed, the next check follows soon. */
}

uint64_t store_compactor_upcoming_size(const struct store_compactor *compactor)
{
    return compactor->upcoming_size;
}
