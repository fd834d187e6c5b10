#include "value/cost.h"

#include "base/decimal.h"
#include "value/op.h"

static uint64_t smaller(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

static uint64_t larger(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

enum value_use value_op_use(const struct wire_op *op)
{
    switch (op->type) {
    case WIRE_OP_APPEND:
    case WIRE_OP_SET_RANGE:
    case WIRE_OP_SET_BIT:
    case WIRE_OP_EXPIRE:
    case WIRE_OP_PERSIST:
        return VALUE_USE_PATCH;
    case WIRE_OP_STAT:
    case WIRE_OP_PUT:
    case WIRE_OP_DELETE:
    case WIRE_OP_CHECK:
    case WIRE_OP_RESERVE:
        return wire_op_answers_value(op) || op->condition == WIRE_IF_VALUE ? VALUE_USE_BYTES
                                                                           : VALUE_USE_HEAD;
    default:
        return VALUE_USE_BYTES;
    }
}

/* The most bytes that the operation's range covers in a value of up to `size` bytes. */
static uint64_t range_size(const struct wire_op *op, uint64_t size)
{
    int64_t first = (int64_t)op->a, last = (op->flags & WIRE_OP_NO_END) != 0 ? -1 : (int64_t)op->b;
    if ((first < 0) != (last < 0))
        return size;
    uint64_t count = last < first ? 1 : (uint64_t)(last - first) + 1;
    return smaller((op->flags & WIRE_OP_BITS) != 0 ? count / 8 + 2 : count, size);
}

/* The operation writes `size` bytes at `offset`, unless the value would pass its limit. */
static void write_add(struct value_cost *cost, uint64_t offset, uint64_t size, uint64_t limit)
{
    if (size == 0 || size > limit || offset > limit - size)
        return;
    cost->scanned += offset > cost->size_min ? offset - cost->size_min : 0;
    cost->size_min = larger(cost->size_min, offset + size);
    cost->size_max = larger(cost->size_max, offset + size);
}

/* The operation may delete the key, or give it a value of up to `size` bytes. */
static void replace_add(struct value_cost *cost, uint64_t size)
{
    cost->size_min = 0;
    cost->size_max = larger(cost->size_max, size);
}

void value_cost_add(struct value_cost *cost, const struct wire_op *op, uint64_t now_ms,
                    uint32_t value_size_max)
{
    if (op->type == WIRE_OP_GET || (op->flags & WIRE_OP_RETURN_OLD) != 0)
        cost->answered += cost->size_max;
    switch (op->type) {
    case WIRE_OP_GET_RANGE:
        cost->answered += range_size(op, cost->size_max);
        break;
    case WIRE_OP_BIT_COUNT:
    case WIRE_OP_BIT_POSITION:
        cost->scanned += range_size(op, cost->size_max);
        break;
    case WIRE_OP_APPEND:
        cost->size_max =
            larger(cost->size_max, smaller(cost->size_max + op->value.size, value_size_max));
        break;
    case WIRE_OP_SET_RANGE:
        write_add(cost, op->a, op->value.size, value_size_max);
        break;
    case WIRE_OP_SET_BIT:
        write_add(cost, op->a / 8, 1 /* byte */, value_size_max);
        break;
    case WIRE_OP_EXPIRE:
        if ((int64_t)op->b <= (op->expiry_mode == WIRE_EXPIRY_ABSOLUTE ? (int64_t)now_ms : 0))
            replace_add(cost, 0);
        break;
    case WIRE_OP_PUT:
    case WIRE_OP_DELETE:
        replace_add(cost, op->value.size);
        break;
    case WIRE_OP_ADD:
        replace_add(cost, VALUE_INTEGER_SIZE_MAX);
        break;
    case WIRE_OP_ADD_DECIMAL:
        replace_add(cost, smaller(BASE_DECIMAL_TEXT_MAX, value_size_max));
        cost->answered += smaller(BASE_DECIMAL_TEXT_MAX, value_size_max);
        break;
    default:
        break;
    }
}
