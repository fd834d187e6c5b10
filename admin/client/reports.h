/*
 * admin/client/reports -- what a node says about itself, its replicas, the routers and the services, in plain structs.
 * Pure.
 *
 * A field without a comment is explained in the message that its struct names (lib/wire/torc.proto). No text is NULL.
 * A node's report owns all that it points to.
 */
#ifndef TORC_ADMIN_CLIENT_REPORTS_H
#define TORC_ADMIN_CLIENT_REPORTS_H

#include "admin/cli/text.h"
#include "lib/base/generation.h"
#include "lib/monitor/clients.h"
#include "lib/monitor/pacing.h"
#include "lib/wire/routers.h"
#include "lib/wire/troubles.h"
#include "ring/cluster/map.h"

/* ---- Replicas ---- */

struct admin_rebuild { /* Rebuild */
    uint32_t from_node, per_mille, copies;
    uint64_t bytes, running_ms, stalled_ms, behind_bytes, catch_up_ms;
    bool catches_up;
};

struct admin_move_report { /* MoveStatus */
    uint32_t vnode, state, from, to;
    uint64_t sent_bytes, sent_rows, since_ms;
    const char *obstacle;
    bool differs;
};

struct admin_outage { /* So many vnodes had no owner for at most this time. */
    uint32_t ms;
    uint64_t vnodes;
};

struct admin_replica_report { /* ReplicaStatus */
    uint32_t group, role;
    uint64_t replica, leader;
    bool serving, lost, is_new_leader, has_generation;
    struct base_generation generation;
    uint64_t decided, applied, durable, floor, clock, clock_ahead_ms, state_hash, settings_version;

    const char *trouble, *change_obstacle;
    uint32_t trouble_code, contradicted_by;
    uint64_t trouble_since_ms;
    const struct admin_rebuild *rebuild; /* NULL: there is none. */
    struct consensus_members members;    /* Its count is 0 if the replica reports none. */
    uint64_t catch_up_ms[CONSENSUS_MEMBERS_MAX];
    size_t catch_up_count;

    bool knows_keys, knows_bytes, counting, count_differs, commits_long, removes_index;
    uint64_t keys, bytes, records_bytes, journal_bytes, writing_ms, lock_age_ms;
    uint32_t inflight, lock_coordinator;
    uint64_t indexes_version, index_rows;
    const uint32_t *index_per_mille;
    size_t index_count;

    const struct admin_move_report *moves;
    const struct admin_outage *outages;
    size_t move_count, outage_count;
    uint64_t uncompared, moved_vnodes, moved_keys, moved_bytes;
};

/* Stands for a replica that no node reports. Its numbers are 0, also `replica`, and its texts are empty. */
extern const struct admin_replica_report admin_unreported;

/* ---- Nodes and routers alike ---- */

struct admin_setting_report { /* SettingReport, in printable ASCII. */
    const char *name, *value, *source, *pending, *refusal;
    bool is_local;
};

struct admin_config_report { /* ConfigReport, in printable ASCII. */
    uint64_t version;
    const char *http;
    const struct admin_setting_report *settings;
    size_t setting_count;
};

struct admin_client_report { /* ClientReport */
    struct monitor_client_counts total, recent;
};

/* ---- Routers ---- */

struct admin_old_logins { /* OldLogins */
    uint64_t users_version, last_age_ms;
    uint32_t connections;
    const char *names, *last_name;
};

struct admin_user_report { /* UserReport */
    struct base_bytes name;
    uint64_t clients, commands, bytes_in, bytes_out;
    bool waits;
};

struct admin_slow_command { /* SlowCommand */
    struct base_bytes name, argument, address, client_name;
    uint64_t age_ms, took_us;
    uint32_t word_count, cause, group;
};

struct admin_router_report { /* RouterReport */
    const char *id, *zone, *advertise, *listen, *tls_listen, *cluster_address, *host, *version;
    bool shares_port, stopping, serves_nothing, at_cpu_quota;
    uint32_t clients, throttled_clients, idle_cpus, refusal, unlisted_users;
    uint64_t uptime_ms, commands_per_s, certificate_expiry_s, paced_ms;
    const uint32_t *proxied_nodes;
    const struct admin_user_report *users;
    const struct admin_slow_command *slow_commands;
    size_t proxied_count, failure_count, user_count, slow_command_count;
    /* These are NULL if the router sends none. */
    const struct admin_config_report *config;
    const struct admin_client_report *client_report;
    const struct admin_old_logins *logins;

    const struct Torc__Wire__RouterReport *message; /* Only for admin_router_failing. */
};

enum { ADMIN_ROUTER_ADDRESS_SIZE = WIRE_ROUTER_TEXT_SIZE + 16 };

/* All texts of a router may be printed as they are (wire_router_text_fits). */
struct admin_router {
    uint32_t instance; /* New at each start of the process. */
    enum wire_router_state state;
    uint64_t silent_ms; /* Time since any node has heard it. */
    const char *peer;   /* Its IP address as the nodes see it. "": unknown. */
    const char *key;    /* The name of its access key. "": it has none. */
    /* Its last report. Clients and rate are out of date unless it serves. */
    const struct admin_router_report *report;

    /* Only admin_routers_join fills these two. */
    char address[ADMIN_ROUTER_ADDRESS_SIZE]; /* Where clients connect: "10.0.0.1:7379". */
    const char *zone; /* Its setting, or else the zone of a node on its machine. "": unknown. */
};

struct admin_router_table { /* RouterTable, without the rows that make no sense. */
    const struct admin_router *routers;
    size_t count;
    bool is_complete, expects_routers, is_full;
    const char *refused_peer;
};

/* ---- Services ---- */

/* The values of both enums travel in ToolReport. */
enum admin_tool { ADMIN_TOOL_RECORDER, ADMIN_TOOL_STANDBY, ADMIN_TOOL_IMPORT };

enum admin_promotion {
    ADMIN_PROMOTION_UNKNOWN,
    ADMIN_PROMOTION_POSSIBLE,
    ADMIN_PROMOTION_NO_POINT,
    ADMIN_PROMOTION_LOADS_IMAGES,
    ADMIN_PROMOTION_BETWEEN_POINTS,
    ADMIN_PROMOTION_CLOCKS_BEHIND,
};

struct admin_tool_report { /* ToolReport */
    enum admin_tool kind;
    enum admin_promotion promotion;
    const char *phase, *trouble;
    struct wire_reason reason; /* A sender sets this instead of `trouble`. */
    uint64_t age_ms, interval_ms, point, point_ms, oldest_ms, lag_bytes, lag_ms;
    uint64_t promotion_wait_ms, source, verified_age_ms, damaged_objects, keep_ms;
    uint32_t vnodes_missing;
    bool catches_up, is_superseded, is_damaged, is_unreadable;
};

/* ---- Nodes ---- */

struct admin_silence { /* SilentPeer */
    uint32_t node;
    uint64_t silent_ms, unheard_ms;
};

struct admin_counter {
    const char *name;
    uint64_t value;
};

struct admin_pacing { /* Pacing */
    struct monitor_pace pace;
    uint64_t for_ms;
    uint32_t idle_cpus;
    bool at_cpu_quota;
};

struct admin_balancer_report { /* BalancerStatus */
    const char *state, *text;
    uint64_t left_ms;
    uint32_t most_per_mille;
    const struct cluster_decision *recommendation; /* NULL: there is none. */
};

struct admin_order_status { /* OrderStatus */
    const char *step, *wait, *text;
    uint32_t number, subject, left_percent;
    uint64_t bytes_left, left_ms, waited_ms;
    bool is_blocked;
};

struct admin_database_bytes { /* DatabaseBytes */
    uint32_t group;
    const uint64_t *bytes;
    size_t count;
};

struct admin_node_report { /* StatusReply */
    uint32_t node, incarnation;
    struct wire_id storage;
    bool has_storage;
    uint64_t id, map_version, access_stored_version, uptime_ms, replace_after_ms;
    /* Releases before 0.14.0 all report 0.1.0 or nothing, so theirs is 0.LEVEL.0, with level_max. */
    const char *version;
    uint32_t level_min, level_max, level; /* Versions that report none run TORC_LEVEL_MIN. */
    const char *host, *zone, *advertise, *trouble, *no_time, *slow_cause;
    bool initialised, disk_full, slow, stopping, stop_reserved;
    bool refuses_requesters, refuses_users, has_unguarded_users;
    uint32_t trouble_code, hold, requesters, processors, processors_busy_percent;
    uint32_t disk_ms, link_ms, slow_wait_ms;
    int64_t clock_ahead_ms;
    uint64_t disk_size_bytes, disk_free_bytes, disk_needed_bytes, disk_id;
    uint64_t log_bytes, log_batches, log_syncs, commit_us;
    uint64_t scrub_interval_ms, scrubbed_ms, scrub_left_bytes;
    /* The counters of these names, or 0. */
    uint64_t memory_resident, memory_budget, moves_missing_bytes, rebuilds_missing_bytes;
    uint64_t rebuild_rate_max, request_messages, state_calls_unseen;

    const struct admin_replica_report *replicas;
    const struct admin_silence *silent_peers;
    const struct admin_counter *counters;
    const struct admin_tool_report *tools;
    const struct admin_database_bytes *databases;
    size_t replica_count, silent_count, counter_count, tool_count, database_count;
    const uint32_t *host_ports, *proxied_nodes;
    const uint64_t *commit_counts;
    size_t port_count, proxied_count, commit_bucket_count;

    /* These are NULL if the node sends none. */
    const struct admin_config_report *config;
    const struct admin_client_report *libtorc;
    const struct admin_router_table *routers;
    const struct admin_pacing *pacing;
    const struct admin_balancer_report *balancer;
    const struct admin_order_status *order;

    struct admin_report_memory *memory;
};

/* As admin_worded, which a core may not call: it reads the options of the process. */
typedef struct admin_text admin_wording(struct wire_reason reason);
/* Returns NULL if the bytes are no StatusReply. If `word` is NULL, the node's sentences stay as they are. */
struct admin_node_report *admin_report_decode(const struct base_allocator *allocator,
                                              struct base_bytes bytes, admin_wording *word);
void admin_report_free(const struct admin_node_report *report); /* NULL is a no-op. */

/* ---- Who is up, and who leads. A NULL report stands for a node that does not answer. ---- */

/* Whether the node answers, but takes part in nothing. Its `trouble` says why. */
bool admin_report_is_in_trouble(const struct admin_node_report *report);
/* Whether the node answers, has a map, and takes part in the cluster. */
bool admin_report_is_up(const struct admin_node_report *report);
/* Whether the replica says that it leads and serves. A replaced leader may not have noticed yet, so of several such
 * replicas the one with the highest admin_report_rank leads. That is all zero if the replica is lost. */
bool admin_report_leads(const struct admin_replica_report *replica);
/* If several replicas say that they lead, the highest rank wins. `best` is the rank of the winner so far, or NULL. */
bool admin_rank_wins(bool leads, struct base_generation rank, const struct base_generation *best);
struct base_generation admin_report_rank(const struct admin_replica_report *replica);

/* Returns the node's replica of the group, or NULL. */
const struct admin_replica_report *admin_report_replica(const struct admin_node_report *report,
                                                        uint32_t group);
/* Returns what the judge says of a node whose heartbeats it misses. NULL: it hears them. */
const struct admin_silence *admin_report_silence(const struct admin_node_report *judge,
                                                 uint32_t node);
/* Returns for how long no node has heard this one, as far as the judge knows. If the judge leads shard 0, this is the
 * time that counts for replace_after. 0: some node has heard it in the last seconds. */
uint64_t admin_report_unheard_ms(const struct admin_node_report *judge, uint32_t node);

#endif /* TORC_ADMIN_CLIENT_REPORTS_H */
