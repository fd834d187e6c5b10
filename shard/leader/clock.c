#include "shard/leader/clock.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "base/mutant.h"

enum {
    AGREE_MS = 100, /* Two clocks that differ by at most this much confirm each other. */
    /* Messages that waited in a queue make all clocks look slow for a moment. So the time goes back
     * by much only when the clocks have said so for this long. */
    SET_BACK_AFTER_MS = 1000,
    ADJUST_INTERVAL_MS = 1000,
    SLOW_DOWN_MS = 10, /* In each interval, while the time is a little ahead of most clocks. */
    /* In each interval, while stamps are behind the time. Times to live are shorter by this share. */
    CATCH_UP_MS = 1,
    /* Stamps are held this much longer than the last expiry. A time to live counts from the group's
     * clock, which a move may have put ahead of the stamp. */
    HOLD_MARGIN_MS = SHARD_CLOCK_ERROR_MS,
    /* A transaction that reads before a jump is refused after it only because it comes too late. So
     * held stamps never jump by less than this, which is twice a router's default timeout. */
    JUMP_MIN_MS = 10000,
    QUEUE_MS = 1000, /* After a pause, a node needs at most so long for the messages that waited. */
};

/* The limit keeps the offset far from an overflow, whatever a clock shows. */
static int64_t offset_of(uint64_t unix_ms, uint64_t now_ms)
{
    return (int64_t)(unix_ms < BASE_HLC_MS_MAX ? unix_ms : BASE_HLC_MS_MAX) - (int64_t)now_ms;
}

static uint64_t time_of(int64_t offset_ms, uint64_t now_ms)
{
    int64_t unix_ms = (int64_t)now_ms + offset_ms;
    return unix_ms > 0 ? (uint64_t)unix_ms : 0;
}

/* ---- Samples ---- */

static bool is_recent(const struct shard_clock_sample *sample, uint64_t now_ms)
{
    return sample->heard_ms + SHARD_CLOCK_AGE_MAX_MS >= now_ms;
}

static void store_sample(struct shard_clocks *clocks, struct shard_clock_sample sample)
{
    struct shard_clock_sample *samples = clocks->samples;
    uint32_t at = 0;
    while (at < clocks->count && samples[at].node != sample.node)
        at++;
    for (uint32_t i = 0; at == SHARD_CLOCK_NODES_MAX && i < clocks->count; i++) {
        if (!is_recent(&samples[i], sample.heard_ms))
            at = i; /* Nodes that have left must not fill the table. */
    }
    if (at == SHARD_CLOCK_NODES_MAX)
        return;
    if (at == clocks->count)
        clocks->count++;
    for (; at > 0 && samples[at - 1].offset_ms > sample.offset_ms; at--)
        samples[at] = samples[at - 1];
    for (; at + 1 < clocks->count && samples[at + 1].offset_ms < sample.offset_ms; at++)
        samples[at] = samples[at + 1];
    samples[at] = sample;
}

/* ---- The nodes' time. `heard` has the offsets of the recent samples, ascending. ---- */

static bool is_too_slow(const struct shard_clocks *clocks, int64_t offset_ms)
{
    return clocks->has_floor && offset_ms < clocks->floor_offset_ms - SHARD_CLOCK_ERROR_MS;
}

/* Finds the time after a start. Of two clocks that disagree the slower one counts, unless it is
 * provably wrong: a group cannot take back a clock that is too far ahead. */
static void guess(struct shard_clocks *clocks, const int64_t *heard)
{
    uint32_t count = clocks->heard_count;
    clocks->offset_ms = heard[(count - 1) / 2];
    if (count == 2 && is_too_slow(clocks, heard[0]) && !is_too_slow(clocks, heard[1]))
        clocks->offset_ms = heard[1];
    bool agree = count == 2 && heard[1] - heard[0] <= AGREE_MS;
    clocks->is_known = clocks->node_count == 1 || (clocks->node_count > 1 && (count >= 3 || agree));
}

/* Corrects the time only if the clocks of most nodes say that it is too low, or too high. So one
 * wrong clock cannot move it, whichever nodes are away. */
static void correct(struct shard_clocks *clocks, const int64_t *heard, bool adjusts,
                    uint64_t now_ms)
{
    uint32_t count = clocks->heard_count;
    uint32_t most = (clocks->node_count > count ? clocks->node_count : count) / 2 + 1;
    if (count < most && count >= 3)
        most = count; /* Many nodes are away, and groups on the others may still serve. */
    if (count < most) {
        clocks->ahead_since_ms = 0;
        return;
    }
    int64_t low_ms = heard[count - most], high_ms = heard[most - 1];
    if (clocks->offset_ms < low_ms || (TORC_MUTANT(SLOWER_OF_TWO_CLOCKS) && count == 2))
        clocks->offset_ms = low_ms;
    int64_t ahead_ms = clocks->offset_ms - high_ms;
    if (ahead_ms <= SHARD_CLOCK_ERROR_MS)
        clocks->ahead_since_ms = 0;
    else if (clocks->ahead_since_ms == 0)
        clocks->ahead_since_ms = now_ms;
    if (clocks->ahead_since_ms != 0 && now_ms - clocks->ahead_since_ms >= SET_BACK_AFTER_MS)
        clocks->offset_ms = high_ms;
    else if (ahead_ms > 0 && adjusts)
        clocks->offset_ms -= ahead_ms < SLOW_DOWN_MS ? ahead_ms : SLOW_DOWN_MS;
    if (TORC_MUTANT(FASTEST_CLOCK))
        clocks->offset_ms = heard[count - 1];
}

static void note_pause(struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t pause_ms = clocks->updated_ms == 0 ? 0 : now_ms - clocks->updated_ms;
    clocks->updated_ms = now_ms;
    if (pause_ms >= clocks->pause_ms || now_ms - clocks->pause_ended_ms > QUEUE_MS) {
        clocks->pause_ms = pause_ms;
        clocks->pause_ended_ms = now_ms;
    }
}

static void catch_up(struct shard_clocks *clocks, bool adjusts, uint64_t now_ms)
{
    if (adjusts && clocks->held_offset_ms < clocks->offset_ms)
        clocks->held_offset_ms += CATCH_UP_MS;
    int64_t lag_ms = clocks->offset_ms - clocks->held_offset_ms;
    uint64_t held_ms = time_of(clocks->held_offset_ms, now_ms);
    if (clocks->is_known && lag_ms > SHARD_CLOCK_ERROR_MS && lag_ms < JUMP_MIN_MS &&
        clocks->held_until_ms < held_ms + ADJUST_INTERVAL_MS)
        clocks->held_until_ms = held_ms + ADJUST_INTERVAL_MS;
    if ((clocks->is_known && clocks->held_offset_ms >= clocks->offset_ms) ||
        held_ms > clocks->held_until_ms + HOLD_MARGIN_MS)
        clocks->held_until_ms = 0;
}

static void update(struct shard_clocks *clocks, uint64_t now_ms)
{
    int64_t heard[SHARD_CLOCK_NODES_MAX];
    note_pause(clocks, now_ms);
    clocks->heard_count = 0;
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (is_recent(&clocks->samples[i], now_ms))
            heard[clocks->heard_count++] = clocks->samples[i].offset_ms;
    }
    if (clocks->heard_count == 0)
        return;
    bool adjusts = now_ms - clocks->adjusted_ms >= ADJUST_INTERVAL_MS;
    if (adjusts)
        clocks->adjusted_ms = now_ms;
    if (clocks->is_known)
        correct(clocks, heard, adjusts, now_ms);
    else
        guess(clocks, heard);
    if (shard_clocks_are_held(clocks))
        catch_up(clocks, adjusts, now_ms);
}

void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms)
{
    store_sample(clocks, (struct shard_clock_sample){node, offset_of(wall_ms, now_ms), now_ms});
    update(clocks, now_ms);
}

void shard_clocks_passed(struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms)
{
    int64_t offset_ms = offset_of(base_hlc_to_ms(group_clock), now_ms);
    if (clocks->is_known || (clocks->has_floor && offset_ms <= clocks->floor_offset_ms))
        return;
    clocks->floor_offset_ms = offset_ms;
    clocks->has_floor = true;
    update(clocks, now_ms);
}

/* ---- Held stamps ---- */

bool shard_clocks_are_held(const struct shard_clocks *clocks)
{
    return clocks->held_until_ms != 0;
}

static void hold_until(struct shard_clocks *clocks, uint64_t expiry_ms)
{
    if (expiry_ms > clocks->held_until_ms)
        clocks->held_until_ms = expiry_ms < BASE_HLC_MS_MAX ? expiry_ms : BASE_HLC_MS_MAX;
}

/* One node may set another expiry just when the others let their groups jump to the nodes' time. All
 * nodes then hold the stamps again, but only for the groups that have not jumped. */
static bool is_held_back(const struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms)
{
    int64_t middle_ms = clocks->held_offset_ms + (clocks->offset_ms - clocks->held_offset_ms) / 2;
    return shard_clocks_are_held(clocks) &&
           (!clocks->is_known || offset_of(base_hlc_to_ms(group_clock), now_ms) <= middle_ms);
}

bool shard_clocks_may_jump(const struct shard_clocks *clocks, uint64_t stamp, uint64_t now_ms)
{
    return clocks->is_known ? is_held_back(clocks, stamp, now_ms) : clocks->node_count > 0;
}

void shard_clocks_rely_on(struct shard_clocks *clocks, uint64_t stamp, uint64_t expiry_ms,
                          uint64_t now_ms)
{
    TORC_ASSERT(shard_clocks_may_jump(clocks, stamp, now_ms));
    if (expiry_ms <= base_hlc_to_ms(stamp))
        return;
    if (!shard_clocks_are_held(clocks))
        clocks->held_offset_ms = offset_of(base_hlc_to_ms(stamp), now_ms);
    hold_until(clocks, expiry_ms);
}

uint64_t shard_clocks_held_at_ms(const struct shard_clocks *clocks, uint64_t unix_ms,
                                 uint64_t now_ms)
{
    TORC_ASSERT(clocks->is_known && shard_clocks_are_held(clocks));
    uint64_t time_ms = time_of(clocks->offset_ms, now_ms);
    uint64_t lag_ms = time_ms - time_of(clocks->held_offset_ms, now_ms);
    uint64_t gained_ms =
        unix_ms > time_ms ? (unix_ms - time_ms) / ADJUST_INTERVAL_MS * CATCH_UP_MS : 0;
    lag_ms -= gained_ms < lag_ms ? gained_ms : lag_ms;
    return unix_ms > lag_ms ? unix_ms - lag_ms : 1;
}

/* ---- Peers ---- */

struct shard_times shard_clocks_tell(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return (struct shard_times){
        .time_ms = clocks->is_known ? time_of(clocks->offset_ms, now_ms) : 0,
        .held_ms = shard_clocks_are_held(clocks) ? time_of(clocks->held_offset_ms, now_ms) : 0,
        .held_until_ms = clocks->held_until_ms};
}

/* The peer's stamps are now between `held_ms` and `held_ms + age_ms`. Of two different times the lower
 * one counts, since it ends no key early. But the delay of a message must not pass for such a
 * difference: nodes that took the time from each other again and again would add the delays up. */
static void follow_held(struct shard_clocks *clocks, struct shard_times times, uint64_t age_ms,
                        uint64_t now_ms)
{
    uint64_t until_ms = times.held_until_ms != 0 ? times.held_until_ms : BASE_HLC_MS_MAX;
    bool is_held = shard_clocks_are_held(clocks), has_own = is_held || clocks->is_known;
    int64_t own_ms = is_held ? clocks->held_offset_ms : clocks->offset_ms;
    int64_t told_ms = offset_of(times.held_ms, now_ms);
    bool is_lower = told_ms + (int64_t)age_ms + AGREE_MS < own_ms;
    if (times.held_ms > until_ms || (!is_held && has_own && !is_lower))
        return;
    clocks->held_offset_ms = is_lower || (!has_own && told_ms > own_ms) ? told_ms : own_ms;
    hold_until(clocks, until_ms);
}

void shard_clocks_told(struct shard_clocks *clocks, struct shard_times times,
                       uint64_t sent_after_ms, uint64_t now_ms)
{
    update(clocks, now_ms);
    /* The message may have waited for seconds, in the network or while this process was paused. */
    uint64_t age_ms = sent_after_ms == 0       ? clocks->pause_ms
                      : sent_after_ms < now_ms ? now_ms - sent_after_ms
                                               : 0;
    if (times.time_ms != 0 && !clocks->is_known && age_ms <= SHARD_CLOCK_ERROR_MS) {
        clocks->offset_ms = offset_of(times.time_ms, now_ms);
        clocks->is_known = true;
    }
    if (times.held_ms != 0)
        follow_held(clocks, times, age_ms, now_ms);
    update(clocks, now_ms);
}

/* ---- Reading ---- */

bool shard_clocks_in_doubt(const struct shard_clocks *clocks)
{
    return !clocks->is_known && clocks->heard_count == 2;
}

bool shard_clocks_lack_time(const struct shard_clocks *clocks)
{
    return !clocks->is_known && clocks->heard_count < 2 && clocks->node_count >= 3 &&
           !shard_clocks_are_held(clocks);
}

uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return clocks->count == 0 ? 0 : time_of(clocks->offset_ms, now_ms);
}

uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t group_clock,
                               uint64_t now_ms)
{
    if (shard_clocks_lack_time(clocks))
        return clocks->has_floor ? time_of(clocks->floor_offset_ms, now_ms) : 0;
    return is_held_back(clocks, group_clock, now_ms) ? time_of(clocks->held_offset_ms, now_ms)
                                                     : shard_clocks_time_ms(clocks, now_ms);
}

int64_t shard_clocks_error_ms(const struct shard_clocks *clocks, uint32_t node)
{
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (clocks->samples[i].node == node)
            return clocks->samples[i].offset_ms - clocks->offset_ms;
    }
    return 0;
}

/* ---- Stamps ---- */

uint64_t shard_stamp_next(struct shard_stamp *stamp, uint64_t group_clock, uint64_t time_ms,
                          uint64_t now_ms)
{
    uint64_t time = base_hlc_from_ms(time_ms);
    uint64_t next = time;
    if (group_clock > time || stamp->last > time) {
        uint64_t passed_ms = stamp->last_ms == 0 ? 0 : now_ms - stamp->last_ms;
        uint64_t step = base_hlc_from_ms(passed_ms) / 2, room = UINT64_MAX - stamp->last;
        next = stamp->last + (step < room ? step : room);
        if (next < time)
            next = time;
    }
    if (next < group_clock)
        next = group_clock;
    TORC_ASSERT(next >= stamp->last);
    stamp->last = next;
    stamp->last_ms = now_ms;
    return next;
}
