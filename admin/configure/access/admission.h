/*
 * admin/configure/access/admission -- makes the one change of the access record that opens a new cluster: it adds the
 * router's key together with the password of `default`, so that no router ever serves without the password.
 * For `init --profile` and `dev up --secure`.
 */
#ifndef TORC_ADMIN_CONFIGURE_ACCESS_ADMISSION_H
#define TORC_ADMIN_CONFIGURE_ACCESS_ADMISSION_H

#include <stdio.h>

#include "admin/client/changes.h"
#include "lib/access/record.h"
#include "lib/base/builder.h"
#include "lib/net/key.h"

enum { ADMIN_PASSWORD_SIZE = 256, ADMIN_ADMISSION_KEYS_MAX = 2 };

struct admin_admission { /* It points into itself. */
    struct admin_access_edit edit;
    struct access_user password_user;
    const struct access_record *record;
    struct access_key keys[ADMIN_ADMISSION_KEYS_MAX];
    struct base_builder rules;
};

/* Begins an empty change for this version of the record, which it borrows. */
void admin_admission_init(struct admin_admission *plan, const struct access_record *record);
void admin_admission_fini(struct admin_admission *plan);

/* Adds the key under the name of its role, with a number if that name is taken. Returns the name, or NULL if
 * the record has the key already. */
const char *admin_admission_add_key(struct admin_admission *plan, const struct net_key *key,
                                    enum access_role role);
/* Whether the key has a name that admin_admission_add_key gives to a router's or an admin's key. */
bool admin_admission_has_named(const struct access_key *key);
/* Gives `default` this password alone. Returns 0, or 1 after it has printed what is wrong. */
int admin_admission_set_password(struct admin_admission *plan, const char *password);

/* Reads the first line of the file. False: it is missing, empty or unreadable. */
bool admin_password_read(const char *path, char ret_password[ADMIN_PASSWORD_SIZE]);
/* Returns 0, or 2 after it has printed why the file, which exists, is unreadable. Call it before any change, or
 * such a file would pass for a missing one. */
int admin_password_check(const char *path);
/* Prints the beginning of a shell command with which redis-cli reaches a router, without host and port. */
void admin_admission_print_client(const char *password_path, const char *authority_path, FILE *out);

#endif /* TORC_ADMIN_CONFIGURE_ACCESS_ADMISSION_H */
