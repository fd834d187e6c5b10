/*
 * The other nodes of the map, and which of their messages have arrived.
 */
#include <string.h>

#include "lib/base/mutant.h"
#include "lib/base/search.h"
#include "shard/node/core/core.h"

struct node_peer *node_find_peer(struct node_core *node, uint32_t id)
{
    size_t at = BASE_LOWER_BOUND(i, node->peer_count, node->peers[i].id < id);
    return at < node->peer_count && node->peers[at].id == id ? &node->peers[at] : NULL;
}

static void count_groups(struct node_core *node)
{
    node->shard_count = 0;
    for (uint32_t g = 0; g < node->map.group_count; g++) {
        const struct cluster_map_group *group = &node->map.groups[g];
        bool is_here = cluster_map_replica_on(group, node->config.id) != NULL;
        node->shard_count += is_here && g > 0;
        for (uint32_t i = 0; i < group->replica_count; i++) {
            struct node_peer *peer = node_find_peer(node, group->replicas[i].node);
            if (peer == NULL)
                continue;
            peer->shares_group |= is_here;
            peer->shard_count += g > 0;
        }
    }
}

static void rebuild_paths(struct node_core *node)
{
    uint32_t ids[CLUSTER_MAP_NODES_MAX];
    for (size_t i = 0; i < node->peer_count; i++)
        ids[i] = node->peers[i].id;
    wire_paths_set_nodes(&node->paths, node->allocator, ids, node->peer_count);
}

void node_rebuild_peers(struct node_core *node)
{
    size_t count = 0;
    for (uint32_t i = 0; i < node->map.node_count; i++)
        count += node->map.nodes[i].id != node->config.id;
    struct node_peer *peers =
        count == 0 ? NULL : base_alloc_zero(node->allocator, count * sizeof(*peers));
    size_t at = 0;
    for (uint32_t i = 0; i < node->map.node_count; i++) {
        const struct cluster_map_node *from = &node->map.nodes[i];
        if (from->id == node->config.id)
            continue;
        struct node_peer *known = node_find_peer(node, from->id);
        if (known != NULL && memcmp(&known->storage, &from->storage, sizeof(from->storage)) == 0) {
            peers[at] = *known;
            peers[at].shares_group = false;
            peers[at].shard_count = 0;
            known->outbox = NULL;
        } else {
            peers[at].id = from->id;
            peers[at].heard_ms = peers[at].reached_ms = node->now_ms;
            peers[at].storage = from->storage;
            peers[at].link.interval_ms = node->config.timing.heartbeat_interval_ms;
            peers[at].outbox = shard_codec_outbox_new(node->allocator);
        }
        at++;
    }
    node_free_peers(node);
    node->peers = peers;
    node->peer_count = count;
    count_groups(node);
    rebuild_paths(node);
}

void node_free_peers(struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++)
        shard_codec_outbox_free(node->peers[i].outbox);
    base_free(node->allocator, node->peers, node->peer_count * sizeof(*node->peers));
}

/* ---- The sender of a message ---- */

enum torc_status node_check_peer(struct node_core *node, struct node_peer *peer, bool on_dealer,
                                 const struct wire_envelope *envelope)
{
    if (memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) != 0) {
        node->counters.refused_foreign++;
        return TORC_FOREIGN;
    }
    if (envelope->incarnation < peer->incarnation) {
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    if (on_dealer)
        wire_paths_heard(&node->paths, envelope);
    if (envelope->proxy !=
        0) /* Each hop has refused duplicates. The rest is about the direct link. */
        return TORC_OK;
    bool is_beacon = envelope->type == WIRE_TYPE_BEACON;
    struct wire_window *window = is_beacon   ? &peer->beacons
                                 : on_dealer ? &peer->from_router
                                             : &peer->from_dealer;
    if (!node_is_busy_beacon(envelope) &&
        !wire_window_take(window, envelope->incarnation, envelope->number)) {
        node->counters.refused_repeated++;
        return TORC_STALE;
    }
    if (envelope->incarnation > peer->incarnation)
        peer->incarnation = envelope->incarnation;
    if (envelope->type == WIRE_TYPE_CONSENSUS)
        peer->working_incarnation = envelope->incarnation;
    node_seen_batch(peer, envelope->incarnation, envelope->durable_batch);
    if (!on_dealer && !is_beacon) {
        peer->reached_ms = node->now_ms;
        shard_link_taken(&peer->link, envelope->incarnation, envelope->number);
    }
    return TORC_OK;
}

bool node_may_exchange(const struct node_core *node, const struct node_peer *peer,
                       enum wire_type type)
{
    if (!node_gates_pass(node, type))
        return false;
    if ((peer->welcomed && node->works_with_peers) || TORC_MUTANT(NO_GREETING))
        return true;
    /* Replicas send these types, and so vouch for their logs. The other types help nodes to find each other. */
    return type != WIRE_TYPE_CONSENSUS && type != WIRE_TYPE_SNAPSHOT &&
           type != WIRE_TYPE_TRANSACTION && type != WIRE_TYPE_MOVE;
}

void node_peer_heard(struct node_core *node, struct node_peer *peer,
                     const struct wire_envelope *envelope)
{
    peer->heard_ms = node->now_ms;
    peer->unanswered_size = 0;
    /* A message that was queued would make the peer's clock seem behind. */
    if (envelope->type == WIRE_TYPE_BEACON || !shard_link_came_late(&peer->link))
        shard_clocks_heard(&node->clocks, peer->id, envelope->wall_ms, node->now_ms);
}

/* A node without a map notes that another node spoke to it. That node must have a map, or it would
 * not know this address: so the cluster exists. The message may be for any number, because a wiped disk
 * has lost its number too. If the sender knows an incarnation that this directory never had under that
 * number, the data of the node at this address was lost. */
void node_note_witness(struct node_core *node, const struct wire_envelope *envelope)
{
    struct cluster_map_witness *witness = &node->map.witness;
    if (node->map.version > 0 || envelope->node == 0 || envelope->to_node == 0)
        return;
    uint32_t incarnation = envelope->to_node == node->config.id ? node->config.incarnation : 0;
    witness->node = envelope->node;
    witness->storage = envelope->storage;
    witness->knew_earlier_life |= envelope->to_incarnation > incarnation;
}

/* Takes the peer's new incarnation from a message that is refused because it is for an earlier
 * incarnation of this node. Otherwise two nodes that restarted at the same time would address each
 * other's old incarnations, and refuse each other's messages for ever. */
void node_note_incarnation(struct node_core *node, const struct wire_envelope *envelope)
{
    struct node_peer *peer = envelope->node == 0 ? NULL : node_find_peer(node, envelope->node);
    if (peer != NULL && envelope->to_node == node->config.id &&
        memcmp(&peer->storage, &envelope->storage, sizeof(peer->storage)) == 0 &&
        envelope->incarnation > peer->incarnation)
        peer->incarnation = envelope->incarnation;
}
