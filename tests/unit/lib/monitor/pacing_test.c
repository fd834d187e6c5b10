#include "lib/monitor/pacing.h"

#include <criterion/criterion.h>
#include <string.h>

static struct monitor_pacing pacing;
static struct monitor_pacing_facts totals = {.now_ms = 777};

static const struct monitor_pacing_facts calm = {.held_ms = 100, .loop.ran_ms = 500};
static const struct monitor_pacing_facts saturated = {.loop.ran_ms = 950};
static const struct monitor_pacing_facts behind = {.held_ms = 600,
                                                   .loop.ran_ms = 950,
                                                   .held_by = {.limit = MONITOR_LIMIT_COMPACTIONS},
                                                   .logged_bytes = 4000};

/* Lets seconds pass, each of which adds `second` to the totals. Returns the limit that is shown then. */
static enum monitor_limit pass(unsigned seconds, struct monitor_pacing_facts second)
{
    monitor_pacing_note(&pacing, &totals);
    for (; seconds > 0; seconds--) {
        totals.now_ms += 1000;
        totals.held_ms += second.held_ms;
        totals.loop.ran_ms += second.loop.ran_ms;
        totals.loop.waited_ms += second.loop.waited_ms;
        totals.sync_ms += second.sync_ms;
        totals.log_wait_ms += second.sync_ms + second.log_wait_ms;
        totals.sync_count += second.sync_count;
        totals.logged_bytes += second.logged_bytes;
        totals.cpus = (struct monitor_cpu_times){second.cpus.count, second.cpus.usable,
                                                 totals.cpus.ticks + second.cpus.ticks,
                                                 totals.cpus.idle_ticks + second.cpus.idle_ticks};
        if (second.held_by.limit != MONITOR_LIMIT_NONE)
            totals.held_by = second.held_by;
        monitor_pacing_note(&pacing, &totals);
    }
    return pacing.shown.limit;
}

static struct monitor_pacing_facts syncs(uint64_t count, uint64_t ms, uint64_t size)
{
    return (struct monitor_pacing_facts){
        .sync_count = count, .sync_ms = count * ms, .logged_bytes = count * size};
}

static void expect_series(const char *series, bool is_there)
{
    struct monitor_page page;
    struct base_builder text = base_builder_empty(base_allocator_system());
    monitor_page_init(&page, base_allocator_system());
    monitor_pacing_metrics(&pacing, &page);
    monitor_page_finish(&page, &text);
    base_builder_append(&text, base_bytes_of("", 1));
    cr_assert_eq(strstr((const char *)text.data, series) != NULL, is_there, "%s", series);
    base_builder_fini(&text);
}

Test(pacing, bursts_are_only_counted)
{
    for (int i = 0; i < 3; i++) {
        cr_assert_eq(pass(4, behind), MONITOR_LIMIT_NONE);
        cr_assert_eq(pass(6, calm), MONITOR_LIMIT_NONE);
    }
    expect_series("torc_paced_seconds_total{limit=\"compactions\"} 12\n", true);
    expect_series("torc_pacing{limit=\"compactions\"} 0\n", true);
}

Test(pacing, waves_are_one_pacing_that_ends_after_ten_calm_seconds)
{
    cr_assert_eq(pass(5, behind), MONITOR_LIMIT_COMPACTIONS);
    cr_assert_eq(pacing.for_ms, 5000);
    for (int i = 0; i < 3; i++) {
        cr_assert_eq(pass(9, calm), MONITOR_LIMIT_COMPACTIONS);
        cr_assert_eq(pass(1, behind), MONITOR_LIMIT_COMPACTIONS);
    }
    cr_assert(pacing.for_ms == 35000 && pacing.shown.bytes_per_s == 4000);
    expect_series("torc_pacing{limit=\"compactions\"} 1\n", true);
    cr_assert_eq(pass(10, calm), MONITOR_LIMIT_NONE);
    cr_assert_eq(pacing.for_ms, 0);
}

Test(pacing, the_most_frequent_limit_is_shown)
{
    cr_assert_eq(pass(10, saturated), MONITOR_LIMIT_LOOP);
    cr_assert_eq(pass(5, behind), MONITOR_LIMIT_LOOP);
    cr_assert_eq(pass(1, behind), MONITOR_LIMIT_COMPACTIONS);
    cr_assert_eq(pacing.for_ms, 16000);
}

Test(pacing, the_log_is_a_limit_only_with_constant_long_and_large_syncs)
{
    cr_assert_eq(pass(10, syncs(1000, 1 /* ms */, 100000)), MONITOR_LIMIT_NONE);
    cr_assert_eq(pass(10, syncs(20, 50 /* ms */, 200)), MONITOR_LIMIT_NONE);
    cr_assert_eq(pass(10, syncs(10, 50 /* ms */, 100000)), MONITOR_LIMIT_NONE);
    cr_assert_eq(pass(10, syncs(20, 50 /* ms */, 100000)), MONITOR_LIMIT_DISK);
    cr_assert_eq(pacing.shown.bytes_per_s, 2000000);
}

Test(pacing, the_zeroes_between_two_syncs_keep_the_log_busy_too)
{
    struct monitor_pacing_facts second = syncs(10, 35 /* ms */, 128 << 10);
    second.log_wait_ms = 600;
    cr_assert_eq(pass(5, second), MONITOR_LIMIT_DISK);
}

Test(pacing, one_sync_that_lasts_for_seconds_counts_in_each_of_them)
{
    cr_assert_eq(pass(5, (struct monitor_pacing_facts){.log_wait_ms = 1000}), MONITOR_LIMIT_DISK);
}

Test(pacing, waits_for_a_cpu_are_a_limit_of_a_loop_that_has_work)
{
    cr_assert_eq(pass(10, (struct monitor_pacing_facts){.loop = {30, 400}}), MONITOR_LIMIT_NONE);
    cr_assert_eq(pass(10, (struct monitor_pacing_facts){.loop = {200, 400}}), MONITOR_LIMIT_LOOP);
}

Test(pacing, slow_entries_are_blamed_on_the_followers_if_the_disk_is_mostly_idle)
{
    struct monitor_pacing_facts second = syncs(2, 300 /* ms */, 200);
    second.held_ms = 900;
    cr_assert_eq(pass(10, second), MONITOR_LIMIT_DISK);
    second.sync_ms = 20;
    cr_assert_eq(pass(10, second), MONITOR_LIMIT_FOLLOWER);
    cr_assert_eq(pacing.shown.follower, 0);
    second.held_by = (struct monitor_pace){MONITOR_LIMIT_FOLLOWER, 3 /* node */, 2 /* shard */, 50};
    cr_assert_eq(pass(10, second), MONITOR_LIMIT_FOLLOWER);
    cr_assert(pacing.shown.follower == 3 && pacing.shown.bytes_per_s == 50);
}

Test(pacing, neither_the_first_totals_nor_falling_ones_are_a_limit)
{
    totals.loop.ran_ms = 1000000;
    cr_assert_eq(pass(10, (struct monitor_pacing_facts){.loop.ran_ms = UINT64_MAX}),
                 MONITOR_LIMIT_NONE);
    expect_series("torc_paced_seconds_total{limit=\"loop\"} 0\n", true);
}

Test(pacing, a_router_has_only_its_loop)
{
    pacing.is_router = true;
    cr_assert_eq(pass(5, saturated), MONITOR_LIMIT_ROUTER_LOOP);
    expect_series("torc_pacing{limit=\"router_loop\"} 1\n", true);
    expect_series("{limit=\"disk\"}", false);
}

/* A second of a saturated loop on 32 CPUs. A tick is 1 % of a CPU. */
static struct monitor_pacing_facts beside(uint64_t idle_ticks)
{
    return (struct monitor_pacing_facts){.loop.ran_ms = 950, .cpus = {32, 32, 3200, idle_ticks}};
}

Test(pacing, idle_cpus_count_once_they_have_lasted_beside_a_saturated_loop)
{
    struct monitor_pacing_facts resting = beside(3200);
    resting.loop.ran_ms = 0;
    pass(10, resting);
    cr_assert(!monitor_pacing_needs_cpus(&pacing));
    cr_assert_eq(pass(5, beside(70)), MONITOR_LIMIT_LOOP);
    cr_assert(pacing.room.idle_cpus == 0 && monitor_pacing_needs_cpus(&pacing));
    pass(4, beside(2800));
    cr_assert_eq(pacing.room.idle_cpus, 0);
    pass(1, beside(2680));
    cr_assert(pacing.room.idle_cpus == 27 && !pacing.room.at_cpu_quota);
    pass(6, resting);
    cr_assert_eq(pacing.room.idle_cpus, 0);
}

Test(pacing, a_loop_that_waits_for_a_cpu_has_no_room_unless_a_quota_is_the_cause)
{
    struct monitor_pacing_facts second = beside(2800);
    second.loop = (struct monitor_thread_times){500, 450};
    cr_assert_eq(pass(10, second), MONITOR_LIMIT_LOOP);
    cr_assert_eq(pacing.room.idle_cpus, 0);
    second.cpus.usable = 2;
    pass(10, second);
    cr_assert(pacing.room.idle_cpus == 28 && pacing.room.at_cpu_quota);
}

Test(pacing, only_the_rest_of_a_quota_is_idle)
{
    struct monitor_pacing_facts second = beside(2800);
    second.cpus.usable = 10;
    pass(10, second);
    cr_assert(pacing.room.idle_cpus == 6 && !pacing.room.at_cpu_quota);
}
