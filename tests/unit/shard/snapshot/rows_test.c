#include "tests/unit/shard/snapshot/fixture.h"

/* A walk that gets a new iterator after each row still returns each row once. */
Test(snapshot_rows, a_walk_goes_on_with_a_new_iterator)
{
    open_stores();
    struct snapshot_walk walk = {.allocator = allocator, .kv = source, .group = GROUP};
    struct base_bytes key, value;
    size_t count = 0;
    while (snapshot_walk_next(&walk, &key, &value) == TORC_OK) {
        cr_assert(snapshot_key_is_of(key, GROUP));
        count += !snapshot_key_is_start(key);
        walk.iterator_size = SNAPSHOT_ITERATOR_SIZE_MAX;
    }
    cr_assert_eq(count, ROWS);
    snapshot_walk_fini(&walk);
    close_stores();
}

/* Deleting skips no row when the store is busy, and spares the neighbouring groups. */
Test(snapshot_rows, deleting_empties_one_group)
{
    for (int keep_start = 0; keep_start <= 1; keep_start++) {
        open_stores();
        uint64_t others = digest(target, GROUP - 1) + digest(target, GROUP + 1);
        store_sim_kv_faults_set(target, (struct store_sim_kv_faults){.write_busy_ppm = 800000});
        struct snapshot_walk walk = {.allocator = allocator, .kv = target, .group = GROUP};
        while (snapshot_walk_delete(&walk, keep_start) != TORC_NOT_FOUND)
            continue;
        cr_assert_eq(digest(target, GROUP), 0);
        cr_assert_eq(digest(target, GROUP - 1) + digest(target, GROUP + 1), others);
        cr_assert_eq(stored_start(target).state.slot, keep_start ? OLD_SLOT : 0);
        snapshot_walk_fini(&walk);
        close_stores();
    }
}
