#include "ring/balancer/history.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"

/* Time is counted in ticks, so that a weighted sum fits into 64 bits whatever the horizon. */
enum { PARTS = 12, TICKS_PER_PART = 256, ROWS = PARTS + 4 };

struct balancer_history {
    const struct base_allocator *allocator;
    size_t count;
    uint64_t horizon_ms;
    /* Parts are numbered from 1, by the clock. Part N lies in row N % PARTS. */
    uint64_t open_part, open_ticks;
    uint64_t numbers[PARTS]; /* The part in each row. 0: none yet. */
    uint64_t last_part;      /* The newest of these. */
    uint32_t filled_count;
    /* `count` numbers for each part, then the four rows below. */
    uint64_t *rows;
    uint64_t *open; /* The samples of the open part, times their ticks. */
    uint64_t *sums; /* The sums of the parts. */
    uint64_t *means;
    uint64_t *replaced; /* The row of `last_part`, as it was one horizon earlier. */
};

struct balancer_history *balancer_history_new(const struct base_allocator *allocator, size_t count,
                                              uint64_t horizon_ms)
{
    TORC_ASSERT(horizon_ms > 0);
    TORC_ASSERT(horizon_ms <= UINT32_MAX);
    struct balancer_history *history = base_alloc(allocator, sizeof(*history));
    uint64_t *rows = base_alloc_zero(allocator, ROWS * count * sizeof(*rows));
    *history = (struct balancer_history){.allocator = allocator,
                                         .count = count,
                                         .horizon_ms = horizon_ms,
                                         .rows = rows,
                                         .open = rows + PARTS * count,
                                         .sums = rows + (PARTS + 1) * count,
                                         .means = rows + (PARTS + 2) * count,
                                         .replaced = rows + (PARTS + 3) * count};
    return history;
}

void balancer_history_free(struct balancer_history *history)
{
    if (history == NULL)
        return;
    base_free(history->allocator, history->rows, ROWS * history->count * sizeof(*history->rows));
    base_free(history->allocator, history, sizeof(*history));
}

static uint64_t tick_of(const struct balancer_history *history, uint64_t time_ms)
{
    const uint64_t ticks = (uint64_t)PARTS * TICKS_PER_PART, horizon_ms = history->horizon_ms;
    return TICKS_PER_PART + time_ms / horizon_ms * ticks +
           time_ms % horizon_ms * ticks / horizon_ms;
}

static uint64_t *row_of(const struct balancer_history *history, uint64_t part)
{
    return history->rows + part % PARTS * history->count;
}

struct edge {              /* One number in the part before a gap, or in the part after it. */
    uint64_t now, earlier; /* `earlier` is one horizon older. */
};

/* Estimates a number in a gap from its value one horizon earlier. The value moves only as far as the nearer edge, so
 * a burst at one edge does not fill the gap. And it moves no further than an edge has, so a cycle keeps its peaks. */
static uint64_t estimate(uint64_t earlier, const struct edge edges[2])
{
    uint64_t below = UINT64_MAX, above = UINT64_MAX, rise = 0, fall = 0;
    for (const struct edge *edge = edges; edge < edges + 2; edge++) {
        below = base_min(below, base_excess(edge->now, earlier));
        above = base_min(above, base_excess(earlier, edge->now));
        rise = base_max(rise, base_excess(edge->now, edge->earlier));
        fall = base_max(fall, base_excess(edge->earlier, edge->now));
    }
    return earlier + base_min(below, rise) - base_min(above, fall);
}

/* Updates the parts that were missed before the open one. Their old samples would otherwise hide some of a lasting
 * change for a second horizon. */
static void bridge_gap(struct balancer_history *history)
{
    uint64_t last = history->last_part, next = history->open_part;
    if (history->filled_count < PARTS || next - last == 1 || next - last >= PARTS)
        return;
    for (size_t i = 0; i < history->count; i++) {
        const struct edge edges[] = {
            {row_of(history, last)[i], history->replaced[i]},
            {history->open[i] / history->open_ticks, row_of(history, next)[i]}};
        for (uint64_t part = last + 1; part < next; part++) {
            uint64_t *row = row_of(history, part), value = estimate(row[i], edges);
            history->sums[i] += value - row[i];
            row[i] = value;
        }
    }
}

/* Closes the open part, unless it is this one. Returns whether the means have changed. A few samples would not
 * stand for a whole part, and are dropped. */
static bool open_part(struct balancer_history *history, uint64_t part)
{
    if (part == history->open_part)
        return false;
    size_t at = history->open_part % PARTS;
    uint64_t *row = row_of(history, history->open_part), ticks = history->open_ticks;
    bool counts = ticks >= TICKS_PER_PART / 2;
    if (counts)
        bridge_gap(history);
    for (size_t i = 0; counts && i < history->count; i++) {
        uint64_t mean =
            ticks == TICKS_PER_PART ? history->open[i] / TICKS_PER_PART : history->open[i] / ticks;
        history->sums[i] += mean - row[i];
        history->replaced[i] = history->numbers[at] == 0 ? mean : row[i];
        row[i] = mean;
    }
    if (counts) {
        history->filled_count += history->numbers[at] == 0;
        history->numbers[at] = history->last_part = history->open_part;
    }
    memset(history->open, 0, history->count * sizeof(*history->open));
    history->open_part = part;
    history->open_ticks = 0;
    return counts;
}

static void divide(struct balancer_history *history)
{
    /* The usual divisor is a constant, which spares the CPU its slowest instruction. */
    for (size_t i = 0; i < history->count; i++)
        history->means[i] = history->filled_count == PARTS
                                ? history->sums[i] / PARTS
                                : history->sums[i] / history->filled_count;
}

void balancer_history_add(struct balancer_history *history, const uint64_t *samples,
                          uint64_t from_ms, uint64_t to_ms)
{
    const uint64_t ticks_max = (uint64_t)(PARTS + 1) * TICKS_PER_PART;
    TORC_ASSERT(from_ms <= to_ms);
    uint64_t tick = tick_of(history, from_ms), end = tick_of(history, to_ms);
    bool has_changed = false;
    if (end - tick > ticks_max)
        tick = end - ticks_max;
    while (tick < end) {
        uint64_t part = tick / TICKS_PER_PART, part_end = (part + 1) * TICKS_PER_PART;
        uint64_t ticks = (end < part_end ? end : part_end) - tick;
        has_changed |= open_part(history, part);
        history->open_ticks += ticks;
        for (size_t i = 0; i < history->count; i++)
            history->open[i] += samples[i] * ticks;
        tick += ticks;
    }
    has_changed |= open_part(history, end / TICKS_PER_PART);
    if (has_changed)
        divide(history);
}

const uint64_t *balancer_history_means(const struct balancer_history *history)
{
    return history->filled_count == 0 ? NULL : history->means;
}

uint64_t balancer_history_lack_ms(const struct balancer_history *history)
{
    /* The parts come round in order, so the last one to come decides. A part may be missed once. */
    uint64_t first = history->open_part;
    for (uint64_t ahead = PARTS; ahead > 0; ahead--) {
        uint64_t number = history->numbers[(first + ahead - 1) % PARTS];
        if (number == 0 || first - number > (uint64_t)2 * PARTS)
            return 1 + (ahead * TICKS_PER_PART - history->open_ticks) * (history->horizon_ms - 1) /
                           ((uint64_t)PARTS * TICKS_PER_PART);
    }
    return 0;
}
