#include "shard/machine/format/prepared.h"
#include "shard/machine/txn/rounds_int.h"

/*
 * Reads the rows about transactions when the machine opens: after a restart, or after a snapshot.
 */

static enum torc_status mark_load(struct shard_machine *machine, struct base_bytes key,
                                  struct base_bytes value)
{
    struct txn_attempt mark;
    enum torc_status status = shard_state_version_check(value, MARK_SIZE);
    if (status != TORC_OK)
        return status;
    if (key.size != SHARD_KEY_MARK_SIZE || value.size != MARK_SIZE ||
        txn_attempt_read(value.data + 1, &mark) != TORC_OK ||
        mark.group != base_get_be32(key.data + 6) ||
        !txn_participant_raise_mark(machine->participant, &mark))
        return TORC_DAMAGED;
    return TORC_OK;
}

static enum torc_status ended_load(struct shard_machine *machine, struct base_bytes key,
                                   struct base_bytes value)
{
    struct txn_attempt attempt;
    enum torc_status status = shard_state_version_check(value, ENDED_SIZE);
    if (status == TORC_OK)
        status = shard_key_attempt_read(key, &attempt);
    if (status != TORC_OK)
        return status;
    if (value.size != ENDED_SIZE || value.data[1] > 1 ||
        txn_participant_state(machine->participant, &attempt) != TXN_UNSEEN)
        return TORC_DAMAGED;
    txn_participant_restore(machine->participant, &attempt,
                            value.data[1] == 1 ? TXN_COMMITTED : TXN_ABORTED);
    return TORC_OK;
}

static enum torc_status prepared_load(struct shard_machine *machine, struct base_bytes key,
                                      struct base_bytes value)
{
    struct txn_attempt attempt;
    struct shard_prepared prepared;
    enum torc_status status = shard_key_attempt_read(key, &attempt);
    if (status == TORC_OK)
        status = shard_prepared_read(value, &prepared);
    if (status != TORC_OK)
        return status;
    const struct txn_lock_want *wants = shard_prepared_wants(&machine->locks, &prepared);
    size_t count = prepared.lock_count;
    enum txn_state state = txn_participant_state(machine->participant, &attempt);
    if ((state != TXN_UNSEEN && state != TXN_FORGOTTEN) || prepared.since > machine->state.clock ||
        txn_locks_decide(txn_participant_locks(machine->participant), NULL, wants, count) !=
            TXN_LOCK_FREE)
        return TORC_DAMAGED;
    if (count > 0)
        shard_swap_note(machine, &wants[0], prepared.scope);
    txn_participant_prepare(machine->participant, &attempt, &prepared.age, prepared.since, wants,
                            count);
    return TORC_OK;
}

static enum torc_status precommitted_load(struct shard_machine *machine, struct base_bytes key,
                                          struct base_bytes value)
{
    struct txn_attempt attempt;
    struct txn_entry_commit entry;
    enum torc_status status = shard_state_version_check(value, 1);
    if (status == TORC_OK)
        status = shard_key_attempt_read(key, &attempt);
    if (status != TORC_OK)
        return status;
    if (!shard_precommit_row_read(machine, &attempt, value, &entry) ||
        txn_participant_state(machine->participant, &attempt) != TXN_PREPARED)
        return TORC_DAMAGED;
    txn_participant_precommit(machine->participant, &attempt, entry.groups);
    return TORC_OK;
}

static enum torc_status unfinished_load(struct shard_machine *machine, struct base_bytes key,
                                        struct base_bytes value)
{
    struct txn_attempt attempt;
    enum torc_status status = shard_state_version_check(value, UNFINISHED_HEAD_SIZE + 4);
    if (status == TORC_OK)
        status = shard_key_attempt_read(key, &attempt);
    if (status != TORC_OK)
        return status;
    size_t size = value.size - UNFINISHED_HEAD_SIZE;
    struct base_bytes groups = base_bytes_of(value.data + UNFINISHED_HEAD_SIZE, size);
    if (!txn_groups_have(groups, attempt.group) || !txn_groups_have(groups, machine->config.group))
        return TORC_DAMAGED;
    shard_txn_unfinished_add(machine, &attempt, groups);
    return TORC_OK;
}

/* Marks come first: they decide which ends the participant accepts. */
enum torc_status shard_txn_open(struct shard_machine *machine)
{
    enum torc_status status = shard_state_rows_load(machine, 'm', mark_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_ENDED, ended_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_PREPARED, prepared_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_PRECOMMITTED, precommitted_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_COMMITTED, unfinished_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_PART, shard_round_part_load);
    if (status == TORC_OK)
        status = shard_state_rows_load(machine, SHARD_ATTEMPT_PLACED, shard_place_load);
    return status;
}

static void round_rows_free(const struct base_allocator *allocator, struct shard_round_row *rows,
                            size_t count, size_t *capacity)
{
    for (size_t i = 0; i < count; i++)
        base_builder_fini(&rows[i].bytes);
    base_array_free(allocator, rows, capacity, sizeof(*rows));
}

void shard_txn_close(struct shard_machine *machine)
{
    const struct base_allocator *allocator = machine->allocator;
    struct shard_rounds *rounds = &machine->rounds;
    round_rows_free(allocator, rounds->parts, rounds->part_count, &rounds->part_capacity);
    round_rows_free(allocator, rounds->places, rounds->place_count, &rounds->place_capacity);
    for (size_t i = 0; i < machine->unfinished_count; i++)
        base_free(allocator, machine->unfinished[i].groups, machine->unfinished[i].groups_size);
    base_array_free(allocator, machine->unfinished, &machine->unfinished_capacity,
                    sizeof(*machine->unfinished));
    txn_participant_free(machine->participant);
    store_batch_free(machine->tentative);
    shard_outcomes_free(machine->tentative_outcomes);
    base_builder_fini(&machine->locks);
    base_builder_fini(&machine->prepared);
}
