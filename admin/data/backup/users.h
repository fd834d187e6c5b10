/*
 * admin/data/backup/users -- replaces the users of a cluster by those of a backup. The user `default` is special:
 * it never becomes more open than it was, and it keeps the password of the profile.
 *
 * The functions return 0, or the exit status after they have printed what is wrong. `map` may be NULL, if no
 * node answers.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_USERS_H
#define TORC_ADMIN_DATA_BACKUP_USERS_H

#include "admin/data/backup/archive.h"
#include "lib/wire/torc.pb-c.h"

/* Prints what would change, and who would be locked out. */
int admin_backup_users_describe(const char *dir, const struct admin_manifest *manifest,
                                const Torc__Wire__Map *map, FILE *out);
int admin_backup_users_restore(const char *dir, const struct admin_manifest *manifest,
                               const Torc__Wire__Map *map);
/* The same with the users of a point, as access_record_encode writes them. No bytes: there are none. */
int admin_backup_users_replace(struct base_bytes record, const Torc__Wire__Map *map);

#endif /* TORC_ADMIN_DATA_BACKUP_USERS_H */
