/*
 * admin/data/redis/records -- reads an RDB file as the records of a backup, and says what is wrong with it.
 *
 * Functions that return false or another status than TORC_OK have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_REDIS_RECORDS_H
#define TORC_ADMIN_DATA_REDIS_RECORDS_H

#include "admin/data/backup/archive.h"
#include "admin/data/redis/sorter.h"
#include "router/rdb/file.h"

/* It stays open. Redis saves by renaming a new file, so each reading sees the same bytes. */
struct admin_rdb {
    const char *path;
    int fd;
    uint64_t size;
    struct rdb_facts facts; /* Known after a reading. */
};

bool admin_rdb_open(struct admin_rdb *rdb, const char *path);
void admin_rdb_close(struct admin_rdb *rdb);

struct admin_reading {
    const struct admin_workspace *space;
    uint32_t key_size_max, value_size_max, string_size_max, page_size;
    /* Each function may be NULL. False ends the reading. */
    admin_record_taker take;
    /* Is called for each entry, after `take`. The key is that of the records, or empty with a lack. */
    bool (*see)(void *context, const struct rdb_entry *entry, struct base_bytes key);
    /* Is called first. Neither `take` nor `see` gets an entry for which it returns true. */
    bool (*skips)(void *context, const struct rdb_entry *entry);
    void (*advance)(void *context, uint64_t offset); /* The file is read up to there. */
    void (*interrupt)(void *context);                /* A message follows. */
    void *context;
};

/* An expiry before 1970 becomes the first millisecond. Empty collections are left out, as Redis
 * does. TORC_MALFORMED: the file is of no use, though `take` may have got records. TORC_IO: a temporary
 * file or a function of the reading has failed. */
enum torc_status admin_rdb_read(struct admin_rdb *rdb,
                                const struct admin_reading *reading) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_REDIS_RECORDS_H */
