/* Tests expiring fields in the transactions of a router. Its shard removes nothing by itself. */
#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/router/with_shard.h"

static unsigned commits;

/* Moves the shard's clock. */
static void time_pass(uint64_t ms)
{
    fixture_sleep(&with_shard.fixture, ms);
    fixture_do_op(&with_shard.fixture, op_delete("none"));
}

static bool stores(const struct wire_request *request)
{
    struct wire_op op;
    for (size_t cursor = 0; wire_op_next(request, &cursor, &op);) {
        if (op.type == WIRE_OP_STORE || op.type == WIRE_OP_STORE_ADD)
            return true;
    }
    return false;
}

static void commit_late(const struct wire_request *request)
{
    if (stores(request) && commits++ == 0)
        time_pass(10);
}

static void begin_with_hash(const char *classes)
{
    with_shard_begin_events(classes);
    with_shard_expect(0, "HSET h soon 1 never 2|HPEXPIRE h 10 FIELDS 1 soon|", ":2|*1|:1|");
}

Test(router_fields, a_script_does_not_revive_a_field)
{
    begin_with_hash("");
    with_shard.before_write = commit_late;
    with_shard_expect(0, "EVAL \"return redis.call('hpersist','h','fields',1,'soon')\" 0|",
                      "*1|:-2|");
    with_shard_expect(0, "HLEN h|", ":1|");
    cr_assert_eq(commits, 1, "the second run has nothing to write");
    with_shard_end();
}

Test(router_fields, a_field_that_a_script_has_not_seen_is_no_conflict)
{
    begin_with_hash("");
    with_shard.before_write = commit_late;
    with_shard_expect(0, "EVAL \"return redis.call('hincrby','h','never',1)\" 0|", ":3|");
    cr_assert_eq(commits, 1);
    with_shard_end();
}

Test(router_fields, a_script_commits_after_the_expiry_that_it_has_set)
{
    with_shard_begin();
    with_shard.before_write = commit_late;
    with_shard_expect(0,
                      "EVAL \"redis.call('set','h',1) redis.call('del','h') "
                      "redis.call('hsetex','h','px',1,'fields',1,'f','v') "
                      "return redis.call('hget','h','f')\" 0|",
                      "$1|v|");
    with_shard_expect(0, "EXISTS h|", ":0|");
    cr_assert_eq(commits, 1);
    with_shard_end();
}

/* A field expires before each commit, so only a lock lets the script through. */
static void expire_before_commit(const struct wire_request *request)
{
    if (stores(request)) {
        commits++;
        time_pass(10);
    }
}

Test(router_fields, a_script_on_a_hash_with_steady_expiries_takes_a_lock)
{
    with_shard_begin();
    with_shard_expect(
        0, "EVAL \"for i=1,50 do redis.call('hsetex','h','px',10*i,'fields',1,i,i) end\" 0|",
        "$-1|");
    with_shard.before_write = expire_before_commit;
    with_shard_expect(
        0, "EVAL \"local n=redis.call('hlen','h') redis.call('hset','h','n',n) return n\" 0|",
        ":47|");
    cr_assert_eq(commits, 4);
    with_shard_end();
}

/* The first transaction is declined, which must not cost the others their writes. */
Test(router_fields, scripts_on_such_a_hash_share_their_lock)
{
    static const char script[] =
        "EVAL \"redis.call('hlen',KEYS[1]) return redis.call('hincrby',KEYS[1],'n',1)\" 1 h|";
    with_shard_begin();
    with_shard_expect(
        0, "EVAL \"for i=1,50 do redis.call('hsetex','h','px',10*i,'fields',1,i,i) end\" 0|",
        "$-1|");
    with_shard_expect(0, "WATCH w|SET w 1|MULTI|HGETALL h|", "+OK|+OK|+OK|+QUEUED|");
    with_shard.before_write = expire_before_commit;
    with_shard_send(0, "EXEC|");
    for (size_t client = 1; client <= 3; client++)
        with_shard_send(client, script);
    with_shard_expect(0, "", "*-1|");
    cr_assert_eq(commits, 4);
    with_shard_expect(1, "", ":1|");
    with_shard_expect(2, "", ":2|");
    with_shard_expect(3, "HGET h n|", ":3|$1|3|");
    with_shard_end();
}

Test(router_fields, an_expiry_breaks_a_watch)
{
    begin_with_hash("");
    with_shard_expect(0, "WATCH h|MULTI|SET k 1|EXEC|", "+OK|+OK|+QUEUED|*1|+OK|");
    with_shard_expect(0, "WATCH h|", "+OK|");
    time_pass(10);
    with_shard_expect(0, "MULTI|SET k 2|EXEC|", "+OK|+QUEUED|*-1|");
    with_shard_end();
}

Test(router_fields, a_copy_has_the_expiries_but_no_expired_field)
{
    begin_with_hash("");
    with_shard_expect(0, "HSETEX h PX 50 FIELDS 1 later 3|OBJECT ENCODING h|",
                      ":1|$10|listpackex|");
    time_pass(10);
    with_shard_expect(0, "COPY h c|RENAME c r|MOVE r 1|SELECT 1|", ":1|+OK|:1|+OK|");
    with_shard_expect(0, "HPTTL r FIELDS 3 soon never later|", "*3|:-2|:-1|:40|");
    with_shard_expect(0, "HSETEX r FIELDS 1 later 3|OBJECT ENCODING r|DEL r|",
                      ":1|$8|listpack|:1|");
    with_shard_end();
}

Test(router_fields, the_cache_keeps_nothing_of_such_a_hash)
{
    begin_with_hash("");
    with_shard_expect(0, "CLIENT READCACHE 60000|HGET h soon|", "+OK|$1|1|");
    with_shard_expect(0, "HGET h soon|", "$1|1|");
    time_pass(10);
    with_shard_expect(0, "HGET h soon|", "$-1|");
    with_shard_end();
}

static void events_expect(const char *lines, const char *names)
{
    static const char channel[] = "__keyspace@0__:h|$";
    char found[128] = "";
    (void)with_shard_ask(0, lines);
    for (const char *at = with_shard_ask(1, ""); (at = strstr(at, channel)) != NULL;) {
        at = strchr(at + strlen(channel), '|') + 1;
        size_t size = strlen(found);
        snprintf(found + size, sizeof(found) - size, "%.*s", (int)strcspn(at, "|") + 1, at);
    }
    cr_assert_str_eq(found, names, "%s", lines);
}

Test(router_fields, commands_and_expiries_raise_events)
{
    with_shard_begin_reported_events("Kghn");
    with_shard_expect(1, "SUBSCRIBE __keyspace@0__:h|", "*3...");
    events_expect("HSETEX h PX 0 FIELDS 1 a 1|", "new|hset|hdel|del|");
    events_expect("HSETEX h PX 9 FIELDS 3 a 1 b 2 c 3|", "new|hset|hexpire|");
    events_expect("HPERSIST h FIELDS 1 a|HPERSIST h FIELDS 1 a|", "hpersist|");
    events_expect("HGETEX h PX 20 FIELDS 1 a|HEXPIRE h 9 NX FIELDS 1 a|", "hexpire|");
    events_expect("HEXPIRE h 0 FIELDS 1 b|", "hdel|");
    time_pass(10);
    events_expect("HSETEX h PX 5 FIELDS 1 c 1|", "hexpired|hset|hexpire|");
    time_pass(10);
    events_expect("HSET h a 1|HGETDEL h FIELDS 1 a|", "hexpired|del|new|hset|hdel|del|");
    cr_assert_not_null(strstr(with_shard_ask(0, "INFO all|"), "|expired_subkeys:2|"));
    with_shard_end();
}
