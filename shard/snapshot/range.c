#include "shard/snapshot/range.h"

#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"
#include "shard/snapshot/rows.h"

enum { KNOWN_MAX = 4096 };

/* An iteration that lasts from one request to the next, so that the store reads ahead meanwhile. */
struct reading {
    struct store_iterator *iterator; /* NULL: there is none. */
    struct snapshot_key next, end;   /* A request with these keys goes on with the iteration. */
    size_t size;                     /* Bytes of the rows that the iterator has returned. */
    bool has_row; /* `key` and `value` are the row at `next`, borrowed from the iterator. */
    struct base_bytes key, value;
};

struct group_sums {
    uint32_t group;
    struct shard_sums *sums;
};

struct snapshot_range {
    const struct base_allocator *allocator;
    struct store_kv *kv;
    const struct store_snapshot *view;
    struct reading main, pieces;
    struct group_sums *known;
    size_t known_count, known_capacity;
    const struct shard_sums *sums; /* One of the known ones. NULL: no sum describes the range. */
    struct shard_sum unread;       /* The sum of the range, minus the rows that were returned. */
    uint8_t *rows;
    size_t size, capacity;
};

struct snapshot_range *snapshot_range_new(const struct base_allocator *allocator,
                                          struct store_kv *kv, const struct store_snapshot *view)
{
    struct snapshot_range *range = base_alloc(allocator, sizeof(*range));
    *range = (struct snapshot_range){.allocator = allocator, .kv = kv, .view = view};
    return range;
}

static void reading_close(struct reading *reading)
{
    store_iterator_free(reading->iterator);
    reading->iterator = NULL;
    reading->size = 0;
    reading->has_row = false;
}

static void reading_fini(struct reading *reading, const struct base_allocator *allocator)
{
    reading_close(reading);
    snapshot_key_fini(&reading->next, allocator);
    snapshot_key_fini(&reading->end, allocator);
}

/* Gets the row at `next`. TORC_OK, TORC_NOT_FOUND, TORC_IO, TORC_DAMAGED. */
static enum torc_status reading_peek(const struct snapshot_range *range, struct reading *reading)
{
    if (reading->has_row)
        return TORC_OK;
    if (reading->size >= SNAPSHOT_ITERATOR_SIZE_MAX)
        reading_close(reading);
    if (reading->iterator == NULL)
        reading->iterator = store_kv_iterate(range->kv, range->view,
                                             base_bytes_of(reading->next.data, reading->next.size),
                                             base_bytes_of(reading->end.data, reading->end.size));
    if (!store_iterator_is_ready(reading->iterator))
        return TORC_IO;
    enum torc_status status =
        store_iterator_next(reading->iterator, &reading->key, &reading->value);
    reading->has_row = status == TORC_OK;
    return status;
}

static void reading_take(const struct snapshot_range *range, struct reading *reading)
{
    reading->has_row = false;
    reading->size += reading->key.size + reading->value.size;
    snapshot_key_set(&reading->next, range->allocator, reading->key);
    reading->next.size++; /* Includes the zero byte behind the key. */
}

void snapshot_range_free(struct snapshot_range *range)
{
    if (range == NULL)
        return;
    reading_fini(&range->main, range->allocator);
    reading_fini(&range->pieces, range->allocator);
    for (size_t i = 0; i < range->known_count; i++)
        shard_sums_free(range->known[i].sums);
    base_array_free(range->allocator, range->known, &range->known_capacity, sizeof(*range->known));
    base_array_free(range->allocator, range->rows, &range->capacity, 1);
    base_free(range->allocator, range, sizeof(*range));
}

/* A backup of the previous release reads the rows of vnodes and transactions by their letter. */
static uint32_t previous_release_letter_part(struct base_bytes first, struct base_bytes end)
{
    uint8_t letter_first[SHARD_KEY_STATE_SIZE], wanted[SHARD_KEY_STATE_SIZE];
    if (first.size != SHARD_KEY_STATE_SIZE || first.data[0] != 'g' ||
        first.data[SHARD_KEY_SPACE_SIZE] < 'a' || first.data[SHARD_KEY_SPACE_SIZE] > 'z')
        return SHARD_PART_NONE;
    shard_key_letter_write(letter_first, wanted, base_get_be32(first.data + 1),
                           (char)first.data[SHARD_KEY_SPACE_SIZE]);
    return base_bytes_equal(end, base_bytes_of(wanted, first.size))
               ? shard_part_of(first, 0 /* vnode bits: only keys need them */)
               : SHARD_PART_NONE;
}

/* Finds the parts whose rows are exactly those of the range. False: there are no such parts. */
static bool find_parts(struct base_bytes first, struct base_bytes end, uint32_t *ret_first,
                       uint32_t *ret_end)
{
    uint8_t wanted[SHARD_KEY_SPACE_SIZE];
    if (first.size != SHARD_KEY_SPACE_SIZE ||
        (first.data[0] != 'd' && first.data[0] != SHARD_PAGE_SPACE)) {
        *ret_first = previous_release_letter_part(first, end);
        *ret_end = *ret_first + 1;
        return *ret_first != SHARD_PART_NONE;
    }
    shard_key_space_end_write(wanted, (char)first.data[0], base_get_be32(first.data + 1));
    *ret_first = SHARD_PART_VNODES;
    *ret_end = SHARD_PART_NONE;
    return base_bytes_equal(end, base_bytes_of(wanted, first.size));
}

static void sums_keep(struct snapshot_range *range, uint32_t group, struct shard_sums *sums)
{
    range->known = base_array_reserve(range->allocator, range->known, &range->known_capacity,
                                      range->known_count + 1, sizeof(*range->known));
    range->known[range->known_count++] = (struct group_sums){group, sums};
}

void snapshot_range_know_sums(struct snapshot_range *range, uint32_t group,
                              const struct shard_sums *sums)
{
    sums_keep(range, group, shard_sums_copy(sums));
}

/* NULL: the stored sums are damaged. */
static const struct shard_sums *sums_of(struct snapshot_range *range, uint32_t group)
{
    struct shard_sums *sums;
    for (size_t i = 0; i < range->known_count; i++) {
        if (range->known[i].group == group)
            return range->known[i].sums;
    }
    if (shard_sums_load(range->allocator, range->kv, range->view, group, &sums) != TORC_OK)
        return NULL;
    if (range->known_count >= KNOWN_MAX) /* The reader chooses the groups. */
        shard_sums_free(range->known[--range->known_count].sums);
    sums_keep(range, group, sums);
    return sums;
}

static enum torc_status find_sums(struct snapshot_range *range,
                                  const struct snapshot_range_request *request)
{
    uint32_t first, end;
    range->sums = NULL;
    if (find_parts(request->first, request->end, &first, &end)) {
        range->sums = sums_of(range, base_get_be32(request->first.data + 1));
        if (range->sums == NULL)
            return TORC_DAMAGED;
        uint32_t pages = shard_sums_first_page_part(range->sums);
        range->unread = shard_sums_of_parts(
            range->sums, request->first.data[0] == SHARD_PAGE_SPACE ? pages : first,
            request->first.data[0] == 'd' ? pages : end);
    }
    return TORC_OK;
}

/* A backup of the previous release reads pieces in the middle of the range of their heads, which must go on afterwards.
 * It checks pieces against their heads, so no sum is needed for them. */
static bool is_previous_release_pieces(const struct snapshot_range_request *request)
{
    return request->first.data[0] == SHARD_PIECE_SPACE;
}

/* Adds the rest of a row to the answer, or its next piece. False: the answer takes no further row. */
static bool add_row(struct snapshot_range *range, const struct snapshot_range_request *request,
                    struct reading *reading)
{
    struct base_bytes key = reading->key, value = reading->value;
    size_t offset = range->size == 0 ? request->row_offset : 0;
    size_t rest = STORE_ROW_HEAD_SIZE + key.size + value.size - offset;
    size_t size = rest < request->piece_size ? rest : request->piece_size;
    if (size < rest && range->size > 0)
        return false;
    range->rows =
        base_array_reserve(range->allocator, range->rows, &range->capacity, range->size + size, 1);
    snapshot_row_pack(key, value, offset, size, range->rows + range->size);
    range->size += size;
    if (size < rest)
        return false;
    if (!is_previous_release_pieces(request) && range->sums != NULL &&
        shard_sums_cover(range->sums, key))
        shard_sum_subtract(&range->unread, shard_sum_of_row(key, value));
    reading_take(range, reading);
    return offset == 0 && range->size < request->size;
}

/* Such a backup also reads a range of one key, which has no sum. A lookup, which takes another way through the store,
 * checks it instead. */
static bool previous_release_row_is_stored(const struct snapshot_range *range,
                                           struct base_bytes key)
{
    struct store_value value;
    if (store_kv_get(range->kv, range->view, key, &value) != TORC_OK)
        return false;
    store_value_release(&value);
    return true;
}

enum torc_status snapshot_range_read(struct snapshot_range *range,
                                     const struct snapshot_range_request *request,
                                     struct base_bytes *ret_rows)
{
    struct reading *reading = is_previous_release_pieces(request) ? &range->pieces : &range->main;
    bool goes_on =
        base_bytes_equal(request->first, base_bytes_of(reading->next.data, reading->next.size)) &&
        base_bytes_equal(request->end, base_bytes_of(reading->end.data, reading->end.size));
    if (!goes_on) {
        if (!is_previous_release_pieces(request) && find_sums(range, request) != TORC_OK)
            return TORC_DAMAGED;
        reading_close(reading);
        snapshot_key_set(&reading->next, range->allocator, request->first);
        snapshot_key_set(&reading->end, range->allocator, request->end);
    }
    enum torc_status status = reading_peek(range, reading);
    if (status == TORC_OK &&
        request->row_offset >= STORE_ROW_HEAD_SIZE + reading->key.size + reading->value.size)
        status = TORC_MALFORMED;
    range->size = 0;
    while (status == TORC_OK && add_row(range, request, reading))
        status = reading_peek(range, reading);
    if (status == TORC_IO && range->size > 0)
        status = TORC_OK;
    if (status == TORC_DAMAGED)
        reading_close(reading);
    if (status == TORC_NOT_FOUND) {
        bool lacks_rows =
            range->sums != NULL && !is_previous_release_pieces(request)
                ? !shard_sum_equal(range->unread, (struct shard_sum){0})
                : range->size == 0 && previous_release_row_is_stored(range, request->first);
        status = lacks_rows ? TORC_DAMAGED : TORC_OK;
    }
    if (status == TORC_OK)
        *ret_rows = base_bytes_of(range->rows, range->size);
    return status;
}
