#include "lib/base/minmax.h"
#include "lib/base/mutant.h"
#include "lib/collection/head.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/split_rows.h"
#include "lib/wire/cover.h"

/*
 * Bounds the work of requests and entries (docs/adr/0019-work-is-counted-in-bytes.md).
 *
 * machine->work counts the bytes of values that are read, written, searched or answered. What an entry
 * adds to that count depends only on the entry and the replicated state: not on caches, and not on
 * which entries share a batch. So all replicas refuse and defer the same requests.
 */

enum {
    ENTRY_RECORDS_MAX = 1 << 20, /* An entry is full when its request records have this size. */
    CHEAP_SHARE = 512,           /* A cheap request has at most this share of an entry's work. */
    ZEROS_SHARE = 8,         /* The share that a request with WIRE_OP_SMALL may fill with zeros. */
    RECORD_SMALL_MAX = 4096, /* Larger records leave a share of the limit to smaller ones. */
    RECORDS_SMALL_SHARE = 8,
};

uint64_t shard_machine_take_work(struct shard_machine *machine)
{
    uint64_t work = machine->work - machine->work_taken;
    machine->work_taken = machine->work;
    return work;
}

/* ---- Entries ---- */

static bool entry_has_passed(const struct shard_run *run, uint64_t times)
{
    const struct shard_machine *machine = run->machine;
    return shard_is_guarded(machine) && !TORC_MUTANT(ENTRY_NEVER_FULL) &&
           (machine->work - run->entry_work >= times * shard_work_max(machine->config.work_max) ||
            shard_records_open_size(&machine->records) >= times * ENTRY_RECORDS_MAX);
}

bool shard_entry_is_full(const struct shard_run *run)
{
    return entry_has_passed(run, 1);
}

/* ---- Records ---- */

/* A record that is larger than half of the limit counts as that half. Otherwise a low limit would
 * refuse its request for ever. */
static bool record_fits(const struct shard_machine *machine, uint64_t limit, uint64_t answer_size)
{
    uint64_t size = shard_record_size_max(answer_size);
    uint64_t room = size > RECORD_SMALL_MAX ? limit - limit / RECORDS_SMALL_SHARE : limit;
    return machine->records.bytes + (size < limit / 2 ? size : limit / 2) <= room;
}

uint64_t shard_machine_records_max(const struct shard_machine *machine)
{
    return machine->config.records_bytes_max != 0 ? machine->config.records_bytes_max
                                                  : shard_records_allowance(&machine->records);
}

bool shard_machine_takes_record(const struct shard_machine *machine, size_t answer_size)
{
    return record_fits(machine, shard_machine_records_max(machine), answer_size);
}

/* ---- Requests ---- */

/* The cost of the operations so far for one key. machine->costs has these. */
struct key_cost {
    struct value_cost value;
    uint64_t written; /* Size of the value if operations patch it, or 0. */
    uint64_t changed; /* Size of the draft that earlier requests of the entry have changed, or 0. */
    bool patched;
    bool may_be_long; /* It is a long string, or an operation may have made it one. */
    struct shard_data
        split;     /* The stored head, if the value is split and large. It may have expired. */
    bool is_split; /* The value is such a one, and has not expired. */
    bool may_be_replaced;    /* An operation may have deleted or replaced the stored value. */
    struct value_cost fresh; /* If is_split: the cost of a value that has taken its place. */
    uint64_t pieces;         /* If is_split: size of the stored pieces that operations patch. */
    uint64_t unforeseen;     /* If is_split: size of those that they may read since it has grown. */
};

/* Upper bounds, in bytes, for the operations so far. */
struct request_cost {
    uint64_t touched; /* Read from the store, searched, or filled with zeros. */
    uint64_t written; /* Patched values. The request itself has all other written bytes. */
    uint64_t added;   /* The part of `written` that the entry would not write anyway. */
    uint64_t values;  /* In the answer. */
    uint64_t results; /* All else in the answer. */
    uint64_t zeros;   /* See shard_zeros_add. */
    bool has_calls;   /* Commands on collections. Their parts of these sums are only estimates. */
    bool has_others;  /* Operations that are not on a client's key. */
};

/* Reads what the operation needs of its row. Large rows stay in drafts, so that the operation finds
 * them there. */
static enum torc_status row_cost_add(struct shard_run *run, const struct wire_op *op,
                                     uint64_t token, bool is_first, struct key_cost *key,
                                     struct request_cost *cost)
{
    struct shard_row row;
    uint64_t work = run->machine->work;
    enum value_use use = value_op_use(op);
    enum torc_status status = shard_row_read_for(run, token, op->key, use, &row);
    if (status != TORC_OK)
        return status;
    /* If no draft has kept the bytes, the operation will read them again. */
    bool again = use != VALUE_USE_HEAD && row.draft < SHARD_DRAFT_KEPT && !shard_row_is_split(&row);
    cost->touched += (run->machine->work - work) * (again ? 2 : 1);
    bool is_small = shard_split_is_small(run->machine, &row.split);
    if (is_first) {
        key->may_be_long = row.live && collection_head_is_long_string(row.head);
        key->value.size_min = key->value.size_max = row.value.size;
        key->changed = row.draft == SHARD_DRAFT_CHANGED ? row.value.size : 0;
        key->split = is_small ? (struct shard_data){0} : row.split;
        key->is_split = !is_small && shard_row_is_split(&row);
    }
    shard_row_release(&row);
    /* A small split value adds the reads of its piece here. All else counts as for a whole row. */
    struct shard_split_cost piece = {0};
    if (is_small && row.live && use != VALUE_USE_HEAD)
        status = shard_row_cost(run, token, op, &piece);
    cost->touched += piece.kept + piece.streamed;
    return status;
}

/* Adds what an operation reads and writes of a split value, after value_cost_add. Pieces that stay in
 * the draft count twice, because they take memory too. */
static enum torc_status split_cost_add(struct shard_run *run, const struct wire_op *op,
                                       uint64_t token, struct key_cost *key,
                                       struct request_cost *cost)
{
    struct shard_split_cost split;
    uint64_t size = key->split.value.size, unforeseen = 0;
    if (shard_row_cost(run, token, op, &split) != TORC_OK)
        return TORC_DAMAGED;
    if (split.depends_on_size && key->value.size_max > size)
        unforeseen = base_min(UINT64_C(2) * key->split.piece_size, size - key->unforeseen);
    key->unforeseen += unforeseen;
    cost->touched += 2 * (split.kept + unforeseen);
    /* Bytes that are read and searched count once. */
    cost->touched += split.streamed - base_min(split.streamed, key->value.scanned);
    if (key->may_be_replaced)
        value_cost_add(&key->fresh, op, base_hlc_to_ms(run->clock),
                       run->machine->settings.limits.value_size_max);
    if (value_op_use(op) != VALUE_USE_PATCH)
        return TORC_OK;
    key->pieces += split.written;
    uint64_t grown = key->value.size_max - size + key->fresh.size_max;
    uint64_t written = base_min(key->pieces + grown, key->value.size_max);
    cost->written += written - key->written;
    /* Pieces that the entry has changed already add nothing to it. */
    cost->added +=
        written - key->written - base_min(split.written - split.added, written - key->written);
    key->written = written;
    return TORC_OK;
}

/* As for a CALL, only the run can tell how many pages an operation on a long string needs. The key also counts as an
 * ordinary string, since the request may replace it by one. */
static void long_cost_add(const struct shard_machine *machine, const struct wire_op *op,
                          struct key_cost *key, struct request_cost *cost)
{
    const struct collection_string_limits limits = shard_string_limits(machine);
    if (!key->may_be_long && collection_string_op_outgrows(op, key->value.size_max, limits)) {
        key->may_be_long = true;
        cost->touched += 2 * key->value.size_max;
    }
    if (!key->may_be_long)
        return;
    struct value_cost part = {.size_max = limits.value_size_max};
    if (op->type == WIRE_OP_GET_RANGE)
        value_cost_add(&part, op, 0 /* time */, limits.value_size_max);
    cost->touched += WIRE_CALL_WEIGHT_WORK + 2 * op->value.size;
    cost->values += part.answered;
    cost->has_calls = true;
}

static enum torc_status op_cost_add(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                    struct request_cost *cost)
{
    struct shard_machine *machine = run->machine;
    struct key_cost key = {0};
    struct base_bytes known;
    bool is_first = store_batch_find(machine->costs, op->key, &known) != TORC_OK;
    if (!is_first)
        memcpy(&key, known.data, sizeof(key));
    enum torc_status status =
        key.patched ? TORC_OK : row_cost_add(run, op, token, is_first, &key, cost);
    if (status != TORC_OK)
        return status;
    if (collection_string_has_op(op->type))
        long_cost_add(machine, op, &key, cost);
    key.value.scanned = key.value.answered = 0;
    value_cost_add(&key.value, op, base_hlc_to_ms(run->clock),
                   machine->settings.limits.value_size_max);
    cost->touched += key.value.scanned;
    cost->values += key.value.answered;
    /* Any write replaces a value that has expired. */
    if (wire_op_writes(op->type) && (key.value.size_min == 0 || !key.is_split) &&
        !key.may_be_replaced) {
        key.may_be_replaced = true;
        cost->touched += shard_pieces_deletion_work(&key.split, SHARD_KEY_DATA_SIZE + op->key.size);
    }
    if (key.is_split) {
        status = split_cost_add(run, op, token, &key, cost);
    } else if (value_op_use(op) == VALUE_USE_PATCH) {
        cost->written += key.value.size_max - key.written;
        cost->added += key.value.size_max - (key.patched ? key.written : key.changed);
        key.written = key.value.size_max;
        key.patched = true;
    }
    store_batch_put(machine->costs, op->key, base_bytes_of(&key, sizeof(key)));
    return status;
}

/* A long string stores no zeros. Operations on one key each count from its stored size, which errs only while it grows. */
enum torc_status shard_zeros_add(struct shard_run *run, const struct wire_op *op, uint64_t token,
                                 uint64_t *zeros)
{
    struct shard_row row;
    if (!shard_op_limits_zeros(op))
        return TORC_OK;
    enum torc_status status = shard_row_read_for(run, token, op->key, VALUE_USE_HEAD, &row);
    if (status != TORC_OK)
        return status;
    struct value_cost cost = {.size_min = row.value.size, .size_max = row.value.size};
    value_cost_add(&cost, op, 0 /* time */, run->machine->settings.limits.value_size_max);
    if (!row.live || !collection_head_is_long_string(row.head))
        *zeros += cost.scanned;
    shard_row_release(&row);
    return TORC_OK;
}

bool shard_zeros_fit(const struct shard_machine *machine, uint64_t zeros)
{
    return zeros <= shard_work_max(machine->config.work_max) / ZEROS_SHARE;
}

/* The sizes of elements are not known before. A reply with elements counts as a page for each. */
static void pages_cost_add(const struct wire_op *op, struct request_cost *cost)
{
    struct value_cost pages = {.size_max = op->b * COLLECTION_PAGE_SIZE};
    value_cost_add(&pages, op, 0 /* time */, 0 /* size of values */);
    cost->touched += pages.scanned + 2 * op->value.size;
    cost->values += pages.answered;
    cost->has_calls |= wire_op_info(op->type)->answers != WIRE_ANSWERS_OK;
}

/* The size of the operation's result, without a value. */
static uint64_t result_size(const struct shard_machine *machine, const struct wire_op *op)
{
    uint32_t vnodes = UINT32_C(1) << machine->config.vnode_bits;
    if (op->type == WIRE_OP_LOCK_PATTERN)
        return WIRE_RESULT_HEADER_SIZE + wire_cover_size(vnodes);
    if (op->key.size == 0 && (op->flags & WIRE_OP_COVER) != 0)
        return WIRE_RESULT_HEADER_SIZE + vnodes * sizeof(uint32_t) + wire_cover_size(vnodes);
    return WIRE_RESULT_HEADER_SIZE +
           (op->key.size == 0 || wire_op_info(op->type)->answers == WIRE_ANSWERS_STAT
                ? sizeof(uint64_t)
                : 0);
}

static uint64_t answer_size(const struct shard_request_plan *plan, const struct request_cost *cost)
{
    return WIRE_ANSWER_HEADER_SIZE + cost->results + base_min(cost->values, plan->values_max);
}

static enum shard_verdict verdict_of(const struct shard_run *run, const struct request_cost *cost,
                                     bool only_cheap)
{
    const struct shard_machine *machine = run->machine;
    /* The changes of a part are also in its prepared row, so they take twice the memory. */
    uint64_t written_max = (uint64_t)WIRE_REQUEST_PATCHED_MAX / (run->tentative != NULL ? 2U : 1U);
    if (cost->touched > WIRE_REQUEST_TOUCHED_MAX || cost->written > written_max ||
        !shard_zeros_fit(machine, cost->zeros))
        return SHARD_VERDICT_TOO_LARGE;
    if (only_cheap && cost->touched + cost->added + cost->values >
                          shard_work_max(machine->config.work_max) / CHEAP_SHARE)
        return SHARD_VERDICT_DEFERRED;
    return SHARD_VERDICT_RUNS;
}

/* Adds the operations until the request is found to cost too much. One operation alone stays within
 * the limits, so a plain SET reads nothing here, unless the entry is full. */
static enum torc_status request_cost_find(struct shard_run *run, const struct wire_request *request,
                                          const uint64_t *tokens, bool only_cheap,
                                          struct request_cost *cost)
{
    struct shard_machine *machine = run->machine;
    enum torc_status status = TORC_OK;
    struct wire_op op;
    machine->drafts.judged++;
    for (size_t cursor = 0, i = 0; status == TORC_OK && wire_op_next(request, &cursor, &op) &&
                                   verdict_of(run, cost, only_cheap) == SHARD_VERDICT_RUNS;
         i++) {
        enum wire_op_kind kind = wire_op_info(op.type)->kind;
        cost->results += result_size(machine, &op);
        cost->has_others |= kind != WIRE_KIND_KEY && kind != WIRE_KIND_PAGES;
        if (op.key.size == 0) /* A walk reads up to its own limit. */
            cost->touched += shard_work_max(machine->config.work_max);
        else if (kind == WIRE_KIND_PAGES)
            pages_cost_add(&op, cost);
        else if (kind == WIRE_KIND_KEY &&
                 (request->op_count > 1 || only_cheap || wire_op_answers_value(&op)))
            status = op_cost_add(run, &op, tokens[i], cost);
        if (status == TORC_OK)
            status = shard_zeros_add(run, &op, tokens[i], &cost->zeros);
    }
    if (store_batch_size(machine->costs) > SHARD_MEMORY_KEPT_MAX) {
        store_batch_free(machine->costs);
        machine->costs = store_batch_new(machine->allocator);
    }
    store_batch_clear(machine->costs);
    return status;
}

/* Whether a limit may stop one operation of the request after another one has changed a row. A single
 * operation fails as a whole, and a tentative run changes no row anyway. */
static bool needs_try(const struct shard_run *run, const struct wire_request *request,
                      const struct shard_request_plan *plan, const struct request_cost *cost)
{
    const struct shard_machine *machine = run->machine;
    return machine->state.level >= CLUSTER_LEVEL_STEADY && run->tentative == NULL &&
           request->op_count > 1 && !cost->has_others &&
           (cost->has_calls || cost->values > plan->values_max);
}

/* A full entry still runs cheap requests, so that these do not wait behind a queue of costly ones.
 * To tell them apart takes work too, so that ends at twice the entry's limit. */
enum torc_status shard_request_judge(struct shard_run *run, const struct wire_request *request,
                                     const struct shard_request_plan *plan, bool is_recorded,
                                     enum shard_verdict *ret_verdict)
{
    struct shard_machine *machine = run->machine;
    struct request_cost cost = {0};
    TORC_ASSERT(run->batch != NULL && shard_is_guarded(machine));
    uint64_t entry_work = machine->work - run->entry_work;
    if (entry_has_passed(run, 2)) {
        machine->counters.deferred++;
        *ret_verdict = SHARD_VERDICT_DEFERRED;
        return TORC_OK;
    }
    bool only_cheap = shard_entry_is_full(run);
    enum torc_status status = request_cost_find(run, request, plan->tokens, only_cheap, &cost);
    if (status != TORC_OK)
        return status;
    enum shard_verdict verdict = verdict_of(run, &cost, only_cheap);
    uint64_t size =
        verdict == SHARD_VERDICT_RUNS ? answer_size(plan, &cost) : WIRE_ANSWER_HEADER_SIZE;
    if (verdict != SHARD_VERDICT_DEFERRED && is_recorded && run->records_bytes_max != 0 &&
        !record_fits(machine, run->records_bytes_max, size))
        verdict = SHARD_VERDICT_BUSY;
    machine->counters.deferred += verdict == SHARD_VERDICT_DEFERRED;
    if (verdict == SHARD_VERDICT_RUNS && entry_work > machine->counters.entry_work_most)
        machine->counters.entry_work_most = entry_work;
    *ret_verdict = verdict == SHARD_VERDICT_RUNS && needs_try(run, request, plan, &cost)
                       ? SHARD_VERDICT_TRIED
                       : verdict;
    return TORC_OK;
}
