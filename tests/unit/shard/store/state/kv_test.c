#include "shard/store/state/kv.h"

#include <criterion/criterion.h>
#include <signal.h>

#include "shard/store/state/kv_int.h"
#include "tests/sim/store/sim_kv.h"

static enum torc_status write_stale(struct store_kv *kv, const struct store_batch *batch)
{
    (void)kv;
    (void)batch;
    return TORC_STALE;
}

/* store_kv asserts that an implementation returns only the listed statuses. */
Test(store, kv_asserts_on_a_status_that_is_not_listed, .signal = SIGABRT)
{
    static const struct store_kv_table table = {.write = write_stale};
    struct store_kv kv = {.table = &table};
    struct store_batch *batch = store_batch_new(base_allocator_system());
    cr_assert_eq(store_kv_write(&kv, batch), TORC_STALE);
}

/* An empty key asserts, for every implementation. */
Test(store, kv_asserts_on_an_empty_key, .signal = SIGABRT)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    struct store_value value;
    cr_assert_eq(store_kv_get(kv, NULL, base_bytes_of(NULL, 0), &value), TORC_NOT_FOUND);
}

/* Releasing a value twice asserts. */
Test(store, kv_asserts_on_a_second_release, .signal = SIGABRT)
{
    struct store_value value = {0};
    store_value_release(&value);
}

/* The functions that free or close accept NULL. */
Test(store, kv_free_functions_accept_null)
{
    struct store_kv *kv = store_sim_kv_new(base_allocator_system(), 1);
    store_snapshot_release(kv, NULL);
    store_iterator_free(NULL);
    store_batch_free(NULL);
    store_kv_close(NULL);
    store_kv_close(kv);
}
