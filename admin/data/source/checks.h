/*
 * admin/data/source/checks -- examines a source before it is followed. It changes nothing there, and starts no
 * snapshot.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_CHECKS_H
#define TORC_ADMIN_DATA_SOURCE_CHECKS_H

#include <jansson.h>
#include <stdio.h>

#include "admin/cli/error.h"
#include "admin/data/source/address.h"
#include "lib/base/bytes.h"
#include "lib/base/status.h"

struct admin_source_checks {
    const struct admin_source *source;
    bool scans;              /* The import needs neither PSYNC nor a spool. */
    bool is_trial;           /* The copy may lack writes. */
    const char *spool_dir;   /* It need not exist yet. */
    uint64_t spool_size_max; /* 0: only the disk limits the spool. */
    uint64_t database_count; /* torc has so many. */
    /* Whether torc can apply a command. The name is in lower case: "set", "xgroup|create". */
    bool (*has_command)(struct base_bytes name);
    FILE *out;
    uint64_t other_spools; /* So many spools of other primaries share the disk. */
    /* Whether the import leaves a database out. NULL: the import leaves no key out. */
    bool (*is_excluded)(const void *context, uint64_t database);
    const void *context;
};

/*
 * Watches the source's writes for a second, and prints what it has found. Returns 0 if following may begin,
 * perhaps after warnings. Returns 1 if the source does not answer, and 2 if it cannot be followed as it is.
 *
 * Unless `ret_json` is NULL, it gets an object or NULL, which the caller releases: server, version, keys,
 * memory_bytes, write_bytes_per_second, spool_needed_bytes, spool_room_bytes, findings (code, stops, text).
 */
int admin_source_check(const struct admin_source_checks *checks, json_t **ret_json);

/* TORC_UNSUPPORTED: the source has no PSYNC for this user. Unless it returns TORC_OK, `error` says what is wrong. */
enum torc_status admin_source_psync_check(const struct admin_source *source,
                                          struct admin_error *error) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_SOURCE_CHECKS_H */
