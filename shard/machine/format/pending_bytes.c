#include "shard/machine/format/pending_bytes.h"

#include "lib/base/assert.h"

static_assert(SHARD_SPLIT_HEAD_SIZE + sizeof(struct shard_pending_bytes) == SHARD_PENDING_HEAD_SIZE,
              "the struct has no padding");

static size_t offset_of(const struct shard_pending_bytes *pending, size_t index)
{
    return base_get_le16(pending->items + index * SHARD_PENDING_ITEM_SIZE);
}

bool shard_pending_bytes_read(struct base_bytes row, struct shard_pending_bytes *ret_pending)
{
    struct shard_data head;
    struct shard_pending_bytes pending;
    if (shard_data_read(row, &head) != TORC_OK || !shard_has_pending(&head))
        return false;
    memcpy(&pending, row.data + SHARD_SPLIT_HEAD_SIZE, sizeof(pending));
    if (pending.count > SHARD_PENDING_BYTES_MAX)
        return false;
    for (size_t i = 0; i < pending.count; i++) {
        if (offset_of(&pending, i) >= SHARD_PENDING_PIECE_SIZE)
            return false;
    }
    *ret_pending = pending;
    return true;
}

void shard_pending_head_write(uint8_t at[SHARD_PENDING_HEAD_SIZE], const struct shard_data *head,
                              const struct shard_pending_bytes *pending)
{
    TORC_ASSERT(shard_has_pending(head) && head->value.size == SHARD_PENDING_PIECE_SIZE);
    shard_split_head_write(at, head);
    memcpy(at + SHARD_SPLIT_HEAD_SIZE, pending, sizeof(*pending));
}

void shard_pending_bytes_add(struct shard_pending_bytes *pending, size_t offset, const uint8_t *old,
                             struct base_bytes patch)
{
    enum { BLOCK_SIZE = 64 }; /* Most bytes between two registers are passed in blocks. */
    TORC_ASSERT(offset + patch.size <= SHARD_PENDING_PIECE_SIZE);
    for (size_t i = 0; i < patch.size; i++) {
        while (i % BLOCK_SIZE == 0 && patch.size - i > BLOCK_SIZE &&
               memcmp(patch.data + i, old + i, BLOCK_SIZE) == 0)
            i += BLOCK_SIZE;
        if (patch.data[i] == old[i])
            continue;
        TORC_ASSERT(pending->count < SHARD_PENDING_BYTES_MAX);
        uint8_t *item = pending->items + (size_t)pending->count++ * SHARD_PENDING_ITEM_SIZE;
        base_put_le16(item, (uint16_t)(offset + i));
        item[2] = patch.data[i];
    }
}

void shard_pending_bytes_apply(const struct shard_pending_bytes *pending,
                               uint8_t piece[SHARD_PENDING_PIECE_SIZE])
{
    for (size_t i = 0; i < pending->count; i++)
        piece[offset_of(pending, i)] = pending->items[i * SHARD_PENDING_ITEM_SIZE + 2];
}
