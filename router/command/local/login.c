/*
 * router/command/local/login -- AUTH, and the same in HELLO.
 */
#include "lib/base/word.h"
#include "router/command/handlers.h"
#include "router/command/local/local.h"
#include "router/command/users/users.h"
#include "router/connection/account.h"

enum { FAILURE_PAUSE_US = 100 * 1000 };

BASE_COUNTER(router_stats, logins_failed, NULL, TOTAL, "logins",
             "Logins with a wrong name or password, or as a user who is switched off.");

static void fail(struct router_local *local, struct base_bytes name)
{
    struct router *router = local->router;
    struct router_connection *connection = local->connection;
    router->stats.logins_failed++;
    connection->paused_until_us = router->now_us + FAILURE_PAUSE_US;
    router_denials_add(router, connection,
                       &(struct router_denied){"auth", ROUTER_AT_TOP, local->args[0], name});
}

bool router_login(struct router_local *local, struct base_bytes name, struct base_bytes password)
{
    struct router *router = local->router;
    struct acl_user *user = router_users_find(router, name);
    bool admits = acl_user_admits(user, password), is_stored = router_users_are_stored(router);
    struct router_account *account = router_users_account(router, name);
    if (admits && !router_account_admits(account, local->connection)) {
        router_local_fail(local, ROUTER_USER_IS_FULL);
        return false;
    }
    if (is_stored) /* A name that no user has may be a password in the wrong place. */
        router_audit(
            router, local->connection,
            (struct router_audit){.type = admits ? ROUTER_AUDIT_LOGIN : ROUTER_AUDIT_DENIED,
                                  .user = user != NULL ? name : base_bytes_text(""),
                                  .action = "login",
                                  .outcome = admits         ? "ok"
                                             : user == NULL ? "unknown_user"
                                             : user->is_on  ? "wrong_password"
                                                            : "user_off"});
    if (is_stored && admits) {
        local->connection->login_us = router->now_us;
        router_login_set(router, local->connection, ROUTER_LOGIN_DONE, user);
        router_connection_set_account(router, local->connection, account);
        router_logins_note(router, local->connection, user, password);
    } else if (is_stored) {
        fail(local, name);
    }
    if (!admits)
        router_local_fail(local, "WRONGPASS invalid username-password pair or user is disabled.");
    return admits;
}

void router_local_auth(struct router_local *local)
{
    struct base_bytes name =
        local->arg_count == 2 ? base_bytes_text(ACL_DEFAULT_NAME) : local->args[1];
    if (local->arg_count > 3)
        router_local_fail(local, "ERR syntax error");
    else if (local->arg_count == 2 && router_users_find(local->router, name)->needs_no_password)
        router_local_fail(local,
                          "ERR AUTH <password> called without any password configured for the "
                          "default user. Are you sure your configuration is correct?");
    else if (router_login(local, name, local->args[local->arg_count - 1]))
        router_local_ok(local);
}

/* ---- SLOWLOG ---- */

static void hide_from(struct base_bytes *args, size_t arg_count, size_t first)
{
    for (size_t i = first; i < arg_count; i++)
        args[i] = base_bytes_text(ROUTER_HIDDEN);
}

void router_auth_hide_passwords(struct base_bytes *args, size_t arg_count)
{
    hide_from(args, arg_count, 1);
}

void router_hello_hide_passwords(struct base_bytes *args, size_t arg_count)
{
    for (size_t i = 2; i + 1 < arg_count; i++) {
        bool password = base_word_is(args[i], "AUTH");
        if (password)
            hide_from(args, i + 3 < arg_count ? i + 3 : arg_count, i + 1);
        i += password ? 2 : base_word_is(args[i], "SETNAME");
    }
}

void router_acl_hide_passwords(struct base_bytes *args, size_t arg_count)
{
    hide_from(args, arg_count, 2);
}

/* torc refuses all but the first. Tools for Redis send them anyway. */
static bool is_secret_parameter(struct base_bytes name)
{
    return base_word_is(name, "requirepass") || base_word_is(name, "masterauth") ||
           base_word_is(name, "tls-key-file-pass") ||
           base_word_is(name, "tls-client-key-file-pass");
}

void router_config_hide_passwords(struct base_bytes *args, size_t arg_count)
{
    for (size_t i = 2; i + 1 < arg_count; i++) {
        if (is_secret_parameter(args[i]))
            args[++i] = base_bytes_text(ROUTER_HIDDEN);
    }
}
