#include <criterion/criterion.h>

#include "tests/unit/router/two_routers.h"

static void begin(void)
{
    two_begin();
    two_make_hot();
}

TestSuite(router_guests, .init = begin, .fini = two_end);

static const char *ask_all(uint32_t client, const char *lines)
{
    two_send(two_origin, client, lines);
    two_run(100);
    return two_await(two_origin, client);
}

Test(router_guests, a_pipeline_follows_its_first_command)
{
    cr_assert_str_eq(
        ask_all(0, TWO_INCR "\r\nSET a 1\r\nMULTI\r\nINCR a\r\nLPOP hot\r\nEXEC\r\nGET a"),
        ":1\r\n+OK\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:2\r\n-WRONGTYPE Operation "
        "against a key holding the wrong kind of value\r\n$1\r\n2\r\n");
    cr_assert_eq(two_home->router->stats.guests, 4);
}

Test(router_guests, the_guests_behind_one_that_goes_back_go_back_too)
{
    const char *replies = ask_all(0, TWO_INCR "\r\nEVAL \"redis.pcall('nothing') return "
                                              "redis.call('incrby', 'hot', 10)\" 0\r\n" TWO_INCR);
    cr_assert_str_eq(replies, ":1\r\n:11\r\n:12\r\n", "the pipeline has lost its order");
    cr_assert_eq(two_origin->router->stats.handed_over, 3);
    cr_assert_eq(two_home->router->stats.guests, 1);
    cr_assert_eq(two_origin->router->stats.recalls, 0);
}

Test(router_guests, a_slow_script_goes_back)
{
    cr_assert_str_eq(
        two_ask(two_origin, 0,
                "EVAL \"for i = 1, 3000000 do end return redis.call('incr', KEYS[1])\" 1 hot"),
        ":1\r\n");
    cr_assert_eq(two_origin->router->stats.handed_over, 1);
    cr_assert_eq(two_home->router->stats.guests, 0);
}

Test(router_guests, a_run_without_an_effect_writes_nothing)
{
    const char *get = "EVAL \"return redis.call('get', KEYS[1])\" 1 hot";
    (void)ask_all(0, get); /* That stores the script. */
    uint64_t entries = trio_txn_spent(two_trio).entries;
    cr_assert_str_eq(two_ask(two_origin, 0, get), "$1\r\n0\r\n");
    cr_assert_eq(trio_txn_spent(two_trio).entries, entries);
}

Test(router_guests, the_message_of_a_script_comes_once_and_before_the_next_one_of_its_client)
{
    (void)two_ask(two_origin, 1, "SUBSCRIBE c");
    (void)ask_all(0, "EVAL \"redis.call('incr', KEYS[1]) redis.call('publish', 'c', 1)\" 1 hot\r\n"
                     "PUBLISH c 2");
    cr_assert_eq(two_home->router->stats.guests, 1);
    cr_assert_str_eq(two_await(two_origin, 1), "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n1\r\n"
                                               "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n2\r\n");
}
