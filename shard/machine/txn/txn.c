#include "shard/machine/txn/txn.h"

#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/state/settings.h"
#include "shard/machine/txn/rounds_int.h"

/*
 * Applies the entries of two-phase commit (docs/understand/transactions.md#two-phase-commit) to this group's
 * state.
 *
 * PREPARE runs the group's part of the transaction without changing any row. It locks the keys, and
 * stores the changes and the answer in one row, the prepared row. COMMIT or END then makes these
 * changes or drops them, and releases the locks.
 *
 * An attempt never returns to an earlier state, and the participant has all its states in memory. So each row about
 * an attempt is new when it is written.
 */

bool shard_op_is_txn(enum wire_op_type type)
{
    return wire_op_info(type)->kind == WIRE_KIND_TXN;
}

/* Reads a request that must fill `bytes`. An entry of the log is applied whatever its size, so no
 * limits are checked. */
static bool request_read(struct base_bytes bytes, struct wire_request *ret_request)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    return wire_request_read(bytes, &no_limits, ret_request) == TORC_OK &&
           ret_request->encoded.size == bytes.size;
}

/* ---- Checking an entry before anything changes ---- */

/* Returns true if the request can be a part of a transaction: it has only clients' operations, and
 * each has a key. */
static bool request_fits(struct base_bytes bytes)
{
    struct wire_request request;
    struct wire_op op;
    if (!request_read(bytes, &request) || request.flags != 0 || request.passes_parts)
        return false;
    for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
        if (op.key.size == 0)
            return false;
    }
    return true;
}

bool shard_txn_record_fits(const struct shard_machine *machine, uint32_t vnode,
                           struct base_bytes bytes)
{
    return vnode >> machine->config.vnode_bits == 0 && shard_answer_fits(bytes);
}

bool shard_txn_prepare_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct txn_entry_prepare entry;
    return txn_entry_prepare_read(op->value, &entry) == TORC_OK && request_fits(entry.request) &&
           !txn_attempt_is_round(&entry.attempt);
}

bool shard_txn_end_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct txn_entry_end entry;
    return txn_entry_end_read(op->value, &entry) == TORC_OK;
}

bool shard_txn_commit_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct txn_entry_commit entry;
    return txn_entry_commit_read(op->value, &entry) == TORC_OK &&
           entry.attempt.group == machine->config.group &&
           shard_txn_record_fits(machine, entry.vnode, entry.answer);
}

bool shard_txn_refuse_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    struct txn_entry_refuse entry;
    return txn_entry_refuse_read(op->value, &entry) == TORC_OK &&
           shard_txn_record_fits(machine, entry.vnode, entry.answer);
}

/* The value names only an attempt. */
bool shard_txn_attempt_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct txn_attempt attempt;
    return txn_entry_forget_read(op->value, &attempt) == TORC_OK;
}

/* ---- Rows ---- */

static void attempt_row_delete(struct shard_run *run, enum shard_attempt_letter letter,
                               const struct txn_attempt *attempt)
{
    struct attempt_key key;
    shard_run_delete(run, attempt_key(run->machine, letter, attempt, &key));
}

/* Finishes an attempt, and stores how it ended. If the coordinator's mark has already passed the
 * attempt, the mark alone says that it is over, and nothing is stored. */
static void attempt_finish(struct shard_run *run, const struct txn_attempt *attempt,
                           enum txn_state end)
{
    struct txn_participant *participant = run->machine->participant;
    struct attempt_key key;
    uint8_t value[ENDED_SIZE] = {SHARD_STATE_VERSION, end == TXN_COMMITTED};
    txn_participant_finish(participant, attempt, end);
    shard_index_unblock(run->machine, SHARD_BLOCKER_LOCK);
    if (txn_participant_state(participant, attempt) == end)
        shard_run_put_new(run, attempt_key(run->machine, SHARD_ATTEMPT_ENDED, attempt, &key),
                          base_bytes_of(value, sizeof(value)));
}

/* Raises the mark of a coordinator's group, and deletes what is stored about the attempts before
 * it. */
static void mark_raise(struct shard_run *run, const struct txn_attempt *mark)
{
    struct shard_machine *machine = run->machine;
    struct txn_attempt forgotten;
    uint8_t key[SHARD_KEY_MARK_SIZE], value[MARK_SIZE] = {SHARD_STATE_VERSION};
    if (!txn_participant_raise_mark(machine->participant, mark))
        return;
    while (txn_participant_take_forgotten(machine->participant, mark->group, &forgotten))
        attempt_row_delete(run, SHARD_ATTEMPT_ENDED, &forgotten);
    shard_key_mark_write(key, machine->config.group, mark->group);
    txn_attempt_write(value + 1, mark);
    shard_run_put(run, base_bytes_of(key, sizeof(key)), base_bytes_of(value, sizeof(value)));
}

/* ---- PREPARE ---- */

static void prepare_outcome(struct shard_run *run, const struct txn_attempt *attempt,
                            enum txn_prepare_result result, struct base_bytes answer)
{
    struct shard_outcome outcome = {
        .kind = SHARD_TXN_PREPARE, .attempt = *attempt, .result = result, .answer = answer};
    shard_outcomes_add(run->outcomes, &outcome);
}

/* Returns true if the part did all its operations, and so may commit. */
static bool is_done(struct base_bytes bytes)
{
    struct wire_answer answer;
    enum torc_status status = wire_answer_read(bytes, &answer);
    TORC_ASSERT(status == TORC_OK);
    return answer.status == WIRE_DONE;
}

/* Runs the group's part on top of the state, and prepares the attempt if the part can commit. */
static enum torc_status prepare_evaluate(struct shard_run *run,
                                         const struct txn_entry_prepare *entry)
{
    struct shard_machine *machine = run->machine;
    struct wire_request request;
    bool read = request_read(entry->request, &request);
    TORC_ASSERT(read);
    request = shard_request_stored(machine, &request);
    enum shard_request_fate fate;
    struct base_bytes answer = {NULL, 0};
    if (shard_removal_run_before(run, &request) != TORC_OK)
        return TORC_DAMAGED;
    struct shard_run tentative = shard_tentative_begin(run);
    uint64_t since = machine->state.clock;
    bool own = entry->attempt.group == machine->config.group;
    enum torc_status status = shard_request_evaluate(&tentative, &request, own, &fate, &answer);
    if (status != TORC_OK)
        return status;
    /* The locks must show each key as the operations saw it, so they get the operations' time. */
    if (shard_is_guarded(machine))
        since = machine->state.clock;
    if (fate == SHARD_REQUEST_BLOCKED) {
        prepare_outcome(run, &entry->attempt, TXN_PREPARE_BLOCKED, base_bytes_of(NULL, 0));
    } else if (fate == SHARD_REQUEST_REFUSED || !is_done(answer)) {
        prepare_outcome(run, &entry->attempt, TXN_PREPARE_REFUSED, answer);
    } else if (tentative.read_overdue && shard_is_guarded(machine) &&
               !shard_settings_keep_expired(&machine->settings) &&
               !TORC_MUTANT(OVERDUE_KEY_SHARED)) {
        /* A lock of this time would not keep the key, which would vanish under the attempt when the
         * earlier locks go. A lock of the earlier time would let readers keep it alive for ever. */
        prepare_outcome(run, &entry->attempt, TXN_PREPARE_AGAIN, base_bytes_of(NULL, 0));
    } else {
        size_t size = request.op_count * sizeof(struct txn_lock_want);
        struct txn_lock_want *wants =
            (struct txn_lock_want *)(void *)base_builder_resize(&machine->locks, size);
        size_t count = shard_txn_wants(&request, wants);
        txn_participant_prepare(machine->participant, &entry->attempt, &entry->age, since, wants,
                                count);
        shard_swap_note(machine, &wants[0], shard_scope_of(machine, &request));
        struct attempt_key key;
        shard_run_put_new(run, attempt_key(machine, SHARD_ATTEMPT_PREPARED, &entry->attempt, &key),
                          shard_prepared_make(machine, &entry->age, since, &request, answer));
        prepare_outcome(run, &entry->attempt, TXN_PREPARE_DONE, base_bytes_of(NULL, 0));
    }
    shard_tentative_end(machine);
    return TORC_OK;
}

enum torc_status shard_txn_prepare_run(struct shard_run *run, const struct wire_op *op)
{
    struct txn_entry_prepare entry;
    enum torc_status status = txn_entry_prepare_read(op->value, &entry);
    TORC_ASSERT(status == TORC_OK);
    mark_raise(run, &entry.mark);
    switch (txn_participant_state(run->machine->participant, &entry.attempt)) {
    case TXN_UNSEEN:
        return prepare_evaluate(run, &entry);
    case TXN_PREPARED:
        prepare_outcome(run, &entry.attempt, TXN_PREPARE_DONE, base_bytes_of(NULL, 0));
        return TORC_OK;
    default:
        prepare_outcome(run, &entry.attempt, TXN_PREPARE_OVER, base_bytes_of(NULL, 0));
        return TORC_OK;
    }
}

/* ---- COMMIT and END ---- */

/* Ends a prepared attempt: makes its changes if it is committed, and deletes the prepared row. */
static enum torc_status prepared_end(struct shard_run *run, const struct txn_attempt *attempt,
                                     enum txn_state end)
{
    struct shard_machine *machine = run->machine;
    struct attempt_key key;
    struct shard_prepared prepared;
    enum torc_status status =
        shard_prepared_finish(run, attempt_key(machine, SHARD_ATTEMPT_PREPARED, attempt, &key),
                              end == TXN_COMMITTED, &prepared);
    if (status != TORC_OK)
        return status;
    if (end == TXN_COMMITTED)
        shard_stages_commit(run, &prepared);
    struct txn_lock_want lock;
    if (shard_prepared_lock_next(prepared.locks, &(size_t){0}, &lock) &&
        shard_txn_is_of_swap(&lock)) {
        machine->swaps_prepared--;
        machine->swaps_committed += end == TXN_COMMITTED;
        machine->databases_version = 0;
    }
    if (txn_participant_precommitted(machine->participant, attempt))
        attempt_row_delete(run, SHARD_ATTEMPT_PRECOMMITTED, attempt);
    attempt_finish(run, attempt, end);
    return TORC_OK;
}

static void attempt_outcome(struct shard_run *run, enum shard_outcome_kind kind,
                            const struct txn_attempt *attempt)
{
    struct shard_outcome outcome = {.kind = kind, .attempt = *attempt};
    shard_outcomes_add(run->outcomes, &outcome);
}

/* Ends this group's part of an attempt, as the coordinator has decided. */
enum torc_status shard_txn_end_run(struct shard_run *run, const struct wire_op *op)
{
    struct txn_entry_end entry;
    enum torc_status status = txn_entry_end_read(op->value, &entry);
    TORC_ASSERT(status == TORC_OK);
    if (txn_attempt_is_round(&entry.attempt)) { /* Only a list commits a round. */
        shard_round_part_drop(run, &entry.attempt);
        return TORC_OK;
    }
    mark_raise(run, &entry.mark);
    enum txn_state state = txn_participant_state(run->machine->participant, &entry.attempt);
    if (state == TXN_PREPARED)
        status = prepared_end(run, &entry.attempt, entry.end);
    else if (state == TXN_UNSEEN && entry.end == TXN_COMMITTED)
        status = TORC_DAMAGED;    /* Only attempts that this group has prepared can commit. */
    else if (state == TXN_UNSEEN) /* Its PREPARE may still come, and must not lock anything then. */
        attempt_finish(run, &entry.attempt, entry.end);
    attempt_outcome(run, SHARD_TXN_END, &entry.attempt);
    return status;
}

/* Answers a client's transaction, and records the answer for retries. */
static void record_add(struct shard_run *run, const struct txn_age *age, uint32_t vnode,
                       struct base_bytes answer)
{
    struct wire_client_id client = {age->client_high, age->client_low};
    struct shard_outcome outcome = {
        .kind = SHARD_ANSWERED, .client = client, .number = age->number, .answer = answer};
    struct shard_record record = {
        .client = client,
        .number = age->number,
        .last_time = age->time,
        .vnode = vnode,
        .answer = answer,
    };
    shard_outcomes_add(run->outcomes, &outcome);
    if (!TORC_MUTANT(TXN_UNRECORDED))
        shard_records_add(&run->machine->records, &record);
}

/* Index of the first unfinished attempt that is not before `attempt`. */
static size_t unfinished_place(const struct shard_machine *machine,
                               const struct txn_attempt *attempt)
{
    size_t at = 0;
    while (at < machine->unfinished_count &&
           txn_attempt_compare(&machine->unfinished[at].attempt, attempt) < 0)
        at++;
    return at;
}

void shard_txn_unfinished_add(struct shard_machine *machine, const struct txn_attempt *attempt,
                              struct base_bytes groups)
{
    size_t at = unfinished_place(machine, attempt);
    machine->unfinished =
        base_array_reserve(machine->allocator, machine->unfinished, &machine->unfinished_capacity,
                           machine->unfinished_count + 1, sizeof(*machine->unfinished));
    memmove(&machine->unfinished[at + 1], &machine->unfinished[at],
            (machine->unfinished_count - at) * sizeof(*machine->unfinished));
    uint8_t *copy = base_alloc(machine->allocator, groups.size);
    memcpy(copy, groups.data, groups.size);
    machine->unfinished[at] = (struct shard_unfinished){*attempt, copy, groups.size};
    machine->unfinished_count++;
}

/* This is the commit point of the transaction: the same batch ends this group's part, records the
 * answer for retries, and stores the participants, so that the next leader tells them if this one is
 * lost. A participant that has taken the coordinator's place has no answer to record. */
enum torc_status shard_txn_commit(struct shard_run *run, const struct txn_entry_commit *entry)
{
    struct shard_machine *machine = run->machine;
    struct attempt_key key;
    if (txn_participant_state(machine->participant, &entry->attempt) != TXN_PREPARED)
        return TORC_DAMAGED;
    enum torc_status status = prepared_end(run, &entry->attempt, TXN_COMMITTED);
    if (status != TORC_OK)
        return status;
    size_t size = UNFINISHED_HEAD_SIZE + entry->groups.size;
    uint8_t *row = base_builder_resize(&machine->prepared, size);
    memset(row, 0, UNFINISHED_HEAD_SIZE);
    row[0] = SHARD_STATE_VERSION;
    memcpy(row + UNFINISHED_HEAD_SIZE, entry->groups.data, entry->groups.size);
    shard_run_put_new(run, attempt_key(machine, SHARD_ATTEMPT_COMMITTED, &entry->attempt, &key),
                      base_bytes_of(row, size));
    shard_txn_unfinished_add(machine, &entry->attempt, entry->groups);
    if (entry->answer.size > 0)
        record_add(run, &entry->age, entry->vnode, entry->answer);
    attempt_outcome(run, SHARD_TXN_COMMIT, &entry->attempt);
    return TORC_OK;
}

/* Commits an attempt that this group coordinates. */
enum torc_status shard_txn_commit_run(struct shard_run *run, const struct wire_op *op)
{
    struct txn_entry_commit entry;
    enum torc_status status = txn_entry_commit_read(op->value, &entry);
    TORC_ASSERT(status == TORC_OK);
    status = op->type == WIRE_OP_TXN_DECIDE ? shard_decision_complete(run, &entry) : TORC_OK;
    if (status == TORC_CONDITION)
        attempt_outcome(run, SHARD_TXN_UNDECIDED, &entry.attempt);
    if (status != TORC_OK)
        return status == TORC_CONDITION ? TORC_OK : status;
    return shard_txn_commit(run, &entry);
}

/* ---- REFUSE and FORGET ---- */

/*
 * Refuses a client's transaction: records the refusal, so that a retry gets the same answer. Three
 * things may have happened since the leader proposed it:
 *
 *  - An attempt of the transaction is prepared here. It may still commit, so the entry does nothing
 *    and leaves the answer to that attempt.
 *  - The vnode has moved, with its request records. A record that is added here now would not
 *    follow, and the new owner would run a retry. So the client is sent to the new owner instead.
 *  - The transaction has a record already. Then that answer counts.
 */
enum torc_status shard_txn_refuse_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct txn_entry_refuse entry;
    struct shard_record record;
    enum torc_status status = txn_entry_refuse_read(op->value, &entry);
    TORC_ASSERT(status == TORC_OK);
    struct shard_outcome outcome = {
        .kind = SHARD_TXN_REFUSE,
        .client = {entry.age.client_high, entry.age.client_low},
        .number = entry.age.number,
        .result = TXN_PREPARE_DONE,
    };
    if (txn_participant_holds(machine->participant, &entry.age)) {
        outcome.result = TXN_PREPARE_BLOCKED;
    } else if (!shard_vnode_owned(machine, entry.vnode)) {
        (void)shard_answer_moved(run, outcome.client, outcome.number, entry.vnode);
    } else if (shard_records_find(&machine->records, outcome.client, outcome.number,
                                  run->entry_clock, &record)) {
        struct shard_outcome answered = outcome;
        answered.kind = SHARD_ANSWERED;
        answered.answer = record.answer;
        shard_outcomes_add(run->outcomes, &answered);
    } else {
        record_add(run, &entry.age, entry.vnode, entry.answer);
    }
    shard_outcomes_add(run->outcomes, &outcome);
    return TORC_OK;
}

/* Deletes the stored participants of a committed attempt: all of them have applied the commit. */
enum torc_status shard_txn_forget_run(struct shard_run *run, const struct wire_op *op)
{
    struct shard_machine *machine = run->machine;
    struct txn_attempt attempt;
    enum torc_status status = txn_entry_forget_read(op->value, &attempt);
    TORC_ASSERT(status == TORC_OK);
    shard_place_forget(run, &attempt);
    size_t at = unfinished_place(machine, &attempt);
    if (at < machine->unfinished_count &&
        txn_attempt_compare(&machine->unfinished[at].attempt, &attempt) == 0) {
        struct shard_unfinished *unfinished = &machine->unfinished[at];
        base_free(machine->allocator, unfinished->groups, unfinished->groups_size);
        machine->unfinished_count--;
        memmove(unfinished, unfinished + 1, (machine->unfinished_count - at) * sizeof(*unfinished));
        attempt_row_delete(run, SHARD_ATTEMPT_COMMITTED, &attempt);
    }
    attempt_outcome(run, SHARD_TXN_FORGET, &attempt);
    return TORC_OK;
}

/* ---- Queries of the leader ---- */

const struct txn_participant *shard_machine_participant(const struct shard_machine *machine)
{
    return machine->participant;
}

bool shard_machine_unfinished(const struct shard_machine *machine, size_t i,
                              struct txn_attempt *ret_attempt, struct base_bytes *ret_groups)
{
    if (i >= machine->unfinished_count)
        return false;
    *ret_attempt = machine->unfinished[i].attempt;
    *ret_groups = base_bytes_of(machine->unfinished[i].groups, machine->unfinished[i].groups_size);
    return true;
}

enum torc_status shard_machine_prepared_answer(struct shard_machine *machine,
                                               const struct txn_attempt *attempt,
                                               struct store_value *ret_value)
{
    TORC_ASSERT(!machine->unwritten);
    struct attempt_key key;
    struct shard_prepared prepared;
    struct store_value value;
    enum torc_status status = store_kv_get(
        machine->kv, NULL, attempt_key(machine, SHARD_ATTEMPT_PREPARED, attempt, &key), &value);
    if (status != TORC_OK)
        return status;
    status = shard_prepared_read(value.bytes, &prepared);
    if (status != TORC_OK) {
        store_value_release(&value);
        return TORC_DAMAGED;
    }
    value.bytes = prepared.answer;
    *ret_value = value;
    return TORC_OK;
}

size_t shard_txn_op_write(enum wire_op_type type, size_t value_size, uint8_t *at, size_t capacity)
{
    size_t head_size = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE;
    TORC_ASSERT(shard_op_is_txn(type) && capacity >= head_size + value_size);
    struct wire_op op = {.type = type, .value = base_bytes_of(at + head_size, value_size)};
    return shard_internal_write(&op, at, capacity);
}
