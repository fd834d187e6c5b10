#include "shard/store/driver/loader.h"

#include <dirent.h>
#include <rocksdb/c.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/base/assert.h"
#include "lib/base/thread.h"
#include "shard/store/driver/rocks_int.h"
#include "shard/store/driver/rocksdb_version.h"
#include "shard/store/state/kv.h"

#define FILE_PREFIX "load-"

enum {
    FLUSH_POLL_US = 20000,
    /* The first file is smaller by this factor. It shows whether the rows compress. */
    SAMPLE_DIVISOR = 8,
    SAVING_SHARE = 16, /* Compression must save this part of the sample. */
};

struct chunk {
    struct chunk *next;
    size_t size;
    uint8_t rows[];
};

struct store_loader {
    struct store_loader_config config;
    pthread_t thread;
    atomic_bool stopping, has_exited;
    pthread_mutex_t ingest_lock; /* The thread holds it while rows may appear in the store. */
    _Atomic(char *) error;
    _Atomic size_t queued_size;
    _Atomic size_t pending_size; /* Rows that were added, and are not ingested yet. */

    pthread_mutex_t mutex; /* Guards the fields of this paragraph. */
    pthread_cond_t wake;
    struct chunk *first, *last;
    bool finishing;

    /* Used by the thread only: */
    char *file_path;
    rocksdb_options_t *options;
    rocksdb_sstfilewriter_t *file; /* NULL: none is open. */
    size_t rows_size;              /* Size of the rows in that file. */
    bool has_sample;
};

/* ---- Files. Each function returns RocksDB's error, or NULL. ---- */

static char *open_file(struct store_loader *loader)
{
    char *error = NULL;
    /* RocksDB ingests by a hard link, so an old file of this name may be part of the store. */
    (void)unlink(loader->file_path);
    rocksdb_envoptions_t *environment = rocksdb_envoptions_create();
    loader->file = rocksdb_sstfilewriter_create(environment, loader->options);
    rocksdb_envoptions_destroy(environment);
    rocksdb_sstfilewriter_open(loader->file, loader->file_path, &error);
    return error;
}

/* By default RocksDB 7 writes a sequence number into the ingested file, for its versions before 5.16. It syncs
 * that write while it holds the mutex that snapshots and properties need, so the loop would wait. The C
 * interface has no function for write_global_seqno. That flag follows ingest_behind, which has one. */
static void keep_file_unchanged(rocksdb_ingestexternalfileoptions_t *options)
{
    enum { FIRST_FLAGS = 8 };
    uint8_t *flags = (uint8_t *)options, before[FIRST_FLAGS];
    memcpy(before, flags, sizeof(before));
    rocksdb_ingestexternalfileoptions_set_ingest_behind(options, 1);
    size_t behind = 0;
    while (behind < FIRST_FLAGS && flags[behind] == before[behind])
        behind++;
    rocksdb_ingestexternalfileoptions_set_ingest_behind(options, 0);
    if (behind + 1 < FIRST_FLAGS)
        flags[behind + 1] = false;
}

static char *ingest_file(struct store_loader *loader)
{
    const char *path = loader->file_path;
    char *error = NULL;
    rocksdb_ingestexternalfileoptions_t *options = rocksdb_ingestexternalfileoptions_create();
    rocksdb_ingestexternalfileoptions_set_move_files(options, 1);
    rocksdb_ingestexternalfileoptions_set_allow_blocking_flush(options, 0);
    if (ROCKSDB_MAJOR <
        8) /* Later versions leave the file alone, and may order their flags otherwise. */
        keep_file_unchanged(options);
    while (!loader->stopping) {
        pthread_mutex_lock(loader->config.write_lock);
        pthread_mutex_lock(&loader->ingest_lock);
        if (!loader->stopping)
            rocksdb_ingest_external_file(loader->config.db, &path, 1, options, &error);
        pthread_mutex_unlock(&loader->ingest_lock);
        pthread_mutex_unlock(loader->config.write_lock);
        if (!rocks_error_is(error, ROCKS_NEEDS_FLUSH))
            break;
        rocksdb_free(error);
        error = NULL;
        usleep(FLUSH_POLL_US);
    }
    rocksdb_ingestexternalfileoptions_destroy(options);
    return error;
}

static void choose_compression(struct store_loader *loader)
{
    uint64_t size;
    int none = rocksdb_no_compression;
    rocksdb_sstfilewriter_file_size(loader->file, &size);
    if (size > loader->rows_size - loader->rows_size / SAVING_SHARE)
        rocksdb_options_set_compression_per_level(loader->options, &none, 1);
    loader->has_sample = true;
}

static char *end_file(struct store_loader *loader)
{
    char *error = NULL;
    rocksdb_sstfilewriter_finish(loader->file, &error); /* Also syncs it. */
    if (error == NULL)
        error = ingest_file(loader);
    if (error != NULL)
        return error;
    if (!loader->has_sample)
        choose_compression(loader);
    rocksdb_sstfilewriter_destroy(loader->file);
    loader->file = NULL;
    loader->pending_size -= loader->rows_size;
    loader->rows_size = 0;
    return NULL;
}

static char *write_rows(struct store_loader *loader, struct base_bytes rows)
{
    struct base_bytes key, value;
    char *error = loader->file == NULL ? open_file(loader) : NULL;
    loader->rows_size += rows.size;
    while (error == NULL && store_rows_next(&rows, &key, &value))
        rocksdb_sstfilewriter_put(loader->file, (const char *)key.data, key.size,
                                  (const char *)value.data, value.size, &error);
    size_t size_max = loader->config.file_size / (loader->has_sample ? 1 : SAMPLE_DIVISOR);
    return error == NULL && loader->rows_size >= size_max ? end_file(loader) : error;
}

/* ---- The thread ---- */

/* Waits for work. NULL: the loader stops, or the open file is the last one. */
static struct chunk *take_chunk(struct store_loader *loader)
{
    pthread_mutex_lock(&loader->mutex);
    while (loader->first == NULL && !loader->stopping &&
           !(loader->finishing && loader->file != NULL))
        pthread_cond_wait(&loader->wake, &loader->mutex);
    struct chunk *chunk = loader->first;
    if (chunk != NULL) {
        loader->first = chunk->next;
        loader->queued_size -= chunk->size;
    }
    pthread_mutex_unlock(&loader->mutex);
    return chunk;
}

static void *run(void *context)
{
    struct store_loader *loader = context;
    pthread_setname_np(pthread_self(), "torc-loader");
    while (!loader->stopping && loader->error == NULL) {
        struct chunk *chunk = take_chunk(loader);
        if (chunk != NULL)
            loader->error = write_rows(loader, base_bytes_of(chunk->rows, chunk->size));
        else if (!loader->stopping)
            loader->error = end_file(loader);
        free(chunk);
    }
    if (loader->file != NULL)
        rocksdb_sstfilewriter_destroy(loader->file);
    (void)unlink(loader->file_path);
    loader->has_exited = true;
    return NULL;
}

/* ---- Interface ---- */

static void release(struct store_loader *loader)
{
    pthread_mutex_destroy(&loader->ingest_lock);
    pthread_cond_destroy(&loader->wake);
    pthread_mutex_destroy(&loader->mutex);
    rocksdb_options_destroy(loader->options);
    rocksdb_free(loader->error);
    free(loader->file_path);
    free(loader);
}

struct store_loader *store_loader_new(const struct store_loader_config *config)
{
    struct store_loader *loader = calloc(1, sizeof(*loader));
    TORC_ASSERT(loader != NULL);
    loader->config = *config;
    loader->options = rocksdb_options_create_copy(config->options);
    int size = asprintf(&loader->file_path, "%s/" FILE_PREFIX "%llu", config->path,
                        (unsigned long long)config->number);
    TORC_ASSERT(size > 0);
    pthread_mutex_init(&loader->mutex, NULL);
    pthread_mutex_init(&loader->ingest_lock, NULL);
    pthread_cond_init(&loader->wake, NULL);
    if (base_thread_start(&loader->thread, run, loader))
        return loader;
    release(loader);
    return NULL;
}

void store_loader_stop(struct store_loader *loader)
{
    pthread_mutex_lock(&loader->ingest_lock);
    pthread_mutex_lock(&loader->mutex);
    loader->stopping = true;
    struct chunk *unwritten = loader->first;
    loader->first = NULL;
    pthread_mutex_unlock(&loader->mutex);
    pthread_mutex_unlock(&loader->ingest_lock);
    pthread_cond_signal(&loader->wake);
    for (struct chunk *next; unwritten != NULL; unwritten = next) {
        next = unwritten->next;
        free(unwritten);
    }
}

bool store_loader_has_exited(const struct store_loader *loader)
{
    return loader->has_exited;
}

void store_loader_free(struct store_loader *loader)
{
    TORC_ASSERT(loader->stopping);
    pthread_join(loader->thread, NULL);
    release(loader);
}

bool store_loader_add(struct store_loader *loader, struct base_bytes rows)
{
    if (loader->queued_size >= STORE_LOADER_QUEUE_SIZE)
        return false;
    struct chunk *chunk = malloc(sizeof(*chunk) + rows.size);
    TORC_ASSERT(chunk != NULL);
    *chunk = (struct chunk){.size = rows.size};
    memcpy(chunk->rows, rows.data, rows.size);
    loader->queued_size += rows.size;
    loader->pending_size += rows.size;
    pthread_mutex_lock(&loader->mutex);
    if (loader->first == NULL)
        loader->first = chunk;
    else
        loader->last->next = chunk;
    loader->last = chunk;
    loader->finishing = false;
    pthread_mutex_unlock(&loader->mutex);
    pthread_cond_signal(&loader->wake);
    return true;
}

bool store_loader_finish(struct store_loader *loader)
{
    pthread_mutex_lock(&loader->mutex);
    loader->finishing = true;
    pthread_mutex_unlock(&loader->mutex);
    pthread_cond_signal(&loader->wake);
    return loader->pending_size == 0;
}

const char *store_loader_error(const struct store_loader *loader)
{
    return loader->error;
}

void store_loader_remove_leftovers(const char *path)
{
    DIR *list = opendir(path);
    if (list == NULL)
        return;
    for (const struct dirent *entry; (entry = readdir(list)) != NULL;) {
        if (strncmp(entry->d_name, FILE_PREFIX, strlen(FILE_PREFIX)) == 0)
            (void)unlinkat(dirfd(list), entry->d_name, 0);
    }
    closedir(list);
}
