#include "shard/move/pace.h"

#include "lib/base/minmax.h"

enum {
    PACE_RECENT_MS = 1000, /* The load is that of about this time. */
    PACE_BUSY_PERCENT = 67,
    PACE_BURST_MS = 250, /* Unused budget is kept for at most this time. */
    PACE_NEAR_MS = 8,    /* Replicas are near each other if a write has taken less. */
    /* The gentle throttle, in bytes a second. */
    GENTLE_PROCESSOR_RATE = 2 << 20,
    GENTLE_BUSY_PROCESSOR_RATE = 84 << 10,
    GENTLE_RATE_MIN = 168 << 10,
    GENTLE_RATE_MAX = 16 << 20,
    NETWORK_STEP_MS = 250,       /* The rate for a full network changes this often. */
    NETWORK_QUEUE_MS = 125,      /* A shorter delay may come from a busy receiver. */
    NETWORK_CALM_MS = 5000,      /* After so long without a queue, the network sets no rate. */
    NETWORK_RATE_MIN = 64 << 10, /* Moves go on, even if clients alone fill the network. */
};

/* Writes that wait show a busy loop or disk on a machine with idle processors. */
bool move_load_is_busy(struct move_load load)
{
    return load.has_clients && (load.processors.busy_percent >= PACE_BUSY_PERCENT ||
                                load.writing_percent >= PACE_BUSY_PERCENT);
}

uint64_t move_pace_rate(uint64_t limit, struct move_load load)
{
    if (limit == MOVE_PACE_AUTO || limit == MOVE_PACE_UNLIMITED)
        return 0;
    if (limit != MOVE_PACE_GENTLE)
        return base_min(limit, UINT32_MAX); /* So that products with times cannot overflow. */
    uint64_t count = load.processors.count == 0 ? 1 : load.processors.count;
    uint64_t rate =
        count * (move_load_is_busy(load) ? GENTLE_BUSY_PROCESSOR_RATE : GENTLE_PROCESSOR_RATE);
    return rate < GENTLE_RATE_MIN ? GENTLE_RATE_MIN : base_min(rate, GENTLE_RATE_MAX);
}

uint64_t move_pace_cost(uint64_t vnodes, uint64_t keys, uint64_t bytes)
{
    uint64_t rows_size = bytes + keys * MOVE_PACE_ROW_COST;
    return rows_size + rows_size / MOVE_PACE_COUNT_SHARE + vnodes * MOVE_PACE_VNODE_COST;
}

struct move_pace move_pace_begin(uint64_t now_ms)
{
    return (struct move_pace){.now_ms = now_ms,
                              .waited_from_ms = now_ms,
                              .quickest_write_ms = BASE_NEVER,
                              .network.spent_from_ms = now_ms};
}

void move_pace_wrote(struct move_pace *pace, uint64_t ms)
{
    pace->waited_ms += ms;
    pace->quickest_write_ms = base_min(pace->quickest_write_ms, ms);
}

/* The windows of the copies alone would let each pair of groups queue 2 MiB before clients' entries. So the
 * rate halves while links have a queue, and grows again while they have none. */
void move_pace_network(struct move_pace *pace, uint64_t now_ms, struct base_delay delay)
{
    uint64_t passed_ms = now_ms - pace->network.spent_from_ms, rate = pace->network.rate;
    if (passed_ms < NETWORK_STEP_MS)
        return;
    uint64_t spent_rate = base_min(pace->network.spent * 1000 / passed_ms, UINT32_MAX);
    pace->network.spent_rate = (pace->network.spent_rate + spent_rate) / 2;
    pace->network.spent = 0;
    pace->network.spent_from_ms = now_ms;
    if (delay.ms >= NETWORK_QUEUE_MS && now_ms < delay.at_ms + NETWORK_STEP_MS) {
        rate =
            (rate == 0 ? pace->network.spent_rate : base_min(rate, pace->network.spent_rate)) / 2;
        pace->network.rate = rate < NETWORK_RATE_MIN ? NETWORK_RATE_MIN : rate;
        pace->network.queued_ms = now_ms;
    } else if (rate != 0 && now_ms - pace->network.queued_ms < NETWORK_CALM_MS) {
        pace->network.rate = base_min(rate + rate / 4 + NETWORK_RATE_MIN, UINT32_MAX);
    } else {
        pace->network.rate = 0;
    }
}

static void budget_fill(struct move_pace *pace, uint64_t now_ms)
{
    uint64_t passed_ms = base_min(now_ms - pace->now_ms, 60000);
    int64_t most = pace->rate == 0 ? 0 : (int64_t)(pace->rate * PACE_BURST_MS / 1000) + 1;
    /* Earlier calls have rounded off so many thousandths of a byte. */
    uint64_t fraction = pace->rate * (pace->now_ms % 1000) % 1000;
    pace->bytes += (int64_t)((pace->rate * passed_ms + fraction) / 1000);
    if (pace->bytes > most)
        pace->bytes = most;
}

void move_pace_turn(struct move_pace *pace, uint64_t now_ms, uint64_t limit,
                    struct move_processors processors, uint64_t request_ms)
{
    uint64_t measured_ms = now_ms - pace->waited_from_ms;
    if (measured_ms >= PACE_RECENT_MS) {
        pace->load.writing_percent = (uint32_t)base_min(pace->waited_ms * 100 / measured_ms, 100);
        pace->waited_ms = 0;
        pace->waited_from_ms = now_ms;
    }
    pace->load.processors = processors;
    pace->load.has_clients = request_ms != 0 && now_ms < request_ms + PACE_RECENT_MS;
    pace->shares = limit == MOVE_PACE_AUTO && move_load_is_busy(pace->load);
    pace->narrows =
        pace->shares && pace->load.writing_percent > 0 && pace->quickest_write_ms < PACE_NEAR_MS;
    pace->rests = pace->shares && now_ms % MOVE_PACE_PERIOD_MS >= MOVE_PACE_WORK_MS;
    pace->rate = move_pace_rate(limit, pace->load);
    if (pace->network.rate != 0 && (pace->rate == 0 || pace->network.rate < pace->rate))
        pace->rate = pace->network.rate;
    budget_fill(pace, now_ms);
    pace->now_ms = now_ms;
}

bool move_pace_is_full_speed(const struct move_pace *pace)
{
    return pace->rate == 0 && !pace->shares;
}

bool move_pace_allows(const struct move_pace *pace)
{
    return !pace->rests && (pace->rate == 0 || pace->bytes > 0);
}

uint64_t move_pace_wake_at(const struct move_pace *pace)
{
    if (move_pace_allows(pace))
        return pace->now_ms;
    if (pace->rests)
        return pace->now_ms - pace->now_ms % MOVE_PACE_PERIOD_MS + MOVE_PACE_PERIOD_MS;
    /* The gentle rate rises when the clients go. */
    uint64_t debt_ms = (uint64_t)(1 - pace->bytes) * 1000 / pace->rate + 1;
    return pace->now_ms + base_min(debt_ms, PACE_RECENT_MS);
}

void move_pace_spend(struct move_pace *pace, uint64_t bytes)
{
    pace->network.spent += bytes;
    if (pace->rate != 0)
        pace->bytes -= (int64_t)bytes;
}
