#include "base/mutant.h"
#include "shard/machine/stages_int.h"
#include "wire/cover.h"

/*
 * Applies entries and answers reads. A request that writes is checked in this order, for the
 * reasons in docs/understand/requests.md:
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

/* Each entry deletes up to this many expired blocks of request records. An entry adds at most one
 * block, so a backlog shrinks, and no entry takes long. */
enum { EXPIRED_BLOCKS_MAX = 16 };

enum { NAMED_TOGETHER = 16 }; /* See requests_name. */

/* Every decided entry must be applied, even if the limits were lowered after its proposal. So
 * limits are checked before a request is proposed, and not here. */
static const struct wire_limits no_limits = {UINT32_MAX, UINT32_MAX, UINT32_MAX};

/* ---- Checking the whole entry before anything changes ---- */

static void request_name(struct shard_needs *needs, const struct wire_request *request)
{
    struct wire_op op;
    if ((request->flags & WIRE_REQUEST_INTERNAL) == 0) {
        shard_records_prefetch(&needs->machine->records, request->client, request->number);
        struct wire_request stored = shard_request_stored(needs->machine, request);
        shard_needs_request(needs, &stored);
        return;
    }
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);)
        shard_needs_internal(needs, &op);
}

/* A cached row is seldom in the processor's cache. So the rows of several requests are loaded together. */
static void requests_name(struct shard_needs *needs, const struct wire_request *requests,
                          size_t count)
{
    for (size_t i = 0; i < count && count > 1; i++) {
        if ((requests[i].flags & WIRE_REQUEST_INTERNAL) == 0)
            shard_machine_expect(needs->machine, &requests[i]);
    }
    for (size_t i = 0; i < count; i++)
        request_name(needs, &requests[i]);
}

static bool begins_sweep(const struct shard_machine *machine, const struct wire_entry *entry)
{
    return entry->level >= SHARD_LEVEL_STEADY && !shard_is_steady(machine) &&
           machine->state.genesis;
}

/* Checks that the entry decodes. If `needs` has a hold, also names the rows that the entry will read.
 * *ret_records: the entry adds at most that many request records. */
static enum torc_status entry_check(struct shard_needs *needs, struct base_bytes bytes,
                                    struct wire_entry *ret_entry, uint32_t *ret_records)
{
    const struct shard_machine *machine = needs->machine;
    struct wire_entry entry;
    enum torc_status status = wire_entry_read(bytes, &entry);
    if (status != TORC_OK)
        return status;
    size_t at = 0;
    uint32_t records = entry.request_count;
    struct wire_request unnamed[NAMED_TOGETHER];
    size_t unnamed_count = 0;
    needs->clock = entry.clock > machine->state.clock ? entry.clock : machine->state.clock;
    for (uint32_t i = 0; i < entry.request_count; i++) {
        struct wire_request request;
        struct base_bytes rest = base_bytes_of(entry.requests.data + at, entry.requests.size - at);
        if (wire_request_read(rest, &no_limits, &request) != TORC_OK)
            return TORC_MALFORMED;
        struct wire_op op;
        for (size_t cursor = 0; wire_op_next(&request, &cursor, &op);) {
            if (!shard_op_fits(machine, &op))
                return TORC_MALFORMED;
            if (op.type == WIRE_OP_MOVE)
                records += shard_move_records(op.value);
        }
        if (needs->hold != NULL)
            unnamed[unnamed_count++] = request;
        if (unnamed_count == NAMED_TOGETHER || i + 1 == entry.request_count) {
            requests_name(needs, unnamed, unnamed_count);
            unnamed_count = 0;
        }
        at += request.encoded.size;
    }
    if (at != entry.requests.size)
        return TORC_MALFORMED;
    if (needs->hold != NULL && begins_sweep(machine, &entry))
        shard_sweep_name(needs);
    *ret_entry = entry;
    *ret_records = records;
    return TORC_OK;
}

/* ---- Running one request ---- */

/* The places on the ring that a request touches. */
struct request_plan {
    /* For each operation: the token of its key; the first token of a walk with WIRE_OP_COVER; or
     * 0. */
    const uint64_t *tokens;
    uint32_t record_vnode; /* The vnode of the first written key. SHARD_RECORD_VNODE_NONE: none. */
    bool writes;
};

static struct request_plan request_plan(struct shard_machine *machine,
                                        const struct wire_request *request)
{
    size_t size = request->op_count * sizeof(uint64_t);
    uint64_t *tokens = (uint64_t *)(void *)base_builder_resize(&machine->tokens, size);
    struct request_plan plan = {.tokens = tokens, .record_vnode = SHARD_RECORD_VNODE_NONE};
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        unsigned vnode_bits = machine->config.vnode_bits;
        tokens[i] = op.key.size > 0                   ? ring_token(op.key, vnode_bits)
                    : (op.flags & WIRE_OP_COVER) != 0 ? op.a
                                                      : 0;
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
                             const struct wire_request *request, const struct request_plan *plan,
                             uint32_t *ret_vnode)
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

/* Adds an answer without results. */
static struct base_bytes answer_refusal(struct shard_run *run, struct wire_client_id client,
                                        uint64_t number, enum wire_answer_status status,
                                        uint64_t detail)
{
    uint64_t clock = run->clock > run->stamp ? run->clock : run->stamp;
    shard_answer_begin(run, status, number, clock, detail);
    return shard_answer_end(run, client, number);
}

struct base_bytes shard_answer_moved(struct shard_run *run, struct wire_client_id client,
                                     uint64_t number, uint32_t vnode)
{
    /* `to` is the group that got the vnode from this one. 0: this group never owned it. */
    uint32_t group = shard_vnode_state(run->machine, vnode)->move.to;
    return answer_refusal(run, client, number, WIRE_MOVED, (uint64_t)vnode << 32 | group);
}

static struct base_bytes answer_moved(struct shard_run *run, const struct wire_request *request,
                                      uint32_t vnode)
{
    return shard_answer_moved(run, request->client, request->number, vnode);
}

static struct base_bytes answer_costly(struct shard_run *run, const struct wire_request *request)
{
    return answer_refusal(run, request->client, request->number, WIRE_REFUSED, WIRE_REFUSED_COSTLY);
}

/* Answers a request that must not run in this group: the loading mark keeps it out, or one of its
 * vnodes is elsewhere. Returns false if the request may run. */
static bool answer_if_kept_out(struct shard_run *run, const struct wire_request *request,
                               const struct request_plan *plan, struct base_bytes *ret_answer)
{
    uint32_t moved;
    if (shard_settings_refuse(&run->machine->settings, request->client, plan->writes)) {
        *ret_answer =
            answer_refusal(run, request->client, request->number, WIRE_REFUSED, TORC_LOADING);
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
                                       const struct request_plan *plan, uint64_t before,
                                       uint16_t *ret_failed)
{
    struct wire_op op;
    size_t cursor = 0;
    uint16_t i = 0;
    for (; wire_op_next(request, &cursor, &op); i++) {
        if (op.type == WIRE_OP_STAGE_COMMIT && !shard_stage_is_whole(run->machine, &op) &&
            !TORC_MUTANT(STAGE_COMMIT_UNCHECKED))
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
                                    const struct request_plan *plan, struct base_bytes *ret_answer)
{
    struct shard_machine *machine = run->machine;
    uint64_t before = shard_request_clock(run, request->op_count);
    uint16_t failed;
    enum torc_status status = request_checks(run, request, plan, before, &failed);
    if (status != TORC_OK)
        return status;
    uint64_t after = op_tick(run, before, (uint16_t)(request->op_count - 1));
    machine->state.clock = after;
    if (failed < request->op_count) {
        run->clock = after;
        *ret_answer =
            answer_refusal(run, request->client, request->number, WIRE_CHECK_FAILED, failed);
        return TORC_OK;
    }
    shard_answer_begin(run, WIRE_DONE, request->number, after > run->stamp ? after : run->stamp,
                       machine->databases.swaps);
    run->values_left = machine->settings.limits.request_size_max;
    run->is_cut_short = false;
    struct wire_op op;
    size_t cursor = 0;
    for (uint16_t i = 0; wire_op_next(request, &cursor, &op); i++) {
        if (i == 0 || !TORC_MUTANT(VERSION_SHARED))
            run->clock = op_tick(run, before, i);
        status = shard_op_run(run, &op, plan->tokens[i]);
        if (status != TORC_OK) {
            shard_answer_drop(run);
            return status;
        }
        if (run->is_cut_short && shard_runs_whole(run)) {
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
                                    const struct request_plan *plan, struct base_bytes *ret_answer)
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

/* ---- Applying ---- */

/* Answers a retry with the recorded answer. */
static struct base_bytes answer_again(struct shard_run *run, const struct wire_request *request,
                                      struct base_bytes answer)
{
    struct shard_outcome outcome = {.kind = SHARD_ANSWERED,
                                    .client = request->client,
                                    .number = request->number,
                                    .answer = answer};
    run->machine->counters.from_records++;
    shard_outcomes_add(run->outcomes, &outcome);
    return answer;
}

/* Makes the checks 1 to 3 above. Returns true if one of them has answered the request, so that it
 * must not run. */
static bool answer_without_running(struct shard_run *run, const struct wire_request *request,
                                   const struct request_plan *plan, struct base_bytes *ret_answer)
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
        *ret_answer = answer_again(run, request, record.answer);
        return true;
    }
    if (plan->writes && request->last_time < run->entry_clock &&
        !TORC_MUTANT(LAST_TIME_UNCHECKED)) {
        machine->counters.too_late++;
        *ret_answer = answer_refusal(run, request->client, request->number, WIRE_TOO_LATE, 0);
        return true;
    }
    return false;
}

/* Makes the checks 4 to 6, then runs the request. Does not record it. */
static enum torc_status request_check_and_run(struct shard_run *run,
                                              const struct wire_request *request,
                                              const struct request_plan *plan, bool is_recorded,
                                              enum shard_request_fate *ret_fate,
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
        run->has_drafts ? shard_request_judge(run, request, plan->tokens, is_recorded, &verdict)
                        : TORC_OK;
    if (status != TORC_OK)
        return status;
    *ret_fate = verdict == SHARD_VERDICT_DEFERRED ? SHARD_REQUEST_DEFERRED
                : verdict == SHARD_VERDICT_BUSY   ? SHARD_REQUEST_REFUSED
                                                  : SHARD_REQUEST_RAN;
    if (verdict == SHARD_VERDICT_BUSY)
        *ret_answer = answer_refusal(run, request->client, request->number, WIRE_BUSY, 0);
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
    struct request_plan plan = request_plan(run->machine, request);
    run->clock = run->machine->state.clock;
    if (with_record && answer_without_running(run, request, &plan, ret_answer)) {
        *ret_fate = SHARD_REQUEST_REFUSED;
        return TORC_OK;
    }
    enum torc_status status =
        request_check_and_run(run, request, &plan, with_record, ret_fate, ret_answer);
    shard_rows_settle(run);
    if (status == TORC_OK && *ret_fate == SHARD_REQUEST_DEFERRED)
        *ret_fate = SHARD_REQUEST_BLOCKED;
    return status;
}

/* Applies a client's request. If it ran and writes, records its answer for retries. */
static enum torc_status client_request_apply(struct shard_run *run,
                                             const struct wire_request *request)
{
    struct shard_machine *machine = run->machine;
    struct request_plan plan = request_plan(machine, request);
    struct base_bytes answer;
    enum shard_request_fate fate;
    run->clock = machine->state.clock;
    if (answer_without_running(run, request, &plan, &answer))
        return TORC_OK;
    enum torc_status status =
        wire_request_is_staged(request)
            ? shard_part_run(run, request, &fate, &answer)
            : request_check_and_run(run, request, &plan, plan.writes, &fate, &answer);
    run->has_drafts = false; /* They stay for the next request. */
    if (status == TORC_OK && (fate == SHARD_REQUEST_BLOCKED || fate == SHARD_REQUEST_DEFERRED)) {
        struct shard_outcome outcome = {.kind = fate == SHARD_REQUEST_BLOCKED ? SHARD_LOCKED
                                                                              : SHARD_DEFERRED,
                                        .client = request->client,
                                        .number = request->number,
                                        .answer = request->encoded};
        shard_outcomes_add(run->outcomes, &outcome);
    }
    if (status != TORC_OK || fate != SHARD_REQUEST_RAN || !plan.writes)
        return status;
    struct shard_record record = {
        .client = request->client,
        .number = request->number,
        .last_time = request->last_time,
        .vnode = plan.record_vnode,
        .answer = answer,
    };
    shard_records_add(&machine->records, &record);
    return TORC_OK;
}

/* Applies the leader's own operations, each at a tick of its own. */
static enum torc_status internal_request_apply(struct shard_run *run,
                                               const struct wire_request *request)
{
    struct wire_op op;
    shard_rows_settle(run);
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        run->clock = ++run->machine->state.clock;
        enum torc_status status = shard_op_run(run, &op, 0 /* token */);
        if (status != TORC_OK)
            return status;
    }
    return TORC_OK;
}

/* Deletes blocks of request records whose last times have all passed. */
static void records_expire(struct shard_run *run)
{
    struct shard_machine *machine = run->machine;
    uint64_t slot;
    for (int i = 0;
         i < EXPIRED_BLOCKS_MAX && shard_records_expire(&machine->records, run->entry_clock, &slot);
         i++) {
        uint8_t key[SHARD_KEY_RECORDS_SIZE];
        shard_key_records_write(key, machine->config.group, slot);
        shard_run_delete(run, base_bytes_of(key, sizeof(key)));
    }
}

/* Stores the records of this entry's requests as one row. */
static void records_put(struct shard_run *run, uint64_t slot)
{
    struct base_bytes value = shard_records_close(&run->machine->records, slot);
    if (value.size == 0)
        return;
    uint8_t key[SHARD_KEY_RECORDS_SIZE];
    shard_key_records_write(key, run->machine->config.group, slot);
    shard_run_put(run, base_bytes_of(key, sizeof(key)), value);
}

/* Applies an entry that entry_check has accepted. First moves the clock to the entry's stamp, or by
 * one tick if the stamp is older. */
static enum torc_status entry_apply(struct shard_run *run, const struct wire_entry *entry,
                                    uint32_t records_max, uint64_t slot)
{
    struct shard_machine *machine = run->machine;
    uint64_t stamp = entry->clock < SHARD_CLOCK_STAMP_MAX ? entry->clock : SHARD_CLOCK_STAMP_MAX;
    uint64_t least = machine->state.clock + 1;
    machine->state.clock = stamp > least && !TORC_MUTANT(LOCAL_CLOCK) ? stamp : least;
    run->entry_clock = machine->state.clock;
    if (begins_sweep(machine, entry))
        shard_sweep_begin(run);
    if (entry->level > machine->state.level)
        machine->state.level = entry->level;

    records_expire(run);
    run->entry_work = machine->work;
    run->records_bytes_max = entry->records_bytes_max;
    shard_records_open(&machine->records, records_max);
    enum torc_status status = TORC_OK;
    size_t at = 0;
    for (uint32_t i = 0; i < entry->request_count && status == TORC_OK; i++) {
        struct wire_request request;
        struct base_bytes rest =
            base_bytes_of(entry->requests.data + at, entry->requests.size - at);
        status = wire_request_read(rest, &no_limits, &request);
        TORC_ASSERT(status == TORC_OK);
        bool internal = (request.flags & WIRE_REQUEST_INTERNAL) != 0;
        shard_changes_origin(machine, &request);
        if (!internal)
            request = shard_request_stored(machine, &request);
        status =
            internal ? internal_request_apply(run, &request) : client_request_apply(run, &request);
        /* Whether the table is read again depends on what this replica has in memory. */
        uint64_t work = machine->work;
        if (status == TORC_OK)
            status = shard_databases_update(run);
        machine->work = work;
        at += request.encoded.size;
    }
    shard_rows_settle(run);
    records_put(run, slot);
    return status;
}

enum torc_status shard_machine_apply(struct shard_machine *machine, const struct shard_apply *apply,
                                     struct store_batch *batch, struct shard_outcomes *outcomes)
{
    TORC_ASSERT(apply->slot == machine->state.slot + 1);
    TORC_ASSERT(apply->effective || apply->entry.size == 0);
    TORC_ASSERT(base_generation_compare(apply->barrier, machine->state.barrier) >= 0);
    struct wire_entry entry;
    uint32_t records_max;
    if (apply->effective) {
        struct shard_needs needs = {.machine = machine, .batch = batch, .hold = apply->hold};
        enum torc_status status = entry_check(&needs, apply->entry, &entry, &records_max);
        if (status != TORC_OK)
            return status;
        if (needs.is_missing)
            return TORC_IO;
    }
    struct shard_run run = {.machine = machine, .batch = batch, .outcomes = outcomes};
    machine->unwritten = true;
    if (apply->effective) {
        enum torc_status status = entry_apply(&run, &entry, records_max, apply->slot);
        shard_machine_drop_lookahead(machine);
        TORC_ASSERT(status == TORC_OK || status == TORC_DAMAGED);
        if (status != TORC_OK)
            return status;
    }
    machine->state.slot = apply->slot;
    machine->state.barrier = apply->barrier;
    if (!TORC_MUTANT(APPLIED_APART) || apply->slot % 2 == 0)
        shard_state_put(&run);
    return TORC_OK;
}

bool shard_machine_prefetch(struct shard_machine *machine, struct base_bytes entry,
                            struct store_hold *hold)
{
    struct shard_needs needs = {.machine = machine, .hold = hold};
    struct wire_entry decoded;
    uint32_t records_max;
    return entry_check(&needs, entry, &decoded, &records_max) == TORC_OK && needs.is_missing;
}

void shard_machine_applied(struct shard_machine *machine)
{
    machine->unwritten = false;
    base_builder_trim(&machine->key, SHARD_MEMORY_KEPT_MAX);
    base_builder_trim(&machine->value, SHARD_MEMORY_KEPT_MAX);
    base_builder_trim(&machine->tokens, SHARD_MEMORY_KEPT_MAX);
    base_builder_trim(&machine->stored_ops, SHARD_MEMORY_KEPT_MAX);
    base_builder_trim(&machine->locks, SHARD_MEMORY_KEPT_MAX);
    base_builder_trim(&machine->prepared, SHARD_MEMORY_KEPT_MAX);
}

/* ---- Answering ---- */

enum torc_status shard_machine_read(struct shard_machine *machine,
                                    const struct wire_request *request, uint64_t stamp,
                                    struct store_hold *hold, struct shard_outcomes *outcomes)
{
    TORC_ASSERT(!machine->unwritten);
    TORC_ASSERT(!wire_request_writes(request));
    struct wire_request stored = shard_request_stored(machine, request);
    request = &stored;
    struct request_plan plan = request_plan(machine, request);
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
    enum torc_status status = request_run(&run, request, &plan, &answer);
    shard_rows_settle(&run);
    if (status == TORC_TOO_LARGE) {
        (void)answer_refusal(&run, request->client, request->number, WIRE_REFUSED, TORC_TOO_LARGE);
        return TORC_OK;
    }
    /* The run has stopped at its first missing row. The others should come together with that one. */
    if (status == TORC_IO && request->op_count > 1)
        shard_needs_request(&(struct shard_needs){.machine = machine, .hold = hold}, request);
    TORC_ASSERT(status == TORC_OK || status == TORC_STALE || status == TORC_IO ||
                status == TORC_DAMAGED);
    return status;
}

enum torc_status shard_machine_admit(struct shard_machine *machine,
                                     const struct wire_request *request, uint64_t stamp,
                                     struct shard_outcomes *outcomes)
{
    if ((request->flags & WIRE_REQUEST_INTERNAL) != 0)
        return TORC_INVALID;
    TORC_ASSERT(wire_request_writes(request));
    struct shard_record record;
    uint64_t clock = machine->state.clock;
    if (shard_records_find(&machine->records, request->client, request->number, clock, &record)) {
        struct shard_run run = {.machine = machine, .outcomes = outcomes};
        (void)answer_again(&run, request, record.answer);
        return TORC_EXISTS;
    }
    uint64_t now = clock > stamp ? clock : stamp;
    uint64_t last_ms = base_hlc_to_ms(now) + machine->config.request_time_max_ms;
    if (request->last_time > base_hlc_from_ms(last_ms))
        return TORC_INVALID;
    /* Records are deleted only when an entry is applied. So if some have expired, the request must
     * be proposed: its own entry makes room for it. */
    if (!shard_machine_takes_record(machine, WIRE_ANSWER_HEADER_SIZE + WIRE_RESULT_HEADER_SIZE) &&
        !shard_records_due(&machine->records, now))
        return TORC_BUSY;
    return TORC_OK;
}
