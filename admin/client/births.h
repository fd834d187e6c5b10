/*
 * admin/client/births -- tells two clusters with the same id apart, for `status`
 * (docs/adr/0011-birth-of-a-cluster.md).
 *
 * `status` shows the older cluster. Nodes of the younger one count as not answering: their leaders
 * lead groups with the same numbers, and would hide that the older cluster has lost nodes.
 */
#ifndef TORC_ADMIN_CLIENT_BIRTHS_H
#define TORC_ADMIN_CLIENT_BIRTHS_H

#include <stdint.h>

#include "admin/cli/text.h"
#include "lib/base/status.h"
#include "ring/cluster/addresses.h"

struct admin_caller;

struct admin_birth {
    /* Unix time of `init`. 0: the version that made the cluster did not store it. */
    uint64_t made_ms;
    uint64_t hash; /* 0 if unknown. */
};

/* A sentence for each message that shows a birth. */
#define ADMIN_BIRTH_HELP "A birth is a fingerprint that a cluster gets when it is made"

/* Returns "made 2026-01-02T03:04:05Z, birth 0123456789abcdef". */
struct admin_text admin_birth_text(uint64_t made_ms, uint64_t birth);

struct admin_origin {        /* All zero but `status` if the node does not answer. */
    enum torc_status status; /* As for any question (admin/client/call.h). */
    struct admin_birth birth;
    uint64_t map_version;
    uint32_t heard_node; /* If it has no map: a node with a map that has sent it a message. */
};

/* Asks the node at this address to which cluster it belongs. Adds the announced addresses that the node knows to
 * `known`, unless that is NULL. */
struct admin_origin admin_origin_ask(struct admin_caller *caller, const char *address,
                                     unsigned timeout_ms, struct cluster_addresses *known);

#endif /* TORC_ADMIN_CLIENT_BIRTHS_H */
