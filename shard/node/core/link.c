#include "shard/node/core/link.h"

#include <string.h>

#include "lib/base/assert.h"
#include "lib/base/deadline.h"
#include "lib/base/delay.h"

/* A measurement counts for so many intervals. A sender goes on asking for as long after its bulk, since the
 * peer may have to pass the bytes on before it can answer. */
enum { LINK_RECENT_INTERVALS = 3 };

enum { LINK_MUCH_SIZE = 128 << 10 };

/* See shard_link_padding. */
enum { LINK_PAD_AFTER_MS = 500, LINK_PAD_INTERVAL_MS = 1000 };

/* The lateness of pulses fades by this part of the time that passes. So neither clocks of different speeds nor
 * a route that has become longer look like a queue for ever. */
enum { LINK_LATE_FADES_DIVISOR = 8 };

static uint64_t recent_ms(const struct shard_link *link)
{
    return (uint64_t)LINK_RECENT_INTERVALS * link->interval_ms;
}

/* If the bytes are bulk, beacons follow until the peer has the message with this number. */
static inline void count_bytes(struct shard_link *link, uint64_t number, size_t size,
                               uint64_t now_ms)
{
    if (now_ms - link->counted_ms >= link->interval_ms) {
        link->counted_ms = now_ms;
        link->counted_size = 0;
    }
    link->counted_size += size;
    if (size >= WIRE_BULK_SIZE_MIN)
        wire_bulk_note(&link->large, size, now_ms);
    if (link->counted_size < SHARD_LINK_BULK_SIZE)
        return;
    if (link->counted_size >= LINK_MUCH_SIZE)
        link->much_until_ms = now_ms + BASE_DELAY_MS_MAX;
    link->bulk = number;
    link->bulk_ms = now_ms;
    link->asks_until_ms = now_ms + recent_ms(link);
}

void shard_link_sent(struct shard_link *link, uint64_t number, size_t size, uint64_t now_ms)
{
    TORC_ASSERT(number > link->sent);
    if (link->confirmed == link->sent)
        link->pad_at_ms = now_ms + LINK_PAD_AFTER_MS;
    link->sent = number;
    count_bytes(link, number, size, now_ms);
}

void shard_link_answered(struct shard_link *link, size_t size, uint64_t now_ms)
{
    count_bytes(link, link->sent + 1, size, now_ms);
}

bool shard_link_has_sent_much(const struct shard_link *link, uint64_t now_ms)
{
    return now_ms < link->much_until_ms;
}

void shard_link_loaded(struct shard_link *link, uint64_t hash, uint64_t now_ms)
{
    TORC_ASSERT(link->bulk == link->sent); /* Otherwise no beacon would confirm it. */
    link->loads[link->load_next] =
        (struct shard_link_load){hash, link->sent, now_ms, now_ms + BASE_DELAY_MS_MAX};
    link->load_next = (link->load_next + 1) % SHARD_LINK_LOADS_MAX;
}

bool shard_link_carries(const struct shard_link *link, uint64_t hash, uint64_t now_ms)
{
    for (uint32_t i = 0; i < SHARD_LINK_LOADS_MAX; i++) {
        const struct shard_link_load *load = &link->loads[i];
        if (load->hash == hash && now_ms < load->until_ms)
            return true;
    }
    return false;
}

/* The peer answers a payload only after it has replicated it, over links that are likely as slow as this one. The
 * pause has a limit, since the payload may have been lost in a partition instead. A fast link gets none. */
static void confirm(struct shard_link *link, uint64_t number, uint64_t now_ms)
{
    enum { PAUSE_MS_MAX = 1500 };
    for (uint32_t i = 0; i < SHARD_LINK_LOADS_MAX; i++) {
        struct shard_link_load *load = &link->loads[i];
        if (load->number <= link->confirmed || load->number > number)
            continue;
        uint64_t queued_ms = now_ms - base_earlier(now_ms, load->sent_ms + link->interval_ms);
        uint64_t pause_ms = base_earlier(queued_ms * BASE_DELAY_ROUND_TRIP, PAUSE_MS_MAX);
        load->until_ms = base_earlier(load->until_ms, now_ms + pause_ms);
    }
    link->confirmed = number;
    link->confirmed_ms = now_ms;
    link->pad_at_ms = now_ms + LINK_PAD_AFTER_MS;
}

/* A peer that has restarted numbers its messages from 1 again. */
static void follow_incarnation(struct shard_link *link, uint32_t incarnation)
{
    if (incarnation == link->incarnation)
        return;
    link->incarnation = incarnation;
    link->taken = link->pulse_sent_ms = 0;
    link->mark_count = link->delay_ms = link->sent_delay_ms = link->late_ms = 0;
}

void shard_link_taken(struct shard_link *link, uint32_t incarnation, uint64_t number)
{
    follow_incarnation(link, incarnation);
    link->is_out_of_order = number < link->taken;
    if (number > link->taken)
        link->taken = number;
    uint32_t passed = 0;
    while (passed < link->mark_count && link->marks[passed].number <= link->taken)
        passed++;
    link->mark_count -= passed;
    if (passed > 0)
        memmove(link->marks, link->marks + passed, link->mark_count * sizeof(link->marks[0]));
}

bool shard_link_is_behind(const struct shard_link *link)
{
    return link->mark_count > 0;
}

bool shard_link_came_late(const struct shard_link *link)
{
    return shard_link_is_behind(link) || link->is_out_of_order;
}

static bool queue_moves(const struct shard_link *link, uint32_t delay_ms, uint64_t moved_ms,
                        uint32_t large_ms)
{
    enum { SHARERS = 4 }; /* A leader sends each entry to all its followers at once. */
    return delay_ms > 0 && base_earlier(delay_ms, link->beacon_ms - moved_ms) <
                               recent_ms(link) + (uint64_t)SHARERS * large_ms;
}

bool shard_link_has_queue(const struct shard_link *link)
{
    return queue_moves(link, link->delay_ms, link->seen_ms, link->large_ms) ||
           queue_moves(link, link->sent_delay_ms, link->confirmed_ms,
                       wire_bulk_ms(&link->large, link->beacon_ms));
}

/* They were sent after the last pulse that has arrived. The arrival of another message proves nothing: it may have
 * waited just as long, as the first of two large entries. */
uint32_t shard_link_stuck_ms(const struct shard_link *link, uint64_t now_ms)
{
    if (!shard_link_is_behind(link) || link->pulse_sent_ms == 0)
        return 0;
    return (uint32_t)base_earlier(now_ms - link->pulse_ms + link->late_ms, BASE_DELAY_MS_MAX);
}

/* Without room, the newest mark stands for this message too. That overstates the delay, at most twofold. */
static void mark(struct shard_link *link, uint64_t number, uint64_t now_ms)
{
    uint32_t count = link->mark_count;
    if (number <= link->taken || (count > 0 && number <= link->marks[count - 1].number))
        return;
    if (count == SHARD_LINK_MARKS_MAX)
        link->marks[count - 1].number = number;
    else
        link->marks[link->mark_count++] = (struct shard_link_mark){number, now_ms};
}

uint32_t shard_link_heard(struct shard_link *link, uint32_t incarnation,
                          const Torc__Wire__Beacon *beacon, uint64_t now_ms)
{
    follow_incarnation(link, incarnation);
    mark(link, beacon->sent, now_ms);
    uint64_t overdue_ms = link->mark_count == 0 ? 0 : now_ms - link->marks[0].announced_ms;
    link->delay_ms = (uint32_t)base_earlier(overdue_ms, BASE_DELAY_MS_MAX);
    link->sent_delay_ms = beacon->delay_ms;
    link->beacon_ms = now_ms;
    link->large_ms = beacon->large_ms;
    if (link->seen != link->taken)
        link->seen_ms = now_ms;
    link->seen = link->taken;
    link->owes_answer |= beacon->asks;
    if (beacon->taken > link->confirmed && beacon->taken <= link->sent)
        confirm(link, beacon->taken, now_ms);
    uint64_t both_ms = (uint64_t)link->delay_ms + beacon->delay_ms;
    bool is_under_way = both_ms > 0 || link->mark_count > 0 || link->confirmed < link->bulk;
    if (link->bulk != 0 && (is_under_way || beacon->worst_ms > 0))
        link->asks_until_ms = now_ms + recent_ms(link);
    /* A message may have waited for an interval before a beacon announced it. So the first beacon counts already:
     * on a network whose switches have long queues, the second one may come too late. */
    return is_under_way ? (uint32_t)base_earlier(both_ms + link->interval_ms, BASE_DELAY_MS_MAX)
                        : 0;
}

uint32_t shard_link_pulse_heard(struct shard_link *link, const Torc__Wire__Pulse *pulse,
                                uint64_t now_ms)
{
    uint64_t sent_ms = pulse->sent_ms;
    if (sent_ms <= link->pulse_sent_ms)
        return 0;
    uint64_t waited_ms = now_ms - link->pulse_ms, paused_ms = sent_ms - link->pulse_sent_ms;
    uint64_t ms = link->late_ms + waited_ms;
    ms -= base_earlier(ms, paused_ms);
    ms -= base_earlier(ms, paused_ms / LINK_LATE_FADES_DIVISOR);
    /* One way takes no longer than the round trip. Any further lateness comes from the clocks. */
    if (pulse->echo_ms != 0)
        ms = base_earlier(ms, now_ms - base_earlier(now_ms, pulse->echo_ms));
    link->late_ms = link->pulse_sent_ms == 0 ? 0 : (uint32_t)base_earlier(ms, BASE_DELAY_MS_MAX);
    link->pulse_sent_ms = sent_ms;
    link->pulse_ms = now_ms;
    return link->late_ms;
}

static bool asks(const struct shard_link *link, uint64_t at_ms)
{
    return (link->confirmed < link->bulk || at_ms < link->asks_until_ms) &&
           at_ms - link->bulk_ms < BASE_DELAY_MS_MAX;
}

uint64_t shard_link_beacon_at(const struct shard_link *link, uint64_t now_ms)
{
    if (link->owes_answer)
        return now_ms;
    uint64_t at_ms = link->ask_at_ms > now_ms ? link->ask_at_ms : now_ms;
    return asks(link, at_ms) ? at_ms : BASE_NEVER;
}

Torc__Wire__Beacon shard_link_beacon(struct shard_link *link, uint64_t now_ms)
{
    Torc__Wire__Beacon beacon = TORC__WIRE__BEACON__INIT;
    beacon.sent = link->sent;
    beacon.taken = link->taken;
    beacon.large_ms = wire_bulk_ms(&link->large, now_ms);
    /* If the peer's beacons no longer arrive, its link is broken, not slow. */
    beacon.delay_ms = now_ms - link->beacon_ms < recent_ms(link) ? link->delay_ms : 0;
    beacon.asks = now_ms >= link->ask_at_ms && asks(link, now_ms);
    if (beacon.asks)
        link->ask_at_ms = now_ms + link->interval_ms;
    link->owes_answer = false;
    return beacon;
}

/* Small beacons pass a link with a wrong MTU, and would keep a leader in office whose entries never arrive. TCP keeps
 * the order, so one lost beacon holds up all later ones. A peer that does not answer needs no such test. */
size_t shard_link_padding(struct shard_link *link, uint64_t now_ms)
{
    if (link->confirmed == link->sent || now_ms < link->pad_at_ms ||
        now_ms - link->beacon_ms >= recent_ms(link))
        return 0;
    link->pad_at_ms = now_ms + LINK_PAD_INTERVAL_MS;
    return SHARD_LINK_PADDING_SIZE;
}
