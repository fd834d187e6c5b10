/*
 * shard/node/health/health -- watches the peers, the disks and the speed of this node, and hands
 * groups over to other nodes when this one should not lead them.
 */
#ifndef TORC_SHARD_NODE_HEALTH_HEALTH_H
#define TORC_SHARD_NODE_HEALTH_HEALTH_H

#include "ring/plan/nodes/room.h"
#include "shard/node/core/core.h"
#include "shard/store/state/fetcher.h"

struct node_health; /* Opaque. */

struct node_room { /* The free space of a node's disk. */
    uint64_t free_bytes, needed_bytes;
    bool tight;        /* It has no room for vnodes. A full disk is tight too. */
    bool full;         /* Less is free than needed. */
    bool spent;        /* The reserve for deletes, reads and elections is used up. */
    uint64_t heard_ms; /* When the peer told this; 0: not yet. Unused for the node's own disk. */
};

/* The core is borrowed. */
struct node_health *node_health_new(struct node_core *node);
void node_health_free(struct node_health *health);
/* Call it for each new map, before any other function of this part. */
void node_health_map_changed(struct node_health *health);
/* Call it before the core frees a replica. */
void node_health_forget(struct node_health *health, struct node_replica *replica);
/* Returns when it is due again. */
uint64_t node_health_turn(struct node_health *health);

/* pulse.c */
/* Call it for every accepted message of a peer, before node_peer_heard. */
void node_pulse_peer_heard(struct node_health *health, const struct node_peer *peer);
void node_pulse_heard(struct node_health *health, const struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse);

/* waits.c */
/* Call these when a log batch goes to the driver, and when it comes back. */
void node_pulse_submitted(struct node_health *health, struct shard_log_batch *batch);
void node_pulse_stored(struct node_health *health, const struct shard_log_batch *batch);
/* Takes the counts of the reads of the state's files. */
void node_waits_note_reads(struct node_health *health, const struct store_fetcher_stats *stats);
/* Call it after a turn that has sent at least NODE_BULK_SIZE bytes. */
enum { NODE_BULK_SIZE = 64 << 10 };
void node_waits_note_bulk(struct node_health *health);

/* progress.c */
struct shard_speed node_speed(const struct node_health *health);

/* room.c */
/* Set and return the facts of shard_node_disk_facts. */
void node_set_disk(struct node_health *health, uint64_t size_bytes, uint64_t id,
                   uint64_t step_bytes);
uint64_t node_disk_size(const struct node_health *health);
uint64_t node_disk_step(const struct node_health *health);
uint64_t node_disk_id(const struct node_health *health);
/* See shard_node_disk_room. */
void node_disk_room(struct node_health *health, uint64_t free_bytes, uint64_t needed_bytes);
/* Notes the state of a peer's disk, which the peer adds to its messages of consensus. */
void node_room_heard(struct node_health *health, const struct node_peer *peer,
                     const Torc__Wire__Consensus *body);
/* The state of this node's disk. */
const struct node_room *node_room(const struct node_health *health);
/* The same, for ring/plan/nodes/room.h. */
struct cluster_disk node_disk(const struct node_health *health);
/* Whether the peer's last message said that its disk is nearly full. */
bool node_peer_is_full(const struct node_health *health, const struct node_peer *peer);

/* handover.c */
enum node_handover_reason { NODE_IS_SLOW = 1, NODE_DRAINS, NODE_REPLICA_LEAVES };
/* Hands the group over to a voter that suits the reason. False: there is none. */
bool node_hand_over(struct node_health *health, struct node_replica *replica,
                    enum node_handover_reason reason);
void node_handle_transfer(struct node_core *node, uint64_t route, const Torc__Wire__Place *place);

/* stop.c */
void node_stop_begin(struct node_health *health);
/* Whether the stop still waits for another leader of the replica's group. */
bool node_stop_awaits(const struct node_health *health, const struct node_replica *replica);

#endif /* TORC_SHARD_NODE_HEALTH_HEALTH_H */
