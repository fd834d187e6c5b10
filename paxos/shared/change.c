/*
 * Changes of members (docs/understand/consensus.md, "Changing members").
 *
 * A change is proposed and stored only directly behind the decided entries. So a log has at most
 * one that is not decided, and a replica that has it has everything before it. The members after
 * that change count from the moment it is in the log.
 */
#include "paxos/shared/replica_int.h"

bool replica_entry_members(const struct consensus_entry *entry, struct consensus_members *members)
{
    return entry->kind == CONSENSUS_MEMBERS &&
           consensus_members_read(base_buffer_bytes(entry->value), members) == TORC_OK;
}

static uint32_t mask_of_members(struct replica *replica, const struct consensus_members *members,
                                bool voters_only)
{
    uint32_t mask = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t at = replica_peer_add(replica, members->list[i].replica, members->list[i].node);
        if (members->list[i].voter || !voters_only)
            mask |= replica_mask_of(at);
    }
    return mask;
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
    replica->decided_voters =
        mask_of_members(replica, &replica->decided_members, true /* voters_only */);
    replica->member_mask = mask_of_members(replica, &replica->members, false /* voters_only */);
    replica->voters = mask_of_members(replica, &replica->members, true /* voters_only */);
}

/* A voter whose removal is not decided still stands: the change may be dropped, and the group may
 * then have no other replica that can lead. */
bool replica_stands(const struct replica *replica)
{
    return !replica->amnesiac && !replica->installing &&
           ((replica->voters | replica->decided_voters) & replica_mask_of(replica->self)) != 0;
}

/* ---- The leader ---- */

static bool majority_answers(const struct replica *replica, const struct consensus_members *members)
{
    uint32_t voters = 0, answering = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!members->list[i].voter)
            continue;
        uint32_t at = replica_member_of(replica, members->list[i].replica);
        voters++;
        answering += replica_peer_answers(replica, at) && !replica->peers[at].installing;
    }
    return answering >= replica_quorum_size(voters);
}

/* Until a change is decided, the group needs a majority before it and one after it. */
static enum torc_status check_change(const struct replica *replica, const struct base_buffer *value)
{
    struct consensus_members after;
    if (consensus_members_read(base_buffer_bytes(value), &after) != TORC_OK ||
        !consensus_members_follow(&replica->members, &after) ||
        consensus_members_find(&after, replica->config.replica) == NULL)
        return TORC_INVALID;
    return majority_answers(replica, &replica->members) && majority_answers(replica, &after)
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
