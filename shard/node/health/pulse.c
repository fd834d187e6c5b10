/*
 * Watches the peers with one small message per node, however many groups they share.
 *
 * Idle groups rest: their leaders send few heartbeats (docs/understand/consensus.md). The pulse
 * wakes them when a node falls silent, so they elect as quickly as busy groups. It also measures
 * round trips, tells each node how fast the others are (slowness.h), and tells a node that has
 * started the time.
 */
#include "lib/base/assert.h"
#include "shard/node/health/health_int.h"

enum { STRANGER_INTERVAL_MS = 1000 }; /* For peers that share no group with this node. */
/* Probes replace most old measurements before these make the node count as slow. */
enum { PROBE_INTERVAL_MS = SHARD_SLOW_HOLD_MS / SHARD_DELAYS_KEPT };

/* A multiple of the heartbeat interval, so that a pulse travels with the heartbeats. */
static uint32_t interval_ms(const struct node_core *node)
{
    const struct shard_timing *timing = &node->config.timing;
    return timing->heartbeat_interval_ms *
           (timing->election_timeout_ms / timing->heartbeat_interval_ms >= 6 ? 2 : 1);
}

/* ---- Resting groups ---- */

/* Wakes the groups that rest and depend on the peer. */
static void wake_groups(struct node_core *node, const struct node_peer *peer)
{
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        struct consensus_info info;
        if (replica->consensus == NULL)
            continue;
        shard_group_info(replica->consensus, &info);
        bool depends = info.role == CONSENSUS_LEADER
                           ? shard_group_member_on(replica->consensus, peer->id) != NULL
                           : info.leader_node == peer->id;
        if (info.resting && depends)
            node_tell_replica(
                node, replica,
                (struct consensus_event){.type = CONSENSUS_WAKE, .u.heard_ms = peer->heard_ms});
    }
}

void node_pulse_peer_heard(struct node_health *health, const struct node_peer *peer)
{
    struct node_peer_pulse *known = &node_peer_health(health, peer)->pulse;
    if (known->is_silent || known->incarnation != peer->incarnation) {
        wake_groups(health->node, peer);
        known->is_silent = false;
        known->incarnation = peer->incarnation;
        known->sent_ms = 0;
    }
}

/* ---- Measurements ---- */

void node_pulse_submitted(struct node_health *health, struct shard_log_batch *batch)
{
    struct node_core *node = health->node;
    batch->submitted_ms = node->now_ms;
    health->pulse.unstored_size += batch->bytes;
    if (health->pulse.unstored++ == 0)
        health->pulse.waits_since_ms = node->now_ms;
}

void node_pulse_stored(struct node_health *health, const struct shard_log_batch *batch)
{
    struct node_core *node = health->node;
    struct node_pulse *pulse = &health->pulse;
    TORC_ASSERT(pulse->unstored > 0);
    pulse->unstored--;
    pulse->waits_since_ms = node->now_ms;
    pulse->stored++;
    pulse->stored_ms += shard_disk_delay_ms(node->now_ms - batch->submitted_ms, batch->bytes);
    pulse->unstored_size -= batch->bytes;
}

void node_pulse_heard(struct node_health *health, const struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse)
{
    struct node_core *node = health->node;
    struct node_peer_pulse *known = &node_peer_health(health, peer)->pulse;
    known->sent_ms = pulse->sent_ms;
    known->arrived_ms = node->now_ms;
    known->disk_ms = pulse->disk_ms;
    known->link_ms = pulse->link_ms;
    const struct shard_clock_pulse told = {.node = peer->id,
                                           .time_ms = pulse->time_ms,
                                           .sent_after_ms = pulse->echo_ms,
                                           .is_overtaken = shard_link_is_behind(&peer->link)};
    shard_clocks_told(&node->clocks, &told, node->now_ms);
    if (pulse->echo_ms != 0)
        shard_delays_add(&known->trips,
                         node->now_ms > pulse->echo_ms ? node->now_ms - pulse->echo_ms : 0);
}

/* Whether bulk has lately filled a link of this node or of a peer. Times behind bulk say nothing about which
 * node should lead: the bulk would follow the leader. */
static bool is_queued(const struct node_core *node)
{
    return node->turn.delay.ms != 0 &&
           node->now_ms - node->turn.delay.at_ms < (uint64_t)SHARD_DELAYS_KEPT * interval_ms(node);
}

/* A link that is too narrow for small messages has a queue too. Its node must hand its shards over. */
static bool is_behind_own_bulk(const struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count && is_queued(node); i++) {
        if (shard_link_has_sent_much(&node->peers[i].link, node->now_ms))
            return true;
    }
    return false;
}

/* Few batches are stored during a large write, and the median would keep their times long after it. */
static void sync_note(struct node_health *health, uint64_t ms)
{
    if (!is_queued(health->node) || ms >= SHARD_STALLED_MARGIN_MS)
        shard_delays_add(&health->pulse.syncs, ms);
}

static void measure(struct node_health *health)
{
    struct node_core *node = health->node;
    struct node_pulse *pulse = &health->pulse;
    uint64_t waited_ms =
        pulse->unstored == 0
            ? 0
            : shard_disk_delay_ms(node->now_ms - pulse->waits_since_ms, pulse->unstored_size);
    if (pulse->stored > 0)
        sync_note(health, pulse->stored_ms / pulse->stored);
    else if (waited_ms > pulse->disk_ms)
        sync_note(health, waited_ms); /* A disk that hangs reports nothing. */
    pulse->stored = pulse->stored_ms = 0;
    pulse->disk_ms = shard_median(pulse->syncs.ms, SHARD_DELAYS_KEPT);

    uint32_t trips[CLUSTER_MAP_NODES_MAX], count = 0;
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer_pulse *known = &health->peers[i].pulse;
        if (node->peers[i].shares_group && !known->is_silent)
            trips[count++] = shard_median(known->trips.ms, SHARD_DELAYS_KEPT);
    }
    pulse->link_ms = shard_median(trips, count);
}

/* An idle node writes nothing, so its last slow syncs would count for ever. If they just expired, leaders would
 * return to a disk that is still slow. So the node repeats a record, and measures that write. */
static void probe_disk(struct node_health *health)
{
    struct node_core *node = health->node;
    const struct node_pulse *pulse = &health->pulse;
    if (pulse->disk_ms == 0 || pulse->unstored > 0 ||
        node->now_ms - pulse->waits_since_ms < PROBE_INTERVAL_MS)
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

/* ---- The turn ---- */

/* Syncs behind the store's own work count as no longer than the peer's. That ends when they endanger the deadlines
 * of writes, or when they stay long: an equal peer would have had the same work by then. */
static uint32_t compared_disk_ms(const struct node_health *health, struct node_peer_pulse *peer)
{
    enum { BRIEF_MS = 15000, BRIEF_SYNC_MS_MAX = 2000, LASTING_SYNC_MS_MAX = 100 };
    const struct node_core *node = health->node;
    uint32_t own_ms = health->pulse.disk_ms;
    if (own_ms <= peer->disk_ms || node->now_ms >= node->limits.contended_until_ms) {
        peer->contended_from_ms = node->now_ms;
        return own_ms;
    }
    bool is_brief = node->now_ms - peer->contended_from_ms < BRIEF_MS;
    return own_ms < (is_brief ? BRIEF_SYNC_MS_MAX : LASTING_SYNC_MS_MAX) ? peer->disk_ms : own_ms;
}

static void watch(struct node_health *health, const struct node_peer *peer)
{
    struct node_core *node = health->node;
    struct node_peer_pulse *pulse = &node_peer_health(health, peer)->pulse;
    uint32_t silence_ms = node->config.timing.election_timeout_ms - interval_ms(node) / 2;
    if (!pulse->is_silent && peer->shares_group && node->now_ms - peer->heard_ms >= silence_ms) {
        pulse->is_silent = true;
        wake_groups(node, peer);
    }
    uint64_t own_ms = (uint64_t)compared_disk_ms(health, pulse) +
                      (health->pulse.ignores_links ? 0 : health->pulse.link_ms);
    uint64_t peer_ms =
        (uint64_t)pulse->disk_ms + (health->pulse.ignores_links ? 0 : pulse->link_ms);
    bool compares = node->config.slow_handover && peer->shares_group && !pulse->is_silent &&
                    pulse->sent_ms != 0;
    pulse->is_faster =
        shard_slowness_compare(&pulse->slowness, own_ms, compares ? peer_ms : own_ms, node->now_ms);
}

static void send_pulse(struct node_health *health, struct node_peer *peer)
{
    struct node_core *node = health->node;
    const struct node_peer_pulse *known = &node_peer_health(health, peer)->pulse;
    Torc__Wire__Pulse pulse = TORC__WIRE__PULSE__INIT;
    pulse.sent_ms = node->now_ms;
    if (known->sent_ms != 0)
        pulse.echo_ms = known->sent_ms + shard_clocks_held_ms(&node->clocks, peer->id,
                                                              node->now_ms - known->arrived_ms);
    pulse.disk_ms = health->pulse.disk_ms;
    pulse.link_ms = health->pulse.link_ms;
    pulse.share = node->limits.share;
    node_queue_pulse(peer, &pulse);
}

uint64_t node_pulse_turn(struct node_health *health)
{
    struct node_core *node = health->node;
    struct node_pulse *pulse = &health->pulse;
    if (node->now_ms >= pulse->at_ms) {
        uint32_t turn_ms =
            interval_ms(node) < STRANGER_INTERVAL_MS ? interval_ms(node) : STRANGER_INTERVAL_MS;
        pulse->at_ms = node_next_tick(node, turn_ms);
        shard_clocks_expect_turns(&node->clocks, turn_ms);
        bool to_all = node->now_ms >= pulse->to_all_at_ms;
        if (to_all)
            pulse->to_all_at_ms = node_next_tick(node, STRANGER_INTERVAL_MS);
        measure(health);
        bool is_slower = false;
        pulse->is_slow = false;
        pulse->ignores_links = is_behind_own_bulk(node);
        for (size_t i = 0; i < node->peer_count; i++) {
            struct node_peer *peer = &node->peers[i];
            watch(health, peer);
            pulse->is_slow |= health->peers[i].pulse.is_faster;
            is_slower |= health->peers[i].pulse.slowness.slower > 0;
            if (to_all || peer->shares_group)
                send_pulse(health, peer);
        }
        if (is_slower)
            probe_disk(health);
    }
    return pulse->at_ms;
}

struct shard_speed node_speed(const struct node_health *health)
{
    const struct node_pulse *pulse = &health->pulse;
    return (struct shard_speed){
        .disk_ms = pulse->disk_ms, .link_ms = pulse->link_ms, .is_slow = pulse->is_slow};
}
