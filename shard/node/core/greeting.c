/*
 * The greeting: a node that starts asks its peers how much of its log they saw durable, and takes
 * part in nothing meanwhile (docs/adr/0003-greeting.md).
 */
#include "base/advice.h"
#include "base/mutant.h"
#include "base/version.h"
#include "shard/node/core/core.h"

enum { NODE_GREETING_INTERVAL_MS = 100 };

void node_greet(struct node_core *node)
{
    if (!TORC_MUTANT(NO_GREETING))
        node->greeting = true;
    node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node->greet_at_ms = node->now_ms;
}

void node_take_part(struct node_core *node)
{
    node->has_taken_part = true;
}

static bool is_welcomed(const struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].welcomed)
            return true;
    }
    return false;
}

void node_greet_new_peers(struct node_core *node)
{
    if (!is_welcomed(node) && !node->has_taken_part && node->config.recovered_batch > 0)
        node_greet(node); /* Peers know whether this log is complete. */
}

void node_greeting_turn(struct node_core *node)
{
    bool waiting = false;
    for (size_t i = 0; i < node->peer_count; i++) {
        const struct node_peer *peer = &node->peers[i];
        waiting = waiting || (!peer->welcomed && !node_shuts_out(node, peer->id, &peer->storage));
    }
    if (!waiting || node->now_ms >= node->greeting_until_ms) {
        node->greeting = false;
        node_wake_replicas(node);
        return;
    }
    if (node->now_ms < node->greet_at_ms)
        return;
    node->greet_at_ms = node->now_ms + NODE_GREETING_INTERVAL_MS;
    for (size_t i = 0; i < node->peer_count; i++) {
        Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
        hello.map_version = node->map.version;
        hello.level_min = TORC_LEVEL_MIN;
        hello.level_max = TORC_LEVEL_MAX;
        if (!node->peers[i].welcomed)
            node_send(node, node->peers[i].id, 0, WIRE_TYPE_HELLO, &hello.base,
                      base_bytes_of(NULL, 0));
    }
}

uint64_t node_greeting_wake_at(const struct node_core *node)
{
    return base_earlier(node->greet_at_ms, node->greeting_until_ms);
}

void node_handle_welcome(struct node_core *node, struct node_peer *peer,
                         const Torc__Wire__Welcome *welcome)
{
    if (welcome->status == TORC_FOREIGN) {
        node->fatal = "the cluster's map names another storage id for this node: this data "
                      "directory is not the one that was added to the cluster; name the right one "
                      "in `dir`; where that is gone: " BASE_ADVICE_LOST;
    } else if (welcome->lost_in != 0) {
        node_told_lost(node, welcome->lost_in);
    } else if (welcome->seen_batch > node->log.durable_batch) {
        node->fatal =
            "peers saw a longer log of this node as durable: this data directory is an older "
            "copy, and lacks promises that the node made later; put the newest directory back; "
            "where that is gone: " BASE_ADVICE_LOST;
        node->fatal_expected = welcome->seen_batch;
        node->fatal_found = node->log.durable_batch;
    }
    peer->welcomed = true;
}
