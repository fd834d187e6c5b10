/* Collections that move within their vnode. with_shard_end finds the pages that a test leaves without an owner. */
#include "lib/base/hlc.h"
#include "router/connection/connection.h"
#include "shard/machine/expiry/purge.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

static void fill(void)
{
    on_machine_call(&with_shard.fixture, "RPUSH {t}a 1..1000:a#");
    on_machine_call(&with_shard.fixture, "RPUSH {t}b 1..1000:b#");
}

static void set_up(void)
{
    with_shard_begin_short();
    fill();
}

/* Here a transaction with four keys commits in parts. */
static void set_up_long(void)
{
    with_shard_begin_long();
    fill();
}

#define TEST(name) TEST_BODY(copy, name, set_up, with_shard_end)

/* Runs the calls of a script, and returns the result of the last one. */
#define RUN(calls) "EVAL \"local r = redis.call " calls "\" 0|"

/* The search reads all pages, after the garbage is freed. */
static void expect_whole(const char *search, const char *reply)
{
    with_shard_wait(10);
    (void)on_machine_free_garbage(&with_shard.fixture);
    with_shard_expect(1, search, reply);
}

TEST(a_rename_within_a_tag_moves_no_elements_and_frees_the_old_value)
{
    uint64_t pages = fixture_space_count(&with_shard.fixture, SHARD_PAGE_SPACE);
    with_shard_expect(0, "PEXPIRE {t}a 100000|", ":1|");
    with_shard_expect(0, "RENAME {t}a {t}b|", "+OK|");
    cr_assert(with_shard.writes == 1 && with_shard.moved_size < 3000);
    expect_whole("LPOS {t}b a1000|EXISTS {t}a|TTL {t}b|", ":999|:0|:100|");
    cr_assert_eq(fixture_space_count(&with_shard.fixture, SHARD_PAGE_SPACE), pages / 2);
}

TEST(a_collection_that_has_moved_to_another_database_outlives_a_flush_of_the_old_one)
{
    with_shard_expect(0, "RENAMENX {t}a {t}b|RENAMENX {t}a {t}c|MOVE {t}c 1|", ":0|:1|:1|");
    cr_assert_lt(with_shard.moved_size, 6000);
    with_shard_expect(0, "FLUSHDB|", "+OK|");
    for (uint8_t purge[256]; shard_purge_is_due(with_shard.fixture.machine);) {
        fixture_request_encoded(&with_shard.fixture,
                                base_bytes_of(purge, shard_purge_write(purge, sizeof(purge))));
        fixture_apply(&with_shard.fixture);
        fixture_write(&with_shard.fixture);
    }
    expect_whole("SELECT 1|LPOS {t}c a1000|DEL {t}c|", "+OK|:999|:1|");
}

TEST(a_rename_to_another_vnode_copies)
{
    with_shard_expect(0, "RENAME {t}a {u}a|", "+OK|");
    cr_assert_gt(with_shard.moved_size, 10000);
    expect_whole("LPOS {u}a a1000|", ":999|");
}

static void set_up_previous_release(void)
{
    with_shard_begin_previous_release();
    fill();
}

TEST_BODY(copy, the_previous_release_gets_a_copy, set_up_previous_release, with_shard_end)
{
    with_shard_expect(0, "RENAME {t}a {t}c|", "+OK|");
    cr_assert_gt(with_shard.moved_size, 10000);
}

static void swap_and_change(void)
{
    with_shard_expect(0,
                      RUN("r('LSET', '{t}a', 300, 'x') r('RENAME', '{t}a', '{t}c') "
                          "r('RENAME', '{t}b', '{t}a') r('RENAME', '{t}c', '{t}b') "
                          "for i = 0, 9 do r('LSET', '{t}a', 100 * i, 'y') end "
                          "r('LTRIM', '{t}b', 200, -1) r('SET', 'other', 1) "
                          "return r('LINDEX', '{t}b', 500)"),
                      "$4|a701|");
    expect_whole("LPOS {t}b x|LPOS {t}b a1000|LPOS {t}a y RANK 10|LPOS {t}a b1000|",
                 ":100|:799|:900|:999|");
}

TEST(a_transaction_reads_and_changes_collections_that_it_has_swapped)
{
    swap_and_change();
}

TEST_BODY(copy, so_does_a_long_transaction, set_up_long, with_shard_end)
{
    swap_and_change();
    cr_assert_eq(with_shard.router->stats.long_transactions, 1);
}

TEST(the_old_key_may_get_any_new_value)
{
    with_shard_expect(0,
                      RUN("r('RENAME', '{t}a', '{t}c') r('SET', '{t}a', 1) "
                          "r('RENAME', '{t}b', '{t}d') return r('SADD', '{t}b', 1)"),
                      ":1|");
    with_shard_expect(0, RUN("r('RENAME', '{t}c', '{t}e') return r('RENAME', '{t}e', '{t}c')"),
                      "+OK|");
    expect_whole("LPOS {t}c a1000|LPOS {t}d b1000|GET {t}a|SCARD {t}b|", ":999|:999|$1|1|:1|");
}

TEST(a_collection_that_ends_after_its_move_is_freed)
{
    with_shard_expect(0,
                      RUN("r('RENAME', '{t}a', '{t}c') r('LSET', '{t}c', 500, 'x') "
                          "r('RENAME', '{t}b', '{t}c') return r('SET', '{t}c', 1)"),
                      "+OK|");
    expect_whole("EXISTS {t}a {t}b|", ":0|");
    cr_assert_eq(fixture_space_count(&with_shard.fixture, SHARD_PAGE_SPACE), 0);
}

static void delay(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    with_shard.fixture.stamp += base_hlc_from_ms(50);
}

TEST(so_is_one_whose_expiry_passes_before_the_commit)
{
    with_shard_expect(0, "DEL {t}b|", ":1|");
    with_shard.before_write = delay;
    with_shard_expect(0, RUN("r('RENAME', '{t}a', '{t}c') return r('PEXPIRE', '{t}c', 5)"), ":1|");
    expect_whole("EXISTS {t}a {t}c|", ":0|");
    cr_assert_eq(fixture_space_count(&with_shard.fixture, SHARD_PAGE_SPACE), 0);
}

static void trim_source(const struct wire_request *request)
{
    (void)request;
    with_shard.before_write = NULL;
    on_machine_call(&with_shard.fixture, "LTRIM {t}a 500 -1");
}

TEST(a_write_to_the_old_key_makes_the_rename_run_again)
{
    with_shard.before_write = trim_source;
    with_shard_expect(0, "RENAME {t}a {t}c|", "+OK|");
    expect_whole("LPOS {t}c a1000|", ":499|");
}

TEST(fields_that_have_expired_stay_hidden_after_a_move)
{
    with_shard_expect(0, "HSET {t}h f 1 g 2|HPEXPIRE {t}h 5 FIELDS 1 f|", ":2|*1|:1|");
    with_shard_wait(10);
    with_shard_write(op_put("tick", "1"));
    with_shard_expect(0, RUN("r('RENAME', '{t}h', '{t}i') return r('HKEYS', '{t}i')"), "*1|$1|g|");
    with_shard_expect(0, "HKEYS {t}i|", "*1|$1|g|");
}
