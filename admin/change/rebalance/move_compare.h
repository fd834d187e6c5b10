/*
 * admin/change/rebalance/move_compare -- `move compare`: finds the keys that a move has lost or changed. A shard
 * keeps the old copy of a vnode if the new one differs from it, and this compares the two.
 */
#ifndef TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H
#define TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H

#include <stdint.h>

#include "admin/client/call.h"
#include "lib/wire/torc.pb-c.h"

/* Asks a node for a page of a vnode's rows. Returns its status, which the caller frees, or NULL if it
 * does not answer. */
Torc__Wire__StatusReply *admin_move_rows_ask(struct admin_caller *caller, const char *address,
                                             Torc__Wire__VnodeRowsRequest *rows);

/* Judges one key: its row in the old copy, and the one in the new copy or NULL. Returns what is wrong
 * with the new one, such as "is older there", or NULL. A client may have written the key since the
 * move, or it may have expired by `now_ms` (Unix time): then nothing is wrong. */
const char *admin_move_row_flaw(const Torc__Wire__VnodeRow *old_row,
                                const Torc__Wire__VnodeRow *new_row, uint64_t now_ms);

int admin_move_compare_main(int argc, char **argv);

#endif /* TORC_ADMIN_CHANGE_REBALANCE_MOVE_COMPARE_H */
