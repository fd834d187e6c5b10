/*
 * shard/move/tally -- the number of rows of a vnode, and their checksum. Before a group deletes a vnode
 * that it gave away, it compares its tally with the new owner's.
 */
#ifndef TORC_SHARD_MOVE_TALLY_H
#define TORC_SHARD_MOVE_TALLY_H

#include <stdint.h>

#include "shard/move/entry.h"

/* Starts as all zero. */
struct move_tally {
    uint64_t rows;
    uint64_t sum; /* Checksum of keys, versions, expiries and values, in the order of the rows. */
};

/* Adds the next row. Rows must come in the order in which every group keeps them. */
void move_tally_add(struct move_tally *tally, const struct move_row *row);
/* Notes a row that does not decode. From then on, the tally equals no other, not even itself. */
void move_tally_spoil(struct move_tally *tally);
bool move_tally_equal(const struct move_tally *a, const struct move_tally *b);

#endif /* TORC_SHARD_MOVE_TALLY_H */
