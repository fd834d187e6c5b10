/* The planted bugs of paxos/ that need code of their own. paxos/mutant.h says what each does. */
#include "paxos/multipaxos/paxos_int.h"
#include "paxos/mutant.h"
#include "paxos/raft/raft_int.h"
#include "paxos/shared/replica_int.h"
#include "tests/sim/planted/narrow.h"
#include "tests/sim/planted/wrap.h"

/* ---- Both protocols ---- */

/* Lets a candidate go on as if the record of its own vote were durable. */
static void count_own_vote_early(struct replica *replica)
{
    if (!replica_stores_own_vote(replica))
        return;
    uint64_t seq = replica->seq_persisted;
    replica->seq_persisted = replica->highest_seq;
    replica_election_persisted(replica, seq);
    replica->seq_persisted = seq;
}

/* Raises a leader's floor as if the members that the bug overlooks needed no entries. */
static void raise_floor_too_far(struct replica *replica)
{
    uint64_t least = replica->durable;
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct replica_peer *peer = &replica->peers[i];
        bool is_overlooked =
            PAXOS_MUTANT(FLOOR_WITHOUT_LEARNERS)
                ? (replica->voters & replica_mask_of(i)) == 0
                : replica->now_ms - peer->heard_ms >= replica->config.election_timeout_ms;
        if (i != replica->self && (replica->member_mask & replica_mask_of(i)) != 0 &&
            !is_overlooked && peer->durable < least)
            least = peer->durable;
    }
    if (least > replica->floor)
        replica->floor = least;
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
    if ((PAXOS_MUTANT(FLOOR_WITHOUT_LEARNERS) || PAXOS_MUTANT(FLOOR_WITHOUT_SILENT)) &&
        replica->role == CONSENSUS_LEADER)
        raise_floor_too_far(replica);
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

WRAP(replica_transfer_expire);
void wrapped_replica_transfer_expire(struct replica *replica)
{
    real_replica_transfer_expire(replica);
    if (PAXOS_MUTANT(LEASE_BACK_AFTER_TRANSFER) && replica->transfer_to == 0)
        replica->lease_dropped = false;
}

WRAP(replica_entry_put);
struct replica_slot *wrapped_replica_entry_put(struct replica *replica,
                                               const struct consensus_entry *entry,
                                               enum consensus_record_kind kind)
{
    PAXOS_ONLY_IF(LEARNED_UNLOGGED, kind == CONSENSUS_RECORD_DECIDED);
    return real_replica_entry_put(replica, entry, kind);
}

/* Without these conditions, an assertion would notice the bugs before the checkers. */
WRAP(replica_installed);
void wrapped_replica_installed(struct replica *replica, const struct consensus_event *event)
{
    PAXOS_ONLY_IF(INSTALL_FORGETS_ABOVE, replica->decided <= event->u.installed.slot);
    PAXOS_ONLY_IF(INSTALL_KEEPS_MEMBERS, replica->applied_members.count > 0);
    real_replica_installed(replica, event);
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

WRAP(paxos_send_reply);
void wrapped_paxos_send_reply(struct replica *replica, uint32_t member,
                              const struct consensus_message *reply)
{
    PAXOS_ONLY_IF(PROMISE_FORGETS_CHOSEN, reply->first <= replica->decided);
    real_paxos_send_reply(replica, member, reply);
}

WRAP(paxos_on_promise);
enum torc_status wrapped_paxos_on_promise(struct replica *replica, uint32_t from,
                                          const struct consensus_message *message)
{
    struct consensus_message promise = *message;
    if (PAXOS_MUTANT(PROMISE_ONE_TOO_FAR))
        promise.decided++;
    return real_paxos_on_promise(replica, from, &promise);
}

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

WRAP(raft_follower_commit);
void wrapped_raft_follower_commit(struct replica *replica)
{
    real_raft_follower_commit(replica);
    while (PAXOS_MUTANT(CHOSEN_BLIND) && replica->decided < replica->window.last &&
           replica->decided < replica->leader_decided)
        replica_decided_advance(replica);
}

WRAP(raft_on_append);

/* The switch of CONFLICT_KEPT takes every entry for stored. So the follower gets only the entries for the slots that
 * it has, and the leader sends the others again. */
static enum torc_status append_take(struct replica *replica, uint32_t from,
                                    struct consensus_message append)
{
    PAXOS_ONLY_IF(PREVIOUS_TERM_IGNORED, append.first - 1 <= replica->window.last);
    PAXOS_ONLY_IF(CONFLICT_KEPT, append.first <= replica->window.last);
    if (PAXOS_MUTANT(CONFLICT_KEPT) && append.last > replica->window.last) {
        append.entry_count -= (uint32_t)(append.last - replica->window.last);
        append.last = replica->window.last;
    }
    return real_raft_on_append(replica, from, &append);
}

enum torc_status wrapped_raft_on_append(struct replica *replica, uint32_t from,
                                        const struct consensus_message *append)
{
    if (PAXOS_MUTANT(OLD_ACCEPT_TAKEN) && replica_is_outdated(replica, append->generation))
        replica->highest = replica->followed = append->generation;
    enum torc_status status = append_take(replica, from, *append);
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
