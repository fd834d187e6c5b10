/*
 * shard/leader/gate -- holds the writes that may not go to the log yet, and lets their senders take turns.
 *
 * Each router or libtorc handle has one queue for each class of writes. The gate serves the queue that has
 * sent the fewest bytes (start-time fair queueing), so a light writer passes the bulk writers.
 */
#ifndef TORC_SHARD_LEADER_GATE_H
#define TORC_SHARD_LEADER_GATE_H

#include "lib/base/alloc.h"
#include "lib/wire/op.h"

/* A class that has to wait does not hold up the others. */
enum shard_gate_class {
    SHARD_GATE_SMALL,
    SHARD_GATE_LARGE,
    SHARD_GATE_HUGE,
    SHARD_GATE_REMOVAL, /* Writes that wait until removal has caught up. */
    SHARD_GATE_CLASS_COUNT,
};

enum { SHARD_GATE_QUEUES_MAX = 64 }; /* For each class. Further senders share these queues. */

struct shard_held {
    struct shard_held *next;
    enum shard_gate_class of_class;
    uint64_t until_ms;
    size_t size;
    uint8_t request[];
};

/* Open, so that it can be embedded. The owner sets the first three fields, and may read `count`. */
struct shard_gate {
    const struct base_allocator *allocator;
    /* The queues of a class share these limits equally. A class takes nothing once it has twice as much, except for
     * one small write of each sender. */
    size_t size_max, count_max;
    size_t count;
    uint64_t position; /* That of the queue which was served last. */
    struct shard_gate_queues {
        struct shard_gate_queue *list;
        size_t count, capacity;
        size_t busy_count, weight;
    } classes[SHARD_GATE_CLASS_COUNT];
};

void shard_gate_fini(struct shard_gate *gate);
static inline bool shard_gate_holds(const struct shard_gate *gate, enum shard_gate_class of_class)
{
    return gate->classes[of_class].busy_count > 0;
}
/* Copies the request. False: its sender has used up its part of the gate. */
bool shard_gate_add(struct shard_gate *gate, const struct wire_request *request,
                    enum shard_gate_class of_class, uint64_t until_ms);
/* Removes the next write that `may_pass` accepts. A refusal holds for the write's whole class. NULL: there is none. */
struct shard_held *shard_gate_take(struct shard_gate *gate,
                                   bool (*may_pass)(void *context, const struct shard_held *held),
                                   void *context);
/* Removes the writes whose until_ms has come, and returns them as a list. Linear cost. */
struct shard_held *shard_gate_take_overdue(struct shard_gate *gate, uint64_t now_ms);
/* Frees a write that was removed, and returns the next one of its list. */
struct shard_held *shard_gate_release(const struct shard_gate *gate, struct shard_held *held);

#endif /* TORC_SHARD_LEADER_GATE_H */
