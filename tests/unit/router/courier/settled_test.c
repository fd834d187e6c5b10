/* Whole commands on three shards. The network holds replies back, so that writes fall between a command's reads. */
#include "router/courier/settled.h"

#include <criterion/criterion.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/routed.h"

#define ZEROS   "*3\r\n$1\r\n0\r\n$1\r\n0\r\n$1\r\n0\r\n"
#define GET_ALL "EVAL_RO \"return redis.call('MGET', unpack(KEYS))\" 3 $1 $2 $3"
/* It declares no key. So the router reads one after the other, and no write waits for the script. */
#define GET_IN_TURN                                                                                \
    "EVAL_RO \"return redis.call('GET', ARGV[1]) .. redis.call('GET', ARGV[2])\" 0 $2 $1"

static const struct router_courier_counters *counters(void)
{
    return router_courier_counters(router_courier(routed.router));
}

/* Returns how many requests the command takes. */
static uint64_t requests_of(const char *command, const char *reply)
{
    uint64_t before = counters()->answered;
    cr_assert_str_eq(routed_ask(0, command), reply);
    return counters()->answered - before;
}

TEST_BODY(settled, three_shards_take_one_round, routed_begin, routed_end)
{
    cr_assert_eq(requests_of("MGET $1 $2 $3", ZEROS), 6,
                 "only the coordinator of MSET has replied since");
    cr_assert_eq(counters()->reads_second_rounds, 1);
    cr_assert_eq(requests_of("MGET $1 $2 $3", ZEROS), 3);
    cr_assert_eq(requests_of("EXISTS $1 $2 $3 {$1}absent", ":3\r\n"), 3);
    cr_assert_str_eq(routed_ask(0, "SET $2 0"), "+OK\r\n");
    cr_assert_eq(requests_of("MGET $1 $2 $3", ZEROS), 3,
                 "the reply to SET has covered its version");
    cr_assert_eq(counters()->reads_second_rounds, 1);
}

TEST_BODY(settled, a_script_that_only_reads_needs_no_check, routed_begin, routed_end)
{
    (void)requests_of(GET_ALL, ZEROS);
    cr_assert_eq(requests_of(GET_ALL, ZEROS), 3);
    (void)requests_of(GET_IN_TURN, "$2\r\n00\r\n");
    cr_assert_eq(requests_of(GET_IN_TURN, "$2\r\n00\r\n"), 2);
}

/* The commit keeps the version of its prepare, which is below the clock that the router hears meanwhile. */
TEST_BODY(settled, a_locked_key_is_not_settled, routed_begin_apart, routed_end)
{
    (void)requests_of("MGET $1 $2 $3", ZEROS);
    routed_lock_key_2();
    cr_assert_str_eq(routed_ask(1, "GET {$2}other"), "$-1\r\n");
    routed_send(1, "MGET $1 $2");
    routed_run(FAULT_MS / 2);
    trio_disk_hold(routed.trio, 3, false);
    EXPECT_REPLY(0, "+OK\r\n");
    cr_assert_str_eq(routed_await(1), "*2\r\n$1\r\n1\r\n$1\r\n1\r\n", "MGET has seen half of MSET");
}

/* The script's first read runs before the change, and its second one after it. */
static const char *read_around(const char *change)
{
    (void)requests_of(GET_IN_TURN, "$2\r\n00\r\n");
    cr_assert_eq(requests_of(GET_IN_TURN, "$2\r\n00\r\n"), 2);
    routed.holds_replies = true;
    routed_send(0, GET_IN_TURN);
    routed_run(5);
    routed_send(1, change);
    routed_run(FAULT_MS / 2);
    routed.holds_replies = false;
    EXPECT_REPLY(1, "+OK\r\n");
    return routed_await(0);
}

TEST_BODY(settled, a_clock_from_between_two_reads_does_not_count, routed_begin, routed_end)
{
    cr_assert_str_eq(read_around("MSET $1 1 $2 1"), "$2\r\n11\r\n",
                     "the script has seen half of MSET");
}

TEST_BODY(settled, old_versions_of_another_database_do_not_count, routed_begin, routed_end)
{
    cr_assert_str_eq(routed_ask(2, "SELECT 1"), "+OK\r\n");
    cr_assert_str_eq(routed_ask(2, "MSET $1 1 $2 1"), "+OK\r\n");
    cr_assert_str_eq(read_around("SWAPDB 0 1"), "$2\r\n11\r\n",
                     "the script has seen two databases");
}

Test(settled, the_history_keeps_the_newest_clock_before_each_recent_instant)
{
    struct router_settled_history history = {0};
    const uint64_t last = 3 * (uint64_t)ROUTER_SETTLED_KEPT;
    for (uint64_t instant = 0; instant <= last; instant++) {
        router_settled_note(&history, (struct router_settled){10 * instant + 1, 1}, instant);
        router_settled_note(&history, (struct router_settled){10 * instant + 3, 1}, instant);
        router_settled_note(&history, (struct router_settled){10 * instant + 2, 1}, instant);
    }
    for (uint64_t instant = 1; instant <= last + 1; instant++) {
        bool is_kept = instant + ROUTER_SETTLED_KEPT > last + 1;
        cr_assert_eq(router_settled_before(&history, instant).clock,
                     is_kept ? 10 * instant - 7 : 0);
    }
    /* An older node names no clock. */
    router_settled_note(&history, (struct router_settled){0}, last + 1);
    cr_assert_eq(router_settled_before(&history, last + 2).clock, 0);
}
