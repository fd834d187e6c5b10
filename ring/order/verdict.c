#include "ring/order/verdict.h"

#include "lib/base/assert.h"
#include "lib/base/units.h"

static const struct {
    const char *name;
    bool blocks;
} waits[] = {
#define WAIT_ROW(name, text, blocks) {text, blocks},
    ORDER_WAIT_LIST(WAIT_ROW)
#undef WAIT_ROW
};

const char *order_wait_name(enum order_wait wait)
{
    TORC_ASSERT(wait <= ORDER_WAIT_NO_PLAN);
    return waits[wait].name;
}

bool order_wait_blocks(enum order_wait wait)
{
    TORC_ASSERT(wait <= ORDER_WAIT_NO_PLAN);
    return waits[wait].blocks;
}

struct wire_reason order_verdict_reason(const struct order_verdict *verdict)
{
    char count[BASE_UNITS_SIZE];
    const uint32_t id = verdict->subject;
    base_format_count(verdict->count, count);
    switch (verdict->wait) {
    case ORDER_WAIT_NONE:
        return WIRE_REASON(STEP_BEGINS);
    case ORDER_WAIT_VNODES:
        return WIRE_REASON(LEFT_TO_MOVE, count, verdict->count == 1 ? "vnode" : "vnodes");
    case ORDER_WAIT_REPLICAS:
        return WIRE_REASON(LEFT_TO_MOVE, count, verdict->count == 1 ? "replica" : "replicas");
    case ORDER_WAIT_LEADERS:
        return WIRE_REASON(HANDING_OVER);
    case ORDER_WAIT_NEW_SHARD:
        return WIRE_REASON(SHARD_STARTS, id);
    case ORDER_WAIT_OLD_SHARD:
        return verdict->has_history ? WIRE_REASON(SHARD_AWAITS_RECORDER, id)
                                    : WIRE_REASON(SHARD_CLOSES, id);
    case ORDER_WAIT_REPORT:
        return WIRE_REASON(SHARD_UNREPORTED, id);
    case ORDER_WAIT_NODE:
        return WIRE_REASON(NODE_DOWN, id, id, id);
    case ORDER_WAIT_ROOM:
        return WIRE_REASON(NODE_FULL, id);
    case ORDER_WAIT_MAJORITY:
        return WIRE_REASON(NO_MAJORITY, id);
    case ORDER_WAIT_SUCCESSOR:
        return WIRE_REASON(NO_SUCCESSOR, id, id);
    case ORDER_WAIT_PAUSED:
        return WIRE_REASON(MOVES_PAUSED);
    case ORDER_WAIT_RECOVERY:
        return WIRE_REASON(AWAITS_RECOVERY);
    case ORDER_WAIT_NO_PLAN:
        break;
    }
    return verdict->reason;
}
