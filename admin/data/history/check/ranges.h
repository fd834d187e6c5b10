/*
 * admin/data/history/check/ranges -- a set of points, as ascending ranges that do not touch.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_CHECK_RANGES_H
#define TORC_ADMIN_DATA_HISTORY_CHECK_RANGES_H

#include <stddef.h>
#include <stdint.h>

struct admin_range {
    uint64_t first, last;
};

struct admin_ranges { /* All zero: empty. */
    struct admin_range *at;
    size_t count, capacity;
};

/* The range must not begin before the last one of the set. */
void admin_ranges_add(struct admin_ranges *ranges, struct admin_range range);
void admin_ranges_remove(struct admin_ranges *ranges, struct admin_range range);
/* Whether the set has any point of the range. */
bool admin_ranges_meet(const struct admin_ranges *ranges, struct admin_range range);
void admin_ranges_free(struct admin_ranges *ranges);

#endif /* TORC_ADMIN_DATA_HISTORY_CHECK_RANGES_H */
