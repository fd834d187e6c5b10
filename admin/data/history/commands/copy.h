/*
 * admin/data/history/commands/copy -- what `history extract` and `restore --at` share: the copy of a point as a backup.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H

#include "admin/data/backup/archive.h"
#include "admin/data/history/commands/source.h"

/* Returns the directory for temporary files if no option names one. */
const char *admin_history_temp_dir(void);

/* Checks the room in `temp_dir`, and writes the complete point into the new backup `dir`. Returns the exit status. */
int admin_history_copy(struct admin_history_source *source, const struct admin_history_head *head,
                       const char *dir, const char *temp_dir, struct admin_manifest *ret_manifest);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H */
