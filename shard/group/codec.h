/*
 * shard/group/codec -- converts messages between the structs of consensus, transactions and moves,
 * and the protobuf bodies that nodes send to each other.
 *
 * Decoding validates every field, because the bytes come from another process. A decoded message
 * points into the encoded one, or into buffers of a pool.
 */
#ifndef TORC_SHARD_GROUP_CODEC_H
#define TORC_SHARD_GROUP_CODEC_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/buffer.h"
#include "lib/base/bytes.h"
#include "lib/base/status.h"
#include "shard/move/message.h"
#include "paxos/consensus.h"
#include "shard/txn/message.h"
#include "lib/wire/torc.pb-c.h"

/* ---- Transactions ---- */

/* Do not copy it: the body points to the other members. Send message->payload with it. */
struct shard_codec_transaction {
    Torc__Wire__Transaction body;
    Torc__Wire__Generation generation, mark;
    Torc__Wire__VnodeOwner moved;
};
void shard_codec_transaction_init(struct shard_codec_transaction *transaction,
                                  const struct txn_message *message);
/* TORC_MALFORMED: the type is unknown, or the attempt or the sender is missing. *ret_message
 * borrows the payload. */
enum torc_status shard_codec_transaction_read(const Torc__Wire__Transaction *body,
                                              struct base_bytes payload,
                                              struct txn_message *ret_message) TORC_MUST_CHECK;

/* ---- Moving vnodes ---- */

/* Do not copy it: the body points to the other members. Send message->entry with it. */
struct shard_codec_move {
    Torc__Wire__Move body;
    Torc__Wire__Generation generation, sender;
};
void shard_codec_move_init(struct shard_codec_move *move, const struct move_message *message);
/* TORC_MALFORMED: no correct leader sends such a message. *ret_message borrows the payload, which
 * is not checked here. */
enum torc_status shard_codec_move_read(const Torc__Wire__Move *body, struct base_bytes payload,
                                       struct move_message *ret_message) TORC_MUST_CHECK;

/* ---- Consensus messages ---- */

/* Collects the messages of all groups to one peer, as one body and one payload. */
struct shard_codec_outbox; /* Opaque. */
struct shard_codec_outbox *shard_codec_outbox_new(const struct base_allocator *allocator);
void shard_codec_outbox_free(struct shard_codec_outbox *outbox);
/* Encodes the message at once. Holds references to the values of its entries until the next clear. */
void shard_codec_outbox_add(struct shard_codec_outbox *outbox, uint32_t group,
                            const struct consensus_message *message);
void shard_codec_outbox_add_pulse(struct shard_codec_outbox *outbox,
                                  const Torc__Wire__Pulse *pulse);
/* The body since the last clear. Borrowed until the next add or clear. */
struct base_bytes shard_codec_outbox_body(const struct shard_codec_outbox *outbox);
size_t shard_codec_outbox_payload_size(const struct shard_codec_outbox *outbox);
/* Copies the payload to `at`, where it must fit, and returns it. */
struct base_bytes shard_codec_outbox_payload_write(const struct shard_codec_outbox *outbox,
                                                   uint8_t *at, size_t capacity);
void shard_codec_outbox_clear(struct shard_codec_outbox *outbox); /* Keeps the memory. */

enum { SHARD_CODEC_ENTRIES_MAX = 1 << 15 }; /* Log entries in one message of one group. */

/*
 * Decodes one message of a body. `entries` has room for SHARD_CODEC_ENTRIES_MAX. Copies the values
 * of the entries from the payload into buffers of the pool: call shard_codec_release when done.
 * *payload_at is 0 for the first message of a body. Each call moves it past the message's values.
 * TORC_MALFORMED: the message does not decode. TORC_FULL: the pool has no room, so drop the
 * message; its sender repeats it.
 */
enum torc_status shard_codec_message_read(const Torc__Wire__GroupMessage *body,
                                          struct base_bytes payload, size_t *payload_at,
                                          struct base_pool *pool, struct consensus_entry *entries,
                                          struct consensus_message *ret_message) TORC_MUST_CHECK;
void shard_codec_release(const struct consensus_message *message);

#endif /* TORC_SHARD_GROUP_CODEC_H */
