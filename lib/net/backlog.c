#include "lib/net/backlog.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "lib/base/alloc.h"
#include "lib/base/assert.h"

struct net_backlog {
    /* The bytes of the messages, and 1 until net_backlog_release. It is also the reference count. */
    atomic_size_t held;
    struct net_backlog *total;
};

struct receipt {
    struct net_backlog *backlog;
    size_t size;
};

struct net_backlog *net_backlog_new(struct net_backlog *total)
{
    struct net_backlog *backlog = base_alloc(base_allocator_system(), sizeof(*backlog));
    atomic_init(&backlog->held, 1);
    backlog->total = total;
    return backlog;
}

static void give_back(struct net_backlog *backlog, size_t size)
{
    if (atomic_fetch_sub(&backlog->held, size) == size)
        base_free(base_allocator_system(), backlog, sizeof(*backlog));
}

void net_backlog_release(struct net_backlog *backlog)
{
    give_back(backlog, 1);
}

size_t net_backlog_size(const struct net_backlog *backlog)
{
    return backlog->held - 1;
}

static void on_closed(void *memory, void *context)
{
    struct receipt *receipt = context;
    free(memory);
    if (receipt->backlog->total != NULL)
        give_back(receipt->backlog->total, receipt->size);
    give_back(receipt->backlog, receipt->size);
    base_free(base_allocator_system(), receipt, sizeof(*receipt));
}

void net_backlog_add(struct net_backlog *backlog, void *memory, size_t size, zmq_msg_t *ret_message)
{
    TORC_ASSERT(size > 0);
    struct receipt *receipt = base_alloc(base_allocator_system(), sizeof(*receipt));
    *receipt = (struct receipt){backlog, size};
    backlog->held += size;
    if (backlog->total != NULL)
        backlog->total->held += size;
    int failed = zmq_msg_init_data(ret_message, memory, size, on_closed, receipt);
    TORC_ASSERT(failed == 0);
}
