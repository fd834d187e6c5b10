#include "shard/snapshot/rows.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/keys.h"

/* One batch deletes at most this much, so that the turn stays short. */
enum { DELETE_ROWS_MAX = 256, DELETE_BYTES_MAX = 1 << 20 };

/* A node that starts looks for leftover rows only in the last space, so that one is emptied last. */
static const char spaces[] = SHARD_KEY_SPACES;
enum { SPACE_COUNT = sizeof(spaces) - 1 };

bool snapshot_key_is_of(struct base_bytes key, uint32_t group)
{
    return key.size > SHARD_KEY_SPACE_SIZE && memchr(spaces, key.data[0], SPACE_COUNT) != NULL &&
           base_get_be32(key.data + 1) == group;
}

bool snapshot_key_is_start(struct base_bytes key)
{
    if (key.size != SHARD_KEY_STATE_SIZE || key.data[0] != 'g')
        return false;
    uint8_t letter = key.data[SHARD_KEY_SPACE_SIZE];
    return letter == 'a' || letter == 'i' || letter == 'n';
}

void snapshot_key_set(struct snapshot_key *key, const struct base_allocator *allocator,
                      struct base_bytes bytes)
{
    /* The byte behind the key makes the next higher key, where a walk goes on. */
    key->data = base_array_reserve(allocator, key->data, &key->capacity, bytes.size + 1, 1);
    if (bytes.size > 0)
        memcpy(key->data, bytes.data, bytes.size);
    key->data[bytes.size] = 0;
    key->size = bytes.size;
}

void snapshot_key_fini(struct snapshot_key *key, const struct base_allocator *allocator)
{
    base_array_free(allocator, key->data, &key->capacity, 1);
    *key = (struct snapshot_key){0};
}

void snapshot_row_pack(struct base_bytes key, struct base_bytes value, size_t offset, size_t size,
                       uint8_t *at)
{
    uint8_t head[STORE_ROW_HEAD_SIZE];
    base_put_le32(head, (uint32_t)key.size);
    base_put_le32(head + 4, (uint32_t)value.size);
    const struct base_bytes fields[] = {base_bytes_of(head, sizeof(head)), key, value};
    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        size_t skipped = offset < fields[i].size ? offset : fields[i].size;
        size_t taken = fields[i].size - skipped < size ? fields[i].size - skipped : size;
        if (taken > 0)
            memcpy(at, fields[i].data + skipped, taken);
        offset -= skipped;
        size -= taken;
        at += taken;
    }
    TORC_ASSERT(size == 0);
}

/* ---- Walking ---- */

static struct store_iterator *open_space(const struct snapshot_walk *walk)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, spaces[walk->space], walk->group);
    shard_key_space_end_write(end, spaces[walk->space], walk->group);
    struct base_bytes from = base_bytes_of(first, sizeof(first));
    if (walk->last.size > 0 && walk->last.data[0] == first[0])
        from = base_bytes_of(walk->last.data, walk->last.size + 1);
    return store_kv_iterate(walk->kv, walk->view, from, base_bytes_of(end, sizeof(end)));
}

static void close_iterator(struct snapshot_walk *walk)
{
    store_iterator_free(walk->iterator);
    walk->iterator = NULL;
    walk->iterator_size = 0;
}

enum torc_status snapshot_walk_next(struct snapshot_walk *walk, struct base_bytes *ret_key,
                                    struct base_bytes *ret_value)
{
    if (walk->iterator_size >= SNAPSHOT_ITERATOR_SIZE_MAX)
        close_iterator(walk);
    for (; walk->space < SPACE_COUNT; walk->space++) {
        if (walk->iterator == NULL)
            walk->iterator = open_space(walk);
        if (!store_iterator_is_ready(walk->iterator))
            return TORC_IO;
        enum torc_status status = store_iterator_next(walk->iterator, ret_key, ret_value);
        if (status == TORC_OK) {
            snapshot_key_set(&walk->last, walk->allocator, *ret_key);
            walk->iterator_size += ret_key->size + ret_value->size;
        }
        if (status != TORC_NOT_FOUND)
            return status;
        close_iterator(walk);
    }
    return TORC_NOT_FOUND;
}

bool snapshot_walk_is_waiting(const struct snapshot_walk *walk)
{
    return walk->iterator != NULL && !store_iterator_is_ready(walk->iterator);
}

void snapshot_walk_seek(struct snapshot_walk *walk, struct base_bytes key)
{
    /* From another group's key on, the walk would cover all groups in between. */
    TORC_ASSERT(key.size == 0 || snapshot_key_is_of(key, walk->group));
    close_iterator(walk);
    snapshot_key_set(&walk->last, walk->allocator, key);
    walk->space = 0;
    while (key.size > 0 && spaces[walk->space] != (char)key.data[0])
        walk->space++;
}

void snapshot_walk_fini(struct snapshot_walk *walk)
{
    close_iterator(walk);
    snapshot_key_fini(&walk->last, walk->allocator);
}

/* ---- Deleting ---- */

enum torc_status snapshot_walk_delete(struct snapshot_walk *walk, bool keep_start)
{
    TORC_ASSERT(walk->view == NULL);
    struct snapshot_key before = {0};
    snapshot_key_set(&before, walk->allocator, base_bytes_of(walk->last.data, walk->last.size));
    struct store_batch *batch = store_batch_new(walk->allocator);
    struct base_bytes key, value;
    size_t bytes = 0;
    enum torc_status status = TORC_OK;
    while (store_batch_count(batch) < DELETE_ROWS_MAX && bytes < DELETE_BYTES_MAX &&
           (status = snapshot_walk_next(walk, &key, &value)) == TORC_OK) {
        if (keep_start && (snapshot_key_is_start(key) || TORC_MUTANT(SNAPSHOT_OLD_ROWS_KEPT)))
            continue;
        store_batch_delete(batch, key);
        bytes += key.size + value.size;
    }
    if (status == TORC_DAMAGED)
        close_iterator(walk);
    if (store_batch_count(batch) > 0 && store_kv_write(walk->kv, batch) != TORC_OK) {
        snapshot_walk_seek(walk, base_bytes_of(before.data, before.size));
        status = TORC_BUSY;
    }
    store_batch_free(batch);
    snapshot_key_fini(&before, walk->allocator);
    return status;
}
