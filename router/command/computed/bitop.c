#include "router/command/computed/bitop.h"

#include <string.h>

#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/computation.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"
#include "lib/wire/op.h"

static const char names[][6] = {"AND", "OR", "XOR", "NOT", "DIFF", "DIFF1", "ANDOR", "ONE"};

static bool sets_first_apart(enum router_bitop bitop)
{
    return bitop == ROUTER_BITOP_DIFF || bitop == ROUTER_BITOP_DIFF1 || bitop == ROUTER_BITOP_ANDOR;
}

static enum router_bitop bitop_read(struct base_bytes word)
{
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
    else if (sets_first_apart(bitop) && arg_count < 5)
        base_builder_format(error, "ERR BITOP %s must be called with at least two source keys.",
                            names[bitop - ROUTER_BITOP_AND]);
    else if (arg_count - 3 >= WIRE_OPS_BASIC_MAX)
        base_builder_format(error, WIRE_REPLY(MANY_SOURCES), (unsigned)WIRE_OPS_BASIC_MAX - 1);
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
    case ROUTER_BITOP_ANDOR:
        return a & b;
    case ROUTER_BITOP_OR:
        return a | b;
    case ROUTER_BITOP_XOR:
        return a ^ b;
    case ROUTER_BITOP_DIFF:
        return b & ~a;
    case ROUTER_BITOP_DIFF1:
        return a & ~b;
    case ROUTER_BITOP_NOT:
    case ROUTER_BITOP_ONE:
        break;
    }
    return ~b;
}

static void pad(struct base_builder *result, size_t size)
{
    size_t had = result->size;
    if (size > had)
        memset(base_builder_grow(result, size - had), 0, size - had);
}

void router_bitop_combine(enum router_bitop bitop, bool is_first, struct base_bytes value,
                          struct base_builder *result)
{
    TORC_ASSERT(bitop != ROUTER_BITOP_ONE);
    if (is_first && bitop == ROUTER_BITOP_AND)
        bitop = ROUTER_BITOP_OR; /* With an empty result, that copies the value. */
    if (combine(bitop, 1, 0) == 0 && result->size > value.size)
        result->size = value.size;
    if (combine(bitop, 0, 1) == 0 && value.size > result->size)
        value.size = result->size;
    pad(result, value.size);
    uint8_t *to = result->data;
    size_t i = 0;
    for (; i + 8 <= value.size; i += 8)
        base_put_le64(to + i, combine(bitop, base_get_le64(to + i), base_get_le64(value.data + i)));
    for (; i < value.size; i++)
        to[i] = (uint8_t)combine(bitop, to[i], value.data[i]);
}

/* ---- The command ---- */

static bool plan(struct router_planning *planning)
{
    planning->plan->writes_first = true;
    return router_bitop_check(planning->args, planning->arg_count, planning->error) &&
           router_planning_simple(planning, WIRE_OP_GET, NULL);
}

/* Adds the bits that both values have to `common`. */
static void common_add(struct base_bytes a, struct base_bytes b, struct base_builder *common)
{
    size_t size = a.size < b.size ? a.size : b.size, i = 0;
    pad(common, size);
    uint8_t *to = common->data;
    for (; i + 8 <= size; i += 8)
        base_put_le64(to + i, base_get_le64(to + i) |
                                  (base_get_le64(a.data + i) & base_get_le64(b.data + i)));
    for (; i < size; i++)
        to[i] |= a.data[i] & b.data[i];
}

/* From DIFF on, `value` is an OR. `second` has the first source, or for ONE the bits that came twice. */
static void take(struct router_computing *computing, size_t source, struct base_bytes value)
{
    enum router_bitop bitop = router_bitop_of(computing->args);
    if (value.size > computing->longest)
        computing->longest = value.size;
    if (bitop == ROUTER_BITOP_ONE)
        common_add(base_builder_bytes(&computing->value), value, &computing->second);
    if (source == 0 && sets_first_apart(bitop))
        base_builder_append(&computing->second, value);
    else
        router_bitop_combine(bitop >= ROUTER_BITOP_DIFF ? ROUTER_BITOP_OR : bitop,
                             !computing->any_taken, value, &computing->value);
}

static enum router_computed compute(struct router_computing *computing)
{
    enum router_bitop bitop = router_bitop_of(computing->args);
    if (bitop >= ROUTER_BITOP_DIFF)
        router_bitop_combine(bitop == ROUTER_BITOP_ONE ? ROUTER_BITOP_DIFF1 : bitop,
                             false /* is_first */, base_builder_bytes(&computing->second),
                             &computing->value);
    pad(&computing->value, computing->longest);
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
