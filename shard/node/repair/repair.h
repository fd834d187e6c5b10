/*
 * shard/node/repair/repair -- gives groups their full number of whole replicas: orders successors,
 * changes members, sends and installs snapshots, and decides which entries the log keeps for members
 * that lag.
 */
#ifndef TORC_SHARD_NODE_REPAIR_REPAIR_H
#define TORC_SHARD_NODE_REPAIR_REPAIR_H

#include "shard/node/core/core.h"
#include "shard/node/groups/groups.h"
#include "shard/node/health/health.h"
#include "shard/node/lifecycle/lifecycle.h"
#include "shard/snapshot/install.h"

struct node_repair; /* Opaque. */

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

struct node_members_message {
    Torc__Wire__Replica list[CONSENSUS_MEMBERS_MAX], *pointers[CONSENSUS_MEMBERS_MAX];
    size_t count;
};

/* The arguments are borrowed. */
struct node_repair *node_repair_new(struct node_core *node, struct node_groups *groups,
                                    struct node_health *health, struct node_lifecycle *lifecycle);
void node_repair_free(struct node_repair *repair);
/* Call it for each new map. */
void node_repair_map_changed(struct node_repair *repair);
/* Call it before the core frees a replica. */
void node_repair_forget(struct node_repair *repair, struct node_replica *replica);
void node_receive_snapshot(struct node_repair *repair, const struct node_peer *peer,
                           const Torc__Wire__Snapshot *body, struct base_bytes payload);
/* Returns when it is due again. */
uint64_t node_repair_turn(struct node_repair *repair);

/* members.c */
void node_members_message(const struct consensus_members *members,
                          struct node_members_message *ret_message);
/* Whether the map waits for a change of members in some group. */
bool node_members_change(const struct node_repair *repair);
/* Returns why the members of the replica's group do not change. */
enum wire_trouble node_change_obstacle(const struct node_replica *replica);

/* snapshots_in.c */
/* Call it after each turn of a replica. Notes whether the replica needs a snapshot. */
void node_repair_replica_ran(struct node_repair *repair, struct node_replica *replica,
                             const struct consensus_info *info);
/* The result is valid until the next call that changes this part. */
const struct node_rebuild *node_rebuild(const struct node_replica *replica);
struct shard_snapshot_counts node_snapshot_counts(const struct node_replica *replica);

/* progress.c */
/* Describes the replica's copy or catch-up for the status. False: it is not being rebuilt. */
bool node_progress_describe(const struct node_core *node, const struct node_replica *replica,
                            Torc__Wire__Rebuild *ret_rebuild);

/* repairs.c */
const struct shard_replacement_facts *node_replacement_facts(const struct node_repair *repair);

/* space.c */
/* Takes the sizes from the report of a node, if repairs may soon need them. */
void node_space_take_report(struct node_repair *repair, uint32_t from,
                            const Torc__Wire__UsageReport *report);

/* trim.c */
/* Takes the size of the log, as the driver has measured it. */
void node_trim_log_size(struct node_repair *repair, uint64_t bytes);
/* Counts a batch that the log has synced. A follower takes entries far ahead of its disk, so only these show its speed. */
void node_trim_stored(struct node_repair *repair, const struct shard_log_batch *batch);
/* Trims the log if that is due. Call it in every turn, after the replicas have run. Returns when it is due again. */
uint64_t node_trim_turn(struct node_repair *repair);

#endif /* TORC_SHARD_NODE_REPAIR_REPAIR_H */
