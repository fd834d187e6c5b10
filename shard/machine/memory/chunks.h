/*
 * shard/machine/memory/chunks -- keeps freed memory for reuse, in chunks whose sizes are powers of two. So
 * the blocks of request records, which come and go with every entry, cause no allocations under a
 * steady load.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_CHUNKS_H
#define TORC_SHARD_MACHINE_MEMORY_CHUNKS_H

#include <stddef.h>

#include "lib/base/alloc.h"

enum {
    SHARD_CHUNK_SIZE_MIN = 64,
    SHARD_CHUNK_CLASSES = 11,           /* Sizes 64 << 0 to 64 << 10. Larger chunks are freed. */
    SHARD_CHUNKS_KEPT_MAX = 1024 * 1024 /* Bytes in all. Further chunks are freed. */
};

struct shard_chunk {
    struct shard_chunk *next;
};

/* Defined here so that it can be embedded. Only chunks.c uses the fields. */
struct shard_chunks {
    const struct base_allocator *allocator; /* Borrowed for its life. */
    struct shard_chunk *kept[SHARD_CHUNK_CLASSES];
    size_t kept_bytes;
};

void shard_chunks_init(struct shard_chunks *chunks, const struct base_allocator *allocator);
/* Frees the kept chunks. Call it again if more are given back afterwards. */
void shard_chunks_fini(struct shard_chunks *chunks);
/* Returns an uninitialised chunk of at least `size` > 0 bytes. *ret_size is its actual size. */
void *shard_chunks_take(struct shard_chunks *chunks, size_t size, size_t *ret_size);
/* Gives back a chunk. `size` is the *ret_size that came with it. NULL is a no-op. */
void shard_chunks_give(struct shard_chunks *chunks, void *memory, size_t size);

#endif /* TORC_SHARD_MACHINE_MEMORY_CHUNKS_H */
