/*
 * router/command/key/expiry -- commands that set, remove and read the expiry of a key.
 */
#include "lib/base/hlc.h"
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

/* ---- EXPIRE and the like ---- */

/* Reads NX, XX, GT and LT. Not all of them may be combined. */
static bool read_condition(struct router_planning *planning, enum wire_condition *ret_condition)
{
    bool nx = false, xx = false, gt = false, lt = false;
    for (size_t i = 3; i < planning->arg_count; i++) {
        struct base_bytes word = planning->args[i];
        if (base_word_is(word, "NX")) {
            nx = true;
        } else if (base_word_is(word, "XX")) {
            xx = true;
        } else if (base_word_is(word, "GT")) {
            gt = true;
        } else if (base_word_is(word, "LT")) {
            lt = true;
        } else {
            base_builder_text(planning->error, "ERR Unsupported option ");
            base_builder_append(planning->error, router_command_shown(word, word.size));
            return false;
        }
    }
    if (nx && (xx || gt || lt))
        return router_planning_fail(
            planning, "ERR NX and XX, GT or LT options at the same time are not compatible");
    if (gt && lt)
        return router_planning_fail(planning,
                                    "ERR GT and LT options at the same time are not compatible");
    /* A key without expiry counts as expiring infinitely late, so GT alone includes XX. */
    *ret_condition = nx         ? WIRE_IF_NO_EXPIRY
                     : gt       ? WIRE_IF_LATER
                     : xx && lt ? WIRE_IF_EXPIRY_EARLIER
                     : lt       ? WIRE_IF_EARLIER
                     : xx       ? WIRE_IF_EXPIRY
                                : WIRE_IF_ALWAYS;
    return true;
}

static bool plan_expire(struct router_planning *planning, enum wire_expiry_mode mode, bool seconds)
{
    struct wire_op *op = &planning->plan->op;
    int64_t time;
    if (!read_condition(planning, &op->condition) ||
        !router_planning_integer(planning, planning->args[2], &time))
        return false;
    if (seconds && (time > INT64_MAX / 1000 || time < INT64_MIN / 1000))
        return router_planning_fail_expiry(planning);
    time *= seconds ? 1000 : 1;
    if (!router_expiry_fits(mode, time))
        return router_planning_fail_expiry(planning);
    if (time < -(int64_t)BASE_HLC_MS_MAX)
        time = -(int64_t)BASE_HLC_MS_MAX; /* Any time in the past deletes the key. */
    op->expiry_mode = mode;
    op->b = (uint64_t)time;
    return router_planning_simple(planning, WIRE_OP_EXPIRE, router_key_reply_integer);
}

bool router_plan_expire(struct router_planning *planning)
{
    return plan_expire(planning, WIRE_EXPIRY_RELATIVE, true /* seconds */);
}

bool router_plan_pexpire(struct router_planning *planning)
{
    return plan_expire(planning, WIRE_EXPIRY_RELATIVE, false /* milliseconds */);
}

bool router_plan_expireat(struct router_planning *planning)
{
    return plan_expire(planning, WIRE_EXPIRY_ABSOLUTE, true /* seconds */);
}

bool router_plan_pexpireat(struct router_planning *planning)
{
    return plan_expire(planning, WIRE_EXPIRY_ABSOLUTE, false /* milliseconds */);
}

/* ---- TTL and the like ---- */

enum { NO_KEY = -2, NO_EXPIRY = -1 }; /* Redis's replies in place of a time. */

static int64_t expiry_ms(const struct router_key_result *result)
{
    if (result->result->kind != WIRE_RESULT_STAT)
        return NO_KEY;
    return result->result->number == 0 ? NO_EXPIRY : (int64_t)result->result->number;
}

/* The time to live, by the clock of the key's group. */
static int64_t time_left_ms(const struct router_key_result *result)
{
    int64_t at_ms = expiry_ms(result), now_ms = (int64_t)base_hlc_to_ms(result->clock);
    if (at_ms < 0)
        return at_ms;
    return at_ms > now_ms ? at_ms - now_ms : 0;
}

/* Rounds to the nearest second, as Redis does. */
static int64_t to_seconds(int64_t ms)
{
    return ms < 0 ? ms : ms / 1000 + (ms % 1000 >= 500);
}

void router_key_reply_ttl(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, to_seconds(time_left_ms(result)));
}

void router_key_reply_pttl(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, time_left_ms(result));
}

void router_key_reply_expiretime(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, to_seconds(expiry_ms(result)));
}

void router_key_reply_pexpiretime(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_integer(out, expiry_ms(result));
}
