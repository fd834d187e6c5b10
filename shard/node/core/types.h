/*
 * shard/node/core/types -- the plain data of shard/node/node.h that the parts of the node use too.
 */
#ifndef TORC_SHARD_NODE_CORE_TYPES_H
#define TORC_SHARD_NODE_CORE_TYPES_H

#include <stddef.h>
#include <stdint.h>

#include "lib/access/roles.h"
#include "lib/base/advice.h"
#include "lib/base/bytes.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"
#include "shard/group/group.h"
#include "shard/settings/list.h"
#include "shard/settings/memory.h"
#include "lib/wire/envelope.h"

enum { SHARD_HOST_PORTS_MAX = 128 };

struct shard_node_config {
    struct wire_id cluster, storage;
    uint32_t id, incarnation; /* Id 0: the node has no number yet, and waits for one. */
    bool may_change_id;       /* No setting fixes the number, so a tool may give the node one. */
    /* The witness that the node had noted before it restarted for a new number. */
    struct cluster_map_witness witness;
    /* The settings of the same names. The labels pass cluster_label_fits. "": there is none. */
    char host[CLUSTER_HOST_SIZE], zone[CLUSTER_ZONE_SIZE], advertise[CLUSTER_ADDRESS_SIZE];
    uint32_t host_ports[SHARD_HOST_PORTS_MAX];
    size_t host_port_count;
    uint64_t recovered_batch;  /* The last batch that the log read back. */
    uint64_t flush_lead_bytes; /* The first flush comes so many bytes of log before flush_bytes. */
    uint64_t lease_max_ms;     /* The longest lease that an earlier process may have granted. */
    uint32_t level;            /* Feature level of the stored data; 0: the lowest. */
    /* The last `note` of an earlier process's ready. Empty: there was none. Borrowed for the start. */
    struct base_bytes note;
    /* With this start as its last one (lineage.h). Empty: no writer is known. Borrowed for the node's life. */
    struct base_bytes lineage;
    /* From shard_node_encode_seen of an earlier process, or empty. Borrowed for the start. */
    struct base_bytes seen;
    SHARD_SETTINGS(BASE_SETTING_SKIP, BASE_SETTING_FIELD, BASE_SETTING_FIELD, BASE_SETTING_SKIP)
    struct base_bytes config_report; /* For STATUS: a packed ConfigReport. Borrowed. */
    struct shard_timing timing;
    struct shard_memory memory; /* For STATUS, and for the records if records_bytes_max is 0. */
    /* For the entries and reads of the shards that this node leads. Borrowed. With a single pool, the
     * leaders of two nodes could each fill it, and neither node could accept the other's entries.
     * NULL: the node's pool, which must then be ample. */
    struct base_pool *leader_pool;
    size_t apply_bytes_max;
    uint64_t work_max; /* The work of a full entry, and of a full turn. 0: SHARD_WORK_MAX. */
    uint32_t credit, pending_max, read_batches_max; /* See struct shard_service_config. */
    uint32_t entries_max;                           /* The same, for each group. */
    size_t entry_bytes_max, waiting_bytes_max;      /* The same. */
    size_t move_chunk_bytes;                        /* The same. */
    size_t snapshot_chunk_bytes;                    /* 0: the default. */
    uint32_t restless_groups_max; /* With more groups than this, the node lets idle ones rest. */
    uint64_t seed;
    bool has_key, checks_keys; /* The node has the cluster key; it listens with it. For tools. */
    bool refuses_users; /* It listens without keys, and the operator has not accepted that. */
};

/* Why a node ends, in this process and in every later one, once it knows that it is lost. */
#define SHARD_LOST_TEXT                                                                            \
    "a recovery has left this node out: the cluster continued without it after `torc-admin "       \
    "recover`, so it never takes part again; nothing was deleted, and this data directory may "    \
    "have writes that the cluster has lost; to use this machine again, format a new directory, "   \
    "and run `torc-admin node add ADDRESS`"

/* Why a node ends whose handshake has failed. */
#define SHARD_OLDER_COPY_TEXT                                                                      \
    "a peer saw writes that this log lacks: this data directory is an older copy, and lacks "      \
    "promises that the node made later; put the newest directory back; where that is "             \
    "gone: " BASE_ADVICE_LOST

enum { SHARD_SEND_LARGE_SIZE = 64 << 10 }; /* See shard_node_take_message. */

struct shard_send { /* A whole message (lib/wire/envelope.h). */
    uint32_t node;  /* To this peer; or 0: */
    uint64_t route; /* back to where a message came from. */
    bool
        is_beacon; /* It takes the second connection to the peer, where no other message is before it. */
    struct base_bytes message;
};

enum { SHARD_CALLER_ADDRESS_SIZE = 48, SHARD_AUDIT_WHAT_SIZE = 512, SHARD_AUDIT_TEXT_SIZE = 192 };

/* A change that a tool has asked for, or a message that was denied. */
struct shard_audit {
    enum access_proof proof;
    enum access_role role;
    char key_name[ACCESS_KEY_NAME_SIZE];     /* "": the caller has no key of the record. */
    char address[SHARD_CALLER_ADDRESS_SIZE]; /* "": unknown. */
    char what[SHARD_AUDIT_WHAT_SIZE];        /* With TORC_DENIED: words that follow "may not". */
    enum torc_status status;
    char text[SHARD_AUDIT_TEXT_SIZE]; /* Why a change was refused. */
};

struct shard_trim {
    uint32_t group;
    uint64_t slot;
};

/* The node has given up its cluster's first map, for an `init` with another one. */
struct shard_renewal {
    uint64_t token;        /* The `init` that asked for it. */
    uint64_t birth;        /* Hash of the first map that was given up. */
    uint64_t made_ms;      /* Unix time of the `init` that made the cluster with it. */
    struct base_bytes map; /* The newest map, encoded. */
};

enum { SHARD_NODE_REQUESTERS_MAX = 4096 }; /* Routers and libtorc programs that a node serves. */

struct shard_scrub_facts {
    uint64_t interval_ms, ended_ms, left_bytes; /* As in StatusReply. */
};

struct shard_speed {
    uint32_t disk_ms, link_ms; /* A sync of the log, and a round trip to a peer. */
    bool is_slow;              /* A peer should lead instead of this node. */
    const char *cause;         /* With is_slow: as StatusReply.slow_cause. Otherwise NULL. */
    uint32_t wait_ms;          /* With is_slow: for how long that work waits. */
    bool wants_read;           /* The driver should read from the disk, which measures the disk. */
};

struct shard_snapshot_counts { /* The snapshots that one replica has got since the start. */
    uint32_t begun, installed, failed;
    uint32_t from_node;      /* The sender of the last one that began. */
    uint64_t bytes, took_ms; /* These describe the last one that was installed. */
};

struct shard_replica_facts {
    struct consensus_info info;
    const char *hand_over_why; /* See struct node_replica. */
    uint64_t hand_over_age_ms;
    struct shard_snapshot_counts snapshots;
    bool is_degraded; /* The replica leads, and fewer voters work than the map wants. */
};

struct
    shard_replacement_facts { /* Successors for replicas that the node orders without an operator. */
    uint64_t
        orders; /* An order is repeated until the map has it. The next three are of the last one. */
    uint32_t ordered_count, ordered_node; /* Replicas, and the node that has the first of them. */
    const char *ordered_why;              /* Static text. */
    bool is_planner; /* The node leads the placement group. Otherwise the rest means nothing. */
    uint32_t blocked_count, blocked_node; /* The same for replicas that need one, and get none. */
    bool lacks_majority;                  /* The first one's group does. Otherwise no node suits. */
};

struct shard_balancer_facts { /* Automatic balancing on this node, since its start. */
    uint64_t orders;          /* The map refuses an order that another change has overtaken. */
    uint64_t recommendations; /* Only those that differ from the one before. */
    struct cluster_decision recommendation; /* The last of them. */
};

struct shard_kept_copy {
    uint32_t from, to; /* Groups. */
    uint32_t vnode;
};

#endif /* TORC_SHARD_NODE_CORE_TYPES_H */
