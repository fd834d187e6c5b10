/* The first byte is the sender's node, and the rest the body of a FORWARD. Only a node may name another sender, and
 * the inner message can be wrapped again. */
#include "lib/wire/forward.h"

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    const struct wire_envelope outer = {
        .type = WIRE_TYPE_FORWARD, .node = data[0], .body = base_bytes_of(data + 1, size - 1)};
    struct wire_arena *arena = wire_arena_new(base_allocator_system(), WIRE_FORWARD_ARENA_SIZE);
    struct wire_forwarded got;
    if (wire_forward_read(arena, &outer, &got) == TORC_OK) {
        TORC_ASSERT(got.inner.node == outer.node || got.inner.proxy != 0);
        TORC_ASSERT(wire_forward_wrap(got.leg, &got.inner).type != WIRE_TYPE_FORWARD);
    }
    wire_arena_free(arena);
    return 0;
}
