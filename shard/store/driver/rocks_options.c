/* The options with which a node opens RocksDB. */
#include "shard/store/driver/rocks_int.h"
#include "shard/store/driver/rocksdb_version.h"

enum {
    /* A write buffer is many memtables, which are flushed into one file. To find a key's place is much
     * faster in a memtable that fits the processor's cache. But each lookup asks all memtables. */
    MEMTABLE_SIZE = 2 << 20,
    MEMTABLES_MERGED_MIN = 8,
    MEMTABLES_MERGED_MAX = 32,
    LEVEL1_SIZE_MIN = 128 << 20, /* Two files. */
    /* Each level is so many times as large as the one above. A row is written about half as many
     * times on its way into a level, so RocksDB's 10 would cost more than the added levels do. */
    LEVEL_GROWTH = 4,
    /* A shard of the block cache must be large enough for the whole index of a file, as earlier
     * versions wrote it. */
    CACHE_SHARD_BITS = 3,
    COMPACTION_READ_SIZE = 256 << 10, /* Otherwise a compaction reads each block by itself. */
    LOG_LEVEL_WARN = 2,
    LEVELS = 7,
    FILES_OUT_OF_REACH = 1 << 20,
    /* A table file goes to the disk in pieces of this size, and a sync of the log may wait for one or two.
     * Smaller pieces would slow down flushes and compactions on a disk that takes a millisecond for each. */
    FILE_SYNC_SIZE = 256 << 10,
    /* Instead of the 4 MiB that RocksDB reserves for its list of files. */
    MANIFEST_STEP = 64 << 10,
};

#define MEMTABLE_FILTER_SHARE 0.02 /* As a fraction of the write buffer. */

/* The upper levels are written and read often and replaced soon, so compressing them does not
 * pay. */
static void set_compression(rocksdb_options_t *options)
{
    int levels[LEVELS];
    for (int i = 0; i < LEVELS; i++)
        levels[i] = i < 2 ? rocksdb_no_compression : rocksdb_lz4_compression;
    rocksdb_options_set_compression_per_level(options, levels, LEVELS);
}

/* Adds the options for which the C interface has no functions. Takes ownership of `options`. */
static rocksdb_options_t *with_text_options(rocksdb_options_t *options)
{
    static const char text[] =
#if ROCKSDB_MAJOR < 10
        /* The store never reads the OPTIONS file, so a failure to write it must not fail a start. RocksDB 11 no
         * longer has this option. */
        "fail_if_options_file_error=false;"
#endif
        /* A large file must not reach the disk all at once, and delay the syncs of the log. */
        "strict_bytes_per_sync=true;"
        /* Batches are sorted (shard/store/state/gather.h). With this option RocksDB seeks a key's place from that of
         * the last key with the same first byte. Without it, any row between the two sends it back to the top. */
        "memtable_insert_with_hint_prefix_extractor=rocksdb.FixedPrefix.1;"
        /* A reader thread waits for the disk during a walk. The kernel reads ahead in the background,
         * also from one walk to the next. RocksDB would wait for each step, and begin anew. */
        "advise_random_on_open=false;"
        "block_based_table_factory={max_auto_readahead_size=0;"
        /* Indexes and filters grow with the data, so they must be in the block cache. They are cut
         * into blocks, or a get that misses the cache would read those of a whole file. */
        "cache_index_and_filter_blocks=true;cache_index_and_filter_blocks_with_high_priority=true;"
        "pin_top_level_index_and_filter=true;"
        /* Each get asks the filters of all files of level 0. Pinned blocks need no search in the cache. */
        "pin_l0_filter_and_index_blocks_in_cache=true;"
        /* A block of RocksDB's 4,096 bytes and its checksum would take 5,120 bytes of the heap and the cache. */
        "metadata_block_size=4000;"
        /* Newer versions round filters to the sizes of the heap by default, possibly beyond that size. */
        "optimize_filters_for_memory=false;"
        /* The format that shard/store/driver/table.c reads. */
        "index_type=kTwoLevelIndexSearch;partition_filters=true;"
        "format_version=5;checksum=kXXH3}";
    char *error = NULL;
    rocksdb_options_t *all = rocksdb_options_create();
    rocksdb_get_options_from_string(options, text, all, &error);
    TORC_ASSERT(error == NULL);
    rocksdb_options_destroy(options);
    return all;
}

/* A compaction of level 0 rewrites all of level 1, so level 1 should be no larger than the new
 * files. */
static uint64_t level1_size(const struct store_rocks_config *config)
{
    uint64_t size = STORE_LEVEL0_FILES * (uint64_t)config->write_buffer_size;
    return size > LEVEL1_SIZE_MIN ? size : LEVEL1_SIZE_MIN;
}

static size_t memtables_merged(const struct store_rocks_config *config)
{
    size_t count = config->write_buffer_size / MEMTABLE_SIZE;
    if (count < MEMTABLES_MERGED_MIN)
        return MEMTABLES_MERGED_MIN;
    return count < MEMTABLES_MERGED_MAX ? count : MEMTABLES_MERGED_MAX;
}

/* The store fills one write buffer while RocksDB flushes another. Writers slow down in the rest if the flush
 * is late. Unless the write buffer was set small, unflushed_size_max is reached first. */
int rocks_memtables_max(const struct store_rocks_config *config)
{
    return 4 * (int)memtables_merged(config);
}

rocksdb_cache_t *rocks_block_cache_new(const struct store_rocks_config *config)
{
    rocksdb_lru_cache_options_t *options = rocksdb_lru_cache_options_create();
    rocksdb_lru_cache_options_set_capacity(options, config->block_cache_size);
    rocksdb_lru_cache_options_set_num_shard_bits(options, CACHE_SHARD_BITS);
    rocksdb_cache_t *cache = rocksdb_cache_create_lru_opts(options);
    rocksdb_lru_cache_options_destroy(options);
    return cache;
}

rocksdb_options_t *rocks_options_new(const struct store_rocks_config *config,
                                     rocksdb_cache_t *block_cache)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, config->create);
    rocksdb_options_set_error_if_exists(options, config->create);
    rocksdb_options_set_paranoid_checks(options, 1);
    size_t merged = memtables_merged(config);
    rocksdb_options_set_write_buffer_size(options, config->write_buffer_size / merged);
    rocksdb_options_set_min_write_buffer_number_to_merge(options, (int)merged);
    rocksdb_options_set_max_write_buffer_number(options, rocks_memtables_max(config));
    rocksdb_options_set_level0_file_num_compaction_trigger(options, STORE_LEVEL0_FILES);
    rocksdb_options_set_max_bytes_for_level_base(options, level1_size(config));
    rocksdb_options_set_max_bytes_for_level_multiplier(options, LEVEL_GROWTH);
    /* Newer versions fill the levels from the last one by default, and leave level 1 empty. The compactor would
     * then underestimate the disk space for a compaction of level 0. */
    rocksdb_options_set_level_compaction_dynamic_level_bytes(options, 0);
    /* At these limits RocksDB would refuse all writes until a whole compaction has ended. The node
     * paces writers instead (shard/store/state/intake.h). */
    rocksdb_options_set_level0_slowdown_writes_trigger(options, FILES_OUT_OF_REACH);
    rocksdb_options_set_level0_stop_writes_trigger(options, FILES_OUT_OF_REACH);
    rocksdb_options_set_soft_pending_compaction_bytes_limit(options, 0);
    rocksdb_options_set_hard_pending_compaction_bytes_limit(options, 0);
    rocksdb_options_set_manifest_preallocation_size(options, MANIFEST_STEP);
    rocksdb_options_set_max_compaction_bytes(options, STORE_COMPACTION_SIZE_MAX);
    rocksdb_options_set_max_open_files(options, config->open_files_max);
    rocksdb_options_set_max_background_jobs(options, config->compaction_threads + 1 /* flushes */);
    /* Level 0 has only one compaction at a time, so threads must share that one by ranges of keys. */
    rocksdb_options_set_max_subcompactions(options, (uint32_t)config->compaction_threads);
    /* With the same threshold, the pieces of RocksDB 9.10 are up to one block larger than those of 7.8. */
    rocksdb_options_set_bytes_per_sync(options, FILE_SYNC_SIZE -
                                                    (ROCKSDB_MAJOR < 8 ? 0 : config->block_size));
    /* RocksDB syncs only when it empties this buffer, which would otherwise have 1 MiB. */
    rocksdb_options_set_writable_file_max_buffer_size(options, FILE_SYNC_SIZE);
    rocksdb_options_compaction_readahead_size(options, COMPACTION_READ_SIZE);
    set_compression(options);
    rocksdb_options_set_info_log_level(options, LOG_LEVEL_WARN);
    rocksdb_options_set_max_log_file_size(options, 1 << 20);
    rocksdb_options_set_keep_log_file_num(options, 4);
    rocksdb_options_set_stats_dump_period_sec(options, 0);
    /* With this filter, most reads of keys that are not in a memtable skip its search. */
    rocksdb_options_set_memtable_prefix_bloom_size_ratio(options, MEMTABLE_FILTER_SHARE);
    rocksdb_options_set_memtable_whole_key_filtering(options, 1);

    rocksdb_block_based_table_options_t *table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(table, block_cache);
    rocksdb_block_based_options_set_block_size(table, config->block_size);
    rocksdb_block_based_options_set_filter_policy(table,
                                                  rocksdb_filterpolicy_create_bloom_full(10));
    rocksdb_options_set_block_based_table_factory(options, table);
    rocksdb_block_based_options_destroy(table);
    return with_text_options(options);
}
