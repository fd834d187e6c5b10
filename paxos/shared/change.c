/*
 * Changes of members (docs/understand/consensus.md, "Changing members").
 *
 * A change is proposed and stored only directly behind the decided entries. So a log has at most
 * one that is not decided, and a replica that has it has everything before it. The members after
 * that change count from the moment it is in the log.
 *
 * A swap of voters is two such changes (paxos/members.h). It needs no rule of its own here, because
 * everything that counts votes does so with `replica->quorum`.
 */
#include "paxos/shared/replica_int.h"

bool replica_entry_members(const struct consensus_entry *entry, struct consensus_members *members)
{
    return entry->kind == CONSENSUS_MEMBERS &&
           consensus_members_read(base_buffer_bytes(entry->value), members) == TORC_OK;
}

static uint32_t mask_of_member(struct replica *replica, const struct consensus_member *member)
{
    return replica_mask_of(replica_peer_add(replica, member->replica, member->node));
}

static struct replica_quorum quorum_of(struct replica *replica,
                                       const struct consensus_members *members)
{
    struct replica_quorum quorum = {0, 0};
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t mask = mask_of_member(replica, &members->list[i]);
        if (consensus_members_votes_in(members, i, CONSENSUS_OLD_VOTERS))
            quorum.old_voters |= mask;
        if (consensus_members_votes_in(members, i, CONSENSUS_NEW_VOTERS))
            quorum.new_voters |= mask;
    }
    return quorum;
}

void replica_members_update(struct replica *replica)
{
    uint64_t s = replica->decided + 1;
    const struct replica_slot *next =
        replica->role == CONSENSUS_CANDIDATE && replica->protocol->candidate_slot != NULL
            ? replica->protocol->candidate_slot(replica, s)
            : replica_window_get(&replica->window, s);
    replica->members = replica->decided_members;
    replica->change_pending =
        next != NULL && replica_entry_members(&next->entry, &replica->members);
    replica->decided_quorum = quorum_of(replica, &replica->decided_members);
    replica->decided_voters =
        replica->decided_quorum.old_voters | replica->decided_quorum.new_voters;
    replica->quorum = quorum_of(replica, &replica->members);
    replica->voters = replica->quorum.old_voters | replica->quorum.new_voters;
    replica->member_mask = 0;
    for (uint32_t i = 0; i < replica->members.count; i++)
        replica->member_mask |= mask_of_member(replica, &replica->members.list[i]);
}

bool replica_is_new(const struct replica *replica)
{
    return (replica->member_mask & ~replica->quorum.old_voters & replica_mask_of(replica->self)) !=
           0;
}

/* A voter whose removal is not decided still stands: the change may be dropped, and the group may
 * then have no other replica that can lead. */
bool replica_stands(const struct replica *replica)
{
    return !replica->amnesiac && !replica->installing &&
           ((replica->voters | replica->decided_voters) & replica_mask_of(replica->self)) != 0;
}

/* ---- The leader ---- */

static bool quorum_answers(const struct replica *replica, const struct consensus_members *members)
{
    uint32_t answering = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!members->list[i].voter)
            continue;
        uint32_t at = replica_member_of(replica, members->list[i].replica);
        if (replica_peer_answers(replica, at) && !replica->peers[at].installing)
            answering |= UINT32_C(1) << i;
    }
    return consensus_members_have_quorum(members, answering);
}

/* Until a change is decided, the group needs a quorum before it and one after it. */
static enum torc_status check_change(const struct replica *replica, const struct base_buffer *value)
{
    struct consensus_members after;
    if (consensus_members_read(base_buffer_bytes(value), &after) != TORC_OK ||
        !consensus_members_follow(&replica->members, &after))
        return TORC_INVALID;
    const struct consensus_member *leader = consensus_members_find(&after, replica->config.replica);
    if (leader == NULL || !leader->voter)
        return TORC_INVALID;
    return quorum_answers(replica, &replica->members) && quorum_answers(replica, &after)
               ? TORC_OK
               : TORC_CONDITION;
}

enum torc_status replica_change(struct replica *replica, struct base_buffer *value)
{
    if (!replica_leads(replica))
        return TORC_NOT_LEADER;
    bool rested = replica->resting; /* Then nobody has answered just now. */
    replica_rest_end(replica);
    if (rested || !replica_serving(replica) || replica->transfer_to != 0 ||
        replica->kept_change != NULL || replica->change_pending)
        return TORC_BUSY;
    enum torc_status status = check_change(replica, value);
    if (status != TORC_OK)
        return status;
    replica->kept_change = base_buffer_ref(value);
    replica_change_try(replica);
    return TORC_OK;
}

void replica_change_try(struct replica *replica)
{
    struct base_buffer *value = replica->kept_change;
    if (value == NULL ||
        (replica->decided < replica->window.last && !PAXOS_MUTANT(CHANGE_AMID_UNCHOSEN)))
        return;
    replica->kept_change = NULL;
    if (check_change(replica, value) == TORC_OK) {
        /* After two changes, a majority may have none of the voters that granted the lease. */
        if (!PAXOS_MUTANT(LEASE_SURVIVES_CHANGE)) {
            replica->lease_until_ms = 0;
            replica->lease_round_void = replica->round;
        }
        replica_propose_entry(replica, (struct consensus_entry){.slot = replica->window.last + 1,
                                                                .kind = CONSENSUS_MEMBERS,
                                                                .value = value});
    }
    base_buffer_unref(value);
}

void replica_change_drop(struct replica *replica)
{
    base_buffer_unref(replica->kept_change);
    replica->kept_change = NULL;
}
