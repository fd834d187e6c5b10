#include "shard/driver/router_events.h"

#include "lib/base/log.h"

void shard_router_events_look(struct base_conditions *unreachable, const struct shard_node *node,
                              uint32_t id, uint64_t now_ms)
{
    struct shard_router_facts router;
    for (size_t i = 0; shard_node_router(node, i, &router); i++) {
        if (router.has_reported && router.silent_ms < WIRE_ROUTER_MISSED_MS)
            base_conditions_note(unreachable, router.instance,
                                 router.state == WIRE_ROUTER_UNREACHABLE, router.silent_ms, now_ms);
    }
    for (struct base_news news; base_conditions_news(unreachable, now_ms, &news);) {
        size_t at = 0; /* The line names the first router of the news. */
        while (shard_node_router(node, at, &router) && router.instance != news.first_id)
            at++;
        if (news.has_ended)
            base_log(BASE_LOG_INFO, "router_heard",
                     "node=%u count=%u router_id=\"%s\" peer=\"%s\" after_s=%u", id, news.count,
                     router.id, router.peer, news.seconds);
        else
            base_log(BASE_LOG_WARN, "router_unreachable",
                     "node=%u count=%u router_id=\"%s\" peer=\"%s\" for_s=%u why=\"the router has "
                     "crashed or hangs, or its network is cut\" remedy=\"see its log, and "
                     "`torc-admin status`\"",
                     id, news.count, router.id, router.peer, news.seconds);
    }
}
