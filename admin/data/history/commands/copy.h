/*
 * admin/data/history/commands/copy -- what `history extract` and `restore --at` share: the copy of a point as a backup.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H
#define TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H

#include "admin/data/backup/commands.h"
#include "admin/data/history/commands/source.h"

struct admin_history_copying {
    const char *dir, *temp_dir;
    bool is_partial; /* Damaged and missing objects cost only the keys that need them. */
    json_t *fields;  /* For --json. It gets "lost". */
};

/* Checks the room in `temp_dir`, and writes the complete point into the new backup `dir`. Returns the exit status.
 * ADMIN_EXIT_PARTIAL: the backup is finished, and the function has printed what it lacks. */
int admin_history_copy(struct admin_history_source *source, const struct admin_history_head *head,
                       const struct admin_history_copying *how,
                       struct admin_manifest *ret_manifest);

#endif /* TORC_ADMIN_DATA_HISTORY_COMMANDS_COPY_H */
