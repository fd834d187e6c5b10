/*
 * shard/node/backup/reports -- keeps the last report of each tool that runs as a service, for the node's status and
 * metrics. The reports are only in memory: a tool that runs sends its next one soon.
 */
#ifndef TORC_SHARD_NODE_BACKUP_REPORTS_H
#define TORC_SHARD_NODE_BACKUP_REPORTS_H

#include <stdint.h>

#include "lib/wire/torc.pb-c.h"
#include "lib/wire/troubles.h"

enum {
    NODE_REPORT_KINDS = TORC__WIRE__TOOL_REPORT__KIND__IMPORT + 1,
    NODE_REPORT_PHASE_SIZE = 96,
    NODE_REPORT_TROUBLE_SIZE = 400,
};

struct node_report {
    bool is_set;
    uint64_t came_ms;
    uint64_t history;               /* The id of the cluster's history at that time. */
    Torc__Wire__ToolReport message; /* It points to the next three fields. */
    char phase[NODE_REPORT_PHASE_SIZE], trouble[NODE_REPORT_TROUBLE_SIZE];
    uint8_t arguments[WIRE_ARGUMENTS_SIZE];
};

struct node_reports { /* All zero: none has come. It points into itself, so it must not be moved. */
    struct node_report kinds[NODE_REPORT_KINDS];
};

/* Copies a report. Texts are cut, and all but printable ASCII becomes '?'. False: it is NULL, or its kind is
 * unknown. In all these functions, `history` is the id of the history in the node's map. */
bool node_reports_keep(struct node_reports *reports, const Torc__Wire__ToolReport *report,
                       uint64_t history, uint64_t now_ms);
/* Returns the last report of that kind, or NULL. A recorder's report ends with its history: a switch back to this
 * cluster begins another history, of which the old points and the old warnings say nothing. */
const struct node_report *node_reports_find(const struct node_reports *reports,
                                            Torc__Wire__ToolReport__Kind kind, uint64_t history);

struct node_reports_status {
    Torc__Wire__ToolReport list[NODE_REPORT_KINDS], *pointers[NODE_REPORT_KINDS];
};
/* Sets `tools` of the reply, which then points into `memory` and `reports`. */
void node_reports_show(const struct node_reports *reports, uint64_t history, uint64_t now_ms,
                       struct node_reports_status *memory, Torc__Wire__StatusReply *reply);

#endif /* TORC_SHARD_NODE_BACKUP_REPORTS_H */
