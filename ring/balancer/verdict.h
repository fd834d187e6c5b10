/*
 * ring/balancer/verdict -- what automatic balancing does at present: it has a plan, or it waits for a reason.
 */
#ifndef TORC_RING_BALANCER_VERDICT_H
#define TORC_RING_BALANCER_VERDICT_H

#include <stdint.h>

#include "lib/wire/troubles.h"
#include "ring/cluster/balancing.h"

/* The name of each state is for JSON and logs. The comment says what the figures of the verdict mean. */
#define BALANCER_STATE_LIST(X)                                                                     \
    X(OFF, "off")                                                                                  \
    X(ORDERS, "orders")           /* `decision` is the order. */                                   \
    X(RECOMMENDS, "recommends")   /* `decision` is the advice. */                                  \
    X(BALANCED, "balanced")       /* `decision` has the shard or node furthest above its share. */ \
    X(WATCHING, "watching")       /* That one is too far above it, but not for long enough. */     \
    X(LEARNING, "learning")       /* The mean needs `left_ms` more of reports. */                  \
    X(NO_BETTER, "no_better")     /* The imbalance has lasted, but no plan is worth its moves. */  \
    X(WINDOW, "window")           /* The imbalance has lasted. The window opens in `left_ms`. */   \
    X(WEEKLY, "weekly")           /* The same, but a weekly cycle is sat out for `left_ms`. */     \
    X(THROTTLE, "throttle")       /* The last replicas used up the throttle for `left_ms` more. */ \
    X(MOVING, "moving")           /* `count` vnodes or replicas of its own order still move. */    \
    X(OTHER_MOVES, "other_moves") /* The same for moves of an operator or a repair. */             \
    X(YIELDING, "yielding")       /* Such changes ended lately. It waits `left_ms` more. */        \
    X(CANCELLED, "cancelled")     /* An operator cancelled moves. It waits `left_ms` more. */      \
    X(RESHAPING, "reshaping")     /* Shard `subject` is being removed. */                          \
    X(DRAINING, "draining")       /* Node `subject` is being drained or removed. */                \
    X(UNCHOSEN, "unchosen")       /* Shard `subject` has a share that the map cannot explain. */   \
    X(RESIZING, "resizing")       /* The map has an order that is under way. */                    \
    X(PAUSED, "paused")                                                                            \
    X(DEGRADED, "degraded")   /* Node `subject` is unreachable or has a trouble. */                \
    X(UPGRADING, "upgrading") /* Node `subject` runs another version, or a newer one. */           \
    X(RESTORING, "restoring")                                                                      \
    X(RECOVERING, "recovering")                                                                    \
    X(NO_REPORT, "no_report") /* The usage of shard `subject` is missing or old. */

enum balancer_state {
#define BALANCER_STATE_ENUM(name, text) BALANCER_##name,
    BALANCER_STATE_LIST(BALANCER_STATE_ENUM)
#undef BALANCER_STATE_ENUM
        BALANCER_STATE_COUNT,
};

struct balancer_verdict { /* A figure that the state does not use is 0. */
    enum balancer_state state;
    uint32_t subject, count;
    uint64_t left_ms;
    /* `by` is always set. From BALANCED to THROTTLE, `moves`, `subject`, `before_per_mille` and `lasted_ms`
     * describe the imbalance. `number` is 0: the map gives it. */
    struct cluster_decision decision;
};

const char *balancer_state_name(enum balancer_state state);

struct wire_reason balancer_verdict_reason(const struct balancer_verdict *verdict);

#endif /* TORC_RING_BALANCER_VERDICT_H */
