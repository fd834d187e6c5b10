#include "router/libtorc/commands.h"

#include "lib/base/key.h"
#include "router/dispatch/embedded.h"
#include "router/libtorc/engine.h"
#include "router/libtorc/reply.h"
#include "router/libtorc/request.h"
#include "router/resp/reply.h"
#include "router/resp/resp.h"

enum {
    WORD_HEAD_SIZE_MAX = 16, /* Its length, and two line ends. */
    CHECKED_WORDS_MAX =
        64, /* Enough for the subcommand, and for the error that quotes the first words. */
};

static enum torc_status fail(struct base_builder *error, enum torc_status status, const char *text)
{
    base_builder_text(error, text);
    return status;
}

/* Returns NULL, or what is wrong. */
static const char *options_error(const struct torc_command_options *options, bool is_exec,
                                 struct torc_command_options *ret_options)
{
    *ret_options = (struct torc_command_options){0};
    if (options != NULL &&
        !libtorc_struct_read(options, options->struct_size, ret_options, sizeof(*ret_options)))
        return "ERR struct_size: sizeof(struct torc_command_options) is wanted";
    if (ret_options->database >= BASE_DATABASES_MAX)
        return "ERR DB index is out of range";
    if (ret_options->watch != NULL && !is_exec)
        return "ERR watch: only torc_exec has it";
    if (ret_options->watch != NULL && !ret_options->watch->is_watch)
        return "ERR watch: the reply of a successful WATCH is wanted";
    return NULL;
}

static struct base_bytes bytes_of(struct torc_bytes word)
{
    return word.size > 0 ? base_bytes_of(word.data, word.size) : base_bytes_text("");
}

/* Adds the most bytes that the command takes to *size, and its traits to *traits. */
static enum torc_status command_check(struct torc_words command, struct base_builder *error,
                                      size_t *size, unsigned *traits)
{
    struct base_bytes first[CHECKED_WORDS_MAX];
    size_t first_count = (size_t)base_earlier(command.count, CHECKED_WORDS_MAX);
    unsigned own = 0;
    if (command.count == 0)
        return fail(error, TORC_INVALID, "ERR a command has at least one word");
    if (command.count > ROUTER_RESP_ARGS_MAX)
        return fail(error, TORC_TOO_LARGE, "ERR a command has at most 1048576 words");
    *size += WORD_HEAD_SIZE_MAX;
    for (size_t i = 0; i < command.count; i++) {
        *size += WORD_HEAD_SIZE_MAX +
                 (size_t)base_earlier(command.words[i].size, LIBTORC_COMMANDS_SIZE_MAX);
        if (*size > LIBTORC_COMMANDS_SIZE_MAX)
            return fail(error, TORC_TOO_LARGE, "ERR the words of a call have at most 64 MiB");
    }
    for (size_t i = 0; i < first_count; i++)
        first[i] = bytes_of(command.words[i]);
    /* No command has so many words as its arity, so the first ones give the same verdict as all. */
    enum torc_status status = router_embedded_check(first, first_count, error, &own);
    *traits |= own;
    return status;
}

static void command_append(struct base_builder *out, struct torc_words command)
{
    router_reply_array(out, command.count); /* A command has the form of an array of strings. */
    for (size_t i = 0; i < command.count; i++)
        router_reply_bulk(out, bytes_of(command.words[i]));
}

static const char multi[] = "*1\r\n$5\r\nMULTI\r\n", exec[] = "*1\r\n$4\r\nEXEC\r\n";

/* Frees `out`, which has the watches and then the commands. */
static struct libtorc_call *call_of(struct base_builder *out, bool writes,
                                    struct libtorc_commands commands)
{
    struct libtorc_call *call = libtorc_call_new(base_builder_bytes(out), 0 /* operations */);
    base_builder_fini(out);
    call->writes = writes;
    call->commands = base_alloc(base_allocator_system(), sizeof(*call->commands));
    *call->commands = commands;
    call->commands->engine_type = &libtorc_engine_type;
    return call;
}

struct libtorc_call *libtorc_commands_guarded(const struct wire_op *guard, struct base_bytes resp)
{
    struct base_builder out = base_builder_empty(base_allocator_system());
    router_ops_append(&out, guard);
    size_t guard_size = out.size;
    base_builder_text(&out, multi);
    base_builder_append(&out, resp);
    base_builder_text(&out, exec);
    return call_of(&out, true /* writes */,
                   (struct libtorc_commands){.watches_size = guard_size, .is_exec = true});
}

enum torc_status libtorc_commands_call(const struct torc_words *commands, size_t count,
                                       bool is_exec, const struct torc_command_options *options,
                                       struct base_builder *error, struct libtorc_call **ret_call)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct torc_command_options read;
    size_t size = sizeof(multi) + sizeof(exec);
    unsigned traits = 0;
    const char *wrong = options_error(options, is_exec, &read);
    if (wrong != NULL)
        return fail(error, TORC_INVALID, wrong);
    for (size_t i = 0; i < count; i++) {
        enum torc_status status = command_check(commands[i], error, &size, &traits);
        if (status != TORC_OK)
            return status;
    }
    if (is_exec && (traits & ROUTER_EMBEDDED_WATCHES) != 0)
        return fail(error, TORC_INVALID, "ERR WATCH inside MULTI is not allowed");

    struct base_bytes watches = read.watch != NULL ? read.watch->watches : base_bytes_of(NULL, 0);
    struct base_builder out = base_builder_empty(allocator);
    base_builder_reserve(&out, watches.size + size);
    base_builder_append(&out, watches);
    base_builder_text(&out, is_exec ? multi : "");
    for (size_t i = 0; i < count; i++)
        command_append(&out, commands[i]);
    base_builder_text(&out, is_exec ? exec : "");

    *ret_call = call_of(&out, (traits & ROUTER_EMBEDDED_WRITES) != 0,
                        (struct libtorc_commands){
                            .watches_size = watches.size,
                            .database = (uint8_t)read.database,
                            .is_exec = is_exec,
                            .is_watch = (traits & ROUTER_EMBEDDED_WATCHES) != 0,
                            .blocks = !is_exec && (traits & ROUTER_EMBEDDED_BLOCKS) != 0,
                            .tag = read.tag,
                        });
    return TORC_OK;
}
