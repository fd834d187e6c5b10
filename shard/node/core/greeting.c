/*
 * The start-up handshake: a node asks each peer how much of its log that peer saw durable before this start
 * (docs/adr/0003-greeting.md). It asks until the peer answers, however long that takes.
 */
#include "lib/base/advice.h"
#include "lib/base/mutant.h"
#include "lib/base/version.h"
#include "shard/node/core/core.h"

enum { NODE_GREETING_INTERVAL_MS = 100 };

void node_greet(struct node_core *node)
{
    if (!TORC_MUTANT(NO_GREETING))
        node->greeting = true;
    node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node_greet_now(node);
}

void node_greet_now(struct node_core *node)
{
    node->greet_at_ms = node->now_ms;
}

static bool owes_welcome(const struct node_core *node, const struct node_peer *peer)
{
    return !peer->welcomed && !node_shuts_out(node, peer->id, &peer->storage);
}

/* Ends the waits of a start once all peers have answered, or the time is up. */
static void end_waits(struct node_core *node)
{
    for (size_t i = 0; i < node->peer_count && node->now_ms < node->greeting_until_ms; i++) {
        if (owes_welcome(node, &node->peers[i]))
            return;
    }
    node->greeting = false;
    node->works_with_peers = node->has_welcome;
    node->greeting_until_ms = BASE_NEVER;
    node_wake_replicas(node);
}

Torc__Wire__Hello node_hello(const struct node_core *node)
{
    Torc__Wire__Hello hello = TORC__WIRE__HELLO__INIT;
    hello.map_version = node->map.version;
    hello.level_min = TORC_LEVEL_MIN;
    hello.level_max = TORC_LEVEL_MAX;
    hello.forwards = true;
    return hello;
}

static void send_hellos(struct node_core *node)
{
    const Torc__Wire__Hello hello = node_hello(node);
    node->greet_at_ms = BASE_NEVER;
    for (size_t i = 0; i < node->peer_count; i++) {
        if (node->peers[i].welcomed)
            continue;
        node_send(node, node->peers[i].id, 0, WIRE_TYPE_HELLO, &hello.base, base_bytes_of(NULL, 0));
        node->greet_at_ms = node->now_ms + NODE_GREETING_INTERVAL_MS;
    }
}

void node_greeting_turn(struct node_core *node)
{
    if (node->greeting_until_ms != BASE_NEVER)
        end_waits(node);
    if (node->now_ms >= node->greet_at_ms)
        send_hellos(node);
}

uint64_t node_greeting_wake_at(const struct node_core *node)
{
    return base_earlier(node->greet_at_ms, node->greeting_until_ms);
}

/* The log may have grown since the start, so only its length at the start says whether it has lost anything. Until a
 * peer has answered, this process tells that peer no greater length (send.c). */
static void take_first_answer(struct node_core *node, struct node_peer *peer, uint64_t seen_batch)
{
    if (seen_batch > node->config.recovered_batch) {
        node->fatal = SHARD_OLDER_COPY_TEXT;
        node->fatal_expected = seen_batch;
        node->fatal_found = node->config.recovered_batch;
        return;
    }
    peer->welcomed = true;
    /* The network may have come up only now. The fastest peer may know least, so the others get their full time. */
    if (!node->has_welcome)
        node->greeting_until_ms = node->now_ms + node->config.greeting_timeout_ms;
    node->has_welcome = true;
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
    } else if (!peer->welcomed) {
        take_first_answer(node, peer, welcome->seen_batch);
    }
}
