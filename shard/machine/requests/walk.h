/*
 * shard/machine/requests/walk -- answers a SCAN or COUNT in steps, so that the loop never waits for the disk.
 *
 * A walk sees the group as it was when the walk began, even if entries are applied between its steps. So
 * its answer is one that the group could have given at once, and that the network has delayed.
 */
#ifndef TORC_SHARD_MACHINE_REQUESTS_WALK_H
#define TORC_SHARD_MACHINE_REQUESTS_WALK_H

#include "shard/machine/state/state.h"

struct shard_walk; /* Opaque. Free it before the machine is closed. */

/* Takes a request whose operation is a SCAN or COUNT, and does not borrow it. `stamp` is as for
 * shard_machine_read. NULL: the request must not run now. shard_machine_read then says why, and reads no
 * row. */
struct shard_walk *shard_walk_new(struct shard_machine *machine, const struct wire_request *request,
                                  uint64_t stamp);
void shard_walk_free(struct shard_walk *walk);

/* Reads the rows that are in memory. TORC_OK: the walk has ended, and added its answer to `outcomes`.
 * TORC_IO: the next row is on its way. TORC_DAMAGED. */
enum torc_status shard_walk_step(struct shard_walk *walk,
                                 struct shard_outcomes *outcomes) TORC_MUST_CHECK;
/* After TORC_IO: whether another step gets further. */
bool shard_walk_is_ready(const struct shard_walk *walk);
/* Lets the walk end as soon as it can. Its answer then names the token at which the requester goes on. */
void shard_walk_hurry(struct shard_walk *walk);

#endif /* TORC_SHARD_MACHINE_REQUESTS_WALK_H */
