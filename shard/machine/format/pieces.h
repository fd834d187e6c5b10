/*
 * shard/machine/format/pieces -- the stored form of a split value (docs/understand/values.md#large-values).
 *
 * The key's row is then only a head (keys.h), and each piece of the value is a row of its own:
 *
 *     'b' group32 token64 size16 key index32      the bytes from index * piece size on
 *
 * All pieces but the last are full. The head has the sum of their hashes (sums.h). With it, a value is
 * deleted without reading its pieces, and a copy of the whole value is checked. The head of a HyperLogLog
 * may also have bytes that are newer than its piece (pending_bytes.h).
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_PIECES_H
#define TORC_SHARD_MACHINE_FORMAT_PIECES_H

#include "shard/machine/format/pending_bytes.h"
#include "shard/store/state/kv.h"

enum {
    SHARD_PIECE_SPACE = 'b',
    SHARD_PIECE_INDEX_SIZE = 4,
};

/* The number of pieces. 0: the value is not split. */
uint32_t shard_piece_count(const struct shard_data *head);
/* The size of a piece that the value has. */
size_t shard_piece_size(const struct shard_data *head, uint32_t index);
/* The work of deleting all pieces of a value, whose key in the state has `key_size` bytes. */
uint64_t shard_pieces_deletion_work(const struct shard_data *head, size_t key_size);

/* ---- Keys ---- */

/* Makes the keys of one value's pieces. */
struct shard_piece_keys {
    const struct base_allocator *allocator;
    uint8_t *at;
    size_t size;
};
/* `head_key` is the key of the head in the state. */
struct shard_piece_keys shard_piece_keys_new(const struct base_allocator *allocator,
                                             struct base_bytes head_key);
void shard_piece_keys_free(struct shard_piece_keys *keys);
/* Valid until the next call. */
struct base_bytes shard_piece_key(struct shard_piece_keys *keys, uint32_t index);

struct shard_piece_name {
    uint64_t token;
    struct base_bytes key; /* The client's key. */
    uint32_t index;
};
/* Splits a key of the space of pieces. TORC_DAMAGED. */
enum torc_status shard_piece_key_read(struct base_bytes state_key,
                                      struct shard_piece_name *ret_name) TORC_MUST_CHECK;

/* ---- Values ---- */

/* Returns memory for `size` bytes of a value, which *ret_value holds until it is released. */
uint8_t *shard_pieces_room(const struct base_allocator *allocator, size_t size,
                           struct store_value *ret_value);

/* A split value that is being put together from its pieces, in their order. */
struct shard_join {
    struct shard_data head;
    struct store_value whole; /* The caller releases it, or takes it after shard_join_is_whole. */
    uint8_t *at;
    uint32_t count; /* Pieces that were added. */
    uint64_t hash;
    struct shard_pending_bytes pending;
    bool lacks_pending; /* The head has pending bytes, and `pending` does not. */
};
struct shard_join shard_join_begin(const struct base_allocator *allocator,
                                   const struct shard_data *head);
/* Takes the pending bytes from the stored row of the head, if it has any. Call it before the first piece is added.
 * Otherwise such a value never becomes whole. */
void shard_join_pending(struct shard_join *join, struct base_bytes row);
/* Adds the next piece. False: there is no further piece of that size. */
bool shard_join_add(struct shard_join *join, struct base_bytes key, struct base_bytes piece);
/* Whether all pieces were added, and have the hash that the head names. */
bool shard_join_is_whole(const struct shard_join *join);

/* Reads a whole split value from `view`, or from the newest state if that is NULL. TORC_DAMAGED: a
 * piece is missing, or the pieces do not have the hash that the head names. */
enum torc_status shard_pieces_join(const struct base_allocator *allocator, struct store_kv *kv,
                                   const struct store_snapshot *view, struct base_bytes head_key,
                                   const struct shard_data *head,
                                   struct store_value *ret_value) TORC_MUST_CHECK;

/* Walks over changed pieces as a prepared row lists them, from *cursor = 0 on: for each one u32 index,
 * then as many bytes as `head` gives to that piece. False: the end, or the rest is no such piece. */
bool shard_changed_piece_next(const struct shard_data *head, struct base_bytes list, size_t *cursor,
                              uint32_t *ret_index, struct base_bytes *ret_bytes);

#endif /* TORC_SHARD_MACHINE_FORMAT_PIECES_H */
