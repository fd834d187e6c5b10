#include "lib/collection/pace.h"

#include <string.h>

void collection_pace_copy(struct collection_pace *pace, uint8_t *to, struct base_bytes from)
{
    for (size_t at = 0; at < from.size; at += COLLECTION_PIECE_SIZE) {
        size_t size =
            from.size - at < COLLECTION_PIECE_SIZE ? from.size - at : COLLECTION_PIECE_SIZE;
        memcpy(to + at, from.data + at, size);
        (void)collection_pace_spend(pace, size);
    }
}

void collection_pace_reserve(struct collection_pace *pace, struct base_builder *out, size_t size)
{
    /* Spare room keeps the short replies that follow from moving the buffer. */
    size_t needed = out->size + size + COLLECTION_PIECE_SIZE;
    if (pace == NULL || out->size + size < COLLECTION_PIECE_SIZE || needed <= out->capacity)
        return;
    struct base_builder larger = base_builder_empty(out->allocator);
    base_builder_reserve(&larger, needed + out->size / 2);
    collection_pace_copy(pace, base_builder_resize(&larger, out->size), base_builder_bytes(out));
    base_builder_fini(out);
    *out = larger;
}

void collection_pace_append(struct collection_pace *pace, struct base_builder *out,
                            struct base_bytes bytes)
{
    if (bytes.size == 0 || !collection_pace_spend(pace, COLLECTION_WORK_ITEM))
        return;
    collection_pace_reserve(pace, out, bytes.size);
    collection_pace_copy(pace, base_builder_grow(out, bytes.size), bytes);
}
