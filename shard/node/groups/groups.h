/*
 * shard/node/groups/groups -- runs the replicas of a node, and carries the messages between the
 * leaders of their groups.
 */
#ifndef TORC_SHARD_NODE_GROUPS_GROUPS_H
#define TORC_SHARD_NODE_GROUPS_GROUPS_H

#include "shard/node/core/core.h"
#include "shard/snapshot/start.h"

struct node_groups; /* Opaque. */

/* Has the outputs of all groups in the core's turn come here. The core is borrowed. */
struct node_groups *node_groups_new(struct node_core *node);
void node_groups_free(struct node_groups *groups);
void node_groups_map_changed(struct node_groups *groups);
/* Frees this part's state of the replica. */
void node_groups_forget(struct node_groups *groups, struct node_replica *replica);
/* When the next replica is due. */
uint64_t node_groups_wake_at(const struct node_groups *groups);

/* run.c */
/* Opens the state and starts consensus with what the log has. TORC_DAMAGED: the state does not
 * decode; also the statuses of shard_group_new. After a failure the replica must be freed with the node. */
enum torc_status node_start_replica(struct node_groups *groups, struct node_replica *replica,
                                    const struct consensus_boot *boot) TORC_MUST_CHECK;
/* Closes the state, so that a snapshot may overwrite it. False: not now. */
bool node_give_up_state(struct node_core *node, struct node_replica *replica);
/* Opens the state that an installation has written and flushed. */
void node_take_installed_state(struct node_core *node, struct node_replica *replica,
                               const struct snapshot_start *start);
/* Ends the replica, and answers all clients that still wait for it. */
void node_end_replica(struct node_groups *groups, struct node_replica *replica);
/* For how long a leader that serves has done so. */
uint64_t node_replica_serving_ms(const struct node_core *node, const struct node_replica *replica);
/* Whether a stopped replica is a follower that has nothing left to store or to apply. */
bool node_replica_is_at_rest(const struct node_replica *replica);
/* Starts consensus and state of a stopped replica anew, from its rows and from the entries that it has not
 * applied. Those up to `decided` count as decided. The group must be idle. If the state does not open, the
 * replica has a trouble that stays. */
void node_restart_replica(struct node_core *node, struct node_replica *replica, uint64_t decided);
/* When the replica's next turn is due. */
uint64_t node_replica_wake_at(const struct node_core *node, const struct node_replica *replica);
/* Runs one turn of a replica with consensus: its timers, its requests and its decided entries. The
 * replica may find that it is damaged, and that of the placement group may bring a new map. */
void node_run_replica(struct node_core *node, struct node_replica *replica,
                      struct consensus_info *ret_info);

/* settle.c */
/* Answers REPORT or SETTLE of the run for which the node holds. */
void node_settle_receive(struct node_core *node, uint64_t route,
                         const Torc__Wire__Recover *request);

/* leaders.c */
void node_receive_transaction(struct node_groups *groups, const struct node_peer *peer,
                              const Torc__Wire__Transaction *body, struct base_bytes payload);
void node_receive_move(struct node_groups *groups, const struct node_peer *peer,
                       const Torc__Wire__Move *body, struct base_bytes payload);
/* Delivers the answers for removed groups to the leaders that asked. These must have finished their
 * turns. */
void node_removed_answers_turn(struct node_groups *groups);

#endif /* TORC_SHARD_NODE_GROUPS_GROUPS_H */
