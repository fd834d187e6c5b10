/*
 * shard/store/driver/read_options -- makes the options for every read of RocksDB, so that no iteration
 * skips a damaged file in silence.
 */
#ifndef TORC_SHARD_STORE_DRIVER_READ_OPTIONS_H
#define TORC_SHARD_STORE_DRIVER_READ_OPTIONS_H

#include <rocksdb/c.h>

/*
 * When RocksDB 7.8.3 steps from one file of a level into the next and cannot read the first block
 * there, its merging iterator drops the error and goes on without that level. Only the code that
 * handles range deletions does so, and these options bypass that code. So the store must never
 * write a range deletion: reads would not see it.
 */
static inline rocksdb_readoptions_t *store_read_options_new(void)
{
    rocksdb_readoptions_t *options = rocksdb_readoptions_create();
    rocksdb_readoptions_set_ignore_range_deletions(options, 1);
    /* The loop would otherwise delete the replaced files that an iterator has kept, which may take longer
     * than an election timeout. */
    rocksdb_readoptions_set_background_purge_on_iterator_cleanup(options, 1);
    return options;
}

#endif /* TORC_SHARD_STORE_DRIVER_READ_OPTIONS_H */
