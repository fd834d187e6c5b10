/*
 * admin/data/backup/shift -- moves the expiries of a backup's records, for `restore --shift-expiries`.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SHIFT_H
#define TORC_ADMIN_DATA_BACKUP_SHIFT_H

#include "admin/data/backup/archive.h"

/* Returns the time of the backup as Unix time. 0: its manifest has no valid time. */
uint64_t admin_manifest_taken_ms(const struct admin_manifest *manifest);

/* Returns the record with all its expiries `by_ms` later. All parts of a collection need the same `by_ms`.
 * The value may be in `scratch` afterwards. */
struct admin_record admin_record_shift(const struct admin_record *record, uint64_t by_ms,
                                       struct base_builder *scratch);

#endif /* TORC_ADMIN_DATA_BACKUP_SHIFT_H */
