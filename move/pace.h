/*
 * move/pace -- limits how fast a group's leader copies vnodes away, so that clients keep their
 * share of the machine. Pure.
 *
 * The leader reports how long its clients' writes wait. Every few seconds it rests from copying,
 * and learns how long they wait without moves. If they wait longer during copies, it slows down.
 * Otherwise it speeds up.
 *
 * That comparison misses work that comes later: RocksDB compacts every copied row several times,
 * also during rests. If the processors are busy, all of this work is taken from clients. So beside
 * clients on a busy machine the rate stays low, whatever the comparison says.
 *
 * The rate has a floor, so every move ends. It has a ceiling that the machine can keep up, so the
 * duration can be forecast.
 */
#ifndef TORC_MOVE_PACE_H
#define TORC_MOVE_PACE_H

#include <stdbool.h>
#include <stdint.h>

/* As `limit` below: copies go as fast as they can, whatever clients notice. Programs read the number
 * from JSON, where it has to fit 63 bits. */
#define MOVE_PACE_UNLIMITED ((uint64_t)INT64_MAX)

enum {
    /* Rates of one leader, in bytes a second. */
    MOVE_PACE_RATE_MIN = 192 << 10,
    MOVE_PACE_RATE_MAX = 16 << 20,
    MOVE_PACE_PROCESSOR_RATE = 2 << 20,       /* The ceiling for each processor. */
    MOVE_PACE_BUSY_PROCESSOR_RATE = 96 << 10, /* The same, beside clients on a busy machine. */
    /* Bytes that a vnode counts for beside its rows. However small it is, it costs entries in two
     * logs, and a moment in which no client can write to the group. */
    MOVE_PACE_VNODE_COST = 32 << 10,
    MOVE_PACE_ROW_COST = 24,   /* Bytes that a row has in a chunk beside its key and value. */
    MOVE_PACE_COUNT_SHARE = 4, /* Counting a row costs a quarter of copying it. */
};

/* The processors of the leader's machine. All zero: unknown. */
struct move_processors {
    uint32_t count;
    uint32_t busy_percent; /* In the last seconds. Waiting for a disk counts as busy. */
};

/* Open, so that it can be embedded. */
struct move_pace {
    /* The operator's limit in bytes per second, which replaces the ceiling. 0: there is none. Or
     * MOVE_PACE_UNLIMITED. */
    uint64_t limit;
    struct move_processors processors;
    uint64_t rate;      /* Bytes a second. 0: not known before the present rest has ended. */
    int64_t bytes;      /* May be sent now. Negative: more was sent than the budget had. */
    uint64_t filled_ms; /* The budget has grown up to this time. */

    bool begun;
    bool rests; /* Nothing is copied, to see how long writes wait then. */
    uint64_t from_ms, turned_ms;
    uint64_t writes, waited_ms;      /* Since from_ms: their number, and the sum of their waits. */
    uint64_t resting_us, copying_us; /* The mean wait in the last such phase. 0: not known. */
};

struct move_pace move_pace_begin(uint64_t now_ms);
/* Clients' writes of one entry waited so long for it to be applied. */
void move_pace_wrote(struct move_pace *pace, uint64_t ms);
/* Time has passed. `limit` is as in the struct. */
void move_pace_turn(struct move_pace *pace, uint64_t now_ms, uint64_t limit,
                    struct move_processors processors);

/* Returns true if rows may be sent now. */
bool move_pace_allows(const struct move_pace *pace);
/* Returns the time at which that may be true again. */
uint64_t move_pace_wake_at(const struct move_pace *pace);

/* Notes that so many bytes were sent. The budget may become negative, because chunks are not split. */
static inline void move_pace_spend(struct move_pace *pace, uint64_t bytes)
{
    pace->bytes -= (int64_t)bytes;
}

/* ---- The forecast ---- */

struct move_load { /* The load of a leader before it begins to copy. */
    struct move_processors processors;
    uint32_t writing_percent; /* The share of the time in which clients' writes wait for the log. */
};

/* Returns how long a leader takes to give these vnodes away, if the load stays as it is and copies do
 * not delay writes. `bytes` is the size of their keys and values. `limit` is as in struct move_pace.
 * With MOVE_PACE_UNLIMITED the machine sets the rate, so the result is only a guess. */
uint64_t move_pace_duration_ms(uint64_t vnodes, uint64_t keys, uint64_t bytes,
                               struct move_load load, uint64_t limit);

#endif /* TORC_MOVE_PACE_H */
