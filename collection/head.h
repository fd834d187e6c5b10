/*
 * collection/head -- the value in the row of a collection's key. It has the root page of each tree, so a
 * small collection is one row.
 *
 *      0  u8   type                 4  u64  id
 *      1  u8   1 if it is flat     12  u64  number of the next new page
 *      2  u16  page size           20  u64  size of all items
 *     28  for both trees: u32 size, the root page
 */
#ifndef TORC_COLLECTION_HEAD_H
#define TORC_COLLECTION_HEAD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/builder.h"
#include "base/type.h"

enum {
    COLLECTION_TREES = 2,
    COLLECTION_PAGE_SIZE = 2048, /* The size for new collections, except in tests. */
    COLLECTION_PAGE_SIZE_MIN = 64,
    COLLECTION_PAGE_SIZE_MAX = 8192,
    /* The roots of a flat collection may have so many pages' size. */
    COLLECTION_FLAT_PAGES = 4,
    COLLECTION_HEAD_SIZE_MAX = 64 << 10,
};

/* Room in a page for what an element brings with it: a field's name, a score, a few small neighbours. */
enum { COLLECTION_PAGE_SLACK = 32 << 10 };

struct collection_head {
    enum base_type type;
    bool is_flat; /* It is so small that Redis would have a compact encoding for it. */
    uint32_t page_size;
    /* Part of the key of each page. The shard sets it: the version with which the collection began. */
    uint64_t id;
    uint64_t next_page, size;
    struct base_bytes roots[COLLECTION_TREES]; /* Borrowed. */
};

/* Does not look into the roots. False: the bytes are no head. */
bool collection_head_read(struct base_bytes bytes, struct collection_head *ret_head);
void collection_head_write(const struct collection_head *head, struct base_builder *out);

/* Changes a head that was read. */
void collection_head_set_id(uint8_t *head, uint64_t id);

/* Returns the summary (base/type.h) of a stored head. A damaged one counts as an empty list. */
uint64_t collection_head_summary(struct base_bytes head);

/* Appends a reference (page.h) to each child of a stored page. A leaf or a damaged page has none. */
void collection_children_append(struct base_bytes page, struct base_builder *references);

#endif /* TORC_COLLECTION_HEAD_H */
