/*
 * admin/cli/decision -- shows a decision of the cluster map (ring/cluster/balancing.h) as text and as JSON.
 */
#ifndef TORC_ADMIN_CLI_DECISION_H
#define TORC_ADMIN_CLI_DECISION_H

#include <jansson.h>

#include "admin/cli/text.h"
#include "ring/cluster/decision.h"

/* For --help, below the line that names the field. */
#define ADMIN_DECISION_FIELDS_HELP                                                                 \
    "    number, time_ms  counts from 1; Unix time\n"                                              \
    "    cause            operator, automatic, grow, shrink or cancel\n"                           \
    "    moves, count     vnodes, replicas or leaders; how many\n"                                 \
    "    bytes            the size of their data\n"                                                \
    "    by               vnodes, size or load\n"                                                  \
    "    subject          the shard (if vnodes move) or node furthest above its share, or null\n"  \
    "    before, after    the subject's multiple of its share, and the highest planned; or null\n" \
    "    lasted_ms        for how long automatic balancing had seen the imbalance\n"               \
    "    text             all that as a sentence\n"

/* Returns "decision 7 at 2026-01-02T03:04:05Z: " and the sentence of ring/cluster/decision.h. */
struct admin_text admin_decision_text(const struct cluster_decision *decision);

/* Return the fields above. A recommendation has no number. */
json_t *admin_decision_json(const struct cluster_decision *decision);
json_t *admin_recommendation_json(const struct cluster_decision *decision);

#endif /* TORC_ADMIN_CLI_DECISION_H */
