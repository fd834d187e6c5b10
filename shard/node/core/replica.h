/*
 * shard/node/core/replica -- the replicas of a node, and the life of each.
 *
 *     node_begin_birth          node_birth_stored      node_births_turn
 *            │                        │                       │
 *            ▼      record stored     ▼     id marked         ▼
 *          BORN ────────────────▶ UNMARKED ───────────────▶ RUNNING
 *            │                        │
 *            │ record stored,         │ id marked for a
 *            │ placement group        │ record that is lost
 *            ▼                        ▼
 *         RUNNING                   LOST
 *
 *                     node_give_up_state
 *           RUNNING ──────────────────────────▶ INSTALLING
 *                   ◀──────────────────────────
 *                    node_take_installed_state
 *
 * A replica that joins a running group, or that a crash met in an installation, begins as INSTALLING
 * where others begin as RUNNING.
 *
 * A process that starts finds replicas in the log (node_recover_replica). Each goes on as UNMARKED
 * if its id may still be free, else as RUNNING. When the map no longer has the replica, it
 * goes from any state to ENDED (node_end_replica) and is freed when that turn ends. Nothing else
 * changes a state, and replica.c refuses every other change.
 *
 * A replica has `consensus`, and votes, while it is RUNNING or INSTALLING. It has a state machine
 * only while it is RUNNING.
 */
#ifndef TORC_SHARD_NODE_CORE_REPLICA_H
#define TORC_SHARD_NODE_CORE_REPLICA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "cluster/codec.h"
#include "shard/group/group.h"
#include "shard/leader/service.h"
#include "shard/node/lifecycle/recovery.h"
#include "shard/placement/placement.h"
#include "shard/snapshot/install.h"

struct shard_node;

enum { NODE_FIRST_ROUND = 1 }; /* The placement group's first entry has this round. */

enum node_replica_state {
    NODE_REPLICA_NEW = 0,  /* Only within the call that adds the replica. */
    NODE_REPLICA_BORN,     /* Its REPLICA record is being written to the log. */
    NODE_REPLICA_UNMARKED, /* The record is durable. The placement group is asked to mark the id. */
    NODE_REPLICA_RUNNING,
    NODE_REPLICA_INSTALLING, /* It has no state until a snapshot is written. */
    NODE_REPLICA_LOST, /* An earlier replica with this id may have voted, and its log is gone. */
    NODE_REPLICA_ENDED,
};

struct node_remote { /* A replica on another node. */
    uint32_t node;
    uint64_t replica;
};

struct node_rebuild { /* The snapshot that a replica needs. */
    bool is_needed;
    struct node_remote sender;        /* The replica that was asked. */
    uint64_t asked_until_ms;          /* It may make an offer until then. */
    struct snapshot_install *install; /* NULL: there is no offer yet. */
};

struct node_replica {
    enum node_replica_state state; /* Changed by node_replica_enter alone. */
    uint32_t group;
    uint64_t replica; /* Its id. */
    struct cluster_birth birth;
    struct shard_group *consensus;     /* NULL until the replica runs. */
    struct shard_service *service;     /* NULL until a data group's replica runs. */
    struct shard_placement *placement; /* NULL until the placement group's replica runs. */
    bool dirty;                        /* It has work for the next turn. */
    uint64_t trimmed;                  /* The log was told to drop entries up to this slot. */
    uint64_t published; /* Version of its vnodes that the map was last told; 0: none. */

    struct node_rebuild rebuild;
    const char *change_obstacle; /* Static text, or NULL. */
    uint64_t handover_at_ms;     /* It tries no hand-over before then. */
    bool may_rest;               /* As consensus was last told. */
    /* While it rests: when its next turn is due, so that no turn of the node has to ask. Else 0. */
    uint64_t rests_until_ms;

    const char *trouble;       /* Why it does not vote or apply; static text; NULL: it does. */
    uint64_t trouble_since_ms; /* Unix time. */
    bool trouble_stays;        /* Until the process ends. */
    bool is_damaged;           /* Its rows do not match their sums. It votes, but serves nobody. */
    uint64_t stop_at_ms;       /* Not 0: it is damaged and leads. It stops if it still does then. */

    /* Only of the placement group, and only while it is BORN: */
    struct base_buffer *first_entry; /* Entry 1 of its log: the first map. */
    uint64_t init_route;             /* Where the answer to `torc-admin init` goes. */
};

struct node_replica *node_find_replica(const struct shard_node *node, uint32_t group);
/* Adds a replica in the state NEW. The node must have none of that group. */
struct node_replica *node_add_replica(struct shard_node *node, uint32_t group, uint64_t replica);
/* Changes the state. Aborts if the diagram above has no such arrow. */
void node_replica_enter(struct node_replica *replica, enum node_replica_state state);

/* Adds a replica that the log of an earlier process has. TORC_DAMAGED: its REPLICA record or its
 * state does not decode; also the statuses of shard_group_new. */
enum torc_status node_recover_replica(struct shard_node *node,
                                      const struct shard_recovered *recovered) TORC_MUST_CHECK;
/* Opens the state and starts consensus with what the log has. Statuses as above; after a failure
 * the replica must be freed with the node. */
enum torc_status node_start_replica(struct shard_node *node, struct node_replica *replica,
                                    const struct consensus_boot *boot) TORC_MUST_CHECK;
/* Closes the state, so that a snapshot may overwrite it. False: not now. */
bool node_give_up_state(struct shard_node *node, struct node_replica *replica);
/* Opens the state that an installation has written and flushed. */
void node_take_installed_state(struct shard_node *node, struct node_replica *replica,
                               const struct snapshot_start *start);

/* Ends the replica, and answers all clients that still wait for it. */
void node_end_replica(struct shard_node *node, struct node_replica *replica);
/* Frees the replicas that have ended. Not before their last answers have been sent. */
void node_free_ended_replicas(struct shard_node *node);
void node_free_replicas(struct shard_node *node);

/* Passes an event that cannot fail to consensus, with the node's time. */
void node_tell_replica(struct shard_node *node, struct node_replica *replica,
                       struct consensus_event event);
/* When the replica's next turn is due. */
uint64_t node_replica_wake_at(const struct shard_node *node, const struct node_replica *replica);
/* Runs one turn of a replica with consensus: its timers, its requests and its decided entries. */
void node_run_replica(struct shard_node *node, struct node_replica *replica);
/* Slot up to which the flushed state has the replica's entries. */
uint64_t node_replica_flushed(const struct node_replica *replica);

/* Has damaged replicas give up leading (verify.c). Returns when it is due again. */
uint64_t node_damaged_turn(struct shard_node *node);

/* Notes for the status why the replica does not vote or apply until the process ends. The first
 * reason stays. `text` must be static. */
void node_set_trouble(struct shard_node *node, struct node_replica *replica, const char *text);

#endif /* TORC_SHARD_NODE_CORE_REPLICA_H */
