/*
 * shard/node/health/links -- knows which nodes live and which links between nodes are broken, from what the peers hear
 * (docs/understand/replicas.md#broken-links).
 *
 * One node cannot tell a dead peer from a broken link. So a node that misses a peer says so in its pulses, and each
 * receiver adds its newest *sighting* of that peer to its own pulses. A sighting names a message of the peer by its
 * incarnation and number. Only a higher number counts as news, so nodes that repeat each other's sightings cannot keep a
 * dead node alive. While all nodes hear each other, the pulses have no sightings.
 */
#ifndef TORC_SHARD_NODE_HEALTH_LINKS_H
#define TORC_SHARD_NODE_HEALTH_LINKS_H

#include "shard/node/health/health.h"

struct node_life {
    uint64_t silent_ms; /* The time since any node has heard the peer, as far as this node knows. */
    uint32_t incarnation; /* The newest that any node has heard. 0: none has. */
    bool is_full;         /* The peer's disk is nearly full. */
    bool is_steady; /* The peer has been heard for so long that all its working links must be up. */
};

/* Call it for every accepted message of a peer, also for one that a proxy has brought. */
void node_links_heard(struct node_health *health, const struct node_peer *peer,
                      const struct wire_envelope *envelope);
struct node_life node_life_of(const struct node_health *health, const struct node_peer *peer);
/* For how long one of two nodes has missed the other's pulses. Either may be this node. 0: as far as this node knows,
 * the link works in both directions. The link counts as broken from NODE_SILENT_MS on. */
uint64_t node_link_down_ms(const struct node_health *health, uint32_t one, uint32_t other);
/* Whether this node reaches the node directly, or could reach it through one proxy. */
bool node_has_path_to(const struct node_health *health, uint32_t id);

/* The rest is for the other files of health/. */
struct node_links; /* Opaque. */

struct node_links *node_links_new(const struct node_core *node);
void node_links_free(struct node_health *health);
void node_links_map_changed(struct node_health *health);
void node_links_take_pulse(struct node_health *health, const struct node_peer *peer,
                           const Torc__Wire__Pulse *pulse);
/* Chooses the sightings for the pulses of this tick. */
void node_links_tick(struct node_health *health);
/* Adds those sightings to the pulse, which borrows them until the next tick. */
void node_links_tell(const struct node_health *health, Torc__Wire__Pulse *pulse);

#endif /* TORC_SHARD_NODE_HEALTH_LINKS_H */
