#include "lib/base/mutant.h"
#include "shard/machine/format/prepared.h"
#include "shard/machine/txn/txn_int.h"

/*
 * The coordinator proposes DECIDE before it knows its own group's vote
 * (docs/understand/transactions.md#two-phase-commit). So each replica finds out here whether the attempt
 * commits, and puts the group's results into the answer.
 */

static enum torc_status merge(struct shard_run *run, struct base_bytes own_bytes,
                              struct txn_entry_commit *entry)
{
    struct shard_run merging = {.outcomes = run->machine->tentative_outcomes};
    struct wire_answer own, others;
    struct wire_result result;
    if (wire_answer_read(own_bytes, &own) != TORC_OK ||
        wire_answer_read(entry->answer, &others) != TORC_OK)
        return TORC_DAMAGED;
    /* The leader deals with a swap of databases between the parts, and with a large answer. */
    if ((own.detail != others.detail && !TORC_MUTANT(SWAP_BETWEEN_PARTS)) ||
        others.status != WIRE_DONE ||
        own_bytes.size + entry->answer.size > run->machine->settings.limits.request_size_max)
        return TORC_CONDITION;
    shard_outcomes_clear(merging.outcomes);
    shard_answer_begin(&merging, WIRE_DONE, others.number,
                       own.clock > others.clock ? own.clock : others.clock, own.detail);
    for (size_t cursor = 0, own_cursor = 0; wire_result_next(&others, &cursor, &result);) {
        if (result.version == SHARD_TXN_OWN_RESULT && !wire_result_next(&own, &own_cursor, &result))
            return TORC_CONDITION;
        shard_answer_result(&merging, &result);
    }
    entry->answer = shard_answer_end(&merging, (struct wire_client_id){0, 0}, others.number);
    return TORC_OK;
}

enum torc_status shard_decision_complete(struct shard_run *run, struct txn_entry_commit *entry)
{
    uint8_t key[SHARD_KEY_ATTEMPT_SIZE];
    struct store_value held = {0};
    struct shard_prepared prepared;
    if (txn_participant_state(run->machine->participant, &entry->attempt) != TXN_PREPARED)
        return TORC_CONDITION;
    shard_key_attempt_write(key, run->machine->config.group, SHARD_ATTEMPT_PREPARED,
                            &entry->attempt);
    if (shard_run_get(run, base_bytes_of(key, sizeof(key)), &held) != TORC_OK)
        return TORC_DAMAGED;
    enum torc_status status = shard_prepared_read(held.bytes, &prepared) == TORC_OK
                                  ? merge(run, prepared.answer, entry)
                                  : TORC_DAMAGED;
    if (held.handle != NULL)
        store_value_release(&held);
    return status;
}
