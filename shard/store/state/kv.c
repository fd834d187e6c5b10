#include "shard/store/state/kv.h"

#include "lib/base/assert.h"
#include "shard/store/state/kv_int.h"

enum torc_status store_kv_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                              struct base_bytes key, struct store_value *ret_value)
{
    TORC_ASSERT(key.size > 0);
    enum torc_status status = kv->table->get(kv, snapshot, key, ret_value);
    TORC_ASSERT(status == TORC_OK || status == TORC_NOT_FOUND);
    return status;
}

void store_kv_expect(struct store_kv *kv, struct base_bytes key)
{
    if (kv->table->expect != NULL)
        kv->table->expect(kv, key);
}

enum torc_status store_kv_try_get(struct store_kv *kv, struct store_hold *hold,
                                  struct base_bytes key, struct store_value *ret_value)
{
    if (hold == NULL || kv->table->try_get == NULL)
        return store_kv_get(kv, NULL, key, ret_value);
    TORC_ASSERT(key.size > 0);
    enum torc_status status = kv->table->try_get(kv, hold, key, ret_value);
    TORC_ASSERT(status == TORC_OK || status == TORC_NOT_FOUND || status == TORC_IO);
    return status;
}

enum torc_status store_kv_get_flushed(struct store_kv *kv, struct base_bytes key,
                                      struct store_value *ret_value)
{
    TORC_ASSERT(key.size > 0);
    enum torc_status status = kv->table->get_flushed(kv, key, ret_value);
    TORC_ASSERT(status == TORC_OK || status == TORC_NOT_FOUND);
    return status;
}

void store_value_release(struct store_value *value)
{
    TORC_ASSERT(value->release != NULL);
    value->release(value->handle);
    *value = (struct store_value){0};
}

enum torc_status store_kv_write(struct store_kv *kv, const struct store_batch *batch)
{
    enum torc_status status = kv->table->write(kv, batch);
    TORC_ASSERT(status == TORC_OK || status == TORC_BUSY || status == TORC_FULL);
    return status;
}

struct store_snapshot *store_kv_snapshot(struct store_kv *kv)
{
    return kv->table->snapshot(kv);
}

void store_snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot)
{
    if (snapshot != NULL)
        kv->table->snapshot_release(kv, snapshot);
}

struct store_iterator *store_kv_iterate(struct store_kv *kv, const struct store_snapshot *snapshot,
                                        struct base_bytes first, struct base_bytes end)
{
    return kv->table->iterate(kv, snapshot, first, end);
}

void store_iterator_select(struct store_iterator *iterator, struct base_bytes keys)
{
    TORC_ASSERT(keys.size > STORE_ROW_HEAD_SIZE);
    iterator->table->iterator_select(iterator, keys);
}

bool store_selection_has(struct base_bytes *keys, struct base_bytes key)
{
    for (struct base_bytes rest = *keys, first, end; store_rows_next(&rest, &first, &end);
         *keys = rest) {
        int order = base_bytes_compare(key, first);
        if (order <= 0 || (end.size > 0 && base_bytes_compare(key, end) < 0))
            return order >= 0;
    }
    return false;
}

bool store_iterator_is_ready(struct store_iterator *iterator)
{
    return iterator->table->iterator_is_ready(iterator);
}

enum torc_status store_iterator_next(struct store_iterator *iterator, struct base_bytes *ret_key,
                                     struct base_bytes *ret_value)
{
    enum torc_status status = iterator->table->iterator_next(iterator, ret_key, ret_value);
    TORC_ASSERT(status == TORC_OK || status == TORC_NOT_FOUND || status == TORC_DAMAGED);
    return status;
}

void store_iterator_free(struct store_iterator *iterator)
{
    if (iterator != NULL)
        iterator->table->iterator_free(iterator);
}

void store_kv_flush(struct store_kv *kv)
{
    kv->table->flush(kv);
}

size_t store_kv_unflushed_size(struct store_kv *kv)
{
    return kv->table->unflushed_size(kv);
}

void store_kv_close(struct store_kv *kv)
{
    if (kv != NULL)
        kv->table->close(kv);
}

bool store_rows_next(struct base_bytes *rows, struct base_bytes *ret_key,
                     struct base_bytes *ret_value)
{
    if (rows->size < STORE_ROW_HEAD_SIZE)
        return false;
    uint64_t key_size = base_get_le32(rows->data), value_size = base_get_le32(rows->data + 4);
    uint64_t size = STORE_ROW_HEAD_SIZE + key_size + value_size;
    if (size > rows->size)
        return false;
    *ret_key = base_bytes_of(rows->data + STORE_ROW_HEAD_SIZE, key_size);
    *ret_value = base_bytes_of(ret_key->data + key_size, value_size);
    *rows = base_bytes_of(rows->data + size, rows->size - size);
    return true;
}

struct store_load *store_kv_load(struct store_kv *kv)
{
    return kv->table->load(kv);
}

enum torc_status store_load_add(struct store_load *load, struct base_bytes rows)
{
    TORC_ASSERT(rows.size > STORE_ROW_HEAD_SIZE);
    return load->table->load_add(load, rows);
}

enum torc_status store_load_finish(struct store_load *load)
{
    return load->table->load_finish(load);
}

void store_load_free(struct store_load *load)
{
    if (load != NULL)
        load->table->load_free(load);
}
