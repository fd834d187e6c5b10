/*
 * lib/wire/body -- unpacks the protobuf body of a message into an arena with a fixed limit.
 *
 * protobuf-c allocates memory for each field. Here it gets the memory from an arena, which the next
 * message reuses, so a steady load allocates nothing. The arena needs its own limit, because a few
 * received bytes can require a hundred times as much memory: an empty submessage takes only two
 * bytes.
 */
#ifndef TORC_LIB_WIRE_BODY_H
#define TORC_LIB_WIRE_BODY_H

#include <protobuf-c/protobuf-c.h>

#include "lib/base/alloc.h"
#include "lib/wire/envelope.h"
#include "lib/wire/torc.pb-c.h" /* The messages: Torc__Wire__Consensus and so on. */

struct wire_arena;

/* Creates an arena for at most `size_max` bytes. */
struct wire_arena *wire_arena_new(const struct base_allocator *allocator, size_t size_max);
void wire_arena_free(struct wire_arena *arena); /* NULL is a no-op. */

/* The message of lib/wire/torc.proto that is the body of this type. */
const ProtobufCMessageDescriptor *wire_body_descriptor(enum wire_type type);

/*
 * Unpacks the body of a message according to its type. The caller casts *ret_body to the struct of
 * wire_body_descriptor. It is valid until the next call with this arena, and is not freed. Bytes
 * and texts in it are copies. The contents of the fields are not checked. TORC_MALFORMED.
 * TORC_TOO_LARGE: the body needs more memory than the arena's limit.
 */
enum torc_status wire_body_read(struct wire_arena *arena, const struct wire_envelope *envelope,
                                const ProtobufCMessage **ret_body) TORC_MUST_CHECK;

#endif /* TORC_LIB_WIRE_BODY_H */
