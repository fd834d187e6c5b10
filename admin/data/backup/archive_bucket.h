/*
 * admin/data/backup/archive_bucket -- keeps the files of a backup as objects. README.md has their names, and says why
 * writers need no lock.
 *
 * Functions that return false or NULL have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_ARCHIVE_BUCKET_H
#define TORC_ADMIN_DATA_BACKUP_ARCHIVE_BUCKET_H

#include "admin/data/objects/objects.h"

#define ADMIN_ARCHIVE_KEYS     "keys.torc"
#define ADMIN_ARCHIVE_USERS    "users.torc"
#define ADMIN_ARCHIVE_MANIFEST "backup.json"

enum {
    ADMIN_BUCKET_FOLDER_SIZE = 17, /* 16 hexadecimal digits. */
    ADMIN_BUCKET_PIECE_SIZE =
        16 << 20, /* Only the last piece is shorter. This size is part of the format. */
};

struct admin_objects *admin_bucket_open(const char *location);
/* Reads one object. */
bool admin_bucket_get(const char *location, const char *name, struct base_builder *bytes);

enum admin_bucket_state {
    ADMIN_BUCKET_UNREADABLE, /* The reason is printed. */
    ADMIN_BUCKET_FOREIGN,    /* It has an object that no backup has. */
    ADMIN_BUCKET_EMPTY,
    ADMIN_BUCKET_UNFINISHED, /* It has no manifest. Its writer may still run. */
    ADMIN_BUCKET_FINISHED,
    ADMIN_BUCKET_HALF_DELETED,
};

enum admin_bucket_state admin_bucket_state(const char *location);
/* Deletes a backup that was seen in one of the last three states. An unfinished one stays if it has finished since. */
bool admin_bucket_delete(const char *location, enum admin_bucket_state state);

/* ---- Writing ---- */

struct admin_upload {
    struct admin_objects *objects;
    char folder[ADMIN_BUCKET_FOLDER_SIZE];
    struct base_builder piece;
    uint64_t piece_count, object_count; /* These include a put that has failed. */
    bool may_be_finished;
    bool is_unreadable; /* admin_upload_open has failed because of the store, which may recover. */
};

/* The location must be empty, or left by a backup that did not finish. Close the upload in any case. */
bool admin_upload_open(struct admin_upload *upload, const char *location);
bool admin_upload_users(struct admin_upload *upload, struct base_bytes users);
/* Appends to the file of keys. */
bool admin_upload_keys(struct admin_upload *upload, struct base_bytes bytes);
/* Stores the last piece of that file. */
bool admin_upload_flush(struct admin_upload *upload);
/* Stores the manifest, unless another backup has done so. Then deletes what other writers have left. */
bool admin_upload_finish(struct admin_upload *upload, struct base_bytes manifest);
/* Deletes the objects, unless the manifest may be stored. */
void admin_upload_close(struct admin_upload *upload);

/* ---- Reading the file of keys ---- */

/* The caller sets the first three fields, and an empty `piece`. */
struct admin_download {
    struct admin_objects *objects;
    const char *folder;
    uint64_t size, at;
    struct base_builder piece;
};

/* Reads exactly `size` bytes, which must be left. */
bool admin_download_read(struct admin_download *download, uint8_t *to, size_t size);
/* Names the objects that hold the bytes from `first` to the last one read. */
struct admin_text admin_download_describe(const struct admin_download *download, uint64_t first);
void admin_download_close(struct admin_download *download);

#endif /* TORC_ADMIN_DATA_BACKUP_ARCHIVE_BUCKET_H */
