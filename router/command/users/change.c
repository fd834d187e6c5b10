/*
 * router/command/users/change -- ACL SETUSER, ACL DELUSER and CONFIG SET requirepass change the access record.
 * CONFIG SET notify-keyspace-events changes the map in the same way.
 *
 * The router applies the rules to its copy of the user, and has the placement group store the result if the
 * record still has the copy's version. If not, it starts again with the newer copy. The changes of one router take
 * turns. The reply comes when all routers obey the change: the placement group holds its result back until then.
 */
#include "lib/base/assert.h"
#include "lib/base/levels.h"
#include "lib/base/word.h"
#include "lib/wire/replies.h"
#include "lib/wire/troubles.h"
#include "router/command/handlers.h"
#include "router/command/keyspace.h"
#include "router/command/users/users.h"
#include "router/courier/users.h"
#include "router/resp/reply.h"

#define NOT_ALONE "it changes the whole cluster, so set it alone"

/* It is the work of its call. */
struct router_change {
    struct router_call *call;
    struct router_change *next;
    uint64_t deadline_us;
    bool deletes;
    bool sets_events; /* Then its only word is the name of that setting. */
    uint32_t events;
    /* The name and its rules, or the names to delete. */
    struct acl_list words;
    struct base_bytes *list; /* The same as an array. */

    bool is_sent;
    struct base_builder before, after; /* The user's stored text. */
    struct access_user set;
    int64_t deleted_count;
};

static void change_free(struct router *router, void *work)
{
    struct router_change *change = work;
    base_free(router->allocator, change->list, change->words.count * sizeof(*change->list));
    acl_list_clear(router->allocator, &change->words);
    base_builder_fini(&change->before);
    base_builder_fini(&change->after);
    base_free(router->allocator, change, sizeof(*change));
}

static size_t change_size(const void *work)
{
    const struct router_change *change = work;
    size_t size = 0;
    for (size_t i = 0; i < change->words.count; i++)
        size += change->list[i].size;
    return size;
}

bool router_change_is_of(const struct router *router, const struct router_connection *connection)
{
    const struct router_change *change = router_users_of(router)->first_change;
    return change != NULL && change->is_sent && change->call->connection == connection;
}

/* ---- The end ---- */

/* Ends the first change, and frees it. Its error is in router->scratch, unless `outcome` is NULL. */
static void end(struct router *router, const char *outcome)
{
    struct router_users *users = router_users_of(router);
    struct router_change *change = users->first_change;
    struct router_call *call = change->call;
    users->first_change = change->next;
    for (size_t i = 0; i < (change->deletes ? change->words.count : 1); i++)
        router_audit(router, call->connection,
                     (struct router_audit){.user = router_user_name(call->connection),
                                           .action = call->command->name,
                                           .object = change->list[i],
                                           .outcome = outcome != NULL ? outcome : "ok"});
    call->has_failed = outcome != NULL;
    if (call->has_failed)
        router_error_count(router, base_builder_bytes(&router->scratch));
    if (outcome != NULL)
        router_reply_error_bytes(router_call_out(call), base_builder_bytes(&router->scratch));
    else if (change->deletes)
        router_reply_integer(router_call_out(call), change->deleted_count);
    else
        router_reply_simple(router_call_out(call), "OK");
    call->pending = 0;
    router_call_finish(router, call);
}

static void fail(struct router *router, const char *outcome, const char *text, const char *more)
{
    router->scratch.size = 0;
    base_builder_format(&router->scratch, "%s%s", text, more);
    end(router, outcome);
}

static void fail_in_doubt(struct router *router, const char *why)
{
    router->stats.errors_unknown++;
    fail(router, "unknown", "UNKNOWN outcome unknown: ", why);
}

static void fail_for_time(struct router *router)
{
    router->stats.errors_timeout++;
    fail(router, "error", "TIMEOUT nothing was done: ",
         "group 0 has not taken the change in time; try again, and see torc-admin status");
}

/* ---- Attempts ---- */

static struct base_bytes text_of(const struct router *router, struct base_bytes name)
{
    const struct acl_user *user = router_users_find(router, name);
    return user != NULL ? base_builder_bytes(&user->text) : base_bytes_text("");
}

static void deletion_prepare(const struct router *router, struct router_change *change,
                             struct router_users_change *sent)
{
    int64_t count = 0;
    for (size_t i = 0; i < change->words.count; i++)
        count += router_users_find(router, change->list[i]) != NULL;
    change->deleted_count = count > change->deleted_count ? count : change->deleted_count;
    sent->deleted = change->list;
    sent->deleted_count = change->words.count;
}

/* False: a rule is wrong, and change->after says why. */
static bool rules_prepare(const struct router *router, struct router_change *change,
                          struct router_users_change *sent)
{
    struct base_bytes text = text_of(router, change->list[0]);
    uint64_t version = router_courier_users(router->courier)->version;
    const struct acl_change rules = {.text = text,
                                     .born = text.size == 0 ? version + 1 : 0,
                                     .rules = change->list + 1,
                                     .rule_count = change->words.count - 1};
    change->before.size = change->after.size = 0;
    base_builder_append(&change->before, rules.text);
    if (!acl_rules_apply(&rules, &change->after))
        return false;
    change->set = (struct access_user){change->list[0], base_builder_bytes(&change->after)};
    if (acl_user_is_implied(change->set.name, change->set.rules)) {
        sent->deleted = change->list;
        sent->deleted_count = 1;
    } else {
        sent->set = &change->set;
    }
    return true;
}

/* A change is made on the newest record. If that has taken the right from its client, the change could give it back. */
static bool is_allowed(const struct router *router, const struct router_call *call)
{
    const struct router_connection *connection = call->connection;
    const struct base_bytes name = base_bytes_text(call->command->name);
    const struct router_words words = {call->command, &name, 1};
    return !connection->is_expelled &&
           (connection->user == NULL ||
            router_guard_judge(router, connection->user, &words, connection->database).denial ==
                ACL_ALLOWED);
}

/* Sends the first change, or ends it. */
static void attempt(struct router *router, struct router_change *change)
{
    const struct router_map *map = router_courier_map(router->courier);
    struct router_users_change sent = {.deadline_us = change->deadline_us};
    if (map == NULL) {
        fail(router, "error", ROUTER_USERS_UNKNOWN, "");
    } else if (router->now_us >= change->deadline_us) {
        fail_for_time(router);
    } else if (!is_allowed(router, change->call)) {
        fail(router, "error", "NOPERM this user has lost the permission to run this command", "");
    } else if (change->sets_events) {
        sent.keyspace_events = &change->events;
        change->is_sent = true;
        router_courier_change_users(router->courier, &sent);
    } else if (!change->deletes && !rules_prepare(router, change, &sent)) {
        router->scratch.size = 0;
        base_builder_text(&router->scratch, "ERR ");
        base_builder_append(&router->scratch, base_builder_bytes(&change->after));
        end(router, "error");
    } else if (sent.set != NULL &&
               map->feature_level < acl_text_level_for_previous_release(sent.set->rules)) {
        fail(router, "error", "ERR ",
             WIRE_REASON(NEEDS_LEVEL, map->feature_level, CLUSTER_LEVEL_SAFE,
                         "rules on databases or limits")
                 .text);
    } else {
        if (change->deletes)
            deletion_prepare(router, change, &sent);
        change->is_sent = true;
        router_courier_change_users(router->courier, &sent);
    }
}

static void result_take(struct router *router, struct router_change *change,
                        const struct router_users_result *result)
{
    change->is_sent = false;
    if (result->status == TORC_OK) {
        end(router, NULL);
    } else if (result->status == TORC_STALE) {
        /* If a copy without an answer was stored, the rules must not be applied again: they may add a selector,
         * or undo what a later command did. */
        if (result->is_in_doubt && !change->deletes &&
            !base_bytes_equal(text_of(router, change->list[0]),
                              base_builder_bytes(&change->before)))
            fail_in_doubt(router, "another command has changed the user at the same time; see ACL "
                                  "GETUSER");
    } else if (result->status != TORC_TIMEOUT) {
        fail(router, "error", "ERR refused: ", result->text);
    } else if (result->is_in_doubt) {
        fail_in_doubt(
            router, change->sets_events
                        ? "group 0 has not answered in time; see CONFIG GET, and torc-admin status"
                        : "group 0 has not answered in time; see ACL GETUSER, and torc-admin "
                          "status");
    } else {
        fail_for_time(router);
    }
}

void router_changes_turn(struct router *router)
{
    for (struct router_change *change; (change = router_users_of(router)->first_change) != NULL;) {
        struct router_users_result result;
        if (!change->is_sent)
            attempt(router, change);
        else if (router_courier_take_users_result(router->courier, &result))
            result_take(router, change, &result);
        else
            return;
        router_connections_settle(router); /* A reply lets the client's next commands run. */
    }
}

/* ---- The commands ---- */

/* Takes the memory of `words`. */
static enum router_begun begin(struct router *router, struct router_connection *connection,
                               const struct router_command *command, struct acl_list words)
{
    static const struct router_call_type type = {.work_free = change_free,
                                                 .work_size = change_size};
    struct router_users *users = router_users_of(router);
    struct router_change *change = base_alloc(router->allocator, sizeof(*change));
    TORC_ASSERT(words.count > 0);
    if (command->hide_passwords != NULL)
        command->hide_passwords(connection->resp.args, connection->resp.arg_count);
    *change = (struct router_change){
        .call = router_command_call(router, connection, command, &type),
        .deadline_us = router_deadline_us(router),
        .deletes = command->begin == router_acl_deluser_begin,
        .words = words,
        .list = base_alloc(router->allocator, words.count * sizeof(*change->list)),
        .before = base_builder_empty(router->allocator),
        .after = base_builder_empty(router->allocator),
    };
    for (size_t i = 0; i < words.count; i++)
        change->list[i] = words.items[i].word;
    change->call->work = change;
    change->call->pending = change->call->part_count = 1;
    router_call_run_alone(change->call);
    *(users->first_change != NULL ? &users->last_change->next : &users->first_change) = change;
    users->last_change = change;
    return ROUTER_BEGUN_CALL;
}

static void word_add(const struct router *router, struct acl_list *words, struct base_bytes word)
{
    acl_list_add(router->allocator, words, (struct acl_item){.word = word});
}

enum router_begun router_acl_setuser_begin(struct router *router,
                                           struct router_connection *connection,
                                           const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct acl_list words = {.count = 0};
    const char *flaw = acl_name_flaw(resp->args[2]);
    if (flaw == NULL)
        flaw = acl_rules_size_flaw(resp->args + 3, resp->arg_count - 3);
    if (flaw != NULL) {
        router->scratch.size = 0;
        base_builder_format(&router->scratch, "ERR %s", flaw);
        return router_fail(router, connection);
    }
    for (size_t i = 2; i < resp->arg_count; i++)
        word_add(router, &words, resp->args[i]);
    return begin(router, connection, command, words);
}

enum router_begun router_acl_deluser_begin(struct router *router,
                                           struct router_connection *connection,
                                           const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct acl_list names = {.count = 0};
    if (resp->arg_count > 2 + ACCESS_USERS_MAX)
        return router_fail_text(router, connection, WIRE_REPLY(MANY_USERS));
    for (size_t i = 2; i < resp->arg_count; i++) {
        if (acl_name_is_default(resp->args[i]))
            return router_fail_text(router, connection, "ERR The 'default' user cannot be removed");
    }
    for (size_t i = 2; i < resp->arg_count; i++) {
        if (acl_name_flaw(resp->args[i]) == NULL &&
            acl_list_find(&names, resp->args[i]) == names.count)
            word_add(router, &names, resp->args[i]);
    }
    if (names.count > 0)
        return begin(router, connection, command, names);
    router_reply_integer(router_reply_begin(router, connection), 0);
    return ROUTER_BEGUN_REPLIED;
}

static enum router_begun setting_fail(struct router *router, struct router_connection *connection,
                                      const char *parameter, const char *flaw)
{
    router->scratch.size = 0;
    base_builder_format(&router->scratch,
                        "ERR CONFIG SET failed (possibly related to argument '%s') - %s", parameter,
                        flaw);
    return router_fail(router, connection);
}

static enum router_begun events_begin(struct router *router, struct router_connection *connection,
                                      const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct acl_list words = {.count = 0};
    uint32_t classes;
    if (resp->arg_count != 4)
        return setting_fail(router, connection, ROUTER_KEYSPACE_SETTING, NOT_ALONE);
    if (!router_keyspace_read(resp->args[3], &classes))
        return setting_fail(router, connection, ROUTER_KEYSPACE_SETTING,
                            "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
    word_add(router, &words, base_bytes_text(ROUTER_KEYSPACE_SETTING));
    enum router_begun begun = begin(router, connection, command, words);
    router_users_of(router)->last_change->sets_events = true;
    router_users_of(router)->last_change->events = classes;
    return begun;
}

enum router_begun router_configure_cluster_begin(struct router *router,
                                                 struct router_connection *connection,
                                                 const struct router_command *command)
{
    const struct router_resp *resp = &connection->resp;
    struct acl_list words = {.count = 0};
    if (connection->first_call != NULL) {
        connection->wait = ROUTER_WAIT_REPLIES;
        return ROUTER_BEGUN_LATER;
    }
    if (!router_configures(&(struct router_words){command, resp->args, resp->arg_count},
                           "requirepass"))
        return events_begin(router, connection, command);
    /* A client that writes back what CONFIG GET has shown would set a password that everybody knows. */
    const char *flaw = resp->arg_count != 4                     ? NOT_ALONE
                       : resp->args[3].size > ACL_TEXT_SIZE_MAX ? "it has at most 16384 bytes"
                       : base_word_is(resp->args[3], ROUTER_HIDDEN)
                           ? "this is what CONFIG GET shows in place of the password"
                           : NULL;
    if (flaw != NULL)
        return setting_fail(router, connection, "requirepass", flaw);
    router->scratch.size = 0;
    base_builder_text(&router->scratch, resp->args[3].size > 0 ? ">" : "nopass");
    base_builder_append(&router->scratch, resp->args[3]);
    word_add(router, &words, base_bytes_text(ACL_DEFAULT_NAME));
    word_add(router, &words, base_bytes_text("resetpass"));
    word_add(router, &words, base_builder_bytes(&router->scratch));
    return begin(router, connection, command, words);
}
