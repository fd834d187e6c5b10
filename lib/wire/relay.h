/*
 * lib/wire/relay -- a batch of published messages, as the payload of RELAY (docs/use/pubsub.md).
 *
 * Each message is: u32 size of the channel, u32 size of the text, channel, text. Little-endian.
 *
 * The top bit of the first size marks a message of SPUBLISH, and the next bit a message about a client of another
 * router (router/connection/remote.h).
 */
#ifndef TORC_LIB_WIRE_RELAY_H
#define TORC_LIB_WIRE_RELAY_H

#include "lib/base/bytes.h"

enum {
    WIRE_PUBLISHED_HEADER_SIZE = 8,
    WIRE_PUBLISHED_SIZE_MAX = 9 << 20, /* Channel and text together. */
    WIRE_RELAY_BATCH_SIZE_MAX = WIRE_PUBLISHED_HEADER_SIZE + WIRE_PUBLISHED_SIZE_MAX,
    WIRE_RELAY_RENEW_MS = 500,   /* A router with subscribers repeats LISTEN at this interval. */
    WIRE_RELAY_LEASE_MS = 10000, /* A node forgets a router that has not done so for this long. */
};

struct wire_published {
    struct base_bytes channel, text;
    bool is_sharded;     /* The channel is a shard channel. */
    bool is_for_clients; /* The channel names a block of client ids. */
};

size_t wire_published_size(const struct wire_published *message);
/* Writes exactly wire_published_size bytes. The message must be within the limit. */
void wire_published_write(const struct wire_published *message, uint8_t *at);
/* Takes the first message off *rest, and borrows its bytes. False: no whole message is left. */
bool wire_published_next(struct base_bytes *rest, struct wire_published *ret_message);
/* Whether the bytes are one or more whole messages, and within the limit. */
bool wire_relay_batch_is_valid(struct base_bytes batch);
/* Whether the batch is valid, and each message has the channel and the text of a keyspace notification. */
bool wire_relay_batch_has_only_events(struct base_bytes batch);

#endif /* TORC_LIB_WIRE_RELAY_H */
