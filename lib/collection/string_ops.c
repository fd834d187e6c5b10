#include "lib/collection/string_ops.h"

#include "lib/base/assert.h"
#include "lib/value/op.h"

static_assert((int)COLLECTION_STRING_LENGTH_MAX == (int)WIRE_STRING_SIZE_MAX,
              "a head has room for every length that the limit allows");

struct value_range collection_string_op_writes(const struct wire_op *op, uint64_t length)
{
    if (op->type == WIRE_OP_APPEND)
        return (struct value_range){length, op->value.size};
    if (op->type == WIRE_OP_SET_BIT)
        return (struct value_range){op->a / 8, 1};
    if (op->type == WIRE_OP_SET_RANGE && op->value.size > 0)
        return (struct value_range){op->a < INT64_MAX ? op->a : INT64_MAX, op->value.size};
    return (struct value_range){0, 0};
}

bool collection_string_op_outgrows(const struct wire_op *op, uint64_t length,
                                   struct collection_string_limits limits)
{
    struct value_range bytes = collection_string_op_writes(op, length);
    return collection_string_outgrows(limits, bytes.first + bytes.count);
}

static struct wire_result integer_of(uint64_t number)
{
    return (struct wire_result){.kind = WIRE_RESULT_INTEGER, .number = number};
}

static struct wire_result error_of(enum wire_error error)
{
    return (struct wire_result){.kind = WIRE_RESULT_ERROR, .error = error};
}

static struct wire_result range_get(struct collection *string, const struct wire_op *op,
                                    uint32_t size_max, struct base_builder *bytes)
{
    struct value_range range =
        value_range_clip((int64_t)op->a, (int64_t)op->b, string->head.length, true /* in order */);
    if (range.count > size_max)
        return error_of(WIRE_ERROR_LONG_STRING);
    if (range.count > 0)
        collection_string_read(string, range.first, (size_t)range.count,
                               base_builder_resize(bytes, (size_t)range.count));
    return (struct wire_result){.kind = WIRE_RESULT_BYTES, .bytes = base_builder_bytes(bytes)};
}

static struct wire_result bit_find(struct collection *string, const struct wire_op *op)
{
    struct value_range bits = value_op_bits(op, string->head.length);
    bool one = (op->flags & WIRE_OP_ONE) != 0;
    int64_t position = collection_string_find(string, bits, one);
    bool finds_end = position < 0 && !one && (op->flags & WIRE_OP_NO_END) != 0 && bits.count > 0;
    return integer_of(finds_end ? 8 * string->head.length : (uint64_t)position);
}

static struct wire_result bit_set(struct collection *string, const struct wire_op *op)
{
    uint8_t before, mask = (uint8_t)(0x80 >> op->a % 8);
    collection_string_read(string, op->a / 8, 1 /* count */, &before);
    uint8_t after = (uint8_t)(op->b == 1 ? before | mask : before & ~mask);
    collection_string_write(string, op->a / 8, base_bytes_of(&after, 1));
    return integer_of((before & mask) != 0);
}

struct wire_result collection_string_op_run(struct collection *string, const struct wire_op *op,
                                            struct collection_string_limits limits,
                                            struct base_builder *bytes)
{
    struct value_range written = collection_string_op_writes(op, collection_string_length(string));
    uint64_t end = written.first + written.count;
    TORC_ASSERT(collection_string_has_op(op->type) && bytes->size == 0);
    if (string->trouble != TORC_OK) /* Its head is damaged, or not at hand. */
        return error_of(WIRE_ERROR_DAMAGED);
    /* A string that is longer than a lowered limit may still change. */
    if (end > limits.string_size_max && end > collection_string_length(string))
        return error_of(WIRE_ERROR_STRING_LIMIT);
    switch (op->type) {
    case WIRE_OP_GET_RANGE:
        return range_get(string, op, limits.value_size_max, bytes);
    case WIRE_OP_BIT_COUNT:
        return integer_of(collection_string_count(string, value_op_bits(op, string->head.length)));
    case WIRE_OP_BIT_POSITION:
        return bit_find(string, op);
    case WIRE_OP_SET_BIT:
        return bit_set(string, op);
    default:
        if (op->type == WIRE_OP_APPEND || written.count > 0)
            collection_string_write(string, written.first, op->value);
        return integer_of(string->head.length);
    }
}
