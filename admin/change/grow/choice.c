#include "admin/change/grow/choice.h"

#include "lib/base/assert.h"

enum {
    /* A load that has ended can seem to keep an eighth of its mean, since leaders age their counts in steps. */
    LASTING_PART = 4,
    BUSY_LOAD = 100 * 60, /* A hundred small reads per second. */
};
/* Load is noisier than size, so size wins a close call. */
#define LOAD_MARGIN 1.1

static size_t position_of(const struct cluster_map *map, uint32_t shard)
{
    return (size_t)(cluster_map_find_group(map, shard) - map->groups);
}

/* Returns the part of all bytes, or of all load, that the shard with the most has. Empty shards do not change it. */
static double largest_part(const struct cluster_map *map, const struct admin_ring_usage *usage,
                           enum cluster_measure by, uint64_t *ret_total)
{
    uint64_t sums[CLUSTER_GROUPS_MAX] = {0}, total = 0, largest = 0;
    for (uint32_t vnode = 0; vnode < usage->vnode_count; vnode++) {
        const struct ring_usage *used = &usage->vnodes[vnode].usage;
        uint64_t amount = by == CLUSTER_BY_LOAD ? ring_usage_load(used) : used->bytes;
        uint64_t *sum = &sums[position_of(map, map->targets[vnode])];
        *sum += amount;
        total += amount;
        largest = *sum > largest ? *sum : largest;
    }
    *ret_total = total;
    return total == 0 ? 0 : (double)largest / (double)total;
}

enum cluster_measure admin_choose_measure(const struct cluster_map *map,
                                          const struct admin_ring_usage *usage)
{
    uint64_t bytes, load;
    double of_bytes = largest_part(map, usage, CLUSTER_BY_SIZE, &bytes);
    double of_load = largest_part(map, usage, CLUSTER_BY_LOAD, &load);
    return usage->knows_load && load >= BUSY_LOAD && of_load > LOAD_MARGIN * of_bytes
               ? CLUSTER_BY_LOAD
               : CLUSTER_BY_SIZE;
}

/* A leader tells the mean over a span. The interval is the last part of that span, and the rest has the earlier mean.
 * The result can be negative, so that errors of rounding cancel out in a sum. */
static double load_in_interval(const struct cluster_vnode_usage *earlier,
                               const struct cluster_vnode_usage *later, uint32_t interval_ms)
{
    double was = (double)ring_usage_load(&earlier->usage),
           is = (double)ring_usage_load(&later->usage);
    return later->load_span_ms <= interval_ms
               ? is
               : was + (is - was) * later->load_span_ms / interval_ms;
}

bool admin_uneven_load_lasts(const struct cluster_map *map, const struct admin_ring_usage *earlier,
                             const struct admin_ring_usage *later, uint32_t interval_ms)
{
    TORC_ASSERT(earlier->vnode_count == later->vnode_count);
    TORC_ASSERT(interval_ms > 0);
    double means[CLUSTER_GROUPS_MAX] = {0}, loads[CLUSTER_GROUPS_MAX] = {0}, total = 0;
    size_t busiest = 0;
    for (uint32_t vnode = 0; vnode < later->vnode_count; vnode++) {
        if (earlier->vnodes[vnode].load_span_ms == 0 || later->vnodes[vnode].load_span_ms == 0)
            return false;
        size_t at = position_of(map, map->targets[vnode]);
        means[at] += (double)ring_usage_load(&later->vnodes[vnode].usage);
        loads[at] += load_in_interval(&earlier->vnodes[vnode], &later->vnodes[vnode], interval_ms);
        busiest = means[at] > means[busiest] ? at : busiest;
    }
    for (uint32_t g = 1; g < map->group_count; g++)
        total += loads[g] > 0 ? loads[g] : 0;
    uint64_t bytes;
    return total >= BUSY_LOAD && LASTING_PART * loads[busiest] >= means[busiest] &&
           loads[busiest] > LOAD_MARGIN * largest_part(map, later, CLUSTER_BY_SIZE, &bytes) * total;
}
