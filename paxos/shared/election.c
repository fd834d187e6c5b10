/*
 * The way from follower to leader: a canvass (would you vote for me?), then the real votes. The
 * protocol says what a request for a vote has, and whether a voter grants it.
 *
 *   follower --silence--> CANVASSING --majority says yes--> VOTING (own vote to disk)
 *        ^                    |                                  |
 *        |<--a leader speaks--+                                  v
 *        |<--- refused by a higher generation, or time ---- REQUESTING --majority--> leader
 *
 * A canvass changes no state on the voters. So a replica that cannot win, because it is cut off or
 * lags behind, can ask again and again without disturbing the leader.
 *
 * Each vote needs a sync, which may take much longer than the election timeout. A new try would only queue
 * more syncs behind that one. So the timers do not count the time in which a vote is being stored: the voter
 * neither stands nor supports a canvass meanwhile, and tells its candidate to wait (docs/understand/consensus.md#slow-logs).
 */
#include "paxos/shared/replica_int.h"

enum { QUICK_TRIES = 2, BACKOFF_MS_MAX = 1000 };

/* Votes with large entries can fill a queue that delays the election itself beyond its timeout, and each new try
 * sends them again. So tries get longer after the first ones. */
static uint64_t backoff_ms(const struct replica *replica)
{
    uint64_t count =
        replica->leaderless_count - base_earlier(replica->leaderless_count, QUICK_TRIES);
    return base_earlier(count * replica->config.election_timeout_ms, BACKOFF_MS_MAX);
}

uint64_t replica_vote_deadline(const struct replica *replica)
{
    return replica->now_ms + replica->silence_max_ms + backoff_ms(replica);
}

void replica_generation_raise(struct replica *replica, struct base_generation generation)
{
    TORC_ASSERT(base_generation_compare(generation, replica->highest) > 0);
    bool own = replica->role == CONSENSUS_CANDIDATE &&
               base_generation_equal(generation, replica->generation);
    if (replica->role != CONSENSUS_FOLLOWER && !own)
        replica_step_down(replica);
    replica->highest = replica->followed = generation;
    replica->highest_seq = replica_seq_next(replica);
    replica->highest_ms = replica->now_ms;
    replica_record(replica, CONSENSUS_RECORD_GENERATION,
                   &(struct consensus_entry){.generation = generation});
    if (generation.round > replica->round_max)
        replica->round_max = generation.round;
    /* The old leader's decided slot says nothing about the entries of the new generation. */
    replica->leader_decided = 0;
    replica_catch_up_cancel(replica);
    replica->leader = replica->missed = 0;
    replica->candidate = 0;
    replica->resting = false;
    replica->fresh.round = 0;
    uint64_t timeout_ms = replica->config.election_timeout_ms;
    replica->election_at_ms = replica_random_deadline(replica, replica->config.election_timeout_ms);
    /* Clients wait while a dead leader is missed, so the first try has only a third of the usual spread. */
    replica->silence_max_ms =
        timeout_ms + (replica->election_at_ms - replica->now_ms - timeout_ms) / 3;
    replica->leaderless_count++;
    replica->election_at_ms += backoff_ms(replica);
}

void replica_refuse(struct replica *replica, uint32_t member,
                    const struct consensus_message *message, uint32_t flags)
{
    /* A refusal would depose the leader that hands over to this replica. The followers would then miss its
     * heartbeats, and elect a rival before this replica's own vote is durable. */
    if (replica_stores_own_vote(replica) &&
        base_generation_equal(message->generation, replica->handover))
        return;
    struct consensus_message *reply = replica_send(replica, member, REPLICA_REFUSED);
    reply->generation = message->generation;
    reply->other = replica->highest;
    reply->decided = replica->decided;
    reply->flags = flags;
}

bool replica_is_outdated(const struct replica *replica, struct base_generation generation)
{
    return replica->protocol->compare(generation, replica->highest) < 0;
}

void replica_catch_up_cancel(struct replica *replica)
{
    if (replica->protocol->catch_up_cancel != NULL)
        replica->protocol->catch_up_cancel(replica);
}

void replica_step_down(struct replica *replica)
{
    if (replica->role == CONSENSUS_LEADER) {
        replica->counters.stepped_down++;
        replica_reads_fail(replica);
        replica->load.peer = 0;
        replica->transfer_to = 0;
        replica->is_muted = false;
        replica_change_drop(replica);
        replica->fresh.round = 0;
    }
    replica->role = CONSENSUS_FOLLOWER;
    replica->is_called = false;
    replica->leader = 0;
    replica->resend_at_ms = 0;
    replica->resting = false;
    if (replica->protocol->stepped_down != NULL)
        replica->protocol->stepped_down(replica);
    replica_members_update(replica);
    replica->election_at_ms = replica_random_deadline(replica, replica->config.election_timeout_ms);
}

void replica_follow(struct replica *replica, uint32_t from, struct base_generation generation)
{
    if (base_generation_compare(generation, replica->highest) > 0 &&
        !PAXOS_MUTANT(ACCEPT_KEEPS_PROMISE))
        replica_generation_raise(replica, generation);
    if (replica->role != CONSENSUS_FOLLOWER)
        replica_step_down(replica);
    if (replica->protocol->compare(generation, replica->highest) == 0)
        replica->followed = generation;
    replica->leader = replica->peers[from].replica;
    replica->candidate = replica->missed = 0;
    replica->leaderless_count = 0;
    replica->is_called = false;
    replica->resting = false;
    replica->heard_ms = replica->now_ms;
    replica->election_at_ms = replica->now_ms + replica->silence_max_ms;
}

void replica_await_candidate(struct replica *replica, uint32_t from,
                             const struct consensus_message *request)
{
    if (replica->role != CONSENSUS_FOLLOWER || replica->leader != 0)
        return;
    /* Only a repeated request gets this answer, so a fast log sends none. */
    if (replica->candidate == request->from && replica_stores_generation(replica))
        replica_refuse(replica, from, request, REPLICA_LATE);
    replica->candidate = request->from;
    replica->missed = 0;
    replica->heard_ms = replica->now_ms;
    replica->election_at_ms = replica_vote_deadline(replica);
}

/* The time from which the silence of the leader or candidate counts. */
static uint64_t silent_since_ms(const struct replica *replica)
{
    uint32_t member =
        replica_member_of(replica, replica->leader != 0 ? replica->leader : replica->candidate);
    if (member == REPLICA_PEERS_MAX)
        return replica->heard_ms;
    /* A candidate speaks again only when this replica's vote has reached it. */
    return base_delay_start(replica->peers[member].delay, replica->heard_ms,
                            replica->leader != 0 ? BASE_DELAY_ONE_WAY : BASE_DELAY_ROUND_TRIP);
}

/* Whether the candidate's time is up before its own vote is durable. */
static bool own_vote_is_late(const struct replica *replica)
{
    return replica_stores_own_vote(replica) && replica->now_ms >= replica->election_at_ms;
}

/* True if there is a leader, or a candidate past its canvass, other than `id`. `id` itself does
 * not count: it no longer leads if it asks for votes. But any candidate counts while the vote for it is being stored. */
static bool hears_other_leader(const struct replica *replica, uint64_t id)
{
    if (replica->role == CONSENSUS_LEADER)
        return !replica->is_muted;
    /* A rival with a faster log would lead better. Only the first try gives way, because all logs may be slow. */
    if (own_vote_is_late(replica) && replica->leaderless_count == 1)
        return false;
    if (replica->role == CONSENSUS_CANDIDATE && replica->stage != REPLICA_CANVASSING)
        return true;
    if (replica->candidate != 0 && replica_stores_generation(replica))
        return true;
    bool other = (replica->leader != 0 && replica->leader != id) ||
                 (replica->candidate != 0 && replica->candidate != id);
    return other && (PAXOS_MUTANT(LEADER_HEARD_FOREVER) ||
                     replica->now_ms - silent_since_ms(replica) < replica_patience_ms(replica));
}

void replica_election_now(struct replica *replica)
{
    if (replica->role == CONSENSUS_FOLLOWER && replica_stands(replica) &&
        !hears_other_leader(replica, 0))
        replica->election_at_ms = replica->now_ms;
}

bool replica_may_stand(const struct replica *replica)
{
    return replica_stands(replica) ||
           (replica->is_called && !replica->amnesiac && !replica->installing);
}

void replica_election_call(struct replica *replica)
{
    if (replica->role != CONSENSUS_FOLLOWER || hears_other_leader(replica, 0))
        return;
    replica->is_called = true;
    replica->election_at_ms = replica->now_ms;
}

static void canvass_send(struct replica *replica, uint32_t member)
{
    struct consensus_message *message = replica_send(replica, member, REPLICA_CANVASS);
    message->generation = replica->generation;
    message->round = replica->canvass;
    message->first = replica->decided + 1;
    message->decided = replica->decided;
    replica->protocol->describe_log(replica, message);
}

/* Whether the peer is a voter, before or after a change that is not decided, and has not fully answered the
 * current stage's request. */
static bool owes_answer(const struct replica *replica, uint32_t member)
{
    uint32_t open = (replica->voters | replica->decided_voters) & ~replica->yes_votes;
    return member != replica->self && (open & replica_mask_of(member)) != 0;
}

/* A promise of Multi-Paxos can be large, and each request makes the voter send it again. */
static bool answer_may_be_queued(const struct replica *replica, uint32_t member)
{
    return replica_wait_start(replica, member, replica->asked_ms) > replica->asked_ms &&
           replica->now_ms < replica_repeat_at(replica, member, replica->asked_ms, 0 /* size */);
}

static void ask_voters(struct replica *replica)
{
    replica->resend_at_ms = replica->now_ms + replica->config.retransmit_timeout_ms;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        if (!owes_answer(replica, i) || answer_may_be_queued(replica, i))
            continue;
        if (replica->stage == REPLICA_CANVASSING)
            canvass_send(replica, i);
        else if (replica->stage == REPLICA_REQUESTING)
            replica->protocol->request_vote(replica, i);
    }
}

static struct base_generation generation_above_all(const struct replica *replica)
{
    return (struct base_generation){
        .round = replica->round_max + 1,
        .node = replica->config.node,
        .incarnation = replica->config.incarnation,
    };
}

void replica_count_vote(struct replica *replica, uint32_t from)
{
    replica->yes_votes |= replica_mask_of(from);
    if (replica->protocol->has_won(replica))
        replica->protocol->become_leader(replica);
}

static void own_vote_durable(struct replica *replica)
{
    replica->stage = REPLICA_REQUESTING;
    replica->asked_ms = replica->now_ms;
    replica_count_vote(replica, replica->self);
    if (replica->role == CONSENSUS_CANDIDATE)
        ask_voters(replica);
}

/* The candidate's own vote must be durable before any other replica sees the generation. Otherwise
 * this replica could restart, forget the vote, and help another leader with a generation that is no
 * higher. */
void replica_vote_begin(struct replica *replica, struct base_generation handover)
{
    TORC_ASSERT(replica_may_stand(replica));
    replica->generation = generation_above_all(replica);
    replica->role = CONSENSUS_CANDIDATE;
    replica->stage = REPLICA_VOTING;
    replica->asked_ms = replica->now_ms;
    replica->handover = handover;
    replica->yes_votes = replica->no_votes = 0;
    replica->resend_at_ms = replica->now_ms + replica->config.retransmit_timeout_ms;
    replica_generation_raise(replica, replica->generation);
    if (replica->protocol->election_begins != NULL)
        replica->protocol->election_begins(replica);
}

static void wait_until(struct replica *replica, uint64_t at_ms)
{
    if (replica->election_at_ms < at_ms)
        replica->election_at_ms = at_ms;
}

void replica_election_persisted(struct replica *replica, uint64_t seq_before)
{
    if (replica->leader != 0 || replica->highest_seq <= seq_before ||
        replica_stores_generation(replica))
        return;
    /* The time of this try begins only now, and the other logs may be as slow as this one. */
    uint64_t sync_ms = base_earlier(replica->now_ms - replica->highest_ms, REPLICA_SYNC_MS_MAX);
    if (replica->candidate != 0)
        replica->heard_ms = replica->now_ms;
    if (replica->candidate != 0 || replica_stores_own_vote(replica))
        wait_until(replica, replica_vote_deadline(replica) + sync_ms);
    if (replica_stores_own_vote(replica))
        own_vote_durable(replica);
}

static void canvass_begin(struct replica *replica)
{
    struct base_generation none = {.round = 0};
    if (replica_lease_forbids(replica, replica->config.replica, none)) {
        replica_count_lease_wait(replica);
        replica->election_at_ms = replica->grant_until_ms;
        return;
    }
    replica->counters.elections_started++;
    replica->role = CONSENSUS_CANDIDATE;
    replica->stage = REPLICA_CANVASSING;
    replica->asked_ms = replica->now_ms;
    if (replica->leader != 0)
        replica->missed = replica->leader;
    replica->leader = 0;
    replica->generation = generation_above_all(replica);
    replica->resting = false;
    replica->canvass++;
    replica->yes_votes = replica_mask_of(replica->self);
    replica->election_at_ms = replica_random_deadline(replica, replica->config.election_timeout_ms);
    if (replica->protocol->has_won(replica))
        replica_vote_begin(replica, none);
    else
        ask_voters(replica);
}

void replica_stretch(struct replica *replica, uint32_t stretch_ms)
{
    struct consensus_config *config = &replica->config;
    if (stretch_ms > replica->stretch_ms)
        replica->election_at_ms += stretch_ms - replica->stretch_ms;
    config->election_timeout_ms = config->election_timeout_ms - replica->stretch_ms + stretch_ms;
    config->retransmit_timeout_ms =
        config->retransmit_timeout_ms - replica->stretch_ms + stretch_ms;
    replica->stretch_ms = stretch_ms;
    /* The spread is drawn again, since the spread of a longer timeout would delay the next failover. */
    replica->silence_max_ms = config->election_timeout_ms +
                              base_prng_range(&replica->prng, 0, config->election_timeout_ms / 3);
}

static void election_postpone(struct replica *replica, uint64_t wait_start_ms)
{
    uint64_t rest_ms = replica_patience_ms(replica) - replica->config.election_timeout_ms;
    wait_until(replica, wait_start_ms + replica->silence_max_ms + rest_ms);
}

/* The first news of a queue may come after the election timeout, while the heartbeats still wait behind a large
 * entry. If the queue explains the leader's silence, the canvass ends. Otherwise two followers would elect one of them. */
static void canvass_take_back(struct replica *replica, const struct replica_peer *leader)
{
    uint64_t since_ms = base_delay_start(leader->delay, replica->heard_ms, BASE_DELAY_ONE_WAY);
    if (replica->now_ms - since_ms >= replica->config.election_timeout_ms)
        return;
    replica_step_down(replica);
    replica->leader = replica->missed;
    replica->missed = 0;
    replica->election_at_ms = since_ms + replica->silence_max_ms;
}

void replica_delayed(struct replica *replica, uint32_t node, uint32_t delay_ms)
{
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        struct replica_peer *peer = &replica->peers[i];
        if (peer->node != node || i == replica->self)
            continue;
        base_delay_note(&peer->delay, replica->now_ms, delay_ms);
        if (peer->replica == replica->missed)
            canvass_take_back(replica, peer);
        bool is_awaited = peer->replica == replica->leader || peer->replica == replica->candidate;
        if (replica->role == CONSENSUS_FOLLOWER && is_awaited)
            election_postpone(replica, silent_since_ms(replica));
        else if (replica->role == CONSENSUS_CANDIDATE && owes_answer(replica, i))
            election_postpone(replica, replica_wait_start(replica, i, replica->asked_ms));
    }
}

void replica_election_tick(struct replica *replica)
{
    if (!replica_may_stand(replica))
        return;
    if (replica->now_ms >= replica->election_at_ms && !replica_stores_generation(replica)) {
        if (replica->role == CONSENSUS_CANDIDATE)
            replica_step_down(replica);
        if (replica_may_stand(replica)) /* A reported change may have been its only reason. */
            canvass_begin(replica);
    } else if (replica->role == CONSENSUS_CANDIDATE && replica->now_ms >= replica->resend_at_ms) {
        ask_voters(replica);
    }
}

enum torc_status replica_on_canvass(struct replica *replica, uint32_t from,
                                    const struct consensus_message *message)
{
    if (message->first == 0)
        return TORC_MALFORMED;
    if (replica->amnesiac)
        return TORC_STALE;
    if (replica->role == CONSENSUS_LEADER || replica->leader == message->from)
        replica_rest_wake(replica, replica->now_ms);
    if (replica->missed == message->from)
        replica->missed = 0; /* It leads no more. */
    if (replica->role == CONSENSUS_LEADER)
        replica_leader_canvassed(replica, from);
    bool heard = hears_other_leader(replica, message->from);
    bool behind = replica->protocol->is_behind(replica, message);
    bool granted =
        replica_lease_forbids(replica, message->from, (struct base_generation){.round = 0});
    bool lower = replica->protocol->compare(message->generation, replica->highest) <= 0;
    bool yes = !heard && !behind && !granted && !lower;
    if (!yes)
        replica->counters.canvass_refused++;
    if (behind)
        replica_election_now(replica);
    struct consensus_message *reply = replica_send(replica, from, REPLICA_CANVASS_REPLY);
    reply->generation = message->generation;
    reply->other = replica->highest;
    reply->echo = message->round;
    reply->decided = replica->decided;
    reply->flags = (yes ? REPLICA_YES : 0) | (behind ? REPLICA_BEHIND : 0);
    return TORC_OK;
}

enum torc_status replica_on_canvass_reply(struct replica *replica, uint32_t from,
                                          const struct consensus_message *message)
{
    bool awaited = replica->role == CONSENSUS_CANDIDATE && replica->stage == REPLICA_CANVASSING &&
                   message->echo == replica->canvass &&
                   base_generation_equal(message->generation, replica->generation);
    if (!awaited)
        return TORC_STALE;
    if ((message->flags & REPLICA_YES) == 0)
        return TORC_OK;
    replica->yes_votes |= replica_mask_of(from);
    if (replica->protocol->has_won(replica))
        replica_vote_begin(replica, (struct base_generation){.round = 0});
    return TORC_OK;
}

/* A voter has not voted for this candidate, or not yet. The candidate waits for a slow log only as long as a new try
 * would need such a log too, which is until the voters that have answered are a majority. */
static void vote_withheld(struct replica *replica, uint32_t from, bool is_late)
{
    if (!is_late)
        replica->no_votes |= replica_mask_of(from);
    else if (!replica_quorum_reached(replica->yes_votes | replica->no_votes, replica->quorum))
        wait_until(replica, replica_vote_deadline(replica) + replica->config.retransmit_timeout_ms);
}

enum torc_status replica_on_refused(struct replica *replica, uint32_t from,
                                    const struct consensus_message *message)
{
    bool mine = replica->role != CONSENSUS_FOLLOWER &&
                base_generation_equal(message->generation, replica->generation);
    if (mine && replica->role == CONSENSUS_CANDIDATE && replica->stage == REPLICA_REQUESTING)
        vote_withheld(replica, from, (message->flags & REPLICA_LATE) != 0);
    /* During a change, the majority that won the canvass need not be enough for the votes. Such a candidate
     * could begin again for ever, and refuse the canvass of the voter that is ahead of it. */
    bool may_never_win = replica->role == CONSENSUS_CANDIDATE &&
                         (message->flags & REPLICA_BEHIND) != 0 &&
                         replica->voters != replica->decided_voters;
    if (!mine ||
        (replica->protocol->compare(message->other, replica->generation) <= 0 && !may_never_win))
        return TORC_STALE;
    /* The target of a handover refuses heartbeats while it stores its own vote. An election would compete with it. */
    bool is_deposed =
        replica->role == CONSENSUS_LEADER && replica->transfer_to != replica->peers[from].replica;
    replica_step_down(replica);
    /* One replica has a higher generation and so deposed the leader. The leader starts an election
     * at once: the other voters heard it a moment ago and would wait for an election timeout. */
    if (is_deposed)
        replica->election_at_ms =
            replica->now_ms +
            base_prng_range(&replica->prng, 0, replica->config.heartbeat_interval_ms);
    return TORC_OK;
}
