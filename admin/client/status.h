/*
 * admin/client/status -- asks the nodes of a cluster for their status, and finds the leaders of its groups
 * in the answers.
 */
#ifndef TORC_ADMIN_CLIENT_STATUS_H
#define TORC_ADMIN_CLIENT_STATUS_H

#include <stddef.h>
#include <stdint.h>

#include "admin/cli/text.h"
#include "admin/client/births.h"
#include "admin/client/call.h"
#include "admin/client/target.h"
#include "ring/cluster/map.h"

/* A node has reached its peers so long after its start. */
enum { ADMIN_STARTED_MS = 3000 };

struct admin_status_node {
    const char *address;                    /* Borrowed from the target or map_addresses. */
    const struct admin_node_report *report; /* NULL: it did not answer. */
    const char *reason;                     /* Why it did not answer (static memory). */
    enum admin_failure failure;             /* The kind of that reason. */
    uint32_t id;                            /* From the target or the map. 0: unknown. */
    uint32_t proxy;                         /* The node that has forwarded the answer, or 0. */
    struct admin_birth birth;               /* The birth of its cluster. */
    bool younger;                           /* It belongs to a younger cluster with the same id. */
};

struct admin_status {
    struct admin_status_node nodes[ADMIN_TARGET_NODES_MAX];
    size_t count;
    struct wire_id cluster;   /* All zero: unknown, since no node answered. */
    struct admin_birth birth; /* The birth of the oldest cluster with this id that answered. */
    struct cluster_map *map;  /* NULL: no node that answered has one, or it was not asked for. */
    uint32_t former_node;     /* A node that has left the cluster, and still answers. 0: none. */
    /* The addresses of nodes that are in the map and not in the target. */
    char map_addresses[ADMIN_TARGET_NODES_MAX][ADMIN_TARGET_ADDRESS_SIZE];
};

/* Asks every node of the target. */
void admin_status_gather(const struct admin_target *target, struct admin_status *ret_status);
/* Also gets the newest map of any node, and asks the nodes in it that the target does not have. So
 * silent nodes are known with their ids and replicas. Nodes of a younger cluster with the same id
 * count as silent (admin/client/births.h). */
void admin_status_discover(const struct admin_target *target, struct admin_status *ret_status);
void admin_status_free(struct admin_status *status);

/*
 * Removes the answers of nodes that belong to a younger cluster from the status, and marks these
 * nodes. Call it again when more nodes have answered. Returns true if an answer has shown an older
 * cluster than the oldest one known before: the status then has the map of the wrong cluster.
 */
bool admin_births_part(struct admin_status *status);

/* Describes one of the clusters with this id: "made ..., birth ... (node 1, node 2)". */
struct admin_text admin_births_text(const struct admin_status *status,
                                    const struct admin_birth *birth);

/*
 * Visits the nodes that have answered, or all replicas that these report:
 *
 *     for (struct admin_visit at = {0}; admin_status_visit_replica(status, &at);)
 *         printf("node %u has shard %u\n", at.report->node, at.replica->group);
 */
struct admin_visit {
    const struct admin_status_node *node;
    const struct admin_node_report *report;
    const struct admin_replica_report *replica;
    size_t replicas_seen; /* The walk has passed so many replicas of this node. */
};
bool admin_status_visit_node(const struct admin_status *status, struct admin_visit *at);
bool admin_status_visit_replica(const struct admin_status *status, struct admin_visit *at);

/* Returns the newest report of such a service that any node has, or NULL. */
const struct admin_tool_report *admin_status_tool_report(const struct admin_status *status,
                                                         enum admin_tool kind);
/* Whether any node has answered. */
bool admin_status_has_answer(const struct admin_status *status);

/* The node's id, from its answer or the map. 0: unknown. */
uint32_t admin_status_node_id(const struct admin_status_node *node);
/* These find a node by its id, or return NULL. A node that has moved may be listed at two addresses.
 * admin_status_listed takes the first entry; the others take the first with an answer, and allow a NULL status. */
const struct admin_status_node *admin_status_listed(const struct admin_status *status, uint32_t id);
const struct admin_status_node *admin_status_answering(const struct admin_status *status,
                                                       uint32_t id);
const struct admin_node_report *admin_status_report(const struct admin_status *status, uint32_t id);
/* Returns the entry at which the node has answered with its data, even if it is in trouble. NULL: there is none. */
const struct admin_status_node *admin_status_with_data(const struct admin_status *status,
                                                       uint32_t id);
/* Why the node `id` does not report its replica of the group (static memory). NULL: it does. */
const char *admin_status_missing(const struct admin_status *status, uint32_t group, uint32_t id);

/* Whether a node with the cluster id `said` belongs to `cluster`. If that is still unknown, sets it
 * to `said`. */
bool admin_status_belongs(struct wire_id *cluster, const struct wire_id *said);

/* A shard, as the map and the reports show it. Only admin_status_shard decides who leads. */
struct admin_shard {
    uint32_t id;
    const struct cluster_map_group *group; /* NULL: there is no map, or it lacks the shard. */
    /* These are all zero if no replica leads and serves. */
    const struct admin_replica_report *leader;
    const struct admin_node_report *leader_report;
    uint32_t leader_node;
    const char *leader_address; /* NULL also if there is no map, or it lacks the node. */
    /* Tells the size: of the replicas that know it, the one that has applied the most, or else admin_unreported. So
     * a shard has a size without a leader. */
    const struct admin_replica_report *size;
};
struct admin_shard admin_status_shard(const struct admin_status *status, uint32_t id);
/* Visits the shards of the map, from shard 0 on, as admin_status_visit_node does. Without a map, each id up to the
 * highest one that a replica reports may exist. */
bool admin_status_visit_shard(const struct admin_status *status, struct admin_shard *shard);
/* Returns the report of the node that leads shard 0, and so judges the other nodes. NULL: none does. */
const struct admin_node_report *admin_status_judge(const struct admin_status *status);
bool admin_status_is_led(const struct admin_status *status, uint32_t group);
/* Whether that leader is this replica. One that only says that it leads may have been replaced. */
bool admin_status_is_leader(const struct admin_status *status,
                            const struct admin_replica_report *replica);
/* Returns the map's first group without a leader, or NULL. */
const struct cluster_map_group *admin_status_leaderless(const struct admin_status *status);
/* Returns the node's answer if it is up (admin_report_is_up), or NULL. */
const struct admin_node_report *admin_status_up(const struct admin_status *status, uint32_t id);

/* Says why a group from 0 to shard_count is not served. Empty: all
 * groups are served, even if some nodes do not answer. */
struct admin_text admin_status_flaw(const struct admin_status *status, uint32_t shard_count);

/* Whether `torc-admin recover` has begun a recovery, and the newest map does not say that it has ended. */
bool admin_status_has_unfinished_recovery(const struct admin_status *status);

/* The highest group that any replica reports or the map has. */
uint32_t admin_status_group_max(const struct admin_status *status);

#endif /* TORC_ADMIN_CLIENT_STATUS_H */
