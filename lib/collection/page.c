#include "lib/collection/page.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/prefetch.h"
#include "lib/base/search.h"

enum {
    VARINT_SIZE_MAX = 5,
    /* No page of the largest size holds more. The limits bound the work that a damaged page causes. */
    ITEMS_MAX = 4096,
    CHILDREN_MAX = 512,
    SPARE_SIZE = 128, /* A copy has room for a small item more. */
};

/* An empty leaf borrows these, so that it allocates nothing. Each command begins with two such roots. */
static const uint8_t empty_leaf[] = {0};
static const uint32_t no_offsets[] = {sizeof(empty_leaf)};

/* ---- Numbers ---- */

static uint64_t get_le48(const uint8_t *at)
{
    return base_get_le32(at) | (uint64_t)base_get_le16(at + 4) << 32;
}

static void put_le48(uint8_t *at, uint64_t value)
{
    base_put_le32(at, (uint32_t)value);
    base_put_le16(at + 4, (uint16_t)(value >> 32));
}

static inline uint64_t reference_count(const uint8_t *at)
{
    return base_get_le32(at + 6);
}

static inline uint64_t reference_size(const uint8_t *at)
{
    return get_le48(at + 10);
}

struct collection_reference collection_reference_read(const uint8_t *at)
{
    return (struct collection_reference){get_le48(at), reference_count(at), reference_size(at)};
}

void collection_reference_write(uint8_t *at, struct collection_reference reference)
{
    put_le48(at, reference.number);
    base_put_le32(at + 6, (uint32_t)reference.count);
    put_le48(at + 10, reference.size);
}

static size_t varint_size(size_t value)
{
    size_t size = 1;
    for (; value >= 0x80; value >>= 7)
        size++;
    return size;
}

static uint8_t *varint_write(uint8_t *at, size_t value)
{
    for (; value >= 0x80; value >>= 7)
        *at++ = (uint8_t)(value | 0x80);
    *at++ = (uint8_t)value;
    return at;
}

/* Returns the byte behind the number. NULL: it does not end before `end`. */
static inline const uint8_t *varint_read(const uint8_t *at, const uint8_t *end, uint64_t *ret_value)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < VARINT_SIZE_MAX && at < end; i++) {
        uint8_t byte = *at++;
        value |= (uint64_t)(byte & 0x7f) << 7 * i;
        if (byte < 0x80) {
            *ret_value = value;
            return at;
        }
    }
    return NULL;
}

/* ---- Reading ---- */

/* Returns the byte behind the item. NULL: it does not end before `end`. */
static inline const uint8_t *item_read(const uint8_t *at, const uint8_t *end,
                                       struct collection_item *ret_item)
{
    uint64_t key_size = 0, value_size = 0;
    at = varint_read(at, end, &key_size);
    at = at == NULL ? NULL : varint_read(at, end, &value_size);
    if (at == NULL || key_size + value_size > (uint64_t)(end - at))
        return NULL;
    *ret_item = (struct collection_item){base_bytes_of(at, (size_t)key_size),
                                         base_bytes_of(at + key_size, (size_t)value_size)};
    return at + key_size + value_size;
}

/* Most items have sizes of one byte each. Two bytes must follow `at`. */
static inline bool is_short_item(const uint8_t *at)
{
    return (base_get_le16(at) & 0x8080) == 0;
}

static void offsets_reserve(struct collection_page *page, size_t count)
{
    if (count < page->capacity)
        return;
    uint32_t *own = page->capacity > 0 ? page->offsets : NULL;
    page->offsets = base_array_reserve(page->bytes.allocator, own, &page->capacity, count + 1,
                                       sizeof(*page->offsets));
    page->offsets[0] = no_offsets[0];
}

static void totals_count(struct collection_page *page)
{
    bool is_leaf = collection_page_level(page) == 0;
    page->total_count = is_leaf ? page->count : 0;
    page->total_size = is_leaf ? page->bytes.size - 1 : 0;
    for (size_t i = 0; !is_leaf && i < page->count; i++) {
        struct collection_reference child = collection_page_child(page, i);
        page->total_count += child.count;
        page->total_size += child.size;
    }
}

void collection_page_own(struct collection_page *page)
{
    if (page->bytes.capacity > 0 || page->bytes.size == 0)
        return;
    offsets_reserve(page, 0);
    struct base_bytes bytes = base_builder_bytes(&page->bytes);
    page->bytes = base_builder_empty(page->bytes.allocator);
    base_builder_reserve(&page->bytes, bytes.size + SPARE_SIZE);
    base_builder_append(&page->bytes, bytes);
}

static void bytes_drop(struct collection_page *page)
{
    if (page->bytes.capacity > 0)
        base_builder_fini(&page->bytes);
    page->bytes = base_builder_empty(page->bytes.allocator);
}

static void page_clear(struct collection_page *page)
{
    bytes_drop(page);
    page->bytes.data = (uint8_t *)empty_leaf;
    page->bytes.size = sizeof(empty_leaf);
    page->count = page->total_count = page->total_size = 0;
}

void collection_page_init(struct collection_page *page, const struct base_allocator *allocator,
                          uint8_t level)
{
    *page = (struct collection_page){.bytes = base_builder_empty(allocator),
                                     .offsets = (uint32_t *)no_offsets};
    page_clear(page);
    if (level > 0) {
        collection_page_own(page);
        page->bytes.data[0] = level;
    }
}

void collection_page_fini(struct collection_page *page)
{
    if (page->capacity > 0)
        base_array_free(page->bytes.allocator, page->offsets, &page->capacity,
                        sizeof(*page->offsets));
    page->offsets = (uint32_t *)no_offsets;
    bytes_drop(page);
}

/* Each command runs this loop over all items of all its pages. So it is compiled once for leaves and once for
 * inner pages, and checks a short item only at the end: one that is too long leads beyond the page. */
__attribute__((always_inline)) static inline bool items_find(struct collection_page *page,
                                                             bool is_leaf)
{
    const uint8_t *start = page->bytes.data;
    size_t at = 1, size = page->bytes.size, count = 0;
    size_t count_max = is_leaf ? ITEMS_MAX : CHILDREN_MAX;
    uint64_t total_count = 0, total_size = 0;
    while (at + 1 < size && count < count_max) {
        offsets_reserve(page, count + 1);
        uint32_t *offsets = page->offsets;
        size_t room = page->capacity <= count_max ? page->capacity - 1 : count_max;
        do {
            size_t value_size = start[at + 1];
            if (is_short_item(start + at)) {
                at += 2 + start[at] + value_size;
            } else {
                struct collection_item item;
                const uint8_t *end = item_read(start + at, start + size, &item);
                if (end == NULL)
                    return false;
                at = (size_t)(end - start);
                value_size = item.value.size;
            }
            offsets[++count] = (uint32_t)at;
            if (is_leaf)
                continue;
            if (at > size || value_size != COLLECTION_REFERENCE_SIZE)
                return false;
            total_count += reference_count(start + at - COLLECTION_REFERENCE_SIZE);
            total_size += reference_size(start + at - COLLECTION_REFERENCE_SIZE);
        } while (at + 1 < size && count < room);
    }
    page->count = count;
    page->total_count = is_leaf ? count : total_count;
    page->total_size = is_leaf ? size - 1 : total_size;
    return at == size && (is_leaf || count > 0);
}

bool collection_page_borrow(struct collection_page *page, struct base_bytes bytes)
{
    enum { ITEM_SIZE_USUAL = 16, COUNT_USUAL_MAX = 256, PREFETCHED_MAX = 2048 };
    bool is_page =
        bytes.size > 0 && bytes.size <= INT32_MAX && bytes.data[0] <= COLLECTION_LEVEL_MAX;
    bool is_empty = base_bytes_equal(bytes, base_bytes_of(empty_leaf, sizeof(empty_leaf)));
    if (is_page && !is_empty) {
        size_t count = bytes.size / ITEM_SIZE_USUAL;
        /* Each item tells where the next one is, so the CPU would load their memory one after the other. */
        base_prefetch(bytes.data, bytes.size < PREFETCHED_MAX ? bytes.size : PREFETCHED_MAX);
        bytes_drop(page);
        page->bytes.data = (uint8_t *)bytes.data;
        page->bytes.size = bytes.size;
        offsets_reserve(page, count < COUNT_USUAL_MAX ? count : COUNT_USUAL_MAX);
        is_page = bytes.data[0] == 0 ? items_find(page, true /* is_leaf */)
                                     : items_find(page, false /* is_leaf */);
    }
    if (!is_page || is_empty)
        page_clear(page);
    return is_page;
}

bool collection_page_read(struct collection_page *page, struct base_bytes bytes)
{
    bool is_page = collection_page_borrow(page, bytes);
    if (page->count > 0)
        collection_page_own(page);
    return is_page;
}

static inline struct collection_item item_at(const struct collection_page *page, size_t index)
{
    const uint8_t *at = page->bytes.data + page->offsets[index];
    struct collection_item item;
    if (is_short_item(at))
        return (struct collection_item){base_bytes_of(at + 2, at[0]),
                                        base_bytes_of(at + 2 + at[0], at[1])};
    const uint8_t *end = item_read(at, page->bytes.data + page->offsets[index + 1], &item);
    TORC_ASSERT(end != NULL);
    return item;
}

struct collection_item collection_page_item(const struct collection_page *page, size_t index)
{
    TORC_ASSERT(index < page->count);
    return item_at(page, index);
}

static uint8_t *child_at(const struct collection_page *page, size_t index)
{
    TORC_ASSERT(index < page->count);
    return page->bytes.data + page->offsets[index + 1] - COLLECTION_REFERENCE_SIZE;
}

struct collection_reference collection_page_child(const struct collection_page *page, size_t index)
{
    return collection_reference_read(child_at(page, index));
}

static inline uint64_t child_count(const struct collection_page *page, size_t index)
{
    return reference_count(page->bytes.data + page->offsets[index + 1] - COLLECTION_REFERENCE_SIZE);
}

uint64_t collection_page_rank(const struct collection_page *page, size_t index)
{
    uint64_t sum = 0;
    TORC_ASSERT(index <= page->count);
    if (collection_page_level(page) == 0)
        return index;
    bool is_left = index <= page->count / 2;
    for (size_t i = is_left ? 0 : index, end = is_left ? index : page->count; i < end; i++)
        sum += child_count(page, i);
    return is_left ? sum : page->total_count - sum;
}

size_t collection_page_child_by_rank(const struct collection_page *page, uint64_t *rank)
{
    size_t index = 0;
    uint64_t rest = *rank;
    if (rest == page->total_count && page->count > 0) { /* Appending needs no search. */
        *rank = child_count(page, page->count - 1);
        return page->count - 1;
    }
    for (; index + 1 < page->count && rest >= child_count(page, index); index++)
        rest -= child_count(page, index);
    *rank = rest;
    return index;
}

/* Returns the first eight bytes of a key as a number, with zeros behind a shorter key. If these numbers differ,
 * they have the order of their keys. The memory up to `end` may be read. */
static inline uint64_t key_prefix(struct base_bytes key, const uint8_t *end)
{
    uint64_t prefix = 0;
    if (key.size >= sizeof(prefix))
        return base_get_be64(key.data);
    if (key.size > 0 && (size_t)(end - key.data) >= sizeof(prefix))
        return base_get_be64(key.data) & ~(UINT64_MAX >> 8 * key.size);
    for (size_t i = 0; i < key.size; i++)
        prefix |= (uint64_t)key.data[i] << (56 - 8 * i);
    return prefix;
}

/* Keys begin with a hash, a score or a time, so their prefixes decide most comparisons without a call of memcmp. */
static inline bool key_is_before(const struct collection_page *page, size_t at,
                                 struct base_bytes key, uint64_t prefix)
{
    struct base_bytes own = item_at(page, at).key;
    uint64_t own_prefix = key_prefix(own, page->bytes.data + page->bytes.size);
    return own_prefix != prefix ? own_prefix < prefix : base_bytes_compare(own, key) < 0;
}

size_t collection_page_search(const struct collection_page *page, size_t first,
                              struct base_bytes key)
{
    uint64_t prefix = key.size == 0 ? 0 : key_prefix(key, key.data + key.size);
    size_t count = first < page->count ? page->count - first : 0;
    return first + BASE_LOWER_BOUND(i, count, key_is_before(page, first + i, key, prefix));
}

/* ---- Changing ---- */

size_t collection_item_size(struct collection_item item)
{
    return varint_size(item.key.size) + varint_size(item.value.size) + item.key.size +
           item.value.size;
}

void collection_page_insert(struct collection_page *page, size_t index, struct collection_item item)
{
    TORC_ASSERT(index <= page->count);
    collection_page_own(page);
    size_t size = collection_item_size(item), from = page->offsets[index];
    size_t rest = page->bytes.size - from;
    TORC_ASSERT(page->bytes.size + size <= UINT32_MAX);
    uint8_t *at = base_builder_resize(&page->bytes, page->bytes.size + size) + from;
    memmove(at + size, at, rest);
    at = varint_write(varint_write(at, item.key.size), item.value.size);
    if (item.key.size > 0)
        memcpy(at, item.key.data, item.key.size);
    if (item.value.size > 0)
        memcpy(at + item.key.size, item.value.data, item.value.size);

    offsets_reserve(page, ++page->count);
    for (size_t i = page->count; i > index; i--)
        page->offsets[i] = page->offsets[i - 1] + (uint32_t)size;
    totals_count(page);
}

void collection_page_insert_child(struct collection_page *page, size_t index,
                                  struct base_bytes separator, struct collection_reference child)
{
    uint8_t value[COLLECTION_REFERENCE_SIZE];
    collection_reference_write(value, child);
    collection_page_insert(
        page, index, (struct collection_item){separator, base_bytes_of(value, sizeof(value))});
}

void collection_page_set_child(struct collection_page *page, size_t index,
                               struct collection_reference child)
{
    struct collection_reference old = collection_page_child(page, index);
    collection_page_own(page);
    collection_reference_write(child_at(page, index), child);
    child = collection_page_child(page, index); /* As it is stored, which totals_count adds up. */
    page->total_count += child.count - old.count;
    page->total_size += child.size - old.size;
}

void collection_page_remove(struct collection_page *page, size_t index, size_t count)
{
    TORC_ASSERT(index <= page->count && count <= page->count - index);
    collection_page_own(page);
    uint32_t from = page->offsets[index], size = page->offsets[index + count] - from;
    page->bytes.size -= size;
    memmove(page->bytes.data + from, page->bytes.data + from + size, page->bytes.size - from);
    page->count -= count;
    for (size_t i = index; i <= page->count; i++)
        page->offsets[i] = page->offsets[i + count] - size;
    totals_count(page);
}

void collection_page_append(struct collection_page *page, const struct collection_page *from,
                            size_t first)
{
    TORC_ASSERT(first <= from->count && collection_page_level(page) == collection_page_level(from));
    collection_page_own(page);
    uint32_t start = from->offsets[first], end = (uint32_t)page->bytes.size;
    base_builder_append(&page->bytes,
                        base_bytes_of(from->bytes.data + start, from->bytes.size - start));
    offsets_reserve(page, page->count + from->count - first);
    for (size_t i = first; i < from->count; i++)
        page->offsets[++page->count] = end + (from->offsets[i + 1] - start);
    totals_count(page);
}
