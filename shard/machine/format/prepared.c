#include "shard/machine/format/prepared.h"

#include "lib/base/assert.h"
#include "shard/machine/format/pieces.h"

bool shard_prepared_lock_next(struct base_bytes locks, size_t *cursor,
                              struct txn_lock_want *ret_lock)
{
    size_t rest = locks.size - *cursor;
    const uint8_t *at = locks.data + *cursor;
    if (rest < SHARD_PREPARED_LOCK_SIZE)
        return false;
    size_t key_size = base_get_le16(at + 2);
    if ((at[0] != TXN_LOCK_SHARED && at[0] != TXN_LOCK_EXCLUSIVE) || at[1] != 0 || key_size == 0 ||
        key_size > rest - SHARD_PREPARED_LOCK_SIZE)
        return false;
    *ret_lock = (struct txn_lock_want){base_bytes_of(at + SHARD_PREPARED_LOCK_SIZE, key_size),
                                       (enum txn_lock_mode)at[0]};
    *cursor += SHARD_PREPARED_LOCK_SIZE + key_size;
    return true;
}

static bool split_change_read(struct base_bytes row, struct shard_change *change)
{
    struct base_bytes piece;
    uint32_t index;
    size_t at = 0;
    if (shard_data_read(base_bytes_of(row.data, SHARD_SPLIT_HEAD_SIZE), &change->data) != TORC_OK)
        return false;
    change->pieces =
        base_bytes_of(row.data + SHARD_SPLIT_HEAD_SIZE, row.size - SHARD_SPLIT_HEAD_SIZE);
    while (shard_changed_piece_next(&change->data, change->pieces, &at, &index, &piece))
        continue;
    return at == change->pieces.size;
}

bool shard_change_read(struct base_bytes key, struct base_bytes row,
                       struct shard_change *ret_change)
{
    TORC_ASSERT(row.size >= SHARD_DATA_HEAD_SIZE);
    *ret_change = (struct shard_change){
        .key = key,
        .deleted = base_get_le64(row.data + 8) == SHARD_ROW_DELETED_MS,
        .data = {.version = base_get_le64(row.data),
                 .expiry_ms = base_get_le64(row.data + 8),
                 .value = base_bytes_of(row.data + SHARD_DATA_HEAD_SIZE,
                                        row.size - SHARD_DATA_HEAD_SIZE)},
    };
    if (shard_data_is_split(row))
        return split_change_read(row, ret_change);
    return ret_change->data.expiry_ms <= SHARD_ROW_DELETED_MS ||
           shard_data_read(row, &ret_change->data) == TORC_OK;
}

bool shard_prepared_change_next(struct base_bytes changes, size_t *cursor,
                                struct shard_change *ret_change)
{
    size_t rest = changes.size - *cursor;
    const uint8_t *at = changes.data + *cursor;
    if (rest < SHARD_PREPARED_CHANGE_SIZE)
        return false;
    size_t key_size = base_get_le16(at), row_size = base_get_le32(at + 4);
    if (key_size == 0 || row_size < SHARD_DATA_HEAD_SIZE ||
        key_size > rest - SHARD_PREPARED_CHANGE_SIZE ||
        row_size > rest - SHARD_PREPARED_CHANGE_SIZE - key_size)
        return false;
    const uint8_t *key = at + SHARD_PREPARED_CHANGE_SIZE;
    *cursor += SHARD_PREPARED_CHANGE_SIZE + key_size + row_size;
    return shard_change_read(base_bytes_of(key, key_size), base_bytes_of(key + key_size, row_size),
                             ret_change);
}

enum torc_status shard_prepared_read(struct base_bytes bytes, struct shard_prepared *ret_prepared)
{
    if (bytes.size < SHARD_PREPARED_HEAD_SIZE)
        return TORC_DAMAGED;
    if (bytes.data[0] != SHARD_STATE_VERSION)
        return bytes.data[0] > SHARD_STATE_VERSION ? TORC_NEWER : TORC_DAMAGED;
    struct shard_prepared prepared = {
        .scope = {bytes.data[1] != 0, bytes.data[2], bytes.data[3]},
        .age = txn_age_read(bytes.data + 16),
        .since = base_get_le64(bytes.data + 16 + TXN_AGE_SIZE),
        .lock_count = base_get_le32(bytes.data + 4),
        .change_count = base_get_le32(bytes.data + 8),
    };
    struct base_bytes rest =
        base_bytes_of(bytes.data + SHARD_PREPARED_HEAD_SIZE, bytes.size - SHARD_PREPARED_HEAD_SIZE);
    struct txn_lock_want lock;
    struct shard_change change;
    size_t at = 0;
    for (uint32_t i = 0; i < prepared.lock_count; i++) {
        if (!shard_prepared_lock_next(rest, &at, &lock))
            return TORC_DAMAGED;
    }
    size_t changes_at = at;
    for (uint32_t i = 0; i < prepared.change_count; i++) {
        if (!shard_prepared_change_next(rest, &at, &change))
            return TORC_DAMAGED;
    }
    if (rest.size - at != base_get_le32(bytes.data + 12))
        return TORC_DAMAGED;
    prepared.locks = base_bytes_of(rest.data, changes_at);
    prepared.changes = base_bytes_of(rest.data + changes_at, at - changes_at);
    prepared.answer = base_bytes_of(rest.data + at, rest.size - at);
    *ret_prepared = prepared;
    return TORC_OK;
}

const struct txn_lock_want *shard_prepared_wants(struct base_builder *room,
                                                 const struct shard_prepared *prepared)
{
    size_t size = ((size_t)prepared->lock_count + 1) * sizeof(struct txn_lock_want), count = 0;
    struct txn_lock_want *wants = (struct txn_lock_want *)(void *)base_builder_resize(room, size);
    for (size_t at = 0; shard_prepared_lock_next(prepared->locks, &at, &wants[count]);)
        count++;
    return wants;
}
