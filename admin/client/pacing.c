#include "admin/client/pacing.h"

#include "admin/cli/json.h"
#include "admin/cli/report.h"
#include "admin/client/routers.h"
#include "lib/monitor/pacing.h"

enum { TEXT_SIZE = ADMIN_ROUTER_ADDRESS_SIZE + 400 };

/* `router` is NULL for a node, and `node` is 0 for a router. */
static json_t *item_json(uint32_t node, const char *router, const struct monitor_pace *pace,
                         uint64_t for_ms)
{
    char text[TEXT_SIZE] = "", number[ADMIN_NUMBER_SIZE], why[MONITOR_PACE_TEXT_SIZE];
    bool is_loop = pace->limit == MONITOR_LIMIT_LOOP || pace->limit == MONITOR_LIMIT_ROUTER_LOOP;
    if (router != NULL)
        admin_text_add(text, TEXT_SIZE, "the router at %s", router);
    else
        admin_text_add(text, TEXT_SIZE, "node %u", node);
    admin_text_add(text, TEXT_SIZE, " is pacing %s, because %s (", is_loop ? "clients" : "writes",
                   monitor_pace_why(pace, why));
    if (pace->bytes_per_s > 0)
        admin_text_add(text, TEXT_SIZE, "%s/s, ", admin_bytes(pace->bytes_per_s, number));
    admin_text_add(text, TEXT_SIZE, "for %s): %s", admin_duration(for_ms, number),
                   monitor_limit_remedy(pace->limit));
    return json_pack("{s:o, s:s?, s:s, s:o, s:o, s:I, s:o, s:s}", "node",
                     admin_json_number(router == NULL, node), "router", router, "limit",
                     monitor_limit_name(pace->limit), "follower",
                     admin_json_number(pace->follower != 0, pace->follower), "group",
                     admin_json_number(pace->group != 0, pace->group), "for_ms", (json_int_t)for_ms,
                     "bytes_per_s", admin_json_number(pace->bytes_per_s > 0, pace->bytes_per_s),
                     "text", text);
}

static json_t *node_json(const Torc__Wire__StatusReply *reply)
{
    const struct monitor_pace pace = {.limit = (enum monitor_limit)reply->pacing->limit,
                                      .follower = reply->pacing->follower,
                                      .group = reply->pacing->group,
                                      .bytes_per_s = reply->pacing->bytes_per_s};
    return item_json(reply->node, NULL /* router */, &pace, reply->pacing->for_ms);
}

json_t *admin_pacing_json(const struct admin_status *status)
{
    const struct monitor_pace loop = {.limit = MONITOR_LIMIT_ROUTER_LOOP};
    json_t *list = json_array();
    for (size_t i = 0; i < status->count; i++) {
        const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
        if (reply != NULL && reply->pacing != NULL)
            json_array_append_new(list, node_json(reply));
    }
    struct admin_routers routers;
    admin_routers_join(status, &routers);
    for (size_t i = 0; i < routers.count; i++) {
        const struct admin_router *router = &routers.list[i];
        if (router->state == WIRE_ROUTER_SERVING && router->report != NULL &&
            router->report->paced_ms > 0)
            json_array_append_new(
                list, item_json(0 /* node */, router->address, &loop, router->report->paced_ms));
    }
    admin_routers_free(&routers);
    return list;
}

static bool has_replica(const Torc__Wire__Group *group, uint32_t node)
{
    for (size_t i = 0; group != NULL && i < group->n_replicas; i++) {
        if (group->replicas[i]->node == node)
            return true;
    }
    return false;
}

/* A node names only one shard of a slow follower. That follower slows all its shards that the node leads. */
static bool concerns(const struct admin_status *status, size_t node_at, uint32_t id)
{
    const Torc__Wire__StatusReply *reply = status->nodes[node_at].reply;
    const Torc__Wire__Group *group = admin_status_map_group(status, id);
    size_t leader_at;
    if (reply->pacing->follower != 0)
        return admin_status_leader(status, id, &leader_at) != NULL && leader_at == node_at &&
               has_replica(group, reply->pacing->follower);
    return reply->pacing->group != 0 ? reply->pacing->group == id : has_replica(group, reply->node);
}

json_t *admin_pacing_json_of_group(const struct admin_status *status, uint32_t group)
{
    json_t *list = json_array();
    for (size_t i = 0; i < status->count; i++) {
        const Torc__Wire__StatusReply *reply = status->nodes[i].reply;
        if (reply != NULL && reply->pacing != NULL && concerns(status, i, group))
            json_array_append_new(list, node_json(reply));
    }
    return list;
}
