#include "shard/move/pace.h"

#include <criterion/criterion.h>

enum { KIB = 1 << 10, MIB = 1 << 20, WRITE_MS = 4 };
/* Bytes a second that the machine can send, and the part of them that a busy node gives to moves. */
enum { FULL = 100 * MIB, SHARE = FULL / MOVE_PACE_PERIOD_MS * MOVE_PACE_WORK_MS };

static const struct move_processors idle = {8, 10}, busy = {8, 90};

static struct leader {
    struct move_pace pace;
    uint64_t now_ms, limit, request_ms;
    struct move_load load;
} leader;

static void begin(struct move_load load, uint64_t limit)
{
    leader = (struct leader){move_pace_begin(1000), 1000, limit, 0, load};
}

/* Sends for `ms` as much as the pace allows, and sleeps as it says. Returns the bytes a second. */
static uint64_t send(uint64_t ms)
{
    struct move_pace *pace = &leader.pace;
    uint64_t bytes = 0, wake_at_ms = 0, percent = leader.load.writing_percent;
    for (uint64_t end = leader.now_ms + ms; leader.now_ms < end; leader.now_ms++) {
        if (percent > 0 && leader.now_ms % (WRITE_MS * 100 / percent) == 0)
            move_pace_wrote(pace, WRITE_MS);
        if (leader.load.has_clients)
            leader.request_ms = leader.now_ms;
        if (leader.now_ms < wake_at_ms)
            continue;
        move_pace_turn(pace, leader.now_ms, leader.limit, leader.load.processors,
                       leader.request_ms);
        if (move_pace_allows(pace)) {
            uint64_t size =
                pace->rate == 0 || pace->rate > FULL ? FULL / 1000 : pace->rate / 100 + 1;
            move_pace_spend(pace, size);
            bytes += size;
        }
        wake_at_ms = move_pace_wake_at(pace);
        if (!move_pace_allows(pace) && wake_at_ms <= leader.now_ms)
            cr_assert_fail("the leader would never sleep");
    }
    return bytes * 1000 / ms;
}

/* Gives the pace a moment to notice the load, then measures its rate. */
static void expect_rate(uint64_t expected)
{
    (void)send(2000);
    uint64_t rate = send(8000);
    cr_expect(rate >= expected - expected / 10 && rate <= expected + expected / 10,
              "%llu is not within 10 %% of %llu", (unsigned long long)rate,
              (unsigned long long)expected);
}

/* Processors that other programs or the moves themselves keep busy are no reason to rest. */
Test(pace, moves_get_all_of_a_node_without_clients)
{
    begin((struct move_load){busy, 0, false}, MOVE_PACE_AUTO);
    expect_rate(FULL);
}

Test(pace, moves_get_all_of_a_node_with_light_clients)
{
    begin((struct move_load){idle, 5, true}, MOVE_PACE_AUTO);
    expect_rate(FULL);
}

/* Readers show only in the processors. Writers may wait for one loop while most processors idle. */
Test(pace, moves_get_a_share_of_a_busy_node)
{
    begin((struct move_load){busy, 0, true}, MOVE_PACE_AUTO);
    expect_rate(SHARE);
    begin((struct move_load){idle, 100, true}, MOVE_PACE_AUTO);
    expect_rate(SHARE);
    leader.load = (struct move_load){busy, 0, false};
    expect_rate(FULL);
}

/* Otherwise a node with many leaders would never rest. */
Test(pace, leaders_of_a_node_rest_together)
{
    struct move_pace first = move_pace_begin(1000), second = move_pace_begin(1234);
    for (uint64_t now_ms = 2000; now_ms < 3000; now_ms++) {
        move_pace_turn(&first, now_ms, MOVE_PACE_AUTO, busy, now_ms);
        move_pace_turn(&second, now_ms, MOVE_PACE_AUTO, busy, now_ms);
        cr_assert_eq(move_pace_allows(&first), move_pace_allows(&second));
    }
}

Test(pace, the_gentle_rate_follows_the_processors)
{
    static const uint32_t counts[] = {0, 1, 2, 8, UINT32_MAX}, idle_mib[] = {2, 2, 4, 16, 16},
                          busy_kib[] = {168, 168, 168, 672, 16 * 1024};
    for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++) {
        begin((struct move_load){{counts[i], 100}, 0, true}, MOVE_PACE_GENTLE);
        expect_rate((uint64_t)busy_kib[i] * KIB);
        leader.load.has_clients = false;
        expect_rate((uint64_t)idle_mib[i] * MIB);
    }
}

/* The smallest and the largest limits neither stop copies nor overflow. */
Test(pace, a_rate_holds_whatever_the_load)
{
    static const uint64_t limits[] = {
        10, 1000, 5 * MIB, MOVE_PACE_UNLIMITED - 1, MOVE_PACE_UNLIMITED, UINT64_MAX};
    for (size_t i = 0; i < 2 * sizeof(limits) / sizeof(*limits); i++) {
        begin((struct move_load){busy, 100, i % 2 == 0}, limits[i / 2]);
        expect_rate(limits[i / 2] < FULL ? limits[i / 2] : FULL);
    }
}

/* Bytes sent at full speed are no debt, and an old debt ends with its throttle. */
Test(pace, a_new_throttle_holds_at_once)
{
    begin((struct move_load){idle, 0, false}, MOVE_PACE_AUTO);
    expect_rate(FULL);
    leader.limit = MIB;
    expect_rate(MIB);
    move_pace_spend(&leader.pace, 1000 * (uint64_t)MIB);
    leader.limit = MOVE_PACE_AUTO;
    expect_rate(FULL);
}

/* The leader sends into a link whose queue shows as a delay. */
Test(pace, moves_keep_the_queue_of_a_slow_link_short)
{
    enum { LINK = 4 * MIB, WINDOW = 8 * MIB, CHUNK = 64 * KIB, SETTLED_MS = 10000, END_MS = 70000 };
    struct move_pace pace = move_pace_begin(0);
    struct base_delay delay = {0};
    uint64_t queued = 0, carried = 0, worst_ms = 0, now_ms = 1;
    for (; now_ms < END_MS; now_ms++) {
        uint64_t leaves = queued < LINK / 1000 ? queued : LINK / 1000, ms = queued * 1000 / LINK;
        queued -= leaves;
        carried += now_ms < SETTLED_MS ? 0 : leaves;
        worst_ms = now_ms >= SETTLED_MS && ms > worst_ms ? ms : worst_ms;
        if (now_ms % 50 == 0 && ms >= 50)
            base_delay_note(&delay, now_ms, ms + 50);
        move_pace_network(&pace, now_ms, delay);
        move_pace_turn(&pace, now_ms, MOVE_PACE_AUTO, idle, 0);
        if (move_pace_allows(&pace) && queued < WINDOW) {
            move_pace_spend(&pace, CHUNK);
            queued += CHUNK;
        }
    }
    cr_expect_lt(worst_ms, 400, "%llu", (unsigned long long)worst_ms);
    cr_expect_gt(carried, (uint64_t)LINK * (END_MS - SETTLED_MS) / 1000 / 2, "%llu",
                 (unsigned long long)carried);
    move_pace_network(&pace, now_ms + 6000, delay);
    move_pace_turn(&pace, now_ms + 6000, MOVE_PACE_AUTO, idle, 0);
    cr_expect(move_pace_is_full_speed(&pace));
}
