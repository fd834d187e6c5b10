#include "move/pace.h"

#include <criterion/criterion.h>

enum { KIB = 1 << 10, MIB = 1 << 20, WRITE_MS = 4 };

static struct leader {
    struct move_pace pace;
    uint64_t now_ms, limit;
    struct move_load load;
    uint64_t write_ms, worse_ms; /* A write takes `worse_ms` longer while copies go on. */
} leader;

static void begin(struct move_processors processors, uint32_t writing_percent, uint64_t limit)
{
    leader = (struct leader){move_pace_begin(1000),         1000,     limit,
                             {processors, writing_percent}, WRITE_MS, 0};
    if (writing_percent > 0)
        move_pace_wrote(&leader.pace, WRITE_MS);
}

/* Sends for `ms` as much as the pace allows. Returns the bytes a second. */
static uint64_t send(uint64_t ms)
{
    struct move_pace *pace = &leader.pace;
    uint64_t bytes = 0, percent = leader.load.writing_percent;
    for (uint64_t end = leader.now_ms + ms; leader.now_ms < end; leader.now_ms++) {
        uint64_t waits_ms = leader.write_ms + (pace->rests ? 0 : leader.worse_ms);
        if (percent > 0 && leader.now_ms % (waits_ms * 100 / percent) == 0)
            move_pace_wrote(pace, waits_ms);
        move_pace_turn(pace, leader.now_ms, leader.limit, leader.load.processors);
        if (move_pace_allows(pace)) {
            uint64_t size = leader.limit == MOVE_PACE_UNLIMITED ? 8 * MIB : pace->rate / 100 + 1;
            move_pace_spend(pace, size);
            bytes += size;
        }
        if (!move_pace_allows(pace) && move_pace_wake_at(pace) <= leader.now_ms)
            cr_assert_fail("the leader would never sleep");
    }
    return bytes * 1000 / ms;
}

static void expect_near(uint64_t value, uint64_t expected)
{
    cr_expect(value >= expected - expected / 10 && value <= expected + expected / 10,
              "%llu is not within 10 %% of %llu", (unsigned long long)value,
              (unsigned long long)expected);
}

/* Beside clients the leader rests for an eighth of the time. */
static uint64_t with_rests(uint64_t rate)
{
    return rate * 7 / 8;
}

static const struct move_processors idle = {8, 10}, busy = {8, 90};

/* Without clients, copies have their full speed at once, even on a busy machine. */
Test(pace, processors_set_the_ceiling)
{
    static const uint32_t counts[] = {1, 2, 8, UINT32_MAX, 0}, mib[] = {2, 4, 16, 16, 16};
    for (size_t i = 0; i < sizeof(counts) / sizeof(*counts); i++) {
        begin((struct move_processors){counts[i], 100}, 0, 0);
        expect_near(send(2000), (uint64_t)mib[i] * MIB);
    }
}

/* Beside clients, the rate is low for as long as the machine is busy, but not below the floor. */
Test(pace, a_busy_machine_keeps_it_low)
{
    begin((struct move_processors){1, 90}, 100, 0);
    expect_near(send(40000), with_rests(MOVE_PACE_RATE_MIN));
    leader.load.processors = idle;
    (void)send(60000);
    expect_near(send(20000), with_rests(MOVE_PACE_RATE_MAX));
    leader.load.processors = busy;
    (void)send(40000);
    expect_near(send(20000), with_rests(8 * MOVE_PACE_BUSY_PROCESSOR_RATE));
}

/* Copies stay slow while they delay writes, and slow down if they do so again. */
Test(pace, it_gives_way_to_clients)
{
    begin(idle, 100, 0);
    leader.worse_ms = 1;
    expect_near(send(60000), with_rests(MOVE_PACE_RATE_MIN));
    leader.worse_ms = 0;
    (void)send(60000);
    expect_near(send(20000), with_rests(MOVE_PACE_RATE_MAX));
    leader.worse_ms = 1;
    (void)send(60000);
    expect_near(send(20000), with_rests(MOVE_PACE_RATE_MIN));
}

/* If clients come while copies are fast, the pace falls at once, not at the end of the phase. */
Test(pace, it_notices_clients_at_once)
{
    begin(idle, 0, 0);
    (void)send(4000);
    leader.load.writing_percent = 100;
    cr_assert_leq(send(3000), 2 * MOVE_PACE_RATE_MIN);
}

/* If writes become slower with and without copies, copies are not the reason, and go on. */
Test(pace, slow_writes_alone_do_not_stop_copies)
{
    begin(idle, 100, 0);
    (void)send(60000);
    leader.write_ms *= 3;
    (void)send(10000);
    expect_near(send(20000), with_rests(MOVE_PACE_RATE_MAX));
}

/* When clients have gone, copies are fast again within two seconds. */
Test(pace, it_speeds_up_when_clients_go)
{
    begin(busy, 100, 0);
    (void)send(20000);
    leader.load.writing_percent = 0;
    (void)send(1500);
    expect_near(send(1000), MOVE_PACE_RATE_MAX);
}

/* An operator's limit replaces the floor and both ceilings. */
Test(pace, an_operator_sets_the_most)
{
    static const uint64_t limits[] = {100, 700, 1900, 100 * KIB, 64 * MIB};
    for (size_t i = 0; i < sizeof(limits) / sizeof(*limits); i++) {
        begin(busy, 0, limits[i]);
        expect_near(send(20000), limits[i]);
        begin(busy, 100, limits[i]);
        (void)send(80000);
        expect_near(send(20000), with_rests(limits[i]));
    }
    begin(busy, 100, MOVE_PACE_UNLIMITED);
    cr_assert_eq(send(5000), UINT64_C(8000) * MIB);
}

/* The smallest and the largest limits neither stop copies nor overflow. */
Test(pace, extreme_limits_work)
{
    begin(idle, 0, 1);
    (void)send(1);
    cr_assert_eq(send(10000), 1);
    begin(idle, 0, MOVE_PACE_UNLIMITED - 1);
    expect_near(send(10000), UINT32_MAX);
    begin(idle, 0, UINT64_MAX);
    expect_near(send(10000), UINT32_MAX);
}

/* In every regime copies take as long as was forecast, if they do not make writes slower. */
Test(pace, copies_take_as_long_as_forecast)
{
    static const struct move_load loads[] = {
        {{2, 10}, 0}, {{2, 90}, 0},   {{2, 10}, 5},    {{2, 10}, 50}, {{2, 10}, 100},
        {{2, 90}, 5}, {{2, 90}, 100}, {{32, 90}, 100}, {{0, 0}, 0},   {{0, 0}, 100},
    };
    static const uint64_t limits[] = {0, 100 * KIB, 64 * MIB};
    for (size_t i = 0; i < sizeof(loads) / sizeof(*loads); i++) {
        for (size_t j = 0; j < sizeof(limits) / sizeof(*limits); j++) {
            for (uint64_t seconds = 3; seconds <= 75; seconds *= 5) {
                begin(loads[i].processors, loads[i].writing_percent, limits[j]);
                /* A fifth of the budget pays for counting the rows. */
                uint64_t bytes = send(seconds * 1000) * seconds * 4 / 5;
                expect_near(move_pace_duration_ms(0, 0, bytes, loads[i], limits[j]),
                            seconds * 1000);
            }
        }
    }
}

/* Copies go on at once after --throttle off has ended, however much was sent before. */
Test(pace, a_new_limit_begins_without_debt)
{
    for (uint64_t limit = 0; limit <= MIB; limit += MIB) {
        begin(idle, 0, MOVE_PACE_UNLIMITED);
        (void)send(10000);
        leader.limit = limit;
        expect_near(send(1000), limit == 0 ? MOVE_PACE_RATE_MAX : limit);
    }
}
