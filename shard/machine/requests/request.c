/*
 * Checks and runs one request of a client. A request that writes is checked in this order, for
 * the reasons in docs/understand/writes.md#retries:
 *
 *  1. The group owns the vnode of the first written key. The request's record is stored with it.
 *  2. The request has no record. If it has one, the recorded answer is given again.
 *  3. The request's last time has not passed.
 *  4. The loading mark allows the request, and the group owns the vnodes of all other keys.
 *  5. No transaction has locked a key.
 *  6. From feature level 7 on: the entry has room for the request's work, the request records for its
 *     answer, and the request is within its own limits (work.c).
 *
 * Then it runs, and its answer becomes its record. The sizes of elements are not known before the run. So
 * from level 14 on, a request that a limit might stop halfway runs tentatively, and is refused if one does.
 */
#include "lib/base/mutant.h"
#include "shard/machine/locks/stages_int.h"
#include "shard/machine/requests/flush.h"
#include "shard/machine/requests/load.h"
#include "shard/machine/requests/requests_int.h"
#include "lib/wire/cover.h"

/* ---- One operation ---- */

/* A leader answers a SUBSCRIBE by itself (shard/leader/feed.h). Only a STALE one gets here, and subscribes nobody. */
static enum torc_status subscribe_run(struct shard_run *run, const struct wire_op *op)
{
    (void)op;
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_NIL});
    return TORC_OK;
}

#define RUN_OF_ON_KEY(use, cost, run)     NULL
#define RUN_OF_ON_PAGES()                 NULL
#define RUN_OF_ON_GROUP(kind, run)        run
#define RUN_OF_BY_LEADER(kind, fits, run) NULL

static shard_run_function *const group_ops[] = {
#define OP(name, number, level, effect, answers, shape, how) [name] = RUN_OF_##how,
#include "lib/wire/ops.def"
#undef OP
};

enum torc_status shard_op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    enum wire_op_kind kind = wire_op_info(op->type)->kind;
    if (kind == WIRE_KIND_KEY) {
        enum torc_status status = shard_key_op_run(run, op, token);
        return status != TORC_CONDITION ? status : shard_long_string_run(run, op, token);
    }
    if (kind == WIRE_KIND_PAGES)
        return shard_collection_run(run, op, token);
    TORC_ASSERT(group_ops[op->type] != NULL);
    if (kind == WIRE_KIND_WALK)
        shard_rows_settle(run);
    return group_ops[op->type](run, op);
}

/* ---- Running a request ---- */

static_assert(WIRE_OPS_MAX <= 1 << BASE_HLC_COUNTER_BITS, "a request fits into a millisecond");

/* Returns the clock before the first operation of a request. From level 7 on, all operations then
 * have their ticks in one millisecond, so no key expires between two of them. */
static uint64_t request_clock(const struct shard_run *run, uint16_t op_count)
{
    uint64_t clock = run->machine->state.clock, last_ms = base_hlc_to_ms(clock + op_count);
    if (run->batch == NULL || !shard_is_guarded(run->machine) ||
        base_hlc_to_ms(clock + 1) == last_ms)
        return clock;
    return base_hlc_from_ms(last_ms) - 1;
}

struct shard_request_plan shard_request_plan(struct shard_machine *machine,
                                             const struct wire_request *request)
{
    size_t size = request->op_count * sizeof(uint64_t);
    uint64_t *tokens = (uint64_t *)(void *)base_builder_resize(&machine->tokens, size);
    struct shard_request_plan plan = {.tokens = tokens,
                                      .record_vnode = SHARD_RECORD_VNODE_NONE,
                                      .values_max = machine->settings.limits.request_size_max};
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        unsigned vnode_bits = machine->config.vnode_bits;
        tokens[i] = op.key.size > 0                   ? ring_token(op.key, vnode_bits)
                    : (op.flags & WIRE_OP_COVER) != 0 ? op.a
                                                      : 0;
        if (wire_op_is_small(&op) && wire_op_answers_value(&op))
            plan.values_max =
                base_earlier(plan.values_max, wire_small_values_max(request->op_count));
        if (!wire_op_writes(op.type))
            continue;
        if (!plan.writes && op.key.size > 0)
            plan.record_vnode = ring_vnode(tokens[i], vnode_bits);
        plan.writes = true;
    }
    return plan;
}

/* Finds the first vnode that the request needs and the group does not own. Returns false if the
 * group owns all of them. */
static bool find_moved_vnode(const struct shard_machine *machine,
                             const struct wire_request *request,
                             const struct shard_request_plan *plan, uint32_t *ret_vnode)
{
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        uint32_t vnode = ring_vnode(plan->tokens[i], machine->config.vnode_bits);
        bool names_vnode = op.key.size > 0 || (op.flags & WIRE_OP_COVER) != 0;
        if (names_vnode && !shard_vnode_owned(machine, vnode)) {
            *ret_vnode = vnode;
            return true;
        }
    }
    return false;
}

static struct base_bytes answer_moved(struct shard_run *run, const struct wire_request *request,
                                      uint32_t vnode)
{
    return shard_answer_moved(run, request->client, request->number, vnode);
}

static struct base_bytes answer_costly(struct shard_run *run, const struct wire_request *request)
{
    return shard_answer_refusal(run, request->client, request->number, WIRE_REFUSED,
                                WIRE_REFUSED_COSTLY);
}

/* Answers a request that must not run in this group: the loading mark keeps it out, or one of its
 * vnodes is elsewhere. Returns false if the request may run. */
static bool answer_if_kept_out(struct shard_run *run, const struct wire_request *request,
                               const struct shard_request_plan *plan, struct base_bytes *ret_answer)
{
    uint32_t moved;
    if (shard_settings_refuse(&run->machine->settings, request, plan->writes)) {
        *ret_answer =
            shard_answer_refusal(run, request->client, request->number, WIRE_REFUSED, TORC_LOADING);
        return true;
    }
    if (!find_moved_vnode(run->machine, request, plan, &moved))
        return false;
    *ret_answer = answer_moved(run, request, moved);
    return true;
}

/* The clock at which operation `index` of a request runs. Each takes one tick, but in a read-only
 * request none does. */
static uint64_t op_tick(const struct shard_run *run, uint64_t before, uint16_t index)
{
    return run->batch != NULL ? before + 1 + index : before;
}

/* Evaluates all CHECKs before any operation runs, so that a failed one leaves nothing to undo.
 * *ret_failed is the index of the first CHECK that failed, or op_count. TORC_TOO_LARGE: those of a read
 * outside the log have passed the limit of a request. */
static enum torc_status request_checks(struct shard_run *run, const struct wire_request *request,
                                       const struct shard_request_plan *plan, uint64_t before,
                                       uint16_t *ret_failed)
{
    struct wire_op op;
    size_t cursor = 0;
    uint16_t i = 0;
    for (; wire_op_next(request, &cursor, &op); i++) {
        if (op.type == WIRE_OP_STAGE_COMMIT && !shard_stage_is_whole(run->machine, &op) &&
            !TORC_MUTANT(STAGE_COMMIT_UNCHECKED))
            break;
        if (op.type == WIRE_OP_FLUSH && !shard_flush_is_owned(run->machine, &op))
            break;
        if (op.type != WIRE_OP_CHECK)
            continue;
        run->clock = op_tick(run, before, i);
        struct shard_row row;
        if (run->batch == NULL && run->machine->work - run->request_work > WIRE_REQUEST_TOUCHED_MAX)
            return TORC_TOO_LARGE;
        enum torc_status status =
            shard_row_read_for(run, plan->tokens[i], op.key, value_op_use(&op), &row);
        if (status != TORC_OK)
            return status;
        status = shard_check_run(run, &op, plan->tokens[i], &row);
        shard_row_release(&row);
        if (status != TORC_OK && status != TORC_CONDITION)
            return status;
        bool holds = status == TORC_OK;
        if (!holds && !TORC_MUTANT(CHECK_IGNORED))
            break;
    }
    *ret_failed = i;
    return TORC_OK;
}

/* Runs a request and adds its answer, which *ret_answer borrows from the outcomes. If the request
 * writes, the group's clock moves on by one tick for each operation.
 * TORC_DAMAGED, TORC_STALE, TORC_IO, TORC_TOO_LARGE: there is no answer. */
static enum torc_status request_run(struct shard_run *run, const struct wire_request *request,
                                    const struct shard_request_plan *plan,
                                    struct base_bytes *ret_answer)
{
    struct shard_machine *machine = run->machine;
    uint64_t before = request_clock(run, request->op_count);
    uint16_t failed;
    enum torc_status status = request_checks(run, request, plan, before, &failed);
    if (status != TORC_OK)
        return status;
    uint64_t after = op_tick(run, before, (uint16_t)(request->op_count - 1));
    machine->state.clock = after;
    if (failed < request->op_count) {
        run->clock = after;
        *ret_answer =
            shard_answer_refusal(run, request->client, request->number, WIRE_CHECK_FAILED, failed);
        return TORC_OK;
    }
    shard_answer_begin(run, WIRE_DONE, request->number, after > run->stamp ? after : run->stamp,
                       machine->databases.swaps);
    run->values_left =
        shard_wait_runs_whole(run) ? plan->values_max : machine->settings.limits.request_size_max;
    run->is_cut_short = false;
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        run->clock = op_tick(run, before, i);
        size_t values_left = run->values_left;
        status = shard_op_run(run, &op, plan->tokens[i]);
        if (status != TORC_OK) {
            shard_answer_drop(run);
            return status;
        }
        shard_traffic_count(machine, &op, plan->tokens[i], values_left - run->values_left);
        if (run->is_cut_short && shard_wait_runs_whole(run)) {
            shard_answer_drop(run);
            *ret_answer = answer_costly(run, request);
            return TORC_OK;
        }
    }
    *ret_answer = shard_answer_end(run, request->client, request->number);
    return TORC_OK;
}

/* As request_run, but makes the changes only after the last operation. */
static enum torc_status request_try(struct shard_run *run, const struct wire_request *request,
                                    const struct shard_request_plan *plan,
                                    struct base_bytes *ret_answer)
{
    struct shard_outcome outcome = {
        .kind = SHARD_ANSWERED, .client = request->client, .number = request->number};
    shard_rows_settle(run); /* The drafts of earlier requests must not go with this one. */
    struct shard_run tentative = shard_tentative_begin(run);
    tentative.has_drafts = true;
    tentative.kept_size = 0;
    tentative.request_work = run->machine->work;
    enum torc_status status = request_run(&tentative, request, plan, &outcome.answer);
    shard_rows_settle(&tentative);
    run->clock = tentative.clock;
    if (status == TORC_OK && wire_answer_status_of(outcome.answer) == WIRE_DONE)
        status = shard_tentative_keep(run);
    shard_tentative_end(run->machine);
    if (status != TORC_OK)
        return status;
    shard_outcomes_add(run->outcomes, &outcome);
    *ret_answer = outcome.answer;
    return TORC_OK;
}

/* ---- Requests of an entry ---- */

bool shard_answer_without_running(struct shard_run *run, const struct wire_request *request,
                                  const struct shard_request_plan *plan,
                                  struct base_bytes *ret_answer)
{
    struct shard_machine *machine = run->machine;
    if (plan->record_vnode != SHARD_RECORD_VNODE_NONE &&
        !shard_vnode_owned(machine, plan->record_vnode)) {
        *ret_answer = answer_moved(run, request, plan->record_vnode);
        return true;
    }
    struct shard_record record;
    if (plan->writes && !TORC_MUTANT(RECORD_NOT_ASKED) &&
        shard_records_find(&machine->records, request->client, request->number, run->entry_clock,
                           &record)) {
        *ret_answer = shard_answer_again(run, request, record.answer);
        return true;
    }
    if (plan->writes && request->last_time < run->entry_clock &&
        !TORC_MUTANT(LAST_TIME_UNCHECKED)) {
        machine->counters.too_late++;
        *ret_answer = shard_answer_refusal(run, request->client, request->number, WIRE_TOO_LATE, 0);
        return true;
    }
    return false;
}

enum torc_status shard_request_check_and_run(struct shard_run *run,
                                             const struct wire_request *request,
                                             const struct shard_request_plan *plan,
                                             bool is_recorded, enum shard_request_fate *ret_fate,
                                             struct base_bytes *ret_answer)
{
    if (answer_if_kept_out(run, request, plan, ret_answer)) {
        *ret_fate = SHARD_REQUEST_REFUSED;
        return TORC_OK;
    }
    if (shard_txn_has_locked(run->machine, request) && !TORC_MUTANT(TXN_LOCKS_UNSEEN)) {
        *ret_fate = SHARD_REQUEST_BLOCKED;
        return TORC_OK;
    }
    enum shard_verdict verdict = SHARD_VERDICT_RUNS;
    run->has_drafts = shard_is_guarded(run->machine);
    run->kept_size = 0;
    run->request_work = run->machine->work;
    enum torc_status status =
        run->has_drafts ? shard_request_judge(run, request, plan, is_recorded, &verdict) : TORC_OK;
    if (status != TORC_OK)
        return status;
    *ret_fate = verdict == SHARD_VERDICT_DEFERRED ? SHARD_REQUEST_DEFERRED
                : verdict == SHARD_VERDICT_BUSY   ? SHARD_REQUEST_REFUSED
                                                  : SHARD_REQUEST_RAN;
    if (verdict == SHARD_VERDICT_BUSY)
        *ret_answer = shard_answer_refusal(run, request->client, request->number, WIRE_BUSY, 0);
    if (verdict == SHARD_VERDICT_TOO_LARGE)
        *ret_answer = answer_costly(run, request);
    if (verdict == SHARD_VERDICT_TRIED)
        return request_try(run, request, plan, ret_answer);
    return verdict == SHARD_VERDICT_RUNS ? request_run(run, request, plan, ret_answer) : TORC_OK;
}

enum torc_status shard_request_evaluate(struct shard_run *run, const struct wire_request *request,
                                        bool with_record, enum shard_request_fate *ret_fate,
                                        struct base_bytes *ret_answer)
{
    struct shard_request_plan plan = shard_request_plan(run->machine, request);
    run->clock = run->machine->state.clock;
    if (with_record && shard_answer_without_running(run, request, &plan, ret_answer)) {
        *ret_fate = SHARD_REQUEST_REFUSED;
        return TORC_OK;
    }
    enum torc_status status =
        shard_request_check_and_run(run, request, &plan, with_record, ret_fate, ret_answer);
    shard_rows_settle(run);
    if (status == TORC_OK && *ret_fate == SHARD_REQUEST_DEFERRED)
        *ret_fate = SHARD_REQUEST_BLOCKED;
    return status;
}

/* ---- Reads outside the log ---- */

enum torc_status shard_request_read(struct shard_machine *machine,
                                    const struct wire_request *request, uint64_t stamp,
                                    struct store_hold *hold, struct shard_outcomes *outcomes)
{
    struct shard_request_plan plan = shard_request_plan(machine, request);
    TORC_ASSERT(!plan.writes);
    struct shard_run run = {
        .machine = machine,
        .hold = hold,
        .outcomes = outcomes,
        .clock = machine->state.clock,
        .stamp = stamp,
        .request_work = machine->work,
        .has_drafts = request->op_count > 1,
        .is_bounded = request->flags == WIRE_REQUEST_BOUNDED,
    };
    struct base_bytes answer;
    if (answer_if_kept_out(&run, request, &plan, &answer))
        return TORC_OK;
    if (shard_txn_has_locked(machine, request) && !TORC_MUTANT(TXN_READS_UNLOCKED))
        return TORC_BUSY;
    /* Tools look at the largest vnodes. If that counted as load, an open console would change the plans. */
    uint64_t weight = machine->traffic.weight;
    if (wire_client_is_loader(request->client))
        machine->traffic.weight = 0;
    enum torc_status status = request_run(&run, request, &plan, &answer);
    machine->traffic.weight = weight;
    shard_rows_settle(&run);
    if (status == TORC_TOO_LARGE) {
        (void)shard_answer_refusal(&run, request->client, request->number, WIRE_REFUSED,
                                   TORC_TOO_LARGE);
        return TORC_OK;
    }
    return status;
}
