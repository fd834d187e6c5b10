#include "shard/store/driver/rocks.h"

#include <dirent.h>
#include <rocksdb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "shard/store/driver/compactor.h"
#include "shard/store/driver/full_disk.h"
#include "shard/store/driver/loader.h"
#include "shard/store/driver/read_options.h"
#include "shard/store/driver/rocks_int.h"
#include "shard/store/driver/table.h"
#include "shard/store/state/kv_int.h"

enum {
    BATCH_KEPT_MAX = 16 << 20, /* The memory of a larger batch is freed after its write. */
    LEVEL0_LOAD_FILES_MAX = STORE_BULK_FILES_MAX + 4,
    READ_TIER_BLOCK_CACHE = 1,
    READ_TIER_PERSISTED = 2,
    CHECK_SIZE = 256 << 10, /* Bytes written between two checks of disk and compactions. */
    /* From STORE_ROCKS_OVERRUN_FILES on, compactions must read so many bytes for each written one. */
    OVERRUN_FACTOR = 32,
    ROOMY_GIB = 8, /* With this much free space, every compaction fits. */
};

/* ---- Snapshots ---- */

static struct store_snapshot *rocks_snapshot(struct store_kv *store)
{
    struct rocks_kv *kv = rocks_of(store);
    struct store_snapshot *snapshot = assert_allocated(malloc(sizeof(*snapshot)));
    snapshot->snapshot = rocksdb_create_snapshot(kv->db);
    snapshot->options = store_read_options_new();
    rocksdb_readoptions_set_snapshot(snapshot->options, snapshot->snapshot);
    snapshot->users = 1;
    kv->snapshots_out++;
    return snapshot;
}

/* ---- Writing ---- */

static uint64_t property(const struct rocks_kv *kv, const char *name)
{
    uint64_t number = 0;
    TORC_ASSERT(rocksdb_property_int(kv->db, name, &number) == 0);
    return number;
}

static uint64_t level0_files(const struct rocks_kv *kv)
{
    char *text = rocksdb_property_value(kv->db, "rocksdb.num-files-at-level0");
    TORC_ASSERT(text != NULL);
    uint64_t files = strtoull(text, NULL, 10);
    rocksdb_free(text);
    return files;
}

/* UINT64_MAX if the system does not know. */
static uint64_t free_size(const char *path)
{
    struct statvfs disk;
    return statvfs(path, &disk) == 0 ? (uint64_t)disk.f_bavail * disk.f_frsize : UINT64_MAX;
}

/* After a compaction without room, RocksDB may refuse writes and flushes with that error until
 * the disk has space. Takes ownership of `error` if the result is true. */
static bool waits_for_space(char *error)
{
    if (!rocks_error_is(error, ROCKS_NO_SPACE))
        return false;
    rocksdb_free(error);
    return true;
}

/* Without a flush, the store soon takes no more writes. So the store must flush its
 * memory before the data no longer fits. It waits as long as possible, because much of the data may
 * be deleted until then. */
static void check_disk(struct rocks_kv *kv)
{
    uint64_t free_bytes = free_size(kv->path);
    uint64_t unflushed = property(kv, "rocksdb.cur-size-all-mem-tables");
    kv->full = store_full_disk_has_waiters() ||
               !store_compaction_fits(unflushed, free_bytes, kv->free_size_min, false);
    if (!store_compaction_fits(unflushed + unflushed / 2, free_bytes, kv->free_size_min, false) &&
        property(kv, "rocksdb.num-running-flushes") == 0)
        kv->flush_wanted = true;
}

/* Starts a requested flush if RocksDB can start it without waiting. Even when told not to wait,
 * RocksDB waits if the flush would slow down or stop writes. Then a later call starts the flush. No
 * flush starts on a full disk, where it would take the last space and then wait. */
static void flush_if_wanted(struct rocks_kv *kv)
{
    if (kv->flush_wanted && kv->full)
        check_disk(kv); /* No write may come to notice that there is room again. */
    if (!kv->flush_wanted || kv->full ||
        property(kv, "rocksdb.num-immutable-mem-table") > kv->memtables_waiting_max ||
        property(kv, "rocksdb.is-write-stopped") != 0 ||
        property(kv, "rocksdb.actual-delayed-write-rate") != 0 ||
        pthread_mutex_trylock(&kv->write_lock) != 0)
        return;
    char *error = NULL;
    kv->flush_wanted = false;
    rocksdb_flush(kv->db, kv->flush, &error);
    pthread_mutex_unlock(&kv->write_lock);
    if (waits_for_space(error))
        kv->flush_wanted = true;
    else
        rocks_die_on_error(kv, "flush", error);
}

static void rocks_flush(struct store_kv *store)
{
    rocks_of(store)->flush_wanted = true;
    flush_if_wanted(rocks_of(store));
}

static size_t rocks_unflushed_size(struct store_kv *store)
{
    flush_if_wanted(rocks_of(store));
    return (size_t)property(rocks_of(store), "rocksdb.cur-size-all-mem-tables");
}

/* Bounds level 0 against writes that no leader has paced, such as those from a leader of an older
 * version. A write waits for a part of the running compaction, never for its end. */
static void check_level0(struct rocks_kv *kv, size_t size)
{
    uint64_t compacted = rocks_calls_progress().compacted_bytes;
    bool is_crowded = level0_files(kv) >= STORE_ROCKS_OVERRUN_FILES &&
                      property(kv, "rocksdb.num-running-compactions") > 0;
    kv->is_overrun = is_crowded && compacted < kv->overrun_until_bytes;
    if (is_crowded && !kv->is_overrun)
        kv->overrun_until_bytes =
            compacted + OVERRUN_FACTOR * (uint64_t)(size > CHECK_SIZE ? size : CHECK_SIZE);
}

static void check_memory(struct rocks_kv *kv)
{
    uint64_t unflushed = property(kv, "rocksdb.cur-size-all-mem-tables");
    kv->crowded = unflushed >= kv->crowded_size;
    if (unflushed >= kv->crowded_size / 2 && property(kv, "rocksdb.num-running-flushes") == 0)
        kv->flush_wanted = true;
    flush_if_wanted(kv);
}

/* TORC_OK, TORC_BUSY or TORC_FULL. On a full disk, small writes continue in memory, so that groups
 * can elect leaders, delete keys and answer reads. */
static enum torc_status may_write(struct rocks_kv *kv, size_t size)
{
    kv->unchecked_size += size;
    if (kv->full || kv->crowded || kv->is_overrun || kv->unchecked_size >= CHECK_SIZE ||
        store_full_disk_has_waiters()) {
        check_disk(kv);
        check_memory(kv);
        /* A write that is refused must not delay the next one. */
        if (!kv->crowded)
            check_level0(kv, kv->unchecked_size);
        kv->unchecked_size = 0;
    }
    if (!kv->full && (kv->crowded || kv->is_overrun))
        return TORC_BUSY;
    if (!kv->full)
        return TORC_OK;
    size_t unflushed = (size_t)property(kv, "rocksdb.cur-size-all-mem-tables");
    return unflushed + size <= kv->memory_size_max ? TORC_OK : TORC_FULL;
}

/* Compares the whole text: an error in a background thread that stops writes also starts with
 * "Result incomplete". */
bool store_rocks_is_stall(const char *error)
{
    return strcmp(error, "Result incomplete: Write stall") == 0;
}

static void fill_batch(struct rocks_kv *kv, const struct store_batch *batch)
{
    struct base_bytes key, value;
    rocksdb_writebatch_clear(kv->batch);
    for (size_t cursor = 0; store_batch_next(batch, &cursor, &key, &value);) {
        if (value.data != NULL) {
            store_absent_keys_remove(kv->absent, key);
            rocksdb_writebatch_put(kv->batch, (const char *)key.data, key.size,
                                   (const char *)value.data, value.size);
            continue;
        }
        rocksdb_writebatch_delete(kv->batch, (const char *)key.data, key.size);
    }
}

/* The status of a write that another thread holds up. */
static enum torc_status busy_or_full(void)
{
    return store_full_disk_has_waiters() ? TORC_FULL : TORC_BUSY;
}

static enum torc_status rocks_write(struct store_kv *store, const struct store_batch *batch)
{
    struct rocks_kv *kv = rocks_of(store);
    enum torc_status status = may_write(kv, store_batch_size(batch));
    if (status != TORC_OK)
        return status;
    flush_if_wanted(kv);
    if (pthread_mutex_trylock(&kv->write_lock) != 0)
        return busy_or_full();
    fill_batch(kv, batch);
    uint64_t row_count = (uint64_t)rocksdb_writebatch_count(kv->batch);
    char *error = NULL;
    rocksdb_write(kv->db, kv->write, kv->batch, &error);
    pthread_mutex_unlock(&kv->write_lock);
    if (store_batch_size(batch) > BATCH_KEPT_MAX) {
        rocksdb_writebatch_destroy(kv->batch);
        kv->batch = rocksdb_writebatch_create();
    }
    if (error != NULL && store_rocks_is_stall(error)) {
        rocksdb_free(error);
        return busy_or_full();
    }
    if (waits_for_space(error))
        return TORC_FULL;
    rocks_die_on_error(kv, "write", error);
    store_compactor_written(kv->compactor, batch);
    kv->written_bytes += store_batch_live_size(batch);
    kv->written_rows += row_count;
    return TORC_OK;
}

uint64_t store_rocks_upcoming_size(struct store_kv *store)
{
    const struct rocks_kv *kv = rocks_of(store);
    return store_compactor_upcoming_size(kv->compactor) +
           property(kv, "rocksdb.cur-size-all-mem-tables");
}

struct store_rocks_usage store_rocks_usage(struct store_kv *store)
{
    const struct rocks_kv *kv = rocks_of(store);
    return (struct store_rocks_usage){
        .files_bytes = property(kv, "rocksdb.live-sst-files-size"),
        .compaction_pending_bytes = property(kv, "rocksdb.estimate-pending-compaction-bytes"),
        .blocks_bytes = property(kv, "rocksdb.block-cache-usage"),
        .unflushed_bytes = property(kv, "rocksdb.cur-size-all-mem-tables"),
    };
}

/* With a small write buffer, RocksDB's limit on the number of memtables comes before crowded_size. */
static uint64_t unflushed_size_max(const struct rocks_kv *kv, uint64_t unflushed)
{
    uint64_t waiting = property(kv, "rocksdb.num-immutable-mem-table");
    uint64_t size = waiting == 0 ? UINT64_MAX : unflushed / waiting * kv->memtables_waiting_max;
    return size < kv->crowded_size ? size : kv->crowded_size;
}

static bool has_seen_flush(const struct rocks_kv *kv)
{
    struct rocks_progress progress = rocks_calls_progress();
    return progress.flush_count > kv->progress_at_open.flush_count &&
           progress.flushed_bytes > kv->progress_at_open.flushed_bytes;
}

/* Only the end of a flush takes rows out of the memtables. The active memtable is counted first: if RocksDB makes it
 * immutable meanwhile, its rows count twice, and are not missed. */
static bool has_flush_ended(const struct rocks_kv *kv)
{
    uint64_t active_rows = property(kv, "rocksdb.num-entries-active-mem-table");
    return active_rows + property(kv, "rocksdb.num-entries-imm-mem-tables") < kv->written_rows;
}

/* Each flush opens a table and writes it, so rocks_calls.c must have counted both. The first look at the counters only
 * saves the questions to RocksDB. The second one is needed, because a whole flush may run after the first. */
static bool are_calls_unseen(const struct rocks_kv *kv)
{
    return !has_seen_flush(kv) && has_flush_ended(kv) && !has_seen_flush(kv);
}

struct store_intake_facts store_rocks_intake_facts(struct store_kv *store)
{
    const struct rocks_kv *kv = rocks_of(store);
    struct store_levels levels = store_compactor_levels(kv->compactor);
    struct rocks_progress progress = rocks_calls_progress();
    uint64_t unflushed = property(kv, "rocksdb.cur-size-all-mem-tables");
    return (struct store_intake_facts){
        .written_bytes = kv->written_bytes,
        .unflushed_bytes = unflushed,
        .unflushed_bytes_max = unflushed_size_max(kv, unflushed),
        .flush_count = progress.flush_count,
        .flushed_bytes = progress.flushed_bytes,
        .file_size = kv->file_size,
        .level0_files = levels.first_files,
        .level0_backlog_bytes = levels.first_size + levels.second_size,
        .backlog_bytes = property(kv, "rocksdb.estimate-pending-compaction-bytes"),
        .compacted_bytes = progress.compacted_bytes,
        .is_flushing = property(kv, "rocksdb.num-running-flushes") > 0,
        .is_compacting = property(kv, "rocksdb.num-running-compactions") > 0,
        .compactions_are_off = store_compactor_is_off(kv->compactor),
        .are_calls_unseen = are_calls_unseen(kv),
    };
}

struct store_scrub_progress store_rocks_check(struct store_kv *store)
{
    struct rocks_kv *kv = rocks_of(store);
    rocks_die_on_error(kv, "scrub", store_scrubber_damage(kv->scrubber));
    /* RocksDB reports the error of a compaction only to the next write, and none may come. */
    if (property(kv, "rocksdb.background-errors") > 0 &&
        pthread_mutex_trylock(&kv->write_lock) == 0) {
        char *error = NULL;
        rocksdb_writebatch_clear(kv->batch);
        rocksdb_write(kv->db, kv->write, kv->batch, &error);
        pthread_mutex_unlock(&kv->write_lock);
        if (rocks_error_is(error, ROCKS_DAMAGE))
            rocks_die_on_error(kv, "compaction", error);
        rocksdb_free(error);
    }
    return store_scrubber_progress(kv->scrubber);
}

struct store_readers *store_rocks_readers(struct store_kv *store)
{
    return rocks_of(store)->readers;
}

void store_rocks_expect_bulk(struct store_kv *store, bool bulk)
{
    store_compactor_expect_bulk(rocks_of(store)->compactor, bulk);
}

/* ---- Loads ---- */

struct rocks_load {
    struct store_load load; /* First. */
    struct rocks_kv *kv;
    struct store_loader *loader;
    bool is_fenced;
    struct rocks_load *next_ended;
};

/* Frees the loads whose threads have exited. With `waits`, frees all. */
static void ended_loads_free(struct rocks_kv *kv, bool waits)
{
    for (struct rocks_load **at = &kv->ended_loads; *at != NULL;) {
        struct rocks_load *load = *at;
        if (waits || store_loader_has_exited(load->loader)) {
            *at = load->next_ended;
            store_loader_free(load->loader);
            free(load);
        } else {
            at = &load->next_ended;
        }
    }
}

static struct store_load *rocks_load(struct store_kv *store)
{
    struct rocks_kv *kv = rocks_of(store);
    struct store_loader *loader =
        store_loader_new(&(struct store_loader_config){.db = kv->db,
                                                       .options = kv->options,
                                                       .path = kv->path,
                                                       .number = ++kv->load_count,
                                                       .file_size = kv->load_file_size,
                                                       .write_lock = &kv->write_lock});
    if (loader == NULL)
        return NULL;
    struct rocks_load *load = assert_allocated(malloc(sizeof(*load)));
    *load = (struct rocks_load){.load.table = store->table, .kv = kv, .loader = loader};
    kv->loads_out++;
    store_absent_keys_clear(kv->absent);
    return &load->load;
}

/* An ingested file is durable at once, and must not overtake earlier batches. So the first row also
 * goes into the memtable: RocksDB refuses the first file until that row is flushed. */
static enum torc_status write_fence(struct rocks_load *load, struct base_bytes rows)
{
    struct base_bytes key, value;
    bool has_row = store_rows_next(&rows, &key, &value);
    TORC_ASSERT(has_row);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, key, value);
    enum torc_status status = rocks_write(&load->kv->kv, batch);
    store_batch_free(batch);
    load->is_fenced = status == TORC_OK;
    if (load->is_fenced)
        rocks_flush(&load->kv->kv);
    return status;
}

/* Starts a flush that the loader may be waiting for. TORC_IO: the loader has stopped. */
static enum torc_status check_loader(struct rocks_load *load)
{
    const char *error = store_loader_error(load->loader);
    if (rocks_error_is(error, ROCKS_NO_SPACE))
        return TORC_IO;
    rocks_die_on_error(load->kv, "load", error);
    flush_if_wanted(load->kv);
    return TORC_OK;
}

static enum torc_status may_load(struct rocks_kv *kv, size_t size)
{
    /* Files go to level 0 if it has deletes of their keys. They must leave room for clients. */
    if (level0_files(kv) >= LEVEL0_LOAD_FILES_MAX)
        return TORC_BUSY;
    uint64_t unwritten = property(kv, "rocksdb.cur-size-all-mem-tables") +
                         kv->loads_out * STORE_LOADER_QUEUE_SIZE + size;
    if (!store_compaction_fits(unwritten, free_size(kv->path), kv->free_size_min, false))
        return TORC_FULL;
    return may_write(kv, size);
}

static enum torc_status rocks_load_add(struct store_load *handle, struct base_bytes rows)
{
    struct rocks_load *load = (struct rocks_load *)handle;
    enum torc_status status = check_loader(load);
    if (status == TORC_OK)
        status = may_load(load->kv, rows.size);
    if (status == TORC_OK && !load->is_fenced)
        status = write_fence(load, rows);
    return status == TORC_OK && !store_loader_add(load->loader, rows) ? TORC_BUSY : status;
}

static enum torc_status rocks_load_finish(struct store_load *handle)
{
    struct rocks_load *load = (struct rocks_load *)handle;
    enum torc_status status = check_loader(load);
    return status == TORC_OK && !store_loader_finish(load->loader) ? TORC_BUSY : status;
}

static void rocks_load_free(struct store_load *handle)
{
    struct rocks_load *load = (struct rocks_load *)handle;
    struct rocks_kv *kv = load->kv;
    store_loader_stop(load->loader);
    flush_if_wanted(kv); /* The loader may have held it up. */
    kv->loads_out--;
    load->next_ended = kv->ended_loads;
    kv->ended_loads = load;
    ended_loads_free(kv, false /* waits */);
}

/* ---- Lifecycle ---- */

static void rocks_close(struct store_kv *store)
{
    struct rocks_kv *kv = rocks_of(store);
    store_readers_free(kv->readers);
    TORC_ASSERT(kv->snapshots_out == 0);
    TORC_ASSERT(kv->iterators_out == 0);
    TORC_ASSERT(kv->loads_out == 0);
    rocks_calls_closing();
    store_full_disk_allow_waiting(false);
    ended_loads_free(kv, true /* waits */);
    store_scrubber_free(kv->scrubber);
    store_compactor_free(kv->compactor);
    rocksdb_writebatch_destroy(kv->batch);
    rocksdb_close(kv->db);
    rocksdb_options_destroy(kv->options);
    pthread_mutex_destroy(&kv->write_lock);
    rocksdb_flushoptions_destroy(kv->flush);
    rocksdb_writeoptions_destroy(kv->write);
    rocksdb_readoptions_destroy(kv->read_flushed);
    rocksdb_readoptions_destroy(kv->read_cached);
    rocksdb_readoptions_destroy(kv->read);
    free(kv->absent);
    free(kv->path);
    free(kv);
}

static const struct store_kv_table rocks_table = {.get = rocks_get,
                                                  .get_cached = rocks_get_cached,
                                                  .fetch = rocks_fetch,
                                                  .fetch_wait = rocks_fetch_wait,
                                                  .get_flushed = rocks_get_flushed,
                                                  .write = rocks_write,
                                                  .snapshot = rocks_snapshot,
                                                  .snapshot_release = rocks_snapshot_release,
                                                  .iterate = rocks_iterate,
                                                  .iterator_select = rocks_iterator_select,
                                                  .iterator_is_ready = rocks_iterator_is_ready,
                                                  .iterator_next = rocks_iterator_next,
                                                  .iterator_free = rocks_iterator_free,
                                                  .load = rocks_load,
                                                  .load_add = rocks_load_add,
                                                  .load_finish = rocks_load_finish,
                                                  .load_free = rocks_load_free,
                                                  .flush = rocks_flush,
                                                  .unflushed_size = rocks_unflushed_size,
                                                  .close = rocks_close};

struct store_rocks_config store_rocks_config_default(const char *path)
{
    return (struct store_rocks_config){.path = path,
                                       .write_buffer_size = 64 << 20,
                                       .flush_size = 128 << 20,
                                       .unflushed_size_max = 192 << 20,
                                       .block_cache_size = 128 << 20,
                                       .block_size = 16 << 10,
                                       .open_files_max = 512,
                                       .compaction_threads = 1,
                                       .free_size_min = 128 << 20,
                                       .bulk_key = 'd',
                                       .page_key = 'c',
                                       .name_key = 'f'};
}

#define DAMAGE_ADVICE "the state is damaged, and `torc-admin replace` rebuilds it on a new node"
/* The first row that fits an error counts, or else the last row. */
static const struct open_failure {
    enum rocks_error kind;
    enum torc_status status;
    const char *advice;
} open_failures[] = {
    {ROCKS_NO_STORE, TORC_NOT_FOUND,
     "there is no state here: a data directory is made by formatting it, never by a start"},
    {ROCKS_STORE_EXISTS, TORC_EXISTS,
     "there is a state here already: format only an empty directory"},
    {ROCKS_LOCKED, TORC_LOCKED, "another process has it open: stop that one first"},
    {ROCKS_NEWER, TORC_NEWER, "it was written by a newer version: start that version"},
    {ROCKS_FILE_MISSING, TORC_DAMAGED, DAMAGE_ADVICE},
    {ROCKS_IO, TORC_IO, "the disk or the directory's permissions are at fault"},
    {ROCKS_DAMAGE, TORC_DAMAGED, DAMAGE_ADVICE},
};

/* If there is no space for the small files that RocksDB writes when it opens a store, the process
 * exits. This check gives the better message. */
static bool may_open(const struct store_rocks_config *config, char *error, size_t error_size)
{
    uint64_t free_bytes = free_size(config->path);
    if (free_bytes >= STORE_ROCKS_FREE_SIZE)
        return true;
    snprintf(error, error_size,
             "the disk is full: %llu bytes are free, and a start needs %d, to write the list of "
             "the state's files anew before it can compact what was deleted; free %llu more",
             (unsigned long long)free_bytes, STORE_ROCKS_FREE_SIZE,
             (unsigned long long)(STORE_ROCKS_FREE_SIZE - free_bytes));
    return false;
}

/* A footer has no checksum. RocksDB takes a damaged version in it for a newer format, and allocates
 * whatever a damaged size in it says. */
static bool has_whole_footers(const char *directory, char *error, size_t error_size)
{
    char path[PATH_MAX];
    bool whole = true;
    DIR *list = opendir(directory);
    for (const struct dirent *entry; whole && list != NULL && (entry = readdir(list)) != NULL;) {
        uint64_t number = store_table_number(entry->d_name);
        store_table_path(directory, number, path);
        whole = number == 0 || !store_table_has_bad_footer(path);
    }
    if (list != NULL)
        closedir(list);
    if (!whole)
        snprintf(error, error_size, "%s: %s (%s has a damaged footer)", directory, DAMAGE_ADVICE,
                 path);
    return whole;
}

enum torc_status store_rocks_open(const struct store_rocks_config *config, char *error,
                                  size_t error_size, struct store_kv **ret_kv)
{
    char *failure = NULL;
    if (!may_open(config, error, error_size))
        return TORC_FULL;
    if (!has_whole_footers(config->path, error, error_size))
        return TORC_DAMAGED;
    rocks_calls_opening(config->path);
    rocks_threads_set(config->compaction_threads);
    rocksdb_cache_t *block_cache = rocks_block_cache_new(config);
    rocksdb_options_t *options = rocks_options_new(config, block_cache);
    /* With little free space, a compaction may not fit, so the compactor decides. */
    bool roomy = free_size(config->path) >> 30 >= ROOMY_GIB;
    rocksdb_options_set_disable_auto_compactions(options, !roomy);
    rocksdb_t *db = rocksdb_open(options, config->path, &failure);
    if (failure != NULL) {
        rocksdb_options_destroy(options);
        rocksdb_cache_destroy(block_cache);
        const struct open_failure *row = open_failures;
        while (row->kind != ROCKS_DAMAGE && !rocks_error_is(failure, row->kind))
            row++;
        snprintf(error, error_size, "%s: %s (%s)", config->path, row->advice, failure);
        rocksdb_free(failure);
        return row->status;
    }
    struct rocks_kv *kv = assert_allocated(calloc(1, sizeof(*kv)));
    kv->kv.table = &rocks_table;
    kv->db = db;
    kv->progress_at_open = rocks_calls_progress();
    kv->options = options;
    pthread_mutex_init(&kv->write_lock, NULL);
    kv->load_file_size = config->write_buffer_size;
    store_loader_remove_leftovers(config->path);
    kv->path = assert_allocated(strdup(config->path));
    kv->free_size_min = config->free_size_min > STORE_ROCKS_FREE_SIZE ? config->free_size_min
                                                                      : STORE_ROCKS_FREE_SIZE;
    /* RocksDB flushes automatically when a whole write buffer is in memory. */
    kv->memory_size_max = config->write_buffer_size / 2;
    kv->crowded_size = 2 * (uint64_t)config->write_buffer_size;
    if (kv->crowded_size < config->unflushed_size_max)
        kv->crowded_size = config->unflushed_size_max;
    kv->memtables_waiting_max = (uint64_t)rocks_memtables_max(config) - 3;
    kv->file_size = config->flush_size < config->write_buffer_size ? config->flush_size
                                                                   : config->write_buffer_size;
    kv->damaged = config->damaged;
    kv->damaged_context = config->damaged_context;
    kv->unchecked_size = CHECK_SIZE; /* So that the first write checks the disk. */
    kv->absent = assert_allocated(calloc(1, sizeof(*kv->absent)));
    kv->read = store_read_options_new();
    kv->read_cached = store_read_options_new();
    rocksdb_readoptions_set_read_tier(kv->read_cached, READ_TIER_BLOCK_CACHE);
    /* RocksDB 7.8.3 forgets the tier when it needs a block of a partitioned index, and reads the file.
     * But it checks the deadline before each such read, and this deadline has always passed. */
    rocksdb_readoptions_set_deadline(kv->read_cached, 1 /* microseconds since 1970 */);
    kv->read_flushed = store_read_options_new();
    rocksdb_readoptions_set_read_tier(kv->read_flushed, READ_TIER_PERSISTED);
    kv->write = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(kv->write, 1);
    rocksdb_writeoptions_set_no_slowdown(kv->write, 1);
    kv->flush = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(kv->flush, 0);
    kv->batch = rocksdb_writebatch_create();
    kv->readers = store_readers_new();
    kv->bulk_key = config->bulk_key;
    kv->compactor =
        store_compactor_new(&(struct store_compactor_config){.db = db,
                                                             .block_cache = block_cache,
                                                             .path = config->path,
                                                             .free_size_min = kv->free_size_min,
                                                             .bulk_key = config->bulk_key,
                                                             .page_key = config->page_key,
                                                             .name_key = config->name_key,
                                                             .started_without = !roomy,
                                                             .threads = config->compaction_threads,
                                                             .set_threads = rocks_threads_set,
                                                             .write_lock = &kv->write_lock});
    kv->scrubber = store_scrubber_new(&(struct store_scrubber_config){
        .db = db, .path = kv->path, .interval_ms = config->scrub_interval_ms});
    store_full_disk_allow_waiting(true);
    *ret_kv = &kv->kv;
    return TORC_OK;
}
