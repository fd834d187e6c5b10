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

#include <stddef.h>
#include <stdint.h>

#include "lib/wire/troubles.h"
#include "ring/cluster/codec.h"
#include "shard/group/group.h"
#include "shard/leader/service.h"
#include "shard/placement/placement.h"

struct node_core;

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

struct
    node_lag { /* The lag of one member, as its leader has measured it (shard/node/pace/lag.h). */
    uint64_t replica;
    uint64_t catch_up_ms;
    bool is_heard; /* The member is reachable, and takes entries. */
};

struct node_replica {
    enum node_replica_state state; /* Changed by node_replica_enter alone. */
    uint32_t group;
    uint64_t replica; /* Its id. */
    bool dirty;       /* It has work for the next turn. */
    uint64_t trimmed; /* The log was told to drop entries up to this slot. */
    /* A recovery has stopped it. It gets no messages and no ticks, but applies decided entries. */
    bool is_stopped;
    uint64_t write_cap;                          /* See node_cap_writes. */
    struct node_lag lags[CONSENSUS_MEMBERS_MAX]; /* See node_note_lags. */
    uint32_t lag_count;
    uint64_t stored_rate; /* Bytes per second, over about the last second. pace/ sets it. */

    /* All parts read these fields. lifecycle/ sets the first one, and groups/ the others. */
    struct cluster_birth birth;
    struct shard_group *consensus;     /* NULL until the replica runs. */
    struct shard_service *service;     /* NULL until a data group's replica runs. */
    struct shard_placement *placement; /* NULL until the placement group's replica runs. */

    enum wire_trouble trouble; /* Why it does not vote or apply. */
    uint64_t trouble_since_ms; /* Unix time. */
    bool trouble_stays;        /* Until the process ends. */
    bool is_damaged;           /* Its rows do not match their sums. It votes, but serves nobody. */
    const char *hand_over_why; /* The reason of its last hand-over; static text; NULL: none. */
    uint64_t hand_over_ms;
    /* The group has closed, and this history has all of its journal. 0: none. backup/ sets it. */
    uint64_t recorded_history;

    /* The state that the parts keep of it. Only the part knows the type. It allocates its state when it
     * first needs it, and frees it before the core frees the replica. */
    struct node_replica_groups *groups;
    struct node_replica_health *health;
    struct node_replica_lifecycle *lifecycle;
    struct node_replica_pace *pace;
    struct node_replica_repair *repair;
};

struct node_replica *node_find_replica(const struct node_core *node, uint32_t group);
/* Adds a replica in the state NEW. The node must have none of that group. */
struct node_replica *node_add_replica(struct node_core *node, uint32_t group, uint64_t replica);
/* Changes the state. Aborts if the diagram above has no such arrow. */
void node_replica_enter(struct node_replica *replica, enum node_replica_state state);

/* Stops the replica for a recovery, or lets a forced one go on. */
void node_set_stopped(struct node_core *node, struct node_replica *replica, bool is_stopped);

/* Has the replica run in the next turn. */
void node_wake_replica(struct node_replica *replica);
void node_wake_replicas(struct node_core *node);
/* Notes that the replica's turn has begun, which does the work that it was woken for. */
void node_replica_runs(struct node_replica *replica);

/* Frees the replicas that have ended. Not before their last answers have been sent. */
void node_free_ended_replicas(struct node_core *node);
void node_free_replicas(struct node_core *node);

/* Passes an event that cannot fail to consensus, with the node's time. */
void node_tell_replica(struct node_core *node, struct node_replica *replica,
                       struct consensus_event event);
/* Keeps the lags that the replica has measured as the leader. */
void node_note_lags(struct node_replica *replica, const struct node_lag *lags, uint32_t count);
/* Returns the lag of the member on that node. All zero: none was measured. */
struct node_lag node_lag_on(const struct node_replica *replica, uint32_t node);
/* Whether a handover to the member on that node would stop the shard's writes for too long. */
bool node_lags_for_handover(const struct node_replica *replica, uint32_t node);
/* Hands the group over to a voter on that node (0: the one that lags least). `why` must be static. TORC_CONDITION:
 * the voter on that node lags too much. Otherwise the statuses of CONSENSUS_TRANSFER. */
enum torc_status node_hand_over_to(struct node_core *node, struct node_replica *replica,
                                   uint32_t to_node, const char *why);
#define NODE_STOP_WHY "this node stops"
/* Describes the consensus of a group's replica; false: no replica of it runs here. */
bool node_replica_info(const struct node_core *node, uint32_t group,
                       struct consensus_info *ret_info);
/* Whether another member of the running replica's group was heard within an election timeout. */
bool node_hears_a_member(const struct node_core *node, const struct node_replica *replica);
/* Slot up to which the flushed state has the replica's entries. */
uint64_t node_replica_flushed(const struct node_replica *replica);

/* Notes for the status why the replica does not vote or apply until the process ends. The first
 * reason stays. */
void node_set_trouble(struct node_core *node, struct node_replica *replica,
                      enum wire_trouble trouble);
/* The same for a reason that may end by itself. WIRE_TROUBLE_NONE: there is none now. */
void node_set_passing_trouble(struct node_core *node, struct node_replica *replica,
                              enum wire_trouble trouble);
/* Takes the replica of the group out of service, because its rows do not match their sums. */
void node_mark_damaged(struct node_core *node, uint32_t group);

#endif /* TORC_SHARD_NODE_CORE_REPLICA_H */
