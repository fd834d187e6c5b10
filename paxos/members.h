/*
 * paxos/members -- the members of a group, as an entry of its log has them:
 *
 *     u8 version (1), u8 count, u64 order; for each member: u64 replica, u32 node, u8 voter
 */
#ifndef TORC_PAXOS_MEMBERS_H
#define TORC_PAXOS_MEMBERS_H

#include <stdbool.h>
#include <stdint.h>

#include "lib/base/bytes.h"
#include "lib/base/status.h"

enum { CONSENSUS_MEMBERS_MAX = 9, CONSENSUS_MEMBERS_SIZE_MAX = 10 + 13 * CONSENSUS_MEMBERS_MAX };

struct consensus_member {
    uint64_t replica; /* Replica id: above 0, never used twice in a cluster. */
    uint32_t node;    /* The node (process) that hosts the replica. */
    bool voter;       /* False: a learner, which receives entries and counts for no majority. */
};

struct consensus_members {
    uint64_t order; /* The driver's own number. Consensus only keeps it. */
    uint32_t count;
    struct consensus_member list[CONSENSUS_MEMBERS_MAX];
};

/* Whether the list is sorted by replica id, has each member on its own node, and has a voter. */
bool consensus_members_valid(const struct consensus_member *list, uint32_t count);
/* NULL: the replica is no member. */
const struct consensus_member *consensus_members_find(const struct consensus_members *members,
                                                      uint64_t replica);
/* Whether at most one learner was added or promoted, or one member removed. Then every majority
 * before shares a voter with every majority after. */
bool consensus_members_follow(const struct consensus_members *before,
                              const struct consensus_members *after);

/* Writes at most CONSENSUS_MEMBERS_SIZE_MAX bytes, and returns their number. */
size_t consensus_members_write(const struct consensus_members *members, uint8_t *at);
/* TORC_MALFORMED: the bytes are not valid members. */
enum torc_status consensus_members_read(struct base_bytes bytes,
                                        struct consensus_members *ret_members) TORC_MUST_CHECK;

#endif /* TORC_PAXOS_MEMBERS_H */
