#include "router/command/local/local.h"

#include <stdio.h>

#include "lib/base/number.h"
#include "lib/wire/replies.h"
#include "router/command/local/client_ids.h"
#include "router/command/users/users.h"
#include "router/command/absent.h"
#include "router/resp/reply.h"

enum { NAMES_MAX = 4096 };

void router_local_ok(struct router_local *local)
{
    router_reply_simple(local->out, "OK");
}

/* The error of a part counts only if it becomes the client's reply. */
static void fail(struct router_local *local, struct base_bytes text)
{
    if (local->part == NULL)
        router_error_count(local->router, text);
    router_reply_error_bytes(local->out, text);
}

void router_local_fail(struct router_local *local, const char *text)
{
    fail(local, base_bytes_text(text));
}

void router_local_fail_word(struct router_local *local, const char *before, struct base_bytes word,
                            const char *after)
{
    struct base_builder *text = &local->router->scratch;
    text->size = 0;
    base_builder_text(text, before);
    base_builder_append(text, router_command_shown(word, word.size));
    base_builder_text(text, after);
    fail(local, base_builder_bytes(text));
}

void router_local_fail_arity(struct router_local *local)
{
    router_local_fail_word(local, "ERR wrong number of arguments for '",
                           base_bytes_text(local->command->name), "' command");
}

void router_local_fail_subcommand(struct router_local *local, const char *container)
{
    char after[64];
    struct base_builder error = base_builder_empty(local->router->allocator);
    bool is_absent = router_absent_error(local->args, local->arg_count, &error);
    base_builder_append(&error, base_bytes_of("", 1));
    if (is_absent)
        router_local_fail(local, (const char *)error.data);
    base_builder_fini(&error);
    if (is_absent)
        return;
    (void)snprintf(after, sizeof(after), "'. Try %s HELP.", container);
    router_local_fail_word(local, "ERR unknown subcommand or wrong number of arguments for '",
                           local->args[1], after);
}

bool router_local_timeout(struct router_local *local, struct base_bytes word, uint64_t *ret_ms)
{
    int64_t timeout;
    if (!base_number_read(word, &timeout)) {
        router_local_fail(local, "ERR timeout is not an integer or out of range");
        return false;
    }
    if (timeout < 0) {
        router_local_fail(local, "ERR timeout is negative");
        return false;
    }
    *ret_ms = (uint64_t)timeout;
    return true;
}

bool router_local_names(struct router_local *local)
{
    bool fits = local->arg_count <= NAMES_MAX + 2;
    if (!fits)
        router_local_fail(local, WIRE_REPLY(MANY_NAMES));
    return fits;
}

void router_local_begin_reply(struct router_local *local)
{
    local->out = router_reply_begin(local->router, local->connection);
}

/* Bytes that a reply may have: ECHO and PING reply their words. */
static size_t words_size(const struct router_resp *resp)
{
    size_t size = 0;
    for (size_t i = 0; i < resp->arg_count; i++)
        size += resp->args[i].size;
    return size;
}

size_t router_local_log_begin(struct router_local *local, size_t count, size_t limit)
{
    if (local->part != NULL)
        local->part->limit = limit;
    count = count < limit ? count : limit;
    router_reply_array(local->out, count);
    return count;
}

void router_local_log_entry(struct router_local *local, uint64_t unix_us)
{
    const struct router_mark mark = {unix_us, local->out->size};
    if (local->part != NULL)
        base_builder_append(&local->part->marks, base_bytes_of(&mark, sizeof(mark)));
}

void router_local_audit(const struct router_local *local, bool has_failed)
{
    const struct router_command *command = local->command;
    const struct router *router = local->router;
    if ((command->flags & ROUTER_FLAG_ADMIN) == 0 || !router_users_are_stored(router))
        return;
    /* Only the name of a parameter that exists is sure to be no secret. */
    bool has_object = (command->flags & ROUTER_FLAG_CONFIGURES) != 0 && !has_failed;
    router_audit(router, local->connection,
                 (struct router_audit){.user = router_user_name(local->connection),
                                       .action = command->name,
                                       .object = has_object ? local->args[2] : base_bytes_text(""),
                                       .outcome = has_failed ? "error" : "ok"});
}

void router_local_run(struct router_local *local)
{
    const struct router_command *command = local->command;
    uint64_t errors = local->router->stats.errors;
    (command->local != NULL ? command->local : command->on_cluster_port)(local);
    router_local_audit(local, local->router->stats.errors > errors);
}

static void run(struct router *router, struct router_connection *connection,
                const struct router_command *command)
{
    struct router_local local = {
        .router = router,
        .connection = connection,
        .command = command,
        .args = connection->resp.args,
        .arg_count = connection->resp.arg_count,
    };
    if ((command->flags & ROUTER_FLAG_SETS_REPLIES) == 0)
        router_local_begin_reply(&local);
    router_local_run(&local);
}

enum router_begun router_local_begin(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    if (router_client_ids_wait(router, connection) ||
        !router_admit(router, connection, 0 /* operations */, words_size(&connection->resp)))
        return ROUTER_BEGUN_LATER;
    connection->last_command = command; /* Now, so that CLIENT LIST shows itself. */
    run(router, connection, command);
    router_question_end(router, connection);
    return ROUTER_BEGUN_REPLIED;
}
