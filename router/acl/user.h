/*
 * router/acl/user -- a user of Redis clients: whether it may log in, its passwords and its selectors.
 *
 * A user is made from its stored text, and never changes. acl_rules_apply makes the next text. The text is that of
 * ACL LIST behind the name. It may begin with the word "born=N": the version of the access record that created
 * the user. So a router that missed a deletion can tell a new user from the old one of the same name.
 */
#ifndef TORC_ROUTER_ACL_USER_H
#define TORC_ROUTER_ACL_USER_H

#include "router/acl/selector.h"

enum {
    ACL_NAME_SIZE_MAX = 256,
    ACL_TEXT_SIZE_MAX = 16 * 1024,
    ACL_RULES_MAX = 4096,   /* In one change. Each is compared with the earlier ones. */
    ACL_SELECTORS_MAX = 64, /* Beside the first, which has no parentheses. */
};

#define ACL_DEFAULT_NAME "default"
/* The user `default`, if it is not stored. */
#define ACL_DEFAULT_TEXT "on nopass ~* &* +@all"

/* Redis checks payloads of RESTORE by these flags. torc always does, and only keeps them. */
enum acl_sanitize { ACL_SANITIZE_UNSET, ACL_SANITIZE, ACL_SANITIZE_SKIP };

/* These limits hold for all clients of a user together. The last two are per second. */
enum acl_limit { ACL_CONNECTIONS, ACL_COMMANDS, ACL_BYTES, ACL_LIMIT_COUNT };

/* Open for reading. */
struct acl_user {
    const struct base_allocator *allocator;
    size_t reference_count;
    struct base_builder name, text;
    uint64_t born;
    /* A newer version has stored a rule that this one does not know. So the user is off and may do nothing. */
    bool is_unreadable;
    bool is_on, needs_no_password;
    enum acl_sanitize sanitize;
    uint64_t limits[ACL_LIMIT_COUNT]; /* 0: none. */
    struct acl_list passwords;        /* Hashes. */
    struct acl_selector *selectors;   /* At least one. */
    size_t selector_count, selector_capacity;
};

/* Takes any text. The caller has one reference. */
struct acl_user *acl_user_new(const struct base_allocator *allocator, struct base_bytes name,
                              struct base_bytes text);
/* Both take NULL. The last release frees the user. */
struct acl_user *acl_user_hold(struct acl_user *user);
void acl_user_release(struct acl_user *user);

bool acl_name_is_default(struct base_bytes name);
/* Returns NULL, or why no user can have this name. */
const char *acl_name_flaw(struct base_bytes name);

/* Whether this is `default` with the text that it has if it is not stored. Delete such a user instead of storing
 * it: a cluster without stored users checks nothing. Other texts may mean the same, and are stored, so that
 * ACL LIST shows them. So use acl_user_is_open to learn whether a user is open. */
bool acl_user_is_implied(struct base_bytes name, struct base_bytes text);
/* Whether a selector of this stored text lacks a database. */
bool acl_text_limits_databases(struct base_bytes text);
/* The feature level that a cluster needs to store this text, or 0. A router of 0.23.2 cannot read rules on databases
 * or limits, and would deny such a user everything. */
uint32_t acl_text_level_for_previous_release(struct base_bytes text);
/* Returns NULL, or why these are too many rules for one change. */
const char *acl_rules_size_flaw(const struct base_bytes *rules, size_t count);

struct acl_change {
    struct base_bytes text; /* The user's stored text. Empty: the user is new. */
    uint64_t born;          /* 0: it stays as the text has it. */
    const struct base_bytes *rules;
    size_t rule_count;
    enum acl_origin origin; /* The source of the rules. */
};
/* Applies rules as ACL SETUSER does, and appends the user's next stored text to `out`. False: a rule is wrong,
 * and the reason was appended instead. It may quote the rule, but never a password. */
bool acl_rules_apply(const struct acl_change *change, struct base_builder *out);

/* Appends the line of ACL LIST, without a line end. */
void acl_user_write(const struct acl_user *user, struct base_builder *out);
/* Appends the rules for the user's limits, each with a space behind it. */
void acl_user_write_limits(const struct acl_user *user, struct base_builder *out);
bool acl_user_is_limited(const struct acl_user *user);
/* Lists the flags of ACL GETUSER. Returns their number. */
size_t acl_user_flags(const struct acl_user *user, const char *ret_flags[3]);

/* Whether the user may log in with this password. NULL: there is no such user; that takes as long. */
bool acl_user_admits(const struct acl_user *user, struct base_bytes password);
/* Whether any password will do for a login. */
bool acl_user_is_open(const struct acl_user *user);
/* Whether a client that knows no password might do more as `next` than as `present`. */
bool acl_user_opens_more(const struct acl_user *next, const struct acl_user *present);
/* Whether every login that `present` admits works for `next` too. */
bool acl_user_keeps_logins(const struct acl_user *next, const struct acl_user *present);
/* Whether `next` surely may do all that `present` may. */
bool acl_user_keeps_rights(const struct acl_user *next, const struct acl_user *present);
struct acl_verdict acl_user_check(const struct acl_user *user, const struct acl_request *request);
bool acl_user_has_channel(const struct acl_user *user, struct base_bytes name, bool is_pattern);

#endif /* TORC_ROUTER_ACL_USER_H */
