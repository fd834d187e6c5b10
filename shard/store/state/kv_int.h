/*
 * shard/store/state/kv_int -- the functions that an implementation of shard/store/state/kv.h provides.
 *
 * Only shard/store/state/kv.c and the implementations use this header. Each function must keep the guarantees
 * of the function with that name in shard/store/state/kv.h.
 */
#ifndef TORC_SHARD_STORE_STATE_KV_INT_H
#define TORC_SHARD_STORE_STATE_KV_INT_H

#include "shard/store/state/kv.h"

/* A read in the background. It lives until `done` is called. */
struct store_fetch {
    struct base_bytes key;
    /* Called in the store's thread, never within `fetch`. `value` is what the row was at some time
     * since the fetch began, and is borrowed for the call. value.data NULL: the key had no row. It may
     * begin other fetches. */
    void (*done)(struct store_fetch *fetch, struct base_bytes value);
    bool is_early;   /* Only early holds have the row, so `done` may wait for other such fetches. */
    bool is_patient; /* Only patient holds have the row. */
};

struct store_kv_table {
    enum torc_status (*get)(struct store_kv *kv, const struct store_snapshot *snapshot,
                            struct base_bytes key, struct store_value *ret_value);
    /* Only the fetcher and the stores in front of it have this one. */
    enum torc_status (*try_get)(struct store_kv *kv, struct store_hold *hold, struct base_bytes key,
                                struct store_value *ret_value);
    /* Only the cache and the stores in front of it have this one. */
    void (*expect)(struct store_kv *kv, struct base_bytes key);
    /* Only a store with a disk has these three, for the fetcher. get_cached returns TORC_IO instead of
     * reading the disk. fetch_wait waits until something that runs in the background has ended. */
    enum torc_status (*get_cached)(struct store_kv *kv, struct base_bytes key,
                                   struct store_value *ret_value);
    void (*fetch)(struct store_kv *kv, struct store_fetch *fetch);
    void (*fetch_wait)(struct store_kv *kv);
    enum torc_status (*get_flushed)(struct store_kv *kv, struct base_bytes key,
                                    struct store_value *ret_value);
    enum torc_status (*write)(struct store_kv *kv, const struct store_batch *batch);
    struct store_snapshot *(*snapshot)(struct store_kv *kv);
    void (*snapshot_release)(struct store_kv *kv, struct store_snapshot *snapshot);
    struct store_iterator *(*iterate)(struct store_kv *kv, const struct store_snapshot *snapshot,
                                      struct base_bytes first, struct base_bytes end);
    void (*iterator_select)(struct store_iterator *iterator, struct base_bytes keys);
    bool (*iterator_is_ready)(struct store_iterator *iterator);
    enum torc_status (*iterator_next)(struct store_iterator *iterator, struct base_bytes *ret_key,
                                      struct base_bytes *ret_value);
    void (*iterator_free)(struct store_iterator *iterator);
    struct store_load *(*load)(struct store_kv *kv);
    enum torc_status (*load_add)(struct store_load *load, struct base_bytes rows);
    enum torc_status (*load_finish)(struct store_load *load);
    void (*load_free)(struct store_load *load);
    void (*flush)(struct store_kv *kv);
    size_t (*unflushed_size)(struct store_kv *kv);
    void (*close)(struct store_kv *kv);
};

/* The first member of every implementation's store, iterator and load. */
struct store_kv {
    const struct store_kv_table *table;
    /* The filter of new keys (shard/store/state/filter.h) that this store is, or is in front of. NULL: none. */
    struct store_kv *filter;
};

struct store_iterator {
    const struct store_kv_table *table;
};

struct store_load {
    const struct store_kv_table *table;
};

/* Whether the keys of store_iterator_select include `key`. Takes those before it off *keys, so ask in ascending order. */
bool store_selection_has(struct base_bytes *keys, struct base_bytes key);

#endif /* TORC_SHARD_STORE_STATE_KV_INT_H */
