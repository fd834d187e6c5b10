#include "shard/store/driver/compactor.h"

#include <pthread.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/thread.h"
#include "shard/store/driver/background.h"
#include "shard/store/driver/dead_rows.h"
#include "shard/store/driver/full_disk.h"
#include "shard/store/driver/read_options.h"

enum {
    CHECK_INTERVAL_MS = 500,
    /* While a compaction runs that may not fit. It writes about 1 MiB in this time. */
    WATCH_INTERVAL_MS = 2,
    WORK_INTERVAL_MS = 50,
    RETRY_INTERVAL_MS = 3000,
    /* With low space: the time between two compactions, or two checks whether one fits. */
    LOW_INTERVAL_MS = 1000,
    ROW_SIZE = 32, /* The most that a file needs for a row beside its key and value. */
    /* A compaction is due when one byte in so many is dead. A cluster that grows from three shards
     * to four deletes a fifth. */
    DEAD_SHARE = 8,
    /* While the dead bytes grow, wait for more, so that one compaction removes them all: a vnode
     * that moves away deletes its rows, and the next one follows. */
    DEAD_GROWING_SHARE = 2,
    /* A compaction in the middle of a short run of deletes would copy rows that are about to go. */
    GROWING_WAIT_MS = 10000,
    DEAD_LOW_SHARE = 32, /* With low space. */
    DEAD_MIN = 256 << 10,
    DEAD_LOW_MIN = 16 << 10,
    GROWTH_SHARE = 16,   /* The dead bytes count as growing when this fraction is added, */
    REST_MS = 3000,      /* and for so long afterwards. */
    TOMBSTONE_SIZE = 64, /* A tombstone in memory counts for so many bytes. */
    /* Bytes a second. With more writes, RocksDB's own compactions remove overwritten rows soon. */
    BUSY_RATE = 256 << 10,
    IDLE_FLUSH_SIZE =
        16 << 20, /* When the writes have ended, so many bytes in memory are flushed. */
    SURVEY_MS = 50,
    /* After a survey, the next one waits so many times as long as the survey took. */
    SURVEY_PAUSE_FACTOR = 4,
    SURVEY_BUSY_PAUSE_FACTOR = 100,
    SURVEY_PAUSE_MS_MAX = 5000,
    SNAPSHOT_SECONDS_MAX = 5, /* An older snapshot may still need the dead rows. */
    BOTTOMMOST_FORCE_OPTIMIZED = 3,
    EARLY_FILES = STORE_LEVEL0_FILES / 2,
    EARLY_SHARE = 4, /* For an early compaction, level 1 is at most so many times level 0. */
    EARLY_SIZE_MIN = 32 << 20, /* The rows of smaller files are mostly in the caches. */
    /* To leave the low-space state, the disk must have the required space and this fraction of it
     * in addition. */
    ROOM_SHARE = 8,
    OPTION_FREE_SIZE = 2 << 20, /* A file system may refuse writes while it shows a little space. */
    BULK_FREE_GIB = 8,     /* Compactions wait only with this much free space beside their own. */
    PARALLEL_FREE_GIB = 8, /* Several compactions run only with this much beside the first. */
    SHRUNK_SHARE = 4, /* The block cache is emptied when the files have shrunk so many times. */
    CACHE_STEP_SIZE = 4 << 20, /* Gets wait while so many bytes leave the block cache. */
};

struct store_compactor {
    rocksdb_t *db;
    rocksdb_cache_t *block_cache;
    pthread_mutex_t *write_lock;
    char *path;
    uint64_t free_size_min;
    uint8_t bulk_key, page_key, name_key;
    int threads_max;
    void (*set_threads)(int count);
    struct store_dead_rows *dead_rows;
    _Atomic uint64_t deleted;      /* Rows with these keys deleted since the last worker began. */
    _Atomic uint64_t written_size; /* Since the last check. */
    _Atomic uint64_t upcoming_size;
    atomic_bool has_deleted; /* `deleted` has grown since the last check. */
    atomic_bool bulk;
    atomic_bool disabled; /* Automatic compactions are disabled. */

    struct store_background background;
    pthread_t worker;
    atomic_bool working;          /* The worker is still running. */
    atomic_bool worker_must_stop; /* Tells the worker to end. */
    struct store_dead_plan plan;  /* The worker's task. No survey runs while the worker does. */
    /* Used by the thread only: */
    bool worker_started; /* The worker was started and must be joined. */
    bool low_space;      /* The next automatic compaction may not fit. */
    int threads;
    bool is_early; /* RocksDB compacts level 0 at EARLY_FILES. */
    uint64_t retry_ms, survey_ms, checked_ms;
    uint64_t busy_until_ms, growing_since_ms, growing_until_ms;
    uint64_t dead_size; /* When it last grew or shrank. */
    struct store_shrinking shrinking;
    /* RocksDB's number for its set of files: at the last check, and at the last purge. */
    uint64_t files_version, purged_version;
    uint64_t errors; /* Errors in RocksDB's background threads so far. */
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

int store_compaction_threads(const struct store_levels *levels, uint64_t free_bytes,
                             int threads_max)
{
    bool fits = store_compaction_fits(store_levels_upcoming_size(levels), free_bytes,
                                      (uint64_t)PARALLEL_FREE_GIB << 30, false);
    return fits ? threads_max : 1;
}

bool store_compaction_may_wait(const struct store_levels *levels, uint64_t free_bytes,
                               bool compacts)
{
    return !compacts && levels->first_files < STORE_BULK_FILES_MAX &&
           store_compaction_fits(store_levels_upcoming_size(levels), free_bytes,
                                 (uint64_t)BULK_FREE_GIB << 30, false);
}

bool store_compaction_is_early(const struct store_levels *levels, bool busy)
{
    return !busy && levels->first_files >= EARLY_FILES && levels->first_size >= EARLY_SIZE_MIN &&
           levels->first_size * EARLY_SHARE >= levels->second_size;
}

/* ---- State of the disk and the store ---- */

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

struct store_levels store_compactor_levels(const struct store_compactor *compactor)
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

/* RocksDB also writes its MANIFEST, and saves the option in a file. Until these are synced, it makes
 * every write wait, even one with no_slowdown. On a full disk that would hold up deletes and elections,
 * so the option then stays as it is, and the result is false. */
static bool set_option(const struct store_compactor *compactor, const char *name, const char *value)
{
    char *error = NULL;
    if (free_size(compactor) < OPTION_FREE_SIZE || store_full_disk_has_waiters())
        return false;
    pthread_mutex_lock(compactor->write_lock);
    rocksdb_set_options(compactor->db, 1, &name, &value, &error);
    pthread_mutex_unlock(compactor->write_lock);
    rocksdb_free(error); /* The option holds even if RocksDB could not save it. */
    return true;
}

static void set_disabled(struct store_compactor *compactor, bool disabled)
{
    if (set_option(compactor, "disable_auto_compactions", disabled ? "true" : "false"))
        compactor->disabled = disabled;
}

static void set_early(struct store_compactor *compactor, bool is_early)
{
    char files[16];
    snprintf(files, sizeof(files), "%d", is_early ? EARLY_FILES : STORE_LEVEL0_FILES);
    if (set_option(compactor, "level0_file_num_compaction_trigger", files))
        compactor->is_early = is_early;
}

static void fit_threads(struct store_compactor *compactor, const struct store_levels *levels,
                        uint64_t free_bytes)
{
    int threads = store_compaction_threads(levels, free_bytes, compactor->threads_max);
    if (threads != compactor->threads)
        compactor->set_threads(threads);
    compactor->threads = threads;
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

/* Flushes the memory, because its tombstones have to take part, and then follows the plan. Errors
 * show in has_failed. */
static void compact(const struct store_compactor *compactor)
{
    const struct store_dead_plan *plan = &compactor->plan;
    char *error = NULL;
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    rocksdb_flush(compactor->db, flush, &error);
    rocksdb_flushoptions_destroy(flush);
    if (error != NULL || plan->action == STORE_DEAD_FLUSH) {
        rocksdb_free(error);
        return;
    }
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    /* RocksDB may move a file to the last level unread, with its tombstones. */
    rocksdb_compactoptions_set_bottommost_level_compaction(options, BOTTOMMOST_FORCE_OPTIMIZED);
    rocksdb_compact_range_opt(compactor->db, options, (const char *)plan->first.data,
                              plan->first.size, (const char *)plan->last.data, plan->last.size);
    rocksdb_compactoptions_destroy(options);
}

static void *work(void *context)
{
    struct store_compactor *compactor = context;
    if (!compactor->low_space || has_room_for_rows(compactor)) {
        compactor->deleted = 0;
        compact(compactor);
    }
    compactor->working = false;
    return NULL;
}

static void start_worker(struct store_compactor *compactor, struct store_dead_plan plan)
{
    compactor->plan = plan;
    compactor->growing_until_ms = 0;
    compactor->worker_must_stop = false;
    compactor->working = true;
    compactor->worker_started = base_thread_start(&compactor->worker, work, compactor);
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

/* Returns whether a flush or compaction has failed since the last call. After a compaction whose
 * space another program took, RocksDB requires twice the space for each one, until that space is free. */
static bool has_failed(struct store_compactor *compactor)
{
    uint64_t errors = property(compactor, "rocksdb.background-errors"), before = compactor->errors;
    if (before == 0 && errors > 0)
        base_log(BASE_LOG_ERROR, "state_not_compacted",
                 "errors=%llu why=\"a flush or compaction has failed; unless a later line reports "
                 "damage, another program took its disk space: "
                 "until that space is free again, compactions need twice the space, and without it "
                 "deleted "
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
        compactor->retry_ms =
            store_background_now_ms() + (compactor->low_space ? LOW_INTERVAL_MS : 0);
        if (has_failed(compactor))
            compactor->retry_ms = store_background_now_ms() + RETRY_INTERVAL_MS;
    } else if (free_size(compactor) < compactor->free_size_min) {
        stop_worker(compactor);
        compactor->retry_ms = store_background_now_ms() + RETRY_INTERVAL_MS;
    }
}

/* ---- Dead bytes ---- */

static bool is_busy(struct store_compactor *compactor)
{
    uint64_t now = store_background_now_ms(), size = atomic_exchange(&compactor->written_size, 0);
    if (size > (now - compactor->checked_ms) * BUSY_RATE / 1000)
        compactor->busy_until_ms = now + REST_MS;
    compactor->checked_ms = now;
    return now < compactor->busy_until_ms;
}

/* Beside many writes, a survey looks at one file, and takes a hundredth of the time. */
static void survey(struct store_compactor *compactor, bool busy)
{
    uint64_t began_ms = store_background_now_ms();
    store_dead_rows_survey(compactor->dead_rows, began_ms + (busy ? 0 : SURVEY_MS));
    uint64_t took_ms = store_background_now_ms() - began_ms;
    uint64_t pause_ms = took_ms * (busy ? SURVEY_BUSY_PAUSE_FACTOR : SURVEY_PAUSE_FACTOR);
    compactor->survey_ms = store_background_now_ms() +
                           (pause_ms < SURVEY_PAUSE_MS_MAX ? pause_ms : SURVEY_PAUSE_MS_MAX);
}

static bool is_growing(struct store_compactor *compactor, const struct store_dead_facts *facts)
{
    uint64_t size = facts->memory_dead_size;
    for (size_t i = 0; i < facts->file_count; i++)
        size += facts->files[i].dead_size;
    bool grew = size > compactor->dead_size + compactor->dead_size / GROWTH_SHARE;
    uint64_t now_ms = store_background_now_ms();
    if (grew && now_ms >= compactor->growing_until_ms)
        compactor->growing_since_ms = now_ms;
    if (grew)
        compactor->growing_until_ms = now_ms + REST_MS;
    if (grew || size < compactor->dead_size)
        compactor->dead_size = size;
    return now_ms < compactor->growing_until_ms;
}

static bool has_old_snapshot(const struct store_compactor *compactor)
{
    uint64_t taken = property(compactor, "rocksdb.oldest-snapshot-time");
    return taken != 0 && taken + SNAPSHOT_SECONDS_MAX < base_clock_read(CLOCK_REALTIME, 1);
}

static struct store_dead_plan plan_for_dead_bytes(struct store_compactor *compactor,
                                                  bool has_many_writes)
{
    bool low_space = compactor->low_space, busy = has_many_writes && !low_space;
    if (store_background_now_ms() < compactor->survey_ms)
        return (struct store_dead_plan){.action = STORE_DEAD_WAIT};
    survey(compactor, busy);
    uint64_t in_memory = property(compactor, "rocksdb.num-deletes-active-mem-table") +
                         property(compactor, "rocksdb.num-deletes-imm-mem-tables");
    uint64_t deleted = compactor->deleted;
    struct store_dead_facts facts = {
        .memory_dead_size = (deleted < in_memory ? deleted : in_memory) * TOMBSTONE_SIZE,
        .dead_size_min = low_space ? DEAD_LOW_MIN : DEAD_MIN};
    facts.files = store_dead_rows_files(compactor->dead_rows, !busy, &facts.file_count);
    bool growing = is_growing(compactor, &facts);
    facts.share = low_space ? DEAD_LOW_SHARE : growing ? DEAD_GROWING_SHARE : DEAD_SHARE;
    bool is_early = growing && !low_space &&
                    store_background_now_ms() - compactor->growing_since_ms < GROWING_WAIT_MS;
    if (is_early || has_old_snapshot(compactor))
        return (struct store_dead_plan){.action = STORE_DEAD_WAIT};
    return store_dead_range_plan(&facts);
}

/* ---- The block cache ---- */

bool store_shrinking_look(struct store_shrinking *shrinking, uint64_t files_size, bool has_deleted,
                          uint64_t now_ms)
{
    if (has_deleted)
        shrinking->deleting_until_ms = now_ms + REST_MS;
    bool is_deleting = now_ms < shrinking->deleting_until_ms;
    bool has_shrunk = files_size * SHRUNK_SHARE < shrinking->files_size_most;
    if (has_shrunk || files_size > shrinking->files_size_most)
        shrinking->files_size_most = files_size;
    bool is_due = has_shrunk || (shrinking->awaits_rest && !is_deleting);
    if (is_due)
        shrinking->awaits_rest = is_deleting;
    return is_due;
}

static void empty_cache_if_shrunk(struct store_compactor *compactor,
                                  const struct store_levels *levels)
{
    uint64_t files_size = levels->first_size + levels->second_size + levels->rest_size;
    if (!store_shrinking_look(&compactor->shrinking, files_size,
                              atomic_exchange(&compactor->has_deleted, false),
                              store_background_now_ms()))
        return;
    size_t capacity = rocksdb_cache_get_capacity(compactor->block_cache);
    for (size_t size = rocksdb_cache_get_usage(compactor->block_cache); size > 0;) {
        size -= size < CACHE_STEP_SIZE ? size : CACHE_STEP_SIZE;
        rocksdb_cache_set_capacity(compactor->block_cache, size);
    }
    rocksdb_cache_set_capacity(compactor->block_cache, capacity);
}

/* ---- Obsolete files ---- */

static inline void enable_with_force(void (*enable)(rocksdb_t *, unsigned char, char **),
                                     rocksdb_t *db, char **error)
{
    enable(db, 0 /* force */, error);
}

static inline void enable_plainly(void (*enable)(rocksdb_t *, char **), rocksdb_t *db, char **error)
{
    enable(db, error);
}

/* RocksDB 9 has dropped the argument `force`, and the C header names no version. */
#define ENABLE_DELETIONS(db, error)                                                                \
    _Generic(&rocksdb_enable_file_deletions, void (*)(rocksdb_t *, char **)                        \
             : enable_plainly, default                                                             \
             : enable_with_force)(rocksdb_enable_file_deletions, db, error)

/* A get may hold the inputs of a compaction until after its end. RocksDB then keeps those files until the next
 * flush or compaction, which an idle store never has. But it also looks for obsolete files when deletions
 * are enabled again. One check passes first, so that such gets have ended. */
static void purge_if_idle(struct store_compactor *compactor, bool busy)
{
    uint64_t before = compactor->files_version;
    compactor->files_version = property(compactor, "rocksdb.current-super-version-number");
    if (busy || compactor->files_version != before || compactor->purged_version == before)
        return;
    compactor->purged_version = before;
    char *error = NULL;
    rocksdb_disable_file_deletions(compactor->db, &error);
    ENABLE_DELETIONS(compactor->db, &error);
    rocksdb_free(error); /* The files then stay until the next flush. */
}

/* ---- The thread ---- */

/* Returns true if RocksDB runs a compaction, or is about to. */
static bool compacts(const struct store_compactor *compactor)
{
    return !compactor->disabled && (property(compactor, "rocksdb.num-running-compactions") > 0 ||
                                    property(compactor, "rocksdb.compaction-pending") > 0);
}

/* Decides whether RocksDB may compact automatically, and whether to start a compaction now. */
static void check(struct store_compactor *compactor)
{
    struct store_levels levels = store_compactor_levels(compactor);
    uint64_t upcoming = store_levels_upcoming_size(&levels), free_bytes = free_size(compactor);
    compactor->upcoming_size = upcoming;
    fit_threads(compactor, &levels, free_bytes);
    empty_cache_if_shrunk(compactor, &levels);
    (void)has_failed(compactor); /* A flush or an automatic compaction. */
    bool low_space = !store_compaction_fits(upcoming, free_bytes, compactor->free_size_min,
                                            compactor->low_space);
    bool waits =
        compactor->bulk && store_compaction_may_wait(&levels, free_bytes, compacts(compactor));
    compactor->low_space = low_space;
    if ((low_space || waits) != compactor->disabled)
        set_disabled(compactor, low_space || waits);
    bool busy = is_busy(compactor), is_early = store_compaction_is_early(&levels, busy);
    if (is_early != compactor->is_early)
        set_early(compactor, is_early);
    purge_if_idle(compactor, busy);
    uint64_t unflushed = property(compactor, "rocksdb.cur-size-all-mem-tables");
    if (waits || store_background_now_ms() < compactor->retry_ms ||
        !store_compaction_fits(unflushed, free_bytes, compactor->free_size_min, false))
        return;
    struct store_dead_plan plan = plan_for_dead_bytes(compactor, busy);
    /* Rows in memory would be replayed after a crash, and the survey cannot tell which older rows
     * they have replaced. */
    if (plan.action == STORE_DEAD_WAIT && !low_space && unflushed >= IDLE_FLUSH_SIZE && !busy)
        plan.action = STORE_DEAD_FLUSH;
    /* With low space, RocksDB does not compact level 0 by itself. */
    if (low_space && levels.first_files >= STORE_LEVEL0_FILES)
        plan = (struct store_dead_plan){.action = STORE_DEAD_COMPACT_ALL};
    if (plan.action != STORE_DEAD_WAIT)
        start_worker(compactor, plan);
}

static void *run(void *context)
{
    struct store_compactor *compactor = context;
    do {
        if (compactor->worker_started)
            watch_worker(compactor);
        else
            check(compactor);
    } while (store_background_pause(&compactor->background,
                                    !compactor->worker_started ? CHECK_INTERVAL_MS
                                    : compactor->low_space     ? WATCH_INTERVAL_MS
                                                               : WORK_INTERVAL_MS));
    if (compactor->worker_started)
        stop_worker(compactor);
    return NULL;
}

/* Runs before the thread does, so that a store that has just been opened is not busy. */
static void check_first(struct store_compactor *compactor)
{
    struct store_levels levels = store_compactor_levels(compactor);
    fit_threads(compactor, &levels, free_size(compactor));
    compactor->low_space =
        !store_compaction_fits(store_levels_upcoming_size(&levels), free_size(compactor),
                               compactor->free_size_min, compactor->low_space);
    if (compactor->low_space != compactor->disabled)
        set_disabled(compactor, compactor->low_space);
}

/* ---- Interface ---- */

struct store_compactor *store_compactor_new(const struct store_compactor_config *config)
{
    struct store_compactor *compactor = calloc(1, sizeof(*compactor));
    TORC_ASSERT(compactor != NULL);
    compactor->db = config->db;
    compactor->block_cache = config->block_cache;
    compactor->write_lock = config->write_lock;
    compactor->path = strdup(config->path);
    TORC_ASSERT(compactor->path != NULL);
    compactor->free_size_min = config->free_size_min;
    compactor->low_space = config->started_without;
    compactor->disabled = config->started_without;
    compactor->threads = compactor->threads_max = config->threads;
    compactor->set_threads = config->set_threads;
    compactor->bulk_key = config->bulk_key;
    compactor->page_key = config->page_key;
    compactor->name_key = config->name_key;
    compactor->dead_rows = store_dead_rows_new(config->db, compactor->path);
    compactor->checked_ms = store_background_now_ms();
    check_first(compactor);
    store_background_start(&compactor->background, run, compactor);
    return compactor;
}

void store_compactor_free(struct store_compactor *compactor)
{
    if (compactor == NULL)
        return;
    store_background_stop(&compactor->background);
    store_dead_rows_free(compactor->dead_rows);
    rocksdb_cache_destroy(compactor->block_cache);
    free(compactor->path);
    free(compactor);
}

void store_compactor_written(struct store_compactor *compactor, const struct store_batch *batch)
{
    struct base_bytes key, value;
    uint64_t deleted = 0;
    for (size_t cursor = 0; store_batch_next(batch, &cursor, &key, &value);) {
        store_dead_rows_written(compactor->dead_rows, key);
        deleted += value.data == NULL &&
                   (key.data[0] == compactor->bulk_key || key.data[0] == compactor->page_key ||
                    key.data[0] == compactor->name_key);
    }
    compactor->deleted += deleted;
    if (deleted > 0)
        compactor->has_deleted = true;
    compactor->written_size += store_batch_size(batch);
}

void store_compactor_expect_bulk(struct store_compactor *compactor, bool bulk)
{
    if (atomic_exchange(&compactor->bulk, bulk) != bulk)
        store_background_wake(&compactor->background); /* Or the next check follows soon. */
}

bool store_compactor_is_off(const struct store_compactor *compactor)
{
    return compactor->disabled;
}

uint64_t store_compactor_upcoming_size(const struct store_compactor *compactor)
{
    return compactor->upcoming_size;
}
