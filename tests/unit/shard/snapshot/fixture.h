/*
 * Two stores with rows of three groups, for the tests of snapshots. The middle group is copied.
 */
#ifndef TORC_TESTS_UNIT_SHARD_SNAPSHOT_FIXTURE_H
#define TORC_TESTS_UNIT_SHARD_SNAPSHOT_FIXTURE_H

#include <criterion/criterion.h>

#include "base/hash.h"
#include "shard/snapshot/rows.h"
#include "shard/snapshot/start.h"
#include "store/sim_kv.h"
#include "tests/lib/counting.h"

enum { GROUP = 2, OLD_SLOT = 3, NEW_SLOT = 7, ROWS = 300 };

static struct counting counting;
static const struct base_allocator *allocator;
static struct store_kv *source, *target;

static inline struct snapshot_start start_at(uint64_t slot)
{
    return (struct snapshot_start){.state = {.slot = slot, .genesis = true},
                                   .members = {.order = slot, .count = 1, .list = {{5, 1, true}}}};
}

/* Writes rows whose keys and values depend on the slot. */
static inline void fill(struct store_kv *kv, uint32_t group, uint32_t slot)
{
    struct store_batch *batch = store_batch_new(allocator);
    for (uint32_t i = 0; i < ROWS; i++) {
        uint8_t key[SHARD_KEY_SPACE_SIZE + 4];
        shard_key_space_write(key, "deg"[i % 3], group);
        base_put_be32(key + SHARD_KEY_SPACE_SIZE, i * slot);
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(&slot, i % 5));
    }
    struct snapshot_start start = start_at(slot);
    snapshot_start_put(batch, group, &start);
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
}

/* A hash of the group's rows but those of the start. 0: there are none. */
static inline uint64_t digest(struct store_kv *kv, uint32_t group)
{
    struct base_bytes key, value;
    uint64_t hash = 0;
    struct store_iterator *rows =
        store_kv_iterate(kv, NULL, base_bytes_text("a"), base_bytes_of(NULL, 0));
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        if (base_get_be32(key.data + 1) == group && key.size > SHARD_KEY_STATE_SIZE)
            hash = base_hash_seeded(value, base_hash_seeded(key, hash));
    }
    store_iterator_free(rows);
    return hash;
}

static inline struct snapshot_start stored_start(struct store_kv *kv)
{
    struct snapshot_start start;
    cr_assert_eq(snapshot_start_read(kv, GROUP, &start), TORC_OK);
    return start;
}

static inline void open_stores(void)
{
    allocator = counting_init(&counting);
    source = store_sim_kv_new(allocator, 1);
    target = store_sim_kv_new(allocator, 2);
    for (uint32_t group = GROUP - 1; group <= GROUP + 1; group++) {
        fill(source, group, NEW_SLOT);
        fill(target, group, OLD_SLOT);
    }
    store_kv_flush(target);
}

static inline void close_stores(void)
{
    store_kv_close(source);
    store_kv_close(target);
    counting_fini(&counting);
}

#endif /* TORC_TESTS_UNIT_SHARD_SNAPSHOT_FIXTURE_H */
