/*
 * tests/lib/trio -- three storage nodes and a client in one process. Disks store at once, and the
 * network loses only the messages that a test cuts. So tests can show that the parts of a node work
 * together. The simulator tests random faults.
 */
#ifndef TORC_TESTS_LIB_TRIO_H
#define TORC_TESTS_LIB_TRIO_H

#include <stdint.h>

#include "shard/node/node.h"
#include "tests/lib/counting.h"
#include "lib/wire/body.h"
#include "lib/wire/op.h"

enum { TRIO_FIRST_ROUTER_ROUTE = 2000000 };
enum { TRIO_NODES = 3, TRIO_CLIENT_ROUTE = 1000000, TRIO_HELD_MAX = 256 };

struct trio_answer { /* Newest answer to the client. */
    enum wire_answer_status status;
    enum wire_result_kind kind;
    uint64_t number, value_number, detail;
    char bytes[256];
    size_t size;
    uint32_t leader_node;
    /* With WIRE_MOVED: the group that owns the vnode. 0: the answer does not name it. */
    uint32_t moved_group;
    uint64_t moved_epoch;
};

struct trio; /* Opaque. */

struct trio_result {    /* Newest RESULT that the client received. */
    uint64_t count, id; /* count: number of RESULTs so far. */
    enum torc_status status;
    uint32_t leader_node;
};

/* Starts three nodes without a map. trio_init makes a map with `group_count` data groups. The map has the newest
 * feature level, and the disks are marked with it already, so the nodes take the map at the first attempt. */
struct trio *trio_new(uint32_t group_count);
/* The same for another level. */
struct trio *trio_new_at(uint32_t group_count, uint32_t level);
void trio_free(struct trio *trio);

/* Sends the first map to every node. */
void trio_init(struct trio *trio);
/* Sends a different first map with the same nodes. */
void trio_init_other(struct trio *trio);
/* Sends this first map to every node. */
void trio_init_with(struct trio *trio, const struct cluster_map *map);
void trio_drain(struct trio *trio, uint32_t id);
/* Runs all nodes for this time, in steps of one millisecond. */
void trio_run(struct trio *trio, uint64_t ms);
/* Runs long enough for all nodes to have the newest map, and to have exchanged pulses. */
void trio_settle(struct trio *trio);
/* Checks the nodes' invariants once a second instead of in every turn. A check reads all request records. */
void trio_check_rarely(struct trio *trio);
/* Runs until every group has a leader that serves. Returns false if that takes longer than `ms`. */
bool trio_run_until_serving(struct trio *trio, uint64_t ms);

/* Ends the process. Its log and the flushed part of its state survive. */
void trio_kill(struct trio *trio, uint32_t id);
void trio_start(struct trio *trio, uint32_t id);
/* Starts a dead node. Returns the reason if it refuses to start, or NULL if it runs. */
const char *trio_start_fails(struct trio *trio, uint32_t id);
/* Returns the settings with which nodes start from now on. The trio fills in the ids of the
 * node. */
struct shard_node_config *trio_config(struct trio *trio);
/* Gives the cluster another id than that of other trios. Call it before the first map, and restart all nodes. */
void trio_change_cluster(struct trio *trio);
/* Cuts (or restores) the connections between a node and all others. */
void trio_isolate(struct trio *trio, uint32_t id, bool cut);
/* Loses (or passes again) all messages from one node to another. */
void trio_cut(struct trio *trio, uint32_t from, uint32_t to, bool cut);

/* From now on, loses all messages of this type between nodes. 0: loses none. */
void trio_lose(struct trio *trio, enum wire_type type);
/* The same, but only those that this node sends. */
void trio_lose_from(struct trio *trio, uint32_t id, enum wire_type type);

/* With `holds`, the node's disk stores nothing, and log batches wait: at most TRIO_HELD_MAX.
 * Without it, the disk stores all waiting batches in their order, and works again. */
void trio_disk_hold(struct trio *trio, uint32_t id, bool holds);
/* Ends the process, and loses all that its disk had not stored. */
void trio_power_loss(struct trio *trio, uint32_t id);
/* Starts the node again as a driver does, if its last turn has named a taken incarnation. False: it has not. */
bool trio_skip_incarnations(struct trio *trio, uint32_t id);
/* Remembers the length of the log. trio_disk_restore cuts a dead node's log back to it, so the node
 * starts with an old copy of its disk. */
void trio_disk_save(struct trio *trio, uint32_t id);
void trio_disk_restore(struct trio *trio, uint32_t id);
/* Stores what the running node has seen of its peers' logs. Without this call, a restart forgets that. */
void trio_disk_keep_seen(struct trio *trio, uint32_t id);
/* Appends empty batches to a dead node's log, as a start would have that stored its id and met no peer. With
 * `is_recorded` false, that start was of a version which keeps no lineage. */
void trio_disk_grow(struct trio *trio, uint32_t id, uint64_t batch_count, bool is_recorded);
/* With `loses`, the disk never stores the feature level with which a node marks its data. */
void trio_mark_lose(struct trio *trio, uint32_t id, bool loses);
/* Adds a record to the log of a dead node. */
void trio_disk_append(struct trio *trio, uint32_t id, struct store_record record);
/* Replaces the note of a recovery with which the node starts. */
void trio_disk_note(struct trio *trio, uint32_t id, struct base_bytes note);
/* Deletes the log of a dead node. */
void trio_disk_empty(struct trio *trio, uint32_t id);
/* Replaces a dead node's data directory by a new, formatted one. */
void trio_format(struct trio *trio, uint32_t id);
/* From its next start on, the node runs under this number, or under none if that is 0. */
void trio_renumber(struct trio *trio, uint32_t id, uint32_t number);
/* Returns the number with which the node's last turn wanted to start again, or 0. */
uint32_t trio_given_number(const struct trio *trio, uint32_t id);
/* Damages the record on a dead node which says that it has a replica of the group. */
void trio_disk_rot(struct trio *trio, uint32_t id, uint32_t group);
/* Damages the newest entry of the group on a dead node. */
void trio_disk_damage(struct trio *trio, uint32_t id, uint32_t group);
/* Returns the content of the record that trio_disk_rot damages. Tests may change it in place. */
struct base_bytes trio_disk_birth(struct trio *trio, uint32_t id, uint32_t group);
/* Gives a dead node another storage id and leaves its data as it is, like a copied directory. */
void trio_storage_change(struct trio *trio, uint32_t id);
/* Asks a node to give up its first map. */
void trio_retire(struct trio *trio, uint32_t id);
/* Returns true if the node gave up its map. It is then down, and keeps its log until the test calls
 * trio_resume (start with the old map) or trio_reset (start empty). */
bool trio_is_retired(const struct trio *trio, uint32_t node);
void trio_resume(struct trio *trio, uint32_t id);
void trio_reset(struct trio *trio, uint32_t id);
/* Returns the error with which a node ended by itself, or NULL. */
const char *trio_fatal(struct trio *trio, uint32_t id);
/* Returns how many log batches all nodes have stored. Each costs one sync. */
uint64_t trio_syncs(const struct trio *trio);
/* Returns how often a node read entries back from its disk. */
uint64_t trio_loads(const struct trio *trio);
/* From now on, such reads end only at multiples of this time, so a replica catches up slowly. 0: at once. */
void trio_delay_loads(struct trio *trio, uint32_t interval_ms);
/* Returns the size of the entries that the node's log has not dropped. */
uint64_t trio_log_bytes(const struct trio *trio, uint32_t id);

/* Return the number of messages of this type between nodes so far: all of them, and those that only
 * one incarnation of the receiver may take. */
uint64_t trio_sent(const struct trio *trio, enum wire_type type);
uint64_t trio_sent_to_a_life(const struct trio *trio, enum wire_type type);
/* Returns the size of the largest message between nodes so far. */
size_t trio_largest(const struct trio *trio);
/* Returns the bytes that the trio has allocated. */
size_t trio_memory(const struct trio *trio);

/* Gives a message to a node at once. Fills in the cluster's id and the message number if they are
 * zero. `on_dealer`: the message arrives on a connection that the node opened. */
enum torc_status trio_receive(struct trio *trio, uint32_t id, bool on_dealer,
                              struct wire_envelope envelope);
/* From now on, the client's connection proves this. Borrowed. NULL: nothing, as at first. */
void trio_call_as(struct trio *trio, const struct access_caller *caller);
/* Returns the newest message to the client since the last call, or NULL. Valid until the trio runs. */
const struct wire_envelope *trio_take_message(struct trio *trio);
/* From now on `take` gets the messages to the client, which a test can hand to a router. */
void trio_pass_messages(struct trio *trio, void (*take)(void *context, struct base_bytes message),
                        void *context);
/* The same two for several routers, each of which has a route of its own. The node is envelope->to_node. */
void trio_receive_from_router(struct trio *trio, uint32_t index,
                              const struct wire_envelope *envelope);
void trio_pass_to_routers(struct trio *trio,
                          void (*take)(uint32_t index, const struct wire_envelope *envelope));
uint64_t trio_now_ms(const struct trio *trio);
uint64_t trio_wall_ms(const struct trio *trio); /* The Unix time on all nodes. */
/* Returns how many audits the nodes have had so far, and the newest one. */
uint64_t trio_audits(const struct trio *trio, struct shard_audit *ret_newest);
/* Sends a message from the client. */
void trio_send(struct trio *trio, uint32_t id, enum wire_type type, const ProtobufCMessage *body);
const struct trio_result *trio_result(const struct trio *trio);
/* Asks a node for its status. Returns NULL if no answer came. The trio owns the answer, which is
 * valid until the next call. */
const Torc__Wire__StatusReply *trio_status(struct trio *trio, uint32_t id);
/* Does the same, and asks for rows of a vnode. */
const Torc__Wire__StatusReply *trio_status_with(struct trio *trio, uint32_t id,
                                                Torc__Wire__VnodeRowsRequest *rows);
/* Does the same, and asks for the usage of vnodes. */
const Torc__Wire__StatusReply *trio_status_with_usage(struct trio *trio, uint32_t id);
const Torc__Wire__Welcome *trio_welcome(const struct trio *trio); /* The newest one. */
const Torc__Wire__Welcome *trio_hello(struct trio *trio, uint32_t id,
                                      const Torc__Wire__Hello *hello);

/* Returns the slot up to which a node told its log to drop the group's entries. */
uint64_t trio_trimmed(const struct trio *trio, uint32_t node, uint32_t group);
struct base_pool *trio_pool(struct trio *trio, uint32_t id);
/* Returns the node's state, a store_sim_kv. */
struct store_kv *trio_kv(struct trio *trio, uint32_t id);
/* From its next start on, the node does not wait for rows that its state misses, but has them fetched. */
void trio_add_fetcher(struct trio *trio, uint32_t id);
struct shard_node *trio_node(struct trio *trio, uint32_t id);
/* Returns the value of a series of a node's metrics, such as `torc_replicas{state="lost"}`. */
double trio_metric(struct trio *trio, uint32_t id, const char *series);
/* Returns the node that leads the group and serves, or 0. */
uint32_t trio_leader(struct trio *trio, uint32_t group);
/* Returns the map that trio_init sends. */
const struct cluster_map *trio_map(struct trio *trio);

/* Sends a request with one operation to node `id`, for the group that owns the key. Returns false
 * if no answer came within `ms`. */
bool trio_request(struct trio *trio, uint32_t id, uint64_t number, const struct wire_op *op,
                  uint64_t ms, struct trio_answer *ret_answer);
/* Does the same with several operations. At least the first one must write. */
bool trio_request_ops(struct trio *trio, uint32_t id, uint64_t number, const struct wire_op *ops,
                      uint16_t op_count, uint64_t ms, struct trio_answer *ret_answer);
/* Sends each operation as a request of its own, with numbers from `number` on, and does not wait
 * for answers. The client takes `group` for the owner of all keys. */
void trio_request_burst(struct trio *trio, uint32_t id, uint32_t group, uint64_t number,
                        const struct wire_op *ops, uint16_t count);
/* Returns the number of requests that were answered with WIRE_DONE. */
uint64_t trio_done(const struct trio *trio);
/* Reads with trio_request, but accepts data that is up to age_ms old. */
bool trio_request_stale(struct trio *trio, uint32_t id, uint64_t number, const struct wire_op *op,
                        uint64_t age_ms, uint64_t ms, struct trio_answer *ret_answer);
/* The client takes the owners of all vnodes from a newer map, as routers do. */
void trio_learn_owners(struct trio *trio, const struct cluster_map *map);
/* Returns the owner of a key that the client knows: from the newest answer about its vnode, or else
 * from the first map. */
uint32_t trio_group_of(struct trio *trio, const char *key);

#endif /* TORC_TESTS_LIB_TRIO_H */
