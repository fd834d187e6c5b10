/*
 * admin/data/source/spool -- keeps a source's snapshot and its stream in a directory, until the cluster has them.
 * README.md describes the files, and why a crash leaves them consistent.
 *
 * One thread writes, and another one reads and releases. A function that returns false has written `error`.
 * After a failure of the writer, the spool must not be written until it is opened again.
 */
#ifndef TORC_ADMIN_DATA_SOURCE_SPOOL_H
#define TORC_ADMIN_DATA_SOURCE_SPOOL_H

#include "admin/cli/error.h"
#include "admin/data/source/position.h"
#include "lib/base/status.h"

struct admin_source_spool; /* Opaque. */

struct admin_source_spool_facts {
    uint64_t id; /* 0: the spool has no whole snapshot yet, and only `size` is known. */
    uint64_t snapshot_offset, snapshot_database, snapshot_size;
    bool has_snapshot;
    uint64_t first_offset;
    struct admin_source_position synced;
    uint64_t size; /* All files have so many bytes. */
};

/* Makes and locks the directory, and cuts off what a crash has left incomplete. A `size_max` of 0 is no
 * limit. TORC_LOCKED, TORC_DAMAGED, TORC_IO. */
enum torc_status admin_source_spool_open(const char *dir, uint64_t size_max,
                                         struct admin_error *error,
                                         struct admin_source_spool **ret_spool) TORC_MUST_CHECK;
void admin_source_spool_close(struct admin_source_spool *spool, bool removes);
/* Deletes all files, and keeps the lock. No thread may write or read meanwhile. */
void admin_source_spool_clear(struct admin_source_spool *spool);

/* Any thread may call these. */
struct admin_source_spool_facts admin_source_spool_facts(struct admin_source_spool *spool);
const char *admin_source_spool_snapshot_path(const struct admin_source_spool *spool);

/* ---- The writer, while the id is 0 ---- */

/* Begins the snapshot, or begins it again. */
bool admin_source_spool_begin(struct admin_source_spool *spool, struct admin_error *error);
bool admin_source_spool_add_snapshot(struct admin_source_spool *spool, struct base_bytes piece,
                                     struct admin_error *error);
/* Syncs the snapshot, and gives the spool an id. The stream begins at this position, in this database. */
bool admin_source_spool_commit(struct admin_source_spool *spool,
                               const struct admin_source_position *position, uint64_t database,
                               struct admin_error *error);

/* ---- The writer, afterwards ---- */

/* Appends bytes of the stream, and syncs them. */
bool admin_source_spool_append(struct admin_source_spool *spool, struct base_bytes bytes,
                               struct admin_error *error);
/* Stores the replication id under which the stream continues. */
bool admin_source_spool_set_id(struct admin_source_spool *spool,
                               const char id[ADMIN_SOURCE_ID_SIZE], struct admin_error *error);

/* ---- The reader ---- */

/* Returns synced bytes from this offset on, or none at the end. They are valid until the next read. Reading in
 * order is fastest. TORC_NOT_FOUND: the offset is outside the spool. TORC_DAMAGED. */
enum torc_status admin_source_spool_read(struct admin_source_spool *spool, uint64_t offset,
                                         struct admin_error *error,
                                         struct base_bytes *ret_bytes) TORC_MUST_CHECK;
/* Deletes the segments that end at or before this offset, except for the newest one. */
void admin_source_spool_release(struct admin_source_spool *spool, uint64_t offset);
void admin_source_spool_drop_snapshot(struct admin_source_spool *spool);

#endif /* TORC_ADMIN_DATA_SOURCE_SPOOL_H */
