#include <criterion/criterion.h>
#include <stdio.h>

#include "router/transaction/code/catalog.h"
#include "tests/unit/router/with_shard.h"

#define LOAD(body)                                                                                 \
    "FUNCTION LOAD REPLACE \"#!lua name=l\\nredis.register_function('f', function() " body         \
    " end)\"|"
#define SHA_OF_7 "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9"

enum { HOLD_MS = 125 };

static void change(const char *lines, const char *reply)
{
    with_shard_expect(0, lines, "");
    with_shard_wait(HOLD_MS);
    with_shard_expect(0, "", reply);
}

/* Until a change replies, a router may have a lease on the old functions. */
Test(catalog, a_change_replies_when_all_leases_have_ended)
{
    with_shard_begin();
    change(LOAD("return 1"), "$1|l|");
    with_shard_expect(1, "FCALL f 0|", ":1|");
    with_shard_expect(0, LOAD("return 2") "FCALL f 0|", "");
    with_shard_wait(HOLD_MS - 1);
    with_shard_expect(0, "", "");
    with_shard_wait(1);
    with_shard_expect(0, "", "$1|l|:2|");
    with_shard_end();
}

/* Programs load their library whenever they start. The first of them may still wait for its reply. */
Test(catalog, the_same_library_is_not_written_again)
{
    with_shard_begin();
    with_shard_expect(1, LOAD("return 1"), "");
    with_shard_wait(110);
    with_shard_expect(0, LOAD("return 1"), "");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_wait(HOLD_MS);
    with_shard_expect(0, LOAD("return 1"), "$1|l|$1|l|");
    with_shard_end();
}

Test(catalog, calls_read_nothing_and_an_idle_router_stops_checking)
{
    with_shard_begin();
    change(LOAD("return 1"), "$1|l|");
    with_shard_expect(0, "FCALL f 0|EVAL 'return 7' 0|", ":1|:7|");
    with_shard_wait(60);
    with_shard_expect(0, "FCALL f 0|EVAL 'return 7' 0|EVALSHA " SHA_OF_7 " 0|", ":1|:7|:7|");
    cr_assert_eq(with_shard.reads + with_shard.writes, 0);
    with_shard_wait(60);
    cr_assert_eq(with_shard.reads, 1);
    with_shard_wait(1000);
    with_shard_wait(1000);
    cr_assert_eq(with_shard.reads, 1);
    with_shard_end();
}

/* A SHA-1 names one text, but a function may have been replaced. */
Test(catalog, without_answers_scripts_run_and_functions_time_out)
{
    with_shard_begin();
    change(LOAD("return 1"), "$1|l|");
    with_shard_expect(0, "FCALL f 0|EVAL 'return 7' 0|", ":1|:7|");
    with_shard.holds_answers = true;
    with_shard_wait(2000);
    with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|", "");
    with_shard_expect(1, "FCALL f 0|", "");
    with_shard_wait(250);
    with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|EVAL 'return 8' 0|", ":7|...");
    with_shard_wait(250);
    with_shard_expect(1, "", "");
    with_shard_wait(with_shard.router->config.courier.request_timeout_ms);
    with_shard_expect(1, "", "-TIMEOUT nothing was done: the shard that stores the functions...");
    with_shard_end();
}

Test(catalog, the_script_of_an_eval_lives_while_it_is_used)
{
    with_shard_begin();
    with_shard_expect(0, "EVAL 'return 7' 0|", ":7|");
    for (int i = 0; i < 2; i++) {
        with_shard_wait_days(6);
        with_shard_drop_scripts();
        with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|", ":7|");
    }
    with_shard_wait_days(8);
    with_shard_drop_scripts();
    with_shard_expect(0, "SCRIPT EXISTS " SHA_OF_7 "|", "*1|:0|");
    with_shard_end();
}

/* The router's budget takes 2 MiB of new scripts, and as much again of those that come twice. */
Test(catalog, endless_new_scripts_are_not_stored)
{
    char line[64];
    unsigned stored = 0;
    with_shard_begin();
    for (int i = 0; i < 4200; i++) {
        (void)snprintf(line, sizeof(line), "EVAL 'return 7 --%d' 0|", i);
        with_shard_expect(0, line, ":7|");
        stored += with_shard.writes;
    }
    cr_assert(stored > 3900 && stored < 4096, "%u", stored);
    with_shard_expect(0, line, ":7|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_end();
}
