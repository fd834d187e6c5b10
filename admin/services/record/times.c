#include "admin/services/record/times.h"

#include <inttypes.h>
#include <stdlib.h>

#include "lib/base/hlc.h"

enum { DIFFERENCE_MS_MAX = 60000 };

void recorder_times_hear(struct recorder_times *times, const struct recorder_context *context,
                         const struct wire_envelope *envelope)
{
    const struct cluster_map_node *node = cluster_map_find_node(context->map, envelope->node);
    if (node == NULL || envelope->wall_ms == 0 || envelope->wall_ms > BASE_HLC_MS_MAX)
        return;
    times->has_answered[node - context->map->nodes] = true;
    times->node_ahead_ms[node - context->map->nodes] =
        (int64_t)envelope->wall_ms - (int64_t)((context->now_us + times->ahead_us) / 1000);
}

static int compare(const void *first, const void *second)
{
    int64_t a = *(const int64_t *)first, b = *(const int64_t *)second;
    return (a > b) - (a < b);
}

/* Returns the least difference that most nodes of the map have, or 0. */
static int64_t difference_ms(struct recorder_times *times, uint32_t node_count)
{
    int64_t sorted[CLUSTER_MAP_NODES_MAX];
    size_t count = 0, most = node_count / 2 + 1;
    for (uint32_t i = 0; i < node_count; i++) {
        if (times->has_answered[i])
            sorted[count++] = times->node_ahead_ms[i];
    }
    memset(times->has_answered, 0, sizeof(times->has_answered));
    if (count < most)
        return 0;
    qsort(sorted, count, sizeof(*sorted), compare);
    return sorted[count - most] > DIFFERENCE_MS_MAX ? sorted[count - most]
           : sorted[most - 1] < -DIFFERENCE_MS_MAX  ? sorted[most - 1]
                                                    : 0;
}

uint64_t recorder_times_unix_ms(struct recorder_times *times,
                                const struct recorder_context *context, uint64_t at_us)
{
    int64_t shift_ms = difference_ms(times, context->map->node_count);
    int64_t unix_ms = (int64_t)((at_us + times->ahead_us) / 1000) + shift_ms;
    if (shift_ms != 0 && !times->is_wrong)
        recorder_note(context, "history_clock_wrong", true,
                      "the clock of this machine is %" PRId64 " s %s the nodes' clocks, so points "
                      "get the nodes' time",
                      imaxabs(shift_ms) / 1000, shift_ms < 0 ? "ahead of" : "behind");
    times->is_wrong = shift_ms != 0;
    return unix_ms < 0 ? 0 : base_earlier((uint64_t)unix_ms, BASE_HLC_MS_MAX);
}
