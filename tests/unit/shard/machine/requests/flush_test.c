/* FLUSH, PURGE and the counts of keys, against a dictionary and in single cases. */
#include <stdio.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "lib/base/prng.h"
#include "lib/base/version.h"
#include "lib/wire/cover.h"
#include "ring/token.h"
#include "shard/machine/expiry/purge.h"
#include "shard/machine/requests/walk.h"
#include "shard/machine/state/counts.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

enum { VNODES = 1 << FIXTURE_VNODE_BITS, KEY_SIZE = 64 };

static struct fixture fixture;
static const struct txn_attempt attempt = {9, {3, 1, 1}, 1};

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

/* Adds one of the leader's requests to the entry. */
static void add_internal(size_t (*write)(uint8_t *at, size_t capacity))
{
    uint8_t request[256];
    fixture_request_encoded(&fixture, base_bytes_of(request, write(request, sizeof(request))));
}

static void set_up_old(void)
{
    on_machine_init(&fixture, 128 /* size of pages */);
    uint8_t request[256];
    size_t size;
    fixture.level = CLUSTER_LEVEL_ONE_REDIS;
    add_internal(shard_tick_write);
    apply();
    cr_assert_eq(shard_sweep_write(fixture.machine, 1, request, sizeof(request), &size), TORC_OK);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    apply();
}

static void fill_step(void)
{
    fixture.level = CLUSTER_LEVEL_COSTS;
    add_internal(shard_counts_fill_write);
    apply();
}

static void set_up(void)
{
    set_up_old();
    fill_step();
    cr_assert(shard_counts_are_filled(fixture.machine));
}

static void tear_down(void)
{
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

/* ---- Requests ---- */

static struct wire_op in_database(struct wire_op op, uint8_t database, uint8_t at[KEY_SIZE])
{
    op.key = base_key_write(at, database, op.key);
    return op;
}

static struct wire_op op_flush(uint16_t database)
{
    static uint8_t key[BASE_KEY_TABLE_SIZE], vnodes[2 * (VNODES - 1)];
    for (size_t vnode = 1; vnode < VNODES; vnode++)
        base_put_le16(vnodes + 2 * (vnode - 1), (uint16_t)vnode);
    return (struct wire_op){.type = WIRE_OP_FLUSH,
                            .a = database,
                            .key = base_key_table_write(key, 0),
                            .value = base_bytes_of(vnodes, sizeof(vnodes))};
}

static void flush(uint16_t database)
{
    const struct wire_op op = op_flush(database);
    (void)fixture_do_op(&fixture, op);
}

static void purge_step(void)
{
    add_internal(shard_purge_write);
    apply();
}

static unsigned purge(void)
{
    unsigned steps = 0;
    for (; shard_purge_is_due(fixture.machine); steps++)
        purge_step();
    return steps;
}

static void put_many(const char *format, unsigned count, uint8_t database)
{
    for (unsigned i = 0; i < count; i++) {
        char name[32];
        uint8_t key[KEY_SIZE];
        snprintf(name, sizeof(name), format, i);
        const struct wire_op op = in_database(op_put(name, "v"), database, key);
        (void)fixture_request(&fixture, &op, 1);
    }
    apply();
}

static bool exists(const char *name, uint8_t database)
{
    uint8_t key[KEY_SIZE];
    return fixture_do_op(&fixture, in_database(op_stat(name), database, key)).kind !=
           WIRE_RESULT_NIL;
}

/* Counts as a router does. `most` is WIRE_COUNT_KEPT, or else the keys are read. */
static uint64_t count_keys(uint8_t database, uint64_t most)
{
    uint64_t keys = 0, token = 0;
    do {
        uint8_t bytes[WIRE_OP_HEADER_SIZE + 1];
        const struct wire_op op = {.type = WIRE_OP_COUNT,
                                   .flags = WIRE_OP_COVER,
                                   .a = token,
                                   .b = most,
                                   .value = base_bytes_of(&database, 1)};
        const struct wire_request request = {
            .client = fixture_client(),
            .number = 1,
            .op_count = 1,
            .ops = base_bytes_of(bytes, wire_op_write(bytes, sizeof(bytes), &op))};
        struct shard_walk *walk = shard_walk_new(fixture.machine, &request, fixture.stamp);
        shard_outcomes_clear(fixture.outcomes);
        cr_assert_eq(shard_walk_step(walk, fixture.outcomes), TORC_OK);
        shard_walk_free(walk);
        const struct wire_answer answer = fixture_answer(&fixture, 1);
        struct wire_result result = fixture_result(&answer, 0);
        struct wire_cover cover;
        cr_assert_eq(wire_cover_read(&result.bytes, &cover), TORC_OK);
        for (size_t at = 0; at < result.bytes.size; at += 4)
            keys += base_get_le32(result.bytes.data + at);
        token = result.number;
    } while (token != 0);
    return keys;
}

static uint64_t rows_to_count(uint8_t database, uint64_t most, uint64_t expected)
{
    uint64_t before = shard_machine_rows_walked(fixture.machine);
    cr_assert_eq(count_keys(database, most), expected, "the count is wrong");
    return shard_machine_rows_walked(fixture.machine) - before;
}

/* ---- Counts ---- */

TEST_BODY(counts, a_count_reads_no_row_and_a_walk_skips_other_databases, set_up, tear_down)
{
    put_many("{a}%u", 3000, 0);
    put_many("{b}%u", 10, 5);
    fixture_reopen(&fixture);
    cr_assert_eq(rows_to_count(0, WIRE_COUNT_KEPT, 3000), 0);
    cr_assert_eq(rows_to_count(5, WIRE_COUNT_KEPT, 10), 0);
    cr_assert_eq(rows_to_count(5, 1000, 10), 10);
    cr_assert_eq(rows_to_count(6, 1000, 0), 0);
}

TEST_BODY(counts, expired_keys_do_not_count, set_up, tear_down)
{
    (void)fixture_do_op(&fixture, op_put_for("{a}short", "v", 10));
    (void)fixture_do_op(&fixture, op_put_for("{a}long", "v", 10000));
    fixture_sleep(&fixture, 20);
    put_many("{a}%u", 100, 0);
    cr_assert_eq(rows_to_count(0, WIRE_COUNT_KEPT, 101), 1);
}

TEST_BODY(counts, old_rows_are_counted_in_steps_while_clients_write, set_up_old, tear_down)
{
    put_many("old%u", 5000, 0);
    put_many("old%u", 5000, 1);
    fill_step();
    cr_assert_not(shard_counts_are_filled(fixture.machine));
    put_many("new%u", 500, 1);
    fixture_reopen(&fixture);
    cr_assert_gt(rows_to_count(1, WIRE_COUNT_KEPT, 5500), 5500);
    flush(0);
    while (!shard_counts_are_filled(fixture.machine))
        fill_step();
    cr_assert_eq(rows_to_count(1, WIRE_COUNT_KEPT, 5500), 0);
    cr_assert_eq(rows_to_count(0, WIRE_COUNT_KEPT, 0), 0);
}

/* ---- Flushes ---- */

TEST_BODY(flush, keys_go_at_once_and_all_their_rows_later, set_up, tear_down)
{
    static char large[40000];
    uint8_t code[KEY_SIZE];
    struct wire_op script = op_put("script", "return 1");
    script.key = base_key_code_write(code, script.key);
    memset(large, 'x', sizeof(large) - 1);
    put_many("k%u", 2000, 0);
    put_many("k%u", 20, 3);
    (void)fixture_do_op(&fixture, script);
    (void)fixture_do_op(&fixture, op_put_for("large", large, 1000000));
    (void)on_machine_call(&fixture, "RPUSH list 1..300:#x*8");
    flush(BASE_ALL_DATABASES);
    cr_assert_gt(fixture_space_count(&fixture, 'd'), 2020);
    cr_assert_not(exists("k7", 0) || exists("k7", 3) || exists("large", 0) || exists("list", 0));
    cr_assert_eq(count_keys(0, 100) + count_keys(3, 100), 0, "a walk finds flushed keys");
    (void)fixture_do_op(&fixture, op_append("k7", "new"));
    cr_assert_eq(rows_to_count(0, WIRE_COUNT_KEPT, 1), 0);
    cr_assert_eq(count_keys(0, 100), 1, "a walk finds flushed keys");
    cr_assert_geq(purge(), 4);
    (void)on_machine_free_garbage(&fixture);
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("k7")).bytes, "new"));
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2); /* The other row is the script. */
    for (const char *space = "bce"; *space != '\0'; space++)
        cr_assert_eq(fixture_space_count(&fixture, *space), 0);
}

TEST_BODY(flush, a_small_database_marks_only_its_vnodes, set_up, tear_down)
{
    put_many("k%u", 2000, 0);
    put_many("{a}%u", 10, 1);
    flush(1);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2011);
    cr_assert_eq(purge(), 1);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 2000);
}

TEST_BODY(flush, no_entry_waits_for_the_disk, set_up_old, tear_down)
{
    const struct wire_op op = op_flush(0);
    put_many("{a}%u", 3, 0);
    (void)fixture_do_op(&fixture, op_put_for("{a}expires", "v", 100000));
    fixture.level = CLUSTER_LEVEL_COSTS;
    add_internal(shard_counts_fill_write);
    cr_assert_eq(fixture_apply_cold(&fixture), 0);
    (void)fixture_request(&fixture, &op, 1);
    cr_assert_eq(fixture_apply_cold(&fixture), 0);
    add_internal(shard_purge_write);
    cr_assert_eq(fixture_apply_cold(&fixture), 0);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
}

TEST_BODY(flush, a_second_flush_begins_the_purge_again, set_up, tear_down)
{
    for (; fixture.level <= CLUSTER_LEVEL_SAFE; fixture.level++) {
        put_many("{a}old%u", 2000, 0);
        flush(0);
        purge_step();
        put_many("{a}new%u", 200, 0);
        flush(0);
        (void)purge();
        cr_assert_eq(count_keys(0, 100), 0, "flushed keys have come back");
    }
}

/* The purge needs two entries for the first vnode, and a flush comes after each entry. */
TEST_BODY(flush, frequent_flushes_do_not_stop_the_purge, set_up, tear_down)
{
    enum { KEPT = 9000, FLUSHED = 1000 };
    fixture.level = CLUSTER_LEVEL_SAFE;
    char kept[] = "{a}kept%u", more[] = "{a}more%u";
    while (ring_vnode(ring_token(base_bytes_text(kept), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS) !=
           0)
        more[1] = ++kept[1];
    put_many(kept, KEPT / 2, 0);
    put_many(more, KEPT / 2, 0);
    put_many("k%u", FLUSHED, 1);
    flush(1);
    for (int i = 0; i < 20; i++) {
        put_many(kept, 10, 2);
        flush(2);
        purge_step();
    }
    cr_assert_lt(fixture_space_count(&fixture, 'd'), KEPT + FLUSHED / 10);
    (void)purge();
    cr_assert_eq(fixture_space_count(&fixture, 'd'), KEPT);
}

TEST_BODY(flush, a_locked_row_keeps_its_mark, set_up, tear_down)
{
    const struct wire_op read = op_stat("k");
    (void)fixture_do_op(&fixture, op_put("k", "v"));
    flush(0);
    fixture_prepare(&fixture, &attempt, &read, 1);
    apply();
    purge_step();
    bool is_blocked = shard_purge_is_blocked(fixture.machine);
    fixture_commit(&fixture, &attempt);
    apply();
    cr_assert_not(exists("k", 0), "a flushed key has come back");
    cr_assert(is_blocked);
    cr_assert_eq(purge(), 1);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
}

TEST_BODY(flush, it_waits_for_prepared_transactions, set_up, tear_down)
{
    const struct wire_op write = op_put("k", "v"), op = op_flush(0);
    struct shard_outcome outcome;
    fixture_prepare(&fixture, &attempt, &write, 1);
    apply();
    (void)fixture_request(&fixture, &op, 1);
    apply();
    cr_assert(shard_outcomes_next(fixture.outcomes, &(size_t){0}, &outcome));
    cr_assert_eq(outcome.kind, SHARD_LOCKED, "the flush has passed a lock");
}

TEST_BODY(flush, it_fails_without_one_of_its_vnodes, set_up, tear_down)
{
    const struct wire_op op = op_flush(0);
    put_many("k%u", 100, 0);
    fixture_move(&fixture, &(struct move_entry){.kind = MOVE_ENTRY_SEAL,
                                                .vnode = 5,
                                                .copy = {2, 1, {3, 1, 1}, 1},
                                                .sender = {5, 1, 1},
                                                .to = 9});
    apply();
    cr_assert_eq(fixture_do(&fixture, &op, 1).status, WIRE_CHECK_FAILED, "the flush lacks a vnode");
    cr_assert_not(shard_purge_is_due(fixture.machine));
}

static bool watch_holds(const char *key, const struct wire_answer *seen, uint64_t version)
{
    const struct wire_op check = {.type = WIRE_OP_CHECK,
                                  .flags = WIRE_OP_WATCH,
                                  .condition = version != 0 ? WIRE_IF_VERSION : WIRE_IF_ABSENT,
                                  .key = base_bytes_text(key),
                                  .a = version != 0 ? version : seen->clock};
    return fixture_do(&fixture, &check, 1).status == WIRE_DONE;
}

TEST_BODY(flush, watch_fails_only_for_keys_that_have_existed, set_up, tear_down)
{
    const struct wire_op put = op_put("{a}kept", "v");
    const struct wire_answer seen = fixture_do(&fixture, &put, 1);
    uint64_t version = fixture_result(&seen, 0).version;
    (void)fixture_do_op(&fixture, op_put("{a}came", "v"));
    flush(0);
    for (int round = 0; round < 2; round++) {
        cr_assert_not(watch_holds("{a}kept", &seen, version) || watch_holds("{a}came", &seen, 0));
        cr_assert(watch_holds("{a}never", &seen, 0));
        (void)purge();
    }
}

/* ---- Against a dictionary ---- */

enum { DATABASES = 3, NAMES = 40, STEPS = 3000 };

/* 0: the key is absent. UINT64_MAX: it does not expire. */
static uint64_t ends_ms[DATABASES][NAMES];

static void swap(uint8_t a, uint8_t b)
{
    uint8_t keys[VNODES][BASE_KEY_TABLE_SIZE];
    uint64_t of_a[NAMES];
    struct wire_op ops[VNODES];
    for (uint64_t vnode = 0; vnode < VNODES; vnode++)
        ops[vnode] = (struct wire_op){
            .type = WIRE_OP_SWAP,
            .a = a,
            .b = b,
            .key = base_key_table_write(keys[vnode], vnode << (64 - FIXTURE_VNODE_BITS))};
    cr_assert_eq(fixture_do(&fixture, ops, VNODES).status, WIRE_DONE);
    memcpy(of_a, ends_ms[a], sizeof(of_a));
    memmove(ends_ms[a], ends_ms[b], sizeof(of_a));
    memcpy(ends_ms[b], of_a, sizeof(of_a));
}

static void call(const char *format, const char *name, uint8_t database)
{
    char line[LINE_SIZE_MAX];
    uint8_t key[KEY_SIZE];
    snprintf(line, sizeof(line), format, name);
    struct wire_op op = in_database(line_call(line), database, key);
    op.flags |= WIRE_OP_FIELDS | (strstr(line, "EXPIRE") != NULL ? WIRE_OP_SETS_EXPIRY : 0);
    (void)fixture_do_op(&fixture, op);
}

static void key_change(struct base_prng *prng, uint8_t database)
{
    unsigned number = (unsigned)base_prng_range(prng, 0, NAMES - 1);
    uint64_t *end_ms = &ends_ms[database][number], now_ms = base_hlc_to_ms(fixture.stamp);
    uint64_t choice = base_prng_range(prng, 0, 4);
    char name[16];
    uint8_t key[KEY_SIZE];
    snprintf(name, sizeof(name), "k%u", number);
    cr_assert_eq(exists(name, database), *end_ms > now_ms);
    const struct wire_op op = choice == 0   ? op_put(name, "v")
                              : choice == 1 ? op_put_for(name, "v", 50)
                                            : op_delete(name);
    (void)fixture_do_op(&fixture, in_database(op, database, key));
    if (choice >= 3) {
        call(choice == 3 ? "HSET %s f v" : "HSET %s f v g v", name, database);
        call("HPEXPIRE %s 50 FIELDS 1 f", name, database);
    }
    *end_ms = choice == 2 ? 0 : choice == 1 || choice == 3 ? now_ms + 50 : UINT64_MAX;
}

static void step_take(struct base_prng *prng)
{
    uint8_t database = (uint8_t)base_prng_range(prng, 0, DATABASES - 1);
    uint64_t choice = base_prng_range(prng, 0, 99);
    fixture_sleep(&fixture, 3);
    if (choice < 3) {
        flush(database);
        memset(ends_ms[database], 0, sizeof(ends_ms[database]));
    } else if (choice < 4) {
        flush(BASE_ALL_DATABASES);
        memset(ends_ms, 0, sizeof(ends_ms));
    } else if (choice < 6) {
        purge_step();
    } else if (choice < 7) {
        swap(database, (uint8_t)((database + 1) % DATABASES));
    } else if (choice < 9) {
        fixture_reopen(&fixture);
    } else if (choice < 12 && on_machine_add_removal(&fixture)) {
        apply();
    } else {
        key_change(prng, database);
    }
    add_internal(shard_tick_write);
    apply();
}

TEST_BODY(flush, random_steps_agree_with_a_dictionary, set_up, tear_down)
{
    struct base_prng prng = base_prng_seeded(23);
    for (unsigned step = 0; step < STEPS; step++) {
        step_take(&prng);
        for (unsigned database = 0; database < DATABASES; database++) {
            uint64_t keys = 0;
            for (unsigned i = 0; i < NAMES; i++)
                keys += ends_ms[database][i] > base_hlc_to_ms(fixture.stamp);
            cr_assert_eq(count_keys((uint8_t)database, WIRE_COUNT_KEPT), keys, "step %u", step);
            cr_assert_eq(count_keys((uint8_t)database, 7), keys, "step %u", step);
        }
    }
}

/* ---- A flush or swap that is prepared ---- */

/* Returns a bit for each of the databases 0 to 3 whose keys are held, and commits. A restart changes nothing. */
static unsigned databases_held_by(const struct wire_op *ops, size_t count)
{
    static struct txn_attempt next = {9, {3, 1, 1}, 0};
    unsigned held[2] = {0, 0};
    next.counter++;
    fixture_prepare(&fixture, &next, ops, count);
    apply();
    for (size_t i = 0; i < 2; i++, fixture_reopen(&fixture)) {
        for (uint8_t database = 0; database < 4; database++) {
            uint8_t key[KEY_SIZE];
            const struct wire_op get = in_database(op_get("k"), database, key);
            bool is_held = fixture_read(&fixture, &get, 1, &(struct wire_answer){0}) == TORC_BUSY;
            held[i] |= (unsigned)is_held << database;
        }
    }
    cr_assert_eq(held[0], held[1]);
    for (uint8_t database = 0; database < 4; database++) {
        uint8_t key[KEY_SIZE];
        if ((held[0] >> database & 1) == 0)
            fixture_do_op(&fixture, in_database(op_add("k", 1), database, key));
    }
    fixture_commit(&fixture, &next);
    apply();
    return held[0];
}

Test(flush_scope, a_prepared_flush_or_swap_holds_only_its_databases, .init = set_up,
     .fini = tear_down)
{
    uint8_t keys[VNODES][BASE_KEY_TABLE_SIZE], key[KEY_SIZE];
    struct wire_op swaps[VNODES];
    for (uint64_t i = 0; i < VNODES; i++)
        swaps[i] =
            (struct wire_op){.type = WIRE_OP_SWAP,
                             .a = 1,
                             .b = 2,
                             .key = base_key_table_write(keys[i], i << (64 - FIXTURE_VNODE_BITS))};
    fixture.level = CLUSTER_LEVEL_SAFE - 1;
    cr_assert_eq(databases_held_by((struct wire_op[]){op_flush(1)}, 1), 0xf);
    fixture.level = TORC_LEVEL_MAX;
    cr_assert_eq(databases_held_by((struct wire_op[]){op_flush(BASE_ALL_DATABASES)}, 1), 0xf);
    cr_assert_eq(databases_held_by((struct wire_op[]){op_flush(1)}, 1), 0x2);
    cr_assert_eq(databases_held_by(swaps, VNODES), 0x6);
    cr_assert_eq(databases_held_by((struct wire_op[]){op_flush(2)}, 1), 0x4);
    for (uint8_t database = 0; database < 4; database++) {
        const struct wire_result sum =
            fixture_do_op(&fixture, in_database(op_add("k", 0), database, key));
        cr_assert_eq(sum.number, ((uint64_t[]){3, 2, 0, 3})[database]);
    }
}
