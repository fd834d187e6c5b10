/*
 * tests/sim/weeks/checks -- the checkers. They judge by the truth of the model, and share no code with the balancer.
 */
#ifndef TORC_TESTS_SIM_WEEKS_CHECKS_H
#define TORC_TESTS_SIM_WEEKS_CHECKS_H

#include "tests/sim/weeks/world.h"

#define CHECK_LIST(X)                                                                              \
    X(BOUNDS, "a shard or node stays above its bound")                                             \
    X(STOP, "moves do not stop")                                                                   \
    X(BYTES, "too many bytes move")                                                                \
    X(TIME, "an order comes at a forbidden time")                                                  \
    X(OPERATOR, "an order goes against the operator")                                              \
    X(THROTTLE, "replicas are copied faster than the throttle allows")                             \
    X(DISK, "an order fills a disk")                                                               \
    X(ZONES, "two replicas of a shard share a zone")

enum check {
#define CHECK_ENUM(name, text) CHECK_##name,
    CHECK_LIST(CHECK_ENUM)
#undef CHECK_ENUM
        CHECK_COUNT,
};

struct shares { /* The amounts of the fullest shard and node. 1 is exactly the share. */
    double shard, node;
};

struct checks {                      /* Start with all zero. */
    uint64_t failed_ms[CHECK_COUNT]; /* The first failure of each checker, plus 1. 0: none. */
    uint32_t order_count;
    uint32_t late_count; /* Orders from the settled day on. */
    uint64_t ordered_ms; /* The last order. */
    double moved_bytes;
    double moved;               /* The same over the bytes of all vnodes. checks_end sets it. */
    uint64_t replicas_until_ms; /* The last replicas use the throttle up until then. */
    uint64_t leader_since_ms;   /* The caller sets it when shard 0 gets another leader. */
    uint64_t beyond_ms,
        beyond_max_ms; /* For how long a bound is exceeded, and the longest such time. */
};

const char *check_text(enum check check);

/* Returns the shares by the present amounts, or by their true means over a day. */
struct shares shares_of(const struct world *world, bool is_present);
/* Whether the state of the cluster, or what an operator has done, forbids any order. */
bool world_forbids_orders(const struct world *world);

/* Checks an order of the balancer, and applies it. Returns the bytes that it copies. */
double checks_order(struct checks *checks, struct world *world, const Torc__Wire__Place *change);
/* Call it once an hour. */
void checks_hour(struct checks *checks, const struct world *world);
void checks_end(struct checks *checks, const struct world *world);

#endif /* TORC_TESTS_SIM_WEEKS_CHECKS_H */
