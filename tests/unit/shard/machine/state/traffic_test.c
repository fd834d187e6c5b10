#include "shard/machine/state/traffic.h"

#include <criterion/criterion.h>
#include <string.h>

#include "ring/token.h"
#include "tests/unit/lib/collection/on_machine.h"

static struct fixture fixture;
static uint64_t now_ms = 5000;
static struct ring_traffic seen;

static void start(void)
{
    on_machine_init(&fixture, COLLECTION_PAGE_SIZE);
    (void)fixture_do_op(&fixture, op_put("key", "value"));
    shard_traffic_begin(fixture.machine, now_ms);
}

static void finish(void)
{
    fixture_fini(&fixture);
}

TestSuite(shard_traffic, .init = start, .fini = finish);

static uint32_t vnode_of(const char *key)
{
    return ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
}

/* Sets `seen`, and returns its span. */
static uint32_t look(const char *key)
{
    return shard_traffic_of_vnode(fixture.machine, vnode_of(key), now_ms, &seen);
}

static void get(void)
{
    const struct wire_op op = op_get("key");
    struct wire_answer answer;
    cr_assert_eq(fixture_read(&fixture, &op, 1, &answer), TORC_OK);
}

/* Lets time pass, with a turn in every 100 ms and a read in every `interval_ms`. */
static void pass(uint64_t ms, uint64_t interval_ms)
{
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms;) {
        now_ms += 100;
        shard_traffic_turn(fixture.machine, now_ms);
        if (interval_ms != 0 && now_ms % interval_ms == 0)
            get();
    }
}

/* Reads, writes, commands on collections and parts of transactions count for their vnodes, each once. */
Test(shard_traffic, operations_count_with_their_bytes)
{
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {3, 1, 1}, 1};
    const struct wire_op part[] = {op_get("key"), op_put("key", "four")};
    cr_assert_eq(look("key"), 0, "nothing is known at first");
    get();
    (void)fixture_do_op(&fixture, op_put("key", "seven.."));
    fixture_prepare(&fixture, &attempt, part, 2);
    fixture_apply(&fixture);
    fixture_commit(&fixture, &attempt);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert_neq(vnode_of("key"), vnode_of("jobs"));
    (void)on_machine_call(&fixture, "RPUSH jobs x*1000");
    (void)on_machine_call(&fixture, "LINDEX jobs 0");
    (void)fixture_do_op(&fixture, op_walk(WIRE_OP_SCAN, 0, 10));
    pass(1000, 0);
    cr_assert_eq(look("key"), 1000);
    cr_assert(seen.reads == 2 * 60 && seen.read_bytes == (5 + 7) * 60);
    cr_assert(seen.writes == 2 * 60 && seen.written_bytes == (3 + 7 + 3 + 4) * 60);
    (void)look("jobs");
    cr_assert(seen.reads == 60 && seen.writes == 60);
    cr_assert(seen.read_bytes / 60000 == 1 && seen.written_bytes / 60000 == 1);
}

/* The console and other commands of torc-admin read as loaders. */
Test(shard_traffic, reads_of_tools_do_not_count)
{
    const struct wire_op op = op_get("key");
    struct wire_request request;
    uint8_t bytes[256];
    size_t size =
        wire_request_begin(bytes, sizeof(bytes), (struct wire_client_id){WIRE_LOADER_HIGH, 1},
                           1000 /* number */, 0 /* last time */, 0 /* flags */);
    size += wire_op_write(bytes + size, sizeof(bytes) - size, &op);
    wire_request_end(bytes, size, 1 /* operation */);
    cr_assert_eq(wire_request_read(base_bytes_of(bytes, size), &fixture.config.limits, &request),
                 TORC_OK);
    cr_assert_eq(shard_machine_read(fixture.machine, &request, fixture.stamp, NULL /* hold */,
                                    fixture.outcomes),
                 TORC_OK);
    pass(1000, 1000);
    cr_assert_eq(look("key"), 1000);
    cr_assert_eq(seen.reads, 60, "only the client's read counts");
}

/* A steady load reads the same at any moment, even a very small one. After its end it fades. */
Test(shard_traffic, the_rate_follows_the_load)
{
    for (int i = 0; i < 400; i++) {
        pass(700, 100);
        uint32_t span_ms = look("key");
        cr_assert(seen.reads >= 570 && seen.reads <= 630, "%d: %u", i, (unsigned)seen.reads);
        cr_assert(span_ms <= 32500 && (i < 300 || span_ms >= 27000));
    }
    pass(300000, 3000);
    (void)look("key");
    cr_assert(seen.reads >= 18 && seen.reads <= 22);
    pass(300000, 100);
    pass(20000, 0);
    (void)look("key");
    cr_assert(seen.reads > 250 && seen.reads < 350, "%u", (unsigned)seen.reads);
}

/* A resting group has no turns. Its traffic fades all the same. */
Test(shard_traffic, the_decay_needs_no_turns)
{
    pass(120000, 100);
    now_ms += 60000;
    (void)look("key");
    uint64_t reads = seen.reads;
    cr_assert(reads > 65 && reads < 100, "%u", (unsigned)reads);
    shard_traffic_turn(fixture.machine, now_ms);
    (void)look("key");
    cr_assert_eq(seen.reads, reads);
    now_ms += UINT64_C(1) << 40;
    cr_assert_geq(look("key"), 27000);
    cr_assert_eq(seen.reads, 0);
}

/* A follower knows no traffic, and a new leadership begins without that of an earlier one. */
Test(shard_traffic, only_a_leader_counts)
{
    pass(10000, 100);
    shard_traffic_end(fixture.machine);
    pass(1000, 100);
    cr_assert(look("key") == 0 && seen.reads == 0);
    shard_traffic_begin(fixture.machine, now_ms);
    pass(500, 0);
    cr_assert(look("key") == 500 && seen.reads == 0);
}
