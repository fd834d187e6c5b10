/*
 * shard/driver/audit -- logs the changes that tools have asked a node for, and the messages that it has
 * denied.
 */
#ifndef TORC_SHARD_DRIVER_AUDIT_H
#define TORC_SHARD_DRIVER_AUDIT_H

#include "shard/node/node.h"

/* Opens the file of the setting audit.file, unless `path` is empty. False: it has logged why it cannot. */
bool shard_audit_open(uint64_t node, const char *path);
void shard_audit_log(uint64_t node, const struct shard_node_ready *ready);

#endif /* TORC_SHARD_DRIVER_AUDIT_H */
