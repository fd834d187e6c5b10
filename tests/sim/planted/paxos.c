/* The planted bugs of paxos/ that need code of their own. paxos/mutant.h says what each does. */
#include "paxos/multipaxos/paxos_int.h"
#include "paxos/mutant.h"
#include "paxos/raft/raft_int.h"
#include "paxos/shared/replica_int.h"
#include "tests/sim/planted/wrap.h"

/* ---- Both protocols ---- */

/* Lets a candidate go on as if the record of its own vote were durable. */
static void count_own_vote_early(struct replica *replica)
{
    uint64_t seq = replica->highest_seq;
    replica->highest_seq = 0;
    replica_election_persisted(replica);
    replica->highest_seq = seq;
}

WRAP(replica_step);
enum torc_status wrapped_replica_step(struct consensus *machine,
                                      const struct consensus_event *event)
{
    struct replica *replica = (struct replica *)machine;
    enum torc_status status = real_replica_step(machine, event);
    if (PAXOS_MUTANT(PREPARE_BEFORE_DURABLE) || PAXOS_MUTANT(BALLOT_REUSED))
        count_own_vote_early(replica);
    /* Each protocol has a switch that lets it count entries that are not durable. */
    if (PAXOS_MUTANT(OWN_ACCEPT_EARLY) && replica->role == CONSENSUS_LEADER)
        replica->protocol->count_own(replica);
    return status;
}

WRAP(replica_send_after);
void wrapped_replica_send_after(struct replica *replica, uint64_t seq,
                                const struct consensus_message *message)
{
    struct consensus_message reply = *message;
    bool is_vote = reply.type == PAXOS_PROMISE || reply.type == RAFT_VOTE;
    if ((PAXOS_MUTANT(PROMISE_BEFORE_DURABLE) && is_vote) ||
        (PAXOS_MUTANT(ACCEPT_BEFORE_DURABLE) && !is_vote))
        seq = 0;
    if (PAXOS_MUTANT(ACK_CONTIGUOUS) && reply.type == PAXOS_ACCEPTED)
        reply.first = replica->decided + 1;
    real_replica_send_after(replica, seq, &reply);
}

WRAP(replica_read);
enum torc_status wrapped_replica_read(struct replica *replica, uint64_t id,
                                      enum consensus_read_mode mode)
{
    enum torc_status status = real_replica_read(replica, id, mode);
    if (PAXOS_MUTANT(READ_ROUND_REUSED) && status == TORC_OK)
        replica->reads[replica->read_count - 1].round = replica->confirmed;
    return status;
}

WRAP(replica_lease_renew);
void wrapped_replica_lease_renew(struct replica *replica, uint64_t sent_ms)
{
    real_replica_lease_renew(replica, PAXOS_MUTANT(LEASE_FROM_ANSWER) ? replica->now_ms : sent_ms);
}

static struct replica_quorum one_set(uint32_t voters)
{
    return (struct replica_quorum){voters, voters};
}

WRAP(replica_members_update);
void wrapped_replica_members_update(struct replica *replica)
{
    real_replica_members_update(replica);
    if (PAXOS_MUTANT(LEARNER_COUNTED)) {
        uint32_t learners = replica->member_mask & ~replica->voters;
        replica->voters |= learners;
        replica->quorum.old_voters |= learners;
        replica->quorum.new_voters |= learners;
    }
    if (PAXOS_MUTANT(CHANGE_BY_OLD_MEMBERS)) {
        replica->voters = replica->decided_voters;
        replica->quorum = replica->decided_quorum;
        replica->member_mask |= replica->voters;
    }
}

static struct replica_quorum as_planted(struct replica_quorum quorum)
{
    if (PAXOS_MUTANT(JOINT_OLD_ONLY))
        return one_set(quorum.old_voters);
    if (PAXOS_MUTANT(JOINT_NEW_ONLY))
        return one_set(quorum.new_voters);
    return PAXOS_MUTANT(JOINT_AS_ONE_SET) ? one_set(quorum.old_voters | quorum.new_voters) : quorum;
}

WRAP(replica_quorum_reached);
bool wrapped_replica_quorum_reached(uint32_t mask, struct replica_quorum quorum)
{
    uint32_t absent = quorum.old_voters & ~mask;
    if (PAXOS_MUTANT(QUORUM_OFF_BY_ONE) && absent != quorum.old_voters)
        mask |= absent & -absent;
    return real_replica_quorum_reached(mask, as_planted(quorum));
}

WRAP(replica_quorum_value);
uint64_t wrapped_replica_quorum_value(const uint64_t *values, struct replica_quorum quorum)
{
    if (!PAXOS_MUTANT(QUORUM_OFF_BY_ONE))
        return real_replica_quorum_value(values, as_planted(quorum));
    /* One vote more is as if the voter that lags most had the highest value. */
    uint64_t raised[REPLICA_PEERS_MAX] = {0}, highest = 0;
    uint32_t voters = quorum.old_voters | quorum.new_voters,
             lowest = (uint32_t)__builtin_ctz(voters);
    for (uint32_t i = lowest; voters >> i != 0; i++) {
        raised[i] = (voters >> i & 1) != 0 ? values[i] : 0;
        highest = raised[i] > highest ? raised[i] : highest;
        if ((voters >> i & 1) != 0 && raised[i] < raised[lowest])
            lowest = i;
    }
    raised[lowest] = highest;
    return real_replica_quorum_value(raised, quorum);
}

/* ---- Multi-Paxos ---- */

WRAP(paxos_on_accepted);
enum torc_status wrapped_paxos_on_accepted(struct replica *replica, uint32_t from,
                                           const struct consensus_message *message)
{
    enum torc_status status = real_paxos_on_accepted(replica, from, message);
    if (!PAXOS_MUTANT(APPLY_OUT_OF_ORDER) || replica->role != CONSENSUS_LEADER)
        return status;
    const struct replica_slot *last = replica_window_get(&replica->window, replica->window.last);
    while (replica->decided < replica->window.last &&
           replica_quorum_reached(last->acks, replica->quorum))
        replica_decided_advance(replica);
    return status;
}

/* ---- Raft ---- */

WRAP(raft_on_append);
enum torc_status wrapped_raft_on_append(struct replica *replica, uint32_t from,
                                        const struct consensus_message *append)
{
    if (PAXOS_MUTANT(OLD_ACCEPT_TAKEN) && replica_is_outdated(replica, append->generation))
        replica->highest = replica->followed = append->generation;
    enum torc_status status = real_raft_on_append(replica, from, append);
    struct raft *raft = raft_of(replica);
    if (PAXOS_MUTANT(TRUNCATES_WITHOUT_CONFLICT) && status == TORC_OK &&
        !replica_is_outdated(replica, append->generation) &&
        base_generation_equal(raft->matched_generation, append->generation) &&
        raft->matched >= append->last && append->last >= replica->decided) {
        raft_truncate(replica, append->last);
        raft->matched = append->last;
    }
    return status;
}
