#include "tests/sim/store/sim_kv.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "lib/base/prng.h"
#include "tests/lib/counting.h"
#include "tests/lib/kv_trace.h"

static struct base_bytes text(const char *characters)
{
    return base_bytes_text(characters);
}

static enum torc_status put(struct store_kv *kv, const char *key, const char *value)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, text(key), text(value));
    enum torc_status status = store_kv_write(kv, batch);
    store_batch_free(batch);
    return status;
}

static void assert_value(struct store_kv *kv, const char *key, const char *expected)
{
    struct store_value value;
    enum torc_status status = store_kv_get(kv, NULL, text(key), &value);
    cr_assert_eq(status, expected == NULL ? TORC_NOT_FOUND : TORC_OK);
    if (expected != NULL) {
        cr_assert(base_bytes_equal(value.bytes, text(expected)));
        store_value_release(&value);
    }
}

/* Gets, snapshots, iterators and held values agree with the model, and nothing leaks. */
Test(store, sim_kv_agrees_with_the_model)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct counting counting;
        struct store_kv *kv = store_sim_kv_new(counting_init(&counting), seed);
        struct kv_trace *trace = kv_trace_new(seed, 1000);
        kv_trace_run(trace, kv, 1500);
        kv_trace_free(trace);
        store_kv_close(kv);
        counting_fini(&counting);
    }
}

/* The same calls give the same results, whatever the structure of the skip list. */
Test(store, sim_kv_is_deterministic)
{
    uint64_t hashes[3];
    for (uint64_t i = 0; i < 3; i++) {
        struct store_kv *kv = store_sim_kv_new(base_allocator_system(), i);
        struct kv_trace *trace = kv_trace_new(99, 1000);
        kv_trace_run(trace, kv, 1000);
        hashes[i] = kv_trace_hash(trace);
        kv_trace_free(trace);
        store_kv_close(kv);
    }
    cr_assert_eq(hashes[0], hashes[1]);
    cr_assert_eq(hashes[0], hashes[2]);
}

/* A crash keeps exactly the requested number of whole batches, and at least the flushed ones. The
 * store then continues from there. */
Test(store, sim_kv_crash_keeps_whole_batches)
{
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct counting counting;
        struct base_prng prng = base_prng_seeded(seed);
        struct store_kv *kv = store_sim_kv_new(counting_init(&counting), seed);
        store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){.flush_waits = seed % 2 == 0});
        struct kv_trace *trace = kv_trace_new(seed, 1000);
        for (int life = 0; life < 12; life++) {
            kv_trace_run(trace, kv, 100);
            if (base_prng_chance(&prng, 1, 3))
                store_sim_kv_flush_end(kv);
            uint32_t flushed = kv_trace_flushed(trace, kv);
            uint64_t unflushed = store_sim_kv_unflushed_batches(kv);
            cr_assert_eq(flushed + unflushed, kv_trace_written(trace));
            uint64_t keep = base_prng_range(&prng, 0, unflushed);
            store_sim_kv_crash(kv, keep);
            cr_assert_eq(kv_trace_check_cut(trace, kv, flushed), flushed + keep);
            cr_assert_eq(store_kv_unflushed_size(kv), 0);
        }
        kv_trace_free(trace);
        store_kv_close(kv);
        counting_fini(&counting);
    }
}

/* A running flush protects nothing. Once it has ended, the writes before the request are
 * flushed. */
Test(store, sim_kv_flush_protects_only_when_it_has_ended)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    struct store_value value;
    store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){.flush_waits = true});
    cr_assert_eq(put(kv, "a", "1"), TORC_OK);
    store_kv_flush(kv);
    cr_assert_eq(put(kv, "a", "2"), TORC_OK);
    cr_assert_eq(store_kv_get_flushed(kv, text("a"), &value), TORC_NOT_FOUND);
    cr_assert_gt(store_kv_unflushed_size(kv), 2);
    store_sim_kv_flush_end(kv);
    cr_assert_eq(store_kv_get_flushed(kv, text("a"), &value), TORC_OK);
    cr_assert(base_bytes_equal(value.bytes, text("1")));
    store_value_release(&value);
    assert_value(kv, "a", "2");
    cr_assert_eq(store_kv_unflushed_size(kv), 2);
    store_sim_kv_crash(kv, 0);
    assert_value(kv, "a", "1");
    store_kv_close(kv);
}

/* After an iterator was ended by a fault, every further step returns TORC_DAMAGED. */
Test(store, sim_kv_iterator_ends_early_with_a_status)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    struct base_bytes key, value;
    cr_assert_eq(put(kv, "a", "1"), TORC_OK);
    cr_assert_eq(put(kv, "b", "2"), TORC_OK);
    struct store_iterator *iterator = store_kv_iterate(kv, NULL, text("a"), text("c"));
    cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_OK);
    store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){.iterator_end_ppm = 1000000});
    cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_DAMAGED);
    store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){0});
    cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_DAMAGED);
    store_iterator_free(iterator);
    store_kv_close(kv);
}

/* A refused write changes nothing. */
Test(store, sim_kv_refused_write_changes_nothing)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    cr_assert_eq(put(kv, "a", "1"), TORC_BUSY);
    store_sim_kv_faults_set(kv, (struct store_sim_kv_faults){.write_full = true});
    cr_assert_eq(put(kv, "a", "1"), TORC_FULL);
    cr_assert_eq(store_sim_kv_counters(kv).full, 1);
    assert_value(kv, "a", NULL);
    cr_assert_eq(store_sim_kv_unflushed_batches(kv), 0);
    store_kv_close(kv);
}

/* Overwriting and deleting keys does not make the store grow, if flushes end and there are no old
 * snapshots. */
Test(store, sim_kv_old_versions_are_freed)
{
    struct counting counting;
    struct store_kv *kv = store_sim_kv_new(counting_init(&counting), 1);
    size_t settled = 0;
    for (int round = 0; round < 50; round++) {
        struct kv_trace *trace = kv_trace_new(5, 300);
        kv_trace_write(trace, kv, 300);
        kv_trace_free(trace);
        store_kv_flush(kv);
        if (round == 0)
            settled = counting.bytes;
        cr_assert_leq(counting.bytes, settled + settled / 2);
    }
    store_kv_close(kv);
    counting_fini(&counting);
}

/* Without readers, deleted keys take no memory after a flush. */
Test(store, sim_kv_deleted_keys_take_no_memory)
{
    struct counting counting;
    struct store_kv *kv = store_sim_kv_new(counting_init(&counting), 1);
    size_t empty = counting.bytes;
    cr_assert_eq(put(kv, "a", "1"), TORC_OK);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_delete(batch, text("a"));
    store_batch_delete(batch, text("never there"));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
    store_kv_flush(kv);
    cr_assert_eq(counting.bytes, empty);
    store_kv_close(kv);
    counting_fini(&counting);
}

/* Closing the store with a live snapshot aborts, as in RocksDB. */
Test(store, sim_kv_close_asserts_that_snapshots_are_gone, .signal = SIGABRT)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    store_kv_snapshot(kv);
    store_kv_close(kv);
}

/* An iterator ends at a corrupt key if the value is on disk. Values that are only in memory are not
 * affected. */
Test(store, sim_kv_corruption_ends_iterators)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    cr_assert_eq(put(kv, "a", "1"), TORC_OK);
    cr_assert_eq(put(kv, "b", "1"), TORC_OK);
    cr_assert_eq(put(kv, "c", "1"), TORC_OK);
    store_sim_kv_corrupt(kv, text("b"), text("c"));
    struct base_bytes key, value;
    for (int flushed = 0; flushed < 2; flushed++) {
        struct store_iterator *iterator = store_kv_iterate(kv, NULL, text("a"), text("z"));
        cr_assert_eq(store_iterator_next(iterator, &key, &value), TORC_OK);
        enum torc_status status = store_iterator_next(iterator, &key, &value);
        cr_assert_eq(status, flushed ? TORC_DAMAGED : TORC_OK);
        cr_assert_eq(store_iterator_next(iterator, &key, &value), status);
        store_iterator_free(iterator);
        cr_assert_eq(store_sim_kv_counters(kv).corrupt, flushed);
        store_kv_flush(kv);
    }
    store_kv_close(kv);
}
