/* Checks that a replica's promise never falls, over all its lives (S5), and that a replica whose
 * log lost records never votes again (S10). Otherwise it helps to decide a second value for a slot.
 * In Raft the promise is the term with its vote. Consensus and shard/node/lifecycle/recovery.c keep this
 * rule. */
#include "paxos/shared/messages.h"
#include "tests/sim/checks.h"
#include "tests/sim/protocol.h"

void check_promise_given(struct sim *sim, const struct sim_host *host, uint32_t group,
                         struct base_generation generation)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (base_generation_compare(generation, replica->promise_logged) < 0)
        sim_fail(sim, "promises", "S5: group %u: node %u promises a lower generation than before",
                 group, host->id);
    replica->promise_logged = generation;
    replica->tail_at_promise = replica->tail_logged;
    if (generation.node != host->id)
        return;
    struct ledger_generation *own = ledger_generation(sim->ledger, group, generation);
    if (own->owner != 0 && own->owner != replica->id)
        sim_fail(sim, "ballots", "S5: group %u: two replicas on node %u use one generation", group,
                 host->id);
    own->owner = replica->id;
}

/* To accept an entry at a generation, a replica must have promised that generation. */
void check_promise_kept(struct sim *sim, const struct sim_host *host, uint32_t group,
                        struct base_generation generation)
{
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    if (sim_protocol_of(sim, group)->compare(generation, replica->promise_logged) != 0)
        sim_fail(sim, "promises", "S5: group %u: node %u accepts what it has not promised", group,
                 host->id);
    if (base_generation_compare(generation, replica->promise_logged) > 0)
        replica->promise_logged = generation; /* As a recovery will find it. */
}

/* Messages that leave in one turn for several peers have no order, so a vote is compared with the
 * votes of earlier moments. */
void check_generation_vote(struct sim *sim, const struct sim_host *host, uint32_t group,
                           const struct consensus_message *message, uint32_t traits)
{
    const struct sim_protocol *protocol = sim_protocol_of(sim, group);
    struct ledger_replica *replica = ledger_replica(sim->ledger, group, host->index);
    bool amnesiac = (traits & SIM_REPORTS) != 0 && (message->flags & REPLICA_AMNESIAC) != 0;
    if (replica->damaged && !amnesiac)
        sim_fail(sim, "promises", "S10: group %u: node %u, which lost part of its log, votes",
                 group, host->id);
    if (message->type == REPLICA_CANVASS_REPLY || amnesiac)
        return;
    if (replica->vote_us != sim->now_us)
        replica->vote_before = replica->vote;
    struct base_generation least = replica->vote_before;
    if (protocol->compare(message->generation, least) < 0)
        sim_fail(sim, "promises",
                 "S5: group %u: node %u sends %s for round %llu of node %u after a vote for round "
                 "%llu of node %u",
                 group, host->id, sim_protocol_message_name(sim, group, message->type),
                 (unsigned long long)message->generation.round, message->generation.node,
                 (unsigned long long)least.round, least.node);
    /* An answer to a heartbeat does not wait for a sync, so the next life need not remember its
     * generation. */
    if ((traits & SIM_VOUCHES) != 0 && protocol->compare(message->generation, replica->vote) > 0) {
        replica->vote = message->generation;
        replica->vote_us = sim->now_us;
    }
}
