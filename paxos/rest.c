/*
 * An idle group rests: its leader sends few heartbeats, and its followers wait longer for them.
 *
 * A rest only stretches timeouts, so it cannot harm safety. It ends by itself if the leader dies.
 * The driver makes that quick with CONSENSUS_WAKE.
 */
#include "paxos/paxos_int.h"

enum { HEARTBEATS_MISSED_MAX = 3 };

uint64_t paxos_patience_ms(const struct paxos *paxos)
{
    uint64_t rest_ms = paxos->resting ? paxos->config.rest_interval_ms : 0;
    return paxos->config.election_timeout_ms + HEARTBEATS_MISSED_MAX * rest_ms;
}

/* ---- The leader ---- */

static void stop_resting(struct paxos *paxos)
{
    if (paxos->resting)
        paxos->heartbeat_at_ms = paxos->woken_ms = paxos->now_ms;
    paxos->resting = false;
    paxos->rest_round = 0;
}

void paxos_rest_end(struct paxos *paxos)
{
    TORC_ASSERT(paxos->role == CONSENSUS_LEADER);
    paxos->busy_ms = paxos->now_ms;
    stop_resting(paxos);
}

/* Whether a majority answers, and all members that answer have all entries and have seen this round. */
static bool members_are_ready(const struct paxos *paxos, uint64_t round)
{
    uint32_t answering = paxos_mask_of(paxos->self);
    for (uint32_t i = 0; i < paxos->peer_count; i++) {
        const struct paxos_peer *peer = &paxos->peers[i];
        if (i == paxos->self || (paxos->member_mask & paxos_mask_of(i)) == 0 ||
            !paxos_peer_answers(paxos, i))
            continue;
        if (peer->installing || peer->chosen < paxos->window.last || peer->round < round)
            return false;
        answering |= paxos_mask_of(i);
    }
    return paxos_quorum_reached(answering, paxos->voters);
}

void paxos_rest_plan(struct paxos *paxos)
{
    uint64_t interval_ms = paxos->config.rest_interval_ms;
    bool idle = paxos->may_rest && interval_ms > 0 && paxos->applied == paxos->window.last &&
                paxos->read_count == 0 && paxos->transfer_to == 0 &&
                paxos->now_ms - paxos->busy_ms >= paxos->config.election_timeout_ms;
    if (!idle || !members_are_ready(paxos, 0))
        stop_resting(paxos);
    else if (paxos->rest_round == 0)
        paxos->rest_round = paxos->round;
    else if (members_are_ready(paxos, paxos->rest_round))
        paxos->resting = true;
    paxos->heartbeat_at_ms = paxos->resting && idle
                                 ? (paxos->now_ms / interval_ms + 1) * interval_ms
                                 : paxos_next_heartbeat(paxos);
}

/* ---- Followers ---- */

void paxos_rest_follow(struct paxos *paxos)
{
    paxos->resting = true;
    paxos->election_at_ms += paxos_patience_ms(paxos) - paxos->config.election_timeout_ms;
}

void paxos_rest_wake(struct paxos *paxos, uint64_t heard_ms)
{
    TORC_ASSERT(heard_ms <= paxos->now_ms);
    if (paxos->role == CONSENSUS_LEADER) {
        paxos_rest_end(paxos);
    } else if (paxos->resting) {
        paxos->resting = false;
        if (heard_ms > paxos->heard_ms)
            paxos->heard_ms = heard_ms;
        paxos->election_at_ms = paxos->heard_ms + paxos->silence_max_ms;
    }
}
