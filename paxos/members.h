/*
 * paxos/members -- the members of a group, and the changes that may follow each other.
 *
 * A *quorum* is a majority of the voters. A group that replaces a voter by joint consensus has two sets of voters for a
 * moment, and a quorum is then a majority of the old set together with a majority of the new one:
 *
 *                          begin                          finish
 *     A B C, learner D  ──────────▶  A B C and A B D  ───────────▶  A B D
 *                       ◀──────────
 *                          undo
 *
 * So the group survives every failure that both sets survive, at every step. With changes of one voter it would pass
 * through A B C D, which does not survive the loss of C and D (docs/understand/consensus.md, "Swapping voters").
 *
 * An entry of the log has the members as:
 *
 *     u8 version (1), u8 count, u64 order; for each member: u64 replica, u32 node, u8 role
 *     role: 0 learner, 1 voter; from feature level 21 on, 2 joining voter, 3 leaving voter
 */
#ifndef TORC_PAXOS_MEMBERS_H
#define TORC_PAXOS_MEMBERS_H

#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum { CONSENSUS_MEMBERS_MAX = 9, CONSENSUS_MEMBERS_SIZE_MAX = 10 + 13 * CONSENSUS_MEMBERS_MAX };

struct consensus_member {
    uint64_t replica; /* Replica id: above 0, never used twice in a cluster. */
    uint32_t node;    /* The node (process) that hosts the replica. */
    bool voter;       /* False: a learner, which receives entries and counts for no majority. */
};

/* The ids of two voters, of which one is only in the new set and one only in the old set. Both 0: there is no swap.
 *
 * A swap has only one such pair. So a majority of all voters together meets every majority of either set, and code
 * that only has to prove that no other leader exists may count the voters without looking at the swap. */
struct consensus_swap {
    uint64_t joining, leaving;
};

struct consensus_members {
    uint64_t order; /* The driver's own number. Consensus only keeps it. */
    uint32_t count;
    struct consensus_member list[CONSENSUS_MEMBERS_MAX];
    struct consensus_swap swap;
};

static inline bool consensus_members_are_joint(const struct consensus_members *members)
{
    return members->swap.joining != 0;
}

enum consensus_voter_set { CONSENSUS_OLD_VOTERS, CONSENSUS_NEW_VOTERS };

/* Whether list[at] is one of these voters. Without a swap, both sets are the same. */
static inline bool consensus_members_votes_in(const struct consensus_members *members, uint32_t at,
                                              enum consensus_voter_set set)
{
    uint64_t outside = set == CONSENSUS_OLD_VOTERS ? members->swap.joining : members->swap.leaving;
    return members->list[at].voter && members->list[at].replica != outside;
}

struct consensus_tally {
    uint32_t voters, present;
};

/* Counts the set of voters in which fewer are present. Bit i of `present` stands for list[i]. */
static inline struct consensus_tally
consensus_members_tally(const struct consensus_members *members, uint32_t present)
{
    struct consensus_tally tallies[2] = {{0, 0}, {0, 0}};
    for (int set = CONSENSUS_OLD_VOTERS; set <= CONSENSUS_NEW_VOTERS; set++) {
        for (uint32_t i = 0; i < members->count; i++) {
            bool votes = consensus_members_votes_in(members, i, (enum consensus_voter_set)set);
            tallies[set].voters += votes;
            tallies[set].present += votes && (present >> i & 1) != 0;
        }
    }
    /* A swap keeps the number of voters, so the counts can be compared. */
    return tallies[tallies[CONSENSUS_NEW_VOTERS].present < tallies[CONSENSUS_OLD_VOTERS].present];
}

static inline bool consensus_members_have_quorum(const struct consensus_members *members,
                                                 uint32_t present)
{
    struct consensus_tally tally = consensus_members_tally(members, present);
    return 2 * tally.present > tally.voters;
}

/* Whether the list is sorted by replica id, has each member on its own node, and has a voter. */
bool consensus_members_valid(const struct consensus_member *list, uint32_t count);
/* NULL: the replica is no member. */
const struct consensus_member *consensus_members_find(const struct consensus_members *members,
                                                      uint64_t replica);

/* The replica must be a member, and no part of a swap. */
void consensus_members_remove(struct consensus_members *members, uint64_t replica);
/* The joining replica must be a learner, and the leaving one a voter. */
void consensus_members_swap_begin(struct consensus_members *members, struct consensus_swap swap);
/* Removes the leaving voter. */
void consensus_members_swap_finish(struct consensus_members *members);
/* Makes the joining voter a learner again. */
void consensus_members_swap_undo(struct consensus_members *members);

/* Whether `after` is at most one step away: a learner is added or promoted, a member is removed, or a swap begins.
 * During a swap, the only steps are to finish and to undo it. Every quorum before a step then shares a voter with every
 * quorum after it. */
bool consensus_members_follow(const struct consensus_members *before,
                              const struct consensus_members *after);

/* Writes at most CONSENSUS_MEMBERS_SIZE_MAX bytes, and returns their number. */
size_t consensus_members_write(const struct consensus_members *members, uint8_t *at);
/* TORC_MALFORMED: the bytes are not valid members. */
enum torc_status consensus_members_read(struct base_bytes bytes,
                                        struct consensus_members *ret_members) TORC_MUST_CHECK;

#endif /* TORC_PAXOS_MEMBERS_H */
