/*
 * admin/install/rotate/folder -- the files of a rotation. A folder in the profile has the new secrets, copies of the
 * old ones, and the number of the last step that was taken. It exists until the rotation has ended.
 *
 * Functions that return an int return 0, or the exit status after they have printed what is wrong.
 */
#ifndef TORC_ADMIN_INSTALL_ROTATE_FOLDER_H
#define TORC_ADMIN_INSTALL_ROTATE_FOLDER_H

#include "lib/base/bytes.h"

enum { ADMIN_ROTATE_PATH_SIZE = 1024 };

struct admin_rotate_folder {
    const char *profile;
    char own[ADMIN_ROTATE_PATH_SIZE];
    unsigned taken; /* The number of steps. */
};

/* Locks the profile until the process exits, checks that it has the files of an invite, and reads `taken`.
 * It changes nothing. `name` is that of the rotation. */
int admin_rotate_folder_open(struct admin_rotate_folder *folder, const char *profile,
                             const char *name);
/* Call it before the first step. */
int admin_rotate_folder_make(const struct admin_rotate_folder *folder);
/* Counts a step. After the last one, deletes the folder. */
int admin_rotate_folder_advance(struct admin_rotate_folder *folder, bool is_last);

/* These replace a file whole. Only its owner can read it, unless it is a certificate. */
int admin_rotate_write(const char *dir, const char *name, struct base_bytes content);
int admin_rotate_copy(const char *from_dir, const char *from, const char *dir, const char *name);
/* Copies a file of the profile to old-NAME in the folder, if the profile has it. */
int admin_rotate_keep_old(const struct admin_rotate_folder *folder, const char *name);

#endif /* TORC_ADMIN_INSTALL_ROTATE_FOLDER_H */
