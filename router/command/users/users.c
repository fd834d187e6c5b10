#include "router/command/users/users.h"

#include "lib/base/assert.h"
#include "router/connection/account.h"
#include "router/courier/users.h"

enum { DENIALS_PRESET = 128 };

/* ---- The list ---- */

/* Ends the accounts that the next list has not taken over. */
static void list_free(struct router *router, struct acl_user *const *next, size_t next_count)
{
    struct router_users *users = router_users_of(router);
    for (size_t i = 0, at = 0; i < users->count; i++) {
        struct base_bytes name = router_users_name(users->list[i]);
        while (at < next_count && base_bytes_compare(router_users_name(next[at]), name) < 0)
            at++;
        if (at == next_count || next[at] != users->accounts[i]->user)
            router_account_end(router, users->accounts[i]);
        acl_user_release(users->list[i]);
    }
    base_free(router->allocator, users->accounts, users->count * sizeof(struct router_account *));
    base_free(router->allocator, users->list, users->count * sizeof(struct acl_user *));
}

/* Only the text of a changed user is read again. */
static struct acl_user *user_of(struct router *router, const struct access_user *stored)
{
    struct acl_user *known = router_users_find(router, stored->name);
    return known != NULL && base_bytes_equal(base_builder_bytes(&known->text), stored->rules)
               ? acl_user_hold(known)
               : acl_user_new(router->allocator, stored->name, stored->rules);
}

/* `record` NULL: the users are unknown. */
static void list_make(struct router *router, const struct access_record *record)
{
    const struct access_user open = {base_bytes_text(ACL_DEFAULT_NAME),
                                     base_bytes_text(ACL_DEFAULT_TEXT)};
    size_t stored_count = record != NULL ? record->user_count : 0;
    bool adds_default = stored_count == 0 || access_record_find_user(record, open.name) == NULL;
    size_t count = stored_count + adds_default;
    struct acl_user **list = base_alloc(router->allocator, count * sizeof(struct acl_user *));
    struct router_account **accounts =
        base_alloc(router->allocator, count * sizeof(struct router_account *));
    router_users_of(router)->are_limited = false;
    for (size_t from = 0, to = 0; to < count; to++) {
        bool is_next =
            adds_default && from == to &&
            (from == stored_count || base_bytes_compare(open.name, record->users[from].name) < 0);
        list[to] = user_of(router, is_next ? &open : &record->users[from++]);
        accounts[to] = router_account_renew(
            router, router_users_account(router, router_users_name(list[to])), list[to]);
        router_users_of(router)->are_limited |= acl_user_is_limited(list[to]);
    }
    list_free(router, list, count);
    router_users_of(router)->accounts = accounts;
    router_users_of(router)->list = list;
    router_users_of(router)->count = count;

    struct acl_user *first = router_users_find(router, open.name);
    router->default_user = stored_count > 0 ? first : NULL;
    router->awaits_lease = router_courier_awaits_lease(router->courier);
    router->is_guarded = router->awaits_lease || record == NULL || stored_count > 0 ||
                         router_courier_users_are_denied(router->courier);
    router->first_login = record == NULL            ? ROUTER_LOGIN_UNDECIDED
                          : acl_user_is_open(first) ? ROUTER_LOGIN_DONE
                                                    : ROUTER_LOGIN_MISSING;
}

/* ---- Live clients ---- */

static bool keeps_subscriptions(const struct router_connection *connection)
{
    const struct router_subscriber *subscriber = &connection->subscriber;
    if (connection->login == ROUTER_LOGIN_MISSING)
        return router_subscriber_count(subscriber) == 0;
    for (size_t kind = 0; kind < ROUTER_TOPIC_KINDS && connection->user != NULL; kind++) {
        for (const struct router_link *at = subscriber->topics[kind].first; at != NULL;
             at = at->next) {
            const struct router_topic *topic = at->item;
            if (!acl_user_has_channel(connection->user, topic->name, kind == ROUTER_PATTERN))
                return false;
        }
    }
    return true;
}

/* A monitor sends no further command that could be denied, and sees the keys and values of all users. */
static bool may_monitor(const struct router *router, const struct router_connection *connection)
{
    const struct base_bytes name = base_bytes_text("monitor");
    const struct router_words words = {router_command_find(router_table(router), name), &name, 1};
    return connection->login != ROUTER_LOGIN_MISSING &&
           (connection->user == NULL ||
            router_guard_judge(router, connection->user, &words, connection->database).denial ==
                ACL_ALLOWED);
}

/* The client whose own command has taken its rights still gets the reply. */
void router_users_expel(struct router *router, struct router_connection *connection,
                        const char *why)
{
    connection->is_expelled = true;
    if (connection->state >= ROUTER_CONNECTION_KILLED)
        return;
    router_audit(router, connection,
                 (struct router_audit){.type = ROUTER_AUDIT_DENIED,
                                       .user = router_user_name(connection),
                                       .action = "close",
                                       .outcome = why});
    connection->state = router_change_is_of(router, connection) ? ROUTER_CONNECTION_CLOSING
                                                                : ROUTER_CONNECTION_KILLED;
    router_connection_touch(router, connection);
}

static bool has_provisional_calls(const struct router *router,
                                  const struct router_connection *connection)
{
    return connection->first_call != NULL &&
           connection->last_call->started_us >=
               router_courier_users_leased_until_us(router->courier);
}

/* A login or command that the router has admitted without a lease may have come after the change was acknowledged. The router keeps no
 * passwords, so the loss of any password ends such a login. A client that has another one logs in again. */
static void provisional_check(struct router *router, struct router_connection *connection,
                              const struct acl_user *old)
{
    const struct acl_user *user = router_users_find(router, router_users_name(old));
    if (user == old || connection->login != ROUTER_LOGIN_DONE)
        return;
    bool is_gone =
        user == NULL || (user->born != old->born && !acl_name_is_default(router_users_name(old)));
    bool has_calls = has_provisional_calls(router, connection);
    bool loses_login =
        is_gone || (connection->login_us >= router_courier_users_leased_until_us(router->courier) &&
                    !acl_user_keeps_logins(user, old));
    if (!loses_login && (!has_calls || acl_user_keeps_rights(user, old)))
        return;
    router_users_of(router)->has_denied_calls |= has_calls;
    router_users_expel(router, connection, is_gone ? "user_deleted" : "admitted_too_late");
}

/* As in Redis, a client stays logged in when its user gets another password or is switched off. */
static void connection_renew(struct router *router, struct router_connection *connection)
{
    const struct acl_user *old = connection->user;
    if (old != NULL && !acl_name_is_default(router_users_name(old))) {
        struct acl_user *user = router_users_find(router, router_users_name(old));
        if (user == NULL || user->born != old->born) {
            router_users_expel(router, connection, "user_deleted");
            return;
        }
        router_login_set(router, connection, connection->login, user);
    } else if (connection->login == ROUTER_LOGIN_DONE && router_users_are_known(router)) {
        router_login_set(router, connection, ROUTER_LOGIN_DONE, router->default_user);
    } else {
        router_login_reset(router, connection);
    }
    if ((connection->user != old || connection->login == ROUTER_LOGIN_MISSING) &&
        !keeps_subscriptions(connection))
        router_users_expel(router, connection, "channel_lost");
    if (connection->is_monitor && !may_monitor(router, connection))
        router_users_expel(router, connection, "monitor_lost");
    if (connection->wait == ROUTER_WAIT_LOGIN) {
        connection->wait = ROUTER_WAIT_NOTHING;
        router_connection_touch(router, connection);
    }
}

/* ---- Life and turns ---- */

static bool users_take(struct router *router)
{
    struct router_users *users = router_users_of(router);
    bool has_waited = router->awaits_lease;
    if (users->serial == router_courier_users_serial(router->courier) &&
        has_waited == router_courier_awaits_lease(router->courier))
        return false;
    users->serial = router_courier_users_serial(router->courier);
    struct acl_user *old_default =
        acl_user_hold(router_users_find(router, base_bytes_text(ACL_DEFAULT_NAME)));
    list_make(router, router_courier_users(router->courier));
    for (struct router_connection *at = router->connections; at != NULL; at = at->next) {
        provisional_check(router, at, at->user != NULL ? at->user : old_default);
        connection_renew(router, at);
        if (has_waited && !router_is_closed(at)) /* Its output has waited. */
            router_connection_touch(router, at);
    }
    acl_user_release(old_default);
    return true;
}

static bool has_expelled_calls(const struct router *router)
{
    const struct router_connection *at = router->connections;
    while (at != NULL && (!at->is_expelled || at->first_call == NULL))
        at = at->next;
    return at != NULL;
}

void router_users_begin_turn(struct router *router)
{
    if (router_courier_awaits_lease(router->courier))
        router->awaits_lease = router->is_guarded = true;
}

bool router_users_turn(struct router *router)
{
    struct router_users *users = router_users_of(router);
    /* First, so that logins to another cluster with the same id end. */
    bool has_taken = users_take(router);
    if (router_courier_holds_map(router->courier) && router->call_count == 0) {
        router_courier_release_map(router->courier);
        has_taken |= users_take(router);
    }
    users->has_denied_calls = users->has_denied_calls && has_expelled_calls(router);
    router_courier_obey_users(router->courier, users->has_denied_calls);
    router_logins_look(router);
    return has_taken;
}

void router_users_init(struct router *router)
{
    const struct router_command_table *table = router_table(router);
    struct router_users *users = base_alloc_zero(router->allocator, sizeof(*users));
    router->command_state->users = users;
    router->logins_at_us = BASE_NEVER;
    users->denials_max = DENIALS_PRESET;
    users->commands = base_alloc(router->allocator, table->count * sizeof(*users->commands));
    for (size_t i = 0; i < table->count; i++) {
        size_t command = acl_command_find(base_bytes_text(table->rows[i].name));
        TORC_ASSERT(command <
                    ACL_COMMAND_COUNT); /* Each row needs one in router/acl/commands.def. */
        users->commands[i] = (uint16_t)command;
    }
    router_guard_init(router);
    list_make(router, router_courier_users(router->courier));
}

void router_users_fini(struct router *router)
{
    struct router_users *users = router_users_of(router);
    router_denials_trim(router, 0);
    base_array_free(router->allocator, users->denials, &users->denial_capacity,
                    sizeof(struct router_denial *));
    list_free(router, NULL, 0);
    base_free(router->allocator, users->commands,
              router_table(router)->count * sizeof(*users->commands));
    base_free(router->allocator, users, sizeof(*users));
}
