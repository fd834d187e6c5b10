/*
 * The way from follower to leader: a canvass (would you promise?), then phase 1 of Paxos.
 *
 *   follower --silence--> CANVASSING --majority says yes--> PROMISING (own promise to disk)
 *        ^                    |                                  |
 *        |<--a leader speaks--+                                  v
 *        |<------- refused by a higher promise, or time ---- PREPARING --majority--> leader
 *
 * A canvass changes no state on the voters. So a replica that cannot win, because it is cut off or
 * lags behind, can ask again and again without disturbing the leader.
 */
#include "paxos/paxos_int.h"

void paxos_step_down(struct paxos *paxos)
{
    if (paxos->role == CONSENSUS_LEADER) {
        paxos->counters.stepped_down++;
        paxos_reads_fail(paxos);
        paxos->load.peer = 0;
        paxos->transfer_to = 0;
        paxos_change_drop(paxos);
        paxos->fresh.round = 0;
    }
    paxos->role = CONSENSUS_FOLLOWER;
    paxos->leader = 0;
    paxos->resend_at_ms = 0;
    paxos->resting = false;
    paxos_window_drop(&paxos->reported, paxos->reported.last);
    paxos_members_update(paxos);
    paxos->election_at_ms = paxos_random_deadline(paxos, paxos->config.election_timeout_ms);
}

void paxos_follow(struct paxos *paxos, uint32_t from, struct base_ballot ballot)
{
    if (base_ballot_compare(ballot, paxos->promised) > 0 && !PAXOS_MUTANT(ACCEPT_KEEPS_PROMISE))
        paxos_promise_raise(paxos, ballot);
    if (paxos->role != CONSENSUS_FOLLOWER)
        paxos_step_down(paxos);
    paxos->leader = paxos->peers[from].replica;
    paxos->candidate = 0;
    paxos->resting = false;
    paxos->heard_ms = paxos->now_ms;
    paxos->election_at_ms = paxos->now_ms + paxos->silence_max_ms;
}

/* True if there is a leader, or a candidate in phase 1, other than `replica`. `replica` itself does
 * not count: it no longer leads if it asks for votes. */
static bool hears_other_leader(const struct paxos *paxos, uint64_t replica)
{
    bool leads = paxos->role == CONSENSUS_LEADER;
    if (leads || (paxos->role == CONSENSUS_CANDIDATE && paxos->stage != PAXOS_CANVASSING))
        return true;
    bool other = (paxos->leader != 0 && paxos->leader != replica) ||
                 (paxos->candidate != 0 && paxos->candidate != replica);
    return other && (PAXOS_MUTANT(LEADER_HEARD_FOREVER) ||
                     paxos->now_ms - paxos->heard_ms < paxos_patience_ms(paxos));
}

void paxos_election_now(struct paxos *paxos)
{
    if (paxos->role == CONSENSUS_FOLLOWER && paxos_stands(paxos) && !hears_other_leader(paxos, 0))
        paxos->election_at_ms = paxos->now_ms;
}

static void canvass_send(struct paxos *paxos, uint32_t member)
{
    struct consensus_message *message = paxos_send(paxos, member, REPLICA_CANVASS);
    message->ballot = paxos->ballot;
    message->round = paxos->canvass;
    message->first = paxos->chosen + 1;
    message->last = message->first;
    message->chosen = paxos->chosen;
}

static void prepare_send(struct paxos *paxos, uint32_t member)
{
    struct consensus_message *message = paxos_send(paxos, member, PAXOS_PREPARE);
    message->ballot = paxos->ballot;
    message->first = paxos->peers[member].promise_next;
    message->last = message->first;
    message->chosen = paxos->chosen;
    if (!base_ballot_is_none(paxos->handover)) {
        message->flags = REPLICA_HANDOVER;
        message->other = paxos->handover;
    }
}

/* Sends the current stage's request to the voters, before and after a change that is not chosen, that
 * have not fully answered it. */
static void ask_voters(struct paxos *paxos)
{
    paxos->resend_at_ms = paxos->now_ms + paxos->config.retransmit_timeout_ms;
    for (uint32_t i = 0; i < paxos->peer_count; i++) {
        if (i == paxos->self ||
            ((paxos->voters | paxos->chosen_voters) & ~paxos->yes_votes & paxos_mask_of(i)) == 0)
            continue;
        if (paxos->stage == PAXOS_CANVASSING)
            canvass_send(paxos, i);
        else if (paxos->stage == PAXOS_PREPARING)
            prepare_send(paxos, i);
    }
}

static struct base_ballot ballot_above_all(const struct paxos *paxos)
{
    return (struct base_ballot){
        .round = paxos->round_max + 1,
        .node = paxos->config.node,
        .incarnation = paxos->config.incarnation,
    };
}

/* Only the promises tell whether a change that is not chosen will stay, so either majority will do. */
static bool canvass_is_won(const struct paxos *paxos)
{
    return paxos_quorum_reached(paxos->yes_votes, paxos->voters) ||
           paxos_quorum_reached(paxos->yes_votes, paxos->chosen_voters);
}

static bool election_is_won(const struct paxos *paxos)
{
    return paxos_quorum_reached(paxos->yes_votes, paxos->voters) &&
           (paxos->voters & paxos_mask_of(paxos->self)) != 0;
}

static void own_promise_durable(struct paxos *paxos)
{
    paxos->stage = PAXOS_PREPARING;
    paxos->yes_votes = paxos_mask_of(paxos->self);
    if (election_is_won(paxos))
        paxos_become_leader(paxos);
    else
        ask_voters(paxos);
}

/* Starts phase 1 with the candidate's own promise. The promise must be durable before any other
 * replica sees the ballot. Otherwise this replica could restart, forget it, and accept entries at a
 * lower ballot. */
static void prepare_begin(struct paxos *paxos, struct base_ballot handover)
{
    TORC_ASSERT(paxos_stands(paxos));
    paxos->ballot = ballot_above_all(paxos);
    paxos->role = CONSENSUS_CANDIDATE;
    paxos->stage = PAXOS_PROMISING;
    paxos->handover = handover;
    paxos->change_reported = false;
    paxos->yes_votes = 0;
    paxos->resend_at_ms = paxos->now_ms + paxos->config.retransmit_timeout_ms;
    paxos_promise_raise(paxos, paxos->ballot);
    paxos_window_fini(&paxos->reported);
    paxos_window_init(&paxos->reported, paxos->allocator, paxos->chosen + 1);
    for (uint32_t i = 0; i < paxos->peer_count; i++)
        paxos->peers[i].promise_next = paxos->chosen + 1;
    if (PAXOS_MUTANT(PREPARE_BEFORE_DURABLE) || PAXOS_MUTANT(BALLOT_REUSED))
        own_promise_durable(paxos);
}

void paxos_election_persisted(struct paxos *paxos)
{
    if (paxos->role == CONSENSUS_CANDIDATE && paxos->stage == PAXOS_PROMISING &&
        paxos->promised_seq <= paxos->seq_persisted)
        own_promise_durable(paxos);
}

static void canvass_begin(struct paxos *paxos)
{
    struct base_ballot none = {.round = 0};
    if (paxos_lease_forbids(paxos, paxos->config.replica, none)) {
        paxos_count_lease_wait(paxos);
        paxos->election_at_ms = paxos->grant_until_ms;
        return;
    }
    paxos->counters.elections_started++;
    paxos->role = CONSENSUS_CANDIDATE;
    paxos->stage = PAXOS_CANVASSING;
    paxos->leader = 0;
    paxos->ballot = ballot_above_all(paxos);
    paxos->resting = false;
    paxos->canvass++;
    paxos->yes_votes = paxos_mask_of(paxos->self);
    paxos->election_at_ms = paxos_random_deadline(paxos, paxos->config.election_timeout_ms);
    if (canvass_is_won(paxos))
        prepare_begin(paxos, none);
    else
        ask_voters(paxos);
}

void paxos_election_tick(struct paxos *paxos)
{
    if (!paxos_stands(paxos))
        return;
    if (paxos->now_ms >= paxos->election_at_ms) {
        if (paxos->role == CONSENSUS_CANDIDATE)
            paxos_step_down(paxos);
        if (paxos_stands(paxos)) /* A reported change may have been its only reason. */
            canvass_begin(paxos);
    } else if (paxos->role == CONSENSUS_CANDIDATE && paxos->now_ms >= paxos->resend_at_ms) {
        ask_voters(paxos);
    }
}

enum torc_status paxos_on_canvass(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message)
{
    if (message->first == 0)
        return TORC_MALFORMED;
    if (paxos->amnesiac)
        return TORC_STALE;
    if (paxos->role == CONSENSUS_LEADER || paxos->leader == message->from)
        paxos_rest_wake(paxos, paxos->now_ms);
    bool heard = hears_other_leader(paxos, message->from);
    bool behind = message->first < paxos->window.first;
    bool granted = paxos_lease_forbids(paxos, message->from, (struct base_ballot){.round = 0});
    bool lower = base_ballot_compare(message->ballot, paxos->promised) <= 0;
    bool yes = !heard && !behind && !granted && !lower;
    if (!yes)
        paxos->counters.canvass_refused++;
    if (behind)
        paxos_election_now(paxos);
    struct consensus_message *reply = paxos_send(paxos, from, REPLICA_CANVASS_REPLY);
    reply->ballot = message->ballot;
    reply->other = paxos->promised;
    reply->echo = message->round;
    reply->chosen = paxos->chosen;
    reply->flags = (yes ? REPLICA_YES : 0) | (behind ? REPLICA_BEHIND : 0);
    return TORC_OK;
}

enum torc_status paxos_on_canvass_reply(struct paxos *paxos, uint32_t from,
                                        const struct consensus_message *message)
{
    bool awaited = paxos->role == CONSENSUS_CANDIDATE && paxos->stage == PAXOS_CANVASSING &&
                   message->echo == paxos->canvass &&
                   base_ballot_equal(message->ballot, paxos->ballot);
    if (!awaited)
        return TORC_STALE;
    if ((message->flags & REPLICA_YES) == 0)
        return TORC_OK;
    paxos->yes_votes |= paxos_mask_of(from);
    if (canvass_is_won(paxos))
        prepare_begin(paxos, (struct base_ballot){.round = 0});
    return TORC_OK;
}

/* Keeps the better of two reports for one slot: a chosen entry, or the one with the higher
 * ballot. */
static void keep_better(struct paxos *paxos, const struct consensus_entry *entry, bool chosen)
{
    if (entry->slot < paxos->reported.first)
        return;
    struct paxos_slot *best = paxos_window_get(&paxos->reported, entry->slot);
    if (best != NULL) {
        if (best->learned)
            return; /* A chosen value beats every ballot. */
        int order = base_ballot_compare(entry->ballot, best->entry.ballot);
        if (!chosen && (PAXOS_MUTANT(LOWEST_BALLOT) ? order >= 0 : order <= 0))
            return;
    }
    paxos_window_put(&paxos->reported, entry)->learned = chosen;
    paxos->change_reported |= entry->kind == CONSENSUS_MEMBERS;
}

/* Learns the reported entries that are chosen, and so which members count. Without a change there is
 * no need: the leader proposes them again. False: this replica has turned out to be no voter. */
static bool follow_reported_members(struct paxos *paxos)
{
    if (!paxos->change_reported && !paxos->change_pending)
        return true;
    uint32_t asked = paxos->voters | paxos->chosen_voters;
    const struct paxos_slot *next;
    while ((next = paxos_window_get(&paxos->reported, paxos->chosen + 1)) != NULL &&
           next->learned) {
        struct consensus_entry entry = next->entry;
        entry.ballot = paxos->promised;
        paxos_entry_put(paxos, &entry, CONSENSUS_RECORD_CHOSEN);
        paxos_chosen_advance(paxos);
    }
    paxos_members_update(paxos);
    if (((paxos->voters | paxos->chosen_voters) & ~asked) != 0)
        paxos->resend_at_ms = paxos->now_ms;
    return paxos_stands(paxos);
}

enum torc_status paxos_on_promise(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message)
{
    bool same = base_ballot_equal(message->ballot, paxos->ballot);
    struct paxos_peer *peer = &paxos->peers[from];
    if (paxos->role != CONSENSUS_CANDIDATE || paxos->stage != PAXOS_PREPARING ||
        (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)) || message->first != peer->promise_next)
        return TORC_STALE;
    if (message->last >= paxos->reported.first + PAXOS_SPAN_MAX)
        return TORC_MALFORMED;
    bool end = (message->flags & PAXOS_END) != 0;
    if (!end && message->last < message->first)
        return TORC_MALFORMED; /* The candidate would ask for the same empty part again, forever. */
    uint64_t chosen = message->chosen + (PAXOS_MUTANT(PROMISE_ONE_TOO_FAR) ? 1 : 0);
    for (uint32_t i = 0; i < message->entry_count; i++)
        keep_better(paxos, &message->entries[i], message->entries[i].slot <= chosen);
    peer->promise_next = message->last + 1;
    if (!follow_reported_members(paxos)) {
        paxos_step_down(paxos);
        return TORC_OK;
    }
    from = paxos_member_of(paxos, message->from); /* New members may have taken its place. */
    if (from == PAXOS_PEERS_MAX)
        return TORC_OK;
    if (!end && !PAXOS_MUTANT(PROMISE_PART_COUNTS)) {
        /* A long report takes many messages. The candidate gives up only when none arrives for a
         * while. */
        paxos->election_at_ms = paxos->now_ms + paxos->silence_max_ms;
        prepare_send(paxos, from);
        return TORC_OK;
    }
    paxos->yes_votes |= paxos_mask_of(from);
    if (election_is_won(paxos))
        paxos_become_leader(paxos);
    return TORC_OK;
}

enum torc_status paxos_on_refused(struct paxos *paxos, uint32_t from,
                                  const struct consensus_message *message)
{
    (void)from;
    bool mine = paxos->role != CONSENSUS_FOLLOWER &&
                base_ballot_equal(message->ballot, paxos->ballot) &&
                base_ballot_compare(message->other, paxos->ballot) > 0;
    if (!mine)
        return TORC_STALE;
    bool led = paxos->role == CONSENSUS_LEADER;
    paxos_step_down(paxos);
    /* One replica promised a higher ballot and so deposed the leader. The leader starts an election
     * at once: the other voters heard it a moment ago and would wait for an election timeout. */
    if (led)
        paxos->election_at_ms =
            paxos->now_ms + base_prng_range(&paxos->prng, 0, paxos->config.heartbeat_interval_ms);
    return TORC_OK;
}

enum torc_status paxos_on_transfer(struct paxos *paxos, uint32_t from,
                                   const struct consensus_message *message)
{
    (void)from;
    if (!paxos_stands(paxos) || paxos->role != CONSENSUS_FOLLOWER ||
        !base_ballot_equal(message->ballot, paxos->promised) ||
        paxos_lease_forbids(paxos, paxos->config.replica, message->ballot))
        return TORC_STALE;
    prepare_begin(paxos, message->ballot);
    return TORC_OK;
}
