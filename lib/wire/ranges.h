/*
 * lib/wire/ranges -- the two lists with which FETCH_RANGES and SET_RANGES name and carry ranges of a string.
 *
 *     positions    (i32 first, i32 last)*           as those of GET_RANGE: below 0 they count from the end
 *     contents     (u32 offset, u32 size, bytes)*   no range is empty
 */
#ifndef TORC_LIB_WIRE_RANGES_H
#define TORC_LIB_WIRE_RANGES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/bytes.h"

enum {
    WIRE_RANGE_HEAD_SIZE = 8,   /* A pair of positions, or an offset with its size. */
    WIRE_RANGES_TOTAL_SIZE = 4, /* The size of the string, with which WIRE_RESULT_RANGES begins. */
};

struct wire_positions {
    int64_t first, last;
};

struct wire_content {
    uint64_t offset;
    struct base_bytes bytes;
};

/* No string is so long that a position beyond 32 bits means other bytes than the nearest one within them. */
static inline uint32_t wire_position_bits(int64_t position)
{
    return (uint32_t)(position < INT32_MIN   ? INT32_MIN
                      : position > INT32_MAX ? INT32_MAX
                                             : position);
}

static inline void wire_positions_append(struct base_builder *list, struct wire_positions positions)
{
    uint8_t *at = base_builder_grow(list, WIRE_RANGE_HEAD_SIZE);
    base_put_le32(at, wire_position_bits(positions.first));
    base_put_le32(at + 4, wire_position_bits(positions.last));
}

/* *cursor starts at 0. False: the end. */
static inline bool wire_positions_next(struct base_bytes list, size_t *cursor,
                                       struct wire_positions *ret_positions)
{
    if (list.size - *cursor < WIRE_RANGE_HEAD_SIZE)
        return false;
    *ret_positions = (struct wire_positions){(int32_t)base_get_le32(list.data + *cursor),
                                             (int32_t)base_get_le32(list.data + *cursor + 4)};
    *cursor += WIRE_RANGE_HEAD_SIZE;
    return true;
}

/* Returns the place for the range's bytes, which is valid until the list grows again. */
static inline uint8_t *wire_content_append(struct base_builder *list, uint64_t offset, size_t size)
{
    uint8_t *at = base_builder_grow(list, WIRE_RANGE_HEAD_SIZE + size);
    base_put_le32(at, (uint32_t)offset);
    base_put_le32(at + 4, (uint32_t)size);
    return at + WIRE_RANGE_HEAD_SIZE;
}

/* *cursor starts at 0. False: the end, or the rest is no range. */
static inline bool wire_content_next(struct base_bytes list, size_t *cursor,
                                     struct wire_content *ret_content)
{
    if (list.size - *cursor < WIRE_RANGE_HEAD_SIZE)
        return false;
    const uint8_t *at = list.data + *cursor;
    size_t size = base_get_le32(at + 4);
    if (size == 0 || size > list.size - *cursor - WIRE_RANGE_HEAD_SIZE)
        return false;
    *ret_content =
        (struct wire_content){base_get_le32(at), base_bytes_of(at + WIRE_RANGE_HEAD_SIZE, size)};
    *cursor += WIRE_RANGE_HEAD_SIZE + size;
    return true;
}

/* Returns the offset behind the last range. 0: the list is empty or invalid, or its ranges overlap or descend. */
static inline uint64_t wire_contents_end(struct base_bytes list)
{
    struct wire_content content;
    uint64_t end = 0;
    size_t cursor = 0;
    while (wire_content_next(list, &cursor, &content)) {
        if (content.offset < end)
            return 0;
        end = content.offset + content.bytes.size;
    }
    return cursor == list.size ? end : 0;
}

#endif /* TORC_LIB_WIRE_RANGES_H */
