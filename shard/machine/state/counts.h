/*
 * shard/machine/state/counts -- the number of keys of each vnode and database, and the vnode's marks of flushes
 * (docs/understand/keyspace.md#counts).
 *
 * The sums count all rows of a vnode. The rows here count those that are no keys of database 0, so a write to that
 * database needs no further row. They also repeat the marks (flush_marks.h), which a machine so finds when it opens.
 *
 *     'g' group32 'd'                  the head: u8 format, u8 1 if all rows are counted, u8 1 if the purge must keep
 *                                      the marks, u8 zero, u32 vnode and u64 token of the purge, u64 token of the fill
 *     'g' group32 'd' vnode32 kind16   u8 format, 7 zero, u64 rows, u64 version of the mark or 0, u64 its source version
 *
 * A row without rows and without a mark is deleted. Until all rows are counted, the numbers cover the tokens below
 * that of the fill. The marks are always complete.
 */
#ifndef TORC_SHARD_MACHINE_STATE_COUNTS_H
#define TORC_SHARD_MACHINE_STATE_COUNTS_H

#include "shard/machine/state/state.h"

/* Returns the keys of a vnode in all databases, for the status. Expired keys count until they are removed. */
uint64_t shard_key_count_of_vnode(const struct shard_machine *machine, uint32_t vnode);

/* Returns how many rows of a vnode are flushed, and gets the number of its marks. After a restart or a move, all rows of
 * a flushed database count until the purge has ended. */
uint64_t shard_flushed_rows_of_vnode(const struct shard_machine *machine, uint32_t vnode,
                                     uint16_t *ret_marks);

/* Returns true once the counts cover all rows. */
bool shard_counts_are_filled(const struct shard_machine *machine);
/* Writes the internal request that counts further rows, and returns its size. */
size_t shard_counts_fill_write(uint8_t *at, size_t capacity);

#endif /* TORC_SHARD_MACHINE_STATE_COUNTS_H */
