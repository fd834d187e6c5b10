#include "shard/leader/waiting.h"

#include <string.h>

#include "lib/base/assert.h"

enum { WAITING_KEPT_MAX = 1 << 20 }; /* Memory that an empty queue keeps. */

void shard_waiting_fini(struct shard_waiting *waiting)
{
    base_array_free(waiting->allocator, waiting->bytes, &waiting->capacity, 1);
    waiting->bytes = NULL;
    waiting->first = waiting->end = 0;
}

bool shard_waiting_has_room(const struct shard_waiting *waiting, size_t size)
{
    size_t used = waiting->end - waiting->first;
    return used == 0 || used + size <= waiting->size_max;
}

bool shard_waiting_add(struct shard_waiting *waiting, struct base_bytes request)
{
    size_t size = waiting->end - waiting->first;
    if (!shard_waiting_has_room(waiting, request.size))
        return false;
    if (waiting->first > 0) {
        memmove(waiting->bytes, waiting->bytes + waiting->first, size);
        waiting->first = 0;
        waiting->end = size;
    }
    waiting->bytes = base_array_reserve(waiting->allocator, waiting->bytes, &waiting->capacity,
                                        size + request.size, 1);
    memcpy(waiting->bytes + size, request.data, request.size);
    waiting->end += request.size;
    return true;
}

void shard_waiting_drop(struct shard_waiting *waiting, size_t size)
{
    waiting->first += size;
    TORC_ASSERT(waiting->first <= waiting->end);
    if (waiting->first < waiting->end)
        return;
    waiting->first = waiting->end = 0;
    shard_waiting_trim(waiting, WAITING_KEPT_MAX);
}

void shard_waiting_trim(struct shard_waiting *waiting, size_t keep_max)
{
    if (waiting->first == waiting->end && waiting->capacity > keep_max)
        shard_waiting_fini(waiting);
}
