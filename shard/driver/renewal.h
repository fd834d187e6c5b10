/*
 * shard/driver/renewal -- the steps of a node process that gives up its first map, so that
 * `torc-admin init` can make the cluster anew. It stores a note (shard/store/driver/renewal.h) when the
 * node has given up the map (shard/node/node.h). Then shard/driver/refusal.h runs until `init` has
 * the node reset, and the next start empties the data directory before it opens anything there.
 */
#ifndef TORC_SHARD_DRIVER_RENEWAL_H
#define TORC_SHARD_DRIVER_RENEWAL_H

#include "shard/driver/config.h"
#include "shard/node/node.h"

/* Stores the note. False: it is not durable, and a log line says why. The next start goes on with
 * the map then. */
bool shard_renewal_note(const struct shard_driver_config *config,
                        const struct shard_renewal *renewal);

/* Finishes a reset that was begun. Every start calls this before it opens log and state. False: the
 * directory cannot be opened, and a log line says why. */
bool shard_renewal_finish(const struct shard_driver_config *config);

#endif /* TORC_SHARD_DRIVER_RENEWAL_H */
