/*
 * shard/node/backup/backups -- keeps views of the store for `torc-admin backup`, `history record` and
 * `verify`, and reads them for these tools.
 */
#ifndef TORC_SHARD_NODE_BACKUP_BACKUPS_H
#define TORC_SHARD_NODE_BACKUP_BACKUPS_H

#include "shard/node/backup/reports.h"
#include "shard/node/core/core.h"

struct node_backups; /* Opaque. */

/* The core is borrowed. */
struct node_backups *node_backups_new(struct node_core *node);
void node_backups_free(struct node_backups *backups);
/* Takes a step of such a tool, and answers it. */
void node_handle_backup(struct node_backups *backups, uint64_t route,
                        const struct access_caller *caller, const Torc__Wire__Backup *request);
/* Lives as long as `backups`. */
const struct node_reports *node_backups_reports(const struct node_backups *backups);
/* Drops the views that no tool uses any more. Returns when it is due again. */
uint64_t node_backups_turn(struct node_backups *backups);

#endif /* TORC_SHARD_NODE_BACKUP_BACKUPS_H */
