/*
 * Handles a FORWARD (docs/understand/messages.md#proxies): passes it on as the proxy, or takes its message out.
 */
#include "lib/wire/forward.h"

#include <string.h>

#include "shard/node/node_int.h"

enum {
    /* The node's own entries share its links. So in each interval it stops forwarding after so many bytes. */
    BUDGET_INTERVAL_MS = 100,
    BUDGET_SIZE = 32 << 20,
    ORIGIN_SILENT_MS_MIN = 60000,
    SWEEP_INTERVAL_MS = 1000,
};

BASE_COUNTER(shard_node_counters, forwarded_messages, "forwarded_messages", TOTAL, "messages",
             "Messages that this node has passed on as a proxy, with probes.");
BASE_COUNTER(shard_node_counters, forwarded_bytes, "forwarded_bytes", TOTAL, "bytes",
             "The size of the messages that this node has passed on as a proxy.");
BASE_COUNTER(shard_node_counters, forwards_dropped, "forwards_dropped", TOTAL, "messages",
             "Messages through a proxy that this node has dropped because of a limit.");

/* ---- The proxy ---- */

static bool take_budget(struct shard_node *node, const struct wire_envelope *inner)
{
    struct node_core *core = &node->core;
    struct node_forwarding *forwarding = &node->forwarding;
    if (core->now_ms >= forwarding->budget_until_ms) {
        forwarding->budget_until_ms = core->now_ms + BUDGET_INTERVAL_MS;
        forwarding->spent_size = 0;
    }
    if (forwarding->spent_size >= BUDGET_SIZE) {
        core->counters.forwards_dropped++;
        return false;
    }
    forwarding->spent_size += wire_envelope_size(inner);
    core->counters.forwarded_bytes += wire_envelope_size(inner);
    core->counters.forwarded_messages++;
    return true;
}

static void pass_to_target(struct shard_node *node, const struct node_sender *sender,
                           const struct wire_envelope *inner)
{
    if (!wire_paths_takes_forward(&node->core.paths, inner->to_node) || !take_budget(node, inner))
        return;
    struct access_caller caller = *sender->caller;
    Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_TO_TARGET, inner);
    body.route = sender->route;
    body.proof = caller.proof;
    if (caller.proof == ACCESS_PROOF_KEY)
        body.key = (ProtobufCBinaryData){ACCESS_KEY_SIZE, caller.key};
    if (caller.address != NULL)
        body.address = (char *)(uintptr_t)caller.address;
    node_send_forward(&node->core, inner->to_node, 0, &body, inner->payload);
}

static void pass_to_origin(struct shard_node *node, const struct wire_forwarded *forwarded)
{
    const struct wire_envelope *inner = &forwarded->inner;
    const Torc__Wire__Forward body = wire_forward_wrap(WIRE_LEG_TO_ORIGIN, inner);
    /* The route comes from the target. One of an origin behind another proxy would make a second hop. */
    if (forwarded->body->route < NODE_ORIGIN_ROUTES && take_budget(node, inner))
        node_send_forward(&node->core, 0, forwarded->body->route, &body, inner->payload);
}

/* ---- The target ---- */

/* The proxy names the origin's key, and this node's own record gives the role. A plain caller may do everything.
 * So while keys are rolled out, a proxy that still listens without them must not open a node that checks them. */
static enum torc_status admit_origin(struct node_core *core, const struct node_sender *proxy,
                                     const Torc__Wire__Forward *body, struct node_inner *inner)
{
    if (body->proof > ACCESS_PROOF_KEY ||
        body->key.len != (body->proof == ACCESS_PROOF_KEY ? ACCESS_KEY_SIZE : 0)) {
        core->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    inner->caller =
        (struct access_caller){.proof = (enum access_proof)body->proof, .address = body->address};
    if (body->key.len > 0)
        memcpy(inner->caller.key, body->key.data, ACCESS_KEY_SIZE);
    if (body->proof == ACCESS_PROOF_NONE && proxy->caller->proof != ACCESS_PROOF_NONE) {
        node_audit_denial(core, &inner->caller, "use a proxy that checks no keys");
        return TORC_DENIED;
    }
    inner->route = node_origin_heard(core, (struct node_origin){.proxy_route = proxy->route,
                                                                .route_at_proxy = body->route,
                                                                .proxy = inner->envelope.proxy});
    inner->is_for_this_node = inner->route != 0;
    core->counters.forwards_dropped += inner->route == 0;
    return TORC_OK;
}

/* No connection ends when an origin exits or returns to the direct link. Its route must outlast its requests. */
void node_forwarding_turn(struct shard_node *node)
{
    struct node_core *core = &node->core;
    if (core->now_ms < node->forwarding.sweep_at_ms)
        return;
    node->forwarding.sweep_at_ms = core->now_ms + SWEEP_INTERVAL_MS;
    for (size_t i = core->origins.count; i-- > 0;) {
        uint64_t silent_ms = core->now_ms - core->origins.list[i].heard_ms;
        if (silent_ms <= ORIGIN_SILENT_MS_MIN || silent_ms <= core->config.request_time_max_ms)
            continue;
        node_route_closed(core, core->origins.list[i].route);
        node_remove_origin(core, i);
    }
}

/* ---- Any leg ---- */

/* Each hop refuses duplicates, since the next hop sees another number. The caller has done so for a peer. */
static enum torc_status check_hop(struct node_core *core, uint64_t route,
                                  const struct wire_envelope *outer)
{
    if (outer->node != 0) {
        bool is_peer = node_find_peer(core, outer->node) != NULL;
        core->counters.refused_foreign += !is_peer;
        return is_peer ? TORC_OK : TORC_FOREIGN;
    }
    struct node_requester *requester = node_requester_heard(core, route);
    if (requester == NULL) {
        core->counters.forwards_dropped++;
        return TORC_FULL;
    }
    bool is_new = wire_window_take(&requester->window, outer->incarnation, outer->number);
    core->counters.refused_repeated += !is_new;
    return is_new ? TORC_OK : TORC_STALE;
}

enum torc_status node_receive_forward(struct shard_node *node, const struct node_sender *sender,
                                      bool on_dealer, const struct wire_envelope *outer,
                                      struct node_inner *ret_inner)
{
    struct node_core *core = &node->core;
    struct wire_forwarded forwarded;
    if (node->forwarding.arena == NULL)
        node->forwarding.arena = wire_arena_new(core->allocator, WIRE_FORWARD_ARENA_SIZE);
    if (wire_forward_read(node->forwarding.arena, outer, &forwarded) != TORC_OK ||
        wire_leg_has_answer(forwarded.leg) != on_dealer) {
        core->counters.refused_malformed++;
        return TORC_MALFORMED;
    }
    enum torc_status status = check_hop(core, sender->route, outer);
    if (status != TORC_OK)
        return status;
    *ret_inner = (struct node_inner){.envelope = forwarded.inner};
    switch (forwarded.leg) {
    case WIRE_LEG_FROM_ORIGIN:
        pass_to_target(node, sender, &forwarded.inner);
        break;
    case WIRE_LEG_TO_TARGET:
        return admit_origin(core, sender, forwarded.body, ret_inner);
    case WIRE_LEG_FROM_TARGET:
        pass_to_origin(node, &forwarded);
        break;
    case WIRE_LEG_TO_ORIGIN:
        ret_inner->is_for_this_node = true;
        break;
    }
    return TORC_OK;
}
