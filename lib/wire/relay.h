/*
 * lib/wire/relay -- a batch of published messages, as the payload of RELAY (docs/use/pubsub.md).
 *
 * Each message is: u32 size of the channel, u32 size of the text, channel, text. Little-endian.
 *
 * The top bit of the first size marks a message of SPUBLISH, and the next bit a message about a client of another
 * router (router/connection/remote.h). The next three bits are its kind.
 */
#ifndef TORC_LIB_WIRE_RELAY_H
#define TORC_LIB_WIRE_RELAY_H

#include "lib/base/builder.h"

enum {
    WIRE_PUBLISHED_HEADER_SIZE = 8,
    WIRE_PUBLISHED_SIZE_MAX = 9 << 20, /* Channel and text together. */
    WIRE_RELAY_BATCH_SIZE_MAX = WIRE_PUBLISHED_HEADER_SIZE + WIRE_PUBLISHED_SIZE_MAX,
    WIRE_RELAY_RENEW_MS = 500,   /* A router with subscribers repeats LISTEN at this interval. */
    WIRE_RELAY_LEASE_MS = 10000, /* A node forgets a router that has not done so for this long. */
};

/* These numbers travel in messages. */
enum wire_item_kind {
    WIRE_MESSAGE,
    /* Routers close the subscribers that would have got a lost message. */
    WIRE_LOST_MESSAGE,
    WIRE_LOST_ALL, /* Any message may be lost whose channel begins with this item's channel. */
    /* Only for the sequencer. The channel is the u64 number of a ticket. The text has its keys, or is empty for all keys. */
    WIRE_TICKET_ASKED,
    WIRE_TICKET_RETURNED,
    WIRE_LEADER_REPLACED, /* The same. The channel is the u64 id of the node that has led a shard before the publisher. */
    WIRE_COMMITS_APPLIED, /* The same. The text lists commits that owe messages (lib/wire/owed.h). */
    WIRE_ROLL_CALL_ANSWERED, /* The same. The channel is the u64 id of the call. The text has a wire_attendance for each replica. */
    WIRE_ITEM_KINDS,
};

/* A replica's answer to a roll call is its u32 shard, and a u32 hash of the generation to which it is bound. */
enum wire_attendance {
    WIRE_ATTENDANCE_SIZE = 8,
    WIRE_ATTENDS = 1, /* These two bits replace those of the hash. */
    WIRE_ATTENDS_AS_LEADER = 2,
};

struct wire_published {
    struct base_bytes channel, text;
    bool is_sharded;     /* The channel is a shard channel. */
    bool is_for_clients; /* The channel names a block of client ids. */
    enum wire_item_kind kind;
};

static inline struct wire_published wire_lost_events(void)
{
    return (struct wire_published){.kind = WIRE_LOST_ALL, .channel = base_bytes_text("__key")};
}

size_t wire_published_size(const struct wire_published *message);
/* Writes exactly wire_published_size bytes. The message must be within the limit. */
void wire_published_write(const struct wire_published *message, uint8_t *at);
void wire_published_append(struct base_builder *batch, const struct wire_published *message);
/* Changes the kind of the message that is written at `at`. */
void wire_published_set_kind(uint8_t *at, enum wire_item_kind kind);
/* Takes the first message off *rest, and borrows its bytes. False: no whole message is left. */
bool wire_published_next(struct base_bytes *rest, struct wire_published *ret_message);
/* Moves the first messages of a queue into an empty batch: 1 MiB of them, or a single larger one. */
void wire_batch_take(struct base_builder *queue, struct base_builder *batch);
/* Whether the bytes are whole messages, or none. */
bool wire_published_are_whole(struct base_bytes messages);
/* Whether the bytes are one or more whole messages, and within the limit. */
bool wire_relay_batch_is_valid(struct base_bytes batch);
/* Whether the batch is valid, and each WIRE_MESSAGE has the channel and the text of a keyspace notification. */
bool wire_relay_batch_has_only_events(struct base_bytes batch);

#endif /* TORC_LIB_WIRE_RELAY_H */
