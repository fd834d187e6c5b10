/*
 * router/command/key/string -- SET, GETEX and the other commands on a value whose words need more
 * checks than a row of the table can describe.
 */
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/key/comparison.h"
#include "router/command/key/plan.h"

enum { REDIS_VALUE_SIZE_MAX = 512 * 1024 * 1024 };

/* ---- Options of SET, MSETEX and GETEX ---- */

struct set_options {
    bool if_absent, if_present, returns_old, keeps_expiry, persists;
    const struct base_bytes *expiry; /* NULL: none. */
    int unit;                        /* The expiry's place in expiry_units. */
    enum router_comparison comparison;
    const struct base_bytes *compared;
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

int router_expiry_unit(struct base_bytes word)
{
    for (int i = 0; i < (int)(sizeof(expiry_units) / sizeof(expiry_units[0])); i++) {
        if (base_word_is(word, expiry_units[i].name))
            return i;
    }
    return -1;
}

/* If the same unit comes again, the last time counts, as in Redis. */
static size_t expiry_option(const struct base_bytes *words, size_t left,
                            struct set_options *options)
{
    int unit = router_expiry_unit(words[0]);
    if (unit < 0 || left < 2 || options->keeps_expiry || options->persists ||
        (options->expiry != NULL && options->unit != unit))
        return 0;
    options->expiry = &words[1];
    options->unit = unit;
    return 2;
}

/* The same holds for a comparison. */
static size_t comparison_option(const struct base_bytes *words, size_t left,
                                struct set_options *options)
{
    enum router_comparison comparison = router_comparison_read(words[0]);
    if (comparison == ROUTER_NO_COMPARISON || left < 2 || options->if_absent ||
        options->if_present || (options->compared != NULL && options->comparison != comparison))
        return 0;
    options->comparison = comparison;
    options->compared = &words[1];
    return 2;
}

static size_t msetex_option(const struct base_bytes *words, size_t left,
                            struct set_options *options)
{
    if (base_word_is(words[0], "NX") && !options->if_present && options->compared == NULL)
        options->if_absent = true;
    else if (base_word_is(words[0], "XX") && !options->if_absent && options->compared == NULL)
        options->if_present = true;
    else if (base_word_is(words[0], "KEEPTTL") && options->expiry == NULL)
        options->keeps_expiry = true;
    else
        return expiry_option(words, left, options);
    return 1;
}

static size_t set_option(const struct base_bytes *words, size_t left, struct set_options *options)
{
    size_t used = msetex_option(words, left, options);
    if (used > 0)
        return used;
    if (!base_word_is(words[0], "GET"))
        return comparison_option(words, left, options);
    options->returns_old = true;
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
                        struct wire_op *op)
{
    int64_t time;
    if (!router_planning_integer(planning, word, &time))
        return false;
    if (time <= 0 || (seconds && time > INT64_MAX / 1000))
        return router_planning_fail_expiry(planning);
    time *= seconds ? 1000 : 1;
    if (!router_expiry_fits(op->expiry_mode, time))
        return router_planning_fail_expiry(planning);
    op->b = (uint64_t)time;
    return true;
}

bool router_planning_expiry(struct router_planning *planning, int unit, struct base_bytes word,
                            struct wire_op *op)
{
    op->expiry_mode = expiry_units[unit].absolute ? WIRE_EXPIRY_ABSOLUTE : WIRE_EXPIRY_RELATIVE;
    return read_expiry(planning, word, expiry_units[unit].seconds, op);
}

static bool plan_expiry(struct router_planning *planning, const struct set_options *options)
{
    struct wire_op *op = &planning->plan->op;
    op->expiry_mode = options->keeps_expiry ? WIRE_EXPIRY_KEEP : WIRE_EXPIRY_NONE;
    return options->expiry == NULL ||
           router_planning_expiry(planning, options->unit, *options->expiry, op);
}

static enum wire_condition condition_of(const struct set_options *options)
{
    return options->if_absent    ? WIRE_IF_ABSENT
           : options->if_present ? WIRE_IF_PRESENT
                                 : WIRE_IF_ALWAYS;
}

/* ---- Writing ---- */

bool router_plan_set(struct router_planning *planning)
{
    struct wire_op *op = &planning->plan->op;
    op->value = planning->args[2];
    router_planning_simple(planning, WIRE_OP_PUT, router_key_reply_ok);
    if (planning->arg_count == 3)
        return true;
    struct set_options options = {0};
    if (!read_options(planning, 3, set_option, &options) || !plan_expiry(planning, &options))
        return false;
    op->condition = condition_of(&options);
    if (options.returns_old) {
        op->flags = WIRE_OP_RETURN_OLD;
        planning->plan->reply = router_key_reply_value;
    }
    return options.compared == NULL ||
           router_planning_compare(planning, options.comparison,
                                   (size_t)(options.compared - planning->args));
}

const char *router_set_key_access(const struct base_bytes *args, size_t arg_count, size_t key)
{
    bool compares = false;
    (void)key;
    for (size_t i = 3; i < arg_count; i++) {
        if (base_word_is(args[i], "GET"))
            return "RW access update";
        compares |= args[i].size >= strlen("IFEQ") &&
                    router_comparison_read(args[i]) != ROUTER_NO_COMPARISON;
    }
    return compares ? "RW update" : "OW update";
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
    return read_expiry(planning, planning->args[2], seconds, op);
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
    planning->plan->if_all = WIRE_IF_ABSENT;
    planning->plan->replies_one = true;
    return router_plan_mset(planning);
}

bool router_plan_msetex(struct router_planning *planning)
{
    struct router_plan *plan = planning->plan;
    struct router_key_words keys = router_keys_counted_pairs(planning->args, planning->arg_count);
    struct set_options options = {0};
    int64_t count;
    if (!base_number_read(planning->args[1], &count) || count < 1 || count > INT32_MAX)
        return router_planning_fail(planning, "ERR invalid numkeys value");
    if (keys.count == 0)
        return router_planning_fail(planning, "ERR wrong number of key-value pairs");
    if (!read_options(planning, router_key_word(keys, keys.count), msetex_option, &options) ||
        !plan_expiry(planning, &options))
        return false;
    plan->first_key = keys.first;
    plan->op_count = keys.count;
    plan->key_step = keys.step;
    plan->op.key = planning->args[keys.first];
    plan->op.value = planning->args[keys.first + 1];
    plan->if_all = (uint8_t)condition_of(&options);
    plan->replies_one = true;
    return router_planning_simple(planning, WIRE_OP_PUT, router_key_reply_done);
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
        return router_planning_fail(planning, WIRE_REPLY(LARGE_OFFSET));
    planning->plan->op.a = (uint64_t)offset;
    planning->plan->op.value = value;
    return router_planning_simple(planning, WIRE_OP_SET_RANGE, router_key_reply_integer);
}
