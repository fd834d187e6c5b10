#include "shard/node/health/slowness.h"

#include <criterion/criterion.h>

static struct shard_slowness slowness;
static uint64_t now_ms;

/* Compares ten times a second. Returns whether the peer should lead at any time. */
static bool gives_way(uint64_t own_ms, uint64_t peer_ms, uint64_t for_ms)
{
    bool gives = false;
    for (uint64_t end_ms = now_ms + for_ms; now_ms < end_ms; now_ms += 100)
        gives |= shard_slowness_compare(&slowness, (struct shard_waits){.usual_ms = own_ms},
                                        (struct shard_waits){.usual_ms = peer_ms}, now_ms);
    return gives;
}

/* One read begins in each step of 50 ms. Read 7 hangs, and the others end within their step. */
Test(slowness, the_oldest_read_is_timed_from_its_own_beginning)
{
    struct shard_open_reads reads = {0};
    for (uint64_t begun = 1; begun < 200; begun++)
        cr_assert_eq(shard_open_reads_age_ms(&reads, 50, begun, begun < 7 ? begun - 1 : 6),
                     begun < 7 ? 0 : (begun - 7) * 50);
    /* Read 9 has hung too. */
    cr_assert_eq(shard_open_reads_age_ms(&reads, 50, 200, 8), (200 - 9) * 50);
    cr_assert_eq(shard_open_reads_age_ms(&reads, 50, 201, 200), 0);
    cr_assert_eq(shard_open_reads_age_ms(&reads, 5000, 201, 201), 0);
}

/* Only a large difference that lasts counts. */
Test(slowness, a_node_gives_way_only_to_a_much_faster_one)
{
    cr_assert_not(gives_way(500, 300, 60000));
    cr_assert_not(gives_way(15, 0, 60000));
    for (int i = 0; i < 10; i++)
        cr_assert_not(gives_way(100, 1, 1500) || gives_way(1, 1, 100));
    cr_assert(gives_way(100, 1, 2200));
}

/* The node's syncs were long when its load ended, and a long turn keeps it from measuring newer ones. */
Test(slowness, a_long_turn_does_not_make_a_difference_last)
{
    cr_assert_not(gives_way(100, 1, 200));
    cr_assert_not(shard_slowness_compare(
        &slowness, (struct shard_waits){.usual_ms = 100, .long_turns_ms = 3000},
        (struct shard_waits){.usual_ms = 1}, now_ms + 3000));
}

/* If the load makes every leader slow, the groups do not go back and forth; but they leave a node
 * that hangs. */
Test(slowness, a_peer_that_was_slow_gets_nothing_back_soon)
{
    cr_assert_not(gives_way(1, 100, 2200));
    cr_assert_not(gives_way(100, 1, SHARD_SLOW_MEMORY_MS - 1000));
    cr_assert(gives_way(2000, 1, 100));
    cr_assert(gives_way(100, 1, 2000));
}

/* Otherwise a slow leader would stay for a minute after each of its peers has stalled once. */
Test(slowness, a_peer_that_has_stalled_once_still_takes_over)
{
    cr_assert_not(gives_way(1, 1000, 1900));
    cr_assert(gives_way(100, 1, 2200));
}

/* Two outliers among five measurements change nothing, and of two peers the nearer one counts. */
Test(slowness, the_median_ignores_outliers)
{
    cr_assert_eq(shard_median((uint32_t[]){900, 2, 1, 800, 2}, 5), 2);
    cr_assert_eq(shard_median((uint32_t[]){90, 3}, 2), 3);
    cr_assert_eq(shard_median(NULL, 0), 0);
}

/* The follower has not stored the large entry yet, so its disk still looks fast. */
Test(slowness, one_large_write_does_not_make_a_leader_slow)
{
    cr_assert_not(gives_way(shard_disk_delay_ms(110, 8 << 20), 1, 60000));
    cr_assert(gives_way(shard_disk_delay_ms(110, 4096), 1, 2200));
    cr_assert(gives_way(shard_disk_delay_ms(1000, 8 << 20), 1, 2200));
}

struct stutter {
    uint32_t hang_ms, period_ms;
};
static const struct stutter calm = {0, 1000};
static struct shard_peaks peer_peaks;

static uint32_t age_ms(struct stutter stutter, uint64_t at_ms)
{
    uint32_t ms = (uint32_t)(at_ms % stutter.period_ms);
    return ms <= stutter.hang_ms ? ms : 0;
}

/* Returns for how much of the time the peer should lead. The two nodes stall at different moments. */
static uint64_t marked_ms(struct stutter own, struct stutter peer, uint64_t for_ms)
{
    uint64_t sum_ms = 0;
    for (uint64_t end_ms = now_ms + for_ms; now_ms < end_ms; now_ms += 100) {
        const struct shard_waits waits = {.longest_ms = age_ms(own, now_ms), .continues = true};
        uint32_t peer_ms = shard_peaks_report(&peer_peaks, age_ms(peer, now_ms + 700), now_ms);
        if (shard_slowness_compare(&slowness, waits, (struct shard_waits){.longest_ms = peer_ms},
                                   now_ms))
            sum_ms += 100;
    }
    return sum_ms;
}

/* The mark lasts between the stalls, and expires after them. */
Test(slowness, stalls_of_any_period_count_unless_the_peer_has_them_too)
{
    const struct stutter kinds[] = {{200, 400},   {300, 3000},  {500, 2000},
                                    {1000, 2000}, {1000, 5000}, {1900, 3800}};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        cr_assert_gt(marked_ms(kinds[i], calm, 20000), 0, "%zu", i);
        cr_assert_eq(marked_ms(kinds[i], calm, 40000), 40000, "%zu", i);
        (void)marked_ms(calm, calm, 6000);
        cr_assert_eq(marked_ms(calm, calm, 20000), 0, "%zu", i);
        cr_assert_eq(marked_ms(kinds[i], kinds[i], 60000) + marked_ms(calm, calm, 20000), 0, "%zu",
                     i);
    }
}

/* Each hang begins 300 ms before a full second. */
Test(slowness, short_waits_of_the_peer_hide_no_part_of_a_stall)
{
    bool is_marked = false;
    for (now_ms = 700; now_ms < 6000; now_ms += 100) {
        const struct shard_waits own = {.longest_ms =
                                            age_ms((struct stutter){1000, 2000}, now_ms - 700)};
        is_marked =
            shard_slowness_compare(&slowness, own, (struct shard_waits){.longest_ms = 200}, now_ms);
    }
    cr_assert(is_marked);
}

Test(slowness, a_rare_stall_counts_only_while_it_is_a_hang)
{
    cr_assert_eq(marked_ms((struct stutter){1900, 20000}, calm, 60000), 0);
    cr_assert_eq(marked_ms((struct stutter){3000, 30000}, calm, 30000), 1100);
}

Test(slowness, each_relapse_doubles_the_memory)
{
    const uint64_t minutes[] = {1, 2, 4, 8, 8};
    for (size_t i = 0; i < sizeof(minutes) / sizeof(minutes[0]); i++) {
        shard_slowness_blame_peer(&slowness, now_ms);
        shard_slowness_blame_peer(&slowness, now_ms); /* The same fault. */
        cr_assert_eq(marked_ms((struct stutter){500, 1000}, calm, minutes[i] * 60000), 0);
        cr_assert_gt(marked_ms((struct stutter){500, 1000}, calm, 1000), 0);
    }
    now_ms += SHARD_SLOW_MEMORY_MS_MAX;
    shard_slowness_blame_peer(&slowness, now_ms);
    cr_assert_eq(slowness.peer_slow_until_ms, now_ms + SHARD_SLOW_MEMORY_MS);
}
