/* SCAN and KEYS with patterns. */
#include <stdio.h>
#include <stdlib.h>

#include "router/command/command_int.h"
#include "shard/machine/requests/walk.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

enum { OTHERS = 4000, VNODES = 1 << FIXTURE_VNODE_BITS };

static void begin(void)
{
    char key[16];
    with_shard_begin();
    for (int i = 0; i < OTHERS; i++) {
        snprintf(key, sizeof(key), "other%d", i);
        struct wire_op put = op_put(key, "v");
        fixture_request(&with_shard.fixture, &put, 1);
    }
    fixture_apply(&with_shard.fixture);
    fixture_write(&with_shard.fixture);
    with_shard_expect(0, "MSET {t}:a 1 x{t}b 1 {u}:a 1 {}{t}c 1 a*b 1 p:1 1 \"\" 1|", "+OK|");
}

static void end(void)
{
    for (int i = 0; i < OTHERS / 1000; i++)
        fixture_do_op(&with_shard.fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
    with_shard_end();
}

#define TEST(name) TEST_BODY(scan, name, begin, end)

/* Returns the rows that the shard has walked over. */
static uint64_t walked(const char *lines, const char *reply)
{
    uint64_t before = shard_machine_rows_walked(with_shard.fixture.machine);
    with_shard_expect(0, lines, reply);
    return shard_machine_rows_walked(with_shard.fixture.machine) - before;
}

TEST(a_pattern_without_a_wildcard_reads_one_key)
{
    cr_assert_eq(walked("KEYS p:1|", "*1|$3|p:1|"), 1);
    cr_assert_eq(walked("SCAN 0 MATCH a\\*b|", "*2|$1|0|*1|$3|a*b|"), 1);
    cr_assert_eq(walked("KEYS \"\"|", "*1|$0||"), 1);
    cr_assert_leq(walked("SCAN 0 MATCH absent|", "*2|$1|0|*0|"), 1);
    cr_assert_leq(walked("SCAN 0 MATCH p:1 TYPE hash|", "*2|$1|0|*0|"), 1);
    cr_assert_leq(walked("SCAN 9223372036854775808 MATCH p:1|", "*2|$1|0|*0|"), 1);
}

TEST(only_a_tag_before_the_first_wildcard_fixes_the_vnode)
{
    cr_assert_lt(walked("SCAN 0 MATCH {t}*|", "*2|$1|0|*1|$5|{t}:a|"), OTHERS / 2);
    with_shard_expect(0, "KEYS x\\{t\\}?|", "*1|$5|x{t}b|");
    with_shard_expect(0, "KEYS {}{t}*|", "*1|$6|{}{t}c|");
    with_shard_expect(0, "KEYS *{t}c|", "*1|$6|{}{t}c|");
    with_shard_expect(0, "KEYS {u*|", "*1|$5|{u}:a|");
    with_shard_expect(0, "KEYS {[u]}*|", "*1|$5|{u}:a|");
}

TEST(the_shard_ends_its_walk_with_the_vnode)
{
    cr_assert_lt(walked("KEYS {t}*|", "*1|$5|{t}:a|"), OTHERS / VNODES * 3 / 2);
}

TEST(a_page_that_filters_goes_on)
{
    with_shard_expect(0, "SCAN 0 MATCH p:*|", "*2|$1|0|*1|$3|p:1|");
    with_shard_expect(0, "SCAN 0 MATCH *:1|", "*2|$1|0|*1|$3|p:1|");
    with_shard_expect(0, "SADD s 1|SCAN 0 TYPE set|", ":1|*2|$1|0|*1|$1|s|");
    with_shard_expect(1, "SELECT 1|SET k 1|SCAN 0|DEL k|", "+OK|+OK|*2|$1|0|*1|$1|k|:1|");
}

TEST(a_transaction_sees_its_own_keys_once)
{
    with_shard_expect(0, "MULTI|DEL p:1|SET p:2 1|SCAN 0 MATCH p:*|KEYS p:2|KEYS p:1|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|+QUEUED|"
                      "*5|:1|+OK|*2|$1|0|*1|$3|p:2|*1|$3|p:2|*0|");
}

/* Each key comes once, and no page has many more keys than the client has asked for. */
static unsigned scan_all(const char *pattern)
{
    bool seen[OTHERS] = {false};
    char line[64] = "", cursor[24] = "0";
    unsigned count = 0, page;
    do {
        snprintf(line, sizeof(line), "SCAN %s MATCH %s COUNT 20|", cursor, pattern);
        const char *reply = with_shard_ask(0, line);
        cr_assert_eq(sscanf(reply, "*2%*[^$]$%*u%*[^0-9]%23[0-9]%*[^*]*%u", cursor, &page), 2);
        cr_assert_leq(page, 40);
        while ((reply = strstr(reply, "other")) != NULL) {
            long number = strtol(reply += 5, NULL, 10);
            cr_assert_not(seen[number]);
            seen[number] = true;
            count++;
        }
    } while (strcmp(cursor, "0") != 0);
    return count;
}

TEST(pages_of_several_steps_have_each_key_once)
{
    cr_assert_eq(scan_all("other1*"), 1111);
    cr_assert_eq(scan_all("other*77"), 40);
    cr_assert_eq(scan_all("other?"), 10);
}

/* ---- Advice in SLOWLOG ---- */

#define ADVICE "... (an index would help: torc-admin index add --database "

/* Lets the first answer take `ms`, and returns SLOWLOG. */
static const char *logged(const char *lines, uint64_t ms)
{
    with_shard_expect(0, "SLOWLOG RESET|", "+OK|");
    with_shard.holds_answers = true;
    (void)with_shard_ask(0, lines);
    with_shard_wait(ms);
    with_shard.holds_answers = false;
    (void)with_shard_ask(0, "");
    return with_shard_ask(0, "SLOWLOG GET|");
}

static void log_from(int64_t us)
{
    with_shard.router->config.slowlog_slower_than_us = us;
    with_shard.router->config.slowlog_entries_max = 8;
    router_timing_follow_slowlog(with_shard.router);
}

TEST(slowlog_names_the_index_that_would_have_helped)
{
    log_from(10000);
    cr_assert_not_null(strstr(logged("KEYS p:*|", 20), "*3|$4|KEYS|$3|p:*|$65|" ADVICE "0 'p:')|"));
    cr_assert_not_null(strstr(logged("SCAN 0 MATCH \"-a b'$(c)*\"|", 20), ADVICE "0 -- '-a b')"));
    const char *log = logged("SELECT 2|MULTI|KEYS p*|KEYS q*|EXEC|SELECT 0|", 20);
    cr_assert(strstr(log, ADVICE "2 'p')") != NULL && strstr(log, "'q'") == NULL, "%s", log);
}

TEST(slowlog_names_no_index_that_would_not_help)
{
    static const char *const lines[] = {"KEYS *:1|", "KEYS other*7|", "KEYS {t}*|", "KEYS p:1|"};
    log_from(10000);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        const char *log = logged(lines[i], 20);
        cr_assert(strstr(log, "KEYS") != NULL && strstr(log, "index") == NULL, "%s", log);
    }
}

/* The first page has about a third of the ring. */
TEST(slowlog_notices_a_slow_scan_of_quick_calls)
{
    log_from(10000);
    cr_assert_not_null(strstr(logged("SCAN 0 MATCH other12* COUNT 35|", 6), ADVICE "0 'other12')"));
    cr_assert_str_eq(logged("SCAN 0 MATCH other12* COUNT 35|", 1), "*0|");
}
