/*
 * router/command/users/guard -- decides whether a client may run a command.
 */
#include "acl/words.h"
#include "base/word.h"
#include "router/command/users/users.h"
#include "router/courier/users.h"

enum { STRANGER_UNREAD_MAX = 64 << 10 };

/* ---- Permissions ---- */

static unsigned key_use(const struct acl_request *request, size_t key)
{
    struct base_bytes rest = base_bytes_text(
        router_command_key_access(request->context, request->args, request->arg_count, key));
    unsigned uses = 0;
    /* The first word, such as RW, tells what happens to the key. The others tell what the client learns
     * or decides, and only that needs a permission. */
    bool more = acl_word_next(&rest, &(struct base_bytes){0});
    for (struct base_bytes word; more && acl_word_next(&rest, &word);)
        uses |= base_bytes_equal(word, base_bytes_text("access")) ? ACL_READS : ACL_WRITES;
    return uses;
}

struct acl_verdict router_guard_judge(const struct router *router, const struct acl_user *user,
                                      const struct router_words *words)
{
    const struct router_command *command = words->command;
    struct router_key_words keys = router_command_keys(command, words->args, words->arg_count);
    const struct acl_request request = {
        .command = router_users_command(router, command),
        .is_free = (command->flags & ROUTER_FLAG_NO_AUTH) != 0,
        .args = words->args,
        .arg_count = words->arg_count,
        .first_key = keys.first,
        .key_count = keys.count,
        .key_step = keys.step,
        .key_gap = keys.gap,
        .key_use = key_use,
        .context = command,
        .channel_count = command->channels == ROUTER_NO_CHANNELS   ? 0
                         : command->channels == ROUTER_ONE_CHANNEL ? 1
                                                                   : words->arg_count - 1,
        .has_patterns = command->channels == ROUTER_CHANNEL_PATTERNS,
    };
    return acl_user_check(user, &request);
}

bool router_guard_reads_all(const struct router *router, const struct acl_user *user,
                            const struct router_command *command)
{
    for (size_t i = 0; user != NULL && i < user->selector_count; i++) {
        if (acl_selector_reads_all(&user->selectors[i], router_users_command(router, command)))
            return true;
    }
    return user == NULL;
}

BASE_COUNTER(router_stats, commands_denied, NULL, TOTAL, "commands",
             "Commands that the rules of their user did not allow.");

enum acl_denial router_guard_check(struct router *router,
                                   const struct router_connection *connection,
                                   const struct acl_user *user, const struct router_words *words,
                                   enum router_context context)
{
    static const char *const reasons[] = {NULL, "command", "key", "channel"};
    static const char *const outcomes[] = {NULL, "command_denied", "key_denied", "channel_denied"};
    if (user == NULL)
        return ACL_ALLOWED;
    struct acl_verdict verdict = router_guard_judge(router, user, words);
    if (verdict.denial == ACL_ALLOWED)
        return ACL_ALLOWED;
    bool is_command = verdict.denial == ACL_DENIED_COMMAND;
    const struct router_denied denied = {
        .reason = reasons[verdict.denial],
        .context = context,
        .object = is_command ? base_bytes_text(words->command->name) : words->args[verdict.word],
        .user = base_builder_bytes(&user->name),
    };
    router->stats.commands_denied++;
    router_denials_add(router, connection, &denied);
    router_audit(router, connection,
                 (struct router_audit){.type = ROUTER_AUDIT_DENIED,
                                       .user = denied.user,
                                       .action = words->command->name,
                                       .object = is_command ? base_bytes_text("") : denied.object,
                                       .outcome = outcomes[verdict.denial]});
    return verdict.denial;
}

/* Whether the command is AUTH, or HELLO with AUTH. */
static bool is_login(const struct router_words *words)
{
    if ((words->command->flags & ROUTER_FLAG_MAY_LOG_IN) == 0)
        return (words->command->flags & ROUTER_FLAG_LOGS_IN) != 0;
    for (size_t i = 2; i < words->arg_count; i += 2) { /* SETNAME has one word behind it. */
        if (base_word_is(words->args[i], "AUTH"))
            return true;
    }
    return false;
}

bool router_guard_needs_users(const struct router_words *words)
{
    const struct router_command *command = words->command;
    return command->refusal == NULL &&
           ((command->flags & (ROUTER_FLAG_ADMIN | ROUTER_FLAG_AFTER_COMMIT)) != 0 ||
            is_login(words));
}

bool router_guard_bars_from_multi(const struct router *router, const struct router_words *words)
{
    return router_configures_cluster(words) || (router_users_are_stored(router) && is_login(words));
}

/* ---- A client's next command ---- */

static enum router_entry turn_away(struct router *router, const char *text)
{
    router->scratch.size = 0;
    base_builder_text(&router->scratch, text);
    return ROUTER_TURNED_AWAY;
}

static enum router_entry wait_until(struct router *router, struct router_connection *connection,
                                    uint64_t until_us)
{
    router_login_wait(router, connection, until_us);
    return ROUTER_WAITS_OUTSIDE;
}

/* The time counts from the arrival, or each command of a pipeline would wait for a whole timeout. */
static enum router_entry enter_unknown(struct router *router, struct router_connection *connection,
                                       const struct router_words *words)
{
    uint64_t until_us =
        connection->heard_us + (uint64_t)router->config.courier.request_timeout_ms * 1000;
    if (!router_guard_needs_users(words) && !router_courier_holds_map(router->courier))
        return ROUTER_ENTERS;
    return router->now_us < until_us ? wait_until(router, connection, until_us)
                                     : turn_away(router, ROUTER_USERS_UNKNOWN);
}

static enum router_entry enter_known(struct router *router, struct router_connection *connection,
                                     const struct router_words *words)
{
    if (connection->login != ROUTER_LOGIN_DONE &&
        (words->command->flags & ROUTER_FLAG_NO_AUTH) == 0)
        return turn_away(router, "NOAUTH Authentication required.");
    enum acl_denial denial =
        router_guard_check(router, connection, connection->user, words,
                           connection->multi.open ? ROUTER_IN_MULTI : ROUTER_AT_TOP);
    if (denial == ACL_ALLOWED)
        return ROUTER_ENTERS;
    turn_away(router, "NOPERM this user has no permissions to ");
    if (denial == ACL_DENIED_COMMAND)
        base_builder_format(&router->scratch, "run the '%s' command", words->command->name);
    else
        base_builder_format(&router->scratch, "access one of the %s used as arguments",
                            denial == ACL_DENIED_KEY ? "keys" : "channels");
    return ROUTER_TURNED_AWAY;
}

enum router_entry router_guard_enter(struct router *router, struct router_connection *connection,
                                     const struct router_command *command)
{
    const struct router_words words = {command, connection->resp.args, connection->resp.arg_count};
    if (connection->login == ROUTER_LOGIN_MISSING &&
        router_unread_size(connection) > STRANGER_UNREAD_MAX) {
        connection->state = ROUTER_CONNECTION_KILLED;
        router->stats.connections_without_login++;
        router_connection_touch(router, connection);
        return ROUTER_WAITS_OUTSIDE;
    }
    if (router->now_us < connection->paused_until_us)
        return wait_until(router, connection, connection->paused_until_us);
    if (command == NULL)
        return ROUTER_ENTERS;
    /* The old users may include one that was deleted, or lack the first password. */
    if (router_courier_users_are_denied(router->courier))
        return turn_away(router, "LOADING the access key of this router may not read the users: "
                                 "give it the role router");
    return router_users_are_known(router) ? enter_known(router, connection, &words)
                                          : enter_unknown(router, connection, &words);
}
