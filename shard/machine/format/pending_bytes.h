/*
 * shard/machine/format/pending_bytes -- changed bytes of a HyperLogLog that wait in its head, so that PFADD need not
 * write 12 KB for each register (docs/understand/values.md#hyperloglogs).
 *
 * Such a value has one piece. Its head names the piece size SHARD_PENDING_PIECE_SIZE, and continues:
 *
 *     u8 count, then SHARD_PENDING_BYTES_MAX times: u16 offset, u8 byte
 *
 * The value is the piece with the first `count` bytes put in, in their order. The head has the complement of the
 * piece's hash. So a reader that overlooks the pending bytes reports damage, and returns no outdated value.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_PENDING_BYTES_H
#define TORC_SHARD_MACHINE_FORMAT_PENDING_BYTES_H

#include "shard/machine/format/keys.h"

enum {
    SHARD_PENDING_PIECE_SIZE = 12304, /* Also the size of the value. No other head names it. */
    SHARD_PENDING_BYTES_MAX = 64,
    SHARD_PENDING_ITEM_SIZE = 3,
    /* The size is fixed, so that the caches overwrite the head in place. */
    SHARD_PENDING_HEAD_SIZE =
        SHARD_SPLIT_HEAD_SIZE + 1 + SHARD_PENDING_BYTES_MAX * SHARD_PENDING_ITEM_SIZE,
};

/* As it is stored. All zeros: no byte is pending. */
struct shard_pending_bytes {
    uint8_t count;
    uint8_t items[SHARD_PENDING_BYTES_MAX * SHARD_PENDING_ITEM_SIZE];
};

static inline bool shard_has_pending(const struct shard_data *head)
{
    return head->piece_size == SHARD_PENDING_PIECE_SIZE;
}

/* The sum of the hashes of the stored pieces, for any head of a split value. */
static inline uint64_t shard_pieces_hash(const struct shard_data *head)
{
    return shard_has_pending(head) ? ~head->pieces_hash : head->pieces_hash;
}

/* Takes any bytes. False: the row is no head with pending bytes, or one of these lies outside the value. */
bool shard_pending_bytes_read(struct base_bytes row,
                              struct shard_pending_bytes *ret_pending) TORC_MUST_CHECK;
void shard_pending_head_write(uint8_t at[SHARD_PENDING_HEAD_SIZE], const struct shard_data *head,
                              const struct shard_pending_bytes *pending);

/* Adds the bytes of `patch` that differ from those of `old`. Both begin at `offset` of the value. There must
 * be room for them. */
void shard_pending_bytes_add(struct shard_pending_bytes *pending, size_t offset, const uint8_t *old,
                             struct base_bytes patch);
/* Turns a copy of the stored piece into the value. */
void shard_pending_bytes_apply(const struct shard_pending_bytes *pending,
                               uint8_t piece[SHARD_PENDING_PIECE_SIZE]);

#endif /* TORC_SHARD_MACHINE_FORMAT_PENDING_BYTES_H */
