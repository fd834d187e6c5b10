#include "shard/leader/clock.h"

#include <criterion/criterion.h>

#include "base/hlc.h"

enum { AWAY = INT32_MIN, STEP_MS = 100, MINUTE_MS = 60000, UNIX_MS = 100000000 };

static struct shard_clocks clocks;
static uint64_t now_ms = 1000;

/* For `ms`, hears the nodes whose clocks are off by these errors. */
static void run(uint64_t ms, const int32_t *errors_ms, uint32_t count)
{
    clocks.node_count = count;
    for (uint64_t end_ms = now_ms + ms; now_ms < end_ms;) {
        now_ms += STEP_MS;
        for (uint32_t i = 0; i < count; i++) {
            if (errors_ms[i] != AWAY)
                shard_clocks_heard(&clocks, i + 1,
                                   (uint64_t)((int64_t)now_ms + UNIX_MS + errors_ms[i]), now_ms);
        }
    }
}
#define RUN(ms, ...)                                                                               \
    run(ms, (const int32_t[]){__VA_ARGS__}, sizeof((int32_t[]){__VA_ARGS__}) / sizeof(int32_t))

static int64_t stamp_error_ms(void)
{
    return (int64_t)shard_clocks_stamp_ms(&clocks, 0, now_ms) - (int64_t)(now_ms + UNIX_MS);
}

/* The time stays right with a slow or a fast clock, whichever nodes are away. */
Test(clock, one_wrong_clock_does_not_move_the_time)
{
    for (uint32_t count = 3; count <= 5; count++) {
        for (uint32_t away = 0; away < 1u << count; away++) {
            for (int32_t error_ms = -MINUTE_MS; error_ms <= MINUTE_MS; error_ms += 2 * MINUTE_MS) {
                int32_t all[5] = {error_ms}, some[5];
                for (uint32_t i = 0; i < count; i++)
                    some[i] = (away >> i & 1) != 0 ? AWAY : all[i];
                clocks = (struct shard_clocks){0};
                run(1000, all, count);
                run(30000, some, count);
                cr_assert_eq(stamp_error_ms(), 0, "%u nodes, away %x", count, away);
                run(1000, all, count);
                cr_assert_eq(stamp_error_ms(), 0);
                cr_assert_eq(shard_clocks_error_ms(&clocks, 1), error_ms);
            }
        }
    }
}

/* The time follows most clocks forward at once, and back after a second. */
Test(clock, most_clocks_move_the_time)
{
    RUN(1000, 0, 0, 0);
    RUN(STEP_MS, MINUTE_MS, MINUTE_MS, AWAY);
    cr_assert_eq(stamp_error_ms(), MINUTE_MS);
    RUN(1500, 0, 0, AWAY);
    cr_assert_eq(stamp_error_ms(), 0);
}

/* Late messages make the clocks of all peers look slow. */
Test(clock, late_messages_hardly_move_the_time)
{
    RUN(1000, 0, 0, 0);
    RUN(STEP_MS, 0, -MINUTE_MS, -MINUTE_MS);
    RUN(3000, 0, -1000, -1000);
    cr_assert_geq(stamp_error_ms(), -40);
    RUN(200000, 0, -1000, -1000);
    cr_assert_eq(stamp_error_ms(), -1000);
}

Test(clock, a_node_that_starts_takes_the_time_of_a_peer)
{
    RUN(1000, -MINUTE_MS, 0, AWAY);
    cr_assert(shard_clocks_in_doubt(&clocks));
    cr_assert_eq(shard_clocks_tell(&clocks, now_ms).time_ms, 0);
    shard_clocks_told(&clocks, (struct shard_times){.time_ms = now_ms + UNIX_MS}, now_ms, now_ms);
    RUN(30000, -MINUTE_MS, 0, AWAY);
    cr_assert_eq(stamp_error_ms(), 0);
    cr_assert_eq(shard_clocks_tell(&clocks, now_ms).time_ms, now_ms + UNIX_MS);
}

/* Without a peer that knows the time, the newest entry shows up a slow clock, but no fast one wins. */
Test(clock, two_nodes_that_start_ask_the_clocks_of_groups)
{
    for (int32_t error_ms = -MINUTE_MS; error_ms <= MINUTE_MS; error_ms += 2 * MINUTE_MS) {
        clocks = (struct shard_clocks){0};
        shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS - 5000), now_ms);
        RUN(2 * MINUTE_MS, error_ms, 0, AWAY);
        cr_assert_eq(stamp_error_ms(), 0);
    }
}

static void set_expiry(uint64_t ttl_ms)
{
    uint64_t stamp_ms = shard_clocks_stamp_ms(&clocks, 0, now_ms);
    shard_clocks_rely_on(&clocks, base_hlc_from_ms(stamp_ms), stamp_ms + ttl_ms, now_ms);
}

/* While a key lives whose expiry counts from a low guess, stamps catch up slowly, on every node. */
Test(clock, stamps_do_not_jump_from_a_guess)
{
    RUN(1000, -3000, 0, AWAY);
    set_expiry(100 * MINUTE_MS);
    RUN(STEP_MS, -3000, 0, 0);
    RUN(15000, -3000, 0, 0);
    cr_assert_eq(stamp_error_ms(), -3000 + 15);
    cr_assert_eq(shard_clocks_time_ms(&clocks, now_ms), now_ms + UNIX_MS);

    struct shard_times told = shard_clocks_tell(&clocks, now_ms);
    clocks = (struct shard_clocks){.node_count = 3};
    shard_clocks_told(&clocks, told, now_ms, now_ms);
    cr_assert_eq(stamp_error_ms(), -3000 + 15);
    RUN(3000000, -3000, 0, 0);
    cr_assert_eq(stamp_error_ms(), 0);
    cr_assert_eq(shard_clocks_tell(&clocks, now_ms).held_ms, 0);
}

/* Each further expiry puts the jump off. */
Test(clock, stamps_jump_when_the_last_expiry_has_passed)
{
    RUN(1000, -MINUTE_MS, 0, AWAY);
    set_expiry(15000);
    RUN(14000, -MINUTE_MS, 0, 0);
    set_expiry(15000);
    RUN(15000, -MINUTE_MS, 0, 0);
    cr_assert_lt(stamp_error_ms(), -MINUTE_MS + 100);
    RUN(SHARD_CLOCK_ERROR_MS + STEP_MS, -MINUTE_MS, 0, 0);
    cr_assert_eq(stamp_error_ms(), 0);
}

/* A script could commit across so small a jump, and its key would end early. */
Test(clock, stamps_do_not_jump_by_a_few_seconds)
{
    RUN(1000, -4000, 0, AWAY);
    set_expiry(1000);
    RUN(STEP_MS, -4000, 0, 0);
    RUN(15000, -4000, 0, 0);
    cr_assert_eq(stamp_error_ms(), -4000 + 15);
    RUN(2000000, -4000, 0, 0);
    cr_assert_eq(stamp_error_ms(), 0);
}

static struct shard_times lagging(uint64_t lag_ms, uint64_t ttl_ms)
{
    uint64_t held_ms = now_ms + UNIX_MS - lag_ms;
    return (struct shard_times){.held_ms = held_ms,
                                .held_until_ms = ttl_ms == 0 ? 0 : held_ms + ttl_ms};
}

/* A node follows held stamps whenever it hears of them, but not with a group that has jumped. */
Test(clock, a_peer_holds_the_stamps_of_groups_that_lag)
{
    RUN(MINUTE_MS, 0, 0, 0);
    shard_clocks_told(&clocks, lagging(MINUTE_MS, 5000), now_ms, now_ms);
    cr_assert_eq(stamp_error_ms(), -MINUTE_MS);
    uint64_t jumped = base_hlc_from_ms(now_ms + UNIX_MS - 1000);
    cr_assert_eq(shard_clocks_stamp_ms(&clocks, jumped, now_ms), now_ms + UNIX_MS);
    cr_assert_not(shard_clocks_may_jump(&clocks, jumped, now_ms));
    RUN(10000, 0, 0, 0);
    cr_assert_eq(stamp_error_ms(), 0);
    /* A node of an earlier version does not say until when. */
    shard_clocks_told(&clocks, lagging(MINUTE_MS, 0), now_ms, now_ms);
    RUN(10 * MINUTE_MS, 0, 0, 0);
    cr_assert_eq(stamp_error_ms(), -MINUTE_MS + 600);
}

/* The peer's times were right when it sent them. Its echo, or the pause of this node, shows that. */
Test(clock, a_message_that_has_waited_sets_no_time)
{
    RUN(1000, 0, 0, 0);
    shard_clocks_told(&clocks, lagging(1500, MINUTE_MS), now_ms - 1500, now_ms);
    cr_assert_eq(stamp_error_ms(), 0);
    now_ms += 5000;
    shard_clocks_told(&clocks, lagging(3000, MINUTE_MS), 0 /* no echo */, now_ms);
    cr_assert_eq(stamp_error_ms(), 0);

    clocks = (struct shard_clocks){0};
    RUN(5000, 0, MINUTE_MS, AWAY);
    shard_clocks_told(&clocks, (struct shard_times){.time_ms = now_ms + UNIX_MS - 3000},
                      now_ms - 3000, now_ms);
    cr_assert_eq(stamp_error_ms(), 0);
}

/* A far expiry is converted by the lag that will be left then. */
Test(clock, unix_time_is_converted_to_held_stamps)
{
    RUN(1000, 0, 0, 0);
    shard_clocks_told(&clocks, lagging(MINUTE_MS, 5000), now_ms, now_ms);
    uint64_t time_ms = now_ms + UNIX_MS;
    cr_assert_eq(shard_clocks_held_at_ms(&clocks, time_ms + 5000, now_ms),
                 time_ms + 5000 - MINUTE_MS + 5);
    cr_assert_eq(shard_clocks_held_at_ms(&clocks, time_ms + UNIX_MS, now_ms), time_ms + UNIX_MS);
    cr_assert_eq(shard_clocks_held_at_ms(&clocks, 5, now_ms), 1);
}

/* Until the node hears a second clock, its stamps go on from the clocks of its groups. */
Test(clock, a_node_that_starts_alone_does_not_trust_its_clock)
{
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS - 5000), now_ms);
    RUN(MINUTE_MS, MINUTE_MS, AWAY, AWAY);
    cr_assert(shard_clocks_lack_time(&clocks));
    cr_assert_eq(stamp_error_ms(), -5000);
    RUN(STEP_MS, MINUTE_MS, 0, AWAY);
    cr_assert_not(shard_clocks_lack_time(&clocks));
    cr_assert_eq(stamp_error_ms(), 0);
}

Test(clock, an_unused_guess_is_dropped)
{
    RUN(1000, -MINUTE_MS, 0, AWAY);
    cr_assert_eq(stamp_error_ms(), -MINUTE_MS);
    RUN(STEP_MS, -MINUTE_MS, 0, 0);
    cr_assert_eq(stamp_error_ms(), 0);
}

/* A full table ignores new nodes and still updates the known ones. */
Test(clock, the_table_is_bounded)
{
    for (uint32_t node = 1; node <= SHARD_CLOCK_NODES_MAX + 10; node++)
        shard_clocks_heard(&clocks, node, node <= SHARD_CLOCK_NODES_MAX ? 5000 : 7000, 100);
    cr_assert_eq(clocks.count, SHARD_CLOCK_NODES_MAX);
    shard_clocks_heard(&clocks, 1, 6000, 100);
    cr_assert_eq(shard_clocks_error_ms(&clocks, 1), 1000);
    cr_assert_eq(shard_clocks_error_ms(&clocks, SHARD_CLOCK_NODES_MAX + 1), 0);
}

/* A stamp is the median, but never below the group's clock or an earlier stamp. */
Test(clock, stamps_rise)
{
    struct shard_stamp stamp = {0};
    cr_assert_eq(shard_stamp_next(&stamp, 0, 1000, 10), base_hlc_from_ms(1000));
    uint64_t group = base_hlc_from_ms(2000) + 5;
    cr_assert_eq(shard_stamp_next(&stamp, group, 1010, 20), group);
    cr_assert_geq(shard_stamp_next(&stamp, 0, 0, 20), group);
}

/* If the group's clock is ahead of the median, stamps advance at half speed until the median has
 * caught up. */
Test(clock, ahead_of_the_median_it_runs_at_half_speed)
{
    struct shard_stamp stamp = {0};
    uint64_t start = base_hlc_from_ms(2000);
    cr_assert_eq(shard_stamp_next(&stamp, start, 1000, 10), start);
    cr_assert_eq(shard_stamp_next(&stamp, start, 1100, 110), base_hlc_from_ms(2050));
    cr_assert_eq(shard_stamp_next(&stamp, start, 2000, 1010), base_hlc_from_ms(2500));
    cr_assert_eq(shard_stamp_next(&stamp, start, 3001, 2011), base_hlc_from_ms(3001));
    cr_assert_eq(shard_stamp_next(&stamp, start, 3101, 2111), base_hlc_from_ms(3101));
}

/* A stamp never overflows: at the largest value it stands still. */
Test(clock, the_last_millisecond_holds)
{
    shard_clocks_heard(&clocks, 1, UINT64_MAX, 100);
    struct shard_stamp stamp = {0};
    uint64_t median = shard_clocks_stamp_ms(&clocks, 0, 5000);
    cr_assert_eq(shard_stamp_next(&stamp, 0, median, 5000), base_hlc_from_ms(BASE_HLC_MS_MAX));
    /* The peers' clocks are right again and time goes on. Without a limit the stamp would wrap to
     * 0. */
    cr_assert_eq(shard_stamp_next(&stamp, 0, 1000, 9000), UINT64_MAX);
    cr_assert_eq(shard_stamp_next(&stamp, 0, 1000, 13000), UINT64_MAX);
}
