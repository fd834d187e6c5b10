/*
 * Describes the verdict of automatic balancing, and the progress of an order, for STATUS.
 */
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
    memory->reason =
        WIRE_REASON(WINDOW_CLOSED, WIRE_CAUSE(memory->reason), base_format_duration(wait_ms, left));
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
    memory->reason = balancer_verdict_reason(verdict);
    message->left_ms = verdict->left_ms;
    message->most_per_mille = verdict->decision.before_per_mille;
    if (verdict->state == BALANCER_RECOMMENDS) {
        memory->recommendation = cluster_decision_message(&verdict->decision);
        message->recommendation = &memory->recommendation;
    }
    if (verdict->state == BALANCER_MOVING)
        format_closed_window(balancer->node, memory);
    WIRE_REASON_SET(message, text, &memory->reason);
    return message;
}

static uint32_t left_percent(const struct order_verdict *verdict, uint64_t work_max)
{
    if (work_max == 0)
        return 100; /* The order has no plan yet. */
    const uint64_t percent = (100 * node_order_work(verdict) + work_max - 1) / work_max;
    return percent == 0 ? 1 : (uint32_t)percent;
}

Torc__Wire__OrderStatus *node_balancer_format_order(const struct node_balancer *balancer,
                                                    Torc__Wire__OrderStatus *memory)
{
    const struct cluster_order *order = &balancer->node->map.order;
    if (balancer->runner == NULL || !cluster_order_is_under_way(order))
        return NULL;
    const struct order_progress *progress = order_runner_progress(balancer->runner, order);
    if (progress == NULL)
        return NULL;
    const struct order_verdict *verdict = &progress->verdict;
    torc__wire__order_status__init(memory);
    memory->number = order->number;
    memory->step = (char *)(uintptr_t)cluster_step_name(verdict->step);
    memory->wait = (char *)(uintptr_t)order_wait_name(verdict->wait);
    WIRE_REASON_SET(memory, text, &verdict->reason);
    memory->subject = verdict->subject;
    memory->count = verdict->count;
    memory->bytes_left = verdict->bytes_left;
    memory->left_ms = progress->left_ms;
    memory->left_percent = left_percent(verdict, balancer->order_work_max);
    memory->waited_ms = balancer->node->now_ms - progress->since_ms;
    /* A node that has just joined or restarted needs a moment for its first report. */
    memory->is_blocked = order_wait_blocks(verdict->wait) && memory->waited_ms >= NODE_SILENT_MS;
    return memory;
}
