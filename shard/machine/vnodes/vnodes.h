/*
 * shard/machine/vnodes/vnodes -- the state machine's interface for a leader that moves vnodes to or from
 * other groups. The leader reads the states of vnodes, their rows and request records, and hears
 * which keys are written during a copy. Nothing here changes the state: only entries with the
 * operation MOVE do (shard/move/entry.h).
 */
#ifndef TORC_SHARD_MACHINE_VNODES_VNODES_H
#define TORC_SHARD_MACHINE_VNODES_VNODES_H

#include <stddef.h>
#include <stdint.h>

#include "shard/move/entry.h"
#include "shard/move/vnode.h"
#include "shard/machine/state/state.h"

/* The applied state of a vnode. Borrowed until the next apply. */
const struct move_vnode *shard_vnode_at(const struct shard_machine *machine, uint32_t vnode);
/* Finds the first vnode from `vnode` on that the group owns or has sealed. False: there is none. */
bool shard_vnode_next_held(const struct shard_machine *machine, uint32_t vnode,
                           uint32_t *ret_vnode);
/* The version of the vnode's absent keys. */
uint64_t shard_vnode_deleted_at(const struct shard_machine *machine, uint32_t vnode);
/* Returns true if a transaction has locked a key of the vnode. */
bool shard_vnode_is_locked(const struct shard_machine *machine, uint32_t vnode);
/* Rises whenever an entry changes the state of a vnode, so that the leader looks at vnodes only
 * then. */
uint64_t shard_vnodes_version(const struct shard_machine *machine);

/* Returns true if this group can apply an entry (shard/move/entry.h). The leader must check each entry
 * that another group has sent before it proposes it: an invalid one would stop this group when it
 * is applied. */
bool shard_move_fits(const struct shard_machine *machine, struct base_bytes entry);
/* Writes the internal request that applies an entry. The caller has already written the entry at
 * `at` + SHARD_MOVE_VALUE_AT. Returns the request's size. */
enum { SHARD_MOVE_VALUE_AT = WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE };
size_t shard_move_op_write(size_t entry_size, uint8_t *at, size_t capacity);

/* ---- The beginning and the end of a group ---- */

/* GENESIS gives a new group its first vnodes, with their epochs. It does nothing if the group has
 * applied a GENESIS before. */
struct shard_vnode {
    uint32_t vnode;
    uint64_t epoch;
};
size_t shard_genesis_size(uint32_t vnode_count);
/* Writes the internal request to `at`, and returns its size. */
size_t shard_genesis_write(const struct shard_vnode *vnodes, uint32_t vnode_count, uint8_t *at,
                           size_t capacity);

/* Returns true if the group has begun, has no rows of any vnode, has nothing prepared, and has
 * committed nothing that other groups still have to apply. Only then does CLOSE act. */
bool shard_machine_is_unused(const struct shard_machine *machine);

/* ---- Rows ---- */

/*
 * These functions read from the store. So they must not be called while the store still refuses the
 * changes that were applied last (shard_group_is_stalled).
 */

/* Iterates over the rows of a vnode in the order of their tokens, pages first. It returns the rows as they were
 * at the beginning, even if entries are applied meanwhile. Free it before the machine is closed. */
struct shard_vnode_scan;
struct shard_vnode_scan *shard_vnode_scan_new(const struct shard_machine *machine, uint32_t vnode);
/* Does the same for the rows that follow a key in its vnode. */
struct shard_vnode_scan *shard_vnode_scan_after(const struct shard_machine *machine,
                                                struct base_bytes key);
/* Gets the next row, borrowed until the next call. TORC_NOT_FOUND: there are no more.
 * TORC_DAMAGED: also instead of the end, if a scan of a whole vnode has not returned the rows that the
 * vnode's sum describes. The machine's sums then note the mismatch. */
enum torc_status shard_vnode_scan_next(struct shard_vnode_scan *scan,
                                       struct move_row *ret_row) TORC_MUST_CHECK;
/* The same, but never waits for the disk. TORC_IO: the row is on its way. */
enum torc_status shard_vnode_scan_try(struct shard_vnode_scan *scan,
                                      struct move_row *ret_row) TORC_MUST_CHECK;
/* After TORC_IO: whether another try gets further. */
bool shard_vnode_scan_is_ready(const struct shard_vnode_scan *scan);
/* The machine may be closed already. NULL is a no-op. */
void shard_vnode_scan_free(struct shard_vnode_scan *scan);

/* Has the current row of a key fetched for `hold`, and a split value if it has only one piece. Returns the size of
 * the row in a chunk, or 0 if the row is on its way. */
size_t shard_vnode_row_ask(struct shard_machine *machine, struct base_bytes key,
                           struct store_hold *hold);
/* Gets the current row of a key. If the key has no row, ret_row->present is false. The row borrows
 * from *ret_held, which the caller must release after TORC_OK. TORC_DAMAGED. */
enum torc_status shard_vnode_row(struct shard_machine *machine, struct base_bytes key,
                                 struct move_row *ret_row,
                                 struct store_value *ret_held) TORC_MUST_CHECK;

/* Gets the keys that SEAL has named, as rows without values (move_row_next): the new owner lacks
 * their newest values. The caller must release them after TORC_OK. TORC_NOT_FOUND: the vnode is not
 * sealed. TORC_DAMAGED. */
enum torc_status shard_vnode_open_keys(struct shard_machine *machine, uint32_t vnode,
                                       struct store_value *ret_rows) TORC_MUST_CHECK;

/* For how long the vnode's expired records are complete, as far as late copies may still need them. */
uint16_t shard_vnode_expired_ms(const struct shard_machine *machine, uint32_t vnode);
/* Iterates over the vnode's request records, with those that have expired within that time. *cursor starts as 0.
 * Returns false at the end. Finish the iteration before the next apply.
 *
 * Danger: the iteration leaves out records that have expired earlier. The new owner
 * must refuse retries of those requests as too late. So the clock in ACTIVATE must not be less than
 * the group's clock at the time of the iteration. */
bool shard_vnode_record(const struct shard_machine *machine, uint32_t vnode, size_t *cursor,
                        struct move_record *ret_record);

/* ---- Writes ---- */

/* Copies `watcher`, and stops watching all vnodes. NULL: there is no watcher any more. */
void shard_vnodes_set_watcher(struct shard_machine *machine,
                              const struct shard_vnode_watcher *watcher);
void shard_vnode_watch(struct shard_machine *machine, uint32_t vnode, bool watched);

#endif /* TORC_SHARD_MACHINE_VNODES_VNODES_H */
