/*
 * admin/install/rotate/passwords -- gives each user that has a password a new one. A password is *old* if any user had
 * it when the rotation began.
 *
 * A new password is the SHA-256 of a random seed and the user's name. So a step that is repeated arrives at the
 * same passwords. The functions return 0, or 1 after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_PASSWORDS_H
#define TORC_ADMIN_INSTALL_ROTATE_PASSWORDS_H

#include "admin/install/rotate/rotation.h"

/* Stores the seed and the old hashes in the rotation's folder, unless they are there. */
int admin_passwords_begin(const struct admin_rotate *rotation);
/* Adds the new passwords beside the old ones, and writes the profile's files `password` and `passwords`. */
int admin_passwords_add(struct admin_rotate *rotation);
/* Removes the old passwords. */
int admin_passwords_retire(struct admin_rotate *rotation);

/* Print the names of the users that have an old password, and of those with one that is not the new one.
 * `title` comes before the first name. */
int admin_passwords_print_old(const struct admin_rotate *rotation, const char *title);
int admin_passwords_print_foreign(const struct admin_rotate *rotation, const char *title);

#endif /* TORC_ADMIN_INSTALL_ROTATE_PASSWORDS_H */
