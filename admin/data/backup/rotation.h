/*
 * admin/data/backup/rotation -- the directory of `backup --keep`: names each new backup, and deletes old ones.
 *
 * A backup is called like 000042-20260102T030405Z: a number that is higher than all before it, and the
 * time of its manifest. Only the number orders backups, so a wrong clock deletes no newer one.
 *
 * A backup is written under a hidden name, and gets that name again before it is deleted. So a process that
 * is killed leaves only whole backups under visible names, and the next one knows what to clean up.
 *
 * A bucket has neither locks nor renames. There a backup is written under its final name, with the time at which
 * the command began, and only its manifest shows that it is whole.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_ROTATION_H
#define TORC_ADMIN_DATA_BACKUP_ROTATION_H

#include <limits.h>

#include "admin/data/backup/archive.h"

struct admin_rotation {
    const char *parent;
    bool is_in_bucket;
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
 * Call it after admin_rotation_add, with the same manifest. Deletes that cluster's backups beyond the newest
 * `keep`, and appends their names to the array `deleted`. A directory neither counts nor is deleted if its name
 * does not fit its manifest, or if it has a file that no backup has.
 *
 * A backup with more than twice the keys or bytes of every newer one stays, and goes to the array `spared`:
 * it may be the last one from before somebody deleted data.
 *
 * In a script without --yes it deletes no backup, and fails if one is due. A refusal before the backup would leave
 * such a timer without any new one.
 */
bool admin_rotation_prune(struct admin_rotation *rotation, const struct admin_manifest *newest,
                          uint64_t keep, json_t *deleted, json_t *spared);
void admin_rotation_close(struct admin_rotation *rotation);

/* Warns of the backups of `cluster` that would be beyond the newest `keep` after one more backup. Also adds their
 * names to the array `deleted`. Writes no file. */
bool admin_rotation_preview(const char *parent, uint64_t keep, const char *cluster, json_t *deleted,
                            FILE *out);

/* Reads the manifest of the backup that an operator has named. If `dir` is the directory of a rotation, it lists
 * the backups there and fails. It never chooses one, since the newest may be from after an accident. If `dir`
 * is both, it takes the backup, and warns of those inside. */
bool admin_rotation_named_backup(const char *dir, struct admin_manifest *ret_manifest);

#endif /* TORC_ADMIN_DATA_BACKUP_ROTATION_H */
