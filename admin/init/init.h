/*
 * admin/init/init -- `init` sends a cluster its first map, and `format` runs `torc-shard format`.
 */
#ifndef TORC_ADMIN_INIT_INIT_H
#define TORC_ADMIN_INIT_INIT_H

#include <stdbool.h>

#include "admin/init/map.h"

enum { ADMIN_INIT_OLD_NODE = 2 };

/*
 * Asks all nodes of `spec` whether they are as given. Only if they are, sends each of them the map,
 * until all have accepted it or `deadline_ms` (admin_now_ms) has passed. A node that already has
 * the same map accepts it. Returns 0, or 1 with everything that is wrong in ret_reason, cut to its
 * size. Calls `stop` after each failed try, and gives up if it returns true. `stop` may be NULL.
 * Returns ADMIN_INIT_OLD_NODE, with a reason, if a node cannot run the protocols of `spec`.
 */
int admin_init_send(const struct admin_map_spec *spec, uint64_t deadline_ms,
                    bool (*stop)(void *context), void *context, char *ret_reason,
                    size_t reason_size);

/* Writes the warnings about the cluster that was made from `spec`, one per line, or "" if there are
 * none. */
void admin_init_warnings(const struct admin_map_spec *spec, char *ret_text, size_t text_size);

/* The main functions of both commands. */
int admin_init_main(int argc, char **argv);
int admin_format_main(int argc, char **argv);

#endif /* TORC_ADMIN_INIT_INIT_H */
