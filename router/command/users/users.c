#include "router/command/users/users.h"

#include "lib/base/assert.h"
#include "router/courier/users.h"

enum { DENIALS_PRESET = 128 };

/* ---- The list ---- */

static void list_free(struct router *router)
{
    struct router_users *users = router_users_of(router);
    for (size_t i = 0; i < users->count; i++)
        acl_user_release(users->list[i]);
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
    for (size_t from = 0, to = 0; to < count; to++) {
        bool is_next =
            adds_default && from == to &&
            (from == stored_count || base_bytes_compare(open.name, record->users[from].name) < 0);
        list[to] = user_of(router, is_next ? &open : &record->users[from++]);
    }
    list_free(router);
    router_users_of(router)->list = list;
    router_users_of(router)->count = count;

    struct acl_user *first = router_users_find(router, open.name);
    router->default_user = stored_count > 0 ? first : NULL;
    router->is_guarded =
        record == NULL || stored_count > 0 || router_courier_users_are_denied(router->courier);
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
            router_guard_judge(router, connection->user, &words).denial == ACL_ALLOWED);
}

/* The client whose own command has taken its rights still gets the reply. */
static void expel(struct router *router, struct router_connection *connection, const char *why)
{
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

/* As in Redis, a client stays logged in when its user gets another password or is switched off. */
static void connection_renew(struct router *router, struct router_connection *connection)
{
    const struct acl_user *old = connection->user;
    if (old != NULL && !acl_name_is_default(router_users_name(old))) {
        struct acl_user *user = router_users_find(router, router_users_name(old));
        if (user == NULL || user->born != old->born) {
            expel(router, connection, "user_deleted");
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
        expel(router, connection, "channel_lost");
    if (connection->is_monitor && !may_monitor(router, connection))
        expel(router, connection, "monitor_lost");
    if (connection->wait == ROUTER_WAIT_LOGIN) {
        connection->wait = ROUTER_WAIT_NOTHING;
        router_connection_touch(router, connection);
    }
}

/* ---- Life and turns ---- */

static void users_take(struct router *router)
{
    struct router_users *users = router_users_of(router);
    if (users->serial == router_courier_users_serial(router->courier))
        return;
    users->serial = router_courier_users_serial(router->courier);
    list_make(router, router_courier_users(router->courier));
    for (struct router_connection *at = router->connections; at != NULL; at = at->next)
        connection_renew(router, at);
}

void router_users_turn(struct router *router)
{
    users_take(router); /* First, so that logins to another cluster with the same id end. */
    if (router_courier_holds_map(router->courier) && router->call_count == 0) {
        router_courier_release_map(router->courier);
        users_take(router);
    }
    router_logins_look(router);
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
    list_free(router);
    base_free(router->allocator, users->commands,
              router_table(router)->count * sizeof(*users->commands));
    base_free(router->allocator, users, sizeof(*users));
}
