#include "shard/leader/feed.h"

#include "tests/lib/machine_fixture.h"
#include "tests/lib/test_body.h"
#include "lib/wire/changes.h"

static struct fixture fixture;
static struct shard_turn turn;
static struct shard_feed *feed;

static void begin(void)
{
    fixture_init_large(&fixture);
    turn = (struct shard_turn){.allocator = fixture.allocator};
    feed = shard_feed_new(fixture.allocator, fixture.machine, FIXTURE_GROUP);
}

static void end(void)
{
    shard_feed_free(feed);
    shard_replies_free(&turn.replies, fixture.allocator);
    fixture_fini(&fixture);
}

static void subscribe(uint64_t route, bool wants_all)
{
    uint8_t ops[WIRE_OP_HEADER_SIZE];
    const struct wire_op op = {.type = WIRE_OP_SUBSCRIBE, .a = FIXTURE_GROUP, .b = wants_all};
    const struct wire_request request = {
        .number = 1, .ops = base_bytes_of(ops, wire_op_write(ops, sizeof(ops), &op))};
    shard_feed_subscribe(feed, &request, route, (struct base_generation){.round = 1}, &turn);
}

/* Returns how many routers hear of the write. */
static size_t hearers_of(struct wire_op op)
{
    shard_replies_clear(&turn.replies, fixture.allocator);
    fixture_do_op(&fixture, op);
    shard_feed_report(feed, &turn);
    return turn.replies.count;
}

#define TEST(name) TEST_BODY(feed, name, begin, end)

TEST(a_router_may_ask_only_for_expired_keys)
{
    subscribe(1, true /* wants_all */);
    subscribe(2, false /* wants_all */);
    cr_assert_eq(hearers_of(op_put_for("k", "1", 10)), 1);
    fixture_sleep(&fixture, 20);
    cr_assert_eq(hearers_of(op_add("k", 1)), 2);
}

TEST(a_router_that_does_not_renew_is_forgotten)
{
    subscribe(1, true /* wants_all */);
    subscribe(2, true /* wants_all */);
    turn.now_ms = WIRE_CHANGES_LEASE_MS - 1;
    subscribe(2, true /* wants_all */);
    cr_assert_eq(hearers_of(op_put("k", "1")), 2);
    turn.now_ms++;
    cr_assert_eq(hearers_of(op_put("k", "2")), 1);
}

TEST(a_router_that_falls_behind_is_forgotten)
{
    char key[1025] = {0};
    size_t sent = 0;
    memset(key, 'k', sizeof(key) - 1);
    subscribe(1, true /* wants_all */);
    for (; hearers_of(op_put(key, "1")) == 1; sent += strlen(key))
        cr_assert_leq(sent, SHARD_FEED_UNRENEWED_MAX);
    cr_assert_gt(sent, SHARD_FEED_UNRENEWED_MAX / 2);
}
