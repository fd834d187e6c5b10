/*
 * Changes of members (docs/consensus.md, "Changing members").
 *
 * A change is proposed and accepted only directly behind the chosen entries. So a log has at most one
 * that is not chosen, and a replica that has it has everything before it. The members after that
 * change count from the moment it is in the log.
 */
#include "paxos/paxos_int.h"

bool paxos_entry_members(const struct consensus_entry *entry, struct consensus_members *members)
{
    return entry->kind == CONSENSUS_MEMBERS &&
           consensus_members_read(base_buffer_bytes(entry->value), members) == TORC_OK;
}

static uint32_t mask_of_members(struct paxos *paxos, const struct consensus_members *members,
                                bool voters_only)
{
    uint32_t mask = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        uint32_t at = paxos_peer_add(paxos, members->list[i].replica, members->list[i].node);
        if (members->list[i].voter || !voters_only)
            mask |= paxos_mask_of(at);
    }
    return mask;
}

void paxos_members_update(struct paxos *paxos)
{
    /* A candidate counts by the entry that it would propose again, which may be a reported one. */
    uint64_t s = paxos->chosen + 1;
    const struct paxos_slot *next = paxos->role == CONSENSUS_CANDIDATE
                                        ? paxos_best_slot(paxos, s)
                                        : paxos_window_get(&paxos->window, s);
    paxos->members = paxos->chosen_members;
    paxos->change_pending = next != NULL && paxos_entry_members(&next->entry, &paxos->members);
    paxos->chosen_voters = mask_of_members(paxos, &paxos->chosen_members, true /* voters_only */);
    paxos->member_mask = mask_of_members(paxos, &paxos->members, false /* voters_only */);
    paxos->voters = mask_of_members(paxos, &paxos->members, !PAXOS_MUTANT(LEARNER_COUNTED));
    if (PAXOS_MUTANT(CHANGE_BY_OLD_MEMBERS)) {
        paxos->voters = paxos->chosen_voters;
        paxos->member_mask |= paxos->voters;
    }
}

/* A voter whose removal is not chosen still stands: the change may be dropped, and the group may then
 * have no other replica that can lead. */
bool paxos_stands(const struct paxos *paxos)
{
    return !paxos->amnesiac && !paxos->installing &&
           ((paxos->voters | paxos->chosen_voters) & paxos_mask_of(paxos->self)) != 0;
}

/* ---- The leader ---- */

static bool majority_answers(const struct paxos *paxos, const struct consensus_members *members)
{
    uint32_t voters = 0, answering = 0;
    for (uint32_t i = 0; i < members->count; i++) {
        if (!members->list[i].voter)
            continue;
        uint32_t at = paxos_member_of(paxos, members->list[i].replica);
        voters++;
        answering += paxos_peer_answers(paxos, at) && !paxos->peers[at].installing;
    }
    return answering >= paxos_quorum_size(voters);
}

/* Until a change is chosen, the group needs a majority before it and one after it. */
static enum torc_status check_change(const struct paxos *paxos, const struct base_buffer *value)
{
    struct consensus_members after;
    if (consensus_members_read(base_buffer_bytes(value), &after) != TORC_OK ||
        !consensus_members_follow(&paxos->members, &after) ||
        consensus_members_find(&after, paxos->config.replica) == NULL)
        return TORC_INVALID;
    return majority_answers(paxos, &paxos->members) && majority_answers(paxos, &after)
               ? TORC_OK
               : TORC_CONDITION;
}

enum torc_status paxos_change(struct paxos *paxos, struct base_buffer *value)
{
    if (paxos->role != CONSENSUS_LEADER)
        return TORC_NOT_LEADER;
    bool rested = paxos->resting; /* Then nobody has answered just now. */
    paxos_rest_end(paxos);
    if (rested || !paxos_serving(paxos) || paxos->transfer_to != 0 || paxos->kept_change != NULL ||
        paxos->change_pending)
        return TORC_BUSY;
    enum torc_status status = check_change(paxos, value);
    if (status != TORC_OK)
        return status;
    paxos->kept_change = base_buffer_ref(value);
    paxos_change_try(paxos);
    return TORC_OK;
}

void paxos_change_try(struct paxos *paxos)
{
    struct base_buffer *value = paxos->kept_change;
    if (value == NULL ||
        (paxos->chosen < paxos->window.last && !PAXOS_MUTANT(CHANGE_AMID_UNCHOSEN)))
        return;
    paxos->kept_change = NULL;
    if (check_change(paxos, value) == TORC_OK) {
        /* After two changes, a majority may have none of the voters that granted the lease. */
        if (!PAXOS_MUTANT(LEASE_SURVIVES_CHANGE)) {
            paxos->lease_until_ms = 0;
            paxos->lease_round_void = paxos->round;
        }
        paxos_propose_entry(paxos, (struct consensus_entry){.slot = paxos->window.last + 1,
                                                            .kind = CONSENSUS_MEMBERS,
                                                            .value = value});
    }
    base_buffer_unref(value);
}

void paxos_change_drop(struct paxos *paxos)
{
    base_buffer_unref(paxos->kept_change);
    paxos->kept_change = NULL;
}
