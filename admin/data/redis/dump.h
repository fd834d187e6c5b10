/*
 * admin/data/redis/dump -- writes the records of a backup as an RDB file.
 *
 * The pages of a collection in several parts go through a sorter into a spool, where they are found by their
 * numbers. The collection is loaded anew from time to time, which drops the pages that it has read.
 *
 * Functions that return false have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_REDIS_DUMP_H
#define TORC_ADMIN_DATA_REDIS_DUMP_H

#include "admin/data/backup/archive.h"
#include "admin/data/backup/receipts.h"
#include "admin/data/redis/sorter.h"
#include "router/rdb/value.h"

struct admin_dump {
    const struct admin_workspace *space;
    FILE *file;
    const char *path; /* For messages. */
    unsigned version; /* Fields with an expiry need RDB_VERSION_TIMED or later. */
    struct base_builder out;
    struct admin_sorter pages;
    uint64_t checksum, size;        /* These describe the bytes that `file` has got. */
    int database;                   /* The database of the last key. -1: there was none. */
    unsigned database_count;        /* All keys are in databases below it. */
    struct admin_receipts receipts; /* An RDB file has no place for them. */
    /* The caller may set both. Without a choice, the dump refuses a stream for which the dialect matters. */
    struct rdb_dialect dialect;
    bool is_dialect_chosen;
    bool has_failed; /* A file has failed. Any other failure comes from a record. */
};

void admin_dump_init(struct admin_dump *dump, const struct admin_workspace *space, FILE *file,
                     const char *path, unsigned version, uint64_t saved_ms);
void admin_dump_fini(struct admin_dump *dump);
/* Is an admin_record_taker, with the dump as its context. The record is from admin_archive_read. */
bool admin_dump_put(void *context, const struct admin_record *record);
/* Writes the end mark and the checksum, and flushes the file. */
bool admin_dump_finish(struct admin_dump *dump);

#endif /* TORC_ADMIN_DATA_REDIS_DUMP_H */
