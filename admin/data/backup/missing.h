/*
 * admin/data/backup/missing -- `restore --missing`: brings the keys of a backup back that a running cluster lacks.
 * `restore --replace` also brings back those that have changed.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_MISSING_H
#define TORC_ADMIN_DATA_BACKUP_MISSING_H

#include "admin/data/backup/archive.h"
#include "admin/client/view.h"

#define ADMIN_NO_DATABASE UINT64_MAX

struct admin_missing_wish {
    const char *dir;
    const struct admin_manifest *manifest;
    json_t *fields;              /* Further fields for --json: `settings`, and those of a point. */
    struct admin_texts patterns; /* A key has to match one of them, if there are any. */
    uint64_t database, into;     /* ADMIN_NO_DATABASE: all databases; each into itself. */
    uint64_t taken_ms, shift_ms;
    uint64_t keys_per_second; /* 0: no limit. */
    const char *log;          /* NULL: none. */
    bool replaces;
    bool lacks_keys; /* The backup is a partial copy of a point. */
};

/* Returns the exit status. */
int admin_missing_restore(const struct admin_missing_wish *wish, struct admin_view *view);

#endif /* TORC_ADMIN_DATA_BACKUP_MISSING_H */
