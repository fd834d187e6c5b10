/*
 * admin/data/backup/metrics -- writes the time of the last good backup to a file in Prometheus's text format,
 * for the textfile collector of node_exporter (docs/understand/history.md#the-age-of-a-backup). A reader sees the old
 * file or the new one, and never a part.
 *
 * `dir` becomes a label. Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_METRICS_H
#define TORC_ADMIN_DATA_BACKUP_METRICS_H

#include <stdint.h>

/* Makes the file with the time 0 if it is missing, so that an alert notices when no backup ever succeeds. */
bool admin_backup_metrics_begin(const char *path, const char *dir);
/* Replaces the file. `taken_s` is the Unix time of the backup's instant. */
bool admin_backup_metrics_write(const char *path, const char *dir, int64_t taken_s);

#endif /* TORC_ADMIN_DATA_BACKUP_METRICS_H */
