/*
 * shard/node/repair/member_step -- finds the next step that takes the members of a group towards those that
 * the map wants. Stateless, so a new leader goes on where the last one stopped.
 *
 *     in the map ──▶ learner ──▶ its log has caught up ──▶ swap begins ──▶ its log has the swap ──▶ swap is finished
 *                       ▲                                      │
 *                       └─────────── it fails meanwhile ───────┘
 *
 * A successor gets its vote in exchange for a predecessor's, by joint consensus (paxos/members.h). So the group keeps
 * its number of voters, and no host or zone ever has more of them than it has before or afterwards.
 */
#ifndef TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H
#define TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H

#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "paxos/consensus.h"

struct shard_member_facts { /* The leader's knowledge. */
    uint64_t leader;
    const struct cluster_map *map; /* For the hosts and zones of nodes. */
    const struct cluster_map_group *wanted;
    const struct consensus_members *members;
    const struct consensus_progress *progress; /* One for each member, in their order. */
    uint64_t caught_up_slot; /* A learner whose synced log has this slot may vote. */
    bool swap_is_overdue;    /* The members have been joint for too long. */
};

enum shard_member_action {
    SHARD_MEMBERS_STAY = 0,  /* They are as wanted, or `obstacle` says what they wait for. */
    SHARD_MEMBERS_CHANGE,    /* Propose `members`. */
    SHARD_MEMBERS_HAND_OVER, /* The leader itself is the next to leave. */
};

struct shard_member_step {
    enum shard_member_action action;
    struct consensus_members members;
    enum wire_trouble obstacle;
};

struct shard_member_step shard_member_step(const struct shard_member_facts *facts);

/* Whether a report of these applied members would change the map. The map never hears of a swap that is
 * under way, since it has only one set of voters. */
bool shard_members_are_news(const struct consensus_members *members,
                            const struct cluster_map_group *wanted);

#endif /* TORC_SHARD_NODE_REPAIR_MEMBER_STEP_H */
