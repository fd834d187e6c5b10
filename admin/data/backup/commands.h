/*
 * admin/data/backup/commands -- `backup` and `restore`. README.md says why a backup holds one instant.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_COMMANDS_H
#define TORC_ADMIN_DATA_BACKUP_COMMANDS_H

#include "admin/data/backup/archive.h"

int admin_backup_main(int argc, char **argv);

struct admin_point_wish { /* The arguments of `restore ARCHIVE --at TIME`. NULL or 0: not given. */
    const char *location, *at, *temp_dir;
    uint64_t point;
    bool is_partial;
};

enum { ADMIN_EXIT_PARTIAL = 3 }; /* The copy of a point lacks something. */

#define ADMIN_PARTIAL_OPTION(flag)                                                                 \
    {                                                                                              \
        "--partial", ADMIN_OPTION_FLAG, NULL,                                                      \
            "take the sound keys of a damaged point, and name the rest", &(flag), 0, 0             \
    }
#define ADMIN_LOST_FIELD_HELP                                                                      \
    "If the point is not whole: lost, with objects, vnodes, keys (counts) and the first 1,000 "    \
    "texts\n"

struct admin_point_id { /* A point of a history. Number 0: none. */
    uint64_t number, cut, time_ms;
};

/* admin/data/history uses this module, so it hands `restore` these steps. Each returns 0, or the exit status after it
 * has printed what is wrong. */
struct admin_point_source {
    /* For a command without a time: says what to do if the location is an archive. */
    int (*refuse_archive)(const char *location);
    int (*open)(const struct admin_point_wish *wish); /* It is called before any thread starts. */
    /* `unfinished` is the point in the cluster's loading mark. Sets the manifest's `cluster` and `taken`. */
    int (*choose)(struct admin_point_id unfinished, struct admin_point_id *ret_point,
                  struct admin_manifest *manifest);
    /* Makes a backup of it. With ADMIN_EXIT_PARTIAL it has made one too, and `fields` has what that lacks. */
    int (*copy)(json_t *fields, const char **ret_dir, struct admin_manifest *ret_manifest);
    /* As `read_newest` in users.h. It prints nothing. */
    bool (*read_newest_users)(struct access_record *record);
};

int admin_restore_run(int argc, char **argv, const struct admin_point_source *points);

#endif /* TORC_ADMIN_DATA_BACKUP_COMMANDS_H */
