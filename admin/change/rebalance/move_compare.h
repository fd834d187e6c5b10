/*
 * admin/change/rebalance/move_compare -- `move compare`: finds the keys that a move has lost or changed. A shard
 * keeps the old copy of a vnode if the new one differs from it, and this compares the two.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H
#define TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H

#include <stdint.h>

#include "admin/client/vnode_rows.h"

/* Judges one key: its row in the old copy, and the one in the new copy or NULL. Returns what is wrong
 * with the new one, such as "is older there", or NULL. A client may have written the key since the
 * move, or it may have expired by `now_ms` (Unix time): then nothing is wrong. */
const char *admin_move_row_flaw(const struct admin_vnode_row *old_row,
                                const struct admin_vnode_row *new_row, uint64_t now_ms);

int admin_move_compare_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H */
