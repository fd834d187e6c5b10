#include "shard/store/state/gather.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/prng.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"
#include "tests/lib/kv_trace.h"

static const size_t sizes[] = {0, 1, 200, 2000, 20000, SIZE_MAX / 2};
enum { SIZES = sizeof(sizes) / sizeof(sizes[0]) };

static enum torc_status put(struct store_kv *kv, const char *key, const char *value)
{
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put(batch, base_bytes_text(key), base_bytes_text(value));
    enum torc_status status = store_kv_write(kv, batch);
    store_batch_free(batch);
    return status;
}

static bool has(struct store_kv *kv, const char *key, const char *expected)
{
    struct store_value value;
    if (store_kv_get(kv, NULL, base_bytes_text(key), &value) != TORC_OK)
        return false;
    bool same = base_bytes_equal(value.bytes, base_bytes_text(expected));
    store_value_release(&value);
    return same;
}

/* Gets, snapshots, iterators, held values and flushes agree with the model, whatever size_max is
 * and while the store below is sometimes busy. Nothing leaks. */
Test(store, gather_agrees_with_the_model)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct counting counting;
        const struct base_allocator *allocator = counting_init(&counting);
        struct store_kv *below = store_sim_kv_new(allocator, seed);
        struct store_kv *kv = store_gather_new(allocator, below, sizes[seed % SIZES]);
        struct kv_trace *trace = kv_trace_new(seed, 1000);
        kv_trace_run(trace, kv, 1500);
        kv_trace_free(trace);
        store_kv_close(kv);
        store_kv_close(below);
        counting_fini(&counting);
    }
}

/* After a crash, the store below has a number of whole batches, with and without gathering. */
Test(store, gather_loses_only_whole_batches)
{
    for (uint64_t seed = 1; seed <= 60; seed++) {
        const struct base_allocator *allocator = base_allocator_system();
        struct base_prng prng = base_prng_seeded(seed);
        struct store_kv *below = store_sim_kv_new(allocator, seed);
        struct store_kv *kv = store_gather_new(allocator, below, sizes[seed % SIZES]);
        struct kv_trace *trace = kv_trace_new(seed, 1000);
        kv_trace_run(trace, kv, 300);
        uint32_t flushed = kv_trace_flushed(trace, kv);
        uint64_t keep = base_prng_range(&prng, 0, store_sim_kv_unflushed_batches(below));
        store_sim_kv_crash(below, keep);
        kv_trace_check_cut(trace, below, flushed);
        kv_trace_free(trace);
        store_kv_close(kv);
        store_kv_close(below);
    }
}

/* If the collected batches cannot be written to the store below, the write that needs their space
 * fails and changes nothing. The same write succeeds later. */
Test(store, gather_reports_a_busy_store)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct store_kv *below = store_sim_kv_new(allocator, 1);
    struct store_kv *kv = store_gather_new(allocator, below, 8);
    cr_assert_eq(put(kv, "a", "one"), TORC_OK);
    store_sim_kv_faults_set(below, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    cr_assert_eq(put(kv, "b", "two"), TORC_OK, "there is room for it here");
    cr_assert_eq(put(kv, "c", "three"), TORC_BUSY);
    cr_assert(has(kv, "a", "one") && has(kv, "b", "two") && !has(kv, "c", "three"));
    store_sim_kv_faults_set(below, (struct store_sim_kv_faults){.write_full = true});
    cr_assert_eq(put(kv, "c", "three"), TORC_FULL);
    store_sim_kv_faults_set(below, (struct store_sim_kv_faults){0});
    cr_assert_eq(put(kv, "c", "three"), TORC_OK);
    cr_assert(has(below, "a", "one") && has(below, "b", "two") && !has(below, "c", "three"));
    cr_assert(has(kv, "c", "three"));
    store_kv_close(kv);
    store_kv_close(below);
}

/* Rewrites of medium values stay here, also while they grow and shrink. Their memory is still bounded. */
Test(store, gather_keeps_more_bytes_of_medium_values)
{
    enum { SIZE_MAX_SMALL = 64 << 10, KEYS = 100, VALUE_SIZE = 2200 };
    static char values[KEYS][VALUE_SIZE];
    char key[16];
    struct base_prng prng = base_prng_seeded(1);
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_gather_new(base_allocator_system(), below, SIZE_MAX_SMALL);
    for (size_t i = 0; i < 50 * KEYS; i++) {
        char *value = values[i % KEYS];
        size_t size = 2000 + i / KEYS * 2 + base_prng_range(&prng, 0, 1);
        memset(value, 'a' + (int)(i % 23), size);
        value[size] = '\0';
        snprintf(key, sizeof(key), "%zu", i % KEYS);
        cr_assert_eq(put(kv, key, value), TORC_OK);
    }
    for (size_t i = 0; i < KEYS; i++) {
        snprintf(key, sizeof(key), "%zu", i);
        cr_assert(has(kv, key, values[i]));
    }
    cr_assert_eq(store_kv_unflushed_size(below), 0);
    for (size_t i = 0; i < 10 * KEYS; i++) {
        snprintf(key, sizeof(key), "new%zu", i);
        cr_assert_eq(put(kv, key, values[0]), TORC_OK);
        cr_assert_leq(store_kv_unflushed_size(kv) - store_kv_unflushed_size(below),
                      STORE_GATHER_MEDIUM_SHARE * SIZE_MAX_SMALL);
    }
    cr_assert(has(below, "7", values[7]));
    store_kv_close(kv);
    store_kv_close(below);
}

/* A flush that met a busy store is repeated until everything written before it is flushed. */
Test(store, gather_flushes_when_it_can)
{
    const struct base_allocator *allocator = base_allocator_system();
    struct store_kv *below = store_sim_kv_new(allocator, 1);
    struct store_kv *kv = store_gather_new(allocator, below, 1000);
    struct store_value value;
    cr_assert_eq(put(kv, "a", "one"), TORC_OK);
    store_sim_kv_faults_set(below, (struct store_sim_kv_faults){.write_busy_ppm = 1000000});
    store_kv_flush(kv);
    cr_assert_eq(store_kv_get_flushed(kv, base_bytes_text("a"), &value), TORC_NOT_FOUND);
    cr_assert_gt(store_kv_unflushed_size(kv), 0);
    store_sim_kv_faults_set(below, (struct store_sim_kv_faults){0});
    cr_assert_eq(store_kv_unflushed_size(kv), 0);
    cr_assert_eq(store_kv_get_flushed(kv, base_bytes_text("a"), &value), TORC_OK);
    store_value_release(&value);
    store_kv_close(kv);
    store_kv_close(below);
}

/* A node that moves vnodes holds hundreds of snapshots, with writes between them. They must not each keep
 * a copy of the collected writes, whether the store below takes writes or not. */
Test(store, gather_keeps_no_copy_for_each_snapshot)
{
    enum { SNAPSHOTS = 100, VALUE_SIZE = 10000 };
    static char value[VALUE_SIZE];
    struct store_snapshot *snapshots[SNAPSHOTS];
    memset(value, 'v', sizeof(value) - 1);
    for (uint32_t busy_ppm = 0; busy_ppm <= 1000000; busy_ppm += 1000000) {
        struct counting counting;
        struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
        struct store_kv *kv = store_gather_new(counting_init(&counting), below, 1 << 20);
        store_sim_kv_faults_set(below, (struct store_sim_kv_faults){.write_busy_ppm = busy_ppm});
        cr_assert_eq(put(kv, "a", value), TORC_OK);
        for (int i = 0; i < SNAPSHOTS; i++) {
            snapshots[i] = store_kv_snapshot(kv);
            cr_assert_eq(put(kv, "b", "small"), busy_ppm == 0 ? TORC_OK : TORC_BUSY);
        }
        cr_assert_lt(counting.bytes, 5 * VALUE_SIZE);
        for (int i = 0; i < SNAPSHOTS; i++) {
            struct store_value seen;
            cr_assert_eq(store_kv_get(kv, snapshots[i], base_bytes_text("a"), &seen), TORC_OK);
            store_value_release(&seen);
            store_snapshot_release(kv, snapshots[i]);
        }
        store_kv_close(kv);
        store_kv_close(below);
        counting_fini(&counting);
    }
}

/* ---- Deletes of new rows ---- */

struct drops {
    struct store_kv *below;
    unsigned count;
};

static void check_drop(void *context, struct base_bytes key)
{
    struct drops *drops = context;
    struct store_value value;
    drops->count++;
    cr_assert_eq(store_kv_get(drops->below, NULL, key, &value), TORC_NOT_FOUND);
}

/* Runs steps on one key: n puts it, as a new row if it has none; d deletes it; w writes the batch; D also drains;
 * B also tries to drain into a busy store. Returns the number of dropped deletes. */
static unsigned run_steps(const char *steps)
{
    const struct base_allocator *allocator = base_allocator_system();
    const struct base_bytes key = base_bytes_text("key");
    struct drops drops = {.below = store_sim_kv_new(allocator, 1)};
    struct store_kv *kv = store_gather_new(allocator, drops.below, 1000);
    struct store_batch *batch = store_batch_new(allocator);
    bool exists = false;
    store_gather_watch(kv, check_drop, &drops);
    for (const char *step = steps; *step != '\0'; step++) {
        if (*step == 'n')
            (exists ? store_batch_put : store_batch_put_new)(batch, key, base_bytes_text("row"));
        if (*step == 'd')
            store_batch_delete(batch, key);
        if (*step == 'n' || *step == 'd') {
            exists = *step == 'n';
            continue;
        }
        store_batch_put(batch, base_bytes_text("other"), base_bytes_text(step));
        store_sim_kv_faults_set(drops.below, (struct store_sim_kv_faults){
                                                 .write_busy_ppm = *step == 'B' ? 1000000 : 0});
        bool is_right =
            store_kv_write(kv, batch) == TORC_OK &&
            (*step == 'w' || store_gather_drain(kv) == (*step == 'B' ? TORC_BUSY : TORC_OK));
        if (!is_right || has(kv, "key", "row") != exists || !has(kv, "other", step))
            cr_assert_fail("%s, at %s", steps, step);
        store_batch_clear(batch);
    }
    store_batch_free(batch);
    store_kv_close(kv);
    store_kv_close(drops.below);
    return drops.count;
}

Test(store, gather_drops_only_the_deletes_of_new_rows)
{
    cr_assert_eq(run_steps("ndD"), 1);
    cr_assert_eq(run_steps("nwnBdD"), 1);
    cr_assert_eq(run_steps("nDdD"), 0);
    cr_assert_eq(run_steps("nDdwndD"), 0, "the first delete is still needed");
    for (unsigned number = 0; number < 5 * 5 * 5 * 5 * 5; number++) {
        char steps[] = "n.....D";
        for (unsigned i = 1, rest = number; i <= 5; i++, rest /= 5)
            steps[i] = "ndwDB"[rest % 5];
        (void)run_steps(steps);
    }
}

/* The memory of the dropped rows is free again, although nothing was written. */
Test(store, gather_writes_nothing_of_a_short_lived_row)
{
    struct store_kv *below = store_sim_kv_new(base_allocator_system(), 1);
    struct store_kv *kv = store_gather_new(base_allocator_system(), below, 1000);
    struct store_batch *batch = store_batch_new(base_allocator_system());
    store_batch_put_new(batch, base_bytes_text("key"), base_bytes_text("row"));
    store_batch_delete(batch, base_bytes_text("key"));
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    cr_assert_eq(store_gather_drain(kv), TORC_OK);
    cr_assert_eq(store_kv_unflushed_size(kv), 0);
    store_batch_free(batch);
    store_kv_close(kv);
    store_kv_close(below);
}
