/*
 * shard/node/pubsub/pubsub -- the node's part in publish and subscribe (docs/understand/pubsub.md): its relay, its own
 * publisher, and the sequencer while it leads shard 0.
 *
 * A sequencer runs under a *term*: a majority of shard 0's voters has confirmed its leadership within the last two
 * seconds. A new leader gets the state from its predecessor, which then stops. If the predecessor is gone, the new leader
 * begins without sessions, once that term has certainly ended.
 *
 * Invariant: at most one node runs a sequencer at any time, and only such a node has the state to hand on.
 */
#ifndef TORC_SHARD_NODE_PUBSUB_PUBSUB_H
#define TORC_SHARD_NODE_PUBSUB_PUBSUB_H

#include "shard/node/core/core.h"

struct node_pubsub; /* Opaque. */

/* Borrows the node. */
struct node_pubsub *node_pubsub_new(struct node_core *node);
void node_pubsub_free(struct node_pubsub *pubsub);

/* Takes a RELAY. `peer` NULL: it has come from a router or client on this route. TORC_MALFORMED. */
enum torc_status node_pubsub_receive(struct node_pubsub *pubsub, const struct node_peer *peer,
                                     uint64_t route, const Torc__Wire__Relay *body,
                                     struct base_bytes payload) TORC_MUST_CHECK;
/* Takes Request.muted_events of requests that the node has accepted. */
void node_pubsub_note_muted(struct node_pubsub *pubsub, uint32_t muted_events);
/* Call it after the replicas have run. Returns when it is due again. */
uint64_t node_pubsub_turn(struct node_pubsub *pubsub);
/* The monotonic clock has stood still, so a term may have ended unnoticed. */
void node_pubsub_clock_stood(struct node_pubsub *pubsub, uint64_t missed_ms);

void node_pubsub_stop(struct node_pubsub *pubsub);
/* Whether a node that stops can exit without closing subscribers, or has waited long enough. */
bool node_pubsub_is_drained(const struct node_pubsub *pubsub);

#endif /* TORC_SHARD_NODE_PUBSUB_PUBSUB_H */
