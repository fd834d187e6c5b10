/*
 * shard/store/state/filter -- a store_kv in front of another one that knows of new keys that they have no row,
 * and so spares the store below their gets (docs/understand/storage.md#the-filter-of-new-keys).
 *
 * The filter never reads the store below to learn its keys. Instead the store's user notes ranges of keys
 * that have no rows. Such a range is *covered* from then on: each key that a batch or a load puts into it
 * enters a Bloom filter. A key of a covered range that the Bloom filter lacks has no row.
 *
 * The guarantees of shard/store/state/kv.h hold, so no result depends on the filter. Only reads of the newest
 * state use it. When the Bloom filter is full, it is emptied, and all ranges that have got rows lose their
 * cover.
 */
#ifndef TORC_SHARD_STORE_STATE_FILTER_H
#define TORC_SHARD_STORE_STATE_FILTER_H

#include "shard/store/state/kv.h"

/* A range is all keys with one prefix and the same next 12 bits. These bits are the range's number. In a
 * node's keys the prefix names a key space of a group, and the number usually is the vnode. */
enum {
    STORE_FILTER_PREFIX_SIZE = 5,
    STORE_FILTER_RANGE_BITS = 12,
    STORE_FILTER_RANGES = 1 << STORE_FILTER_RANGE_BITS,
};

struct store_filter_config {
    size_t bloom_size;   /* Bytes, at least 64. */
    size_t prefixes_max; /* Ranges of further prefixes are not covered. */
    uint64_t seed;       /* A secret seed keeps clients from choosing keys that collide. */
};

/* Returns a configuration with which the filter takes at most size_max bytes, which must be 1 KiB or more. */
struct store_filter_config store_filter_config_for(size_t size_max, uint64_t seed);

/* Makes a filter in front of `below`. It covers nothing yet. Close the filter before `below`, and write to
 * `below` only through it: the filter would hide a row that got there on another way. */
struct store_kv *store_filter_new(const struct base_allocator *allocator, struct store_kv *below,
                                  const struct store_filter_config *config);

/* The next two functions take the filter, or any store in front of it. They do nothing for other stores. */

/* Promises that the newest state of `kv` has no row in the ranges from `first` on and before `end`, and that
 * no unfinished load has taken one. A false promise hides those rows. */
void store_filter_note_empty(struct store_kv *kv, const uint8_t prefix[STORE_FILTER_PREFIX_SIZE],
                             uint32_t first, uint32_t end);
/* Ends the cover of all ranges of the prefix, which makes room for another prefix. */
void store_filter_forget(struct store_kv *kv, const uint8_t prefix[STORE_FILTER_PREFIX_SIZE]);

struct store_filter_stats {
    uint64_t absent;       /* Gets that the filter has answered. */
    uint64_t overflows;    /* Times that the Bloom filter was full. */
    uint64_t used_percent; /* At 100 it is full. */
};
struct store_filter_stats store_filter_stats(const struct store_kv *kv);

#endif /* TORC_SHARD_STORE_STATE_FILTER_H */
