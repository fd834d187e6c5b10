/*
 * shard/settings/memory -- splits the setting `memory` of a node into its parts (docs/run/sizing.md).
 */
#ifndef TORC_SHARD_SETTINGS_MEMORY_H
#define TORC_SHARD_SETTINGS_MEMORY_H

#include <stdint.h>

#include "lib/base/counters.h"

/* The budget, and then its parts. STATUS and the log show them (lib/base/counters.h). */
/* clang-format off */
#define SHARD_MEMORY(X)                                                                            \
    X(memory_budget, "memory_budget", GAUGE, "bytes",                                              \
      "The setting memory. The next counters are its parts. If single settings are given, the "    \
      "parts may add up to more or less.")                                                         \
    X(memory_blocks, "memory_blocks", GAUGE, "bytes",                                              \
      "For blocks of rows, indexes and filters from the state's files.")                           \
    X(memory_rows, "memory_rows", GAUGE, "bytes", "For the row cache with its index.")             \
    X(memory_filter, "memory_filter", GAUGE, "bytes", "For the filter of new keys.")               \
    X(memory_unflushed, "memory_unflushed", GAUGE, "bytes",                                        \
      "For changes of the state that are not in its files yet.")                                   \
    X(memory_entries, "memory_entries", GAUGE, "bytes", "For entries that are under way.")         \
    X(memory_records, "memory_records", GAUGE, "bytes",                                            \
      "For the request records of all shards, unless records_bytes_max is given.")                 \
    X(memory_readers, "memory_readers", GAUGE, "bytes",                                            \
      "For rows that the reader threads have fetched or read ahead.")                              \
    X(memory_files, "memory_files", GAUGE, "bytes", "For the open files of the state.")            \
    X(memory_other, "memory_other", GAUGE, "bytes",                                                \
      "For the program, messages, compactions, snapshots, moves and the allocator.")
/* clang-format on */

struct shard_memory {
    SHARD_MEMORY(BASE_COUNTER_FIELD)
    /* The settings that follow from the parts. */
    uint64_t row_cache_size, write_buffer_size, flush_size;
};

enum {
    /* RocksDB keeps the properties of an open file, and the top level of its index and filter. */
    SHARD_MEMORY_FILE_SIZE = 8 << 10,
    SHARD_MEMORY_ROW_INDEX_SHARE = 4, /* See store_cache_new. */
    /* One write buffer fills while another is flushed, and each may be 7/16 larger than its setting. */
    SHARD_MEMORY_WRITE_BUFFERS = 3,
};

/* The parts add up to `budget`, which must be at least 256 MiB. */
struct shard_memory shard_memory_split(uint64_t budget);

#endif /* TORC_SHARD_SETTINGS_MEMORY_H */
