/*
 * Reads ranges of rows from RocksDB.
 *
 * When a caller asks whether an iterator is ready, a reader thread moves RocksDB's iterator and copies
 * the rows into a chunk. The loop returns the rows of one chunk while the thread fills the next:
 *
 *     no job ──submit──▶ a thread fills `ahead` ──done──▶ `ahead` is filled
 *        ▲                                                      │ `current` is used up
 *        └─────────────────── the chunks change places ◀────────┘
 *
 * While the job runs, only its thread uses `cursor` and `ahead`. If a caller does not ask, the loop
 * moves RocksDB's iterator itself. Both ways return the same rows, and may be mixed.
 */
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/log.h"
#include "shard/store/driver/read_options.h"
#include "shard/store/driver/rocks_int.h"

enum {
    LONG_WALK_SIZE = 4 << 20, /* See read_in_large_steps. */
    LONG_WALK_READ_SIZE = 256 << 10,
    /* Iterators share this memory for each of their two chunks, within the next two limits. Only a long
     * selection may pass the upper one. */
    CHUNKS_SIZE = 4 << 20,
    CHUNK_SIZE_MIN = 16 << 10,
    CHUNK_SIZE_MAX = 256 << 10,
    /* An iteration without a snapshot often ends after a few rows, like a SCAN. So its first chunk
     * has at most so many rows, and each further chunk CHUNK_GROWTH times as many. */
    FIRST_CHUNK_ROWS = 32,
    CHUNK_GROWTH = 4,
    CHUNK_ROWS_MAX = 8192,
};

/* The keys of store_iterator_select. A lookup uses the files' filters, so it costs less than a seek. */
struct selection {
    rocksdb_t *db;
    struct store_snapshot *snapshot;
    rocksdb_readoptions_t
        *options; /* The options of the cursor's `position`, which reads the ranges. */
    bool is_in_range;
    struct base_bytes keys;       /* The keys and ranges that were not begun yet. */
    struct base_bytes key;        /* The last key that was looked up, */
    rocksdb_pinnableslice_t *row; /* and its row, or NULL. */
    char *error;
    uint8_t copy[];
};

/* RocksDB's iterator, and what it points to. */
struct cursor {
    struct selection *selection; /* NULL: `position` reads all rows. */
    rocksdb_iterator_t *position;
    rocksdb_iterator_t *replaced; /* Not NULL: `position` has yet to seek this iterator's key. */
    struct base_bytes first;
    bool started;
    bool is_on_unread_row;
    size_t read_size;
};

struct chunk {
    uint8_t *memory;
    size_t capacity;
    struct base_bytes rows; /* The packed rows that were not returned yet. */
    bool is_full;           /* The next row did not fit. */
    /* The cursor is at the end, or on a row that fits no chunk. So the loop takes the next step from
     * the cursor, which does not read the disk for it. */
    bool cursor_follows;
};

enum ahead_state { AHEAD_EMPTY, AHEAD_FILLING, AHEAD_FILLED };

struct rocks_iterator {
    struct store_iterator iterator; /* First. */
    struct store_read_job job;
    struct rocks_kv *kv;
    const struct store_snapshot *snapshot;
    rocksdb_readoptions_t *options;
    struct cursor cursor;
    struct chunk current, ahead;
    enum ahead_state ahead_state;
    size_t chunk_rows_max;
    bool may_reopen;          /* It has a snapshot, and still reads block by block. */
    atomic_bool is_abandoned; /* It was freed while its job ran. */
    /* The first key, then the end key, which RocksDB reads during the iteration. */
    uint8_t bounds[];
};

/* ---- The cursor ---- */

static void selection_drop_row(struct selection *selection)
{
    if (selection->row != NULL)
        rocksdb_pinnableslice_destroy(selection->row);
    selection->row = NULL;
}

static void position_read(const struct cursor *cursor, struct base_bytes *ret_key,
                          struct base_bytes *ret_value)
{
    size_t size;
    const char *key = rocksdb_iter_key(cursor->position, &size);
    *ret_key = base_bytes_of(key, size);
    const char *value = rocksdb_iter_value(cursor->position, &size);
    *ret_value = base_bytes_of(value, size);
}

/* Call it when `position` has moved. */
static void range_check(struct cursor *cursor)
{
    cursor->selection->is_in_range = rocksdb_iter_valid(cursor->position);
    if (!cursor->selection->is_in_range)
        rocksdb_iter_get_error(cursor->position, &cursor->selection->error);
}

/* Begins the next key or range. False: there is none. An iterator points to the upper bound in its options, and takes a
 * new one at a seek. Without that bound, it would step over all deleted rows between two ranges. */
static bool selection_next(struct cursor *cursor)
{
    struct selection *selection = cursor->selection;
    struct base_bytes end;
    if (selection->error != NULL || !store_rows_next(&selection->keys, &selection->key, &end))
        return false;
    const char *key = (const char *)selection->key.data;
    if (end.size == 0) {
        selection->row = rocksdb_get_pinned(selection->db, selection->snapshot->options, key,
                                            selection->key.size, &selection->error);
        return true;
    }
    rocksdb_readoptions_set_iterate_upper_bound(selection->options, (const char *)end.data,
                                                end.size);
    rocksdb_iter_seek(cursor->position, key, selection->key.size);
    range_check(cursor);
    return true;
}

static bool selection_peek(struct cursor *cursor, struct base_bytes *ret_key,
                           struct base_bytes *ret_value)
{
    struct selection *selection = cursor->selection;
    size_t size;
    if (!cursor->is_on_unread_row)
        selection_drop_row(selection);
    if (!cursor->is_on_unread_row && selection->is_in_range) {
        rocksdb_iter_next(cursor->position);
        range_check(cursor);
    }
    do
        cursor->is_on_unread_row = selection->row != NULL || selection->is_in_range;
    while (!cursor->is_on_unread_row && selection_next(cursor));
    if (selection->is_in_range) {
        position_read(cursor, ret_key, ret_value);
    } else if (selection->row != NULL) {
        const char *value = rocksdb_pinnableslice_value(selection->row, &size);
        *ret_key = selection->key;
        *ret_value = base_bytes_of(value, size);
    }
    return cursor->is_on_unread_row;
}

/* Gets the first row that was not taken yet, and may wait for the disk. False: there is none. */
static bool cursor_peek(struct cursor *cursor, struct base_bytes *ret_key,
                        struct base_bytes *ret_value)
{
    size_t size;
    if (cursor->selection != NULL)
        return selection_peek(cursor, ret_key, ret_value);
    if (cursor->replaced != NULL) {
        const char *key = rocksdb_iter_key(cursor->replaced, &size);
        rocksdb_iter_seek(cursor->position, key, size);
        rocksdb_iter_destroy(cursor->replaced);
        cursor->replaced = NULL;
    }
    if (!cursor->started)
        rocksdb_iter_seek(cursor->position, (const char *)cursor->first.data, cursor->first.size);
    else if (!cursor->is_on_unread_row && rocksdb_iter_valid(cursor->position))
        rocksdb_iter_next(cursor->position);
    cursor->started = true;
    cursor->is_on_unread_row = rocksdb_iter_valid(cursor->position);
    if (cursor->is_on_unread_row)
        position_read(cursor, ret_key, ret_value);
    return cursor->is_on_unread_row;
}

static void cursor_take(struct cursor *cursor, struct base_bytes key, struct base_bytes value)
{
    cursor->is_on_unread_row = false;
    cursor->read_size += key.size + value.size;
}

/* An iterator becomes invalid both at the end and after an error, so ask RocksDB which it was. */
static enum torc_status iterator_end(const struct rocks_iterator *iterator)
{
    char *error = NULL;
    const struct selection *selection = iterator->cursor.selection;
    if (selection == NULL)
        rocksdb_iter_get_error(iterator->cursor.position, &error);
    else if (selection->error != NULL)
        error = assert_allocated(strdup(selection->error));
    if (error == NULL)
        return TORC_NOT_FOUND;
    const struct rocks_kv *kv = iterator->kv;
    if (kv->damaged != NULL && rocks_error_is(error, ROCKS_DAMAGE))
        kv->damaged(kv->damaged_context, error);
    char text[1024];
    base_log(BASE_LOG_ERROR, "state_iteration_damaged", "error=%s",
             base_log_quote(text, sizeof(text), error, strlen(error)));
    rocksdb_free(error);
    return TORC_DAMAGED;
}

/* RocksDB makes a system call for each block, unless it is told a size to read. A short walk would
 * read that much of every level in vain, so only a walk that has proved long is opened again.
 *
 * Only the loop may call this, because the snapshot may be released while a job runs. RocksDB needs
 * the snapshot only to create an iterator, which then keeps its own files and memtables alive. */
static void read_in_large_steps(struct rocks_iterator *iterator)
{
    struct cursor *cursor = &iterator->cursor;
    if (!iterator->may_reopen || cursor->read_size < LONG_WALK_SIZE ||
        !rocksdb_iter_valid(cursor->position))
        return;
    rocksdb_readoptions_set_readahead_size(iterator->options, LONG_WALK_READ_SIZE);
    cursor->replaced = cursor->position;
    cursor->position = rocksdb_create_iterator(iterator->kv->db, iterator->options);
    iterator->may_reopen = false;
}

/* ---- Reading ahead ---- */

static struct rocks_iterator *iterator_of(struct store_read_job *job)
{
    return (struct rocks_iterator *)(void *)((char *)job - offsetof(struct rocks_iterator, job));
}

void rocks_snapshot_release(struct store_kv *store, struct store_snapshot *snapshot)
{
    struct rocks_kv *kv = rocks_of(store);
    TORC_ASSERT(kv->snapshots_out > 0);
    if (--snapshot->users > 0)
        return;
    kv->snapshots_out--;
    rocksdb_readoptions_destroy(snapshot->options);
    rocksdb_release_snapshot(kv->db, snapshot->snapshot);
    free(snapshot);
}

static void destroy(struct rocks_iterator *iterator)
{
    struct selection *selection = iterator->cursor.selection;
    if (selection != NULL) {
        selection_drop_row(selection);
        rocksdb_free(selection->error);
        rocks_snapshot_release(&iterator->kv->kv, selection->snapshot);
        free(selection);
    }
    if (iterator->cursor.replaced != NULL)
        rocksdb_iter_destroy(iterator->cursor.replaced);
    rocksdb_iter_destroy(iterator->cursor.position);
    rocksdb_readoptions_destroy(iterator->options);
    free(iterator->current.memory);
    free(iterator->ahead.memory);
    free(iterator);
}

/* Runs in a reader thread. */
static void fill(struct store_read_job *job)
{
    struct rocks_iterator *iterator = iterator_of(job);
    struct chunk *chunk = &iterator->ahead;
    struct base_bytes key, value;
    size_t used = 0;
    for (size_t rows = 0; rows < iterator->chunk_rows_max && !iterator->is_abandoned; rows++) {
        if (!cursor_peek(&iterator->cursor, &key, &value)) {
            chunk->cursor_follows = true;
            break;
        }
        size_t size = STORE_ROW_HEAD_SIZE + key.size + value.size;
        chunk->cursor_follows = size > chunk->capacity;
        chunk->is_full = size > chunk->capacity - used;
        if (chunk->is_full)
            break;
        uint8_t *at = chunk->memory + used;
        base_put_le32(at, (uint32_t)key.size);
        base_put_le32(at + 4, (uint32_t)value.size);
        memcpy(at + STORE_ROW_HEAD_SIZE, key.data, key.size);
        if (value.size > 0)
            memcpy(at + STORE_ROW_HEAD_SIZE + key.size, value.data, value.size);
        used += size;
        cursor_take(&iterator->cursor, key, value);
    }
    chunk->rows = base_bytes_of(chunk->memory, used);
}

static void filled(struct store_read_job *job)
{
    struct rocks_iterator *iterator = iterator_of(job);
    iterator->ahead_state = AHEAD_FILLED;
    if (iterator->chunk_rows_max < CHUNK_ROWS_MAX)
        iterator->chunk_rows_max *= CHUNK_GROWTH;
    if (iterator->is_abandoned)
        destroy(iterator);
}

static void read_ahead(struct rocks_iterator *iterator)
{
    TORC_ASSERT(iterator->ahead_state == AHEAD_EMPTY);
    /* A chunk costs a turn of the loop, and under load one turn applies megabytes. The recorder reads these by
     * selections, so with small chunks it would fall behind. The keys of a selection bound its work. */
    bool is_long_selection = iterator->cursor.selection != NULL && iterator->current.is_full;
    size_t capacity = is_long_selection ? CHUNKS_SIZE : CHUNK_SIZE_MAX;
    while (capacity > CHUNK_SIZE_MIN && capacity * iterator->kv->iterators_out > CHUNKS_SIZE)
        capacity /= 2;
    uint8_t *memory = iterator->ahead.memory;
    if (iterator->ahead.capacity != capacity) {
        free(memory);
        memory = assert_allocated(malloc(capacity));
    }
    iterator->ahead = (struct chunk){.memory = memory, .capacity = capacity};
    iterator->ahead_state = AHEAD_FILLING;
    read_in_large_steps(iterator);
    store_readers_submit(iterator->kv->readers, STORE_READ_WALK, &iterator->job);
}

/* Whether the next step needs no disk. Takes the filled chunk if the current one is used up. */
static bool has_next(struct rocks_iterator *iterator)
{
    if (iterator->current.rows.size > 0 || iterator->current.cursor_follows)
        return true;
    if (iterator->ahead_state != AHEAD_FILLED)
        return false;
    struct chunk used_up = iterator->current;
    iterator->current = iterator->ahead;
    iterator->ahead = used_up;
    iterator->ahead_state = AHEAD_EMPTY;
    /* Only an iteration that has proved long is worth a chunk that its caller may never ask for. */
    bool is_long = iterator->current.is_full || iterator->chunk_rows_max == CHUNK_ROWS_MAX;
    if (is_long && !iterator->current.cursor_follows)
        read_ahead(iterator);
    return true;
}

/* ---- The functions of the table ---- */

struct store_iterator *rocks_iterate(struct store_kv *store, const struct store_snapshot *snapshot,
                                     struct base_bytes first, struct base_bytes end)
{
    struct rocks_kv *kv = rocks_of(store);
    struct rocks_iterator *iterator =
        assert_allocated(calloc(1, sizeof(*iterator) + first.size + end.size));
    iterator->iterator.table = store->table;
    iterator->job = (struct store_read_job){.run = fill, .done = filled};
    iterator->kv = kv;
    iterator->snapshot = snapshot;
    iterator->may_reopen = snapshot != NULL;
    iterator->chunk_rows_max = snapshot != NULL ? CHUNK_ROWS_MAX : FIRST_CHUNK_ROWS;
    iterator->cursor.first = base_bytes_of(iterator->bounds, first.size);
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
    iterator->cursor.position = rocksdb_create_iterator(kv->db, iterator->options);
    kv->iterators_out++;
    return &iterator->iterator;
}

void rocks_iterator_select(struct store_iterator *handle, struct base_bytes keys)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    TORC_ASSERT(iterator->snapshot != NULL && iterator->cursor.selection == NULL);
    TORC_ASSERT(iterator->ahead_state == AHEAD_EMPTY && !iterator->cursor.started);
    struct selection *selection = assert_allocated(malloc(sizeof(*selection) + keys.size));
    *selection =
        (struct selection){.db = iterator->kv->db,
                           .options = iterator->options,
                           .snapshot = (struct store_snapshot *)(uintptr_t)iterator->snapshot,
                           .keys = base_bytes_of(selection->copy, keys.size)};
    memcpy(selection->copy, keys.data, keys.size);
    selection->snapshot->users++;
    iterator->cursor.selection = selection;
    iterator->may_reopen = false;
}

bool rocks_iterator_is_ready(struct store_iterator *handle)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    if (has_next(iterator))
        return true;
    if (iterator->ahead_state == AHEAD_EMPTY)
        read_ahead(iterator);
    return false;
}

enum torc_status rocks_iterator_next(struct store_iterator *handle, struct base_bytes *ret_key,
                                     struct base_bytes *ret_value)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    while (!has_next(iterator) && iterator->ahead_state == AHEAD_FILLING)
        store_readers_wait(iterator->kv->readers);
    if (store_rows_next(&iterator->current.rows, ret_key, ret_value))
        return TORC_OK;
    TORC_ASSERT(iterator->ahead_state == AHEAD_EMPTY);
    if (!iterator->current.cursor_follows)
        read_in_large_steps(iterator);
    bool has_row = cursor_peek(&iterator->cursor, ret_key, ret_value);
    iterator->current.cursor_follows = !has_row;
    if (!has_row)
        return iterator_end(iterator);
    cursor_take(&iterator->cursor, *ret_key, *ret_value);
    return TORC_OK;
}

void rocks_iterator_free(struct store_iterator *handle)
{
    struct rocks_iterator *iterator = (struct rocks_iterator *)handle;
    TORC_ASSERT(iterator->kv->iterators_out > 0);
    iterator->kv->iterators_out--;
    if (iterator->ahead_state == AHEAD_FILLING)
        iterator->is_abandoned = true;
    else
        destroy(iterator);
}
