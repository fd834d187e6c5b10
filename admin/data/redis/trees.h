/*
 * admin/data/redis/trees -- turns a collection that an RDB file has into the records of a backup.
 *
 * A small collection is one record. A large one comes in portions (router/rdb/value.h), whose items go into a
 * sorter for each tree. The sorted items fill pages from the leaves up, so only one page of each level is in
 * memory. The pages wait in a spool, because a cluster must get each page after its parent (parts.h).
 */
#ifndef TORC_ADMIN_DATA_REDIS_TREES_H
#define TORC_ADMIN_DATA_REDIS_TREES_H

#include "admin/data/backup/archive.h"
#include "admin/data/redis/sorter.h"
#include "router/rdb/value.h"

enum { ADMIN_BACKLOG_BLOCK_SIZE = 4096 };

/* It must not be moved. */
struct admin_trees {
    const struct admin_workspace *space;
    struct rdb_spill spill; /* For the reader of the file. */
    struct admin_sorter sorters[COLLECTION_TREES];
    struct {
        FILE *file;
        uint64_t size;
        /* The bytes that were read last. Most searches end a few entries behind the one before. */
        uint8_t block[ADMIN_BACKLOG_BLOCK_SIZE];
        uint64_t block_start, block_end;
    } backlog;
    struct base_builder bundle;
    bool has_portions;
    uint64_t timed_count; /* The portions have so many fields with an expiry. */
    bool has_failed;      /* A temporary file has failed, and that was printed. */
};

void admin_trees_init(struct admin_trees *trees, const struct admin_workspace *space);
void admin_trees_fini(struct admin_trees *trees);

/* Drops the portions. To be called after each collection. */
void admin_trees_clear(struct admin_trees *trees);

/* Gives `take` the parts of the collection whose last portion is `collection`, with the key and expiry of
 * `record`. If `take` is NULL, it only checks. These results come before the first part: TORC_NOT_FOUND, the
 * collection is empty; TORC_MALFORMED, it has an element twice; TORC_TOO_LARGE. TORC_IO: a temporary file or
 * `take` has failed. */
enum torc_status admin_trees_give(struct admin_trees *trees, struct collection *collection,
                                  struct admin_record record, admin_record_taker take,
                                  void *context) TORC_MUST_CHECK;

#endif /* TORC_ADMIN_DATA_REDIS_TREES_H */
