/*
 * admin/data/redis/sorter -- sorts any number of items by their keys, in bounded memory. Items with equal keys
 * keep their order.
 *
 * Whenever the memory is full, the sorter writes its items as a sorted *run* to a file without a name. In
 * the end it merges the runs. It merges only as many at once as fit into the memory with their largest
 * items, but at least two.
 *
 * Functions that return false have printed what is wrong, unless a taker has failed.
 */
#ifndef TORC_ADMIN_DATA_REDIS_SORTER_H
#define TORC_ADMIN_DATA_REDIS_SORTER_H

#include <stdio.h>

#include "lib/collection/page.h"

/* The means for work on more data than the memory holds. */
struct admin_workspace {
    const struct base_allocator *allocator;
    const char *dir;   /* For files without names. */
    size_t memory_max; /* For each sorter. Other buffers have a fixed share of it. */
};

enum { ADMIN_WORKSPACE_MEMORY = 8 << 20 };

/* Prints why a file in the workspace has failed, from errno. Returns false. */
bool admin_workspace_fail(const struct admin_workspace *space);

/* All zero at first, except for `space`. */
struct admin_sorter {
    const struct admin_workspace *space;
    struct base_builder items;
    struct admin_sorter_place *places;
    size_t count, capacity, largest;
    bool is_shuffled; /* The items in memory have not come in their order. */
    FILE *runs;
    uint64_t runs_size;
};

/* Takes one item, which is borrowed. False ends the walk. */
typedef bool (*admin_item_taker)(void *context, struct collection_item item);

/* Whether the sorter would keep the item without writing a run. */
bool admin_sorter_has_room(const struct admin_sorter *sorter, struct collection_item item);
bool admin_sorter_add(struct admin_sorter *sorter, struct collection_item item);
/* Gives all items to `take`, and clears the sorter. */
bool admin_sorter_drain(struct admin_sorter *sorter, admin_item_taker take, void *context);
/* Drops all items, and frees memory and file. The sorter may be used again. */
void admin_sorter_clear(struct admin_sorter *sorter);

#endif /* TORC_ADMIN_DATA_REDIS_SORTER_H */
