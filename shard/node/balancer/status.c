/*
 * Describes the verdict of automatic balancing for STATUS.
 */
#include <stdio.h>
#include <string.h>

#include "ring/balancer/moves.h"
#include "lib/base/units.h"
#include "ring/cluster/balancing_codec.h"
#include "shard/node/balancer/balancer_int.h"

/* The core only knows that its vnodes have not arrived. Their leaders may be waiting for the window. */
static void format_closed_window(const struct node_core *node, struct node_balancer_status *memory)
{
    char left[BASE_UNITS_SIZE];
    uint64_t wait_ms =
        balancer_moves_wait_ms(&node->map, shard_clocks_time_ms(&node->clocks, node->now_ms));
    if (wait_ms == 0 || !balancer_moves_are_automatic(&node->map))
        return;
    size_t size = strlen(memory->text);
    (void)snprintf(memory->text + size, sizeof(memory->text) - size,
                   "; no further vnode begins to move before the window opens in %s",
                   base_format_duration(wait_ms, left));
    memory->message.left_ms = wait_ms;
}

Torc__Wire__BalancerStatus *node_balancer_format_status(const struct node_balancer *balancer,
                                                        struct node_balancer_status *memory)
{
    Torc__Wire__BalancerStatus *message = &memory->message;
    const struct balancer_verdict *verdict = node_balancer_verdict(balancer);
    if (verdict == NULL)
        return NULL;
    torc__wire__balancer_status__init(message);
    message->state = (char *)(uintptr_t)balancer_state_name(verdict->state);
    (void)balancer_format_verdict(verdict, memory->text);
    message->text = memory->text;
    message->left_ms = verdict->left_ms;
    message->most_per_mille = verdict->decision.before_per_mille;
    if (verdict->state == BALANCER_RECOMMENDS) {
        memory->recommendation = cluster_decision_message(&verdict->decision);
        message->recommendation = &memory->recommendation;
    }
    if (verdict->state == BALANCER_MOVING)
        format_closed_window(balancer->node, memory);
    return message;
}
