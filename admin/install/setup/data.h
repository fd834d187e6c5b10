/*
 * admin/install/setup/data -- the data directories of a machine's nodes. Only an empty one is formatted, and always
 * without a node number, so a wiped disk makes a new node and never a voter that has forgotten its votes.
 */
#ifndef TORC_ADMIN_INSTALL_SETUP_DATA_H
#define TORC_ADMIN_INSTALL_SETUP_DATA_H

#include "admin/install/setup/files.h"
#include "lib/net/cluster_file.h"

/* Whether the directory is empty or missing. */
bool admin_setup_data_is_empty(const char *dir);

/* Changes nothing. Refuses a directory that is neither empty nor a node of this cluster. One whose
 * formatting by an earlier run was cut off counts as empty. */
int admin_setup_data_look(const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_is_empty);

/* Reads the storage id of a node's data directory, which has 16 bytes. False: there is none. */
bool admin_setup_data_storage(const char *dir, uint8_t *ret_id);

/* Refuses the directory of a node that would not serve after a restart, because it is marked below TORC_LEVEL_SERVED. */
int admin_setup_data_check_level(const char *dir);

/* Formats the directory if it is empty, and then sets *ret_formatted. Stops a node that has lost it. */
int admin_setup_data_make(const struct admin_setup_machine *machine,
                          const struct admin_setup_writer *writer,
                          const struct admin_setup_process *node,
                          const struct net_cluster_file *cluster, bool *ret_formatted);

#endif /* TORC_ADMIN_INSTALL_SETUP_DATA_H */
