#include "lib/base/builder.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

enum { SLACK = 64 }; /* Room behind a large piece for the end of its reply. */

void base_builder_fini(struct base_builder *buffer)
{
    base_array_free(buffer->allocator, buffer->data, &buffer->capacity, 1);
    buffer->data = NULL;
    buffer->size = 0;
}

void base_builder_clear(struct base_builder *buffer)
{
    base_builder_trim(buffer, BASE_BUILDER_KEEP_MAX);
}

void base_builder_trim(struct base_builder *buffer, size_t keep_max)
{
    if (buffer->capacity > keep_max)
        base_builder_fini(buffer);
    buffer->size = 0;
}

void base_builder_reserve(struct base_builder *buffer, size_t capacity)
{
    const struct base_allocator *allocator = buffer->allocator;
    if (capacity <= buffer->capacity)
        return;
    buffer->data = allocator->resize(allocator->context, buffer->data, buffer->capacity, capacity);
    buffer->capacity = capacity;
}

/* Not inlined, so that base_builder_grow saves no registers when the buffer has room. */
__attribute__((noinline)) static uint8_t *grow_beyond(struct base_builder *buffer, size_t size)
{
    size_t at = buffer->size;
    TORC_ASSERT(size <= SIZE_MAX - at - SLACK);
    if (size > BASE_BUILDER_KEEP_MAX && size > buffer->capacity)
        base_builder_reserve(buffer, at + size + SLACK);
    return base_builder_resize(buffer, at + size) + at;
}

uint8_t *base_builder_grow(struct base_builder *buffer, size_t size)
{
    size_t at = buffer->size;
    if (at > buffer->capacity || size > buffer->capacity - at)
        return grow_beyond(buffer, size);
    buffer->size = at + size;
    return buffer->data + at;
}

void base_builder_append(struct base_builder *buffer, struct base_bytes bytes)
{
    if (bytes.size > 0)
        memcpy(base_builder_grow(buffer, bytes.size), bytes.data, bytes.size);
}

void base_builder_text(struct base_builder *buffer, const char *text)
{
    base_builder_append(buffer, base_bytes_text(text));
}

void base_builder_format(struct base_builder *buffer, const char *format, ...)
{
    char text[512];
    va_list arguments;
    va_start(arguments, format);
    int size = vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    TORC_ASSERT(size >= 0);
    if ((size_t)size < sizeof(text)) {
        base_builder_append(buffer, base_bytes_of(text, (size_t)size));
        return;
    }
    /* Not formatted in place: an argument may point into the buffer, which moves when it grows. */
    struct base_builder whole = base_builder_empty(buffer->allocator);
    char *room = (char *)base_builder_grow(&whole, (size_t)size + 1);
    va_start(arguments, format);
    int written = vsnprintf(room, whole.size, format, arguments);
    va_end(arguments);
    TORC_ASSERT(written == size);
    base_builder_append(buffer, base_bytes_of(room, (size_t)size));
    base_builder_fini(&whole);
}

void base_builder_consume(struct base_builder *buffer, size_t size)
{
    TORC_ASSERT(size <= buffer->size);
    if (size == buffer->size) {
        base_builder_clear(buffer);
        return;
    }
    memmove(buffer->data, buffer->data + size, buffer->size - size);
    buffer->size -= size;
}
