/*
 * lib/base/search -- the binary search.
 */
#ifndef TORC_LIB_BASE_SEARCH_H
#define TORC_LIB_BASE_SEARCH_H

#include <stddef.h>

/*
 * Returns the first index below `count` for which `is_before` is false, or `count`. `is_before` is an
 * expression of the variable `index`, which the macro declares. It must be true up to some index, and
 * false from there on. So this is the place at which `id` is, or belongs, in an ascending list:
 *
 *     size_t at = BASE_LOWER_BOUND(i, count, list[i].id < id);
 *
 * It is a macro so that the comparison is compiled in place: each request takes several searches.
 */
#define BASE_LOWER_BOUND(index, count, is_before)                                                  \
    __extension__({                                                                                \
        size_t search_low = 0, search_high = (count);                                              \
        while (search_low < search_high) {                                                         \
            size_t index = search_low + (search_high - search_low) / 2;                            \
            if (is_before)                                                                         \
                search_low = (index) + 1;                                                          \
            else                                                                                   \
                search_high = (index);                                                             \
        }                                                                                          \
        search_low;                                                                                \
    })

#endif /* TORC_LIB_BASE_SEARCH_H */
