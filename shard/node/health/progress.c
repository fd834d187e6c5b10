/*
 * Compares the waits of this node (waits.c) with those of its peers, and marks the node as slow (slowness.h).
 *
 * A node without work has no waits, however slow its disk is. So while a node looks slower than a peer, both *probe*
 * their disks with work of their own.
 */
#include "shard/node/health/health_int.h"

/* Probes replace most old measurements before these make the node count as slow. */
enum { PROBE_INTERVAL_MS = SHARD_SLOW_HOLD_MS / SHARD_DELAYS_KEPT };
enum { CAUSE_KEPT_MS = 7000 }; /* Longer than a mark outlasts its last stall. */

/* ---- Probes ---- */

static void want_probes(struct node_health *health, enum shard_slow_cause cause)
{
    health->progress.probes_until_ms[cause] =
        health->node->now_ms + 2 * (uint64_t)health->pulse.tick_ms;
}

static bool wants_probes(const struct node_health *health, enum shard_slow_cause cause)
{
    return health->node->now_ms < health->progress.probes_until_ms[cause];
}

/* Repeats a record, if the log has been idle for this time. */
static void probe_log(struct node_health *health, uint32_t idle_ms)
{
    struct node_core *node = health->node;
    if (health->waits.unstored > 0 || node->now_ms - health->waits.waits_since_ms < idle_ms)
        return;
    for (size_t i = 0; i < node->replica_count; i++) {
        const struct node_replica *replica = node->replicas[i];
        if (replica->state == NODE_REPLICA_RUNNING && !replica->is_stopped &&
            shard_group_log_mark(replica->consensus, node->turn.log)) {
            /* Only a trim lets the log reuse the segments that these records fill. */
            node_trim(node, replica->group, 0 /* slot */);
            return;
        }
    }
}

/* ---- Pulses ---- */

/* Whether this pulse ends a long gap in the pulses of a running peer, and that gap is likely to recur. */
static bool relapses(struct node_peer_progress *known, const struct node_peer *peer,
                     const Torc__Wire__Pulse *pulse, uint64_t now_ms)
{
    if (known->incarnation != peer->incarnation || pulse->sent_ms < known->sent_ms + NODE_SILENT_MS)
        return false;
    bool is_second = now_ms < known->relapses_until_ms;
    known->relapses_until_ms = now_ms + 2 * (uint64_t)SHARD_SLOW_MEMORY_MS_MAX;
    return is_second || known->is_stuck;
}

void node_progress_heard(struct node_health *health, const struct node_peer *peer,
                         const Torc__Wire__Pulse *pulse)
{
    uint64_t now_ms = health->node->now_ms;
    struct node_peer_progress *known = &node_peer_health(health, peer)->progress;
    /* A leader whose messages are stuck loses its shards by elections, and may never count as slow. */
    if (relapses(known, peer, pulse, now_ms) || pulse->is_slow)
        shard_slowness_blame_peer(&known->slowness, now_ms);
    known->is_stuck = false;
    known->incarnation = peer->incarnation;
    known->sent_ms = pulse->sent_ms;
    known->disk_ms = pulse->disk_ms;
    known->link_ms = pulse->link_ms;
    known->wait_ms = pulse->wait_ms;
    if (pulse->probe < SHARD_SLOW_CAUSES)
        want_probes(health, (enum shard_slow_cause)pulse->probe);
}

void node_progress_tell(const struct node_health *health, const struct node_peer *peer,
                        Torc__Wire__Pulse *pulse)
{
    pulse->disk_ms = health->waits.disk_ms;
    pulse->link_ms = health->waits.link_ms;
    pulse->wait_ms = health->waits.reported_ms + 1;
    pulse->is_slow = health->progress.is_slow;
    if (node_peer_health(health, peer)->progress.slowness.is_suspect)
        pulse->probe = health->progress.stall.cause;
}

/* ---- The mark ---- */

/* A wait that the peer has not reported counts as no shorter than this node's. */
static bool is_faster(struct node_health *health, const struct node_peer *peer)
{
    const struct node_core *node = health->node;
    const struct node_waits *waits = &health->waits;
    const struct node_peer_pulse *pulse = &node_peer_health(health, peer)->pulse;
    struct node_peer_progress *known = &node_peer_health(health, peer)->progress;
    struct shard_waits own = {.usual_ms = node_waits_compared_disk_ms(health, known),
                              .longest_ms = waits->longest.ms,
                              .long_turns_ms = base_long_turns_within(
                                  &node->long_turns, known->slowness.since_ms, node->now_ms),
                              .continues = waits->longest.continues};
    /* Any busy disk is slower than an idle one. So a peer that stores the same bulk must be faster first. */
    if (!health->progress.is_slow && waits->disk_ms < SHARD_STALLED_MARGIN_MS &&
        node_waits_lacks_bulk(health, peer)) {
        own.usual_ms = base_earlier(own.usual_ms, known->disk_ms);
        if (waits->longest.cause == SHARD_SLOW_SYNC)
            own.longest_ms = 0;
    }
    own.usual_ms += waits->ignores_links ? 0 : waits->link_ms;
    struct shard_waits other = {.usual_ms = own.usual_ms, .longest_ms = UINT32_MAX};
    bool compares = node->config.slow_handover && peer->shares_group;
    if (compares && !pulse->is_silent && pulse->sent_ms != 0)
        other.usual_ms = (uint64_t)known->disk_ms + (waits->ignores_links ? 0 : known->link_ms);
    /* A short silence of the peer may be a stall of this node's own links. */
    if (compares && known->wait_ms != 0 && node->now_ms - pulse->arrived_ms < NODE_SILENT_MS)
        other.longest_ms = known->wait_ms - 1;
    return shard_slowness_compare(&known->slowness, own, other, node->now_ms);
}

void node_progress_tick(struct node_health *health)
{
    const struct node_core *node = health->node;
    struct node_progress *progress = &health->progress;
    if (node->now_ms >= progress->stall_until_ms)
        progress->stall = (struct node_wait){.cause = SHARD_SLOW_NONE};
    const struct node_wait *longest = &health->waits.longest;
    if (longest->ms > progress->stall.ms)
        progress->stall = *longest;
    if (longest->cause == progress->stall.cause)
        progress->stall_until_ms = node->now_ms + CAUSE_KEPT_MS;

    /* The comparisons read the mark of the last tick, so the mark changes only after them. */
    bool is_slow = false, is_usually_slower = false;
    for (size_t i = 0; i < node->peer_count; i++) {
        struct node_peer_progress *peer = &health->peers[i].progress;
        peer->is_faster = is_faster(health, &node->peers[i]);
        peer->is_stuck |= shard_link_stuck_ms(&node->peers[i].link, node->now_ms) >= NODE_SILENT_MS;
        is_slow |= peer->is_faster;
        is_usually_slower |= peer->slowness.slower > 0;
        if (peer->slowness.is_suspect)
            want_probes(health, progress->stall.cause);
    }
    progress->is_slow = is_slow;
    if (wants_probes(health, SHARD_SLOW_SYNC))
        probe_log(health, SHARD_STALL_MARGIN_MS / 2);
    else if (is_usually_slower && health->waits.disk_ms > 0)
        probe_log(health, PROBE_INTERVAL_MS);
}

struct shard_speed node_speed(const struct node_health *health)
{
    static const char *const names[SHARD_SLOW_CAUSES] = {[SHARD_SLOW_SYNC] = "sync",
                                                         [SHARD_SLOW_READ] = "read",
                                                         [SHARD_SLOW_APPLY] = "apply",
                                                         [SHARD_SLOW_LINK] = "link",
                                                         [SHARD_SLOW_CPU] = "cpu"};
    struct shard_speed speed = {.disk_ms = health->waits.disk_ms,
                                .link_ms = health->waits.link_ms,
                                .is_slow = health->progress.is_slow,
                                .wants_read = wants_probes(health, SHARD_SLOW_READ)};
    if (!speed.is_slow)
        return speed;
    struct node_wait worst = {.cause = SHARD_SLOW_NONE};
    for (size_t i = 0; i < health->peer_count; i++) {
        /* A stall that the peers have had too is not the cause. */
        if (health->peers[i].progress.slowness.is_suspect)
            worst = health->progress.stall;
    }
    if (speed.disk_ms >= worst.ms)
        worst = (struct node_wait){.cause = SHARD_SLOW_SYNC, .ms = speed.disk_ms};
    if (speed.link_ms > worst.ms)
        worst = (struct node_wait){.cause = SHARD_SLOW_LINK, .ms = speed.link_ms};
    speed.cause = names[worst.cause];
    speed.wait_ms = worst.ms;
    return speed;
}
