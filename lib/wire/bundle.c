#include "lib/wire/bundle.h"

#include "lib/base/assert.h"

enum {
    PART_TAG = 1 << 3 | 2, /* In protobuf: field 1, which has a length. */
    VARINT_MORE = 0x80,
};

static uint32_t part_size(const struct wire_bundle *bundle, size_t index)
{
    if (bundle->type == WIRE_TYPE_REQUESTS)
        return ((const Torc__Wire__Requests *)bundle->body)->parts[index]->payload_size;
    return ((const Torc__Wire__Replies *)bundle->body)->parts[index]->payload_size;
}

enum torc_status wire_bundle_read(const struct wire_envelope *envelope,
                                  const ProtobufCMessage *body, struct wire_bundle *ret_bundle)
{
    TORC_ASSERT(wire_type_has_requests(envelope->type) || wire_type_has_replies(envelope->type));
    *ret_bundle = (struct wire_bundle){
        .type = envelope->type, .body = body, .count = 1, .payload = envelope->payload};
    if (envelope->type == WIRE_TYPE_REQUESTS)
        ret_bundle->count = ((const Torc__Wire__Requests *)body)->n_parts;
    else if (envelope->type == WIRE_TYPE_REPLIES)
        ret_bundle->count = ((const Torc__Wire__Replies *)body)->n_parts;
    else
        return TORC_OK;
    if (ret_bundle->count > WIRE_BUNDLE_PARTS_MAX ||
        (envelope->type == WIRE_TYPE_REQUESTS &&
         ((const Torc__Wire__Requests *)body)->n_asked_groups > WIRE_BUNDLE_PARTS_MAX))
        return TORC_MALFORMED;
    uint64_t size = 0;
    for (size_t i = 0; i < ret_bundle->count; i++)
        size += part_size(ret_bundle, i);
    return size == envelope->payload.size ? TORC_OK : TORC_MALFORMED;
}

/* Steps over the next part of a REQUESTS or REPLIES, and returns its index. */
static size_t take_part(struct wire_bundle *bundle, struct base_bytes *ret_payload)
{
    size_t size = part_size(bundle, bundle->next);
    *ret_payload = base_bytes_of(bundle->payload.data, size);
    if (size > 0)
        bundle->payload = base_bytes_of(bundle->payload.data + size, bundle->payload.size - size);
    return bundle->next++;
}

static const void *take_whole(struct wire_bundle *bundle, struct base_bytes *ret_payload)
{
    *ret_payload = bundle->payload;
    bundle->next++;
    return bundle->body;
}

const Torc__Wire__Request *wire_bundle_next_request(struct wire_bundle *bundle,
                                                    struct base_bytes *ret_payload)
{
    TORC_ASSERT(wire_type_has_requests(bundle->type));
    if (bundle->next == bundle->count)
        return NULL;
    if (bundle->type == WIRE_TYPE_REQUEST)
        return take_whole(bundle, ret_payload);
    return ((const Torc__Wire__Requests *)bundle->body)->parts[take_part(bundle, ret_payload)];
}

const Torc__Wire__Reply *wire_bundle_next_reply(struct wire_bundle *bundle,
                                                struct base_bytes *ret_payload)
{
    TORC_ASSERT(wire_type_has_replies(bundle->type));
    if (bundle->next == bundle->count)
        return NULL;
    if (bundle->type == WIRE_TYPE_REPLY)
        return take_whole(bundle, ret_payload);
    return ((const Torc__Wire__Replies *)bundle->body)->parts[take_part(bundle, ret_payload)];
}

static void pack(struct base_builder *bytes, const ProtobufCMessage *message, size_t size)
{
    size_t packed = protobuf_c_message_pack(message, base_builder_grow(bytes, size));
    TORC_ASSERT(packed == size);
}

void wire_bundle_append(struct base_builder *bytes, const ProtobufCMessage *message)
{
    pack(bytes, message, protobuf_c_message_get_packed_size(message));
}

/* protobuf-c would go over the fields of a nested message a third time. */
void wire_bundle_add_part(struct base_builder *body, const ProtobufCMessage *part)
{
    size_t size = protobuf_c_message_get_packed_size(part), rest = size;
    *base_builder_grow(body, 1) = PART_TAG;
    for (; rest >= VARINT_MORE; rest /= VARINT_MORE)
        *base_builder_grow(body, 1) = (uint8_t)(rest | VARINT_MORE);
    *base_builder_grow(body, 1) = (uint8_t)rest;
    pack(body, part, size);
}
