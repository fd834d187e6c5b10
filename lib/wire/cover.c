#include "lib/wire/cover.h"

#include <string.h>

#include "lib/base/assert.h"

enum { TAIL_SIZE = 12 };

static size_t bits_size(uint32_t count)
{
    return ((size_t)count + 7) / 8;
}

size_t wire_cover_size(uint32_t count)
{
    return bits_size(count) + TAIL_SIZE;
}

void wire_cover_write(uint8_t *at, uint64_t first, uint32_t count)
{
    size_t size = bits_size(count);
    memset(at, 0, size);
    base_put_le64(at + size, first);
    base_put_le32(at + size + 8, count);
}

void wire_cover_add(uint8_t *at, uint32_t index)
{
    at[index / 8] = (uint8_t)(at[index / 8] | 1U << index % 8);
}

enum torc_status wire_cover_read(struct base_bytes *bytes, struct wire_cover *ret_cover)
{
    if (bytes->size < TAIL_SIZE)
        return TORC_MALFORMED;
    const uint8_t *tail = bytes->data + bytes->size - TAIL_SIZE;
    uint32_t count = base_get_le32(tail + 8);
    if (bytes->size < wire_cover_size(count))
        return TORC_MALFORMED;
    bytes->size -= wire_cover_size(count);
    *ret_cover = (struct wire_cover){
        .first = base_get_le64(tail), .count = count, .bits = bytes->data + bytes->size};
    return TORC_OK;
}

bool wire_cover_has(const struct wire_cover *cover, uint32_t index)
{
    TORC_ASSERT(index < cover->count);
    return (cover->bits[index / 8] >> index % 8 & 1) != 0;
}
