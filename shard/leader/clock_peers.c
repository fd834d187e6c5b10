/*
 * shard/leader/clock_peers -- checks this node's monotonic clock against the time of other machines
 * (docs/understand/time.md#a-monotonic-clock-that-is-wrong).
 *
 * The nodes' time runs on the monotonic clock, which may jump, run fast or stand still. The limit keeps stamps safe:
 * it comes from the readings of other machines, and no clock of this machine advances it. The other rules only
 * restore a time with which the node can set expiries again.
 */
#include "shard/leader/clock_int.h"

enum {
    NOISE_MS = 200,    /* Scheduling and short queues explain a difference of this size. */
    SILENCE_MS = 1500, /* Each peer sends at least one pulse per second. */
    LEAP_MS = 700,     /* A pause must be so much longer than a step that a peer may overlook. */
    STEADY_MS = 300,   /* For so long a peer's lead must stay the same before the node adopts it. */
};

static bool is_near(int64_t a_ms, int64_t b_ms, int64_t most_ms)
{
    return a_ms - b_ms <= most_ms && b_ms - a_ms <= most_ms;
}

struct shard_clock_peer *clock_peers_find(struct shard_clocks *clocks, uint32_t node)
{
    for (uint32_t i = 0; i < clocks->peer_count; i++) {
        if (clocks->peers[i].node == node)
            return &clocks->peers[i];
    }
    return NULL;
}

/* ---- Steps. The process was suspended, or the clock has jumped: only a peer can tell which. ---- */

void shard_clocks_expect_turns(struct shard_clocks *clocks, uint32_t interval_ms)
{
    clocks->turn_interval_ms = interval_ms;
}

static uint64_t step_ms_of(const struct shard_clocks *clocks, uint64_t now_ms)
{
    bool is_step = is_checked(clocks) && clocks->updated_ms != 0 &&
                   now_ms > clocks->updated_ms + clocks->turn_interval_ms + NOISE_MS;
    return is_step ? now_ms - clocks->updated_ms : 0;
}

void clock_peers_tick(struct shard_clocks *clocks, uint64_t now_ms)
{
    uint64_t step_ms = step_ms_of(clocks, now_ms);
    if (step_ms == 0)
        return;
    clocks->stepped_ms += step_ms;
    /* Samples and the floor are offsets to the monotonic clock, so they would vote for its jump. */
    clocks->stood_ms = now_ms;
    clocks->floor_offset_ms -= (int64_t)step_ms;
    if (clocks->alone_at_ms > clocks->updated_ms)
        clocks->alone_at_ms += step_ms;
}

bool clock_peers_doubt_step(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return clocks->stepped_ms + step_ms_of(clocks, now_ms) > NOISE_MS;
}

/* ---- Gaps. The wall clock has jumped ahead, or the monotonic clock has stood still while the machine was paused. After a
 * pause the time is behind, and a peer that starts would take it. So the node lacks the time until a peer is not ahead. ---- */

void clock_peers_watch_gap(struct shard_clocks *clocks, const struct shard_clock_sample *own)
{
    if (!clocks->is_known)
        return;
    for (uint32_t i = 0; i < clocks->count; i++) {
        if (clocks->samples[i].node == own->node &&
            own->offset_ms > clocks->samples[i].offset_ms + SHARD_CLOCK_ERROR_MS)
            clocks->gap_ms = own->heard_ms;
    }
}

/* A pulse may have waited through this pause or a later one, and then it is as far behind as this node. So only the latest
 * time that the peer can have counts. */
static void clear_gap(struct shard_clocks *clocks, uint64_t reading_ms, uint64_t sent_after_ms,
                      uint64_t now_ms)
{
    if (now_ms >= clocks->gap_ms + NOISE_MS && sent_after_ms >= clocks->gap_ms &&
        offset_of(reading_ms, sent_after_ms) <= clocks->offset_ms + SHARD_CLOCK_ERROR_MS)
        clocks->gap_ms = 0;
}

/* ---- The limit ---- */

bool shard_clocks_is_cut_off(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return clocks->is_known && now_ms >= clocks->alone_at_ms;
}

bool shard_clocks_may_be_cut_off(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return clocks->is_known &&
           now_ms + SILENCE_MS >= clocks->alone_at_ms + clocks->turn_interval_ms + NOISE_MS;
}

/* Returns the peer's time when it sent its newest message. A peer that tells no time may have restarted with a corrected
 * wall clock, so the reading is then at least that clock. */
static uint64_t reading_ms_of(const struct shard_clock_peer *peer)
{
    return time_of(peer->tells_time || peer->skew_ms > 0 ? peer->skew_ms : 0, peer->wall_ms);
}

/* The same without an error that the peer may have taken from a fast machine at its start. Such an error is less than
 * AGREE_MS, so a larger skew means that the peer's wall clock is wrong. */
static uint64_t wall_reading_ms_of(const struct shard_clock_peer *peer)
{
    return peer->skew_ms > 0 && peer->skew_ms <= AGREE_MS ? peer->wall_ms : reading_ms_of(peer);
}

void clock_peers_confirm(struct shard_clocks *clocks, const struct shard_clock_peer *peer,
                         uint64_t own_ms, uint64_t now_ms)
{
    struct shard_clock_lead *lead = &clocks->lead;
    if (peer != NULL && peer->machine != clocks->machine) {
        uint64_t reading_ms = reading_ms_of(peer);
        clocks->alone_at_ms = now_ms + SILENCE_MS;
        if (reading_ms > clocks->confirmed_ms)
            clocks->confirmed_ms = reading_ms;
        if (wall_reading_ms_of(peer) > clocks->wall_confirmed_ms)
            clocks->wall_confirmed_ms = wall_reading_ms_of(peer);
        /* The first messages may have waited through a pause of this machine. */
        if (peer->machine != lead->machine && now_ms >= lead->since_ms + NOISE_MS &&
            now_ms < lead->until_ms && offset_of(reading_ms, now_ms) < lead->offset_ms - LEAP_MS)
            lead->refuted_until_ms = now_ms + SILENCE_MS;
    }
    bool trusts_itself =
        !is_checked(clocks) || (clocks->serves_alone && now_ms >= clocks->alone_at_ms);
    if (trusts_itself || clocks->machine_count < 3)
        clocks->gap_ms = 0;
    if (trusts_itself || clocks->confirmed_ms > own_ms)
        clocks->confirmed_ms = own_ms;
    if (trusts_itself || clocks->wall_confirmed_ms > own_ms)
        clocks->wall_confirmed_ms = own_ms;
    if (clocks->stepped_ms > own_ms - clocks->confirmed_ms)
        clocks->stepped_ms = own_ms - clocks->confirmed_ms;
}

/* ---- This node is ahead ---- */

/* Takes back as much of the unconfirmed steps as the peer has not seen pass. */
static void undo_steps(struct shard_clocks *clocks, const struct shard_clock_peer *peer)
{
    int64_t ahead_ms = clocks->offset_ms - peer->latest_offset_ms;
    if (ahead_ms <= 0)
        return;
    uint64_t back_ms =
        (uint64_t)ahead_ms < clocks->stepped_ms ? (uint64_t)ahead_ms : clocks->stepped_ms;
    clocks->offset_ms -= (int64_t)back_ms;
    clocks->stepped_ms -= back_ms;
}

/* A clock that runs fast shows no step. One peer cannot prove it wrong, since that peer may have lost time. Two can. */
static void follow_two_machines(struct shard_clocks *clocks, const struct shard_clock_peer *peer,
                                uint64_t now_ms)
{
    int64_t latest_ms = peer->latest_offset_ms;
    bool has_second = false;
    for (uint32_t i = 0; i < clocks->peer_count; i++) {
        const struct shard_clock_peer *other = &clocks->peers[i];
        if (other->compared_ms == 0 || other->compared_ms + SHARD_CLOCK_AGE_MAX_MS < now_ms)
            continue;
        has_second |= other->machine != peer->machine && other->compared_ms >= clocks->stood_ms;
        latest_ms = other->latest_offset_ms > latest_ms ? other->latest_offset_ms : latest_ms;
    }
    if (has_second && clocks->offset_ms > latest_ms + NOISE_MS)
        clocks->offset_ms = latest_ms;
}

/* ---- A peer is ahead ---- */

static void note_lead(struct shard_clocks *clocks, const struct shard_clock_peer *peer,
                      int64_t offset_ms, uint64_t now_ms)
{
    struct shard_clock_lead *lead = &clocks->lead;
    if (offset_ms > clocks->offset_ms + LEAP_MS) {
        if (now_ms >= lead->until_ms)
            *lead = (struct shard_clock_lead){.since_ms = now_ms};
        lead->until_ms = now_ms + SILENCE_MS;
        lead->machine = peer->machine;
    }
    if (lead->machine == peer->machine)
        lead->offset_ms = offset_ms;
}

static bool is_lead_open(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return now_ms < clocks->lead.until_ms && now_ms >= clocks->lead.refuted_until_ms;
}

bool clock_peers_dispute(const struct shard_clocks *clocks, uint64_t now_ms)
{
    return is_lead_open(clocks, now_ms) &&
           clocks->lead.offset_ms > clocks->offset_ms + SHARD_CLOCK_ERROR_MS;
}

/* If this machine was paused with its clocks, it sees a peer gain the whole pause in one round trip, without a silence
 * before, and gain nothing afterwards. A fast peer gains in each round trip, and a peer that has jumped tells no time. */
static void note_leap(const struct shard_clocks *clocks, struct shard_clock_peer *peer,
                      int64_t latest_ms, uint64_t now_ms)
{
    if (now_ms > peer->compared_ms + SILENCE_MS && peer->compared_ms != 0)
        peer->unsteady_until_ms = now_ms + SILENCE_MS;
    if (peer->compared_ms != 0 && now_ms >= peer->unsteady_until_ms &&
        is_near(peer->latest_offset_ms, clocks->offset_ms, SHARD_CLOCK_ERROR_MS) &&
        latest_ms > peer->latest_offset_ms + clocks->turn_interval_ms + NOISE_MS + LEAP_MS &&
        now_ms <= clocks->lead.since_ms + SILENCE_MS) {
        peer->leap_ms = now_ms;
        peer->leap_offset_ms = latest_ms;
    }
}

static void catch_up(struct shard_clocks *clocks, const struct shard_clock_peer *peer,
                     int64_t offset_ms, uint64_t now_ms)
{
    if (peer->leap_ms == 0 || now_ms < peer->leap_ms + STEADY_MS ||
        now_ms > peer->leap_ms + STEADY_MS + SILENCE_MS || !is_lead_open(clocks, now_ms) ||
        offset_ms <= clocks->offset_ms || offset_ms < peer->leap_offset_ms - LEAP_MS)
        return;
    clocks->offset_ms = offset_ms;
    clocks->stood_ms = now_ms;
}

/* ---- Pulses ---- */

void clock_peers_compare(struct shard_clocks *clocks, struct shard_clock_peer *peer,
                         const struct shard_clock_pulse *pulse, bool is_outvoted, uint64_t now_ms)
{
    peer->tells_time = pulse->time_ms != 0;
    if (pulse->is_overtaken || peer->machine == clocks->machine)
        return;
    clear_gap(clocks, peer->tells_time ? pulse->time_ms : reading_ms_of(peer), pulse->sent_after_ms,
              now_ms);
    if (!peer->tells_time)
        return;
    peer->skew_ms = offset_of(pulse->time_ms, peer->wall_ms);
    if (!clocks->is_known || pulse->sent_after_ms == 0 || pulse->sent_after_ms > BASE_HLC_MS_MAX)
        return;
    /* However long the pulse has waited, the peer's time lies between these two. */
    int64_t earliest_ms = offset_of(pulse->time_ms, now_ms);
    int64_t latest_ms = offset_of(pulse->time_ms, pulse->sent_after_ms);
    if (!is_outvoted)
        note_lead(clocks, peer, earliest_ms, now_ms);
    note_leap(clocks, peer, latest_ms, now_ms);
    /* A peer that gains more runs fast. Its lead may fall to that of the leap again when it corrects its time. */
    if (earliest_ms > peer->leap_offset_ms + NOISE_MS / 2)
        peer->leap_ms = 0;
    peer->latest_offset_ms = latest_ms;
    peer->compared_ms = now_ms;
    if (earliest_ms > latest_ms + NOISE_MS) /* One of the clocks was wrong in this round trip. */
        return;
    undo_steps(clocks, peer);
    follow_two_machines(clocks, peer, now_ms);
    if (!is_outvoted)
        catch_up(clocks, peer, earliest_ms, now_ms);
}

uint64_t shard_clocks_held_ms(struct shard_clocks *clocks, uint32_t node, uint64_t measured_ms)
{
    const struct shard_clock_peer *peer = clock_peers_find(clocks, node);
    int64_t back_ms = peer == NULL ? 0 : peer->own_offset_ms - clocks->offset_ms;
    if (back_ms <= NOISE_MS)
        return measured_ms;
    return (uint64_t)back_ms < measured_ms ? measured_ms - (uint64_t)back_ms : 0;
}
