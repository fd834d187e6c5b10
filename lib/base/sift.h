/*
 * lib/base/sift -- the binary heap: an array in which no item comes before its parent, so heap[0] is the first.
 *
 * To add an item, append it and sift it up. To remove one, put the last item in its place, and sift that up and
 * then down. To order a whole array, sift down each index below count / 2, the highest first.
 *
 * is_before(a, b) compares two items. placed(item, index) is called for each item that may have a new index.
 * An item never passes an equal one. The simulator's runs depend on that order.
 *
 * These are macros so that both calls are compiled in place: each request passes through a heap.
 */
#ifndef TORC_LIB_BASE_SIFT_H
#define TORC_LIB_BASE_SIFT_H

#include <stddef.h>

/* For `placed`, if the items do not keep their index. */
#define BASE_SIFT_UNTRACKED(item, index) ((void)0)

/* Moves heap[index] towards the top. Returns its new index. */
#define BASE_SIFT_UP(heap, index, is_before, placed)                                               \
    __extension__({                                                                                \
        size_t sift_at = (index);                                                                  \
        typeof(*(heap)) *sift_heap = (heap), sift_item = sift_heap[sift_at];                       \
        while (sift_at > 0 && is_before(sift_item, sift_heap[(sift_at - 1) / 2])) {                \
            sift_heap[sift_at] = sift_heap[(sift_at - 1) / 2];                                     \
            placed(sift_heap[sift_at], sift_at);                                                   \
            sift_at = (sift_at - 1) / 2;                                                           \
        }                                                                                          \
        sift_heap[sift_at] = sift_item;                                                            \
        placed(sift_item, sift_at);                                                                \
        sift_at;                                                                                   \
    })

/* Moves heap[index] away from the top. Does nothing if the index is not below `count`. */
#define BASE_SIFT_DOWN(heap, count, index, is_before, placed)                                      \
    do {                                                                                           \
        size_t sift_at = (index), sift_count = (count);                                            \
        if (sift_at >= sift_count)                                                                 \
            break;                                                                                 \
        typeof(*(heap)) *sift_heap = (heap), sift_item = sift_heap[sift_at];                       \
        for (size_t sift_to; (sift_to = 2 * sift_at + 1) < sift_count; sift_at = sift_to) {        \
            if (sift_to + 1 < sift_count && is_before(sift_heap[sift_to + 1], sift_heap[sift_to])) \
                sift_to++;                                                                         \
            if (!is_before(sift_heap[sift_to], sift_item))                                         \
                break;                                                                             \
            sift_heap[sift_at] = sift_heap[sift_to];                                               \
            placed(sift_heap[sift_at], sift_at);                                                   \
        }                                                                                          \
        sift_heap[sift_at] = sift_item;                                                            \
        placed(sift_item, sift_at);                                                                \
    } while (0)

#endif /* TORC_LIB_BASE_SIFT_H */
