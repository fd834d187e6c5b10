/*
 * shard/node/core/core -- the state that all parts of a node use: its replicas, its peers, its map, and
 * the outputs of the current turn. The core calls no part (shard/node/README.md). Parts read its fields,
 * but change them only through the functions below, except for `counters`.
 *
 * The files stand below in their order: each calls only those before it, and replica.c.
 */
#ifndef TORC_SHARD_NODE_CORE_CORE_H
#define TORC_SHARD_NODE_CORE_CORE_H

#include "lib/base/search.h"
#include "lib/base/builder.h"
#include "lib/base/deadline.h"
#include "ring/cluster/addresses.h"
#include "ring/cluster/map.h"
#include "shard/group/turn.h"
#include "shard/leader/clock.h"
#include "shard/leader/limit.h"
#include "shard/machine/memory/records.h"
#include "shard/node/core/counters.h"
#include "shard/node/core/lineage.h"
#include "shard/node/core/link.h"
#include "shard/node/core/replica.h"
#include "shard/node/core/stretch.h"
#include "shard/node/core/types.h"
#include "shard/store/state/intake.h"
#include "lib/wire/body.h"
#include "lib/wire/dedup.h"
#include "lib/wire/paths.h"

enum {
    NODE_PLACE_INTERVAL_MS = 300, /* A node repeats a request to the placement group after this. */
    NODE_BATCHES_MAX = 64,
    NODE_SNAPSHOT_CHUNK_BYTES = 256 << 10,
    NODE_SILENT_MS = 3000, /* A peer that sends nothing for so long gets no new replicas. */
    NODE_TRAILER_SIZE_MAX = 32,
};

struct node_start { /* One start of a node, as its HELLO and its WELCOME describe it. */
    uint32_t incarnation;
    uint64_t id, recovered_batch, recovered_writer;
    bool is_ambiguous; /* Another start has the same incarnation, and may be the one that runs. */
};

/* This node's memory of a peer's log, from any incarnation of the peer. */
struct node_seen {
    uint64_t durable_batch; /* The last batch that the peer has called durable. */
    /* The last such batch whose writer is known, and the id of that start. A start whose lineage was not stored has none. */
    uint64_t written_batch, writer;
};

struct node_peer {
    uint32_t id;
    struct wire_id storage;
    uint32_t incarnation; /* The newest in any of its messages; 0: there was none. */
    /* The newest incarnation that has sent a message of consensus, and so has had an answer to its HELLO. */
    uint32_t working_incarnation;
    struct node_start start;
    struct node_seen seen;
    bool welcomed; /* The peer has answered this node's greeting. */
    struct wire_window from_dealer, from_router, beacons; /* One window per connection. */
    struct shard_link link;
    struct shard_codec_outbox *outbox;
    uint64_t heard_ms; /* Its last message; before the first, when it became a peer. */
    /* The same for the connection that the peer has opened. A peer that connects to a wrong address
     * still answers on this node's connection, but none of its replicas is heard. */
    uint64_t reached_ms;
    uint64_t unanswered_size;       /* The payloads that were sent to it since heard_ms. */
    bool shares_group;              /* The map has a group with replicas on both nodes. */
    uint32_t shard_count;           /* The data shards that have a replica there. */
    uint64_t share, share_ms;       /* From its last pulse, and when that came. */
    uint64_t obeyed_access_version; /* From its last ACCESS. */
    uint64_t map_version;           /* From its last MAP. */
    bool has_queued_pulse;
    Torc__Wire__Pulse queued_pulse; /* It leaves with the outbox. */
};

/* A router or client, and which of its messages have arrived. The node handles a message once: a
 * second copy would get an answer of its own, which may say "not proposed" although the request was
 * proposed for the first copy. */
struct node_requester {
    uint64_t route;
    uint64_t heard_ms;
    bool subscribes;
    bool takes_bundles;  /* By its last message with requests. */
    uint32_t explain_ms; /* From its last HELLO. */
    uint32_t
        router_level; /* The highest feature level that it runs, by that HELLO. 0: it is no router. */
    uint64_t map_version; /* The newest map that a subscriber was sent. */
    struct wire_window window;
    /* From its last HELLO or subscription, for `torc-admin access list`: */
    bool is_plain, names_key;
    uint8_t key[ACCESS_KEY_SIZE];
    char address[SHARD_CALLER_ADDRESS_SIZE];
};

enum { NODE_BULK_PLACES = 256 };

struct node_requesters {
    struct node_requester *list; /* Ascending by route. */
    size_t count, capacity;
    size_t next;         /* The subscriber at this position gets a new map next. */
    uint64_t push_at_ms; /* More subscribers get the map then. BASE_NEVER: all have it. */
    uint64_t look_at_ms; /* The node may look for requesters that have left again then. */
    uint64_t refused_ms; /* When the node last had no place for one. 0: not yet. */
};

/* A router, client or node whose messages a proxy brings. It has a route of its own, like any other sender. */
struct node_origin {
    uint64_t route;
    uint64_t proxy_route;    /* Leads from this node to the proxy, */
    uint64_t route_at_proxy; /* and from there to the origin. */
    uint32_t proxy;
    uint64_t heard_ms;
};

#define NODE_ORIGIN_ROUTES (UINT64_C(1) << 63) /* The routes of the driver are below this number. */

struct node_origins {
    struct node_origin *list; /* Ascending by route. */
    size_t count, capacity;
    uint64_t last_number;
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
    /* An address that this node has given up before the map had it. Its proposal may still be chosen. */
    char withdrawn[CLUSTER_ADDRESS_SIZE];
};

struct node_access {
    struct access_record record; /* The newest that the node knows. It is in force. */
    uint64_t stored_version;     /* The driver has synced this version to the node's file. */
    uint64_t ask_at_ms; /* While the map names a newer version: the next peer is asked then. */
    uint32_t ask_count;

    /* leases.c */
    struct node_lease *leases;
    size_t lease_count, lease_capacity;
    uint64_t forgotten_until_ms; /* Leases of an earlier start may last until then. */
    struct node_held_result *held;
    size_t held_count, held_capacity;
    uint64_t poll_at_ms;
};

struct node_stopped { /* A replica that a recovery has stopped. */
    uint32_t group;
    uint32_t number; /* The last run that has stopped it. */
    uint64_t replica;
    bool has_time; /* FORCE has begun to change its state, whose time was `time_ms`. */
    uint64_t time_ms;
    uint64_t kept; /* Not 0: FORCE has begun to apply its entries up to this slot. */
};

/* The node's promises to runs of `torc-admin recover`. The driver keeps them in a file. */
struct node_note {
    uint32_t number;  /* The last run. 0: there was none. */
    uint32_t lost_in; /* Not 0: this recovery has left the node out. */
    uint64_t run;
    struct wire_id *survivors; /* Their storage ids. */
    size_t survivor_count, survivors_capacity;
    struct node_stopped *stopped; /* Ascending by group. */
    size_t stopped_count, stopped_capacity;
};

struct node_fence {
    struct node_note note;
    uint32_t hold; /* The note's number until the map says that this recovery has ended. Else 0. */
    bool is_unsaved;             /* The next ready has the note. */
    struct base_builder encoded; /* The note in the last ready. */
};

struct node_open_audit { /* A change whose answer has not been sent. */
    uint64_t route, id;
    struct shard_audit audit;
};

struct node_audits {
    struct node_open_audit *open; /* The oldest first. */
    size_t open_count, open_capacity;
    struct shard_audit *done; /* For the next ready. */
    size_t done_count, done_capacity, denial_count;
};

struct node_sends {
    struct shard_send *list;
    size_t count, capacity;
    uint8_t *bytes; /* The messages of `list` without own memory, one behind the other. */
    size_t size, bytes_capacity;
    /* For each message of the last turn: its own memory, until the driver takes it; else NULL. */
    struct base_bytes *handed;
    size_t handed_count, handed_capacity;
    uint64_t number;                        /* The last message sent had this number. */
    uint8_t trailer[NODE_TRAILER_SIZE_MAX]; /* See node_set_trailer. */
    size_t trailer_size;
    uint8_t *body; /* Scratch: a body with the trailer. */
    size_t body_capacity;
    /* The large answers, by the requester's incarnation, which is the same on all its paths. Requesters that share a
     * place only wait longer before they take a proxy. */
    struct wire_bulk answers[NODE_BULK_PLACES];
    struct base_builder bundle_body, bundle_payload; /* Scratch: the replies to one requester. */
};

struct node_log {
    struct shard_log_batch *batches[NODE_BATCHES_MAX]; /* Free, with their memory. */
    size_t batch_count;
    struct shard_trim *trims;
    size_t trim_count, trims_capacity;
    uint64_t durable_batch;
    uint64_t logged_bytes;    /* Handed to the log since the start. */
    uint64_t unflushed_bytes; /* Handed to the log since the last flush was asked for. */
};

struct node_limits { /* See docs/understand/overload.md. */
    struct store_intake intake;
    struct store_intake_limit store; /* For all shards together. */
    uint64_t written_bytes;          /* As in the store's last facts. */
    bool is_compacting, is_flushing; /* The same. */
    uint64_t share;                  /* Bytes per second for any one shard. 0: no limit. */
    uint64_t contended_until_ms;     /* See node_note_contention. */
    struct shard_pacing pacing;
};

struct node_core {
    const struct base_allocator *allocator;
    struct base_pool *pool;
    struct store_kv *kv;
    struct shard_node_config config;
    struct shard_node_counters counters;
    struct shard_records_budget records_budget;
    struct wire_publisher *publisher; /* The replicas publish their expiries through it. */
    uint64_t events_gained_ms;        /* When a map last switched keyspace notifications on. */
    const char *fatal;
    uint64_t fatal_expected, fatal_found;

    uint64_t now_ms, wall_ms;
    struct base_long_turns long_turns;
    uint64_t busy_ms; /* The longest time without a wait that the replicas have not heard of yet. */
    struct shard_stretch stretch;
    struct base_delay own_delay; /* The longest on this node's links. */
    uint64_t pulse_heard_ms;     /* When the last pulse of any peer has arrived. */
    struct shard_clocks clocks;
    struct wire_reason no_time; /* shard_clocks_explain, as of the last replies. */

    struct node_replica **replicas; /* Ascending by group; each has an allocation of its own. */
    size_t replica_count, replicas_capacity;

    struct node_peer *peers; /* The nodes of the map except this one, ascending by id. */
    size_t peer_count;
    uint32_t shard_count; /* As that of a peer. */
    struct wire_paths paths;
    struct node_addresses addresses;
    bool greeting;    /* The node has just started, and runs no replica yet. */
    bool has_welcome; /* A peer has answered the handshake. */
    /* All peers have answered too, or have had greeting_timeout_ms since that first answer. */
    bool works_with_peers;
    uint64_t greeting_until_ms, greet_at_ms;
    uint32_t taken_incarnation; /* See struct shard_node_ready. */
    struct node_requesters requesters;
    struct node_origins origins;

    struct cluster_map map;
    bool has_new_map;       /* See node_take_map_event. */
    uint64_t map_at_ms;     /* The node asks a peer for a newer map then. */
    bool has_flushed_map;   /* The row is never deleted, so the disk need not be asked again. */
    uint64_t nodes_version; /* Older maps may have other nodes or addresses. */
    struct node_level level;
    struct node_access access;
    struct node_fence fence;
    struct node_audits audits;
    uint32_t place_node;   /* The leader of group 0 that the last answer named; 0: none. */
    uint32_t place_rounds; /* How often this node has asked for a change of the map. */

    uint32_t lookahead_count; /* See struct shard_machine_config. */
    struct shard_turn turn;
    struct node_log log;
    struct node_limits limits;
    struct node_sends sends;
    struct base_builder explanations; /* Scratch memory for the replies. */
};

/* Whether a recovery is under way. Then the node deletes no replica, and its leaders propose no step of a
 * move, no PREPARE, and no change of members or of the map. */
static inline bool node_holds(const struct node_core *node)
{
    return node->fence.hold != 0;
}

/* gates.c */
/* Whether the node has a map of a level at which this version serves. Otherwise it runs at most shard 0. */
bool node_serves(const struct node_core *node);
/* Whether the node has a map of an older level. A new node, which has no map, is not old. */
bool node_awaits_upgrade(const struct node_core *node);
/* Whether a replica of the group gets ticks and messages. Otherwise it only applies what its own log has decided. */
bool node_runs_group(const struct node_core *node, uint32_t group);
/* Whether a message of this type may go to a peer, or come from one. */
bool node_gates_pass(const struct node_core *node, enum wire_type type);

/* note.c */
/* `ret_note` must be zeroed. TORC_DAMAGED: the bytes are no note. */
enum torc_status node_note_decode(struct base_bytes bytes, const struct base_allocator *allocator,
                                  struct node_note *ret_note) TORC_MUST_CHECK;
/* Appends the encoded note to `bytes`. */
void node_note_encode(const struct node_note *note, struct base_builder *bytes);
void node_note_fini(struct node_note *note, const struct base_allocator *allocator);
bool node_note_has_survivor(const struct node_note *note, const struct wire_id *storage);
void node_note_add_survivor(struct node_note *note, const struct base_allocator *allocator,
                            const uint8_t storage[WIRE_ID_SIZE]);
/* NULL: the note has no replica of the group. */
const struct node_stopped *node_note_find(const struct node_note *note, uint32_t group);
/* Adds the replica, or replaces the one of its group. */
void node_note_put(struct node_note *note, const struct base_allocator *allocator,
                   const struct node_stopped *stopped);

/* fence.c */
/* Takes the note of an earlier process. TORC_DAMAGED: it does not decode. */
enum torc_status node_fence_init(struct node_core *node, struct base_bytes note) TORC_MUST_CHECK;
void node_fence_free(struct node_core *node);
/* Notes a new run. Each of the survivors has WIRE_ID_SIZE bytes. */
void node_note_run(struct node_core *node, const Torc__Wire__Recover *fence);
/* Adds the replica to the note, or replaces the one of its group. */
void node_note_stopped(struct node_core *node, const struct node_stopped *stopped);
/* Returns what the note says about the replica, or NULL. Valid until the note changes. */
const struct node_stopped *node_stopped_of(const struct node_core *node,
                                           const struct node_replica *replica);
/* Returns the encoded note if it has changed since the last call. Valid until the next call. */
struct base_bytes node_finish_note(struct node_core *node);
/* Call it for each new map. */
void node_update_hold(struct node_core *node);
/* Whether a recovery has left out the node with this id and storage id. */
bool node_shuts_out(const struct node_core *node, uint32_t id, const struct wire_id *storage);
/* Ends the node for good if a peer's Welcome.lost_in is news to it. */
void node_told_lost(struct node_core *node, uint32_t recovery);
/* Ends the node for good, and returns true, if this newer map shows that a recovery has left it out. */
bool node_retires_for(struct node_core *node, const struct cluster_map *map);

/* log.c */
struct shard_log_batch *node_take_batch(struct node_core *node);
void node_give_batch(struct node_core *node, struct shard_log_batch *batch);
/* Returns the records of the turn, and begins a new batch. NULL: there are none. */
struct shard_log_batch *node_finish_batch(struct node_core *node);
/* Tells the log that it may drop the group's entries up to the slot. */
void node_trim(struct node_core *node, uint32_t group, uint64_t slot);
/* The same for a replica that the node has, which remembers the slot. */
void node_trim_replica(struct node_core *node, struct node_replica *replica, uint64_t slot);
/* Notes that an earlier process has had the log drop the replica's entries up to the slot. */
void node_note_trimmed(struct node_replica *replica, uint64_t slot);
/* Notes that the log is durable up to this batch. */
void node_log_stored(struct node_core *node, uint64_t batch);
/* Counts records that a start has read from the log towards the next flush. */
void node_count_replayed(struct node_core *node, uint64_t bytes);
/* Has the next turn flush the state, if at least so much was logged since the last flush. */
void node_flush_early(struct node_core *node, uint64_t unflushed_bytes_min);
/* Flushes the state if flush_bytes were logged since the last flush. */
void node_flush_turn(struct node_core *node);
void node_free_log(struct node_core *node);

/* limits.c */
void node_take_store_facts(struct node_core *node, const struct store_intake_facts *facts);
void node_share_heard(const struct node_core *node, struct node_peer *peer, uint64_t share);
/* Sets this node's share, and adds what has held writes back since the last call. */
void node_note_pacing(struct node_core *node, uint64_t share, const struct shard_pacing *recent);
/* Notes that the log may wait behind the store's own work until then, so that long syncs prove no slow disk. */
void node_note_contention(struct node_core *node, uint64_t until_ms);
/* Limits the bytes of entries that the replica proposes while it leads, for a rebuild. 0 lifts the cap. */
void node_cap_writes(struct node_replica *replica, uint64_t bytes_per_second);

/* seen.c */
/* Notes what a peer's HELLO or WELCOME says about its start. */
void node_seen_start(struct node_peer *peer, struct node_start start);
/* Notes that this incarnation of the peer has called the batch durable. */
void node_seen_batch(struct node_peer *peer, uint32_t incarnation, uint64_t batch);
/* The batch for the head of a message to the peer's newest incarnation. 0: the peer must not learn it yet. */
uint64_t node_seen_batch_to_tell(const struct node_core *node, const struct node_peer *peer);
/* See shard_node_encode_seen. */
void node_seen_encode(const struct node_core *node, struct base_builder *out);
/* Takes what an earlier process had seen of the peers in the stored map. */
void node_seen_init(struct node_core *node);

/* peers.c */
struct node_peer *node_find_peer(struct node_core *node, uint32_t id);
/* Makes the list of peers from the map. Keeps what is known of a peer, unless its storage id has
 * changed. */
void node_rebuild_peers(struct node_core *node);
void node_free_peers(struct node_core *node);
/* Accepts a message of a peer only if it comes from the storage that the map names, not from an
 * earlier incarnation, and for the first time. */
enum torc_status node_check_peer(struct node_core *node, struct node_peer *peer, bool on_dealer,
                                 const struct wire_envelope *envelope);
/* Whether the gates and the start-up handshake let a message of this type go to the peer, or come from it. */
bool node_may_exchange(const struct node_core *node, const struct node_peer *peer,
                       enum wire_type type);
/* Call it for every accepted message of a peer. */
void node_peer_heard(struct node_core *node, struct node_peer *peer,
                     const struct wire_envelope *envelope);
/* Call it for every message of this cluster. */
void node_note_witness(struct node_core *node, const struct wire_envelope *envelope);
/* Call it for a message that is not for this incarnation of the node. */
void node_note_incarnation(struct node_core *node, const struct wire_envelope *envelope);

/* audit.c */
/* Notes a change that a tool asks for. The next answer with this route and id is its outcome. */
void node_audit_begin(struct node_core *node, uint64_t route, uint64_t id,
                      const struct access_caller *caller, const char *what);
void node_audit_answer(struct node_core *node, uint64_t route, const Torc__Wire__Result *result);
/* Counts and notes that the caller may not do `what`. */
void node_audit_denial(struct node_core *node, const struct access_caller *caller,
                       const char *what);
/* Returns how many audits have ended since the last call. They stay valid in `audits.done` until the next
 * message is received or sent. */
size_t node_finish_audits(struct node_core *node);
void node_free_audits(struct node_core *node);

/* origins.c */
/* Finds or adds the origin with this `proxy_route` and `route_at_proxy`, and returns its route. 0: there is no room. */
uint64_t node_origin_heard(struct node_core *node, struct node_origin origin);
const struct node_origin *node_find_origin(const struct node_core *node, uint64_t route);
void node_remove_origin(struct node_core *node, size_t index);
void node_free_origins(struct node_core *node);

/* send.c */
/* Queues a message to the node `to`, or to the route if `to` is 0. Drops it unless node_may_exchange. Sends it through
 * a proxy if the path or the route has one. */
void node_send(struct node_core *node, uint32_t to, uint64_t route, enum wire_type type,
               const ProtobufCMessage *body, struct base_bytes payload);
/* Queues a message along the route whose body is packed already. */
void node_send_packed(struct node_core *node, uint64_t route, enum wire_type type,
                      struct base_bytes body, struct base_bytes payload);
/* Queues a FORWARD to the next hop, which is named as in node_send. Drops and counts one that is too large. */
void node_send_forward(struct node_core *node, uint32_t to, uint64_t route,
                       const Torc__Wire__Forward *body, struct base_bytes payload);
/* Queues the HELLO on the probe's path, which need not be the present one. */
void node_send_probe(struct node_core *node, const struct wire_probe *probe,
                     const Torc__Wire__Hello *hello);
/* Answers a step of a recovery. Sets `id` in the reply. */
void node_send_recover_reply(struct node_core *node, uint64_t route,
                             const Torc__Wire__Recover *request, Torc__Wire__RecoverReply *reply);
/* The same for an answer that has only a status and a text. */
void node_send_recover_status(struct node_core *node, uint64_t route,
                              const Torc__Wire__Recover *request, enum torc_status status,
                              const char *text);
/* Returns the outbox in which groups collect their messages to a peer. NULL: there is no such peer. */
struct shard_codec_outbox *node_outbox(struct node_core *node, uint32_t peer_id);
/* Adds the pulse to the next message of consensus to the peer, with this node's times of then. */
void node_queue_pulse(struct node_peer *peer, const Torc__Wire__Pulse *pulse);
/* Adds these fields to every further message of consensus, in place of those of the last call. */
void node_set_trailer(struct node_core *node, const Torc__Wire__Consensus *fields);
void node_send_outboxes(struct node_core *node);
/* Empties the queue, and returns how many messages it had. They stay valid in `sends.list` until the
 * next message is queued. */
size_t node_finish_sends(struct node_core *node);
/* See shard_node_take_message. */
void *node_take_message(struct node_core *node, size_t index);
/* Gives back the memory that a burst of messages took. */
void node_shrink_sends(struct node_core *node);
void node_free_sends(struct node_core *node);

/* beacons.c */
void node_handle_beacon(struct node_core *node, struct node_peer *peer,
                        const Torc__Wire__Beacon *beacon);
/* A driver sends such beacons while its core is in a long turn. They have no number: a copy only moves timers again. */
static inline bool node_is_busy_beacon(const struct wire_envelope *envelope)
{
    return envelope->type == WIRE_TYPE_BEACON && envelope->number == 0;
}
/* The peer's loop or this node's has been busy for so long, and messages between the two have waited meanwhile. */
void node_note_long_turn(struct node_core *node, const struct node_peer *peer, uint64_t busy_ms);
/* Does so for all peers after a long turn of this node. Call it before the replicas look at their timers. */
void node_excuse_long_turn(struct node_core *node);
/* As node_send to a peer, for a message that its sender repeats until it is answered. Drops a large one whose
 * last copy has not arrived yet. Copies have the same payload and the same `topic`. */
void node_send_repeatable(struct node_core *node, uint32_t to, uint64_t topic, enum wire_type type,
                          const ProtobufCMessage *body, struct base_bytes payload);
/* Whether the peer is reachable, and node_send_repeatable would drop this repeat. */
bool node_is_delivering(struct node_core *node, uint32_t to, uint64_t topic,
                        struct base_bytes payload);
/* Call it for each pulse. */
void node_time_pulse(struct node_core *node, struct node_peer *peer,
                     const Torc__Wire__Pulse *pulse);
/* Returns the delay if it was measured just now, else 0. */
uint32_t node_present_delay_ms(const struct node_core *node, struct base_delay delay);
/* Call it after the other messages of a turn. Returns when it is due again. */
uint64_t node_send_beacons(struct node_core *node);

/* greeting.c */
Torc__Wire__Hello node_hello(const struct node_core *node);
/* Keeps the node from running replicas until all peers have answered, or greeting_timeout_ms has passed. */
void node_greet(struct node_core *node);
/* Has the next turn ask the peers that have not answered. Call it when one may have become reachable. */
void node_greet_now(struct node_core *node);
void node_greeting_turn(struct node_core *node);
uint64_t node_greeting_wake_at(const struct node_core *node);
/* Takes a node's HELLO, and fills in the handshake's part of the answer. `peer` is NULL if the map lacks the node. */
void node_answer_hello(struct node_core *node, struct node_peer *peer,
                       const struct wire_envelope *envelope, const Torc__Wire__Hello *hello,
                       Torc__Wire__Welcome *welcome);
void node_handle_welcome(struct node_core *node, struct node_peer *peer, uint32_t incarnation,
                         const Torc__Wire__Welcome *welcome);

/* paths.c */
/* Returns when it is due again. */
uint64_t node_probe_paths(struct node_core *node);
/* These two take a peer's HELLO and WELCOME. */
void node_path_greeted(struct node_core *node, const struct wire_envelope *envelope, bool forwards);
void node_path_welcomed(struct node_core *node, const struct wire_envelope *envelope,
                        const Torc__Wire__Welcome *welcome);

/* place.c */
/* Has the next turn ask a peer for a newer map. */
void node_ask_for_map_now(struct node_core *node);
void node_handle_result(struct node_core *node, const Torc__Wire__Result *result);
void node_send_result(struct node_core *node, uint64_t route, uint64_t id, enum torc_status status,
                      const char *text, uint32_t leader_node);
/* The same for a text that may have a code. */
void node_send_sentence(struct node_core *node, uint64_t route, uint64_t id,
                        enum torc_status status, struct wire_sentence why, uint32_t leader_node);
/* Hands a change to this node's replica of the placement group, or refuses it. */
void node_change_map(struct node_core *node, uint64_t route, const Torc__Wire__Place *place);
/* Returns the node that leads the placement group, as far as this one knows; or 0. */
uint32_t node_place_leader(const struct node_core *node);
/* Returns the node to ask for a change of the map: the known leader of the placement group, and
 * every second time the next of its replicas, in case the leader is another by now. */
uint32_t node_place_target(struct node_core *node);
/* Asks a node for a change of the map; it may be this one. Does nothing while the node holds. */
void node_place(struct node_core *node, uint32_t to, const Torc__Wire__Place *place);

/* level.c */
void node_level_init(struct node_core *node);
void node_level_free(struct node_core *node);
/* Makes the driver mark the stored data with at least this level. Returns true if the data has such
 * a mark already. */
bool node_level_raise(struct node_core *node, uint32_t level);
/* Returns the level with which the driver must mark the data now. 0: nothing is to be marked. */
uint32_t node_level_ask(struct node_core *node);
/* Returns whether this version supports the level. If not, the node ends with a message that asks
 * for a newer version. */
bool node_level_is_known(struct node_core *node, uint32_t level);
/* Returns whether the node may take this map now. If not, the node takes it as soon as its data is
 * marked with the map's level, or ends because it does not know that level. */
bool node_level_admits(struct node_core *node, const struct cluster_map *map);
/* Answers a request to raise the level. False: the placement group has to decide it. */
bool node_level_answer(struct node_core *node, uint64_t route, const Torc__Wire__Place *place);

/* addresses.c */
/* Reads the announced addresses that an earlier process stored. */
void node_addresses_init(struct node_core *node);
void node_handle_addresses(struct node_core *node, uint64_t route, const Torc__Wire__Place *place);
/* Takes the addresses of a peer's MAP, and sends the peer those that it lacks. */
void node_addresses_exchange(struct node_core *node, uint32_t peer,
                             const Torc__Wire__MapReply *reply);
/* Needs no timer of its own: other timers wake the node twice a second. */
void node_addresses_turn(struct node_core *node);
/* See shard_node_address_of. */
const char *node_address_of(const struct node_core *node, const struct cluster_map_node *of);

/* map_message.c */
struct cluster_map_birth node_cluster_birth(const struct node_core *node);
Torc__Wire__Map *node_map_message(const struct node_core *node);
/* Sends a MAP along the route. It has the map only if that is newer than `known_version`. */
void node_send_map(struct node_core *node, uint64_t route, uint64_t known_version);
/* The same with MapReply.roster, which may be NULL. */
void node_send_map_with(struct node_core *node, uint64_t route, uint64_t known_version,
                        Torc__Wire__Roster *roster);

/* requesters.c */
/* Finds or adds the sender of a message. NULL: the node has no place for it. The result is valid until
 * the next call. */
struct node_requester *node_requester_heard(struct node_core *node, uint64_t route);
/* Whether the replies of several groups to this requester may share a message. */
bool node_requester_takes_bundles(const struct node_core *node, uint64_t route);
/* NULL: the route has no place. */
static inline const struct node_requester *node_find_requester(const struct node_core *node,
                                                               uint64_t route)
{
    const struct node_requesters *all = &node->requesters;
    size_t at = BASE_LOWER_BOUND(i, all->count, all->list[i].route < route);
    return at < all->count && all->list[at].route == route ? &all->list[at] : NULL;
}

/* Gives up the place of a requester whose connection has ended. */
void node_route_closed(struct node_core *node, uint64_t route);
/* Has the requester get each map after the present one, if the node has a place for it. */
void node_subscribe(struct node_core *node, uint64_t route);
/* Call it when a replica gets requests of a client. */
void node_note_request(struct node_core *node);
/* Sends the map to some of the subscribers that lack it, and sets push_at_ms for the others. */
void node_requesters_push_map(struct node_core *node);
void node_requesters_free(struct node_core *node);

/* confirm.c */
/* Tells a requester in this turn which leader the group's replica follows, or that it confirms nothing. */
void node_confirm(struct node_core *node, uint64_t route, uint64_t question, uint32_t group);
/* Gets the generation of the leader that the replica follows, or is. False: it can vouch for none. */
bool node_confirmed_generation(const struct node_core *node, uint32_t group,
                               struct base_generation *ret_generation);

/* explain.c */
/* See shard_node_was_busy. */
void node_note_busy(struct node_core *node, uint64_t busy_ms, uint64_t now_ms);
/* Returns Reply.waits for these answers of a group: nothing, unless some are slow. Valid until the next call. */
ProtobufCBinaryData node_explain_reply(struct node_core *node, const struct shard_reply *reply,
                                       const struct shard_history *history);

/* replies.c */
/* Queues the answers that were collected for requesters. */
void node_send_replies(struct node_core *node);
/* Queues what the groups collected for peers and requesters in this turn. */
void node_send_collected(struct node_core *node);

/* map.c */
/* Replaces the map by a newer one: connects to its nodes, stores it as a hint for the next start,
 * and tells subscribers. */
void node_take_map(struct node_core *node, const struct cluster_map *map);
/* The same for the map of `torc-admin init`, on a node that has no replica of the placement group. */
void node_take_first_map(struct node_core *node, const struct cluster_map *map,
                         uint64_t first_entry_hash);
/* Forgets what node_note_witness has noted. */
void node_forget_witness(struct node_core *node);
/* Reads the map that an earlier process stored. It serves only to find peers. */
void node_read_map_hint(struct node_core *node);
/* Returns whether the map was replaced since the last call. The top of the node tells the parts. */
bool node_take_map_event(struct node_core *node);
/* Takes the map that waited for this mark of the stored data. */
void node_level_stored(struct node_core *node, uint32_t level);
/* Returns whether the node would find its stored copy of the map after a crash. */
bool node_map_is_flushed(const struct node_core *node);
/* Stores the map again if the store was too busy to take it. */
void node_flush_map(struct node_core *node);
/* See shard_node_map_put. */
void node_map_put(struct store_batch *batch, const struct cluster_map *map);

/* map_exchange.c */
void node_handle_map(struct node_core *node, uint32_t from, const Torc__Wire__MapReply *reply);
/* Takes a map that a node has brought, if it names this node with its data directory. */
void node_take_brought_map(struct node_core *node, const struct wire_envelope *envelope,
                           const Torc__Wire__Init *init);
/* Fetches the map from a peer whose request announces a newer one. */
void node_take_announcement(struct node_core *node, uint32_t from,
                            const Torc__Wire__MapRequest *request);
/* Asks a peer for a newer map if that is due. The node must have a map. */
void node_map_turn(struct node_core *node, bool members_change);

/* access.c */
/* Takes a copy of the record if it is newer than the node's. */
void node_take_access(struct node_core *node, const struct access_record *record);
void node_access_stored(struct node_core *node, uint64_t version);
/* Tells all peers the version of the node's record. */
void node_announce_access(struct node_core *node);
void node_handle_access(struct node_core *node, struct node_peer *peer,
                        const Torc__Wire__AccessReply *reply, struct base_bytes payload);
/* The sender's role must allow the request. `peer` is NULL unless the sender is one. */
void node_handle_access_request(struct node_core *node, const struct node_peer *peer,
                                uint64_t route, const Torc__Wire__AccessRequest *request);
/* Notes how a requester is connected, and the key that it says it has. */
void node_note_caller(struct node_requester *requester, const struct access_caller *caller,
                      ProtobufCBinaryData key);
/* Asks a peer for the record, if the map names a newer one and that is due. */
void node_access_turn(struct node_core *node);
uint64_t node_access_wake_at(const struct node_core *node);

/* leases.c */
void node_leases_init(struct node_core *node);
void node_leases_free(struct node_core *node);
/* Notes that the router on this route obeys the version. Returns whether the node grants it a lease. */
bool node_lease_grant(struct node_core *node, uint64_t route, uint64_t version);
/* Tells the routers with leases that the node has a newer record. */
void node_leases_recall(struct node_core *node);
/* See AccessReply.obeyed_version. */
uint64_t node_leases_obeyed_version(const struct node_core *node);
struct shard_placement_result;
/* Sends the result TORC_OK once no router has a lease on earlier users, or all nodes have the urgent map. */
void node_leases_hold_result(struct node_core *node, const struct shard_placement_result *result);
void node_leases_turn(struct node_core *node);
uint64_t node_leases_wake_at(const struct node_core *node);

/* setup.c */
/* Reads the stored map, and begins the greeting. node_groups_new sets the callbacks of `turn`. */
void node_core_init(struct node_core *node, const struct shard_node_config *config,
                    struct store_kv *kv, struct base_pool *pool,
                    const struct base_allocator *allocator, uint64_t now_ms, uint64_t wall_ms);
void node_core_fini(struct node_core *node);
void node_set_time(struct node_core *node, uint64_t now_ms);
/* The next multiple of the interval. Timers that are due together share a turn. */
uint64_t node_next_tick(const struct node_core *node, uint32_t interval_ms);
/* When the core next asks for a map or the access record, or sends a map to subscribers. */
uint64_t node_core_wake_at(const struct node_core *node);

/* turn.c */
void node_begin_turn(struct node_core *node, uint64_t now_ms, uint64_t wall_ms);
/* Empties the lists of loads and trims. Their items stay valid until the next one is added. */
void node_end_turn(struct node_core *node);
/* Sets the callbacks of `turn`, through which groups send their messages. */
void node_set_group_outputs(
    struct node_core *node, struct shard_codec_outbox *(*outbox)(void *context, uint32_t node),
    void (*message)(void *context, const struct shard_leader_message *message), void *context);
void node_set_processors(struct node_core *node, struct move_processors processors);
/* No group applies entries between these two calls. */
void node_hold_applying(struct node_core *node);
void node_resume_applying(struct node_core *node);

#endif /* TORC_SHARD_NODE_CORE_CORE_H */
