/*
 * admin/inspect/status/order -- shows the cluster's order, and what the leader of the
 * placement group says about its progress.
 */
#ifndef TORC_ADMIN_INSPECT_STATUS_ORDER_H
#define TORC_ADMIN_INSPECT_STATUS_ORDER_H

#include <jansson.h>

#include "admin/cli/report.h"
#include "admin/cli/text.h"
#include "admin/client/status.h"
#include "admin/inspect/status/problems.h"
#include "admin/inspect/status/screen.h"
#include "ring/cluster/map.h"
#include "ring/order/verdict.h"

#define ADMIN_ORDER_JSON_HELP                                                                      \
    "  order       the last order, or null: number, kind (its command), title, began_ms,\n"        \
    "              state (running, cancelling, done, cancelled or stopped), joining[],\n"          \
    "              leaving[] and dead[] (nodes), shards; while it is under way, else null:\n"      \
    "              step, wait, text, blocked, waited_ms, bytes_left, left_ms\n"

enum { ADMIN_ORDER_WORD_SIZE = 32, ADMIN_ORDER_LINE_SIZE = ADMIN_TEXT_SIZE };

struct admin_order_progress {
    char step[ADMIN_ORDER_WORD_SIZE], wait_name[ADMIN_ORDER_WORD_SIZE], text[ADMIN_TEXT_SIZE];
    enum order_wait wait; /* NONE also if this version does not know the name. */
    uint32_t subject;
    uint64_t bytes_left, left_ms, waited_ms; /* 0: not known. */
    bool is_for_nodes, keeps_shards;         /* These tell the kind of the order. */
    bool is_blocked;
    bool lacks_room; /* Some copies wait for room, while others may continue. */
};

/* The progress by the leader's report, or by a verdict of the caller's own. */
void admin_status_order_progress(const struct admin_status *status,
                                 const struct cluster_order *order,
                                 struct admin_order_progress *ret_progress);
/* The same for an order whose steps a command takes itself. */
void admin_status_order_verdict(const struct admin_status *status,
                                const struct order_verdict *verdict,
                                struct admin_order_progress *ret_progress);

/* The title is such as "replace db2 with db4". */
struct admin_text admin_status_order_title(const struct cluster_map *map,
                                           const struct cluster_order *order);
/* The step, the work or the obstacle, and what is left. */
struct admin_text admin_status_order_line(const struct admin_order_progress *progress);
/* The commands that follow and end the order. */
struct admin_text admin_status_order_hint(const struct cluster_order *order);

/* Prints nothing unless an order is under way. */
void admin_status_order_show(const struct admin_status *status, struct admin_screen *screen);
json_t *admin_status_order_json(const struct admin_status *status);
/* An order that has waited for long is a problem. */
void admin_status_order_judge(const struct admin_status *status, struct admin_health *health);

/* Whether an order is under way that fills or empties the node. */
bool admin_status_order_has_node(const struct cluster_map *map, uint32_t node);

#endif /* TORC_ADMIN_INSPECT_STATUS_ORDER_H */
