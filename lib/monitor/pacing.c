#include "lib/monitor/pacing.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/assert.h"

enum {
    HELD_PERCENT = 20,
    BUSY_PERCENT = 80,
    /* If a machine has too few CPUs, its loops also wait for each other, and none is busy all the time. */
    STARVED_RAN_PERCENT = 10,
    STARVED_WAITED_PERCENT = 30,
    IDLE_PERCENT = 75, /* So much idle time counts as a whole CPU. */
    /* One steady writer keeps any log busy, and further writers would share its syncs for free. The disk limits
     * the rate only if the syncs are also both long and large. */
    SYNC_MS_MIN = 10,
    SYNC_SIZE_MIN = 16 << 10,
};

/* ---- Words ---- */

static const struct limit_row {
    const char *name, *why, *remedy;
} rows[MONITOR_LIMIT_COUNT] = {
    [MONITOR_LIMIT_NONE] = {"unknown", "it has a limit that this version does not know",
                            "use the torc-admin of the nodes' version"},
    [MONITOR_LIMIT_DISK] = {"disk", "its disk writes no faster",
                            "use a faster disk, add machines, or write less"},
    [MONITOR_LIMIT_COMPACTIONS] = {"compactions", "its compactions are behind",
                                   "give the node a faster disk, more CPUs or more memory, or add "
                                   "machines"},
    [MONITOR_LIMIT_FOLLOWER] = {"follower", "its followers answer too slowly",
                                "give slow followers a faster disk or link, or more CPUs"},
    [MONITOR_LIMIT_REBUILD] = {"rebuild", NULL,
                               "wait for the rebuild, or free disk space for the log that it "
                               "needs"},
    [MONITOR_LIMIT_LOOP] = {"loop", "its loop is saturated or short of CPU time",
                            "look for hot keys; add nodes, on the same machine if it has idle "
                            "CPUs"},
    [MONITOR_LIMIT_ROUTER_LOOP] = {"router_loop", "its loop is saturated or short of CPU time",
                                   "add routers, on the same machine if it has idle CPUs"},
};

static const struct limit_row *row_of(enum monitor_limit limit)
{
    return &rows[(unsigned)limit < MONITOR_LIMIT_COUNT ? limit : MONITOR_LIMIT_NONE];
}

bool monitor_limit_is_loop(enum monitor_limit limit)
{
    return limit == MONITOR_LIMIT_LOOP || limit == MONITOR_LIMIT_ROUTER_LOOP;
}

const char *monitor_limit_name(enum monitor_limit limit)
{
    return row_of(limit)->name;
}

const char *monitor_limit_remedy(enum monitor_limit limit)
{
    return row_of(limit)->remedy;
}

const char *monitor_pace_why(const struct monitor_pace *pace, char text[MONITOR_PACE_TEXT_SIZE])
{
    if (pace->limit == MONITOR_LIMIT_FOLLOWER && pace->follower != 0)
        (void)snprintf(text, MONITOR_PACE_TEXT_SIZE,
                       "node %u, a follower of shard %u, cannot keep up", pace->follower,
                       pace->group);
    else if (pace->limit == MONITOR_LIMIT_REBUILD)
        (void)snprintf(text, MONITOR_PACE_TEXT_SIZE,
                       "the rebuild of a replica of shard %u must catch up", pace->group);
    else
        return row_of(pace->limit)->why;
    return text;
}

/* ---- One period ---- */

static uint64_t rise(uint64_t before, uint64_t now)
{
    return now > before ? now - before : 0;
}

static bool log_is_saturated(const struct monitor_pacing_facts *before,
                             const struct monitor_pacing_facts *now, uint64_t span_ms)
{
    uint64_t syncs = rise(before->sync_count, now->sync_count);
    return rise(before->log_wait_ms, now->log_wait_ms) * 100 >= span_ms * BUSY_PERCENT &&
           rise(before->sync_ms, now->sync_ms) >= syncs * SYNC_MS_MIN &&
           rise(before->logged_bytes, now->logged_bytes) >= syncs * SYNC_SIZE_MIN;
}

static bool loop_is_saturated(const struct monitor_thread_times *before,
                              const struct monitor_thread_times *now, uint64_t span_ms)
{
    uint64_t ran = rise(before->ran_ms, now->ran_ms) * 100 / span_ms;
    uint64_t waited = rise(before->waited_ms, now->waited_ms) * 100 / span_ms;
    return ran + waited >= BUSY_PERCENT ||
           (ran >= STARVED_RAN_PERCENT && waited >= STARVED_WAITED_PERCENT);
}

static uint32_t whole_cpus(uint64_t percent)
{
    return (uint32_t)((percent + 100 - IDLE_PERCENT) / 100);
}

static struct monitor_cpu_room room_judge(const struct monitor_pacing_facts *before,
                                          const struct monitor_pacing_facts *now, uint64_t span_ms)
{
    const struct monitor_cpu_room none = {0};
    uint64_t ticks = rise(before->cpus.ticks, now->cpus.ticks);
    uint64_t idle_ticks = rise(before->cpus.idle_ticks, now->cpus.idle_ticks);
    if (before->cpus.count != now->cpus.count || ticks == 0 || idle_ticks > ticks)
        return none;
    uint64_t idle_percent = idle_ticks * 100 * now->cpus.count / ticks;
    uint64_t denied_percent = 100 * rise(now->cpus.usable, now->cpus.count);
    /* All busy time of the machine may have come out of the quota, so only the rest of the quota is sure to be free. */
    if (rise(before->loop.waited_ms, now->loop.waited_ms) * 100 < span_ms * STARVED_WAITED_PERCENT)
        return (struct monitor_cpu_room){.idle_cpus =
                                             whole_cpus(rise(denied_percent, idle_percent))};
    /* Without a quota, a loop that waits for a CPU competes with other work, and further processes would too. */
    return denied_percent > 0 ? (struct monitor_cpu_room){whole_cpus(idle_percent), true} : none;
}

/* A saturated loop or log counts even if the node holds no write back. The node then answers later, and so routers
 * read less from their clients. */
static struct monitor_pace period_judge(const struct monitor_pacing *pacing,
                                        const struct monitor_pacing_facts *now, uint64_t span_ms)
{
    const struct monitor_pacing_facts *before = &pacing->before;
    bool has_held = rise(before->held_ms, now->held_ms) * 100 >= span_ms * HELD_PERCENT;
    struct monitor_pace whole_node = {.bytes_per_s = rise(before->logged_bytes, now->logged_bytes) *
                                                     1000 / span_ms};
    if (has_held && now->held_by.limit != MONITOR_LIMIT_NONE) {
        whole_node.limit = now->held_by.limit;
        return now->held_by.group != 0 ? now->held_by : whole_node;
    }
    if (loop_is_saturated(&before->loop, &now->loop, span_ms))
        return (struct monitor_pace){.limit = pacing->is_router ? MONITOR_LIMIT_ROUTER_LOOP
                                                                : MONITOR_LIMIT_LOOP};
    if (has_held)
        whole_node.limit = rise(before->log_wait_ms, now->log_wait_ms) >= span_ms / 2
                               ? MONITOR_LIMIT_DISK
                               : MONITOR_LIMIT_FOLLOWER;
    else if (log_is_saturated(before, now, span_ms))
        whole_node.limit = MONITOR_LIMIT_DISK;
    return whole_node;
}

/* ---- The last periods ---- */

/* Returns the newest period with this limit, but with the mean rate of all of them. */
static struct monitor_pace pace_of(const struct monitor_pacing *pacing, enum monitor_limit limit)
{
    struct monitor_pace pace = {0};
    uint64_t sum = 0, count = 0;
    for (size_t i = 0; i < MONITOR_PACING_PERIODS; i++) {
        if (pacing->periods[i].pace.limit != limit)
            continue;
        pace = pacing->periods[i].pace;
        sum += pace.bytes_per_s;
        count++;
    }
    TORC_ASSERT(count > 0);
    pace.bytes_per_s = sum / count;
    return pace;
}

/* Returns the most idle CPUs that at least half of the periods had, so that a short lull gives no advice. */
static struct monitor_cpu_room lasting_room(const struct monitor_pacing *pacing)
{
    struct monitor_cpu_room most = {0};
    for (size_t i = 0; i < MONITOR_PACING_PERIODS; i++) {
        const struct monitor_cpu_room room = pacing->periods[i].room;
        unsigned count = 0;
        for (size_t j = 0; j < MONITOR_PACING_PERIODS; j++) {
            const struct monitor_period *other = &pacing->periods[j];
            count += monitor_limit_is_loop(other->pace.limit) &&
                     other->room.idle_cpus >= room.idle_cpus &&
                     other->room.at_cpu_quota == room.at_cpu_quota;
        }
        if (count >= MONITOR_PACING_PERIODS / 2 && room.idle_cpus > most.idle_cpus)
            most = room;
    }
    return most;
}

static void periods_judge(struct monitor_pacing *pacing, uint64_t span_ms, uint64_t now_ms)
{
    unsigned counts[MONITOR_LIMIT_COUNT] = {0}, limited = 0;
    uint64_t first_ms = 0;
    for (size_t i = 0; i < MONITOR_PACING_PERIODS; i++) {
        if (pacing->periods[i].pace.limit == MONITOR_LIMIT_NONE)
            continue;
        counts[pacing->periods[i].pace.limit]++;
        if (limited++ == 0)
            first_ms = pacing->periods[i].began_ms;
    }
    bool was_paced = pacing->for_ms > 0;
    if (limited < (was_paced ? 1 : MONITOR_PACING_PERIODS / 2)) {
        pacing->shown = (struct monitor_pace){.limit = MONITOR_LIMIT_NONE};
        pacing->for_ms = 0;
        return;
    }
    enum monitor_limit most = pacing->shown.limit; /* It stays among equals. */
    for (enum monitor_limit limit = MONITOR_LIMIT_DISK; limit < MONITOR_LIMIT_COUNT; limit++)
        most = counts[limit] > counts[most] ? limit : most;
    pacing->shown = pace_of(pacing, most);
    pacing->for_ms = was_paced ? pacing->for_ms + span_ms : now_ms - first_ms;
}

void monitor_pacing_note(struct monitor_pacing *pacing, const struct monitor_pacing_facts *facts)
{
    TORC_ASSERT(facts->now_ms >= pacing->before.now_ms);
    TORC_ASSERT(facts->held_by.limit < MONITOR_LIMIT_ROUTER_LOOP);
    uint64_t began_ms = pacing->before.now_ms, span_ms = facts->now_ms - began_ms;
    if (began_ms != 0 && span_ms > 0) {
        const struct monitor_period period = {period_judge(pacing, facts, span_ms), began_ms,
                                              room_judge(&pacing->before, facts, span_ms)};
        memmove(pacing->periods, pacing->periods + 1, sizeof(pacing->periods) - sizeof(period));
        pacing->periods[MONITOR_PACING_PERIODS - 1] = period;
        pacing->limited_ms[period.pace.limit] += span_ms;
        periods_judge(pacing, span_ms, facts->now_ms);
        pacing->room = monitor_limit_is_loop(pacing->shown.limit) ? lasting_room(pacing)
                                                                  : (struct monitor_cpu_room){0};
    }
    pacing->before = *facts;
}

bool monitor_pacing_needs_cpus(const struct monitor_pacing *pacing)
{
    for (size_t i = 0; i < MONITOR_PACING_PERIODS; i++) {
        if (monitor_limit_is_loop(pacing->periods[i].pace.limit))
            return true;
    }
    return false;
}

void monitor_pacing_metrics(const struct monitor_pacing *pacing, struct monitor_page *page)
{
    for (enum monitor_limit limit = MONITOR_LIMIT_DISK; limit < MONITOR_LIMIT_COUNT; limit++) {
        if (pacing->is_router != (limit == MONITOR_LIMIT_ROUTER_LOOP))
            continue;
        monitor_page_add_by(page, MONITOR_pacing, rows[limit].name, pacing->shown.limit == limit);
        monitor_page_add_by(page, MONITOR_paced_seconds_total, rows[limit].name,
                            pacing->limited_ms[limit] / 1000);
    }
}
