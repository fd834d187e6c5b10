#include "shard/machine/txn/txn_int.h"

/*
 * Applies the two entries that only three-phase commit has (shard/txn/three_phase.h).
 *
 * PRECOMMIT stores all that a later leader needs to commit the attempt without the coordinator's
 * memory. Its row is a u8 version and the value of the entry. DO_COMMIT commits from that row.
 */

bool shard_precommit_read(const struct shard_machine *machine, struct base_bytes value,
                          struct txn_entry_commit *ret_entry)
{
    return txn_entry_precommit_read(value, machine->config.group, ret_entry) == TORC_OK &&
           (ret_entry->answer.size == 0 ||
            shard_txn_record_fits(machine, ret_entry->vnode, ret_entry->answer));
}

bool shard_precommit_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct txn_entry_commit entry;
    return shard_precommit_read(machine, op->value, &entry);
}

bool shard_precommit_row_read(const struct shard_machine *machine,
                              const struct txn_attempt *attempt, struct base_bytes row,
                              struct txn_entry_commit *ret_entry)
{
    return row.size > 0 && row.data[0] == SHARD_STATE_VERSION &&
           shard_precommit_read(machine, base_bytes_of(row.data + 1, row.size - 1), ret_entry) &&
           txn_attempt_compare(&ret_entry->attempt, attempt) == 0;
}

/* Does nothing if the attempt has ended: an abort may have come while the entry was under way. */
enum torc_status shard_precommit_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct txn_entry_commit entry;
    struct attempt_key key;
    bool read = shard_precommit_read(machine, op->value, &entry);
    TORC_ASSERT(read);
    struct shard_outcome outcome = {.kind = SHARD_TXN_PRECOMMIT, .attempt = entry.attempt};
    shard_outcomes_add(run->outcomes, &outcome);
    if (txn_participant_state(machine->participant, &entry.attempt) != TXN_PREPARED ||
        txn_participant_precommitted(machine->participant, &entry.attempt))
        return TORC_OK;
    uint8_t *row = base_builder_resize(&machine->prepared, 1 + op->value.size);
    row[0] = SHARD_STATE_VERSION;
    memcpy(row + 1, op->value.data, op->value.size);
    shard_run_put_new(run, attempt_key(machine, SHARD_ATTEMPT_PRECOMMITTED, &entry.attempt, &key),
                      base_bytes_of(row, 1 + op->value.size));
    txn_participant_precommit(machine->participant, &entry.attempt, entry.groups);
    return TORC_OK;
}

/* Does nothing unless the attempt is pre-committed. */
enum torc_status shard_do_commit_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct txn_attempt attempt;
    struct txn_entry_commit entry;
    struct attempt_key key;
    struct store_value held = {0};
    enum torc_status status = txn_entry_forget_read(op->value, &attempt);
    TORC_ASSERT(status == TORC_OK);
    if (!txn_participant_precommitted(machine->participant, &attempt))
        return TORC_OK;
    if (shard_run_get(run, attempt_key(machine, SHARD_ATTEMPT_PRECOMMITTED, &attempt, &key),
                      &held) != TORC_OK)
        return TORC_DAMAGED;
    /* Copies the row: its bytes may be in the batch, which moves when the commit adds to it. */
    size_t size = held.bytes.size;
    uint8_t *row = base_alloc(machine->allocator, size + 1);
    memcpy(row, held.bytes.data, size);
    if (held.handle != NULL)
        store_value_release(&held);
    status = shard_precommit_row_read(machine, &attempt, base_bytes_of(row, size), &entry)
                 ? shard_txn_commit(run, &entry)
                 : TORC_DAMAGED;
    base_free(machine->allocator, row, size + 1);
    return status;
}
