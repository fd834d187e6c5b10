/*
 * lib/collection/head -- the value in the row of a collection's key. It has the root page of each tree, so a
 * small collection is one row.
 *
 *      0  u8   type                 4  u64  id
 *      1  u8   flags               12  u64  number of the next new page
 *      2  u16  page size           20  u64  size of all items
 *     28  for both trees: u32 size, the root page
 *
 * The flags are 1 for flat, 2 for timed, and 4 for extended. An *extended* stream has had records that only
 * feature level 18 knows (stream.h). Older versions would lose or spoil them, so they refuse its head.
 *
 * A *timed* head is that of a hash with expiring fields (fields.h). It ends with the four numbers of struct
 * collection_times, 8 bytes each. Versions below feature level 18 refuse it.
 *
 * The head of a long string (long_string.h) has no flags, and ends with its length as a u64. Versions below feature
 * level 23 refuse its type.
 */
#ifndef TORC_LIB_COLLECTION_HEAD_H
#define TORC_LIB_COLLECTION_HEAD_H

#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/type.h"

enum {
    COLLECTION_TREES = 2,
    COLLECTION_PAGE_SIZE = 2048, /* The size for new collections, except in tests. */
    COLLECTION_PAGE_SIZE_MIN = 64,
    COLLECTION_PAGE_SIZE_MAX = 8192,
    /* The roots of a flat collection may have so many pages' size. */
    COLLECTION_FLAT_PAGES = 4,
    COLLECTION_HEAD_SIZE_MAX = 64 << 10,
    COLLECTION_HEAD_TIMED = 2, /* In the second byte. */
    COLLECTION_HEAD_EXTENDED = 4,
    COLLECTION_STRING_LENGTH_MAX = 512 << 20,
};

/* Redis's limit for the expiry of a field, in the year 4199. A shift may lead a little beyond it. */
#define COLLECTION_EXPIRY_MS_MAX ((UINT64_C(1) << 46) - 1)

/* Room in a page for what an element brings with it: a field's name, a score, a few small neighbours. */
enum { COLLECTION_PAGE_SLACK = 32 << 10 };

/* These facts of the expiring fields spare a shard the read of a page. All times are by the shard's clock. */
struct collection_times {
    uint64_t
        count; /* The fields with an expiry, also if it has passed. 0: the head is not timed. */
    uint64_t first_ms; /* The earliest expiry. */
    uint64_t
        last_ms; /* The latest one if all fields have an expiry, so that the key ends then. Else 0. */
    int64_t shift_ms; /* It is added to each time in the second tree. */
};

struct collection_head {
    enum base_type type;
    bool is_flat; /* It is so small that Redis would have a compact encoding for it. */
    bool is_extended;
    uint32_t page_size;
    /* Part of the key of each page. The shard sets it: the version with which the collection began. */
    uint64_t id;
    uint64_t next_page, size;
    uint64_t length;                           /* Only of a long string. */
    struct base_bytes roots[COLLECTION_TREES]; /* Borrowed. */
    struct collection_times times;
};

/* Does not look into the roots. False: the bytes are no head. */
bool collection_head_read(struct base_bytes bytes, struct collection_head *ret_head);
void collection_head_write(const struct collection_head *head, struct base_builder *out);

/* Takes any bytes, and is much faster than a read. False: no page was ever made, or they are no head. */
bool collection_head_may_have_pages(struct base_bytes head);

/* Changes a head that was read. */
void collection_head_set_id(uint8_t *head, uint64_t id);

/* Adds to all expiries of the fields, for a shard with another clock. It leaves other heads as they are. */
void collection_head_shift(uint8_t *head, size_t size, int64_t shift_ms);
void collection_times_shift(struct collection_times *times, int64_t shift_ms);

/* Takes any bytes. */
static inline uint64_t collection_head_items_size(struct base_bytes head)
{
    return head.size >= 28 ? base_get_le64(head.data + 20) : 0;
}

static inline bool collection_head_is_timed(struct base_bytes head)
{
    return head.size > 1 && (head.data[1] & COLLECTION_HEAD_TIMED) != 0;
}

/* Returns the times of a stored head. They are all 0 if it is not timed, is damaged, or belongs to a hash that a
 * restore has not finished. */
struct collection_times collection_head_times(struct base_bytes head);

/* In the summary of a timed head. Older versions do not look at this bit. */
#define COLLECTION_SUMMARY_TIMED (UINT64_C(1) << 57)

static inline bool collection_head_is_extended(struct base_bytes head)
{
    return head.size > 1 && (head.data[1] & COLLECTION_HEAD_EXTENDED) != 0;
}

static inline bool collection_head_is_long_string(struct base_bytes head)
{
    return head.size > 0 && head.data[0] == BASE_TYPE_LONG_STRING;
}

/* Returns the summary (lib/base/type.h) of a stored head. A damaged one counts as an empty list. */
uint64_t collection_head_summary(struct base_bytes head);

/* Appends a reference (page.h) to each child of a stored page. A leaf or a damaged page has none. */
void collection_children_append(struct base_bytes page, struct base_builder *references);

#endif /* TORC_LIB_COLLECTION_HEAD_H */
