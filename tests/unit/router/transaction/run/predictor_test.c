#include "router/transaction/run/predictor.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

/* The key a<i> names the key b<i>, which has the number i. */
static void set_up(void)
{
    with_shard_begin_short();
    with_shard_expect(0,
                      "EVAL \"for i = 1, 200 do redis.call('SET', 'a' .. i, 'b' .. i) "
                      "redis.call('SET', 'b' .. i, i) end\" 0|",
                      "$-1|");
}

#define TEST(name) TEST_BODY(guesses, name, set_up, with_shard_end)

/* Waiting for each key would take 400 rounds. The first run with guesses finds the keys a<i>, and the
 * second one the keys b<i>. */
TEST(a_script_reads_its_keys_in_few_rounds)
{
    with_shard_expect(0,
                      "EVAL \"local n = 0 for i = 1, 200 do local b = redis.call('GET', 'a' .. i) "
                      "if b then n = n + (redis.call('GET', b) or 0) end end return n\" 0|",
                      ":20100|");
    cr_assert_lt(with_shard.rounds, 150);
}

TEST(a_short_script_guesses_at_its_second_stop)
{
    with_shard_expect(0,
                      "EVAL \"local n = 0 for i = 1, 10 do n = n + (redis.call('GET', 'b' .. i) or "
                      "0) end return n\" 0|",
                      ":55|");
    cr_assert_lt(with_shard.rounds, 6);
}

/* The guess ends the script at once. Its second run must still guess, and its next call must not. */
TEST(an_early_guess_that_saves_nothing_is_made_once)
{
    static const char script[] =
        "EVAL \"local n = 0 if redis.call('GET', 'a1') and redis.call('GET', 'a2') then for i = 1, "
        "200 do n = n + (redis.call('GET', 'b' .. i) or 0) end end return n\" 0|";
    const uint64_t *guessed =
        &router_transactions_of(with_shard.router)->retries[ROUTER_RETRY_GUESSED];
    with_shard_expect(0, script, ":20100|");
    cr_assert_lt(with_shard.rounds, 40);
    cr_assert_eq(*guessed, 2);
    with_shard_expect(0, script, ":20100|");
    cr_assert_eq(*guessed, 3);
}

/* Nothing that a script writes or raises after a wrong guess takes effect. */
TEST(a_run_with_guesses_leaves_no_trace)
{
    with_shard_expect(0,
                      "EVAL \"for i = 1, 200 do if redis.call('EXISTS', 'a' .. i) == 0 then "
                      "redis.call('SET', 'wrong', 1) error('wrong') end end "
                      "return redis.call('INCR', 'runs')\" 0|",
                      ":1|");
    with_shard_expect(0, "EXISTS wrong|", ":0|");
}

TEST(a_script_that_loops_on_a_wrong_guess_ends)
{
    with_shard_expect(0,
                      "EVAL \"for i = 1, 20 do while not redis.call('GET', 'a' .. i) do end end "
                      "return 1\" 0|",
                      ":1|");
}

/* After a wrong guess this script names more keys than a transaction may have. */
TEST(a_wrong_guess_does_not_make_a_script_too_large)
{
    with_shard_expect(
        0,
        "EVAL \"for i = 1, 20 do if not redis.call('GET', 'a' .. i) then "
        "for j = 1, 40000 do redis.call('SET', 'c' .. j, 1) end end end return 1\" 0|",
        ":1|");
}

/* Each key names the next, so a guess finds nothing. The script then waits for each key, once. */
TEST(guessing_stops_when_it_saves_nothing)
{
    with_shard_expect(0,
                      "EVAL \"local i = 1 while i <= 200 do "
                      "i = redis.call('GET', 'b' .. i) + 1 end return i\" 0|",
                      ":201|");
    cr_assert_lt(with_shard.reads, 200 + 2 + 20); /* The early guess reads two keys again. */
}

/* The first script has sent its reads when the others come. Each reads a key that it has not declared. */
TEST(scripts_on_one_key_share_their_rounds_and_their_commit)
{
    char line[128];
    with_shard.holds_answers = true;
    for (int i = 1; i <= 12; i++) {
        snprintf(line, sizeof(line),
                 "EVAL \"return redis.call('INCRBY', KEYS[1], redis.call('GET', 'b%d'))\" 1 sum|",
                 13 - i); /* Rising numbers would be read ahead. */
        with_shard_send((size_t)i % 3, line);
        (void)with_shard_turn();
    }
    with_shard.holds_answers = false;
    with_shard_wait(0);
    cr_assert_eq(with_shard.writes, 1);
    cr_assert_lt(with_shard.rounds, 8);
    with_shard_expect(3, "GET sum|", "$2|78|");
}

/* Only the wrong guess makes these scripts loop. If they counted as slow, each would run alone, and they
 * would conflict with each other. */
TEST(a_wrong_guess_does_not_break_up_a_batch)
{
    char line[160];
    for (int i = 1; i <= 12; i++) {
        snprintf(line, sizeof(line),
                 "EVAL \"while not redis.call('GET', 'a%d') do end "
                 "return redis.call('INCR', KEYS[1])\" 1 sum|",
                 13 - i);
        with_shard_send((size_t)i % 3, line);
    }
    with_shard_wait(0);
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(3, "GET sum|", "$2|12|");
}

/* ---- Patterns ---- */

enum { SCRIPTS = 12 };

/* The keys job<i> and job<i>:cost have the number i. */
static void jobs_set_up(void)
{
    with_shard_begin_short();
    with_shard_expect(3,
                      "EVAL \"for i = 1, 30 do redis.call('SET', 'job' .. i, i) "
                      "redis.call('SET', 'job' .. i .. ':cost', i) end\" 0|",
                      "$-1|");
}

#undef TEST
#define TEST(name) TEST_BODY(patterns, name, jobs_set_up, with_shard_end)

/* Runs a batch of scripts. Each declares `sum` and the key of another job, and adds the value of `key` to the sum.
 * Returns the number of reads. A second run would read the declared keys again. */
static unsigned scripts_run(int count, const char *key)
{
    char line[256];
    for (int i = count; i > 0; i--) {
        snprintf(line, sizeof(line),
                 "EVAL \"return redis.call('INCRBY', KEYS[1], redis.call('GET', %s) or 0)\" 2 sum "
                 "job%d|",
                 key, i);
        with_shard_send((size_t)(count - i) % 3, line);
    }
    with_shard_wait(0);
    cr_assert_eq(with_shard.writes, 1);
    return with_shard.reads;
}

static unsigned batch_run(const char *key)
{
    return scripts_run(SCRIPTS, key);
}

/* The rounds of a batch that reads only declared keys. */
static unsigned rounds_least(void)
{
    (void)batch_run("KEYS[2]"); /* This one also stores the script. */
    (void)batch_run("KEYS[2]");
    unsigned rounds = with_shard.rounds;
    with_shard_expect(3, "DEL sum|", ":1|");
    return rounds;
}

/* A slow shard limits the size of batches. With a round for each key, a queue would then slow down much further. */
TEST(two_scripts_read_ahead_but_one_does_not)
{
    unsigned least = rounds_least();
    (void)scripts_run(2, "KEYS[2] .. ':cost'");
    (void)scripts_run(2, "KEYS[2] .. ':cost'");
    cr_assert_eq(with_shard.rounds, least);
    (void)scripts_run(1, "KEYS[2] .. ':cost'");
    cr_assert_gt(with_shard.rounds, least);
}

TEST(the_second_batch_knows_the_suffix)
{
    cr_assert_gt(batch_run("KEYS[2] .. ':cost'"), 1 + (2 * SCRIPTS));
    cr_assert_eq(batch_run("KEYS[2] .. ':cost'"), 1 + (2 * SCRIPTS));
    with_shard_expect(3, "GET sum|", "$3|156|");
}

/* Each script adds 1 to the sum, and so gives the next script the next number. */
TEST(rising_numbers_are_read_together)
{
    with_shard_expect(3, "EVAL \"for i = 0, 99 do redis.call('SET', 'one' .. i, 1) end\" 0|",
                      "$-1|");
    cr_assert_eq(batch_run("'one' .. (redis.call('GET', 'sum') or 0)"), 1 + (2 * SCRIPTS));
    with_shard_expect(3, "GET sum|", "$2|12|");
}

static const char next_one[] = "'one' .. (redis.call('GET', 'sum') or 0)";

/* Runs two batches, of which the second continues the numbers of the first. */
static void series_begin(void)
{
    with_shard_expect(3, "EVAL \"for i = 0, 199 do redis.call('SET', 'one' .. i, 1) end\" 0|",
                      "$-1|");
    (void)batch_run(next_one);
    (void)batch_run(next_one);
}

TEST(numbers_that_continue_need_no_round_of_their_own)
{
    unsigned least = rounds_least();
    series_begin();
    for (int count = 2; count <= SCRIPTS; count += 5) {
        cr_assert_eq(scripts_run(count, next_one), 1 + (2 * (unsigned)count));
        cr_assert_eq(with_shard.rounds, least);
    }
    (void)scripts_run(1, next_one);
    (void)batch_run(next_one);
    (void)batch_run(next_one);
    cr_assert_eq(with_shard.rounds, least);
    with_shard_expect(3, "GET sum|", "$2|70|");
}

/* The jumps of the sum stand for the numbers that another router takes. */
TEST(numbers_that_jump_are_read_in_vain_only_once)
{
    series_begin();
    with_shard_expect(3, "INCRBY sum 20|", ":44|");
    cr_assert_eq(batch_run(next_one), 1 + (3 * SCRIPTS));
    with_shard_expect(3, "INCRBY sum 20|", ":76|");
    cr_assert_eq(batch_run(next_one), 1 + (2 * SCRIPTS));
}

/* The scripts find no further job, and all read the same absent key. */
TEST(numbers_that_end_are_read_in_vain_only_once)
{
    series_begin();
    with_shard_expect(3, "SET sum 500|", "+OK|");
    cr_assert_eq(batch_run(next_one), 2 + (2 * SCRIPTS));
    cr_assert_eq(batch_run(next_one), 2 + SCRIPTS);
}

/* The sum goes 1, 2, 4, 8, 16, 32, and then names an absent key. */
TEST(a_wrong_prediction_changes_no_result)
{
    with_shard_expect(3, "SET sum 1|", "+OK|");
    (void)batch_run("'job' .. redis.call('GET', 'sum') .. ':cost'");
    with_shard_expect(3, "GETSET sum 1|", "$2|32|");
    (void)batch_run("'job' .. redis.call('GET', 'sum')");
    with_shard_expect(3, "GET sum|", "$2|32|");
}

/* Large values that no script uses would fill the workspace of every batch. */
TEST(a_large_value_ends_the_predictions)
{
    static const char key[] = "redis.call('EXISTS', 'job30') == 1 and KEYS[2] .. ':cost' or 'sum'";
    (void)batch_run(key);
    with_shard_expect(3, "DEL job30 sum|", ":2|");
    with_shard_expect(3, "SETRANGE job5:cost 40000 x|", ":40001|");
    cr_assert_geq(batch_run(key), 2 * SCRIPTS);
    cr_assert_eq(batch_run(key), 2 + SCRIPTS);
}
