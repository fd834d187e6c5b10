#include "router/command/key/plan.h"

#include "base/assert.h"
#include "router/command/computed/computation.h"
#include "router/command/key/empty_key.h"
#include "router/resp/number.h"
#include "router/resp/reply.h"

bool router_planning_fail(struct router_planning *planning, const char *text)
{
    base_builder_text(planning->error, text);
    return false;
}

bool router_planning_fail_arity(struct router_planning *planning)
{
    base_builder_format(planning->error, "ERR wrong number of arguments for '%s' command",
                        planning->command->name);
    return false;
}

bool router_planning_fail_expiry(struct router_planning *planning)
{
    base_builder_format(planning->error, "ERR invalid expire time in '%s' command",
                        planning->command->name);
    return false;
}

bool router_planning_integer(struct router_planning *planning, struct base_bytes word,
                             int64_t *ret_number)
{
    return router_number_read(word, ret_number) ||
           router_planning_fail(planning, "ERR value is not an integer or out of range");
}

bool router_planning_simple(struct router_planning *planning, enum wire_op_type type,
                            router_key_reply *reply)
{
    planning->plan->op.type = type;
    planning->plan->reply = reply;
    return true;
}

/* Whether key i may be longer than key_size_max. Such a key cannot exist, so operations that only
 * read or delete treat it as absent. Operations that could create it are refused. */
static bool may_be_too_long(const struct router_plan *plan, size_t i)
{
    switch (plan->op.type) {
    case WIRE_OP_GET:
        return i > 0 || !plan->writes_first;
    case WIRE_OP_STAT:
    case WIRE_OP_GET_RANGE:
    case WIRE_OP_BIT_COUNT:
    case WIRE_OP_BIT_POSITION:
    case WIRE_OP_DELETE:
    case WIRE_OP_EXPIRE:
    case WIRE_OP_PERSIST:
        return true;
    default:
        return false;
    }
}

bool router_planning_fits(struct router_planning *planning)
{
    const struct wire_limits *limits = planning->limits;
    for (size_t i = 0; i < planning->plan->op_count; i++) {
        struct wire_op op = router_plan_op(planning->plan, planning->args, i);
        if (op.key.size > limits->key_size_max && !may_be_too_long(planning->plan, i)) {
            base_builder_format(planning->error,
                                "ERR key is too large: %zu bytes, the limit key_size_max is %u",
                                op.key.size, (unsigned)limits->key_size_max);
            return false;
        }
        if (op.value.size > limits->value_size_max) {
            base_builder_format(planning->error,
                                "ERR value is too large: %zu bytes, the limit value_size_max is %u",
                                op.value.size, (unsigned)limits->value_size_max);
            return false;
        }
    }
    return true;
}

bool router_plan_make(const struct router_command *command, router_plan_function *function,
                      const struct base_bytes *args, size_t arg_count,
                      const struct wire_limits *limits, struct router_plan *ret_plan,
                      struct base_builder *error)
{
    TORC_ASSERT(router_command_arity_fits(command, arg_count));
    struct router_plan plan = {
        .op_count = router_command_key_count(command, arg_count),
        .first_key = (size_t)command->first_key,
        .key_step = (size_t)command->key_step,
        .key_size_max = router_key_size_max(limits),
    };
    struct router_planning planning = {command, args, arg_count, limits, &plan, error};
    plan.op.key = args[plan.first_key];
    if (!function(&planning) || !router_planning_fits(&planning))
        return false;
    plan.writes = wire_op_writes(plan.op.type);
    *ret_plan = plan;
    return true;
}

struct wire_op router_plan_op(const struct router_plan *plan, const struct base_bytes *args,
                              size_t i)
{
    TORC_ASSERT(i < plan->op_count);
    struct wire_op op = plan->op;
    size_t word = plan->first_key + i * plan->key_step;
    op.key = router_key_stored(args[word]);
    if (plan->key_step == 2)
        op.value = args[word + 1];
    return op;
}

/* The result of an operation on an absent key, for operations that do not create the key. */
static const struct wire_result *absent_result(const struct wire_op *op)
{
    static const struct wire_result nothing = {.kind = WIRE_RESULT_NIL},
                                    nowhere = {.kind = WIRE_RESULT_INTEGER, .number = (uint64_t)-1};
    bool seeks_one = op->type == WIRE_OP_BIT_POSITION && (op->flags & WIRE_OP_ONE) != 0;
    return seeks_one ? &nowhere : &nothing;
}

bool router_plan_misses(const struct router_plan *plan, const struct wire_op *op,
                        struct wire_result *ret_result)
{
    if (op->key.size <= plan->key_size_max)
        return false;
    *ret_result = *absent_result(op);
    return true;
}

const struct wire_result *router_plan_absent(const struct router_plan *plan)
{
    return may_be_too_long(plan, 0) ? absent_result(&plan->op) : NULL;
}

router_plan_function *router_plan_function_of(const struct router_command *command)
{
    return command->computation != NULL ? command->computation->plan : command->plan;
}

size_t router_key_size_max(const struct wire_limits *limits)
{
    return limits->request_size_max > 0 && limits->key_size_max < ROUTER_KEY_SIZE_MOST
               ? limits->key_size_max
               : ROUTER_KEY_SIZE_MOST;
}

void router_plan_reply_add(struct router_plan_reply *reply, const struct wire_result *result,
                           uint64_t clock)
{
    const struct router_plan *plan = reply->plan;
    const struct router_key_result each = {reply->command,    result,     clock, reply->protocol,
                                           plan->op.key.size, plan->error};
    bool is_last = ++reply->count == plan->op_count;
    reply->sum = (int64_t)((uint64_t)reply->sum + (uint64_t)router_key_number(result));
    if (plan->op_count == 1 && !plan->if_all_absent) {
        router_key_reply_write(plan->reply, &each, reply->out);
    } else if (plan->lists_values) {
        if (reply->count == 1)
            router_reply_array(reply->out, plan->op_count);
        router_key_reply_write(router_key_reply_value, &each, reply->out);
    } else if (is_last && (plan->adds_up || plan->if_all_absent)) {
        router_reply_integer(reply->out, plan->adds_up ? reply->sum : 1);
    } else if (is_last) {
        router_reply_simple(reply->out, "OK");
    }
}
