/*
 * shard/driver/recovery_file -- the file DIR/recovery, in which a node keeps the note of its part in a recovery
 * from a lost majority (`note` in shard/node/node.h). A node that no recovery has touched has no such file.
 */
#ifndef TORC_SHARD_DRIVER_RECOVERY_FILE_H
#define TORC_SHARD_DRIVER_RECOVERY_FILE_H

#include "lib/base/bytes.h"
#include "shard/driver/config.h"

#define SHARD_RECOVERY_FILE "recovery"

/* Reads the note, which is empty if there is none. Free it with store_note_free. False: the node must not start,
 * because it is lost or the file does not read back. A log line says which. */
bool shard_recovery_file_read(const struct shard_driver_config *config,
                              struct base_bytes *ret_note);
/* Replaces the note durably. False: the node must end, and a log line says why. */
bool shard_recovery_file_write(const struct shard_driver_config *config, struct base_bytes note);

#endif /* TORC_SHARD_DRIVER_RECOVERY_FILE_H */
