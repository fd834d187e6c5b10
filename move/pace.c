#include "move/pace.h"

enum {
    PACE_COPY_MS = 3500,
    PACE_REST_MS = 500,
    PACE_GAP_MS = 5000,     /* After a longer time without a turn, measure again from the start. */
    PACE_BURST_MS = 250,    /* Unused budget is kept for at most this time. */
    PACE_WRITES_FEW = 3,    /* More writes than this show that clients have come. */
    PACE_IDLE_PERCENT = 12, /* Clients are nearly idle if they write for no more of the time. */
    PACE_BUSY_PERCENT = 67, /* From here on, processors count as busy. */
    PACE_WORSE_SHARE = 8,   /* Copies may make writes wait longer by an eighth, */
    PACE_WORSE_US = 2000,   /* and by this much in addition if clients are nearly idle. */
    /* A guess at the rate of a leader without a limit: three reach it on two cores and one disk. */
    PACE_UNLIMITED_RATE = 32 << 20,
};

static uint64_t least(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

/* ---- The rate ---- */

static uint64_t ceiling(struct move_processors processors, uint64_t limit)
{
    if (limit != 0)
        return least(limit, UINT32_MAX); /* So that products with times cannot overflow. */
    if (processors.count == 0)
        return MOVE_PACE_RATE_MAX;
    return least((uint64_t)processors.count * MOVE_PACE_PROCESSOR_RATE, MOVE_PACE_RATE_MAX);
}

static uint64_t bounded(uint64_t rate, struct move_processors processors, uint64_t limit)
{
    return least(rate > MOVE_PACE_RATE_MIN ? rate : MOVE_PACE_RATE_MIN, ceiling(processors, limit));
}

/* An operator who names a limit accepts that clients notice it, so busy processors do not lower it. */
static uint64_t ceiling_beside_clients(struct move_processors processors, uint64_t limit)
{
    if (limit != 0 || processors.busy_percent < PACE_BUSY_PERCENT)
        return ceiling(processors, limit);
    return bounded((uint64_t)processors.count * MOVE_PACE_BUSY_PROCESSOR_RATE, processors, limit);
}

static uint64_t first_rate(struct move_load load, uint64_t limit)
{
    if (load.writing_percent == 0)
        return ceiling(load.processors, limit);
    if (load.writing_percent <= PACE_IDLE_PERCENT)
        return ceiling_beside_clients(load.processors, limit);
    return bounded(MOVE_PACE_RATE_MIN, load.processors, limit);
}

/* Compares how long writes waited during copies with how long they waited in the rests before and
 * after. `us` is the wait in the latest rest. One step down undoes one step up, so chance alone does
 * not change the rate. */
static uint64_t next_rate(const struct move_pace *pace, uint64_t us, uint32_t writing_percent)
{
    uint64_t usual_us = pace->resting_us > 0 ? (pace->resting_us + us) / 2 : us;
    uint64_t worse_us =
        usual_us / PACE_WORSE_SHARE + PACE_WORSE_US * (uint64_t)(100 - writing_percent) / 100;
    uint64_t most = ceiling_beside_clients(pace->processors, pace->limit);
    if (pace->copying_us > usual_us + worse_us || pace->rate > most)
        return pace->rate - pace->rate / 3;
    return least(pace->rate + pace->rate / 2, most);
}

/* ---- Phases: copying, and resting in between ---- */

static void phase_begin(struct move_pace *pace, bool rests, uint64_t now_ms)
{
    pace->rests = rests;
    pace->from_ms = now_ms;
    pace->writes = pace->waited_ms = 0;
}

static void phase_end(struct move_pace *pace, uint64_t now_ms)
{
    uint64_t us = pace->writes == 0 ? 0 : pace->waited_ms * 1000 / pace->writes;
    uint32_t percent = (uint32_t)least(pace->waited_ms * 100 / (now_ms - pace->from_ms), 100);
    bool rested = pace->rests;
    if (!rested) {
        pace->copying_us = us;
        if (us == 0) { /* No client writes, so nothing is known of clients that come later. */
            pace->rate = ceiling(pace->processors, pace->limit);
            pace->resting_us = 0;
        }
    } else {
        if (pace->rate == 0)
            pace->rate = first_rate((struct move_load){pace->processors, percent}, pace->limit);
        else if (us > 0)
            pace->rate = next_rate(pace, us, percent);
        pace->resting_us = us > 0 ? us : 1;
    }
    pace->rate = bounded(pace->rate, pace->processors, pace->limit);
    phase_begin(pace, !rested && us > 0, now_ms);
}

/* ---- The budget ---- */

/* The budget does not grow during a rest. Otherwise the rate would depend on the size of chunks. */
static void fill(struct move_pace *pace, uint64_t now_ms)
{
    uint64_t passed_ms = least(now_ms - pace->filled_ms, 60000);
    int64_t most = (int64_t)(pace->rate * PACE_BURST_MS / 1000) + 1;
    /* Earlier calls have rounded off so many thousandths of a byte. */
    uint64_t fraction = pace->rate * (pace->filled_ms % 1000) % 1000;
    pace->filled_ms = now_ms;
    if (!pace->rests)
        pace->bytes += (int64_t)((pace->rate * passed_ms + fraction) / 1000);
    if (pace->bytes > most)
        pace->bytes = most;
}

struct move_pace move_pace_begin(uint64_t now_ms)
{
    return (struct move_pace){.filled_ms = now_ms};
}

void move_pace_wrote(struct move_pace *pace, uint64_t ms)
{
    pace->writes++;
    pace->waited_ms += ms;
}

void move_pace_turn(struct move_pace *pace, uint64_t now_ms, uint64_t limit,
                    struct move_processors processors)
{
    bool anew = !pace->begun || limit != pace->limit || now_ms - pace->turned_ms >= PACE_GAP_MS;
    fill(pace, now_ms);
    /* A new limit begins without debt. Without a limit, leaders send far more than the budget has, and
     * afterwards nothing would move for minutes. */
    if (limit != pace->limit)
        pace->bytes = 0;
    pace->limit = limit;
    pace->processors = processors;
    pace->turned_ms = now_ms;
    if (anew) {
        bool writes = pace->writes > 0;
        pace->begun = true;
        pace->rate = writes ? 0 : ceiling(processors, limit);
        pace->resting_us = 0;
        phase_begin(pace, writes, now_ms);
    }
    if (!pace->rests && pace->resting_us == 0 && pace->writes > PACE_WRITES_FEW) {
        pace->rate = 0; /* The rate was found while no client wrote. */
        phase_begin(pace, true, now_ms);
    }
    /* If clients have gone, there is no reason to go on slowly until the end of the phase. */
    bool alone = pace->writes == 0 && pace->rate < ceiling(processors, limit);
    if (now_ms - pace->from_ms >= (pace->rests || alone ? PACE_REST_MS : PACE_COPY_MS))
        phase_end(pace, now_ms);
}

bool move_pace_allows(const struct move_pace *pace)
{
    return pace->limit == MOVE_PACE_UNLIMITED || (!pace->rests && pace->bytes > 0);
}

uint64_t move_pace_wake_at(const struct move_pace *pace)
{
    if (pace->rests)
        return pace->from_ms + PACE_REST_MS;
    if (pace->bytes > 0)
        return pace->filled_ms;
    uint64_t grown_ms = pace->filled_ms + (uint64_t)(1 - pace->bytes) * 1000 / pace->rate + 1;
    return least(grown_ms, pace->from_ms + PACE_COPY_MS);
}

/* ---- The forecast ---- */

uint64_t move_pace_duration_ms(uint64_t vnodes, uint64_t keys, uint64_t bytes,
                               struct move_load load, uint64_t limit)
{
    uint64_t rows_size = bytes + keys * MOVE_PACE_ROW_COST;
    uint64_t cost = rows_size + rows_size / MOVE_PACE_COUNT_SHARE + vnodes * MOVE_PACE_VNODE_COST;
    if (limit == MOVE_PACE_UNLIMITED)
        return cost * 1000 / PACE_UNLIMITED_RATE;
    uint64_t rate = first_rate(load, limit), most = ceiling_beside_clients(load.processors, limit);
    if (load.writing_percent == 0)
        return cost * 1000 / rate;
    uint64_t ms = 0;
    while (rate < most && cost > rate * PACE_COPY_MS / 1000) {
        cost -= rate * PACE_COPY_MS / 1000;
        rate = least(rate + rate / 2, most);
        ms += PACE_COPY_MS;
    }
    ms += cost * 1000 / rate;
    return ms + (1 + ms / PACE_COPY_MS) * PACE_REST_MS;
}
