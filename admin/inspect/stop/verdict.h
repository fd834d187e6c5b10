/*
 * admin/inspect/stop/verdict -- decides whether some nodes and routers may stop now. It asks no node, and prints nothing.
 * README.md has the rules and their reasons.
 */
#ifndef TORC_ADMIN_INSPECT_STOP_VERDICT_H
#define TORC_ADMIN_INSPECT_STOP_VERDICT_H

#include "admin/cli/text.h"
#include "admin/client/routers.h"
#include "admin/client/view.h"

/* The values are exit statuses. */
enum admin_stop_answer {
    ADMIN_STOP_YES = 0,
    ADMIN_STOP_NOT_NOW = 3,
    ADMIN_STOP_NEVER = 4, /* Waiting does not help: the cluster has too few replicas or routers. */
};

struct admin_stop_subject {
    uint32_t nodes[CLUSTER_MAP_NODES_MAX]; /* The ids of the nodes that would stop. */
    size_t node_count;
    /* Whether this router would stop too. NULL: no router would. */
    bool (*has_router)(const void *context, const struct admin_router *router);
    const void *context;
    uint64_t settle_ms; /* Another node or router counts only after it has run for so long. */
};

/* How far the leaders had applied their logs a moment ago. A replica that has come as far has caught up. */
struct admin_stop_marks {
    struct {
        uint32_t group;
        uint64_t applied;
    } list[CLUSTER_GROUPS_MAX];
    size_t count;
};

struct admin_stop_verdict {
    enum admin_stop_answer answer;
    /* For programs: "ok", "no_leader", "no_majority", "too_few_replicas", "last_router" or "not_reserved". */
    const char *reason;
    uint32_t group_count; /* The groups that forbid the stop. `why` is about one of them. */
    struct admin_text why;
};

bool admin_stop_has_node(const struct admin_stop_subject *subject, uint32_t node);

void admin_stop_mark(const struct admin_view *view, struct admin_stop_marks *ret_marks);

/* `marks` are of an earlier state of the view. */
void admin_stop_judge(const struct admin_view *view, const struct admin_routers *routers,
                      const struct admin_stop_marks *marks,
                      const struct admin_stop_subject *subject,
                      struct admin_stop_verdict *ret_verdict);

#endif /* TORC_ADMIN_INSPECT_STOP_VERDICT_H */
