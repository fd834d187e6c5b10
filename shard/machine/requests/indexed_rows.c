#include "shard/machine/requests/indexed_rows.h"

#include "lib/base/hash.h"
#include "lib/base/mutant.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/names_int.h"

/*
 * An index has the names of each slice in their own order, and a cursor is a token. So for each *run* of slices, this file
 * reads all matching names, sorts them by token, and then looks up as many of their rows as the caller takes.
 *
 * A run takes two rounds through a reading thread, which cost several times as much as a seek. So the first run has one
 * slice, and runs grow while they have few matches.
 *
 * A slice with very many matches is *crowded*. Each page of a scan would read all its names again, while a walk over
 * its keys finds a page of matches soon. The caller walks there.
 */
enum {
    SLICES_MAX = 1 << SHARD_SLICE_BITS_MAX,
    SEEKS_MAX = 4,       /* After the first runs, so many are under way, for a slow disk. */
    RUN_SLICES_MAX = 32, /* A longer job would delay other walks. */
    RUN_NAMES_FEW = 256,
    /* No slice is crowded with so few names, and each is with more than the next two limits. */
    NAMES_MIN = 4,
    NAMES_MAX = 16384,
    NAMES_BYTES_MAX = 1 << 20,
    ROWS_PER_LOOKUP = 4, /* A lookup costs at least as much as a walk over so many rows. */
    ROWS_PER_SEEK = 16,  /* A seek costs about as much as one over so many. */
    LOOKUPS_MAX = 1024,  /* The rows that one iterator looks up. */
    CROWDED_USES = 64,   /* So many later pages take a slice for crowded without a look. */
};

struct seek {
    uint32_t slice, slice_count; /* The first slice of the run, and how many with keys it has. */
    uint64_t key_count;
    struct store_iterator *names;
};

struct shard_indexed_rows {
    struct shard_machine *machine;
    struct shard_indexed_query query;
    uint64_t number; /* That of the index. */
    unsigned slice_bits;
    uint32_t key_counts[SLICES_MAX]; /* The keys of each slice's owned vnodes. */
    struct store_snapshot *view;     /* NULL: it is known that a walk costs less. */

    struct seek seeks[SEEKS_MAX]; /* The first one is for the present run. */
    uint32_t seek_count, seeks_wanted, run_slices;
    uint32_t next_slice; /* No seek has begun from this slice on. */
    uint32_t slices_done;

    /* The present run. */
    uint64_t name_count, names_size;
    struct store_batch *keys; /* The keys in the store of its matches. */
    bool has_all_keys;
    size_t keys_cursor;
    struct store_iterator *lookups; /* NULL: none are under way. */
    struct base_builder buffer, ranges;
};

/* ---- Slices ---- */

static uint32_t slice_of(const struct shard_indexed_rows *rows, uint64_t token)
{
    return ring_vnode(token, rows->slice_bits);
}

static void keys_count(struct shard_indexed_rows *rows)
{
    const struct shard_machine *machine = rows->machine;
    unsigned bits = machine->config.vnode_bits;
    uint32_t vnode = ring_vnode(rows->query.first, bits);
    uint32_t last = ring_vnode(rows->query.end - 1, bits);
    for (; vnode <= last && shard_vnode_next_owned(machine, vnode, &vnode) && vnode <= last;
         vnode++) {
        uint32_t *count = &rows->key_counts[vnode >> (bits - rows->slice_bits)];
        uint64_t sum = *count + shard_sums_of_part(machine->sums, SHARD_PART_VNODES + vnode).rows;
        *count = sum < UINT32_MAX ? (uint32_t)sum : UINT32_MAX;
    }
}

/* Returns false if no further slice has keys. */
static bool next_slice_find(struct shard_indexed_rows *rows)
{
    while (rows->next_slice < SLICES_MAX && rows->key_counts[rows->next_slice] == 0)
        rows->next_slice++;
    return rows->next_slice < SLICES_MAX;
}

/* Whether the slices have so few keys that a walk costs less than their seeks. One run of seeks is cheap in any case. */
static bool are_slices_small(const struct shard_indexed_rows *rows)
{
    uint64_t slices = 0, keys = 0;
    for (uint32_t slice = 0; slice < SLICES_MAX; slice++) {
        slices += rows->key_counts[slice] > 0;
        keys += rows->key_counts[slice];
    }
    return slices > RUN_SLICES_MAX && keys < slices * ROWS_PER_SEEK;
}

/* With m matches among n keys, a walk reads wanted * n / m rows for a page, and the index reads m. */
static bool is_crowded(const struct shard_indexed_rows *rows)
{
    uint64_t names = rows->name_count, keys = rows->seeks[0].key_count;
    return names > NAMES_MIN &&
           (names * names > rows->query.wanted * keys || names * ROWS_PER_LOOKUP > keys ||
            names > NAMES_MAX || rows->names_size > NAMES_BYTES_MAX);
}

/* Returns the place at which the machine remembers the last crowded slice of such a scan. NULL: it has no index any more. */
static struct shard_crowded_slice *crowded_place(const struct shard_indexed_rows *rows,
                                                 uint64_t *ret_scan)
{
    struct shard_names *names = rows->machine->names;
    *ret_scan =
        base_hash_seeded(rows->query.prefix, rows->query.wanted << 8 | rows->query.database);
    return names == NULL ? NULL : &names->crowded[*ret_scan % SHARD_CROWDED_SLICES];
}

static void crowded_remember(const struct shard_indexed_rows *rows)
{
    uint64_t scan;
    struct shard_crowded_slice *place = crowded_place(rows, &scan);
    if (place != NULL && rows->seeks[0].slice_count == 1) /* The next page tries shorter runs. */
        *place = (struct shard_crowded_slice){scan, rows->seeks[0].slice, CROWDED_USES};
}

static bool was_crowded(const struct shard_indexed_rows *rows, uint32_t slice)
{
    uint64_t scan;
    struct shard_crowded_slice *place = crowded_place(rows, &scan);
    if (place->scan != scan || place->slice != slice || place->uses_left == 0)
        return false;
    place->uses_left--;
    return true;
}

/* ---- Names ---- */

/* Selects the names with the prefix in the next slice. */
static void range_add(struct shard_indexed_rows *rows)
{
    const struct shard_name prefix = {.group = rows->machine->config.group,
                                      .number = rows->number,
                                      .slice = (uint8_t)rows->next_slice,
                                      .database = rows->query.database,
                                      .name = rows->query.prefix};
    struct base_bytes first = shard_name_key_write(&rows->buffer, &prefix), end = first;
    while (end.data[end.size - 1] == UINT8_MAX)
        end.size--;
    uint8_t *head = base_builder_grow(&rows->ranges, STORE_ROW_HEAD_SIZE);
    base_put_le32(head, (uint32_t)first.size);
    base_put_le32(head + 4, (uint32_t)end.size);
    base_builder_append(&rows->ranges, first);
    base_builder_append(&rows->ranges, end);
    rows->ranges.data[rows->ranges.size - 1]++;
}

/* Returns an iterator over the selected rows of one of the group's spaces. */
static struct store_iterator *selection_open(const struct shard_indexed_rows *rows, char space,
                                             const struct base_builder *selection)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE], end[SHARD_KEY_SPACE_SIZE];
    shard_key_space_write(first, space, rows->machine->config.group);
    shard_key_space_end_write(end, space, rows->machine->config.group);
    struct store_iterator *iterator =
        store_kv_iterate(rows->machine->kv, rows->view, base_bytes_of(first, sizeof(first)),
                         base_bytes_of(end, sizeof(end)));
    store_iterator_select(iterator, base_builder_bytes(selection));
    return iterator;
}

static void seek_begin(struct shard_indexed_rows *rows)
{
    struct seek *seek = &rows->seeks[rows->seek_count++];
    *seek = (struct seek){.slice = rows->next_slice};
    rows->ranges.size = 0;
    for (; seek->slice_count < rows->run_slices && next_slice_find(rows); seek->slice_count++) {
        range_add(rows);
        seek->key_count += rows->key_counts[rows->next_slice++];
    }
    seek->names = selection_open(rows, 'f', &rows->ranges);
    (void)store_iterator_is_ready(seek->names); /* A thread begins to read. */
}

static enum torc_status name_take(struct shard_indexed_rows *rows, struct base_bytes row_key)
{
    struct shard_machine *machine = rows->machine;
    struct shard_name name;
    if (shard_name_key_read(row_key, &name) != TORC_OK)
        return TORC_DAMAGED;
    rows->name_count++;
    rows->names_size += row_key.size;
    machine->rows_walked++;
    machine->work += row_key.size;
    uint8_t *at = base_builder_resize(&rows->buffer,
                                      SHARD_KEY_DATA_SIZE + BASE_KEY_HEAD_SIZE + name.name.size);
    struct base_bytes key = base_key_write(at + SHARD_KEY_DATA_SIZE, name.database, name.name);
    uint64_t token = ring_token(key, machine->config.vnode_bits);
    if (token < rows->query.first || token > rows->query.end - 1)
        return TORC_OK;
    shard_key_space_write(at, 'd', machine->config.group);
    base_put_be64(at + SHARD_KEY_SPACE_SIZE, token);
    store_batch_delete(rows->keys, base_bytes_of(at, SHARD_KEY_DATA_SIZE + key.size));
    return TORC_OK;
}

/* Reads the names of the present run. TORC_OK: it has all. TORC_FULL, TORC_IO, TORC_DAMAGED. */
static enum torc_status names_read(struct shard_indexed_rows *rows)
{
    struct base_bytes key, value;
    while (!is_crowded(rows)) {
        if (!store_iterator_is_ready(rows->seeks[0].names))
            return TORC_IO;
        enum torc_status status = store_iterator_next(rows->seeks[0].names, &key, &value);
        if (status == TORC_OK)
            status = name_take(rows, key);
        if (status == TORC_NOT_FOUND) {
            store_batch_sort(rows->keys);
            rows->has_all_keys = true;
            return TORC_OK;
        }
        if (status != TORC_OK)
            return status;
    }
    crowded_remember(rows);
    return TORC_FULL;
}

static void run_end(struct shard_indexed_rows *rows)
{
    rows->slices_done += rows->seeks[0].slice_count;
    if (rows->name_count > RUN_NAMES_FEW)
        rows->run_slices -= rows->run_slices / 2;
    else if (rows->run_slices < RUN_SLICES_MAX && rows->run_slices * SEEKS_MAX <= rows->slices_done)
        rows->run_slices *=
            2; /* The caller may stop, so read ahead only about as far as it has come. */
    store_iterator_free(rows->seeks[0].names);
    memmove(rows->seeks, rows->seeks + 1, --rows->seek_count * sizeof(rows->seeks[0]));
    store_batch_clear(rows->keys);
    rows->name_count = rows->names_size = rows->keys_cursor = 0;
    rows->has_all_keys = false;
    rows->seeks_wanted += rows->seeks_wanted < SEEKS_MAX;
}

/* ---- Rows ---- */

/* Returns false if all keys of the run were looked up. A caller sees one row more than it takes. */
static bool lookups_begin(struct shard_indexed_rows *rows)
{
    struct base_bytes key, none;
    rows->buffer.size = 0;
    for (uint64_t count = 0; count <= rows->query.wanted && count < LOOKUPS_MAX &&
                             store_batch_next(rows->keys, &rows->keys_cursor, &key, &none);
         count++) {
        base_put_le64(base_builder_grow(&rows->buffer, STORE_ROW_HEAD_SIZE), key.size);
        base_builder_append(&rows->buffer, key);
    }
    if (rows->buffer.size == 0)
        return false;
    rows->lookups = selection_open(rows, 'd', &rows->buffer);
    return true;
}

/* Gets the next row of the present run. TORC_NOT_FOUND: it has no more. */
static enum torc_status row_next(struct shard_indexed_rows *rows, struct base_bytes *ret_key,
                                 struct base_bytes *ret_value)
{
    while (rows->lookups != NULL || lookups_begin(rows)) {
        if (!store_iterator_is_ready(rows->lookups))
            return TORC_IO;
        enum torc_status status = store_iterator_next(rows->lookups, ret_key, ret_value);
        if (status != TORC_NOT_FOUND)
            return status;
        store_iterator_free(rows->lookups);
        rows->lookups = NULL;
    }
    return TORC_NOT_FOUND;
}

enum torc_status shard_indexed_rows_next(struct shard_indexed_rows *rows, bool hurries,
                                         struct base_bytes *ret_key, struct base_bytes *ret_value)
{
    if (rows->view == NULL)
        return TORC_FULL;
    for (;; run_end(rows)) {
        while (rows->seek_count < rows->seeks_wanted && next_slice_find(rows))
            seek_begin(rows);
        if (rows->seek_count == 0)
            return TORC_NOT_FOUND;
        if (hurries && rows->slices_done > 0 && !rows->has_all_keys)
            return TORC_FULL;
        enum torc_status status = rows->has_all_keys ? TORC_OK : names_read(rows);
        if (status == TORC_OK)
            status = row_next(rows, ret_key, ret_value);
        if (status != TORC_NOT_FOUND)
            return status;
    }
}

uint64_t shard_indexed_rows_reached(const struct shard_indexed_rows *rows)
{
    return rows->slices_done > 0 ? (uint64_t)rows->seeks[0].slice << 1 << (63 - rows->slice_bits)
                                 : 0;
}

uint32_t shard_indexed_rows_slices_done(const struct shard_indexed_rows *rows)
{
    return rows->slices_done;
}

bool shard_indexed_rows_are_ready(const struct shard_indexed_rows *rows)
{
    return store_iterator_is_ready(rows->lookups != NULL ? rows->lookups : rows->seeks[0].names);
}

/* ---- Lifecycle ---- */

/* Returns the number of a filled index that has all matches, or 0. */
static uint64_t index_find(const struct shard_indexes *indexes,
                           const struct shard_indexed_query *query)
{
    for (uint32_t i = 0; i < indexes->definitions.count; i++) {
        if ((indexes->states[i].is_filled || TORC_MUTANT(INDEX_USED_UNFILLED)) &&
            wire_index_covers(&indexes->definitions.list[i], query->database, query->prefix))
            return indexes->states[i].number;
    }
    return 0;
}

struct shard_indexed_rows *shard_indexed_rows_new(struct shard_machine *machine,
                                                  const struct shard_indexed_query *query)
{
    TORC_ASSERT(!machine->unwritten);
    uint64_t number = machine->names == NULL ? 0 : index_find(&machine->names->stored, query);
    if (number == 0)
        return NULL;
    struct shard_indexed_rows *rows = base_alloc(machine->allocator, sizeof(*rows));
    *rows = (struct shard_indexed_rows){.machine = machine,
                                        .query = *query,
                                        .number = number,
                                        .slice_bits = shard_slice_bits(machine->config.vnode_bits),
                                        .seeks_wanted = 1,
                                        .run_slices = 1,
                                        .keys = store_batch_new(machine->allocator),
                                        .buffer = base_builder_empty(machine->allocator),
                                        .ranges = base_builder_empty(machine->allocator)};
    rows->query.wanted = query->wanted < NAMES_MAX ? query->wanted : NAMES_MAX;
    rows->next_slice = slice_of(rows, query->first);
    keys_count(rows);
    if (!next_slice_find(rows) || (!are_slices_small(rows) && !was_crowded(rows, rows->next_slice)))
        rows->view = store_kv_snapshot(machine->kv);
    return rows;
}

void shard_indexed_rows_free(struct shard_indexed_rows *rows)
{
    if (rows == NULL)
        return;
    for (uint32_t i = 0; i < rows->seek_count; i++)
        store_iterator_free(rows->seeks[i].names);
    store_iterator_free(rows->lookups);
    store_snapshot_release(rows->machine->kv, rows->view);
    store_batch_free(rows->keys);
    base_builder_fini(&rows->buffer);
    base_builder_fini(&rows->ranges);
    base_free(rows->machine->allocator, rows, sizeof(*rows));
}
