#include "shard/leader/pending.h"

#include "lib/base/assert.h"
#include "lib/base/hash.h"
#include "lib/base/hash_table.h"

enum { PENDING_NONE = UINT32_MAX };

/* Used slots form a list in order of arrival, and free slots form another one. */
struct pending_slot {
    struct wire_client_id client;
    uint64_t number;
    uint64_t route;
    struct shard_wait wait;
    uint64_t clock;
    uint32_t muted_events;
    uint32_t before, after; /* Neighbours in the list. PENDING_NONE: there is none. */
};

struct shard_pending {
    const struct base_allocator *allocator;
    struct pending_slot *slots;
    struct base_hash_table index; /* Numbers of the used slots, by client and number. */
    uint32_t slot_count, used, used_max;
    uint32_t first, last, free;
    uint32_t muted_events; /* The removed requests had these. */
};

static void grow(struct shard_pending *pending);

struct shard_pending *shard_pending_new(const struct base_allocator *allocator, size_t count_max)
{
    TORC_ASSERT(count_max > 0 && count_max < PENDING_NONE / 4);
    struct shard_pending *pending = base_alloc_zero(allocator, sizeof(*pending));
    pending->allocator = allocator;
    pending->index = base_hash_table_empty(allocator);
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
    base_hash_table_fini(&pending->index);
    base_free(allocator, pending, sizeof(*pending));
}

void shard_pending_trim(struct shard_pending *pending, size_t keep_max)
{
    size_t size = pending->slot_count * sizeof(*pending->slots);
    if (pending->used > 0 || size <= keep_max)
        return;
    base_free(pending->allocator, pending->slots, size);
    base_hash_table_fini(&pending->index);
    pending->slots = NULL;
    pending->slot_count = 0;
    grow(pending);
}

size_t shard_pending_count(const struct shard_pending *pending)
{
    return pending->used;
}

bool shard_pending_is_full(const struct shard_pending *pending)
{
    return pending->used == pending->used_max;
}

static uint64_t id_hash(struct wire_client_id client, uint64_t number)
{
    uint64_t id[3] = {client.high, client.low, number};
    return base_hash(base_bytes_of(id, sizeof(id)));
}

/* Returns the number of the request's slot, or PENDING_NONE. */
static uint32_t find(const struct shard_pending *pending, uint64_t hash,
                     struct wire_client_id client, uint64_t number)
{
    struct base_hash_search search = base_hash_table_search(&pending->index, hash);
    while (base_hash_search_next(&search)) {
        const struct pending_slot *slot = &pending->slots[search.item.number];
        if (slot->number == number && slot->client.low == client.low &&
            slot->client.high == client.high)
            return (uint32_t)search.item.number;
    }
    return PENDING_NONE;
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
    base_hash_table_reserve(&pending->index, pending->slot_count);
}

struct shard_wait *shard_pending_add(struct shard_pending *pending, struct wire_client_id client,
                                     uint64_t number, uint64_t route)
{
    TORC_ASSERT(!shard_pending_is_full(pending));
    if (pending->free == PENDING_NONE)
        grow(pending);
    uint64_t hash = id_hash(client, number);
    TORC_ASSERT(find(pending, hash, client, number) == PENDING_NONE);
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
    base_hash_table_add(&pending->index, hash, base_hash_number(taken));
    pending->used++;
    return &slot->wait;
}

struct shard_wait *shard_pending_wait(struct shard_pending *pending, struct wire_client_id client,
                                      uint64_t number)
{
    uint32_t at = find(pending, id_hash(client, number), client, number);
    return at == PENDING_NONE ? NULL : &pending->slots[at].wait;
}

uint64_t *shard_pending_clock(struct shard_pending *pending, struct wire_client_id client,
                              uint64_t number)
{
    uint32_t at = find(pending, id_hash(client, number), client, number);
    return at == PENDING_NONE ? NULL : &pending->slots[at].clock;
}

void shard_pending_mute_newest(struct shard_pending *pending, uint32_t muted_events)
{
    TORC_ASSERT(pending->last != PENDING_NONE);
    pending->slots[pending->last].muted_events = muted_events;
}

uint32_t shard_pending_muted(const struct shard_pending *pending, struct wire_client_id client,
                             uint64_t number)
{
    uint32_t at = find(pending, id_hash(client, number), client, number);
    return at == PENDING_NONE ? 0 : pending->slots[at].muted_events;
}

uint32_t shard_pending_take_muted(struct shard_pending *pending)
{
    uint32_t muted_events = pending->muted_events;
    pending->muted_events = 0;
    return muted_events;
}

bool shard_pending_next(const struct shard_pending *pending, uint32_t *cursor,
                        struct shard_pending_item *ret_item)
{
    uint32_t at = *cursor == 0 ? pending->first : pending->slots[*cursor - 1].after;
    if (at == PENDING_NONE)
        return false;
    const struct pending_slot *slot = &pending->slots[at];
    *ret_item = (struct shard_pending_item){slot->number, slot->route, slot->wait};
    *cursor = at + 1;
    return true;
}

bool shard_pending_has(const struct shard_pending *pending, struct wire_client_id client,
                       uint64_t number)
{
    return find(pending, id_hash(client, number), client, number) != PENDING_NONE;
}

bool shard_pending_redirect(struct shard_pending *pending, struct wire_client_id client,
                            uint64_t number, uint64_t route)
{
    uint32_t at = find(pending, id_hash(client, number), client, number);
    if (at == PENDING_NONE)
        return false;
    pending->slots[at].route = route;
    return true;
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
    pending->muted_events |= slot->muted_events;
    TORC_ASSERT(pending->used > 0);
    pending->used--;
}

bool shard_pending_take_with_wait(struct shard_pending *pending, struct wire_client_id client,
                                  uint64_t number, uint64_t *ret_route, struct shard_wait *ret_wait)
{
    uint64_t hash = id_hash(client, number);
    uint32_t taken = find(pending, hash, client, number);
    if (taken == PENDING_NONE)
        return false;
    *ret_route = pending->slots[taken].route;
    *ret_wait = pending->slots[taken].wait;
    base_hash_table_remove(&pending->index, hash, base_hash_number(taken));
    slot_remove(pending, taken);
    return true;
}

bool shard_pending_take(struct shard_pending *pending, struct wire_client_id client,
                        uint64_t number, uint64_t *ret_route)
{
    struct shard_wait wait;
    return shard_pending_take_with_wait(pending, client, number, ret_route, &wait);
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
