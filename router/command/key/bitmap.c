/*
 * router/command/key/bitmap -- commands on bits that nodes can run by themselves. BITFIELD and
 * BITOP need the router, and are in router/command/computed.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"

static bool plan_bits(struct router_planning *planning, enum wire_op_type type)
{
    return router_planning_simple(planning, type, router_key_reply_integer);
}

/* As in Redis, bits can be addressed in values of up to 512 MiB. */
static bool read_bit_offset(struct router_planning *planning, uint64_t *ret_offset)
{
    int64_t offset;
    if (!base_number_read(planning->args[2], &offset) || offset < 0 || offset > UINT32_MAX)
        return router_planning_fail(planning, "ERR bit offset is not an integer or out of range");
    *ret_offset = (uint64_t)offset;
    return true;
}

/* Nodes have no operation that reads one bit. So this counts the ones in a range of one bit. */
bool router_plan_getbit(struct router_planning *planning)
{
    struct wire_op *op = &planning->plan->op;
    op->flags = WIRE_OP_BITS;
    if (!read_bit_offset(planning, &op->a))
        return false;
    op->b = op->a;
    return plan_bits(planning, WIRE_OP_BIT_COUNT);
}

bool router_plan_setbit(struct router_planning *planning)
{
    int64_t bit;
    if (!read_bit_offset(planning, &planning->plan->op.a))
        return false;
    if (!base_number_read(planning->args[3], &bit) || bit < 0 || bit > 1)
        return router_planning_fail(planning, "ERR bit is not an integer or out of range");
    planning->plan->op.b = (uint64_t)bit;
    return plan_bits(planning, WIRE_OP_SET_BIT);
}

/* The start or the end of a range. */
static bool read_position(struct router_planning *planning, size_t arg, uint64_t *ret_position)
{
    int64_t position;
    if (!router_planning_integer(planning, planning->args[arg], &position))
        return false;
    *ret_position = (uint64_t)position;
    return true;
}

static bool read_unit(struct router_planning *planning, struct base_bytes word)
{
    if (base_word_is(word, "BIT"))
        planning->plan->op.flags |= WIRE_OP_BITS;
    else if (!base_word_is(word, "BYTE"))
        return router_planning_fail(planning, "ERR syntax error");
    return true;
}

bool router_plan_bitcount(struct router_planning *planning)
{
    struct wire_op *op = &planning->plan->op;
    size_t count = planning->arg_count;
    op->b = (uint64_t)-1;
    plan_bits(planning, WIRE_OP_BIT_COUNT);
    if (count > 5)
        return router_planning_fail(planning, "ERR syntax error");
    if ((count > 2 && !read_position(planning, 2, &op->a)) ||
        (count > 3 && !read_position(planning, 3, &op->b)))
        return false;
    /* As in Redis, a wrong unit is no error if the range is empty for values of every size. */
    int64_t start = (int64_t)op->a, end = (int64_t)op->b;
    if (start < 0 && end < 0 && start > end)
        return true;
    return count < 5 || read_unit(planning, planning->args[4]);
}

bool router_plan_bitpos(struct router_planning *planning)
{
    struct wire_op *op = &planning->plan->op;
    size_t count = planning->arg_count;
    int64_t bit;
    if (!router_planning_integer(planning, planning->args[2], &bit))
        return false;
    if (bit != 0 && bit != 1)
        return router_planning_fail(planning, "ERR The bit argument must be 1 or 0.");
    op->flags = (uint8_t)((bit == 1 ? WIRE_OP_ONE : 0) | (count < 5 ? WIRE_OP_NO_END : 0));
    plan_bits(planning, WIRE_OP_BIT_POSITION);
    if (count > 6)
        return router_planning_fail(planning, "ERR syntax error");
    if (count > 3 && !read_position(planning, 3, &op->a))
        return false;
    if (count > 5 && !read_unit(planning, planning->args[5]))
        return false;
    return count < 5 || read_position(planning, 4, &op->b);
}
