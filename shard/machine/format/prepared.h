/*
 * shard/machine/format/prepared -- reads the row in which a group keeps its part of a prepared transaction.
 *
 * A prepared row: u8 version, the scope (3 bytes), u32 locks, u32 changes, u32 answer size, age, u64 since; for
 * each lock u8 mode, u8 zero, u16 key size, key; for each change u16 key size, u16 zero, u32 row
 * size, key, the new row of data (expiry SHARD_ROW_DELETED_MS: the key is deleted); the answer.
 *
 * A value that is written as a whole is there as a whole, whatever its size. If a split value is
 * changed in part, the row is its new head with the hash of the stored pieces, then the changed pieces
 * (shard_changed_piece_next). The key's lock keeps the stored pieces as they are.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_PREPARED_H
#define TORC_SHARD_MACHINE_FORMAT_PREPARED_H

#include "lib/base/builder.h"
#include "shard/machine/format/keys.h"
#include "shard/txn/entry.h"
#include "shard/txn/locks.h"

enum {
    SHARD_PREPARED_HEAD_SIZE = 16 + TXN_AGE_SIZE + 8,
    SHARD_PREPARED_LOCK_SIZE = 4,
    SHARD_PREPARED_CHANGE_SIZE = 8,
};

/* In a tentative batch, a row with this expiry means that the key is deleted. Its version is that
 * of the deletion. */
#define SHARD_ROW_DELETED_MS ((uint64_t)INT64_MAX + 1)

/* The databases that a prepared flush or swap holds, by the numbers that clients use. All zero: it holds them all. */
struct shard_scope {
    bool is_limited;
    uint8_t first, second;
};

struct shard_prepared {
    struct shard_scope scope;
    struct txn_age age;
    uint64_t since;
    uint32_t lock_count, change_count;
    struct base_bytes locks, changes, answer;
};

struct shard_change {
    struct base_bytes key;
    bool deleted;
    struct shard_data data;
    struct base_bytes pieces; /* The changed ones, if data.piece_size is not 0. */
};

/* Checks a row, and splits it into its parts. TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_prepared_read(struct base_bytes bytes,
                                     struct shard_prepared *ret_prepared) TORC_MUST_CHECK;
/* Reads the row that a tentative run has left for a key. False: the row does not decode. */
bool shard_change_read(struct base_bytes key, struct base_bytes row,
                       struct shard_change *ret_change);
/* These walk over a part, from *cursor = 0 on. False: the end. */
bool shard_prepared_lock_next(struct base_bytes locks, size_t *cursor,
                              struct txn_lock_want *ret_lock);
bool shard_prepared_change_next(struct base_bytes changes, size_t *cursor,
                                struct shard_change *ret_change);
/* Lists the locks of a prepared row in `room`. The list is valid until `room` changes. */
const struct txn_lock_want *shard_prepared_wants(struct base_builder *room,
                                                 const struct shard_prepared *prepared);

#endif /* TORC_SHARD_MACHINE_FORMAT_PREPARED_H */
