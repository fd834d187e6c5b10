/* tests/cluster/router/long_strings compares the replies with those of Redis. These tests count rounds and bytes. */
#include "router/transaction/run/long_strings.h"

#include <stdio.h>

#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

#define TEST(name) TEST_BODY(long_strings, name, with_shard_begin_long_strings, with_shard_end)

/* The tree has five levels, since a page has 128 bytes. */
enum { PIECES = 2000, STRIDE = 2000003, PIECE_SIZE = 256 };

static void fill(void)
{
    for (uint64_t i = PIECES; i > 0; i--)
        (void)fixture_do_op(&with_shard.fixture, op_set_bit("k", i * STRIDE, true));
}

TEST(bitfield_moves_only_the_pages_of_its_fields)
{
    fill();
    with_shard_expect(0, "BITFIELD k SET u1 2000003 0 GET u1 4000006000 INCRBY u8 1999999999 3|",
                      "*3|:1|:1|:3|");
    cr_assert_leq(with_shard.reads, 2);
    cr_assert_lt(with_shard.moved_size, 40 * PIECE_SIZE);
    with_shard_expect(0, "BITCOUNT k|", ":2001|");
}

TEST(one_round_fetches_the_bits_that_the_arguments_of_a_script_name)
{
    fill();
    with_shard_expect(0,
                      "EVAL \"local n = 0 for _, bit in ipairs(ARGV) do "
                      "n = n + redis.call('SETBIT', KEYS[1], bit, 1) end return n\" 1 k "
                      "2000003 77 400000600 1999999999 2000003000 3000000001 4000006000|",
                      ":4|");
    cr_assert_leq(with_shard.reads, 2);
    cr_assert_lt(with_shard.moved_size, 100 * PIECE_SIZE);
}

TEST(one_round_fetches_the_pages_of_a_whole_exec)
{
    fill();
    with_shard_expect(0,
                      "MULTI|BITFIELD_RO k GET u1 2000003|GETBIT k 400000600|SETBIT k 2000003000 0|"
                      "GETRANGE k 500000750 500000750|EXEC|",
                      "+OK|+QUEUED|+QUEUED|+QUEUED|+QUEUED|*4|*1|:1|:1|:1|$1|\x80|");
    cr_assert_leq(with_shard.reads, 2);
}

TEST(a_script_that_computes_its_bits_takes_few_rounds)
{
    fill();
    with_shard_expect(0,
                      "EVAL \"local n = 0 for i = 1, 500 do n = n + redis.call('GETBIT', KEYS[1], "
                      "(i * 7919 % 2000 + 1) * 2000003) end return n\" 1 k|",
                      ":500|");
    cr_assert_lt(with_shard.rounds, 100, "%u rounds", with_shard.rounds);
}

TEST(bitop_stops_at_transaction_size_max)
{
    fill();
    with_shard_expect(0, "BITOP OR copy k|", ":500000751|");
    with_shard.router->config.transaction_size_max = PIECES * PIECE_SIZE / 2;
    with_shard_expect(0, "BITOP XOR copy k k|", "-ERR refused: the transaction is too large...");
    with_shard_expect(0, "BITCOUNT copy|", ":2000|");
}

/* A command pauses after a fixed amount of work, so its turns measure that work. */
static unsigned turns_of_sparse_bitop(const char *operation, unsigned count, const char *ones)
{
    char line[8192];
    int size = snprintf(line, sizeof(line), "BITOP %s all", operation);
    for (unsigned i = 0; i < count; i++) {
        const char *name = line + size + 1;
        size += snprintf(line + size, sizeof(line) - (size_t)size, " day%u", i);
        (void)fixture_do_op(&with_shard.fixture, op_set_bit(name, 4000000000 - i * STRIDE, true));
    }
    snprintf(line + size, sizeof(line) - (size_t)size, "|");
    with_shard_expect(0, line, ":500000001|");
    unsigned turns = with_shard.turns;
    with_shard_expect(0, "BITCOUNT all|", ones);
    return turns;
}

TEST(bitop_of_sparse_sources_costs_their_pieces)
{
    with_shard.router->config.long_key_count = with_shard.router->config.part_size = 0;
    unsigned few = turns_of_sparse_bitop("OR", 60, ":60|");
    cr_assert_leq(turns_of_sparse_bitop("OR", 600, ":600|"), 10 * few, "%u turns for few", few);
    (void)turns_of_sparse_bitop("AND", 3, ":0|");
    (void)turns_of_sparse_bitop("ONE", 3, ":3|");
    (void)turns_of_sparse_bitop("DIFF", 3, ":1|");
    (void)turns_of_sparse_bitop("DIFF1", 3, ":2|");
    (void)turns_of_sparse_bitop("ANDOR", 3, ":0|");
}
