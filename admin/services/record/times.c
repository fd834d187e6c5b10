#include "admin/services/record/times.h"

#include <inttypes.h>
#include <stdlib.h>

#include "lib/base/hlc.h"

enum {
    DIFFERENCE_MS_MAX = 60000,
    SLIP_US_MAX = 300000000, /* A jump of the wall clocks that lasts longer was a correction. */
};

void recorder_times_hear(struct recorder_times *times, const struct recorder_context *context,
                         const struct wire_envelope *envelope)
{
    const struct cluster_map_node *node =
        cluster_map_find_node(context->client.map, envelope->node);
    if (node == NULL || envelope->wall_ms == 0 || envelope->wall_ms > BASE_HLC_MS_MAX)
        return;
    times->has_answered[node - context->client.map->nodes] = true;
    times->node_ahead_ms[node - context->client.map->nodes] =
        (int64_t)envelope->wall_ms - (int64_t)((context->client.now_us + times->ahead_us) / 1000);
}

static int compare(const void *first, const void *second)
{
    int64_t a = *(const int64_t *)first, b = *(const int64_t *)second;
    return (a > b) - (a < b);
}

/* Returns the least difference that most of the answering nodes have, or 0. After a recovery they may be few. */
static int64_t difference_ms(struct recorder_times *times, uint32_t node_count)
{
    int64_t sorted[CLUSTER_MAP_NODES_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < node_count; i++) {
        if (times->has_answered[i])
            sorted[count++] = times->node_ahead_ms[i];
    }
    memset(times->has_answered, 0, sizeof(times->has_answered));
    if (count == 0)
        return 0;
    size_t most = count / 2 + 1;
    qsort(sorted, count, sizeof(*sorted), compare);
    return sorted[count - most] > DIFFERENCE_MS_MAX ? sorted[count - most]
           : sorted[most - 1] < -DIFFERENCE_MS_MAX  ? sorted[most - 1]
                                                    : 0;
}

static bool agree(int64_t a_ms, int64_t b_ms)
{
    return imaxabs(a_ms - b_ms) <= DIFFERENCE_MS_MAX;
}

uint64_t recorder_times_unix_ms(struct recorder_times *times,
                                const struct recorder_context *context, uint64_t at_us,
                                uint64_t last_ms)
{
    int64_t up_ms = (int64_t)(at_us / 1000) + times->suspended_ms;
    int64_t own_ms = (int64_t)((at_us + times->ahead_us) / 1000);
    int64_t nodes_ms = own_ms + difference_ms(times, context->client.map->node_count);
    int64_t unix_ms = up_ms + times->steady_ahead_ms,
            floor_ms = (int64_t)last_ms - DIFFERENCE_MS_MAX;
    if (!times->has_steady || unix_ms < floor_ms) {
        /* A time that is too early spoils only its own point, so the earlier clock counts if it can be right. */
        int64_t earlier_ms = own_ms < nodes_ms ? own_ms : nodes_ms;
        unix_ms = earlier_ms >= floor_ms ? earlier_ms : own_ms + nodes_ms - earlier_ms;
        times->has_steady = true;
    }
    bool trusts_own = times->is_confirmed && agree(unix_ms, own_ms);
    if (times->doubt_until_us == 0)
        times->doubt_until_us = at_us + SLIP_US_MAX;
    if (trusts_own || agree(unix_ms, nodes_ms) || at_us >= times->doubt_until_us) {
        unix_ms = trusts_own ? own_ms : nodes_ms;
        times->is_confirmed |= own_ms == nodes_ms;
        times->doubt_until_us = 0;
    }
    times->steady_ahead_ms = unix_ms - up_ms;
    bool is_wrong = unix_ms != own_ms || unix_ms != nodes_ms;
    if (is_wrong && !times->is_wrong)
        recorder_note(context, "history_clock_wrong", true,
                      "the clock of this machine differs by %+" PRId64
                      " s from the time that points get, and the nodes' clocks by %+" PRId64 " s",
                      (own_ms - unix_ms) / 1000, (nodes_ms - unix_ms) / 1000);
    times->is_wrong = is_wrong;
    return unix_ms < 0 ? 0 : base_earlier((uint64_t)unix_ms, BASE_HLC_MS_MAX);
}
