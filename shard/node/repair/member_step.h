/*
 * shard/node/repair/member_step -- finds the next step that takes the members of a group towards those that
 * the map wants. Stateless, so a new leader goes on where the last one stopped.
 *
 *     in the map ──▶ learner ──▶ has caught up ──▶ voter ──▶ its predecessor is removed
 *
 * A voter is removed only when all replicas that stay are voters, so the group is never short of a
 * copy that it could have had.
 *
 * That holds for a voter C that seems dead, too. The price is a short time with the voters {A, B, C, D}, in which
 * the death of the new D stops the group until C or D is back. Removing C first is worse: if B then loses its disk,
 * {A, B} never has a majority again, even if C returns.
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
