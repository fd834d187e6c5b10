#include "collection/head.h"
#include "shard/machine/pages.h"
#include "shard/machine/stages_int.h"
#include "value/op.h"

/*
 * Runs operations by their rows in wire/ops.def. Those on a key are in value/, and reach the group's
 * rows through the row interface that this file implements.
 */

enum { READ_SIZE_MAX = 64 << 20 }; /* For WIRE_REQUEST_BOUNDED. */

static struct value_row value_of(const struct shard_row *row)
{
    return (struct value_row){
        row->live,      row->version,
        row->expiry_ms, row->value,
        row->value_at,  row->live && row->head.size > 0 ? collection_head_summary(row->head) : 0};
}

bool shard_op_holds(const struct wire_op *op, const struct shard_row *row)
{
    struct value_row old = value_of(row);
    return value_op_holds(op, &old);
}

/* ---- The row interface ---- */

/* The context of one operation. It may use only the row of its own key, whose token is known. */
struct key_run {
    struct shard_run *run;
    const struct wire_op *op;
    uint64_t token;
    struct shard_row row;
    const struct shard_row *old;  /* `row` after a get. NULL: the write is blind. */
    enum torc_status status;      /* Why the row is missing. */
    struct shard_discard discard; /* The pages of the old row, */
    bool is_replaced;             /* and whether they must go. */
};

static enum value_status row_get(void *context, struct base_bytes key, enum value_use use,
                                 struct value_row *ret_row)
{
    struct key_run *at = context;
    TORC_ASSERT(at->old == NULL);
    at->status = shard_row_read_for(at->run, at->token, key, use, &at->row);
    if (at->status == TORC_OK)
        at->status = shard_row_load(at->run, at->token, at->op, &at->row);
    if (at->status != TORC_OK)
        return VALUE_MISSING;
    at->old = &at->row;
    if (at->row.head.size > 0 && wire_op_writes(at->op->type))
        at->discard = shard_discard_note(at->run, at->token, &at->row);
    *ret_row = value_of(&at->row);
    return VALUE_OK;
}

static uint8_t *row_room(void *context, size_t size)
{
    const struct key_run *at = context;
    return shard_row_value(at->run, size);
}

static void row_put(void *context, struct base_bytes key, const struct value_change *change)
{
    struct key_run *at = context;
    at->is_replaced = change->kind != VALUE_CHANGE_EXPIRY;
    if (change->kind == VALUE_CHANGE_WHOLE)
        shard_row_put(at->run, at->token, key, at->old, change->expiry_ms, change->size);
    else
        shard_row_patch(at->run, at->token, key, at->old, change);
}

static void row_delete(void *context, struct base_bytes key)
{
    struct key_run *at = context;
    at->is_replaced = true;
    shard_row_delete(at->run, at->token, key, at->old);
}

static const struct value_rows rows = {row_get, row_room, row_put, row_delete};

static void answer(void *context, const struct wire_result *result)
{
    const struct key_run *at = context;
    /* The answer has no room for the value. A value that would grow too large is the operation's own error. */
    if (result->kind == WIRE_RESULT_ERROR && result->error == WIRE_ERROR_TOO_LARGE &&
        wire_op_answers_value(at->op))
        at->run->is_cut_short = true;
    shard_answer_result(at->run, result);
}

/* ---- Operations on a key ---- */

/* A read outside the log has changed nothing, so it can stop at any operation. */
static bool read_has_passed_limit(const struct shard_run *run)
{
    return run->batch == NULL && run->machine->work - run->request_work >
                                     (run->is_bounded ? READ_SIZE_MAX : WIRE_REQUEST_TOUCHED_MAX);
}

/* A blind write must not leave the pages of a collection without an owner, nor the index row of an expiry
 * without its key. The commit of a tentative write deletes the index row by itself. */
static bool must_read_old_row(const struct shard_run *run, uint64_t token)
{
    return (shard_is_steady(run->machine) && run->tentative == NULL &&
            shard_index_may_have_rows(run->machine)) ||
           shard_pages_may_exist(run, token);
}

static enum torc_status key_op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    if (read_has_passed_limit(run) && op->type != WIRE_OP_CHECK) {
        shard_answer_result(
            run, &(struct wire_result){.kind = WIRE_RESULT_ERROR, .error = WIRE_ERROR_TOO_LARGE});
        return TORC_OK;
    }
    struct key_run at = {.run = run, .op = op, .token = token};
    struct value_run value = {.rows = &rows,
                              .answer = answer,
                              .context = &at,
                              .clock = run->clock,
                              .value_size_max = run->machine->settings.limits.value_size_max,
                              .values_left = run->values_left};
    if (op->type == WIRE_OP_PUT && must_read_old_row(run, token) && value_op_is_blind(&value, op) &&
        row_get(&at, op->key, VALUE_USE_HEAD, &(struct value_row){0}) != VALUE_OK)
        return at.status;
    if (value_op_run(&value, op) == VALUE_MISSING)
        return at.status;
    if (at.discard.references.size > 0)
        shard_discard_end(run, &at.discard, at.is_replaced);
    run->values_left = value.values_left;
    run->machine->work += value.work;
    shard_row_release(&at.row);
    return TORC_OK;
}

/* ---- All other operations ---- */

static bool always_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    (void)machine;
    (void)op;
    return true;
}

static bool move_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    return shard_move_fits(machine, op->value);
}

/* The entry's stamp has already moved the clock. */
static enum torc_status tick_run(struct shard_run *run, const struct wire_op *op)
{
    (void)run;
    (void)op;
    return TORC_OK;
}

/* A leader answers a SUBSCRIBE by itself (shard/leader/feed.h). Only a STALE one gets here, and subscribes nobody. */
static enum torc_status subscribe_run(struct shard_run *run, const struct wire_op *op)
{
    (void)op;
    shard_answer_result(run, &(struct wire_result){.kind = WIRE_RESULT_NIL});
    return TORC_OK;
}

struct functions {
    shard_fits_function *fits; /* NULL: wire_request_read has checked all. */
    shard_run_function *run;   /* NULL: the operation is on a key. */
};

#define FUNCTIONS_OF_ON_KEY(use, cost, run)     NULL, NULL
#define FUNCTIONS_OF_ON_PAGES()                 NULL, NULL
#define FUNCTIONS_OF_ON_GROUP(kind, run)        NULL, run
#define FUNCTIONS_OF_BY_LEADER(kind, fits, run) fits, run

static const struct functions functions[] = {
#define OP(name, number, level, effect, answers, shape, how) [name] = {FUNCTIONS_OF_##how},
#include "wire/ops.def"
#undef OP
};

bool shard_op_fits(const struct shard_machine *machine, const struct wire_op *op)
{
    return functions[op->type].fits == NULL || functions[op->type].fits(machine, op);
}

enum torc_status shard_op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    if (wire_op_info(op->type)->kind == WIRE_KIND_PAGES)
        return shard_collection_run(run, op, token);
    if (functions[op->type].run == NULL)
        return key_op_run(run, op, token);
    if (wire_op_info(op->type)->kind == WIRE_KIND_WALK)
        shard_rows_settle(run);
    return functions[op->type].run(run, op);
}
