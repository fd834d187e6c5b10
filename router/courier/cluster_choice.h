/*
 * router/courier/cluster_choice -- chooses the cluster that the courier serves: by the id of the
 * cluster, and by its birth when two have the same id.
 *
 * `init` can run a second time for nodes that have lost their data. Then two clusters have the same
 * id, and the newer one is empty. Their births tell them apart, and the courier serves the older
 * one. When it meets an older one after requests have gone to the younger one, it stops: what
 * clients have written there is missing in the older cluster.
 */
#ifndef TORC_ROUTER_COURIER_CLUSTER_CHOICE_H
#define TORC_ROUTER_COURIER_CLUSTER_CHOICE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/wire/envelope.h"

struct router_birth {
    uint64_t made_ms; /* Unix time of `init`; 0: an earlier release wrote none. */
    uint64_t hash;    /* The hash of the first map; 0: unknown. */
};

enum {
    ROUTER_CLUSTER_CHOICE_TEXT_SIZE = 512,
    ROUTER_CLUSTER_CHOICE_IGNORED_MAX = 8, /* More clusters are ignored silently. */
};

enum router_cluster_verdict {
    ROUTER_CLUSTER_SERVED = 1, /* It is the cluster that is served. */
    ROUTER_CLUSTER_OTHER,      /* It is another one, or the courier has stopped. */
    ROUTER_CLUSTER_OLDER,      /* It is an older one, which is served from now on. The caller has to
                             forget what it knows of the younger one. */
};

struct router_cluster_choice {
    struct wire_id cluster;    /* The id in the settings. */
    struct router_birth birth; /* The birth of the served cluster; all 0: not known yet. */
    /* An older cluster was found after requests had gone to the younger one. */
    bool stopped;
    char text[ROUTER_CLUSTER_CHOICE_TEXT_SIZE];
    char warning[ROUTER_CLUSTER_CHOICE_TEXT_SIZE]; /* About a second cluster, for the operator. */
    bool warned; /* There is a warning that the driver has not read yet. */
    /* Births of clusters about which a warning was given. */
    uint64_t ignored[ROUTER_CLUSTER_CHOICE_IGNORED_MAX];
    size_t ignored_count;
};

void router_cluster_choice_init(struct router_cluster_choice *choice,
                                const struct wire_id *cluster);

/* Notes that a node of a cluster with another id has answered. */
void router_cluster_choice_foreign(struct router_cluster_choice *choice,
                                   const struct wire_id *found);

/* Decides about the cluster of a node that has sent its map. `used`: requests have gone to the
 * served cluster. */
enum router_cluster_verdict router_cluster_choice_judge(struct router_cluster_choice *choice,
                                                        const struct router_birth *found,
                                                        bool used);

/* Why there is no map, or why the courier has stopped. The text changes with the choice. */
const char *router_cluster_choice_text(const struct router_cluster_choice *choice);

#endif /* TORC_ROUTER_COURIER_CLUSTER_CHOICE_H */
