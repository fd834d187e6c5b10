/*
 * admin/configure/user/users -- the users of a cluster as a command has read them, and its change to them.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_CONFIGURE_USER_USERS_H
#define TORC_ADMIN_CONFIGURE_USER_USERS_H

#include <jansson.h>

#include "lib/access/record.h"
#include "ring/cluster/map.h"
#include "router/acl/user.h"
#include "admin/client/target.h"
#include "lib/base/text.h"

struct admin_users {
    struct admin_target target;
    struct cluster_map *map;
    struct access_record record;
    struct acl_list set_names, set_texts, deleted; /* The change. */
};

/* Close them in any case. */
int admin_users_open(struct admin_users *users, const struct admin_target_options *where);
void admin_users_close(struct admin_users *users);

/* The stored text of a user. Empty: there is no such user. `default` always exists. */
struct base_bytes admin_users_text(const struct admin_users *users, struct base_bytes name);

/* Both add to the change, and copy their arguments. */
void admin_users_set(struct admin_users *users, struct base_bytes name, struct base_bytes text);
void admin_users_delete(struct admin_users *users, struct base_bytes name);
/* Names the harm that the planned change does (admin/cli/frame.h). */
void admin_users_warn(const struct admin_users *users);
/* Makes the change from users->record. */
typedef int admin_users_plan(struct admin_users *users, void *context);
/* Stores what `plan` makes. If another command changes the record first, it plans again. */
int admin_users_change(struct admin_users *users, admin_users_plan *plan, void *context);

/* Reads the text of a file, or of standard input for "-". For values, it warns if the bytes begin with a byte
 * order mark: a client that sends the file's bytes as its password is then refused. */
int admin_users_file(const char *path, size_t size_max, enum base_text_kind kind,
                     struct base_builder *out);
/* Prints the user as a line of an ACL file. Control bytes become \xNN. */
void admin_user_print(struct base_bytes name, struct base_bytes text);
/* Returns {name, rules}. Backslashes and all bytes outside printable ASCII become \xNN. */
json_t *admin_user_json(struct base_bytes name, struct base_bytes text);

#endif /* TORC_ADMIN_CONFIGURE_USER_USERS_H */
