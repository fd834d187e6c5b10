/*
 * shard/driver/refusal -- runs in place of a node whose state is damaged.
 *
 * Damage may be found deep inside a turn, which then cannot go on. So the process writes a note of
 * the damage into the data directory and executes itself anew, under the same process id. A start
 * that finds the note opens neither state nor log and has no consensus: it cannot vote, lead or
 * answer reads. It stays up, so that a supervisor does not restart it again and again, and its
 * status tells the operator what to do. It answers requests like a node without replicas, so that
 * senders ask another node. Meanwhile shard/driver/rebuild.h has the cluster replace its replicas.
 *
 * A node that has given up its first map (shard/driver/renewal.h) runs in the same way, until
 * `torc-admin init` decides how it goes on.
 */
#ifndef TORC_SHARD_DRIVER_REFUSAL_H
#define TORC_SHARD_DRIVER_REFUSAL_H

#include "shard/driver/config.h"

/* Notes that the state is damaged, and starts the process anew. `text` says what was found. Does
 * not return. */
[[noreturn]] void shard_refusal_begin(const struct shard_driver_config *config, const char *text);

/* Whether the data directory has a note of damage, or one that the first map was given up. Then
 * shard_refusal_run() has to run instead of the node. */
bool shard_refusal_is_due(const struct shard_driver_config *config);

enum { SHARD_REFUSAL_ENDED = -1 };

/* Runs until SIGTERM or SIGINT. Returns the exit status: 0, or 1 if the directory cannot be opened
 * or the address is not free. SHARD_REFUSAL_ENDED: `init` has decided, or the damaged data is
 * deleted, and the node itself has to start now. */
int shard_refusal_run(const struct shard_driver_config *config);

#endif /* TORC_SHARD_DRIVER_REFUSAL_H */
