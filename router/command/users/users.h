/*
 * router/command/users/users -- the users that a router admits (docs/run/security.md#users-of-redis-clients).
 *
 *     users.c    makes them from the courier's copy of the access record, and closes clients that lose rights
 *     guard.c    checks commands
 *     change.c   ACL SETUSER, ACL DELUSER and CONFIG SET requirepass
 *     denials.c  keeps the entries of ACL LOG
 *     logins.c   finds the clients that still use an old password
 *     shares.c   tells the other routers and the nodes what users use
 *     audit.c    hands records to the audit log
 *     lookup.c   finds users and the numbers of commands
 *
 * AUTH and the subcommands of ACL that only read are in ../local/.
 */
#ifndef TORC_ROUTER_COMMAND_USERS_USERS_H
#define TORC_ROUTER_COMMAND_USERS_USERS_H

#include "router/acl/user.h"
#include "router/command/command_int.h"

/* Clients see this in place of a password. */
#define ROUTER_HIDDEN       "(redacted)"
#define ROUTER_USER_IS_FULL "ERR max number of clients reached for this user"
#define ROUTER_USERS_UNKNOWN                                                                       \
    "LOADING this router does not know yet whether the cluster has users; see its log"

enum { ROUTER_OLD_LOGIN_SIZE = 64, ROUTER_OLD_LOGINS_SIZE = 92 }; /* The texts of OldLogins. */
enum { ROUTER_DENIALS_MAX = 4096 };                               /* The highest acllog-max-len. */

struct router_users {
    uint64_t serial;       /* The courier's, when the list was made. */
    bool has_denied_calls; /* See router_courier_obey_users. */
    /* Ascending by name. It has `default` even if that is not stored. */
    struct acl_user **list;
    struct router_account **accounts; /* One for each. */
    bool are_limited;                 /* Some user has a limit. */
    uint64_t measured_us, shared_us;  /* shares.c */
    uint64_t reported_us;
    size_t count;
    uint16_t *commands; /* The number in router/acl/command.h for each row of the table. */
    /* By these numbers: the commands that show what a key holds, and those that only tell of it, as STRLEN. */
    bool shows_key[ACL_COMMAND_COUNT], tells_of_key[ACL_COMMAND_COUNT];

    struct router_change *first_change, *last_change; /* change.c. Only the first is under way. */

    struct router_denial **denials; /* denials.c. The newest first. */
    size_t denial_count, denial_capacity, denials_max;
    uint64_t next_denial_id;

    /* logins.c: the last login with an old password, and the memory of the last report. */
    char old_login[ROUTER_OLD_LOGIN_SIZE], old_logins[ROUTER_OLD_LOGINS_SIZE];
    uint64_t old_login_us;
    Torc__Wire__OldLogins report;
};

static inline struct router_users *router_users_of(const struct router *router)
{
    return router->command_state->users;
}

static inline bool router_users_are_known(const struct router *router)
{
    return router->first_login != ROUTER_LOGIN_UNDECIDED;
}

static inline bool router_users_are_stored(const struct router *router)
{
    return router->default_user != NULL;
}

static inline struct base_bytes router_users_name(const struct acl_user *user)
{
    return base_builder_bytes(&user->name);
}

/* ---- users.c ---- */

void router_users_init(struct router *router);
/* After the connections are freed. */
void router_users_fini(struct router *router);
/* Call it before any command of a turn runs: the router may have been stalled past its lease. */
void router_users_begin_turn(struct router *router);
/* Takes new users from the courier. Call it before the turn's commands are settled. True: they may have changed. */
bool router_users_turn(struct router *router);
/* Closes a client that has lost a right. `why` is for the audit. */
void router_users_expel(struct router *router, struct router_connection *connection,
                        const char *why);

/* ---- lookup.c ---- */

/* NULL: there is none. Valid until the next router_users_turn. */
struct acl_user *router_users_find(const struct router *router, struct base_bytes name);
/* The same for the user's account. */
struct router_account *router_users_account(const struct router *router, struct base_bytes name);
/* The command's number in router/acl/command.h. */
size_t router_users_command(const struct router *router, const struct router_command *command);

/* ---- logins.c ---- */

/* Call it after a login, so that the router can later tell which of the user's passwords the client has. */
void router_logins_note(struct router *router, struct router_connection *connection,
                        const struct acl_user *user, struct base_bytes password);
/* Valid until the next call. */
Torc__Wire__OldLogins *router_logins_report(struct router *router);

/* ---- shares.c ---- */

/* Call it after the turn's commands. Returns when the next turn is due. */
uint64_t router_shares_send(struct router *router);
/* Sends the report with the users that use most, as router_courier_report does. */
size_t router_shares_report(struct router *router, Torc__Wire__RouterReport *report);
void router_shares_take(struct router *router, const struct router_remote *message);

/* ---- audit.c ---- */

/* Fills in the client, and hands the record to the driver's audit log. */
void router_audit(const struct router *router, const struct router_connection *connection,
                  struct router_audit record);
/* Audits a command that deletes or replaces whole databases or code, with or without users. `user` NULL: the
 * connection's. The record comes at the start, since a command that fails or times out may have had its effect. */
void router_audit_deletion(const struct router *router, const struct router_connection *connection,
                           const struct acl_user *user, const struct router_command *command,
                           struct base_bytes object);

/* ---- guard.c ---- */

/* Where a command is run, in the words of ACL LOG. */
enum router_context { ROUTER_AT_TOP, ROUTER_IN_MULTI, ROUTER_IN_SCRIPT };

struct router_words {
    const struct router_command *command; /* The number of words fits it. */
    const struct base_bytes *args;
    size_t arg_count;
};

/* Fills shows_key and tells_of_key from the table of commands. */
void router_guard_init(struct router *router);
/* Whether any command lets the connection's user read the key. The type is router_may_read. */
bool router_guard_may_read(const struct router *router, const struct router_connection *connection,
                           uint8_t database, struct base_bytes name);

/* `database` is the one that the command runs in. Has no side effect. */
struct acl_verdict router_guard_judge(const struct router *router, const struct acl_user *user,
                                      const struct router_words *words, uint8_t database);
/* The same, and records a denial. `user` NULL: no users are stored, so all is allowed. */
enum acl_denial router_guard_check(struct router *router,
                                   const struct router_connection *connection,
                                   const struct acl_user *user, const struct router_words *words,
                                   uint8_t database, enum router_context context);
/* Whether a quota refuses the command. Then it appends the error to router->scratch. `begins_script`: it is the first write
 * of a script. Later ones are not refused, so a script that deletes first could fill the database without end. */
bool router_guard_finds_quota(struct router *router, const struct router_words *words,
                              uint8_t database, bool begins_script);
/* Whether this is a SORT that must take no patterns. A pattern may read any key, and one selector has to allow
 * that together with the rest of the command. `user` may be NULL. */
bool router_guard_hides_keys(const struct router *router, const struct acl_user *user,
                             const struct router_words *words, uint8_t database);
/* Whether the command must not run while the users are unknown. Commands on keys need not wait here: the
 * courier sends none of that time (router/courier/users.h). */
bool router_guard_needs_users(const struct router_words *words);
/* Whether the command is a CONFIG SET that names the parameter; or one of the whole cluster. */
bool router_configures(const struct router_words *words, const char *parameter);
bool router_configures_cluster(const struct router_words *words);
/* Whether the command must not be in a transaction. A change cannot be part of a commit, and one EXEC could
 * try any number of passwords without a pause. */
bool router_guard_bars_from_multi(const struct router *router, const struct router_words *words);

enum router_entry {
    ROUTER_ENTERS,
    ROUTER_WAITS_OUTSIDE, /* The connection waits, or is closed. */
    ROUTER_TURNED_AWAY,   /* The error is in router->scratch. */
};
/* Decides about a client's next command, while router->is_guarded. `command` NULL: it is unknown or
 * malformed, and only gets an error. */
enum router_entry router_guard_enter(struct router *router, struct router_connection *connection,
                                     const struct router_command *command);

/* ---- change.c ---- */

router_begin_function router_configure_cluster_begin;
/* Ends the change under way if it has a result, and begins the next. */
void router_changes_turn(struct router *router);
/* Whether the change under way is one of this connection. */
bool router_change_is_of(const struct router *router, const struct router_connection *connection);

/* ---- denials.c ---- */

/* An entry of ACL LOG. */
struct router_denial {
    uint64_t count, last_us;
    uint64_t id, first_unix_ms, last_unix_us;
    const char *reason;
    enum router_context context;
    struct base_builder object, user, client;
};

struct router_denied {
    const char *reason; /* "database", "command", "key", "channel" or "auth". */
    enum router_context context;
    struct base_bytes object, user;
};
void router_denials_add(struct router *router, const struct router_connection *connection,
                        const struct router_denied *denied);
/* Keeps the newest `count`. */
void router_denials_trim(struct router *router, size_t count);

#endif /* TORC_ROUTER_COMMAND_USERS_USERS_H */
