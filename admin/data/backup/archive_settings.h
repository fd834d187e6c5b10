/*
 * admin/data/backup/archive_settings -- the fields `settings` and `settings_checksum` of a backup's manifest.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_ARCHIVE_SETTINGS_H
#define TORC_ADMIN_DATA_BACKUP_ARCHIVE_SETTINGS_H

#include <jansson.h>

#include "admin/data/points/settings.h"

/* Adds no field if nothing was saved. */
void admin_archive_settings_write(const struct admin_saved_settings *saved, json_t *manifest);
/* False: the fields are damaged. A manifest without both fields has saved nothing. */
bool admin_archive_settings_read(const json_t *manifest, struct admin_saved_settings *saved);

#endif /* TORC_ADMIN_DATA_BACKUP_ARCHIVE_SETTINGS_H */
