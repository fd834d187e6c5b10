/*
 * lib/base/alloc -- the allocator that every core is given, and growable arrays.
 *
 * Cores get all their memory through this interface, so tests can count it and the simulator can
 * place it. If memory runs out, the process ends: no call returns NULL, and no protocol needs code
 * for that case. Queues and tables are bounded by named limits instead.
 */
#ifndef TORC_LIB_BASE_ALLOC_H
#define TORC_LIB_BASE_ALLOC_H

#include <stddef.h>

struct base_allocator {
    /* Works like realloc. `old` NULL: allocates. `size` 0: frees and returns NULL. Never fails. */
    void *(*resize)(void *context, void *old, size_t old_size, size_t size);
    void *context;
};

/* The process's heap (malloc). Ends the process if memory runs out. Thread-safe. */
const struct base_allocator *base_allocator_system(void);

/* Returns `size` > 0 uninitialised bytes. Free them with base_free and the same size. */
void *base_alloc(const struct base_allocator *allocator, size_t size);
/* Returns zeroed bytes. */
void *base_alloc_zero(const struct base_allocator *allocator, size_t size);
/* `size` must be the allocated size. NULL is a no-op. */
void base_free(const struct base_allocator *allocator, void *memory, size_t size);

/*
 * Returns an array with room for at least `count` items, moving it if needed. Updates *capacity,
 * which doubles as it grows. Existing items keep their contents; new ones are uninitialised.
 */
void *base_array_reserve(const struct base_allocator *allocator, void *items, size_t *capacity,
                         size_t count, size_t item_size);
/* Frees the array and sets *capacity to 0. */
void base_array_free(const struct base_allocator *allocator, void *items, size_t *capacity,
                     size_t item_size);
/* Frees an array whose items are no longer needed, if it has more than keep_max bytes. Returns the array, or NULL. */
static inline void *base_array_trim(const struct base_allocator *allocator, void *items,
                                    size_t *capacity, size_t item_size, size_t keep_max)
{
    if (*capacity * item_size <= keep_max)
        return items;
    base_array_free(allocator, items, capacity, item_size);
    return NULL;
}

#endif /* TORC_LIB_BASE_ALLOC_H */
