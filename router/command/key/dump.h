/*
 * router/command/key/dump -- the payload of DUMP and RESTORE: one value in the format of Redis's RDB
 * files (router/rdb/). Redis 7.0 loads the payloads that are written here, and those of strings are exactly its
 * own. Only a hash with expiring fields needs Redis 7.4. Those of every Redis up to 8, and of Valkey up to 9, can be read.
 *
 *     0   u8 form of the value (router/rdb/value.h)
 *     1   the value
 *     ... u16 version, u64 checksum of all before it (router/rdb/crc64), both little-endian
 */
#ifndef TORC_ROUTER_COMMAND_KEY_DUMP_H
#define TORC_ROUTER_COMMAND_KEY_DUMP_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/builder.h"

struct collection;

enum router_dump_status {
    ROUTER_DUMP_OK,
    ROUTER_DUMP_CHECKSUM,  /* It is too short, of an unknown version, or has a wrong checksum. */
    ROUTER_DUMP_FORMAT,    /* Its value is damaged, or of another type. */
    ROUTER_DUMP_TOO_LARGE, /* Its value is larger than allowed. */
};

void router_dump_write(struct base_bytes value, struct base_builder *out);
/* Appends the string, which may have `size_max` bytes, to `value`. Appends nothing unless OK. */
enum router_dump_status router_dump_read(struct base_bytes dump, size_t size_max,
                                         struct base_builder *value);

/* Appends version and checksum to a payload that is all of `out`. */
void router_dump_seal(struct base_builder *out);
/* Gets the bytes before version and checksum. False: these are wrong. */
bool router_dump_unseal(struct base_bytes dump, struct base_bytes *ret_content);

/* Looks only at the first byte. */
bool router_dump_has_collection(struct base_bytes dump);
/* If the collection is in trouble afterwards, the output means nothing. */
void router_dump_write_collection(struct collection *collection, struct base_builder *out);
/* Replaces the collection by one of up to `size_max` bytes. Unless OK, the caller must drop it. */
enum router_dump_status router_dump_read_collection(struct base_bytes dump, size_t size_max,
                                                    struct collection *collection);

#endif /* TORC_ROUTER_COMMAND_KEY_DUMP_H */
