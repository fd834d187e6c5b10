/* Reads any bytes as a batch. Each message lies within them, and is written as the same bytes. */
#include "lib/wire/relay.h"

#include "lib/base/alloc.h"
#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct base_bytes rest = base_bytes_of(data, size);
    struct wire_published message;
    size_t at = 0;
    while (size <= WIRE_RELAY_BATCH_SIZE_MAX && wire_published_next(&rest, &message)) {
        size_t length = wire_published_size(&message);
        TORC_ASSERT(length <= size - at);
        uint8_t *copy = base_alloc(base_allocator_system(), length);
        wire_published_write(&message, copy);
        TORC_ASSERT(memcmp(copy, data + at, length) == 0);
        base_free(base_allocator_system(), copy, length);
        at += length;
    }
    TORC_ASSERT(wire_relay_batch_is_valid(base_bytes_of(data, size)) == (at > 0 && at == size));
    return 0;
}
