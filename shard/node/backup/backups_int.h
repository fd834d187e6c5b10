/*
 * shard/node/backup/backups_int -- the state of this part, and the functions that its files share.
 */
#ifndef TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H
#define TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H

#include "shard/node/backup/backups.h"
#include "shard/snapshot/range.h"
#include "shard/snapshot/rows.h"

enum { NODE_BACKUPS_MAX = 4 };

/* A request whose rows are on their way from the disk. Every turn tries it again. A tool sends one request
 * at a time, so a newer one replaces it. */
struct node_parked {
    bool is_set;
    uint64_t route, id;
};

struct node_backup {
    uint64_t cut; /* The tool's id for it. */
    struct store_snapshot *view;
    struct snapshot_range *range; /* Reads and checks the rows of the view. */
    uint64_t began_ms;
    uint64_t holds_until_ms; /* No group applies entries, unless it is BASE_NEVER. */
    uint32_t held_ms; /* Once the hold has ended. The answer to RELEASE has it as its payload. */
    bool drains_stages;
    bool is_before_fields; /* The tool is older than feature level 18: its HOLD named no limit. */
    uint64_t used_ms;
    struct node_parked parked;
    struct snapshot_range_request reading; /* The newest READ. Its keys are the next two fields. */
    struct snapshot_key first, end;
};

struct node_audit { /* A view of one group that `torc-admin verify` has the node read. */
    uint64_t id;    /* The tool's id for it. */
    uint32_t group;
    struct snapshot_audit *audit; /* NULL: this place is free. */
    uint64_t used_ms;
    struct node_parked parked;
};

struct node_backups {
    struct node_core *node;
    struct node_backup list[NODE_BACKUPS_MAX];
    size_t count;
    struct node_audit audits[NODE_BACKUPS_MAX];
    /* The tool that takes one cut after the other, and when the audit log last got a HOLD of it. */
    uint64_t series_route, series_audited_ms;
    struct node_reports reports;
};

/* verify.c */
void node_handle_verify(struct node_backups *backups, uint64_t route,
                        const Torc__Wire__Backup *request);
/* Answers the parked requests whose rows have come. */
void node_audits_resume(struct node_backups *backups);
/* Drops the views that no tool has asked for since `unused_ms` or longer. */
void node_audits_drop(struct node_backups *backups, uint64_t unused_ms);

#endif /* TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H */
