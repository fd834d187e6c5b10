/*
 * admin/change/nodes/facts -- reads the measure of a plan for replicas or leaders, and shows the plan's figures
 * (ring/plan/nodes/facts.h).
 */
#ifndef TORC_ADMIN_CHANGE_NODES_FACTS_H
#define TORC_ADMIN_CHANGE_NODES_FACTS_H

#include <jansson.h>

#include "admin/client/facts.h"

#define ADMIN_FACTS_BY_OPTION(target)                                                              \
    {                                                                                              \
        "--by", ADMIN_OPTION_TEXT, "MEASURE", "size, load or vnodes (as `rebalance --by` chose)",  \
            target, 0, 0                                                                           \
    }

#define ADMIN_FACTS_FIELDS_HELP                                                                    \
    "  by          size, load, or vnodes: by numbers, also for lack of data or load\n"             \
    "  nodes[]     node, and its before, after and share: in bytes, reads per minute or numbers\n"

/* Reads the value of --by. Returns 0, or 2 after it has printed what is wrong. */
int admin_facts_read_by(const char *text, enum cluster_measure *ret_by);

/* Prints a row for each node, and says so if the plan did not go by `asked`. `things` is "replicas" or
 * "leaders". */
void admin_facts_print(FILE *out, const struct cluster_map *map,
                       const struct cluster_plan_figures *figures, enum cluster_measure asked,
                       const char *things);
/* Tells the operator of a command that counts replicas if the cluster has chosen another measure. */
void admin_facts_advise(FILE *out, const struct cluster_map *map);
/* Returns the fields of ADMIN_FACTS_FIELDS_HELP. */
json_t *admin_facts_json(const struct cluster_map *map, const struct cluster_plan_figures *figures);

#endif /* TORC_ADMIN_CHANGE_NODES_FACTS_H */
