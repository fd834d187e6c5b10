#include "shard/machine/memory/arrivals.h"

#include <stddef.h>

static struct shard_arrival *find(struct shard_arrivals *arrivals, uint32_t vnode)
{
    for (int i = 0; i < SHARD_ARRIVALS_MAX; i++) {
        if (arrivals->all[i].vnode == vnode && arrivals->all[i].chunks > 0)
            return &arrivals->all[i];
    }
    return NULL;
}

/* Returns an unused entry. If there is none, the entries are replaced in turn. */
static struct shard_arrival *place(struct shard_arrivals *arrivals)
{
    for (int i = 0; i < SHARD_ARRIVALS_MAX; i++) {
        if (arrivals->all[i].chunks == 0)
            return &arrivals->all[i];
    }
    struct shard_arrival *replaced = &arrivals->all[arrivals->next];
    arrivals->next = (arrivals->next + 1) % SHARD_ARRIVALS_MAX;
    return replaced;
}

struct shard_arrival *shard_arrivals_chunk(struct shard_arrivals *arrivals, uint32_t vnode,
                                           const struct move_copy *copy, uint64_t number)
{
    struct shard_arrival *arrival = find(arrivals, vnode);
    if (number == 0) {
        if (arrival == NULL)
            arrival = place(arrivals);
        *arrival = (struct shard_arrival){.vnode = vnode, .copy = *copy, .chunks = 1};
        return arrival;
    }
    if (arrival == NULL)
        return NULL;
    if (number != arrival->chunks || move_copy_compare(copy, &arrival->copy) != 0) {
        arrival->chunks = 0;
        return NULL;
    }
    arrival->chunks++;
    return arrival;
}

struct shard_arrival shard_arrivals_peek(struct shard_arrivals *arrivals, uint32_t vnode,
                                         const struct move_copy *copy)
{
    const struct shard_arrival *arrival = find(arrivals, vnode);
    if (arrival == NULL || move_copy_compare(copy, &arrival->copy) != 0)
        return (struct shard_arrival){.token = UINT64_MAX};
    return *arrival;
}

void shard_arrivals_end(struct shard_arrivals *arrivals, uint32_t vnode)
{
    struct shard_arrival *arrival = find(arrivals, vnode);
    if (arrival != NULL)
        arrival->chunks = 0;
}

bool shard_arrival_is_new(struct shard_arrival *arrival, uint64_t token)
{
    if (token <= arrival->token)
        return false;
    arrival->token = token;
    return true;
}
