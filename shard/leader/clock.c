#include "shard/leader/clock.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/mutant.h"
#include "shard/leader/clock_int.h"

enum {
    /* Messages that waited in a queue make all clocks look slow for a moment. So the time goes back
     * by much only when the clocks say so again after this long. */
    SET_BACK_AFTER_MS = 1000,
    ADJUST_INTERVAL_MS = 1000,
    SLOW_DOWN_MS = 10, /* In each interval, while the time is a little ahead of most clocks. */
    QUEUE_MS = 1000, /* After a pause, a node needs at most so long for the messages that waited. */
};

#define AGE_UNKNOWN UINT64_MAX

/* ---- Samples ---- */

static void store_sample(struct shard_clocks *clocks, struct shard_clock_sample sample)
{
    struct shard_clock_sample *samples = clocks->samples;
    uint32_t at = 0;
    while (at < clocks->count && samples[at].node != sample.node)
        at++;
    for (uint32_t i = 0; at == SHARD_CLOCK_NODES_MAX && i < clocks->count; i++) {
        if (!is_recent(clocks, &samples[i], sample.heard_ms))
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

/* Copies the newest recent sample of each machine to `heard`, in their order. Returns how many there are. */
static uint32_t find_recent(const struct shard_clocks *clocks, uint64_t now_ms,
                            struct shard_clock_sample heard[SHARD_CLOCK_NODES_MAX])
{
    const struct shard_clock_sample *samples = clocks->samples;
    uint8_t newest[SHARD_CLOCK_NODES_MAX + 1]; /* For each machine, an index of `samples`. */
    static_assert(SHARD_CLOCK_NODES_MAX <= UINT8_MAX + 1, "an index fits");
    for (uint32_t i = 0; i < clocks->count; i++)
        newest[samples[i].machine] = (uint8_t)i;
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (samples[i].heard_ms > samples[newest[samples[i].machine]].heard_ms)
            newest[samples[i].machine] = (uint8_t)i;
    }
    uint32_t count = 0;
    for (uint32_t i = 0; i < clocks->count; i++) {
        bool votes = samples[i].machine == SHARD_CLOCK_NODES_MAX ? clocks->peer_count == 0
                                                                 : newest[samples[i].machine] == i;
        if (votes && is_recent(clocks, &samples[i], now_ms))
            heard[count++] = samples[i];
    }
    return count;
}

/* ---- The nodes' time. `heard` has the recent samples, ascending. ---- */

static bool is_too_slow(const struct shard_clocks *clocks, int64_t offset_ms)
{
    return clocks->has_floor && offset_ms < clocks->floor_offset_ms - SHARD_CLOCK_ERROR_MS;
}

/* Two clocks give the time if they agree, or if the clocks of groups prove the slower one wrong. The
 * peer's clock may look slower than it is by `age_ms`. The proof needs a further margin, because the faster
 * machine may itself have put a group ahead by twice SHARD_CLOCK_ERROR_MS. */
static void decide_between_two(struct shard_clocks *clocks, const struct shard_clock_sample *heard,
                               int64_t age_ms)
{
    int64_t slower_ms = heard[0].offset_ms, faster_ms = heard[1].offset_ms;
    if (faster_ms - slower_ms + age_ms <= AGREE_MS) {
        clocks->offset_ms = slower_ms + (faster_ms - slower_ms) / 2;
        clocks->is_known = true;
    } else if (is_too_slow(clocks, slower_ms + age_ms + AGREE_MS) &&
               !is_too_slow(clocks, faster_ms)) {
        clocks->offset_ms = faster_ms;
        clocks->is_known = true;
    }
}

/* A message that has waited makes a right clock look slow, and then it agrees with a wrong one. So a median
 * that is far behind another clock counts only if new messages a second later say so again. */
static bool is_median_sure(struct shard_clocks *clocks, const struct shard_clock_sample *heard,
                           uint64_t now_ms)
{
    uint32_t count = clocks->heard_count, middle = (count - 1) / 2;
    if (count < 3 || heard[count - 1].offset_ms - heard[middle].offset_ms <= AGREE_MS) {
        clocks->disputed_since_ms = 0;
        return count >= 3;
    }
    if (clocks->disputed_since_ms == 0)
        clocks->disputed_since_ms = now_ms;
    for (uint32_t i = 0; i <= middle; i++) {
        if (heard[i].heard_ms < clocks->disputed_since_ms + SET_BACK_AFTER_MS)
            return false;
    }
    return true;
}

/* Looks for the time after a start. Of two clocks the slower one is the guess, since a group cannot take
 * back a clock that is too far ahead. `age_ms` is as in `update`. */
static void find(struct shard_clocks *clocks, const struct shard_clock_sample *heard,
                 uint64_t age_ms, uint64_t now_ms)
{
    uint32_t count = clocks->heard_count;
    clocks->offset_ms = heard[(count - 1) / 2].offset_ms;
    clocks->is_known = clocks->machine_count == 1 ||
                       (clocks->machine_count > 1 && is_median_sure(clocks, heard, now_ms));
    /* A cluster of two nodes sets expiries from its guess, so it must not wait for a pulse. */
    if (age_ms == AGE_UNKNOWN && clocks->machine_count == 2)
        age_ms = 0;
    if (count == 2 && clocks->machine_count >= 2 && age_ms != AGE_UNKNOWN)
        decide_between_two(clocks, heard, (int64_t)age_ms);
}

/* Returns how many clocks must agree to move the time. That may be more than are heard. */
static uint32_t deciding_count(const struct shard_clocks *clocks)
{
    uint32_t count = clocks->heard_count;
    uint32_t most = (clocks->machine_count > count ? clocks->machine_count : count) / 2 + 1;
    /* If many nodes are away, groups on the others may still serve. */
    return count < most && count >= 3 ? count : most;
}

/* Counts the clocks that still were far behind the time when the wait for setting it back had ended. */
static uint32_t count_still_behind(const struct shard_clocks *clocks,
                                   const struct shard_clock_sample *heard)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < clocks->heard_count; i++)
        count += clocks->offset_ms - heard[i].offset_ms > SHARD_CLOCK_ERROR_MS &&
                 heard[i].heard_ms >= clocks->ahead_since_ms + SET_BACK_AFTER_MS;
    return count;
}

/* Corrects the time only if the clocks of most nodes say that it is too low, or too high. So one
 * wrong clock cannot move it, whichever nodes are away. */
static void correct(struct shard_clocks *clocks, const struct shard_clock_sample *heard,
                    uint64_t now_ms)
{
    bool adjusts = now_ms - clocks->adjusted_ms >= ADJUST_INTERVAL_MS;
    if (adjusts)
        clocks->adjusted_ms = now_ms;
    uint32_t count = clocks->heard_count, most = deciding_count(clocks);
    if (count < most) {
        clocks->ahead_since_ms = 0;
        return;
    }
    int64_t low_ms = heard[count - most].offset_ms, high_ms = heard[most - 1].offset_ms;
    if (clocks->offset_ms < low_ms || TORC_MUTANT(SLOWER_OF_TWO_CLOCKS))
        clocks->offset_ms = low_ms;
    int64_t ahead_ms = clocks->offset_ms - high_ms;
    if (ahead_ms <= SHARD_CLOCK_ERROR_MS)
        clocks->ahead_since_ms = 0;
    else if (clocks->ahead_since_ms == 0)
        clocks->ahead_since_ms = now_ms;
    if (clocks->ahead_since_ms != 0 && count_still_behind(clocks, heard) >= most)
        clocks->offset_ms = high_ms;
    else if (ahead_ms > 0 && adjusts)
        clocks->offset_ms -= ahead_ms < SLOW_DOWN_MS ? ahead_ms : SLOW_DOWN_MS;
}

static void tick(struct shard_clocks *clocks, uint64_t now_ms)
{
    clock_peers_tick(clocks, now_ms);
    uint64_t pause_ms = clocks->updated_ms == 0 ? 0 : now_ms - clocks->updated_ms;
    clocks->updated_ms = now_ms;
    if (pause_ms >= clocks->pause_ms || now_ms - clocks->pause_ended_ms > QUEUE_MS) {
        clocks->pause_ms = pause_ms;
        clocks->pause_ended_ms = now_ms;
    }
}

/* The newest sample of a peer was at most `age_ms` old when it came. */
static void update(struct shard_clocks *clocks, uint64_t age_ms, uint64_t now_ms)
{
    struct shard_clock_sample heard[SHARD_CLOCK_NODES_MAX];
    clocks->heard_count = find_recent(clocks, now_ms, heard);
    if (clocks->heard_count == 0)
        return;
    if (clocks->is_known)
        correct(clocks, heard, now_ms);
    else
        find(clocks, heard, age_ms, now_ms);
}

static bool is_searching(const struct shard_clocks *clocks)
{
    return !clocks->is_known && clocks->machine_count >= 3;
}

/* Returns the time for stamps if the monotonic clock is right. */
static uint64_t own_ms_of(const struct shard_clocks *clocks, uint64_t now_ms)
{
    if (is_searching(clocks) && clocks->heard_count < 2)
        return clocks->has_floor ? time_of(clocks->floor_offset_ms, now_ms) : 0;
    return clocks->count == 0 ? 0 : time_of(clocks->offset_ms, now_ms);
}

/* Whether a sample is far behind the time, and the last one of the same node was not. Each clock has to say so twice before
 * the time goes back. Otherwise the late message of one peer would confirm that of another. */
static bool falls_behind(const struct shard_clocks *clocks, struct shard_clock_sample sample)
{
    for (uint32_t i = 0; i < clocks->count; i++) {
        const struct shard_clock_sample *last = &clocks->samples[i];
        if (last->node == sample.node && is_recent(clocks, last, sample.heard_ms) &&
            clocks->offset_ms - last->offset_ms > SHARD_CLOCK_ERROR_MS)
            return false;
    }
    return clocks->offset_ms - sample.offset_ms > SHARD_CLOCK_ERROR_MS;
}

void shard_clocks_heard(struct shard_clocks *clocks, uint32_t node, uint64_t wall_ms,
                        uint64_t now_ms)
{
    struct shard_clock_peer *peer = clock_peers_find(clocks, node);
    uint32_t machine = peer == NULL ? SHARD_CLOCK_NODES_MAX : peer->machine;
    tick(clocks, now_ms);
    if (peer != NULL)
        peer->wall_ms = wall_ms < BASE_HLC_MS_MAX ? wall_ms : BASE_HLC_MS_MAX;
    const struct shard_clock_sample sample = {node, machine, offset_of(wall_ms, now_ms), now_ms};
    if (falls_behind(clocks, sample))
        clocks->ahead_since_ms = 0;
    if (node == clocks->node)
        clock_peers_watch_gap(clocks, &sample);
    store_sample(clocks, sample);
    update(clocks, AGE_UNKNOWN, now_ms);
    clock_peers_confirm(clocks, peer, own_ms_of(clocks, now_ms), now_ms);
}

void shard_clocks_stood(struct shard_clocks *clocks, uint64_t now_ms)
{
    if (clocks->is_known)
        clocks->stood_ms = now_ms;
}

void shard_clocks_passed(struct shard_clocks *clocks, uint64_t group_clock, uint64_t now_ms)
{
    int64_t offset_ms = offset_of(base_hlc_to_ms(group_clock), now_ms);
    if (clocks->is_known || (clocks->has_floor && offset_ms <= clocks->floor_offset_ms))
        return;
    tick(clocks, now_ms);
    clocks->floor_offset_ms = offset_ms;
    clocks->has_floor = true;
    update(clocks, AGE_UNKNOWN, now_ms);
}

/* A time that most clocks contradict is wrong, or left over from before they were set back. */
static bool is_outvoted(const struct shard_clocks *clocks, uint64_t time_ms, uint64_t now_ms)
{
    struct shard_clock_sample heard[SHARD_CLOCK_NODES_MAX];
    uint32_t count = find_recent(clocks, now_ms, heard), most = deciding_count(clocks);
    uint32_t voices = most < count ? most : count;
    return voices == 0 ||
           offset_of(time_ms, now_ms) > heard[voices - 1].offset_ms + SHARD_CLOCK_ERROR_MS;
}

static void find_by_pulse(struct shard_clocks *clocks, const struct shard_clock_pulse *pulse,
                          uint64_t now_ms)
{
    uint64_t time_ms = pulse->time_ms, sent_after_ms = pulse->sent_after_ms;
    /* The message may have waited for seconds, in the network or while this process was paused. */
    uint64_t age_ms = sent_after_ms == 0       ? clocks->pause_ms
                      : sent_after_ms < now_ms ? now_ms - sent_after_ms
                                               : 0;
    if (time_ms != 0 && age_ms <= SHARD_CLOCK_ERROR_MS) {
        clocks->offset_ms = offset_of(time_ms, now_ms);
        clocks->is_known = true;
    }
    update(clocks, sent_after_ms == 0 ? AGE_UNKNOWN : age_ms, now_ms);
}

void shard_clocks_told(struct shard_clocks *clocks, const struct shard_clock_pulse *pulse,
                       uint64_t now_ms)
{
    struct shard_clock_peer *peer = clock_peers_find(clocks, pulse->node);
    tick(clocks, now_ms);
    if (!clocks->is_known)
        find_by_pulse(clocks, pulse, now_ms);
    if (peer == NULL)
        return;
    int64_t before_ms = clocks->offset_ms;
    clock_peers_compare(clocks, peer, pulse, is_outvoted(clocks, pulse->time_ms, now_ms), now_ms);
    if (clocks->offset_ms < before_ms) /* Most wall clocks count more than the peers' time. */
        update(clocks, AGE_UNKNOWN, now_ms);
    peer->own_offset_ms = clocks->offset_ms;
    clock_peers_confirm(clocks, peer, own_ms_of(clocks, now_ms), now_ms);
}

/* ---- Reading ---- */

static bool is_confirmed(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return own_ms_of(clocks, now_ms) <= clock_peers_limit_ms(clocks);
}

bool shard_clocks_in_doubt(const struct shard_clocks *clocks)
{
    return !clocks->is_known && clocks->heard_count == 2;
}

bool shard_clocks_lack_time(const struct shard_clocks *clocks, uint64_t now_ms)
{
    /* No third clock will ever settle a dispute of two nodes, so they go by the slower time. */
    if (clocks->machine_count < 3)
        return !is_confirmed(clocks, now_ms) && clock_peers_doubt_step(clocks, now_ms);
    return !clocks->is_known || !is_confirmed(clocks, now_ms) || clocks->gap_ms != 0 ||
           clock_peers_dispute(clocks, now_ms);
}

struct wire_reason shard_clocks_explain(const struct shard_clocks *clocks, uint64_t now_ms)
{
    struct shard_clock_sample heard[SHARD_CLOCK_NODES_MAX];
    if (!shard_clocks_lack_time(clocks, now_ms))
        return (struct wire_reason){};
    uint32_t count = find_recent(clocks, now_ms, heard);
    if (count == 0 || !is_searching(clocks))
        return WIRE_REASON(TIME_UNCONFIRMED);
    int64_t ahead_ms = heard[count - 1].offset_ms - heard[0].offset_ms;
    if (count == 1)
        return WIRE_REASON(CLOCK_ALONE, heard[0].node);
    if (ahead_ms <= SHARD_CLOCK_ERROR_MS || count > 2)
        return WIRE_REASON(CLOCKS_UNCOMPARED, heard[0].node, heard[count - 1].node);
    return WIRE_REASON(CLOCKS_DISAGREE, heard[0].node, (uint64_t)(ahead_ms + 500) / 1000,
                       heard[1].node);
}

uint64_t shard_clocks_time_ms(const struct shard_clocks *clocks, uint64_t now_ms)
{
    bool has_time = clocks->is_known && !shard_clocks_lack_time(clocks, now_ms);
    return has_time ? shard_clocks_stamp_ms(clocks, now_ms) : 0;
}

uint64_t shard_clocks_tell_ms(struct shard_clocks *clocks, uint32_t node, bool has_echo,
                              uint64_t now_ms)
{
    const struct shard_clock_peer *peer = clock_peers_find(clocks, node);
    /* A peer that starts takes any time. One that has a time compares, and needs ours if it was paused. */
    if (peer == NULL || !has_echo || !peer->tells_time) {
        uint64_t time_ms = shard_clocks_time_ms(clocks, now_ms);
        return time_ms <= clock_peers_start_limit_ms(clocks) ? time_ms : 0;
    }
    bool is_doubted = clock_peers_doubt_step(clocks, now_ms) || clocks->gap_ms != 0;
    return clocks->is_known && !is_doubted ? own_ms_of(clocks, now_ms) : 0;
}

uint64_t shard_clocks_stamp_ms(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return is_confirmed(clocks, now_ms) ? own_ms_of(clocks, now_ms) : clocks->confirmed_ms;
}

int64_t shard_clocks_error_ms(const struct shard_clocks *clocks, uint32_t node)
{
    if (is_searching(clocks))
        return 0;
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (clocks->samples[i].node == node)
            return clocks->samples[i].offset_ms - clocks->offset_ms;
    }
    return 0;
}

/* ---- Stamps ---- */

/* Returns the time since the last stamp. The monotonic clock and the nodes' time may each jump, so it is the lesser
 * of the two. A fast clock is set back again and again, and no stretch of time may count twice. */
static uint64_t take_passed_ms(struct shard_stamp *stamp, uint64_t time_ms, uint64_t now_ms)
{
    uint64_t measured_ms = stamp->last_ms == 0 ? 0 : now_ms - stamp->last_ms;
    uint64_t risen_ms = time_ms > stamp->time_ms ? time_ms - stamp->time_ms : 0;
    if (risen_ms > 0 || time_ms + SHARD_CLOCK_ERROR_MS < stamp->time_ms)
        stamp->time_ms = time_ms;
    if (risen_ms > 0) /* The time that peers confirm rises only with their messages. */
        stamp->last_ms = now_ms;
    return risen_ms < measured_ms ? risen_ms : measured_ms;
}

uint64_t shard_stamp_next(struct shard_stamp *stamp, uint64_t group_clock, uint64_t time_ms,
                          uint64_t now_ms)
{
    uint64_t time = base_hlc_from_ms(time_ms);
    uint64_t next = time, passed_ms = take_passed_ms(stamp, time_ms, now_ms);
    if (group_clock > time || stamp->last > time) {
        uint64_t step = base_hlc_from_ms(passed_ms) / 2, room = UINT64_MAX - stamp->last;
        next = stamp->last + (step < room ? step : room);
        if (next < time)
            next = time;
    }
    if (next < group_clock)
        next = group_clock;
    TORC_ASSERT(next >= stamp->last);
    stamp->last = next;
    return next;
}

uint64_t shard_clocks_next_stamp(const struct shard_clocks *clocks, struct shard_stamp *stamp,
                                 uint64_t group_clock, uint64_t now_ms)
{
    uint64_t limit_ms = clock_peers_limit_ms(clocks);
    uint64_t before = stamp->last > group_clock ? stamp->last : group_clock;
    /* Past the limit, half the speed of a fast clock would carry the group further and further ahead. */
    if (base_hlc_to_ms(before) > limit_ms)
        return shard_stamp_next(stamp, group_clock, clocks->confirmed_ms, now_ms);
    uint64_t next =
        shard_stamp_next(stamp, group_clock, shard_clocks_stamp_ms(clocks, now_ms), now_ms);
    if (base_hlc_to_ms(next) > limit_ms)
        stamp->last = base_hlc_to_ms(before) < limit_ms ? base_hlc_from_ms(limit_ms) : before;
    return stamp->last;
}
