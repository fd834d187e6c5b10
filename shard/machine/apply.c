#include "lib/base/mutant.h"
#include "shard/machine/expiry/expiry_int.h"
#include "shard/machine/machine_int.h"
#include "shard/machine/state/empty_ranges.h"
#include "shard/machine/txn/rounds_int.h"
#include "shard/machine/vnodes/vnodes_int.h"

/*
 * Applies entries, answers reads, and admits requests before they are proposed. shard/machine/requests/request.c
 * checks and runs each request of a client.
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
    if (wire_request_is_of_round(request)) {
        shard_needs_round(needs, request);
        return;
    }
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
        if ((requests[i].flags & WIRE_REQUEST_INTERNAL) == 0 &&
            !wire_request_is_of_round(&requests[i]))
            shard_machine_expect(needs->machine, &requests[i]);
    }
    for (size_t i = 0; i < count; i++)
        request_name(needs, &requests[i]);
}

static bool begins_sweep(const struct shard_machine *machine, const struct wire_entry *entry)
{
    return entry->level >= CLUSTER_LEVEL_STEADY && !shard_is_steady(machine) &&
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
    size_t listed = 0;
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
            if (op.type == WIRE_OP_ROUND_COMMIT || op.type == WIRE_OP_TXN_RUN_LISTED)
                listed += op.value.size / WIRE_ROUND_PLACE_HEAD_SIZE;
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
    /* Lists repeat each other, and name the rounds of all groups. Only a part that is here, or comes now, gets a record. */
    *ret_records =
        records + (uint32_t)base_earlier(listed, machine->rounds.part_count + entry.request_count);
    return TORC_OK;
}

/* ---- Applying ---- */

static enum torc_status round_step_run(struct shard_run *run, const struct wire_request *request,
                                       enum shard_request_fate *ret_fate,
                                       struct base_bytes *ret_answer)
{
    if (request->ops.data[0] == WIRE_OP_ROUND_PREPARE)
        return shard_round_prepare_run(run, request, ret_fate, ret_answer);
    if (request->ops.data[0] == WIRE_OP_ROUND_COMMIT)
        return shard_round_commit_run(run, request, ret_fate);
    *ret_fate = SHARD_REQUEST_RAN;
    *ret_answer = shard_round_decide_run(run, request);
    return TORC_OK;
}

/* Applies a client's request. If it ran and writes, records its answer for retries. */
static enum torc_status client_request_apply(struct shard_run *run,
                                             const struct wire_request *request)
{
    struct shard_machine *machine = run->machine;
    struct shard_request_plan plan = shard_request_plan(machine, request);
    struct base_bytes answer;
    enum shard_request_fate fate;
    run->clock = machine->state.clock;
    if (shard_answer_without_running(run, request, &plan, &answer))
        return TORC_OK;
    enum torc_status status =
        wire_request_is_of_round(request) ? round_step_run(run, request, &fate, &answer)
        : wire_request_is_staged(request)
            ? shard_part_run(run, request, &fate, &answer)
            : shard_request_check_and_run(run, request, &plan, plan.writes, &fate, &answer);
    run->has_drafts = false; /* They stay for the next request. */
    if (status == TORC_OK && (fate == SHARD_REQUEST_BLOCKED || fate == SHARD_REQUEST_DEFERRED)) {
        struct shard_outcome outcome = {.kind = fate == SHARD_REQUEST_BLOCKED ? SHARD_LOCKED
                                                                              : SHARD_DEFERRED,
                                        .client = request->client,
                                        .number = request->number,
                                        .answer = request->encoded};
        shard_outcomes_add(run->outcomes, &outcome);
    }
    /* The results of a round's part have a record of their own, so a ROUND_COMMIT may run again. */
    if (status != TORC_OK || fate != SHARD_REQUEST_RAN || !plan.writes ||
        request->ops.data[0] == WIRE_OP_ROUND_COMMIT)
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
        enum torc_status status = shard_leader_op_run(run, &op);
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
    const size_t first_outcome = shard_outcomes_count(run->outcomes);
    enum torc_status status = TORC_OK;
    size_t at = 0;
    for (uint32_t i = 0; i < entry->request_count && status == TORC_OK; i++) {
        struct wire_request request = wire_request_reread(
            base_bytes_of(entry->requests.data + at, entry->requests.size - at));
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
    shard_owed_note(run, first_outcome);
    if (shard_journal_is_used(machine))
        shard_journal_store(run);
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
    shard_bytes_store(&run);
    machine->state.slot = apply->slot;
    machine->state.barrier = apply->barrier;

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
    shard_empty_ranges_note(machine);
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
    struct wire_request stored = shard_request_stored(machine, request);
    enum torc_status status = shard_request_read(machine, &stored, stamp, hold, outcomes);
    /* The run has stopped at its first missing row. The others should come together with that one. */
    if (status == TORC_IO && request->op_count > 1)
        shard_needs_request(&(struct shard_needs){.machine = machine, .hold = hold}, &stored);
    TORC_ASSERT(status == TORC_OK || status == TORC_STALE || status == TORC_BUSY ||
                status == TORC_IO || status == TORC_DAMAGED);
    return status;
}

/* Answers a copy whose last time the applied entries have passed, so that no entry can run it any more. False: this
 * group cannot tell the outcome, since another one has the records, or a prepared attempt may still commit. */
static bool late_copy_answer(struct shard_run *run, const struct wire_request *request)
{
    struct shard_machine *machine = run->machine;
    const struct txn_age age = {request->last_time, request->client.high, request->client.low,
                                request->number};
    struct shard_record record;
    enum torc_status status = shard_records_recall(&machine->records, request, &record);
    if (status == TORC_OK) {
        (void)shard_answer_again(run, request, record.answer);
        return true;
    }
    uint32_t vnode = shard_request_plan(machine, request).record_vnode;
    if (vnode == SHARD_RECORD_VNODE_NONE || !shard_vnode_owned(machine, vnode) ||
        txn_participant_holds(machine->participant, &age))
        return false;
    bool never_ran =
        status == TORC_NOT_FOUND && request->last_time > shard_vnode_arrival(machine, vnode);
    machine->counters.too_late++;
    (void)shard_answer_refusal(run, request->client, request->number, WIRE_TOO_LATE,
                               never_ran ? WIRE_LATE_NEVER_RAN : WIRE_LATE_FORGOTTEN);
    return true;
}

enum torc_status shard_machine_admit(struct shard_machine *machine,
                                     const struct wire_request *request, uint64_t stamp,
                                     struct shard_outcomes *outcomes)
{
    if ((request->flags & WIRE_REQUEST_INTERNAL) != 0)
        return TORC_INVALID;
    TORC_ASSERT(wire_request_writes(request));
    struct shard_record record;
    struct shard_run run = {.machine = machine, .outcomes = outcomes};
    uint64_t clock = machine->state.clock;
    if (request->last_time < clock && late_copy_answer(&run, request))
        return TORC_EXISTS;
    if (shard_records_find(&machine->records, request->client, request->number, clock, &record)) {
        (void)shard_answer_again(&run, request, record.answer);
        return TORC_EXISTS;
    }
    if (request->ops.data[0] ==
        WIRE_OP_ROUND_COMMIT) /* It frees locks, so full records must not hold it up. */
        return shard_round_results_answer(&run, request) ? TORC_EXISTS : TORC_OK;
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
