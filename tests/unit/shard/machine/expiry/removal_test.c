/* Tests that the expiry index has one row for each expiry and no other (expiry.c, sweep.c), and where its
 * searches begin and end (removal.c). */
#include <stdio.h>

#include "lib/base/hlc.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { DAY_MS = 86400000 };

static struct fixture fixture;
static uint8_t request[1 << 20];

static void set_up(void)
{
    on_machine_init(&fixture, 128);
}

static void tear_down(void)
{
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void request_apply(size_t size)
{
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    apply();
}

static void tick(void)
{
    request_apply(shard_tick_write(request, sizeof(request)));
}

static void upgrade(void)
{
    fixture.level = CLUSTER_LEVEL_STEADY;
    tick();
}

static size_t index_rows(void)
{
    return fixture_space_count(&fixture, 'e');
}

static struct shard_removal_info info_of(enum shard_removal_kind kind)
{
    return shard_removal_info(fixture.machine, kind);
}

static void put_many(const char *prefix, int count, int64_t ttl_ms)
{
    char key[32];
    for (int i = 0; i < count; i++) {
        snprintf(key, sizeof(key), "%s%d", prefix, i);
        struct wire_op op = op_put_for(key, "v", ttl_ms);
        fixture_request(&fixture, &op, 1);
        if (i % 100 == 99 || i == count - 1)
            apply();
    }
}

static bool sweep_step(uint32_t rows_max)
{
    size_t size;
    cr_assert_eq(shard_sweep_write(fixture.machine, rows_max, request, sizeof(request), &size),
                 TORC_OK);
    if (size > 0)
        request_apply(size);
    return size > 0;
}

static bool remove_keys(void)
{
    size_t size;
    cr_assert_eq(shard_removal_write(fixture.machine, 256, request, sizeof(request), &size),
                 TORC_OK);
    if (size > 0)
        request_apply(size);
    return size > 0;
}

/* ---- Writes ---- */

/* Each end of a value takes its index row along, for small, large and split strings, and collections. */
TEST_BODY(removal, no_write_leaves_the_row_of_an_old_expiry, set_up, tear_down)
{
    static char text[20000];
    const size_t sizes[] = {1, 5000, sizeof(text), 0};
    const struct wire_op ends[] = {op_put("k", "v"),
                                   op_put_for("k", "v", 2 * (int64_t)DAY_MS),
                                   op_put_for("k", "v", -1),
                                   op_delete("k"),
                                   op_walk(WIRE_OP_CLEAR, 0, 10),
                                   op_persist("k")};
    uint64_t attempts = 0;
    upgrade();
    for (size_t i = 0; i < (size_t)4 * 6 * 3; i++) {
        size_t size = sizes[i % 4], end = i / 4 % 6, way = i / 24;
        struct wire_op ops[] = {op_put("k", ""), op_expire("k", WIRE_IF_ALWAYS, DAY_MS), ends[end]};
        ops[0].value = base_bytes_of(text, size);
        fixture_do_op(&fixture, size > 0 ? ops[0] : line_call("RPUSH k 1..100:#"));
        fixture_request(&fixture, &ops[1], 1);
        if (way > 0) /* Otherwise both share an entry, and the expiry may be only in a draft. */
            apply();
        const struct txn_attempt attempt = {9, {3, 1, 1}, ++attempts};
        if (way == 2 && ops[2].key.size > 0) {
            fixture_prepare(&fixture, &attempt, &ops[2], 1);
            fixture_commit(&fixture, &attempt);
        } else {
            fixture_request(&fixture, &ops[2], 1);
        }
        apply();
        (void)on_machine_free_garbage(&fixture);
        cr_assert_eq(index_rows(), end == 1, "size %zu, end %zu, way %zu", size, end, way);
        fixture_do_op(&fixture, op_delete("k"));
        (void)on_machine_free_garbage(&fixture);
        cr_assert_eq(index_rows(), 0);
    }
}

/* ---- The sweep ---- */

static void leak_rows(void)
{
    for (int round = 0; round < 10; round++)
        put_many("k", 100, DAY_MS + round);
    cr_assert_eq(index_rows(), 1000); /* Replicas of older versions leave these rows too. */
}

/* A restart after each step neither ends the sweep nor begins it anew. */
TEST_BODY(removal, the_sweep_deletes_outdated_rows_once, set_up, tear_down)
{
    unsigned steps = 0;
    leak_rows();
    fixture_do_op(&fixture, op_delete("k7"));
    cr_assert_not(sweep_step(100));
    upgrade();
    for (; sweep_step(100); fixture_reopen(&fixture))
        cr_assert_leq(++steps, 10);
    cr_assert_eq(index_rows(), 99);
    cr_assert_eq(info_of(SHARD_REMOVAL_SWEEP).due_ms, 0);
    fixture_sleep(&fixture, 2 * (uint64_t)DAY_MS);
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(fixture_space_count(&fixture, 'd') + index_rows(), 0);
}

TEST_BODY(removal, the_sweep_ends_although_clients_write_ahead_of_it, set_up, tear_down)
{
    leak_rows();
    upgrade();
    for (int steps = 1; sweep_step(100); steps++) {
        cr_assert_leq(steps, 11);
        put_many("new", 300, 2 * DAY_MS + steps);
    }
    cr_assert_eq(index_rows(), 400);
}

TEST_BODY(removal, the_sweep_does_not_block_on_cold_rows, set_up, tear_down)
{
    size_t size;
    leak_rows();
    upgrade();
    cr_assert_eq(shard_sweep_write(fixture.machine, 200, request, sizeof(request), &size), TORC_OK);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    cr_assert_eq(fixture_apply_cold(&fixture), 0);
    cr_assert_eq(index_rows(), 800);
}

/* ---- Garbage ---- */

TEST_BODY(removal, keys_do_not_queue_behind_garbage, set_up, tear_down)
{
    upgrade();
    for (int i = 0; i < 300; i++) {
        (void)on_machine_call(&fixture, "RPUSH list 1..100:#x*8");
        fixture_do_op(&fixture, op_delete("list"));
    }
    fixture_do_op(&fixture, op_put_for("k", "v", 100));
    fixture_sleep(&fixture, 100);
    tick();
    cr_assert(remove_keys());
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    fixture_reopen(&fixture);
    cr_assert_eq(info_of(SHARD_REMOVAL_GARBAGE).due_ms, FIXTURE_START_MS);
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(fixture_space_count(&fixture, SHARD_PAGE_SPACE) + index_rows(), 0);
    cr_assert_eq(info_of(SHARD_REMOVAL_GARBAGE).due_ms, 0);
}

/* Garbage of an older level goes too, and a key whose expiry looks like that of garbage stays. */
TEST_BODY(removal, only_garbage_goes_as_garbage, set_up, tear_down)
{
    struct wire_op far = op_put("far", "v");
    far.expiry_mode = WIRE_EXPIRY_ABSOLUTE;
    far.b = SHARD_GARBAGE_MS + 5;
    fixture_do_op(&fixture, far);
    (void)on_machine_call(&fixture, "RPUSH list 1..1000:#x*8");
    fixture_do_op(&fixture, op_delete("list"));
    upgrade();
    fixture_reopen(&fixture);
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(fixture_space_count(&fixture, SHARD_PAGE_SPACE), 0);
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("far")).bytes, "v"));
    cr_assert_eq(info_of(SHARD_REMOVAL_GARBAGE).due_ms, 0);
}

/* ---- Searches ---- */

/* Adds a row on which a search fails. It stands for a long run of deleted rows. */
static void forbid_rows_of(uint64_t expiry_ms)
{
    uint8_t first[SHARD_KEY_INDEX_SIZE + 1];
    shard_key_index_write(first, FIXTURE_GROUP, expiry_ms, 0, base_bytes_text("k"));
    store_batch_put(fixture.batch, base_bytes_of(first, sizeof(first)), base_bytes_text("rubbish"));
    cr_assert_eq(store_kv_write(fixture.kv, fixture.batch), TORC_OK);
    store_batch_clear(fixture.batch);
}

TEST_BODY(removal, a_search_does_not_begin_among_removed_rows, set_up, tear_down)
{
    upgrade();
    put_many("a", 10, 100);
    put_many("b", 10, 200);
    fixture_sleep(&fixture, 100);
    tick();
    cr_assert(remove_keys() && !remove_keys());
    forbid_rows_of(FIXTURE_START_MS + 100);
    fixture_sleep(&fixture, 100);
    tick();
    cr_assert(remove_keys());
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
}

/* After many deletions a search looks only a moment ahead. Still, a few searches reach a key that is due in a day. */
TEST_BODY(removal, a_search_ends_at_its_horizon, set_up, tear_down)
{
    upgrade();
    put_many("k", 5000, DAY_MS - 1);
    put_many("k", 5000, DAY_MS);
    put_many("soon", 1, 100);
    fixture_sleep(&fixture, 100);
    tick();
    cr_assert(remove_keys() && !remove_keys());
    cr_assert_leq(info_of(SHARD_REMOVAL_KEYS).due_ms, FIXTURE_START_MS + 500);
    for (int searches = 0; !remove_keys(); searches++) {
        cr_assert_leq(searches, 11);
        fixture.stamp = base_hlc_from_ms(info_of(SHARD_REMOVAL_KEYS).due_ms);
        tick();
    }
    cr_assert_eq(base_hlc_to_ms(fixture.stamp), FIXTURE_START_MS + DAY_MS);
}
