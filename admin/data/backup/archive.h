/*
 * admin/data/backup/archive -- writes and reads a backup. Its `dir` is a directory or s3://BUCKET/PREFIX. README.md has
 * the format.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_ARCHIVE_H
#define TORC_ADMIN_DATA_BACKUP_ARCHIVE_H

#include <jansson.h>

#include "lib/access/record.h"
#include "admin/data/backup/archive_bucket.h"
#include "admin/data/points/settings.h"
#include "lib/base/builder.h"
#include "lib/base/bytes.h"

/* The name that a file of spool.h has for a moment. */
#define ADMIN_ARCHIVE_SPOOL ".spool"

/* A string, or a part of a collection (parts.h). The parts of a collection follow each other. */
struct admin_record {
    struct base_bytes key, value;
    uint64_t expiry_ms; /* Unix time. 0: none. */
    bool is_collection;
    bool continues, has_more; /* The record before, and the next one, have the same key. */
};

/* Takes one record, which is borrowed. False ends the walk. */
typedef bool (*admin_record_taker)(void *context, const struct admin_record *record);

struct admin_manifest {
    int format;
    char cluster[33], taken[32];    /* The cluster's id, and the time as "2026-01-02T03:04:05Z". */
    uint64_t keys, bytes, checksum; /* These describe the file of keys. */
    uint64_t users, users_checksum; /* These describe the file of users. 0 users: there is none. */
    uint64_t collections;           /* So many of the keys are no strings. */
    uint64_t timed_hashes;          /* So many of those have fields with an expiry. */
    uint64_t extended_streams; /* So many of those are extended streams (lib/collection/head.h). */
    uint64_t long_strings;     /* So many of those are long strings. */
    uint64_t code_rows;        /* Rows of scripts and functions. They are no keys. */
    char folder
        [ADMIN_BUCKET_FOLDER_SIZE]; /* The folder of the objects. "": the backup has whole files. */
    struct admin_saved_settings settings;
};

json_t *admin_manifest_json(const struct admin_manifest *manifest);

/* ---- Writing ---- */

struct admin_archive {
    const char *dir;
    int dir_fd;
    FILE *file;
    struct admin_upload upload; /* Instead of those two, if it has `objects`. */
    struct base_builder block;
    struct admin_manifest manifest; /* The caller sets `cluster`, `taken` and `settings`. */
    bool is_finished;
};

/* The directory must be missing, empty, or left by a backup that did not finish. Close the archive in any case. */
bool admin_archive_create(struct admin_archive *archive, const char *dir);
/* Whether admin_archive_create would refuse what is in `dir`. In a bucket, it sees only a finished backup. */
bool admin_archive_is_occupied(const char *dir);
/* While the archive waits for a bucket, it calls the function as admin/data/objects/objects.h says. */
void admin_archive_set_cancel(struct admin_archive *archive, bool (*is_cancelled)(void *context),
                              void *context);
/* Writes and syncs the users of the record, if it has some. Call it before the first key is added. */
bool admin_archive_set_users(struct admin_archive *archive, const struct access_record *record);
bool admin_archive_add(struct admin_archive *archive, const struct admin_record *record);
/* Syncs the keys and reads all back from the disk. Only then writes the manifest. */
bool admin_archive_finish(struct admin_archive *archive);
/* Deletes the files unless the archive was finished. */
void admin_archive_close(struct admin_archive *archive);

/* ---- Deleting from a directory ---- */

/* False, without a message: `dir` is a link or no directory, or has something that no backup has. */
bool admin_archive_has_only_its_files(const char *dir);
/* Whether the path has the name of a backup's file, and lies beside a manifest. */
bool admin_archive_owns(const char *path);
/* Deletes the files of a backup, finished or not, and then `dir`, which may be missing. Follows no link. */
bool admin_archive_delete(const char *dir);

/* ---- Reading ---- */

/* Whether `dir` has a manifest, good or bad. Prints nothing. */
bool admin_archive_exists(const char *dir);
bool admin_archive_manifest(const char *dir, struct admin_manifest *ret_manifest);
/* Replaces `record` by the users of the backup, if it has some. */
bool admin_archive_users(const char *dir, const struct admin_manifest *manifest,
                         struct access_record *record);
/* Checks every byte, and gives each record to `take` (or NULL). Shows its progress under `label`. */
bool admin_archive_read(const char *dir, const struct admin_manifest *manifest, const char *label,
                        admin_record_taker take, void *context);

#endif /* TORC_ADMIN_DATA_BACKUP_ARCHIVE_H */
