#include "shard/node/pace/followers.h"

#include <criterion/criterion.h>

#define MB UINT64_C(1000000)

static struct shard_followers followers; /* Each test is a process. */
static struct shard_followers_facts facts = {
    .live = {{.node = 2}, {.node = 3}}, .live_count = 2, .voter_count = 3, .passed_ms = 100};

/* Clients want `demand` per second, and the majority takes all of that. Returns the mean rate in MB/s. */
static uint64_t run_steps(uint64_t steps, uint64_t demand)
{
    uint64_t total = 0;
    for (uint64_t i = 0; i < steps; i++) {
        struct shard_limit limit = shard_followers_update(&followers, &facts);
        facts.has_waited = limit.cause != SHARD_LIMIT_NONE && limit.bytes_per_second < demand;
        facts.stored_size = (facts.has_waited ? limit.bytes_per_second : demand) / 10;
        facts.own_size = facts.stored_size;
        facts.is_writing = demand > 0;
        total += facts.stored_size;
    }
    return (total * 10 / steps + MB / 2) / MB;
}

static uint64_t run(uint64_t seconds, uint64_t demand)
{
    return run_steps(seconds * 10, demand);
}

/* The probes add a little. The rate returns when the follower has caught up. */
Test(followers, a_slow_log_is_followed)
{
    (void)run(2, 100 * MB);
    facts.live[1].lag_rate = 60 * MB;
    cr_assert_eq(run(100, 100 * MB), 63);
    facts.live[1].lag_rate = 0;
    cr_assert_eq(run(10, 100 * MB), 100);
}

/* The limit began under a light load, so the leader has to find the majority's rate. */
Test(followers, one_follower_costs_at_most_half)
{
    facts.live[1].share = MB;
    (void)run(10, 2 * MB);
    (void)run(20, 100 * MB);
    cr_assert_eq(run(100, 100 * MB), 53);
}

/* Each probe also lets a window of writes pass. */
Test(followers, long_probes_do_not_outrun_a_slow_log)
{
    (void)run(2, 100 * MB);
    facts.live[1].lag_rate = 40 * MB;
    uint64_t total = 0;
    for (int i = 0; i < 1000; i++) {
        bool was_probing = followers.is_probing;
        (void)run_steps(1, 100 * MB);
        facts.own_size += was_probing && !followers.is_probing ? 20 * MB : 0;
        total += facts.own_size;
    }
    cr_assert_lt(total / 100, 58 * MB);
}

Test(followers, a_new_leader_keeps_half_at_once)
{
    facts.live[1].lag_rate = MB;
    cr_assert_geq(run(4, 100 * MB), 50);
}

Test(followers, writers_keep_half_after_a_quiet_period)
{
    facts.live[1].lag_rate = MB;
    (void)run(10, 100 * MB);
    (void)run(120, MB / 1000);
    cr_assert_geq(run(4, 100 * MB), 50);
}

/* Even the light load waits for the follower, so the heavy load begins at any time between two probes. */
Test(followers, writers_soon_get_half_after_a_light_load)
{
    facts.live[1].lag_rate = MB;
    for (uint64_t steps = 300; steps < 600; steps++) {
        followers = (struct shard_followers){0};
        (void)run_steps(steps, 3 * MB);
        cr_assert_geq(run(8, 100 * MB), 35);
        cr_assert_geq(run(8, 100 * MB), 49); /* These seconds may make up for an earlier probe. */
    }
}

Test(followers, the_pauses_between_bursts_do_not_lower_the_rate)
{
    facts.live[1].lag_rate = MB;
    for (int i = 0; i < 40; i++) {
        uint64_t rate = run_steps(2, 100 * MB);
        cr_assert(i < 10 || rate >= 45, "burst %d has %d", i, (int)rate);
        (void)run_steps(18, 0);
    }
}

Test(followers, a_majority_that_gets_slower_lowers_the_floor)
{
    facts.live[1].share = MB;
    (void)run(10, 100 * MB);
    (void)run(300, 60 * MB);
    cr_assert_leq(run(100, 60 * MB), 34);
}

/* With one follower down, the majority needs the slow one. */
Test(followers, the_share_of_the_majority_always_holds)
{
    (void)run(2, 100 * MB);
    facts.live[0].share = 2 * MB;
    facts.live[1].share = 20 * MB;
    cr_assert_eq(run(100, 100 * MB), 11);
    facts.live_count = 1;
    cr_assert_eq(run(100, 100 * MB), 2);
}

/* Another shard causes the lag. */
Test(followers, a_light_shard_is_not_slowed)
{
    facts.total_rate = 60 * MB;
    facts.busiest_rate = 50 * MB;
    facts.live[1].lag_rate = MB;
    cr_assert_eq(run(20, 10 * MB), 10);
}

/* The follower takes 0.6 of what the others can keep up, but far less than half of their bursts. */
Test(followers, a_burst_is_not_the_rate_of_the_majority)
{
    (void)run(2, 100 * MB);
    facts.lasting_rate = 25 * MB;
    facts.live[1].share = 15 * MB;
    cr_assert_eq(run(100, 100 * MB), 16);
}

/* The follower has an equal disk, and two further leaders write to it. */
Test(followers, a_follower_with_more_shards_has_a_lower_floor)
{
    (void)run(2, 90 * MB);
    facts.shard_count = 1;
    facts.live[1].shard_count = 3;
    facts.live[1].share = 30 * MB;
    cr_assert_eq(run(100, 90 * MB), 36); /* 30, and 90 for a tenth of the time. */
    facts.live[1].share = MB;
    cr_assert_eq(run(100, 90 * MB), 19); /* 15, and what the pauses cannot make up for. */
}

/* Two shards share the disks, and each had all of their 100 MB/s while the other one waited. */
Test(followers, the_floors_of_the_shards_of_a_node_add_up_to_half)
{
    (void)run(2, 100 * MB);
    facts.total_rate = 50 * MB;
    facts.busiest_rate = 25 * MB;
    facts.live[1].lag_rate = MB;
    cr_assert_eq(shard_followers_update(&followers, &facts).bytes_per_second, 25 * MB);
}
