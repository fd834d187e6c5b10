/* The rules of docs/understand/consensus.md that both protocols keep in the same way. Each test has
 * its rule's number, and runs with both. */
#include "tests/unit/paxos/rule.h"

#define RULE(name, mutant) RULE_OF(paxos, name, mutant, CONSENSUS_PAXOS, CONSENSUS_RAFT)

/* A promise or vote is sent only after its record is synced. */
RULE(rule_1_promise_waits_for_its_record, PROMISE_BEFORE_DURABLE)
{
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_vote_request(rig, rig_generation(1, 2)));
    bool early = rig_sent_vote(rig, 2) != NULL;
    /* Repeating the request must not release the answer early. */
    rig_receive(rig, 2, rig_vote_request(rig, rig_generation(1, 2)));
    early |= rig_sent_vote(rig, 2) != NULL;
    rig_sync(rig);
    return !early && rig_sent_vote(rig, 2) != NULL;
}

/* The leader counts its own copy only once it is durable. */
RULE(rule_1_leader_counts_itself_when_durable, OWN_ACCEPT_EARLY)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_accepted(rig, 2, generation, 2, 2);
    bool early = rig_info(rig).decided == 2;
    rig_sync(rig);
    return !early && rig_info(rig).decided == 2;
}

/* The other voters can decide an entry before this disk has it, but this replica applies it only
 * from its own log. */
RULE(rule_1_applied_is_in_the_own_log, APPLIED_UNLOGGED)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_accepted(rig, 2, generation, 2, 2);
    rig_accepted(rig, 3, generation, 2, 2);
    bool early = rig_info(rig).applied == 2;
    cr_assert_eq(rig_info(rig).decided, 2);
    rig_sync(rig);
    return !early && rig_info(rig).applied == 2;
}

/* The candidate's own promise or vote is durable before it asks for the others. */
RULE(rule_2_own_promise_before_first_prepare, PREPARE_BEFORE_DURABLE)
{
    rig_start(rig, NULL);
    rig_canvass(rig);
    bool early = rig_sent_vote_request(rig, 0) != NULL;
    rig_sync(rig);
    return !early && rig_sent_vote_request(rig, 0) != NULL;
}

/* One of three voters is not a majority. */
RULE(rule_6_leads_only_with_a_quorum, QUORUM_OFF_BY_ONE)
{
    rig_start(rig, NULL);
    rig_tick(rig, 2 * RIG_ELECTION_MS);
    if (rig->seq > 0)
        rig_sync(rig);
    return rig_info(rig).role == CONSENSUS_CANDIDATE;
}

/* A voter that hears a leader refuses other candidates. It agrees to the leader itself, which no
 * longer leads if it asks. */
RULE(rule_6_canvass_is_refused_while_a_leader_is_heard, NONE)
{
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    struct consensus_message canvass = {.type = REPLICA_CANVASS, .first = 1, .last = 1, .round = 7};
    canvass.generation = rig_generation(2, 3);
    rig_receive(rig, 3, canvass);
    cr_assert_eq(rig_sent(rig, REPLICA_CANVASS_REPLY, 3)->flags, 0);
    canvass.generation = rig_generation(2, 2);
    rig_receive(rig, 2, canvass);
    cr_assert_eq(rig_sent(rig, REPLICA_CANVASS_REPLY, 2)->flags, REPLICA_YES);
    canvass.generation = rig_generation(2, 3);
    rig->now_ms += RIG_ELECTION_MS;
    rig_receive(rig, 3, canvass);
    cr_assert_eq(rig_sent(rig, REPLICA_CANVASS_REPLY, 3)->flags, REPLICA_YES);
    return true;
}

/* A leader steps down when no majority has answered it for an election timeout and the grace period. */
RULE(rule_6_leader_without_a_quorum_steps_down, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_tick(rig, RIG_ELECTION_MS - 1);
    rig_confirm(rig, 3, generation, 1);
    rig_tick(rig, RIG_ELECTION_MS + RIG_GRACE_MS - 1);
    cr_assert_eq(rig_info(rig).role, CONSENSUS_LEADER);
    rig_tick(rig, 1);
    cr_assert_eq(rig_info(rig).role, CONSENSUS_FOLLOWER);
    cr_assert_eq(consensus_counters(rig->machine)->stepped_down, 1);
    return true;
}

/* A quorum read waits until a majority has answered a round. */
RULE(rule_7_read_waits_for_its_round, READ_WITHOUT_ROUND)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    cr_assert_eq(rig_read(rig, 9, CONSENSUS_READ_QUORUM), TORC_OK);
    bool early = rig->read_count > 0;
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    return !early && rig->read_count == 1 && rig->reads[0].status == TORC_OK;
}

/* The answers to a round that was sent before the read came do not confirm the read. */
RULE(rule_7_round_is_sent_after_the_read_came, READ_ROUND_REUSED)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    uint64_t earlier = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig_confirm(rig, 2, generation, earlier);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_confirm(rig, 3, generation, earlier);
    bool early = rig->read_count > 0;
    uint64_t later = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig_confirm(rig, 2, generation, later);
    return !early && later > earlier && rig->read_count == 1;
}

/* A read that comes while a round is under way waits for the next round, which starts when the
 * first is confirmed. */
RULE(rule_7_reads_share_the_next_round, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    uint64_t round = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig_read(rig, 1, CONSENSUS_READ_QUORUM);
    rig_read(rig, 2, CONSENSUS_READ_QUORUM);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, round);
    rig_confirm(rig, 2, generation, round);
    cr_assert_eq(rig->read_count, 0);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, round + 1);
    rig_read(rig, 3, CONSENSUS_READ_QUORUM);
    rig_confirm(rig, 2, generation, round + 1);
    cr_assert_eq(rig->read_count, 2);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, round + 2);
    rig_confirm(rig, 2, generation, round + 2);
    cr_assert_eq(rig->read_count, 3);
    return true;
}

/* A round for reads asks only the follower that answered last. If it is slow, the round asks the
 * other one too, and later rounds ask that one first. */
RULE(rule_7_reads_ask_as_few_as_needed, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    uint64_t round = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig_confirm(rig, 3, generation, round);
    rig_forget(rig);
    rig_read(rig, 1, CONSENSUS_READ_QUORUM);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 3)->round, round + 1);
    cr_assert_null(rig_sent(rig, REPLICA_HEARTBEAT, 2));
    rig_tick(rig, RIG_HEARTBEAT_MS / 10);
    cr_assert_null(rig_sent(rig, REPLICA_HEARTBEAT, 2));
    rig_forget(rig);
    rig_tick(rig, 1);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, round + 1);
    cr_assert_null(rig_sent(rig, REPLICA_HEARTBEAT, 3), "it was asked before");
    rig_confirm(rig, 2, generation, round + 1);
    cr_assert_eq(rig->read_count, 1);
    rig_forget(rig);
    rig_read(rig, 2, CONSENSUS_READ_QUORUM);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, round + 2);
    cr_assert_null(rig_sent(rig, REPLICA_HEARTBEAT, 3));
    return true;
}

/* If a round is lost, its reads wait no longer than until the next heartbeat. */
RULE(rule_7_reads_join_the_heartbeat, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    uint64_t lost = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig_read(rig, 1, CONSENSUS_READ_QUORUM);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    cr_assert_eq(rig_sent(rig, REPLICA_HEARTBEAT, 2)->round, lost + 1);
    rig_confirm(rig, 2, generation, lost + 1);
    cr_assert_eq(rig->read_count, 1);
    return true;
}

/* A new leader's first read waits until the leader's barrier is applied. */
RULE(rule_7_read_waits_for_the_barrier, READ_BEFORE_BARRIER)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    bool early = rig->read_count > 0;
    rig_accepted(rig, 2, generation, 1, 1);
    return !early && rig->read_count == 1;
}

/* A read whose round is confirmed still waits until its slot is applied. */
RULE(rule_7_read_waits_until_applied, READ_BEFORE_APPLIED)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    bool early = rig->read_count > 0;
    rig_accepted(rig, 3, generation, 1, 1);
    return !early && rig->read_count == 1;
}

/* Both followers have slot 2 before the leader's disk has it. */
static void decide_without_the_leader(struct rig *rig)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_accepted(rig, 2, generation, 2, 2);
    rig_accepted(rig, 3, generation, 2, 2);
    cr_assert_eq(rig_info(rig).decided, 2);
}

/* No follower hears of the decision, so no client can have seen the entry. */
RULE(rule_7_read_does_not_wait_for_the_own_disk, NONE)
{
    decide_without_the_leader(rig);
    rig_propose(rig, "b");
    rig_tick(rig, RIG_HEARTBEAT_MS);
    for (uint32_t i = 0; i < rig->message_count; i++)
        cr_assert_leq(rig->messages[i].decided, 1);
    rig_read(rig, 9, CONSENSUS_READ_CLAIM);
    cr_assert_eq(rig->read_count, 1);
    rig_sync(rig);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    return rig_sent(rig, REPLICA_HEARTBEAT, 2)->decided == 2;
}

/* The answer to a canvass tells the decided slot too. */
RULE(rule_7_read_waits_for_an_announced_slot, NONE)
{
    decide_without_the_leader(rig);
    rig_receive(rig, 3,
                (struct consensus_message){.type = REPLICA_CANVASS,
                                           .generation = rig_generation(8, 3),
                                           .first = 3,
                                           .last = 2,
                                           .round = 1});
    cr_assert_eq(rig->messages[rig->message_count - 1].decided, 2);
    rig_read(rig, 9, CONSENSUS_READ_CLAIM);
    cr_assert_eq(rig->read_count, 0);
    rig_sync(rig);
    return rig->read_count == 1;
}

/* When a leader steps down, its waiting reads fail with TORC_NOT_LEADER. */
RULE(rule_7_reads_end_with_the_leadership, NONE)
{
    rig_start(rig, NULL);
    rig_serve(rig);
    rig_read(rig, 9, CONSENSUS_READ_QUORUM);
    rig_receive(rig, 3, rig_heartbeat(rig_generation(99, 3), 1, 0));
    cr_assert_eq(rig->read_count, 1);
    cr_assert_eq(rig->reads[0].status, TORC_NOT_LEADER);
    return true;
}

/* A lease starts when the round is sent, not when it is answered. */
RULE(rule_7_lease_counts_from_the_question, LEASE_FROM_ANSWER)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    uint64_t sent_ms = rig->now_ms, round = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    rig->now_ms += 10;
    rig_confirm(rig, 2, generation, round);
    return consensus_lease_holds(rig->machine, sent_ms + 49) &&
           !consensus_lease_holds(rig->machine, sent_ms + 50);
}

/* A voter that granted a lease votes for no other replica until the lease has run out. */
RULE(rule_7_granter_waits, LEASE_GRANT_FORGOTTEN)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    rig_receive(rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    rig_sync(rig);
    rig->now_ms += 50;
    rig_receive(rig, 3, rig_vote_request(rig, rig_generation(2, 3)));
    rig_sync(rig);
    bool early = rig_sent_vote(rig, 3) != NULL;
    rig->now_ms += 1;
    rig_receive(rig, 3, rig_vote_request(rig, rig_generation(2, 3)));
    rig_sync(rig);
    return !early && rig_sent_vote(rig, 3) != NULL;
}

/* It waits after a restart, too. */
RULE(rule_7_granter_waits_after_its_restart, LEASE_FORGOTTEN_AT_BOOT)
{
    struct consensus_boot boot = {.lease_wait_ms = 50};
    rig_start(rig, &boot);
    rig_receive(rig, 3, rig_vote_request(rig, rig_generation(2, 3)));
    bool early = rig->seq > 0;
    rig->now_ms += 51;
    rig_receive(rig, 3, rig_vote_request(rig, rig_generation(2, 3)));
    rig_sync(rig);
    return !early && rig_sent_vote(rig, 3) != NULL;
}

/* A leader that hands over gives up its lease first, and gets none again under that generation. */
RULE(rule_7_lease_ends_with_the_transfer, LEASE_SURVIVES_TRANSFER)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    cr_assert(consensus_lease_holds(rig->machine, rig->now_ms));
    struct consensus_event event = {.type = CONSENSUS_TRANSFER};
    cr_assert_eq(rig_step(rig, event), TORC_OK);
    rig_turn(rig);
    bool held = consensus_lease_holds(rig->machine, rig->now_ms);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    return !held && !consensus_lease_holds(rig->machine, rig->now_ms);
}

/* The TRANSFER of a handover that has timed out may still arrive, and voters then elect its target at
 * once. So the leader continues without a lease. */
RULE(rule_7_no_lease_after_a_failed_transfer, LEASE_BACK_AFTER_TRANSFER)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    cr_assert_eq(rig_step(rig, (struct consensus_event){.type = CONSENSUS_TRANSFER}), TORC_OK);
    rig_turn(rig);
    rig_receive(rig, 2,
                (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                           .generation = generation,
                                           .echo = 2,
                                           .round = rig->now_ms,
                                           .decided = 1});
    cr_assert_not_null(rig_sent(rig, REPLICA_TRANSFER, 2));
    for (int beat = 0; beat < 20 && rig_info(rig).transferring; beat++) {
        rig_tick(rig, RIG_HEARTBEAT_MS);
        rig_confirm(rig, 3, generation, rig_sent(rig, REPLICA_HEARTBEAT, 3)->round);
    }
    cr_assert(rig_info(rig).serving && !rig_info(rig).transferring);
    return !consensus_lease_holds(rig->machine, rig->now_ms);
}

/* When the clock stood still, the lease ends. Only a round that is sent later gives a new one. */
RULE(rule_7_lease_ends_when_the_clock_stood, LEASE_KEPT_OVER_STOP)
{
    rig->config.lease_ms = 50;
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    uint64_t before = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round;
    cr_assert(consensus_lease_holds(rig->machine, rig->now_ms));
    cr_assert_eq(rig_step(rig, (struct consensus_event){.type = CONSENSUS_CLOCK_STOOD}), TORC_OK);
    bool held = consensus_lease_holds(rig->machine, rig->now_ms);
    rig_confirm(rig, 2, generation, before);
    held = held || consensus_lease_holds(rig->machine, rig->now_ms);
    rig_tick(rig, RIG_HEARTBEAT_MS);
    rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    return !held && consensus_lease_holds(rig->machine, rig->now_ms);
}

/* The age of a stale read is known only after a majority has confirmed the leader's round. */
RULE(rule_7_stale_read_knows_its_age, FRESH_WITHOUT_ROUND)
{
    rig_start(rig, NULL);
    struct consensus_message heartbeat = rig_heartbeat(rig_generation(1, 2), 1, 0);
    rig_receive(rig, 2, heartbeat);
    uint64_t asked_ms = rig_sent(rig, REPLICA_HEARTBEAT_REPLY, 2)->round;
    heartbeat.round = 2;
    heartbeat.echo = asked_ms;
    heartbeat.first = heartbeat.last = 1;
    rig_receive(rig, 2, heartbeat);
    heartbeat.round = 3;
    rig_receive(rig, 2, heartbeat);
    bool early = rig_info(rig).fresh_at_ms != 0;
    heartbeat.confirmed = 2;
    rig_receive(rig, 2, heartbeat);
    return !early && rig_info(rig).fresh_at_ms == asked_ms;
}

/* The leader sends TRANSFER once everything is decided and the target has it. */
RULE(transfer_asks_a_target_that_is_caught_up, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_confirm(rig, 2, generation, 1);
    struct consensus_event event = {.type = CONSENSUS_TRANSFER};
    event.u.transfer_to = 2;
    cr_assert_eq(rig_step(rig, event), TORC_OK);
    rig_turn(rig);
    cr_assert_eq(rig_propose(rig, "a"), TORC_NOT_LEADER);
    cr_assert_null(rig_sent(rig, REPLICA_TRANSFER, 2));
    rig_receive(rig, 2,
                (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                           .generation = generation,
                                           .echo = 2,
                                           .round = rig->now_ms,
                                           .decided = 1});
    cr_assert_not_null(rig_sent(rig, REPLICA_TRANSFER, 2));
    /* No other replica takes over, so the leader goes on. */
    rig->now_ms += RIG_ELECTION_MS - 1;
    rig_confirm(rig, 2, generation, 2);
    rig_tick(rig, 1);
    cr_assert_eq(rig_propose(rig, "a"), TORC_OK);
    return true;
}

/* Heartbeats are due at multiples of the interval, for every group, whenever its leader was
 * elected. */
RULE(rule_12_heartbeats_are_due_on_one_grid, NONE)
{
    rig->now_ms = 1007;
    rig_start(rig, NULL);
    rig_accepted(rig, 3, rig_serve(rig), 1, 1);
    for (uint32_t i = 0; i < 5; i++) {
        cr_assert_eq(rig->wake_at_ms % RIG_HEARTBEAT_MS, 0);
        rig_forget(rig);
        rig_tick(rig, rig->wake_at_ms - rig->now_ms);
        cr_assert_not_null(rig_sent(rig, REPLICA_HEARTBEAT, 2));
        rig_confirm(rig, 2, rig_info(rig).generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    }
    return true;
}
