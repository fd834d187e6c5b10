#include "lib/wire/relay.h"

#include "lib/base/assert.h"
#include "lib/base/slice.h"

#define SHARDED_BIT (UINT32_C(1) << 31)
#define CLIENTS_BIT (UINT32_C(1) << 30)

enum { KIND_SHIFT = 27, KIND_MASK = 7, BATCH_SIZE = 1 << 20 };

size_t wire_published_size(const struct wire_published *message)
{
    return WIRE_PUBLISHED_HEADER_SIZE + message->channel.size + message->text.size;
}

void wire_published_write(const struct wire_published *message, uint8_t *at)
{
    TORC_ASSERT(wire_published_size(message) <= WIRE_RELAY_BATCH_SIZE_MAX);
    base_put_le32(at, (uint32_t)message->channel.size | (message->is_sharded ? SHARDED_BIT : 0) |
                          (message->is_for_clients ? CLIENTS_BIT : 0) |
                          (uint32_t)message->kind << KIND_SHIFT);
    base_put_le32(at + 4, (uint32_t)message->text.size);
    at += WIRE_PUBLISHED_HEADER_SIZE;
    if (message->channel.size > 0)
        memcpy(at, message->channel.data, message->channel.size);
    if (message->text.size > 0)
        memcpy(at + message->channel.size, message->text.data, message->text.size);
}

void wire_published_append(struct base_builder *batch, const struct wire_published *message)
{
    wire_published_write(message, base_builder_grow(batch, wire_published_size(message)));
}

void wire_published_set_kind(uint8_t *at, enum wire_item_kind kind)
{
    base_put_le32(at, (base_get_le32(at) & ~((uint32_t)KIND_MASK << KIND_SHIFT)) |
                          (uint32_t)kind << KIND_SHIFT);
}

bool wire_published_next(struct base_bytes *rest, struct wire_published *ret_message)
{
    if (rest->size < WIRE_PUBLISHED_HEADER_SIZE)
        return false;
    uint32_t channel_size = base_get_le32(rest->data) % (UINT32_C(1) << KIND_SHIFT);
    uint32_t kind = base_get_le32(rest->data) >> KIND_SHIFT & KIND_MASK;
    uint32_t text_size = base_get_le32(rest->data + 4);
    uint64_t size = (uint64_t)channel_size + text_size + WIRE_PUBLISHED_HEADER_SIZE;
    if (size > rest->size || kind >= WIRE_ITEM_KINDS)
        return false;
    const uint8_t *channel = rest->data + WIRE_PUBLISHED_HEADER_SIZE;
    ret_message->channel = base_bytes_of(channel, channel_size);
    ret_message->text = base_bytes_of(channel + channel_size, text_size);
    ret_message->is_sharded = (base_get_le32(rest->data) & SHARDED_BIT) != 0;
    ret_message->is_for_clients = (base_get_le32(rest->data) & CLIENTS_BIT) != 0;
    ret_message->kind = (enum wire_item_kind)kind;
    *rest = base_bytes_of(rest->data + size, rest->size - (size_t)size);
    return true;
}

void wire_batch_take(struct base_builder *queue, struct base_builder *batch)
{
    struct wire_published message;
    struct base_bytes rest = base_builder_bytes(queue);
    size_t size = 0;
    while (wire_published_next(&rest, &message) &&
           (size == 0 || size + wire_published_size(&message) <= BATCH_SIZE))
        size += wire_published_size(&message);
    TORC_ASSERT(size > 0 && batch->size == 0);
    base_builder_append(batch, base_bytes_of(queue->data, size));
    base_builder_consume(queue, size);
}

bool wire_published_are_whole(struct base_bytes messages)
{
    struct wire_published message;
    while (wire_published_next(&messages, &message))
        continue;
    return messages.size == 0;
}

bool wire_relay_batch_is_valid(struct base_bytes batch)
{
    return batch.size > 0 && batch.size <= WIRE_RELAY_BATCH_SIZE_MAX &&
           wire_published_are_whole(batch);
}

static bool is_event_name(struct base_bytes name)
{
    enum { NAME_SIZE_MAX = 32 };
    for (size_t i = 0; i < name.size; i++) {
        if ((name.data[i] < 'a' || name.data[i] > 'z') && name.data[i] != '-' &&
            name.data[i] != '_')
            return false;
    }
    return name.size > 0 && name.size <= NAME_SIZE_MAX;
}

static bool is_event(const struct wire_published *message)
{
    struct base_bytes rest = message->channel;
    size_t digits = 0;
    bool is_by_key = base_slice_skip(&rest, "__keyspace@");
    if (message->is_sharded || message->is_for_clients ||
        (!is_by_key && !base_slice_skip(&rest, "__keyevent@")))
        return false;
    while (digits < rest.size && rest.data[digits] >= '0' && rest.data[digits] <= '9')
        digits++;
    rest = base_bytes_of(rest.data + digits, rest.size - digits);
    return digits > 0 && base_slice_skip(&rest, "__:") &&
           is_event_name(is_by_key ? message->text : rest);
}

bool wire_relay_batch_has_only_events(struct base_bytes batch)
{
    struct wire_published message;
    bool is_valid = wire_relay_batch_is_valid(batch);
    while (is_valid && wire_published_next(&batch, &message))
        is_valid = message.kind != WIRE_MESSAGE || is_event(&message);
    return is_valid;
}
