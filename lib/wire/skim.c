#include "lib/wire/skim.h"

#include "lib/base/slice.h"

static bool request_take(struct wire_skim *skim)
{
    const uint8_t *at = skim->requests.data;
    if (skim->requests.size < WIRE_REQUEST_HEADER_SIZE || at[0] != WIRE_OP_VERSION)
        return false;
    size_t size = base_get_le32(at + 4);
    if (size < WIRE_REQUEST_HEADER_SIZE || size > skim->requests.size)
        return false;
    skim->op_count = base_get_le16(at + 2);
    skim->ops = base_slice_from(base_bytes_of(at, size), WIRE_REQUEST_HEADER_SIZE);
    skim->requests = base_slice_from(skim->requests, size);
    return true;
}

static bool op_take(struct wire_skim *skim, struct wire_op *ret_op)
{
    const uint8_t *at = skim->ops.data;
    if (skim->ops.size < WIRE_OP_HEADER_SIZE)
        return false;
    uint64_t key_size = base_get_le16(at + 4), value_size = base_get_le32(at + 8);
    uint64_t size = WIRE_OP_HEADER_SIZE + key_size + value_size;
    if (size > skim->ops.size)
        return false;
    if (ret_op != NULL)
        *ret_op = (struct wire_op){
            .type = (enum wire_op_type)at[0],
            .condition = (enum wire_condition)at[1],
            .a = base_get_le64(at + 12),
            .key = base_bytes_of(at + WIRE_OP_HEADER_SIZE, key_size),
            .value = base_bytes_of(at + WIRE_OP_HEADER_SIZE + key_size, value_size)};
    skim->ops = base_slice_from(skim->ops, size);
    skim->op_count--;
    return true;
}

bool wire_skim_next(struct wire_skim *skim, uint32_t *skip, struct wire_op *ret_op)
{
    while (skim->op_count <= *skip) {
        *skip -= skim->op_count;
        skim->op_count = 0;
        if (!request_take(skim))
            return false;
    }
    for (; *skip > 0; --*skip) {
        if (!op_take(skim, NULL))
            return false;
    }
    return op_take(skim, ret_op);
}
