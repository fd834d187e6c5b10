/*
 * Starts and ends the part, keeps its state in step with the peers and replicas of the core, and runs
 * its turn.
 */
#include <string.h>

#include "shard/node/health/health_int.h"

struct node_health *node_health_new(struct node_core *node)
{
    struct node_health *health = base_alloc_zero(node->allocator, sizeof(*health));
    health->node = node;
    health->links = node_links_new(node);
    return health;
}

void node_health_free(struct node_health *health)
{
    const struct base_allocator *allocator = health->node->allocator;
    node_balance_fini(health);
    node_links_free(health);
    base_free(allocator, health->peers, health->peer_count * sizeof(*health->peers));
    base_free(allocator, health, sizeof(*health));
}

/* Returns what is known of the peer. A node with another storage id is another peer. */
static struct node_peer_health known_state(const struct node_health *health,
                                           const struct node_peer *peer)
{
    for (size_t i = 0; i < health->peer_count; i++) {
        const struct node_peer_health *known = &health->peers[i];
        if (known->id == peer->id &&
            memcmp(&known->storage, &peer->storage, sizeof(peer->storage)) == 0)
            return *known;
    }
    return (struct node_peer_health){.id = peer->id, .storage = peer->storage};
}

void node_health_map_changed(struct node_health *health)
{
    const struct node_core *node = health->node;
    size_t count = node->peer_count;
    struct node_peer_health *peers =
        count == 0 ? NULL : base_alloc(node->allocator, count * sizeof(*peers));
    for (size_t i = 0; i < count; i++)
        peers[i] = known_state(health, &node->peers[i]);
    base_free(node->allocator, health->peers, health->peer_count * sizeof(*peers));
    health->peers = peers;
    health->peer_count = count;
    node_links_map_changed(health);
}

void node_health_forget(struct node_health *health, struct node_replica *replica)
{
    base_free(health->node->allocator, replica->health, sizeof(*replica->health));
    replica->health = NULL;
}

uint64_t node_health_turn(struct node_health *health)
{
    TORC_ASSERT(health->peer_count == health->node->peer_count);
    uint64_t at_ms = node_damaged_turn(health->node);
    if (health->node->now_ms < health->stop_until_ms)
        node_stop_turn(health);
    if (!node_serves(health->node))
        return at_ms;
    at_ms = base_earlier(at_ms, node_pulse_turn(health));
    node_handover_turn(health);
    node_balance_turn(health);
    return at_ms;
}
