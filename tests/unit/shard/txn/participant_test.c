#include "shard/txn/participant.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"

static struct txn_attempt attempt_of(uint32_t group, uint64_t round, uint64_t counter)
{
    return (struct txn_attempt){group, {round, 1, 1}, counter};
}

static void prepare(struct txn_participant *participant, const struct txn_attempt *attempt,
                    const char *key)
{
    struct txn_age age = {.time = attempt->counter, .number = attempt->group};
    struct txn_lock_want want = {base_bytes_text(key), TXN_LOCK_EXCLUSIVE};
    txn_participant_prepare(participant, attempt, &age, 0, &want, 1);
}

static enum txn_state state_of(const struct txn_participant *participant,
                               struct txn_attempt attempt)
{
    return txn_participant_state(participant, &attempt);
}

/* A prepared attempt keeps its locks until it ends, and the end is remembered. */
Test(participant, an_end_is_remembered)
{
    struct counting counting;
    struct txn_participant *participant = txn_participant_new(counting_init(&counting));
    struct txn_attempt first = attempt_of(3, 1, 1), second = attempt_of(3, 1, 2);
    cr_assert_eq(state_of(participant, first), TXN_UNSEEN);
    prepare(participant, &first, "a");
    prepare(participant, &second, "b");
    cr_assert_eq(state_of(participant, first), TXN_PREPARED);
    cr_assert_eq(txn_locks_count(txn_participant_locks(participant)), 2);
    txn_participant_finish(participant, &first, TXN_COMMITTED);
    txn_participant_finish(participant, &second, TXN_ABORTED);
    cr_assert_eq(state_of(participant, first), TXN_COMMITTED);
    cr_assert_eq(state_of(participant, second), TXN_ABORTED);
    cr_assert_eq(txn_locks_count(txn_participant_locks(participant)), 0);
    txn_participant_check(participant);
    txn_participant_free(participant);
    counting_fini(&counting);
}

/* An attempt may be aborted before its PREPARE has come. */
Test(participant, an_abort_may_come_first)
{
    struct counting counting;
    struct txn_participant *participant = txn_participant_new(counting_init(&counting));
    struct txn_attempt attempt = attempt_of(3, 1, 1);
    txn_participant_finish(participant, &attempt, TXN_ABORTED);
    cr_assert_eq(state_of(participant, attempt), TXN_ABORTED);
    txn_participant_free(participant);
    counting_fini(&counting);
}

/* Ended attempts before the mark of their group are returned once and then forgotten. Prepared
 * attempts and other groups are not affected. */
Test(participant, a_mark_forgets_ends)
{
    struct counting counting;
    struct txn_participant *participant = txn_participant_new(counting_init(&counting));
    struct txn_attempt old = attempt_of(3, 1, 9), first = attempt_of(3, 2, 1);
    struct txn_attempt second = attempt_of(3, 2, 2), mark = attempt_of(3, 2, 2);
    struct txn_attempt other = attempt_of(4, 1, 1), past;
    prepare(participant, &old, "a");
    prepare(participant, &other, "b");
    txn_participant_finish(participant, &other, TXN_COMMITTED);
    txn_participant_finish(participant, &first, TXN_ABORTED);
    txn_participant_finish(participant, &second, TXN_ABORTED);
    cr_assert(txn_participant_raise_mark(participant, &mark));
    cr_assert(txn_participant_take_forgotten(participant, 3, &past));
    cr_assert_eq(txn_attempt_compare(&past, &first), 0);
    cr_assert_not(txn_participant_take_forgotten(participant, 3, &past));
    cr_assert_not(txn_participant_raise_mark(participant, &mark));
    cr_assert_eq(state_of(participant, first), TXN_FORGOTTEN);
    cr_assert_eq(state_of(participant, attempt_of(3, 1, 1)), TXN_FORGOTTEN);
    cr_assert_eq(state_of(participant, second), TXN_ABORTED);
    cr_assert_eq(state_of(participant, old), TXN_PREPARED);
    cr_assert_eq(state_of(participant, other), TXN_COMMITTED);
    txn_participant_finish(participant, &old, TXN_ABORTED);
    cr_assert_eq(state_of(participant, old), TXN_FORGOTTEN);
    cr_assert_not(txn_participant_take_forgotten(participant, 3, &past));
    cr_assert_eq(txn_participant_ends_count(participant), 2);
    txn_participant_check(participant);
    txn_participant_free(participant);
    counting_fini(&counting);
}

/* A node may have a replica of each of 1,000 groups, and each replica hears from each other group. So every byte that
 * a replica keeps for one coordinating group costs that node a megabyte, also after a burst of transactions. */
Test(participant, a_quiet_coordinator_takes_little_memory)
{
    enum { GROUPS = 1000, BURST = 20, BYTES_FOR_A_GROUP_MAX = 128 };
    struct counting counting;
    struct txn_participant *participant = txn_participant_new(counting_init(&counting));
    for (uint32_t group = 1; group <= GROUPS; group++) {
        struct txn_attempt last = attempt_of(group, 1, BURST + 1), past;
        for (uint64_t counter = 1; counter <= BURST; counter++) {
            struct txn_attempt attempt = attempt_of(group, 1, counter);
            txn_participant_finish(participant, &attempt, TXN_ABORTED);
        }
        cr_assert(txn_participant_raise_mark(participant, &last));
        while (txn_participant_take_forgotten(participant, group, &past))
            continue;
        txn_participant_finish(participant, &last, TXN_ABORTED);
    }
    cr_assert_eq(txn_participant_ends_count(participant), GROUPS);
    cr_assert_leq(counting.bytes, (size_t)GROUPS * BYTES_FOR_A_GROUP_MAX, "%zu bytes",
                  counting.bytes);
    txn_participant_free(participant);
    counting_fini(&counting);
}

/* txn_participant_holds finds a transaction with locks by its age, whichever attempt has them. */
Test(participant, holders_are_found_by_age)
{
    struct counting counting;
    struct txn_participant *participant = txn_participant_new(counting_init(&counting));
    struct txn_attempt attempt = attempt_of(3, 1, 7);
    struct txn_age age = {.time = 7, .number = 3}, other = {.time = 7, .number = 4};
    prepare(participant, &attempt, "a");
    cr_assert(txn_participant_holds(participant, &age));
    cr_assert_not(txn_participant_holds(participant, &other));
    txn_participant_finish(participant, &attempt, TXN_COMMITTED);
    cr_assert_not(txn_participant_holds(participant, &age));
    txn_participant_free(participant);
    counting_fini(&counting);
}

/* ---- Comparison with a simple version ---- */

enum { GROUPS = 3, ROUNDS = 2, COUNTERS = 30 };

struct simple {
    enum txn_state ends[GROUPS][ROUNDS][COUNTERS];
    struct txn_attempt marks[GROUPS];
    size_t remembered;
};

static enum txn_state *simple_end(struct simple *simple, const struct txn_attempt *attempt)
{
    return &simple->ends[attempt->group][attempt->generation.round - 1][attempt->counter - 1];
}

static enum txn_state simple_state(struct simple *simple, const struct txn_attempt *attempt)
{
    enum txn_state end = *simple_end(simple, attempt);
    if (end != TXN_PREPARED && txn_attempt_compare(attempt, &simple->marks[attempt->group]) < 0)
        return TXN_FORGOTTEN;
    return end;
}

static void raise_mark(struct txn_participant *participant, struct simple *simple,
                       const struct txn_attempt *mark)
{
    struct txn_attempt past;
    bool higher = txn_attempt_compare(mark, &simple->marks[mark->group]) > 0;
    cr_assert_eq(txn_participant_raise_mark(participant, mark), higher);
    if (!higher)
        return;
    simple->marks[mark->group] = *mark;
    while (txn_participant_take_forgotten(participant, mark->group, &past)) {
        cr_assert_lt(txn_attempt_compare(&past, mark), 0);
        simple->remembered--;
    }
}

static void step(struct txn_participant *participant, struct simple *simple, struct base_prng *prng)
{
    struct txn_attempt attempt =
        attempt_of((uint32_t)base_prng_range(prng, 0, GROUPS - 1), base_prng_range(prng, 1, ROUNDS),
                   base_prng_range(prng, 1, COUNTERS));
    enum txn_state known = simple_state(simple, &attempt);
    cr_assert_eq(state_of(participant, attempt), known);
    char key[] = {(char)('a' + attempt.group), (char)attempt.generation.round,
                  (char)attempt.counter, '\0'};
    if (base_prng_chance(prng, 1, 20)) {
        raise_mark(participant, simple, &attempt);
    } else if (known == TXN_UNSEEN && base_prng_chance(prng, 3, 4)) {
        prepare(participant, &attempt, key);
        *simple_end(simple, &attempt) = TXN_PREPARED;
    } else if (known == TXN_UNSEEN || known == TXN_PREPARED) {
        bool commit = known == TXN_PREPARED && base_prng_chance(prng, 1, 2);
        enum txn_state end = commit ? TXN_COMMITTED : TXN_ABORTED;
        txn_participant_finish(participant, &attempt, end);
        *simple_end(simple, &attempt) = end;
        simple->remembered += simple_state(simple, &attempt) != TXN_FORGOTTEN;
    }
}

/* The states and the number of remembered ends are the same as in a version that never forgets. */
Test(participant, agrees_with_a_simple_version)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct counting counting;
        struct simple simple = {.remembered = 0};
        struct base_prng prng = base_prng_seeded(seed);
        struct txn_participant *participant = txn_participant_new(counting_init(&counting));
        for (uint32_t g = 0; g < GROUPS; g++) {
            simple.marks[g] = (struct txn_attempt){.group = g};
            for (size_t i = 0; i < ROUNDS * COUNTERS; i++)
                simple.ends[g][i / COUNTERS][i % COUNTERS] = TXN_UNSEEN;
        }
        for (unsigned i = 0; i < 600; i++) {
            step(participant, &simple, &prng);
            txn_participant_check(participant);
            cr_assert_eq(txn_participant_ends_count(participant), simple.remembered);
        }
        txn_participant_free(participant);
        counting_fini(&counting);
    }
}
