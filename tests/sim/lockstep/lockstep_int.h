/*
 * tests/sim/lockstep/lockstep_int -- the state of a run, shared by the files of this folder.
 */
#ifndef TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_INT_H
#define TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_INT_H

#include "router/courier/courier.h"
#include "shard/node/node.h"
#include "tests/lib/counting.h"
#include "tests/sim/lockstep/lockstep.h"
#include "shard/txn/attempt.h"
#include "lib/wire/body.h"

enum {
    WORLD_SLOTS_MAX = 128, /* A run has a few entries in each log. */
    WORLD_VNODE_BITS = 4,
    WORLD_HEARTBEAT_MS = 50,
    WORLD_NODES_MAX = LOCKSTEP_PLACES, /* The last node has the placement group, and no events. */
};

struct world_entry { /* The description of a log entry. */
    const char *name, *variant;
    char text[LOCKSTEP_TEXT_SIZE];
    struct base_generation origin;
    bool writes;                  /* It has the client's request. */
    struct txn_attempt committed; /* The attempt that it commits in a participant, or zero. */
};

struct world_host {
    struct shard_node *node; /* NULL: dead. */
    struct base_pool pool;
    struct store_kv *kv;
    struct shard_log_batch *syncing;
    uint64_t batches, wake_at_ms;
    /* The log as it is synced, and the state as the last event showed it. */
    struct world_entry log[WORLD_SLOTS_MAX];
    uint64_t applied, applied_ms;
    int64_t value;
    bool leads;
};

struct world_message {
    uint32_t from, to;
    bool is_answer; /* It travels on the connection that the receiver opened. */
    uint8_t *bytes;
    size_t size;
};

struct world_queue {
    struct world_message *messages;
    size_t count, capacity;
};

struct world {
    struct lockstep_plan plan;
    struct lockstep_run *run;
    struct counting counting;
    const struct base_allocator *allocator;
    struct wire_arena *arena;
    struct cluster_map map;
    uint32_t shard_count, node_count;
    struct world_host hosts[1 + WORLD_NODES_MAX]; /* By node id. */
    struct world_queue queue;
    uint64_t now_ms;
    uint32_t cut_off; /* A set of places. No message passes between them and other nodes. */
    bool is_silent;   /* No message passes at all. */

    struct router_courier *courier;
    const char *seed;
    uint64_t client_messages;
    bool client_waits;

    bool records, counts; /* Whether events are recorded, and whether costs are counted. */
    uint64_t first_event_ms;
    uint64_t shown_slots[LOCKSTEP_SHARDS_MAX]; /* The highest slot that a leader has applied. */
    struct base_generation first_generation;   /* The leader's, when the client sent its request. */
    struct txn_attempt first_attempt;
};

static inline uint32_t world_shard_of(uint32_t node)
{
    return (node - 1) / LOCKSTEP_REPLICAS;
}

static inline bool world_is_shown(const struct world *world, uint32_t place)
{
    return place < world->node_count;
}

/* ---- nodes.c ---- */

void world_nodes_start(struct world *world);
void world_nodes_free(struct world *world);
void world_kill(struct world *world, uint32_t node);
/* The two halves of a millisecond: the disks end their syncs, then messages arrive and all places
 * take their turns. */
void world_sync(struct world *world);
void world_turn(struct world *world);
void world_post(struct world *world, struct world_message message, struct base_bytes bytes);
/* Whether the network loses a message between these places now. */
bool world_separates(const struct world *world, uint32_t from, uint32_t to);
/* Describes a node's replica of its shard. False: the node is dead, or has none yet. */
bool world_replica(const struct world *world, uint32_t node, struct consensus_info *ret_info);
/* Returns the value of the shard's key in a node's state. 0: the key is absent. */
int64_t world_value(const struct world *world, uint32_t node);
const char *world_key(uint32_t shard);
bool world_has_locks(const struct world *world, uint32_t node);

/* ---- client.c ---- */

void world_client_start(struct world *world);
/* Sends the first map to the nodes that have none. Returns false if all have it. */
bool world_client_init(struct world *world);
/* Adds a number to the key of each shard, in one request. */
void world_client_add(struct world *world, const int64_t deltas[LOCKSTEP_SHARDS_MAX]);
void world_client_turn(struct world *world);
void world_client_disconnect(struct world *world, uint32_t node);

/* ---- describe.c ---- */

void world_describe_entry(enum consensus_entry_kind kind, struct base_bytes value,
                          struct world_entry *ret_entry);
void world_describe_request(struct base_bytes request, char *text);
void world_describe_transaction(const Torc__Wire__Transaction *body, struct base_bytes payload,
                                struct lockstep_event *ret_event, struct txn_attempt *ret_attempt);
/* Returns false for a heartbeat or its answer. */
bool world_describe_consensus(const struct world *world, const Torc__Wire__GroupMessage *message,
                              struct base_bytes *payload, struct lockstep_event *ret_event);
void world_describe_promise(const struct world *world, struct base_generation generation,
                            char *text);
const char *world_slot_word(const struct world *world);

/* ---- record.c ---- */

/* Adds an event to the present step. Sets its step and time. */
void world_record(struct world *world, struct lockstep_event event);
/* Ends the present step. Returns false if it had no event, and so was none. */
bool world_end_step(struct world *world);
/* Records and counts a message. Returns false if the plan loses it. */
bool world_note_message(struct world *world, const struct world_message *message);
void world_note_sync(struct world *world, uint32_t node, const struct shard_log_batch *log);
/* Records what a node's turn has changed. */
void world_note_turn(struct world *world, uint32_t node);
uint64_t world_elapsed_ms(const struct world *world);

#endif /* TORC_TESTS_SIM_LOCKSTEP_LOCKSTEP_INT_H */
