/*
 * The table of the other replicas. A replica answers every other one, also one that its own log does
 * not list: it may lack the change that added the sender, and its answer may be needed for a majority.
 */
#include "paxos/paxos_int.h"

uint32_t paxos_mask_of(uint32_t member)
{
    TORC_ASSERT(member < PAXOS_PEERS_MAX);
    return UINT32_C(1) << member;
}

uint32_t paxos_member_of(const struct paxos *paxos, uint64_t replica)
{
    for (uint32_t i = 0; i < paxos->peer_count; i++) {
        if (paxos->peers[i].replica == replica)
            return i;
    }
    return PAXOS_PEERS_MAX;
}

static bool is_needed(const struct paxos *paxos, uint64_t replica)
{
    return replica == paxos->config.replica || replica == paxos->leader ||
           replica == paxos->load.peer ||
           consensus_members_find(&paxos->members, replica) != NULL ||
           consensus_members_find(&paxos->chosen_members, replica) != NULL;
}

/* Frees the index of a replica that is no member. Its votes must not count for the next one there. */
static uint32_t evict(struct paxos *paxos)
{
    do {
        paxos->peer_next = (paxos->peer_next + 1) % PAXOS_PEERS_MAX;
    } while (is_needed(paxos, paxos->peers[paxos->peer_next].replica));
    uint32_t others = ~paxos_mask_of(paxos->peer_next);
    paxos->yes_votes &= others;
    paxos->round_asked &= others;
    for (uint64_t s = paxos->chosen + 1; s <= paxos->window.last; s++) {
        struct paxos_slot *slot = paxos_window_get(&paxos->window, s);
        if (slot != NULL)
            slot->acks &= others;
    }
    return paxos->peer_next;
}

uint32_t paxos_peer_add(struct paxos *paxos, uint64_t replica, uint32_t node)
{
    uint32_t at = paxos_member_of(paxos, replica);
    if (at < PAXOS_PEERS_MAX)
        return at;
    at = paxos->peer_count < PAXOS_PEERS_MAX ? paxos->peer_count++ : evict(paxos);
    paxos->peers[at] =
        (struct paxos_peer){.replica = replica, .node = node, .promise_next = paxos->chosen + 1};
    return at;
}

bool paxos_peer_answers(const struct paxos *paxos, uint32_t member)
{
    const struct paxos_peer *peer = &paxos->peers[member];
    if (member == paxos->self)
        return true;
    if (peer->amnesiac || peer->round == 0)
        return false;
    return paxos->now_ms - peer->heard_ms < paxos->config.election_timeout_ms ||
           (paxos->resting && peer->round + 1 >= paxos->round);
}
