/*
 * admin/data/backup/spool -- keeps the pages of one shard's collections in two files without names.
 *
 * A node sends pages in the order of their keys, which lets it compare them with its sums. A backup needs
 * them in the order of their trees. They may be far larger than the tool's memory, so they wait on the disk.
 *
 * Functions that return false or TORC_IO have printed what is wrong.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_SPOOL_H
#define TORC_ADMIN_DATA_BACKUP_SPOOL_H

#include <stdio.h>

#include "lib/base/builder.h"
#include "lib/base/status.h"

struct admin_page_name { /* Ordered by these fields, as the keys of pages are. */
    uint64_t token, id, number;
};

/* All zero at first, except for `dir`. */
struct admin_spool {
    const char *dir; /* The first page makes the files there. */
    FILE *pages, *index;
    uint64_t count, size;
    uint64_t found_at, found_number; /* The page that was got last: its place in the index. */
};

/* Pages must come in ascending order. */
bool admin_spool_add(struct admin_spool *spool, struct admin_page_name name,
                     struct base_bytes page);
/* Replaces the bytes of `page`. TORC_OK, TORC_NOT_FOUND, TORC_IO. */
enum torc_status admin_spool_get(struct admin_spool *spool, struct admin_page_name name,
                                 struct base_builder *page) TORC_MUST_CHECK;
/* Drops all pages and frees the files. The spool may be used again. */
void admin_spool_clear(struct admin_spool *spool);

/* ---- Files without names, also for other uses. After a failure these set errno, and print nothing. ---- */

/* The file is for writing, and goes with fclose or with the process. NULL: it cannot be made. */
FILE *admin_spool_file_make(const char *dir);
/* Reads exactly so many bytes of those that were written. */
bool admin_spool_file_read(FILE *file, uint64_t offset, void *to, size_t size);

#endif /* TORC_ADMIN_DATA_BACKUP_SPOOL_H */
