/*
 * shard/machine/rows/emptying -- deletes all pages and keys of a vnode in bounded steps: for a vnode that leaves
 * the group, and for one that a standby loads anew.
 *
 * machine->deletion says where the last step has ended. So the caller clears it before the vnode gets rows again.
 */
#ifndef TORC_SHARD_MACHINE_ROWS_EMPTYING_H
#define TORC_SHARD_MACHINE_ROWS_EMPTYING_H

#include "shard/machine/rows/rows_int.h"

/* Deletes the next rows with shard_row_drop. TORC_OK: there may be more. TORC_NOT_FOUND: the vnode is empty.
 * TORC_DAMAGED. */
enum torc_status shard_emptying_step(struct shard_run *run, uint32_t vnode) TORC_MUST_CHECK;
/* Runs the trial of that step (iterations.c), and names the other rows that it will read. */
void shard_emptying_name(struct shard_needs *needs, uint32_t vnode);

#endif /* TORC_SHARD_MACHINE_ROWS_EMPTYING_H */
