/*
 * lib/wire/bundle -- the requests or the replies of several groups in one message.
 *
 * A REQUESTS message has *parts*, each of which is a REQUEST; a REPLIES message has those of REPLY. The body
 * has the parts' bodies, and the payload has their payloads in the same order. A plain REQUEST or REPLY reads as
 * a bundle with one part, so that a receiver needs one path for both.
 */
#ifndef TORC_LIB_WIRE_BUNDLE_H
#define TORC_LIB_WIRE_BUNDLE_H

#include <stddef.h>

#include "lib/base/builder.h"
#include "lib/wire/body.h"

enum {
    WIRE_BUNDLE_PARTS_MAX = 256, /* Receivers refuse more parts, or questions about more groups. */
    /* Senders join parts only up to a payload of this size. A message counts when its last byte has arrived, so on
     * a slow link a large part would hold up the small ones beside it. */
    WIRE_BUNDLE_SIZE_MAX = 64 << 10,
};

static inline bool wire_type_has_requests(enum wire_type type)
{
    return type == WIRE_TYPE_REQUEST || type == WIRE_TYPE_REQUESTS;
}

static inline bool wire_type_has_replies(enum wire_type type)
{
    return type == WIRE_TYPE_REPLY || type == WIRE_TYPE_REPLIES;
}

/* The parts of a message that are still to be read. It borrows the body and the payload. */
struct wire_bundle {
    enum wire_type type;
    const ProtobufCMessage *body;
    size_t next, count;
    struct base_bytes payload;
};

/* Begins to read a message with requests or replies. `body` is what wire_body_read has made of it.
 * TORC_MALFORMED: it has too many parts or questions, or the parts' sizes do not add up to the payload. */
enum torc_status wire_bundle_read(const struct wire_envelope *envelope,
                                  const ProtobufCMessage *body,
                                  struct wire_bundle *ret_bundle) TORC_MUST_CHECK;
/* Both return the next part and its payload, or NULL behind the last part. */
const Torc__Wire__Request *wire_bundle_next_request(struct wire_bundle *bundle,
                                                    struct base_bytes *ret_payload);
const Torc__Wire__Reply *wire_bundle_next_reply(struct wire_bundle *bundle,
                                                struct base_bytes *ret_payload);

/* Appends a packed message to `bytes`. Packed messages of one type, one behind the other, decode as one message
 * with the fields of all. So a sender can write a bundle part by part. */
void wire_bundle_append(struct base_builder *bytes, const ProtobufCMessage *message);
/* Appends a Request to the body of a REQUESTS, or a Reply to that of a REPLIES. Its `payload_size` must be set. */
void wire_bundle_add_part(struct base_builder *body, const ProtobufCMessage *part);

#endif /* TORC_LIB_WIRE_BUNDLE_H */
