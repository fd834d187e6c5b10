#include "admin/data/history/check/ranges.h"

#include "lib/base/alloc.h"
#include "lib/base/assert.h"
#include "lib/base/search.h"

void admin_ranges_add(struct admin_ranges *ranges, struct admin_range range)
{
    TORC_ASSERT(range.first <= range.last);
    if (ranges->count > 0) {
        struct admin_range *last = &ranges->at[ranges->count - 1];
        TORC_ASSERT(range.first >= last->first);
        if (range.first <= last->last + 1) {
            last->last = range.last > last->last ? range.last : last->last;
            return;
        }
    }
    ranges->at = base_array_reserve(base_allocator_system(), ranges->at, &ranges->capacity,
                                    ranges->count + 1, sizeof(range));
    ranges->at[ranges->count++] = range;
}

bool admin_ranges_meet(const struct admin_ranges *ranges, struct admin_range range)
{
    size_t first = BASE_LOWER_BOUND(i, ranges->count, ranges->at[i].last < range.first);
    return first < ranges->count && ranges->at[first].first <= range.last;
}

void admin_ranges_remove(struct admin_ranges *ranges, struct admin_range range)
{
    struct admin_ranges rest = {.at = NULL};
    if (!admin_ranges_meet(ranges, range))
        return;
    for (size_t i = 0; i < ranges->count; i++) {
        struct admin_range below = ranges->at[i], above = ranges->at[i];
        below.last = below.last < range.first ? below.last : range.first - 1;
        above.first = above.first > range.last ? above.first : range.last + 1;
        if (below.first < range.first)
            admin_ranges_add(&rest, below);
        if (above.last > range.last)
            admin_ranges_add(&rest, above);
    }
    admin_ranges_free(ranges);
    *ranges = rest;
}

void admin_ranges_free(struct admin_ranges *ranges)
{
    base_array_free(base_allocator_system(), ranges->at, &ranges->capacity, sizeof(*ranges->at));
    *ranges = (struct admin_ranges){.at = NULL};
}
