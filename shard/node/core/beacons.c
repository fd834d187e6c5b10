/*
 * Sends and takes beacons (link.h), and tells the replicas how long their messages are queued, as beacons,
 * late pulses and long turns show it.
 */
#include "lib/base/hash.h"
#include "shard/node/core/core.h"

BASE_COUNTER(shard_node_counters, link_delays, "link_delays", TOTAL, "messages",
             "Beacons that have shown a queue on the link to another node. They rise while the "
             "network is the bottleneck.");

/* A resting group has long timeouts, so a short delay is not worth a turn of it. */
static void tell_replicas(struct node_core *node, uint32_t peer, uint32_t delay_ms)
{
    const struct consensus_event event = {.type = CONSENSUS_DELAYED, .u.delayed = {peer, delay_ms}};
    for (size_t i = 0; i < node->replica_count; i++) {
        struct node_replica *replica = node->replicas[i];
        struct consensus_info info;
        if (replica->consensus == NULL || replica->is_stopped)
            continue;
        shard_group_info(replica->consensus, &info);
        if ((!info.resting || delay_ms >= node->config.timing.rest_interval_ms) &&
            (info.leader_node == peer || shard_group_member_on(replica->consensus, peer) != NULL))
            node_tell_replica(node, replica, event);
    }
}

void node_handle_beacon(struct node_core *node, struct node_peer *peer,
                        const Torc__Wire__Beacon *beacon)
{
    uint32_t delay_ms = shard_link_heard(&peer->link, peer->incarnation, beacon, node->now_ms);
    if (beacon->worst_ms > 0)
        base_delay_note(&node->turn.delay, node->now_ms, beacon->worst_ms);
    /* A beacon that was queued itself shows too short a delay. */
    uint32_t stuck_ms = shard_link_stuck_ms(&peer->link, node->now_ms);
    if (delay_ms > 0)
        tell_replicas(node, peer->id, stuck_ms > delay_ms ? stuck_ms : delay_ms);
    /* A beacon overtakes a large message on a fast link too, but not by half an interval. */
    if (delay_ms < peer->link.interval_ms + peer->link.interval_ms / 2)
        return;
    node->counters.link_delays++;
    base_delay_note(&node->own_delay, node->now_ms, delay_ms);
    base_delay_note(&node->turn.delay, node->now_ms, delay_ms);
}

/* The last heartbeat may have left an interval before the turn began. */
void node_note_long_turn(struct node_core *node, const struct node_peer *peer, uint64_t busy_ms)
{
    uint32_t delay_ms = (uint32_t)base_earlier(busy_ms + peer->link.interval_ms, BASE_DELAY_MS_MAX);
    tell_replicas(node, peer->id, delay_ms);
    base_delay_note(&node->turn.delay, node->now_ms, delay_ms);
}

/* Followers only answer, so a leader has heard none during its own long turn. That is no sign of a lost majority. */
void node_excuse_long_turn(struct node_core *node)
{
    uint64_t busy_ms = node->busy_ms;
    node->busy_ms = 0;
    if (busy_ms < node->config.timing.heartbeat_interval_ms)
        return;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].shares_group)
            node_note_long_turn(node, &node->peers[i], busy_ms);
    }
}

/* A queue that has held the pulses of all peers gives them up in any order. The first late pulse therefore speaks for
 * the others too. Otherwise a canvass could overtake the leader's heartbeats, and win. */
void node_time_pulse(struct node_core *node, struct node_peer *peer, const Torc__Wire__Pulse *pulse)
{
    uint32_t late_ms = shard_link_pulse_heard(&peer->link, pulse, node->now_ms);
    uint32_t shared_ms = (uint32_t)base_earlier(late_ms, node->now_ms - node->pulse_heard_ms);
    node->pulse_heard_ms = node->now_ms;
    if (late_ms < peer->link.interval_ms)
        return;
    tell_replicas(node, peer->id, late_ms);
    base_delay_note(&node->turn.delay, node->now_ms, late_ms);
    for (size_t i = 0; i < node->peer_count && shared_ms >= peer->link.interval_ms; i++) {
        if (node->peers[i].shares_group)
            tell_replicas(node, node->peers[i].id, shared_ms);
    }
}

void node_send_repeatable(struct node_core *node, uint32_t to, uint64_t topic, enum wire_type type,
                          const ProtobufCMessage *body, struct base_bytes payload)
{
    struct node_peer *peer = node_find_peer(node, to);
    if (peer == NULL || payload.size < SHARD_LINK_BULK_SIZE) {
        node_send(node, to, 0, type, body, payload);
        return;
    }
    uint32_t proxy = wire_paths_proxy(&node->paths, to);
    struct shard_link *link = proxy == 0 ? &peer->link : &node_find_peer(node, proxy)->link;
    /* The proxy may get the same payload for its own replica, and for other nodes. */
    uint64_t hash = base_hash_seeded(payload, topic) + (proxy == 0 ? 0 : to);
    if (!node_may_exchange(node, peer, type) || shard_link_carries(link, hash, node->now_ms))
        return;
    node_send(node, to, 0, type, body, payload);
    shard_link_loaded(link, hash, node->now_ms);
}

bool node_is_delivering(struct node_core *node, uint32_t to, uint64_t topic,
                        struct base_bytes payload)
{
    const struct node_peer *peer = node_find_peer(node, to);
    return peer != NULL &&
           node->now_ms - peer->heard_ms < node->config.timing.election_timeout_ms &&
           shard_link_carries(&peer->link, base_hash_seeded(payload, topic), node->now_ms);
}

uint32_t node_present_delay_ms(const struct node_core *node, struct base_delay delay)
{
    uint64_t recent_ms = 2 * (uint64_t)node->config.timing.heartbeat_interval_ms;
    return node->now_ms - delay.at_ms < recent_ms ? delay.ms : 0;
}

uint64_t node_send_beacons(struct node_core *node)
{
    static const uint8_t padding[SHARD_LINK_PADDING_SIZE];
    uint64_t at_ms = BASE_NEVER;
    if (!node_serves(node))
        return at_ms;
    for (size_t i = 0; i < node->peer_count; i++) {
        struct node_peer *peer = &node->peers[i];
        if (shard_link_beacon_at(&peer->link, node->now_ms) <= node->now_ms) {
            Torc__Wire__Beacon beacon = shard_link_beacon(&peer->link, node->now_ms);
            /* Delays that peers have reported stay out, or two nodes would keep each other's alive. */
            beacon.worst_ms = node_present_delay_ms(node, node->own_delay);
            node_send(node, peer->id, 0, WIRE_TYPE_BEACON, &beacon.base,
                      base_bytes_of(padding, shard_link_padding(&peer->link, node->now_ms)));
        }
        at_ms = base_earlier(at_ms, shard_link_beacon_at(&peer->link, node->now_ms));
    }
    return at_ms;
}
