#include "router/command/key/plan.h"

#include "lib/base/assert.h"
#include "lib/base/hlc.h"
#include "lib/base/number.h"
#include "lib/wire/replies.h"
#include "router/command/computation.h"
#include "router/resp/empty_key.h"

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

bool router_expiry_fits(enum wire_expiry_mode mode, int64_t time_ms)
{
    return mode == WIRE_EXPIRY_ABSOLUTE || time_ms <= INT64_MAX - (int64_t)BASE_HLC_MS_MAX;
}

bool router_planning_integer(struct router_planning *planning, struct base_bytes word,
                             int64_t *ret_number)
{
    return base_number_read(word, ret_number) ||
           router_planning_fail(planning, "ERR value is not an integer or out of range");
}

bool router_planning_simple(struct router_planning *planning, enum wire_op_type type,
                            router_key_reply *reply)
{
    planning->plan->op.type = type;
    planning->plan->reply = reply;
    return true;
}

static bool integer_word_read(struct router_planning *planning, size_t word, uint64_t *ret_field)
{
    int64_t number;
    if (word == 0)
        return true;
    TORC_ASSERT(word < planning->arg_count);
    if (!router_planning_integer(planning, planning->args[word], &number))
        return false;
    *ret_field = (uint64_t)number;
    return true;
}

bool router_plan_of_row(struct router_planning *planning)
{
    const struct router_command *command = planning->command;
    struct router_plan *plan = planning->plan;
    struct base_bytes key = plan->op.key;
    TORC_ASSERT(command->value_word < planning->arg_count);
    plan->op = command->op;
    plan->op.key = key;
    if (command->value_word != 0)
        plan->op.value = planning->args[command->value_word];
    plan->reply = command->reply;
    plan->lists_values = command->lists_values;
    plan->adds_up = command->adds_up;
    return integer_word_read(planning, command->a_word, &plan->op.a) &&
           integer_word_read(planning, command->b_word, &plan->op.b);
}

bool router_plan_takes_long_key(const struct router_plan *plan, size_t i)
{
    return wire_op_info(plan->op.type)->effect != WIRE_ADDS && (i > 0 || !plan->writes_first);
}

bool router_planning_fits(struct router_planning *planning)
{
    const struct wire_limits *limits = planning->limits;
    size_t size = 0;
    for (size_t i = 0; i < planning->plan->op_count; i++) {
        struct wire_op op = router_plan_op(planning->plan, planning->args, i);
        if (op.key.size > limits->key_size_max && !router_plan_takes_long_key(planning->plan, i)) {
            base_builder_format(planning->error, WIRE_REPLY(LARGE_KEY), op.key.size,
                                (unsigned)limits->key_size_max);
            return false;
        }
        /* Such a PUT has two values, and the limit holds for each. */
        size_t value_size = op.value.size;
        if (value_size > limits->value_size_max && op.condition == WIRE_IF_VALUE)
            value_size = op.a > value_size - op.a ? op.a : value_size - op.a;
        if (value_size > limits->value_size_max) {
            base_builder_format(planning->error, WIRE_REPLY(LARGE_VALUE), value_size,
                                (unsigned)limits->value_size_max);
            return false;
        }
        if (op.key.size <= planning->plan->key_size_max)
            size += op.key.size + op.value.size;
    }
    planning->plan->size = size;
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
