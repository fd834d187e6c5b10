/*
 * shard/machine/memory/drafts -- keeps large rows in memory while the requests of an entry use them.
 *
 * The store reads and writes a row only as a whole. Without a draft, each SETBIT would read, copy and
 * hash all of its value, or of its piece if the value is split. With one, operations change the bytes
 * in place, and the row is written once. rows.c and split_rows.c make and write the drafts. None
 * outlives its entry, or its read request, so all replicas have the same ones.
 */
#ifndef TORC_SHARD_MACHINE_MEMORY_DRAFTS_H
#define TORC_SHARD_MACHINE_MEMORY_DRAFTS_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "shard/machine/format/keys.h"
#include "shard/store/state/kv.h"

enum shard_draft_state {
    SHARD_DRAFT_VOID,    /* The draft says nothing: the row is new to it, or was replaced since. */
    SHARD_DRAFT_HEAD,    /* It has the stored row's version, expiry and size, but not the bytes. */
    SHARD_DRAFT_KEPT,    /* It has the stored row. */
    SHARD_DRAFT_CHANGED, /* It has a newer row, which must be written. */
};

/* A request keeps so many bytes of values that it only reads. Further ones it reads each time. */
enum { SHARD_DRAFTS_KEPT_SIZE_MAX = 32 << 20 };

struct shard_draft_piece {
    uint8_t *bytes; /* NULL: the draft does not have this piece. */
    size_t capacity;
    bool is_changed;
    uint64_t judged; /* The number of the last request whose cost includes a write of the piece. */
};

/* The draft of a split value is HEAD or CHANGED. Its changes are in `pieces`. Its `row` is NULL, or a
 * copy of the whole value for operations that read most of it. */
struct shard_draft {
    enum shard_draft_state state;
    struct shard_data data; /* The value's bytes are in `row`, behind room for the row's head. */
    uint8_t *row;
    size_t capacity;
    struct shard_draft_piece *pieces; /* By index. Those from piece_count on are not there. */
    size_t piece_count;
};

/* Defined here so that it can be embedded. Only drafts.c uses the fields after the first. */
struct shard_drafts {
    uint64_t judged;                        /* The number of the request that is being judged. */
    const struct base_allocator *allocator; /* Borrowed for its life. */
    struct store_batch *index;              /* For each key of the state: its place in `list`. */
    struct shard_draft *list;
    size_t capacity;
};

void shard_drafts_init(struct shard_drafts *drafts, const struct base_allocator *allocator);
void shard_drafts_fini(struct shard_drafts *drafts);
/* Drops all drafts, including changed ones. */
void shard_drafts_clear(struct shard_drafts *drafts);
/* Frees the memory of an empty list if it is more than keep_max bytes. */
void shard_drafts_trim(struct shard_drafts *drafts, size_t keep_max);

/* Pointers to drafts are valid until the next one is added. NULL: the key has no draft, or a void
 * one. */
struct shard_draft *shard_drafts_find(const struct shard_drafts *drafts, struct base_bytes key);
/* Returns the key's draft, after adding a void one if there is none. */
struct shard_draft *shard_drafts_add(struct shard_drafts *drafts, struct base_bytes key);
/* Iterates in the order in which the drafts were added. *cursor starts as 0. NULL: the end. */
struct shard_draft *shard_drafts_next(const struct shard_drafts *drafts, size_t *cursor,
                                      struct base_bytes *ret_key);

/* The row of a changed draft, as it is stored. */
static inline struct base_bytes shard_draft_row(const struct shard_draft *draft)
{
    return base_bytes_of(draft->row, SHARD_DATA_HEAD_SIZE + draft->data.value.size);
}
/* Gives the draft's value this size, and returns its bytes. Those that it had stay, and further ones
 * are uninitialised. */
uint8_t *shard_draft_resize(struct shard_drafts *drafts, struct shard_draft *draft, size_t size);
/* Returns a piece of the draft, with room for `size` bytes. Those that it had stay. */
struct shard_draft_piece *shard_draft_piece(struct shard_drafts *drafts, struct shard_draft *draft,
                                            uint32_t index, size_t size);
/* Makes the draft void, and frees its bytes. */
void shard_draft_drop(struct shard_drafts *drafts, struct shard_draft *draft);

#endif /* TORC_SHARD_MACHINE_MEMORY_DRAFTS_H */
