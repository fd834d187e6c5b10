#include "router/transaction/run/pool.h"

#include "lib/base/assert.h"
#include "router/transaction/run/slices.h"

/* A workspace of this size never waits. It is bounded as part of its client's memory. */
enum { SMALL_SIZE_MAX = 64 << 10 };

static bool has_room(const struct router *router, size_t size)
{
    return router_transactions_of(router)->pool_size + size <= router->config.transaction_size_max;
}

static void count(struct router_batch *batch, size_t size)
{
    struct router_transactions *all = router_transactions_of(batch->router);
    TORC_ASSERT(all->pool_size >= batch->pooled_size);
    all->pool_size = all->pool_size - batch->pooled_size + size;
    batch->pooled_size = size;
}

bool router_pool_admits(const struct router *router, const struct router_transaction *transaction)
{
    return transaction->room == 0 || has_room(router, transaction->room) ||
           router_transactions_of(router)->outside_pool == NULL;
}

void router_pool_enter(struct router_batch *batch, const struct router_transaction *transaction)
{
    TORC_ASSERT(router_pool_admits(batch->router, transaction));
    if (transaction->room == 0 || has_room(batch->router, transaction->room))
        count(batch, transaction->room);
    else
        router_transactions_of(batch->router)->outside_pool = batch;
}

void router_pool_leave(struct router_batch *batch)
{
    struct router_transactions *all = router_transactions_of(batch->router);
    count(batch, 0);
    if (all->outside_pool == batch)
        all->outside_pool = NULL;
}

bool router_pool_holds(struct router_batch *batch)
{
    size_t size = batch->space.size + batch->space.spare.capacity;
    TORC_ASSERT(batch->phase == ROUTER_PHASE_RUNNING); /* A commit needs the values. */
    if (size <= batch->pooled_size || size <= SMALL_SIZE_MAX ||
        router_transactions_of(batch->router)->outside_pool == batch)
        return true;
    count(batch, size);
    /* A script that was stopped must not run again. */
    if (has_room(batch->router, 0) || router_batch_is_void(batch))
        return true;
    if (!router_batch_overflows(batch))
        batch->lacked_room = size;
    batch->overflows = true;
    router_slices_stop(batch);
    router_workspace_free_values(&batch->space);
    count(batch, 0);
    return false;
}

/* Each run that is given up wastes work. So after the second one, the transaction asks for more than the
 * pool has, and runs outside it. */
void router_pool_wait(struct router_batch *batch)
{
    struct router_transaction *transaction = batch->first;
    TORC_ASSERT(batch->count == 1 && batch->lacked_room > 0);
    transaction->room = transaction->room == 0 ? 2 * batch->lacked_room
                                               : batch->router->config.transaction_size_max + 1;
}
