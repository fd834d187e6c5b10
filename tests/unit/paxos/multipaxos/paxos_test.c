/* The rules of docs/understand/consensus.md as only Multi-Paxos has them. Each test has its rule's
 * number. */
#include "tests/unit/paxos/rule.h"

#define RULE(name, mutant) RULE_OF(paxos, name, mutant, CONSENSUS_PAXOS, CONSENSUS_PAXOS)

static struct consensus_message prepare_at(struct base_generation ballot, uint64_t first)
{
    return (struct consensus_message){
        .type = PAXOS_PREPARE, .generation = ballot, .first = first, .last = first};
}

static struct consensus_message accept_of(const struct consensus_entry *entry, uint64_t chosen)
{
    return (struct consensus_message){.type = PAXOS_ACCEPT,
                                      .generation = entry->generation,
                                      .first = entry->slot,
                                      .last = entry->slot,
                                      .decided = chosen,
                                      .entries = entry,
                                      .entry_count = 1};
}

/* ---- Rule 1: durable before visible ---- */

/* An accept is acknowledged only after its record is synced, even if the message arrives twice. */
RULE(rule_1_acknowledgement_waits_for_its_record, ACCEPT_BEFORE_DURABLE)
{
    rig_start(rig, NULL);
    struct consensus_entry entry = rig_entry(rig, 1, rig_generation(1, 2), "a");
    rig_receive(rig, 2, accept_of(&entry, 0));
    rig_receive(rig, 2, accept_of(&entry, 0));
    bool early = rig_sent(rig, PAXOS_ACCEPTED, 2) != NULL;
    rig_sync(rig);
    return !early && rig_sent(rig, PAXOS_ACCEPTED, 2) != NULL;
}

/* ---- Rule 2: ballots ---- */

/* Starts the replica, lets it stand for election, and stops it before anything is synced. Returns
 * the ballot of its PREPARE, or none if it sent none. */
static struct base_generation prepare_ballot_of_short_run(struct rig *rig)
{
    rig_start(rig, NULL);
    rig_forget(rig);
    rig_tick(rig, 2 * RIG_ELECTION_MS);
    const struct consensus_message *canvass = rig_sent(rig, REPLICA_CANVASS, 2);
    rig_receive(rig, 2,
                (struct consensus_message){.type = REPLICA_CANVASS_REPLY,
                                           .generation = canvass->generation,
                                           .echo = canvass->round,
                                           .flags = REPLICA_YES});
    const struct consensus_message *prepare = rig_sent(rig, PAXOS_PREPARE, 2);
    struct base_generation ballot =
        prepare == NULL ? (struct base_generation){0} : prepare->generation;
    rig_stop(rig);
    return ballot;
}

/* A replica that restarts without what it had not synced never sends the same ballot twice, even
 * with the same incarnation: a ballot that others have seen is in its log. */
RULE(rule_2_no_ballot_is_used_by_two_lives, BALLOT_REUSED)
{
    struct base_generation first = prepare_ballot_of_short_run(rig);
    struct base_generation second = prepare_ballot_of_short_run(rig);
    return base_generation_is_none(first) || !base_generation_equal(first, second);
}

/* Accepting an entry at a ballot also promises that ballot. */
RULE(rule_2_accepting_raises_the_promise, ACCEPT_KEEPS_PROMISE)
{
    rig_start(rig, NULL);
    struct consensus_entry entry = rig_entry(rig, 1, rig_generation(5, 2), "a");
    struct consensus_event event = {.type = CONSENSUS_RECEIVE};
    struct consensus_message message = accept_of(&entry, 0);
    message.from = 2;
    message.to = message.incarnation = 1;
    event.u.receive = &message;
    event.now_ms = rig->now_ms;
    /* Not rig_step, whose invariant check would abort. */
    cr_assert_eq(consensus_step(rig->machine, &event), TORC_OK);
    rig_turn(rig);
    return base_generation_equal(rig_info(rig).generation, entry.generation);
}

/* Entries below the promised ballot are refused. */
RULE(rule_2_accept_below_the_promise_is_refused, OLD_ACCEPT_TAKEN)
{
    rig_start(rig, NULL);
    rig_receive(rig, 3, prepare_at(rig_generation(5, 3), 1));
    rig_sync(rig);
    struct consensus_entry entry = rig_entry(rig, 1, rig_generation(4, 2), "a");
    rig_receive(rig, 2, accept_of(&entry, 0));
    const struct consensus_message *refused = rig_sent(rig, REPLICA_REFUSED, 2);
    return refused != NULL && base_generation_equal(refused->other, rig_generation(5, 3)) &&
           rig_info(rig).last == 0;
}

/* The leader does not count replies to an earlier ballot. */
RULE(rule_2_replies_must_match_the_ballot, OLD_REPLIES_COUNTED)
{
    rig_start(rig, NULL);
    rig_lead(rig);
    rig_accepted(rig, 2, rig_generation(0xFFFF, 1), 1, 1);
    rig_accepted(rig, 3, (struct base_generation){.round = 1, .node = 11, .incarnation = 0}, 1, 1);
    return rig_info(rig).decided == 0;
}

/* ---- Rule 3: phase 1 ---- */

static const struct base_generation low = {.round = 1, .node = 12, .incarnation = 1};
static const struct base_generation high = {.round = 2, .node = 13, .incarnation = 1};

/* Makes the replica a leader that has `own` in its log, while replica 2 reports `other`. */
static void lead_with_reports(struct rig *rig, const struct consensus_entry *own,
                              const struct consensus_entry *other, uint64_t chosen)
{
    struct consensus_boot boot = {
        .generation = high, .entries = own, .entry_count = own == NULL ? 0 : 1};
    rig_start(rig, &boot);
    struct base_generation ballot = rig_stand(rig);
    rig_receive(rig, 2,
                (struct consensus_message){.type = PAXOS_PROMISE,
                                           .generation = ballot,
                                           .first = 1,
                                           .last = other->slot,
                                           .decided = chosen,
                                           .entries = other,
                                           .entry_count = 1,
                                           .flags = PAXOS_END});
}

/* If members report different values for a slot, the new leader proposes the one with the highest
 * ballot. */
RULE(rule_3_adopts_the_highest_ballot, LOWEST_BALLOT)
{
    struct consensus_entry own = rig_entry(rig, 1, low, "low");
    struct consensus_entry other = rig_entry(rig, 1, high, "high");
    lead_with_reports(rig, &own, &other, 0);
    const struct consensus_entry *sent = rig_sent_entry(rig, PAXOS_ACCEPT, 2);
    return sent->slot == 1 && sent->value == other.value &&
           base_generation_equal(sent->origin, high);
}

/* A value that only one voter reports may be chosen, so the new leader proposes it again. */
RULE(rule_3_adopts_what_may_be_chosen, ADOPTS_NOTHING)
{
    struct consensus_entry other = rig_entry(rig, 1, low, "x");
    lead_with_reports(rig, NULL, &other, 0);
    return rig_sent_entry(rig, PAXOS_ACCEPT, 2)->value == other.value;
}

/* The slot behind those that a voter reports as chosen is open, so the highest ballot wins there. */
RULE(rule_3_only_reported_slots_count_as_chosen, PROMISE_ONE_TOO_FAR)
{
    struct consensus_entry own = rig_entry(rig, 1, high, "may be chosen");
    struct consensus_entry other = rig_entry(rig, 1, low, "outdated");
    lead_with_reports(rig, &own, &other, 0);
    return rig_sent_entry(rig, PAXOS_ACCEPT, 2)->value == own.value;
}

/* A value in the last part of a promise may be chosen too, so the barrier must not take its slot. */
RULE(rule_3_adopts_all_parts_of_a_promise, PROMISE_PART_COUNTS)
{
    struct consensus_entry parts[] = {rig_entry(rig, 1, low, "a"), rig_entry(rig, 2, low, "b")};
    rig_start(rig, &(struct consensus_boot){.generation = high});
    struct base_generation ballot = rig_stand(rig);
    for (uint64_t slot = 1; slot <= 2; slot++)
        rig_receive(rig, 2,
                    (struct consensus_message){.type = PAXOS_PROMISE,
                                               .generation = ballot,
                                               .first = slot,
                                               .last = slot,
                                               .entries = &parts[slot - 1],
                                               .entry_count = 1,
                                               .flags = slot == 2 ? PAXOS_END : 0});
    for (uint32_t i = 0; i < rig->record_count; i++) {
        if (rig->records[i].kind == CONSENSUS_RECORD_ENTRY && rig->records[i].entry.slot == 2)
            return rig->records[i].entry.value == parts[1].value;
    }
    return false;
}

/* A value reported as chosen wins over values with higher ballots. */
Test(paxos, rule_3_chosen_is_above_every_ballot)
{
    static struct rig rig;
    rig_init(&rig);
    struct consensus_entry own = rig_entry(&rig, 1, high, "own");
    struct consensus_entry other = rig_entry(&rig, 1, low, "chosen");
    lead_with_reports(&rig, &own, &other, 1);
    cr_assert_eq(rig_sent_entry(&rig, PAXOS_ACCEPT, 2)->value, other.value);
    rig_fini(&rig);
}

/* A voter that can no longer report chosen slots refuses the candidate that lacks them. */
RULE(rule_3_refuses_a_candidate_that_is_behind, PROMISE_FORGETS_CHOSEN)
{
    struct consensus_boot boot = {.generation = low, .applied = 5, .decided = 5};
    rig_start(rig, &boot);
    rig_receive(rig, 2, prepare_at(rig_generation(3, 2), 1));
    rig_sync(rig);
    const struct consensus_message *refused = rig_sent(rig, REPLICA_REFUSED, 2);
    return refused != NULL && (refused->flags & REPLICA_BEHIND) != 0 &&
           rig_sent(rig, PAXOS_PROMISE, 2) == NULL;
}

/* The new leader proposes no-ops for slots that no voter reports, and its barrier after all
 * others. */
Test(paxos, rule_3_fills_holes_and_ends_with_the_barrier)
{
    static struct rig rig;
    rig_init(&rig);
    struct consensus_entry other = rig_entry(&rig, 3, low, "c");
    lead_with_reports(&rig, NULL, &other, 0);
    enum consensus_entry_kind kinds[5] = {0};
    for (uint32_t i = 0; i < rig.record_count; i++) {
        if (rig.records[i].kind == CONSENSUS_RECORD_ENTRY)
            kinds[rig.records[i].entry.slot] = rig.records[i].entry.kind;
    }
    cr_assert_eq(kinds[1], CONSENSUS_NOOP);
    cr_assert_eq(kinds[2], CONSENSUS_NOOP);
    cr_assert_eq(kinds[3], CONSENSUS_VALUE);
    cr_assert_eq(kinds[4], CONSENSUS_BARRIER);
    cr_assert_not(rig_info(&rig).serving);
    rig_fini(&rig);
}

/* A value has no effect if its origin is below the newest barrier before it. */
RULE(rule_3_barrier_voids_entries_of_earlier_ballots, NO_BARRIER_RULE)
{
    struct consensus_entry entries[2] = {
        {.slot = 1, .generation = high, .origin = high, .kind = CONSENSUS_BARRIER},
        rig_entry(rig, 2, high, "late"),
    };
    entries[1].origin = low;
    struct consensus_boot boot = {
        .generation = high, .decided = 2, .entries = entries, .entry_count = 2};
    rig_start(rig, &boot);
    return rig->apply_count == 2 && !rig->applies[1].effective &&
           base_generation_equal(rig->applies[1].barrier, high);
}

/* ---- Rule 4: "chosen" holds for one ballot ---- */

/* The leader's chosen index does not cover an entry accepted at another ballot. The follower asks
 * for the value. */
RULE(rule_4_marks_only_entries_of_the_leaders_ballot, CHOSEN_BLIND)
{
    struct consensus_entry own = rig_entry(rig, 1, low, "old");
    struct consensus_boot boot = {.generation = low, .entries = &own, .entry_count = 1};
    rig_start(rig, &boot);
    rig_receive(rig, 3, rig_heartbeat(high, 1, 1));
    rig_sync(rig);
    const struct consensus_message *learn = rig_sent(rig, PAXOS_LEARN, 3);
    return rig_info(rig).decided == 0 && learn != NULL && learn->first == 1;
}

/* A learned value is logged as chosen, no later than the mark that covers it. */
RULE(rule_4_learned_goes_to_the_log, LEARNED_UNLOGGED)
{
    rig_start(rig, NULL);
    rig_receive(rig, 3, rig_heartbeat(high, 1, 1));
    struct consensus_entry entry = rig_entry(rig, 1, low, "chosen");
    rig_receive(rig, 3,
                (struct consensus_message){.type = PAXOS_LEARNED,
                                           .generation = high,
                                           .first = 1,
                                           .last = 1,
                                           .entries = &entry,
                                           .entry_count = 1});
    const struct consensus_record *newest = &rig->records[rig->record_count - 1];
    return rig->mark == 1 && newest->kind == CONSENSUS_RECORD_DECIDED &&
           base_generation_equal(newest->entry.generation, high);
}

/* ---- Rule 5: accepted in any order, applied in one ---- */

/* An acknowledgement covers the accepted slots only, not the empty ones below them. */
RULE(rule_5_acknowledgement_names_its_slots, ACK_CONTIGUOUS)
{
    rig_start(rig, NULL);
    struct consensus_entry entry = rig_entry(rig, 3, low, "c");
    rig_receive(rig, 2, accept_of(&entry, 0));
    rig_sync(rig);
    const struct consensus_message *accepted = rig_sent(rig, PAXOS_ACCEPTED, 2);
    return accepted->first == 3 && accepted->last == 3;
}

/* An unchosen slot holds up the slots after it. */
RULE(rule_5_applies_in_order, APPLY_OUT_OF_ORDER)
{
    rig_start(rig, NULL);
    struct base_generation ballot = rig_serve(rig);
    rig_propose(rig, "a");
    rig_propose(rig, "b");
    rig_accepted(rig, 2, ballot, 3, 3);
    rig_accepted(rig, 3, ballot, 3, 3);
    bool held = rig_info(rig).decided == 1;
    rig_accepted(rig, 2, ballot, 2, 2);
    rig_accepted(rig, 3, ballot, 2, 2);
    return held && rig_info(rig).decided == 3;
}

/* The chosen index of an ACCEPT makes room in a full window for the entries of the same message.
 * Otherwise a leader that fills the window would always wait for a retransmission. */
Test(paxos, rule_5_chosen_index_makes_room_in_the_window)
{
    static struct rig rig;
    rig_init(&rig);
    rig_start(&rig, NULL);
    uint64_t window = rig.config.window_entries_max;
    for (uint64_t slot = 1; slot <= window; slot++) {
        struct consensus_entry entry = rig_entry(&rig, slot, low, "x");
        rig_receive(&rig, 2, accept_of(&entry, 0));
    }
    rig_sync(&rig);
    struct consensus_entry next = rig_entry(&rig, window + 1, low, "y");
    rig_receive(&rig, 2, accept_of(&next, window));
    rig_sync(&rig);
    cr_assert_eq(rig_info(&rig).decided, window);
    cr_assert_eq(rig_sent(&rig, PAXOS_ACCEPTED, 2)->last, window + 1);
    rig_fini(&rig);
}

/* Entries behind a gap cannot be applied, so they must not fill the pool that all groups share. */
Test(paxos, rule_5_a_crowded_pool_takes_only_the_next_entry)
{
    static struct rig rig;
    rig_init(&rig);
    rig_start(&rig, NULL);
    struct base_buffer *others = base_buffer_new(&rig.pool, rig.pool.bytes_max / 2);
    struct consensus_entry first = rig_entry(&rig, 1, low, "x"),
                           third = rig_entry(&rig, 3, low, "z");
    rig_receive(&rig, 2, accept_of(&third, 0));
    rig_receive(&rig, 2, accept_of(&first, 0));
    cr_assert_eq(rig_info(&rig).last, 1);
    base_buffer_unref(others);
    rig_receive(&rig, 2, accept_of(&third, 0));
    cr_assert_eq(rig_info(&rig).last, 3);
    rig_fini(&rig);
}

/* A replica keeps applied entries only while the pool has much room. */
Test(paxos, a_busy_pool_empties_the_cache)
{
    static struct rig rig;
    rig_init(&rig);
    rig_start(&rig, NULL);
    struct consensus_entry entries[] = {rig_entry(&rig, 1, low, "x"), rig_entry(&rig, 2, low, "y")};
    rig_receive(&rig, 2, accept_of(&entries[0], 0));
    rig_receive(&rig, 2, accept_of(&entries[1], 1));
    rig_sync(&rig);
    uint32_t references = entries[0].value->references;
    struct base_buffer *others = base_buffer_new(&rig.pool, rig.pool.bytes_max / 4);
    rig_receive(&rig, 2, rig_heartbeat(low, 1, 2));
    cr_assert_eq(rig_info(&rig).applied, 2);
    cr_assert_eq(entries[0].value->references, references - 1);
    base_buffer_unref(others);
    rig_fini(&rig);
}

/* After a timeout, the leader sends an entry again, only to members that have not acknowledged
 * it. */
Test(paxos, rule_5_unacknowledged_is_sent_again)
{
    static struct rig rig;
    rig_init(&rig);
    rig_start(&rig, NULL);
    struct base_generation ballot = rig_serve(&rig);
    rig_propose(&rig, "a");
    rig_accepted(&rig, 3, ballot, 2, 2);
    rig_forget(&rig);
    rig_tick(&rig, rig.config.retransmit_timeout_ms);
    cr_assert_not_null(rig_sent(&rig, PAXOS_ACCEPT, 2));
    cr_assert_null(rig_sent(&rig, PAXOS_ACCEPT, 3));
    rig_fini(&rig);
}

/* ---- Rule 6: elections ---- */

/* A voter refuses a candidate that lacks slots which the voter no longer has in memory, and starts
 * an election itself. */
Test(paxos, rule_6_voter_ahead_of_a_candidate_starts_an_election)
{
    static struct rig rig;
    rig_init(&rig);
    struct consensus_boot boot = {.generation = low, .applied = 5, .decided = 5};
    rig_start(&rig, &boot);
    rig_receive(&rig, 2,
                (struct consensus_message){.type = REPLICA_CANVASS,
                                           .generation = rig_generation(3, 2),
                                           .first = 1,
                                           .last = 1,
                                           .round = 1});
    cr_assert_eq(rig_sent(&rig, REPLICA_CANVASS_REPLY, 2)->flags, REPLICA_BEHIND);
    cr_assert_eq(rig.wake_at_ms, rig.now_ms);
    rig_tick(&rig, 0);
    cr_assert_not_null(rig_sent(&rig, REPLICA_CANVASS, 2));
    rig_fini(&rig);
}

/* ---- Handing leadership over ---- */

/* A replica that gets TRANSFER sends PREPARE without a canvass, and names the ballot whose lease
 * was given up. */
Test(paxos, transfer_target_prepares_without_a_canvass)
{
    static struct rig rig;
    rig_init(&rig);
    rig.config.lease_ms = 50;
    rig_start(&rig, NULL);
    rig_receive(&rig, 2, rig_heartbeat(rig_generation(1, 2), 1, 0));
    rig_sync(&rig);
    rig_receive(
        &rig, 2,
        (struct consensus_message){.type = REPLICA_TRANSFER, .generation = rig_generation(1, 2)});
    rig_sync(&rig);
    const struct consensus_message *prepare = rig_sent(&rig, PAXOS_PREPARE, 3);
    cr_assert_not_null(prepare);
    cr_assert_eq(prepare->flags, REPLICA_HANDOVER);
    cr_assert(base_generation_equal(prepare->other, rig_generation(1, 2)));
    rig_fini(&rig);
}

/* ---- Rule 10: lost logs ---- */

/* A replica that lost log records promises, accepts and confirms nothing and starts no election,
 * but still learns chosen entries. */
RULE(rule_10_amnesiac_never_votes, AMNESIAC_VOTES)
{
    struct consensus_boot boot = {.amnesiac = true};
    rig_start(rig, &boot);
    rig_receive(rig, 2, prepare_at(low, 1));
    struct consensus_entry entry = rig_entry(rig, 1, low, "a");
    rig_receive(rig, 2, accept_of(&entry, 1));
    rig_sync(rig);
    rig_receive(rig, 2, rig_heartbeat(low, 1, 1));
    bool counted = rig_sent(rig, REPLICA_HEARTBEAT_REPLY, 2)->flags != REPLICA_AMNESIAC;
    bool learns = rig_sent(rig, PAXOS_LEARN, 2) != NULL;
    rig_tick(rig, 10 * RIG_ELECTION_MS);
    return rig_sent(rig, PAXOS_PROMISE, 0) == NULL && rig_sent(rig, PAXOS_ACCEPTED, 0) == NULL &&
           rig_sent(rig, REPLICA_CANVASS, 0) == NULL && !counted && learns;
}
