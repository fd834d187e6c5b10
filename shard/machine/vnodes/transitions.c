/*
 * Stores the changes of a vnode's state, and applies the entries that begin and end the group.
 *
 * The value of GENESIS: u32 vnode, u64 epoch for each vnode, in the order of vnodes.
 */
#include "shard/machine/rows/rows_int.h"
#include "shard/machine/state/counts_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

enum { GENESIS_ITEM_SIZE = 12 };

static bool has_leaving_vnode(const struct shard_machine *machine)
{
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine); vnode++) {
        if (shard_vnode_state(machine, vnode)->move.state == MOVE_LEAVING)
            return true;
    }
    return false;
}

void shard_vnode_changed(struct shard_run *run, uint32_t vnode, enum move_state before)
{
    struct shard_machine *machine = run->machine;
    enum move_state state = shard_vnode_state(machine, vnode)->move.state;
    machine->vnodes_owned += state == MOVE_OWNED;
    machine->vnodes_owned -= before == MOVE_OWNED;
    machine->vnodes_version++;
    if (state == MOVE_OWNED && before != MOVE_OWNED)
        shard_note_unversioned(machine); /* Its keys have versions by the clock of another group. */
    if (before == MOVE_OWNED && state != MOVE_OWNED)
        shard_changes_vnode(machine, vnode);
    if (state == MOVE_OWNED && before != MOVE_OWNED && before != MOVE_SEALED)
        shard_traffic_forget(machine, vnode);
    if (before == MOVE_LEAVING && machine->deletion.vnode == vnode)
        machine->deletion = (struct shard_deletion){0};
    if (state != before && (before == MOVE_RECEIVING || before == MOVE_SEALED))
        shard_index_unblock(machine, SHARD_BLOCKER_MOVE);
    /* A deleted vnode takes the index rows of its keys along. A search after each one would pass again and again over the
     * rows of all vnodes that wait for their deletion. */
    if (before == MOVE_LEAVING && (state == MOVE_OWNED || !has_leaving_vnode(machine)))
        shard_index_unblock(machine, SHARD_BLOCKER_LEAVING);
    shard_vnode_store(run, vnode);
}

/* ---- GENESIS ---- */

bool shard_genesis_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    if (op->value.size % GENESIS_ITEM_SIZE != 0)
        return false;
    uint64_t least = 0;
    for (size_t at = 0; at < op->value.size; at += GENESIS_ITEM_SIZE) {
        uint32_t vnode = base_get_le32(op->value.data + at);
        if (vnode < least || vnode >= shard_vnode_count(machine) ||
            base_get_le64(op->value.data + at + 4) == 0)
            return false;
        least = (uint64_t)vnode + 1;
    }
    return true;
}

enum torc_status shard_genesis_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    if (machine->state.genesis)
        return TORC_OK;
    TORC_ASSERT(machine->vnodes_owned == 0);
    enum torc_status status = shard_first_count_at_birth(run);
    if (status != TORC_OK)
        return status;
    shard_counts_at_birth(run);
    shard_bytes_at_birth(machine);
    machine->state.genesis = true;
    for (size_t at = 0; at < op->value.size; at += GENESIS_ITEM_SIZE) {
        uint32_t vnode = base_get_le32(op->value.data + at);
        shard_vnode_to_change(machine, vnode)->move = (struct move_vnode){
            .state = MOVE_OWNED,
            .epoch = base_get_le64(op->value.data + at + 4),
        };
        shard_vnode_changed(run, vnode, MOVE_AWAY);
    }
    return TORC_OK;
}

static size_t genesis_value_size(uint32_t count)
{
    return (size_t)count * GENESIS_ITEM_SIZE;
}

size_t shard_genesis_size(uint32_t count)
{
    return WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE + genesis_value_size(count);
}

size_t shard_genesis_write(const struct shard_vnode *vnodes, uint32_t count, uint8_t *at,
                           size_t capacity)
{
    TORC_ASSERT(capacity >= shard_genesis_size(count));
    uint8_t *value = at + WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    for (uint32_t i = 0; i < count; i++) {
        TORC_ASSERT(i == 0 || vnodes[i - 1].vnode < vnodes[i].vnode);
        base_put_le32(value + genesis_value_size(i), vnodes[i].vnode);
        base_put_le64(value + genesis_value_size(i) + 4, vnodes[i].epoch);
    }
    struct wire_op op = {
        .type = WIRE_OP_GENESIS,
        .value = base_bytes_of(value, genesis_value_size(count)),
    };
    return shard_internal_write(&op, at, capacity);
}

/* ---- CLOSE ---- */

bool shard_machine_is_unused(const struct shard_machine *machine)
{
    if (!machine->state.genesis || machine->unfinished_count > 0 || machine->stages != NULL ||
        machine->rounds.place_count > 0 || txn_participant_prepared_count(machine->participant) > 0)
        return false;
    for (uint32_t vnode = 0; vnode < shard_vnode_count(machine); vnode++) {
        if (shard_vnode_state(machine, vnode)->move.state != MOVE_AWAY)
            return false;
    }
    return true;
}

enum torc_status shard_close_run(struct shard_run *run, const struct wire_op *op)
{
    (void)op;
    struct shard_machine *machine = run->machine;
    machine->state.closed |= shard_machine_is_unused(machine);
    return TORC_OK;
}
