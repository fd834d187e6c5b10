/*
 * shard/group/turn -- collects the outputs of all groups of a node during one turn of its loop: one
 * log batch, one message per peer node, and the answers for each requester. So a turn costs one
 * sync and a few messages, however many groups and requests take part.
 */
#ifndef TORC_SHARD_GROUP_TURN_H
#define TORC_SHARD_GROUP_TURN_H

#include <stdint.h>

#include "lib/base/alloc.h"
#include "lib/base/buffer.h"
#include "lib/base/delay.h"
#include "lib/monitor/histogram.h"
#include "shard/move/pace.h"
#include "paxos/consensus.h"
#include "shard/group/codec.h"
#include "shard/group/waits.h"
#include "shard/store/log/record.h"
#include "lib/wire/confirm.h"
#include "lib/wire/op.h"

/* ---- The log batch ---- */

/* Says that a batch has records of a replica. When the batch is durable, the replica's consensus is
 * told this persist_seq. */
struct shard_batch_part {
    uint32_t group;
    uint64_t replica;
    uint64_t persist_seq;
};

/* Records for the log, with references to the buffers that hold their payloads. The driver must
 * keep the batch unchanged until it gives it back with shard_node_stored(). */
struct shard_log_batch {
    struct store_record *records;
    struct base_buffer **buffers; /* One per record. NULL: the record has no buffer. */
    struct shard_batch_part *parts;
    size_t record_count, part_count;
    size_t bytes;
    size_t records_capacity, buffers_capacity, parts_capacity;
    uint64_t submitted_ms; /* When the node gave it to the driver. */
    void *context;         /* For the driver's use. */
};

/* Takes a reference to `buffer`, unless that is NULL, until the batch is cleared. */
void shard_log_batch_add(struct shard_log_batch *batch, const struct base_allocator *allocator,
                         const struct store_record *record, struct base_buffer *buffer);
void shard_log_batch_part(struct shard_log_batch *batch, const struct base_allocator *allocator,
                          struct shard_batch_part part);
/* Empties the batch and releases the buffers. Keeps the batch's own memory. */
void shard_log_batch_clear(struct shard_log_batch *batch);
void shard_log_batch_free(struct shard_log_batch *batch, const struct base_allocator *allocator);

/* ---- Answers ---- */

enum {
    SHARD_REPLY_BYTES_MAX = 1 << 20,    /* Size of a message. A single answer may exceed it. */
    SHARD_REPLIES_BYTES_MAX = 16 << 20, /* Size of a turn's answers. Further reads wait. */
    SHARD_REPLY_KEPT_MAX = 64 << 10,    /* Memory that a message keeps for the next turn. */
};

/* Reads with a claim need confirmations that answer this question, or a later one (lib/wire/confirm.h). */
struct shard_claim {
    uint64_t question;
    size_t size; /* 0: there is no claim. */
    uint8_t bytes[WIRE_CLAIM_SIZE_MAX];
};

/* No requester asks the placement group. So its id marks a reply whose `answers` are confirmations, of any groups. */
enum { SHARD_CONFIRMATIONS = 0 };

struct shard_reply { /* Answers of one group to one requester: a message, or a part of one. */
    uint64_t route;
    uint32_t group;
    uint32_t answer_count;
    bool has_moved; /* An answer is WIRE_MOVED, so the message must name the vnode's owner. */
    bool is_sent;   /* It has left in the bundle of an earlier reply. */
    uint8_t *answers;
    size_t answers_size, answers_capacity;
    struct shard_claim claim;    /* It holds for all the answers. */
    struct shard_wait_runs runs; /* How the requests of these answers have waited. */
};

struct shard_replies {
    struct shard_reply *list;
    size_t count, capacity;
    size_t used_capacity; /* Items of the list that were used before and have memory to reuse. */
    size_t bytes;         /* Size of all answers. */
    struct shard_wait
        wait; /* The wait of the answers that are added now. All zero between two callers. */
};

/* Appends an encoded answer to the requester's message. */
void shard_replies_add(struct shard_replies *replies, const struct base_allocator *allocator,
                       uint64_t route, uint32_t group, struct base_bytes answer);
/* The same for the answer to a read that had no round. */
void shard_replies_add_claimed(struct shard_replies *replies,
                               const struct base_allocator *allocator, uint64_t route,
                               uint32_t group, const struct shard_claim *claim,
                               struct base_bytes answer);
void shard_replies_add_confirmation(struct shard_replies *replies,
                                    const struct base_allocator *allocator, uint64_t route,
                                    const struct wire_confirmation *confirmation);
/* Appends an answer without results, such as a refusal. */
void shard_replies_add_status(struct shard_replies *replies, const struct base_allocator *allocator,
                              uint64_t route, uint32_t group, enum wire_answer_status status,
                              uint64_t number, uint64_t clock, uint64_t detail);
/* Whether the turn's answers have reached SHARD_REPLIES_BYTES_MAX. */
bool shard_replies_are_full(const struct shard_replies *replies);
void shard_replies_clear(struct shard_replies *replies, const struct base_allocator *allocator);
void shard_replies_free(struct shard_replies *replies, const struct base_allocator *allocator);

/* ---- The turn ---- */

struct shard_load { /* A group wants these entries read from the log. */
    uint32_t group;
    uint64_t first, last; /* Slots, both included. */
};

struct shard_leader_message;

struct shard_turn {
    bool is_held; /* A backup takes its cut, so decided entries wait. */
    const struct base_allocator *allocator;
    struct base_pool *pool;
    uint64_t now_ms;
    /* The work of entries and reads in this turn (shard/machine/machine.h), and the limit after
     * which further ones wait for the next turn. 0: SHARD_WORK_MAX. */
    uint64_t work, work_max;
    uint64_t work_last;                /* The last step's part of `work`, for the simulator. */
    struct move_processors processors; /* As the driver last measured them. */
    uint64_t request_ms;               /* When the node last got a request. 0: not yet. */
    struct base_delay
        delay; /* The longest on the links of this node, and of those that it sends bulk to. */
    struct shard_log_batch *log;
    struct shard_replies replies;
    /* Returns the outbox for messages to a node. NULL: the node is unknown, drop the message. */
    struct shard_codec_outbox *(*outbox)(void *context, uint32_t node);
    /* Sends a message to the leader of another group. It may get lost. */
    void (*message)(void *context, const struct shard_leader_message *message);
    void *context;
    struct shard_load *loads;
    size_t load_count, loads_capacity;
    struct monitor_histogram commit_times; /* Leaders add to it in all turns, for the metrics. */
};

/* Whether the turn has done so much that the node must first send its messages and take new ones. */
bool shard_turn_is_full(const struct shard_turn *turn);
/* Counts the work of one entry or read. */
void shard_turn_add_work(struct shard_turn *turn, uint64_t work);

#endif /* TORC_SHARD_GROUP_TURN_H */
