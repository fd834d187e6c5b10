/* Reads ranges of rows from RocksDB. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "store/driver/read_options.h"
#include "store/driver/rocks_int.h"

enum {
    LONG_WALK_SIZE = 4 << 20, /* See read_in_large_steps. */
    LONG_WALK_READ_SIZE = 256 << 10,
};

struct rocks_iterator {
    struct store_iterator iterator; /* First. */
    struct rocks_kv *kv;
    rocksdb_readoptions_t *options;
    rocksdb_iterator_t *position;
    bool started;
    bool may_reopen; /* It has a snapshot, and still reads block by block. */
    size_t read_size;
    size_t first_size, end_size;
    /* The first key, then the end key, which RocksDB reads during the iteration. */
    uint8_t bounds[];
};

struct store_iterator *rocks_iterate(struct store_kv *store, const struct store_snapshot *snapshot,
                                     struct base_bytes first, struct base_bytes end)
{
    struct rocks_kv *kv = rocks_of(store);
    struct rocks_iterator *iterator =
        assert_allocated(calloc(1, sizeof(*iterator) + first.size + end.size));
    iterator->iterator.table = store->table;
    iterator->kv = kv;
    iterator->may_reopen = snapshot != NULL;
    iterator->first_size = first.size;
    iterator->end_size = end.size;
    if (first.size > 0)
        memcpy(iterator->bounds, first.data, first.size);
    if (end.size > 0)
        memcpy(iterator->bounds + first.size, end.data, end.size);
    iterator->options = store_read_options_new();
    if (snapshot != NULL)
        rocksdb_readoptions_set_snapshot(iterator->options, snapshot->snapshot);
    /* A walk reads each block once, and would push the blocks of clients' reads out of the cache. */
    if (first.size > 0 && first.data[0] <= kv->bulk_key)
        rocksdb_readoptions_set_fill_cache(iterator->options, 0);
    if (end.size > 0)
        rocksdb_readoptions_set_iterate_upper_bound(
            iterator->options, (const char *)iterator->bounds + first.size, end.size);
    iterator->position = rocksdb_create_iterator(kv->db, iterator->options);
    kv->iterators_out++;
    return &iterator->iterator;
}

/* An iterator becomes invalid both at the end and after an error, so ask RocksDB which it was. */
static enum torc_status iterator_end(const struct rocks_iterator *iterator)
{
    char *error = NULL;
    rocksdb_iter_get_error(iterator->position, &error);
    if (error == NULL)
        return TORC_NOT_FOUND;
    const struct rocks_kv *kv = iterator->kv;
    if (kv->damaged != NULL && rocks_is_damage(error))
        kv->damaged(kv->damaged_context, error);
    char text[1024];
    base_log(BASE_LOG_ERROR, "state_iteration_damaged", "error=%s",
             base_log_quote(text, sizeof(text), error, strlen(error)));
    rocksdb_free(error);
    return TORC_DAMAGED;
}

/* RocksDB makes a system call for each block, unless it is told a size to read. A short walk would
 * read that much of every level in vain, so only a walk that has proved long is opened again. */
static void read_in_large_steps(struct rocks_iterator *iterator)
{
    size_t size;
    rocksdb_iterator_t *old = iterator->position;
    const char *key = rocksdb_iter_key(old, &size);
    rocksdb_readoptions_set_readahead_size(iterator->options, LONG_WALK_READ_SIZE);
    iterator->position = rocksdb_create_iterator(iterator->kv->db, iterator->options);
    rocksdb_iter_seek(iterator->position, key, size);
    rocksdb_iter_destroy(old);
    iterator->may_reopen = false;
}

bool rocks_iterator_is_ready(struct store_iterator *handle)
{
    (void)handle;
    return true;
}

enum torc_status rocks_iterator_next(struct store_iterator *handle, struct base_bytes *ret_key,
                                     struct base_bytes *ret_value)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    if (iterator->may_reopen && iterator->read_size >= LONG_WALK_SIZE)
        read_in_large_steps(iterator);
    if (!iterator->started)
        rocksdb_iter_seek(iterator->position, (const char *)iterator->bounds, iterator->first_size);
    else if (rocksdb_iter_valid(iterator->position))
        rocksdb_iter_next(iterator->position);
    iterator->started = true;
    if (!rocksdb_iter_valid(iterator->position))
        return iterator_end(iterator);
    size_t size;
    const char *key = rocksdb_iter_key(iterator->position, &size);
    *ret_key = base_bytes_of(key, size);
    const char *value = rocksdb_iter_value(iterator->position, &size);
    *ret_value = base_bytes_of(value, size);
    iterator->read_size += ret_key->size + size;
    return TORC_OK;
}

void rocks_iterator_free(struct store_iterator *handle)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    TORC_ASSERT(iterator->kv->iterators_out > 0);
    iterator->kv->iterators_out--;
    rocksdb_iter_destroy(iterator->position);
    rocksdb_readoptions_destroy(iterator->options);
    free(iterator);
}
