#include "shard/node/lifecycle/recovery.h"

#include <criterion/criterion.h>
#include <string.h>

#include "shard/machine/format/keys.h"
#include "tests/sim/store/sim_kv.h"
#include "tests/lib/counting.h"

struct bench {
    struct counting counting;
    const struct base_allocator *allocator;
    struct base_pool pool;
    struct store_kv *kv;
    struct shard_recovery *recovery;
};

enum { REPLICA = 30 };

static void begin(struct bench *bench, size_t pool_size)
{
    bench->allocator = counting_init(&bench->counting);
    base_pool_init(&bench->pool, bench->allocator, pool_size);
    bench->kv = store_sim_kv_new(bench->allocator, 1);
    bench->recovery = shard_recovery_new(bench->kv, &bench->pool, bench->allocator);
}

static void end(struct bench *bench)
{
    shard_recovery_free(bench->recovery);
    store_kv_close(bench->kv);
    base_pool_fini(&bench->pool);
    counting_fini(&bench->counting);
}

static void flushed(struct bench *bench, uint32_t group, uint64_t slot)
{
    uint8_t key[SHARD_KEY_STATE_SIZE], value[SHARD_STATE_SIZE];
    struct shard_state state = {.slot = slot};
    shard_key_state_write(key, group);
    shard_state_write(value, &state);
    struct store_batch *batch = store_batch_new(bench->allocator);
    store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(value, sizeof(value)));
    cr_assert_eq(store_kv_write(bench->kv, batch), TORC_OK);
    store_batch_free(batch);
    store_kv_flush(bench->kv);
}

/* Adds a record of the group's replica, whose id is REPLICA + group. */
static void record(struct bench *bench, enum store_record_kind kind, uint32_t group, uint64_t slot,
                   uint64_t round, const char *payload)
{
    struct store_record record = {.kind = kind,
                                  .tag = CONSENSUS_VALUE,
                                  .group = group,
                                  .replica = REPLICA + group,
                                  .slot = slot,
                                  .generation = {.round = round, .node = 1, .incarnation = 1},
                                  .origin = {.round = 1, .node = 1, .incarnation = 1},
                                  .payload = base_bytes_text(payload)};
    shard_recovery_record(bench->recovery, &record);
}

static const struct shard_recovered *only(const struct bench *bench)
{
    cr_assert_eq(shard_recovery_count(bench->recovery), 1);
    return shard_recovery_at(bench->recovery, 0);
}

static bool value_is(const struct consensus_entry *entry, const char *text)
{
    struct base_bytes bytes = base_buffer_bytes(entry->value);
    return bytes.size == strlen(text) && memcmp(bytes.data, text, bytes.size) == 0;
}

/* The last record of each slot counts. Slots may come back in any order. */
Test(recovery, the_last_record_of_a_slot_wins)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "birth");
    record(&bench, STORE_RECORD_ENTRY, 1, 3, 1, "three");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 1, "old");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 2, "newer");
    record(&bench, STORE_RECORD_LEARNED, 1, 1, 1, "chosen");
    const struct shard_recovered *group = only(&bench);
    cr_assert_eq(group->group, 1);
    cr_assert_eq(group->replica, REPLICA + 1);
    cr_assert_eq(group->birth.size, 5);
    cr_assert_eq(group->entry_count, 2);
    cr_assert_eq(group->entries[0].slot, 1);
    cr_assert(value_is(&group->entries[0], "chosen"));
    cr_assert(value_is(&group->entries[1], "three"));
    cr_assert_eq(bench.pool.buffer_count, 2);
    end(&bench);
}

/* The promise is the highest generation that was promised or accepted. A learned value promises
 * nothing. The decided slot never falls. */
Test(recovery, promises_and_marks_rise)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    record(&bench, STORE_RECORD_PROMISE, 1, 0, 5, "");
    record(&bench, STORE_RECORD_PROMISE, 1, 0, 4, "");
    cr_assert_eq(only(&bench)->promised.round, 5);
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 6, "x");
    record(&bench, STORE_RECORD_LEARNED, 1, 2, 9, "y");
    cr_assert_eq(only(&bench)->promised.round, 6);
    record(&bench, STORE_RECORD_MARK, 1, 2, 0, "");
    record(&bench, STORE_RECORD_MARK, 1, 1, 0, "");
    cr_assert_eq(only(&bench)->decided, 2);
    end(&bench);
}

/* Entries in the flushed state are skipped, but their generations still count as promised. */
Test(recovery, flushed_entries_are_skipped)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    flushed(&bench, 1, 2);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    record(&bench, STORE_RECORD_ENTRY, 1, 2, 8, "in the state");
    record(&bench, STORE_RECORD_ENTRY, 1, 3, 1, "not yet");
    const struct shard_recovered *group = only(&bench);
    cr_assert_eq(group->flushed, 2);
    cr_assert_eq(group->compacted, 2);
    cr_assert_eq(group->entry_count, 1);
    cr_assert_eq(group->entries[0].slot, 3);
    cr_assert_eq(group->promised.round, 8);
    cr_assert_eq(shard_recovery_flushed(bench.recovery, 1), 2);
    /* The log may still have them for replicas that lag. */
    shard_recovery_loadable(bench.recovery, 1, 2);
    cr_assert_eq(group->compacted, 1);
    shard_recovery_loadable(bench.recovery, 1, 3);
    cr_assert_eq(group->compacted, 1);
    shard_recovery_loadable(bench.recovery, 9, 1);
    end(&bench);
}

/* DROP removes a replica with all its records. The group may have a replica with a new id
 * afterwards. */
Test(recovery, dropped_replicas_are_gone)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 2, 0, 0, "a");
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "b");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 3, "x");
    record(&bench, STORE_RECORD_DROP, 3, 0, 0, ""); /* DROP may be the only record left. */
    cr_assert_eq(shard_recovery_count(bench.recovery), 2);
    record(&bench, STORE_RECORD_DROP, 1, 0, 0, "");
    cr_assert_eq(only(&bench)->group, 2);
    cr_assert_eq(bench.pool.buffer_count, 0);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "again");
    cr_assert_eq(shard_recovery_count(bench.recovery), 2);
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->group, 1);
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->promised.round, 0);
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->birth.size, 5);
    end(&bench);
}

/* A replica with a damaged record counts as damaged until it is dropped. */
Test(recovery, damage_marks_the_replica)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    cr_assert_not(only(&bench)->damaged);
    shard_recovery_damaged(bench.recovery, 1, REPLICA + 1, 4);
    cr_assert(only(&bench)->damaged);
    cr_assert_eq(only(&bench)->damaged_slot, 4);
    record(&bench, STORE_RECORD_DROP, 1, 0, 0, "");
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    cr_assert_not(only(&bench)->damaged);
    record(&bench, STORE_RECORD_DAMAGE, 1, 7, 0, "");
    cr_assert(only(&bench)->damaged);
    end(&bench);
}

/* A damaged record has replaced the earlier ones of its slot all the same. Their values may never have been chosen, so
 * the mark must not cover them. */
Test(recovery, a_damaged_record_hides_the_earlier_ones_of_its_slot)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    for (uint64_t slot = 1; slot <= 4; slot++)
        record(&bench, STORE_RECORD_ENTRY, 1, slot, 1, "never chosen");
    shard_recovery_damaged(bench.recovery, 1, REPLICA + 1, 2);
    record(&bench, STORE_RECORD_DAMAGE, 1, 4, 0, "");
    shard_recovery_damaged(bench.recovery, 1, REPLICA + 1, 9);
    record(&bench, STORE_RECORD_MARK, 1, 4, 0, "");
    const struct shard_recovered *group = only(&bench);
    cr_assert_eq(group->entry_count, 2);
    cr_assert_eq(group->entries[0].slot, 1);
    cr_assert_eq(group->entries[1].slot, 3);
    cr_assert_eq(bench.pool.buffer_count, 2);
    /* The replica has learned the slot again since. */
    record(&bench, STORE_RECORD_LEARNED, 1, 2, 2, "chosen");
    cr_assert_eq(group->entry_count, 3);
    cr_assert(value_is(&group->entries[1], "chosen"));
    cr_assert(group->damaged);
    end(&bench);
}

/* A second copy of a REPLICA record changes nothing. */
Test(recovery, a_replica_record_may_be_repeated)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "birth");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 3, "x");
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "birth");
    cr_assert_eq(only(&bench)->entry_count, 1);
    end(&bench);
}

/* The log may read back a REPLICA record after other records of the replica. Those still count, and
 * damage too. */
Test(recovery, a_replica_record_may_come_late)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_PROMISE, 1, 0, 5, "");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 3, "x");
    record(&bench, STORE_RECORD_MARK, 1, 1, 0, "");
    shard_recovery_damaged(bench.recovery, 2, REPLICA + 2, 4);
    record(&bench, STORE_RECORD_REPLICA, 2, 0, 0, "");
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "birth");
    cr_assert_eq(shard_recovery_count(bench.recovery), 2);
    const struct shard_recovered *group = shard_recovery_at(bench.recovery, 0);
    cr_assert_eq(group->birth.size, 5);
    cr_assert_eq(group->promised.round, 5);
    cr_assert_eq(group->decided, 1);
    cr_assert_eq(group->entry_count, 1);
    cr_assert(shard_recovery_at(bench.recovery, 1)->damaged);
    end(&bench);
}

/* The entries of a log may exceed the pool. */
Test(recovery, a_small_pool_loses_no_entry)
{
    struct bench bench;
    begin(&bench, 64);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    record(&bench, STORE_RECORD_ENTRY, 1, 1, 1, "fits");
    record(&bench, STORE_RECORD_ENTRY, 1, 2, 1, "does not fit any more: no room in the pool");
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->entry_count, 2);
    end(&bench);
}

/* DROP removes only the replica with its id: no other replica of the group, and none of another
 * group. */
Test(recovery, a_drop_removes_only_its_replica)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "a");
    record(&bench, STORE_RECORD_REPLICA, 3, 0, 0, "b");
    record(&bench, STORE_RECORD_ENTRY, 3, 1, 3, "x");
    record(&bench, STORE_RECORD_DROP, 2, 0, 0, "");
    const struct store_record earlier = {
        .kind = STORE_RECORD_DROP, .group = 3, .replica = REPLICA - 1};
    shard_recovery_record(bench.recovery, &earlier);
    cr_assert_eq(shard_recovery_count(bench.recovery), 2);
    const struct shard_recovered *group = shard_recovery_at(bench.recovery, 1);
    cr_assert_eq(group->replica, REPLICA + 3);
    cr_assert_eq(group->entry_count, 1);
    end(&bench);
}

/* The readable entries of one group say nothing about another group. First slot 0 means that there
 * are none. */
Test(recovery, each_group_has_its_own_readable_entries)
{
    struct bench bench;
    begin(&bench, 1 << 16);
    flushed(&bench, 1, 5);
    flushed(&bench, 3, 5);
    record(&bench, STORE_RECORD_REPLICA, 1, 0, 0, "");
    record(&bench, STORE_RECORD_REPLICA, 3, 0, 0, "");
    shard_recovery_loadable(bench.recovery, 2, 1);
    shard_recovery_loadable(bench.recovery, 3, 0);
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->compacted, 5);
    cr_assert_eq(shard_recovery_at(bench.recovery, 1)->compacted, 5);
    shard_recovery_loadable(bench.recovery, 3, 4);
    cr_assert_eq(shard_recovery_at(bench.recovery, 0)->compacted, 5);
    cr_assert_eq(shard_recovery_at(bench.recovery, 1)->compacted, 3);
    end(&bench);
}

/* The barriers up to the flushed slot are known, unless the log has asked about a damaged entry. */
Test(recovery, a_damaged_entry_voids_the_list_of_barriers)
{
    for (int is_damaged = 0; is_damaged <= 1; is_damaged++) {
        struct bench bench;
        begin(&bench, 1 << 16);
        flushed(&bench, 1, 2);
        shard_recovery_record(bench.recovery, &(struct store_record){.kind = STORE_RECORD_ENTRY,
                                                                     .tag = CONSENSUS_BARRIER,
                                                                     .group = 1,
                                                                     .replica = REPLICA + 1,
                                                                     .slot = 1});
        if (is_damaged)
            cr_assert_eq(shard_recovery_flushed(bench.recovery, 1), 2);
        shard_recovery_loadable(bench.recovery, 1, 1);
        cr_assert_eq(only(&bench)->barriers.count, is_damaged ? 0 : 1);
        cr_assert_eq(only(&bench)->barriers.after, is_damaged ? 2 : 0);
        end(&bench);
    }
}
