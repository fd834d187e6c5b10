/*
 * admin/inspect/rehearse/forecast -- works out what a cluster would do if some nodes failed now, for good.
 *
 * It plays the part of the placement group's leader on a copy of the map: the cluster's own functions plan the
 * successors (ring/plan/nodes/disks.h) and change the map (ring/cluster/nodes.h). Nodes that are down already stay down.
 * It asks no node, and prints nothing.
 */
#ifndef TORC_ADMIN_INSPECT_REHEARSE_FORECAST_H
#define TORC_ADMIN_INSPECT_REHEARSE_FORECAST_H

#include "admin/client/view.h"

/* Why a replica gets no successor. */
enum admin_wait {
    ADMIN_WAIT_NONE = 0,
    ADMIN_WAIT_MAJORITY,  /* Its group has no majority. */
    ADMIN_WAIT_PLACEMENT, /* The placement group has none, so the map cannot change. */
    ADMIN_WAIT_OPERATOR,  /* replace_after is 0. */
    ADMIN_WAIT_NODE,      /* No node is free and has room. */
    ADMIN_WAIT_SPREAD,    /* Each such node would break the rule for hosts and zones. */
    ADMIN_WAIT_MEMBERS,   /* Its group must first finish building other replicas. */
    ADMIN_WAIT_ROOM,      /* The disks of the free nodes have too little room for it. */
    ADMIN_WAIT_COUNT
};

/* A replica that is rebuilt, or that needs a successor and waits. */
struct admin_forecast_replica {
    uint32_t group;
    uint32_t from; /* The node that loses the replica. 0: the copy was ordered before the loss. */
    uint32_t to;   /* 0: it waits. */
    enum admin_wait wait;
    bool knows_bytes;
    uint64_t bytes; /* An estimate of the keys and values that are copied. */
};

struct admin_forecast_node {
    bool is_gone;      /* It is lost, or down already. */
    uint32_t rebuilds; /* Replicas that it gets. */
    uint64_t bytes;    /* Their size, with that of the replicas that wait for room on it. */
    uint64_t missing;  /* The room that its disk lacks for them. */
};

struct admin_forecast { /* It is large: keep it in static memory. */
    struct admin_forecast_node nodes[CLUSTER_MAP_NODES_MAX]; /* In the order of the view's map, */
    bool stops[CLUSTER_GROUPS_MAX];                          /* like its groups. */
    struct admin_forecast_replica replicas[CLUSTER_GROUPS_MAX * CLUSTER_REPLICAS_MAX];
    size_t replica_count;
    uint32_t stop_count, rebuild_count, wait_count, full_count;
    uint64_t replace_after_ms;
    /* From the loss until the first copy begins, and until the last one ends. The copies go at the rates that
     * even busy nodes allow. */
    uint64_t begins_ms, ends_ms;
};

/* `lost` has the order of the map's nodes. */
void admin_forecast_make(const struct admin_view *view, const bool lost[CLUSTER_MAP_NODES_MAX],
                         struct admin_forecast *ret_forecast);

#endif /* TORC_ADMIN_INSPECT_REHEARSE_FORECAST_H */
