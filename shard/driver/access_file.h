/*
 * shard/driver/access_file -- the file DIR/access, which has the node's copy of the access record. So a
 * node checks keys from its start on, without the placement group and without its state.
 *
 * A new version is in force at once. A thread writes it, so the loop never waits for the sync.
 */
#ifndef TORC_SHARD_DRIVER_ACCESS_FILE_H
#define TORC_SHARD_DRIVER_ACCESS_FILE_H

#include <uv.h>

#include "lib/access/record.h"
#include "shard/driver/config.h"
#include "shard/node/node.h"

/* Replaces `record` by that of the file. If there is no file, or it does not read back, the record stays as
 * it is. The second case is logged. */
void shard_access_file_read(const struct shard_driver_config *config, struct access_record *record);

struct shard_access_file; /* Opaque. */

/* Gives the node the record of the file. Borrows all three. */
struct shard_access_file *shard_access_file_open(uv_loop_t *loop,
                                                 const struct shard_driver_config *config,
                                                 struct shard_node *node);
/* Call it when the loop has ended, and before the node is freed. NULL is a no-op. */
void shard_access_file_free(struct shard_access_file *file);
/* Begins to write the node's record if that is newer than the file. Call it after each turn. */
void shard_access_file_follow(struct shard_access_file *file);

#endif /* TORC_SHARD_DRIVER_ACCESS_FILE_H */
