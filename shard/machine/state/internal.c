/* Writes the requests that a leader makes by itself. */
#include "shard/machine/state/state_int.h"

size_t shard_internal_write(const struct wire_op *op, uint8_t *at, size_t capacity)
{
    size_t used = wire_request_begin(at, capacity, (struct wire_client_id){0, 0}, 0 /* number */,
                                     0 /* last time */, WIRE_REQUEST_INTERNAL);
    used += wire_op_write(at + used, capacity - used, op);
    wire_request_end(at, used, 1 /* operations */);
    return used;
}
