/*
 * admin/data/backup/users -- gives a cluster the users of a backup. Unless asked, it does so only for a new cluster,
 * since any other may have revoked them. The user `default` is special: it never becomes more open than it was, and
 * it keeps the password of the profile.
 *
 * The functions return 0, or the exit status after they have printed what is wrong. `map` may be NULL, if no
 * node answers.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_USERS_H
#define TORC_ADMIN_DATA_BACKUP_USERS_H

#include "admin/data/backup/archive.h"
#include "ring/cluster/map.h"

struct admin_backup_users {
    const char *dir;
    const struct admin_manifest *manifest;
    bool replaces; /* The operator wants the backup's users and passwords in any case. */
    /* Replaces the record by a newer one of the same source. False: it cannot. NULL: there is none. */
    bool (*read_newest)(struct access_record *record);
};

/* Prints what would change, and who would be locked out. */
int admin_backup_users_describe(const struct admin_backup_users *wish,
                                const struct cluster_map *map, FILE *out);
int admin_backup_users_restore(const struct admin_backup_users *wish,
                               const struct cluster_map *map);
/* Replaces the users by those of a point, as access_record_encode writes them. No bytes: there are none. */
int admin_backup_users_replace(struct base_bytes record, const struct cluster_map *map);

#endif /* TORC_ADMIN_DATA_BACKUP_USERS_H */
