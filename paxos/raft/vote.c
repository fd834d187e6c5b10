/* Terms and votes. shared/election.c has the timers and the pre-vote. */
#include "paxos/raft/raft_int.h"

/* Only terms are ordered. A term has at most one leader, whichever node that is. */
int raft_compare(struct base_generation a, struct base_generation b)
{
    return (a.round > b.round) - (a.round < b.round);
}

/* Enters a later term without a vote. The election timer keeps running: a candidate that cannot win
 * must not hold up one that can. */
static void enter_term(struct replica *replica, uint64_t term)
{
    if (term <= replica->highest.round)
        return;
    uint64_t election_at_ms = replica->election_at_ms;
    bool led = replica->role == CONSENSUS_LEADER;
    replica_generation_raise(replica, (struct base_generation){.round = term});
    if (!led && election_at_ms < replica->election_at_ms)
        replica->election_at_ms = election_at_ms;
}

void raft_describe_log(const struct replica *replica, struct consensus_message *request)
{
    request->last = replica->window.last;
    request->other = raft_origin_at(replica, replica->window.last);
}

/* The log with the later last term is more up to date. With equal terms, the longer one is. */
bool raft_is_behind(const struct replica *replica, const struct consensus_message *request)
{
    int order = raft_compare(request->other, raft_origin_at(replica, replica->window.last));
    bool is_behind = order != 0 && !PAXOS_MUTANT(LONGER_LOG_WINS)
                         ? order < 0
                         : request->last < replica->window.last;
    return is_behind && !PAXOS_MUTANT(VOTES_FOR_ANY_LOG);
}

/* ---- The candidate ---- */

void raft_request_vote(struct replica *replica, uint32_t member)
{
    struct consensus_message *request = replica_send(replica, member, RAFT_REQUEST_VOTE);
    request->generation = replica->generation;
    request->decided = replica->decided;
    raft_describe_log(replica, request);
    if (!base_generation_is_none(replica->handover)) {
        request->flags = REPLICA_HANDOVER;
        request->echo = replica->handover.round;
    }
}

/* The newest members in the own log count, even if they do not include this replica. */
bool raft_has_won(const struct replica *replica)
{
    return replica_quorum_reached(replica->yes_votes, replica->quorum);
}

enum torc_status raft_on_vote(struct replica *replica, uint32_t from,
                              const struct consensus_message *message)
{
    bool same = base_generation_equal(message->generation, replica->generation);
    if (replica->role != CONSENSUS_CANDIDATE || replica->stage != REPLICA_REQUESTING ||
        (!same && !PAXOS_MUTANT(OLD_REPLIES_COUNTED)))
        return TORC_STALE;
    replica_count_vote(replica, from);
    return TORC_OK;
}

/* Two canvasses that cross would both succeed, and then split the votes of the term. So the one
 * with the lower generation gives way. It does so only once: the rival may be unable to win. */
static void yield_to_rival(struct replica *replica, const struct consensus_message *canvass)
{
    struct raft *raft = raft_of(replica);
    if (replica->role != CONSENSUS_CANDIDATE || replica->stage != REPLICA_CANVASSING ||
        raft->yielded_round == replica->generation.round ||
        base_generation_compare(canvass->generation, replica->generation) < 0 ||
        raft_is_behind(replica, canvass))
        return;
    raft->yielded_round = replica->generation.round;
    replica_step_down(replica);
}

/* A candidate asks only the voters that its own log names. If this replica's log is newer, and makes it no voter, then
 * the candidate may need a vote that it never gets, and the candidate may in turn refuse all other voters. So this
 * replica must lead until its barrier has replaced the candidate's entries. It then hands over. */
static void stand_in(struct replica *replica, const struct consensus_message *canvass)
{
    if (!replica_stands(replica) && raft_is_behind(replica, canvass))
        replica_election_call(replica);
}

/* A refusal names the sender's term. A canvass names a term that nobody has entered yet. */
void raft_received(struct replica *replica, const struct consensus_message *message)
{
    if (message->type == REPLICA_REFUSED || message->type == REPLICA_CANVASS_REPLY)
        enter_term(replica, message->other.round);
    if (message->type == REPLICA_CANVASS) {
        yield_to_rival(replica, message);
        stand_in(replica, message);
    }
}

/* ---- The voter ---- */

/* A restarted replica does not repeat its vote: its record may also stand for a leader that it has
 * followed after a vote for another candidate.
 *
 * A candidate's own vote counts for nothing until it is durable. So a candidate that still stores it gives up, and
 * votes for a rival that was quicker. Otherwise all candidates that begin within one sync would split the votes. */
static bool may_vote_for(const struct replica *replica, struct base_generation generation)
{
    if (generation.round != replica->highest.round)
        return generation.round > replica->highest.round;
    return replica->highest.node == 0 || replica_stores_own_vote(replica) ||
           base_generation_equal(generation, raft_of_const(replica)->vote) ||
           PAXOS_MUTANT(VOTES_TWICE);
}

static bool lease_forbids(const struct replica *replica, const struct consensus_message *request)
{
    bool given_up = (request->flags & REPLICA_HANDOVER) != 0 &&
                    request->echo == replica->grant_generation.round;
    struct base_generation none = {.round = 0};
    return replica_lease_forbids(replica, request->from,
                                 given_up ? replica->grant_generation : none);
}

static void vote(struct replica *replica, uint32_t from, const struct consensus_message *request)
{
    if (replica_stores_own_vote(replica))
        replica_step_down(replica);
    if (base_generation_compare(request->generation, replica->highest) > 0)
        replica_generation_raise(replica, request->generation);
    raft_of(replica)->vote = request->generation;
    replica_await_candidate(replica, from, request);
    struct consensus_message reply = {
        .type = RAFT_VOTE, .to = request->from, .generation = request->generation};
    replica_send_after(replica, replica->highest_seq, &reply);
}

enum torc_status raft_on_request_vote(struct replica *replica, uint32_t from,
                                      const struct consensus_message *message)
{
    if (message->other.round >= message->generation.round)
        return TORC_MALFORMED;
    if (replica->amnesiac)
        return TORC_STALE;
    if (!may_vote_for(replica, message->generation)) {
        replica_refuse(replica, from, message, 0);
    } else if (lease_forbids(replica, message)) {
        /* The term stays too, so this replica goes on following the holder of the lease. */
        replica_count_lease_wait(replica);
        replica_refuse(replica, from, message, 0);
    } else if (raft_is_behind(replica, message)) {
        enter_term(replica, message->generation.round);
        replica_refuse(replica, from, message, REPLICA_BEHIND);
        replica_election_now(replica);
    } else {
        vote(replica, from, message);
    }
    return TORC_OK;
}
