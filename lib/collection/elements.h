/*
 * lib/collection/elements -- how hashes, sets and sorted sets keep their elements in trees.
 *
 *     type         first tree                          second tree
 *     hash, set    hash of the name, name -> value
 *     sorted set   score, name                         hash of the name, name -> score
 *     list         by rank: no key -> value
 *
 * The hash has 40 bits, and is the cursor of a scan. A flat hash has its names without hashes, in the order
 * of their arrival. A flat set has only integers, in their order. So both list their elements as Redis does.
 * stream.h has the trees of a stream, and fields.h the second tree of a hash.
 */
#ifndef TORC_LIB_COLLECTION_ELEMENTS_H
#define TORC_LIB_COLLECTION_ELEMENTS_H

#include <stdint.h>

#include "lib/collection/tree.h"

/* Borrowed until the collection changes. */
struct collection_element {
    struct base_bytes name;  /* The field, the member, or the element of a list. */
    struct base_bytes value; /* Only in a hash. */
    double score;            /* 1, except in a sorted set. */
};

/* For lists too. False: there is no such rank. */
bool collection_element_at(struct collection *collection, uint64_t rank,
                           struct collection_element *ret_element);

/* False: no element has the name, or the key does not exist. */
bool collection_element_find(struct collection *collection, struct base_bytes name,
                             struct collection_element *ret_element);

/* Adds the element, or changes the one with its name. In a list it appends. Returns true if it has added.
 * The element must not be borrowed from this collection. */
bool collection_element_put(struct collection *collection, struct collection_element element);

/* False: no element has the name. The name may be borrowed from this collection. */
bool collection_element_remove(struct collection *collection, struct base_bytes name);

/* For lists too. Removes the elements with these ranks. */
void collection_elements_remove(struct collection *collection, uint64_t rank, uint64_t count);

/* For a sorted set: the number of elements that are below this score and name. */
uint64_t collection_element_rank(struct collection *collection, double score,
                                 struct base_bytes name);

/* For a sorted set: the number of elements whose scores are at most this one. */
uint64_t collection_elements_up_to(struct collection *collection, double score);

/* One step of a scan. Calls `take` for about `count` elements, and returns the next cursor, or 0. */
uint64_t collection_elements_scan(struct collection *collection, uint64_t cursor, uint64_t count,
                                  void (*take)(void *context, struct collection_element element),
                                  void *context);

#endif /* TORC_LIB_COLLECTION_ELEMENTS_H */
