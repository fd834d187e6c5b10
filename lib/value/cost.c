#include "lib/value/cost.h"

#include "lib/base/assert.h"
#include "lib/value/op_int.h"

/* Only the weight of a CALL is known before it runs. */
static void pages_cost(struct value_cost *cost, const struct value_costing *of)
{
    if (wire_op_info(of->op->type)->answers == WIRE_ANSWERS_REPLY)
        cost->scanned += of->op->b * WIRE_CALL_WEIGHT_WORK;
}

#define COST_OF_ON_KEY(use, cost, run)     cost
#define COST_OF_ON_PAGES()                 pages_cost
#define COST_OF_ON_GROUP(kind, run)        NULL
#define COST_OF_BY_LEADER(kind, fits, run) NULL

static value_cost_function *const costs[] = {
#define OP(name, number, level, effect, answers, shape, how) [name] = COST_OF_##how,
#include "lib/wire/ops.def"
#undef OP
};

void value_cost_add(struct value_cost *cost, const struct wire_op *op, uint64_t now_ms,
                    uint32_t value_size_max)
{
    TORC_ASSERT((size_t)op->type < sizeof(costs) / sizeof(costs[0]));
    if ((op->flags & WIRE_OP_RETURN_OLD) != 0)
        cost->answered += cost->size_max;
    if (costs[op->type] != NULL)
        costs[op->type](cost, &(struct value_costing){op, now_ms, value_size_max});
}
