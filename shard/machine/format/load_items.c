#include "shard/machine/format/load_items.h"

#include "lib/base/assert.h"

enum { VNODE_SIZE = 4, COUNT_SIZE = VNODE_SIZE + 8, POSITION_HEAD_SIZE = 2 };

void shard_load_item_append(struct base_builder *items, const struct shard_load_item *item)
{
    *base_builder_grow(items, 1) = (uint8_t)item->kind;
    if (item->kind == SHARD_LOAD_ROW) {
        move_row_write(&item->row, base_builder_grow(items, move_row_size(&item->row)));
    } else if (item->kind == SHARD_LOAD_POSITION) {
        TORC_ASSERT(item->position.size <= SHARD_LOAD_POSITION_SIZE_MAX);
        base_put_le16(base_builder_grow(items, POSITION_HEAD_SIZE), (uint16_t)item->position.size);
        base_builder_append(items, item->position);
    } else {
        base_put_le32(base_builder_grow(items, VNODE_SIZE), item->vnode);
        if (item->kind == SHARD_LOAD_COUNT)
            base_put_le64(base_builder_grow(items, sizeof(uint64_t)), item->rows);
    }
}

/* Reads what follows the kind, and returns its size. 0: it is not valid. */
static size_t body_read(struct base_bytes body, struct shard_load_item *item)
{
    size_t size = 0;
    if (item->kind == SHARD_LOAD_ROW)
        return move_row_next(body, &size, &item->row) ? size : 0;
    if (item->kind == SHARD_LOAD_POSITION && body.size >= POSITION_HEAD_SIZE) {
        size = base_get_le16(body.data);
        if (size > SHARD_LOAD_POSITION_SIZE_MAX || size > body.size - POSITION_HEAD_SIZE)
            return 0;
        item->position = base_bytes_of(body.data + POSITION_HEAD_SIZE, size);
        return POSITION_HEAD_SIZE + size;
    }
    if (item->kind == SHARD_LOAD_EMPTY && body.size >= VNODE_SIZE) {
        item->vnode = base_get_le32(body.data);
        return VNODE_SIZE;
    }
    if (item->kind == SHARD_LOAD_COUNT && body.size >= COUNT_SIZE) {
        item->vnode = base_get_le32(body.data);
        item->rows = base_get_le64(body.data + VNODE_SIZE);
        return COUNT_SIZE;
    }
    return 0;
}

bool shard_load_item_next(struct base_bytes items, size_t *cursor, struct shard_load_item *ret_item)
{
    TORC_ASSERT(*cursor <= items.size);
    if (*cursor == items.size)
        return false;
    struct shard_load_item item = {.kind = (enum shard_load_kind)items.data[*cursor]};
    size_t size =
        body_read(base_bytes_of(items.data + *cursor + 1, items.size - *cursor - 1), &item);
    if (size == 0)
        return false;
    *cursor += 1 + size;
    *ret_item = item;
    return true;
}
