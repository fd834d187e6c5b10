/*
 * Watches the peers with one small message per node, however many groups they share.
 *
 * Idle groups rest: their leaders send few heartbeats (docs/understand/consensus.md). The pulse
 * wakes them when a node falls silent, so they elect as quickly as busy groups. It also measures
 * round trips, tells each node how fast the others are (progress.c), and which nodes the sender
 * hears (links.c), and tells a node that has started the time.
 */
#include "shard/node/health/health_int.h"

enum { STRANGER_INTERVAL_MS = 1000 }; /* For peers that share no group with this node. */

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

static void watch(struct node_health *health, const struct node_peer *peer)
{
    struct node_core *node = health->node;
    struct node_peer_pulse *pulse = &node_peer_health(health, peer)->pulse;
    uint32_t silence_ms = node->config.timing.election_timeout_ms - interval_ms(node) / 2;
    if (!pulse->is_silent && peer->shares_group && node->now_ms - peer->heard_ms >= silence_ms) {
        pulse->is_silent = true;
        wake_groups(node, peer);
    }
}

/* ---- Pulses ---- */

void node_pulse_heard(struct node_health *health, const struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse)
{
    struct node_core *node = health->node;
    struct node_peer_pulse *known = &node_peer_health(health, peer)->pulse;
    known->sent_ms = pulse->sent_ms;
    known->arrived_ms = node->now_ms;
    const struct shard_clock_pulse told = {.node = peer->id,
                                           .time_ms = pulse->time_ms,
                                           .sent_after_ms = pulse->echo_ms,
                                           .is_overtaken = shard_link_came_late(&peer->link)};
    shard_clocks_told(&node->clocks, &told, node->now_ms);
    node_links_take_pulse(health, peer, pulse);
    node_waits_heard(health, peer, pulse);
    node_progress_heard(health, peer, pulse);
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
    uint64_t unheard_ms = node->now_ms - known->arrived_ms;
    if (known->arrived_ms != 0 && peer->shares_group &&
        unheard_ms > (uint64_t)health->pulse.tick_ms * 3 / 2)
        pulse.unheard_ms = (uint32_t)base_earlier(unheard_ms, UINT32_MAX);
    node_links_tell(health, &pulse);
    node_progress_tell(health, peer, &pulse);
    pulse.share = node->limits.share;
    node_queue_pulse(peer, &pulse);
}

static void tick(struct node_health *health)
{
    struct node_core *node = health->node;
    struct node_pulse *pulse = &health->pulse;
    pulse->tick_ms = (uint32_t)base_earlier(interval_ms(node), STRANGER_INTERVAL_MS);
    node_waits_tick(health);
    pulse->at_ms = node_next_tick(node, pulse->tick_ms);
    shard_clocks_expect_turns(&node->clocks, pulse->tick_ms);
    bool to_all = node->now_ms >= pulse->to_all_at_ms;
    if (to_all)
        pulse->to_all_at_ms = node_next_tick(node, STRANGER_INTERVAL_MS);
    for (size_t i = 0; i < node->peer_count; i++)
        watch(health, &node->peers[i]);
    node_links_tick(health);
    node_progress_tick(health);
    for (size_t i = 0; i < node->peer_count; i++) {
        if (to_all || node->peers[i].shares_group)
            send_pulse(health, &node->peers[i]);
    }
}

uint64_t node_pulse_turn(struct node_health *health)
{
    if (health->node->now_ms >= health->pulse.at_ms)
        tick(health);
    health->pulse.turn_ms = health->node->now_ms;
    return health->pulse.at_ms;
}
