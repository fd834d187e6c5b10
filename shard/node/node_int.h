/*
 * shard/node/node_int -- what the files of this folder share: struct shard_node, and the functions
 * that one file has for the others, file by file. README.md says what each file is for.
 */
#ifndef TORC_SHARD_NODE_NODE_INT_H
#define TORC_SHARD_NODE_NODE_INT_H

#include "cluster/addresses.h"
#include "cluster/codec.h"
#include "shard/leader/clock.h"
#include "shard/leader/service.h"
#include "shard/node/node.h"
#include "shard/node/relay.h"
#include "shard/node/core/replica.h"
#include "shard/node/health/slowness.h"
#include "shard/placement/placement.h"
#include "shard/snapshot/rows.h"
#include "shard/snapshot/sender.h"
#include "wire/body.h"
#include "wire/dedup.h"

enum {
    NODE_GREETING_INTERVAL_MS = 100,
    NODE_PLACE_INTERVAL_MS = 300,
    NODE_TRIM_INTERVAL_MS = 500,
    NODE_MAP_INTERVAL_MS = 1000,
    NODE_PUBLISH_INTERVAL_MS = 300,
    NODE_PUBLISH_MAX = 4096, /* Vnodes in one message to the placement group. */
    NODE_MOVED_MAX = 64,     /* Vnodes whose owner one message to a requester names. */
    NODE_LEADERS_MAX = 64,
    NODE_ROUNDS_MAX = 4, /* A group with more work than this in one turn waits for the next. */
    NODE_BATCHES_MAX = 64,
    NODE_MESSAGE_SIZE = 4 << 20,    /* A peer's outbox of this size is sent within the turn. */
    NODE_SENDS_KEPT_MAX = 16 << 20, /* Memory for messages that is kept for the next turn. */
    NODE_SENDINGS_MAX = 8,          /* Snapshots that the node sends at once. */
    NODE_BACKUPS_MAX = 4,
    NODE_SNAPSHOT_CHUNK_BYTES = 256 << 10,
    NODE_SILENT_MS = 3000, /* A peer that sends nothing for so long gets no new replicas. */
};

struct node_room { /* The free space of a node's disk. */
    uint64_t free_bytes, needed_bytes;
    bool full;         /* Less is free than needed. */
    bool spent;        /* The reserve for deletes, reads and elections is used up. */
    uint64_t heard_ms; /* When the peer told this; 0: never. Unused for the node's own disk. */
};

struct node_peer_pulse {
    uint64_t sent_ms, arrived_ms; /* The peer's newest pulse, by its clock and by this node's. */
    uint64_t cost_ms;
    struct shard_delays trips;
    struct shard_slowness slowness;
    bool is_due;          /* This turn sends it a pulse. */
    bool is_faster;       /* The peer should lead instead of this node. */
    bool is_silent;       /* Resting groups were woken because the peer sends nothing. */
    uint32_t incarnation; /* They were last woken for this one. */
};

struct node_pulse {
    uint64_t at_ms, to_all_at_ms;
    uint64_t unstored;          /* Log batches that the driver has. */
    uint64_t waits_since_ms;    /* None of them has come back since then. */
    uint64_t stored, stored_ms; /* Batches since the last pulse, and the sum of their times. */
    struct shard_delays syncs;
    uint32_t disk_ms, link_ms;
    bool is_slow;
};

struct node_peer {
    uint32_t id;
    struct wire_id storage;
    uint32_t incarnation; /* The newest in any of its messages; 0: there was none. */
    /* The last batch of its own log that the peer has called durable, in any incarnation. */
    uint64_t durable_batch;
    bool welcomed;                               /* The peer has answered this node's greeting. */
    struct wire_window from_dealer, from_router; /* One window per socket. */
    struct shard_codec_outbox *outbox;
    struct node_room room;
    uint64_t heard_ms; /* Its last message; before the first, when it became a peer. */
    /* The same for the connection that the peer has opened. A peer that connects to a wrong address
     * still answers on this node's connection, but none of its replicas is heard. */
    uint64_t reached_ms;
    bool shares_group; /* The map has a group with replicas on both nodes. */
    struct node_peer_pulse pulse;
};

/* A router or client, and which of its messages have arrived. The node handles a message once: a
 * second copy would get an answer of its own, which may say "not proposed" although the request was
 * proposed for the first copy. */
struct node_requester {
    uint64_t route;
    uint64_t heard_ms;
    bool subscribes;
    uint64_t map_version; /* The newest map that a subscriber was sent. */
    struct wire_window window;
};

struct node_requesters {
    struct node_requester *list; /* Ascending by route. */
    size_t count, capacity;
    size_t next;         /* The subscriber at this position gets a new map next. */
    uint64_t push_at_ms; /* More subscribers get the map then. 0: all have it. */
    uint64_t look_at_ms; /* The node may look for requesters that have left again then. */
    uint64_t refused_ms; /* When the node last had no place for one. 0: never. */
};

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
    uint64_t at_ms;       /* When the next step is due; 0: there is none. */
    uint64_t fence;       /* The newest one. */
};

struct node_sending { /* A snapshot that a replica here sends. */
    struct node_replica *from;
    struct node_remote to;
    struct snapshot_sender *sender;
    uint64_t heard_ms;
    uint64_t logged_bytes; /* The node had logged so much when the snapshot was taken. */
};

struct node_sendings {
    struct node_sending list[NODE_SENDINGS_MAX];
    size_t count, last; /* `last` sent the last chunk. */
    uint64_t next_us;   /* The rate allows the next chunk then. */
};

struct node_receivings { /* Snapshots that replicas here need. */
    uint64_t at_ms, flush_at_ms;
    uint32_t busy_sender; /* A node that sends a snapshot here, or was asked to. 0: none. */
    size_t next;          /* Position of the replica whose turn it is to ask. */
};

struct node_backup {
    uint64_t cut; /* The tool's id for it. */
    struct store_snapshot *view;
    struct snapshot_range *range; /* Checks the rows that the tool reads now, or NULL. */
    uint64_t holds_until_ms;      /* Not 0: no group applies entries. */
    uint64_t used_ms;
};

struct node_audit { /* A view of one group that `torc-admin verify` has the node read. */
    uint64_t id;    /* The tool's id for it. */
    uint32_t group;
    struct snapshot_audit *audit; /* NULL: this place is free. */
    uint64_t used_ms;
};

struct node_repairs {
    uint64_t at_ms;
    uint64_t followed_ms; /* The node last did not lead the placement group then. */
    uint64_t whole_ms;    /* The node last had no lost replica then. */
    uint32_t last;        /* Position in the map of the last group with a lost replica. */
};

struct node_level {          /* Feature levels of the stored data. */
    uint32_t stored;         /* The data is durably marked with this level. */
    uint32_t wanted;         /* The data should get this mark. */
    uint32_t asked;          /* The last mark that the driver was asked to write. */
    struct cluster_map held; /* The newest map that waits for the mark; version 0: none. */
    char text[256];          /* Why the node cannot run the cluster's level. */
};

struct node_addresses {
    struct cluster_addresses known;
    uint64_t version,
        stored_version; /* Counts the changes of `known`; the count that is flushed. */
    uint64_t at_ms;     /* The next step is due then. */
};

struct node_leader { /* The leader of a group that has no replica here. */
    uint32_t group, node;
    uint64_t heard_ms;
};

struct node_renewal {
    bool wanted;    /* The next turn decides whether the first map is given up. */
    uint64_t route; /* The route to which a refusal is sent. */
    bool done;      /* The map is given up: `given_up` says which. */
    struct shard_renewal given_up;
};

struct node_sends {
    struct shard_send *list;
    size_t count, capacity;
    uint8_t *bytes; /* The messages of `list` without own memory, one behind the other. */
    size_t size, bytes_capacity;
    /* For each message of the last turn: its own memory, until the driver takes it; else NULL. */
    struct base_bytes *handed;
    size_t handed_count, handed_capacity;
};

struct shard_node {
    const struct base_allocator *allocator;
    struct base_pool *pool;
    struct store_kv *kv;
    struct shard_node_config config;
    struct wire_arena *arena;
    const char *fatal;
    uint64_t fatal_expected, fatal_found;

    struct cluster_map map;
    uint64_t nodes_version; /* Older maps may have other nodes or addresses. */
    struct node_addresses addresses;
    struct node_peer *peers; /* The nodes of the map except this one, ascending by id. */
    size_t peer_count;

    struct node_replica **replicas; /* Ascending by group; each has an allocation of its own. */
    size_t replica_count, replicas_capacity;

    bool greeting;
    bool
        has_taken_part; /* A replica has heard a peer. A greeting would come too late, and only stop it. */
    uint64_t greeting_until_ms, greet_at_ms;
    uint64_t place_at_ms, trim_at_ms, map_at_ms;
    uint64_t publish_at_ms;   /* 0: the map knows everything that groups here own. */
    uint64_t publish_wait_ms; /* The pause after the last message about new owners. */
    uint64_t published_map;   /* The map's version at the last comparison with these groups. */
    struct node_removals removals;
    uint64_t round_min; /* The highest round that a replica which has ended here promised. */
    struct node_sendings out;
    struct node_receivings in;
    struct node_backup backups[NODE_BACKUPS_MAX];
    size_t backup_count;
    struct node_audit audits[NODE_BACKUPS_MAX];
    struct node_repairs repairs;
    struct node_pulse pulse;
    uint64_t members_at_ms, handover_at_ms;
    uint64_t repair_at_ms; /* The earliest timer of the parts that turn_repair runs. */
    bool members_change;   /* The map waits for a change of members in some group. */
    uint32_t handover_count;
    uint64_t request_ms;  /* When a client's request last came; 0: never. */
    uint64_t closing_map; /* The map's version when closing groups were last looked for. */
    uint64_t closing_at_ms;
    struct node_removed_answer *removed_answers; /* Delivered to leaders here in the next turn. */
    size_t removed_answer_count, removed_answers_capacity;
    struct node_leader leaders[NODE_LEADERS_MAX];
    uint32_t leader_count, leader_next;
    uint32_t place_node;   /* The leader of group 0 that the last answer named; 0: none. */
    uint32_t place_rounds; /* How often this node has asked for a change of the map. */

    struct shard_clocks clocks;
    uint64_t now_ms, wall_ms;
    uint64_t number; /* The last message sent had this number. */

    struct shard_turn turn;
    size_t replica_first; /* The index at which a turn begins to run the replicas. */
    struct shard_log_batch *batches[NODE_BATCHES_MAX]; /* Free, with their memory. */
    size_t batch_count;
    struct shard_trim *trims;
    size_t trim_count, trims_capacity;
    struct node_sends sends;
    struct consensus_entry *entries; /* Scratch for one received message. */

    uint64_t durable_batch;
    uint64_t log_bytes, log_batches, log_syncs;
    struct shard_scrub_facts scrub;
    /* The log was above log_size_max at the last measurement, and was not trimmed since. */
    bool log_is_large;
    uint64_t logged_bytes;    /* Handed to the log since the start. */
    uint64_t unflushed_bytes; /* Handed to the log since the last flush was asked for. */
    struct node_room room;    /* This node's disk. */
    uint8_t *room_body;       /* Scratch: a message with the state of the disk. */
    size_t room_body_capacity;
    uint64_t started_ms;
    struct shard_node_counters counters;
    struct node_renewal renewal;
    struct node_level level;
    struct node_requesters requesters;
    struct shard_relay relay;
};

/* node.c */
struct node_peer *node_find_peer(struct shard_node *node, uint32_t id);
/* Keeps the node from taking part in anything until its peers have said how much of its log they
 * saw durable, or greeting_timeout_ms has passed. */
void node_greet(struct shard_node *node);

/* The next multiple of the interval. Timers that are due together share a turn. */
uint64_t node_next_tick(const struct shard_node *node, uint32_t interval_ms);

/* The functions *_turn of the next six files return when they are due again. */

/* snapshots_out.c */
void node_send_snapshot(struct shard_node *node, const struct node_replica *from,
                        struct node_remote to, const struct snapshot_message *message);
struct snapshot_message node_snapshot_message(const Torc__Wire__Snapshot *body,
                                              struct base_bytes payload);
/* Takes a message of a receiver. TORC_MALFORMED. */
enum torc_status node_snapshots_out_receive(struct shard_node *node, struct node_replica *replica,
                                            struct node_remote asker,
                                            const struct snapshot_message *message);
uint64_t node_snapshots_out_turn(struct shard_node *node);
/* The slot of the oldest snapshot that the replica sends. UINT64_MAX: it sends none. */
uint64_t node_snapshots_out_slot(const struct shard_node *node, const struct node_replica *replica);
void node_snapshots_out_end(struct shard_node *node, const struct node_replica *replica);

/* snapshots_in.c */
bool node_needs_snapshot(const struct shard_node *node, const struct node_replica *replica);
/* Takes a message of a sender. TORC_MALFORMED; other statuses say why it was ignored. */
enum torc_status node_snapshots_in_receive(struct shard_node *node, struct node_replica *replica,
                                           struct node_remote sender,
                                           const struct snapshot_message *message);
uint64_t node_snapshots_in_turn(struct shard_node *node);

/* backups.c */
void node_handle_backup(struct shard_node *node, uint64_t route, const Torc__Wire__Backup *request);
uint64_t node_backups_turn(struct shard_node *node);
void node_backups_free(struct shard_node *node);

/* verify.c */
/* Takes the replica of the group out of service, because its rows do not match their sums. */
void node_mark_damaged(struct shard_node *node, uint32_t group);
/* Does that if the replica's state machine has found such rows. */
void node_mark_if_sums_differ(struct shard_node *node, struct node_replica *replica);
void node_handle_verify(struct shard_node *node, uint64_t route, const Torc__Wire__Backup *request);
/* Drops the views that no tool has asked for since `unused_ms` or longer. */
void node_audits_drop(struct shard_node *node, uint64_t unused_ms);

/* members.c */
struct node_members_message {
    Torc__Wire__Replica list[CONSENSUS_MEMBERS_MAX], *pointers[CONSENSUS_MEMBERS_MAX];
    size_t count;
};
void node_members_message(const struct consensus_members *members,
                          struct node_members_message *ret_message);
uint64_t node_members_turn(struct shard_node *node);

/* repairs.c */
/* Whether the map has a replica of the group here that never votes again. */
bool node_replica_is_lost(const struct shard_node *node, const struct cluster_map_group *group);
uint64_t node_repairs_turn(struct shard_node *node);

/* pulse.c */
/* Call it for every message of a peer, before the message is handled. */
void node_peer_heard(struct shard_node *node, struct node_peer *peer);
void node_pulse_heard(struct shard_node *node, struct node_peer *peer,
                      const Torc__Wire__Pulse *pulse);
/* Call these when a log batch goes to the driver, and when it comes back. */
void node_pulse_submitted(struct shard_node *node, struct shard_log_batch *batch);
void node_pulse_stored(struct shard_node *node, const struct shard_log_batch *batch);
/* Adds a pulse to the peer's outbox if one is due. */
void node_pulse_send(struct shard_node *node, struct node_peer *peer);
uint64_t node_pulse_turn(struct shard_node *node);

/* handover.c */
enum node_handover_reason { NODE_IS_SLOW = 1, NODE_DRAINS, NODE_REPLICA_LEAVES };
/* Hands the group over to a voter on that node (0: any). Statuses of CONSENSUS_TRANSFER. */
enum torc_status node_hand_over_to(struct shard_node *node, struct node_replica *replica,
                                   uint32_t to_node);
/* Hands it over to a voter that suits the reason. False: there is none. */
bool node_hand_over(struct shard_node *node, struct node_replica *replica,
                    enum node_handover_reason reason);
void node_handover_turn(struct shard_node *node);
void node_handle_transfer(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place);

/* trim.c */
/* Tells the log that it may drop the group's entries up to the slot. */
void node_trim(struct shard_node *node, uint32_t group, uint64_t slot);
/* Flushes the state and trims the log, as far as that is due. */
void node_trim_turn(struct shard_node *node);

/* send.c */
/* Queues a message to the node `to`, or to the route if `to` is 0. */
void node_send(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
               const ProtobufCMessage *body, struct base_bytes payload);
/* The same with a body that is packed already. */
void node_send_packed(struct shard_node *node, uint32_t to, uint64_t route, enum wire_type type,
                      struct base_bytes body, struct base_bytes payload);
/* Called as `send` of shard_relay. */
void node_send_relayed(void *context, uint64_t route, const Torc__Wire__Relay *body,
                       struct base_bytes payload);
/* Returns the outbox in which groups collect their messages to a peer. NULL: there is no such peer.
 * Called as `outbox` of shard_turn. */
struct shard_codec_outbox *node_turn_outbox(void *context, uint32_t peer_id);
/* Queues what the groups collected for peers and requesters in this turn. */
void node_send_collected(struct shard_node *node);
/* Hands the queued messages to the driver. They are valid until the next message is queued. */
void node_finish_sends(struct shard_node *node, struct shard_node_ready *ready);
/* Gives back the memory that a burst of messages took. */
void node_shrink_sends(struct shard_node *node);
void node_free_sends(struct shard_node *node);

/* renewal.c */
/* Carries out a step of `torc-admin init` towards another first map. */
void node_handle_renewal(struct shard_node *node, uint64_t route,
                         const Torc__Wire__Renewal *renewal);
/* Gives up the first map if `torc-admin init` has asked for that and no client ever wrote to this
 * node. Returns true if the map is given up: the node then does nothing any more. */
bool node_renewal_turn(struct shard_node *node);
void node_renewal_free(struct shard_node *node);

/* level.c */
void node_level_init(struct shard_node *node);
void node_level_free(struct shard_node *node);
/* Makes the driver mark the stored data with at least this level. Returns true if the data has such
 * a mark already. */
bool node_level_raise(struct shard_node *node, uint32_t level);
/* Returns the level with which the driver must mark the data now. 0: nothing is to be marked. */
uint32_t node_level_ask(struct shard_node *node);
/* Returns whether this version supports the level. If not, the node ends with a message that asks
 * for a newer version. */
bool node_level_is_known(struct shard_node *node, uint32_t level);
/* Returns whether the node may take this map now. If not, the node takes it as soon as its data is
 * marked with the map's level, or ends because it does not know that level. */
bool node_level_admits(struct shard_node *node, const struct cluster_map *map);
/* Answers a request to raise the level. False: the placement group has to decide it. */
bool node_level_answer(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place);

/* map.c */
/* Replaces the map by a newer one: connects to its nodes, stores it as a hint for the next start,
 * and tells subscribers. */
void node_take_map(struct shard_node *node, const struct cluster_map *map);
/* Reads the map that an earlier process stored. It serves only to find peers. */
void node_read_map_hint(struct shard_node *node);
/* Returns whether the node would find a map after a crash. Without one it would know no other node
 * that it could ask for the map. */
bool node_map_is_kept(const struct shard_node *node);
/* The same, even without its replica of the placement group. */
bool node_map_is_flushed(const struct shard_node *node);
/* Greets again after peers or their addresses have changed, unless a peer has answered a greeting or
 * the node has taken part. */
void node_greet_new_peers(struct shard_node *node);
void node_handle_init(struct shard_node *node, uint64_t route, const struct wire_envelope *envelope,
                      const Torc__Wire__Init *init);
/* Sends a MAP along the route. It has the map only if that is newer than `known_version`. */
void node_send_map(struct shard_node *node, uint64_t route, uint64_t known_version);
void node_handle_map(struct shard_node *node, uint32_t from, const Torc__Wire__MapReply *reply);
void node_handle_place(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place);
void node_handle_result(struct shard_node *node, const Torc__Wire__Result *result);
/* Asks for the map and builds the replicas that the map wants here, as far as that is due. */
void node_map_turn(struct shard_node *node);
void node_send_result(struct shard_node *node, uint64_t route, uint64_t id, enum torc_status status,
                      const char *text, uint32_t leader_node);
/* Returns the node that leads the placement group, as far as this one knows; or 0. */
uint32_t node_place_leader(const struct shard_node *node);
/* Returns the node to ask for a change of the map: the known leader of the placement group, and
 * every second time the next of its replicas, in case the leader is another by now. */
uint32_t node_place_target(struct shard_node *node);
/* Asks a node for a change of the map; it may be this one. */
void node_place(struct shard_node *node, uint32_t to, const Torc__Wire__Place *place);

/* addresses.c */
/* Reads the announced addresses that an earlier process stored. */
void node_addresses_init(struct shard_node *node);
void node_handle_addresses(struct shard_node *node, uint64_t route, const Torc__Wire__Place *place);
/* Takes the addresses of a peer's MAP, and sends the peer those that it lacks. */
void node_addresses_exchange(struct shard_node *node, uint32_t peer,
                             const Torc__Wire__MapReply *reply);
/* Needs no timer of its own: other timers wake the node at least every NODE_TRIM_INTERVAL_MS. */
void node_addresses_turn(struct shard_node *node);

/* births.c */
/* Adds a replica as the map describes it, and writes its REPLICA record to the log; `first_entry`
 * is entry 1 of the placement group, else NULL. Returns NULL if the pool has no room for the
 * record. */
struct node_replica *node_begin_birth(struct shard_node *node, const struct cluster_map *map,
                                      const struct cluster_map_group *group,
                                      struct base_buffer *first_entry);
/* Whether `init` builds the replicas of the group, and no node by itself. */
bool node_is_made_by_init(const struct cluster_map_group *group);
/* Goes on with a birth whose REPLICA record is durable now. */
void node_birth_stored(struct shard_node *node, struct node_replica *replica);
/* Returns whether the log proves that the replica's id was marked as used. Then the replica may
 * have voted, and continues. Otherwise only the map can tell. */
bool node_birth_was_marked(const struct shard_node *node, const struct node_replica *replica,
                           const struct shard_recovered *recovered);
/* Begins and continues births of replicas that the map wants here. Returns whether one waits. */
bool node_births_turn(struct shard_node *node);
/* Returns a static text that says why a used replica without data here is not built. */
const char *node_lost_text(void);

/* removals.c */
/* The persist_seq of the DROP record of a removed group. When that is durable, the log has dropped
 * the replica. */
#define NODE_DROPPED UINT64_MAX
/* Notes data of a replica that does not run, to be deleted once the map lets go of it. */
void node_add_removal(struct shard_node *node, uint32_t group, uint64_t replica);
/* Whether such data of the group is still here. Then no replica of it may be built. */
bool node_has_remains(const struct shard_node *node, uint32_t group);
/* Looks for rows of groups that have no replica here. */
void node_removals_init(struct shard_node *node);
void node_removals_free(struct shard_node *node);
/* Call this when records of a replica that has ended are durable. */
void node_removal_stored(struct shard_node *node, const struct shard_batch_part *part);
/* Ends removed replicas and deletes their data, as far as that is due. */
void node_removals_turn(struct shard_node *node);

/* requesters.c */
/* Finds or adds the sender of a message. NULL: the node has no place for it. The result is valid until
 * the next call. */
struct node_requester *node_requester_heard(struct shard_node *node, uint64_t route);
/* Sends the map to some of the subscribers that lack it, and sets push_at_ms for the others. */
void node_requesters_push_map(struct shard_node *node);
void node_requesters_free(struct shard_node *node);

/* closing.c */
/* Asks the placement group to remove the groups that are led here and have closed. */
void node_closing_turn(struct shard_node *node);

/* answer_for_removed.c */
/* Answers a question of a leader here to a group that was removed. */
void node_answer_for_removed(struct shard_node *node, const struct shard_leader_message *question);
/* Delivers these answers to the leaders that asked. They must have finished their turns. */
void node_removed_answers_turn(struct shard_node *node);
void node_removed_answers_free(struct shard_node *node);

/* leaders.c */
/* Delivers a message to this node's replica of a group. The replica ignores it unless it leads. */
void node_leader_hears(struct shard_node *node, const struct shard_leader_message *message);
/* Sends a message from the leader of a group here to the leader of another group. Called as
 * `message` of shard_turn. */
void node_leader_says(void *context, const struct shard_leader_message *message);
void node_receive_transaction(struct shard_node *node, const Torc__Wire__Transaction *body,
                              struct base_bytes payload);
void node_receive_move(struct shard_node *node, const struct node_peer *peer,
                       const Torc__Wire__Move *body, struct base_bytes payload);

/* publish.c */
/* Finds the owners of the vnodes in those answers that say "moved", so that the requester can ask
 * there at once. Returns how many; each vnode is there once. */
size_t node_find_moved(const struct shard_node *node, const struct shard_reply *reply,
                       Torc__Wire__VnodeOwner owners[NODE_MOVED_MAX]);
/* Tells the placement group which vnodes the groups led here own, until the map has them. */
void node_publish_turn(struct shard_node *node);

/* room.c */
/* Returns the body of a message of consensus, with the state of this node's disk added when that is
 * nearly full; borrowed until the next call. */
struct base_bytes node_room_tell(struct shard_node *node, struct base_bytes body);
/* Notes the state of a peer's disk, which the peer adds to its messages of consensus. */
void node_room_heard(struct shard_node *node, uint32_t peer_id, const Torc__Wire__Consensus *body);
/* Decides for every group that is led here whether it takes writes that add data. */
void node_room_judge(struct shard_node *node);

/* status_repair.c: each function fills in fields of a message, which then point into `memory`. */
struct node_repair_status {
    Torc__Wire__Rebuild rebuild;
    struct node_members_message members;
};
void node_status_of_repair(const struct shard_node *node, const struct node_replica *replica,
                           struct node_repair_status *memory, Torc__Wire__ReplicaStatus *status);
struct node_peers_status {
    Torc__Wire__SilentPeer list[CLUSTER_MAP_NODES_MAX], *pointers[CLUSTER_MAP_NODES_MAX];
};
void node_status_of_peers(const struct shard_node *node, struct node_peers_status *memory,
                          Torc__Wire__StatusReply *reply);

/* status_txns.c */
struct txn_age;
/* The id by which operators name a transaction. 0: there is none. */
uint64_t node_txn_id(const struct txn_age *age);
/* NULL: there is no request, or this node does not lead the group. The result borrows keys from the group, so send it at once. */
Torc__Wire__Txns *node_status_txns_new(const struct shard_node *node,
                                       const Torc__Wire__TxnsRequest *request);
void node_status_txns_free(const struct shard_node *node, Torc__Wire__Txns *txns);

/* status.c */
void node_handle_status(struct shard_node *node, uint64_t route,
                        const Torc__Wire__StatusRequest *request);

#endif /* TORC_SHARD_NODE_NODE_INT_H */
