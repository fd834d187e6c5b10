/*
 * shard/node/node_int -- the top of the node: the core, and the parts above it (README.md).
 */
#ifndef TORC_SHARD_NODE_NODE_INT_H
#define TORC_SHARD_NODE_NODE_INT_H

#include "shard/node/backup/backups.h"
#include "shard/node/balancer/balancer.h"
#include "shard/node/core/core.h"
#include "shard/node/groups/groups.h"
#include "shard/node/health/health.h"
#include "shard/node/hot/hot.h"
#include "shard/node/lifecycle/lifecycle.h"
#include "shard/node/node.h"
#include "shard/node/pace/pace.h"
#include "shard/node/pubsub/pubsub.h"
#include "shard/node/repair/repair.h"
#include "shard/node/routers/routers.h"
#include "shard/node/status/status.h"
#include "shard/node/usage/databases.h"
#include "shard/node/usage/recounts.h"

struct node_rising_sum {
    uint64_t last, total;
};

struct node_watch { /* The memory of metrics.c. No turn reads it. */
    bool was_ready;
    struct node_rising_sum elections, moved_bytes, committed, aborted, slowed_writes;
};

struct node_forwarding {
    struct wire_arena *arena; /* Holds the body of one FORWARD. NULL until the first. */
    uint64_t spent_size,
        budget_until_ms; /* The bytes that were passed on in the interval, and its end. */
    uint64_t sweep_at_ms;
};

struct shard_node {
    struct node_core core;
    struct node_groups *groups;
    struct node_backups *backups;
    struct node_health *health;
    struct node_hot *hot;
    struct node_lifecycle *lifecycle;
    struct node_repair *repair;
    struct node_balancer *balancer;
    struct node_routers *routers;
    struct node_status status;
    struct node_pace pace;
    struct node_recounts recounts;
    struct node_quotas quotas;
    struct node_pubsub *pubsub;
    struct node_forwarding forwarding;
    struct node_watch watch;

    /* From shard_node_work, for shard_node_finish_turn. */
    const struct shard_renewal *given_up;
    uint64_t wake_at_ms;

    size_t replica_first;            /* The index at which a turn begins to run the replicas. */
    struct wire_arena *arena;        /* Holds the body of one received message. */
    struct consensus_entry *entries; /* Scratch for one received message. */
};

/* The sender of the message that the node handles now. */
struct node_sender {
    const struct access_caller *caller; /* Never NULL. */
    enum access_role role;
    uint64_t route;
};

/* admit.c */
/* Checks the table of roles. TORC_DENIED: the message was refused, counted and answered. TORC_MALFORMED. */
enum torc_status node_check_role(struct shard_node *node, const struct node_sender *sender,
                                 const struct wire_envelope *envelope) TORC_MUST_CHECK;
/* Whether users are stored and the sender may be a router that does not obey them as the level promises.
 * Then the refusal is counted. */
bool node_refuses_old_router(struct node_core *core, const struct node_sender *sender,
                             bool knows_access);
/* Begins the audit of a message, if it is a tool's change. Call it before the message is handled. */
void node_audit_message(struct node_core *core, const struct node_sender *sender,
                        const struct wire_envelope *envelope, const ProtobufCMessage *body);

/* forward.c */
struct
    node_inner { /* The message inside a FORWARD. Valid as long as that, and until the next one. */
    bool is_for_this_node;
    struct wire_envelope envelope;
    struct access_caller caller;
    uint64_t route;
};

/* Takes a FORWARD whose head was checked. TORC_MALFORMED, TORC_FOREIGN, TORC_STALE, TORC_DENIED, TORC_FULL. */
enum torc_status node_receive_forward(struct shard_node *node, const struct node_sender *sender,
                                      bool on_dealer, const struct wire_envelope *outer,
                                      struct node_inner *ret_inner) TORC_MUST_CHECK;
/* Forgets origins that have long been silent. Needs no timer of its own. */
void node_forwarding_turn(struct shard_node *node);

/* node.c */
/* Tells the parts if the core has taken a new map. Call it after everything that may bring a map, and
 * before the next call of a part. */
void node_hand_on_map(struct shard_node *node);
/* Frees the replicas that have ended, with the state that the parts keep of them. */
void node_sweep_replicas(struct shard_node *node);

#endif /* TORC_SHARD_NODE_NODE_INT_H */
