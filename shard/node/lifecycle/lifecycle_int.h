/*
 * shard/node/lifecycle/lifecycle_int -- the state of this part, and the functions that its files
 * share.
 */
#ifndef TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_INT_H
#define TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_INT_H

#include "shard/node/lifecycle/lifecycle.h"
#include "shard/snapshot/rows.h"

enum node_removal_stage {
    NODE_REMOVAL_WAITS = 0, /* The map may still have the replica. */
    NODE_REMOVAL_DROPS,     /* The DROP record is being written. */
    NODE_REMOVAL_DELETES,
    NODE_REMOVAL_FLUSHES,
    NODE_REMOVAL_FAILED, /* Rows are damaged. The next start tries again. */
};

struct node_removal { /* A group without a replica here, whose data must still be deleted. */
    enum node_removal_stage stage;
    uint64_t replica; /* 0: the process found only rows. */
    struct snapshot_walk rows;
    uint64_t fence; /* Written after the last deletion. */
};

struct node_removals {
    struct node_removal *list;
    size_t count, capacity;
    uint64_t map_version; /* The last map that was searched for removed replicas. */
    uint64_t at_ms;       /* When the next step is due. */
    uint64_t fence;       /* The newest one. */
    bool
        waits_for_rows; /* The next step is due when rows have been read, so every turn tries it. */
};

struct node_renewal {
    bool wanted;    /* The next turn decides whether the first map is given up. */
    uint64_t route; /* The route to which a refusal is sent. */
    bool done;      /* The map is given up: `given_up` says which. */
    struct shard_renewal given_up;
};

struct node_replica_lifecycle {
    uint64_t published; /* Version of its vnodes that the map was last told; 0: none. */
    bool is_discarded;  /* See node_discard. */
    uint64_t
        recorder_until_ms; /* Its group waits for the recorder until then; 0: it has not closed. */
    /* Only of the placement group, and only while it is BORN: */
    struct base_buffer *first_entry; /* Entry 1 of its log: the first map. */
    uint64_t init_route;             /* Where the answer to `torc-admin init` goes. */
};

struct node_lifecycle {
    struct node_core *node;
    struct node_groups *groups;
    uint64_t births_at_ms;
    uint64_t publish_at_ms;   /* BASE_NEVER: the map knows everything that groups here own. */
    uint64_t publish_wait_ms; /* The pause after the last message about new owners. */
    uint64_t published_map;   /* The map's version at the last comparison with these groups. */
    uint64_t closing_map;     /* The map's version when closing groups were last looked for. */
    uint64_t closing_at_ms;
    struct node_removals removals;
    struct node_renewal renewal;
    uint32_t given_number; /* See node_given_number. */
};

static inline struct node_replica_lifecycle *node_replica_lifecycle(const struct node_core *node,
                                                                    struct node_replica *replica)
{
    if (replica->lifecycle == NULL)
        replica->lifecycle = base_alloc_zero(node->allocator, sizeof(*replica->lifecycle));
    return replica->lifecycle;
}

/* lost.c */
/* Whether `init` builds the replicas of the group, and no node by itself. */
bool node_is_made_by_init(const struct cluster_map_group *group);

/* removals.c */
/* Notes data of a replica that does not run, to be deleted once the map lets go of it. */
void node_add_removal(struct node_lifecycle *lifecycle, uint32_t group, uint64_t replica);
/* Whether such data of the group is still here. Then no replica of it may be built. */
bool node_has_remains(const struct node_lifecycle *lifecycle, uint32_t group);
/* Deletes the node's replica of the group, or its remains, whatever the map says and although the node holds. */
void node_discard(struct node_lifecycle *lifecycle, uint32_t group);
/* Looks for rows of groups that have no replica here. */
void node_removals_init(struct node_lifecycle *lifecycle);
void node_removals_free(struct node_lifecycle *lifecycle);

/* births.c */
/* Adds a replica as the map describes it, and writes its REPLICA record to the log; `first_entry`
 * is entry 1 of the placement group, else NULL. Returns NULL if the pool has no room for the
 * record. */
struct node_replica *node_begin_birth(struct node_core *node, const struct cluster_map *map,
                                      const struct cluster_map_group *group,
                                      struct base_buffer *first_entry);
/* Adds a replica that the log of an earlier process has. TORC_DAMAGED: its REPLICA record or its
 * state does not decode; also the statuses of shard_group_new. */
enum torc_status node_recover_replica(struct node_lifecycle *lifecycle,
                                      const struct shard_recovered *recovered) TORC_MUST_CHECK;

/* renewal.c */
/* Carries out a step of `torc-admin init` towards another first map. */
void node_handle_renewal(struct node_lifecycle *lifecycle, uint64_t route,
                         const Torc__Wire__Renewal *renewal);
void node_renewal_free(struct node_lifecycle *lifecycle);

#endif /* TORC_SHARD_NODE_LIFECYCLE_LIFECYCLE_INT_H */
