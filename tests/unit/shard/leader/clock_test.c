#include "shard/leader/clock.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"

enum { AWAY = INT32_MIN, STEP_MS = 100, MINUTE_MS = 60000, UNIX_MS = 100000000 };

static struct shard_clocks clocks;
static uint64_t now_ms = 1000;

/* For `ms`, hears the nodes whose clocks are off by these errors. */
static void run(uint64_t ms, const int32_t *errors_ms, uint32_t count)
{
    clocks.machine_count = count;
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
    return (int64_t)shard_clocks_stamp_ms(&clocks, now_ms) - (int64_t)(now_ms + UNIX_MS);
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
                run(2000, all, count);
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

/* The own clock is slow, one peer is away, and the other's last message before a partition was late. */
Test(clock, one_late_message_does_not_set_the_time_back)
{
    RUN(1000, -MINUTE_MS, 0, 0);
    RUN(20000, -MINUTE_MS, 0, AWAY);
    RUN(STEP_MS, -MINUTE_MS, -3000, AWAY);
    RUN(5000, -MINUTE_MS, AWAY, AWAY);
    cr_assert_gt(stamp_error_ms(), -100);
}

/* The own clock is slow. After a partition, the first message of each peer is an old one. */
Test(clock, late_messages_of_two_peers_do_not_confirm_each_other)
{
    RUN(1000, -MINUTE_MS, 0, 0);
    RUN(3000, -MINUTE_MS, AWAY, AWAY);
    RUN(STEP_MS, -MINUTE_MS, AWAY, -3000);
    RUN(1000, -MINUTE_MS, AWAY, AWAY);
    RUN(STEP_MS, -MINUTE_MS, -4000, AWAY);
    RUN(5000, -MINUTE_MS, 0, AWAY);
    cr_assert_gt(stamp_error_ms(), -100);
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

static void told(uint64_t time_ms, uint64_t sent_after_ms)
{
    const struct shard_clock_pulse pulse = {
        .node = 2, .time_ms = time_ms, .sent_after_ms = sent_after_ms};
    shard_clocks_told(&clocks, &pulse, now_ms);
}

/* A peer that does not know the time sends a pulse, which is at most so old. */
static void pulse(uint64_t age_ms)
{
    told(0 /* time_ms */, now_ms - age_ms);
}

static void expect_text(const char *part)
{
    const struct wire_reason reason = shard_clocks_explain(&clocks, now_ms);
    const char *text = reason.text;
    cr_assert_lt(strlen(text), WIRE_NO_TIME_TEXT_SIZE);
    cr_assert(part[0] == '\0' ? text[0] == '\0' : strstr(text, part) != NULL, "%s", text);
}

Test(clock, a_node_that_starts_takes_the_time_of_a_peer)
{
    RUN(1000, -MINUTE_MS, 0, AWAY);
    cr_assert(shard_clocks_in_doubt(&clocks));
    cr_assert_eq(shard_clocks_time_ms(&clocks, now_ms), 0);
    told(now_ms + UNIX_MS, now_ms);
    RUN(30000, -MINUTE_MS, 0, AWAY);
    cr_assert_eq(stamp_error_ms(), 0);
    cr_assert_eq(shard_clocks_time_ms(&clocks, now_ms), now_ms + UNIX_MS);
}

/* Meanwhile the stamps follow the slower clock, and neither clock counts as the wrong one. */
Test(clock, two_clocks_that_disagree_give_no_time)
{
    for (int32_t error_ms = -MINUTE_MS; error_ms <= MINUTE_MS; error_ms += 2 * MINUTE_MS) {
        for (int is_corrected = 0; is_corrected < 2; is_corrected++) {
            clocks = (struct shard_clocks){0};
            shard_clocks_passed(&clocks, base_hlc_from_ms(UNIX_MS / 2), now_ms);
            RUN(MINUTE_MS, error_ms, 0, AWAY);
            pulse(0);
            cr_assert(shard_clocks_lack_time(&clocks, now_ms));
            cr_assert_eq(stamp_error_ms(), error_ms < 0 ? error_ms : 0);
            cr_assert_eq(shard_clocks_error_ms(&clocks, 1) | shard_clocks_error_ms(&clocks, 2), 0);
            expect_text(error_ms < 0 ? "node 1 is 60 s behind that of node 2"
                                     : "node 2 is 60 s behind that of node 1");
            /* A fast clock is outvoted only by messages that come a second later. */
            RUN(!is_corrected && error_ms > 0 ? 1000 + STEP_MS : STEP_MS,
                is_corrected ? 0 : error_ms, 0, is_corrected ? AWAY : 0);
            pulse(0);
            cr_assert_not(shard_clocks_lack_time(&clocks, now_ms));
            cr_assert_eq(stamp_error_ms(), 0);
            expect_text("");
        }
    }
}

Test(clock, two_clocks_that_nearly_agree_give_their_middle)
{
    RUN(1000, -SHARD_CLOCK_ERROR_MS, 0, AWAY);
    expect_text("have not compared");
    pulse(100);
    cr_assert_not(shard_clocks_lack_time(&clocks, now_ms));
    cr_assert_eq(stamp_error_ms(), -SHARD_CLOCK_ERROR_MS / 2);
}

Test(clock, the_newest_entry_proves_a_slow_clock_wrong)
{
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS - 5000), now_ms);
    RUN(2 * MINUTE_MS, -MINUTE_MS, 0, AWAY);
    pulse(100);
    cr_assert_not(shard_clocks_lack_time(&clocks, now_ms));
    cr_assert_eq(stamp_error_ms(), 0);
}

/* The wrong machine may have stamped that entry itself. */
Test(clock, an_entry_that_is_a_little_ahead_proves_nothing)
{
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS + 4000), now_ms);
    RUN(10000, 0, MINUTE_MS, AWAY);
    pulse(100);
    cr_assert(shard_clocks_lack_time(&clocks, now_ms));
}

/* The peer's clock is right, but looks slow because its message has waited. */
Test(clock, a_message_that_has_waited_sets_no_time)
{
    RUN(10000, -5000, -5000, AWAY); /* It seems to agree with this node's slow clock. */
    pulse(5000);
    told(0 /* time_ms */, 0 /* no echo */);
    told(now_ms + UNIX_MS - 5000, now_ms - 5000);
    cr_assert(shard_clocks_lack_time(&clocks, now_ms));
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS), now_ms);
    RUN(STEP_MS, MINUTE_MS, -5000,
        AWAY); /* It seems to be wrong, and this node's fast one right. */
    pulse(5000);
    cr_assert(shard_clocks_lack_time(&clocks, now_ms));
}

/* A late message makes the third clock look as slow as the wrong one, so that the wrong one is the median. */
Test(clock, a_late_message_does_not_second_a_slow_clock)
{
    for (uint32_t count = 3; count <= 4; count++) {
        clocks = (struct shard_clocks){0};
        run(STEP_MS, (const int32_t[]){-5000, 0, -13000, 0}, count);
        run(3000, (const int32_t[]){-5000, 0, AWAY, 0}, count);
        cr_assert(shard_clocks_lack_time(&clocks, now_ms));
        expect_text("have not compared");
        run(STEP_MS, (const int32_t[]){-5000, 0, 0, 0}, count);
        cr_assert_eq(shard_clocks_time_ms(&clocks, now_ms), now_ms + UNIX_MS);
    }
}

/* Until the node hears a second clock, its stamps go on from the clocks of its groups. */
Test(clock, a_node_that_starts_alone_does_not_trust_its_clock)
{
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS - 5000), now_ms);
    RUN(MINUTE_MS, MINUTE_MS, AWAY, AWAY);
    cr_assert(shard_clocks_lack_time(&clocks, now_ms));
    cr_assert_eq(stamp_error_ms(), -5000);
    expect_text("node 1 hears no other node");
}

/* No third clock will ever come. */
Test(clock, a_cluster_of_one_or_two_nodes_always_has_a_time)
{
    RUN(1000, MINUTE_MS);
    cr_assert_not(shard_clocks_lack_time(&clocks, now_ms));
    cr_assert_eq(stamp_error_ms(), MINUTE_MS);
    clocks = (struct shard_clocks){0};
    RUN(1000, -MINUTE_MS, 0);
    cr_assert_not(shard_clocks_lack_time(&clocks, now_ms));
    cr_assert_eq(stamp_error_ms(), -MINUTE_MS);
    shard_clocks_passed(&clocks, base_hlc_from_ms(now_ms + UNIX_MS - 5000), now_ms);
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
    uint64_t median = shard_clocks_stamp_ms(&clocks, 5000);
    cr_assert_eq(shard_stamp_next(&stamp, 0, median, 5000), base_hlc_from_ms(BASE_HLC_MS_MAX));
    /* The peers' clocks are right again and time goes on. Without a limit the stamp would wrap to
     * 0. */
    cr_assert_eq(shard_stamp_next(&stamp, 0, 1000, 5000), base_hlc_from_ms(BASE_HLC_MS_MAX));
    cr_assert_eq(shard_stamp_next(&stamp, 0, 5000, 9000), UINT64_MAX);
    cr_assert_eq(shard_stamp_next(&stamp, 0, 9000, 13000), UINT64_MAX);
}
