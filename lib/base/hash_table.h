/*
 * lib/base/hash_table -- finds items by a 64-bit hash of their keys.
 *
 * The table stores only hashes and items. An item is a number or a pointer that the caller chooses,
 * and the keys stay with the caller. So a search returns every item that has the hash, and the
 * caller compares the keys:
 *
 *     struct base_hash_search search = base_hash_table_search(&table, base_hash(key));
 *     while (base_hash_search_next(&search))
 *         if (has_key(search.item.pointer, key)) ...
 *
 * Several items may have one key. The table uses linear probing and is at most half full, so a
 * search usually costs one cache miss. Many items with one hash make searches slow.
 *
 * The order of a walk depends only on the hashes and on the order of the changes, so a core that
 * walks a table stays deterministic. The callers limit the number of items.
 */
#ifndef TORC_LIB_BASE_HASH_TABLE_H
#define TORC_LIB_BASE_HASH_TABLE_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/alloc.h"

union base_hash_item {
    uint64_t number;
    void *pointer;
};

struct base_hash_slot {
    uint64_t tag; /* base_hash_tag of the item's hash. 0: the slot is empty. */
    union base_hash_item item;
};

/* Open, so that it can be embedded. When all but the allocator is zero, the table is empty. Only
 * hash_table.c changes the fields. */
struct base_hash_table {
    const struct base_allocator *allocator;
    struct base_hash_slot *slots;
    size_t slot_count; /* A power of two, or 0. */
    size_t count;      /* Number of items. */
};

/* A search for one hash. Any change of the table ends it. */
struct base_hash_search {
    const struct base_hash_table *table;
    uint64_t tag;
    size_t next;               /* The next slot to look at, before it is reduced to an index. */
    union base_hash_item item; /* The item that base_hash_search_next has found. */
};

static inline union base_hash_item base_hash_number(uint64_t number)
{
    return (union base_hash_item){.number = number};
}

static inline union base_hash_item base_hash_pointer(void *pointer)
{
    union base_hash_item item = {.number = 0}; /* Items are compared as numbers. */
    item.pointer = pointer;
    return item;
}

/* The top bit marks a used slot. The low bits choose the slot, so no hash loses by that. */
static inline uint64_t base_hash_tag(uint64_t hash)
{
    return hash | UINT64_C(1) << 63;
}

static inline struct base_hash_table base_hash_table_empty(const struct base_allocator *allocator)
{
    return (struct base_hash_table){.allocator = allocator};
}

/* Frees the memory; the table is empty and may be used again. */
void base_hash_table_fini(struct base_hash_table *table);
/* Removes all items. The cost grows with their number, not with the size that the table once had. */
void base_hash_table_clear(struct base_hash_table *table);
/* Makes room for `count` items, so that adding them allocates nothing. */
void base_hash_table_reserve(struct base_hash_table *table, size_t count);

/* Does not look for an equal key: search first, if keys must be unique. */
void base_hash_table_add(struct base_hash_table *table, uint64_t hash, union base_hash_item item);
/* Returns false if the table does not have this item under this hash. */
bool base_hash_table_remove(struct base_hash_table *table, uint64_t hash,
                            union base_hash_item item);

static inline struct base_hash_search base_hash_table_search(const struct base_hash_table *table,
                                                             uint64_t hash)
{
    return (struct base_hash_search){
        .table = table, .tag = base_hash_tag(hash), .next = (size_t)hash};
}

/* Sets search->item to the next item that may have the key. Returns false if there is none. */
static inline bool base_hash_search_next(struct base_hash_search *search)
{
    const struct base_hash_table *table = search->table;
    while (table->count > 0) {
        const struct base_hash_slot *slot = &table->slots[search->next & (table->slot_count - 1)];
        if (slot->tag == 0)
            break;
        search->next++;
        if (slot->tag == search->tag) {
            search->item = slot->item;
            return true;
        }
    }
    return false;
}

/* Asks the processor to load the slot at which a search for the hash begins. It must be inlined early:
 * gcc holds that a function which only prefetches has no effect, and removes its calls. */
__attribute__((always_inline)) static inline void
base_hash_table_prefetch(const struct base_hash_table *table, uint64_t hash)
{
    if (table->count > 0)
        __builtin_prefetch(&table->slots[hash & (table->slot_count - 1)]);
}

/* Walks over all items. *cursor starts as 0. Returns false at the end. Any change of the table ends
 * the walk. */
bool base_hash_table_next(const struct base_hash_table *table, size_t *cursor,
                          union base_hash_item *ret_item);

#endif /* TORC_LIB_BASE_HASH_TABLE_H */
