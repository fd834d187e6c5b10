#include "shard/node/health/slowness.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"

/* ---- Measurements ---- */

void shard_delays_add(struct shard_delays *delays, uint64_t ms)
{
    delays->ms[delays->next] = ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
    delays->next = (delays->next + 1) % SHARD_DELAYS_KEPT;
}

uint32_t shard_median(const uint32_t *numbers, uint32_t count)
{
    uint32_t median = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t below = 0;
        for (uint32_t j = 0; j < count; j++)
            below += numbers[j] < numbers[i];
        if (below <= (count - 1) / 2 && numbers[i] > median)
            median = numbers[i];
    }
    return median;
}

uint64_t shard_disk_delay_ms(uint64_t ms, uint64_t size)
{
    enum { BYTES_PER_MS = 50 << 10 };
    return ms > size / BYTES_PER_MS ? ms - size / BYTES_PER_MS : 0;
}

uint64_t shard_open_reads_age_ms(struct shard_open_reads *reads, uint64_t step_ms, uint64_t begun,
                                 uint64_t ended_through)
{
    enum { MARK_INTERVAL_MS = SHARD_HANG_MS / SHARD_READ_MARKS };
    reads->now_ms += step_ms;
    while (reads->count > 0 && reads->marks[0].begun <= ended_through)
        memmove(reads->marks, reads->marks + 1, --reads->count * sizeof(reads->marks[0]));
    if (begun == ended_through)
        return 0;
    if (reads->count == 0 ||
        (reads->count < SHARD_READ_MARKS && begun > reads->marks[reads->count - 1].begun &&
         reads->now_ms - reads->marks[reads->count - 1].at_ms >= MARK_INTERVAL_MS))
        reads->marks[reads->count++] = (struct shard_read_mark){begun, reads->now_ms};
    return reads->now_ms - reads->marks[0].at_ms;
}

/* Returns false if all peaks are 0, so that a calm node need not look at them. */
static bool peaks_note(struct shard_peaks *peaks, uint32_t wait_ms, uint64_t now_ms)
{
    uint64_t second = now_ms / 1000;
    TORC_ASSERT(second >= peaks->second);
    size_t passed = base_earlier(second - peaks->second, SHARD_SECONDS_KEPT);
    if (passed > 0) {
        memmove(peaks->ms + passed, peaks->ms,
                (SHARD_SECONDS_KEPT - passed) * sizeof(peaks->ms[0]));
        memset(peaks->ms, 0, passed * sizeof(peaks->ms[0]));
        peaks->second = second;
    }
    if (wait_ms > peaks->ms[0]) {
        peaks->ms[0] = wait_ms;
        peaks->empty_from_second = second + SHARD_SECONDS_KEPT;
    }
    return second < peaks->empty_from_second;
}

uint32_t shard_peaks_report(struct shard_peaks *peaks, uint32_t wait_ms, uint64_t now_ms)
{
    if (!peaks_note(peaks, wait_ms, now_ms))
        return 0;
    uint32_t highest_ms = 0, next_ms = 0;
    for (size_t age = 0; age < SHARD_SECONDS_KEPT; age++) {
        uint32_t ms = peaks->ms[age];
        if (ms > next_ms)
            next_ms = ms < highest_ms ? ms : highest_ms;
        if (ms > highest_ms)
            highest_ms = ms;
    }
    /* A peer that hangs does not wait for a second peak, so it must learn at once that this node hangs too. */
    return wait_ms > next_ms && wait_ms >= SHARD_HANG_MS / SHARD_SLOW_FACTOR ? wait_ms : next_ms;
}

/* ---- The rule ---- */

static bool exceeds(uint64_t ms, uint64_t other_ms, uint64_t margin_ms)
{
    return ms > SHARD_SLOW_FACTOR * other_ms + margin_ms;
}

/* Counts the seconds with a stall. Returns 0 once the stalls have paused for longer than they did before. */
static uint32_t count_stalls(const struct shard_peaks *stalls, uint32_t peer_ms, uint64_t margin_ms)
{
    enum { PAUSE_SECONDS_MAX = 5 };
    uint32_t count = 0, newest = 0, previous = 0, pause = 0;
    for (uint32_t age = 0; age < SHARD_SECONDS_KEPT; age++) {
        if (!exceeds(stalls->ms[age], peer_ms, margin_ms))
            continue;
        if (count++ == 0)
            newest = age;
        else if (age - previous > pause)
            pause = age - previous;
        previous = age;
    }
    return newest <= base_earlier(pause, PAUSE_SECONDS_MAX) ? count : 0;
}

static bool stalls_more(struct shard_slowness *slowness, struct shard_waits own, uint32_t peer_ms,
                        uint64_t margin_ms, uint64_t now_ms)
{
    struct shard_peaks *stalls = &slowness->stalls;
    slowness->is_suspect = false;
    if (slowness->last_ms <= SHARD_STALL_MARGIN_MS || own.longest_ms <= slowness->last_ms)
        slowness->stall_second = now_ms / 1000;
    slowness->last_ms = own.longest_ms;
    if (!peaks_note(stalls, own.longest_ms > SHARD_STALL_MARGIN_MS ? own.longest_ms : 0, now_ms))
        return false;
    /* Otherwise the peer's short waits would match the beginning of a long stall. */
    if (slowness->stall_second + 1 == stalls->second && own.longest_ms > stalls->ms[1])
        stalls->ms[1] = own.longest_ms;
    /* A matched stall must not count again when the peer's own peaks have expired. */
    for (size_t age = 0; age < SHARD_SECONDS_KEPT; age++) {
        if (!exceeds(stalls->ms[age], peer_ms, SHARD_STALL_MARGIN_MS))
            stalls->ms[age] = 0;
    }
    slowness->is_suspect = count_stalls(stalls, peer_ms, SHARD_STALL_MARGIN_MS) > 1 ||
                           (own.continues && stalls->ms[0] >= SHARD_HANG_MS / 4);
    return count_stalls(stalls, peer_ms, margin_ms) >= SHARD_STALL_SECONDS ||
           (own.continues && own.longest_ms >= SHARD_HANG_MS &&
            exceeds(own.longest_ms, peer_ms, margin_ms));
}

bool shard_slowness_compare(struct shard_slowness *slowness, struct shard_waits own,
                            struct shard_waits peer, uint64_t now_ms)
{
    int slower = exceeds(own.usual_ms, peer.usual_ms, SHARD_SLOW_MARGIN_MS) -
                 exceeds(peer.usual_ms, own.usual_ms, SHARD_SLOW_MARGIN_MS);
    if (slower != slowness->slower) {
        slowness->slower = slower;
        slowness->since_ms = now_ms;
    }
    uint64_t held_ms = now_ms - base_earlier(slowness->since_ms + own.long_turns_ms, now_ms);
    if (slower < 0 && held_ms >= SHARD_SLOW_HOLD_MS)
        shard_slowness_blame_peer(slowness, now_ms);
    bool was_peer_slow = now_ms < slowness->peer_slow_until_ms;
    return stalls_more(slowness, own, peer.longest_ms,
                       was_peer_slow ? SHARD_STALLED_MARGIN_MS : SHARD_STALL_MARGIN_MS, now_ms) ||
           (held_ms >= SHARD_SLOW_HOLD_MS &&
            exceeds(own.usual_ms, peer.usual_ms,
                    was_peer_slow ? SHARD_STALLED_MARGIN_MS : SHARD_SLOW_MARGIN_MS));
}

void shard_slowness_blame_peer(struct shard_slowness *slowness, uint64_t now_ms)
{
    if (slowness->memory_ms == 0 ||
        now_ms >= slowness->peer_slow_until_ms + SHARD_SLOW_MEMORY_MS_MAX)
        slowness->memory_ms = SHARD_SLOW_MEMORY_MS;
    else if (now_ms >= slowness->peer_slow_until_ms &&
             slowness->memory_ms < SHARD_SLOW_MEMORY_MS_MAX)
        slowness->memory_ms *= 2;
    slowness->peer_slow_until_ms = now_ms + slowness->memory_ms;
}
