/*
 * shard/store/driver/dead_rows -- estimates how many bytes of each of RocksDB's files are dead: rows that
 * were deleted or overwritten since, and tombstones.
 *
 * It reads 32 rows of each file, evenly spread over the file's bytes, and asks the store whether
 * each still has that value. It looks at a row again only after a write of its key. So the estimate
 * needs no counts from callers, holds over restarts and RocksDB's own compactions, and costs
 * nothing for data that does not change.
 *
 * Any thread may call store_dead_rows_written. One thread calls the other functions.
 */
#ifndef TORC_SHARD_STORE_DRIVER_DEAD_ROWS_H
#define TORC_SHARD_STORE_DRIVER_DEAD_ROWS_H

#include "lib/base/bytes.h"
#include "shard/store/driver/dead_range.h"

struct store_dead_rows; /* Opaque. */

/* `db` is a rocksdb_t, and `path` its directory. Both are borrowed until store_dead_rows_free. */
struct store_dead_rows *store_dead_rows_new(void *db, const char *path);
void store_dead_rows_free(struct store_dead_rows *rows);

/* Call it after the store has taken a put or delete of the key. */
void store_dead_rows_written(struct store_dead_rows *rows, struct base_bytes key);

/* Follows RocksDB's list of files, and looks at the rows that may have changed. Goes on to another
 * file only while store_background_now_ms() is below `until_ms`. */
void store_dead_rows_survey(struct store_dead_rows *rows, uint64_t until_ms);

/* Returns the files as store_dead_facts needs them, valid until the next survey. Rows that no survey
 * has looked at count as live, and overwritten ones too unless `with_overwritten`. */
const struct store_dead_file *store_dead_rows_files(struct store_dead_rows *rows,
                                                    bool with_overwritten, size_t *ret_count);

#endif /* TORC_SHARD_STORE_DRIVER_DEAD_ROWS_H */
