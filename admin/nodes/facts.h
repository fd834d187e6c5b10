/*
 * admin/nodes/facts -- gathers the input of the plans for replicas and leaders (cluster/facts.h) from a cluster,
 * and shows their figures.
 */
#ifndef TORC_ADMIN_NODES_FACTS_H
#define TORC_ADMIN_NODES_FACTS_H

#include <jansson.h>

#include "admin/client/usage.h"
#include "admin/client/view.h"
#include "cluster/facts.h"

#define ADMIN_FACTS_BY_OPTION(target)                                                              \
    {                                                                                              \
        "--by", ADMIN_OPTION_TEXT, "MEASURE", "size, load or vnodes (as `rebalance --by` chose)",  \
            target, 0, 0                                                                           \
    }

#define ADMIN_FACTS_FIELDS_HELP                                                                    \
    "  by          size, load, or vnodes: by numbers, also for lack of data or load\n"             \
    "  nodes[]     node, and its before, after and share: in bytes, reads per minute or numbers\n"

struct admin_facts { /* It is large, and points into itself and the view. */
    struct cluster_facts facts;
    struct cluster_shard_facts shards[CLUSTER_GROUPS_MAX];
    struct cluster_disk disks[CLUSTER_MAP_NODES_MAX];
    uint32_t unsized; /* A shard with a leader whose size no node knows. 0: there is none. */
};

/* Reads the value of --by, or takes the map's choice if `text` is NULL. Returns 0, or 2 after it has printed
 * what is wrong. */
int admin_facts_read_by(const char *text, const struct cluster_map *map,
                        enum cluster_measure *ret_by);
/* Returns the options with which tools plan. */
struct cluster_plan_options admin_facts_options(enum cluster_measure by);

/* `reply` may be NULL. */
struct cluster_disk admin_facts_disk(const Torc__Wire__StatusReply *reply);
/* Returns why the replica, which may be NULL, should not lead: the end of a sentence about its node. NULL: it
 * may lead. */
const char *admin_facts_obstacle(const struct admin_view *view,
                                 const struct cluster_map_replica *replica);

/* A moving vnode counts at its target. Without `usage`, no shard has load, and the sizes are those of the
 * status. A shard without a leader stays. */
void admin_facts_of(const struct admin_view *view, const struct admin_ring_usage *usage,
                    struct admin_facts *ret_facts);
/* Does that with the usage that the measure needs. Returns 0, or 1 after it has printed what is unknown. */
int admin_facts_gather(const struct admin_view *view, enum cluster_measure by,
                       struct admin_facts *ret_facts);

/* Prints a row for each node, and says so if the plan did not go by `asked`. `things` is "replicas" or
 * "leaders". */
void admin_facts_print(FILE *out, const struct cluster_map *map,
                       const struct cluster_plan_figures *figures, enum cluster_measure asked,
                       const char *things);
/* Tells the operator of a command that counts replicas if the cluster has chosen another measure. */
void admin_facts_advise(FILE *out, const struct cluster_map *map);
/* Returns the fields of ADMIN_FACTS_FIELDS_HELP. */
json_t *admin_facts_json(const struct cluster_map *map, const struct cluster_plan_figures *figures);

#endif /* TORC_ADMIN_NODES_FACTS_H */
