#include "shard/machine/format/names.h"

#include "ring/token.h"

enum { HEAD_SIZE = 32, STATE_SIZE = 17 };

static_assert(SHARD_INDEXES_SIZE_MAX ==
                  HEAD_SIZE + WIRE_INDEXES_MAX * STATE_SIZE + WIRE_INDEXES_SIZE_MAX,
              "the row has room for all indexes");

size_t shard_indexes_write(uint8_t at[SHARD_INDEXES_SIZE_MAX], const struct shard_indexes *indexes)
{
    size_t size = HEAD_SIZE;
    base_put_le64(at, SHARD_STATE_VERSION | (uint64_t)indexes->definitions.count << 8);
    base_put_le64(at + 8, indexes->version);
    base_put_le64(at + 16, indexes->next_number);
    base_put_le64(at + 24, indexes->removal);
    for (uint32_t i = 0; i < indexes->definitions.count; i++, size += STATE_SIZE) {
        base_put_le64(at + size, indexes->states[i].number);
        base_put_le64(at + size + 8, indexes->states[i].token);
        at[size + 16] = indexes->states[i].is_filled;
    }
    return size + wire_indexes_write(at + size, &indexes->definitions);
}

enum torc_status shard_indexes_read(struct base_bytes bytes, struct shard_indexes *ret_indexes)
{
    if (bytes.size > 0 && bytes.data[0] > SHARD_STATE_VERSION)
        return TORC_NEWER;
    if (bytes.size < HEAD_SIZE || bytes.data[0] != SHARD_STATE_VERSION)
        return TORC_DAMAGED;
    uint64_t count = base_get_le64(bytes.data) >> 8, last_number = 0;
    size_t size = HEAD_SIZE + count * STATE_SIZE;
    if (count > WIRE_INDEXES_MAX || bytes.size < size ||
        !wire_indexes_read(base_bytes_of(bytes.data + size, bytes.size - size),
                           &ret_indexes->definitions) ||
        ret_indexes->definitions.count != count)
        return TORC_DAMAGED;
    ret_indexes->version = base_get_le64(bytes.data + 8);
    ret_indexes->next_number = base_get_le64(bytes.data + 16);
    ret_indexes->removal = base_get_le64(bytes.data + 24);
    for (size_t i = 0; i < count; i++) {
        const uint8_t *at = bytes.data + HEAD_SIZE + i * STATE_SIZE;
        if (base_get_le64(at) <= last_number || at[16] > 1)
            return TORC_DAMAGED;
        last_number = base_get_le64(at);
        ret_indexes->states[i] = (struct shard_index_state){
            .number = last_number, .token = base_get_le64(at + 8), .is_filled = at[16] != 0};
    }
    return last_number < ret_indexes->next_number && ret_indexes->removal < ret_indexes->next_number
               ? TORC_OK
               : TORC_DAMAGED;
}

struct base_bytes shard_name_key_write(struct base_builder *key, const struct shard_name *name)
{
    uint8_t *at = base_builder_resize(key, SHARD_NAME_HEAD_SIZE + name->name.size);
    shard_key_space_write(at, SHARD_NAME_SPACE, name->group);
    base_put_be64(at + SHARD_KEY_SPACE_SIZE, name->number);
    at[SHARD_NAME_NUMBER_SIZE] = name->slice;
    at[SHARD_NAME_NUMBER_SIZE + 1] = name->database;
    if (name->name.size > 0)
        memcpy(at + SHARD_NAME_HEAD_SIZE, name->name.data, name->name.size);
    return base_builder_bytes(key);
}

enum torc_status shard_name_key_read(struct base_bytes key, struct shard_name *ret_name)
{
    if (key.size <= SHARD_NAME_HEAD_SIZE)
        return TORC_DAMAGED;
    *ret_name = (struct shard_name){
        .group = base_get_be32(key.data + 1),
        .number = base_get_be64(key.data + SHARD_KEY_SPACE_SIZE),
        .slice = key.data[SHARD_NAME_NUMBER_SIZE],
        .database = key.data[SHARD_NAME_NUMBER_SIZE + 1],
        .name = base_bytes_of(key.data + SHARD_NAME_HEAD_SIZE, key.size - SHARD_NAME_HEAD_SIZE)};
    return TORC_OK;
}

bool shard_name_of_row(const struct shard_indexes *indexes, uint32_t at, unsigned vnode_bits,
                       struct base_bytes state_key, struct shard_name *ret_name)
{
    TORC_ASSERT(state_key.size > SHARD_KEY_DATA_SIZE);
    struct base_key key = base_key_read(
        base_bytes_of(state_key.data + SHARD_KEY_DATA_SIZE, state_key.size - SHARD_KEY_DATA_SIZE));
    if (key.kind != BASE_KEY_NAMED ||
        !wire_index_covers(&indexes->definitions.list[at], key.database, key.name))
        return false;
    uint64_t token = base_get_be64(state_key.data + SHARD_KEY_SPACE_SIZE);
    *ret_name =
        (struct shard_name){.group = base_get_be32(state_key.data + 1),
                            .number = indexes->states[at].number,
                            .slice = (uint8_t)ring_vnode(token, shard_slice_bits(vnode_bits)),
                            .database = key.database,
                            .name = key.name};
    return true;
}
