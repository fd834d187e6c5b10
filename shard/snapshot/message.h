/*
 * shard/snapshot/message -- messages between the sender of a snapshot and its receiver.
 *
 * The applied slot names a snapshot. Its rows form one stream of bytes in the order of their keys,
 * and offsets count these bytes. So a late or repeated chunk is either the right one for its offset,
 * or is ignored. A row in the stream is
 *
 *     u32 size of the key, u32 size of the value, key, value
 *
 * A chunk has whole rows, or one piece of a large row. So no row is too large for a message.
 */
#ifndef TORC_SHARD_SNAPSHOT_MESSAGE_H
#define TORC_SHARD_SNAPSHOT_MESSAGE_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "shard/machine/format/sums.h"

enum { SNAPSHOT_ROW_HEAD_SIZE = 8 };

enum snapshot_message_type { /* Nodes send these numbers to each other. */
                             /* From the receiver: */
                             SNAPSHOT_WANT = 1, /* It needs a snapshot of `slot` or a later one. */
                             SNAPSHOT_PULL, /* It has written all up to `offset`, and takes chunks that begin below `limit`. */
                             SNAPSHOT_RESEND, /* The same, and chunks may be lost. `bytes`: the last key that it has written. */
                             SNAPSHOT_DONE, /* It has all rows, or wants no more. */
                             /* From the sender: */
                             SNAPSHOT_OFFER, /* It holds a snapshot of `slot`. `bytes`: the state row, then the members. */
                             SNAPSHOT_ROWS,      /* `bytes`: the stream from `offset` on. */
                             SNAPSHOT_LAST_ROWS, /* The same, and no row follows. */
                             SNAPSHOT_GONE,      /* It holds no snapshot of `slot`. */
};

struct snapshot_message {
    enum snapshot_message_type type;
    uint64_t slot, offset;
    uint64_t limit; /* From the sender: its replica's present size on a disk. 0: not known. */
    struct base_bytes bytes;
    uint64_t row_size; /* ROWS: the chunk is a piece of a row of this size. 0: it has whole rows. */
    uint64_t row_offset; /* RESEND: the receiver has so many bytes of the row after the last key. */
    struct shard_sum sum; /* OFFER: the sum of all rows of the stream. No rows: it is not known. */
};

#endif /* TORC_SHARD_SNAPSHOT_MESSAGE_H */
