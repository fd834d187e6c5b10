/*
 * shard/node/backup/backups_int -- the state of this part, and the functions that its files share.
 */
#ifndef TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H
#define TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H

#include "shard/node/backup/backups.h"
#include "shard/node/backup/steps.h"
#include "shard/snapshot/range.h"
#include "shard/snapshot/rows.h"

enum {
    /* The limit for the views of backups, for those of recorders, and for audits. */
    NODE_BACKUPS_MAX = 4,
    NODE_PIECE_SIZE = 4 << 20, /* A larger row is sent in pieces. */
};

/* A request whose rows are on their way from the disk. Every turn tries it again. A tool sends one request
 * at a time, so a newer one replaces it. */
struct node_parked {
    bool is_set;
    uint64_t route, id;
};

struct node_get { /* A GET that has not been answered. All zero: there is none. */
    struct store_iterator *iterator;
    struct base_builder keys, answer;
    struct base_bytes rest; /* The keys behind the `count` that the answer covers. */
    /* The key space and the shard of all keys. Empty: they have several, so damage has no known shard. */
    struct base_bytes space;
    uint32_t count;
    size_t row_offset;
};

struct node_backup {
    uint64_t cut; /* The tool's id for it. */
    struct store_snapshot *view;
    struct snapshot_range *range; /* Reads and checks the rows of the view. */
    uint64_t began_ms;
    uint64_t holds_until_ms; /* No group applies entries, unless it is BASE_NEVER. */
    uint32_t held_ms; /* Once the hold has ended. The answer to RELEASE has it as its payload. */
    bool drains_stages;
    bool is_of_recorder;
    struct base_builder summaries; /* The shards that the node led at the HOLD. */
    uint64_t used_ms;
    struct node_parked parked; /* It is `get`, if that is set, or else `reading`. */
    struct node_get get;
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
    struct node_backup list[2 * NODE_BACKUPS_MAX];
    size_t count;
    struct node_audit audits[NODE_BACKUPS_MAX];
    /* The tool that takes one cut after the other, and when the audit log last got a HOLD of it. */
    uint64_t series_route, series_audited_ms;
    uint64_t drained_cut; /* That of the last DRAIN. */
    struct node_reports reports;
};

/* gets.c */
/* Ends the last GET, and copies the keys of a new one. False: they are not valid. */
bool node_get_begin(struct node_get *get, struct node_core *node, const struct store_snapshot *view,
                    struct base_bytes keys, size_t row_offset);
/* *ret_answer is valid until the GET ends. TORC_IO: rows are on their way. TORC_DAMAGED. TORC_MALFORMED: the
 * offset is not in a large row. */
enum torc_status node_get_continue(struct node_get *get,
                                   struct base_bytes *ret_answer) TORC_MUST_CHECK;
void node_get_end(struct node_get *get);

/* summary.c */
/* Appends the summary of a running replica as it is now. */
void node_summary_note(const struct node_replica *replica, struct base_builder *summaries);
/* Makes the answer to a SUMMARY with the arguments `known`. */
void node_summary_answer(struct base_bytes summaries, struct base_bytes known,
                         struct base_builder *answer);
/* False: the arguments are not valid. */
bool node_trim_journals(struct node_core *node, struct base_bytes arguments);

/* verify.c */
void node_handle_verify(struct node_backups *backups, uint64_t route,
                        const Torc__Wire__Backup *request);
/* Answers the parked requests whose rows have come. */
void node_audits_resume(struct node_backups *backups);
/* Drops the views that no tool has asked for since `unused_ms` or longer. */
void node_audits_drop(struct node_backups *backups, uint64_t unused_ms);

#endif /* TORC_SHARD_NODE_BACKUP_BACKUPS_INT_H */
