/*
 * shard/node/recover/recover_int -- the functions that the files of this part share.
 */
#ifndef TORC_SHARD_NODE_RECOVER_RECOVER_INT_H
#define TORC_SHARD_NODE_RECOVER_RECOVER_INT_H

#include "shard/node/recover/recover.h"

struct node_outcome { /* As in RecoverReply. The text is static. */
    enum torc_status status;
    const char *text;
};

#define NODE_DONE ((struct node_outcome){TORC_OK, ""})

/* look.c */
/* Whether the replica has a whole state and an undamaged log. */
bool node_replica_is_usable(const struct node_replica *replica);
/* These return `kept` and `time_ms` of ReplicaLook. The replica must be usable. */
uint64_t node_kept_slot(const struct node_core *node, const struct node_replica *replica);
uint64_t node_replica_time(const struct node_core *node, const struct node_replica *replica);
/* Answers TORC_OK, with a description of the node. */
void node_send_look(struct node_core *node, uint64_t route, const Torc__Wire__Recover *request);

/* fence.c */
struct node_outcome node_fence(struct node_core *node, const Torc__Wire__Recover *request);

/* force.c */
/* The node must hold for the request's run. */
struct node_outcome node_force(struct node_core *node, struct node_lifecycle *lifecycle,
                               const Torc__Wire__Recover *request);

#endif /* TORC_SHARD_NODE_RECOVER_RECOVER_INT_H */
