/*
 * lib/base/buffer -- reference-counted bytes from a pool with a bound on its total size.
 *
 * An entry's bytes are written once. The request, the consensus window, the log batch and the
 * messages to followers then share them, each with its own reference. Everywhere else, callers keep
 * the ownership of what they pass.
 *
 * Only the loop thread changes reference counts. The storage thread reads buffers too: the loop
 * thread keeps its references until the storage thread has reported the write as done.
 */
#ifndef TORC_LIB_BASE_BUFFER_H
#define TORC_LIB_BASE_BUFFER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/bytes.h"

/* Defined here so that it can be embedded. Only buffer.c changes the fields. */
struct base_pool {
    const struct base_allocator *allocator;
    size_t bytes_max;    /* Upper bound of bytes_used, but for the overdraft. */
    size_t overdraft;    /* See base_buffer_copy_anyway. */
    size_t bytes_used;   /* Invariant: the sum of header and data sizes of all live buffers. */
    size_t buffer_count; /* Number of live buffers. */
    uint64_t refused;    /* Allocations that failed because the pool was full. */
};

struct base_buffer {
    struct base_pool *pool;
    uint32_t references; /* Invariant: above 0 while the buffer is in use. */
    uint32_t size;       /* Size of `data` in bytes. */
    uint8_t data[];
};

/* Borrows `allocator` until base_pool_fini. */
void base_pool_init(struct base_pool *pool, const struct base_allocator *allocator,
                    size_t bytes_max);
/* Asserts that all buffers were released. */
void base_pool_fini(struct base_pool *pool);
/* True if base_buffer_new would succeed for this size now. */
bool base_pool_has_room(const struct base_pool *pool, size_t size);
/* True if more than a quarter of the pool is used, and more than half of it. All groups of a node share
 * a pool, so each then gives up the buffers that it needs least. */
bool base_pool_is_busy(const struct base_pool *pool);
bool base_pool_is_crowded(const struct base_pool *pool);

/* Returns a buffer with uninitialised data and one reference. Returns NULL if the pool is full: the
 * caller must then wait, refuse the request, or slow the sender down. */
struct base_buffer *base_buffer_new(struct base_pool *pool, size_t size);
/* Returns a buffer with a copy of `bytes`, or NULL if the pool is full. */
struct base_buffer *base_buffer_copy(struct base_pool *pool, struct base_bytes bytes);
/* Returns a copy even if the pool is full, for bytes that cannot wait. The bound rises so that half of
 * bytes_max stays free. It falls back when the pool is no longer crowded. */
struct base_buffer *base_buffer_copy_anyway(struct base_pool *pool, struct base_bytes bytes);
/* Adds a reference and returns the buffer. */
struct base_buffer *base_buffer_ref(struct base_buffer *buffer);
/* Drops a reference. The last one frees the buffer. NULL is a no-op. */
void base_buffer_unref(struct base_buffer *buffer);

static inline struct base_bytes base_buffer_bytes(const struct base_buffer *buffer)
{
    return base_bytes_of(buffer->data, buffer->size);
}

#endif /* TORC_LIB_BASE_BUFFER_H */
