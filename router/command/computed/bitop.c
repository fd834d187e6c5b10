#include "router/command/computed/bitop.h"

#include <string.h>

#include "base/word.h"
#include "router/command/computation.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"
#include "wire/op.h"

static enum router_bitop bitop_read(struct base_bytes word)
{
    static const char *const names[] = {"AND", "OR", "XOR", "NOT"};
    for (unsigned i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (base_word_is(word, names[i]))
            return (enum router_bitop)(ROUTER_BITOP_AND + i);
    }
    return 0;
}

bool router_bitop_check(const struct base_bytes *args, size_t arg_count, struct base_builder *error)
{
    enum router_bitop bitop = bitop_read(args[1]);
    if (bitop == 0)
        base_builder_text(error, "ERR syntax error");
    else if (bitop == ROUTER_BITOP_NOT && arg_count != 4)
        base_builder_text(error, "ERR BITOP NOT must be called with a single source key.");
    else if (arg_count - 3 >= WIRE_OPS_BASIC_MAX)
        base_builder_format(error, "ERR too many keys: the limit is %u sources",
                            (unsigned)WIRE_OPS_BASIC_MAX - 1);
    else
        return true;
    return false;
}

enum router_bitop router_bitop_of(const struct base_bytes *args)
{
    return bitop_read(args[1]);
}

static uint64_t combine(enum router_bitop bitop, uint64_t a, uint64_t b)
{
    switch (bitop) {
    case ROUTER_BITOP_AND:
        return a & b;
    case ROUTER_BITOP_OR:
        return a | b;
    case ROUTER_BITOP_XOR:
        return a ^ b;
    case ROUTER_BITOP_NOT:
        break;
    }
    return ~b;
}

void router_bitop_combine(enum router_bitop bitop, bool is_first, struct base_bytes value,
                          struct base_builder *result)
{
    size_t had = result->size;
    if (value.size > had) {
        size_t more = value.size - had;
        uint8_t *at = base_builder_grow(result, more);
        memset(at, 0, more);
    }
    /* AND with ones leaves the first value as it is; OR and XOR with zeros do too. */
    if (is_first && bitop == ROUTER_BITOP_AND && result->size > 0)
        memset(result->data, 0xff, result->size);
    uint8_t *to = result->data;
    size_t i = 0;
    for (; i + 8 <= value.size; i += 8)
        base_put_le64(to + i, combine(bitop, base_get_le64(to + i), base_get_le64(value.data + i)));
    for (; i < value.size; i++)
        to[i] = (uint8_t)combine(bitop, to[i], value.data[i]);
    if (bitop == ROUTER_BITOP_AND && result->size > value.size)
        memset(result->data + value.size, 0, result->size - value.size);
}

/* ---- The command ---- */

static bool plan(struct router_planning *planning)
{
    planning->plan->writes_first = true;
    return router_bitop_check(planning->args, planning->arg_count, planning->error) &&
           router_planning_simple(planning, WIRE_OP_GET, NULL);
}

static void take(struct router_computing *computing, size_t source, struct base_bytes value)
{
    (void)source; /* Their order does not matter. */
    router_bitop_combine(router_bitop_of(computing->args), !computing->any_taken, value,
                         &computing->value);
}

static enum router_computed compute(struct router_computing *computing)
{
    router_reply_integer(&computing->reply, (int64_t)computing->value.size);
    return ROUTER_COMPUTED_WRITE;
}

const struct router_computation router_bitop = {
    .plan = plan,
    .only_writes_first = true,
    .take = take,
    .compute = compute,
};

const char *router_bitop_key_access(const struct base_bytes *args, size_t arg_count, size_t key)
{
    (void)args;
    (void)arg_count;
    return key == 0 ? "OW update" : "RO access";
}
