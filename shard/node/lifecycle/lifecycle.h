/*
 * shard/node/lifecycle/lifecycle -- keeps the replicas of a node and the map in step: takes the first
 * map, builds and deletes replicas as the map wants, and tells the map what the groups own.
 */
#ifndef TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_H
#define TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_H

#include "shard/node/core/core.h"
#include "shard/node/groups/groups.h"
#include "shard/node/lifecycle/recovery.h"

struct node_lifecycle; /* Opaque. */

/* The arguments are borrowed. */
struct node_lifecycle *node_lifecycle_new(struct node_core *node, struct node_groups *groups);
void node_lifecycle_free(struct node_lifecycle *lifecycle);
/* Adds the replicas that the log of an earlier process has. TORC_DAMAGED: a REPLICA record or a state
 * does not decode, and the node must be freed. */
enum torc_status node_lifecycle_recover(struct node_lifecycle *lifecycle,
                                        const struct shard_recovery *recovery) TORC_MUST_CHECK;
/* Call it for each new map. */
void node_lifecycle_map_changed(struct node_lifecycle *lifecycle);
/* Call it before the core frees a replica. */
void node_lifecycle_forget(struct node_lifecycle *lifecycle, struct node_replica *replica);
/* When one of the turns below is due. Ask after the last of them: each may give the others work. */
uint64_t node_lifecycle_wake_at(const struct node_lifecycle *lifecycle);

/* init.c */
void node_handle_init(struct node_lifecycle *lifecycle, uint64_t route,
                      const struct wire_envelope *envelope, const Torc__Wire__Init *init);
/* The number with which the node has to start again. 0: it keeps its number. */
uint32_t node_given_number(const struct node_lifecycle *lifecycle);

/* renewal.c */
/* Gives up the first map if `torc-admin init` has asked for that and no client ever wrote to this
 * node. Not NULL: the map is given up, and the node does nothing any more. */
const struct shard_renewal *node_renewal_turn(struct node_lifecycle *lifecycle);

/* births.c */
/* Goes on with a birth whose REPLICA record is durable now. */
void node_birth_stored(struct node_lifecycle *lifecycle, struct node_replica *replica);
/* Builds the replicas that the map wants here, as far as that is due. */
void node_births_turn(struct node_lifecycle *lifecycle);
/* Takes the next step towards the one replica of `group`, which a recovery builds here without the map. Deletes
 * the node's other replica of the group first. Returns the replica once it has consensus: it is stopped, and
 * has no state. NULL: call again later. */
struct node_replica *node_build_empty(struct node_lifecycle *lifecycle,
                                      const struct cluster_map_group *group);
/* Has births that wait try again no later than at this time. */
void node_births_retry_by(struct node_lifecycle *lifecycle, uint64_t at_ms);

/* lost.c */
/* Whether the map has a replica of the group here that never votes again. */
bool node_replica_is_lost(const struct node_core *node, const struct cluster_map_group *group);

/* publish.c */
/* Tells the placement group which vnodes the groups led here own, until the map has them. */
void node_publish_turn(struct node_lifecycle *lifecycle);
/* Call it when a replica has given up its state: the next state counts its vnodes anew. */
void node_publish_forget(struct node_replica *replica);

/* closing.c */
/* Asks the placement group to remove the groups that are led here and have closed. */
void node_closing_turn(struct node_lifecycle *lifecycle);

/* removals.c */
/* Call this when records of a replica that has ended are durable. */
void node_removal_stored(struct node_lifecycle *lifecycle, const struct shard_batch_part *part);
/* Ends removed replicas and deletes their data, as far as that is due. */
void node_removals_turn(struct node_lifecycle *lifecycle);

#endif /* TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_H */
