#include "router/rdb/window.h"

#include "lib/base/assert.h"
#include "router/rdb/crc64.h"

struct rdb_input rdb_window_open(struct rdb_window *window, const struct rdb_source *source,
                                 const struct base_allocator *allocator, size_t room)
{
    TORC_ASSERT(source->piece_size > 0 && source->piece_size <= room);
    *window = (struct rdb_window){
        .source = *source,
        .memory = base_builder_empty(allocator),
        .checked_max = source->size > RDB_CHECKSUM_SIZE ? source->size - RDB_CHECKSUM_SIZE : 0};
    return (struct rdb_input){.room = room, .window = window};
}

void rdb_window_close(struct rdb_window *window)
{
    base_builder_fini(&window->memory);
}

uint64_t rdb_window_offset(const struct rdb_input *input)
{
    return input->window->start + input->window->memory.size - input->rest.size;
}

static void checksum_extend(struct rdb_window *window)
{
    uint64_t end = window->start + window->memory.size;
    end = end < window->checked_max ? end : window->checked_max;
    if (end <= window->checked)
        return;
    TORC_ASSERT(window->checked >= window->start);
    window->checksum = rdb_crc64_extend(
        window->checksum, base_bytes_of(window->memory.data + (window->checked - window->start),
                                        (size_t)(end - window->checked)));
    window->checked = end;
}

void rdb_window_fill(struct rdb_input *input, uint64_t size)
{
    struct rdb_window *window = input->window;
    const struct rdb_source *source = &window->source;
    uint64_t offset = rdb_window_offset(input), left = source->size - offset;
    size_t kept = input->rest.size;
    if (!rdb_input_is_ok(input) || size <= kept)
        return;
    window->is_overrun |= size > left;
    if (!rdb_input_expect(input, size <= left && !window->has_failed) ||
        !rdb_input_require(input, size <= input->room, RDB_TOO_LARGE))
        return;
    size = size > source->piece_size ? size : source->piece_size;
    size = size < left ? size : left;
    if (kept > 0)
        memmove(window->memory.data, input->rest.data, kept);
    window->memory.size = kept;
    base_builder_reserve(&window->memory, (size_t)size);
    window->start = offset;
    window->has_failed = !source->read(source->context, offset + kept, window->memory.data + kept,
                                       (size_t)size - kept);
    if (rdb_input_expect(input, !window->has_failed))
        window->memory.size = (size_t)size;
    input->rest = base_builder_bytes(&window->memory);
    checksum_extend(window);
}

void rdb_bytes_skip(struct rdb_input *input, uint64_t size)
{
    while (size > input->rest.size && input->window != NULL && rdb_input_is_ok(input)) {
        size -= rdb_input_take(input, input->rest.size).size;
        rdb_window_fill(input, 1);
    }
    (void)rdb_input_take(input, size);
}

void rdb_window_rewind(struct rdb_input *input, uint64_t offset)
{
    struct rdb_window *window = input->window;
    input->status = RDB_OK;
    if (offset >= window->start && offset - window->start < window->memory.size) {
        size_t at = (size_t)(offset - window->start);
        input->rest = base_bytes_of(window->memory.data + at, window->memory.size - at);
        return;
    }
    window->start = offset;
    window->memory.size = 0;
    input->rest = base_bytes_of(NULL, 0);
}

uint64_t rdb_window_checksum(struct rdb_input *input, uint64_t size)
{
    struct rdb_window *window = input->window;
    TORC_ASSERT(size <= window->source.size);
    if (size != window->checked_max) {
        window->checked_max = size;
        window->checksum = window->checked = 0;
        window->memory.size = 0;
    }
    rdb_window_rewind(input, window->checked);
    rdb_bytes_skip(input, size - window->checked);
    return window->checksum;
}
