/*
 * admin/data/backup/compare -- compares a key of a backup with the same key in a running cluster, for `restore --replace`.
 *
 * It reads no pages. So a collection that has some always counts as different.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_COMPARE_H
#define TORC_ADMIN_DATA_BACKUP_COMPARE_H

#include "admin/cli/text.h"
#include "admin/data/backup/archive.h"
#include "router/libtorc/driver/all_databases.h"

/* Returns the read whose result the next functions take. `record` is a string, or the first part of a collection. */
struct wire_op admin_compare_read(const struct admin_record *record);
bool admin_compare_is_same(const struct admin_record *record, const struct torc_result *found);
/* Returns a text such as `is "1", was a hash of 20 B`. */
struct admin_text admin_compare_text(const struct admin_record *record,
                                     const struct torc_result *found);

#endif /* TORC_ADMIN_DATA_BACKUP_COMPARE_H */
