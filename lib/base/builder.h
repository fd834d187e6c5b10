/*
 * lib/base/builder -- growable bytes: replies, unread input, rows, bodies of messages.
 *
 * The callers limit the size. An emptied buffer keeps up to BASE_BUILDER_KEEP_MAX bytes of memory,
 * so that busy connections do not allocate all the time. A buffer that grows doubles its capacity,
 * except for one large piece: that gets only the memory that it needs.
 */
#ifndef TORC_LIB_BASE_BUILDER_H
#define TORC_LIB_BASE_BUILDER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

enum { BASE_BUILDER_KEEP_MAX = 16 * 1024 };

/* Open, so that it can be embedded. When all but the allocator is zero, the buffer is empty. */
struct base_builder {
    const struct base_allocator *allocator;
    uint8_t *data;
    size_t size;
    size_t capacity;
};

static inline struct base_builder base_builder_empty(const struct base_allocator *allocator)
{
    return (struct base_builder){.allocator = allocator};
}

static inline struct base_bytes base_builder_bytes(const struct base_builder *buffer)
{
    return base_bytes_of(buffer->data, buffer->size);
}

/* Frees the memory; the buffer is empty and may be used again. */
void base_builder_fini(struct base_builder *buffer);
/* Empties the buffer, and frees its memory if that is more than BASE_BUILDER_KEEP_MAX. */
void base_builder_clear(struct base_builder *buffer);
/* The same with another limit than BASE_BUILDER_KEEP_MAX. */
void base_builder_trim(struct base_builder *buffer, size_t keep_max);
/* Makes the buffer `size` bytes longer, and returns where these begin. They are uninitialised. The
 * pointer is valid until the buffer grows again. */
uint8_t *base_builder_grow(struct base_builder *buffer, size_t size);
/* Makes the buffer `size` bytes long, and returns its start. The old bytes stay, and new ones are
 * uninitialised. Bytes that a smaller size cuts off stay in memory too. */
static inline uint8_t *base_builder_resize(struct base_builder *buffer, size_t size)
{
    if (size > buffer->capacity)
        buffer->data =
            base_array_reserve(buffer->allocator, buffer->data, &buffer->capacity, size, 1);
    buffer->size = size;
    return buffer->data;
}
/* Makes sure that there is memory for `capacity` bytes, without reserving more. */
void base_builder_reserve(struct base_builder *buffer, size_t capacity);
void base_builder_append(struct base_builder *buffer, struct base_bytes bytes);
void base_builder_text(struct base_builder *buffer, const char *text);
void base_builder_format(struct base_builder *buffer, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Removes the first `size` bytes. The others move to the front. */
void base_builder_consume(struct base_builder *buffer, size_t size);

#endif /* TORC_LIB_BASE_BUILDER_H */
