/*
 * router/transaction/attempt -- one attempt of a batch: begins it, keeps its deadline, and ends its transactions
 * or has them run again (retry.h). Outcomes only make a batch ready. It goes on at the end of the turn, so no
 * transaction begins or ends inside the courier.
 *
 * An attempt ends only when none of its requests is under way. Its transactions share an error only if their outcome
 * is unknown. Otherwise those with time left run again in smaller batches, until the one that fails is alone.
 */
#ifndef TORC_ROUTER_TRANSACTION_ATTEMPT_H
#define TORC_ROUTER_TRANSACTION_ATTEMPT_H

#include "router/transaction/state/batch.h"

/* Goes on with a batch that is ready, or has yielded. May free it. */
void router_attempt_advance(struct router_batch *batch);
/* Takes the outcome of a batch's request. The courier calls it, through the type of the call. */
void router_attempt_done(struct router *router, struct router_call *call, uint32_t part,
                         const struct router_outcome *outcome);
/* Takes the waits of a batch's request, for all its transactions. */
void router_attempt_waited(struct router *router, struct router_call *call, uint64_t began_us,
                           const struct wire_waits *waits);
/* Frees the batch. Its transactions wait again. */
void router_attempt_free(struct router_batch *batch);

#endif /* TORC_ROUTER_TRANSACTION_ATTEMPT_H */
