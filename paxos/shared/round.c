/*
 * Rounds: numbered messages that ask "do you still follow me?". A heartbeat is a
 * round that goes to all members. A round for reads first goes only to as many members as a
 * majority needs, to those that answered most recently. If they do not answer soon, it goes to the
 * others too.
 */
#include "paxos/shared/replica_int.h"

/* A round for reads goes to the other members after heartbeat_interval_ms divided by this. */
enum { WIDEN_DIVISOR = 10 };

/* The next multiple of the heartbeat interval. All groups of a node send heartbeats at these same
 * times, so the node can put them into one message per peer. */
uint64_t replica_next_heartbeat(const struct replica *replica)
{
    uint64_t interval = replica->config.heartbeat_interval_ms;
    return (replica->now_ms / interval + 1) * interval;
}

static void freshness_begin(struct replica *replica, uint64_t round, uint64_t at_ms,
                            uint64_t decided)
{
    if (replica->fresh.round == 0 && at_ms > replica->clock_stopped_ms)
        replica->fresh = (struct replica_fresh){.round = round, .at_ms = at_ms, .decided = decided};
}

void replica_fresh_update(struct replica *replica, uint64_t confirmed)
{
    struct replica_fresh *fresh = &replica->fresh;
    if (fresh->round == 0)
        return;
    if (confirmed >= fresh->round || PAXOS_MUTANT(FRESH_WITHOUT_ROUND))
        fresh->confirmed = true;
    if (!fresh->confirmed || replica->applied < fresh->decided)
        return;
    if (fresh->at_ms > replica->fresh_at_ms)
        replica->fresh_at_ms = fresh->at_ms;
    fresh->round = 0;
}

/* Raises the floors: the slots that every member durably holds as decided, which none will ask for
 * again, and those that a majority of the voters holds. */
static void floor_update(struct replica *replica)
{
    uint64_t least = replica->durable, durable[REPLICA_PEERS_MAX] = {0};
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        durable[i] = i == replica->self           ? replica->durable
                     : replica->peers[i].amnesiac ? 0
                                                  : replica->peers[i].durable;
        bool counts = i != replica->self && (replica->member_mask & replica_mask_of(i)) != 0;
        if (counts && replica->peers[i].durable < least)
            least = replica->peers[i].durable;
    }
    if (least > replica->floor)
        replica->floor = least;
    uint64_t of_majority = replica_quorum_value(durable, replica->quorum);
    if (of_majority > replica->majority_floor)
        replica->majority_floor = of_majority;
}

static void update_confirmed(struct replica *replica)
{
    uint64_t rounds[REPLICA_PEERS_MAX] = {0};
    for (uint32_t i = 0; i < replica->peer_count; i++)
        rounds[i] = i == replica->self ? replica->round : replica->peers[i].round;
    uint64_t confirmed = replica_quorum_value(rounds, replica->quorum);
    if (confirmed <= replica->confirmed)
        return;
    replica->confirmed = confirmed;
    if (confirmed > replica->lease_round_void && replica->round - confirmed < REPLICA_ROUNDS_KEPT)
        replica_lease_renew(replica, replica->round_ms[confirmed % REPLICA_ROUNDS_KEPT]);
    replica_fresh_update(replica, confirmed);
}

/* Until the barrier is decided, this leader's decided slot may miss writes that earlier leaders
 * acknowledged. */
static bool barrier_is_decided(const struct replica *replica)
{
    return replica->decided >= replica->barrier_slot;
}

static void round_begin(struct replica *replica)
{
    TORC_ASSERT(replica->role == CONSENSUS_LEADER);
    replica->round++;
    replica->round_ms[replica->round % REPLICA_ROUNDS_KEPT] = replica->now_ms;
    replica->round_asked = replica_mask_of(replica->self);
    replica_reads_join_round(replica);
    if (barrier_is_decided(replica))
        freshness_begin(replica, replica->round, replica->now_ms, replica->decided);
}

static void heartbeat_send(struct replica *replica, uint32_t member)
{
    const struct replica_peer *peer = &replica->peers[member];
    struct consensus_message *message = replica_send(replica, member, REPLICA_HEARTBEAT);
    message->generation = replica->generation;
    message->decided = replica_visible_slot(replica);
    message->durable = replica->durable;
    message->floor = replica->floor;
    message->majority_floor = replica->majority_floor;
    message->flags = replica->rest_round != 0 ? REPLICA_RESTS : 0;
    message->round = replica->round;
    message->confirmed = replica->confirmed;
    if (barrier_is_decided(replica)) {
        message->echo = peer->answer_ms;
        message->first = message->last = peer->incarnation;
    }
    replica->round_asked |= replica_mask_of(member);
}

static void heartbeat_send_rest(struct replica *replica)
{
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if ((replica->member_mask & ~replica->round_asked & replica_mask_of(i)) != 0)
            heartbeat_send(replica, i);
    }
    replica->widen_at_ms = BASE_NEVER;
}

void replica_round_send(struct replica *replica)
{
    round_begin(replica);
    replica_rest_plan(replica);
    floor_update(replica);
    heartbeat_send_rest(replica);
    update_confirmed(replica);
}

/* The voter that answered the newest round, among those not asked yet. On a tie, the next member in
 * order after this one, so that all leaders on a node ask the same peer. */
static uint32_t most_responsive(const struct replica *replica)
{
    uint32_t best = REPLICA_PEERS_MAX;
    for (uint32_t k = 1; k < replica->peer_count; k++) {
        uint32_t i = (replica->self + k) % replica->peer_count;
        const struct replica_peer *peer = &replica->peers[i];
        if ((replica->voters & ~replica->round_asked & replica_mask_of(i)) == 0 || peer->amnesiac)
            continue;
        if (best == REPLICA_PEERS_MAX || peer->round > replica->peers[best].round)
            best = i;
    }
    return best;
}

void replica_round_for_reads(struct replica *replica)
{
    round_begin(replica);
    while (!replica_quorum_reached(replica->round_asked, replica->quorum)) {
        uint32_t member = most_responsive(replica);
        if (member == REPLICA_PEERS_MAX)
            break;
        heartbeat_send(replica, member);
    }
    replica->widen_at_ms =
        replica->now_ms + 1 + replica->config.heartbeat_interval_ms / WIDEN_DIVISOR;
    update_confirmed(replica);
}

void replica_round_widen(struct replica *replica)
{
    if (replica->now_ms < replica->widen_at_ms)
        return;
    replica->widen_at_ms = BASE_NEVER;
    if (replica->confirmed < replica->round)
        heartbeat_send_rest(replica);
}

static void heartbeat_answer(struct replica *replica, uint32_t from,
                             const struct consensus_message *message)
{
    if (replica->config.lease_ms > 0 && !replica->amnesiac) {
        /* The leader counts its lease from the moment it sent the heartbeat, and subtracts the
         * clock drift. This grant starts later, and is one millisecond longer because clocks are
         * rounded down. So it outlasts the lease. */
        replica->grant_until_ms = replica->now_ms + replica->config.lease_ms + 1;
        replica->grant_to = message->from;
        replica->grant_generation = message->generation;
    }
    struct consensus_message *reply = replica_send(replica, from, REPLICA_HEARTBEAT_REPLY);
    reply->generation = message->generation;
    reply->echo = message->round;
    reply->round = replica->now_ms;
    reply->decided = replica->decided;
    reply->durable = replica_durable_reported(replica);
    reply->flags =
        (replica->amnesiac ? REPLICA_AMNESIAC : 0) | (replica->installing ? REPLICA_INSTALLING : 0);
    if (replica->protocol->describe_match != NULL)
        replica->protocol->describe_match(replica, reply);
}

enum torc_status replica_on_heartbeat(struct replica *replica, uint32_t from,
                                      const struct consensus_message *message)
{
    if (replica_is_outdated(replica, message->generation)) {
        replica_refuse(replica, from, message, 0);
        return TORC_OK;
    }
    replica_follow(replica, from, message->generation);
    if (message->decided > replica->leader_decided)
        replica->leader_decided = message->decided;
    if (message->floor > replica->floor)
        replica->floor = message->floor;
    if (message->majority_floor > replica->majority_floor)
        replica->majority_floor = message->majority_floor;
    if ((message->flags & REPLICA_RESTS) != 0)
        replica_rest_follow(replica);
    replica->protocol->catch_up(replica);
    replica_fresh_update(replica, message->confirmed);
    /* The heartbeat returns this replica's own clock reading. A reading of an earlier incarnation
     * is not comparable with the present clock. */
    if (message->echo != 0 && message->first == replica->config.incarnation)
        freshness_begin(replica, message->round, message->echo, message->decided);
    heartbeat_answer(replica, from, message);
    return TORC_OK;
}

enum torc_status replica_on_heartbeat_reply(struct replica *replica, uint32_t from,
                                            const struct consensus_message *message)
{
    bool same = base_generation_equal(message->generation, replica->generation);
    if (replica->role != CONSENSUS_LEADER || (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)))
        return TORC_STALE;
    if (message->echo > replica->round)
        return same ? TORC_MALFORMED : TORC_STALE;
    struct replica_peer *peer = &replica->peers[from];
    replica_peer_progress(peer, message);
    if (replica->protocol->heartbeat_answered != NULL)
        replica->protocol->heartbeat_answered(replica, from, message);
    if (message->round > peer->answer_ms)
        peer->answer_ms = message->round;
    if ((message->flags & REPLICA_AMNESIAC) != 0) {
        peer->amnesiac = true;
        return TORC_OK;
    }
    peer->heard_ms = replica->now_ms;
    if (message->echo > peer->round) {
        peer->round = message->echo;
        peer->installing = (message->flags & REPLICA_INSTALLING) != 0;
        peer->echo_ms = replica->now_ms;
        if (replica->round - peer->round < REPLICA_ROUNDS_KEPT) {
            peer->echo_ms = replica->round_ms[peer->round % REPLICA_ROUNDS_KEPT];
            peer->trip_ms = replica->now_ms - peer->echo_ms;
        }
        if (peer->trip_ms > replica->config.election_timeout_ms)
            peer->trip_ms = replica->config.election_timeout_ms;
    }
    if (peer->installing) {
        peer->durable = 0;
        replica_rest_end(replica);
    }
    update_confirmed(replica);
    replica_transfer_try(replica);
    return TORC_OK;
}
