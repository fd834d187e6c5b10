#include <criterion/criterion.h>
#include <stdio.h>

#include "router/connection/connection.h"
#include "tests/unit/router/with_shard.h"

#define SHA_OF_7 "59b6ab2fbe0ee4b25733de0f62e6cda4899ef8e9"

/* An EVAL must not give the row an expiry. A flush deletes it, also in a long transaction. */
Test(scripts, a_loaded_script_stays_until_a_flush)
{
    with_shard_begin();
    with_shard_expect(0, "SCRIPT LOAD 'return 7'|SCRIPT LOAD 'return 8'|", "$40|" SHA_OF_7 "|...");
    with_shard_expect(0, "EVAL 'return 7' 0|", ":7|");
    with_shard_wait_days(30);
    with_shard_drop_scripts();
    with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|", ":7|");
    size_t row_count = fixture_space_count(&with_shard.fixture, 'd');
    with_shard_expect(0, "SCRIPT FLUSH|", "");
    with_shard_wait(125);
    with_shard_expect(0, "", "+OK|");
    with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|", "-NOSCRIPT...");
    cr_assert_eq(fixture_space_count(&with_shard.fixture, 'd'), row_count - 3);
    with_shard_end();
}

Test(scripts, the_oldest_of_too_many_loaded_scripts_gets_an_expiry)
{
    char line[64];
    with_shard_begin();
    with_shard_expect(0, "SCRIPT LOAD 'return 7'|", "$40|...");
    for (int i = 0; i < 1024; i++) {
        (void)snprintf(line, sizeof(line), "SCRIPT LOAD 'return 7 --%d'|", i);
        with_shard_expect(0, line, "$40|...");
    }
    with_shard_drop_scripts();
    with_shard_expect(0, "SCRIPT EXISTS " SHA_OF_7 "|", "*1|:1|");
    with_shard_wait_days(8);
    with_shard_expect(0, "SCRIPT EXISTS " SHA_OF_7 "|", "*1|:0|");
    with_shard_end();
}

/* Each of these loads needs its own row, and that of the script which it pushes out of the full list. */
Test(scripts, loads_in_a_multi_share_their_rounds)
{
    char line[64];
    with_shard_begin();
    for (int i = 0; i < 1024; i++) {
        (void)snprintf(line, sizeof(line), "SCRIPT LOAD 'return %d'|", i);
        with_shard_expect(0, line, "$40|...");
    }
    with_shard.router->config.long_key_count = 0;
    with_shard_expect(0, "MULTI|", "+OK|");
    for (int i = 0; i < 20; i++) {
        (void)snprintf(line, sizeof(line), "SCRIPT LOAD 'return -%d'|", i);
        with_shard_expect(0, line, "+QUEUED|");
    }
    with_shard_expect(0, "EXEC|", "*20|$40|...");
    cr_assert_leq(with_shard.rounds, 5);
    with_shard_end();
}

/* The key looks unchanged, so the commands run, and only the commit fails. */
Test(scripts, a_failed_watch_loads_no_script)
{
    with_shard_begin();
    with_shard_expect(0, "WATCH k|", "+OK|");
    with_shard_expect(0, "SET k 1|", "+OK|");
    with_shard_expect(0, "DEL k|", ":1|");
    with_shard_expect(0, "MULTI|SCRIPT LOAD 'return 7'|EXEC|", "+OK|+QUEUED|*-1|");
    with_shard_expect(0, "SCRIPT EXISTS " SHA_OF_7 "|", "*1|:0|");
    with_shard_expect(0, "WATCH other|", "+OK|");
    with_shard_expect(0, "MULTI|SCRIPT LOAD 'return 7'|EXEC|", "+OK|+QUEUED|*1|$40|" SHA_OF_7 "|");
    with_shard_expect(0, "EVALSHA " SHA_OF_7 " 0|", ":7|");
    with_shard_end();
}

/* The texts are those of Redis 8.8. Older routers may run until the feature level is raised. */
Test(scripts, numbers_become_words_as_in_the_reported_version)
{
    static const char echo[] =
        "EVAL \"local all = {} for i, text in ipairs(ARGV) do all[i] = redis.call('echo', "
        "tonumber(text)) end return table.concat(all, ' ')\" 0 19.99 1e17 1e19 1e-7 -0 -inf|";
    with_shard_begin();
    with_shard_expect(0, echo, "$42|19.99 100000000000000000 1e+19 1e-7 0 -inf|");
    with_shard.holds_answers = true; /* A router that starts knows no version yet. */
    with_shard_restart();
    with_shard_expect(0, "EVAL \"redis.call('set', 19.99, 1)\" 0|STRLEN '19.99'|", "");
    with_shard.holds_answers = false;
    with_shard_expect(0, "", "$-1|:1|");
    with_shard_end();
    with_shard_begin_previous_release();
    with_shard_expect(0, echo,
                      "$61|19.989999999999998 1e+17 1e+19 9.9999999999999995e-08 -0 -inf|");
    with_shard_end();
}
