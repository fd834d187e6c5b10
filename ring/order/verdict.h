/*
 * ring/order/verdict -- what an order does at present, or what it waits for.
 */
#ifndef TORC_RING_ORDER_VERDICT_H
#define TORC_RING_ORDER_VERDICT_H

#include "lib/wire/troubles.h"
#include "ring/cluster/order.h"

/* Each wait has a name for JSON and logs, and says whether it may need an operator. */
#define ORDER_WAIT_LIST(X)                                                                         \
    X(NONE, "none", false)           /* The step has changes to make. */                           \
    X(VNODES, "vnodes", false)       /* `count` vnodes move. */                                    \
    X(REPLICAS, "replicas", false)   /* `count` replicas move. */                                  \
    X(LEADERS, "leaders", false)     /* Shards are handed over. */                                 \
    X(NEW_SHARD, "new_shard", false) /* Shard `subject` has not begun. */                          \
    X(OLD_SHARD, "old_shard", false) /* Shard `subject` closes its log. */                         \
    X(REPORT, "report", false)       /* The usage of shard `subject` is unknown. */                \
    X(NODE, "node", true)            /* Node `subject` is unreachable. */                          \
    X(ROOM, "room", true)            /* Node `subject` is to get data, and is full. */             \
    X(MAJORITY, "majority", true)    /* Shard `subject` has none. */                               \
    X(SUCCESSOR, "successor", true)  /* No node can take a replica of node `subject`. */           \
    X(PAUSED, "paused", true)                                                                      \
    X(RECOVERY, "recovery", true)                                                                  \
    X(NO_PLAN, "no_plan", true) /* The reason is the plan's refusal. */

enum order_wait {
#define ORDER_WAIT_ENUM(name, text, blocks) ORDER_WAIT_##name,
    ORDER_WAIT_LIST(ORDER_WAIT_ENUM)
#undef ORDER_WAIT_ENUM
};

struct order_verdict {
    enum cluster_step step; /* While data moves, this is the step that has ordered it. */
    enum order_wait wait;
    uint32_t subject, count;
    bool has_history;     /* A shard that closes then waits for the recorder. */
    uint64_t bytes_left;  /* In this step and the later ones. A copy counts until it has ended. */
    uint64_t vnode_bytes; /* The part of it that is in moving vnodes. */
    struct wire_reason reason;
};

const char *order_wait_name(enum order_wait wait);
bool order_wait_blocks(enum order_wait wait);
/* Returns the reason that belongs to the other fields. For ORDER_WAIT_NO_PLAN, that is the stored one. */
struct wire_reason order_verdict_reason(const struct order_verdict *verdict);

#endif /* TORC_RING_ORDER_VERDICT_H */
