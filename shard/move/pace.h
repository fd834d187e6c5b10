/*
 * shard/move/pace -- decides when a group's leader may work on moves. Pure.
 *
 * By default, moves run at full speed. While clients keep the leader's node busy, they run only in
 * the first part of every period, and rest for the remainder. A share of the time needs no
 * knowledge of the machine: it gives a fast machine a high rate, and a slow one a low rate. All
 * leaders of a node read the same clock, so they rest together, however many they are.
 *
 * An operator's throttle replaces the rests by a budget of bytes.
 */
#ifndef TORC_SHARD_MOVE_PACE_H
#define TORC_SHARD_MOVE_PACE_H

#include <stdint.h>

#include "lib/base/deadline.h"
#include "lib/base/delay.h"

/* A `limit` is the throttle in the cluster map: bytes a second for each leader, or one of these. */
#define MOVE_PACE_AUTO UINT64_C(0)
/* Earlier versions read this as a rate, which is about what they send beside busy clients. */
#define MOVE_PACE_GENTLE ((UINT64_C(192) << 10) + 1)
/* Programs read the number from JSON, where it has to fit 63 bits. */
#define MOVE_PACE_UNLIMITED ((uint64_t)INT64_MAX)

enum {
    MOVE_PACE_PERIOD_MS = 400,
    /* Less than the share that moves get: chunks that are on their way when a rest begins are still
     * written, and RocksDB compacts their rows later. */
    MOVE_PACE_WORK_MS = 140,
    /* A leader that `narrows` divides its copies and its window of chunks by these. */
    MOVE_PACE_COPIES_DIVISOR = 2,
    MOVE_PACE_WINDOW_DIVISOR = 4,
    /* Bytes that a vnode takes from a budget beside its rows. However small it is, it costs entries
     * in two logs, and a moment in which no client can write to the group. */
    MOVE_PACE_VNODE_COST = 32 << 10,
    MOVE_PACE_ROW_COST = 24,   /* Bytes that a row has in a chunk beside its key and value. */
    MOVE_PACE_COUNT_SHARE = 4, /* Counting a row costs a quarter of copying it. */
};

/* The processors of the leader's machine. All zero: unknown. */
struct move_processors {
    uint32_t count;
    uint32_t busy_percent; /* In the last seconds. Waiting for a disk counts as busy. */
};

struct move_load {
    struct move_processors processors;
    uint32_t writing_percent; /* The share of the time in which clients' writes wait for the log. */
    bool has_clients;         /* The node has got a request in the last second. */
};

/* Returns true if moves have to share the node with clients. */
bool move_load_is_busy(struct move_load load);
/* Returns the bytes a second that a leader may spend, or 0 if the limit sets no budget. */
uint64_t move_pace_rate(uint64_t limit, struct move_load load);
/* Returns what moving these vnodes takes from a budget. `bytes` is the size of keys and values. */
uint64_t move_pace_cost(uint64_t vnodes, uint64_t keys, uint64_t bytes);

/* Open, so that it can be embedded. */
struct move_pace {
    uint64_t now_ms;
    struct move_load load;
    uint64_t waited_ms, waited_from_ms; /* The sum of the waits of writes since that time. */
    bool shares;                        /* Moves get only a share of the time, */
    bool rests;                         /* and not the present moment. */
    /* Clients' writes wait behind the chunks in the nodes' logs and loops. Full windows hold about as much as
     * one period sends, so they would also fill the beginning of each rest. But far replicas need them. */
    bool narrows;
    uint64_t quickest_write_ms; /* It tells how far the replicas are. BASE_NEVER: there was none. */
    uint64_t rate;              /* The lower of move_pace_rate and network.rate. 0: none. */
    struct {
        uint64_t rate;                 /* 0: the network has had no queues lately. */
        uint64_t queued_ms;            /* When it last had one. */
        uint64_t spent, spent_from_ms; /* Bytes since the last change of the rate. */
        uint64_t spent_rate;           /* An average over the last changes. */
    } network;
    int64_t bytes; /* The budget, if there is a rate. Negative: more was sent than it had. */
};

struct move_pace move_pace_begin(uint64_t now_ms);
/* Clients' writes of one entry waited so long for it to be applied. */
void move_pace_wrote(struct move_pace *pace, uint64_t ms);
/* Adapts the rate to the delay on the links between the nodes. Call it before move_pace_turn. */
void move_pace_network(struct move_pace *pace, uint64_t now_ms, struct base_delay delay);
/* Time has passed. `request_ms`: when the node last got a request, or 0. */
void move_pace_turn(struct move_pace *pace, uint64_t now_ms, uint64_t limit,
                    struct move_processors processors, uint64_t request_ms);

/* Returns true if neither rests nor a budget hold moves back. */
bool move_pace_is_full_speed(const struct move_pace *pace);
/* Returns true if rows may be sent now. */
bool move_pace_allows(const struct move_pace *pace);
/* Returns the time at which that may be true again. */
uint64_t move_pace_wake_at(const struct move_pace *pace);
/* Notes that so many bytes were sent. The budget may become negative, because chunks are not split. */
void move_pace_spend(struct move_pace *pace, uint64_t bytes);

#endif /* TORC_SHARD_MOVE_PACE_H */
