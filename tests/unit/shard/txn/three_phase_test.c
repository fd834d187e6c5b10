#include "shard/txn/three_phase.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/lib/counting.h"

/* One attempt has the groups 1 to 3, and group 1 coordinates it. A test plays one of the groups. */
enum { RESEND_MS = 100, TIMEOUT_MS = 1000, ANSWERS_MAX = 4 };

static const uint8_t all_groups[] = {1, 0, 0, 0, 2, 0, 0, 0, 3, 0, 0, 0};
static const struct base_bytes groups = {all_groups, sizeof(all_groups)};
static const struct txn_attempt attempt = {1, {1, 1, 1}, 1};

static struct counting counting;
static const struct base_allocator *allocator;
static struct txn_participant *participant;
static struct txn_voter *voter;
static struct txn_three_phase *phases;
static uint32_t here;
static uint64_t now_ms, wake_at_ms;

static void lead(void)
{
    const struct txn_voter_config voting = {.attempts_max = 4, .ask_ms = 500};
    const struct txn_three_phase_config config = {here, RESEND_MS, TIMEOUT_MS, ANSWERS_MAX, NULL};
    txn_three_phase_free(phases);
    txn_voter_free(voter);
    voter = txn_voter_new(allocator, participant, &voting, now_ms);
    phases = txn_three_phase_new(allocator, participant, voter, &config, now_ms);
}

/* The group has voted YES. */
static void start(uint32_t group)
{
    struct txn_lock_want want = {base_bytes_text("a"), TXN_LOCK_EXCLUSIVE};
    here = group;
    allocator = counting_init(&counting);
    participant = txn_participant_new(allocator);
    txn_participant_prepare(participant, &attempt, &(struct txn_age){.time = 1}, 0, &want, 1);
    lead();
}

static void finish(void)
{
    txn_three_phase_free(phases);
    txn_voter_free(voter);
    txn_participant_free(participant);
    counting_fini(&counting);
}

TestSuite(three_phase, .fini = finish);

/* Runs a turn, and returns its actions as text: messages with their receivers, and entries in
 * brackets. All entries count as proposed. */
static const char *turn(void)
{
    static const char *const says[] = {[TXN_SAYS_PRECOMMIT] = "PRECOMMIT",
                                       [TXN_SAYS_PRECOMMITTED] = "PRECOMMITTED",
                                       [TXN_SAYS_COMMIT] = "COMMIT",
                                       [TXN_SAYS_ACKNOWLEDGE] = "ACKNOWLEDGE",
                                       [TXN_SAYS_ABORTED] = "ABORTED"};
    static const char *const entries[] = {[TXN_THREE_PHASE_PROPOSE_PRECOMMIT] = " [PRECOMMIT]",
                                          [TXN_THREE_PHASE_PROPOSE_COMMIT] = " [DO_COMMIT]",
                                          [TXN_THREE_PHASE_PROPOSE_FORGET] = " [FORGET]"};
    static char text[256];
    struct txn_three_phase_ready ready;
    struct txn_voter_ready votes;
    text[0] = text[1] = '\0';
    txn_three_phase_turn(phases, now_ms, &ready);
    txn_three_phase_check(phases);
    wake_at_ms = ready.wake_at_ms;
    for (size_t i = 0; i < ready.action_count; i++) {
        const struct txn_message *message = &ready.actions[i].message;
        if (ready.actions[i].type == TXN_THREE_PHASE_SEND) {
            cr_assert(txn_three_phase_message_is_valid(message));
            snprintf(text + strlen(text), 32, " %s>%u", says[message->type], message->to);
        } else {
            snprintf(text + strlen(text), 32, "%s", entries[ready.actions[i].type]);
            txn_three_phase_proposed(phases, &attempt);
        }
    }
    txn_voter_turn(voter, now_ms, &votes);
    for (size_t i = 0; i < votes.action_count; i++) {
        if (votes.actions[i].type != TXN_VOTER_PROPOSE_END)
            continue;
        snprintf(text + strlen(text), 32, " [END %s]",
                 votes.actions[i].end == TXN_COMMITTED ? "commit" : "abort");
        txn_voter_proposed(voter, &attempt);
    }
    return text + 1;
}

#define EXPECT(text) cr_assert_str_eq(turn(), text)

/* Lets time pass, with a turn whenever one is asked for, but none at the end. These turns may only
 * do `meanwhile`. */
static void pass(uint64_t ms, const char *meanwhile)
{
    uint64_t end_ms = now_ms + ms;
    while (wake_at_ms < end_ms) {
        now_ms = wake_at_ms;
        EXPECT(meanwhile);
    }
    now_ms = end_ms;
}

static bool hear(enum txn_message_type type, uint32_t from)
{
    struct txn_message message = {.type = type, .from = from, .to = here, .attempt = attempt};
    if (type == TXN_SAYS_PRECOMMIT)
        message.payload = groups;
    cr_assert(txn_three_phase_message_is_valid(&message));
    return txn_three_phase_receive(phases, &message);
}

static void start_precommitted(uint32_t group)
{
    start(group);
    txn_participant_precommit(participant, &attempt, groups);
}

static void apply_end(enum txn_state end)
{
    txn_participant_finish(participant, &attempt, end);
    txn_voter_end_applied(voter, &attempt);
}

/* ---- The coordinator ---- */

Test(three_phase, the_coordinator_sends_precommit_only_when_it_is_in_its_log)
{
    start(1);
    hear(TXN_SAYS_PRECOMMIT, 2);
    EXPECT("");
    pass(3 * TIMEOUT_MS, ""); /* Its own part has no timeout: the coordinator ends that. */
    txn_participant_precommit(participant, &attempt, groups);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
}

Test(three_phase, the_coordinator_commits_when_all_have_precommitted)
{
    start_precommitted(1);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    hear(TXN_SAYS_PRECOMMITTED, 2);
    hear(TXN_SAYS_PRECOMMITTED, 2);
    hear(TXN_SAYS_PRECOMMITTED, 9);
    EXPECT("");
    cr_assert(txn_three_phase_awaits(phases, &attempt, 3));
    cr_assert_not(txn_three_phase_awaits(phases, &attempt, 2));
    hear(TXN_SAYS_PRECOMMITTED, 3);
    EXPECT("[DO_COMMIT]");
    apply_end(TXN_COMMITTED);
    txn_three_phase_committed(phases, &attempt);
    EXPECT("");
    cr_assert_eq(wake_at_ms, BASE_NEVER);
}

Test(three_phase, the_coordinator_commits_without_a_silent_group)
{
    start_precommitted(1);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    hear(TXN_SAYS_PRECOMMITTED, 2);
    pass(TIMEOUT_MS, "PRECOMMIT>3");
    EXPECT("[DO_COMMIT]");
    hear(TXN_SAYS_ABORTED, 3); /* Too late. */
    EXPECT("");
}

Test(three_phase, the_coordinator_aborts_if_a_group_has_aborted)
{
    start_precommitted(1);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    hear(TXN_SAYS_ABORTED, 3);
    EXPECT("[END abort]");
    pass(2 * TIMEOUT_MS, "");
}

Test(three_phase, a_new_leader_repeats_the_round)
{
    start_precommitted(1);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    hear(TXN_SAYS_PRECOMMITTED, 2);
    pass(TIMEOUT_MS - 1, "PRECOMMIT>3");
    lead();
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    pass(TIMEOUT_MS, "PRECOMMIT>2 PRECOMMIT>3");
    EXPECT("[DO_COMMIT]");
}

/* It uses DO_COMMIT even then, since only that entry records the client's answer. */
Test(three_phase, the_coordinator_follows_a_group_that_has_committed)
{
    start_precommitted(1);
    EXPECT("PRECOMMIT>2 PRECOMMIT>3");
    hear(TXN_SAYS_COMMIT, 2);
    EXPECT("[DO_COMMIT]");
}

/* ---- A participant ---- */

Test(three_phase, a_participant_answers_precommit_only_when_it_is_in_its_log)
{
    start(2);
    hear(TXN_SAYS_PRECOMMIT, 1);
    EXPECT("[PRECOMMIT]");
    hear(TXN_SAYS_PRECOMMIT, 1);
    pass(3 * TIMEOUT_MS, ""); /* It must not abort behind that entry. */
    txn_participant_precommit(participant, &attempt, groups);
    EXPECT("PRECOMMITTED>1");
    hear(TXN_SAYS_PRECOMMIT, 3);
    EXPECT("PRECOMMITTED>3");
    hear(TXN_SAYS_COMMIT, 1);
    EXPECT("[END commit]");
}

Test(three_phase, an_uncertain_participant_aborts_by_itself)
{
    start(2);
    EXPECT("");
    pass(2 * TIMEOUT_MS, "");
    EXPECT("[END abort]");
    hear(TXN_SAYS_PRECOMMIT, 1);
    EXPECT(""); /* The abort may still be lost. */
    apply_end(TXN_ABORTED);
    hear(TXN_SAYS_PRECOMMIT, 1);
    EXPECT("ABORTED>1");
}

/* The coordinator may wait for a large part of another group. The longest delay counts, and only once. */
Test(three_phase, a_queue_postpones_the_abort)
{
    enum { DELAY_MS = 700 };
    start(2);
    EXPECT("");
    for (int i = 0; i < 3; i++) {
        pass(RESEND_MS, "");
        txn_three_phase_delayed(phases, (struct base_delay){now_ms, DELAY_MS});
    }
    pass(2 * TIMEOUT_MS + BASE_DELAY_ROUND_TRIP * DELAY_MS - 3 * RESEND_MS, "");
    EXPECT("[END abort]");
}

/* Otherwise the next one would take the lock, and hold it for its own timeouts. */
Test(three_phase, waiting_attempts_of_a_silent_coordinator_are_dropped)
{
    struct txn_lock_want want = {base_bytes_text("a"), TXN_LOCK_EXCLUSIVE};
    start(2);
    txn_voter_prepare(voter,
                      &(struct txn_prepare){{1, {1, 1, 1}, 2}, .wants = &want, .want_count = 1});
    EXPECT("");
    pass(2 * TIMEOUT_MS, "");
    cr_assert_eq(txn_voter_count(voter), 2);
    EXPECT("[END abort]");
    cr_assert_eq(txn_voter_count(voter), 1);
}

/* The coordinator has given up waiting for this group. */
Test(three_phase, an_uncertain_participant_commits_when_it_is_told)
{
    start(2);
    hear(TXN_SAYS_COMMIT, 1);
    EXPECT("[END commit]");
    apply_end(TXN_COMMITTED);
    hear(TXN_SAYS_PRECOMMIT, 3);
    cr_assert_not(hear(TXN_SAYS_COMMIT, 3));
    EXPECT("COMMIT>3 ACKNOWLEDGE>3");
}

/* Group 2 hears nothing from the coordinator, and takes its place. */
static void take_over(void)
{
    start_precommitted(2);
    EXPECT("");
    pass(TIMEOUT_MS, "");
    EXPECT("PRECOMMIT>3");
}

Test(three_phase, a_precommitted_participant_commits_by_itself)
{
    take_over();
    pass(TIMEOUT_MS, "PRECOMMIT>3");
    EXPECT("[DO_COMMIT]");
}

Test(three_phase, it_aborts_if_another_participant_has)
{
    take_over();
    hear(TXN_SAYS_ABORTED, 3);
    EXPECT("[END abort]");
}

Test(three_phase, it_tells_all_groups_of_its_commit)
{
    take_over();
    hear(TXN_SAYS_PRECOMMITTED, 3);
    EXPECT("[DO_COMMIT]");
    apply_end(TXN_COMMITTED);
    txn_three_phase_committed(phases, &attempt);
    EXPECT("COMMIT>1 COMMIT>3");
    lead();
    txn_three_phase_recover(phases, &attempt, groups);
    EXPECT("COMMIT>1 COMMIT>3");
    hear(TXN_SAYS_ACKNOWLEDGE, 3);
    pass(3 * TIMEOUT_MS, "COMMIT>1");
    hear(TXN_SAYS_ACKNOWLEDGE, 1);
    EXPECT("[FORGET]");
    EXPECT("");
    cr_assert_eq(wake_at_ms, BASE_NEVER);
}

Test(three_phase, a_pause_of_the_process_is_no_timeout)
{
    start(2);
    EXPECT("");
    now_ms += 10 * TIMEOUT_MS;
    EXPECT("");
}

/* ---- Splits, and wrong messages ---- */

Test(three_phase, a_split_is_counted_once_and_acknowledged)
{
    start(3);
    apply_end(TXN_ABORTED);
    cr_assert(hear(TXN_SAYS_COMMIT, 1));
    cr_assert_not(hear(TXN_SAYS_COMMIT, 2));
    EXPECT("ACKNOWLEDGE>1 ACKNOWLEDGE>2");
}

Test(three_phase, a_forgotten_attempt_counts_as_aborted)
{
    struct txn_attempt mark = {1, {1, 1, 1}, 2}, forgotten;
    start(3);
    apply_end(TXN_ABORTED);
    cr_assert(txn_participant_raise_mark(participant, &mark));
    cr_assert(txn_participant_take_forgotten(participant, 1, &forgotten));
    for (int i = 0; i <= ANSWERS_MAX; i++)
        hear(TXN_SAYS_PRECOMMIT, 2);
    EXPECT("ABORTED>2 ABORTED>2 ABORTED>2 ABORTED>2"); /* The last is past the limit. */
}

Test(three_phase, precommit_names_the_sender_the_receiver_and_the_coordinator)
{
    static const uint8_t descending[] = {2, 0, 0, 0, 1, 0, 0, 0};
    const struct txn_message wrong[] = {
        {TXN_SAYS_PRECOMMIT, 4, 2, attempt, .payload = groups},
        {TXN_SAYS_PRECOMMIT, 1, 4, attempt, .payload = groups},
        {TXN_SAYS_PRECOMMIT, 3, 2, attempt, .payload = {all_groups + 4, 8}},
        {TXN_SAYS_PRECOMMIT, 1, 2, attempt, .payload = {all_groups, 9}},
        {TXN_SAYS_PRECOMMIT, 1, 2, attempt, .payload = {descending, 8}},
        {TXN_SAYS_PRECOMMIT, 2, 2, attempt, .payload = groups},
        {TXN_SAYS_PRECOMMITTED, 1, 2, attempt, .payload = groups},
    };
    start(2);
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
        cr_assert_not(txn_three_phase_message_is_valid(&wrong[i]), "message %zu", i);
}
