/*
 * router/command/key/string -- SET, GETEX and the other commands on a value whose words need more
 * checks than a row of the table can describe.
 */
#include "base/hlc.h"
#include "base/word.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"

enum { REDIS_VALUE_SIZE_MAX = 512 * 1024 * 1024 };

/* ---- Options of SET and GETEX ---- */

struct set_options {
    bool if_absent, if_present, returns_old, keeps_expiry, persists;
    const struct base_bytes *expiry; /* NULL: none. */
    int unit;                        /* The expiry's place in expiry_units. */
};

static const struct {
    const char *name;
    bool absolute, seconds;
} expiry_units[] = {
    {"EX", false, true}, {"PX", false, false}, {"EXAT", true, true}, {"PXAT", true, false}};

/* Reads the option at words[0]. `left` is the number of remaining words. Returns how many words the
 * option has. 0: syntax error. */
typedef size_t option_reader(const struct base_bytes *words, size_t left,
                             struct set_options *options);

/* If the same unit comes again, the last time counts, as in Redis. */
static size_t expiry_option(const struct base_bytes *words, size_t left,
                            struct set_options *options)
{
    for (int i = 0; i < (int)(sizeof(expiry_units) / sizeof(expiry_units[0])); i++) {
        if (!base_word_is(words[0], expiry_units[i].name))
            continue;
        if (left < 2 || options->keeps_expiry || options->persists ||
            (options->expiry != NULL && options->unit != i))
            return 0;
        options->expiry = &words[1];
        options->unit = i;
        return 2;
    }
    return 0;
}

static size_t set_option(const struct base_bytes *words, size_t left, struct set_options *options)
{
    if (base_word_is(words[0], "NX") && !options->if_present)
        options->if_absent = true;
    else if (base_word_is(words[0], "XX") && !options->if_absent)
        options->if_present = true;
    else if (base_word_is(words[0], "GET"))
        options->returns_old = true;
    else if (base_word_is(words[0], "KEEPTTL") && options->expiry == NULL)
        options->keeps_expiry = true;
    else
        return expiry_option(words, left, options);
    return 1;
}

static size_t getex_option(const struct base_bytes *words, size_t left, struct set_options *options)
{
    if (!base_word_is(words[0], "PERSIST") || options->expiry != NULL)
        return expiry_option(words, left, options);
    options->persists = true;
    return 1;
}

static bool read_options(struct router_planning *planning, size_t first, option_reader *read,
                         struct set_options *options)
{
    for (size_t i = first; i < planning->arg_count;) {
        size_t used = read(&planning->args[i], planning->arg_count - i, options);
        if (used == 0)
            return router_planning_fail(planning, "ERR syntax error");
        i += used;
    }
    return true;
}

/* Reads the expiry of a value that is written. 0 and negative times are errors. */
static bool read_expiry(struct router_planning *planning, struct base_bytes word, bool seconds,
                        uint64_t *ret_ms)
{
    int64_t time;
    if (!router_planning_integer(planning, word, &time))
        return false;
    if (time <= 0 || (seconds && time > INT64_MAX / 1000))
        return router_planning_fail_expiry(planning);
    time *= seconds ? 1000 : 1;
    if ((uint64_t)time > BASE_HLC_MS_MAX)
        return router_planning_fail_expiry(planning);
    *ret_ms = (uint64_t)time;
    return true;
}

static bool plan_expiry(struct router_planning *planning, const struct set_options *options)
{
    struct wire_op *op = &planning->plan->op;
    bool absolute = expiry_units[options->unit].absolute;
    op->expiry_mode = absolute ? WIRE_EXPIRY_ABSOLUTE : WIRE_EXPIRY_RELATIVE;
    return read_expiry(planning, *options->expiry, expiry_units[options->unit].seconds, &op->b);
}

/* ---- Writing ---- */

bool router_plan_set(struct router_planning *planning)
{
    struct set_options options = {0};
    struct wire_op *op = &planning->plan->op;
    if (!read_options(planning, 3, set_option, &options))
        return false;
    op->value = planning->args[2];
    op->expiry_mode = options.keeps_expiry ? WIRE_EXPIRY_KEEP : WIRE_EXPIRY_NONE;
    if (options.expiry != NULL && !plan_expiry(planning, &options))
        return false;
    op->condition = options.if_absent    ? WIRE_IF_ABSENT
                    : options.if_present ? WIRE_IF_PRESENT
                                         : WIRE_IF_ALWAYS;
    op->flags = options.returns_old ? WIRE_OP_RETURN_OLD : 0;
    return router_planning_simple(
        planning, WIRE_OP_PUT, options.returns_old ? router_key_reply_value : router_key_reply_ok);
}

const char *router_set_key_access(const struct base_bytes *args, size_t arg_count, size_t key)
{
    (void)key;
    for (size_t i = 3; i < arg_count; i++) {
        if (base_word_is(args[i], "GET"))
            return "RW access update";
    }
    return "OW update";
}

/* GETEX without an option is a GET. */
bool router_plan_getex(struct router_planning *planning)
{
    struct set_options options = {0};
    if (!read_options(planning, 2, getex_option, &options))
        return false;
    if (options.expiry == NULL && !options.persists)
        return router_planning_simple(planning, WIRE_OP_GET, router_key_reply_value);
    planning->plan->op.flags = WIRE_OP_RETURN_OLD;
    router_planning_simple(planning, options.persists ? WIRE_OP_PERSIST : WIRE_OP_EXPIRE,
                           router_key_reply_value);
    return options.persists || plan_expiry(planning, &options);
}

static bool set_with_expiry(struct router_planning *planning, bool seconds)
{
    struct wire_op *op = &planning->plan->op;
    op->value = planning->args[3];
    op->expiry_mode = WIRE_EXPIRY_RELATIVE;
    router_planning_simple(planning, WIRE_OP_PUT, router_key_reply_ok);
    return read_expiry(planning, planning->args[2], seconds, &op->b);
}

bool router_plan_setex(struct router_planning *planning)
{
    return set_with_expiry(planning, true /* seconds */);
}

bool router_plan_psetex(struct router_planning *planning)
{
    return set_with_expiry(planning, false /* milliseconds */);
}

bool router_plan_mset(struct router_planning *planning)
{
    if (planning->arg_count % 2 == 0)
        return router_planning_fail_arity(planning);
    planning->plan->op.value = planning->args[2];
    return router_planning_simple(planning, WIRE_OP_PUT, router_key_reply_ok);
}

bool router_plan_msetnx(struct router_planning *planning)
{
    planning->plan->if_all_absent = true;
    return router_plan_mset(planning);
}

bool router_plan_setrange(struct router_planning *planning)
{
    int64_t offset;
    struct base_bytes value = planning->args[3];
    if (!router_planning_integer(planning, planning->args[2], &offset))
        return false;
    if (offset < 0)
        return router_planning_fail(planning, "ERR offset is out of range");
    if (value.size > 0 && (uint64_t)offset + value.size > REDIS_VALUE_SIZE_MAX)
        return router_planning_fail(planning,
                                    "ERR string exceeds maximum allowed size (proto-max-bulk-len)");
    planning->plan->op.a = (uint64_t)offset;
    planning->plan->op.value = value;
    return router_planning_simple(planning, WIRE_OP_SET_RANGE, router_key_reply_integer);
}
