/*
 * ring/balancer/gauge -- compares the shards, or the nodes, with their shares: which one is out of balance, for how
 * long it has been, and whether a plan helps it enough.
 *
 * A holder is *heavy* if it is above its share by more than the tolerance, and *starved* if it has less than half
 * of what those have that are not heavy. So a new shard or node counts, although it makes no other one heavy. And
 * the shards beside one huge vnode do not count, although all of them are far below their shares.
 */
#ifndef TORC_RING_BALANCER_GAUGE_H
#define TORC_RING_BALANCER_GAUGE_H

#include "ring/plan/nodes/facts.h"

enum balancer_lean { BALANCER_EVEN = 0, BALANCER_HEAVY, BALANCER_STARVED };

struct balancer_holder { /* A shard or a node. */
    /* The caller sets these before each look. The sums over all holders must fit into 63 bits. */
    uint32_t id;
    uint64_t capacity; /* Shares follow the capacities. 0: the holder does not count. */
    uint64_t mean, present;
    /* The look sets these, by the means. */
    uint64_t share;
    enum balancer_lean lean;
    /* For how long the present amounts have shown the same, since the means first did. A burst that is over stays
     * in the means for long, and adds nothing here. */
    uint64_t lasted_ms;
};

struct balancer_limits {
    uint32_t tolerance_per_mille;
    uint64_t floor; /* A difference from the share that is no larger never counts. */
    uint64_t after_ms;
};

struct balancer_gauge { /* Start with all zero. */
    struct balancer_holder *holders;
    uint32_t count;
    struct balancer_limits limits; /* As at the last look. */
};

struct balancer_reading {
    /* The holder whose imbalance has lasted longest, or else the fullest. 0: all have too little to tell. */
    uint32_t subject;
    uint32_t per_mille; /* Its amount. 1,000 is exactly its share. */
    bool is_uneven;
    uint64_t lasted_ms;
};

/* Makes room for so many holders. Another count than before forgets all of them, and 0 frees the memory. */
void balancer_gauge_resize(struct balancer_gauge *gauge, const struct base_allocator *allocator,
                           uint32_t count);
/* Forgets for how long the imbalances have lasted. */
void balancer_gauge_restart(struct balancer_gauge *gauge);
/* The present amounts have held for `passed_ms`. */
struct balancer_reading balancer_gauge_look(struct balancer_gauge *gauge,
                                            const struct balancer_limits *limits,
                                            uint64_t passed_ms);

/* Whether the plan clearly helps a holder whose imbalance has lasted, and does not pass that imbalance on to
 * another one. `figures` has a row for each holder. */
bool balancer_gauge_approves(const struct balancer_gauge *gauge,
                             const struct cluster_node_figures *figures);
/* Whether a holder that rises from `before` to `after` stays as far below a `giver` as that approval needs. All
 * three are in thousandths of the shares. */
bool balancer_gauge_may_raise(const struct balancer_gauge *gauge, uint32_t giver, uint32_t before,
                              uint32_t after);

/* Returns the amount in thousandths of the share, below UINT32_MAX. */
uint32_t balancer_per_mille(uint64_t amount, uint64_t share);

#endif /* TORC_RING_BALANCER_GAUGE_H */
