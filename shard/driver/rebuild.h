/*
 * shard/driver/rebuild -- repairs a node with a damaged data directory, without an operator
 * (docs/understand/node.md#a-damaged-node).
 *
 *     a thread orders a successor on this node for each of its replicas
 *         ──▶ each group removes the old replica, and the map gets a new id that nobody has used
 *         ──▶ the map has no other replica here: log and state are emptied, and the node starts
 *
 * A group removes a member only by a majority, and this node takes no part in it. So nothing is
 * deleted before consensus has shown that the others can do without it, and no old id votes again.
 *
 * The map is in the damaged state. So a healthy node keeps the addresses of its peers in the file
 * DIR/peers. `torc-admin node address` tells a damaged node of peers that have moved since.
 */
#ifndef TORC_SHARD_DRIVER_REBUILD_H
#define TORC_SHARD_DRIVER_REBUILD_H

#include "lib/base/builder.h"
#include "ring/cluster/map.h"
#include "shard/driver/config.h"
#include "shard/store/driver/directory.h"
#include "lib/wire/torc.pb-c.h"

struct shard_rebuild; /* Opaque. */

/* Appends the contents of the file with the peers of this map. */
void shard_rebuild_encode_peers(const struct shard_driver_config *config,
                                const struct cluster_map *map, struct base_builder *out);
/* Writes and syncs that file, unless it has these contents already. False: try again later. */
bool shard_rebuild_keep_peers(const struct shard_driver_config *config, struct base_bytes contents);

/* Whether replace_after allows a rebuild, and the data directory names a peer to ask. */
bool shard_rebuild_is_possible(const struct shard_driver_config *config);
/* Returns what a start demands of the directory. If a rebuild is possible, parts of it may be gone. */
struct store_directory_expectation
shard_rebuild_expectation(const struct shard_driver_config *config);

/* Starts the thread. Borrows both arguments until shard_rebuild_free. NULL: no rebuild is possible. */
struct shard_rebuild *shard_rebuild_new(const struct shard_driver_config *config,
                                        struct store_directory *directory);
void shard_rebuild_free(struct shard_rebuild *rebuild); /* NULL is a no-op. */

/* The thread asks at these addresses too, until the process ends. */
void shard_rebuild_add_addresses(struct shard_rebuild *rebuild,
                                 const Torc__Wire__AnnounceAddresses *message);

/* Whether all groups have removed the replicas of this node. */
bool shard_rebuild_is_due(const struct shard_rebuild *rebuild);
/* Empties log and state, stores the map, and removes the note of damage. Only when it is due. False:
 * a log line says why not, and the next start tries again. */
bool shard_rebuild_empty_directory(struct shard_rebuild *rebuild);

#endif /* TORC_SHARD_DRIVER_REBUILD_H */
