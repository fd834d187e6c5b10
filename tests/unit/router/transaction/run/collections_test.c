#include "router/transaction/run/collections.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "router/command/key/call.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"
#include "tests/unit/router/with_shard.h"

static void set_up(void)
{
    with_shard_begin();
    on_machine_call(&with_shard.fixture, "RPUSH l 1..1000:#");
    on_machine_call(&with_shard.fixture, "ZADD z 1..500:#,#");
}

#define TEST(name) TEST_BODY(collections, name, set_up, with_shard_end)

/* The shard tries the command, so its first answer has the pages of all levels. */
TEST(a_command_on_one_key_reads_once)
{
    with_shard_expect(0, "ZSCAN z 0|", "*2|...");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 0);
    with_shard_expect(0, "ZREMRANGEBYSCORE z 100 399|", ":300|");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 2, "the shard refuses the first write");
    with_shard_expect(0, "ZRANGE z 98 99|", "*2|$2|99|$3|400|");
}

TEST(later_commands_see_the_pages_of_earlier_ones)
{
    with_shard_expect(
        0, "MULTI|LSET l 500 x|LTRIM l 400 600|LPOS l x|LTRIM l 0 1|SORT l|EXEC|",
        "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*5|+OK|+OK|:100|+OK|*2|$3|401|$3|402|");
    cr_assert_eq(with_shard.writes, 1);
    with_shard_expect(0, "LRANGE l 0 -1|", "*2|$3|401|$3|402|");
}

/* with_shard_end finds the pages that any of these leaves behind. */
TEST(a_value_may_be_replaced_after_it_was_changed)
{
    with_shard_expect(0,
                      "MULTI|LREM l 1 500|SORT z STORE l|LTRIM l 200 -1|ZREM z 7|DEL z|SORT l "
                      "STORE z|SET l v|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*7|:1|:500|+OK|:"
                      "1|:1|:300|+OK|");
    with_shard_expect(0, "GET l|LINDEX z 150|", "$1|v|$3|351|");
    with_shard_expect(0, "COPY z c|RENAME z l|LINDEX l 150|LINDEX c -1|", ":1|+OK|$3|351|$3|500|");
}

TEST(an_expiry_stays_with_a_change_and_goes_with_the_value)
{
    with_shard_expect(0, "MULTI|EXPIRE l 100|LREM l 1 500|LREM z 1 1|EXPIRE z 50|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|:1|:1|"
                      "-WRONGTYPE Operation against a key holding the wrong kind of value|:1|");
    with_shard_expect(0, "LREM l 1 7|TTL l|TTL z|ZCARD z|", ":1|:100|:50|:500|");
    with_shard_expect(0, "ZRANGESTORE z z 0 99|TTL z|", ":100|:-1|");
    with_shard_expect(0, "MULTI|LREM l 1 8|PERSIST l|EXEC|TTL l|LLEN l|",
                      "+OK|+QUEUED|+QUEUED|*2|:1|:1|:-1|:997|");
}

TEST(watch_notices_an_expiry_that_came_and_went)
{
    with_shard_expect(1, "WATCH l|", "+OK|");
    with_shard_expect(
        0, "EVAL \"redis.call('EXPIRE', 'l', 9) return redis.call('PERSIST', 'l')\" 0|", ":1|");
    with_shard_expect(1, "MULTI|LLEN l|EXEC|TTL l|", "+OK|+QUEUED|*-1|:-1|");
}

TEST(a_script_runs_on_pages)
{
    with_shard_expect(
        0, "EVAL \"for i = 1, 600 do redis.call('ZADD', 'z', i, redis.call('RPOP', 'l')) end\" 0|",
        "$-1|");
    with_shard_expect(0, "LLEN l|ZCARD z|ZSCORE z 401|", ":400|:1000|$3|600|");
}

TEST(a_failed_command_changes_nothing)
{
    with_shard_expect(0, "LMOVE l z LEFT LEFT|",
                      "-WRONGTYPE Operation against a key holding the wrong kind of value|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_expect(0, "LLEN l|", ":1000|");
}

/* Runs a command on the model. Appends its words to `lines`, and its reply to `replies`. */
static void model_run(struct stored *model, const char *text, struct base_builder *lines,
                      struct base_builder *replies)
{
    struct line line = line_read(text);
    for (size_t i = 0; i < line.count; i++) {
        base_builder_append(lines, line.args[i]);
        base_builder_text(lines, i + 1 < line.count ? " " : "|");
    }
    size_t size = replies->size;
    stored_run(model, text);
    router_collection_reply(base_builder_bytes(&model->reply), 2 /* protocol */,
                            false /* is_early */, replies);
    for (size_t at = size; at < replies->size; at++) {
        if (replies->data[at] != '\r')
            replies->data[size++] = replies->data[at] == '\n' ? '|' : replies->data[at];
    }
    replies->size = size;
}

/* Random transactions reply as their commands do one after another on pages in memory. Commands that draw
 * elements are left out, and so are patterns, for which the model has too few keys. XADD_IDMP is a name of the shards. */
TEST_BODY(collections, transactions_equal_their_commands, with_shard_begin_short, with_shard_end)
{
    enum { SIZE = 80, ROUNDS = 300 };
    struct base_builder lines = base_builder_empty(with_shard.fixture.allocator), replies = lines;
    struct base_prng prng = base_prng_seeded(1);
    struct stored model;
    stored_init(&model, 128);
    model.config.now_ms = FIXTURE_START_MS;
    model.follows_redis_8 = true;
    for (size_t round = 0, filled = 0; round < ROUNDS; round++) {
        filled = round % 30 == 0 ? 0 : filled;
        size_t count = filled == 0 ? 8 + SIZE + SIZE / 8 : 1 + round % 7;
        lines.size = replies.size = 0;
        base_builder_text(&lines, "MULTI|");
        base_builder_text(&replies, "+OK|");
        for (size_t i = 0; i < count; i++)
            base_builder_text(&replies, "+QUEUED|");
        base_builder_format(&replies, "*%zu|", count);
        while (count > 0) {
            const char *text = line_filling(filled++, SIZE);
            text = text != NULL ? text : line_random(&prng, "hlszx"[round % 5], SIZE);
            if (strstr(text, "RAND") != NULL || strstr(text, "SPOP") != NULL ||
                strstr(text, "->") != NULL || strstr(text, "XADD_IDMP") != NULL ||
                strstr(text, "FIELDS") != NULL)
                continue;
            model_run(&model, text, &lines, &replies);
            count--;
        }
        base_builder_append(&lines, base_bytes_of("EXEC|", 6));
        *base_builder_grow(&replies, 1) = 0;
        with_shard_expect(0, (char *)lines.data, (char *)replies.data);
    }
    base_builder_fini(&lines);
    base_builder_fini(&replies);
    stored_fini(&model);
}

/* ---- Consumers that find nothing ---- */

static void consumers_set_up(void)
{
    with_shard_begin();
    with_shard.hides_code = true;
    with_shard_expect(0, "XGROUP CREATE s g $ MKSTREAM|", "+OK|");
}

static void consumers_expect_seen(unsigned count)
{
    const char *at = with_shard_ask(0, "XINFO CONSUMERS s g|");
    for (; (at = strstr(at, "idle|:")) != NULL; count--)
        cr_assert_leq(strtol(at += strlen("idle|:"), NULL, 10), 5000, "%s", at);
    cr_assert_eq(count, 0);
}

TEST_BODY(collections, polls_keep_a_consumer_seen_with_few_writes, consumers_set_up, with_shard_end)
{
    static const char *const polls[] = {
        "XREADGROUP GROUP g a STREAMS s >|",
        "XREADGROUP GROUP g b CLAIM 9 STREAMS s >|",
        "XCLAIM s g c 0 1-1|",
        "XAUTOCLAIM s g d 0 0|",
        "MULTI|XREADGROUP GROUP g e BLOCK 0 STREAMS s >|EXEC|",
        "EVAL \"redis.call('xreadgroup', 'group', 'g', 'f', 'streams', 's', '>')\" 0|"};
    unsigned count = sizeof(polls) / sizeof(polls[0]), writes = 0;
    for (int round = 0; round < 40; round++) {
        for (unsigned i = 0; i < count; i++) {
            (void)with_shard_ask(1, polls[i]);
            writes += with_shard.writes;
        }
        consumers_expect_seen(count);
        with_shard_wait(500);
    }
    cr_assert_leq(writes, 5 * count);
}

/* They are more than one wave. The one that has come first still gets the first entry. */
TEST_BODY(collections, blocked_consumers_stay_seen, consumers_set_up, with_shard_end)
{
    enum { COUNT = 30 };
    char line[64];
    with_shard_expect(1, "XREADGROUP GROUP g first BLOCK 0 STREAMS s >|", "");
    for (unsigned i = 1; i < COUNT; i++) {
        snprintf(line, sizeof(line), "XREADGROUP GROUP g c%u BLOCK 0 STREAMS s >|", i);
        with_shard_add_silent_client(line);
    }
    for (int second = 0; second < 18; second++) {
        with_shard_wait(1000);
        consumers_expect_seen(COUNT);
    }
    with_shard_expect(0, "XADD s 1-1 f v|", "$3|1-1|");
    with_shard_expect(1, "", "*1|*2|$1|s|*1|*2|$3|1-1|...");
}
