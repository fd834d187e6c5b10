#include "lib/collection/head.h"
#include "shard/machine/requests/requests_int.h"
#include "shard/machine/rows/pages.h"
#include "shard/machine/state/settings.h"
#include "lib/value/op.h"

/*
 * Runs the operations on a key that holds a string. They are in lib/value/, and reach the group's rows through the
 * row interface that this file implements.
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

static bool is_on_long_string(const struct key_run *at)
{
    const struct shard_row *row = &at->row;
    return collection_string_has_op(at->op->type) &&
           (row->live && row->head.size > 0
                ? collection_head_is_long_string(row->head)
                : collection_string_op_outgrows(at->op, row->value.size,
                                                shard_string_limits(at->run->machine)));
}

static enum value_status row_get(void *context, struct base_bytes key, enum value_use use,
                                 struct value_row *ret_row)
{
    struct key_run *at = context;
    TORC_ASSERT(at->old == NULL);
    at->status = shard_row_read_for(at->run, at->token, key, use, &at->row);
    if (at->status == TORC_OK && is_on_long_string(at)) {
        shard_row_release(&at->row);
        at->status = TORC_CONDITION;
    }
    if (at->status == TORC_OK)
        at->status = shard_row_load(at->run, at->token, at->op, &at->row);
    if (at->status != TORC_OK)
        return VALUE_MISSING;
    at->old = &at->row;
    if (at->row.head.size > 0 && wire_op_writes(at->op->type) && !wire_op_moves_pages(at->op))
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
    struct value_change later;
    if (wire_op_expires_later(at->op) && shard_expired(change->expiry_ms, at->run->clock) &&
        !shard_settings_keep_expired(&at->run->machine->settings)) {
        later = *change;
        later.expiry_ms = base_hlc_to_ms(at->run->clock) + 1;
        change = &later;
    }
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

enum torc_status shard_key_op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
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
                              .keeps_expired =
                                  shard_settings_keep_expired(&run->machine->settings) ||
                                  wire_op_expires_later(op),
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
