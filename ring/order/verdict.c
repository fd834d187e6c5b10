#include "ring/order/verdict.h"

#include <stdio.h>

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

void order_verdict_describe(struct order_verdict *verdict)
{
    const size_t size = sizeof(verdict->text);
    char *text = verdict->text, count[BASE_UNITS_SIZE];
    uint32_t id = verdict->subject;
    enum wire_trouble trouble = WIRE_TROUBLE_NONE;
    switch (verdict->wait) {
    case ORDER_WAIT_NONE:
        snprintf(text, size, "the next step begins");
        break;
    case ORDER_WAIT_VNODES:
    case ORDER_WAIT_REPLICAS:
        snprintf(text, size, "%s %s%s left to move", base_format_count(verdict->count, count),
                 verdict->wait == ORDER_WAIT_VNODES ? "vnode" : "replica",
                 verdict->count == 1 ? "" : "s");
        break;
    case ORDER_WAIT_LEADERS:
        snprintf(text, size, "the nodes hand shards over");
        break;
    case ORDER_WAIT_NEW_SHARD:
        snprintf(text, size, "the nodes of shard %u are starting it", id);
        break;
    case ORDER_WAIT_OLD_SHARD:
        snprintf(text, size, "shard %u finishes its transactions and deletes its old copies%s", id,
                 verdict->has_history ? ", or waits for the recorder" : "");
        break;
    case ORDER_WAIT_REPORT:
        snprintf(text, size, "shard %u has not reported its size and load yet", id);
        break;
    case ORDER_WAIT_NODE:
        snprintf(text, size, "node %u does not answer", id);
        trouble = WIRE_TROUBLE_NODE_DOWN;
        break;
    case ORDER_WAIT_ROOM:
        snprintf(text, size, "node %u is to get data, and its disk is full. Make room on it", id);
        break;
    case ORDER_WAIT_MAJORITY:
        snprintf(text, size, "shard %u has no majority", id);
        trouble = WIRE_TROUBLE_NO_MAJORITY;
        break;
    case ORDER_WAIT_SUCCESSOR:
        snprintf(text, size,
                 "no node can take a replica of node %u: too few on other hosts or in other zones "
                 "answer and have room",
                 id);
        trouble = WIRE_TROUBLE_NO_SUCCESSOR;
        break;
    case ORDER_WAIT_PAUSED:
        snprintf(text, size, "moves are paused");
        trouble = WIRE_TROUBLE_MOVES_PAUSED;
        break;
    case ORDER_WAIT_RECOVERY:
        snprintf(text, size, "a recovery from a lost majority has not ended");
        break;
    case ORDER_WAIT_NO_PLAN:
        return;
    }
    verdict->reason = wire_trouble_append(text, size, trouble, id);
}
