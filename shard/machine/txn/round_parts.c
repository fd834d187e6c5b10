/*
 * Stores and runs this group's parts of rounds (docs/understand/transactions.md#rounds).
 *
 * A part is a prepared attempt whose row has operations instead of changes. Its prepare never waits, and its run is
 * never refused, because the other groups may have run theirs. So the prepare refuses whatever could stand in the way of
 * the run, and a run that is too much work for one entry continues in the next. The locks hide a half-run part.
 *
 * A row: u8 version, u8 zero, u16 operations, u16 operations that have had their turn, u16 results, u32 size of the
 * operations, u32 zero, u64 since, u64 timeout in ms, the age, a u16 position for each operation, the
 * operations with their stored keys, the results so far.
 */
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/machine/state/settings.h"
#include "shard/machine/txn/rounds_int.h"

/* Replicas apply entries by these limits, so other ones need a new feature level. */
enum {
    ROW_HEAD_SIZE = 32 + TXN_AGE_SIZE,
    PARTS_MAX = 1024,
    /* Earlier rounds may make values larger before the run. So a prepare admits only this share of an answer. */
    ANSWER_SHARE = 8,
    SAFE_WEIGHT_MAX =
        2, /* A command on so few elements passes no limit of work, whatever their size. */
};

struct part {
    uint16_t op_count, passed_count, result_count;
    uint64_t since, timeout_ms;
    struct txn_age age; /* Its time is the round's deadline. */
    struct base_bytes positions, ops, results;
};

/* ---- Rows ---- */

static struct part part_read(struct base_bytes row)
{
    struct part part = {.op_count = base_get_le16(row.data + 2),
                        .passed_count = base_get_le16(row.data + 4),
                        .result_count = base_get_le16(row.data + 6),
                        .since = base_get_le64(row.data + 16),
                        .timeout_ms = base_get_le64(row.data + 24),
                        .age = txn_age_read(row.data + 32)};
    part.positions = base_bytes_of(row.data + ROW_HEAD_SIZE, 2 * (size_t)part.op_count);
    part.ops =
        base_bytes_of(part.positions.data + part.positions.size, base_get_le32(row.data + 8));
    part.results = base_bytes_of(part.ops.data + part.ops.size,
                                 row.size - ROW_HEAD_SIZE - part.positions.size - part.ops.size);
    return part;
}

static struct base_builder part_write(const struct shard_machine *machine, const struct part *part)
{
    struct base_builder row = base_builder_empty(machine->allocator);
    base_builder_reserve(&row, ROW_HEAD_SIZE + part->positions.size + part->ops.size +
                                   part->results.size);
    uint8_t *head = base_builder_grow(&row, ROW_HEAD_SIZE);
    base_put_le16(head, SHARD_STATE_VERSION);
    base_put_le16(head + 2, part->op_count);
    base_put_le16(head + 4, part->passed_count);
    base_put_le16(head + 6, part->result_count);
    base_put_le64(head + 8, part->ops.size);
    base_put_le64(head + 16, part->since);
    base_put_le64(head + 24, part->timeout_ms);
    txn_age_write(head + 32, &part->age);
    base_builder_append(&row, part->positions);
    base_builder_append(&row, part->ops);
    base_builder_append(&row, part->results);
    return row;
}

static struct wire_request ops_of(const struct part *part)
{
    return (struct wire_request){.op_count = part->op_count, .ops = part->ops};
}

/* NULL: the group has no part of the round. */
static struct shard_round_row *row_of(const struct shard_machine *machine,
                                      const struct txn_attempt *attempt)
{
    const struct shard_rounds *rounds = &machine->rounds;
    size_t at = round_row_find(rounds->parts, rounds->part_count, attempt);
    return at < rounds->part_count ? &rounds->parts[at] : NULL;
}

/* Takes the row's bytes, and locks its keys. A read gets an exclusive lock too. With a shared one, another read could
 * come before a write that passes the part, although it has begun after the round's decision. */
static void part_lock(struct shard_machine *machine, const struct shard_round_row *row)
{
    struct shard_rounds *rounds = &machine->rounds;
    const struct part part = part_read(base_builder_bytes(&row->bytes));
    const struct wire_request ops = ops_of(&part);
    struct txn_lock_want *wants = (struct txn_lock_want *)(void *)base_builder_resize(
        &machine->locks, part.op_count * sizeof(*wants));
    size_t count = shard_txn_wants(&ops, wants);
    txn_participant_prepare(machine->participant, &row->attempt, &part.age, part.since, wants,
                            count);
    rounds->parts = base_array_reserve(machine->allocator, rounds->parts, &rounds->part_capacity,
                                       rounds->part_count + 1, sizeof(*rounds->parts));
    rounds->parts[rounds->part_count++] =
        (struct shard_round_row){row->attempt, row->bytes, .has_begun = part.passed_count > 0};
}

void shard_round_part_drop(struct shard_run *run, const struct txn_attempt *attempt)
{
    struct shard_machine *machine = run->machine;
    struct shard_round_row *row = row_of(machine, attempt);
    struct attempt_key key;
    if (row != NULL) {
        shard_run_change(run, attempt_key(machine, SHARD_ATTEMPT_PART, attempt, &key),
                         base_builder_bytes(&row->bytes), base_bytes_of(NULL, 0));
        base_builder_fini(&row->bytes);
        *row = machine->rounds.parts[--machine->rounds.part_count];
        txn_participant_finish(machine->participant, attempt, TXN_ABORTED);
        shard_index_unblock(machine, SHARD_BLOCKER_LOCK);
    }
    shard_outcomes_add(run->outcomes,
                       &(struct shard_outcome){.kind = SHARD_TXN_END, .attempt = *attempt});
}

bool shard_round_part_ops(const struct shard_machine *machine, const struct txn_attempt *attempt,
                          struct wire_request *ret_ops)
{
    const struct shard_round_row *row = row_of(machine, attempt);
    if (row == NULL)
        return false;
    const struct part part = part_read(base_builder_bytes(&row->bytes));
    *ret_ops = ops_of(&part);
    return true;
}

/* Whether the operation runs without a vote, and needs nothing but its key. */
static bool may_be_in_part(const struct wire_op *op)
{
    const struct wire_op_info *info = wire_op_info(op->type);
    if (!shard_key_takes_operations(op->key))
        return false;
    if (info->kind == WIRE_KIND_PAGES)
        return info->answers == WIRE_ANSWERS_REPLY;
    return info->kind == WIRE_KIND_KEY && op->type != WIRE_OP_CHECK &&
           op->type != WIRE_OP_RESERVE && op->type != WIRE_OP_LISTEN;
}

static bool stored_ops_fit(struct shard_machine *machine, const struct part *part)
{
    static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};
    size_t size = WIRE_REQUEST_HEADER_SIZE + part->ops.size;
    uint8_t *bytes = base_builder_resize(&machine->prepared, size);
    struct wire_request ops;
    struct wire_op op;
    memcpy(bytes + wire_request_begin(bytes, size, (struct wire_client_id){0, 0}, 0, 0, 0),
           part->ops.data, part->ops.size);
    wire_request_end(bytes, size, part->op_count);
    if (wire_request_read(base_bytes_of(bytes, size), &no_limits, &ops) != TORC_OK)
        return false;
    for (size_t cursor = 0; wire_op_next(&ops, &cursor, &op);) {
        if (!may_be_in_part(&op))
            return false;
    }
    return true;
}

enum torc_status shard_round_part_load(struct shard_machine *machine, struct base_bytes key,
                                       struct base_bytes value)
{
    struct shard_round_row row = {.bytes = base_builder_empty(machine->allocator)};
    enum torc_status status = shard_state_version_check(value, ROW_HEAD_SIZE);
    if (status == TORC_OK)
        status = shard_key_attempt_read(key, &row.attempt);
    if (status != TORC_OK)
        return status;
    size_t op_count = base_get_le16(value.data + 2);
    if (!txn_attempt_is_round(&row.attempt) || op_count == 0 || op_count > WIRE_OPS_MAX ||
        value.size < ROW_HEAD_SIZE + 2 * op_count + base_get_le32(value.data + 8))
        return TORC_DAMAGED;
    const struct part part = part_read(value);
    if (part.since > machine->state.clock || part.timeout_ms > UINT16_MAX ||
        part.result_count > part.passed_count || part.passed_count > part.op_count ||
        !stored_ops_fit(machine, &part))
        return TORC_DAMAGED;
    base_builder_append(&row.bytes, value);
    part_lock(machine, &row);
    return TORC_OK;
}

/* Runs one operation at the next tick. It has the limits of a request to itself, except for the room in the answer. */
static enum torc_status op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    run->clock++;
    run->has_drafts = true;
    run->is_cut_short = false;
    run->request_work = run->machine->work;
    return shard_op_run(run, op, token);
}

/* ---- The prepare ---- */

struct admission {
    struct base_builder positions, ops; /* The part gets these. */
    struct base_builder refused;        /* The other positions. */
    struct shard_run trial;             /* Its machine is NULL if there is no trial. */
    uint64_t zeros;                     /* See shard_zeros_add. */
    uint64_t trial_work;                /* machine->work when the trial began. */
};

static bool op_needs_trial(const struct wire_op *op)
{
    return wire_op_answers_value(op) || wire_op_is_range(op) ||
           (wire_op_info(op->type)->kind == WIRE_KIND_PAGES && op->b > SAFE_WEIGHT_MAX);
}

static bool needs_trial(const struct wire_request *ops)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(ops, &cursor, &op);) {
        if (op_needs_trial(&op))
            return true;
    }
    return false;
}

bool shard_round_part_reads_rows(const struct wire_request *ops)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(ops, &cursor, &op);) {
        if (op_needs_trial(&op) || shard_op_limits_zeros(&op))
            return true;
    }
    return false;
}

/* Only a run tells how large the values and elements are. So the trial runs the operations on the present state, and
 * keeps nothing. TORC_TOO_LARGE: the operation must be refused. TORC_OK, TORC_DAMAGED. */
static enum torc_status op_try(struct admission *admission, const struct wire_op *op,
                               uint64_t token)
{
    struct shard_run *trial = &admission->trial;
    struct shard_machine *machine = trial->machine;
    if (machine->work - admission->trial_work >= shard_work_max(machine->config.work_max))
        return TORC_TOO_LARGE;
    if (op_run(trial, op, token) != TORC_OK)
        return TORC_DAMAGED;
    return trial->is_cut_short ? TORC_TOO_LARGE : TORC_OK;
}

/* Statuses as above. */
static enum torc_status op_admit(struct shard_run *run, struct admission *admission,
                                 const struct wire_op *op, uint64_t token)
{
    bool has_trial = admission->trial.machine != NULL;
    if (shard_zeros_add(has_trial ? &admission->trial : run, op, token, &admission->zeros) !=
        TORC_OK)
        return TORC_DAMAGED;
    if (shard_op_limits_zeros(op) && !shard_zeros_fit(run->machine, admission->zeros))
        return TORC_TOO_LARGE;
    return has_trial ? op_try(admission, op, token) : TORC_OK;
}

static bool may_lock(const struct shard_machine *machine, const struct wire_op *op, uint64_t token,
                     uint32_t orderer)
{
    return may_be_in_part(op) && !shard_swap_holds_key(machine, op->key) &&
           shard_vnode_owned(machine, ring_vnode(token, machine->config.vnode_bits)) &&
           txn_locks_admit_part(txn_participant_locks(machine->participant), op->key, orderer);
}

static enum torc_status ops_admit(struct shard_run *run, const struct wire_request *ops,
                                  const struct wire_round_prepare *prepare, bool refuses_all,
                                  struct admission *admission)
{
    struct shard_machine *machine = run->machine;
    struct wire_op op;
    for (size_t cursor = 0, at = 0, i = 0; wire_op_next(ops, &cursor, &op); at = cursor, i++) {
        uint16_t position = base_get_le16(prepare->positions.data + 2 * i);
        uint64_t token = ring_token(op.key, machine->config.vnode_bits);
        enum torc_status status = TORC_OK;
        if (refuses_all || (position & WIRE_ROUND_REFUSED) != 0 ||
            !may_lock(machine, &op, token, prepare->orderer))
            status = TORC_BUSY;
        else if (wire_op_is_range(&op))
            status = shard_range_fits_round(run, &op);
        if (status == TORC_OK)
            status = op_admit(run, admission, &op, token);
        if (status == TORC_DAMAGED)
            return status;
        base_put_le16(
            base_builder_grow(status == TORC_OK ? &admission->positions : &admission->refused, 2),
            (position & (WIRE_ROUND_REFUSED - 1)) |
                (status == TORC_TOO_LARGE ? WIRE_ROUND_TOO_LARGE : 0));
        if (status != TORC_OK)
            continue;
        base_builder_append(&admission->ops, base_bytes_of(ops->ops.data + at, cursor - at));
        /* Caches must not outlive the decision, and the run may come much later. */
        if (wire_op_writes(op.type))
            shard_changes_may_write(machine, op.key);
    }
    return TORC_OK;
}

static void trial_begin(struct shard_run *run, size_t op_count, struct admission *admission)
{
    shard_rows_settle(run);
    admission->trial = shard_tentative_begin(run);
    admission->trial.kept_size = 0;
    admission->trial.values_left =
        base_earlier(run->machine->settings.limits.request_size_max / ANSWER_SHARE,
                     wire_small_values_max(op_count));
    admission->trial_work = run->machine->work;
    shard_answer_begin(&admission->trial, WIRE_DONE, 0 /* number */, run->clock, 0 /* detail */);
}

static void part_store(struct shard_run *run, const struct txn_attempt *attempt,
                       const struct part *part, uint32_t patience_ms)
{
    const struct shard_round_row row = {*attempt, .bytes = part_write(run->machine, part)};
    struct attempt_key key;
    shard_run_put_new(run, attempt_key(run->machine, SHARD_ATTEMPT_PART, attempt, &key),
                      base_builder_bytes(&row.bytes));
    part_lock(run->machine, &row);
    shard_outcomes_add(run->outcomes, &(struct shard_outcome){.kind = SHARD_ROUND_PREPARED,
                                                              .attempt = *attempt,
                                                              .number = patience_ms});
}

enum torc_status shard_round_prepare_run(struct shard_run *run, const struct wire_request *request,
                                         enum shard_request_fate *ret_fate,
                                         struct base_bytes *ret_answer)
{
    struct shard_machine *machine = run->machine;
    struct wire_request ops;
    const struct wire_op step = shard_first_op(request, &ops);
    struct wire_round_prepare prepare;
    bool is_read = wire_round_prepare_read(step.value, &prepare);
    TORC_ASSERT(is_read);
    *ret_fate = shard_entry_is_full(run) ? SHARD_REQUEST_DEFERRED : SHARD_REQUEST_RAN;
    if (*ret_fate == SHARD_REQUEST_DEFERRED)
        return TORC_OK;
    const struct txn_attempt attempt =
        shard_attempt_of_round(prepare.orderer, wire_round_id_of(request->client, step.b));
    bool refuses_all = shard_settings_refuse(&machine->settings, request, true /* writes */) ||
                       machine->rounds.part_count == PARTS_MAX || row_of(machine, &attempt) != NULL;
    const struct base_builder empty = base_builder_empty(machine->allocator);
    struct admission admission = {.positions = empty, .ops = empty, .refused = empty};
    run->clock = ++machine->state.clock;
    if (!refuses_all && needs_trial(&ops))
        trial_begin(run, ops.op_count, &admission);
    enum torc_status status = ops_admit(run, &ops, &prepare, refuses_all, &admission);
    if (admission.trial.machine != NULL) {
        shard_rows_settle(&admission.trial);
        shard_tentative_end(machine);
    }
    const struct part part = {.op_count = (uint16_t)(admission.positions.size / 2),
                              .since = run->clock,
                              .timeout_ms = prepare.timeout_ms,
                              .age = {prepare.deadline, request->client.high, request->client.low,
                                      step.b | WIRE_ROUND_BIT},
                              .positions = base_builder_bytes(&admission.positions),
                              .ops = base_builder_bytes(&admission.ops)};
    if (status == TORC_OK && part.op_count > 0)
        part_store(run, &attempt, &part, prepare.patience_ms);
    const struct base_bytes refused = base_builder_bytes(&admission.refused);
    *ret_answer = round_answer(run, request, &refused);
    base_builder_fini(&admission.positions);
    base_builder_fini(&admission.ops);
    base_builder_fini(&admission.refused);
    return status;
}

/* ---- The run ---- */

/* Begins the answer with the results of the earlier entries. */
static void results_resume(struct shard_run *run, const struct part *part, uint64_t number)
{
    struct wire_result result;
    shard_answer_begin(run, WIRE_DONE, number, run->machine->state.clock,
                       run->machine->databases.swaps);
    run->values_left = run->machine->settings.limits.request_size_max;
    run->kept_size = 0;
    for (size_t cursor = 0;
         wire_result_next(&(struct wire_answer){.results = part->results}, &cursor, &result);) {
        shard_answer_result(run, &result);
        run->values_left -= base_earlier(run->values_left, result.bytes.size);
    }
}

/* Runs the further operations that are not cut, until the entry is full. */
static enum torc_status ops_run(struct shard_run *run, struct part *part, struct base_bytes cuts)
{
    struct shard_machine *machine = run->machine;
    const struct wire_request ops = ops_of(part);
    struct wire_op op;
    for (size_t cursor = 0, i = 0; wire_op_next(&ops, &cursor, &op); i++) {
        if (i < part->passed_count ||
            wire_round_is_cut(&cuts, base_get_le16(part->positions.data + 2 * i)))
            continue;
        if (shard_entry_is_full(run)) {
            part->passed_count = (uint16_t)i;
            return TORC_OK;
        }
        uint64_t token = ring_token(op.key, machine->config.vnode_bits);
        size_t values_left = run->values_left;
        run->clock = machine->state.clock++;
        /* A vnode cannot leave while one of its keys is locked. */
        if (!shard_vnode_owned(machine, ring_vnode(token, machine->config.vnode_bits)) ||
            op_run(run, &op, token) != TORC_OK)
            return TORC_DAMAGED;
        shard_traffic_count(machine, &op, token, values_left - run->values_left);
    }
    part->passed_count = part->op_count;
    return TORC_OK;
}

/* TORC_FULL: the entry is full, and the part has further operations. TORC_OK, TORC_DAMAGED. */
static enum torc_status part_run(struct shard_run *run, struct shard_round_row *row,
                                 struct base_bytes cuts)
{
    struct shard_machine *machine = run->machine;
    const struct txn_attempt attempt = row->attempt;
    struct part part = part_read(base_builder_bytes(&row->bytes));
    struct shard_record record = round_record(&attempt);
    struct attempt_key key;
    if (shard_entry_is_full(run))
        return TORC_FULL;
    shard_changes_origin(machine,
                         &(struct wire_request){.client = record.client, .number = record.number});
    results_resume(run, &part, record.number);
    run->must_finish = true;
    enum torc_status status = ops_run(run, &part, cuts);
    run->must_finish = false;
    shard_rows_settle(run); /* Drafts are judged by the locks too. */
    run->has_drafts = false;
    if (status != TORC_OK)
        return status;
    part.result_count = run->result_count;
    record.answer = shard_answer_end(run, record.client, record.number);
    if (part.passed_count < part.op_count) {
        part.results = base_bytes_of(record.answer.data + WIRE_ANSWER_HEADER_SIZE,
                                     record.answer.size - WIRE_ANSWER_HEADER_SIZE);
        struct base_builder changed = part_write(machine, &part);
        shard_run_change(run, attempt_key(machine, SHARD_ATTEMPT_PART, &attempt, &key),
                         base_builder_bytes(&row->bytes), base_builder_bytes(&changed));
        base_builder_fini(&row->bytes);
        row->bytes = changed;
        row->has_begun = part.passed_count > 0;
        return TORC_FULL;
    }
    record.last_time = run->entry_clock + base_hlc_from_ms(part.timeout_ms);
    if (part.result_count > 0 &&
        !round_record_find(machine, &attempt, run->entry_clock, &(struct shard_record){0}))
        shard_records_add(&machine->records, &record);
    shard_round_part_drop(run, &attempt);
    return TORC_OK;
}

/* Runs the listed parts in their order, and ends the round `own`. Statuses as above. */
static enum torc_status list_run(struct shard_run *run, const struct txn_attempt *own,
                                 struct base_bytes list)
{
    for (struct wire_round_place place; wire_round_place_next(&list, &place);) {
        const struct txn_attempt attempt = shard_attempt_of_round(own->group, place.id);
        struct shard_round_row *row = row_of(run->machine, &attempt);
        enum torc_status status = row != NULL ? part_run(run, row, place.cuts) : TORC_OK;
        if (status != TORC_OK)
            return status;
    }
    shard_round_part_drop(run, own);
    return TORC_OK;
}

static struct txn_attempt commit_read(const struct wire_request *request,
                                      struct base_bytes *ret_list)
{
    const struct wire_op step = shard_first_op(request, &(struct wire_request){0});
    uint32_t orderer;
    bool is_read = wire_round_commit_read(step.value, &orderer, ret_list);
    TORC_ASSERT(is_read);
    return shard_attempt_of_round(orderer, wire_round_id_of(request->client, step.b));
}

bool shard_round_results_answer(struct shard_run *run, const struct wire_request *request)
{
    const struct txn_attempt attempt = commit_read(request, &(struct base_bytes){0});
    struct shard_record record;
    if (!round_record_find(run->machine, &attempt, run->machine->state.clock, &record) ||
        wire_answer_status_of(record.answer) != WIRE_DONE)
        return false;
    (void)round_answer(run, request, &record.answer);
    return true;
}

enum torc_status shard_round_commit_run(struct shard_run *run, const struct wire_request *request,
                                        enum shard_request_fate *ret_fate)
{
    struct base_bytes list;
    const struct txn_attempt own = commit_read(request, &list);
    enum torc_status status = list_run(run, &own, list);
    *ret_fate = status == TORC_FULL ? SHARD_REQUEST_DEFERRED : SHARD_REQUEST_RAN;
    if (status == TORC_OK && !shard_round_results_answer(run, request))
        (void)round_answer(run, request, NULL);
    return status == TORC_FULL ? TORC_OK : status;
}

bool shard_round_listed_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    struct txn_attempt attempt;
    return op->value.size >= TXN_ATTEMPT_SIZE &&
           txn_attempt_read(op->value.data, &attempt) == TORC_OK &&
           txn_attempt_is_round(&attempt) &&
           wire_round_list_is_valid(shard_round_listed(op->value));
}

enum torc_status shard_round_listed_run(struct shard_run *run, const struct wire_op *op)
{
    struct txn_attempt own;
    enum torc_status status = txn_attempt_read(op->value.data, &own);
    TORC_ASSERT(status == TORC_OK);
    status = list_run(run, &own, shard_round_listed(op->value));
    if (status == TORC_FULL)
        shard_outcomes_add(run->outcomes,
                           &(struct shard_outcome){.kind = SHARD_ROUND_DEFERRED, .attempt = own});
    return status == TORC_FULL ? TORC_OK : status;
}
