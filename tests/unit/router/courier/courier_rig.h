/*
 * tests/unit/router/courier/courier_rig -- a courier whose test plays the nodes, message by message.
 *
 * Every shard has a voter on each of three nodes, and the nodes lead the shards in turn.
 */
#ifndef TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_RIG_H
#define TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_RIG_H

#include "router/courier/courier.h"
#include "tests/lib/counting.h"
#include "lib/wire/bundle.h"

enum { RIG_NODES = 3, RIG_CREDIT = 1000 };

struct rig_setup {
    uint32_t shard_count, linger_us;
    enum router_confirm confirm;
    bool has_leases;
    bool leaders_are_learners; /* The map does not know yet that they vote. */
    bool allows_failures;      /* Otherwise every outcome must be an answer. */
    bool has_hard_deadlines;
};

struct rig {
    struct counting counting;
    struct router_courier *courier;
    struct wire_arena *arena;
    uint64_t now_us;
    uint64_t number;                      /* That of the last request. */
    uint32_t incarnations[RIG_NODES + 1]; /* By node. */
    const struct router_message *sent;    /* By the last rig_send. */
    size_t sent_count;
    uint32_t answered_count;
    bool allows_failures;
    enum router_outcome_type outcome; /* The last one. 0: none. */
};

static inline uint32_t rig_leader(uint32_t shard)
{
    return 1 + (shard - 1) % RIG_NODES;
}

/* Returns with a courier that knows all leaders, and has nothing to send. */
void rig_start(struct rig *rig, struct rig_setup setup);
void rig_end(struct rig *rig);

/* Adds an operation on a key of the shard, as a request of its own. Returns the request's number. */
uint64_t rig_add(struct rig *rig, uint32_t shard, struct wire_op op);
uint64_t rig_get(struct rig *rig, uint32_t shard);

/* Begins a turn after so much time. */
void rig_turn(struct rig *rig, uint64_t after_us);
/* Ends the turn, and returns the number of its messages. Call rig_turn before the next rig_send. */
size_t rig_send(struct rig *rig);
/* Reads a message of the last rig_send. The parts are valid until the next call. */
struct wire_bundle rig_parts(struct rig *rig, size_t index);

void rig_receive(struct rig *rig, uint32_t node, enum wire_type type, const ProtobufCMessage *body,
                 struct base_bytes payload);
/* The shard's leader says that it leads. */
void rig_welcome(struct rig *rig, uint32_t shard);
/* A reply of the shard's leader with one answer. */
Torc__Wire__Reply rig_reply(uint32_t shard);
/* Appends an answer. If it is WIRE_DONE, it says that the key of a GET is absent. */
void rig_answer(struct base_builder *payload, enum wire_answer_status status, uint64_t number);

/* ---- Confirmed reads ---- */

/* The replicas of all shards have this id on a node. */
static inline uint64_t rig_replica(uint32_t node)
{
    return 10 + node;
}

/* Both return the number of a question in the last rig_send, or 0: the one with which the requests for the shard have
 * gone, and the one that the node was asked about the shard. */
uint64_t rig_part_question(struct rig *rig, uint32_t shard);
uint64_t rig_asked(struct rig *rig, uint32_t node, uint32_t shard);

/* The claim of the shard's leader, with a voter on each node. */
struct wire_claim rig_claim(uint32_t shard);
/* The shard's leader answers one request with a claim. */
void rig_answer_claimed(struct rig *rig, uint32_t shard, const struct wire_claim *claim,
                        uint64_t question, struct base_bytes answer);
/* The node says this. */
void rig_say(struct rig *rig, uint32_t node, struct wire_confirmation confirmation);
/* The node says that its replica follows the shard's leader. */
void rig_confirm(struct rig *rig, uint32_t node, uint32_t shard, uint64_t question);

#endif /* TORC_TESTS_UNIT_ROUTER_COURIER_COURIER_RIG_H */
