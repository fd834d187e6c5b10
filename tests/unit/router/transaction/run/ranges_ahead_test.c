/* Transactions on ranges of large strings, between a router and a state machine. Pieces have 4 KiB here. */
#include "router/transaction/run/ranges_ahead.h"

#include <stdio.h>

#include "lib/base/hash.h"
#include "lib/base/prng.h"
#include "tests/lib/test_body.h"
#include "tests/unit/router/with_shard.h"

enum { WHOLE_SIZE_MAX = 1024, PIECE = 4096, SIZE = 15 * PIECE, FEW_BYTES = 1500 };

#define ADD                                                                                        \
    "\"local n = 0 for i = 1, #ARGV do n = n + redis.call('SETBIT', KEYS[1], ARGV[i], 1) end "     \
    "return n\""
#define SEVEN_BITS "40001 400002 80003 200004 120005 320006 280007"
/* Each byte names the piece of the next one. */
#define CHASE                                                                                      \
    "\"local at, sum = 0, 0 for i = 1, ARGV[1] do "                                                \
    "at = redis.call('GETRANGE', KEYS[1], 4096 * at, 4096 * at):byte() sum = sum + at end "        \
    "return sum\""

static struct fixture *const fixture = &with_shard.fixture;

/* The key k has SIZE bytes. Its last one is an x, and the others are zeros. */
static void set_up(void)
{
    with_shard_begin_ranges(WHOLE_SIZE_MAX);
    fixture_do_op(fixture, op_set_range("k", SIZE - 1, "x"));
    with_shard_expect(0, "EVAL \"return redis.call('SET', KEYS[1], 'small')\" 1 s|", "+OK|");
}

#define TEST(name) TEST_BODY(ranges_ahead, name, set_up, with_shard_end)

static void chain_make(void)
{
    for (int i = 0; i < 14; i++)
        fixture_do_op(fixture, op_set_range("k", (uint64_t)i * PIECE, (char[]){(char)(i + 1), 0}));
}

/* Returns the shard's work for the lines, if k has that size. */
static uint64_t work_of(const char *lines, size_t size)
{
    with_shard_wait(11000); /* The router forgets which arguments were offsets. */
    fixture_do_op(fixture, op_delete("k"));
    fixture_do_op(fixture, op_set_range("k", size - 1, "x"));
    (void)shard_machine_take_work(fixture->machine);
    cr_assert_null(strstr(with_shard_ask(0, lines), "-ERR"), "%s", lines);
    cr_assert_lt(with_shard.moved_size, 2 * FEW_BYTES, "%s: %zu", lines, with_shard.moved_size);
    return shard_machine_take_work(fixture->machine);
}

/* Each command moves few bytes, and its work does not grow with the string: in MULTI, in a script with and without the key among its KEYS, and in
 * a long transaction. */
TEST(no_command_on_a_range_moves_the_whole_string)
{
    static const char *const commands[] = {"SETBIT k 99999 1",
                                           "GETBIT k 99999",
                                           "BITFIELD k INCRBY u8 90000 1 GET i64 300001",
                                           "BITFIELD_RO k GET u8 90000",
                                           "GETRANGE k -20 -1",
                                           "SUBSTR k 5000 5010",
                                           "SETRANGE k 30000 abc",
                                           "APPEND k abc",
                                           "BITCOUNT k 100 200",
                                           "BITCOUNT k -9 -1 BIT",
                                           "BITPOS k 1 100 200",
                                           "STRLEN k",
                                           "EXISTS k",
                                           "TYPE k",
                                           "TTL k",
                                           "EXPIRE k 100",
                                           "PERSIST k",
                                           "OBJECT ENCODING k",
                                           "MEMORY USAGE k",
                                           "HGETALL k",
                                           "SINTERCARD 2 none k",
                                           "SORT k",
                                           "SUNIONSTORE k none",
                                           "DEL k",
                                           "SET k new",
                                           "SET k new XX KEEPTTL"};
    static const char *const forms[] = {
        "%s|", "MULTI|%s|EVAL return 0|EXEC|", "EVAL \"redis.call(unpack(ARGV)) return 1\" 1 k %s|",
        "EVAL \"redis.call(unpack(ARGV)) return 1\" 0 %s|",
        "EVAL \"redis.call(unpack(ARGV)) return 1\" 5 k a b c d %s|"};
    char line[256];
    for (size_t form = 0; form < sizeof(forms) / sizeof(forms[0]); form++) {
        for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
            const char *place = strstr(forms[form], "%s");
            snprintf(line, sizeof(line), "%.*s%s%s", (int)(place - forms[form]), forms[form],
                     commands[i], place + 2);
            uint64_t work = work_of(line, 10 * PIECE);
            cr_assert_lt(work_of(line, SIZE), work + PIECE / 2, "%s", line);
        }
    }
}

TEST(a_small_string_takes_one_read)
{
    with_shard_expect(
        0, "EVAL \"redis.call('SETBIT', KEYS[1], 2, 0) return redis.call('GET', KEYS[1])\" 1 s|",
        "$5|Small|");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 1);
}

TEST(fields_take_one_read)
{
    with_shard_expect(0,
                      "BITFIELD k SET u8 #10 1 INCRBY u16 #20000 2 GET u8 #61439 SET u8 #61440 3|",
                      "*4|:0|:2|:120|:0|");
    cr_assert(with_shard.reads == 1 && with_shard.writes == 1);
    with_shard_expect(0, "BITCOUNT k|STRLEN k|", ":8|:61441|");
}

/* The first call guesses its bits, and runs again. The router then knows that the arguments name them. */
TEST(a_bloom_filter_takes_two_reads_and_then_one)
{
    with_shard_expect(0, "EVAL " ADD " 1 k " SEVEN_BITS "|", ":0|");
    cr_assert(with_shard.reads == 2 && with_shard.moved_size < FEW_BYTES);
    with_shard_expect(0, "EVAL " ADD " 1 k 9 99999 " SEVEN_BITS "|", ":7|");
    cr_assert(with_shard.reads == 1 && with_shard.moved_size < FEW_BYTES);
    with_shard_expect(0, "BITCOUNT k|", ":13|");
}

TEST(a_search_that_ends_at_a_zero_takes_two_reads)
{
    with_shard_expect(
        0, "EVAL \"for i = 1, 7 do redis.call('SETBIT', KEYS[1], i * 50000, 1) end\" 1 k|", "$-1|");
    with_shard_expect(
        0,
        "EVAL \"for i = 1, 9 do if redis.call('GETBIT', KEYS[1], i * 50000) == 0 then "
        "return i end end\" 1 k|",
        ":8|");
    cr_assert(with_shard.reads == 2 && with_shard.writes == 0);
}

TEST(the_scripts_of_a_batch_share_their_reads)
{
    char line[160];
    for (int i = 1; i <= 12; i++) {
        snprintf(
            line, sizeof(line),
            "EVAL \"for i = 1, 7 do redis.call('SETBIT', KEYS[1], i * 50000 + %d, 1) end\" 1 k|",
            8 * i);
        with_shard_send((size_t)i % 3, line);
    }
    with_shard_wait(0);
    cr_assert(with_shard.reads == 2 && with_shard.writes == 1);
    with_shard_expect(3, "BITCOUNT k|", ":88|");
}

/* With guessed ones this loop would go over all bits. */
TEST(a_loop_on_wrong_guesses_is_cut_short)
{
    with_shard_expect(0,
                      "EVAL \"local i = 0 while redis.call('GETBIT', KEYS[1], i) == 1 do i = i + 1 "
                      "end return i\" 1 k|",
                      ":0|");
    cr_assert(with_shard.reads == 2 && with_shard.moved_size < FEW_BYTES && with_shard.turns < 100,
              "%u reads, %zu bytes, %u turns", with_shard.reads, with_shard.moved_size,
              with_shard.turns);
}

/* No guess finds more than the next byte. */
TEST(a_script_that_keeps_stopping_gets_the_whole_string)
{
    chain_make();
    with_shard_expect(0, "EVAL " CHASE " 1 k 3|", ":6|");
    cr_assert_lt(with_shard.moved_size, FEW_BYTES);
    with_shard_expect(0, "EVAL " CHASE " 1 k 14|", ":105|");
    cr_assert_leq(with_shard.reads, ROUTER_RANGE_RUNS_MAX + 3);
}

TEST(a_script_that_needs_many_whole_strings_gets_more_at_each_stop)
{
    for (char key[] = "a"; key[0] < 'p'; key[0]++)
        fixture_do_op(fixture, op_set_range(key, SIZE - 1, "x"));
    with_shard_expect(
        0,
        "EVAL \"local n = 0 for _, key in ipairs(KEYS) do n = n + #redis.call('GET', key) end "
        "return n\" 15 a b c d e f g h i j k l m n o|",
        ":921600|");
    cr_assert_lt(with_shard.rounds, 12);
}

/* Whether the shard answers the range or the whole string, the router needs nothing more. */
TEST(a_wide_range_takes_one_read)
{
    char lines[128];
    fixture->config.limits.value_size_max = 1 << 20;
    fixture->config.limits.request_size_max = 2 << 20;
    with_shard_reopen();
    fixture_do_op(fixture, op_delete("k"));
    fixture_do_op(fixture, op_set_range("k", (1 << 20) - 1, "x"));
    for (int tenths = 1; tenths <= 10; tenths++) {
        snprintf(lines, sizeof(lines), "MULTI|BITCOUNT k -%d -1|EVAL return 0|EXEC|",
                 tenths * 100000);
        with_shard_expect(0, lines, "+OK|+QUEUED|+QUEUED|*2|:4|$-1|");
        cr_assert_eq(with_shard.reads, 1, "%d tenths", tenths);
    }
}

TEST(the_zeros_of_a_new_bitmap_are_not_sent)
{
    with_shard_expect(0,
                      "EVAL \"redis.call('SET', KEYS[1], 'a', 'EX', 100) return "
                      "redis.call('SETBIT', KEYS[1], 400000, 0)\" 1 new|",
                      ":0|");
    cr_assert_lt(with_shard.moved_size, FEW_BYTES);
    with_shard_expect(0, "STRLEN new|BITCOUNT new|TTL new|", ":50001|:3|:100|");
    with_shard_expect(0, "BITFIELD other SET u8 #50000 255|", "*1|:0|");
    cr_assert_lt(with_shard.moved_size, FEW_BYTES);
}

/* The router holds a few bytes, but the shard would have to write all the zeros. */
TEST(strings_grow_only_within_the_limit_of_a_transaction)
{
    with_shard.router->config.transaction_size_max = 3 * SIZE;
    for (char key[] = "a"; key[0] < 'f'; key[0]++)
        fixture_do_op(fixture, op_set_range(key, 2 * WHOLE_SIZE_MAX, "x"));
    with_shard_expect(
        0,
        "EVAL \"for _, key in ipairs(KEYS) do redis.call('SETRANGE', key, 60000, 'y') "
        "end\" 5 a b c d e|",
        "-ERR refused: the transaction is too large...");
    with_shard_expect(0, "STRLEN a|", ":2049|");
}

/* As for a small string, a write counts even if the bit was set already. */
TEST(a_write_that_changes_no_byte_breaks_a_watch)
{
    with_shard_expect(1, "WATCH k|", "+OK|");
    with_shard_expect(0, "EVAL \"return redis.call('SETBIT', KEYS[1], 5, 0)\" 1 k|", ":0|");
    with_shard_expect(1, "MULTI|PING|EXEC|", "+OK|+QUEUED|*-1|");
}

/* ---- Other writers ---- */

/* Runs turns until the shard has answered so many reads. */
static void reads_await(unsigned count)
{
    while (with_shard.reads < count)
        cr_assert(with_shard_turn());
}

/* Another router moves a mark from the first byte to the last, between the two reads of one run. */
TEST(a_transaction_sees_one_version)
{
    fixture_do_op(fixture, op_set_range("k", 0, "m"));
    with_shard_send(0, "EVAL \"local first = redis.call('GETRANGE', 'k', 0, 0) "
                       "return first .. redis.call('GET', 'k'):sub(-1)\" 0|");
    reads_await(1);
    fixture_do_op(fixture, op_set_range("k", 0, "x"));
    fixture_do_op(fixture, op_set_range("k", SIZE - 1, "m"));
    with_shard_wait(0);
    cr_assert_str_eq(with_shard_replies(0), "$2|xm|", "the script has seen two versions");
}

/* The first read has brought only the size, on which nothing depends yet. */
TEST(a_script_that_needs_all_meets_no_conflict)
{
    with_shard_send(0, "EVAL \"return #redis.call('GET', KEYS[1])\" 1 k|");
    reads_await(1);
    fixture_do_op(fixture, op_append("k", "y"));
    with_shard_wait(0);
    cr_assert_str_eq(with_shard_replies(0), ":61441|");
    cr_assert(with_shard.reads == 2 && with_shard.router->stats.conflicts == 0);
}

static unsigned reservation_count, commit_count;

static void rival_write(const struct wire_request *request)
{
    reservation_count += request->ops.data[0] == WIRE_OP_RESERVE;
    if (request->ops.data[0] == WIRE_OP_CHECK && commit_count++ == 0)
        fixture_do_op(fixture, op_set_bit("k", 40002, true));
}

/* The rival's bit shares a byte with one of the script's. */
TEST(after_a_conflict_a_script_reads_its_bits_at_once)
{
    with_shard.before_write = rival_write;
    with_shard_expect(
        0, "EVAL \"for i = 1, 7 do redis.call('SETBIT', KEYS[1], i * 40001, 1) end\" 1 k|", "$-1|");
    cr_assert(with_shard.reads == 3 && reservation_count == 0 && commit_count == 2);
    with_shard_expect(0, "BITCOUNT k|", ":12|");
}

/* ---- Random transactions ---- */

static int64_t place_draw(struct base_prng *prng)
{
    static const int64_t borders[] = {0, 64, PIECE, 2 * PIECE, 2 * PIECE + 2000};
    int64_t place =
        borders[base_prng_range(prng, 0, 4)] + (int64_t)base_prng_range(prng, 0, 20) - 10;
    return place < 0 ? -place : place;
}

/* Appends a command on the key K. */
static void command_draw(struct base_prng *prng, struct base_builder *text)
{
    static const char *const others[] = {"APPEND K tail",
                                         "APPEND K ''",
                                         "STRLEN K",
                                         "EXPIRE K 1000",
                                         "PERSIST K",
                                         "TTL K",
                                         "BITCOUNT K",
                                         "OBJECT ENCODING K",
                                         "GETRANGE K -7 -1",
                                         "BITPOS K 0 -3",
                                         "BITFIELD K",
                                         "SETRANGE K 8200 end",
                                         "DEL K",
                                         "SET K short",
                                         "COPY K K2 REPLACE",
                                         "RENAME K2 K",
                                         "HLEN K",
                                         "HEXPIRE K 100 FIELDS 1 f",
                                         "SUNIONSTORE K none",
                                         "SUNIONSTORE K set",
                                         "SORT set GET K*",
                                         "INCR K"};
    long long at = place_draw(prng), bit = 8 * at + (long long)base_prng_range(prng, 0, 7);
    long long last = at + (long long)base_prng_range(prng, 0, 70) - 2;
    unsigned one = (unsigned)base_prng_range(prng, 0, 1),
             width = (unsigned)base_prng_range(prng, 1, 63);
    switch (base_prng_range(prng, 0, 9)) {
    case 0:
        base_builder_format(text, "SETBIT K %lld %u", bit, one);
        break;
    case 1:
        base_builder_format(text, "GETBIT K %lld", bit);
        break;
    case 2:
        base_builder_format(text, "SETRANGE K %lld w%lld", at, bit);
        break;
    case 3:
        base_builder_format(text, "GETRANGE K %lld %lld", one ? at : -last, one ? last : -at);
        break;
    case 4:
        base_builder_format(text, "BITCOUNT K %lld %lld BIT", bit, 8 * last);
        break;
    case 5:
        base_builder_format(text, "BITPOS K %u %lld %lld BIT", one, -8 * last, -bit);
        break;
    case 6:
        base_builder_format(text, "BITFIELD K OVERFLOW %s INCRBY u%u %lld %lld GET i64 %lld",
                            one ? "FAIL" : "WRAP", width, bit, last, 8 * at);
        break;
    default:
        base_builder_text(text, others[base_prng_range(prng, 0, one ? 11 : 21)]);
    }
}

static void transaction_draw(struct base_prng *prng, struct base_builder *text)
{
    uint64_t form = base_prng_range(prng, 0, 3);
    text->size = 0;
    if (form == 0)
        base_builder_text(text, "MULTI|EVAL return 0|");
    else
        base_builder_format(
            text,
            "EVAL \"local r, first = {}, 1 for i = 1, #ARGV do if ARGV[i] == ';' then "
            "r[#r + 1] = redis.pcall(unpack(ARGV, first, i - 1)) first = i + 1 end end "
            "return r\" %s ",
            form == 1   ? "0"
            : form == 2 ? "1 K"
                        : "4 K x y z");
    for (uint64_t left = base_prng_range(prng, 1, 8); left > 0; left--) {
        command_draw(prng, text);
        base_builder_text(text, form == 0 ? "|" : " ; ");
    }
    base_builder_text(text, form == 0 ? "EXEC|GET K|TTL K|" : "|GET K|TTL K|");
    *base_builder_grow(text, 1) = 0;
}

/* Returns a hash of the replies. */
static uint64_t transaction_run(const struct base_builder *text, char key, uint32_t whole_size_max)
{
    char lines[2048];
    for (size_t i = 0; i < text->size; i++)
        lines[i] = (char)(text->data[i] == 'K' && text->data[i - 1] == ' ' ? key : text->data[i]);
    with_shard.router->config.whole_size_max = whole_size_max;
    const char *reply = with_shard_ask(0, lines);
    return base_hash(base_bytes_of(reply, with_shard.reply_size));
}

/* The same transactions run on the key a by ranges, and on the key b as a whole. */
TEST(ranges_change_no_reply)
{
    struct base_prng prng = base_prng_seeded(1);
    struct base_builder text = base_builder_empty(fixture->allocator);
    with_shard_expect(0, "SADD set 2|", ":1|");
    for (int i = 0; i < 1500; i++) {
        transaction_draw(&prng, &text);
        cr_assert_eq(transaction_run(&text, 'a', 32), transaction_run(&text, 'b', UINT32_MAX),
                     "transaction %d: %s", i, (const char *)text.data);
    }
    base_builder_fini(&text);
}
