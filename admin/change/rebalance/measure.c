#include "admin/change/rebalance/measure.h"

#include "admin/cli/report.h"
#include "admin/cli/wait.h"
#include "admin/client/size.h"
#include "admin/client/vnode_rows.h"
#include "lib/base/clock.h"
#include "lib/base/key.h"

enum {
    MEASURE_MS = 500,
    SOURCES_MAX = 4,
    TRIPS = 9,
    PAGE_BYTES = 1536, /* About what a page of a collection has. */
};

/* ---- The load ---- */

struct move_load admin_measure_load(const struct admin_status *before,
                                    const struct admin_status *after, uint32_t shard)
{
    const struct admin_shard earlier = admin_status_shard(before, shard),
                             later = admin_status_shard(after, shard);
    const struct admin_replica_report *first = earlier.leader, *last = later.leader;
    if (first == NULL || last == NULL || first->replica != last->replica)
        return (struct move_load){.has_clients = false};
    const struct admin_node_report *was = earlier.leader_report, *node = later.leader_report;
    /* The processors as they were before this command gave them work. */
    struct move_load load = {.processors = {was->processors, was->processors_busy_percent}};
    if (first->writing_ms < last->writing_ms && was->uptime_ms < node->uptime_ms)
        load.writing_percent = (uint32_t)((last->writing_ms - first->writing_ms) * 100 /
                                          (node->uptime_ms - was->uptime_ms));
    load.has_clients = load.writing_percent > 0 || node->request_messages > was->request_messages;
    return load;
}

/* ---- Sizes, if the leaders tell none of their vnodes ---- */

/* All vnodes of a shard count as equal then. */
static void sizes_estimate(const struct admin_status *status, struct admin_plan *plan)
{
    for (size_t i = 0; i < plan->shard_count && status->map != NULL; i++) {
        struct admin_plan_shard *shard = &plan->shards[i];
        struct admin_size size = admin_size_ask(status, shard->id);
        double part = shard->gives == 0 ? 0 : (double)shard->gives / shard->owns;
        shard->knows_size = size.known;
        shard->now = (struct admin_plan_data){.keys = size.keys, .bytes = size.bytes};
        shard->given = (struct admin_plan_data){.keys = (uint64_t)(part * (double)size.keys),
                                                .bytes = (uint64_t)(part * (double)size.bytes)};
        shard->got = (struct admin_plan_data){0};
    }
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        const struct admin_plan_shard *from = admin_plan_shard(plan, plan->places[v].owner);
        struct admin_plan_shard *to = admin_plan_shard(plan, plan->targets[v]);
        plan->data[v] = (struct admin_plan_data){.keys = from->now.keys / from->owns,
                                                 .bytes = from->now.bytes / from->owns};
        to->got.keys += to == from ? 0 : plan->data[v].keys;
        to->got.bytes += to == from ? 0 : plan->data[v].bytes;
    }
}

/* ---- The speed ---- */

struct reading {
    struct admin_vnode_page start; /* It is empty, and lacks the vnode. */
    uint64_t until_us;
    uint64_t questions, keys, bytes;
};

/* Returns the median time of a question for a vnode that does not exist, or 0 if the leader does not answer. Every
 * answer has the node's whole status, which takes far longer than the rows of a small vnode. A move has no such
 * cost, so it must not count as reading. */
static uint64_t trip_measure(const struct reading *reading)
{
    uint64_t sorted_us[TRIPS];
    size_t count = 0;
    for (; count < TRIPS && (count < 3 || base_clock_us(CLOCK_MONOTONIC) < reading->until_us);
         count++) {
        uint64_t from_us = base_clock_us(CLOCK_MONOTONIC);
        struct admin_vnode_page page = reading->start;
        page.vnode = UINT32_MAX;
        (void)admin_vnode_page_next(&page);
        admin_vnode_page_free(&page);
        if (!page.has_answer)
            return 0;
        uint64_t us = base_clock_us(CLOCK_MONOTONIC) - from_us + 1;
        size_t at = count;
        for (; at > 0 && sorted_us[at - 1] > us; at--)
            sorted_us[at] = sorted_us[at - 1];
        sorted_us[at] = us;
    }
    return sorted_us[count / 2];
}

/* Returns false if the time is over, or the leader does not tell its rows. */
static bool vnode_read(struct reading *reading, uint32_t vnode, struct admin_plan_data data)
{
    struct admin_vnode_page page = reading->start;
    uint64_t keys = 0, pages = 0;
    page.vnode = vnode;
    while (!page.is_last && base_clock_us(CLOCK_MONOTONIC) < reading->until_us) {
        reading->questions++;
        if (admin_vnode_page_next(&page) != NULL)
            break;
        for (size_t i = 0; i < page.count; i++) {
            bool is_page = base_key_is_page(page.rows[i].key);
            pages += is_page;
            keys += !is_page;
        }
    }
    admin_vnode_page_free(&page);
    /* Rows come without their sizes, so the bytes of a part of a vnode are an estimate. */
    uint64_t part = pages > 0 ? pages * PAGE_BYTES : keys * (data.bytes / (data.keys + 1));
    reading->keys += keys;
    reading->bytes += !page.is_last && part < data.bytes ? part : data.bytes;
    return page.is_last;
}

/* Reads the vnodes that have at least the mean size of those that the shard gives. Most bytes are in these. */
static void given_read(struct reading *reading, const struct admin_plan *plan,
                       const struct admin_plan_shard *shard)
{
    uint64_t mean = plan->knows_bytes ? shard->given.bytes / shard->gives : 0;
    for (uint32_t v = 0; v < plan->vnode_count; v++) {
        bool moves = plan->places[v].owner == shard->id && plan->targets[v] != shard->id;
        if (moves && plan->data[v].bytes >= mean && !vnode_read(reading, v, plan->data[v]))
            break;
    }
}

/* Lets the shard's leader read vnodes that it is to give, for at most about `ms`. Adds the result to
 * the plan's speed. */
static void source_measure(const struct admin_status *status, struct admin_plan *plan,
                           const struct admin_plan_shard *shard, uint64_t ms)
{
    struct admin_plan_speed *speed = &plan->speed;
    const struct admin_shard source = admin_status_shard(status, shard->id);
    if (source.leader_address == NULL)
        return;
    struct reading reading = {.start = {admin_caller_new(&status->cluster), source.leader_address,
                                        shard->id, .vnode_bits = status->map->vnode_bits},
                              .until_us = base_clock_us(CLOCK_MONOTONIC) + ms * 1000};
    uint64_t trip_us = trip_measure(&reading), from_us = base_clock_us(CLOCK_MONOTONIC);
    reading.until_us = from_us + ms * 1000;
    if (trip_us > 0)
        given_read(&reading, plan, shard);
    uint64_t took_us = base_clock_us(CLOCK_MONOTONIC) - from_us,
             trips_us = reading.questions * trip_us;
    admin_caller_free(reading.start.caller);
    if (trip_us == 0)
        return;
    const struct admin_node_report *node = source.leader_report;
    speed->read_keys += reading.keys;
    speed->read_bytes += reading.bytes;
    speed->read_us += took_us > trips_us ? took_us - trips_us : 0;
    if (speed->trip_us == 0 || trip_us < speed->trip_us)
        speed->trip_us = trip_us;
    if (node->disk_ms + node->link_ms > speed->entry_ms)
        speed->entry_ms = node->disk_ms + node->link_ms;
}

/* Asks the leaders that give the most, one after the other, so that they do not slow each other down on one
 * machine. */
static void speed_measure(const struct admin_status *status, struct admin_plan *plan)
{
    const struct admin_plan_shard *sources[SOURCES_MAX + 1];
    size_t count = 0;
    for (size_t i = 0; i < plan->shard_count; i++) {
        const struct admin_plan_shard *shard = &plan->shards[i];
        size_t at = count;
        if (shard->gives == 0)
            continue;
        for (; at > 0 && sources[at - 1]->given.bytes < shard->given.bytes; at--)
            sources[at] = sources[at - 1];
        sources[at] = shard;
        count += count < SOURCES_MAX;
    }
    for (size_t i = 0; i < count; i++)
        source_measure(status, plan, sources[i], MEASURE_MS / count);
}

void admin_measure(const struct admin_target *target, struct admin_plan *plan)
{
    static struct admin_status before, after;
    if (!plan->knows_bytes) {
        admin_status_discover(target, &before);
        sizes_estimate(&before, plan);
        admin_status_free(&before);
    }
    if (plan->moves == 0)
        return;
    admin_status_discover(target, &before);
    uint64_t from_ms = admin_now_ms();
    speed_measure(&before, plan);
    uint64_t took_ms = admin_now_ms() - from_ms;
    if (took_ms < MEASURE_MS)
        admin_wait_delay(MEASURE_MS - took_ms);
    admin_status_discover(target, &after);
    for (size_t i = 0; i < plan->shard_count; i++)
        plan->shards[i].load = admin_measure_load(&before, &after, plan->shards[i].id);
    admin_status_free(&before);
    admin_status_free(&after);
}
