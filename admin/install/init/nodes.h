/*
 * admin/install/init/nodes -- turns the option --nodes of `init` into the nodes of the first map.
 */
#ifndef TORC_ADMIN_INSTALL_INIT_NODES_H
#define TORC_ADMIN_INSTALL_INIT_NODES_H

#include <stdio.h>

#include "admin/install/init/map.h"

#define ADMIN_INIT_CLUSTER_HELP                                                                    \
    "--cluster must be the cluster's id, the 32 hexadecimal digits that the nodes were formatted " \
    "with"

/*
 * Fills the nodes of the spec. `text` is "ID=ADDRESS=STORAGE,...", or "ADDRESS,...", or NULL for the seeds of
 * the cluster file. For plain addresses it asks the nodes until `deadline_ms` (admin_now_ms), chooses their
 * numbers, and takes their cluster id if the spec has none. No node changes.
 *
 * *ret_is_new: not all nodes are known to have a map. Returns 0, or the exit status after it has printed
 * what is wrong.
 */
int admin_init_nodes(const char *text, uint64_t deadline_ms, struct admin_map_spec *spec,
                     bool *ret_is_new);

/* A node that has lost its data looks like a new one while the rest of its cluster is down. So this refuses a new
 * cluster if there is a sign of further nodes: a missing number, or a seed of the cluster file that does not answer.
 * Returns 0, or the exit status after it has printed what is wrong. */
int admin_init_refuse_left_out(const struct admin_map_spec *spec);

/* Prints the nodes' numbers, hosts, zones and addresses. */
void admin_init_nodes_print(const struct admin_map_spec *spec, FILE *out);

#endif /* TORC_ADMIN_INSTALL_INIT_NODES_H */
