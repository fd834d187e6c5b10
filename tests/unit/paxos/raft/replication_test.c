/* Tests what the paper leaves open: recovery, flow control, and messages that are wrong. */
#include "lib/base/prng.h"
#include "tests/unit/paxos/raft/raft_rig.h"

/* ---- Recovery ---- */

/* Restarts the replica from the newest record of each slot: `before`, overwritten by its records. */
static void restart_over(struct rig *rig, const char *before, uint64_t applied, uint64_t barrier)
{
    struct consensus_entry entries[LOG_MAX];
    uint32_t count = log_make(rig, before, entries);
    struct consensus_boot boot = {.generation = rig_info(rig).generation, .applied = applied};
    if (barrier != 0)
        boot.barrier = rig_generation(barrier, 2);
    for (uint32_t i = 0; i < rig->record_count; i++) {
        const struct consensus_entry *entry = &rig->records[i].entry;
        if (entry->slot != 0)
            entries[entry->slot - 1] = *entry;
        count = entry->slot > count ? (uint32_t)entry->slot : count;
    }
    boot.entries = &entries[applied];
    boot.entry_count = count - (uint32_t)applied;
    rig_stop(rig);
    rig_start(rig, &boot);
}

/* The disk now has the terms 1 2 3 3, which look like a log. */
RAFT_RULE(truncated_entries_stay_away_after_a_restart, TRUNCATION_FORGOTTEN)
{
    log_start(rig, 3, "1133");
    log_append(rig, 4, "12", 2, 0);
    restart_over(rig, "1133", 0, 0);
    return log_is(rig, "12");
}

/* The record that replaced the first truncated entry is applied, and recovery no longer has it. */
RAFT_RULE(truncated_entries_stay_away_behind_the_state, TRUNCATION_FORGOTTEN)
{
    log_start(rig, 3, "1333");
    log_append(rig, 4, "12", 2, 2);
    restart_over(rig, "1333", 2, 2);
    return log_is(rig, "..");
}

/* Entries from earlier leaders that match, and those behind them, are no truncation. */
RAFT_RULE(entries_of_several_leaders_survive_a_restart, NONE)
{
    log_start(rig, 1, "11");
    log_append(rig, 3, "1112", 3, 0);
    log_append(rig, 5, "111225", 5, 0);
    restart_over(rig, "11", 1, 1);
    return log_is(rig, ".11225");
}

/* Otherwise the old leader would count an entry that the follower has truncated meanwhile. */
RAFT_RULE(a_later_term_cancels_waiting_acknowledgements, NONE)
{
    log_start(rig, 1, "1");
    log_append(rig, 1, "11", 2, 0);
    log_append(rig, 2, "12", 2, 0);
    rig_sync(rig);
    return rig->message_count == 1 && rig_sent(rig, RAFT_APPENDED, 2)->generation.round == 2;
}

/* The leader needs the acknowledgement of the new life, and may have no further entry to send. */
RAFT_RULE(a_restarted_follower_acknowledges_again, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_propose(rig, "a");
    rig_accepted(rig, 2, generation, 2, 2);
    rig_forget(rig);
    rig_receive(rig, 2,
                (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                           .incarnation = 2,
                                           .generation = generation,
                                           .echo = 1,
                                           .last = 2,
                                           .decided = 1});
    const struct consensus_entry *entry = rig_sent_entry(rig, RAFT_APPEND, 2);
    return entry != NULL && entry->slot == 2;
}

/* It stores only decided entries, says that it must not be counted, and does not vote or stand. */
RAFT_RULE(an_amnesiac_only_learns, AMNESIAC_VOTES)
{
    rig_start(rig, &(struct consensus_boot){.amnesiac = true});
    log_append(rig, 1, "111", 1, 2);
    rig_sync(rig);
    bool learns = log_is(rig, "11") && rig_info(rig).applied == 2 &&
                  rig_sent(rig, RAFT_APPENDED, 2)->flags == REPLICA_AMNESIAC;
    rig_tick(rig, 10 * RIG_ELECTION_MS);
    return learns && rig_sent(rig, REPLICA_CANVASS, 0) == NULL &&
           !log_gets_vote(rig, rig_generation(2, 3), "111");
}

RAFT_RULE(the_leader_does_not_count_an_amnesiac, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    rig_receive(
        rig, 2,
        (struct consensus_message){
            .type = RAFT_APPENDED, .generation = generation, .last = 1, .flags = REPLICA_AMNESIAC});
    return rig_info(rig).decided == 0;
}

/* ---- Flow control ---- */

static uint32_t appends_to(const struct rig *rig, uint64_t to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < rig->message_count; i++)
        count += rig->messages[i].type == RAFT_APPEND && rig->messages[i].to == to;
    return count;
}

static enum torc_status mismatch(struct rig *rig, struct base_generation generation, uint64_t first,
                                 uint64_t last)
{
    return rig_receive(rig, 3,
                       (struct consensus_message){.type = RAFT_MISMATCH,
                                                  .generation = generation,
                                                  .echo = first,
                                                  .last = last,
                                                  .other = generation});
}

/* Entries go out without a wait for answers, but a silent member gets two windows at most. */
RAFT_RULE(a_stream_is_pipelined_and_bounded, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    for (uint64_t slot = 2; slot <= 40; slot++) {
        cr_assert_eq(rig_propose(rig, "a"), TORC_OK);
        rig_sync(rig);
        rig_accepted(rig, 2, generation, slot, slot);
    }
    cr_assert_eq(appends_to(rig, 3), 2 * rig->config.window_entries_max);
    rig_accepted(rig, 3, generation, 1, 16);
    return rig_sent(rig, RAFT_APPEND, 3)->last == 32;
}

/* All messages behind a lost one are refused. The leader repeats the entries once. */
RAFT_RULE(a_lost_message_is_repeated_once, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    for (int i = 0; i < 3; i++)
        rig_propose(rig, "a");
    rig_forget(rig);
    cr_assert_eq(mismatch(rig, generation, 3, 1), TORC_OK);
    cr_assert_eq(mismatch(rig, generation, 4, 1), TORC_STALE);
    const struct consensus_message *append = rig_sent(rig, RAFT_APPEND, 3);
    return appends_to(rig, 3) == 1 && append->first == 2 && append->last == 4;
}

/* Late answers say nothing about the probe. If they caused repeats, the answers to those would cause more. */
RAFT_RULE(late_answers_cause_no_further_repeats, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    for (int i = 0; i < 3; i++)
        rig_propose(rig, "a");
    rig_forget(rig);
    for (int i = 0; i < 5; i++) {
        (void)mismatch(rig, generation, 3, 1);
        rig_accepted(rig, 3, generation, 1, 1);
    }
    cr_assert_eq(appends_to(rig, 3), 1);
    rig_accepted(rig, 3, generation, 2, 4);
    rig_propose(rig, "a");
    rig_propose(rig, "a");
    return appends_to(rig, 3) == 3;
}

/* The last message is lost, so no refusal comes. A member that only waits for its disk is left alone. */
RAFT_RULE(a_heartbeat_reveals_a_lost_message, NONE)
{
    rig->config.retransmit_timeout_ms = 10 * RIG_HEARTBEAT_MS;
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    rig_forget(rig);
    rig_confirm(rig, 3, generation, 1);
    cr_assert_eq(appends_to(rig, 3), 0, "that heartbeat was sent before the entry");
    rig_tick(rig, RIG_HEARTBEAT_MS);
    rig_confirm(rig, 3, generation, 2);
    rig_receive(
        rig, 2,
        (struct consensus_message){
            .type = REPLICA_HEARTBEAT_REPLY, .generation = generation, .echo = 2, .last = 1});
    return appends_to(rig, 3) == 1 && appends_to(rig, 2) == 0;
}

/* After three timeouts, only an answer to a heartbeat makes the leader try again. */
RAFT_RULE(a_dead_member_costs_only_heartbeats, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    for (int i = 0; i < 10; i++) {
        rig_tick(rig, rig->config.retransmit_timeout_ms);
        rig_confirm(rig, 2, generation, rig_sent(rig, REPLICA_HEARTBEAT, 2)->round);
    }
    cr_assert_eq(appends_to(rig, 3), 3);
    rig_confirm(rig, 3, generation, 1);
    return appends_to(rig, 3) == 4;
}

/* Entries end a follower's rest. If the leader rested on, the follower would miss its heartbeats. */
RAFT_RULE(a_leader_that_repeats_entries_rests_no_more, NONE)
{
    rig->config.rest_interval_ms = 50 * RIG_HEARTBEAT_MS;
    rig->config.retransmit_timeout_ms = 20 * RIG_HEARTBEAT_MS;
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_step(rig, (struct consensus_event){.type = CONSENSUS_REST, .u.may_rest = true});
    for (int i = 0; i < 15 && !rig_info(rig).resting; i++) {
        rig_tick(rig, RIG_HEARTBEAT_MS);
        rig_receive(rig, 2,
                    (struct consensus_message){.type = REPLICA_HEARTBEAT_REPLY,
                                               .generation = generation,
                                               .echo = rig_sent(rig, REPLICA_HEARTBEAT, 2)->round,
                                               .last = 1,
                                               .decided = 1});
    }
    cr_assert(rig_info(rig).resting);
    rig_forget(rig);
    rig_tick(rig, rig->config.retransmit_timeout_ms);
    cr_assert_eq(appends_to(rig, 3), 1);
    return !rig_info(rig).resting;
}

/* A follower whose disk lags stops taking entries, and says when it takes them again. */
RAFT_RULE(a_full_follower_asks_for_more_when_it_has_room, NONE)
{
    rig->config.window_entries_max = 2;
    rig_start(rig, NULL);
    log_append(rig, 1, "11111111", 1, 8);
    cr_assert(log_is(rig, "1111"));
    rig_sync(rig);
    return rig->message_count == 2 && rig->messages[0].flags == RAFT_FULL &&
           rig->messages[1].flags == 0 && rig->messages[1].last == 4;
}

RAFT_RULE(the_leader_sends_a_full_follower_no_entries, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_serve(rig);
    rig_receive(
        rig, 3,
        (struct consensus_message){
            .type = RAFT_APPENDED, .generation = generation, .last = 1, .flags = RAFT_FULL});
    rig_forget(rig);
    rig_propose(rig, "a");
    rig_tick(rig, rig->config.retransmit_timeout_ms);
    cr_assert(appends_to(rig, 3) == 1 && rig_sent_entry(rig, RAFT_APPEND, 3) == NULL);
    rig_accepted(rig, 3, generation, 1, 1);
    return rig_sent_entry(rig, RAFT_APPEND, 3)->slot == 2;
}

/* The window holds 8 entries, and the leader inherits 12. */
RAFT_RULE(a_barrier_beyond_the_window_commits, NONE)
{
    (void)rig;
    struct group *group = group_start(3, LOGS("111111112223", "", ""));
    bool holds = group_elect(group, 1, "12") && rig_info(&group->rigs[1]).serving;
    group_fini(group);
    return holds;
}

/* A load that brings nothing is repeated after a timeout, not at once. */
RAFT_RULE(entries_that_left_the_memory_come_from_the_log, NONE)
{
    struct consensus_entry entries[LOG_MAX];
    log_make(rig, "111", entries);
    rig_start(rig, &(struct consensus_boot){.applied = 3, .barrier = rig_generation(1, 2)});
    rig_sync(rig);
    struct base_generation generation = rig_serve(rig);
    rig_receive(
        rig, 3,
        (struct consensus_message){.type = RAFT_MISMATCH, .generation = generation, .echo = 4});
    cr_assert(rig->load_first == 1 && rig->load_last == 3);
    struct consensus_event loaded = {.type = CONSENSUS_LOADED};
    cr_assert_eq(rig_step(rig, loaded), TORC_OK);
    rig_turn(rig);
    cr_assert_eq(rig->load_first, 0);
    rig_tick(rig, rig->config.retransmit_timeout_ms);
    cr_assert_eq(rig->load_first, 1);
    loaded.u.loaded.entries = entries;
    loaded.u.loaded.entry_count = 3;
    cr_assert_eq(rig_step(rig, loaded), TORC_OK);
    rig_turn(rig);
    return rig_sent(rig, RAFT_APPEND, 3)->first == 1 && rig_sent(rig, RAFT_APPEND, 3)->last == 3;
}

/* ---- Messages that no correct peer sends ---- */

/* None of them changes the term or the log. */
RAFT_RULE(malformed_requests_change_nothing, NONE)
{
    struct consensus_entry log[LOG_MAX];
    log_make(rig, "1122", log);
    struct base_generation one = rig_generation(1, 2), two = rig_generation(2, 2);
    struct consensus_entry noop = rig_entry(rig, 2, one, NULL);
    struct consensus_entry foreign = rig_entry(rig, 2, rig_generation(2, 1), "a");
    const struct consensus_message messages[] = {
        {.type = RAFT_APPEND, .generation = two},
        {.type = RAFT_APPEND,
         .generation = two,
         .first = 2,
         .last = 3,
         .entries = &log[1],
         .entry_count = 1},
        {.type = RAFT_APPEND,
         .generation = two,
         .first = 2,
         .last = 1,
         .other = rig_generation(3, 2)},
        {.type = RAFT_APPEND,
         .generation = two,
         .first = 4,
         .last = 4,
         .other = one,
         .entries = &log[3],
         .entry_count = 1},
        {.type = RAFT_APPEND,
         .generation = two,
         .first = 2,
         .last = 2,
         .entries = &noop,
         .entry_count = 1},
        {.type = RAFT_APPEND,
         .generation = two,
         .first = 2,
         .last = 2,
         .entries = &foreign,
         .entry_count = 1},
        {.type = RAFT_APPEND, .generation = rig_generation(2, 3), .first = 1},
        {.type = RAFT_REQUEST_VOTE, .generation = two, .other = two, .last = 9},
        {.type = RAFT_SNAPSHOT, .generation = two, .first = 0, .last = 1, .decided = 1},
        {.type = RAFT_SNAPSHOT, .generation = two, .first = 1, .last = 2, .decided = 1},
        {.type = RAFT_MISMATCH, .generation = two},
        {.type = PAXOS_PREPARE, .generation = two, .first = 1, .last = 1},
        {.type = 200, .generation = two},
    };
    log_start(rig, 1, "1");
    for (size_t i = 0; i < sizeof(messages) / sizeof(*messages); i++)
        cr_assert_eq(rig_receive(rig, 2, messages[i]), TORC_MALFORMED, "message %zu", i);
    return rig->record_count == 0 && rig->message_count == 0;
}

/* Slots that the leader does not have. */
RAFT_RULE(malformed_answers_change_nothing, NONE)
{
    rig_start(rig, NULL);
    struct base_generation generation = rig_lead(rig);
    cr_assert_eq(rig_accepted(rig, 2, generation, 1, 2), TORC_MALFORMED);
    cr_assert_eq(mismatch(rig, generation, 3, 1), TORC_MALFORMED);
    cr_assert_eq(mismatch(rig, generation, 2, 1000), TORC_STALE);
    return rig_info(rig).decided == 0;
}

RAFT_RULE(no_message_truncates_decided_entries, NONE)
{
    log_start(rig, 1, "111");
    log_append(rig, 1, "111", 4, 3);
    log_append(rig, 2, "122", 2, 0);
    log_append(rig, 2, "1222", 4, 0);
    return log_is(rig, "111");
}

static uint64_t draw(struct base_prng *prng, uint64_t count)
{
    return base_prng_range(prng, 0, count - 1);
}

static struct consensus_message random_message(struct base_prng *prng,
                                               struct base_generation generation,
                                               const struct consensus_entry *log)
{
    struct consensus_message message = {.type = (uint8_t)(1 + draw(prng, RAFT_SNAPSHOT)),
                                        .generation = generation};
    uint64_t *numbers[] = {&message.first, &message.last, &message.decided, &message.echo,
                           &message.round};
    for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++)
        *numbers[i] = draw(prng, 7);
    message.other = rig_generation(draw(prng, generation.round + 1), 2);
    message.flags = draw(prng, 2) == 0 ? 0 : 1u << draw(prng, 9);
    if (draw(prng, 3) == 0 && message.first > 0) {
        message.type = RAFT_APPEND;
        message.entries = &log[message.first - 1];
        message.entry_count = (uint32_t)draw(prng, 4);
        message.last = message.first + message.entry_count - 1;
    }
    return message;
}

/* The rig checks the invariants after each of these messages, on followers and on leaders. */
RAFT_RULE(random_messages_break_no_invariant, NONE)
{
    struct consensus_entry logs[3][LOG_MAX];
    log_make(rig, "111111111", logs[0]);
    log_make(rig, "122223333", logs[1]);
    log_make(rig, "113333444", logs[2]);
    struct base_prng prng = base_prng_seeded(1);
    uint64_t taken = 0;
    for (int run = 0; run < 2000; run++) {
        rig->config.cache_bytes_max = 4096 * draw(&prng, 2);
        rig_start(rig, &(struct consensus_boot){.entries = logs[run % 3],
                                                .entry_count = (uint32_t)draw(&prng, 6)});
        struct base_generation own = run % 2 == 0 ? rig_lead(rig) : rig_generation(1, 1);
        for (int i = 0; i < 30; i++) {
            bool answers = run % 2 == 0 && draw(&prng, 10) > 0;
            struct base_generation generation =
                answers ? own : rig_generation(1 + draw(&prng, 5), 2);
            const struct consensus_entry *log = logs[draw(&prng, 3)];
            taken += rig_receive(rig, 2, random_message(&prng, generation, log)) == TORC_OK;
            rig_sync(rig);
            rig_tick(rig, draw(&prng, 10));
            rig_forget(rig);
        }
        rig_stop(rig);
    }
    return taken > 5000;
}
