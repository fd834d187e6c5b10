#include "shard/machine/vnodes/recover.h"

#include <criterion/criterion.h>
#include <string.h>

#include "lib/base/hlc.h"
#include "lib/base/version.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"

enum { VNODES = 1 << FIXTURE_VNODE_BITS, OTHER = 9 };

static struct fixture fixture;
static uint8_t shares[VNODES];
static uint32_t vnode; /* That of the keys with the tag {v}. */

static void start(void)
{
    fixture_init(&fixture);
    fixture.level = TORC_LEVEL_MAX;
    fixture_count_rows(&fixture);
    memset(shares, SHARD_WINS, sizeof(shares));
    vnode = ring_vnode(ring_token(base_bytes_text("{v}"), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    fixture_do_op(&fixture, op_put("{v}a", "kept"));
}

/* Every test ends with sums that describe the stored rows. */
static void finish(void)
{
    struct shard_sum sum = {0};
    struct base_bytes key, value;
    struct store_iterator *rows =
        store_kv_iterate(fixture.kv, NULL, base_bytes_text("b"), base_bytes_text("h"));
    while (store_iterator_next(rows, &key, &value) == TORC_OK) {
        if (shard_part_of(key, FIXTURE_VNODE_BITS) != SHARD_PART_NONE)
            shard_sum_add(&sum, shard_sum_of_row(key, value));
    }
    store_iterator_free(rows);
    TORC_ASSERT(shard_sum_equal(
        sum, shard_sums_of_parts(shard_machine_sums(fixture.machine), 0, SHARD_PART_NONE)));
    fixture_fini(&fixture);
}

TestSuite(machine_recover, .init = start, .fini = finish);

/* Applies the entry, and reads the state back from the store. */
static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
    fixture_reopen(&fixture);
    shard_machine_check(fixture.machine);
}

static void add_entry(struct shard_settlement settlement)
{
    struct base_builder request = base_builder_empty(fixture.allocator);
    shard_recover_write(&settlement, &request);
    fixture_request_encoded(&fixture, base_builder_bytes(&request));
    base_builder_fini(&request);
}

static void settle(struct shard_settlement settlement)
{
    settlement.shares = base_bytes_of(shares, sizeof(shares));
    add_entry(settlement);
    apply();
}

static void force(uint32_t number, uint32_t ended, uint64_t time_ms)
{
    struct store_batch *batch = store_batch_new(fixture.allocator);
    cr_assert_eq(
        shard_loss_put_forced(fixture.allocator, fixture.kv, batch,
                              &(struct shard_force){FIXTURE_GROUP, number, ended, time_ms}),
        TORC_OK);
    cr_assert_eq(store_kv_write(fixture.kv, batch), TORC_OK);
    store_batch_free(batch);
    fixture_reopen(&fixture);
}

static void seal(void)
{
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_SEAL,
                                                .vnode = vnode,
                                                .copy = {4, 1, {3, 1, 1}, 1},
                                                .to = OTHER});
    apply();
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->state, MOVE_SEALED);
}

static struct base_bytes table_after(unsigned swaps)
{
    static uint8_t bytes[SHARD_DATABASE_TABLE_SIZE_MAX];
    struct shard_database_table table = {0};
    for (unsigned i = 0; i < swaps; i++)
        shard_database_table_swap(&table, 0, 1);
    return base_bytes_of(bytes, shard_database_table_write(&table, bytes));
}

Test(machine_recover, a_sealed_vnode_comes_back_with_its_rows_and_the_highest_clock)
{
    uint64_t clock = base_hlc_from_ms(FIXTURE_START_MS + 5000);
    uint8_t open_key[SHARD_KEY_VNODE_SIZE];
    shard_key_open_write(open_key, FIXTURE_GROUP, vnode);
    seal();
    settle((struct shard_settlement){.number = 3, .clock = clock});
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->epoch, UINT64_C(3) << 32);
    cr_assert_not(fixture_has(&fixture, base_bytes_of(open_key, sizeof(open_key))));
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}a")).bytes, "kept"));
    cr_assert_gt(fixture_do_op(&fixture, op_put("{v}a", "new")).version, clock);
}

/* Another shard's clock may be far ahead, which would let the keys of this one expire early. */
Test(machine_recover, a_shard_that_keeps_its_vnodes_keeps_its_clock)
{
    fixture_do_op(&fixture, op_put_for("{v}b", "lives", 1000));
    settle((struct shard_settlement){.number = 1, .clock = base_hlc_from_ms(2 * FIXTURE_START_MS)});
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}b")).bytes, "lives"));
}

Test(machine_recover, earlier_settled_clocks_count_no_more)
{
    uint64_t unversioned_at = shard_machine_settled(fixture.machine).unversioned_at;
    settle((struct shard_settlement){.number = 1});
    cr_assert_neq(shard_machine_settled(fixture.machine).unversioned_at, unversioned_at);
}

/* The loser keeps its epoch and its rows for now, so a later run can still give it the vnode. */
Test(machine_recover, a_lost_vnode_is_leaving)
{
    const struct wire_op get = op_get("{v}a");
    shares[vnode] = SHARD_LOSES;
    settle((struct shard_settlement){.number = 1});
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->state, MOVE_LEAVING);
    cr_assert_eq(shard_vnode_at(fixture.machine, vnode)->epoch, 1);
    cr_assert_eq(fixture_do(&fixture, &get, 1).status, WIRE_MOVED);
    shares[vnode] = SHARD_WINS_LISTED;
    settle((struct shard_settlement){.number = 1});
    cr_assert_eq(fixture_do(&fixture, &get, 1).status, WIRE_MOVED);
    settle((struct shard_settlement){.number = 2});
    cr_assert(bytes_are(fixture_do_op(&fixture, get).bytes, "kept"));
}

/* The time and the list stay from run to run, until a recovery has ended. */
Test(machine_recover, the_loss_is_kept_until_it_is_reported)
{
    force(1, 0, 500);
    cr_assert(shard_machine_loss(fixture.machine)->waits);
    shares[vnode] = SHARD_WINS_LISTED;
    settle((struct shard_settlement){.number = 1});
    cr_assert_not(shard_machine_loss(fixture.machine)->waits);
    force(2, 0, 900);
    const struct shard_loss *loss = shard_machine_loss(fixture.machine);
    cr_assert(loss->waits && loss->time_ms == 500);
    cr_assert(loss->listed_count == 1 && loss->listed[0] == vnode);
    settle((struct shard_settlement){.number = 3});
    loss = shard_machine_loss(fixture.machine);
    cr_assert(loss->number == 3 && loss->was_forced && loss->time_ms == 500);
    force(4, 3, 900);
    loss = shard_machine_loss(fixture.machine);
    cr_assert(loss->time_ms == 900 && loss->listed_count == 0);
    settle((struct shard_settlement){.number = 5, .ended = 4});
    cr_assert_not(shard_machine_loss(fixture.machine)->was_forced);
}

/* Lost entries may have written and deleted the key. A shard that was not forced has lost none. */
Test(machine_recover, the_watch_of_an_absent_key_breaks_in_a_forced_shard)
{
    struct wire_op ops[] = {op_check("{v}none", WIRE_IF_ABSENT), op_put("{v}b", "1")};
    ops[0].flags = WIRE_OP_WATCH;
    fixture_do_op(&fixture, op_delete("{v}a"));
    ops[0].a = fixture_info(&fixture).clock;
    settle((struct shard_settlement){.number = 1});
    cr_assert_eq(fixture_do(&fixture, ops, 2).status, WIRE_DONE);
    force(2, 1, 0);
    settle((struct shard_settlement){.number = 2, .ended = 1});
    cr_assert_eq(fixture_do(&fixture, ops, 2).status, WIRE_CHECK_FAILED);
}

Test(machine_recover, every_vnode_gets_the_table_with_the_most_swaps)
{
    seal();
    settle((struct shard_settlement){.number = 1, .table = table_after(3)});
    cr_assert_eq(shard_machine_databases(fixture.machine)->swaps, 3);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 1 + VNODES);
    cr_assert_eq(fixture_do_op(&fixture, op_get("{v}a")).kind, WIRE_RESULT_NIL);
    settle((struct shard_settlement){.number = 2, .table = table_after(2)});
    cr_assert_eq(shard_machine_databases(fixture.machine)->swaps, 3);
    settle((struct shard_settlement){.number = 3, .table = table_after(4)});
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}a")).bytes, "kept"));
}

Test(machine_recover, a_shard_with_a_prepared_attempt_does_not_settle)
{
    const struct txn_attempt attempt = {OTHER, {1, 1, 1}, 1};
    const struct wire_op put = op_put("{v}a", "committed");
    fixture_prepare(&fixture, &attempt, &put, 1);
    shares[vnode] = SHARD_LOSES;
    settle((struct shard_settlement){.number = 1});
    fixture_commit(&fixture, &attempt);
    apply();
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("{v}a")).bytes, "committed"));
}

Test(machine_recover, an_entry_of_another_shape_is_malformed)
{
    const uint8_t wrong[VNODES] = {SHARD_WINS_LISTED + 1};
    const struct shard_settlement entries[] = {
        {.number = 1, .shares = {shares, VNODES - 1}},
        {.number = 1, .shares = {wrong, VNODES}},
        {.number = 1, .shares = {shares, VNODES}, .table = {wrong, 3}},
    };
    for (size_t i = 0; i < sizeof(entries) / sizeof(entries[0]); i++) {
        add_entry(entries[i]);
        cr_assert_eq(fixture_apply_bytes(&fixture, fixture_entry(&fixture)), TORC_MALFORMED);
    }
}

/* Each of these bytes of the row is checked. */
Test(machine_recover, a_damaged_row_is_refused)
{
    static const struct {
        size_t at, size;
        uint8_t byte;
        enum torc_status status;
    } cases[] = {{0, 20, 2, TORC_NEWER},   {1, 20, 4, TORC_DAMAGED},
                 {2, 20, 1, TORC_DAMAGED}, {16, 20, VNODES, TORC_DAMAGED},
                 {4, 24, 1, TORC_DAMAGED}, {4, 19, 1, TORC_DAMAGED}};
    uint8_t key[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct store_batch *batch = store_batch_new(fixture.allocator);
    shard_key_letter_write(key, end, FIXTURE_GROUP, 'x');
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        uint8_t row[24] = {SHARD_STATE_VERSION};
        struct shard_machine *machine;
        row[cases[i].at] = cases[i].byte;
        store_batch_put(batch, base_bytes_of(key, sizeof(key)), base_bytes_of(row, cases[i].size));
        cr_assert_eq(store_kv_write(fixture.kv, batch), TORC_OK);
        cr_assert_eq(shard_machine_open(&fixture.config, fixture.kv, fixture.allocator, &machine),
                     cases[i].status, "case %zu", i);
        store_batch_clear(batch);
    }
    store_batch_delete(batch, base_bytes_of(key, sizeof(key)));
    cr_assert_eq(store_kv_write(fixture.kv, batch), TORC_OK);
    store_batch_free(batch);
}
