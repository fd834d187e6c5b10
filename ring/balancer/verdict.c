#include "ring/balancer/verdict.h"

#include "lib/base/assert.h"
#include "lib/base/units.h"
#include "ring/cluster/decision.h"

const char *balancer_state_name(enum balancer_state state)
{
    static const char *const names[] = {
#define STATE_NAME(name, text) text,
        BALANCER_STATE_LIST(STATE_NAME)
#undef STATE_NAME
    };
    TORC_ASSERT((uint32_t)state < BALANCER_STATE_COUNT);
    return names[state];
}

static const char *measure_of(const struct cluster_decision *decision)
{
    if (decision->by == CLUSTER_BY_VNODES)
        return decision->moves == CLUSTER_MOVES_VNODES ? "vnodes" : "replicas";
    return decision->by == CLUSTER_BY_SIZE ? "data" : "load";
}

static struct wire_reason share_of(const struct cluster_decision *decision)
{
    unsigned hundredths = decision->before_per_mille / 10 + (decision->before_per_mille % 10 >= 5);
    return WIRE_REASON(SHARE, decision->moves == CLUSTER_MOVES_VNODES ? "shard" : "node",
                       decision->subject, hundredths / 100, hundredths / 10 % 10, hundredths % 10,
                       measure_of(decision));
}

struct wire_reason balancer_verdict_reason(const struct balancer_verdict *verdict)
{
    const struct cluster_decision *decision = &verdict->decision;
    const void *share = WIRE_CAUSE(share_of(decision));
    char left[BASE_UNITS_SIZE], amount[BASE_UNITS_SIZE], plan[CLUSTER_DECISION_TEXT_SIZE];
    base_format_duration(verdict->left_ms, left);
    base_format_count(verdict->count, amount);
    switch (verdict->state) {
    case BALANCER_ORDERS:
        return WIRE_REASON(DECIDED, cluster_format_decision(decision, plan));
    case BALANCER_RECOMMENDS:
        return WIRE_REASON(RECOMMENDED, cluster_format_recommendation(decision, plan));
    case BALANCER_BALANCED:
        return decision->subject != 0 ? WIRE_REASON(BALANCED, share)
               : decision->by == CLUSTER_BY_VNODES
                   ? WIRE_REASON(TOO_FEW_TO_BALANCE, measure_of(decision))
                   : WIRE_REASON(TOO_LITTLE_TO_BALANCE, measure_of(decision));
    case BALANCER_WATCHING:
        return WIRE_REASON(WATCHING, share, base_format_duration(decision->lasted_ms, amount),
                           left);
    case BALANCER_LEARNING:
        return WIRE_REASON(LEARNING, left, decision->by == CLUSTER_BY_LOAD ? "load" : "sizes");
    case BALANCER_NO_BETTER:
        return WIRE_REASON(NO_BETTER, share);
    case BALANCER_WINDOW:
        return WIRE_REASON(AWAITS_WINDOW, share, left);
    case BALANCER_WEEKLY:
        return WIRE_REASON(WEEKLY_MOVES, share, left);
    case BALANCER_THROTTLE:
        return WIRE_REASON(THROTTLED, share, left);
    case BALANCER_MOVING:
        return WIRE_REASON(MOVING, cluster_moved_name(decision->moves), amount);
    case BALANCER_OTHER_MOVES:
        return WIRE_REASON(OTHER_MOVES, cluster_moved_name(decision->moves), amount);
    case BALANCER_YIELDING:
        return WIRE_REASON(YIELDING, left);
    case BALANCER_CANCELLED:
        return WIRE_REASON(MOVES_CANCELLED, left);
    case BALANCER_RESHAPING:
        return WIRE_REASON(SHARD_EMPTIED, verdict->subject);
    case BALANCER_DRAINING:
        return WIRE_REASON(NODE_DRAINED, verdict->subject);
    case BALANCER_UNCHOSEN:
        return WIRE_REASON(NO_MEASURE, verdict->subject);
    case BALANCER_DEGRADED:
        return WIRE_REASON(DEGRADED, verdict->subject);
    case BALANCER_UPGRADING:
        return WIRE_REASON(UPGRADING, verdict->subject);
    case BALANCER_NO_REPORT:
        return WIRE_REASON(USAGE_OLD, verdict->subject);
    case BALANCER_RESIZING:
        return WIRE_REASON(RESIZING);
    case BALANCER_PAUSED:
        return WIRE_REASON(MOVES_PAUSED);
    case BALANCER_RESTORING:
        return WIRE_REASON(RESTORING);
    case BALANCER_RECOVERING:
        return WIRE_REASON(AWAITS_RECOVERY);
    case BALANCER_OFF:
    case BALANCER_STATE_COUNT:
        break;
    }
    return WIRE_REASON(BALANCING_OFF);
}
