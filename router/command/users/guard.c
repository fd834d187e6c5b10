/*
 * router/command/users/guard -- decides whether a client may run a command.
 */
#include <string.h>

#include "router/acl/words.h"
#include "lib/base/assert.h"
#include "lib/base/number.h"
#include "lib/base/word.h"
#include "router/command/keyspace.h"
#include "router/command/users/users.h"
#include "router/connection/account.h"
#include "router/courier/quotas.h"
#include "router/courier/users.h"

enum { STRANGER_UNREAD_MAX = 64 << 10 };

/* ---- Permissions ---- */

static unsigned uses_of(const char *access)
{
    struct base_bytes rest = base_bytes_text(access);
    unsigned uses = 0;
    /* The first word, such as RW, tells what happens to the key. The others tell what the client learns
     * or decides, and only that needs a permission. */
    bool more = acl_word_next(&rest, &(struct base_bytes){0});
    for (struct base_bytes word; more && acl_word_next(&rest, &word);)
        uses |= base_bytes_equal(word, base_bytes_text("access")) ? ACL_READS : ACL_WRITES;
    return uses;
}

static unsigned key_use(const struct acl_request *request, size_t key)
{
    return uses_of(
        router_command_key_access(request->context, request->args, request->arg_count, key));
}

/* A script reads only through the commands that it calls. */
void router_guard_init(struct router *router)
{
    const struct router_command_table *table = router_table(router);
    struct router_users *users = router_users_of(router);
    for (size_t i = 0; i < table->count; i++) {
        const struct router_command *row = &table->rows[i];
        if ((row->first_key == 0 && row->keys_of == NULL) || row->script != ROUTER_NO_SCRIPT ||
            row->channels != ROUTER_NO_CHANNELS)
            continue;
        /* If the words decide, as for SET with GET, then some words read. */
        unsigned uses = row->key_access_of != NULL
                            ? ACL_READS
                            : uses_of(router_command_key_access(row, NULL, 0, 0 /* key */)) |
                                  uses_of(router_command_key_access(row, NULL, 0, 1 /* key */));
        users->shows_key[users->commands[i]] = (uses & ACL_READS) != 0;
        users->tells_of_key[users->commands[i]] =
            uses == 0 && (row->flags & ROUTER_FLAG_READONLY) != 0;
    }
}

bool router_guard_may_read(const struct router *router, const struct router_connection *connection,
                           uint8_t database, struct base_bytes name)
{
    const struct router_users *users = router_users_of(router);
    const struct acl_user *user = connection->user;
    for (size_t i = 0; user != NULL && i < user->selector_count; i++) {
        const struct acl_selector *selector = &user->selectors[i];
        if (selector->lacks_database[database])
            continue;
        if (acl_selector_allows_any(selector, users->shows_key, name, ACL_READS) ||
            acl_selector_allows_any(selector, users->tells_of_key, name, 0 /* either use */))
            return true;
    }
    return user == NULL;
}

/* Rules name the subcommands of CLUSTER, which are no rows. SENTINEL tells the same as CLUSTER SLOTS. */
static size_t cluster_rule_of(const struct router *router, const struct router_words *words)
{
    size_t container = router_users_command(router, words->command);
    if (base_word_is(words->args[0], "sentinel"))
        return acl_command_find(base_bytes_text("cluster|slots"));
    for (size_t i = 1; words->arg_count > 1 && i <= acl_command_sub_count(container); i++) {
        if (base_word_is(words->args[1], acl_command_name(container + i) + strlen("cluster|")))
            return container + i;
    }
    return container;
}

/* A word that can be no database needs no permission, since the command fails. The setting `databases` does not count
 * here: it may grow between the check and the run of a command. */
static void named_database_add(struct acl_request *request, size_t word)
{
    int64_t number;
    if (base_number_read(request->args[word], &number) && number >= 0 &&
        number < BASE_DATABASES_MAX)
        request->databases[request->database_count++] = (struct acl_database){(size_t)number, word};
}

/* The word with the database to which MOVE or COPY writes, or 0. */
static size_t target_word(const struct router_words *words)
{
    size_t target = words->command->databases == ROUTER_TO_LAST_WORD ? words->arg_count - 1 : 0;
    for (size_t i = 3; words->command->databases == ROUTER_TO_DB_OPTION && i + 1 < words->arg_count;
         i++) {
        if (base_word_is(words->args[i], "DB"))
            target = ++i;
    }
    return target;
}

bool router_guard_finds_quota(struct router *router, const struct router_words *words,
                              uint8_t database, bool begins_script)
{
    const struct router_command *command = words->command;
    size_t target = target_word(words);
    int64_t number = database;
    bool adds = (command->flags & ROUTER_FLAG_DENYOOM) != 0 || target != 0;
    if ((!adds && !begins_script) ||
        router_command_keys(command, words->args, words->arg_count).count == 0 ||
        (target != 0 && !base_number_read(words->args[target], &number)) || number < 0 ||
        number >= BASE_DATABASES_MAX)
        return false;
    const struct router_quota_text refusal = router_quota_refusal(
        router->courier, (uint8_t)number, adds ? CLUSTER_QUOTA_REACHED : CLUSTER_QUOTA_EXCEEDED);
    base_builder_text(&router->scratch, refusal.text);
    return refusal.text[0] != '\0';
}

/* `database` is the one that the command runs in. */
static void databases_add(struct acl_request *request, const struct router_command *command,
                          uint8_t database)
{
    bool has_keys = (request->key_count > 0 || command->script != ROUTER_NO_SCRIPT) &&
                    (command->flags & ROUTER_FLAG_PUBSUB) == 0;
    size_t target = target_word(&(struct router_words){command, request->args, request->arg_count});
    if (command->databases == ROUTER_NAMED_DATABASES) {
        TORC_ASSERT(request->arg_count <= 3);
        for (size_t word = 1; word < request->arg_count; word++)
            named_database_add(request, word);
    } else if (has_keys || acl_command_uses_data(request->command)) {
        request->databases[request->database_count++].number =
            command->databases == ROUTER_ALL_DATABASES ? ACL_ALL_DATABASES : database;
    }
    if (target != 0)
        named_database_add(request, target);
}

static struct acl_request request_of(const struct router *router, const struct router_words *words,
                                     uint8_t database)
{
    const struct router_command *command = words->command;
    struct router_key_words keys = router_command_keys(command, words->args, words->arg_count);
    struct acl_request request = {
        .command = command->on_cluster_port != NULL ? cluster_rule_of(router, words)
                                                    : router_users_command(router, command),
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
    databases_add(&request, command, database);
    return request;
}

struct acl_verdict router_guard_judge(const struct router *router, const struct acl_user *user,
                                      const struct router_words *words, uint8_t database)
{
    const struct acl_request request = request_of(router, words, database);
    return acl_user_check(user, &request);
}

bool router_guard_hides_keys(const struct router *router, const struct acl_user *user,
                             const struct router_words *words, uint8_t database)
{
    enum collection_command_id id = words->command->collection;
    if (user == NULL || (id != COLLECTION_SORT && id != COLLECTION_SORT_RO))
        return false;
    const struct acl_request request = request_of(router, words, database);
    for (size_t i = 0; i < user->selector_count; i++) {
        if (acl_selector_reads_all(&user->selectors[i]) &&
            acl_selector_check(&user->selectors[i], &request).denial == ACL_ALLOWED)
            return false;
    }
    return true;
}

BASE_COUNTER(router_stats, commands_denied, NULL, TOTAL, "commands",
             "Commands that the rules of their user did not allow.");

enum acl_denial router_guard_check(struct router *router,
                                   const struct router_connection *connection,
                                   const struct acl_user *user, const struct router_words *words,
                                   uint8_t database, enum router_context context)
{
    static const char *const reasons[] = {NULL, "database", "command", "key", "channel"};
    static const char *const outcomes[] = {NULL, "database_denied", "command_denied", "key_denied",
                                           "channel_denied"};
    if (user == NULL)
        return ACL_ALLOWED;
    struct acl_verdict verdict = router_guard_judge(router, user, words, database);
    if (verdict.denial == ACL_ALLOWED)
        return ACL_ALLOWED;
    bool is_command = verdict.word == 0;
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

bool router_configures(const struct router_words *words, const char *parameter)
{
    for (size_t i = 2;
         (words->command->flags & ROUTER_FLAG_CONFIGURES) != 0 && i < words->arg_count; i += 2) {
        if (base_word_is(words->args[i], parameter))
            return true;
    }
    return false;
}

bool router_configures_cluster(const struct router_words *words)
{
    return router_configures(words, "requirepass") ||
           router_configures(words, ROUTER_KEYSPACE_SETTING);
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

/* An old cluster may have users, and the wait may be long, so nobody gets further than to its own connection. MULTI,
 * WATCH and SELECT must take effect: the level may be raised before the next command of a pipeline. */
static enum router_entry enter_before_upgrade(struct router *router,
                                              const struct router_command *command)
{
    return (command->flags & ROUTER_FLAG_NOT_QUEUED) != 0 || strcmp(command->name, "select") == 0
               ? ROUTER_ENTERS
               : turn_away(router, "LOADING " ROUTER_NEEDS_UPGRADE);
}

/* The time counts from the arrival, or each command of a pipeline would wait for a whole timeout. */
static enum router_entry enter_unknown(struct router *router, struct router_connection *connection,
                                       const struct router_words *words)
{
    uint64_t until_us =
        connection->heard_us + (uint64_t)router->config.courier.request_timeout_ms * 1000;
    if (router_courier_awaits_upgrade(router->courier))
        return enter_before_upgrade(router, words->command);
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
    /* The open user `default` needs no login, and a client that is about to log in must not count for it. */
    if (connection->account == NULL && connection->user != NULL &&
        (words->command->flags & ROUTER_FLAG_NO_AUTH) == 0) {
        struct router_account *account = router_users_account(router, router_user_name(connection));
        if (account != NULL && !router_account_admits(account, connection))
            return turn_away(router, ROUTER_USER_IS_FULL);
        router_connection_set_account(router, connection, account);
    }
    const struct router_multi *multi = &connection->multi;
    enum acl_denial denial =
        router_guard_check(router, connection, connection->user, words,
                           multi->open ? multi->database : connection->database,
                           multi->open ? ROUTER_IN_MULTI : ROUTER_AT_TOP);
    if (denial == ACL_ALLOWED)
        return ROUTER_ENTERS;
    if (denial == ACL_DENIED_DATABASE)
        return turn_away(router, "NOPERM No permissions to access database");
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
    if (router->awaits_lease) /* router_users_turn ends this wait. */
        return wait_until(router, connection, BASE_NEVER);
    if (command == NULL)
        return ROUTER_ENTERS;
    /* The old users may include one that was deleted, or lack the first password. */
    if (router_courier_users_are_denied(router->courier))
        return turn_away(router, "LOADING the access key of this router may not read the users: "
                                 "give it the role router");
    return router_users_are_known(router) ? enter_known(router, connection, &words)
                                          : enter_unknown(router, connection, &words);
}
