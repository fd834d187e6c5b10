/*
 * admin/client/numbers -- chooses the numbers of new nodes, and has the nodes store them
 * (docs/understand/node.md#ids).
 */
#ifndef TORC_ADMIN_CLIENT_NUMBERS_H
#define TORC_ADMIN_CLIENT_NUMBERS_H

#include "admin/cli/error.h"
#include "admin/client/discover.h"

/* A node that gets a number closes its port, and syncs about 16 times before it opens the port again. Beside heavy work
 * on its disk, each sync takes seconds. No question tells such a node from a dead one, so the tool waits for long. */
enum { ADMIN_BUSY_DISK_MS = 300000 };

/* The node of the map that has this data directory, or NULL. */
const struct cluster_map_node *admin_map_node_with(const struct cluster_map *map,
                                                   const struct wire_id *storage);

/*
 * Sets node.id of each node that has answered: to the map's number for its storage id; else to its own
 * number, if neither the map nor an earlier node has had that; else to the lowest unused one. So a command
 * that is run again after a crash chooses the same numbers. A node with a map always keeps its own. `map`
 * may be empty.
 */
void admin_numbers_choose(struct admin_discovery *discovery, const struct cluster_map *map);

/* Has each node store its `id`, and waits until it runs with that number. False: `error` says why a node
 * has not by `deadline_ms` (admin_now_ms). If that takes a while, this prints which node it waits for. */
bool admin_numbers_give(const struct wire_id *cluster, const struct cluster_map_node *const *nodes,
                        size_t count, uint64_t deadline_ms, struct admin_error *error);

#endif /* TORC_ADMIN_CLIENT_NUMBERS_H */
