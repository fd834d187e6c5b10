/* The first byte chooses requests or replies, and the second is the size of the body. The payload follows the
 * body. The parts of an accepted bundle cover its payload exactly. */
#include "lib/wire/bundle.h"

#include "lib/base/assert.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { HEAD_SIZE = 2, ARENA_SIZE_MAX = 64 << 10 };

static bool next_payload(struct wire_bundle *bundle, struct base_bytes *ret_payload)
{
    return wire_type_has_requests(bundle->type)
               ? wire_bundle_next_request(bundle, ret_payload) != NULL
               : wire_bundle_next_reply(bundle, ret_payload) != NULL;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < HEAD_SIZE || data[1] > size - HEAD_SIZE)
        return 0;
    const uint8_t *at = data + HEAD_SIZE + data[1];
    const struct wire_envelope envelope = {
        .type = data[0] % 2 == 0 ? WIRE_TYPE_REQUESTS : WIRE_TYPE_REPLIES,
        .body = base_bytes_of(data + HEAD_SIZE, data[1]),
        .payload = base_bytes_of(at, size - HEAD_SIZE - data[1])};
    struct wire_arena *arena = wire_arena_new(base_allocator_system(), ARENA_SIZE_MAX);
    const ProtobufCMessage *body;
    struct wire_bundle bundle;
    if (wire_body_read(arena, &envelope, &body) == TORC_OK &&
        wire_bundle_read(&envelope, body, &bundle) == TORC_OK) {
        for (struct base_bytes payload; next_payload(&bundle, &payload); at += payload.size)
            TORC_ASSERT(payload.data == at && payload.size <= (size_t)(data + size - at));
        TORC_ASSERT(at == data + size);
    }
    wire_arena_free(arena);
    return 0;
}
