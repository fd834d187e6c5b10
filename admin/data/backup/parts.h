/*
 * admin/data/backup/parts -- divides a collection into the records of a backup. The value of each *part* is a
 * bundle (lib/collection/bundle.h) with the head and the next pages, and fits into one request.
 *
 * Each page comes after its parent. So whenever a restore is interrupted, the head owns all pages that were
 * written, and they go when the key is replaced or deleted.
 */
#ifndef TORC_ADMIN_DATA_BACKUP_PARTS_H
#define TORC_ADMIN_DATA_BACKUP_PARTS_H

#include "admin/data/backup/archive.h"
#include "lib/base/status.h"
#include "lib/collection/head.h"

/* Bytes of pages in a part, unless it has only one page. With a head and a key they stay below
 * CLUSTER_REQUEST_ROOM, by which every cluster's request_size_max is above its value_size_max. */
enum { ADMIN_PART_SIZE = 512 << 10 };

struct admin_parts_source {
    /* Replaces the bytes of `page`. TORC_OK, TORC_NOT_FOUND, TORC_IO. */
    enum torc_status (*get)(void *context, uint64_t id, uint64_t number, struct base_builder *page);
    admin_record_taker take;
    void *context;
};

/* Gives `take` the parts of the collection whose head is the value of `record`. TORC_DAMAGED: a page is
 * missing, or does not fit its parent. TORC_IO: `get` or `take` has failed. */
enum torc_status admin_parts_make(const struct admin_record *record,
                                  const struct admin_parts_source *source) TORC_MUST_CHECK;

/* The next functions take the value of a part that admin_parts_make or admin_archive_read has given. */

size_t admin_part_largest_page(struct base_bytes value);
/* Returns the expiries of a hash's fields. They are all 0 if no field has one. */
struct collection_times admin_part_times(struct base_bytes value);
/* Adds to those expiries. Returns the value itself if that changes nothing, and else a copy in `scratch`. */
struct base_bytes admin_part_shift(struct base_bytes value, int64_t shift_ms,
                                   struct base_builder *scratch);
/* Appends the value with a head that marks the collection as unfinished: commands answer that it is
 * damaged, and do not show a part of its elements. */
void admin_part_write_unfinished(struct base_bytes value, struct base_builder *out);

#endif /* TORC_ADMIN_DATA_BACKUP_PARTS_H */
