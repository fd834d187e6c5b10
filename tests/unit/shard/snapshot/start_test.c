#include "tests/unit/shard/snapshot/fixture.h"

/* A replica votes during an installation, so the marker must leave its members alone. */
Test(snapshot_start, the_marker_keeps_the_members)
{
    open_stores();
    struct store_batch *batch = store_batch_new(allocator);
    snapshot_start_put(batch, GROUP,
                       &(struct snapshot_start){.state = {.slot = OLD_SLOT, .installing = true}});
    cr_assert_eq(store_kv_write(target, batch), TORC_OK);
    cr_assert(stored_start(target).state.installing);
    cr_assert_eq(stored_start(target).members.order, OLD_SLOT);
    store_batch_free(batch);
    close_stores();
}

/* Each of the three rows is checked. */
Test(snapshot_start, damaged_rows_are_refused)
{
    for (const char *letter = "ain"; *letter != '\0'; letter++) {
        open_stores();
        struct snapshot_start start;
        const uint8_t key[] = {'g', 0, 0, 0, GROUP, (uint8_t)*letter};
        struct store_batch *batch = store_batch_new(allocator);
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_text("\1rubbish"));
        cr_assert_eq(store_kv_write(target, batch), TORC_OK);
        cr_assert_eq(snapshot_start_read(target, GROUP, &start), TORC_DAMAGED);
        store_batch_free(batch);
        close_stores();
    }
}
