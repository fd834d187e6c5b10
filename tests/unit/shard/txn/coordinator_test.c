#include "shard/txn/coordinator.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"

enum { HOME = 2, RESEND_MS = 100, PAUSE_MS = 10, DEADLINE_MS = 5000 };

static const struct txn_coordinator_config config = {.group = HOME,
                                                     .transactions_max = 4,
                                                     .attempts_max = 6,
                                                     .asks_max = 2,
                                                     .resend_ms = RESEND_MS,
                                                     .vote_ms = 500,
                                                     .pause_ms = PAUSE_MS,
                                                     .pause_max_ms = 40,
                                                     .rest_max_ms = 300};
static const struct base_generation generation = {5, 1, 1};
static const struct txn_age age = {.time = 77, .number = 1};

struct bench {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_prng prng;
    struct txn_coordinator *coordinator;
    struct txn_ready ready;
};

static void bench_begin(struct bench *bench)
{
    bench->allocator = counting_init(&bench->counting);
    bench->prng = base_prng_seeded(1);
    bench->coordinator = txn_coordinator_new(bench->allocator, &config, generation, &bench->prng);
}

static void bench_end(struct bench *bench)
{
    txn_coordinator_free(bench->coordinator);
    counting_fini(&bench->counting);
}

static struct txn_attempt attempt_of(uint64_t counter)
{
    return (struct txn_attempt){HOME, generation, counter};
}

static enum torc_status begin(struct bench *bench)
{
    static const struct txn_part parts[] = {{HOME, {(const uint8_t *)"home", 4}},
                                            {7, {(const uint8_t *)"away", 4}}};
    struct txn_begin begin = {
        .age = age, .deadline_ms = DEADLINE_MS, .parts = parts, .part_count = 2};
    return txn_coordinator_begin(bench->coordinator, &begin);
}

static void turn(struct bench *bench, uint64_t now_ms)
{
    txn_coordinator_turn(bench->coordinator, now_ms, &bench->ready);
    txn_coordinator_check(bench->coordinator);
}

/* Number of actions of this type for this group in the last turn. */
static size_t count(const struct bench *bench, enum txn_action_type type, uint32_t group)
{
    size_t found = 0;
    for (size_t i = 0; i < bench->ready.action_count; i++)
        found += bench->ready.actions[i].type == type && bench->ready.actions[i].group == group;
    return found;
}

static void vote(struct bench *bench, uint64_t counter, uint32_t group, enum txn_vote vote)
{
    struct txn_attempt attempt = attempt_of(counter);
    txn_coordinator_vote(bench->coordinator, &attempt, group, vote, base_bytes_text("answer"));
    txn_coordinator_check(bench->coordinator);
}

static enum txn_decision decision_of(const struct bench *bench, struct txn_attempt attempt)
{
    return txn_coordinator_decision(bench->coordinator, &attempt);
}

/* The coordinator sends each group its part. When all have voted YES, it proposes the commit. Once
 * that is applied, it tells the other groups, and forgets the transaction when they have
 * acknowledged. */
Test(coordinator, a_transaction_commits)
{
    struct bench bench;
    struct txn_attempt attempt = attempt_of(1);
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    cr_assert_eq(bench.ready.action_count, 2);
    cr_assert(base_bytes_equal(bench.ready.actions[1].bytes, base_bytes_text("away")));
    cr_assert_eq(txn_age_compare(&bench.ready.actions[1].age, &age), 0);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 0);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    turn(&bench, 3);
    cr_assert_eq(count(&bench, TXN_PROPOSE_COMMIT, 0), 1);
    cr_assert(base_bytes_equal(txn_coordinator_answer(bench.coordinator, &attempt, 7),
                               base_bytes_text("answer")));
    txn_coordinator_proposed(bench.coordinator, &attempt);
    turn(&bench, 4);
    cr_assert_eq(bench.ready.action_count, 0);
    cr_assert_eq(decision_of(&bench, attempt), TXN_DECISION_NONE);
    txn_coordinator_committed(bench.coordinator, &attempt);
    turn(&bench, 5);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(count(&bench, TXN_SEND_COMMIT, 7), 1);
    cr_assert_eq(decision_of(&bench, attempt), TXN_DECISION_COMMIT);
    turn(&bench, 5 + RESEND_MS);
    cr_assert_eq(count(&bench, TXN_SEND_COMMIT, 7), 1);
    txn_coordinator_acknowledged(bench.coordinator, &attempt, 7);
    turn(&bench, 6 + RESEND_MS);
    cr_assert_eq(count(&bench, TXN_PROPOSE_FORGET, 0), 1);
    txn_coordinator_proposed(bench.coordinator, &attempt);
    txn_coordinator_forgotten(bench.coordinator, &attempt);
    cr_assert_eq(txn_coordinator_count(bench.coordinator), 0);
    bench_end(&bench);
}

static void begin_flush(struct bench *bench, uint64_t time)
{
    static const struct txn_part parts[] = {{HOME, {NULL, 0}}, {7, {NULL, 0}}};
    const struct txn_begin begin = {.age = {.time = time},
                                    .deadline_ms = DEADLINE_MS,
                                    .parts = parts,
                                    .part_count = 2,
                                    .locks_all = true};
    cr_assert_eq(txn_coordinator_begin(bench->coordinator, &begin), TORC_OK);
}

/* Runs turns from `now_ms` on, until the flush with this age asks for votes. Commits the flush, and has its locks
 * released after `takes_ms`. No other flush may begin meanwhile. Returns when the flush began. */
static uint64_t run_flush(struct bench *bench, uint64_t time, uint64_t now_ms, uint64_t takes_ms)
{
    for (turn(bench, now_ms); count(bench, TXN_SEND_PREPARE, 7) == 0; turn(bench, now_ms)) {
        now_ms = bench->ready.wake_at_ms;
        cr_assert_lt(now_ms, DEADLINE_MS);
    }
    cr_assert_eq(bench->ready.action_count, 2);
    cr_assert_eq(bench->ready.actions[0].age.time, time);
    const struct txn_attempt attempt = bench->ready.actions[0].attempt;
    vote(bench, attempt.counter, 7, TXN_VOTE_YES);
    vote(bench, attempt.counter, HOME, TXN_VOTE_YES);
    txn_coordinator_proposed(bench->coordinator, &attempt);
    cr_assert_not(txn_coordinator_is_unlocking_all(bench->coordinator));
    txn_coordinator_committed(bench->coordinator, &attempt);
    turn(bench, now_ms + takes_ms - 1);
    cr_assert_eq(count(bench, TXN_SEND_PREPARE, 7), 0);
    cr_assert(txn_coordinator_is_unlocking_all(bench->coordinator));
    txn_coordinator_acknowledged(bench->coordinator, &attempt, 7);
    cr_assert_not(txn_coordinator_is_unlocking_all(bench->coordinator));
    turn(bench, now_ms + takes_ms);
    txn_coordinator_proposed(bench->coordinator, &attempt);
    txn_coordinator_forgotten(bench->coordinator, &attempt);
    return now_ms;
}

/* Transactions that lock all keys run one at a time, the oldest first. Each is followed by a rest that is as long as
 * it took, up to a limit. Other transactions do not wait for that rest. */
Test(coordinator, flushes_leave_time_for_others)
{
    struct bench bench;
    bench_begin(&bench);
    begin_flush(&bench, 2);
    begin_flush(&bench, 1);
    begin_flush(&bench, 3);
    cr_assert_eq(run_flush(&bench, 1, 0, 100), 0);
    uint64_t second_ms = run_flush(&bench, 2, 100, 1000);
    cr_assert(second_ms >= 200 && second_ms <= 200 + PAUSE_MS);
    uint64_t third_ms = run_flush(&bench, 3, second_ms + 1000, 100);
    cr_assert(third_ms >= second_ms + 1300 && third_ms <= second_ms + 1300 + PAUSE_MS);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, third_ms + 100);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}

/* PREPARE is sent again only to groups that have not voted. */
Test(coordinator, a_silent_group_is_asked_again)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    cr_assert_eq(bench.ready.wake_at_ms, 1 + RESEND_MS);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    turn(&bench, RESEND_MS);
    cr_assert_eq(bench.ready.action_count, 0);
    turn(&bench, 1 + RESEND_MS);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}

/* A NO ends the transaction. All groups are told to abort, the answer says why, and late votes
 * change nothing. */
Test(coordinator, a_refusal_is_final)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, 7, TXN_VOTE_NO);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    cr_assert_eq(decision_of(&bench, attempt_of(1)), TXN_DECISION_ABORT);
    turn(&bench, 2);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, HOME), 1);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 7), 1);
    cr_assert_eq(count(&bench, TXN_GIVE_UP, 7), 1);
    cr_assert(base_bytes_equal(bench.ready.actions[2].bytes, base_bytes_text("answer")));
    cr_assert_eq(txn_coordinator_count(bench.coordinator), 0);
    cr_assert_eq(decision_of(&bench, attempt_of(1)), TXN_DECISION_ABORT);
    bench_end(&bench);
}

/* A vote AGAIN ends the attempt but not the transaction. After a pause, it is tried again as a new
 * attempt with the same age. Votes for the first attempt no longer count. */
Test(coordinator, a_transaction_that_gave_way_tries_again)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    vote(&bench, 1, 7, TXN_VOTE_AGAIN);
    turn(&bench, 2);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, HOME), 1);
    cr_assert_eq(bench.ready.action_count, 2);
    uint64_t again_ms = bench.ready.wake_at_ms;
    cr_assert(again_ms >= 2 + PAUSE_MS / 2 && again_ms <= 2 + PAUSE_MS);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    turn(&bench, again_ms);
    cr_assert_eq(bench.ready.action_count, 2);
    cr_assert_eq(bench.ready.actions[0].attempt.counter, 2);
    cr_assert_eq(txn_age_compare(&bench.ready.actions[0].age, &age), 0);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    vote(&bench, 2, HOME, TXN_VOTE_YES);
    turn(&bench, again_ms + 1);
    cr_assert_eq(count(&bench, TXN_PROPOSE_COMMIT, 0), 0);
    cr_assert_eq(decision_of(&bench, attempt_of(1)), TXN_DECISION_ABORT);
    cr_assert_eq(decision_of(&bench, attempt_of(2)), TXN_DECISION_NONE);
    bench_end(&bench);
}

/* After the deadline, nothing more is proposed. A COMMIT that was proposed before can still
 * succeed. */
Test(coordinator, a_proposed_commit_has_no_deadline)
{
    struct bench bench;
    struct txn_attempt second = attempt_of(2);
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    for (uint64_t i = 1; i <= 2; i++) {
        vote(&bench, i, HOME, TXN_VOTE_YES);
        vote(&bench, i, 7, TXN_VOTE_YES);
    }
    turn(&bench, DEADLINE_MS - 1);
    cr_assert_eq(count(&bench, TXN_PROPOSE_COMMIT, 0), 2);
    txn_coordinator_proposed(bench.coordinator, &second);
    turn(&bench, DEADLINE_MS);
    cr_assert_eq(count(&bench, TXN_GIVE_UP, 0), 1);
    cr_assert_eq(bench.ready.actions[0].attempt.counter, 1);
    cr_assert_eq(bench.ready.action_count, 3);
    cr_assert_eq(decision_of(&bench, second), TXN_DECISION_NONE);
    cr_assert_eq(bench.ready.wake_at_ms, BASE_NEVER);
    bench_end(&bench);
}

/* The next leader aborts attempts that it does not know, continues committed ones, and says nothing
 * about attempts of later leaders. */
Test(coordinator, the_next_leader_decides_old_attempts)
{
    struct bench bench;
    uint32_t groups[] = {HOME, 7, 8};
    struct base_generation next = {6, 2, 1}, later = {7, 1, 1};
    struct txn_attempt committed = attempt_of(3), unknown = attempt_of(4);
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    txn_coordinator_free(bench.coordinator);
    bench.coordinator = txn_coordinator_new(bench.allocator, &config, next, &bench.prng);
    txn_coordinator_recover(bench.coordinator, &committed, groups, 3);
    cr_assert_eq(decision_of(&bench, committed), TXN_DECISION_COMMIT);
    cr_assert_eq(decision_of(&bench, unknown), TXN_DECISION_ABORT);
    cr_assert_eq(decision_of(&bench, (struct txn_attempt){HOME, later, 1}), TXN_DECISION_NONE);
    cr_assert_eq(decision_of(&bench, (struct txn_attempt){HOME, next, 1}), TXN_DECISION_NONE);
    cr_assert_eq(decision_of(&bench, (struct txn_attempt){7, generation, 1}), TXN_DECISION_NONE);
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 2);
    cr_assert_eq(count(&bench, TXN_SEND_COMMIT, 7), 1);
    cr_assert_eq(count(&bench, TXN_SEND_COMMIT, 8), 1);
    bench_end(&bench);
}

/* The mark is the oldest attempt that is not finished in all groups, even one of an earlier
 * leader. */
Test(coordinator, the_mark_waits_for_the_oldest)
{
    struct bench bench;
    uint32_t groups[] = {HOME, 7};
    struct txn_attempt old = {HOME, {4, 1, 1}, 9}, mark;
    bench_begin(&bench);
    mark = txn_coordinator_mark(bench.coordinator);
    cr_assert_eq(mark.counter, 1);
    txn_coordinator_recover(bench.coordinator, &old, groups, 2);
    cr_assert_eq(begin(&bench), TORC_OK);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    mark = txn_coordinator_mark(bench.coordinator);
    cr_assert_eq(txn_attempt_compare(&mark, &old), 0);
    txn_coordinator_acknowledged(bench.coordinator, &old, 7);
    txn_coordinator_proposed(bench.coordinator, &old);
    txn_coordinator_forgotten(bench.coordinator, &old);
    mark = txn_coordinator_mark(bench.coordinator);
    cr_assert_eq(mark.counter, 1);
    vote(&bench, 1, 7, TXN_VOTE_NO);
    turn(&bench, 2);
    mark = txn_coordinator_mark(bench.coordinator);
    cr_assert_eq(mark.counter, 2);
    bench_end(&bench);
}

/* A participant's question is answered once the outcome is known. An abandoned commit is given
 * up. */
Test(coordinator, questions_are_answered)
{
    struct bench bench;
    struct txn_attempt first = attempt_of(1), old = {HOME, {4, 1, 1}, 1};
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    txn_coordinator_asked(bench.coordinator, &first, 7);
    txn_coordinator_asked(bench.coordinator, &old, 8);
    /* Over the limit, so group 9 must ask again. */
    txn_coordinator_asked(bench.coordinator, &old, 9);
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 8), 1);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    txn_coordinator_abandon(bench.coordinator, &first, base_bytes_of("no", 2));
    txn_coordinator_asked(bench.coordinator, &first, 7);
    turn(&bench, 3);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 7), 2);
    cr_assert_eq(count(&bench, TXN_GIVE_UP, HOME), 1);
    bench_end(&bench);
}

/* The number of transactions is limited, and so is the number of attempts after the mark. */
Test(coordinator, limits_are_enforced)
{
    struct bench bench;
    bench_begin(&bench);
    for (uint32_t i = 0; i < config.transactions_max; i++)
        cr_assert_eq(begin(&bench), TORC_OK);
    cr_assert_eq(begin(&bench), TORC_FULL);
    turn(&bench, 1);
    vote(&bench, 2, 7, TXN_VOTE_NO);
    vote(&bench, 3, 7, TXN_VOTE_NO);
    turn(&bench, 2);
    cr_assert_eq(begin(&bench), TORC_OK);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 3);
    vote(&bench, 5, 7, TXN_VOTE_NO);
    turn(&bench, 4);
    /* There are six attempts after the mark, which is the first. */
    cr_assert_eq(begin(&bench), TORC_FULL);
    vote(&bench, 4, 7, TXN_VOTE_AGAIN);
    turn(&bench, 5);
    turn(&bench, 5 + PAUSE_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 0);
    vote(&bench, 1, 7, TXN_VOTE_NO);
    turn(&bench, 6 + PAUSE_MS);
    turn(&bench, 6 + 2 * PAUSE_MS);
    /* The new attempt had to wait until the mark rose. */
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}

/* While group 7 does not vote, no attempt keeps keys of the home group locked. */
Test(coordinator, a_silent_group_is_asked_first)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    turn(&bench, 2);
    turn(&bench, 502);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, HOME), 1);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 600);
    cr_assert(count(&bench, TXN_SEND_PREPARE, 7) == 2 && bench.ready.action_count == 2);
    cr_assert_eq(bench.ready.wake_at_ms, 600 + RESEND_MS);
    vote(&bench, 2, 7, TXN_VOTE_YES);
    turn(&bench, 601);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, HOME), 2);
    bench_end(&bench);
}

/* With three-phase commit an attempt may be aborted after its entry was proposed. The others are
 * told, and the transaction is tried again. */
Test(coordinator, an_aborted_precommit_is_tried_again)
{
    struct bench bench;
    struct txn_attempt attempt = attempt_of(1);
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    txn_coordinator_proposed(bench.coordinator, &attempt);
    txn_coordinator_aborted(bench.coordinator, &attempt);
    turn(&bench, 2);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 7), 1);
    turn(&bench, 2 + PAUSE_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    cr_assert_eq(bench.ready.actions[0].attempt.counter, 2);
    bench_end(&bench);
}

/* A new leader says nothing of a pre-committed attempt, and holds its mark back, until the log has
 * the end. */
Test(coordinator, a_recovered_precommit_stays_open)
{
    static const uint32_t groups[] = {HOME, 7};
    struct bench bench;
    struct txn_attempt first = {HOME, {4, 1, 1}, 1}, second = {HOME, {4, 1, 1}, 2};
    bench_begin(&bench);
    txn_coordinator_recover_undecided(bench.coordinator, &first, &age, groups, 2);
    txn_coordinator_recover_undecided(bench.coordinator, &second, &age, groups, 2);
    turn(&bench, DEADLINE_MS);
    cr_assert_eq(bench.ready.action_count, 0);
    cr_assert_eq(decision_of(&bench, first), TXN_DECISION_NONE);
    cr_assert_eq(txn_coordinator_mark(bench.coordinator).generation.round, 4);
    cr_assert_eq(begin(&bench), TORC_FULL); /* A retry of the same request. */
    txn_coordinator_aborted(bench.coordinator, &first);
    txn_coordinator_committed(bench.coordinator, &second);
    turn(&bench, DEADLINE_MS + 1);
    cr_assert_eq(decision_of(&bench, first), TXN_DECISION_ABORT);
    cr_assert(bench.ready.action_count == 1 && count(&bench, TXN_SEND_COMMIT, 7) == 1);
    bench_end(&bench);
}

/* In a recovery a group may lose the PREPARE behind its YES. So no later vote may complete the attempt. */
Test(coordinator, an_aborted_vote_counts_no_earlier_yes)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, 7, TXN_VOTE_YES);
    txn_coordinator_abort_voting(bench.coordinator);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    turn(&bench, 2);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 7), 1);
    cr_assert_eq(count(&bench, TXN_PROPOSE_COMMIT, 0), 0);
    turn(&bench, 2 + PAUSE_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}

/* While the part may be queued, it is not sent again, and the attempt does not end for lack of a vote. */
Test(coordinator, timeouts_leave_out_the_time_in_a_queue)
{
    struct bench bench;
    bench_begin(&bench);
    cr_assert_eq(begin(&bench), TORC_OK);
    turn(&bench, 1);
    vote(&bench, 1, HOME, TXN_VOTE_YES);
    for (uint32_t now_ms = 50; now_ms <= 2000; now_ms += 50) {
        txn_coordinator_delayed(bench.coordinator, (struct base_delay){now_ms, now_ms});
        turn(&bench, now_ms);
        cr_assert_eq(bench.ready.action_count, 0);
    }
    turn(&bench, 2000 + RESEND_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    turn(&bench, 2000 + config.vote_ms);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, HOME), 1);
    bench_end(&bench);
}

static void begin_large(struct bench *bench, bool locks_all)
{
    static const uint8_t large[16 << 10];
    const struct txn_part parts[] = {{HOME, {large, 4}}, {7, {large, sizeof(large)}}};
    const struct txn_begin begin = {.age = age,
                                    .deadline_ms = DEADLINE_MS,
                                    .parts = parts,
                                    .part_count = 2,
                                    .locks_all = locks_all};
    bench_begin(bench);
    cr_assert_eq(txn_coordinator_begin(bench->coordinator, &begin), TORC_OK);
}

/* The other leader may wait a round trip for its entries under way, and then needs one for the part. */
Test(coordinator, a_large_part_waits_for_two_round_trips)
{
    enum { DELAY_MS = 300, REPEAT_MS = 50 + 2 * BASE_DELAY_ROUND_TRIP * DELAY_MS + RESEND_MS };
    struct bench bench;
    begin_large(&bench, false /* locks_all */);
    for (uint32_t now_ms = 50; now_ms <= REPEAT_MS; now_ms += 50) {
        txn_coordinator_delayed(bench.coordinator, (struct base_delay){now_ms, DELAY_MS});
        turn(&bench, now_ms);
        cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), (now_ms == 50 || now_ms == REPEAT_MS));
    }
    bench_end(&bench);
}

/* The pause follows the delay, up to a fourth of the time that is left. */
Test(coordinator, a_large_part_leaves_a_slow_link_free_between_attempts)
{
    static const uint32_t delays_ms[] = {0, 100, 900}, pauses_ms[] = {0, 600, 1000};
    for (size_t i = 0; i < 3; i++) {
        struct bench bench;
        begin_large(&bench, false /* locks_all */);
        turn(&bench, 1);
        txn_coordinator_delayed(bench.coordinator, (struct base_delay){1000, delays_ms[i]});
        vote(&bench, 1, 7, TXN_VOTE_AGAIN);
        turn(&bench, 1000);
        turn(&bench, 1000 + pauses_ms[i]);
        cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 0);
        turn(&bench, 1000 + pauses_ms[i] + PAUSE_MS);
        cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
        bench_end(&bench);
    }
}

/* A node that stalls once makes the pulses of its peers look late. No queue remains afterwards. */
Test(coordinator, a_delay_that_has_passed_does_not_lengthen_the_pause)
{
    struct bench bench;
    begin_large(&bench, false /* locks_all */);
    txn_coordinator_delayed(bench.coordinator, (struct base_delay){.at_ms = 1, .ms = 700});
    turn(&bench, 1000);
    vote(&bench, 1, 7, TXN_VOTE_AGAIN);
    turn(&bench, 1001);
    turn(&bench, 1001 + PAUSE_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}

/* Leaders hand vnodes over again if no attempt comes for a while, and the next attempt would then fail too. */
Test(coordinator, a_flush_keeps_its_pauses_short_on_a_slow_link)
{
    struct bench bench;
    begin_large(&bench, true /* locks_all */);
    turn(&bench, 1);
    txn_coordinator_delayed(bench.coordinator, (struct base_delay){.at_ms = 1000, .ms = 900});
    struct txn_attempt attempt = bench.ready.actions[0].attempt;
    txn_coordinator_vote(bench.coordinator, &attempt, 7, TXN_VOTE_AGAIN, base_bytes_of(NULL, 0));
    turn(&bench, 1000);
    cr_assert_eq(count(&bench, TXN_SEND_ABORT, 7), 1);
    turn(&bench, 1000 + PAUSE_MS);
    cr_assert_eq(count(&bench, TXN_SEND_PREPARE, 7), 1);
    bench_end(&bench);
}
