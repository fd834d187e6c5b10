/*
 * admin/backup/rotation -- the directory of `backup --keep`: names each new backup, and deletes old ones.
 *
 * A backup is called like 000042-20260102T030405Z: a number that is higher than all before it, and the
 * time of its manifest. Only the number orders backups, so a wrong clock deletes no newer one.
 *
 * A backup is written under a hidden name, and gets that name again before it is deleted. So a process that
 * is killed leaves only whole backups under visible names, and the next one knows what to clean up.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_BACKUP_ROTATION_H
#define TORC_ADMIN_BACKUP_ROTATION_H

#include <limits.h>

#include "admin/backup/archive.h"

struct admin_rotation {
    const char *parent;
    int parent_fd, lock_fd;
    char unfinished[PATH_MAX]; /* The caller writes the new backup to this directory. */
    char newest[PATH_MAX];     /* admin_rotation_add has moved the backup here. */
};

/* Makes `parent` if it is missing, locks it, and deletes what a killed process has left. Borrows `parent`.
 * Close the rotation in any case. */
bool admin_rotation_open(struct admin_rotation *rotation, const char *parent);
/* Gives the finished backup in `unfinished` its name, and syncs that. */
bool admin_rotation_add(struct admin_rotation *rotation, const struct admin_manifest *manifest);
/*
 * Call it after admin_rotation_add. Deletes the backups of `cluster` beyond the newest `keep`, and appends
 * their names to the array `deleted`. A directory neither counts nor is deleted if its name does not fit its
 * manifest, or if it has a file that no backup has.
 */
bool admin_rotation_prune(struct admin_rotation *rotation, const char *cluster, uint64_t keep,
                          json_t *deleted);
void admin_rotation_close(struct admin_rotation *rotation);

#endif /* TORC_ADMIN_BACKUP_ROTATION_H */
