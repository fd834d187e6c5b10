/*
 * router/command/key/dump -- the payload of DUMP and RESTORE: a string in the format of Redis's RDB
 * files. Payloads are written exactly like those of Redis 7.0. Those of every Redis up to 8, and of
 * Valkey up to 9, can be read. They come from clients, so no size in them is trusted.
 *
 *     0   u8 type, 0: a string
 *     1   a size and so many bytes; or an integer of 8, 16 or 32 bits; or LZF with both sizes
 *     ... u16 version, u64 checksum of all before it (router/command/key/crc64), both little-endian
 */
#ifndef TORC_ROUTER_COMMAND_KEY_DUMP_H
#define TORC_ROUTER_COMMAND_KEY_DUMP_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/builder.h"

enum router_dump_status {
    ROUTER_DUMP_OK,
    ROUTER_DUMP_CHECKSUM,  /* It is too short, of an unknown version, or has a wrong checksum. */
    ROUTER_DUMP_FORMAT,    /* It has no string, or a damaged one. */
    ROUTER_DUMP_TOO_LARGE, /* Its value is larger than allowed. */
};

void router_dump_write(struct base_bytes value, struct base_builder *out);
/* Appends the value, which may have `size_max` bytes, to `value`. Appends nothing unless OK. */
enum router_dump_status router_dump_read(struct base_bytes dump, size_t size_max,
                                         struct base_builder *value);

#endif /* TORC_ROUTER_COMMAND_KEY_DUMP_H */
