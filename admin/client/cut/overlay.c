#include "admin/client/cut/overlay.h"

#include "ring/token.h"
#include "shard/txn/entry.h"

/* In the overlay, the value of a key is this struct, then the new value or the changed pieces. */
struct stored_change {
    bool deleted;
    struct shard_data data;
};

bool cut_overlay_ask(struct cut_reader *reader, uint32_t shard, struct base_bytes attempt)
{
    struct txn_attempt read;
    if (txn_attempt_read(attempt.data, &read) != TORC_OK)
        return false;
    shard_key_attempt_write(cut_reader_add_key(reader, SHARD_KEY_ATTEMPT_SIZE), shard,
                            SHARD_ATTEMPT_PREPARED, &read);
    return true;
}

/* A shard seals no vnode in which it has prepared changes, so it owns all their rows. */
bool cut_overlay_take(struct store_batch *overlay, const struct cut_reader *reader,
                      struct base_bytes key, struct base_bytes row)
{
    struct base_builder room = base_builder_empty(reader->client->allocator);
    struct shard_prepared prepared;
    struct shard_change change;
    bool is_valid = row.data != NULL && shard_prepared_read(row, &prepared) == TORC_OK;
    for (size_t cursor = 0; is_valid &&
                            shard_prepared_change_next(prepared.changes, &cursor, &change) &&
                            (is_valid = cut_name_is_valid(change.key));) {
        const struct stored_change stored = {change.deleted, change.data};
        size_t size = SHARD_KEY_DATA_SIZE + change.key.size;
        shard_key_data_write(base_builder_resize(&room, size), base_get_be32(key.data + 1),
                             ring_token(change.key, reader->client->map->vnode_bits), change.key);
        base_builder_append(&room, base_bytes_of(&stored, sizeof(stored)));
        base_builder_append(&room, change.data.piece_size != 0 ? change.pieces : change.data.value);
        store_batch_put(overlay, base_bytes_of(room.data, size),
                        base_bytes_of(room.data + size, room.size - size));
    }
    base_builder_fini(&room);
    return is_valid;
}

bool cut_overlay_find(const struct store_batch *overlay, struct base_bytes state_key,
                      struct shard_change *ret_change)
{
    struct stored_change stored;
    struct base_bytes value, name = base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE,
                                                  state_key.size - SHARD_KEY_DATA_SIZE);
    if (store_batch_count(overlay) == 0 || store_batch_find(overlay, state_key, &value) != TORC_OK)
        return false;
    memcpy(&stored, value.data, sizeof(stored));
    value = base_bytes_of(value.data + sizeof(stored), value.size - sizeof(stored));
    *ret_change =
        (struct shard_change){.key = name, .deleted = stored.deleted, .data = stored.data};
    if (stored.data.piece_size != 0)
        ret_change->pieces = value;
    else
        ret_change->data.value = value;
    return true;
}
