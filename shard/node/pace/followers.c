#include "shard/node/pace/followers.h"

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

enum {
    PERIOD_MS = 1000,
    SHORT_PROBE_MS = 200,
    PROBE_PAUSE_MS = 2700,
    /* One probe in so many lasts a whole period in any case. Only such a probe can show that the rate has fallen. */
    WHOLE_PROBE_SHARE = 8,
    /* Probes may add this part to a limit. Otherwise writers would fall below it after each long one. */
    SLACK_SHARE = 8,
};

static void begin_period(struct shard_followers *followers)
{
    followers->period_ms = followers->period_size = 0;
    followers->period_has_waited = false;
}

static void end_probe(struct shard_followers *followers)
{
    followers->is_probing = false;
    followers->pause_ms = PROBE_PAUSE_MS;
}

static bool is_far_above(const struct shard_followers *followers, uint64_t rate)
{
    return rate > followers->free_rate / 2 * 3;
}

static void end_period(struct shard_followers *followers, uint64_t rate)
{
    /* The clients may have sent more only in a part of this period. So the next probe lasts a whole one. */
    if (is_far_above(followers, rate) && (followers->is_probing || followers->period_has_waited))
        followers->probe_count = WHOLE_PROBE_SHARE - 1;
    /* One period with a flush must not set the rate of the next ones. Whole probes are rare, so they weigh more. */
    if (rate > followers->free_rate)
        followers->free_rate = rate;
    else if (!followers->period_has_waited)
        followers->free_rate -= (followers->free_rate - rate) / (followers->is_probing ? 4 : 8);
    if (followers->is_probing)
        end_probe(followers);
    begin_period(followers);
}

/* The time in which clients leave the shard idle says nothing about what its majority can take. */
static bool is_idle(const struct shard_followers *followers,
                    const struct shard_followers_facts *facts)
{
    return !facts->is_writing && !facts->has_waited &&
           facts->stored_size * 1000 <= followers->free_rate / 2 * facts->passed_ms;
}

static void measure(struct shard_followers *followers, const struct shard_followers_facts *facts)
{
    followers->pause_ms -=
        facts->passed_ms < followers->pause_ms ? facts->passed_ms : followers->pause_ms;
    if (facts->passed_ms == 0 || is_idle(followers, facts))
        return;
    followers->period_ms += facts->passed_ms;
    followers->period_size += facts->stored_size;
    followers->period_has_waited |= facts->has_waited && !followers->is_probing;
    uint64_t rate = followers->period_size * 1000 / followers->period_ms;
    if (followers->period_ms >= PERIOD_MS) {
        end_period(followers, rate);
    } else if (followers->is_probing && followers->probe_count % WHOLE_PROBE_SHARE != 0 &&
               followers->period_ms >= SHORT_PROBE_MS && !is_far_above(followers, rate)) {
        end_probe(followers);
        followers->period_has_waited = true;
    }
    if (facts->has_waited && !followers->is_probing && followers->pause_ms == 0) {
        followers->is_probing = true;
        followers->probe_count++;
        begin_period(followers);
    }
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

/* The floor protects a shard from a bad disk. A follower with three times the leader's shards has only a third of
 * an equal disk for each, and the floors of all its leaders add up. */
static uint64_t floor_rate(const struct shard_followers_facts *facts,
                           const struct shard_follower *follower, uint64_t free_rate)
{
    if (follower->shard_count <= facts->shard_count)
        return free_rate / 2;
    return free_rate / 2 * facts->shard_count / follower->shard_count;
}

/* A probe may take the room of all shards, and a window of writes is still under way when it ends. With a few shards,
 * that outweighs what a slow follower gains between the probes. So the shard makes up for it until the next probe.
 * It need not go below a follower's share, since that falls by itself when the shard stores too much. */
static struct shard_limit after_excess(struct shard_followers *followers,
                                       const struct shard_followers_facts *facts,
                                       struct shard_limit limit)
{
    uint64_t rate = limit.bytes_per_second, ms = base_min(facts->passed_ms, PROBE_PAUSE_MS);
    followers->excess_size = base_min(base_excess(followers->excess_size + facts->own_size,
                                                  (rate + rate / SLACK_SHARE) * ms / 1000),
                                      base_min(rate, followers->rate) / 2 * PROBE_PAUSE_MS / 1000);
    followers->rate = rate;
    uint64_t left = rate - followers->excess_size * 1000 / PROBE_PAUSE_MS;
    for (uint32_t i = 0; i < facts->live_count; i++) {
        if (facts->live[i].node == limit.node && facts->live[i].share <= rate)
            left = base_max(left, facts->live[i].share);
    }
    return shard_limit_of(limit.cause, limit.node, left);
}

struct shard_limit shard_followers_update(struct shard_followers *followers,
                                          const struct shard_followers_facts *facts)
{
    TORC_ASSERT(facts->live_count <= facts->voter_count);
    measure(followers, facts);
    struct shard_limit majority = majority_limit(facts), slowest = {0};
    uint64_t percent = 100 * (facts->busiest_rate + 1) / (facts->total_rate + 1);
    /* A shard with few writes lags behind the bulk of other shards. Slowing that shard would not help. */
    uint64_t free_rate = base_max(followers->free_rate * percent / 100, facts->busiest_rate);
    uint64_t rate_max = majority.cause != SHARD_LIMIT_NONE ? majority.bytes_per_second : UINT64_MAX;
    if (facts->lasting_rate != 0 && facts->lasting_rate < rate_max)
        rate_max = facts->lasting_rate;
    free_rate = free_rate < rate_max ? free_rate : rate_max;
    for (uint32_t i = 0; i < facts->live_count; i++) {
        const struct shard_follower *follower = &facts->live[i];
        struct shard_limit limit = shard_limit_lower(limit_of(follower, follower->share),
                                                     limit_of(follower, follower->lag_rate));
        if (limit.cause == SHARD_LIMIT_NONE)
            continue;
        uint64_t rate_min = floor_rate(facts, follower, free_rate);
        slowest = shard_limit_lower(
            slowest, limit.bytes_per_second < rate_min ? limit_of(follower, rate_min) : limit);
    }
    struct shard_limit limit = after_excess(followers, facts, slowest);
    if (!followers->is_probing || slowest.cause == SHARD_LIMIT_NONE)
        return limit;
    return shard_limit_of(SHARD_LIMIT_FOLLOWER, slowest.node,
                          base_max(slowest.bytes_per_second, rate_max));
}
