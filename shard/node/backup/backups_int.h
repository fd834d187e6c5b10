/*
 * shard/node/backup/backups_int -- the state of this part, and the functions that its files share.
 */
#ifndef TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H
#define TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H

#include "shard/node/backup/backups.h"

enum { NODE_BACKUPS_MAX = 4 };

struct node_backup {
    uint64_t cut; /* The tool's id for it. */
    struct store_snapshot *view;
    struct snapshot_range *range; /* Checks the rows that the tool reads now, or NULL. */
    uint64_t holds_until_ms;      /* No group applies entries, unless it is BASE_NEVER. */
    uint64_t used_ms;
};

struct node_audit { /* A view of one group that `torc-admin verify` has the node read. */
    uint64_t id;    /* The tool's id for it. */
    uint32_t group;
    struct snapshot_audit *audit; /* NULL: this place is free. */
    uint64_t used_ms;
};

struct node_backups {
    struct node_core *node;
    struct node_backup list[NODE_BACKUPS_MAX];
    size_t count;
    struct node_audit audits[NODE_BACKUPS_MAX];
};

/* verify.c */
void node_handle_verify(struct node_backups *backups, uint64_t route,
                        const Torc__Wire__Backup *request);
/* Drops the views that no tool has asked for since `unused_ms` or longer. */
void node_audits_drop(struct node_backups *backups, uint64_t unused_ms);

#endif /* TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H */
