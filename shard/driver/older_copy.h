/*
 * shard/driver/older_copy -- the file DIR/older-copy, which says that a peer has found the data directory to be an
 * older copy (docs/adr/0003-greeting.md). Without it, a node that is restarted again and again would get in as soon as
 * that peer is away. Only the presence of the file counts.
 */
#ifndef TORC_SHARD_DRIVER_OLDER_COPY_H
#define TORC_SHARD_DRIVER_OLDER_COPY_H

#include "shard/driver/config.h"

/* Writes the file durably, or logs why it cannot. */
void shard_older_copy_mark(const struct shard_driver_config *config);
/* True: the node must not start, and a log line says why. */
bool shard_older_copy_refuses(const struct shard_driver_config *config);

#endif /* TORC_SHARD_DRIVER_OLDER_COPY_H */
