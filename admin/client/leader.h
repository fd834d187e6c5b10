/*
 * admin/client/leader -- says which replica leads a group, and chooses the node to ask next in the search for it. Pure.
 */
#ifndef TORC_ADMIN_CLIENT_LEADER_H
#define TORC_ADMIN_CLIENT_LEADER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/generation.h"
#include "lib/wire/torc.pb-c.h"

/* PREVIOUS { */
/* Whether the node answers, has a map, and takes part in the cluster. `reply` may be NULL. */
bool admin_node_is_up(const Torc__Wire__StatusReply *reply);

/* Whether the replica says that it leads and serves. A replaced leader may not have noticed yet, so of several such
 * replicas the one with the highest generation leads. That is all zero if the replica is lost. */
bool admin_replica_leads(const Torc__Wire__ReplicaStatus *replica);
struct base_generation admin_replica_generation(const Torc__Wire__ReplicaStatus *replica);
/* } PREVIOUS */

/*
 * The node `asked` does not lead, and has `named` a leader. Pass 0 if it has named none, or one that the caller
 * cannot reach. Returns the named node, unless the asked node has named itself. Otherwise returns the node that
 * follows `asked` in the circle of `nodes`, which is not empty. A node outside the circle counts as its first.
 */
uint32_t admin_leader_next(const uint32_t *nodes, size_t count, uint32_t asked, uint32_t named);

#endif /* TORC_ADMIN_CLIENT_LEADER_H */
