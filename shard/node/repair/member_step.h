/*
 * shard/node/repair/member_step -- finds the next step that takes the members of a group towards those that
 * the map wants. Stateless, so a new leader goes on where the last one stopped.
 *
 *     in the map ──▶ learner ──▶ has caught up ──▶ voter ──▶ its predecessor is removed
 *
 * A voter is removed only when all replicas that stay are voters, so the group is never short of a
 * copy that it could have had.
 *
 * A voter that is gone for good is the exception: it leaves as soon as its successor has caught up, just before the
 * promotion. With A and B alive and C gone, a majority of {A, B, C, D} needs D too, so the death of D would stop the
 * group. A majority of {A, B} needs only those two, as {A, B, C} did.
 *
 * That order is not better for a voter that may return. If B then lost its disk between the two changes, {A, B}
 * would never have a majority again, whereas {A, B, C, D} has one when C is back.
 */
#ifndef TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H
#define TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H

#include "ring/cluster/map.h"
#include "paxos/consensus.h"

struct shard_member_facts { /* The leader's knowledge. */
    uint64_t leader;
    const struct cluster_map_group *wanted;
    const struct consensus_members *members;
    const struct consensus_progress *progress; /* One for each member, in their order. */
    uint64_t caught_up_slot;                   /* A learner that has this slot may vote. */
    /* For each member: the cluster does not expect its node back. */
    bool is_given_up[CONSENSUS_MEMBERS_MAX];
};

enum shard_member_action {
    SHARD_MEMBERS_STAY = 0,  /* They are as wanted, or `obstacle` says what they wait for. */
    SHARD_MEMBERS_CHANGE,    /* Propose `members`. */
    SHARD_MEMBERS_HAND_OVER, /* The leader itself is the next to leave. */
};

struct shard_member_step {
    enum shard_member_action action;
    struct consensus_members members;
    const char *obstacle; /* Static text, or NULL. */
};

struct shard_member_step shard_member_step(const struct shard_member_facts *facts);

/* Whether a report of these applied members would change the map. */
bool shard_members_are_news(const struct consensus_members *members,
                            const struct cluster_map_group *wanted);

#endif /* TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H */
