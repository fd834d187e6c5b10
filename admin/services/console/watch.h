/*
 * admin/services/console/watch -- asks a cluster again and again, and makes the report that the page shows.
 */
#ifndef TORC_ADMIN_SERVICES_CONSOLE_WATCH_H
#define TORC_ADMIN_SERVICES_CONSOLE_WATCH_H

#include "admin/client/view.h"
#include "admin/services/console/meter.h"
#include "admin/services/console/timeline.h"

struct admin_watch { /* It is large: keep it in static memory. */
    struct admin_view view;
    struct admin_timeline timeline;
    struct admin_meter meter;
    json_t *series;
    json_t *slow_commands;
    uint64_t looked_ms; /* Unix time at which the last look began. 0: none has. */
    uint64_t usage_ms;  /* The same for the last question for the usage. */
    uint64_t named_ms;  /* The same for the names of the largest vnodes. */
    uint64_t
        slow_looks; /* So many looks in a row have waited in vain for a node that had just answered. */
    json_t *names;
    struct admin_target_options where;
    uint64_t advised_version; /* That of the map for which the advice has its target. */
    char address[ADMIN_TARGET_ADDRESS_SIZE]; /* The --nodes of suggested commands. */
    json_t *state;    /* The last one in which a node has answered. NULL before the first. */
    json_t *activity; /* The transactions and hot keys of that time. */
};

/* Returns 0, or the exit status after it has printed what is wrong. Close the watch in both cases. */
int admin_watch_open(struct admin_watch *watch, const struct admin_target_options *where);
void admin_watch_close(struct admin_watch *watch);

/* Asks the cluster, which takes seconds if nodes are silent. Returns the report as JSON (page/types.js).
 * The caller frees it. */
char *admin_watch_look(struct admin_watch *watch);
/* Asks the nodes of the last look for the usage of their vnodes, and returns it as admin_console_usage does.
 * Returns NULL if that is not due yet, or no node has answered. Later reports have its time. */
char *admin_watch_usage(struct admin_watch *watch);

#endif /* TORC_ADMIN_SERVICES_CONSOLE_WATCH_H */
