/*
 * Checks each "absent" of a node's filter of new keys (shard/store/state/filter.h) against the node's store. A wrong
 * one hides a row, from clients and from the sums. shard/machine/state/empty_ranges.c tells the filter which
 * ranges it may cover.
 *
 * It also checks each delete that shard/store/state/gather.h leaves out. A wrong one revives a row, and with a
 * prepared row its locks.
 *
 * The checker is a store_kv between the row cache and the filter. It passes every call on.
 */
#include "shard/store/state/filter.h"
#include "shard/store/state/kv_int.h"
#include "tests/sim/checks.h"
#include "tests/sim/sim.h"

struct checker {
    struct store_kv kv; /* First. */
    struct sim *sim;
    const struct sim_host *host;
    uint64_t absent; /* The filter's count at the last get. */
};

static struct store_kv *filter_of(struct store_kv *kv)
{
    return kv->filter;
}

static enum torc_status checked(struct store_kv *kv, struct base_bytes key, enum torc_status status)
{
    struct checker *checker = (struct checker *)kv;
    uint64_t absent = store_filter_stats(filter_of(kv)).absent;
    struct store_value row;
    if (absent == checker->absent)
        return status;
    checker->absent = absent;
    checker->sim->coverage->filtered_gets++;
    if (store_kv_get(checker->host->kv, NULL, key, &row) == TORC_OK)
        sim_fail(checker->sim, "absent", "group %u: the filter of node %u hides a row of kind %c",
                 base_get_be32(key.data + 1), checker->host->id, key.data[0]);
    return status;
}

void check_absent_dropped(void *context, struct base_bytes key)
{
    struct checker *checker = context;
    struct store_value row;
    checker->sim->coverage->dropped_deletes++;
    if (store_kv_get(checker->host->kv, NULL, key, &row) == TORC_OK)
        sim_fail(checker->sim, "absent", "node %u drops the delete of a stored row of kind %c",
                 checker->host->id, key.data[0]);
}

static enum torc_status get(struct store_kv *kv, const struct store_snapshot *snapshot,
                            struct base_bytes key, struct store_value *ret_value)
{
    return checked(kv, key, store_kv_get(filter_of(kv), snapshot, key, ret_value));
}

static enum torc_status try_get(struct store_kv *kv, struct store_hold *hold, struct base_bytes key,
                                struct store_value *ret_value)
{
    return checked(kv, key, store_kv_try_get(filter_of(kv), hold, key, ret_value));
}

static enum torc_status get_flushed(struct store_kv *kv, struct base_bytes key,
                                    struct store_value *ret_value)
{
    return store_kv_get_flushed(filter_of(kv), key, ret_value);
}

static enum torc_status write_batch(struct store_kv *kv, const struct store_batch *batch)
{
    return store_kv_write(filter_of(kv), batch);
}

static struct store_snapshot *snapshot_take(struct store_kv *kv)
{
    return store_kv_snapshot(filter_of(kv));
}

static void snapshot_release(struct store_kv *kv, struct store_snapshot *snapshot)
{
    store_snapshot_release(filter_of(kv), snapshot);
}

static struct store_iterator *iterate(struct store_kv *kv, const struct store_snapshot *snapshot,
                                      struct base_bytes first, struct base_bytes end)
{
    return store_kv_iterate(filter_of(kv), snapshot, first, end);
}

static struct store_load *load(struct store_kv *kv)
{
    return store_kv_load(filter_of(kv));
}

static void flush(struct store_kv *kv)
{
    store_kv_flush(filter_of(kv));
}

static size_t unflushed_size(struct store_kv *kv)
{
    return store_kv_unflushed_size(filter_of(kv));
}

static void close_both(struct store_kv *kv)
{
    struct checker *checker = (struct checker *)kv;
    checker->sim->coverage->filter_overflows += store_filter_stats(filter_of(kv)).overflows;
    store_kv_close(filter_of(kv));
    base_free(checker->sim->allocator, checker, sizeof(*checker));
}

static const struct store_kv_table table = {.get = get,
                                            .try_get = try_get,
                                            .get_flushed = get_flushed,
                                            .write = write_batch,
                                            .snapshot = snapshot_take,
                                            .snapshot_release = snapshot_release,
                                            .iterate = iterate,
                                            .load = load,
                                            .flush = flush,
                                            .unflushed_size = unflushed_size,
                                            .close = close_both};

struct store_kv *check_absent_new(struct sim *sim, const struct sim_host *host,
                                  struct store_kv *filter)
{
    struct checker *checker = base_alloc(sim->allocator, sizeof(*checker));
    *checker = (struct checker){.kv = {&table, filter}, .sim = sim, .host = host};
    return &checker->kv;
}
