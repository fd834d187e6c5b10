/*
 * shard/store/driver/rocks_int -- what the files of shard/store/driver/rocks.h share. rocks.c opens the store
 * and writes, rocks_options.c configures RocksDB, rocks_get.c reads single rows, rocks_iterator.c
 * reads ranges, rocks_flushed.c waits until a write is on the disk,
 * rocks_threads.c starts its threads, rocks_calls.c hides a full disk from it and counts its progress,
 * and rocks_error.c handles its errors.
 */
#ifndef TORC_SHARD_STORE_DRIVER_ROCKS_INT_H
#define TORC_SHARD_STORE_DRIVER_ROCKS_INT_H

#include <pthread.h>
#include <rocksdb/c.h>

#include "lib/base/assert.h"
#include "shard/store/driver/absent_keys.h"
#include "shard/store/driver/compactor.h"
#include "shard/store/driver/readers.h"
#include "shard/store/driver/rocks.h"
#include "shard/store/state/kv_int.h"

struct store_snapshot {
    const rocksdb_snapshot_t *snapshot;
    rocksdb_readoptions_t *options;
    size_t users; /* Its owner, and the iterators whose threads may still look keys up in it. */
};

struct rocks_progress {
    uint64_t flush_count, flushed_bytes, compacted_bytes; /* See struct store_intake_facts. */
};

struct rocks_kv {
    struct store_kv kv; /* First. */
    rocksdb_t *db;
    rocksdb_options_t *options;
    /* Other threads hold it during calls in which RocksDB stops all writes. The loop never waits for it. */
    pthread_mutex_t write_lock;
    struct rocks_load *ended_loads; /* Their threads may still wait for the disk. */
    uint64_t load_count;
    size_t load_file_size;
    rocksdb_readoptions_t *read, *read_cached, *read_flushed;
    rocksdb_writeoptions_t *write;
    rocksdb_flushoptions_t *flush;
    rocksdb_writebatch_t *batch;    /* Reused for every write. */
    uint64_t memtables_waiting_max; /* With one more, RocksDB would slow writes down. */
    bool flush_wanted;              /* A flush was requested when RocksDB would have had to wait. */
    size_t unchecked_size; /* Bytes written since the last check of the disk and the compactions. */
    bool full;             /* The data in memory does not fit on the disk. */
    bool crowded;          /* The memtables have reached crowded_size. */
    uint64_t crowded_size;
    uint64_t free_size_min;
    size_t memory_size_max; /* The most that may be in memory while the disk is full. */
    struct store_compactor *compactor;
    struct store_scrubber *scrubber;
    struct store_readers *readers;
    uint8_t bulk_key;
    uint64_t written_bytes, file_size;      /* See struct store_intake_facts. */
    uint64_t written_rows;                  /* Puts and deletes since the store was opened. */
    struct rocks_progress progress_at_open; /* The counters are those of the whole process. */
    bool is_overrun; /* Writes wait until compactions have read overrun_until_bytes. */
    uint64_t overrun_until_bytes;
    char *path;
    size_t snapshots_out, iterators_out, loads_out;
    void (*damaged)(void *context, const char *error); /* See struct store_rocks_config. */
    void *damaged_context;
    /* It is empty while a load exists, because the rows of a load appear without a write. */
    struct store_absent_keys *absent;
    uint64_t get_count;
};

static inline struct rocks_kv *rocks_of(struct store_kv *kv)
{
    return (struct rocks_kv *)kv;
}

static inline void *assert_allocated(void *memory)
{
    TORC_ASSERT(memory != NULL);
    return memory;
}

enum rocks_error {
    ROCKS_NOT_CACHED, /* A get has failed only because a block of rows, or of an index, is not cached. */
    ROCKS_NEEDS_FLUSH,
    ROCKS_NO_SPACE,
    ROCKS_DAMAGE,       /* A file is damaged, unreadable or missing. */
    ROCKS_FILE_MISSING, /* RocksDB's list of files mentions it. */
    ROCKS_IO,
    ROCKS_NO_STORE,
    ROCKS_STORE_EXISTS,
    ROCKS_LOCKED,
    ROCKS_NEWER,
};
/* Whether the error, which may be NULL, is of this kind. It may be of several. */
bool rocks_error_is(const char *error, enum rocks_error kind);
/* Ends the process after an error, since the state of the store is unknown. NULL is a no-op. */
void rocks_die_on_error(const struct rocks_kv *kv, const char *operation, const char *error);

/* Sets the number of threads that compact. Call it before RocksDB is opened, which would start the
 * threads with the caller's priority. A thread that is no longer wanted finishes its compaction. */
void rocks_threads_set(int count);

/* Names the directory of the store that is opened next. Only that store is safe from a full disk. */
void rocks_calls_opening(const char *path);
/* From now on a flush without room fails. No load may follow. */
void rocks_calls_closing(void);

struct rocks_progress rocks_calls_progress(void);

/* The most memtables that RocksDB keeps. */
int rocks_memtables_max(const struct store_rocks_config *config);
/* The caller destroys the options. */
rocksdb_cache_t *rocks_block_cache_new(const struct store_rocks_config *config);
rocksdb_options_t *rocks_options_new(const struct store_rocks_config *config,
                                     rocksdb_cache_t *block_cache);

/* Functions of struct store_kv_table. */
enum torc_status rocks_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                           struct base_bytes key, struct store_value *ret_value);
enum torc_status rocks_get_cached(struct store_kv *kv, struct base_bytes key,
                                  struct store_value *ret_value);
void rocks_fetch(struct store_kv *kv, struct store_fetch *fetch);
void rocks_fetch_wait(struct store_kv *kv);
enum torc_status rocks_get_flushed(struct store_kv *kv, struct base_bytes key,
                                   struct store_value *ret_value);
struct store_iterator *rocks_iterate(struct store_kv *store, const struct store_snapshot *snapshot,
                                     struct base_bytes first, struct base_bytes end);
void rocks_iterator_select(struct store_iterator *handle, struct base_bytes keys);
void rocks_snapshot_release(struct store_kv *store, struct store_snapshot *snapshot);
bool rocks_iterator_is_ready(struct store_iterator *handle);
enum torc_status rocks_iterator_next(struct store_iterator *handle, struct base_bytes *ret_key,
                                     struct base_bytes *ret_value);
void rocks_iterator_free(struct store_iterator *handle);

#endif /* TORC_SHARD_STORE_DRIVER_ROCKS_INT_H */
