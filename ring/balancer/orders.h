/*
 * ring/balancer/orders -- follows the orders in the map, tells the balancer's own ones from those of operators and
 * repairs, and says for how long each of them keeps the balancer waiting.
 *
 * Not every order has a decision: `shard add` and repairs leave none. So each change of the places
 * that comes without an automatic decision counts as foreign.
 */
#ifndef TORC_RING_BALANCER_ORDERS_H
#define TORC_RING_BALANCER_ORDERS_H

#include "ring/balancer/facts.h"
#include "ring/balancer/verdict.h"

struct balancer_orders { /* Start with all zero. Only orders.c uses the fields. */
    uint64_t version;    /* The last map. 0: none was seen. */
    uint64_t targets_hash, places_hash;
    uint32_t last_decision;
    uint32_t moving_vnodes, moving_replicas;
    bool vnodes_are_own, replicas_are_own;
    uint32_t first_new_group; /* Shards from this id on have never had a vnode. */
    uint32_t unexplained;     /* The subject for BALANCER_UNCHOSEN, or 0. */
    uint64_t started_ms;
    uint64_t foreign_ms; /* The last time of a foreign change or move. BASE_NEVER: none is known. */
    uint64_t cancelled_until_ms;
};

/* Call it at each step, before the others. Returns true if anything has got another place, weight or state. */
bool balancer_orders_look(struct balancer_orders *orders, const struct balancer_facts *facts);

/* Both return true if the balancer has to wait, and then set the state and the figures of the verdict. */
bool balancer_orders_are_under_way(const struct balancer_orders *orders,
                                   struct balancer_verdict *verdict);
bool balancer_orders_hold(const struct balancer_orders *orders, const struct balancer_facts *facts,
                          struct balancer_verdict *verdict);

#endif /* TORC_RING_BALANCER_ORDERS_H */
