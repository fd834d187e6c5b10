/*
 * shard/machine/machine_int -- declarations that the files of the top layer share. To read the code, begin
 * with machine.c (opening, closing) and apply.c (how an entry is applied). README.md has the layers below.
 */
#ifndef TORC_SHARD_MACHINE_MACHINE_INT_H
#define TORC_SHARD_MACHINE_MACHINE_INT_H

#include "shard/machine/machine.h"
#include "shard/machine/state/state_int.h"

/* ---- needs.c ---- */

/* For a client's request, as shard_request_stored returns it. */
void shard_needs_request(struct shard_needs *needs, const struct wire_request *stored);
/* For a step of a round, as its router has sent it. */
void shard_needs_round(struct shard_needs *needs, const struct wire_request *request);
/* For one of the leader's own operations. */
void shard_needs_internal(struct shard_needs *needs, const struct wire_op *op);

/* ---- leader_ops.c ---- */

/* For an operation of any kind. Only the leader's own have values that wire_request_read does not
 * check. */
shard_fits_function shard_op_fits;
/* Applies one of the leader's own operations that fits. TORC_OK, TORC_DAMAGED. */
enum torc_status shard_leader_op_run(struct shard_run *run,
                                     const struct wire_op *op) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_MACHINE_INT_H */
