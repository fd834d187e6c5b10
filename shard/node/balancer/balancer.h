/*
 * shard/node/balancer/balancer -- runs automatic balancing (ring/balancer/balancer.h) and the map's order
 * (ring/order/runner.h) on the leader of the placement group. That leader asks all nodes for their reports every few
 * seconds, hands them to both cores, and proposes their changes. Other nodes only answer. So this part asks and keeps
 * nothing while the mode is off and no order is under way.
 */
#ifndef TORC_SHARD_NODE_BALANCER_BALANCER_H
#define TORC_SHARD_NODE_BALANCER_BALANCER_H

#include "ring/balancer/verdict.h"
#include "shard/node/core/core.h"
#include "shard/node/health/health.h"

struct node_balancer; /* Opaque. */

/* Both arguments are borrowed. */
struct node_balancer *node_balancer_new(struct node_core *node, const struct node_health *health);
void node_balancer_free(struct node_balancer *balancer);
/* Call it after the replicas have run: they may have brought a map, or begun to lead. Returns when it is due
 * again. */
uint64_t node_balancer_turn(struct node_balancer *balancer);
/* Answers a question, or takes a report. TORC_MALFORMED: no correct node sends such a report. */
enum torc_status node_balancer_receive(struct node_balancer *balancer, const struct node_peer *peer,
                                       const Torc__Wire__Usage *message) TORC_MUST_CHECK;

/* NULL: this node does not decide, or it has only just begun to. */
const struct balancer_verdict *node_balancer_verdict(const struct node_balancer *balancer);
const struct shard_balancer_facts *node_balancer_facts(const struct node_balancer *balancer);

/* status.c */
struct node_balancer_status { /* The message, and all that it points to. */
    Torc__Wire__BalancerStatus message;
    Torc__Wire__Decision recommendation;
    struct wire_reason reason;
};
/* Returns the verdict as a message that lies in `memory`, or NULL if there is no verdict. */
Torc__Wire__BalancerStatus *node_balancer_format_status(const struct node_balancer *balancer,
                                                        struct node_balancer_status *memory);
/* Does the same for the map's order. The message is valid until the next turn. */
Torc__Wire__OrderStatus *node_balancer_format_order(const struct node_balancer *balancer,
                                                    Torc__Wire__OrderStatus *memory);

#endif /* TORC_SHARD_NODE_BALANCER_BALANCER_H */
