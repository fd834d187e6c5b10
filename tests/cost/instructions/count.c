#include "tests/cost/instructions/count.h"

#include <valgrind/callgrind.h>

#include "lib/base/assert.h"
#include "shard/store/state/kv_int.h"
#include "tests/sim/store/sim_kv.h"

static enum traffic_party running = TRAFFIC_HARNESS, counted;
static bool has_begun;
static struct count_disk_calls calls;
static const struct store_kv_table *sim_table;

void count_prepare(void)
{
    CALLGRIND_START_INSTRUMENTATION;
}

void count_begin(enum traffic_party party)
{
    TORC_ASSERT(running == TRAFFIC_HARNESS && party != TRAFFIC_HARNESS && !has_begun);
    counted = party;
    has_begun = true;
    calls = (struct count_disk_calls){0};
}

struct count_disk_calls count_disk_calls(void)
{
    return calls;
}

void count_party_runs(enum traffic_party party)
{
    bool toggles = has_begun && (running == counted) != (party == counted);
    running = party;
    if (toggles)
        CALLGRIND_TOGGLE_COLLECT;
}

/* ---- The disk ---- */

/* Returns the party that has called the disk. */
static enum traffic_party disk_enter(void)
{
    enum traffic_party caller = running;
    count_party_runs(TRAFFIC_HARNESS);
    return caller;
}

static enum torc_status disk_get(struct store_kv *kv, const struct store_snapshot *snapshot,
                                 struct base_bytes key, struct store_value *ret_value)
{
    enum traffic_party caller = disk_enter();
    enum torc_status status = sim_table->get(kv, snapshot, key, ret_value);
    calls.reads++;
    count_party_runs(caller);
    return status;
}

/* All rows are in memory, so nothing is ever fetched. */
static enum torc_status disk_get_cached(struct store_kv *kv, struct base_bytes key,
                                        struct store_value *ret_value)
{
    return disk_get(kv, NULL /* snapshot */, key, ret_value);
}

static enum torc_status disk_get_flushed(struct store_kv *kv, struct base_bytes key,
                                         struct store_value *ret_value)
{
    enum traffic_party caller = disk_enter();
    enum torc_status status = sim_table->get_flushed(kv, key, ret_value);
    calls.reads++;
    count_party_runs(caller);
    return status;
}

static struct store_iterator *disk_iterate(struct store_kv *kv,
                                           const struct store_snapshot *snapshot,
                                           struct base_bytes first, struct base_bytes end)
{
    enum traffic_party caller = disk_enter();
    struct store_iterator *iterator = sim_table->iterate(kv, snapshot, first, end);
    calls.reads++;
    count_party_runs(caller);
    return iterator;
}

static enum torc_status disk_iterator_next(struct store_iterator *iterator,
                                           struct base_bytes *ret_key, struct base_bytes *ret_value)
{
    enum traffic_party caller = disk_enter();
    enum torc_status status = sim_table->iterator_next(iterator, ret_key, ret_value);
    calls.reads++;
    count_party_runs(caller);
    return status;
}

static enum torc_status disk_write(struct store_kv *kv, const struct store_batch *batch)
{
    enum traffic_party caller = disk_enter();
    enum torc_status status = sim_table->write(kv, batch);
    calls.writes += store_batch_count(batch);
    calls.bytes += store_batch_live_size(batch);
    count_party_runs(caller);
    return status;
}

static void disk_flush(struct store_kv *kv)
{
    enum traffic_party caller = disk_enter();
    sim_table->flush(kv);
    count_party_runs(caller);
}

struct store_kv *count_disk_new(const struct base_allocator *allocator, uint64_t seed)
{
    static struct store_kv_table table;
    struct store_kv *kv = store_sim_kv_new(allocator, seed);
    sim_table = kv->table;
    table = *sim_table;
    table.get = disk_get;
    table.get_cached = disk_get_cached;
    table.get_flushed = disk_get_flushed;
    table.iterate = disk_iterate;
    table.iterator_next = disk_iterator_next;
    table.write = disk_write;
    table.flush = disk_flush;
    kv->table = &table;
    return kv;
}
