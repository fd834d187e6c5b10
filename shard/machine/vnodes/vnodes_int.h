/*
 * shard/machine/vnodes/vnodes_int -- applies the entries that change which vnodes the group owns.
 */
#ifndef TORC_SHARD_MACHINE_VNODES_VNODES_INT_H
#define TORC_SHARD_MACHINE_VNODES_VNODES_INT_H

#include "shard/machine/state/state_int.h"
#include "shard/machine/vnodes/vnodes.h"

/* ---- transitions.c ---- */

/* Stores a vnode after an entry has changed it. `before` is its previous state. */
void shard_vnode_changed(struct shard_run *run, uint32_t vnode, enum move_state before);
shard_fits_function shard_genesis_fits;
shard_run_function shard_genesis_run, shard_close_run;

/* ---- move.c ---- */

/* The number of request records in the value of a MOVE, which must fit (shard_move_fits). */
uint32_t shard_move_records(struct base_bytes value);
shard_run_function shard_move_run;
/* Deletes the keys that the seal of the vnode has left open. */
void shard_move_open_delete(struct shard_run *run, uint32_t vnode);
/* Runs the trial of a DELETE (iterations.c), and names the other rows that it will read. */
void shard_move_deletion_name(struct shard_needs *needs, uint32_t vnode);

/* ---- recover.c ---- */

/* TORC_OK, TORC_DAMAGED, TORC_NEWER. */
enum torc_status shard_loss_open(struct shard_machine *machine) TORC_MUST_CHECK;
void shard_loss_close(struct shard_machine *machine);
shard_fits_function shard_recover_fits;
shard_run_function shard_recover_run;

/* ---- vnodes.c ---- */

void shard_vnodes_close(struct shard_machine *machine);

#endif /* TORC_SHARD_MACHINE_VNODES_VNODES_INT_H */
