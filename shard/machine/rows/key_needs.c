/* Names the rows that an entry will read for one key (shard/machine/needs.c). */
#include "shard/machine/rows/rows_int.h"

struct shard_named_key shard_key_locate(struct shard_machine *machine, struct base_bytes key)
{
    struct shard_named_key named = {.key = key,
                                    .token = ring_token(key, machine->config.vnode_bits)};
    /* The run reads the vnode's state, which is seldom in the processor's cache. So it is loaded beside
     * the row. */
    __builtin_prefetch(
        shard_vnode_state(machine, ring_vnode(named.token, machine->config.vnode_bits)));
    uint8_t *at = base_builder_resize(&machine->key, SHARD_KEY_DATA_SIZE + key.size);
    shard_key_data_write(at, machine->config.group, named.token, key);
    named.state_key = base_bytes_of(at, SHARD_KEY_DATA_SIZE + key.size);
    return named;
}

bool shard_needs_key_find(struct shard_needs *needs, struct shard_named_key *named,
                          struct store_value *ret_row)
{
    if (!shard_needs_find(needs, named->state_key, ret_row))
        return false;
    if (shard_data_read(ret_row->bytes, &named->stored) != TORC_OK) /* The run will report it. */
        named->stored = (struct shard_data){0};
    named->due_ms = shard_data_due_ms(&named->stored);
    return true;
}

struct shard_named_key shard_needs_key(struct shard_needs *needs, struct base_bytes key)
{
    struct shard_named_key named = shard_key_locate(needs->machine, key);
    struct store_value row;
    if (shard_needs_key_find(needs, &named, &row))
        shard_needs_release(&row);
    named.stored.value.data = NULL;
    return named;
}

void shard_needs_index(struct shard_needs *needs, const struct shard_named_key *named,
                       uint64_t expiry_ms)
{
    struct shard_machine *machine = needs->machine;
    size_t size = SHARD_KEY_INDEX_SIZE + named->key.size;
    if (expiry_ms == 0)
        return;
    uint8_t *at = base_builder_resize(&machine->key, size);
    shard_key_index_write(at, machine->config.group, expiry_ms, named->token, named->key);
    shard_needs_row(needs, base_bytes_of(at, size));
}

void shard_needs_deletion_rows(struct shard_needs *needs, const struct shard_named_key *named)
{
    const struct shard_machine_config *config = &needs->machine->config;
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    shard_key_vnode_write(key, config->group, ring_vnode(named->token, config->vnode_bits));
    shard_needs_row(needs, base_bytes_of(key, sizeof(key)));
    shard_deleted_keys_name(needs);
}

void shard_needs_deletion(struct shard_needs *needs, struct base_bytes key)
{
    struct shard_named_key named = shard_needs_key(needs, key);
    shard_needs_index(needs, &named, named.due_ms);
    shard_needs_deletion_rows(needs, &named);
}
