#include "shard/group/waits.h"

#include "lib/base/assert.h"

/* A busy group is always held up by some entry. A transaction has only two or three of them, and spends the
 * rest of its time in other shards. So only a holdup that is longer than usual counts for it. */
enum { TRANSACTION_HOLDUP_MS_MIN = 5 };

static_assert(sizeof(struct shard_wait) == 16, "shard_wait_runs_add compares no padding");

void shard_wait_enter(struct shard_wait *wait, unsigned stage, uint64_t now_ms)
{
    uint64_t waited_ms = now_ms - wait->came_ms;
    if (stage == wait->present || waited_ms > UINT32_MAX)
        return;
    if (waited_ms - wait->earlier_ms >= wait->earlier_ms)
        wait->earlier = wait->present;
    wait->earlier_ms = (uint32_t)waited_ms;
    wait->present = (uint16_t)stage;
}

static enum wire_cause cause_of(enum shard_holdup holdup, unsigned stage)
{
    switch (holdup) {
    case SHARD_HOLDUP_NONE:
        break;
    case SHARD_HOLDUP_SYNC_UNDECIDED: /* A read waits only for decided entries. */
        return stage == SHARD_WAITS_AS_READ ? WIRE_CAUSE_FOLLOWERS : WIRE_CAUSE_SYNC;
    case SHARD_HOLDUP_SYNC:
        return WIRE_CAUSE_SYNC;
    case SHARD_HOLDUP_FOLLOWERS:
        return WIRE_CAUSE_FOLLOWERS;
    case SHARD_HOLDUP_ROWS:
        return WIRE_CAUSE_COLD_READ;
    case SHARD_HOLDUP_STALL:
        return WIRE_CAUSE_STALL;
    case SHARD_HOLDUP_TURN:
        return WIRE_CAUSE_QUEUE;
    case SHARD_HOLDUP_LEADERSHIP:
        return WIRE_CAUSE_NO_LEADER;
    }
    return stage == SHARD_WAITS_AS_WRITE  ? WIRE_CAUSE_QUEUE
           : stage == SHARD_WAITS_AS_READ ? WIRE_CAUSE_FOLLOWERS
                                          : WIRE_CAUSE_OTHER_SHARDS;
}

enum wire_cause shard_wait_cause(const struct shard_history *history, unsigned stage)
{
    return stage < WIRE_CAUSE_COUNT
               ? (enum wire_cause)stage
               : cause_of(history->holdups[history->newest % SHARD_HISTORY_MAX], stage);
}

static void add(const struct base_long_turns *turns, enum wire_cause cause, uint64_t from_ms,
                uint64_t until_ms, uint32_t ms[WIRE_CAUSE_COUNT])
{
    uint64_t loop_ms = base_long_turns_within(turns, from_ms, until_ms);
    ms[WIRE_CAUSE_LOOP] += (uint32_t)loop_ms;
    ms[cause] += (uint32_t)(until_ms - from_ms - loop_ms);
}

/* A request that is older than the history has waited behind many entries. That counts like a wait in a
 * group that nothing holds up. */
static void add_stage(const struct shard_history *history, const struct base_long_turns *turns,
                      unsigned stage, uint64_t from_ms, uint64_t until_ms,
                      uint32_t ms[WIRE_CAUSE_COUNT])
{
    bool is_own = stage < WIRE_CAUSE_COUNT;
    for (uint32_t age = 0; !is_own && age < SHARD_HISTORY_MAX && from_ms < until_ms; age++) {
        uint32_t at = (history->newest - age) % SHARD_HISTORY_MAX;
        uint64_t since_ms = history->since_ms[at] > from_ms ? history->since_ms[at] : from_ms;
        if (since_ms >= until_ms)
            continue;
        bool counts =
            stage != SHARD_WAITS_AS_TRANSACTION || until_ms - since_ms >= TRANSACTION_HOLDUP_MS_MIN;
        add(turns, cause_of(counts ? history->holdups[at] : SHARD_HOLDUP_NONE, stage), since_ms,
            until_ms, ms);
        until_ms = since_ms;
    }
    if (from_ms < until_ms)
        add(turns, is_own ? (enum wire_cause)stage : cause_of(SHARD_HOLDUP_NONE, stage), from_ms,
            until_ms, ms);
}

void shard_wait_explain(const struct shard_wait *wait, const struct shard_history *history,
                        const struct base_long_turns *turns, uint64_t until_ms,
                        uint32_t ms[WIRE_CAUSE_COUNT])
{
    uint64_t changed_ms = wait->came_ms + wait->earlier_ms;
    TORC_ASSERT(changed_ms <= until_ms);
    if (wait->earlier_ms > 0)
        add_stage(history, turns, wait->earlier, wait->came_ms, changed_ms, ms);
    add_stage(history, turns, wait->present, changed_ms, until_ms, ms);
}

void shard_wait_runs_append(struct shard_wait_runs *runs, const struct base_allocator *allocator,
                            const struct shard_wait *wait, size_t end)
{
    if (runs->count == runs->capacity)
        runs->list = base_array_reserve(allocator, runs->list, &runs->capacity, runs->count + 1,
                                        sizeof(*runs->list));
    runs->list[runs->count++] = (struct shard_wait_run){.wait = *wait, .end = end};
}

void shard_wait_runs_free(struct shard_wait_runs *runs, const struct base_allocator *allocator)
{
    base_array_free(allocator, runs->list, &runs->capacity, sizeof(*runs->list));
    *runs = (struct shard_wait_runs){0};
}
