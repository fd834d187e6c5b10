#include "shard/leader/pending.h"

#include "base/assert.h"
#include "base/hash.h"

enum { PENDING_NONE = UINT32_MAX };

/* An element of an array that grows with the load. Used slots form a list in order of arrival, free slots another one.
 */
struct pending_slot {
    struct wire_client_id client;
    uint64_t number;
    uint64_t route;
    uint32_t before, after; /* Neighbours in the list. PENDING_NONE: there is none. */
};

struct shard_pending {
    const struct base_allocator *allocator;
    struct pending_slot *slots;
    uint32_t *index; /* Hash table with open addressing. Slot numbers, or PENDING_NONE. */
    uint32_t slot_count, index_size, used, used_max;
    uint32_t first, last, free;
};

static void grow(struct shard_pending *pending);

struct shard_pending *shard_pending_new(const struct base_allocator *allocator, size_t count_max)
{
    TORC_ASSERT(count_max > 0 && count_max < PENDING_NONE / 4);
    struct shard_pending *pending = base_alloc_zero(allocator, sizeof(*pending));
    pending->allocator = allocator;
    pending->used_max = (uint32_t)count_max;
    pending->first = pending->last = PENDING_NONE;
    grow(pending);
    return pending;
}

void shard_pending_free(struct shard_pending *pending)
{
    if (pending == NULL)
        return;
    const struct base_allocator *allocator = pending->allocator;
    base_free(allocator, pending->slots, pending->slot_count * sizeof(*pending->slots));
    base_free(allocator, pending->index, pending->index_size * sizeof(*pending->index));
    base_free(allocator, pending, sizeof(*pending));
}

size_t shard_pending_count(const struct shard_pending *pending)
{
    return pending->used;
}

bool shard_pending_is_full(const struct shard_pending *pending)
{
    return pending->used == pending->used_max;
}

static uint32_t home(const struct shard_pending *pending, struct wire_client_id client,
                     uint64_t number)
{
    uint64_t id[3] = {client.high, client.low, number};
    return (uint32_t)base_hash(base_bytes_of(id, sizeof(id))) & (pending->index_size - 1);
}

/* Returns the position of the request in the index, or the free position for it. */
static uint32_t find(const struct shard_pending *pending, struct wire_client_id client,
                     uint64_t number)
{
    uint32_t at = home(pending, client, number);
    while (pending->index[at] != PENDING_NONE) {
        const struct pending_slot *slot = &pending->slots[pending->index[at]];
        if (slot->number == number && slot->client.low == client.low &&
            slot->client.high == client.high)
            break;
        at = (at + 1) & (pending->index_size - 1);
    }
    return at;
}

/* Doubles the table, whose slots are all used. They keep their numbers. */
static void grow(struct shard_pending *pending)
{
    size_t capacity = pending->slot_count;
    pending->slots = base_array_reserve(pending->allocator, pending->slots, &capacity, capacity + 1,
                                        sizeof(*pending->slots));
    pending->slot_count = (uint32_t)capacity;
    pending->free = pending->used;
    for (uint32_t i = pending->used; i < pending->slot_count; i++)
        pending->slots[i].after = i + 1 < pending->slot_count ? i + 1 : PENDING_NONE;

    base_free(pending->allocator, pending->index, pending->index_size * sizeof(*pending->index));
    pending->index_size = 2 * pending->slot_count;
    TORC_ASSERT((pending->index_size & (pending->index_size - 1)) == 0);
    pending->index = base_alloc(pending->allocator, pending->index_size * sizeof(*pending->index));
    for (uint32_t i = 0; i < pending->index_size; i++)
        pending->index[i] = PENDING_NONE;
    for (uint32_t i = 0; i < pending->used; i++)
        pending->index[find(pending, pending->slots[i].client, pending->slots[i].number)] = i;
}

void shard_pending_add(struct shard_pending *pending, struct wire_client_id client, uint64_t number,
                       uint64_t route)
{
    TORC_ASSERT(!shard_pending_is_full(pending));
    if (pending->free == PENDING_NONE)
        grow(pending);
    uint32_t at = find(pending, client, number);
    TORC_ASSERT(pending->index[at] == PENDING_NONE);
    uint32_t taken = pending->free;
    struct pending_slot *slot = &pending->slots[taken];
    pending->free = slot->after;
    *slot = (struct pending_slot){.client = client,
                                  .number = number,
                                  .route = route,
                                  .before = pending->last,
                                  .after = PENDING_NONE};
    if (pending->last == PENDING_NONE)
        pending->first = taken;
    else
        pending->slots[pending->last].after = taken;
    pending->last = taken;
    pending->index[at] = taken;
    pending->used++;
}

bool shard_pending_has(const struct shard_pending *pending, struct wire_client_id client,
                       uint64_t number)
{
    return pending->index[find(pending, client, number)] != PENDING_NONE;
}

bool shard_pending_redirect(struct shard_pending *pending, struct wire_client_id client,
                            uint64_t number, uint64_t route)
{
    uint32_t at = find(pending, client, number);
    if (pending->index[at] == PENDING_NONE)
        return false;
    pending->slots[pending->index[at]].route = route;
    return true;
}

/* Empties a position of the index. Moves later elements of the same probe sequence back, because a
 * search ends at the first empty position (Knuth 6.4, algorithm R). */
static void index_remove(struct shard_pending *pending, uint32_t hole)
{
    uint32_t mask = pending->index_size - 1;
    uint32_t at = hole;
    for (;;) {
        pending->index[hole] = PENDING_NONE;
        for (;;) {
            at = (at + 1) & mask;
            if (pending->index[at] == PENDING_NONE)
                return;
            const struct pending_slot *slot = &pending->slots[pending->index[at]];
            uint32_t wanted = home(pending, slot->client, slot->number);
            /* The element may move into the hole unless its home is in (hole, at], cyclically. */
            if (((at - wanted) & mask) >= ((at - hole) & mask))
                break;
        }
        pending->index[hole] = pending->index[at];
        hole = at;
    }
}

static void slot_remove(struct shard_pending *pending, uint32_t taken)
{
    struct pending_slot *slot = &pending->slots[taken];
    if (slot->before == PENDING_NONE)
        pending->first = slot->after;
    else
        pending->slots[slot->before].after = slot->after;
    if (slot->after == PENDING_NONE)
        pending->last = slot->before;
    else
        pending->slots[slot->after].before = slot->before;
    slot->after = pending->free;
    pending->free = taken;
    TORC_ASSERT(pending->used > 0);
    pending->used--;
}

bool shard_pending_take(struct shard_pending *pending, struct wire_client_id client,
                        uint64_t number, uint64_t *ret_route)
{
    uint32_t at = find(pending, client, number);
    uint32_t taken = pending->index[at];
    if (taken == PENDING_NONE)
        return false;
    *ret_route = pending->slots[taken].route;
    index_remove(pending, at);
    slot_remove(pending, taken);
    return true;
}

bool shard_pending_take_oldest(struct shard_pending *pending, uint64_t *ret_number,
                               uint64_t *ret_route)
{
    if (pending->first == PENDING_NONE)
        return false;
    struct pending_slot slot = pending->slots[pending->first];
    *ret_number = slot.number;
    bool taken = shard_pending_take(pending, slot.client, slot.number, ret_route);
    TORC_ASSERT(taken);
    return taken;
}
