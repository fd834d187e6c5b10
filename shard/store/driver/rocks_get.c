/* Reads single rows from RocksDB: in the loop, or in a reader thread. */
#include <stddef.h>
#include <stdlib.h>

#include "shard/store/driver/rocks_int.h"

/* The result of a get. */
struct got {
    rocksdb_pinnableslice_t *pinned; /* NULL: the key has no row, or there is an error. */
    char *error;
};

/* Any thread may call it. */
static struct got get_with(const struct rocks_kv *kv, const rocksdb_readoptions_t *options,
                           struct base_bytes key)
{
    struct got got = {0};
    got.pinned = rocksdb_get_pinned(kv->db, options, (const char *)key.data, key.size, &got.error);
    return got;
}

static void rocks_value_release(void *handle)
{
    rocksdb_pinnableslice_destroy(handle);
}

static enum torc_status value_of(const struct rocks_kv *kv, struct got got,
                                 struct store_value *ret_value)
{
    rocks_die_on_error(kv, "get", got.error);
    if (got.pinned == NULL)
        return TORC_NOT_FOUND;
    size_t size;
    const char *data = rocksdb_pinnableslice_value(got.pinned, &size);
    *ret_value = (struct store_value){base_bytes_of(data, size), rocks_value_release, got.pinned};
    return TORC_OK;
}

enum torc_status rocks_get(struct store_kv *store, const struct store_snapshot *snapshot,
                           struct base_bytes key, struct store_value *ret_value)
{
    struct rocks_kv *kv = rocks_of(store);
    kv->get_count++;
    return value_of(kv, get_with(kv, snapshot == NULL ? kv->read : snapshot->options, key),
                    ret_value);
}

enum torc_status rocks_get_flushed(struct store_kv *store, struct base_bytes key,
                                   struct store_value *ret_value)
{
    struct rocks_kv *kv = rocks_of(store);
    kv->get_count++;
    return value_of(kv, get_with(kv, kv->read_flushed, key), ret_value);
}

/*
 * If a table file is not open, RocksDB reports success and an empty value, whether the key has a row or
 * not. So an empty value counts as missing too. A row that really is empty is then fetched in vain, and
 * no row of a node is.
 */
enum torc_status rocks_get_cached(struct store_kv *store, struct base_bytes key,
                                  struct store_value *ret_value)
{
    struct rocks_kv *kv = rocks_of(store);
    if (store_absent_keys_have(kv->absent, key))
        return TORC_NOT_FOUND;
    kv->get_count++;
    struct got got = get_with(kv, kv->read_cached, key);
    if (rocks_error_is(got.error, ROCKS_NOT_CACHED)) {
        rocksdb_free(got.error);
        return TORC_IO;
    }
    struct store_value value;
    enum torc_status status = value_of(kv, got, &value);
    if (status == TORC_OK && value.bytes.size == 0) {
        store_value_release(&value);
        return TORC_IO;
    }
    if (status == TORC_OK)
        *ret_value = value;
    else if (kv->loads_out == 0)
        store_absent_keys_add(kv->absent, key);
    return status;
}

uint64_t store_rocks_get_count(struct store_kv *store)
{
    return rocks_of(store)->get_count;
}

/* ---- Fetches ---- */

struct fetch_job {
    struct store_read_job job; /* First. */
    const struct rocks_kv *kv;
    struct store_fetch *fetch;
    struct got got;
};

static void fetch_run(struct store_read_job *handle)
{
    struct fetch_job *job = (struct fetch_job *)handle;
    job->got = get_with(job->kv, job->kv->read, job->fetch->key);
}

/* An error ends the process from here, so that only the loop's thread reports damage. */
static void fetch_done(struct store_read_job *handle)
{
    struct fetch_job *job = (struct fetch_job *)handle;
    struct store_value value = {0};
    enum torc_status status = value_of(job->kv, job->got, &value);
    job->fetch->done(job->fetch, value.bytes);
    if (status == TORC_OK)
        store_value_release(&value);
    free(job);
}

void rocks_fetch(struct store_kv *store, struct store_fetch *fetch)
{
    struct rocks_kv *kv = rocks_of(store);
    struct fetch_job *job = assert_allocated(malloc(sizeof(*job)));
    *job = (struct fetch_job){
        .job = {.run = fetch_run, .done = fetch_done, .is_early = fetch->is_early},
        .kv = kv,
        .fetch = fetch};
    kv->get_count++;
    store_readers_submit(kv->readers, fetch->is_patient ? STORE_READ_PATIENT_GET : STORE_READ_GET,
                         &job->job);
}

void rocks_fetch_wait(struct store_kv *store)
{
    store_readers_wait(rocks_of(store)->readers);
}
