#include "shard/txn/voter.h"

#include <criterion/criterion.h>

#include "tests/lib/counting.h"
#include "shard/txn/view.h"

enum { ASK_MS = 500 };

static const struct txn_voter_config config = {.attempts_max = 4, .bytes_max = 6, .ask_ms = ASK_MS};

struct bench {
    struct counting counting;
    const struct base_allocator *allocator;
    struct txn_participant *participant;
    struct txn_voter *voter;
    struct txn_voter_ready ready;
};

static void bench_begin(struct bench *bench)
{
    bench->allocator = counting_init(&bench->counting);
    bench->participant = txn_participant_new(bench->allocator);
    bench->voter = txn_voter_new(bench->allocator, bench->participant, &config, 0 /* ms */);
}

static void bench_end(struct bench *bench)
{
    cr_assert_eq(txn_voter_counters(bench->voter)->contradicted, 0);
    txn_voter_free(bench->voter);
    txn_participant_free(bench->participant);
    counting_fini(&bench->counting);
}

static struct txn_attempt attempt_of(uint64_t counter)
{
    return (struct txn_attempt){7, {1, 1, 1}, counter};
}

static struct txn_lock_want want_of(const char *key)
{
    return (struct txn_lock_want){base_bytes_text(key), TXN_LOCK_EXCLUSIVE};
}

/* Sends a PREPARE for one or two keys, with the age `time`. */
static void prepare(struct bench *bench, uint64_t counter, uint64_t time, const char *first,
                    const char *second)
{
    struct txn_lock_want wants[2] = {want_of(first), want_of(second == NULL ? first : second)};
    struct txn_prepare message = {.attempt = attempt_of(counter),
                                  .age = {.time = time},
                                  .wants = wants,
                                  .want_count = second == NULL ? 1 : 2,
                                  .request = base_bytes_text(first)};
    txn_voter_prepare(bench->voter, &message);
}

static void turn(struct bench *bench, uint64_t now_ms)
{
    txn_voter_turn(bench->voter, now_ms, &bench->ready);
    txn_voter_check(bench->voter);
}

/* The action of this type for an attempt in the last turn, or NULL. */
static const struct txn_voter_action *find(const struct bench *bench,
                                           enum txn_voter_action_type type, uint64_t counter)
{
    for (size_t i = 0; i < bench->ready.action_count; i++) {
        if (bench->ready.actions[i].type == type &&
            bench->ready.actions[i].attempt.counter == counter)
            return &bench->ready.actions[i];
    }
    return NULL;
}

/* Proposes and applies a PREPARE, so that the attempt is prepared. */
static void apply(struct bench *bench, uint64_t counter, uint64_t time, const char *key)
{
    struct txn_attempt attempt = attempt_of(counter);
    struct txn_age age = {.time = time};
    struct txn_lock_want want = want_of(key);
    txn_voter_proposed(bench->voter, &attempt);
    txn_participant_prepare(bench->participant, &attempt, &age, 0, &want, 1);
    txn_voter_prepare_applied(bench->voter, &attempt, TXN_PREPARE_DONE, base_bytes_of(NULL, 0));
}

static void apply_end(struct bench *bench, uint64_t counter, enum txn_state end)
{
    struct txn_attempt attempt = attempt_of(counter);
    txn_participant_finish(bench->participant, &attempt, end);
    txn_voter_end_applied(bench->voter, &attempt);
}

static void receive_end(struct bench *bench, uint64_t counter, enum txn_state end)
{
    struct txn_attempt attempt = attempt_of(counter);
    txn_voter_end(bench->voter, &attempt, end);
}

/* A part is proposed, prepared, voted for, committed and acknowledged. Repeated messages get the
 * same answers. */
Test(voter, a_part_commits)
{
    struct bench bench;
    struct txn_attempt first = attempt_of(1);
    bench_begin(&bench);
    prepare(&bench, 1, 1, "a", NULL);
    prepare(&bench, 1, 1, "a", NULL);
    turn(&bench, 1);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert(
        base_bytes_equal(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 1)->bytes, base_bytes_text("a")));
    apply(&bench, 1, 1, "a");
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 1)->vote, TXN_VOTE_YES);
    prepare(&bench, 1, 1, "a", NULL);
    turn(&bench, 3);
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 1)->vote, TXN_VOTE_YES);
    receive_end(&bench, 1, TXN_COMMITTED);
    turn(&bench, 4);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_PROPOSE_END, 1)->end, TXN_COMMITTED);
    txn_voter_proposed(bench.voter, &first);
    turn(&bench, 5);
    cr_assert_eq(bench.ready.action_count, 0);
    apply_end(&bench, 1, TXN_COMMITTED);
    turn(&bench, 6);
    cr_assert_not_null(find(&bench, TXN_VOTER_SEND_ACKNOWLEDGE, 1));
    receive_end(&bench, 1, TXN_COMMITTED);
    prepare(&bench, 1, 1, "a", NULL);
    turn(&bench, 7);
    cr_assert_not_null(find(&bench, TXN_VOTER_SEND_ACKNOWLEDGE, 1));
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 1)->vote, TXN_VOTE_AGAIN);
    cr_assert_eq(txn_voter_count(bench.voter), 0);
    bench_end(&bench);
}

/* A younger transaction gives way to the holder of a lock. An older one waits and continues when
 * the lock is free. */
Test(voter, older_transactions_wait_for_locks)
{
    struct bench bench;
    bench_begin(&bench);
    prepare(&bench, 1, 5, "a", NULL);
    turn(&bench, 1);
    apply(&bench, 1, 5, "a");
    turn(&bench, 2);
    prepare(&bench, 2, 9, "a", NULL);
    prepare(&bench, 3, 2, "a", NULL);
    turn(&bench, 3);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 2)->vote, TXN_VOTE_AGAIN);
    receive_end(&bench, 1, TXN_ABORTED);
    turn(&bench, 4);
    apply_end(&bench, 1, TXN_ABORTED);
    turn(&bench, 5);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 3));
    bench_end(&bench);
}

/* A transaction waits behind older ones that want the same key, even if the key is free. */
Test(voter, older_transactions_go_first)
{
    struct bench bench;
    bench_begin(&bench);
    prepare(&bench, 1, 5, "a", NULL);
    turn(&bench, 1);
    apply(&bench, 1, 5, "a");
    prepare(&bench, 2, 2, "a", "b"); /* Waits for key a. */
    prepare(&bench, 3, 9, "b", NULL);
    prepare(&bench, 4, 9, "c", NULL);
    turn(&bench, 2);
    cr_assert_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 2));
    cr_assert_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 3));
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 4));
    receive_end(&bench, 2, TXN_ABORTED); /* This attempt does not come back. */
    turn(&bench, 3);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 3));
    cr_assert_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 2));
    bench_end(&bench);
}

/* An attempt that met a lock when its entry was applied waits again. A refused one votes NO with
 * the reason. */
Test(voter, blocked_waits_and_refused_votes_no)
{
    struct bench bench;
    struct txn_attempt first = attempt_of(1), second = attempt_of(2);
    bench_begin(&bench);
    prepare(&bench, 1, 1, "a", NULL);
    prepare(&bench, 2, 2, "b", NULL);
    turn(&bench, 1);
    txn_voter_proposed(bench.voter, &first);
    txn_voter_proposed(bench.voter, &second);
    txn_voter_prepare_applied(bench.voter, &first, TXN_PREPARE_BLOCKED, base_bytes_of(NULL, 0));
    txn_voter_prepare_applied(bench.voter, &second, TXN_PREPARE_REFUSED, base_bytes_text("why"));
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 2);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 1));
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 2)->vote, TXN_VOTE_NO);
    cr_assert(
        base_bytes_equal(find(&bench, TXN_VOTER_SEND_VOTE, 2)->bytes, base_bytes_text("why")));
    bench_end(&bench);
}

/* The voter asks about a prepared attempt again and again, also after a change of leader, but never
 * decides alone. */
Test(voter, a_prepared_attempt_is_asked_about)
{
    struct bench bench;
    bench_begin(&bench);
    prepare(&bench, 1, 1, "a", NULL);
    turn(&bench, 10);
    apply(&bench, 1, 1, "a");
    turn(&bench, 10);
    cr_assert_eq(bench.ready.wake_at_ms, 10 + ASK_MS);
    turn(&bench, 10 + ASK_MS);
    cr_assert_not_null(find(&bench, TXN_VOTER_SEND_ASK, 1));
    turn(&bench, 11 + ASK_MS);
    cr_assert_eq(bench.ready.action_count, 0);
    txn_voter_free(bench.voter);
    bench.voter = txn_voter_new(bench.allocator, bench.participant, &config, 2000);
    turn(&bench, 2000);
    cr_assert_eq(bench.ready.action_count, 0);
    turn(&bench, 2000 + ASK_MS);
    cr_assert_not_null(find(&bench, TXN_VOTER_SEND_ASK, 1));
    receive_end(&bench, 1, TXN_COMMITTED);
    turn(&bench, 9000);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_END, 1));
    bench_end(&bench);
}

/* An abort is logged only if the PREPARE was proposed before, and then after it. */
Test(voter, an_abort_is_logged_only_after_a_prepare)
{
    struct bench bench;
    struct txn_attempt third = attempt_of(3);
    bench_begin(&bench);
    receive_end(&bench, 1, TXN_ABORTED);
    prepare(&bench, 2, 2, "b", NULL);
    receive_end(&bench, 2, TXN_ABORTED);
    prepare(&bench, 3, 3, "c", NULL);
    turn(&bench, 1);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 3));
    txn_voter_proposed(bench.voter, &third);
    receive_end(&bench, 3, TXN_ABORTED);
    turn(&bench, 2);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_PROPOSE_END, 3)->end, TXN_ABORTED);
    txn_voter_proposed(bench.voter, &third);
    txn_voter_prepare_applied(bench.voter, &third, TXN_PREPARE_BLOCKED, base_bytes_of(NULL, 0));
    apply_end(&bench, 3, TXN_ABORTED);
    prepare(&bench, 3, 3, "c", NULL);
    turn(&bench, 3);
    cr_assert_eq(bench.ready.action_count, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 3)->vote, TXN_VOTE_AGAIN);
    bench_end(&bench);
}

/* Over the limit, the voter votes AGAIN at once. */
Test(voter, limits_are_enforced)
{
    struct bench bench;
    bench_begin(&bench);
    for (uint64_t i = 1; i <= 5; i++)
        prepare(&bench, i, i, "a", NULL);
    turn(&bench, 1);
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 5)->vote, TXN_VOTE_AGAIN);
    cr_assert_eq(txn_voter_counters(bench.voter)->full, 1);
    cr_assert_eq(txn_voter_count(bench.voter), 4);
    bench_end(&bench);
}

/* The same applies to the total size of waiting requests, except that a single one may be larger.
 * Prepared attempts do not count. */
Test(voter, request_bytes_are_bounded)
{
    struct bench bench;
    bench_begin(&bench);
    prepare(&bench, 1, 1, "a long key", NULL);
    prepare(&bench, 2, 2, "b", NULL);
    turn(&bench, 1);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 1));
    cr_assert_eq(find(&bench, TXN_VOTER_SEND_VOTE, 2)->vote, TXN_VOTE_AGAIN);
    apply(&bench, 1, 1, "a long key");
    prepare(&bench, 3, 3, "b", NULL);
    turn(&bench, 2);
    cr_assert_not_null(find(&bench, TXN_VOTER_PROPOSE_PREPARE, 3));
    bench_end(&bench);
}

/* A commit of an attempt without this group's YES is impossible. The voter counts and ignores
 * it. */
Test(voter, contradictions_are_ignored)
{
    struct bench bench;
    bench_begin(&bench);
    receive_end(&bench, 1, TXN_COMMITTED);
    turn(&bench, 1);
    cr_assert_eq(bench.ready.action_count, 0);
    cr_assert_eq(txn_voter_counters(bench.voter)->contradicted, 1);
    txn_voter_free(bench.voter);
    txn_participant_free(bench.participant);
    counting_fini(&bench.counting);
}

/* Attempt 2 waits for a lock of attempt 1. Attempt 3 wants a free key, but 2 is ahead in its queue. */
Test(voter, views_name_the_blocker)
{
    struct bench bench;
    struct txn_part_view views[3];
    bench_begin(&bench);
    prepare(&bench, 1, 5, "a", NULL);
    turn(&bench, 1);
    apply(&bench, 1, 5, "a");
    prepare(&bench, 2, 2, "a", "b");
    prepare(&bench, 3, 3, "b", NULL);
    turn(&bench, 2);
    for (size_t i = 0; i < 3; i++) {
        cr_assert(txn_voter_view(bench.voter, i, &views[i]));
        cr_assert_str_eq(views[i].state, i == 0 ? "prepared" : "waiting");
        cr_assert_eq(views[i].blocker, i == 0 ? NULL : views[i - 1].hold);
    }
    cr_assert(base_bytes_equal(views[1].blocked.key, base_bytes_text("a")));
    bench_end(&bench);
}
