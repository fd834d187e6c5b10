/*
 * router/courier/voters -- decides whether the reads of a turn go without a round, and which voters are asked to
 * confirm them (docs/understand/reads.md#reads-in-one-round-trip). Only speed depends on this. claims.h has the rules of safety.
 */
#ifndef TORC_ROUTER_COURIER_VOTERS_H
#define TORC_ROUTER_COURIER_VOTERS_H

#include "router/courier/courier_int.h"

/* Whether any read may go without a round. There must be a map. */
static inline bool router_voters_may_confirm(const struct router_courier *courier)
{
    return courier->config.confirm_reads != ROUTER_CONFIRM_NEVER && !courier->map->has_leases;
}

/* Call it when all requests of the turn are in the outboxes, so that questions can join their messages. */
void router_voters_ask(struct router_courier *courier);
/* The replica's node has answered a question, with a confirmation or without. */
void router_voters_heard(struct router_courier *courier, const struct router_replica *replica,
                         uint64_t question);
/* The replica has not confirmed a read in time. For a while, no read relies on it. */
void router_voters_doubt(const struct router_courier *courier, struct router_replica *replica);
/* How long an answer of the leader may wait for the confirmation of this replica. */
uint64_t router_voters_wait_us(const struct router_courier *courier,
                               const struct router_group *group,
                               const struct router_replica *replica);

#endif /* TORC_ROUTER_COURIER_VOTERS_H */
