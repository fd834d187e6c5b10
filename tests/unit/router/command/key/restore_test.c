/* tests/golden/router/dump.txt has the replies for strings, and tests/cluster/router/payloads compares with Redis. */
#include "router/command/key/restore.h"

#include <stdio.h>

#include "router/rdb/crc64.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name)  TEST_BODY(restore, name, with_shard_begin, with_shard_end)
#define BYTES(text) base_bytes_of(text, sizeof(text) - 1)

/* Sends a RESTORE of this form and value, as a server with this version would dump it. */
static void restore_expect(const char *before, struct base_bytes value, uint16_t version,
                           const char *after, const char *reply)
{
    struct base_builder payload = base_builder_empty(base_allocator_system()), line = payload;
    base_builder_append(&payload, value);
    base_put_le16(base_builder_grow(&payload, 2), version);
    uint64_t crc = rdb_crc64(base_builder_bytes(&payload));
    base_put_le64(base_builder_grow(&payload, 8), crc);
    base_builder_format(&line, "RESTORE %s \"", before);
    for (size_t i = 0; i < payload.size; i++)
        base_builder_format(&line, "\\x%02x", payload.data[i]);
    base_builder_format(&line, "\" %s|%c", after, '\0');
    with_shard_expect(0, (const char *)line.data, reply);
    base_builder_fini(&payload);
    base_builder_fini(&line);
}

TEST(a_string_is_one_write)
{
    restore_expect("k 0", BYTES("\0\1x"), 10, "", "+OK|");
    cr_assert(with_shard.reads == 0 && with_shard.writes == 1);
}

/* The end of the test checks that no page of the replaced collection is left. */
TEST(a_collection_of_many_pages_comes_back)
{
    with_shard_expect(0,
                      "EVAL \"for i = 1, 300 do redis.call('ZADD', 'a', i, i) "
                      "redis.call('RPUSH', 'b', i) end\" 0|",
                      "$-1|");
    with_shard_expect(0,
                      "EVAL \"return redis.call('RESTORE', 'b', 5000, redis.call('DUMP', 'a'), "
                      "'REPLACE')\" 0|",
                      "+OK|");
    with_shard_expect(0, "ZCARD b|ZRANK b 250|TTL b|", ":300|:249|:5|");
}

static void begin_with_fields(void)
{
    with_shard_begin_events("" /* classes */);
}

/* The payloads are Valkey's. A field expires in the year 2109, at the time 1, or never. */
TEST_BODY(restore, expired_fields_are_left_out, begin_with_fields, with_shard_end)
{
#define LATE  "\1a\1x\0\0\0\0\0\4\0\0"
#define PAST  "\1b\1x\1\0\0\0\0\0\0\0"
#define NEVER "\1c\1x\xff\xff\xff\xff\xff\xff\xff\xff"
    restore_expect("k 0", BYTES("\x16\3" LATE PAST NEVER), 80, "", "+OK|");
    with_shard_expect(
        0, "EVAL \"return redis.call('RESTORE', 'l', 0, redis.call('DUMP', 'k'))\" 0|", "+OK|");
    with_shard_expect(0, "HLEN l|HPEXPIRETIME l FIELDS 3 a b c|", ":2|*3|:4398046511104|:-2|:-1|");
    restore_expect("k 5000", BYTES("\x16\1" PAST), 80, "REPLACE", "+OK|");
    restore_expect("m 0", BYTES("\x16\1" PAST), 80, "", "+OK|");
    with_shard_expect(0, "EXISTS k m|", ":0|");
}

TEST(a_refused_payload_changes_nothing)
{
    restore_expect("k 0", BYTES("\2\1\1x"), 14, "", "+OK|");
    restore_expect("k 0", BYTES("\2\2\1y\1y"), 10, "", "-" ROUTER_RESTORE_BUSY "|");
    restore_expect("k 0", BYTES("\2\2\1y\1y"), 10, "REPLACE", "-ERR Bad data format|");
    restore_expect("k 0", BYTES("\x18\1\1y\1z\0\0\0\0\0\0\0\0"), 80, "REPLACE",
                   "-ERR Bad data format|");
    restore_expect("k 0", BYTES("\2\1\1y"), 15, "REPLACE",
                   "-ERR DUMP payload version or checksum are wrong|");
    cr_assert_eq(with_shard.writes, 0);
    with_shard_expect(0, "SMEMBERS k|", "*1|$1|x|");
}
