/*
 * shard/node/core/lineage -- which start of a node wrote which batches of its log
 * (docs/understand/node.md#older-copies-of-a-disk).
 *
 * A copy of a data directory has the same batches as the original up to the moment of the copy. If a node then runs on
 * the copy, it writes other batches under the same numbers. So the number of a batch does not say whether a log has
 * that batch. But one start of a node writes each number only once. Each start therefore draws a random id, and the
 * pair of a number and the id of its writer names one batch, as an index and a term name one entry in Raft.
 *
 * A lineage lists the starts, the oldest first, in 16 bytes each: the last batch that the start found in the log, and
 * the start's id. A start wrote the batches after that one, up to the batch that the next start found. The id 0 means
 * that the writer is not known.
 */
#ifndef TORC_SHARD_NODE_CORE_LINEAGE_H
#define TORC_SHARD_NODE_CORE_LINEAGE_H

#include <stdint.h>

#include "lib/base/builder.h"
#include "lib/base/bytes.h"

enum { SHARD_LINEAGE_STARTS_MAX = 4096 };

/* Adds a start that has found the log to end at `recovered_batch`. Removes the starts of which the log has no batch,
 * and then the oldest start if the lineage is full. The driver syncs the result before the node runs. */
void shard_lineage_extend(struct base_builder *lineage, uint64_t recovered_batch,
                          uint64_t start_id);
/* Returns the id of the start that wrote the batch, or that will write it. 0: not known. */
uint64_t shard_lineage_writer(struct base_bytes lineage, uint64_t batch);

#endif /* TORC_SHARD_NODE_CORE_LINEAGE_H */
