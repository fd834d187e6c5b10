/*
 * lib/collection/page -- one page of a tree, in the form in which it is stored, with the place of each item.
 *
 *     a page         u8 level (0: a leaf), then its items
 *     an item        varint size of the key, varint size of the value, key, value
 *     a reference    u48 number of a page, u32 count and u48 size of all items in the leaves below it
 *
 * The value of an inner page's item is a reference to a child. Its key is a separator: no key below that
 * child is lower, and all keys below the earlier children are. The first separator has no meaning.
 */
#ifndef TORC_LIB_COLLECTION_PAGE_H
#define TORC_LIB_COLLECTION_PAGE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"

enum { COLLECTION_REFERENCE_SIZE = 16, COLLECTION_LEVEL_MAX = 47 };
#define COLLECTION_PAGE_NUMBER_MAX ((UINT64_C(1) << 48) - 1)

struct collection_item {
    struct base_bytes key, value;
};

struct collection_reference {
    uint64_t number, count, size;
};

struct collection_reference collection_reference_read(const uint8_t *at);
void collection_reference_write(uint8_t *at, struct collection_reference reference);

struct collection_page {
    struct base_builder bytes; /* Without capacity, they are borrowed. */
    uint32_t *offsets;         /* Where each item begins in `bytes`, and where the last one ends. */
    size_t count, capacity;    /* Without capacity, the offsets are borrowed too. */
    uint64_t total_count, total_size; /* Sums over the items in all leaves from this page down. */
};

/* Makes a page without items. */
void collection_page_init(struct collection_page *page, const struct base_allocator *allocator,
                          uint8_t level);
void collection_page_fini(struct collection_page *page);

/* Replaces the page by a copy of stored bytes. False: they are no page, and the page is an empty leaf. */
bool collection_page_read(struct collection_page *page, struct base_bytes bytes);

/* The same, but borrows the bytes until the page changes. */
bool collection_page_borrow(struct collection_page *page, struct base_bytes bytes);

/* Copies the bytes if they are borrowed. */
void collection_page_own(struct collection_page *page);

static inline uint8_t collection_page_level(const struct collection_page *page)
{
    return page->bytes.data[0];
}

/* The item is borrowed until the page changes. */
struct collection_item collection_page_item(const struct collection_page *page, size_t index);
struct collection_reference collection_page_child(const struct collection_page *page, size_t index);

/* Returns the number of items in all leaves before the item or child with this index. */
uint64_t collection_page_rank(const struct collection_page *page, size_t index);
/* Finds the child of an inner page that has this rank, and makes the rank count from that child's beginning. */
size_t collection_page_child_by_rank(const struct collection_page *page, uint64_t *rank);

/* Returns the index of the first item from `first` on whose key is not below `key`. */
size_t collection_page_search(const struct collection_page *page, size_t first,
                              struct base_bytes key);

/* The bytes that an item takes in a page. */
size_t collection_item_size(struct collection_item item);

/* The item must not be borrowed from this page. */
void collection_page_insert(struct collection_page *page, size_t index,
                            struct collection_item item);
void collection_page_insert_child(struct collection_page *page, size_t index,
                                  struct base_bytes separator, struct collection_reference child);
void collection_page_set_child(struct collection_page *page, size_t index,
                               struct collection_reference child);
void collection_page_remove(struct collection_page *page, size_t index, size_t count);

/* Appends the items of another page of the same level, from `first` on. */
void collection_page_append(struct collection_page *page, const struct collection_page *from,
                            size_t first);

#endif /* TORC_LIB_COLLECTION_PAGE_H */
