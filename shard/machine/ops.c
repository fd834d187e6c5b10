#include "base/mutant.h"
#include "shard/machine/machine_int.h"
#include "value/op.h"

/*
 * Runs clients' operations on the group's rows. An operation reads the key's row, adds its result,
 * and only then writes, because the write may reuse the memory of the old value.
 */

enum { READ_SIZE_MAX = 64 << 20 }; /* For WIRE_REQUEST_BOUNDED. */

static struct value_row value_of(const struct shard_row *row)
{
    return (struct value_row){row->live, row->stored, row->version, row->expiry_ms, row->value};
}

bool shard_op_holds(const struct wire_op *op, const struct shard_row *row)
{
    struct value_row old = value_of(row);
    return value_op_holds(op, &old);
}

static uint8_t *room(void *run, size_t size)
{
    return shard_row_value(run, size);
}

/* A read outside the log has changed nothing, so it can stop at any operation. */
static bool read_has_passed_limit(const struct shard_run *run)
{
    return run->batch == NULL && run->machine->work - run->request_work >
                                     (run->is_bounded ? READ_SIZE_MAX : WIRE_REQUEST_TOUCHED_MAX);
}

enum torc_status shard_op_run(struct shard_run *run, const struct wire_op *op, uint64_t token)
{
    if (op->type == WIRE_OP_SCAN || op->type == WIRE_OP_COUNT || op->type == WIRE_OP_CLEAR) {
        shard_rows_settle(run);
        return shard_walk_run(run, op);
    }
    if (op->type == WIRE_OP_SWAP) {
        shard_swap_run(run, op, token);
        return TORC_OK;
    }
    if (read_has_passed_limit(run) && op->type != WIRE_OP_CHECK) {
        shard_answer_result(
            run, &(struct wire_result){.kind = WIRE_RESULT_ERROR, .error = WIRE_ERROR_TOO_LARGE});
        return TORC_OK;
    }
    struct value_run value = {.clock = run->clock,
                              .value_size_max = run->machine->settings.limits.value_size_max,
                              .values_left = run->values_left,
                              .room = room,
                              .context = run};
    struct shard_row row = {0};
    bool blind = value_op_is_blind(&value, op) && !TORC_MUTANT(VALUE_OF_EXPIRING_WRONG);
    enum value_use use = TORC_MUTANT(VALUE_OF_EXPIRING_WRONG) ? VALUE_USE_PATCH : value_op_use(op);
    enum torc_status status = blind ? TORC_OK : shard_row_read_for(run, token, op->key, use, &row);
    if (status != TORC_OK)
        return status;
    struct value_row old = value_of(&row);
    value_op_run(&value, op, blind ? NULL : &old);
    if ((op->flags & WIRE_OP_WATCH) != 0 && !row.live)
        value.result.version = run->clock;
    run->values_left = value.values_left;
    run->machine->work += value.work;
    shard_answer_result(run, &value.result);
    if (value.change == VALUE_WRITTEN)
        shard_row_put(run, token, op->key, blind ? NULL : &row, value.expiry_ms, value.size);
    else if (value.change == VALUE_PATCHED)
        shard_row_patch(run, token, op->key, &row, &value);
    else if (value.change == VALUE_DELETED)
        shard_row_delete(run, token, op->key, blind ? NULL : &row);
    shard_row_release(&row);
    return TORC_OK;
}

bool shard_request_adds_data(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        switch (op.type) {
        case WIRE_OP_PUT:
        case WIRE_OP_ADD:
        case WIRE_OP_APPEND:
        case WIRE_OP_SET_RANGE:
        case WIRE_OP_SET_BIT:
        case WIRE_OP_ADD_DECIMAL:
            return true;
        default:
            break;
        }
    }
    return false;
}
