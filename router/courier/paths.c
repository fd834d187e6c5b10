/*
 * router/courier/paths -- probes nodes that do not answer, and follows a change of the path to one (lib/wire/paths.h).
 */
#include "router/courier/courier_int.h"

#include "lib/base/version.h"
#include "router/courier/outbox.h"

void router_paths_follow_map(struct router_courier *courier)
{
    const struct router_map *map = courier->map;
    uint32_t nodes[CLUSTER_MAP_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < map->node_count && count < CLUSTER_MAP_NODES_MAX; i++) {
        if (!map->nodes[i].lost)
            nodes[count++] = map->nodes[i].id;
    }
    bool has_choice = count > 1;
    wire_paths_set_nodes(&courier->paths, courier->allocator, nodes, has_choice ? count : 0);
}

static void probe_send(void *context, const struct wire_probe *probe)
{
    struct router_courier *courier = context;
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.level_min = TORC_LEVEL_SERVED;
    hello.level_max = TORC_LEVEL_MAX;
    hello.sent_us = probe->round;
    hello.sends_reports = courier->config.sends_reports;
    router_outbox_send_probe(courier, probe, &hello);
}

void router_paths_probe(struct router_courier *courier)
{
    wire_paths_probe(&courier->paths, courier->now_us / 1000, probe_send, courier);
}

/* The node answers a request on the path that brought it. So only a new copy gets an answer now. */
static void send_again(struct router_courier *courier, uint32_t node)
{
    for (size_t i = 0; i < courier->group_count; i++) {
        struct router_group *group = courier->groups[i];
        uint32_t index = router_group_replica(group, node);
        if (index == ROUTER_NO_LEADER)
            continue;
        if (group->leader == index)
            router_leader_give_up_copies(courier, group, UINT64_MAX);
        if (group->leader == index || group->leader == ROUTER_NO_LEADER)
            group->replicas[index].hello_wanted = true; /* The lost requests have used up credit. */
    }
}

/* NULL: the map lacks the node, or nothing was sent to its present address. */
static struct router_peer *peer_of(const struct router_courier *courier, uint32_t id)
{
    uint32_t peer;
    const struct cluster_map_node *node =
        courier->map == NULL ? NULL : router_map_node_find(courier->map, id);
    return node != NULL && router_courier_find_peer(courier, node, &peer) ? &courier->peers[peer]
                                                                          : NULL;
}

/* The next large message may share the link with others, so most of the measured speed is left as a margin. */
static uint32_t speedup_of(size_t size, uint64_t took_ms)
{
    enum { MARGIN = 8, SPEEDUP_MAX = 8 };
    struct wire_bulk slow = {0};
    wire_bulk_note(&slow, size, 0 /* now */);
    return (uint32_t)base_earlier(wire_bulk_ms(&slow, 0 /* now */) / (MARGIN * (took_ms + 1)),
                                  SPEEDUP_MAX);
}

void router_paths_measure(struct router_courier *courier, const struct router_request *request,
                          size_t size)
{
    struct router_peer *peer = peer_of(courier, request->sent_node);
    if (peer != NULL)
        peer->speedup = speedup_of(size, (courier->now_us - request->sent_at_us) / 1000);
}

BASE_COUNTER(router_courier_counters, path_changes, "path_changes", TOTAL, "times",
             "How often the path to a node has changed: to a proxy, or back to the direct link.");

void router_paths_take_echo(struct router_courier *courier, const struct wire_envelope *envelope,
                            const Torc__Wire__Welcome *welcome)
{
    uint64_t now_ms = courier->now_us / 1000;
    uint32_t own_ms = wire_bulk_ms(&courier->bulk, now_ms);
    struct router_peer *peer = peer_of(courier, envelope->node);
    if (peer == NULL)
        return;
    uint32_t slow_ms = own_ms > welcome->bulk_ms ? own_ms : welcome->bulk_ms;
    const struct wire_echo echo = {.round = welcome->echo_us,
                                   .bulk_ms =
                                       peer->speedup == 0 ? slow_ms : slow_ms / peer->speedup};
    if (!wire_paths_take_echo(&courier->paths, envelope, echo, now_ms))
        return;
    courier->counters.path_changes++;
    peer->speedup = 0; /* If the network has only become slow, the path must not change again. */
    if (envelope->proxy != 0) /* Otherwise the former path most likely still works. */
        send_again(courier, envelope->node);
}
