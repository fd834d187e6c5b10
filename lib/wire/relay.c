#include "lib/wire/relay.h"

#include "lib/base/assert.h"
#include "lib/base/slice.h"

#define SHARDED_BIT (UINT32_C(1) << 31)
#define CLIENTS_BIT (UINT32_C(1) << 30)

size_t wire_published_size(const struct wire_published *message)
{
    return WIRE_PUBLISHED_HEADER_SIZE + message->channel.size + message->text.size;
}

void wire_published_write(const struct wire_published *message, uint8_t *at)
{
    TORC_ASSERT(wire_published_size(message) <= WIRE_RELAY_BATCH_SIZE_MAX);
    base_put_le32(at, (uint32_t)message->channel.size | (message->is_sharded ? SHARDED_BIT : 0) |
                          (message->is_for_clients ? CLIENTS_BIT : 0));
    base_put_le32(at + 4, (uint32_t)message->text.size);
    at += WIRE_PUBLISHED_HEADER_SIZE;
    if (message->channel.size > 0)
        memcpy(at, message->channel.data, message->channel.size);
    if (message->text.size > 0)
        memcpy(at + message->channel.size, message->text.data, message->text.size);
}

bool wire_published_next(struct base_bytes *rest, struct wire_published *ret_message)
{
    if (rest->size < WIRE_PUBLISHED_HEADER_SIZE)
        return false;
    uint32_t channel_size = base_get_le32(rest->data) & ~(SHARDED_BIT | CLIENTS_BIT);
    uint32_t text_size = base_get_le32(rest->data + 4);
    uint64_t size = (uint64_t)channel_size + text_size + WIRE_PUBLISHED_HEADER_SIZE;
    if (size > rest->size)
        return false;
    const uint8_t *channel = rest->data + WIRE_PUBLISHED_HEADER_SIZE;
    ret_message->channel = base_bytes_of(channel, channel_size);
    ret_message->text = base_bytes_of(channel + channel_size, text_size);
    ret_message->is_sharded = (base_get_le32(rest->data) & SHARDED_BIT) != 0;
    ret_message->is_for_clients = (base_get_le32(rest->data) & CLIENTS_BIT) != 0;
    *rest = base_bytes_of(rest->data + size, rest->size - (size_t)size);
    return true;
}

bool wire_relay_batch_is_valid(struct base_bytes batch)
{
    struct wire_published message;
    if (batch.size == 0 || batch.size > WIRE_RELAY_BATCH_SIZE_MAX)
        return false;
    while (wire_published_next(&batch, &message))
        continue;
    return batch.size == 0;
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
        is_valid = is_event(&message);
    return is_valid;
}
