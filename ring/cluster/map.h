/*
 * ring/cluster/map -- the cluster map as the cores use it: nodes, groups with their replicas, the ring
 * and the limits. The placement group's state is one such map (shard/placement/placement.h). All
 * other processes have copies of some version. ring/cluster/codec.h encodes it.
 *
 * A map is plain data that is changed only by its owner; all arrays belong to the map and come from
 * the allocator given to cluster_map_init.
 */
#ifndef TORC_RING_CLUSTER_MAP_H
#define TORC_RING_CLUSTER_MAP_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/levels.h"
#include "lib/base/status.h"
#include "ring/cluster/balancing.h"
#include "ring/cluster/config.h"
#include "ring/cluster/order.h"
#include "paxos/consensus.h"
#include "lib/wire/envelope.h"
#include "lib/wire/indexes.h"
#include "lib/wire/op.h"
#include "ring/cluster/quotas.h"

enum {
    CLUSTER_MAP_NODES_MAX = 256,
    CLUSTER_GROUPS_MAX = 4096,
    CLUSTER_REPLICAS_MAX = CONSENSUS_MEMBERS_MAX, /* In one group. */
    /* In a new group. The others are room for the time while a replica is being replaced. */
    CLUSTER_NEW_REPLICAS_MAX = CLUSTER_REPLICAS_MAX - 2,
    CLUSTER_VNODE_BITS_MAX = 16,
    CLUSTER_ADDRESS_SIZE = 256,
    CLUSTER_SHORT_ADDRESS_SIZE = 64, /* The limit below CLUSTER_LEVEL_PLACES. */
    CLUSTER_HOST_SIZE = 256,         /* Holds every name that DNS allows. */
    CLUSTER_ZONE_SIZE = 64,
    CLUSTER_SOURCE_SIZE = 128,
    CLUSTER_PLACEMENT_GROUP = 0,
    CLUSTER_LEASE_MS_MAX = 60000, /* After a leader has died, its group has none for so long. */
    CLUSTER_UNASKED_MAX = 4096,   /* Groups in `unasked`. */
    CLUSTER_FORMER_NODES_MAX = 65536,
    /* The highest number of a recovery. With higher group ids, the owners of all vnodes might not
     * fit into one change. */
    CLUSTER_RECOVERIES_MAX = 4095,
};

/* How the replicas of a group agree. A group keeps its protocol for life. The numbers are stored. */
enum cluster_consensus { CLUSTER_CONSENSUS_PAXOS = 1, CLUSTER_CONSENSUS_RAFT };

/* How transactions over several groups commit. A cluster keeps its protocol for life. The numbers
 * are stored. */
enum cluster_commit { CLUSTER_COMMIT_TWO_PHASE = 0, CLUSTER_COMMIT_THREE_PHASE };

enum cluster_node_state {
    CLUSTER_NODE_ACTIVE = 0,
    CLUSTER_NODE_DRAINING, /* It gives up its leaders and replicas, and gets no new ones. */
    CLUSTER_NODE_REMOVED,  /* The same, and it leaves the map with its last replica. */
};

/* The map wants one of these for each replica. */
enum cluster_fate {
    CLUSTER_STAYS = 0, /* It is a voter, or becomes one. */
    CLUSTER_LEAVES,    /* Its group removes it once all replicas that stay are voters. */
    CLUSTER_REBUILDS,  /* The same, and then its node gets a successor with a new id. */
};

struct cluster_map_node {
    uint32_t id; /* > 0. */
    struct wire_id storage;
    char address[CLUSTER_ADDRESS_SIZE]; /* "tcp://127.0.0.1:7401" */
    enum cluster_node_state state;
    bool joined; /* It was not in the first map, so its peers bring it a map. */
    bool lost;   /* A recovery has left it out. It is REMOVED, and has no address. */
    /* Where it runs. "": unknown. See cluster_label_fits. */
    char host[CLUSTER_HOST_SIZE];
    char zone[CLUSTER_ZONE_SIZE];
};

struct cluster_map_replica {
    uint64_t id; /* > 0, never used twice. */
    uint32_t node;
    bool voter; /* As the group last reported. The group's log decides. */
    enum cluster_fate fate;
    /* Its node has begun to build it. This stays true: a used replica whose data is gone is
     * replaced by one with a new id, and never built again (docs/adr/0002). */
    bool used;
    uint32_t used_by; /* The incarnation of the node that marked it. No other one may build it. */
};

struct cluster_map_group {
    uint32_t id;
    uint32_t consensus; /* enum cluster_consensus. */
    bool closing;       /* It is being removed. No vnode gets it as a target any more. */
    /* Rises when a replica is added or gets another fate. 0: the group has its first members. The
     * group's log keeps the newest order that it has acted on, and ignores maps with a lower one. */
    uint64_t order;
    uint64_t reported_slot; /* The slot of the newest report of members that the map has taken. */
    /* The random number of the command that added the group. 0: it came with the first map, from an
     * older torc-admin, or below CLUSTER_LEVEL_GUARDS. */
    uint64_t added_by;
    /* The weight that an operator chose. With 0 the group is to stay empty. See cluster_map_weight. */
    bool has_weight;
    uint32_t weight;
    /* The node that should lead the group, for the sake of load. It is only advice, and may name a node that
     * has no voter of the group any more. 0: the leaders are spread by their number. */
    uint32_t wanted_leader;
    uint32_t replica_count;
    struct cluster_map_replica replicas[CLUSTER_REPLICAS_MAX]; /* Ascending by id. */
};

/* Tells clusters apart that were made with the same id. Not in the encoded map. */
struct cluster_map_birth {
    /* Unix time of `init`; 0: an early version made the cluster, and kept no time. */
    uint64_t made_ms;
    /* The hash of the placement group's first entry, which holds the first map; 0: unknown. */
    uint64_t hash;
};

/* Another node has sent a message to this one, which has no map. So the other node has a map, and
 * this one may have lost its data. */
struct cluster_map_witness {
    uint32_t node; /* 0: no node has. */
    struct wire_id storage;
    /* The message was for a later incarnation than the present one, so this node has lost its
     * data. */
    bool knew_earlier_life;
};

/* How vnodes move to their targets. */
struct cluster_map_moves {
    bool paused; /* No copy begins. Copies that are sealed already are finished. */
    /* A group sends at most so many a second. 0: as many as its clients leave room for. */
    uint64_t bytes_max;
};

/* Every shard copies these into its log, together with the limits of the map. */
struct cluster_map_settings {
    uint64_t version; /* Rises with each change of the limits or of these fields. 0: none so far. */
    struct wire_limits first_limits; /* See cluster_map_first_limits. */
    uint32_t
        string_size_max; /* 0: the operator has chosen none. See cluster_map_string_size_max. */
    /* The loading mark: names the source of an unfinished restore, which keeps clients out and
     * shards and vnodes as they are. "": there is none. */
    char loading[CLUSTER_SOURCE_SIZE];
    enum wire_mark mark; /* The kind of that mark. 0 if there is none. */
    struct wire_history history;
    char archive[CLUSTER_SOURCE_SIZE]; /* Names the history's archive for people. "": no history. */
};

/* Names the writes that a recovery may have lost. The lists are ascending, and belong to the map. */
struct cluster_map_report {
    uint64_t ended_ms; /* Unix time. */
    uint32_t group_count, listed_count, lost_count;
    uint32_t *groups;   /* The shards that were forced. */
    uint64_t *times_ms; /* For each of them: later writes may be lost. 0: any write may be. */
    uint32_t *listed;   /* Vnodes that may lack keys of any age. */
    uint32_t *lost;     /* The nodes that were left out. */
};

/* The numbers of the last recoveries from a lost majority (ring/cluster/recovery.h). 0: there was none. */
struct cluster_map_recovery {
    uint32_t begun, ended;
    struct cluster_map_report report; /* The report of the recovery `ended`. */
};

struct cluster_map {
    struct cluster_map_birth birth;
    struct cluster_map_witness witness; /* Only while the version is 0. */
    struct wire_id cluster;
    uint64_t version; /* 0: no map. */
    uint32_t feature_level;
    uint32_t node_count, group_count;
    struct cluster_map_node *nodes;   /* Ascending by id. */
    struct cluster_map_group *groups; /* Ascending by id; the first is the placement group. */
    uint32_t vnode_bits;
    uint32_t *owners; /* 2^vnode_bits each. */
    uint64_t *epochs;
    /* The group that should own each vnode. The vnode moves there while its order is above its
     * epoch. Below CLUSTER_LEVEL_MOVES the targets are the owners. */
    uint32_t *targets;
    uint64_t *orders; /* The number of each vnode's last new target: even. 0: it never had one. */
    /* The number of the decision that gave each vnode its target. 0: it is not among those of `balancing`. */
    uint32_t *decided_by;
    struct cluster_map_moves moves;
    struct cluster_balancing balancing;
    struct cluster_config config;
    struct cluster_order order; /* The present or last order. */
    uint32_t next_group;        /* The id of the next new group. It is above all earlier ids. */
    /* Groups that were removed below CLUSTER_LEVEL_CLOSES, without asking their logs whether they
     * still own a vnode. Ascending. */
    uint32_t *unasked;
    uint32_t unasked_count;
    uint32_t *former_nodes; /* Ids of nodes that have left. No node gets them again. */
    uint32_t former_node_count;
    struct wire_limits limits;
    struct cluster_map_settings settings;
    uint64_t access_version; /* The version of the access record. 0: there is none. */
    uint64_t next_replica;   /* As next_group. */
    uint32_t read_mode;      /* enum consensus_read_mode. */
    /* How long the lease of a leader lasts, in groups that are made from this map. 0 in mode
     * QUORUM. */
    uint32_t lease_ms;
    uint32_t commit; /* enum cluster_commit. No change of the map changes it. */
    char preferred_zone[CLUSTER_ZONE_SIZE]; /* Leaders go there. "": there is none. */
    struct cluster_map_recovery recovery;
    uint32_t
        keyspace_events; /* The classes of notifications that routers publish. Nodes only keep them. */
    struct wire_indexes indexes; /* The indexes of names, in the order in which they were added. */
    uint64_t indexes_version;    /* The version of the map that last changed them. 0: none has. */
    struct cluster_quotas quotas;
    const struct base_allocator *allocator;
};

/* An empty map, version 0. */
void cluster_map_init(struct cluster_map *map, const struct base_allocator *allocator);
void cluster_map_fini(struct cluster_map *map);
/* Allocates zeroed arrays for so many entries. The map must be empty. */
void cluster_map_reserve(struct cluster_map *map, uint32_t node_count, uint32_t group_count,
                         uint32_t vnode_bits);
/* Replaces `map` by a copy of `from`. */
void cluster_map_copy(struct cluster_map *map, const struct cluster_map *from);

/* Inserts a copy of the group, in the order of ids. The map must not have the id yet. */
void cluster_map_add_group(struct cluster_map *map, const struct cluster_map_group *group);
/* The group must be in the map, and not be its only one. */
void cluster_map_remove_group(struct cluster_map *map, uint32_t id);

/* Inserts a copy of the node, in the order of ids. The map must have room, and not have the id. */
void cluster_map_add_node(struct cluster_map *map, const struct cluster_map_node *node);
/* Makes a node without replicas a former one. */
void cluster_map_remove_node(struct cluster_map *map, uint32_t id);
/* Appends copies of the ids to the former nodes. */
void cluster_map_add_former_nodes(struct cluster_map *map, const uint32_t *ids, uint32_t count);
bool cluster_map_had_node(const struct cluster_map *map, uint32_t id); /* Now or formerly. */
/* The address of a lost node, and of a dead one whose successor has taken its real one: this, then
 * its id. */
#define CLUSTER_NO_ADDRESS "replaced:"
bool cluster_node_has_address(const struct cluster_map_node *node);

/* At most CLUSTER_UNASKED_MAX, ascending; copied. */
void cluster_map_set_unasked(struct cluster_map *map, const uint32_t *ids, uint32_t count);
/* Takes the id out of `unasked`, if it is there. */
void cluster_map_unlist_unasked(struct cluster_map *map, uint32_t id);
/* Replaces the report by a copy of `report`, which must not be the map's own. */
void cluster_map_set_report(struct cluster_map *map, const struct cluster_map_report *report);
/* Whether the group was removed after it had closed its log. Then it owns nothing, no other group
 * waits for one of its transactions, and its data may be deleted. */
bool cluster_map_has_closed(const struct cluster_map *map, uint32_t id);

/* Whether keys have a size that requests can name, and a request with the largest value has
 * room. */
bool cluster_map_limits_fit(const struct wire_limits *limits);
/* The limits of the first map. Every replica begins with them, also one that is built after they
 * have changed: it may apply its group's log from the first slot. */
static inline const struct wire_limits *cluster_map_first_limits(const struct cluster_map *map)
{
    return map->settings.version == 0 ? &map->limits : &map->settings.first_limits;
}
/* The limit that is in force. */
static inline uint32_t cluster_map_string_size_max(const struct cluster_map *map)
{
    return wire_string_size_max(&map->limits, map->settings.string_size_max, map->feature_level);
}
static inline bool cluster_map_is_loading(const struct cluster_map *map)
{
    return map->settings.loading[0] != '\0';
}
static inline uint32_t cluster_map_weight(const struct cluster_map_group *group)
{
    return group->has_weight ? group->weight : 1;
}
/* Whether the text fits into the loading mark, and is safe to print. */
bool cluster_source_fits(const char *source);
/* Whether the text may be a host or a zone: it fits into `size` bytes, and has only letters, digits, '.',
 * '-' and '_'. So a label needs no quotes in a table, a log line or a command. The empty text fits. */
bool cluster_label_fits(const char *label, size_t size);
/* The lowest feature level at which a group may run these protocols. 0: this version does not know
 * one of them. */
uint32_t cluster_protocols_level(uint32_t consensus, uint32_t commit);
/* Checks every rule of a cluster map. Returns NULL, or a text for people about the first broken
 * rule (static memory). */
const char *cluster_map_flaw(const struct cluster_map *map);
/* Does the same for the rules on which requests of clients depend. */
const char *cluster_map_route_flaw(const struct cluster_map *map);

/* NULL when there is none; valid until the map changes. */
const struct cluster_map_node *cluster_map_find_node(const struct cluster_map *map, uint32_t id);
const struct cluster_map_group *cluster_map_find_group(const struct cluster_map *map, uint32_t id);
/* Searches all groups for a replica. */
struct cluster_map_replica *cluster_map_find_replica(struct cluster_map *map, uint64_t id);
/* The group's replica on a node; NULL when it has none there. */
const struct cluster_map_replica *cluster_map_replica_on(const struct cluster_map_group *group,
                                                         uint32_t node);
bool cluster_map_has_replicas_on(const struct cluster_map *map, uint32_t node);

/* Whether the replica only keeps a place on a lost node: it was never built, and never will be. The
 * group wants a successor for it. */
bool cluster_map_is_place(const struct cluster_map *map, const struct cluster_map_replica *replica);

/* Writes the members of a group in the form that consensus takes. Returns their count. */
uint32_t cluster_map_members(const struct cluster_map_group *group,
                             struct consensus_member ret_members[CONSENSUS_MEMBERS_MAX]);

#endif /* TORC_RING_CLUSTER_MAP_H */
