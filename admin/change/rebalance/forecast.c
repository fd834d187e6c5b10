/* Estimates how much data the moves of a plan copy, and how long they take. */
#include <stdlib.h>

#include "admin/change/rebalance/plan.h"
#include "admin/cli/array.h"

enum {
    KEY_BYTES = 512, /* Beside its own bytes, a key is as much work as so many. */
    /* Moving rows takes so many times as long as reading them: every replica of the destination also logs and
     * stores them. That is a ratio of work, so it depends little on the machine. */
    MOVE_READS = 3,
    /* On a busy node each read mostly waits behind clients, and the copies of a move wait side by side. */
    MOVE_BUSY_READS = 1,
    START_MS = 200, /* The order has to reach the leaders, and their last report the map. */
    /* A vnode waits for about four entries, one after the other, and a leader moves eight at once. */
    VNODES_IN_ENTRY_TIME = 2,
};

static double work_of(uint64_t keys, uint64_t bytes)
{
    return (double)keys * KEY_BYTES + (double)bytes;
}

/* Returns the time in which a node stores the data, and takes part in the moves of so many vnodes. The entries
 * and the new map of one vnode cost it about as much as one question for its status. */
static double work_ms(const struct admin_plan_speed *speed, struct admin_plan_data data,
                      uint32_t vnodes, bool is_shared)
{
    double read = work_of(speed->read_keys, speed->read_bytes);
    double read_us = read == 0 ? 0 : work_of(data.keys, data.bytes) / read * (double)speed->read_us;
    return (read_us * (is_shared ? MOVE_BUSY_READS : MOVE_READS) +
            (double)vnodes * (double)speed->trip_us) /
           1000;
}

static double larger(double a, double b)
{
    return a > b ? a : b;
}

/* Shards work at the same time, but those on one node share its loop. The node or shard that takes longest
 * decides. */
static double full_speed_ms(const struct admin_plan *plan, bool is_shared)
{
    double *nodes_ms = admin_array(plan->node_count + 1, sizeof(*nodes_ms)), longest = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        double getting_ms = work_ms(&plan->speed, shard->got, shard->gets, is_shared);
        double giving_ms = work_ms(&plan->speed, shard->given, shard->gives, is_shared);
        double waiting_ms = (double)shard->gives * plan->speed.entry_ms / VNODES_IN_ENTRY_TIME;
        longest = larger(longest, larger(getting_ms, larger(giving_ms, waiting_ms)));
        for (uint32_t n = 0; n < shard->node_count; n++) {
            nodes_ms[shard->nodes[n]] += getting_ms;
            longest = larger(longest, nodes_ms[shard->nodes[n]]);
        }
    }
    free(nodes_ms);
    return longest;
}

static uint64_t duration_ms(const struct admin_plan *plan, uint64_t bytes_max)
{
    bool is_shared = false;
    for (size_t i = 0; i < plan->shard_count; i++)
        is_shared |= plan->shards[i].gives > 0 && move_load_is_busy(plan->shards[i].load);
    double ms = full_speed_ms(plan, is_shared);
    if (bytes_max == MOVE_PACE_AUTO && is_shared)
        ms = ms * MOVE_PACE_PERIOD_MS / MOVE_PACE_WORK_MS;
    ms += START_MS;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        uint64_t rate = move_pace_rate(bytes_max, shard->load);
        uint64_t cost = move_pace_cost(shard->gives, shard->given.keys, shard->given.bytes);
        if (rate != 0)
            ms = larger(ms, (double)cost * 1000 / (double)rate);
    }
    return (uint64_t)ms;
}

struct admin_plan_forecast admin_plan_forecast(const struct admin_plan *plan, uint64_t bytes_max)
{
    struct admin_plan_forecast forecast = {.size_known = true, .time_known = plan->moves == 0};
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        if (shard->gives > 0 && !shard->knows_size)
            return (struct admin_plan_forecast){.size_known = false};
        forecast.keys += shard->given.keys;
        forecast.bytes += shard->given.bytes;
    }
    if (plan->moves == 0 || plan->speed.trip_us == 0)
        return forecast;
    forecast.time_known = true;
    forecast.ms = duration_ms(plan, bytes_max);
    for (size_t i = 0; i < ADMIN_THROTTLE_COUNT; i++)
        forecast.throttle_ms[i] = duration_ms(plan, admin_throttles[i].bytes_max);
    return forecast;
}
