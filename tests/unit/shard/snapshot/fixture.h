/*
 * Two stores with rows of three groups, for the tests of snapshots. The middle group is copied.
 */
#ifndef TORC_TESTS_UNIT_SHARD_SNAPSHOT_FIXTURE_H
#define TORC_TESTS_UNIT_SHARD_SNAPSHOT_FIXTURE_H

#include <criterion/criterion.h>

#include "lib/base/hash.h"
#include "shard/machine/format/sums.h"
#include "shard/snapshot/rows.h"
#include "shard/snapshot/start.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"

enum { GROUP = 2, OLD_SLOT = 3, NEW_SLOT = 7, ROWS = 300, LARGE_SIZE = 5000, VNODE_BITS = 2 };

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

static inline void write_source(struct store_batch *batch)
{
    cr_assert_eq(store_kv_write(source, batch), TORC_OK);
    store_batch_free(batch);
}

/* Gives the source large rows: the first of all, two in a row, and the last of all. */
static inline void add_large_rows(void)
{
    static const uint8_t keys[][7] = {{'d', 0, 0, 0, GROUP, 0, 0},
                                      {'d', 0, 0, 0, GROUP, 255, 0},
                                      {'e', 0, 0, 0, GROUP, 0, 0},
                                      {'g', 0, 0, 0, GROUP, 'z', 0}};
    uint8_t value[LARGE_SIZE];
    struct store_batch *batch = store_batch_new(allocator);
    for (size_t i = 0; i < sizeof(value); i++)
        value[i] = (uint8_t)(i % 251);
    for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++)
        store_batch_put(batch, base_bytes_of(keys[i], sizeof(keys[i])),
                        base_bytes_of(value, sizeof(value) - i));
    write_source(batch);
}

/* Gives the source the sums of the rows that it has now. */
static inline void add_sums(void)
{
    struct shard_sums *sums;
    struct base_bytes key, value;
    struct store_batch *batch = store_batch_new(allocator);
    struct snapshot_walk walk = {.allocator = allocator, .kv = source, .group = GROUP};
    cr_assert_eq(shard_sums_load(allocator, source, NULL, GROUP, &sums), TORC_OK);
    shard_sums_set_first_count(sums, batch, VNODE_BITS,
                               &(struct shard_first_count){.is_done = true});
    while (snapshot_walk_next(&walk, &key, &value) == TORC_OK) {
        if (shard_sums_cover(sums, key))
            shard_sums_change(sums, batch, key, shard_sum_of_row(key, value));
    }
    snapshot_walk_fini(&walk);
    shard_sums_free(sums);
    write_source(batch);
}

static inline void lose_first_row(char space)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE];
    struct base_bytes key, value;
    struct store_batch *batch = store_batch_new(allocator);
    shard_key_space_write(first, space, GROUP);
    struct store_iterator *rows =
        store_kv_iterate(source, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(NULL, 0));
    cr_assert_eq(store_iterator_next(rows, &key, &value), TORC_OK);
    store_batch_delete(batch, key);
    store_iterator_free(rows);
    write_source(batch);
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
