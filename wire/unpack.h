/*
 * wire/unpack -- unpacks the usual form of a protobuf message in one pass, several times as fast as protobuf-c.
 *
 * The usual form has only known fields, of the types uint32, uint64, bool, bytes and message, and the items of a
 * repeated field stand together. protobuf-c remains the judge of all other bytes, so both always agree.
 */
#ifndef TORC_WIRE_UNPACK_H
#define TORC_WIRE_UNPACK_H

#include <protobuf-c/protobuf-c.h>

#include "base/bytes.h"

/* Returns what protobuf_c_message_unpack would. NULL: the bytes have another form, or the allocator has failed.
 * Nothing is ever freed, so the allocator must be an arena. The descriptor must not contain itself. */
ProtobufCMessage *wire_unpack_usual(const ProtobufCMessageDescriptor *descriptor,
                                    ProtobufCAllocator *arena, struct base_bytes bytes);

#endif /* TORC_WIRE_UNPACK_H */
