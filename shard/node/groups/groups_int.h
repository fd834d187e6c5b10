/*
 * shard/node/groups/groups_int -- the state of this part, and the functions that its files share.
 */
#ifndef TORC_SHARD_NODE_GROUPS_GROUPS_INT_H
#define TORC_SHARD_NODE_GROUPS_GROUPS_INT_H

#include "shard/node/groups/groups.h"

struct node_leader { /* The leader of a group that has no replica here. */
    uint32_t group, node;
    uint64_t heard_ms;
    uint64_t guessed_ms; /* When a large message was first sent there since then. 0: none was. */
};

struct node_replica_groups { /* Each replica with consensus has one. */
    uint64_t ran_ms;         /* Its last turn. */
    bool may_rest;           /* As consensus was last told. */
    uint32_t stretch_ms;     /* The same. */
    /* While it rests: when its next turn is due, so that no turn of the node has to ask. */
    bool rests;
    uint64_t rests_until_ms;
    uint64_t unserving_ms; /* Its last turn in which it did not serve as the leader. */
};

struct node_groups {
    struct node_core *node;
    uint64_t round_min; /* The highest round that a replica which has ended here promised. */
    struct node_leader *leaders; /* Ascending by group. All these groups are in the map. */
    size_t leader_count, leaders_capacity;
    struct node_removed_answer *removed_answers; /* Delivered to leaders here in the next turn. */
    size_t removed_answer_count, removed_answers_capacity;
};

/* answer_for_removed.c */
/* Answers a question of a leader here to a group that was removed. */
void node_answer_for_removed(struct node_groups *groups,
                             const struct shard_leader_message *question);
/* The result is valid until the next answer is added. */
struct shard_leader_message node_removed_answer_at(struct node_groups *groups, size_t index);
void node_removed_answers_free(struct node_groups *groups);

/* leaders.c */
/* Forgets the leaders of groups that have left the map. */
void node_leaders_prune(struct node_groups *groups);
/* Sends a message from the leader of a group here to the leader of another group. Called as
 * `message` of shard_turn. */
void node_leader_says(struct node_groups *groups, const struct shard_leader_message *message);

#endif /* TORC_SHARD_NODE_GROUPS_GROUPS_INT_H */
