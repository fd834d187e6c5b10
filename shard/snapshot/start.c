#include "shard/snapshot/start.h"

#include "lib/base/mutant.h"

static enum torc_status decode(uint8_t letter, struct base_bytes value,
                               struct snapshot_start *start)
{
    if (letter == 'a')
        return shard_state_read(value, &start->state);
    if (letter == 'n')
        return consensus_members_read(value, &start->members) == TORC_OK ? TORC_OK : TORC_DAMAGED;
    if (value.size != sizeof(start->installed))
        return TORC_DAMAGED;
    start->installed = base_get_le64(value.data);
    return TORC_OK;
}

enum torc_status snapshot_start_read(struct store_kv *kv, uint32_t group,
                                     struct snapshot_start *ret_start)
{
    struct snapshot_start start = {0};
    uint8_t keys[3][SHARD_KEY_STATE_SIZE];
    shard_key_state_write(keys[0], group);
    shard_key_members_write(keys[1], group);
    shard_key_installed_write(keys[2], group);
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
        struct store_value value;
        if (store_kv_get(kv, NULL, base_bytes_of(keys[i], sizeof(keys[i])), &value) != TORC_OK)
            continue;
        enum torc_status status = decode(keys[i][SHARD_KEY_SPACE_SIZE], value.bytes, &start);
        store_value_release(&value);
        if (status != TORC_OK)
            return status;
    }
    if (start.installed > start.state.slot)
        return TORC_DAMAGED;
    *ret_start = start;
    return TORC_OK;
}

void snapshot_start_put(struct store_batch *batch, uint32_t group,
                        const struct snapshot_start *start)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], state[SHARD_STATE_SIZE];
    shard_key_state_write(key, group);
    shard_state_write(state, &start->state);
    store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(state, sizeof(state)));
    if (start->members.count > 0 && !TORC_MUTANT(SNAPSHOT_WITHOUT_MEMBERS)) {
        uint8_t members[CONSENSUS_MEMBERS_SIZE_MAX];
        size_t size = consensus_members_write(&start->members, members);
        shard_key_members_write(key, group);
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(members, size));
    }
    if (start->installed > 0) {
        uint8_t slot[sizeof(start->installed)];
        base_put_le64(slot, start->installed);
        shard_key_installed_write(key, group);
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(slot, sizeof(slot)));
    }
}
