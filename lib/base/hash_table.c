#include "lib/base/hash_table.h"

#include <string.h>

#include "lib/base/assert.h"

enum {
    SLOT_COUNT_MIN = 16,
    /* A table of this size is always cleared in place: that costs less than to allocate it again. */
    SLOT_COUNT_KEPT = 256,
    SLOTS_CLEARED_PER_ITEM_MAX = 32,
};

void base_hash_table_fini(struct base_hash_table *table)
{
    base_free(table->allocator, table->slots, table->slot_count * sizeof(*table->slots));
    *table = base_hash_table_empty(table->allocator);
}

void base_hash_table_clear(struct base_hash_table *table)
{
    if (table->count == 0)
        return;
    if (table->slot_count > SLOT_COUNT_KEPT &&
        table->slot_count / SLOTS_CLEARED_PER_ITEM_MAX > table->count) {
        base_hash_table_fini(table);
        return;
    }
    memset(table->slots, 0, table->slot_count * sizeof(*table->slots));
    table->count = 0;
}

static void slot_put(struct base_hash_table *table, struct base_hash_slot slot)
{
    size_t mask = table->slot_count - 1;
    size_t at = (size_t)slot.tag & mask;
    while (table->slots[at].tag != 0)
        at = (at + 1) & mask;
    table->slots[at] = slot;
}

void base_hash_table_reserve(struct base_hash_table *table, size_t count)
{
    if (count <= table->slot_count / 2)
        return;
    TORC_ASSERT(count <= SIZE_MAX / 4 / sizeof(*table->slots));
    struct base_hash_table old = *table;
    table->slot_count = SLOT_COUNT_MIN;
    while (table->slot_count / 2 < count)
        table->slot_count *= 2;
    table->slots = base_alloc_zero(table->allocator, table->slot_count * sizeof(*table->slots));
    for (size_t i = 0; i < old.slot_count; i++) {
        if (old.slots[i].tag != 0)
            slot_put(table, old.slots[i]);
    }
    base_hash_table_fini(&old);
}

void base_hash_table_add(struct base_hash_table *table, uint64_t hash, union base_hash_item item)
{
    if (table->count >= table->slot_count / 2)
        base_hash_table_reserve(table, table->count + 1);
    slot_put(table, (struct base_hash_slot){.tag = base_hash_tag(hash), .item = item});
    table->count++;
}

/* Empties a slot. A search ends at the first empty slot, so later items move into the gap, unless
 * their own search begins behind it. (Knuth, The Art of Computer Programming, vol. 3, section 6.4,
 * algorithm R.) */
static void slot_remove(struct base_hash_table *table, size_t hole)
{
    size_t mask = table->slot_count - 1;
    for (size_t at = (hole + 1) & mask; table->slots[at].tag != 0; at = (at + 1) & mask) {
        size_t home = (size_t)table->slots[at].tag & mask;
        if (((at - home) & mask) < ((at - hole) & mask))
            continue;
        table->slots[hole] = table->slots[at];
        hole = at;
    }
    table->slots[hole] = (struct base_hash_slot){0};
    table->count--;
}

bool base_hash_table_remove(struct base_hash_table *table, uint64_t hash, union base_hash_item item)
{
    struct base_hash_search search = base_hash_table_search(table, hash);
    while (base_hash_search_next(&search)) {
        if (search.item.number == item.number) {
            slot_remove(table, (search.next - 1) & (table->slot_count - 1));
            return true;
        }
    }
    return false;
}

bool base_hash_table_next(const struct base_hash_table *table, size_t *cursor,
                          union base_hash_item *ret_item)
{
    while (*cursor < table->slot_count) {
        const struct base_hash_slot *slot = &table->slots[(*cursor)++];
        if (slot->tag != 0) {
            *ret_item = slot->item;
            return true;
        }
    }
    return false;
}
