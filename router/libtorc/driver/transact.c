/*
 * router/libtorc/driver/transact -- reads keys, lets the program decide, and writes if the keys are
 * unchanged.
 */
#include <poll.h>

#include "lib/base/prng.h"
#include "router/libtorc/driver/all_databases.h"
#include "router/libtorc/reply.h"
#include "router/libtorc/request.h"

enum { TRIES_PRESET = 32, PAUSE_MS_MAX = 64 };

struct torc_request *libtorc_request_new_whole_keys(void)
{
    struct torc_request *request = torc_request_new();
    request->has_whole_keys = true;
    return request;
}

void libtorc_request_add_op(struct torc_request *request, const struct wire_op *op)
{
    size_t size = wire_op_size(op);
    wire_op_write(base_builder_grow(&request->ops, size), size, op);
    request->op_count++;
    request->writes |= wire_op_writes(op->type);
}

/* The checks come last, so the program's operations keep their indexes. */
static void checks_append(struct torc_request *writes, const struct torc_request *reads,
                          const struct torc_reply *read)
{
    const struct wire_request ops = {.ops = base_builder_bytes(&reads->ops)};
    struct torc_write same = {.struct_size = sizeof(same), .condition = TORC_IF_VERSION};
    struct wire_op op;
    writes->has_whole_keys = true;
    for (size_t i = 0, cursor = 0; wire_op_next(&ops, &cursor, &op); i++) {
        same.version = torc_reply_result(read, i)->version;
        /* torc_call reports an error of this call. */
        (void)torc_request_check(writes, torc_bytes(op.key.data, op.key.size), &same);
    }
}

static struct torc_reply *try_once(struct torc *torc, const struct torc_request *reads,
                                   torc_decide decide, void *context,
                                   const struct torc_call_options *options, bool *ret_conflict)
{
    struct torc_reply *reply = torc_call(torc, reads, options);
    *ret_conflict = false;
    if (torc_reply_count(reply) == 0)
        return reply;
    struct torc_request *writes = torc_request_new();
    decide(context, reply, writes);
    size_t count = torc_request_count(writes);
    if (count > 0 || writes->error != TORC_OK) {
        checks_append(writes, reads, reply);
        torc_reply_free(reply);
        reply = torc_call(torc, writes, options);
        *ret_conflict =
            torc_reply_status(reply) == TORC_CONDITION && torc_reply_failed_check(reply) >= count;
    }
    torc_request_free(writes);
    return reply;
}

struct torc_reply *torc_transact(struct torc *torc, const struct torc_request *reads,
                                 torc_decide decide, void *context, uint32_t tries_max,
                                 const struct torc_call_options *options)
{
    /* Stacks differ between threads and processes, so rivals draw different pauses. */
    struct base_prng prng = base_prng_seeded((uint64_t)(uintptr_t)&tries_max);
    uint64_t pause_ms = 1;
    if (reads->writes)
        return libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_INVALID,
                                    "the first request of torc_transact may only read");
    for (uint32_t left = tries_max > 0 ? tries_max : TRIES_PRESET;; left--) {
        bool conflict;
        struct torc_reply *reply = try_once(torc, reads, decide, context, options, &conflict);
        if (!conflict)
            return reply;
        torc_reply_free(reply);
        if (left == 1)
            return libtorc_reply_failed(TORC_DID_NOT_HAPPEN, TORC_BUSY,
                                        "other clients changed the keys in every try");
        (void)poll(NULL, 0, (int)base_prng_range(&prng, 0, pause_ms));
        pause_ms = pause_ms < PAUSE_MS_MAX ? 2 * pause_ms : pause_ms;
    }
}
