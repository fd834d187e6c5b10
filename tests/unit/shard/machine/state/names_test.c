/* The indexes of names: their rows, their fill and removal, and the scans that use them. */
#include "shard/machine/state/names.h"

#include <criterion/criterion.h>
#include <stdio.h>

#include "lib/base/prng.h"
#include "lib/wire/scan.h"
#include "ring/token.h"
#include "shard/machine/expiry/purge.h"
#include "shard/machine/format/names.h"
#include "shard/machine/requests/walk.h"
#include "tests/lib/machine_fixture.h"

enum { ALL = WIRE_INDEX_ALL_DATABASES, KEY_SIZE = 64 };

static struct fixture fixture;
static struct wire_indexes wanted; /* As in the map. */
static uint64_t map_version;

static void start(void)
{
    fixture_init_large(&fixture);
    fixture.level = CLUSTER_LEVEL_COSTS;
    fixture_count_rows(&fixture);
}

static void finish(void)
{
    fixture_fini(&fixture);
}

TestSuite(names, .init = start, .fini = finish);

static void commit(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

/* Begins again with the vnodes of a real cluster, of which the group owns every third. */
static void restart_with_many_vnodes(void)
{
    static struct shard_vnode vnodes[RING_VNODE_COUNT_DEFAULT];
    static uint8_t request[1 << 16];
    uint32_t count = 0;
    fixture_fini(&fixture);
    fixture_init_bare(&fixture);
    fixture.config.vnode_bits = RING_VNODE_BITS_DEFAULT;
    fixture.level = CLUSTER_LEVEL_COSTS;
    fixture_reopen(&fixture);
    for (uint32_t vnode = 1; vnode < RING_VNODE_COUNT_DEFAULT; vnode += 3)
        vnodes[count++] = (struct shard_vnode){.vnode = vnode, .epoch = 1};
    fixture_request_encoded(
        &fixture,
        base_bytes_of(request, shard_genesis_write(vnodes, count, request, sizeof(request))));
    commit();
}

/* ---- Keys ---- */

static void request_add(enum wire_op_type type, uint8_t database, const char *name)
{
    uint8_t key[KEY_SIZE];
    const struct wire_op op = {.type = type,
                               .key = base_key_write(key, database, base_bytes_text(name))};
    (void)fixture_request(&fixture, &op, 1);
}

/* Writes those of the keys that the group owns, and returns their number. */
static size_t put_many(uint8_t database, const char *prefix, unsigned count)
{
    char name[KEY_SIZE / 2];
    size_t owned = 0;
    unsigned bits = fixture.config.vnode_bits;
    for (unsigned i = 0; i < count; i++) {
        snprintf(name, sizeof(name), "%s%u", prefix, i);
        if (!shard_machine_owns(fixture.machine,
                                ring_vnode(ring_token(base_bytes_text(name), bits), bits)))
            continue;
        request_add(WIRE_OP_PUT, database, name);
        if (++owned % 200 == 0)
            commit();
    }
    if (owned % 200 != 0)
        commit();
    return owned;
}

static void swap(uint8_t one, uint8_t other)
{
    enum { VNODES = 1 << FIXTURE_VNODE_BITS };
    uint8_t keys[VNODES][BASE_KEY_TABLE_SIZE];
    struct wire_op ops[VNODES];
    for (uint64_t i = 0; i < VNODES; i++)
        ops[i] =
            (struct wire_op){.type = WIRE_OP_SWAP,
                             .key = base_key_table_write(keys[i], i << (64 - FIXTURE_VNODE_BITS)),
                             .a = one,
                             .b = other};
    cr_assert_eq(fixture_do(&fixture, ops, VNODES).status, WIRE_DONE);
}

static void flush(uint8_t database)
{
    uint8_t key[BASE_KEY_TABLE_SIZE], others[2 * ((1 << FIXTURE_VNODE_BITS) - 1)];
    for (size_t at = 0; at < sizeof(others); at += 2)
        base_put_le16(others + at, (uint16_t)(at / 2 + 1));
    (void)fixture_do_op(&fixture, (struct wire_op){.type = WIRE_OP_FLUSH,
                                                   .a = database,
                                                   .key = base_key_table_write(key, 0),
                                                   .value = base_bytes_of(others, sizeof(others))});
}

/* ---- The leader ---- */

static struct wire_index index_of(uint16_t database, const char *prefix)
{
    struct wire_index index = {.database = database, .prefix_size = (uint8_t)strlen(prefix)};
    memcpy(index.prefix, prefix, index.prefix_size);
    return index;
}

static void define(void)
{
    uint8_t request[SHARD_NAMES_REQUEST_SIZE];
    cr_assert(shard_names_differ(fixture.machine, &wanted, ++map_version));
    size_t size = shard_names_define_write(fixture.machine, &wanted, map_version, request);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    commit();
    cr_assert_not(shard_names_differ(fixture.machine, &wanted, map_version));
}

static void add(uint16_t database, const char *prefix)
{
    wanted.list[wanted.count++] = index_of(database, prefix);
    define();
}

static void drop(uint32_t at)
{
    wanted.list[at] = wanted.list[--wanted.count];
    define();
}

static void step_add(bool removes, uint64_t rows)
{
    uint8_t request[SHARD_NAMES_REQUEST_SIZE];
    size_t size = shard_names_step_write(fixture.machine, removes, request);
    const struct wire_op op = {.type = WIRE_OP_INDEX_STEP, .a = rows, .b = removes};
    (void)wire_op_write(request + WIRE_REQUEST_HEADER_SIZE, size - WIRE_REQUEST_HEADER_SIZE, &op);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
}

static void step(bool removes, uint64_t rows)
{
    step_add(removes, rows);
    commit();
}

static void settle(uint64_t rows)
{
    for (int left = 10000; shard_names_need_fill(fixture.machine); left--) {
        cr_assert_gt(left, 0, "the fill never ends");
        step(false, rows);
    }
    while (shard_names_need_removal(fixture.machine))
        step(true, rows);
}

static void assert_rows(size_t count)
{
    cr_assert_eq(fixture_space_count(&fixture, SHARD_NAME_SPACE), count,
                 "the indexes have %zu rows, not %zu",
                 fixture_space_count(&fixture, SHARD_NAME_SPACE), count);
    cr_assert_eq(shard_names_row_count(fixture.machine), count, "the sums count other rows");
}

/* ---- Scans ---- */

struct scan {
    uint8_t database;
    const char *prefix;
    uint64_t count;
    bool hurries;
    /* The results. */
    uint64_t next, last_token, key_count, hash, passed, pages;
    bool is_indexed;
};

static struct wire_op scan_op(const struct scan *scan, uint8_t value[KEY_SIZE])
{
    wire_scan_head_write(
        value, &(struct wire_scan){.database = scan->database, .type = WIRE_SCAN_ANY_TYPE});
    memcpy(value + WIRE_SCAN_HEAD_SIZE, scan->prefix, strlen(scan->prefix));
    return (struct wire_op){.type = WIRE_OP_SCAN,
                            .a = scan->next,
                            .b = scan->count,
                            .value =
                                base_bytes_of(value, WIRE_SCAN_HEAD_SIZE + strlen(scan->prefix))};
}

static void page_take(struct scan *scan, struct wire_answer answer)
{
    struct wire_result result = fixture_result(&answer, 0);
    struct base_bytes key;
    uint64_t token;
    cr_assert(result.number % 2 == 0 && (result.number == 0 || result.number > scan->next));
    for (size_t at = 0; wire_key_next(result.bytes, &at, &token, &key) == TORC_OK;) {
        cr_assert(token >= scan->next && token >= scan->last_token);
        cr_assert(result.number == 0 || token < result.number);
        scan->last_token = token;
        scan->key_count++;
        scan->hash += token;
    }
    scan->next = result.number;
    scan->passed += wire_scan_passed(result.version);
    scan->is_indexed = wire_scan_is_indexed(result.version);
    scan->pages++;
}

static struct shard_walk *walk_begin(const struct scan *scan)
{
    uint8_t value[KEY_SIZE], bytes[2 * KEY_SIZE];
    const struct wire_op op = scan_op(scan, value);
    const struct wire_request request = {
        .number = ++fixture.number,
        .op_count = 1,
        .ops = base_bytes_of(bytes, wire_op_write(bytes, sizeof(bytes), &op))};
    struct shard_walk *walk = shard_walk_new(fixture.machine, &request, fixture.stamp);
    cr_assert_not_null(walk);
    if (scan->hurries)
        shard_walk_hurry(walk);
    return walk;
}

/* Half of all rows are not in memory. */
static void walk_end(struct scan *scan, struct shard_walk *walk, uint64_t number)
{
    enum torc_status status;
    store_sim_kv_faults_set(fixture.kv, (struct store_sim_kv_faults){.miss_ppm = 500000});
    shard_outcomes_clear(fixture.outcomes);
    while ((status = shard_walk_step(walk, fixture.outcomes)) == TORC_IO) {
        cr_assert_not(shard_walk_is_ready(walk));
        store_sim_kv_reads_end(fixture.kv, 1000000);
        cr_assert(shard_walk_is_ready(walk));
    }
    store_sim_kv_faults_set(fixture.kv, (struct store_sim_kv_faults){0});
    cr_assert_eq(status, TORC_OK);
    page_take(scan, fixture_answer(&fixture, number));
    shard_walk_free(walk);
}

/* Scans as a leader does, and compares the keys with those of a walk over all rows. */
static struct scan scan_all(struct scan scan)
{
    struct scan plain = {.database = scan.database, .prefix = scan.prefix, .count = 100000};
    uint8_t value[KEY_SIZE];
    struct wire_answer answer;
    do {
        const struct wire_op op = scan_op(&plain, value);
        cr_assert_eq(fixture_read(&fixture, &op, 1, &answer), TORC_OK);
        page_take(&plain, answer);
        cr_assert_not(plain.is_indexed);
    } while (plain.next != 0);
    do {
        struct shard_walk *walk = walk_begin(&scan);
        walk_end(&scan, walk, fixture.number);
    } while (scan.next != 0);
    cr_assert(scan.key_count == plain.key_count && scan.hash == plain.hash,
              "the scan has found %lu keys, not %lu", scan.key_count, plain.key_count);
    return scan;
}

static struct scan scan_for(uint8_t database, const char *prefix, uint64_t count)
{
    return scan_all((struct scan){.database = database, .prefix = prefix, .count = count});
}

/* ---- Tests ---- */

Test(names, only_new_and_deleted_keys_under_the_prefix_change_the_index)
{
    add(ALL, "a:");
    settle(100);
    (void)put_many(0, "a:", 10);
    (void)put_many(3, "a:", 5);
    (void)put_many(0, "a", 10);
    assert_rows(15);
    request_add(WIRE_OP_PUT, 0, "a:1");
    fixture_apply(&fixture);
    struct base_bytes key, value;
    for (size_t cursor = 0; store_batch_next(fixture.batch, &cursor, &key, &value);)
        cr_assert_neq(key.data[0], SHARD_NAME_SPACE);
    request_add(WIRE_OP_DELETE, 0, "a:1");
    request_add(WIRE_OP_DELETE, 3, "a:9");
    commit();
    assert_rows(14);
}

Test(names, a_split_value_has_one_row)
{
    static uint8_t value[100000];
    add(ALL, "");
    settle(100);
    struct wire_op put = op_put("large", "");
    put.value = base_bytes_of(value, sizeof(value));
    (void)fixture_do_op(&fixture, put);
    (void)fixture_do_op(&fixture, op_append("large", "more"));
    assert_rows(1);
    (void)fixture_do_op(&fixture, op_delete("large"));
    assert_rows(0);
}

Test(names, scans_walk_until_the_fill_has_ended)
{
    (void)put_many(0, "a:", 10);
    (void)put_many(0, "b:", 500);
    add(0, "a:");
    for (uint32_t before = 0; shard_names_need_fill(fixture.machine); step(false, 100)) {
        uint32_t per_mille = shard_names_per_mille(fixture.machine, &wanted.list[0]);
        cr_assert(per_mille >= before && per_mille < SHARD_NAMES_FILLED);
        before = per_mille;
        cr_assert_not(scan_for(0, "a:", 10).is_indexed);
    }
    struct scan scan = scan_for(0, "a:", 10);
    cr_assert(scan.is_indexed && scan.key_count == 10 && scan.passed == 0);
    cr_assert(scan_for(0, "a:3", 10).is_indexed);
    cr_assert_not(scan_for(0, "a", 10).is_indexed);
    cr_assert_not(scan_for(1, "a:", 10).is_indexed);
}

Test(names, keys_that_are_written_ahead_of_the_fill_get_one_row)
{
    (void)put_many(0, "a:", 50);
    add(ALL, "a:");
    step(false, 20);
    (void)put_many(0, "a:", 100);
    settle(20);
    assert_rows(100);
}

Test(names, a_step_takes_a_name_in_all_databases)
{
    for (uint8_t database = 0; database < 3; database++)
        (void)put_many(database, "a:", 10);
    add(ALL, "a:");
    settle(4);
    assert_rows(30);
}

Test(names, dropped_indexes_leave_nothing_and_spare_the_others)
{
    (void)put_many(0, "a:", 30);
    add(ALL, "");
    add(ALL, "a");
    add(ALL, "a:");
    settle(7);
    assert_rows(90);
    drop(2);
    step(true, 7);
    drop(0);
    settle(7);
    assert_rows(30);
    cr_assert(scan_for(0, "a:1", 3).is_indexed);
    drop(0);
    cr_assert_not(scan_for(0, "a:1", 3).is_indexed);
    settle(7);
    assert_rows(0);
    uint8_t key[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    shard_key_letter_write(key, end, FIXTURE_GROUP, SHARD_INDEXES_LETTER);
    cr_assert_not(fixture_has(&fixture, base_bytes_of(key, sizeof(key))));
}

Test(names, a_leader_with_an_older_map_drops_nothing)
{
    const struct wire_indexes none = {0};
    uint8_t request[SHARD_NAMES_REQUEST_SIZE];
    map_version = 10;
    add(ALL, "a:");
    cr_assert_not(shard_names_differ(fixture.machine, &none, 10));
    size_t size = shard_names_define_write(fixture.machine, &none, 10, request);
    fixture_request_encoded(&fixture, base_bytes_of(request, size));
    commit();
    cr_assert_not(shard_names_differ(fixture.machine, &wanted, map_version));
}

Test(names, the_index_of_a_database_is_filled_again_after_a_swap)
{
    (void)put_many(1, "a:", 3);
    (void)put_many(2, "a:", 4);
    add(1, "a:");
    settle(100);
    swap(1, 2);
    struct scan scan = scan_for(1, "a:", 10);
    cr_assert(!scan.is_indexed && scan.key_count == 4);
    cr_assert_eq(shard_names_per_mille(fixture.machine, &wanted.list[0]), 0);
    define();
    settle(100);
    assert_rows(4);
    cr_assert(scan_for(1, "a:", 10).is_indexed);

    add(2, "a:");
    add(ALL, "b:");
    settle(100);
    swap(1, 2);
    cr_assert_not(shard_names_differ(fixture.machine, &wanted, map_version));
    scan = scan_for(1, "a:", 10);
    cr_assert(scan.is_indexed && scan.key_count == 3);
}

static void two_cold_steps(bool removes)
{
    for (int i = 0; i < 2; i++) {
        step_add(removes, 6);
        cr_assert_eq(fixture_apply_cold(&fixture), 0);
    }
}

Test(names, steps_do_not_wait_for_the_disk)
{
    (void)put_many(0, "a:", 10);
    add(ALL, "a:");
    two_cold_steps(false);
    assert_rows(10);
    drop(0);
    two_cold_steps(true);
    assert_rows(0);
}

Test(names, an_expired_key_is_not_listed)
{
    add(ALL, "a:");
    settle(100);
    (void)fixture_do_op(&fixture, op_put_for("a:brief", "v", 10));
    fixture_sleep(&fixture, 20);
    (void)put_many(0, "a:", 2);
    assert_rows(3);
    cr_assert_eq(scan_for(0, "a:", 10).key_count, 2);
}

Test(names, flushed_keys_are_not_listed_and_their_rows_go_with_them)
{
    uint8_t request[256];
    (void)put_many(0, "a:", 8);
    (void)put_many(1, "b:", 200);
    add(ALL, "a:");
    settle(1000);
    flush(0);
    (void)put_many(0, "a:", 2);
    assert_rows(8);
    struct scan scan = scan_for(0, "a:", 10);
    cr_assert(scan.is_indexed && scan.key_count == 2);
    while (shard_purge_is_due(fixture.machine)) {
        fixture_request_encoded(
            &fixture, base_bytes_of(request, shard_purge_write(request, sizeof(request))));
        commit();
    }
    assert_rows(2);
}

Test(names, a_scan_shows_the_moment_of_its_beginning)
{
    (void)put_many(0, "a:", 8);
    (void)put_many(0, "b:", 200);
    add(ALL, "a:");
    settle(1000);
    struct scan scan = {.prefix = "a:", .count = 100};
    struct shard_walk *walk = walk_begin(&scan);
    uint64_t number = fixture.number;
    request_add(WIRE_OP_DELETE, 0, "a:1");
    (void)put_many(0, "a:new", 3);
    drop(0);
    settle(1000);
    walk_end(&scan, walk, number);
    cr_assert(scan.is_indexed && scan.key_count == 8 && scan.next == 0);
}

Test(names, a_scan_reads_only_its_matches)
{
    restart_with_many_vnodes();
    size_t matches = put_many(0, "t:7:", 300);
    (void)put_many(0, "t:8:", 15000);
    (void)put_many(0, "t:\xff\xff", 30);
    add(ALL, "t:");
    settle(1000);
    for (uint64_t count = 1; count <= 1000; count *= 10) {
        struct scan scan = scan_for(0, "t:7:", count);
        cr_assert(scan.key_count == matches && scan.passed == 0);
        cr_assert_leq(scan.pages, matches / count + 1);
    }
    cr_assert_eq(scan_for(0, "t:\xff", 10).passed, 0);
    struct scan scan = {.prefix = "t:7:", .count = 1000};
    const struct store_sim_kv_counters before = store_sim_kv_counters(fixture.kv);
    struct shard_walk *walk = walk_begin(&scan);
    walk_end(&scan, walk, fixture.number);
    cr_assert_leq(store_sim_kv_counters(fixture.kv).steps - before.steps, 256 + 3 * matches);
    cr_assert_leq(store_sim_kv_counters(fixture.kv).iterators - before.iterators, 64);
    cr_assert_gt(scan_all((struct scan){.prefix = "t:9", .count = 10, .hurries = true}).pages, 100);
}

Test(names, a_small_shard_is_walked_without_seeks)
{
    restart_with_many_vnodes();
    size_t matches = put_many(0, "t:7:", 30);
    (void)put_many(0, "t:8:", 1000);
    add(ALL, "t:");
    settle(1000);
    struct scan scan = {.prefix = "t:7:", .count = 1000};
    uint64_t before = store_sim_kv_counters(fixture.kv).iterators;
    struct shard_walk *walk = walk_begin(&scan);
    walk_end(&scan, walk, fixture.number);
    cr_assert(scan.is_indexed && scan.key_count == matches);
    cr_assert_leq(store_sim_kv_counters(fixture.kv).iterators - before, 1);
}

Test(names, a_few_matches_are_one_page_whatever_the_count)
{
    restart_with_many_vnodes();
    size_t matches = put_many(0, "t:7:", 90);
    (void)put_many(0, "t:8:", 15000);
    add(ALL, "t:");
    settle(1000);
    struct scan scan = scan_for(0, "t:7:", 4);
    cr_assert(scan.key_count == matches && matches > 8, "%zu matches", matches);
    cr_assert_eq(scan.pages, 1);
    cr_assert_gt(scan_for(0, "t:8:", 4).pages, 500);
}

/* All keys with a tag are in one vnode. */
Test(names, a_page_of_a_crowded_slice_costs_little)
{
    (void)put_many(0, "a:{tag}", 3000);
    (void)put_many(0, "a:", 8);
    (void)put_many(0, "b:", 3000);
    add(ALL, "a:");
    settle(1000);
    struct scan scan = {.prefix = "a:", .count = 10};
    uint64_t before = shard_machine_rows_walked(fixture.machine);
    do {
        struct shard_walk *walk = walk_begin(&scan);
        walk_end(&scan, walk, fixture.number);
    } while (scan.next != 0);
    cr_assert_eq(scan.key_count, 3008);
    cr_assert_lt(shard_machine_rows_walked(fixture.machine) - before, 3 * 3008);
    cr_assert_lt(scan.passed, 2000);
}

static void change_at_random(struct base_prng *prng)
{
    static const char *const prefixes[] = {"", "a", "a:", "a:1", "b:"};
    char name[KEY_SIZE / 2];
    uint64_t kind = base_prng_range(prng, 0, 99);
    uint8_t database = (uint8_t)base_prng_range(prng, 0, 2);
    const char *prefix = prefixes[base_prng_range(prng, 0, 4)];
    const struct wire_index index = index_of(kind % 2 == 0 ? ALL : database, prefix);
    snprintf(name, sizeof(name), "%s%u", prefix, (unsigned)base_prng_range(prng, 0, 40));
    if (kind < 60) { /* The next entry shares its batch. */
        request_add(kind < 40 ? WIRE_OP_PUT : WIRE_OP_DELETE, database, name);
        fixture_apply(&fixture);
        return;
    }
    if (kind < 85) {
        step(kind % 2 == 0, base_prng_range(prng, 1, 150));
        return;
    }
    fixture_write(&fixture);
    uint32_t at = wire_indexes_find(&wanted, &index);
    if (kind < 87 && at < wanted.count)
        drop(at);
    else if (kind < 87 && wanted.count < WIRE_INDEXES_MAX)
        add(index.database, prefix);
    else if (kind == 87)
        swap(database, 1);
    else if (kind == 88)
        fixture_reopen(&fixture);
    else
        (void)scan_for(database, prefix, base_prng_range(prng, 1, 20));
    if (shard_names_differ(fixture.machine, &wanted, map_version))
        define();
}

Test(names, random_changes_keep_scans_right)
{
    struct base_prng prng = base_prng_seeded(1);
    for (int i = 0; i < 5000; i++)
        change_at_random(&prng);
    fixture_write(&fixture);
    while (wanted.count > 0)
        drop(0);
    settle(100);
    assert_rows(0);
}
