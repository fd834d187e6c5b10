/*
 * shard/store/driver/loader -- a thread that writes ascending rows into table files, and has RocksDB ingest
 * each file. The rows pass no memtable, no flush and usually no compaction.
 *
 * A file waits while a memtable has a key in its range. The caller must start that flush.
 */
#ifndef TORC_SHARD_STORE_DRIVER_LOADER_H
#define TORC_SHARD_STORE_DRIVER_LOADER_H

#include <pthread.h>
#include <stdint.h>

#include "lib/base/bytes.h"

struct store_loader; /* Opaque. */

enum { STORE_LOADER_QUEUE_SIZE = 8 << 20 }; /* With so many bytes unwritten, it takes no more. */

struct store_loader_config { /* All pointers are borrowed until store_loader_free. */
    void *db;                /* A rocksdb_t. */
    void *options;           /* The rocksdb_options_t with which it was opened. */
    const char *path;        /* Its directory. */
    uint64_t number;         /* Differs between the loaders of a store. */
    size_t file_size;
    /* The loader holds it while RocksDB ingests a file, which makes writes and flushes wait. */
    pthread_mutex_t *write_lock;
};

/* NULL: the system has no thread to spare. */
struct store_loader *store_loader_new(const struct store_loader_config *config);
/* Drops the rows that are not ingested. Waits only if RocksDB is ingesting a file at this moment. */
void store_loader_stop(struct store_loader *loader);
/* True if the thread has ended, so that store_loader_free does not wait. */
bool store_loader_has_exited(const struct store_loader *loader);
/* Call it after store_loader_stop. Waits for a write or sync that is under way. */
void store_loader_free(struct store_loader *loader);

/* Copies packed rows (shard/store/state/kv.h). False: the queue is full. */
bool store_loader_add(struct store_loader *loader, struct base_bytes rows);
/* Has the last file ingested although it is not full. True: all rows are in the store, and durable. */
bool store_loader_finish(struct store_loader *loader);
/* Returns RocksDB's error if one has stopped the loader, or NULL. It lives as long as the loader. */
const char *store_loader_error(const struct store_loader *loader);

/* Removes the files that the loaders of an earlier process left in the directory. */
void store_loader_remove_leftovers(const char *path);

#endif /* TORC_SHARD_STORE_DRIVER_LOADER_H */
