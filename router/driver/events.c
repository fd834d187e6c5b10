#include "router/driver/events.h"

#include <stdio.h>
#include <string.h>

#include "lib/base/log.h"
#include "lib/base/search.h"
#include "router/courier/health.h"

enum {
    NO_MAP_MS = 3000,
    /* net asks a node that has sent nothing for 2 s, about once a second. */
    SILENCE_MS = 4000,
    /* A node that is asked for the first time seems to have been silent since the start. Its answer has
     * come by the next look. */
    SILENT_LOOK_MS = SILENCE_MS + BASE_LOOK_INTERVAL_MS / 2,
    UNREACHABLE_MS = 3000,
    TIMEOUTS_INTERVAL_MS = 10000,
    QUOTED_SIZE = 1024,
};

struct router_logged_timeouts {
    uint32_t group;
    uint64_t nothing_done, unknown;
};

void router_events_init(struct router_events *events, const char *id)
{
    *events = (struct router_events){.no_map.delay_ms = NO_MAP_MS,
                                     .silent.delay_ms = SILENT_LOOK_MS,
                                     .unreachable.delay_ms = UNREACHABLE_MS};
    (void)snprintf(events->process.name, sizeof(events->process.name), "id=%s", id);
}

void router_events_fini(struct router_events *events)
{
    base_conditions_fini(&events->no_map);
    base_conditions_fini(&events->old_level);
    base_conditions_fini(&events->silent);
    base_conditions_fini(&events->unreachable);
    base_array_free(base_allocator_system(), events->logged, &events->logged_capacity,
                    sizeof(*events->logged));
}

static void log_no_map(struct router_events *events, struct base_conditions *condition, bool holds,
                       const struct router_courier *courier, uint64_t now_ms)
{
    char quoted[QUOTED_SIZE];
    base_conditions_note(condition, 0, holds, 0, now_ms);
    for (struct base_news news; base_conditions_news(condition, now_ms, &news);) {
        const char *why = router_courier_trouble(courier);
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "map_found", "%s after_s=%u", events->process.name,
                     news.seconds);
        else
            base_log(BASE_LOG_ERROR, "map_missing", "%s for_s=%u why=%s", events->process.name,
                     news.seconds, base_log_quote(quoted, sizeof(quoted), why, strlen(why)));
    }
}

static void log_silence(struct router_events *events, const struct router_courier *courier,
                        router_events_silence *silence_ms, void *context, uint64_t now_ms)
{
    const struct router_map *map = router_courier_map(courier);
    for (size_t i = 0; map != NULL && i < map->node_count; i++) {
        uint32_t peer;
        if (router_courier_find_peer(courier, &map->nodes[i], &peer))
            base_conditions_note(&events->silent, map->nodes[i].id,
                                 silence_ms(context, peer) >= SILENCE_MS, SILENCE_MS, now_ms);
    }
    for (struct base_news news; base_conditions_news(&events->silent, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "node_heard", "%s node_ids=\"%s\" after_s=%u",
                     events->process.name, news.ids, news.seconds);
        else
            base_log(BASE_LOG_WARN, "node_silent",
                     "%s node_ids=\"%s\" for_s=%u why=\"the process has exited or hangs, or the "
                     "network from this router to it is cut\" remedy=\"see the logs of these "
                     "nodes, and `torc-admin status`\"",
                     events->process.name, news.ids, news.seconds);
    }
}

/* Without requests, the router looks for another leader only after a probe has failed. So a silent leader of an
 * idle shard tells nothing yet. */
static bool is_unreachable(const struct router_events *events, const struct router_group_info *info)
{
    return info->is_unreachable || (base_conditions_hold(&events->silent, info->leader_node) &&
                                    (info->waiting + info->sent > 0 ||
                                     base_conditions_hold(&events->unreachable, info->group)));
}

static void log_unreachable(struct router_events *events, const struct router_courier *courier,
                            uint64_t now_ms)
{
    struct router_group_info info;
    events->unreachable_count = 0;
    for (size_t i = 0; router_courier_group_info(courier, i, &info); i++) {
        bool holds = is_unreachable(events, &info) || router_health_is_unreachable(courier, i);
        base_conditions_note(&events->unreachable, info.group, holds, 0, now_ms);
        events->unreachable_count += holds;
    }
    for (struct base_news news; base_conditions_news(&events->unreachable, now_ms, &news);) {
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "group_reached", "%s group_ids=\"%s\" count=%u after_s=%u",
                     events->process.name, news.ids, news.count, news.seconds);
        else
            base_log(
                BASE_LOG_ERROR, "group_unreachable",
                "%s group_ids=\"%s\" count=%u for_s=%u why=\"no node that answers this router "
                "leads these shards, so commands on their keys time out\" remedy=\"`torc-admin "
                "status` shows which nodes are missing\"",
                events->process.name, news.ids, news.count, news.seconds);
    }
}

static struct router_logged_timeouts *logged_of(struct router_events *events, uint32_t group)
{
    size_t at = BASE_LOWER_BOUND(i, events->logged_count, events->logged[i].group < group);
    if (at == events->logged_count || events->logged[at].group != group) {
        events->logged =
            base_array_reserve(base_allocator_system(), events->logged, &events->logged_capacity,
                               events->logged_count + 1, sizeof(*events->logged));
        memmove(&events->logged[at + 1], &events->logged[at],
                (events->logged_count++ - at) * sizeof(*events->logged));
        events->logged[at] = (struct router_logged_timeouts){.group = group};
    }
    return &events->logged[at];
}

static void log_timeouts(struct router_events *events, const struct router_courier *courier,
                         uint64_t now_ms)
{
    char quoted[QUOTED_SIZE];
    struct router_group_info info;
    if (now_ms < events->timeouts_at_ms)
        return;
    for (size_t i = 0; router_courier_group_info(courier, i, &info); i++) {
        const struct router_timeouts *all = &info.timeouts;
        if (all->reason == NULL)
            continue;
        struct router_logged_timeouts *logged = logged_of(events, info.group);
        /* The counts begin anew if the courier changes to another cluster with the same id. */
        if (all->nothing_done < logged->nothing_done || all->unknown < logged->unknown)
            logged->nothing_done = logged->unknown = 0;
        if (all->nothing_done == logged->nothing_done && all->unknown == logged->unknown)
            continue;
        base_log(BASE_LOG_WARN, "requests_timed_out",
                 "%s group=%u nothing_done=%llu unknown=%llu why=%s", events->process.name,
                 info.group, (unsigned long long)(all->nothing_done - logged->nothing_done),
                 (unsigned long long)(all->unknown - logged->unknown),
                 base_log_quote(quoted, sizeof(quoted), all->reason, strlen(all->reason)));
        *logged = (struct router_logged_timeouts){info.group, all->nothing_done, all->unknown};
        events->timeouts_at_ms = now_ms + TIMEOUTS_INTERVAL_MS;
    }
}

void router_events_look(struct router_events *events, const struct router_courier *courier,
                        router_events_silence *silence_ms, void *context, uint64_t now_ms)
{
    if (!base_process_events_look(&events->process, now_ms))
        return;
    /* An old level is told at once, also if the log has just given another reason. */
    bool is_old = router_courier_awaits_upgrade(courier);
    log_no_map(events, &events->no_map, router_courier_map(courier) == NULL && !is_old, courier,
               now_ms);
    log_no_map(events, &events->old_level, is_old, courier, now_ms);
    log_silence(events, courier, silence_ms, context, now_ms);
    log_unreachable(events, courier, now_ms);
    log_timeouts(events, courier, now_ms);
}
