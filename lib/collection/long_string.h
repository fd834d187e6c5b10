/*
 * lib/collection/long_string -- a string that has grown beyond value_size_max (docs/understand/values.md#long-strings).
 *
 * The head has its length. The first tree maps the number of a *piece* to its bytes. A piece has twice the page size,
 * also at the end of the string, where zeros fill it. A piece of zeros has no item, and a piece of ones has an item
 * without bytes. The second tree maps the number of a *block* of 64 pieces to the number of its ones, unless that is 0.
 * So counting or finding bits reads the pieces of at most two blocks.
 *
 * Shards write these trees, so all of this is part of the format. As in tree.h, failures are noted in `trouble`.
 */
#ifndef TORC_LIB_COLLECTION_LONG_STRING_H
#define TORC_LIB_COLLECTION_LONG_STRING_H

#include <stdint.h>

#include "lib/collection/collection.h"
#include "lib/value/range.h"

enum { COLLECTION_BLOCK_PIECES = 64 };

static inline bool collection_is_long_string(const struct collection *collection)
{
    return collection->head.type == BASE_TYPE_LONG_STRING;
}

static inline uint64_t collection_string_piece_size(const struct collection *string)
{
    return UINT64_C(2) * string->head.page_size;
}

/* The next three take an ordinary string and an absent key too. */

static inline uint64_t collection_string_length(const struct collection *string)
{
    return collection_is_long_string(string) ? string->head.length : string->string.size;
}

/* Copies `count` bytes. Those behind the end are zeros. */
void collection_string_read(struct collection *string, uint64_t offset, size_t count, uint8_t *to);

/* Returns an offset from `offset` on, before which all bytes are zeros. UINT64_MAX: only zeros follow. */
uint64_t collection_string_skip_zeros(struct collection *string, uint64_t offset);

/* Makes a long string of an ordinary one or of an absent key, and gives it at least `length` bytes, at most
 * COLLECTION_STRING_LENGTH_MAX. The key counts as changed in any case. */
void collection_string_extend(struct collection *string, uint64_t length);

/* Extends the string as far as needed. */
void collection_string_write(struct collection *string, uint64_t offset, struct base_bytes bytes);

/* As value_bits_count and value_bits_find. The range of bits must lie in the long string. */
uint64_t collection_string_count(struct collection *string, struct value_range bits);
int64_t collection_string_find(struct collection *string, struct value_range bits, bool bit);

/* Asks for the pages that a write of these bytes would read. */
void collection_string_want(struct collection *string, uint64_t offset, uint64_t count);

#endif /* TORC_LIB_COLLECTION_LONG_STRING_H */
