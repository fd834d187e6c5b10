#include "shard/node/pace/followers.h"

#include <criterion/criterion.h>

#define MB UINT64_C(1000000)

static struct shard_followers followers; /* Each test is a process. */
static struct shard_followers_facts facts = {.live = {{.node = 2}, {.node = 3}},
                                             .live_count = 2,
                                             .voter_count = 3,
                                             .horizon_size = 1000 * MB,
                                             .passed_ms = 100};

/* Clients want `demand` per second, and the log of node 3 takes `log_rate`. Returns the mean rate in MB/s. */
static uint64_t run(uint64_t seconds, uint64_t demand, uint64_t log_rate)
{
    uint64_t total = 0;
    for (uint64_t i = 0; i < seconds * 10; i++) {
        struct shard_limit limit = shard_followers_update(&followers, &facts);
        facts.has_waited = limit.cause != SHARD_LIMIT_NONE && limit.bytes_per_second < demand;
        facts.stored_size = (facts.has_waited ? limit.bytes_per_second : demand) / 10;
        uint64_t lag_size = facts.live[1].lag_size + facts.stored_size;
        facts.live[1].lag_size = lag_size > log_rate / 10 ? lag_size - log_rate / 10 : 0;
        total += facts.stored_size;
    }
    return (total / seconds + MB / 2) / MB;
}

/* The follower stays on the log, and the rate returns when the follower is fast again. */
Test(followers, a_slow_log_is_followed)
{
    (void)run(100, 100 * MB, 60 * MB);
    cr_assert_eq(run(100, 100 * MB, 60 * MB), 60);
    cr_assert_lt(facts.live[1].lag_size, facts.horizon_size / 4);
    (void)run(5, 100 * MB, 200 * MB);
    cr_assert_eq(run(10, 100 * MB, 200 * MB), 100);
}

/* The limit began under a light load, so the leader has to find the majority's rate. */
Test(followers, one_follower_costs_at_most_half)
{
    facts.live[1].share = MB;
    (void)run(10, 2 * MB, MB);
    (void)run(20, 100 * MB, MB);
    cr_assert_eq(run(100, 100 * MB, MB), 55);
}

/* With one follower down, the majority needs the slow one. */
Test(followers, the_share_of_the_majority_always_holds)
{
    (void)run(2, 100 * MB, 100 * MB);
    facts.live[0].share = 2 * MB;
    facts.live[1].share = 20 * MB;
    cr_assert_eq(run(100, 100 * MB, 100 * MB), 11);
    facts.live_count = 1;
    cr_assert_eq(run(100, 100 * MB, 100 * MB), 2);
}

/* Another shard causes the lag. */
Test(followers, a_light_shard_is_not_slowed)
{
    facts.busiest_rate = 50 * MB;
    facts.live[1].lag_size = facts.horizon_size;
    cr_assert_eq(run(20, 10 * MB, MB), 10);
}

/* The follower takes 0.6 of what the others can keep up, but far less than half of their bursts. */
Test(followers, a_burst_is_not_the_rate_of_the_majority)
{
    (void)run(2, 100 * MB, 100 * MB);
    facts.lasting_rate = 25 * MB;
    facts.live[1].share = 15 * MB;
    cr_assert_eq(run(100, 100 * MB, 100 * MB), 16);
}

/* The follower has an equal disk, and two further leaders write to it. */
Test(followers, a_follower_with_more_shards_has_a_lower_floor)
{
    (void)run(2, 90 * MB, 90 * MB);
    facts.shard_count = 1;
    facts.live[1].shard_count = 3;
    facts.live[1].share = 30 * MB;
    cr_assert_eq(run(4, 90 * MB, 90 * MB), 30);
    facts.live[1].share = MB;
    cr_assert_eq(run(4, 90 * MB, 90 * MB), 15);
}
