#include "shard/machine/format/sums.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"

/*
 * If each write changed the stored sum of its vnode, RocksDB would get twice as many rows. So a change goes
 * into the last segment of a journal. The store (shard/store/state/gather.h) hands that row to RocksDB once for many
 * changes. When the journal is full, its changes go into the pages, and it begins again.
 *
 * All replicas must write the same rows, so these numbers never change.
 */
enum {
    PAGE_PARTS = 32,
    SUM_SIZE = 16,
    PAGE_SIZE = PAGE_PARTS * SUM_SIZE,
    CHANGE_SIZE = 4 + SUM_SIZE,
    SEGMENT_SIZE = 32 * CHANGE_SIZE,
    SEGMENTS_MAX = 128,
    FIRST_SEGMENT = 1 << 24, /* In the key of a segment, where that of a page has its number. */
    PAGE_KEY_SIZE = SHARD_KEY_STATE_SIZE + 4,
    HEAD_SIZE = 8 + 2 * SUM_SIZE,
    FLAG_DONE = 1,
    FLAG_LEADERS = 2,
    PART_OTHER_LETTERS = 'z' - 'a' + 1,
};

static_assert((int)PART_OTHER_LETTERS < (int)SHARD_PART_NAMES, "each letter has a part");

struct page {
    uint8_t sums[PAGE_SIZE]; /* With the changes of the journal. */
    bool is_changed;         /* The journal has a change of this page. */
};

struct shard_sums {
    const struct base_allocator *allocator;
    uint32_t group;
    unsigned vnode_bits;
    uint8_t *head; /* The value of the row 's'. NULL: there is no such row, and no page. */
    size_t head_size;
    struct shard_first_count first_count; /* Its key points into `head`. */
    struct page **pages;                  /* NULL: all sums of the page are zero. */
    uint32_t page_count;
    uint32_t full_segments;
    uint8_t segment[SEGMENT_SIZE]; /* The one after the full ones. */
    size_t segment_used;
    struct shard_sum loaded; /* The rows that shard_sums_load has read. */
    bool has_mismatch;
    /* The rows of the index before those of garbage. Only known if the index has been empty since the load. */
    bool knows_expiries;
    uint64_t expiry_count;
    bool lists_emptied; /* `emptied` has all parts for the next shard_sums_take_emptied. */
    uint32_t *emptied;
    size_t emptied_count, emptied_capacity;
};

/* ---- Rows and parts ---- */

bool shard_sum_ignores_value(struct base_bytes key)
{
    return key.data[0] == 'g' && key.size > SHARD_KEY_SPACE_SIZE &&
           (key.data[SHARD_KEY_SPACE_SIZE] == 'r' ||
            key.data[SHARD_KEY_SPACE_SIZE] == SHARD_JOURNAL_ROW_LETTER);
}

struct shard_sum shard_sum_of_row(struct base_bytes key, struct base_bytes value)
{
    uint64_t hash = base_hash(key);
    return (struct shard_sum){1,
                              shard_sum_ignores_value(key) ? hash : base_hash_seeded(value, hash)};
}

uint32_t shard_part_of(struct base_bytes key, unsigned vnode_bits)
{
    if (key.data[0] == 'd' && key.size < SHARD_KEY_DATA_SIZE)
        return SHARD_PART_VNODES; /* Only a damaged store has such a key. */
    if (key.data[0] == 'd')
        return SHARD_PART_VNODES +
               ring_vnode(base_get_be64(key.data + SHARD_KEY_SPACE_SIZE), vnode_bits);
    if (key.data[0] == SHARD_PAGE_SPACE && key.size >= SHARD_KEY_DATA_SIZE)
        return shard_part_of_pages(
            ring_vnode(base_get_be64(key.data + SHARD_KEY_SPACE_SIZE), vnode_bits), vnode_bits);
    if (key.data[0] == 'e')
        return SHARD_PART_INDEX;
    if (key.data[0] == SHARD_PIECE_SPACE)
        return SHARD_PART_PIECES;
    if (key.data[0] == SHARD_NAME_SPACE)
        return SHARD_PART_NAMES;
    uint8_t letter = key.size > SHARD_KEY_SPACE_SIZE ? key.data[SHARD_KEY_SPACE_SIZE] : 0;
    if (key.data[0] != 'g' || letter < 'a' || letter > 'z')
        return PART_OTHER_LETTERS;
    if (letter == 'a' || letter == SHARD_BYTES_LETTER || letter == 'i' || letter == 'n' ||
        letter == 's')
        return SHARD_PART_NONE;
    return (uint32_t)(letter - 'a');
}

uint32_t shard_part_count(unsigned vnode_bits)
{
    return shard_part_of_pages(UINT32_C(1) << vnode_bits, vnode_bits);
}

/* ---- The stored form ---- */

static struct shard_sum sum_read(const uint8_t *at)
{
    return (struct shard_sum){base_get_le64(at), base_get_le64(at + 8)};
}

static void sum_write(uint8_t *at, struct shard_sum sum)
{
    base_put_le64(at, sum.rows);
    base_put_le64(at + 8, sum.hash);
}

static struct base_bytes head_key(const struct shard_sums *sums, uint8_t at[PAGE_KEY_SIZE])
{
    shard_key_space_write(at, 'g', sums->group);
    at[SHARD_KEY_SPACE_SIZE] = 's';
    return base_bytes_of(at, SHARD_KEY_STATE_SIZE);
}

static struct base_bytes page_key(const struct shard_sums *sums, uint32_t page,
                                  uint8_t at[PAGE_KEY_SIZE])
{
    base_put_be32(at + head_key(sums, at).size, page);
    return base_bytes_of(at, PAGE_KEY_SIZE);
}

/* Takes over a valid value of the row 's'. */
static void head_take(struct shard_sums *sums, uint8_t *head, size_t size)
{
    if (sums->head == NULL) {
        sums->vnode_bits = head[2];
        sums->page_count = (shard_part_count(sums->vnode_bits) + PAGE_PARTS - 1) / PAGE_PARTS;
        sums->pages = base_alloc_zero(sums->allocator, sums->page_count * sizeof(struct page *));
    }
    TORC_ASSERT(sums->vnode_bits == head[2]);
    base_free(sums->allocator, sums->head, sums->head_size);
    sums->head = head;
    sums->head_size = size;
    sums->first_count =
        (struct shard_first_count){.is_done = (head[1] & FLAG_DONE) != 0,
                                   .has_leaders = (head[1] & FLAG_LEADERS) != 0,
                                   .found = sum_read(head + 8),
                                   .leaders = sum_read(head + 8 + SUM_SIZE),
                                   .last_key = base_bytes_of(head + HEAD_SIZE, size - HEAD_SIZE)};
}

static enum torc_status head_check(const struct shard_sums *sums, struct base_bytes value)
{
    if (value.size > 0 && value.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (value.size < HEAD_SIZE || value.data[0] != SHARD_STATE_VERSION ||
        value.data[1] > (FLAG_DONE | FLAG_LEADERS) || value.data[2] > RING_VNODE_BITS_MAX)
        return TORC_DAMAGED;
    const uint8_t *key = value.data + HEAD_SIZE;
    bool key_fits = value.size == HEAD_SIZE ||
                    (value.size - HEAD_SIZE > SHARD_KEY_SPACE_SIZE &&
                     ((key[0] >= SHARD_PAGE_SPACE && key[0] <= 'e') || key[0] == 'g') &&
                     base_get_be32(key + 1) == sums->group);
    return key_fits ? TORC_OK : TORC_DAMAGED;
}

static struct page *page_of(struct shard_sums *sums, uint32_t number)
{
    TORC_ASSERT(number < sums->page_count);
    if (sums->pages[number] == NULL)
        sums->pages[number] = base_alloc_zero(sums->allocator, sizeof(struct page));
    return sums->pages[number];
}

static void stored_add(uint8_t *at, struct shard_sum change)
{
    shard_sum_add(&change, sum_read(at));
    sum_write(at, change);
}

static void part_change(struct shard_sums *sums, uint32_t part, struct shard_sum change)
{
    struct page *page = page_of(sums, part / PAGE_PARTS);
    stored_add(page->sums + (size_t)(part % PAGE_PARTS) * SUM_SIZE, change);
    page->is_changed = true;
}

/* ---- Loading ---- */

static enum torc_status head_load(struct shard_sums *sums, struct base_bytes value)
{
    enum torc_status status = head_check(sums, value);
    if (status == TORC_OK)
        head_take(sums, memcpy(base_alloc(sums->allocator, value.size), value.data, value.size),
                  value.size);
    return status;
}

static enum torc_status page_load(struct shard_sums *sums, uint32_t number, struct base_bytes value)
{
    if (value.size != PAGE_SIZE)
        return TORC_DAMAGED;
    memcpy(page_of(sums, number)->sums, value.data, PAGE_SIZE);
    return TORC_OK;
}

static enum torc_status segment_load(struct shard_sums *sums, struct base_bytes value)
{
    size_t at = 0;
    if (value.size != SEGMENT_SIZE)
        return TORC_DAMAGED;
    for (; at < SEGMENT_SIZE && base_get_le32(value.data + at) != SHARD_PART_NONE;
         at += CHANGE_SIZE) {
        uint32_t part = base_get_le32(value.data + at);
        if (part >= shard_part_count(sums->vnode_bits))
            return TORC_DAMAGED;
        part_change(sums, part, sum_read(value.data + at + 4));
    }
    if (at == 0)
        return TORC_DAMAGED;
    memcpy(sums->segment, value.data, SEGMENT_SIZE);
    sums->segment_used = at % SEGMENT_SIZE;
    sums->full_segments += at == SEGMENT_SIZE;
    return sums->full_segments < SEGMENTS_MAX ? TORC_OK : TORC_DAMAGED;
}

/* TORC_NOT_FOUND, TORC_DAMAGED, TORC_NEWER. */
static enum torc_status row_load(struct shard_sums *sums, struct store_kv *kv,
                                 const struct store_snapshot *view, struct base_bytes key)
{
    struct store_value value;
    enum torc_status status = store_kv_get(kv, view, key, &value);
    if (status != TORC_OK)
        return status;
    shard_sum_add(&sums->loaded, shard_sum_of_row(key, value.bytes));
    uint32_t number =
        key.size == PAGE_KEY_SIZE ? base_get_be32(key.data + SHARD_KEY_STATE_SIZE) : 0;
    status = key.size != PAGE_KEY_SIZE ? head_load(sums, value.bytes)
             : number < FIRST_SEGMENT  ? page_load(sums, number, value.bytes)
                                       : segment_load(sums, value.bytes);
    store_value_release(&value);
    return status;
}

static enum torc_status rows_load(struct shard_sums *sums, struct store_kv *kv,
                                  const struct store_snapshot *view)
{
    uint8_t key[PAGE_KEY_SIZE];
    enum torc_status status = row_load(sums, kv, view, head_key(sums, key));
    for (uint32_t page = 0; page < sums->page_count && status == TORC_OK; page++) {
        status = row_load(sums, kv, view, page_key(sums, page, key));
        status = status == TORC_NOT_FOUND ? TORC_OK : status;
    }
    while (status == TORC_OK && sums->segment_used == 0)
        status = row_load(sums, kv, view, page_key(sums, FIRST_SEGMENT + sums->full_segments, key));
    return status == TORC_NOT_FOUND ? TORC_OK : status;
}

enum torc_status shard_sums_load(const struct base_allocator *allocator, struct store_kv *kv,
                                 const struct store_snapshot *view, uint32_t group,
                                 struct shard_sums **ret_sums)
{
    struct shard_sums *sums = base_alloc_zero(allocator, sizeof(*sums));
    sums->allocator = allocator;
    sums->group = group;
    enum torc_status status = rows_load(sums, kv, view);
    if (status == TORC_OK)
        *ret_sums = sums;
    else
        shard_sums_free(sums);
    return status;
}

struct shard_sums *shard_sums_copy(const struct shard_sums *sums)
{
    struct shard_sums *copy = base_alloc_zero(sums->allocator, sizeof(*copy));
    copy->allocator = sums->allocator;
    copy->group = sums->group;
    if (sums->head != NULL)
        head_take(copy,
                  memcpy(base_alloc(sums->allocator, sums->head_size), sums->head, sums->head_size),
                  sums->head_size);
    for (uint32_t page = 0; page < sums->page_count; page++) {
        if (sums->pages[page] != NULL)
            *page_of(copy, page) = *sums->pages[page];
    }
    return copy;
}

void shard_sums_free(struct shard_sums *sums)
{
    if (sums == NULL)
        return;
    for (uint32_t page = 0; page < sums->page_count; page++)
        base_free(sums->allocator, sums->pages[page], sizeof(struct page));
    base_free(sums->allocator, sums->pages, sums->page_count * sizeof(struct page *));
    base_free(sums->allocator, sums->head, sums->head_size);
    base_array_free(sums->allocator, sums->emptied, &sums->emptied_capacity, sizeof(uint32_t));
    base_free(sums->allocator, sums, sizeof(*sums));
}

/* ---- Reading ---- */

bool shard_sums_cover(const struct shard_sums *sums, struct base_bytes key)
{
    const struct shard_first_count *count = &sums->first_count;
    if (!count->is_done &&
        (count->last_key.size == 0 || base_bytes_compare(key, count->last_key) > 0))
        return false;
    return shard_part_of(key, sums->vnode_bits) != SHARD_PART_NONE;
}

uint32_t shard_sums_first_page_part(const struct shard_sums *sums)
{
    return shard_part_of_pages(0 /* vnode */, sums->vnode_bits);
}

struct shard_sum shard_sums_of_part(const struct shard_sums *sums, uint32_t part)
{
    uint32_t page = part / PAGE_PARTS;
    if (page >= sums->page_count || sums->pages[page] == NULL)
        return (struct shard_sum){0};
    return sum_read(sums->pages[page]->sums + (size_t)(part % PAGE_PARTS) * SUM_SIZE);
}

struct shard_sum shard_sums_of_parts(const struct shard_sums *sums, uint32_t first, uint32_t end)
{
    struct shard_sum sum = {0};
    for (uint32_t part = first; part < end && part / PAGE_PARTS < sums->page_count; part++) {
        if (sums->pages[part / PAGE_PARTS] == NULL)
            part += PAGE_PARTS - 1 - part % PAGE_PARTS;
        else
            shard_sum_add(&sum, shard_sums_of_part(sums, part));
    }
    return sum;
}

uint32_t shard_sums_next_part(const struct shard_sums *sums, uint32_t first)
{
    for (uint32_t part = first; part / PAGE_PARTS < sums->page_count; part++) {
        if (sums->pages[part / PAGE_PARTS] == NULL)
            part += PAGE_PARTS - 1 - part % PAGE_PARTS;
        else if (part < shard_part_count(sums->vnode_bits) &&
                 shard_sums_of_part(sums, part).rows != 0)
            return part;
    }
    return SHARD_PART_NONE;
}

struct shard_sum shard_sums_of_loaded_rows(const struct shard_sums *sums)
{
    return sums->loaded;
}

bool shard_sums_have_mismatch(const struct shard_sums *sums)
{
    return sums->has_mismatch;
}

const struct shard_first_count *shard_sums_first_count(const struct shard_sums *sums)
{
    return &sums->first_count;
}

/* ---- Changing ---- */

static void journal_empty(struct shard_sums *sums, struct store_batch *batch)
{
    uint8_t key[PAGE_KEY_SIZE];
    for (uint32_t number = 0; number < sums->page_count; number++) {
        struct page *page = sums->pages[number];
        if (page == NULL || !page->is_changed)
            continue;
        store_batch_put(batch, page_key(sums, number, key), base_bytes_of(page->sums, PAGE_SIZE));
        page->is_changed = false;
    }
    while (sums->full_segments > 0)
        store_batch_delete(batch, page_key(sums, FIRST_SEGMENT + --sums->full_segments, key));
}

void shard_sums_expect(const struct shard_sums *sums, uint32_t vnode)
{
    uint32_t part = SHARD_PART_VNODES + vnode;
    const struct page *page =
        part / PAGE_PARTS < sums->page_count ? sums->pages[part / PAGE_PARTS] : NULL;
    if (page == NULL)
        return;
    __builtin_prefetch(page->sums + (size_t)(part % PAGE_PARTS) * SUM_SIZE);
    __builtin_prefetch(&page->is_changed);
}

static void emptied_add(struct shard_sums *sums, uint32_t part)
{
    /* With so long a list, a look at all parts costs no more. */
    sums->lists_emptied &= sums->emptied_count < shard_part_count(sums->vnode_bits);
    if (!sums->lists_emptied)
        return;
    sums->emptied = base_array_reserve(sums->allocator, sums->emptied, &sums->emptied_capacity,
                                       sums->emptied_count + 1, sizeof(uint32_t));
    sums->emptied[sums->emptied_count++] = part;
}

bool shard_sums_show_no_expiries(const struct shard_sums *sums)
{
    return sums->knows_expiries && sums->expiry_count == 0;
}

/* Call it before the change is added. Returns true if the last row of an expiry goes. */
static bool expiries_change(struct shard_sums *sums, struct base_bytes key, struct shard_sum change)
{
    if (shard_sums_of_part(sums, SHARD_PART_INDEX).rows == 0) {
        sums->knows_expiries = true;
        sums->expiry_count = 0;
    }
    if (key.size >= SHARD_KEY_INDEX_SIZE &&
        base_get_be64(key.data + SHARD_KEY_SPACE_SIZE) >= SHARD_GARBAGE_MS)
        return false;
    sums->expiry_count += change.rows;
    return shard_sums_show_no_expiries(sums);
}

struct shard_emptied_parts shard_sums_take_emptied(struct shard_sums *sums)
{
    struct shard_emptied_parts emptied = {.may_be_any = true};
    if (sums->lists_emptied)
        emptied =
            (struct shard_emptied_parts){.parts = sums->emptied, .count = sums->emptied_count};
    sums->lists_emptied = true;
    sums->emptied_count = 0;
    return emptied;
}

void shard_sums_change(struct shard_sums *sums, struct store_batch *batch, struct base_bytes key,
                       struct shard_sum change)
{
    uint8_t segment_key[PAGE_KEY_SIZE];
    uint32_t part = shard_part_of(key, sums->vnode_bits);
    if (part == SHARD_PART_INDEX && expiries_change(sums, key, change))
        emptied_add(sums, part);
    part_change(sums, part, change);
    if (change.rows > INT64_MAX && shard_sums_of_part(sums, part).rows == 0) /* Fewer rows. */
        emptied_add(sums, part);
    /* A segment always has its full size: a batch would need new memory for a value that grows. */
    if (sums->segment_used == 0)
        memset(sums->segment, 0xFF, SEGMENT_SIZE);
    size_t at = 0;
    while (at < sums->segment_used && base_get_le32(sums->segment + at) != part)
        at += CHANGE_SIZE;
    if (at == sums->segment_used) {
        memset(sums->segment + at, 0, CHANGE_SIZE);
        base_put_le32(sums->segment + at, part);
        sums->segment_used += CHANGE_SIZE;
    }
    stored_add(sums->segment + at + 4, change);
    store_batch_put(batch, page_key(sums, FIRST_SEGMENT + sums->full_segments, segment_key),
                    base_bytes_of(sums->segment, SEGMENT_SIZE));
    if (sums->segment_used < SEGMENT_SIZE)
        return;
    sums->segment_used = 0;
    if (++sums->full_segments == SEGMENTS_MAX)
        journal_empty(sums, batch);
}

void shard_sums_note_mismatch(struct shard_sums *sums)
{
    sums->has_mismatch = true;
}

void shard_sums_set_first_count(struct shard_sums *sums, struct store_batch *batch,
                                unsigned vnode_bits, const struct shard_first_count *count)
{
    TORC_ASSERT(vnode_bits <= RING_VNODE_BITS_MAX);
    uint8_t key[PAGE_KEY_SIZE];
    size_t key_size = count->is_done ? 0 : count->last_key.size, size = HEAD_SIZE + key_size;
    uint8_t *head = base_alloc_zero(sums->allocator, size);
    head[0] = SHARD_STATE_VERSION;
    head[1] = (uint8_t)((count->is_done ? FLAG_DONE : 0) | (count->has_leaders ? FLAG_LEADERS : 0));
    head[2] = (uint8_t)vnode_bits;
    sum_write(head + 8, count->found);
    sum_write(head + 8 + SUM_SIZE, count->leaders);
    if (key_size > 0)
        memcpy(head + HEAD_SIZE, count->last_key.data, key_size);
    head_take(sums, head, size);
    store_batch_put(batch, head_key(sums, key), base_bytes_of(head, size));
}
