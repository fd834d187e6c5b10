/*
 * admin/data/backup/handle -- opens libtorc for a command that writes keys, with the keys of this process.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_HANDLE_H
#define TORC_ADMIN_DATA_BACKUP_HANDLE_H

#include "ring/cluster/map.h"
#include "router/libtorc/driver/all_databases.h"

/* A loader writes only while the cluster has the loading mark, and any other handle only while it has none.
 * Submitted calls complete in torc_dispatch. NULL: it has printed what is wrong. */
struct torc *admin_handle_open(const struct cluster_map *map, bool is_loader, uint32_t timeout_ms);

#endif /* TORC_ADMIN_DATA_BACKUP_HANDLE_H */
