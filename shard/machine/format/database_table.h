/*
 * shard/machine/format/database_table -- under which number the rows of each database are stored.
 *
 * SWAPDB changes this table, and no key. It is the value of a row: u64 number of swaps, then the
 * stored number of database 0, 1 and so on. The databases behind the last one have their own numbers.
 *
 * From level 7 on the table also has the last swaps, for WATCH. Then the top bit of the u64 is set, and
 * right behind the u64 come u8 number of these swaps, and two stored numbers for each.
 */
#ifndef TORC_SHARD_MACHINE_FORMAT_DATABASE_TABLE_H
#define TORC_SHARD_MACHINE_FORMAT_DATABASE_TABLE_H

#include <stdint.h>

#include "lib/base/key.h"
#include "lib/base/status.h"

enum {
    SHARD_RECENT_SWAPS_MAX = 16,
    SHARD_DATABASE_TABLE_SIZE_MAX = 8 + 1 + 2 * SHARD_RECENT_SWAPS_MAX + BASE_DATABASES_MAX,
};

/* All zero: nothing was ever swapped. */
struct shard_database_table {
    uint64_t swaps;
    uint16_t count; /* 0: each database has its own number. */
    uint8_t stored[BASE_DATABASES_MAX];
    /* The stored numbers that the last swaps have exchanged, the newest first. */
    uint8_t recent_count, recent[SHARD_RECENT_SWAPS_MAX][2];
};

/* Convert between the number that clients use and the stored one. */
uint8_t shard_database_stored(const struct shard_database_table *table, uint8_t given);
uint8_t shard_database_given(const struct shard_database_table *table, uint8_t stored);

void shard_database_table_swap(struct shard_database_table *table, uint8_t a, uint8_t b);

/* Returns the size. */
size_t shard_database_table_write(const struct shard_database_table *table,
                                  uint8_t at[SHARD_DATABASE_TABLE_SIZE_MAX]);
/* TORC_DAMAGED: the bytes are no table. */
enum torc_status shard_database_table_read(struct base_bytes bytes,
                                           struct shard_database_table *ret_table) TORC_MUST_CHECK;

#endif /* TORC_SHARD_MACHINE_FORMAT_DATABASE_TABLE_H */
