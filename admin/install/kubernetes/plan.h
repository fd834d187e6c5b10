/*
 * admin/install/kubernetes/plan -- chooses the next step that brings a StatefulSet of nodes to the wanted size. Pure.
 *
 * The choice depends only on what the cluster and Kubernetes say now, so the controller may die after any step.
 * No step stops the pod of a member, and no step deletes a volume unless its own node says that it has left.
 */
#ifndef TORC_ADMIN_INSTALL_KUBERNETES_PLAN_H
#define TORC_ADMIN_INSTALL_KUBERNETES_PLAN_H

#include <stdint.h>

#include "ring/cluster/map.h"

enum { ADMIN_KUBE_PODS_MAX = CLUSTER_MAP_NODES_MAX };

enum admin_kube_pod {
    ADMIN_KUBE_SILENT, /* The map lacks the pod's address, and no node answers there. */
    ADMIN_KUBE_BLANK,  /* Its node has no map yet. */
    ADMIN_KUBE_MEMBER, /* The map has its address. Its node may be down, or may have lost its volume. */
    ADMIN_KUBE_EMPTY, /* A member that answers and has no replica, as after an interrupted `grow`. */
    ADMIN_KUBE_LEFT,  /* Its node has left the cluster, and other nodes have all its data. */
    ADMIN_KUBE_FOREIGN, /* Its node is no member, and may have data that the cluster lacks. */
};

struct admin_kube_facts {
    uint32_t wanted;   /* How many nodes the cluster should have. */
    uint32_t replicas; /* How many pods the StatefulSet has. */
    bool is_made;      /* A node has a map, and `init` has stored the keys and the password. */
    bool is_recorded;  /* Kubernetes has the note that this cluster was made once. */
    bool is_old;       /* The map is below TORC_LEVEL_SERVED. */
    bool has_leader;   /* The leader of shard 0 answers, so the map is the newest one. */
    bool has_order;    /* A grow, shrink or replacement is under way. */
    bool has_outsider; /* A member has an address that belongs to no pod. */
    enum admin_kube_pod pods[ADMIN_KUBE_PODS_MAX]; /* By their ordinals. */
};

enum admin_kube_action {
    ADMIN_KUBE_DONE,
    ADMIN_KUBE_WAIT,   /* For `reason`. If `pods` marks some, the reason is about those. */
    ADMIN_KUBE_SCALE,  /* Give the StatefulSet `replicas`. */
    ADMIN_KUBE_INIT,   /* Make the cluster of `pods`. */
    ADMIN_KUBE_RECORD, /* Note in Kubernetes that the cluster was made. */
    ADMIN_KUBE_WATCH,  /* Follow the order that is under way. */
    ADMIN_KUBE_RELEASE, /* Delete the volumes of `pods`, scale to `replicas`, and restart those that remain. */
    ADMIN_KUBE_GROW,   /* Give `pods` their share. */
    ADMIN_KUBE_SHRINK, /* Move all data off `pods`. */
};

struct admin_kube_step {
    enum admin_kube_action action;
    uint32_t replicas;
    bool pods[ADMIN_KUBE_PODS_MAX];
    const char *reason; /* Static memory. */
};

struct admin_kube_step admin_kube_plan(const struct admin_kube_facts *facts);

#endif /* TORC_ADMIN_INSTALL_KUBERNETES_PLAN_H */
