#include "paxos/shared/window.h"

#include "lib/base/assert.h"

enum { WINDOW_CAPACITY_MIN = 16 };

static struct replica_slot *window_slot(const struct replica_window *window, uint64_t slot)
{
    return &window->slots[slot & (window->capacity - 1)];
}

void replica_window_init(struct replica_window *window, const struct base_allocator *allocator,
                         uint64_t first)
{
    TORC_ASSERT(first > 0);
    *window = (struct replica_window){.allocator = allocator, .first = first, .last = first - 1};
}

void replica_window_fini(struct replica_window *window)
{
    replica_window_drop(window, window->last);
    base_free(window->allocator, window->slots, window->capacity * sizeof(*window->slots));
    *window = (struct replica_window){.allocator = window->allocator};
}

struct replica_slot *replica_window_get(const struct replica_window *window, uint64_t slot)
{
    if (slot < window->first || slot > window->last)
        return NULL;
    struct replica_slot *found = window_slot(window, slot);
    if (found->entry.slot == 0)
        return NULL;
    TORC_ASSERT(found->entry.slot == slot);
    return found;
}

static void grow(struct replica_window *window, uint64_t count)
{
    size_t capacity = window->capacity == 0 ? WINDOW_CAPACITY_MIN : window->capacity;
    while (capacity < count)
        capacity *= 2;
    if (capacity == window->capacity)
        return;
    struct replica_slot *old = window->slots;
    size_t old_capacity = window->capacity;
    window->slots = base_alloc_zero(window->allocator, capacity * sizeof(*old));
    window->capacity = capacity;
    for (size_t i = 0; i < old_capacity; i++) {
        if (old[i].entry.slot != 0)
            *window_slot(window, old[i].entry.slot) = old[i];
    }
    base_free(window->allocator, old, old_capacity * sizeof(*old));
}

struct replica_slot *replica_window_put(struct replica_window *window,
                                        const struct consensus_entry *entry)
{
    TORC_ASSERT(entry->slot >= window->first);
    if (entry->slot > window->last) {
        grow(window, entry->slot - window->first + 1);
        window->last = entry->slot;
    }
    struct replica_slot *slot = window_slot(window, entry->slot);
    TORC_ASSERT(slot->entry.slot == 0 || slot->entry.slot == entry->slot);
    struct base_buffer *old = slot->entry.value;
    *slot = (struct replica_slot){.entry = *entry};
    if (entry->value != NULL)
        base_buffer_ref(entry->value);
    base_buffer_unref(old);
    return slot;
}

static void clear(struct replica_slot *slot)
{
    base_buffer_unref(slot->entry.value);
    *slot = (struct replica_slot){.seq = 0};
}

void replica_window_drop(struct replica_window *window, uint64_t slot)
{
    TORC_ASSERT(slot <= window->last);
    for (; window->first <= slot; window->first++) {
        struct replica_slot *gone = window_slot(window, window->first);
        window->origin_before = gone->entry.origin;
        clear(gone);
    }
}

void replica_window_truncate(struct replica_window *window, uint64_t slot)
{
    TORC_ASSERT(slot + 1 >= window->first);
    for (; window->last > slot; window->last--)
        clear(window_slot(window, window->last));
}

size_t replica_window_bytes_above(const struct replica_window *window, uint64_t slot)
{
    size_t bytes = 0;
    while (slot++ < window->last) {
        const struct replica_slot *found = replica_window_get(window, slot);
        bytes += found == NULL ? 0 : replica_value_size(&found->entry);
    }
    return bytes;
}
