#include "wire/relay.h"

#include "base/assert.h"

size_t wire_published_size(const struct wire_published *message)
{
    return WIRE_PUBLISHED_HEADER_SIZE + message->channel.size + message->text.size;
}

void wire_published_write(const struct wire_published *message, uint8_t *at)
{
    TORC_ASSERT(wire_published_size(message) <= WIRE_RELAY_BATCH_SIZE_MAX);
    base_put_le32(at, (uint32_t)message->channel.size);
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
    uint32_t channel_size = base_get_le32(rest->data), text_size = base_get_le32(rest->data + 4);
    uint64_t size = (uint64_t)channel_size + text_size + WIRE_PUBLISHED_HEADER_SIZE;
    if (size > rest->size)
        return false;
    const uint8_t *channel = rest->data + WIRE_PUBLISHED_HEADER_SIZE;
    ret_message->channel = base_bytes_of(channel, channel_size);
    ret_message->text = base_bytes_of(channel + channel_size, text_size);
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
