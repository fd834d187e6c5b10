/*
 * Notices that two replicas have decided different entries (docs/understand/node.md#contradicted-logs). Consensus rules
 * that out only while disks keep what they have synced. A voter on an older copy of its disk can help to elect a leader
 * that lacks decided entries, and that leader puts its barrier into one of their slots. So replicas compare barriers.
 *
 * Two replicas that differ ignore each other. Neither can know which data the operator wants, so both keep theirs.
 */
#include <string.h>

#include "paxos/shared/replica_int.h"

/* ---- The list of barriers ---- */

static void remove_at(struct consensus_barriers *barriers, uint32_t at)
{
    TORC_ASSERT(at < barriers->count);
    barriers->count--;
    memmove(&barriers->list[at], &barriers->list[at + 1],
            (barriers->count - at) * sizeof(*barriers->list));
}

static void forget_up_to(struct consensus_barriers *barriers, uint64_t slot)
{
    while (barriers->count > 0 && barriers->list[0].slot <= slot)
        remove_at(barriers, 0);
    if (slot > barriers->after)
        barriers->after = slot;
}

void consensus_barriers_note(struct consensus_barriers *barriers,
                             const struct consensus_entry *entry)
{
    bool is_barrier = entry->kind == CONSENSUS_BARRIER;
    if (is_barrier && barriers->count == CONSENSUS_BARRIERS_MAX)
        forget_up_to(barriers, barriers->list[0].slot);
    uint32_t at = barriers->count;
    while (at > 0 && barriers->list[at - 1].slot >= entry->slot)
        at--;
    if (at < barriers->count && barriers->list[at].slot == entry->slot)
        remove_at(barriers, at);
    if (!is_barrier || entry->slot <= barriers->after)
        return;
    memmove(&barriers->list[at + 1], &barriers->list[at],
            (barriers->count - at) * sizeof(*barriers->list));
    barriers->list[at] = (struct consensus_barrier){entry->slot, entry->origin};
    barriers->count++;
}

/* The newest record of an applied slot has the decided entry, unless the log is damaged or has dropped the slot. */
void replica_barriers_recover(struct replica *replica, const struct consensus_boot *boot)
{
    bool is_known = boot->barriers != NULL && !boot->amnesiac && !boot->installing;
    if (is_known)
        replica->barriers = *boot->barriers;
    forget_up_to(&replica->barriers, is_known ? boot->compacted : boot->applied);
}

/* ---- Sending ---- */

/* Replicas with the same newest barrier have the same entries. So under a steady leader no message has a summary. */
static bool needs_summary(const struct replica *replica, const struct consensus_message *message)
{
    if (!base_generation_equal(replica->barrier, message->generation) ||
        replica->contradicting != 0)
        return true;
    if (replica->role != CONSENSUS_LEADER)
        return false;
    uint32_t to = replica_member_of(replica, message->to);
    return to == REPLICA_PEERS_MAX || !replica->peers[to].has_barrier;
}

void replica_summarize(const struct replica *replica, struct consensus_message *message)
{
    if (!needs_summary(replica, message))
        return;
    message->summary =
        (struct consensus_summary){.slot = replica->handed_out, .barrier.origin = replica->barrier};
    for (uint32_t i = 0; i < replica->barriers.count; i++) {
        if (base_generation_equal(replica->barriers.list[i].origin, replica->barrier))
            message->summary.barrier.slot = replica->barriers.list[i].slot;
    }
}

/* ---- Receiving ---- */

/* Whether a log that had reached `barrier.origin` by `barrier.slot` cannot be the summary's log. A generation without
 * a node proves nothing: the driver has made it up for the entries before the first barrier. */
static bool lacks(struct consensus_summary summary, struct consensus_barrier barrier)
{
    return barrier.origin.node != 0 && barrier.slot <= summary.slot &&
           base_generation_compare(barrier.origin, summary.barrier.origin) > 0;
}

/* True only with proof. A replica may be too far behind to know, and then the other one finds the proof. */
static bool contradicts(const struct replica *replica, struct consensus_summary theirs)
{
    const struct consensus_barriers *barriers = &replica->barriers;
    bool has_their_barrier = false;
    for (uint32_t i = 0; i < barriers->count; i++) {
        if (lacks(theirs, barriers->list[i]))
            return true;
        has_their_barrier |= barriers->list[i].slot == theirs.barrier.slot &&
                             base_generation_equal(barriers->list[i].origin, theirs.barrier.origin);
    }
    if (theirs.barrier.slot > barriers->after && theirs.barrier.slot <= replica->handed_out)
        return !has_their_barrier;
    /* Even without a list, the longer of two logs cannot end with the older barrier. */
    struct consensus_summary own = {.slot = replica->handed_out,
                                    .barrier.origin = replica->barrier};
    uint64_t their_slot = theirs.barrier.slot != 0 ? theirs.barrier.slot : theirs.slot;
    return lacks(theirs, (struct consensus_barrier){own.slot, own.barrier.origin}) ||
           lacks(own, (struct consensus_barrier){their_slot, theirs.barrier.origin});
}

bool replica_compare(struct replica *replica, uint32_t from,
                     const struct consensus_message *message)
{
    const struct consensus_summary *theirs = &message->summary;
    uint32_t sender = replica_mask_of(from);
    replica->peers[from].has_barrier =
        theirs->slot == 0 && base_generation_equal(message->generation, replica->generation);
    if (theirs->slot == 0)
        return (replica->contradicting & sender) == 0;
    bool has_proof = contradicts(replica, *theirs);
    if (!has_proof && base_generation_equal(theirs->barrier.origin, replica->barrier))
        replica->contradicting &= ~sender; /* One of the two has got its right disk back. */
    else if (has_proof || (message->flags & REPLICA_CONTRADICTED) != 0)
        replica->contradicting |= sender;
    return (replica->contradicting & sender) == 0;
}

uint32_t replica_contradicted_by(const struct replica *replica)
{
    uint32_t members = replica->contradicting & replica->member_mask;
    for (uint32_t i = 0; members != 0 && i < replica->peer_count; i++) {
        if ((members & replica_mask_of(i)) != 0)
            return replica->peers[i].node;
    }
    return 0;
}
