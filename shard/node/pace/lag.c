#include "shard/node/pace/lag.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/minmax.h"
#include "lib/monitor/pacing.h"

enum {
    SLOT_SIZE = 64,             /* An entry that stores nothing costs time too. */
    SPEED_MS = 4000,            /* The speed is a mean over one to two such times. */
    SLOWEST_SIZE_PER_MS = 1000, /* Stands for a speed that is not known yet. */
    STEP_MS_MAX = 15000,
    UNDER_WAY_SLOTS = 8, /* A leader seldom has more undecided entries. */
    CATCH_UP_MS_MAX = 1 << 30,
};

/* Returns size × part ÷ whole, without the large product. */
static uint64_t scaled(uint64_t size, uint64_t part, uint64_t whole)
{
    TORC_ASSERT(whole > 0);
    return size / whole * part + size % whole * part / whole;
}

/* ---- The bytes between two slots ---- */

/* Returns the bytes of so many slots, if they are like those between the two marks. */
static uint64_t size_like(struct shard_lag_mark from, struct shard_lag_mark to, uint64_t slots)
{
    return to.slot == from.slot
               ? 0
               : scaled(to.stored_size - from.stored_size, slots, to.slot - from.slot);
}

/* Returns the mark that its neighbours predict best. An error counts in proportion to the bytes since that mark. */
static uint32_t least_needed(const struct shard_lag_marks *marks)
{
    const struct shard_lag_mark *list = marks->list, *now = &list[marks->count - 1];
    uint64_t least = UINT64_MAX;
    uint32_t found = 1;
    for (uint32_t i = 1; i + 1 < marks->count; i++) {
        uint64_t size = list[i].stored_size - list[i - 1].stored_size;
        uint64_t guess = size_like(list[i - 1], list[i + 1], list[i].slot - list[i - 1].slot);
        uint64_t error = (base_max(size, guess) - base_min(size, guess)) * 1024 /
                         (now->stored_size - list[i].stored_size + 1);
        if (error < least) {
            least = error;
            found = i;
        }
    }
    return found;
}

void shard_lag_mark(struct shard_lag_marks *marks, struct shard_lag_mark now)
{
    if (marks->count > 0) {
        struct shard_lag_mark newest = marks->list[marks->count - 1];
        TORC_ASSERT(now.slot >= newest.slot && now.stored_size >= newest.stored_size);
        if (now.slot == newest.slot)
            return;
    }
    if (marks->count == SHARD_LAG_MARKS) {
        uint32_t at = least_needed(marks);
        memmove(&marks->list[at], &marks->list[at + 1], (--marks->count - at) * sizeof(now));
    }
    marks->list[marks->count++] = now;
}

/* Returns the bytes that the shard has stored after the slot. Slots from before this leadership count like its own. */
static uint64_t size_after(const struct shard_lag_marks *marks, uint64_t slot)
{
    TORC_ASSERT(marks->count > 0);
    const struct shard_lag_mark *next = marks->list, *now = &marks->list[marks->count - 1];
    if (slot >= now->slot)
        return 0;
    while (next->slot <= slot)
        next++;
    uint64_t slots = next->slot - slot;
    return now->stored_size - next->stored_size +
           (next == marks->list ? size_like(*next, *now, slots)
                                : size_like(next[-1], *next, slots));
}

static uint64_t size_between(const struct shard_lag_marks *marks, uint64_t from, uint64_t to)
{
    return to <= from ? 0
                      : size_after(marks, from) - size_after(marks, to) + (to - from) * SLOT_SIZE;
}

/* ---- A follower ---- */

static bool is_hung(const struct shard_lag *lag, uint64_t now_ms)
{
    return now_ms - lag->advanced.at_ms >= SHARD_LAG_HUNG_MS + 2 * lag->step_ms;
}

/* A log stores that an entry is decided only with a later entry. So when the writes end, a follower that has all
 * entries may never call the last ones durable. */
static bool is_excused(const struct shard_lag *lag, const struct shard_lag_facts *facts)
{
    if (facts->durable >= facts->majority_floor || facts->decided < facts->last ||
        facts->last != lag->goal.last)
        return false;
    return lag->goal.is_excused || facts->majority_floor - facts->durable <= UNDER_WAY_SLOTS ||
           is_hung(lag, facts->now_ms);
}

static void watch_steps(struct shard_lag *lag, const struct shard_lag_facts *facts)
{
    const struct shard_lag_point now = {facts->durable, facts->now_ms};
    if (!facts->is_heard || lag->older.at_ms == 0) {
        lag->older = lag->newer = facts->is_heard ? now : (struct shard_lag_point){0};
        lag->advanced = now;
        lag->step_ms = 0;
        lag->is_live = facts->is_heard;
    } else if (facts->durable > lag->advanced.slot) {
        /* One batch may show as two steps in a row, so a short step does not replace a long one. */
        uint64_t step_ms = base_min(now.at_ms - lag->advanced.at_ms, STEP_MS_MAX);
        lag->step_ms = step_ms > lag->step_ms ? step_ms : lag->step_ms / 8 * 7;
        lag->advanced = now;
        if (!lag->is_live) /* The time of a hang says nothing about the speed after it. */
            lag->older = lag->newer = now;
        lag->is_live = true;
        if (now.at_ms - lag->newer.at_ms >= SPEED_MS) {
            lag->older = lag->newer;
            lag->newer = now;
        }
    } else if (lag->goal.slot == 0) {
        lag->advanced = now;
    } else if (is_hung(lag, now.at_ms)) {
        lag->is_live = false;
    }
}

/* Returns whether the follower has no backlog. */
static bool watch_goal(struct shard_lag *lag, const struct shard_lag_facts *facts)
{
    bool excuses = is_excused(lag, facts);
    if (facts->durable >= facts->majority_floor || excuses) {
        lag->goal = (struct shard_lag_goal){.last = facts->last, .is_excused = excuses};
        lag->last_goal_ms = 0;
        lag->has_kept_up |= facts->is_heard;
        return true;
    }
    if (facts->durable < lag->goal.slot) {
        lag->goal.waited_ms = facts->now_ms - lag->goal.set_ms;
        return false;
    }
    lag->last_goal_ms = lag->goal.waited_ms;
    lag->has_kept_up |= lag->goal.slot != 0 && lag->last_goal_ms < SHARD_LAG_KEEPS_UP_MS;
    lag->goal = (struct shard_lag_goal){
        .slot = facts->majority_floor, .last = facts->last, .set_ms = facts->now_ms};
    return lag->last_goal_ms < SHARD_LAG_KEEPS_UP_MS;
}

/* `speed` is in bytes per second, and 0 if it is unknown. */
static uint64_t catch_up_ms(const struct shard_lag *lag, uint64_t missing_size, uint64_t speed,
                            uint64_t now_ms)
{
    uint64_t timed_ms = base_min(base_max(lag->last_goal_ms, lag->goal.waited_ms), CATCH_UP_MS_MAX);
    /* The goal's time may be that of an absence, in which little was written. The follower still counts as behind. */
    if (speed == 0)
        return base_min(timed_ms, MONITOR_BEHIND_MS + (now_ms - lag->older.at_ms) +
                                      missing_size / SLOWEST_SIZE_PER_MS);
    uint64_t estimate_ms = base_min(scaled(missing_size, 1000, speed), CATCH_UP_MS_MAX);
    /* A new leader has not seen how long a lag has lasted, so it trusts the estimate sooner. */
    uint64_t trusted_ms = lag->has_kept_up ? MONITOR_BEHIND_MS : 2 * SHARD_LAG_KEEPS_UP_MS;
    /* A lag that grows is longer than the time for any one goal, since it has grown while the follower worked on that. */
    return timed_ms >= trusted_ms ? estimate_ms
                                  : base_min(estimate_ms, lag->last_goal_ms + lag->goal.waited_ms);
}

/* Writers get less than the follower's speed until the backlog is gone. They get two thirds of that speed for a long
 * lag, and more for a short one, so that the rate does not jump when the limit ends. */
static uint64_t rate_max(const struct shard_lag *lag, uint64_t speed, uint64_t paced_from_ms)
{
    uint64_t full_ms = paced_from_ms * 3 / 2;
    if (lag->rate_max == 0 && lag->catch_up_ms < paced_from_ms)
        return 0;
    return speed - scaled(speed / 3, base_min(lag->catch_up_ms, full_ms), full_ms) + 1;
}

void shard_lag_update(struct shard_lag *lag, const struct shard_lag_marks *marks,
                      const struct shard_lag_facts *facts)
{
    TORC_ASSERT(facts->paced_from_ms > 0);
    watch_steps(lag, facts);
    if (watch_goal(lag, facts)) {
        if (facts->is_heard)
            lag->older = lag->newer = (struct shard_lag_point){facts->durable, facts->now_ms};
        lag->is_live = facts->is_heard;
        lag->catch_up_ms = lag->last_goal_ms;
        lag->rate_max = 0;
        return;
    }
    uint64_t speed = 0;
    if (facts->is_heard && facts->now_ms > lag->older.at_ms)
        speed = scaled(size_between(marks, lag->older.slot, facts->durable), 1000,
                       facts->now_ms - lag->older.at_ms);
    lag->catch_up_ms = catch_up_ms(lag, size_between(marks, facts->durable, facts->majority_floor),
                                   speed, facts->now_ms);
    /* The limit changes only when the follower advances. So it does not tighten while the follower hangs. */
    if (!lag->is_live)
        lag->rate_max = 0;
    else if (speed > 0 && lag->advanced.at_ms == facts->now_ms)
        lag->rate_max = rate_max(lag, speed, facts->paced_from_ms);
}
