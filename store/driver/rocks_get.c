/* Reads single rows from RocksDB. */
#include "store/driver/rocks_int.h"

static void rocks_value_release(void *handle)
{
    rocksdb_pinnableslice_destroy(handle);
}

static enum torc_status get_with(struct rocks_kv *kv, const rocksdb_readoptions_t *options,
                                 struct base_bytes key, struct store_value *ret_value)
{
    char *error = NULL;
    rocksdb_pinnableslice_t *pinned =
        rocksdb_get_pinned(kv->db, options, (const char *)key.data, key.size, &error);
    rocks_die_on_error(kv, "get", error);
    if (pinned == NULL)
        return TORC_NOT_FOUND;
    size_t size;
    const char *data = rocksdb_pinnableslice_value(pinned, &size);
    *ret_value = (struct store_value){base_bytes_of(data, size), rocks_value_release, pinned};
    return TORC_OK;
}

enum torc_status rocks_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                           struct base_bytes key, struct store_value *ret_value)
{
    return get_with(rocks_of(kv), snapshot == NULL ? rocks_of(kv)->read : snapshot->options, key,
                    ret_value);
}

enum torc_status rocks_get_flushed(struct store_kv *kv, struct base_bytes key,
                                   struct store_value *ret_value)
{
    return get_with(rocks_of(kv), rocks_of(kv)->read_flushed, key, ret_value);
}
