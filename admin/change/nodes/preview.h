/*
 * admin/change/nodes/preview -- the plan of a command that gives no order, for --dry-run --json. It lets
 * the planners that the command and the cluster use work on a copy of the map. The fields are those of `grow`.
 */
#ifndef TORC_ADMIN_CHANGE_NODES_PREVIEW_H
#define TORC_ADMIN_CHANGE_NODES_PREVIEW_H

#include <jansson.h>

#include "admin/client/discover.h"
#include "admin/client/view.h"

#define ADMIN_PREVIEW_HELP                                                                         \
    "  plan        only with --dry-run: nodes[], replicas[] and bytes, as in `grow`\n"

struct admin_preview {                     /* All zero: nothing moves. */
    const struct admin_discovery *joiners; /* They stay empty. */
    uint32_t emptied;                      /* A node that gives all its replicas up, */
    bool leaves;                           /* and then leaves the cluster. */
    struct cluster_replacement step;
};

/* The caller releases the result with json_decref. */
json_t *admin_preview_json(const struct admin_view *view, struct admin_preview preview);
/* In a dry run, makes that the command's plan. */
void admin_preview(const struct admin_view *view, struct admin_preview preview);

#endif /* TORC_ADMIN_CHANGE_NODES_PREVIEW_H */
