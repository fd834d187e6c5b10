/* The functions of router/torc.h that run commands. */
#include "router/libtorc/commands.h"

#include "lib/base/assert.h"
#include "router/libtorc/driver/all_databases.h"
#include "router/libtorc/driver/handle.h"
#include "router/libtorc/driver/io.h"
#include "router/libtorc/reply.h"

struct asked {
    const struct torc_words *commands;
    size_t count;
    bool is_exec;
    const struct torc_command_options *options;
};

/* The deadline only ends the wait for the first map. Afterwards the router keeps the handle's timeout. */
static void deadline_set(struct torc *torc, struct libtorc_call *call)
{
    uint64_t timeout_us;
    bool fits = libtorc_handle_timeout(torc, 0 /* that of the handle */, &timeout_us);
    TORC_ASSERT(fits);
    call->deadline_us = libtorc_io_now_us() + timeout_us;
}

static enum torc_status call_make(struct torc *torc, const struct asked *asked,
                                  struct base_builder *error, struct libtorc_call **ret_call)
{
    enum torc_status status = libtorc_commands_call(asked->commands, asked->count, asked->is_exec,
                                                    asked->options, error, ret_call);
    if (status != TORC_OK)
        return libtorc_handle_refuse(torc, status);
    deadline_set(torc, *ret_call);
    return TORC_OK;
}

static struct torc_reply *run(struct torc *torc, const struct asked *asked)
{
    struct base_builder error = base_builder_empty(base_allocator_system());
    struct libtorc_call *call;
    enum torc_status status = call_make(torc, asked, &error, &call);
    if (status == TORC_OK)
        return libtorc_handle_wait(torc, call);
    *base_builder_grow(&error, 1) = '\0';
    for (size_t i = 0; i < error.size;
         i++) { /* The error may quote words. A router's is one line too. */
        if (error.data[i] == '\r' || error.data[i] == '\n')
            error.data[i] = ' ';
    }
    struct torc_reply *reply =
        libtorc_reply_failed(TORC_DID_NOT_HAPPEN, status, (const char *)error.data);
    base_builder_fini(&error);
    return reply;
}

static enum torc_status submit(struct torc *torc, const struct asked *asked, torc_done done,
                               void *context)
{
    struct base_builder error = base_builder_empty(base_allocator_system());
    struct libtorc_call *call;
    enum torc_status status = call_make(torc, asked, &error, &call);
    base_builder_fini(&error);
    return status == TORC_OK ? libtorc_handle_submit(torc, call, done, context) : status;
}

struct torc_reply *torc_command(struct torc *torc, struct torc_words command,
                                const struct torc_command_options *options)
{
    return run(torc, &(struct asked){.commands = &command, .count = 1, .options = options});
}

struct torc_reply *torc_exec(struct torc *torc, const struct torc_words *commands, size_t count,
                             const struct torc_command_options *options)
{
    return run(torc, &(struct asked){commands, count, true /* is_exec */, options});
}

enum torc_status torc_clear(struct torc *torc, const struct torc_call_options *options)
{
    const struct torc_bytes word = torc_text("FLUSHDB");
    (void)options; /* They have only a timeout, and a command has that of the handle. */
    struct torc_reply *reply = torc_command(torc, (struct torc_words){&word, 1}, NULL);
    enum torc_status status = torc_reply_status(reply);
    torc_reply_free(reply);
    return status;
}

struct torc_reply *libtorc_exec_guarded(struct torc *torc, const struct wire_op *guard,
                                        struct base_bytes resp)
{
    TORC_ASSERT(guard->type == WIRE_OP_PUT && guard->condition != WIRE_IF_ALWAYS);
    struct libtorc_call *call = libtorc_commands_guarded(guard, resp);
    deadline_set(torc, call);
    return libtorc_handle_wait(torc, call);
}

uint64_t libtorc_reply_swaps(const struct torc_reply *reply)
{
    return reply->swaps;
}

enum torc_status torc_command_submit(struct torc *torc, struct torc_words command,
                                     const struct torc_command_options *options, torc_done done,
                                     void *context)
{
    return submit(torc, &(struct asked){.commands = &command, .count = 1, .options = options}, done,
                  context);
}

enum torc_status torc_exec_submit(struct torc *torc, const struct torc_words *commands,
                                  size_t count, const struct torc_command_options *options,
                                  torc_done done, void *context)
{
    return submit(torc, &(struct asked){commands, count, true /* is_exec */, options}, done,
                  context);
}

void torc_unblock(struct torc *torc, uint64_t tag)
{
    libtorc_handle_order(torc, LIBTORC_UNBLOCK, tag);
}

void torc_unblock_all(struct torc *torc)
{
    libtorc_handle_order(torc, LIBTORC_UNBLOCK_ALL, 0 /* tag */);
}
