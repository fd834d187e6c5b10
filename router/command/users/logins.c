/*
 * Finds the clients that still use an old password, so that a rotation does not lock them out unnoticed. A password is
 * old unless it is the last that its user was given. The report has nothing of the passwords, since viewers may read it.
 */
#include <string.h>

#include "lib/base/hash.h"
#include "lib/wire/routers.h"
#include "router/acl/password.h"
#include "router/command/users/users.h"
#include "router/courier/users.h"

enum { USER_SHOWN_MAX = 24 };

static uint64_t tag_of(struct base_bytes hash)
{
    return base_hash(hash) | 1;
}

static bool is_old(const struct acl_user *user, uint64_t tag)
{
    return tag != 0 && user != NULL && user->passwords.count > 0 &&
           tag != tag_of(user->passwords.items[user->passwords.count - 1].word);
}

/* Writes "user@address". The port is left out, so that the connections of one pool have one name. */
static void name_write(const struct acl_user *user, const struct router_connection *connection,
                       char ret_name[ROUTER_OLD_LOGIN_SIZE])
{
    char raw[ROUTER_OLD_LOGIN_SIZE] = "", fitting[WIRE_ROUTER_TEXT_SIZE];
    const struct base_bytes host = wire_router_address_of(connection->address).host;
    size_t size = user->name.size < USER_SHOWN_MAX ? user->name.size : USER_SHOWN_MAX;
    for (size_t i = 0; i < size; i++)
        raw[i] = (char)(user->name.data[i] == '/' ? '?' : user->name.data[i]);
    raw[size++] = '@';
    for (size_t i = 0; i < host.size && size + 1 < sizeof(raw); i++)
        raw[size++] = (char)host.data[i];
    memcpy(ret_name, wire_router_text_copy(raw, fitting), strlen(raw) + 1);
}

void router_logins_note(struct router *router, struct router_connection *connection,
                        const struct acl_user *user, struct base_bytes password)
{
    char hash[ACL_HASH_SIZE + 1];
    struct router_users *users = router_users_of(router);
    connection->password_tag = tag_of(acl_password_hash(password, hash));
    if (!is_old(user, connection->password_tag))
        return;
    name_write(user, connection, users->old_login);
    users->old_login_us = router->now_us;
}

static void name_add(char names[ROUTER_OLD_LOGINS_SIZE], const char *name)
{
    size_t used = strlen(names), size = strlen(name);
    for (size_t at = 0; at + size <= used; at++) {
        if ((at == 0 || names[at - 1] == '/') && memcmp(names + at, name, size) == 0 &&
            (names[at + size] == '/' || names[at + size] == '\0'))
            return;
    }
    if (used + 1 + size >= ROUTER_OLD_LOGINS_SIZE)
        return;
    if (used > 0)
        names[used++] = '/';
    memcpy(names + used, name, size + 1);
}

Torc__Wire__OldLogins *router_logins_report(struct router *router)
{
    char name[ROUTER_OLD_LOGIN_SIZE];
    struct router_users *users = router_users_of(router);
    const struct access_record *record = router_courier_users(router->courier);
    Torc__Wire__OldLogins *report = &users->report;
    *report = (Torc__Wire__OldLogins)TORC__WIRE__OLD_LOGINS__INIT;
    users->old_logins[0] = '\0';
    for (const struct router_connection *at = router->connections; at != NULL; at = at->next) {
        if (at->login == ROUTER_LOGIN_MISSING || !is_old(at->user, at->password_tag))
            continue;
        report->connections++;
        name_write(at->user, at, name);
        name_add(users->old_logins, name);
    }
    /* The connections follow a new record only in the next turn. */
    if (record != NULL && users->serial == router_courier_users_serial(router->courier))
        report->users_version = record->version;
    report->names = users->old_logins;
    report->last_name = users->old_login;
    if (users->old_login[0] != '\0')
        report->last_age_ms = (router->now_us - users->old_login_us) / 1000;
    return report;
}
