/*
 * Watches the peers with one small message per node, however many groups they share.
 *
 * Idle groups rest: their leaders send few heartbeats (docs/understand/consensus.md). The pulse
 * wakes them when a node falls silent, so they elect as quickly as busy groups. It also measures
 * round trips, tells each node how fast the others are (slowness.h), and tells a node that has
 * started the time.
 */
#include "base/assert.h"
#include "shard/node/node_int.h"

enum { STRANGER_INTERVAL_MS = 1000 }; /* For peers that share no group with this node. */

/* A multiple of the heartbeat interval, so that a pulse travels with the heartbeats. */
static uint32_t interval_ms(const struct shard_node *node)
{
    const struct shard_timing *timing = &node->config.timing;
    return timing->heartbeat_interval_ms *
           (timing->election_timeout_ms / timing->heartbeat_interval_ms >= 6 ? 2 : 1);
}

/* ---- Resting groups ---- */

/* Wakes the groups that rest and depend on the peer. */
static void wake_groups(struct shard_node *node, const struct node_peer *peer)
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

void node_peer_heard(struct shard_node *node, struct node_peer *peer)
{
    if (peer->pulse.is_silent || peer->pulse.incarnation != peer->incarnation) {
        wake_groups(node, peer);
        peer->pulse.is_silent = false;
        peer->pulse.incarnation = peer->incarnation;
        peer->pulse.sent_ms = 0;
    }
    peer->heard_ms = node->now_ms;
}

/* ---- Measurements ---- */

void node_pulse_submitted(struct shard_node *node, struct shard_log_batch *batch)
{
    batch->submitted_ms = node->now_ms;
    if (node->pulse.unstored++ == 0)
        node->pulse.waits_since_ms = node->now_ms;
}

void node_pulse_stored(struct shard_node *node, const struct shard_log_batch *batch)
{
    struct node_pulse *pulse = &node->pulse;
    TORC_ASSERT(pulse->unstored > 0);
    pulse->unstored--;
    pulse->waits_since_ms = node->now_ms;
    pulse->stored++;
    pulse->stored_ms += node->now_ms - batch->submitted_ms;
}

void node_pulse_heard(struct shard_node *node, struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse)
{
    peer->pulse.sent_ms = pulse->sent_ms;
    peer->pulse.arrived_ms = node->now_ms;
    peer->pulse.cost_ms = (uint64_t)pulse->disk_ms + pulse->link_ms;
    shard_clocks_told(&node->clocks, (struct shard_times){pulse->time_ms, pulse->held_ms},
                      node->now_ms);
    if (pulse->echo_ms != 0)
        shard_delays_add(&peer->pulse.trips,
                         node->now_ms > pulse->echo_ms ? node->now_ms - pulse->echo_ms : 0);
}

static void measure(struct shard_node *node)
{
    struct node_pulse *pulse = &node->pulse;
    uint64_t waited_ms = pulse->unstored == 0 ? 0 : node->now_ms - pulse->waits_since_ms;
    if (pulse->stored > 0)
        shard_delays_add(&pulse->syncs, pulse->stored_ms / pulse->stored);
    else if (waited_ms > pulse->disk_ms)
        shard_delays_add(&pulse->syncs, waited_ms); /* A disk that hangs reports nothing. */
    pulse->stored = pulse->stored_ms = 0;
    pulse->disk_ms = shard_median(pulse->syncs.ms, SHARD_DELAYS_KEPT);

    uint32_t trips[CLUSTER_MAP_NODES_MAX], count = 0;
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer = &node->peers[i];
        if (peer->shares_group && !peer->pulse.is_silent)
            trips[count++] = shard_median(peer->pulse.trips.ms, SHARD_DELAYS_KEPT);
    }
    pulse->link_ms = shard_median(trips, count);
}

/* ---- The turn ---- */

static void watch(struct shard_node *node, struct node_peer *peer)
{
    struct node_peer_pulse *pulse = &peer->pulse;
    uint32_t silence_ms = node->config.timing.election_timeout_ms - interval_ms(node) / 2;
    if (!pulse->is_silent && peer->shares_group && node->now_ms - peer->heard_ms >= silence_ms) {
        pulse->is_silent = true;
        wake_groups(node, peer);
    }
    uint64_t own_ms = (uint64_t)node->pulse.disk_ms + node->pulse.link_ms;
    bool compares = peer->shares_group && !pulse->is_silent && pulse->sent_ms != 0;
    pulse->is_faster = shard_slowness_compare(&pulse->slowness, own_ms,
                                              compares ? pulse->cost_ms : own_ms, node->now_ms);
}

void node_pulse_send(struct shard_node *node, struct node_peer *peer)
{
    if (!peer->pulse.is_due)
        return;
    peer->pulse.is_due = false;
    Torc__Wire__Pulse pulse = TORC__WIRE__PULSE__INIT;
    pulse.sent_ms = node->now_ms;
    if (peer->pulse.sent_ms != 0)
        pulse.echo_ms = peer->pulse.sent_ms + (node->now_ms - peer->pulse.arrived_ms);
    pulse.disk_ms = node->pulse.disk_ms;
    pulse.link_ms = node->pulse.link_ms;
    struct shard_times times = shard_clocks_tell(&node->clocks, node->now_ms);
    pulse.time_ms = times.time_ms;
    pulse.held_ms = times.held_ms;
    shard_codec_outbox_add_pulse(peer->outbox, &pulse);
}

uint64_t node_pulse_turn(struct shard_node *node)
{
    struct node_pulse *pulse = &node->pulse;
    if (node->now_ms >= pulse->at_ms) {
        pulse->at_ms =
            node_next_tick(node, interval_ms(node) < STRANGER_INTERVAL_MS ? interval_ms(node)
                                                                          : STRANGER_INTERVAL_MS);
        bool to_all = node->now_ms >= pulse->to_all_at_ms;
        if (to_all)
            pulse->to_all_at_ms = node_next_tick(node, STRANGER_INTERVAL_MS);
        measure(node);
        pulse->is_slow = false;
        for (size_t i = 0; i < node->peer_count; i++) {
            struct node_peer *peer = &node->peers[i];
            watch(node, peer);
            pulse->is_slow |= peer->pulse.is_faster;
            peer->pulse.is_due = to_all || peer->shares_group;
        }
    }
    return pulse->at_ms;
}

bool shard_node_is_slow(const struct shard_node *node)
{
    return node->pulse.is_slow;
}
