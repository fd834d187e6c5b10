#include "shard/machine/format/sums.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "shard/machine/format/keys.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"

enum { VNODES = 1 << FIXTURE_VNODE_BITS, KEYS = 200 };

static struct fixture fixture;

static void start(void)
{
    struct shard_vnode vnodes[VNODES];
    uint8_t request[512];
    fixture_init_bare(&fixture);
    fixture.level = WIRE_ENTRY_LEVEL_MIN;
    for (uint32_t i = 0; i < VNODES; i++)
        vnodes[i] = (struct shard_vnode){i, 1};
    size_t size = shard_genesis_write(vnodes, VNODES, request, sizeof(request));
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    fixture_apply(&fixture);
    fixture_write(&fixture);
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        snprintf(key, sizeof(key), "key%u", i);
        (void)fixture_do_op(&fixture, op_put(key, "value"));
    }
}

static void finish(void)
{
    fixture_fini(&fixture);
}

TestSuite(shard_sums, .init = start, .fini = finish);

static struct store_iterator *iterate_all(void)
{
    return store_kv_iterate(fixture.kv, NULL, base_bytes_text("d"), base_bytes_text("h"));
}

static void expect_sums_of_rows(void)
{
    struct shard_sum parts[SHARD_PART_VNODES + VNODES] = {0};
    struct base_bytes key, value;
    struct store_iterator *rows = iterate_all();
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        uint32_t part = shard_part_of(key, FIXTURE_VNODE_BITS);
        if (part != SHARD_PART_NONE)
            shard_sum_add(&parts[part], shard_sum_of_row(key, value));
    }
    store_iterator_free(rows);
    for (uint32_t part = 0; part < SHARD_PART_VNODES + VNODES; part++)
        cr_assert(shard_sum_equal(parts[part],
                                  shard_sums_of_part(shard_machine_sums(fixture.machine), part)),
                  "part %u", part);
}

/* Deletes the first key of the store behind the machine's back. It is in vnode 0. */
static void lose_a_key(void)
{
    struct base_bytes key, value;
    struct store_iterator *rows = iterate_all();
    cr_assert_eq(store_iterator_next(rows, &key, &value), TORC_OK);
    cr_assert_eq(shard_part_of(key, FIXTURE_VNODE_BITS), SHARD_PART_VNODES);
    store_batch_delete(fixture.batch, key);
    store_iterator_free(rows);
    fixture_write(&fixture);
}

static enum torc_status scan_to_end(uint32_t vnode)
{
    struct move_row row;
    enum torc_status status;
    struct shard_vnode_scan *scan = shard_vnode_scan_new(fixture.machine, vnode);
    (void)fixture_do_op(&fixture, op_put("key1", "written during the scan"));
    while ((status = shard_vnode_scan_next(scan, &row)) == TORC_OK)
        continue;
    shard_vnode_scan_free(scan);
    return status;
}

/* Writes that do not read, changes in one entry, expiries, expired records and a restart keep the sums right. */
Test(shard_sums, every_write_keeps_them)
{
    cr_assert(shard_first_count_is_settled(fixture.machine));
    const struct wire_op ops[] = {op_put("key1", "longer than before"),
                                  op_append("key1", "!"),
                                  op_put_for("key2", "a", 5000),
                                  op_put("key2", "b"),
                                  op_expire("key3", WIRE_IF_ALWAYS, 9),
                                  op_delete("key4"),
                                  op_put("new", "c"),
                                  op_delete("new")};
    (void)fixture_do(&fixture, ops, sizeof(ops) / sizeof(ops[0]));
    expect_sums_of_rows();
    fixture_reopen(&fixture);
    expect_sums_of_rows();
    cr_assert_eq(
        shard_sums_of_parts(shard_machine_sums(fixture.machine), SHARD_PART_VNODES, SHARD_PART_NONE)
            .rows,
        KEYS - 1);
    fixture_sleep(&fixture, 120000);
    (void)fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, KEYS));
    expect_sums_of_rows();
}

/* The copy of a vnode that has lost a row fails, and the replica knows that it is damaged. */
Test(shard_sums, a_scan_with_a_hole_does_not_end_well)
{
    lose_a_key();
    for (uint32_t vnode = 1; vnode < VNODES; vnode++)
        cr_assert_eq(scan_to_end(vnode), TORC_NOT_FOUND);
    cr_assert_not(shard_sums_have_mismatch(shard_machine_sums(fixture.machine)));
    cr_assert_eq(scan_to_end(0), TORC_DAMAGED);
    cr_assert(shard_sums_have_mismatch(shard_machine_sums(fixture.machine)));
}

/* A vnode has left only when every row that its sum knows is deleted. */
Test(shard_sums, a_deletion_that_misses_a_row_stops_the_replica)
{
    const struct move_copy copy = {2, 1, {3, 1, 1}, 1};
    lose_a_key();
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_SEAL, .copy = copy, .to = 9});
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_ACTIVATED, .copy = copy});
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_DELETE});
    cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_DAMAGED);
}

Test(shard_sums, rows_that_do_not_decode_are_refused)
{
    uint8_t key[SHARD_KEY_STATE_SIZE + 4] = {'g', 0, 0, 0, FIXTURE_GROUP, 's'};
    struct shard_sums *sums;
    store_batch_put(fixture.batch, base_bytes_of(key, sizeof(key)), base_bytes_text("short"));
    fixture_write(&fixture);
    cr_assert_eq(shard_sums_load(fixture.allocator, fixture.kv, NULL, FIXTURE_GROUP, &sums),
                 TORC_DAMAGED);
    store_batch_put(fixture.batch, base_bytes_of(key, SHARD_KEY_STATE_SIZE), base_bytes_text("\2"));
    fixture_write(&fixture);
    cr_assert_eq(shard_sums_load(fixture.allocator, fixture.kv, NULL, FIXTURE_GROUP, &sums),
                 TORC_NEWER);
}

/* A load finds the sums at every state of the journal, also right after that was emptied into the pages. */
Test(shard_sums, the_journal_is_emptied_and_begins_again)
{
    enum { GROUP = 9, BITS = 8, CHANGES = 9000 };
    struct shard_sums *sums, *loaded;
    uint8_t key[SHARD_KEY_DATA_SIZE + 1];
    cr_assert_eq(shard_sums_load(fixture.allocator, fixture.kv, NULL, GROUP, &sums), TORC_OK);
    shard_sums_set_first_count(sums, fixture.batch, BITS,
                               &(struct shard_first_count){.is_done = true});
    for (uint64_t i = 1; i <= CHANGES; i++) {
        shard_key_data_write(key, GROUP, i * 37 << (64 - BITS), base_bytes_text("k"));
        shard_sums_change(sums, fixture.batch, base_bytes_of(key, sizeof(key)),
                          (struct shard_sum){1, i});
        fixture_write(&fixture);
        if (i % 61 != 0 && i % 1024 > 1)
            continue;
        cr_assert_eq(shard_sums_load(fixture.allocator, fixture.kv, NULL, GROUP, &loaded), TORC_OK);
        for (uint32_t part = 0; part < shard_part_count(BITS); part++)
            cr_assert(
                shard_sum_equal(shard_sums_of_part(loaded, part), shard_sums_of_part(sums, part)));
        cr_assert(shard_sum_equal(shard_sums_of_parts(loaded, 0, SHARD_PART_NONE),
                                  (struct shard_sum){i, i * (i + 1) / 2}));
        cr_assert_leq(shard_sums_of_loaded_rows(loaded).rows, 1 + 8 + 128);
        shard_sums_free(sums);
        sums = loaded;
    }
    shard_sums_free(sums);
}
