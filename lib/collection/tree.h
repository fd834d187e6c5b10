/*
 * lib/collection/tree -- the two trees of a collection: B+trees whose inner pages count the items below each
 * child. So an item is found by its key or by its *rank*, its position from 0 on, in O(log n).
 *
 * A tree is either ordered by the bytes of its keys, and grows by collection_tree_put. Or it is ordered
 * by rank alone, and grows by collection_tree_insert. Items that a function returns are borrowed until
 * their tree changes. Items that a function takes must not be borrowed from the same tree.
 *
 * The rules for splitting and merging decide which rows a shard writes, so they are part of the format.
 */
#ifndef TORC_LIB_COLLECTION_TREE_H
#define TORC_LIB_COLLECTION_TREE_H

#include <stdint.h>

#include "lib/collection/collection.h"

/* One tree of a collection. */
struct collection_tree {
    struct collection *collection;
    int index;
};

static inline struct collection_tree collection_first_tree(struct collection *collection)
{
    return (struct collection_tree){collection, 0};
}

static inline struct collection_tree collection_second_tree(struct collection *collection)
{
    return (struct collection_tree){collection, 1};
}

static inline uint64_t collection_tree_count(struct collection_tree tree)
{
    return tree.collection->roots[tree.index].page.total_count;
}

/* The number of elements, which all types keep in their first tree. */
static inline uint64_t collection_count(const struct collection *collection)
{
    return collection->roots[0].page.total_count;
}

/* False: there is no such rank. Going from one rank to the next costs O(1) on average. */
bool collection_tree_get(struct collection_tree tree, uint64_t rank,
                         struct collection_item *ret_item);

/* Asks for all pages with these ranks at once. Returns true if none is missing. */
bool collection_tree_want(struct collection_tree tree, uint64_t rank, uint64_t count);

/* Returns the number of items whose keys are below `key`. */
uint64_t collection_tree_rank(struct collection_tree tree, struct base_bytes key);

/* False: no item has the key. ret_rank may be NULL, which saves adding up the counts. */
bool collection_tree_find(struct collection_tree tree, struct base_bytes key, uint64_t *ret_rank,
                          struct base_bytes *ret_value);

/* Adds the item, or replaces the one with its key. Returns true if it was added. */
bool collection_tree_put(struct collection_tree tree, struct collection_item item);

/* Removes the item with the key. False: there is none. */
bool collection_tree_delete(struct collection_tree tree, struct base_bytes key);

/* Adds an item before the one with this rank, or at the end. */
void collection_tree_insert(struct collection_tree tree, uint64_t rank,
                            struct collection_item item);

/* Replaces an item. In a tree that is ordered by keys, the key must stay. */
void collection_tree_set(struct collection_tree tree, uint64_t rank, struct collection_item item);

/* Removes up to `count` items. It reads only the pages at both ends of the range. */
void collection_tree_remove(struct collection_tree tree, uint64_t rank, uint64_t count);

/* Replaces the value of `to` by a copy of another collection. It reads all pages of `from`. */
void collection_copy(struct collection *to, struct collection *from);

#endif /* TORC_LIB_COLLECTION_TREE_H */
