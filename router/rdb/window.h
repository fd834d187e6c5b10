/*
 * router/rdb/window -- lets an input (encoding.h) read a file of any size, of which only a part is in memory.
 * It also computes the file's checksum, from each byte when it is first read.
 */
#ifndef TORC_ROUTER_RDB_WINDOW_H
#define TORC_ROUTER_RDB_WINDOW_H

#include "router/rdb/encoding.h"

enum { RDB_CHECKSUM_SIZE = 8 };

struct rdb_source {
    /* Reads exactly `size` bytes, which lie inside the file. False: that has failed. */
    bool (*read)(void *context, uint64_t offset, uint8_t *to, size_t size);
    void *context;
    uint64_t size;
    size_t piece_size; /* Each read asks for at least so many bytes, if the file has them. */
};

struct rdb_window {
    struct rdb_source source;
    struct base_builder memory;
    uint64_t start;                          /* The offset of `memory` in the file. */
    uint64_t checksum, checked, checked_max; /* The checksum covers the first `checked` bytes. */
    bool is_overrun;                         /* A read has reached past the end of the file. */
    bool has_failed;                         /* The source has failed. */
};

/* Returns the input, at the start of the file. A single string may have `room` bytes. */
struct rdb_input rdb_window_open(struct rdb_window *window, const struct rdb_source *source,
                                 const struct base_allocator *allocator, size_t room);
void rdb_window_close(struct rdb_window *window);

/* Makes input->rest at least `size` bytes long, or notes a failure. Borrowed bytes are gone. */
void rdb_window_fill(struct rdb_input *input, uint64_t size);

/* Takes bytes from input->rest, without filling it. */
static inline struct base_bytes rdb_input_take(struct rdb_input *input, uint64_t size)
{
    struct base_bytes rest = input->rest;
    if (!rdb_input_expect(input, size <= rest.size) || size == 0)
        return base_bytes_of(NULL, 0);
    input->rest = base_bytes_of(rest.data + size, rest.size - (size_t)size);
    return base_bytes_of(rest.data, (size_t)size);
}

/* Takes no memory, and no room. The input need not have a window. */
void rdb_bytes_skip(struct rdb_input *input, uint64_t size);

uint64_t rdb_window_offset(const struct rdb_input *input);

/* Goes to an offset that the input has reached before, and forgets its failure. */
void rdb_window_rewind(struct rdb_input *input, uint64_t offset);

/* Returns the checksum of the first `size` bytes, and leaves the input behind them. It goes on from the
 * bytes that were read only if exactly the last RDB_CHECKSUM_SIZE bytes are left out. */
uint64_t rdb_window_checksum(struct rdb_input *input, uint64_t size);

#endif /* TORC_ROUTER_RDB_WINDOW_H */
