/*
 * shard/node/node -- a storage node: its replicas, its peers, its copy of the cluster map, and one
 * turn of its loop. Pure: the driver (shard/driver) hands it decoded messages, the time, and news
 * of what is durable, and carries out what each turn makes ready. The simulator does the same.
 *
 * A node that starts asks each peer which batch of its log that peer last saw durable, and its replicas exchange
 * nothing with a peer before the answer. So a disk that was replaced by an older copy is noticed before
 * the node votes beside a peer that knows better.
 *
 * Ownership: the configuration is copied. kv, pool and allocator are borrowed for the node's life,
 * messages for the call. The node owns everything that a ready points to, and keeps it until the
 * next call; except the log batch, which belongs to the driver until shard_node_stored().
 */
#ifndef TORC_SHARD_NODE_NODE_H
#define TORC_SHARD_NODE_NODE_H

#include <stdint.h>

#include "shard/group/group.h"
#include "ring/cluster/map.h"
#include "shard/node/core/counters.h"
#include "shard/node/core/lineage.h"
#include "shard/node/core/types.h"
#include "shard/node/lifecycle/recovery.h"
#include "shard/group/turn.h"
#include "shard/leader/limit.h"
#include "shard/snapshot/install.h"
#include "shard/store/state/fetcher.h"
#include "shard/store/state/intake.h"
#include "shard/store/state/kv.h"
#include "lib/wire/envelope.h"
#include "lib/wire/routers.h"

struct shard_node; /* Opaque. */
struct monitor_page;

struct shard_node_ready {
    /* Not empty: the node's part in a recovery (docs/adr/0039) has changed. The driver syncs these bytes
     * before it does anything else with this ready, also if `fatal` is set. */
    struct base_bytes note;
    const struct shard_send *sends;
    size_t send_count;
    struct shard_log_batch *log;    /* The driver writes and syncs this; NULL: nothing. */
    const struct shard_load *loads; /* Entries to read from the log, for shard_node_loaded. */
    size_t load_count;
    const struct shard_trim *trims; /* The log may drop entries up to these slots. */
    size_t trim_count;
    const struct shard_audit *audits; /* For the process's log. */
    size_t audit_count;
    /* Not 0: the driver marks the stored data with this feature level, then calls
     * shard_node_level_stored. */
    uint32_t level;
    uint64_t wake_at_ms;      /* The next turn is due then at the latest. */
    uint64_t work, work_last; /* The turn's work: see struct shard_turn. */
    const char *fatal; /* Not NULL: the process must end, with this text; nothing was sent. */
    uint64_t fatal_expected, fatal_found; /* Log batches, if `fatal` is about them; else 0. */
    /* Not NULL: nothing else is ready, now or later. The driver stores this and ends the node.
     * While it is stored, no later process of this node takes part in anything. */
    const struct shard_renewal *renewal;
    /* Not 0: a tool has given the node this number. The driver sends the messages, ends the node, stores
     * the number, and starts the node again with the witness of shard_node_map. */
    uint32_t number;
    /* Not 0: a copy of the data directory has run with incarnations up to this one. The driver ends the node, and
     * starts it again with a higher one. */
    uint32_t taken_incarnation;
};

/* Builds the replicas that recovery found.
 * TORC_OK; TORC_DAMAGED: the note, or a replica's birth record or state, does not decode (*ret_text says which);
 * TORC_INVALID: the timing breaks a rule of consensus. */
enum torc_status shard_node_new(const struct shard_node_config *config,
                                const struct shard_recovery *recovery, struct store_kv *kv,
                                struct base_pool *pool, const struct base_allocator *allocator,
                                uint64_t now_ms, uint64_t wall_ms, const char **ret_text,
                                struct shard_node **ret_node) TORC_MUST_CHECK;
void shard_node_free(struct shard_node *node); /* NULL is a no-op. */
/* Checks a stored `note` of a ready, before anything else is opened. TORC_CLOSED: a recovery has left the node
 * out, so it would end at once with SHARD_LOST_TEXT. TORC_DAMAGED: the note does not decode. */
enum torc_status shard_node_check_note(struct base_bytes bytes,
                                       const struct base_allocator *allocator) TORC_MUST_CHECK;

/* Appends what the node has seen of its peers' logs. The driver stores it about once a second, for the `seen` of the
 * next start's configuration. It need not be durable. */
void shard_node_encode_seen(const struct shard_node *node, struct base_builder *out);

/* Takes a message; an answer goes to `route`. Returns TORC_OK, or why the message was refused and
 * counted. `caller` is what the connection proves about the sender. NULL: nothing, or the connection is
 * one that this node has opened. */
enum torc_status shard_node_receive(struct shard_node *node, const struct access_caller *caller,
                                    uint64_t route, bool on_dealer,
                                    const struct wire_envelope *envelope, uint64_t now_ms);
/* Tells that a log batch of a ready is durable; `batch` is its number in the log. */
void shard_node_stored(struct shard_node *node, struct shard_log_batch *log, uint64_t batch,
                       uint64_t now_ms);
/* Gives the entries of a load: ascending from its first slot, without holes. Fewer or none if the
 * log has no more. */
void shard_node_loaded(struct shard_node *node, uint32_t group,
                       const struct consensus_entry *entries, uint32_t entry_count,
                       uint64_t now_ms);
/* Tells that the stored data is durably marked with the feature level that a ready asked for. */
void shard_node_level_stored(struct shard_node *node, uint32_t level, uint64_t now_ms);
/* Gives the node the access record that an earlier process has stored. It keeps a copy. */
void shard_node_take_access(struct shard_node *node, const struct access_record *record);
/* Tells that this version of shard_node_access is durable in the node's file. */
void shard_node_access_stored(struct shard_node *node, uint64_t version);
/* Takes the NODE rows of shard/settings/list.h, host_ports and config_report from `from`, and ignores its other fields.
 * Only settings that apply at once may differ from those of the start. */
void shard_node_reconfigure(struct shard_node *node, const struct shard_node_config *from);
/* Tells the size of the log, which the status and trimming need, and its counters. */
void shard_node_log_facts(struct shard_node *node, uint64_t bytes, uint64_t batches,
                          uint64_t syncs);
/* Tells how much of the disk with the data directory is free, and how much has to be. With less the
 * node counts as full, until an eighth more than needed is free. The driver tells this about once a
 * second. room.c describes the consequences. */
void shard_node_disk_room(struct shard_node *node, uint64_t free_bytes, uint64_t needed_bytes);
/* Tells the size of the whole disk, and its number among the disks of the host. 0: unknown. `step_bytes` is the most
 * by which the free space may drop at once when the node takes one more entry. */
void shard_node_disk_facts(struct shard_node *node, uint64_t size_bytes, uint64_t id,
                           uint64_t step_bytes);
bool shard_node_disk_is_full(const struct shard_node *node);
/* Tells how far the background read of the state's files has come, for the status. */
void shard_node_scrub_facts(struct shard_node *node, struct shard_scrub_facts facts);
/* Tells which limit the driver has found, for the status and the metrics. */
struct monitor_pacing;
void shard_node_show_pacing(struct shard_node *node, const struct monitor_pacing *pacing);
/* Tells the counters of the store's fetcher, for the status. */
void shard_node_fetch_facts(struct shard_node *node, struct store_fetcher_stats stats);
/* Tells the backlog of the store, from which the node paces writes. The driver tells this before a turn,
 * once STORE_INTAKE_INTERVAL_MS have passed. Without facts, the store sets no limit. */
void shard_node_store_facts(struct shard_node *node, const struct store_intake_facts *facts,
                            uint64_t now_ms);
/* Tells how busy the machine is, for the pace of moves. The driver tells this about once a second. */
void shard_node_processors(struct shard_node *node, struct move_processors processors);

/* Gives the caller the memory of sends[index] of the last turn, to free with the node's allocator. The
 * next turn frees what was not taken. NULL: the message is an answer, or smaller than
 * SHARD_SEND_LARGE_SIZE, and the caller must copy it. */
void *shard_node_take_message(struct shard_node *node, size_t index);

/* A turn does everything that is due, in two halves. Between them the driver calls shard_node_was_busy, and nothing
 * else. The second half makes the replies, which can then say that their own turn was long. `wall_ms` is Unix time. */
void shard_node_work(struct shard_node *node, uint64_t now_ms, uint64_t wall_ms);
void shard_node_finish_turn(struct shard_node *node, struct shard_node_ready *ret_ready);
/* Tells that the loop has not waited for events during the last `busy_ms`. That explains slow requests, and
 * the silence of followers. It does not move the node's clock. */
void shard_node_was_busy(struct shard_node *node, uint64_t busy_ms, uint64_t now_ms);

/* Both halves at once, for a loop whose turns take no time. */
static inline void shard_node_turn(struct shard_node *node, uint64_t now_ms, uint64_t wall_ms,
                                   struct shard_node_ready *ret_ready)
{
    shard_node_work(node, now_ms, wall_ms);
    shard_node_finish_turn(node, ret_ready);
}

/* Tells that a message could not be sent along the route, because its connection has ended. The
 * messages of the last turn stay valid. */
void shard_node_route_closed(struct shard_node *node, uint64_t route);
/* Tells that a connection or a message with this key from this IP address was not admitted. */
void shard_node_key_refused(struct shard_node *node, const uint8_t key[ACCESS_KEY_SIZE],
                            const char *peer);

/* Tells that the clock behind `now_ms` stood still for a while. Leases that this node holds end. */
void shard_node_clock_stood(struct shard_node *node, uint64_t missed_ms, uint64_t now_ms);

/* Begins a planned stop: hands over every leadership, and repeats hand-overs that fail. */
void shard_node_stop(struct shard_node *node, uint64_t now_ms);
/* Whether every hand-over has ended. After shard_node_stop each group must also have another leader,
 * unless its other members are all unreachable, or three election timeouts have passed. */
bool shard_node_is_drained(const struct shard_node *node);

/* The newest map that this node knows; version 0: none. The driver connects to its nodes. */
const struct cluster_map *shard_node_map(const struct shard_node *node);
/* Whether the map's feature level is too old for this version to serve clients (core/gates.c). */
bool shard_node_awaits_upgrade(const struct shard_node *node);
/* The newest access record that this node knows. Valid until the next call that changes the node. */
const struct access_record *shard_node_access(const struct shard_node *node);
/* Where a node of that map is reached: at the address that it has announced, or else at the map's. Valid
 * until the next call that changes the node. */
const char *shard_node_address_of(const struct shard_node *node, const struct cluster_map_node *of);
/* Rises whenever such an address may have changed without a new map. */
uint64_t shard_node_addresses_version(const struct shard_node *node);
/* Adds the rows in which a starting node looks for its copy of the map. */
void shard_node_map_put(struct store_batch *batch, const struct cluster_map *map);
/* Describes the consensus of a group's replica; false: no replica of it runs here. */
bool shard_node_replica_info(const struct shard_node *node, uint32_t group,
                             struct consensus_info *ret_info);
/* Counts rare paths of the replica's consensus since the process started. Valid until the replica
 * ends; NULL: there is none. */
const struct consensus_counters *shard_node_replica_counters(const struct shard_node *node,
                                                             uint32_t group);
/* Describes the state machine of a data group's replica; false: no such replica runs here. */
bool shard_node_machine_info(const struct shard_node *node, uint32_t group,
                             struct shard_machine_info *ret_info);
/* That state machine itself, or NULL. It is borrowed until the next call that changes the node. */
const struct shard_machine *shard_node_machine(const struct shard_node *node, uint32_t group);
/* The newest members in the log of the replica here. NULL: none takes part in consensus. */
const struct consensus_members *shard_node_members(const struct shard_node *node, uint32_t group);
/* How far the replica here has come with a snapshot that it installs. */
enum snapshot_stage shard_node_install_stage(const struct shard_node *node, uint32_t group);
/* Why the node does not know the time, and so sets no expiry. Empty: it knows the time. */
const char *shard_node_no_time(const struct shard_node *node);
struct shard_speed shard_node_speed(const struct shard_node *node);
/* The total time in which some batch has waited for the log. */
uint64_t shard_node_log_wait_ms(const struct shard_node *node, uint64_t now_ms);
/* Says what has held back the writes of the shards that this node leads. */
struct shard_pacing shard_node_pacing(const struct shard_node *node);
/* This node's wall clock minus the nodes' time. 0: the node does not know the time. */
int64_t shard_node_clock_error_ms(const struct shard_node *node);
/* For how long the node has had no message of a peer. 0: it is no peer, or need not send any. */
uint64_t shard_node_silence_ms(const struct shard_node *node, uint32_t peer);
/* Whether the map has a group with replicas here and on the peer. */
bool shard_node_shares_group(const struct shard_node *node, uint32_t peer);
/* False: no replica of the group takes part in consensus here. */
bool shard_node_replica_facts(const struct shard_node *node, uint32_t group,
                              struct shard_replica_facts *ret_facts);
const struct shard_replacement_facts *shard_node_replacement_facts(const struct shard_node *node);
const struct shard_balancer_facts *shard_node_balancer_facts(const struct shard_node *node);
/* Whether the replica here leads under a lease that has not run out at `now_ms`. */
bool shard_node_lease_holds(const struct shard_node *node, uint32_t group, uint64_t now_ms);
/* Whether new replicas are built here, or vnodes move here without a budget of bytes, and the disk has room
 * for them. Linear in the size of the map. */
bool shard_node_takes_bulk(const struct shard_node *node);
/* Whether a row of the state is worth caching when it is written. Followers cache keys too, because the
 * next write of a key reads the row that it replaces. */
bool shard_node_keeps_row(const struct shard_node *node, struct base_bytes state_key);
/* Whether shard_service_is_held_up is true for any group. */
bool shard_node_is_held_up(const struct shard_node *node);
/* Whether a replica cannot apply because the disk has no room for the state. */
bool shard_node_is_full(const struct shard_node *node);
/* Lists vnodes that have moved, and whose old copy the leader here keeps because the new one
 * differs from it. `i` counts from 0; false: there are no more. */
bool shard_node_kept_copy(const struct shard_node *node, size_t i,
                          struct shard_kept_copy *ret_copy);
struct shard_router_facts { /* The texts are borrowed until the next call that changes the node. */
    uint32_t instance;
    enum wire_router_state state;
    uint64_t silent_ms;
    bool has_reported; /* False: its version sends no reports. */
    const char *id, *peer;
};
/* Lists the routers that the node knows. `i` counts from 0; false: there are no more. */
bool shard_node_router(const struct shard_node *node, size_t i,
                       struct shard_router_facts *ret_facts);
const struct shard_node_counters *shard_node_counters(const struct shard_node *node);
/* Adds the core's metrics. Linear in the size of the map. */
void shard_node_metrics(struct shard_node *node, struct monitor_page *page);
/* Returns NULL if the node is in the map, and this call or an earlier one has found all its replicas
 * caught up. Otherwise returns the reason, in static text. */
const char *shard_node_why_not_ready(struct shard_node *node);
/* Aborts on the first broken invariant. */
void shard_node_check(const struct shard_node *node);

#endif /* TORC_SHARD_NODE_NODE_H */
