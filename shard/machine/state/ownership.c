/* Keeps the states of vnodes in memory and in rows, and so which of them the group owns. */
#include "shard/machine/state/state_int.h"

bool shard_vnode_next_owned(const struct shard_machine *machine, uint32_t vnode,
                            uint32_t *ret_vnode)
{
    for (; vnode < shard_vnode_count(machine); vnode++) {
        if (shard_vnode_owned(machine, vnode)) {
            *ret_vnode = vnode;
            return true;
        }
    }
    return false;
}

bool shard_vnode_is_in_transit(const struct shard_machine *machine, uint32_t vnode)
{
    enum move_state state = shard_vnode_state(machine, vnode)->move.state;
    return state == MOVE_RECEIVING || state == MOVE_SEALED;
}

uint64_t shard_vnode_first_token(const struct shard_machine *machine, uint32_t vnode)
{
    TORC_ASSERT(vnode <= shard_vnode_count(machine));
    return vnode == 0 || vnode == shard_vnode_count(machine)
               ? 0
               : (uint64_t)vnode << (64 - machine->config.vnode_bits);
}

void shard_vnode_range(const struct shard_machine *machine, uint32_t vnode, uint64_t token,
                       struct shard_vnode_range *ret_range)
{
    uint64_t first = shard_vnode_first_token(machine, vnode);
    uint64_t end = shard_vnode_first_token(machine, vnode + 1);
    shard_key_space_write(ret_range->first, 'd', machine->config.group);
    base_put_be64(ret_range->first + SHARD_KEY_SPACE_SIZE, token > first ? token : first);
    if (end == 0) {
        shard_key_space_end_write(ret_range->end, 'd', machine->config.group);
        ret_range->end_size = SHARD_KEY_SPACE_SIZE;
        return;
    }
    shard_key_space_write(ret_range->end, 'd', machine->config.group);
    base_put_be64(ret_range->end + SHARD_KEY_SPACE_SIZE, end);
    ret_range->end_size = SHARD_KEY_DATA_SIZE;
}

void shard_vnode_page_range(const struct shard_machine *machine, uint32_t vnode,
                            struct shard_vnode_range *ret_range)
{
    uint64_t token = shard_vnode_first_token(machine, vnode);
    shard_key_space_write(ret_range->first, SHARD_PAGE_SPACE, machine->config.group);
    shard_key_space_write(ret_range->end, SHARD_PAGE_SPACE, machine->config.group);
    base_put_be64(ret_range->first + SHARD_KEY_SPACE_SIZE, token);
    base_put_be64(ret_range->end + SHARD_KEY_SPACE_SIZE, token + 1);
    ret_range->end_size = SHARD_KEY_DATA_SIZE;
}

void shard_vnode_store(struct shard_run *run, uint32_t vnode)
{
    uint8_t key[SHARD_KEY_VNODE_SIZE];
    uint8_t value[SHARD_VNODE_MOVED_SIZE];
    shard_key_vnode_write(key, run->machine->config.group, vnode);
    size_t size = shard_vnode_state_write(value, shard_vnode_state(run->machine, vnode));
    shard_run_put(run, base_bytes_of(key, sizeof(key)), base_bytes_of(value, size));
}

void shard_vnode_deleted(struct shard_run *run, uint32_t vnode, uint64_t clock)
{
    TORC_ASSERT(shard_vnode_owned(run->machine, vnode));
    struct shard_vnode_state *state = shard_vnode_to_change(run->machine, vnode);
    if (clock <= state->deleted)
        return;
    state->deleted = clock;
    shard_vnode_store(run, vnode);
}

/* ---- Loading after a restart ---- */

static enum torc_status vnode_load(struct shard_machine *machine, struct base_bytes key,
                                   struct base_bytes value)
{
    uint32_t vnode;
    struct shard_vnode_state state;
    enum torc_status status = shard_key_vnode_read(key, &vnode);
    if (status == TORC_OK)
        status = shard_vnode_state_read(value, &state);
    if (status != TORC_OK)
        return status;
    if (vnode >= shard_vnode_count(machine) || state.deleted > machine->state.clock)
        return TORC_DAMAGED;
    *shard_vnode_to_change(machine, vnode) = state;
    machine->vnodes_owned += state.move.state == MOVE_OWNED;
    return TORC_OK;
}

enum torc_status shard_vnodes_open(struct shard_machine *machine)
{
    return shard_state_rows_load(machine, 'v', vnode_load);
}
