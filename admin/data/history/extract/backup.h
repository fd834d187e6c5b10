/*
 * admin/data/history/extract/backup -- writes a complete point as an ordinary backup.
 */
#ifndef TORC_ADMIN_DATA_HISTORY_EXTRACT_BACKUP_H
#define TORC_ADMIN_DATA_HISTORY_EXTRACT_BACKUP_H

#include "admin/data/backup/archive.h"
#include "admin/data/history/extract/merge.h"

/* Sets `cluster` and `taken`. */
void admin_history_manifest_begin(const struct admin_history_head *head,
                                  struct admin_manifest *manifest);

/* Fills a backup that was just created, and finishes it. The same point always gives the same bytes. The statuses
 * are those of admin_history_merge.
 *
 * A collection that is unfinished or damaged is left out, and `losses` gets its name. `salvage` is NULL, or has given
 * the state. Without a `backup`, the function only finds out what a backup would lack. */
enum torc_status admin_history_backup_write(struct admin_history_reader *reader,
                                            const struct admin_history_state *state,
                                            const struct admin_workspace *space,
                                            struct admin_history_salvage *salvage,
                                            struct admin_history_losses *losses,
                                            struct admin_archive *backup) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_HISTORY_EXTRACT_BACKUP_H */
