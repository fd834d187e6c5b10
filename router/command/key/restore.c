#include "router/command/key/restore.h"

#include "lib/base/number.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "router/command/handlers.h"
#include "router/command/key/plan.h"
#include "router/resp/reply.h"

/* Only the key's shard knows the type. A GET that failed could not be repeated as a transaction, because
 * later commands of the pipeline may have changed the key by then. */
bool router_dump_needs_atomic(const struct base_bytes *args)
{
    (void)args;
    return true;
}

void router_key_reply_dump(const struct router_key_result *result, struct base_builder *out)
{
    if (result->result->kind != WIRE_RESULT_BYTES) {
        router_reply_null(out, result->protocol);
        return;
    }
    struct base_builder dump = base_builder_empty(out->allocator);
    router_dump_write(result->result->bytes, &dump);
    router_reply_bulk(out, base_builder_bytes(&dump));
    base_builder_fini(&dump);
}

/* ---- RESTORE ---- */

struct restore_options {
    bool replace, absolute, idle, frequency;
};

/* Checks the number behind IDLETIME or FREQ. It has no effect, since nodes do not record the use of
 * keys. */
static bool read_use(struct router_planning *planning, struct base_bytes word, bool frequency)
{
    int64_t number;
    if (!router_planning_integer(planning, word, &number))
        return false;
    if (frequency && (number < 0 || number > 255))
        return router_planning_fail(planning, "ERR Invalid FREQ value, must be >= 0 and <= 255");
    return number >= 0 ||
           router_planning_fail(planning, "ERR Invalid IDLETIME value, must be >= 0");
}

static bool read_options(struct router_planning *planning, struct restore_options *options)
{
    for (size_t i = 4; i < planning->arg_count; i++) {
        struct base_bytes word = planning->args[i];
        bool more = i + 1 < planning->arg_count;
        if (base_word_is(word, "REPLACE")) {
            options->replace = true;
        } else if (base_word_is(word, "ABSTTL")) {
            options->absolute = true;
        } else if (base_word_is(word, "IDLETIME") && more && !options->frequency) {
            options->idle = true;
            if (!read_use(planning, planning->args[++i], false))
                return false;
        } else if (base_word_is(word, "FREQ") && more && !options->idle) {
            options->frequency = true;
            if (!read_use(planning, planning->args[++i], true))
                return false;
        } else {
            return router_planning_fail(planning, "ERR syntax error");
        }
    }
    return true;
}

/* Returns what is wrong with the time; NULL: nothing. */
static const char *read_expiry(struct router_planning *planning, bool absolute)
{
    struct wire_op *op = &planning->plan->op;
    int64_t time;
    if (!base_number_read(planning->args[2], &time))
        return "ERR value is not an integer or out of range";
    if (time < 0)
        return "ERR Invalid TTL value, must be >= 0";
    enum wire_expiry_mode mode = absolute ? WIRE_EXPIRY_ABSOLUTE : WIRE_EXPIRY_RELATIVE;
    if (!router_expiry_fits(mode, time))
        return "ERR invalid expire time in 'restore' command";
    if (time > 0)
        op->expiry_mode = mode;
    op->b = (uint64_t)time;
    return NULL;
}

const char *router_restore_error(enum router_dump_status status)
{
    static const char *const errors[] = {
        [ROUTER_DUMP_OK] = NULL,
        [ROUTER_DUMP_CHECKSUM] = "ERR DUMP payload version or checksum are wrong",
        [ROUTER_DUMP_FORMAT] = "ERR Bad data format",
        [ROUTER_DUMP_TOO_LARGE] = WIRE_REPLY(LARGE_RESULT),
    };
    return errors[status];
}

/* Returns what is wrong with the payload. NULL: nothing, and the value was appended to
 * planning->error. */
static const char *read_value(struct router_planning *planning)
{
    struct base_builder *value = planning->error;
    size_t begin = value->size;
    enum router_dump_status status =
        router_dump_read(planning->args[3], planning->limits->value_size_max, value);
    if (status == ROUTER_DUMP_OK)
        planning->plan->op.value = base_bytes_of(value->data + begin, value->size - begin);
    return router_restore_error(status);
}

static void reply_restored(const struct router_key_result *result, struct base_builder *out)
{
    if (result->result->kind == WIRE_RESULT_NIL)
        router_reply_error(out, ROUTER_RESTORE_BUSY);
    else
        router_reply_simple(out, "OK");
}

static void reply_not_restored(const struct router_key_result *result, struct base_builder *out)
{
    router_reply_error(out, result->result->kind == WIRE_RESULT_STAT ? ROUTER_RESTORE_BUSY
                                                                     : result->error);
}

bool router_restore_needs_atomic(const struct base_bytes *args)
{
    return router_dump_has_collection(args[3]);
}

bool router_plan_restore_words(struct router_planning *planning)
{
    struct restore_options options = {0};
    struct router_plan *plan = planning->plan;
    router_planning_simple(planning, WIRE_OP_PUT, reply_restored);
    if (!read_options(planning, &options) || !router_planning_fits(planning))
        return false;
    plan->op.condition = options.replace ? WIRE_IF_ALWAYS : WIRE_IF_ABSENT;
    plan->error = read_expiry(planning, options.absolute);
    return true;
}

/* In Redis an existing key is reported before a wrong time or payload. So if one of these is wrong,
 * the command only asks whether the key exists, and the reply is one error or the other. */
bool router_plan_restore(struct router_planning *planning)
{
    struct router_plan *plan = planning->plan;
    if (!router_plan_restore_words(planning))
        return false;
    if (plan->error == NULL)
        /* Must come last, since op.value points into planning->error, which may move when it
         * grows. */
        plan->error = read_value(planning);
    if (plan->error == NULL)
        return true;
    if (plan->op.condition == WIRE_IF_ALWAYS)
        return router_planning_fail(planning, plan->error);
    plan->op = (struct wire_op){.key = plan->op.key};
    return router_planning_simple(planning, WIRE_OP_STAT, reply_not_restored);
}
