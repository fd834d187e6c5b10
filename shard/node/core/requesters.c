/*
 * Keeps a place for each router and libtorc program that uses the node: its window of duplicates, its
 * subscription to maps, and its credit in the groups.
 *
 * Programs end without a word. The driver notices an ended connection only when it sends on it. So
 * when a new requester comes, the node sends a small message to the silent ones.
 */
#include <string.h>

#include "lib/base/search.h"
#include "shard/node/core/core.h"

enum {
    FEW = 64, /* Places that are not worth a look. */
    LOOK_INTERVAL_MS = 1000,
    SILENT_MS_MIN = 60000,
    /* A map may have a megabyte. Sent to all subscribers in one turn, it would hold up the groups. */
    PUSHES_MAX = 64,
    PUSH_INTERVAL_MS = 10,
};

static_assert((int)SHARD_SERVICE_ROUTES_MAX >= (int)SHARD_NODE_REQUESTERS_MAX,
              "each requester has credit");

/* Returns the position of the route, or the position at which it belongs. */
static size_t position_of(const struct node_requesters *requesters, uint64_t route)
{
    return BASE_LOWER_BOUND(i, requesters->count, requesters->list[i].route < route);
}

static bool is_at(const struct node_requesters *requesters, size_t at, uint64_t route)
{
    return at < requesters->count && requesters->list[at].route == route;
}

bool node_requester_takes_bundles(const struct node_core *node, uint64_t route)
{
    size_t at = position_of(&node->requesters, route);
    return is_at(&node->requesters, at, route) && node->requesters.list[at].takes_bundles;
}

void node_route_closed(struct node_core *node, uint64_t route)
{
    struct node_requesters *requesters = &node->requesters;
    size_t at = position_of(requesters, route);
    if (!is_at(requesters, at, route))
        return;
    requesters->count--;
    memmove(&requesters->list[at], &requesters->list[at + 1],
            (requesters->count - at) * sizeof(*requesters->list));
    for (size_t i = 0; i < node->replica_count; i++) {
        if (node->replicas[i]->service != NULL)
            shard_service_forget(node->replicas[i]->service, route);
    }
}

/* A silent requester may also be frozen, with its connection open. A full node takes its place once
 * the last times of its requests have passed: a duplicate of them can no longer run. */
static void look_for_departed(struct node_core *node)
{
    struct node_requesters *requesters = &node->requesters;
    bool is_full = requesters->count == SHARD_NODE_REQUESTERS_MAX;
    requesters->look_at_ms = node->now_ms + LOOK_INTERVAL_MS;
    for (size_t i = requesters->count; i-- > 0;) {
        uint64_t route = requesters->list[i].route;
        uint64_t silent_ms = node->now_ms - requesters->list[i].heard_ms;
        if (is_full && silent_ms > SILENT_MS_MIN && silent_ms > node->config.request_time_max_ms)
            node_route_closed(node, route);
        else if (silent_ms >= LOOK_INTERVAL_MS)
            node_send_map(node, route, UINT64_MAX /* known version */);
    }
}

struct node_requester *node_requester_heard(struct node_core *node, uint64_t route)
{
    struct node_requesters *requesters = &node->requesters;
    size_t at = position_of(requesters, route);
    if (!is_at(requesters, at, route)) {
        if (requesters->count >= FEW && node->now_ms >= requesters->look_at_ms)
            look_for_departed(node);
        if (requesters->count == SHARD_NODE_REQUESTERS_MAX) {
            requesters->refused_ms = node->now_ms;
            return NULL;
        }
        at = position_of(requesters, route);
        requesters->list =
            base_array_reserve(node->allocator, requesters->list, &requesters->capacity,
                               requesters->count + 1, sizeof(*requesters->list));
        memmove(&requesters->list[at + 1], &requesters->list[at],
                (requesters->count - at) * sizeof(*requesters->list));
        requesters->list[at] = (struct node_requester){.route = route};
        requesters->count++;
    }
    requesters->list[at].heard_ms = node->now_ms;
    return &requesters->list[at];
}

void node_subscribe(struct node_core *node, uint64_t route)
{
    struct node_requester *requester = node_requester_heard(node, route);
    if (requester == NULL)
        return;
    requester->subscribes = true;
    requester->map_version = node->map.version;
}

void node_note_request(struct node_core *node)
{
    node->turn.request_ms = node->now_ms;
}

void node_requesters_push_map(struct node_core *node)
{
    struct node_requesters *requesters = &node->requesters;
    uint32_t pushes = 0;
    for (size_t i = 0; i < requesters->count && pushes < PUSHES_MAX; i++) {
        struct node_requester *requester =
            &requesters->list[requesters->next++ % requesters->count];
        if (!requester->subscribes || requester->map_version >= node->map.version)
            continue;
        node_send_map(node, requester->route, requester->map_version);
        requester->map_version = node->map.version;
        pushes++;
    }
    requesters->push_at_ms = pushes == PUSHES_MAX ? node->now_ms + PUSH_INTERVAL_MS : BASE_NEVER;
}

void node_requesters_free(struct node_core *node)
{
    struct node_requesters *requesters = &node->requesters;
    base_array_free(node->allocator, requesters->list, &requesters->capacity,
                    sizeof(*requesters->list));
}
