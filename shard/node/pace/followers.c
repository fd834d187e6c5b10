#include "shard/node/pace/followers.h"

#include "lib/base/assert.h"

enum {
    PERIOD_MS = 1000,
    WAITED_PERIODS_MAX = 9,
    /* The rate falls from the majority's to nothing while a lag grows between these fractions of the horizon. */
    LAG_FREE_SHARE = 32,
    LAG_FULL_SHARE = 4,
};

static bool measures_majority(const struct shard_followers *followers)
{
    return followers->waited_periods == WAITED_PERIODS_MAX;
}

static void measure(struct shard_followers *followers, const struct shard_followers_facts *facts)
{
    followers->period_ms += facts->passed_ms;
    followers->period_size += facts->stored_size;
    followers->period_has_waited |= facts->has_waited;
    if (followers->period_ms < PERIOD_MS)
        return;
    struct shard_followers next = {.free_rate = followers->free_rate};
    if (followers->period_has_waited && !measures_majority(followers)) {
        next.waited_periods = followers->waited_periods + 1;
    } else {
        /* One period with a flush, or a pause of the clients, must not set the rate of the next nine. */
        uint64_t rate = followers->period_size * 1000 / followers->period_ms;
        next.free_rate = rate > next.free_rate ? rate : (7 * next.free_rate + rate) / 8;
    }
    *followers = next;
}

static struct shard_limit limit_of(const struct shard_follower *follower, uint64_t rate)
{
    return shard_limit_of(SHARD_LIMIT_FOLLOWER, follower->node, rate);
}

/* Returns the highest share that enough followers take to make a majority with the leader. */
static struct shard_limit majority_limit(const struct shard_followers_facts *facts)
{
    struct shard_limit limit = {0};
    for (uint32_t i = 0; i < facts->live_count; i++) {
        uint64_t share = facts->live[i].share;
        uint32_t faster_count = 0;
        for (uint32_t j = 0; j < facts->live_count; j++)
            faster_count += facts->live[j].share == 0 || facts->live[j].share > share;
        if (faster_count < facts->voter_count / 2)
            limit = shard_limit_lower(limit, limit_of(&facts->live[i], share));
    }
    return limit;
}

/* Returns 0 for a lag that sets no limit. */
static uint64_t lag_rate(uint64_t lag_size, uint64_t horizon_size, uint64_t free_rate)
{
    uint64_t from = horizon_size / LAG_FREE_SHARE, to = horizon_size / LAG_FULL_SHARE;
    if (lag_size <= from || to == from)
        return 0;
    uint64_t percent = lag_size < to ? (to - lag_size) / ((to - from) / 100 + 1) : 0;
    return free_rate * percent / 100 + 1;
}

/* The floor protects a shard from a bad disk. A follower with three times the leader's shards has only a third of
 * an equal disk for each, and the floors of all its leaders add up. */
static uint64_t floor_rate(const struct shard_followers_facts *facts,
                           const struct shard_follower *follower, uint64_t free_rate)
{
    if (follower->shard_count <= facts->shard_count)
        return free_rate / 2;
    return free_rate / 2 * facts->shard_count / follower->shard_count;
}

struct shard_limit shard_followers_update(struct shard_followers *followers,
                                          const struct shard_followers_facts *facts)
{
    TORC_ASSERT(facts->live_count <= facts->voter_count);
    measure(followers, facts);
    struct shard_limit majority = majority_limit(facts), slowest = {0};
    /* A shard with few writes lags behind the bulk of other shards. Slowing that shard would not help. */
    uint64_t free_rate =
        followers->free_rate > facts->busiest_rate ? followers->free_rate : facts->busiest_rate;
    uint64_t rate_max = majority.cause != SHARD_LIMIT_NONE ? majority.bytes_per_second : UINT64_MAX;
    if (facts->lasting_rate != 0 && facts->lasting_rate < rate_max)
        rate_max = facts->lasting_rate;
    free_rate = free_rate < rate_max ? free_rate : rate_max;
    for (uint32_t i = 0; i < facts->live_count; i++) {
        const struct shard_follower *follower = &facts->live[i];
        uint64_t by_lag = lag_rate(follower->lag_size, facts->horizon_size, free_rate);
        struct shard_limit limit =
            shard_limit_lower(limit_of(follower, follower->share), limit_of(follower, by_lag));
        if (limit.cause == SHARD_LIMIT_NONE)
            continue;
        uint64_t rate_min =
            measures_majority(followers) ? rate_max : floor_rate(facts, follower, free_rate);
        slowest = shard_limit_lower(
            slowest, limit.bytes_per_second < rate_min ? limit_of(follower, rate_min) : limit);
    }
    return slowest;
}
