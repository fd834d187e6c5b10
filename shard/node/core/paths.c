/*
 * Probes the peers that this node sends to, and takes the answers (lib/wire/paths.h).
 */
#include "shard/node/core/core.h"

static void send_probe(void *context, const struct wire_probe *probe)
{
    Torc__Wire__Hello hello = node_hello(context);
    hello.sent_us = probe->round;
    node_send_probe(context, probe, &hello);
}

uint64_t node_probe_paths(struct node_core *node)
{
    if (wire_paths_wake_at(&node->paths) <= node->now_ms)
        wire_paths_probe(&node->paths, node->now_ms, send_probe, node);
    return wire_paths_wake_at(&node->paths);
}

void node_path_greeted(struct node_core *node, const struct wire_envelope *envelope, bool forwards)
{
    wire_paths_greeted(&node->paths, envelope, forwards);
}

/* Probes wait behind all entries for the next hop. Its beacons tell whether that link is only full. */
static uint32_t bulk_ms(struct node_core *node, uint32_t to)
{
    uint32_t proxy = wire_paths_proxy(&node->paths, to);
    const struct shard_link *link = &node_find_peer(node, proxy != 0 ? proxy : to)->link;
    bool is_recent = node->now_ms - link->beacon_ms < node->config.timing.election_timeout_ms;
    return shard_link_has_queue(link) && is_recent ? BASE_DELAY_MS_MAX : 0;
}

BASE_COUNTER(shard_node_counters, path_changes, "path_changes", TOTAL, "times",
             "How often the path to another node has changed: to a proxy, or back to the direct "
             "link.");

void node_path_welcomed(struct node_core *node, const struct wire_envelope *envelope,
                        const Torc__Wire__Welcome *welcome)
{
    const struct wire_echo echo = {.round = welcome->echo_us,
                                   .bulk_ms = bulk_ms(node, envelope->node)};
    node_path_greeted(node, envelope, welcome->forwards);
    node->counters.path_changes += wire_paths_take_echo(&node->paths, envelope, echo, node->now_ms);
}
