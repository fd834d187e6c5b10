#include "admin/client/pacing.h"

#include "admin/cli/json.h"
#include "admin/cli/notes.h"
#include "admin/client/loops.h"
#include "admin/client/map.h"
#include "admin/client/routers.h"
#include "lib/monitor/pacing.h"

struct item {
    uint32_t node;      /* 0 for a router. */
    const char *router; /* NULL for a node. */
    struct monitor_pace pace;
    uint64_t for_ms;
    uint32_t idle_cpus;
    struct admin_text remedy;
};

static json_t *item_json(const struct item *item)
{
    const struct monitor_pace *pace = &item->pace;
    const struct admin_text why =
        item->idle_cpus > 0
            ? ADMIN_ROW_TEXT(LOOP_SATURATED, admin_counted(item->idle_cpus, "idle CPU").text)
            : admin_text("%s", monitor_pace_why(pace, admin_why));
    const struct admin_text summary = item->router != NULL
                                          ? ADMIN_ROW_TEXT(ROUTER_PACES, item->router, why.text)
                                      : monitor_limit_is_loop(pace->limit)
                                          ? ADMIN_ROW_TEXT(NODE_PACES_CLIENTS, item->node, why.text)
                                          : ADMIN_ROW_TEXT(NODE_PACES_WRITES, item->node, why.text);
    struct admin_text text = admin_text("%s (", summary.text);
    if (pace->bytes_per_s > 0)
        admin_text_add(&text, "%s/s, ", admin_bytes(pace->bytes_per_s).text);
    admin_text_add(&text, "for %s): %s", admin_duration(item->for_ms).text, item->remedy.text);
    return ADMIN_JSON("node", admin_json_number(item->router == NULL, item->node), "router",
                      item->router, "limit", monitor_limit_name(pace->limit), "follower",
                      admin_json_number(pace->follower != 0, pace->follower), "group",
                      admin_json_number(pace->group != 0, pace->group), "for_ms", item->for_ms,
                      "bytes_per_s", admin_json_number(pace->bytes_per_s > 0, pace->bytes_per_s),
                      "idle_cpus", admin_json_number(item->idle_cpus > 0, item->idle_cpus),
                      "summary", summary.text, "text", text.text);
}

static json_t *node_json(const struct admin_status *status, const struct admin_status_node *node)
{
    const struct admin_pacing *pacing = node->report->pacing;
    struct item item = {.node = node->report->node,
                        .pace = pacing->pace,
                        .for_ms = pacing->for_ms,
                        .idle_cpus = pacing->idle_cpus};
    item.remedy = item.idle_cpus > 0 ? admin_loop_node_remedy(status, node)
                                     : admin_text("%s", monitor_limit_remedy(item.pace.limit));
    return item_json(&item);
}

static json_t *router_json(const struct admin_routers *routers, const struct admin_router *router)
{
    struct item item = {.router = router->address,
                        .pace = {.limit = MONITOR_LIMIT_ROUTER_LOOP},
                        .for_ms = router->report->paced_ms,
                        .idle_cpus = router->report->idle_cpus};
    item.remedy = item.idle_cpus > 0 ? admin_loop_router_remedy(routers, router)
                                     : admin_text("%s", monitor_limit_remedy(item.pace.limit));
    return item_json(&item);
}

json_t *admin_pacing_json(const struct admin_status *status)
{
    json_t *list = json_array();
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->pacing != NULL)
            json_array_append_new(list, node_json(status, at.node));
    }
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count; i++) {
        const struct admin_router *router = &routers.list[i];
        if (router->state == WIRE_ROUTER_SERVING && router->report->paced_ms > 0)
            json_array_append_new(list, router_json(&routers, router));
    }
    admin_routers_free(&routers);
    return list;
}

static bool has_replica(const struct cluster_map_group *group, uint32_t node)
{
    return group != NULL && cluster_map_replica_on(group, node) != NULL;
}

/* A node names only one shard of a slow follower. That follower slows all its shards that the node leads. */
static bool concerns(const struct admin_status *status, const struct admin_node_report *report,
                     uint32_t id)
{
    const struct cluster_map_group *group = admin_map_group(status->map, id);

    if (report->pacing->pace.follower != 0)
        return admin_status_shard(status, id).leader_report == report &&
               has_replica(group, report->pacing->pace.follower);
    return report->pacing->pace.group != 0 ? report->pacing->pace.group == id
                                           : has_replica(group, report->node);
}

json_t *admin_pacing_json_of_group(const struct admin_status *status, uint32_t group)
{
    json_t *list = json_array();
    for (struct admin_visit at = {0}; admin_status_visit_node(status, &at);) {
        if (at.report->pacing != NULL && concerns(status, at.report, group))
            json_array_append_new(list, node_json(status, at.node));
    }
    return list;
}
