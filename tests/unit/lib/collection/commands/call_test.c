#include "lib/collection/commands/call.h"

#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/stored.h"

static struct stored stored;

static void set_up(void)
{
    stored_init(&stored, 64);
}

static void tear_down(void)
{
    stored_fini(&stored);
}

/* `cut` bytes of the words are missing. */
static enum torc_status status_of(const char *text, size_t cut)
{
    struct wire_op op = line_call(text);
    const struct collection_call call = {op.a, base_bytes_of(op.value.data, op.value.size - cut),
                                         .reply_size_max = 40};
    stored.reply.size = 0;
    return collection_call_run(&call, stored_open(&stored, 'a'), &stored.reply);
}

TEST_BODY(call, the_status_tells_the_outcome, set_up, tear_down)
{
    cr_assert_eq(status_of("RPUSH a 1..50:#", 0), TORC_OK);
    cr_assert_str_eq(line_of_reply(base_builder_bytes(&stored.reply)), "i50");
    cr_assert_eq(status_of("LSET a 50 x", 0), TORC_CONDITION);
    cr_assert_eq(status_of("LRANGE a 0 -1", 0), TORC_TOO_LARGE);
    cr_assert_eq(status_of("RPUSH a x y", 1), TORC_MALFORMED);
    cr_assert_eq(status_of("RPUSH a", 0), TORC_MALFORMED);
    cr_assert_eq(status_of("LLEN a x", 0), TORC_MALFORMED);
    cr_assert_eq(status_of("RPOPLPUSH a b", 0), TORC_MALFORMED);
}

/* Older nodes know no geo command, and replicas must not depend on their machine's trigonometry. */
TEST_BODY(call, a_shard_runs_only_the_stand_ins_of_geo_commands, set_up, tear_down)
{
    struct wire_op op = line_call("GEOADD a CH 0 0 m");
    cr_assert_eq(op.a, COLLECTION_ZADD);
    cr_assert_eq(status_of("GEOADD a CH 0 0 m", 0), TORC_OK);
    cr_assert_eq(line_call("GEODIST a m n km").a, COLLECTION_ZMSCORE);
    cr_assert_eq(line_call("GEOSEARCH a FROMMEMBER m BYBOX 1 1 m").a, COLLECTION_ZSCORE);
    cr_assert_eq(line_call("GEORADIUS_RO a 1 2 3 m").a, COLLECTION_ZCOUNT);
    op = line_call("GEOADD a 0 0 m 0 99 n");
    cr_assert(op.a == COLLECTION_NO_COMMAND && memcmp(op.value.data, "ERR invalid", 11) == 0);

    op = line_call("RPUSH a 1 2 3 m m");
    for (uint64_t id = COLLECTION_GEOADD; id <= COLLECTION_GEORADIUSBYMEMBER_RO; id++) {
        const struct collection_call call = {id, op.value, .reply_size_max = 40};
        cr_assert_eq(collection_call_run(&call, stored_open(&stored, 'b'), &stored.reply),
                     TORC_MALFORMED);
    }
}

TEST_BODY(call, a_fetch_is_read_as_it_was_written, set_up, tear_down)
{
    struct collection_fetch fetch = {.numbers = {NULL, 0}}, read;
    collection_fetch_write(&fetch, &stored.reply);
    cr_assert_eq(stored.reply.size, 0);
    fetch = (struct collection_fetch){base_bytes_text("12345678"),
                                      {7, base_bytes_text("w"), .seed = 9}};
    collection_fetch_write(&fetch, &stored.reply);
    cr_assert(collection_fetch_read(base_builder_bytes(&stored.reply), &read));
    cr_assert(read.trial.id == 7 && read.trial.seed == 9 && read.trial.is_trial);
    cr_assert(base_bytes_equal(read.numbers, fetch.numbers) &&
              base_bytes_equal(read.trial.words, fetch.trial.words));
    for (size_t size = 0; size < stored.reply.size - 1; size++)
        cr_assert(!collection_fetch_read(base_bytes_of(stored.reply.data, size), &read));
}

/* The replies are those of Redis 8.8, and for NOSCORES of Valkey 9.1. */
TEST_BODY(call, later_options_change_the_replies, set_up, tear_down)
{
    (void)stored_run(&stored, "HSET a f v");
    (void)stored_run(&stored, "ZADD f 5 m");
    (void)stored_run(&stored, "ZADD g 7 m 8 n");
    cr_assert_str_eq(stored_run(&stored, "HSCAN a 0 NOVALUES COUNT 5"), "*2 0 *1 f");
    cr_assert_str_eq(stored_run(&stored, "ZSCAN f 0 NOSCORES"), "*2 0 *1 m");
    cr_assert_str_eq(stored_run(&stored, "ZREVRANK g m WITHSCORE"), "*2 i1 d7");
    cr_assert_str_eq(stored_run(&stored, "ZRANK g x WITHSCORE"), "N");
    cr_assert_str_eq(stored_run(&stored, "ZUNIONSTORE h 2 f g WEIGHTS 2 3 AGGREGATE COUNT"), "i2");
    cr_assert_str_eq(stored_run(&stored, "ZMSCORE h m n"), "*2 d5 d3");
}
