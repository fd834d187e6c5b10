/*
 * shard/machine/state/bytes -- keeps the size of the keys and values of each vnode (docs/understand/balancing.md#the-size-and-load-of-a-vnode).
 *
 * Every write changes the number of its vnode. The numbers are only advice, and each replica has its own: they
 * are in no sum, no running hash and no snapshot, and no entry reads them. A replica that lacks them, or cannot
 * decode them, counts its rows in the background.
 *
 * From feature level 16 on they are stored in the batch of the entry that changes them, as a journal:
 *
 *     'g' group32 'b' segment32    u8 format, u8 number of items, 6 zero, room for 32 items
 *
 * An item is a u64, with a vnode in its upper 16 bits and the vnode's bytes in the others. A later item replaces
 * an earlier one. The first segment that is not full ends the journal, so segments behind it need no deletion.
 *
 * A *database's* bytes are those of its keys, where a collection counts with the size of its items. A vnode has a *part*
 * for each stored database but 0, and as part 0 the sum of all databases less the vnode's bytes. So a string in database 0
 * changes no part. From level 24 on, the third byte of each segment is 1, and the journal has the parts: an item with
 * the bytes 3 * 2^46 + N says that the next item is part N of its vnode.
 */
#ifndef TORC_SHARD_MACHINE_STATE_BYTES_H
#define TORC_SHARD_MACHINE_STATE_BYTES_H

#include "lib/base/key.h"
#include "shard/machine/state/state.h"

bool shard_bytes_are_known(const struct shard_machine *machine);
/* Returns the bytes that the replica has of a vnode, whichever group owns it. 0 while they are not known. */
uint64_t shard_bytes_of_vnode(const struct shard_machine *machine, uint32_t vnode);

/* Gets the bytes of each database in the vnodes that the group owns. A database counts as empty in a vnode until its
 * last flush is purged there. False: the bytes are not known. */
bool shard_bytes_of_databases(const struct shard_machine *machine,
                              uint64_t ret_bytes[BASE_DATABASES_MAX]);

/* Returns true if the bytes are not known, and steps of a recount would make them so. That needs the sums: only
 * a write that they cover reads the row that it replaces. */
bool shard_bytes_need_recount(const struct shard_machine *machine);
/* Counts some more rows, without waiting for the disk. Entries may be applied between the steps. From the first
 * step to the last, the machine holds a snapshot of the store, which it renews between vnodes. */
void shard_bytes_recount_step(struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_STATE_BYTES_H */
