/*
 * admin/client/cut/instant -- the protocol of a cut, as a machine without I/O or clock. README.md has its rounds.
 *
 * It takes any number of cuts, one after the other, and follows the cluster map meanwhile. The driver begins a
 * task, and then passes answers and calls admin_instant_tick until that returns BASE_NEVER.
 */
#ifndef TORC_ADMIN_CLIENT_CUT_INSTANT_H
#define TORC_ADMIN_CLIENT_CUT_INSTANT_H

#include "admin/cli/error.h"
#include "admin/client/requests.h"
#include "ring/cluster/map.h"

enum { ADMIN_HOLD_MS_MAX = 1000 };

struct admin_cut_wish {
    uint32_t hold_ms; /* No node stops applying for longer. From 1 to ADMIN_HOLD_MS_MAX. */
    /* True: a long transaction that commits only skips the try. False: new long transactions also wait for a
     * second, so that a try within that time can succeed. */
    bool yields;
    uint64_t history; /* Not 0: the cut is a recorder's (shard/node/backup/steps.h). */
};

enum admin_cut_outcome {
    ADMIN_CUT_TAKEN,
    ADMIN_CUT_LAPSED, /* The nodes have not all held within `hold_ms`. */
    ADMIN_CUT_LONG_COMMIT,
    ADMIN_CUT_DENIED, /* The role of the key may not take cuts. */
    ADMIN_CUT_FAILED,
};

struct admin_shard_clock { /* As in ReplicaStatus. */
    uint64_t clock, ahead_ms;
};

struct admin_cut_result {
    struct admin_error failure; /* Its kind is an enum admin_cut_outcome. No text: taken. */
    /* From the first HOLD until the last node has confirmed that it applies again. 0: no HOLD was sent. */
    uint64_t span_us;
    /* The longest hold of any node, to the millisecond. Unless all nodes have told theirs, it is the span. */
    uint64_t paused_us;
    /* Only if it is taken: */
    uint64_t instant_us; /* All nodes held at this time. */
    bool lacks_sums;     /* A leader cannot compare all its rows with sums. */
    size_t shard_count;
    uint32_t shards[CLUSTER_GROUPS_MAX]; /* Ascending. The next two have the same order. */
    uint32_t leaders[CLUSTER_GROUPS_MAX];
    struct admin_shard_clock clocks[CLUSTER_GROUPS_MAX];
};

struct admin_instant_config {
    const struct base_allocator *allocator;
    const struct cluster_map *map; /* It is copied. */
    admin_sender *send;
    void *context;
};

struct admin_instant; /* Opaque. */

struct admin_instant *admin_instant_new(const struct admin_instant_config *config);
void admin_instant_free(struct admin_instant *instant); /* NULL is a no-op. */

/* ---- Tasks. The last one must be over. ---- */

/* Tries a cut, whose `id` is random. A failed try ends its views itself; after any other, begin an end. */
void admin_instant_begin(struct admin_instant *instant, uint64_t id, struct admin_cut_wish wish,
                         uint64_t now_us);
/* Only fetches the newest map. The result is a failure if a shard has no leader. */
void admin_instant_look(struct admin_instant *instant, uint64_t now_us);
/* Has the nodes drop the views, if there are any. */
void admin_instant_end(struct admin_instant *instant, uint64_t now_us);

/* Leaves the views to the caller, who keeps and ends them. So they may outlast the next cuts. */
void admin_instant_hand_over(struct admin_instant *instant);

/* ---- Driving ---- */

/* Takes any message of a node, at any time. */
void admin_instant_receive(struct admin_instant *instant, const struct wire_envelope *envelope,
                           const void *body, uint64_t now_us);
/* Returns when it is due again. BASE_NEVER: the task is over. */
uint64_t admin_instant_tick(struct admin_instant *instant, uint64_t now_us);

/* Whether nodes may hold until the machine gets their answers. */
bool admin_instant_holds(const struct admin_instant *instant);

/* Both stay at their addresses. They change only during a task. */
const struct admin_cut_result *admin_instant_result(const struct admin_instant *instant);
const struct cluster_map *admin_instant_map(const struct admin_instant *instant);

#endif /* TORC_ADMIN_CLIENT_CUT_INSTANT_H */
