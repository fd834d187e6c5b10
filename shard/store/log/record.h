/*
 * shard/store/log/record -- a record of the log, and its header of fixed size.
 *
 * The log only stores records in order and returns them. The group that wrote them knows what they
 * mean together, such as which promise is valid and which slots are decided.
 */
#ifndef TORC_SHARD_STORE_LOG_RECORD_H
#define TORC_SHARD_STORE_LOG_RECORD_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/generation.h"
#include "lib/base/status.h"

enum { STORE_RECORD_HEADER_SIZE = 80 };

enum store_record_kind {
    /* The node has this replica of the group. The payload is up to the caller. */
    STORE_RECORD_REPLICA = 1,
    STORE_RECORD_PROMISE = 2, /* The replica promised `generation`. No payload. */
    STORE_RECORD_ENTRY = 3,   /* The replica accepted `payload` in `slot` at `generation`. */
    STORE_RECORD_LEARNED = 4, /* The replica learned that `payload` is decided in `slot`. */
    STORE_RECORD_MARK = 5,    /* All slots up to `slot` are known to be decided. No payload. */
    /* The replica was removed, so its earlier records no longer count. No payload. */
    STORE_RECORD_DROP = 6,
    /* Written only by the log itself: the record of `slot` was here, and its payload is corrupt.
     * slot 0: the REPLICA record. */
    STORE_RECORD_DAMAGE = 7,
};

struct store_record {
    enum store_record_kind kind;
    uint8_t tag; /* Not used by the log. The consensus core stores the kind of the entry in it. */
    uint32_t group;
    uint64_t replica; /* Never 0. A node has at most one live replica of a group. */
    uint64_t slot;    /* From 1. 0 for kinds without a slot. */
    /* The leadership in consensus. The generation of a block (shard/store/log/block.h) is another thing. */
    struct base_generation generation;
    struct base_generation origin; /* The generation that first proposed the entry. */
    struct base_bytes payload;
};

/* Size of the record in a batch, in bytes. */
static inline uint64_t store_record_size(const struct store_record *record)
{
    return (uint64_t)STORE_RECORD_HEADER_SIZE + record->payload.size;
}

/* Writes STORE_RECORD_HEADER_SIZE bytes. In the batch, the payload follows the header. */
void store_record_encode(const struct store_record *record, uint8_t *header);

/*
 * Reads a header. Returns the size and checksum of the payload, but not the payload itself.
 * TORC_MALFORMED: the checksum or the kind is wrong, or the log never writes this combination of
 * fields.
 */
enum torc_status store_record_decode(const uint8_t *header, struct store_record *ret_record,
                                     uint32_t *ret_payload_size, uint64_t *ret_payload_hash);

#endif /* TORC_SHARD_STORE_LOG_RECORD_H */
