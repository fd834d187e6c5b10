/*
 * shard/snapshot/old_tables -- gives tables of databases the form that a `torc-admin backup` from before
 * feature level 7 can read. That form lacks only the last swaps, which no backup needs.
 */
#ifndef TORC_SHARD_SNAPSHOT_OLD_TABLES_H
#define TORC_SHARD_SNAPSHOT_OLD_TABLES_H

#include <stddef.h>
#include <stdint.h>

/* Converts the tables in whole packed rows (shard/store/state/kv.h) in place, also those that a prepared swap is going
 * to write. Rows that do not decode stay as they are. Returns the new size, which is at most `size`. */
size_t snapshot_old_tables_convert(uint8_t *rows, size_t size);

#endif /* TORC_SHARD_SNAPSHOT_OLD_TABLES_H */
