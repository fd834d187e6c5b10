/*
 * Rounds: numbered messages that ask "have you promised a ballot above mine?". A heartbeat is a
 * round that goes to all members. A round for reads first goes only to as many members as a
 * majority needs, to those that answered most recently. If they do not answer soon, it goes to the
 * others too.
 */
#include "paxos/paxos_int.h"

/* A round for reads goes to the other members after heartbeat_interval_ms divided by this. */
enum { WIDEN_DIVISOR = 10 };

/* The next multiple of the heartbeat interval. All groups of a node send heartbeats at these same
 * times, so the node can put them into one message per peer. */
uint64_t paxos_next_heartbeat(const struct paxos *paxos)
{
    uint64_t interval = paxos->config.heartbeat_interval_ms;
    return (paxos->now_ms / interval + 1) * interval;
}

static void freshness_begin(struct paxos *paxos, uint64_t round, uint64_t at_ms, uint64_t chosen)
{
    if (paxos->fresh.round == 0 && at_ms > paxos->clock_stopped_ms)
        paxos->fresh = (struct paxos_fresh){.round = round, .at_ms = at_ms, .chosen = chosen};
}

void paxos_fresh_update(struct paxos *paxos, uint64_t confirmed)
{
    struct paxos_fresh *fresh = &paxos->fresh;
    if (fresh->round == 0)
        return;
    if (confirmed >= fresh->round || PAXOS_MUTANT(FRESH_WITHOUT_ROUND))
        fresh->confirmed = true;
    if (!fresh->confirmed || paxos->applied < fresh->chosen)
        return;
    if (fresh->at_ms > paxos->fresh_at_ms)
        paxos->fresh_at_ms = fresh->at_ms;
    fresh->round = 0;
}

/* Raises the floors: the slots that every member durably holds as chosen, which none will ask for
 * again, and those that a majority of the voters holds. */
static void floor_update(struct paxos *paxos)
{
    uint64_t least = paxos->durable, durable[PAXOS_PEERS_MAX] = {0};
    uint32_t members = PAXOS_MUTANT(FLOOR_WITHOUT_LEARNERS) ? paxos->voters : paxos->member_mask;
    for (uint32_t i = 0; i < paxos->peer_count; i++) {
        durable[i] = i == paxos->self           ? paxos->durable
                     : paxos->peers[i].amnesiac ? 0
                                                : paxos->peers[i].durable;
        bool counts = i != paxos->self && (members & paxos_mask_of(i)) != 0;
        if (PAXOS_MUTANT(FLOOR_WITHOUT_SILENT))
            counts &= paxos->now_ms - paxos->peers[i].heard_ms < paxos->config.election_timeout_ms;
        if (counts && paxos->peers[i].durable < least)
            least = paxos->peers[i].durable;
    }
    if (least > paxos->floor)
        paxos->floor = least;
    uint64_t of_majority = paxos_quorum_value(durable, paxos->voters);
    if (of_majority > paxos->majority_floor)
        paxos->majority_floor = of_majority;
}

static void update_confirmed(struct paxos *paxos)
{
    uint64_t rounds[PAXOS_PEERS_MAX] = {0};
    for (uint32_t i = 0; i < paxos->peer_count; i++)
        rounds[i] = i == paxos->self ? paxos->round : paxos->peers[i].round;
    uint64_t confirmed = paxos_quorum_value(rounds, paxos->voters);
    if (confirmed <= paxos->confirmed)
        return;
    paxos->confirmed = confirmed;
    if (confirmed > paxos->lease_round_void && paxos->round - confirmed < PAXOS_ROUNDS_KEPT)
        paxos_lease_renew(paxos, paxos->round_ms[confirmed % PAXOS_ROUNDS_KEPT]);
    paxos_fresh_update(paxos, confirmed);
}

/* Until the barrier is chosen, this leader's chosen index may miss writes that earlier leaders
 * acknowledged. */
static bool barrier_is_chosen(const struct paxos *paxos)
{
    return paxos->chosen >= paxos->barrier_slot;
}

static void round_begin(struct paxos *paxos)
{
    TORC_ASSERT(paxos->role == CONSENSUS_LEADER);
    paxos->round++;
    paxos->round_ms[paxos->round % PAXOS_ROUNDS_KEPT] = paxos->now_ms;
    paxos->round_asked = paxos_mask_of(paxos->self);
    paxos_reads_join_round(paxos);
    if (barrier_is_chosen(paxos))
        freshness_begin(paxos, paxos->round, paxos->now_ms, paxos->chosen);
}

static void heartbeat_send(struct paxos *paxos, uint32_t member)
{
    const struct paxos_peer *peer = &paxos->peers[member];
    struct consensus_message *message = paxos_send(paxos, member, REPLICA_HEARTBEAT);
    message->ballot = paxos->ballot;
    message->chosen = paxos->chosen;
    message->durable = paxos->durable;
    message->floor = paxos->floor;
    message->majority_floor = paxos->majority_floor;
    message->flags = paxos->rest_round != 0 ? REPLICA_RESTS : 0;
    message->round = paxos->round;
    message->confirmed = paxos->confirmed;
    if (barrier_is_chosen(paxos)) {
        message->echo = peer->answer_ms;
        message->first = message->last = peer->incarnation;
    }
    paxos->round_asked |= paxos_mask_of(member);
}

static void heartbeat_send_rest(struct paxos *paxos)
{
    for (uint32_t i = 0; i < paxos->peer_count; i++) {
        if ((paxos->member_mask & ~paxos->round_asked & paxos_mask_of(i)) != 0)
            heartbeat_send(paxos, i);
    }
    paxos->widen_at_ms = 0;
}

void paxos_round_send(struct paxos *paxos)
{
    round_begin(paxos);
    paxos_rest_plan(paxos);
    floor_update(paxos);
    heartbeat_send_rest(paxos);
    update_confirmed(paxos);
}

/* The voter that answered the newest round, among those not asked yet. On a tie, the next member in
 * order after this one, so that all leaders on a node ask the same peer. */
static uint32_t most_responsive(const struct paxos *paxos)
{
    uint32_t best = PAXOS_PEERS_MAX;
    for (uint32_t k = 1; k < paxos->peer_count; k++) {
        uint32_t i = (paxos->self + k) % paxos->peer_count;
        const struct paxos_peer *peer = &paxos->peers[i];
        if ((paxos->voters & ~paxos->round_asked & paxos_mask_of(i)) == 0 || peer->amnesiac)
            continue;
        if (best == PAXOS_PEERS_MAX || peer->round > paxos->peers[best].round)
            best = i;
    }
    return best;
}

void paxos_round_for_reads(struct paxos *paxos)
{
    round_begin(paxos);
    while (!paxos_quorum_reached(paxos->round_asked, paxos->voters)) {
        uint32_t member = most_responsive(paxos);
        if (member == PAXOS_PEERS_MAX)
            break;
        heartbeat_send(paxos, member);
    }
    paxos->widen_at_ms = paxos->now_ms + 1 + paxos->config.heartbeat_interval_ms / WIDEN_DIVISOR;
    update_confirmed(paxos);
}

void paxos_round_widen(struct paxos *paxos)
{
    if (paxos->widen_at_ms == 0 || paxos->now_ms < paxos->widen_at_ms)
        return;
    paxos->widen_at_ms = 0;
    if (paxos->confirmed < paxos->round)
        heartbeat_send_rest(paxos);
}

static void heartbeat_answer(struct paxos *paxos, uint32_t from,
                             const struct consensus_message *message)
{
    if (paxos->config.lease_ms > 0 && !paxos->amnesiac) {
        /* The leader counts its lease from the moment it sent the heartbeat, and subtracts the
         * clock drift. This grant starts later, and is one millisecond longer because clocks are
         * rounded down. So it outlasts the lease. */
        paxos->grant_until_ms = paxos->now_ms + paxos->config.lease_ms + 1;
        paxos->grant_to = message->from;
        paxos->grant_ballot = message->ballot;
    }
    struct consensus_message *reply = paxos_send(paxos, from, REPLICA_HEARTBEAT_REPLY);
    reply->ballot = message->ballot;
    reply->echo = message->round;
    reply->round = paxos->now_ms;
    reply->chosen = paxos->chosen;
    reply->durable = paxos_durable(paxos);
    reply->flags =
        (paxos->amnesiac ? REPLICA_AMNESIAC : 0) | (paxos->installing ? REPLICA_INSTALLING : 0);
}

enum torc_status paxos_on_heartbeat(struct paxos *paxos, uint32_t from,
                                    const struct consensus_message *message)
{
    if (base_ballot_compare(message->ballot, paxos->promised) < 0) {
        paxos_refuse(paxos, from, message, 0);
        return TORC_OK;
    }
    paxos_follow(paxos, from, message->ballot);
    if (message->chosen > paxos->leader_chosen)
        paxos->leader_chosen = message->chosen;
    if (message->floor > paxos->floor)
        paxos->floor = message->floor;
    if (message->majority_floor > paxos->majority_floor)
        paxos->majority_floor = message->majority_floor;
    if ((message->flags & REPLICA_RESTS) != 0)
        paxos_rest_follow(paxos);
    paxos_learn(paxos);
    paxos_fresh_update(paxos, message->confirmed);
    /* The heartbeat returns this replica's own clock reading. A reading of an earlier incarnation
     * is not comparable with the present clock. */
    if (message->echo != 0 && message->first == paxos->config.incarnation)
        freshness_begin(paxos, message->round, message->echo, message->chosen);
    heartbeat_answer(paxos, from, message);
    return TORC_OK;
}

enum torc_status paxos_on_heartbeat_reply(struct paxos *paxos, uint32_t from,
                                          const struct consensus_message *message)
{
    bool same = base_ballot_equal(message->ballot, paxos->ballot);
    if (paxos->role != CONSENSUS_LEADER || (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)))
        return TORC_STALE;
    if (message->echo > paxos->round)
        return same ? TORC_MALFORMED : TORC_STALE;
    struct paxos_peer *peer = &paxos->peers[from];
    if (message->chosen > peer->chosen)
        peer->chosen = message->chosen;
    if (message->durable > peer->durable)
        peer->durable = message->durable;
    if (message->round > peer->answer_ms)
        peer->answer_ms = message->round;
    if ((message->flags & REPLICA_AMNESIAC) != 0) {
        peer->amnesiac = true;
        return TORC_OK;
    }
    peer->heard_ms = paxos->now_ms;
    if (message->echo > peer->round) {
        peer->round = message->echo;
        peer->installing = (message->flags & REPLICA_INSTALLING) != 0;
        if (paxos->round - peer->round < PAXOS_ROUNDS_KEPT)
            peer->trip_ms = paxos->now_ms - paxos->round_ms[peer->round % PAXOS_ROUNDS_KEPT];
        if (peer->trip_ms > paxos->config.election_timeout_ms)
            peer->trip_ms = paxos->config.election_timeout_ms;
    }
    if (peer->installing) {
        peer->durable = 0;
        paxos_rest_end(paxos);
    }
    update_confirmed(paxos);
    paxos_transfer_try(paxos);
    return TORC_OK;
}
