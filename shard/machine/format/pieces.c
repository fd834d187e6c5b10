#include "shard/machine/format/pieces.h"

#include "lib/base/assert.h"
#include "shard/machine/format/sums.h"

enum {
    KEY_SIZE_AT = SHARD_KEY_DATA_SIZE,
    KEY_AT = KEY_SIZE_AT + 2,
    /* To delete a piece counts as this share of its size: 1 KiB. Entries depend on the number. */
    DELETION_SHARE = 64,
};

uint32_t shard_piece_count(const struct shard_data *head)
{
    if (head->piece_size == 0)
        return 0;
    return (uint32_t)((head->value.size + head->piece_size - 1) / head->piece_size);
}

size_t shard_piece_size(const struct shard_data *head, uint32_t index)
{
    TORC_ASSERT(index < shard_piece_count(head));
    size_t rest = head->value.size - (size_t)index * head->piece_size;
    return rest < head->piece_size ? rest : head->piece_size;
}

uint64_t shard_pieces_deletion_work(const struct shard_data *head, size_t key_size)
{
    return (uint64_t)shard_piece_count(head) * (head->piece_size / DELETION_SHARE + key_size);
}

/* ---- Keys ---- */

/* The size stands before the client's key, so that the pieces of two keys never interleave. */
struct shard_piece_keys shard_piece_keys_new(const struct base_allocator *allocator,
                                             struct base_bytes head_key)
{
    TORC_ASSERT(head_key.size > SHARD_KEY_DATA_SIZE && head_key.data[0] == 'd');
    size_t key_size = head_key.size - SHARD_KEY_DATA_SIZE;
    TORC_ASSERT(key_size <= UINT16_MAX);
    struct shard_piece_keys keys = {.allocator = allocator,
                                    .size = KEY_AT + key_size + SHARD_PIECE_INDEX_SIZE};
    keys.at = base_alloc(allocator, keys.size);
    memcpy(keys.at, head_key.data, SHARD_KEY_DATA_SIZE);
    keys.at[0] = SHARD_PIECE_SPACE;
    base_put_le16(keys.at + KEY_SIZE_AT, (uint16_t)key_size);
    memcpy(keys.at + KEY_AT, head_key.data + SHARD_KEY_DATA_SIZE, key_size);
    return keys;
}

void shard_piece_keys_free(struct shard_piece_keys *keys)
{
    base_free(keys->allocator, keys->at, keys->size);
    keys->at = NULL;
}

struct base_bytes shard_piece_key(struct shard_piece_keys *keys, uint32_t index)
{
    base_put_be32(keys->at + keys->size - SHARD_PIECE_INDEX_SIZE, index);
    return base_bytes_of(keys->at, keys->size);
}

enum torc_status shard_piece_key_read(struct base_bytes state_key,
                                      struct shard_piece_name *ret_name)
{
    if (state_key.size <= KEY_AT + SHARD_PIECE_INDEX_SIZE || state_key.data[0] != SHARD_PIECE_SPACE)
        return TORC_DAMAGED;
    size_t key_size = state_key.size - KEY_AT - SHARD_PIECE_INDEX_SIZE;
    if (base_get_le16(state_key.data + KEY_SIZE_AT) != key_size)
        return TORC_DAMAGED;
    *ret_name = (struct shard_piece_name){
        .token = base_get_be64(state_key.data + SHARD_KEY_SPACE_SIZE),
        .key = base_bytes_of(state_key.data + KEY_AT, key_size),
        .index = base_get_be32(state_key.data + KEY_AT + key_size),
    };
    return TORC_OK;
}

/* ---- Values ---- */

struct room {
    const struct base_allocator *allocator;
    size_t size;
    uint8_t bytes[];
};

static void room_release(void *handle)
{
    struct room *room = handle;
    base_free(room->allocator, room, sizeof(*room) + room->size);
}

uint8_t *shard_pieces_room(const struct base_allocator *allocator, size_t size,
                           struct store_value *ret_value)
{
    struct room *room = base_alloc(allocator, sizeof(*room) + size);
    room->allocator = allocator;
    room->size = size;
    *ret_value = (struct store_value){base_bytes_of(room->bytes, size), room_release, room};
    return room->bytes;
}

struct shard_join shard_join_begin(const struct base_allocator *allocator,
                                   const struct shard_data *head)
{
    struct shard_join join = {.head = *head, .lacks_pending = shard_has_pending(head)};
    join.at = shard_pieces_room(allocator, head->value.size, &join.whole);
    return join;
}

void shard_join_pending(struct shard_join *join, struct base_bytes row)
{
    TORC_ASSERT(join->count == 0);
    if (join->lacks_pending && shard_pending_bytes_read(row, &join->pending))
        join->lacks_pending = false;
}

bool shard_join_add(struct shard_join *join, struct base_bytes key, struct base_bytes piece)
{
    if (join->count == shard_piece_count(&join->head) ||
        piece.size != shard_piece_size(&join->head, join->count))
        return false;
    memcpy(join->at + (size_t)join->count++ * join->head.piece_size, piece.data, piece.size);
    shard_pending_bytes_apply(&join->pending, join->at);
    join->hash += shard_sum_of_row(key, piece).hash;
    return true;
}

bool shard_join_is_whole(const struct shard_join *join)
{
    return join->count == shard_piece_count(&join->head) &&
           join->hash == shard_pieces_hash(&join->head) && !join->lacks_pending;
}

enum torc_status shard_pieces_join(const struct base_allocator *allocator, struct store_kv *kv,
                                   const struct store_snapshot *view, struct base_bytes head_key,
                                   const struct shard_data *head, struct store_value *ret_value)
{
    struct shard_piece_keys keys = shard_piece_keys_new(allocator, head_key);
    struct shard_join join = shard_join_begin(allocator, head);
    struct store_value row;
    if (join.lacks_pending && store_kv_get(kv, view, head_key, &row) == TORC_OK) {
        shard_join_pending(&join, row.bytes);
        store_value_release(&row);
    }
    for (bool fits = true; fits && join.count < shard_piece_count(head);) {
        struct base_bytes key = shard_piece_key(&keys, join.count);
        struct store_value piece;
        if (store_kv_get(kv, view, key, &piece) != TORC_OK)
            break;
        fits = shard_join_add(&join, key, piece.bytes);
        store_value_release(&piece);
    }
    shard_piece_keys_free(&keys);
    if (!shard_join_is_whole(&join)) {
        store_value_release(&join.whole);
        return TORC_DAMAGED;
    }
    *ret_value = join.whole;
    return TORC_OK;
}

bool shard_changed_piece_next(const struct shard_data *head, struct base_bytes list, size_t *cursor,
                              uint32_t *ret_index, struct base_bytes *ret_bytes)
{
    size_t rest = list.size - *cursor;
    if (rest < SHARD_PIECE_INDEX_SIZE)
        return false;
    uint32_t index = base_get_le32(list.data + *cursor);
    if (index >= shard_piece_count(head) ||
        shard_piece_size(head, index) > rest - SHARD_PIECE_INDEX_SIZE)
        return false;
    *ret_index = index;
    *ret_bytes =
        base_bytes_of(list.data + *cursor + SHARD_PIECE_INDEX_SIZE, shard_piece_size(head, index));
    *cursor += SHARD_PIECE_INDEX_SIZE + ret_bytes->size;
    return true;
}
