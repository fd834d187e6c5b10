#include "shard/machine/state/bytes.h"

#include <criterion/criterion.h>
#include <stdio.h>
#include <string.h>

#include "ring/token.h"
#include "tests/unit/lib/collection/on_machine.h"

/* So many vnodes fill several segments. Values are split from 128 bytes on, and pages are as small. */
enum { VNODE_BITS = 7, VNODES = 1 << VNODE_BITS, PAGE_SIZE = 128, KEYS = 1500, VALUE_MAX = 9000 };
enum { SEGMENT_KEY_SIZE = SHARD_KEY_STATE_SIZE + 4 };

static struct fixture fixture;
static struct base_prng prng;

static void start_at(struct fixture *at, uint32_t level)
{
    static struct shard_vnode vnodes[VNODES];
    static uint8_t request[4096];
    fixture_init_bare(at);
    at->level = level;
    at->config.vnode_bits = VNODE_BITS;
    at->config.limits.value_size_max = 64 << 10;
    at->config.records_bytes_max = 256 << 20;
    at->config.work_max = (uint64_t)SHARD_WORK_MAX / COLLECTION_PAGE_SIZE * PAGE_SIZE;
    fixture_reopen(at);
    for (uint32_t i = 0; i < VNODES; i++)
        vnodes[i] = (struct shard_vnode){i, 1};
    size_t size = shard_genesis_write(vnodes, VNODES, request, sizeof(request));
    fixture_request_encoded(at, base_bytes_of(request, size));
    fixture_apply(at);
    fixture_write(at);
    store_kv_flush(at->kv);
    prng = base_prng_seeded(57);
}

static void finish(void)
{
    fixture_fini(&fixture);
}

TestSuite(shard_bytes, .fini = finish);

/* Compares with the rows that a move would copy. Returns the sum. */
static uint64_t expect_bytes_of_rows(void)
{
    uint64_t sum = 0;
    cr_assert(shard_bytes_are_known(fixture.machine));
    for (uint32_t vnode = 0; vnode < VNODES; vnode++) {
        struct shard_vnode_scan *scan = shard_vnode_scan_new(fixture.machine, vnode);
        struct move_row row;
        uint64_t bytes = 0;
        while (shard_vnode_scan_next(scan, &row) == TORC_OK)
            bytes += row.key.size + row.value.size;
        shard_vnode_scan_free(scan);
        cr_assert_eq(shard_bytes_of_vnode(fixture.machine, vnode), bytes, "vnode %u", vnode);
        sum += bytes;
    }
    return sum;
}

static uint64_t draw(uint64_t max)
{
    return base_prng_range(&prng, 0, max);
}

static struct wire_op random_op(char key[16])
{
    static char letters[VALUE_MAX + 1];
    if (letters[0] == '\0')
        memset(letters, 'v', VALUE_MAX);
    const char *value = letters + VALUE_MAX - draw(draw(9) == 0 ? VALUE_MAX : 60);
    snprintf(key, 16, "key%u", (unsigned)draw(draw(1) == 0 ? 20 : KEYS));
    const struct wire_op ops[] = {op_put(key, value),
                                  op_put(key, value),
                                  op_put_for(key, value, 1 + (int64_t)draw(5)),
                                  op_append(key, value),
                                  op_set_range(key, draw(VALUE_MAX), "patch"),
                                  op_expire(key, WIRE_IF_ALWAYS, 3),
                                  op_delete(key)};
    return ops[draw(sizeof(ops) / sizeof(ops[0]) - 1)];
}

/* Writes strings and collections, directly and in transactions, and removes expired keys and garbage. */
static void write_something(struct fixture *at)
{
    static const char *const collections[] = {"a", "b", "d", "f", "h"};
    char keys[4][16];
    struct wire_op ops[4];
    for (size_t i = 0; i < 4; i++)
        ops[i] = random_op(keys[i]);
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {3, 1, 1}, fixture_info(at).applied};
    uint64_t kind = draw(19);
    if (kind < 9) {
        (void)fixture_do(at, ops, 1 + draw(3));
    } else if (kind < 16) {
        (void)on_machine_call(at, line_random(&prng, 0 /* any type */, 300));
    } else if (kind == 16) {
        ops[0] = draw(9) == 0 ? op_delete(collections[draw(4)]) : ops[0];
        (void)fixture_do(at, ops, 1);
    } else if (kind == 17) {
        (void)on_machine_free_garbage(at);
    } else {
        fixture_prepare(at, &attempt, ops, 4);
        fixture_apply(at);
        fixture_commit(at, &attempt);
        fixture_apply(at);
        fixture_write(at);
    }
}

static void fill(struct fixture *at)
{
    for (size_t i = 0; line_filling(i, 300) != NULL; i++)
        (void)on_machine_call(at, line_filling(i, 300));
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        snprintf(key, sizeof(key), "key%u", i);
        const struct wire_op op = op_put(key, "value");
        (void)fixture_request(at, &op, 1);
        if (i % 100 == 99)
            fixture_apply(at);
    }
    fixture_write(at);
}

static size_t segment_count(void)
{
    uint8_t first[SHARD_KEY_STATE_SIZE], end[SHARD_KEY_STATE_SIZE];
    struct base_bytes key, value;
    size_t count = 0;
    shard_key_letter_write(first, end, FIXTURE_GROUP, SHARD_BYTES_LETTER);
    struct store_iterator *rows = store_kv_iterate(
        fixture.kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_of(end, sizeof(end)));
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        count++;
    store_iterator_free(rows);
    return count;
}

/* Writes between all steps. Returns their number. */
static unsigned recount(void)
{
    unsigned steps = 0;
    for (; shard_bytes_need_recount(fixture.machine); steps++) {
        cr_assert_eq(shard_bytes_of_vnode(fixture.machine, 0), 0);
        shard_bytes_recount_step(fixture.machine);
        for (int i = 0; i < 20; i++)
            write_something(&fixture);
    }
    return steps;
}

/* The numbers are exact after all kinds of writes and after a crash at any batch, and the journal stays short. */
Test(shard_bytes, every_write_keeps_them)
{
    start_at(&fixture, CLUSTER_LEVEL_BALANCE);
    cr_assert_eq(expect_bytes_of_rows(), 0);
    fill(&fixture);
    for (unsigned round = 0; round < 30; round++) {
        store_kv_flush(fixture.kv);
        for (int i = 0; i < 100; i++)
            write_something(&fixture);
        cr_assert_gt(expect_bytes_of_rows(), 0);
        fixture_crash(&fixture, draw(store_sim_kv_unflushed_batches(fixture.kv)));
        cr_assert_gt(expect_bytes_of_rows(), 0);
    }
    cr_assert_gt(fixture_space_count(&fixture, 'b'), 0, "there are split values");
    cr_assert_gt(fixture_space_count(&fixture, SHARD_PAGE_SPACE), 0);
    cr_assert(segment_count() > VNODES / 32 && segment_count() < 30);
    for (int round = 0; round < 10 && fixture_space_count(&fixture, 'd') > 0; round++) {
        (void)fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
        (void)on_machine_free_garbage(&fixture); /* CLEAR leaves the keys that have expired. */
    }
    cr_assert_eq(expect_bytes_of_rows(), 0);
}

/* Older versions must still read the state. So below level 16 each start needs a recount, and then no start does. */
Test(shard_bytes, older_data_is_counted_between_writes)
{
    start_at(&fixture, CLUSTER_LEVEL_BALANCE - 1);
    fill(&fixture);
    (void)expect_bytes_of_rows();
    for (int starts = 0; starts < 2; starts++) {
        cr_assert_eq(segment_count(), 0);
        fixture_reopen(&fixture);
        cr_assert_not(shard_bytes_are_known(fixture.machine));
        shard_bytes_recount_step(fixture.machine);
        fixture_reopen(&fixture); /* It releases the snapshot. */
        cr_assert_geq(recount(), 2);
        (void)expect_bytes_of_rows();
    }
    fixture.level = CLUSTER_LEVEL_BALANCE;
    (void)fixture_do_op(&fixture, op_put("key", "value"));
    fixture_reopen(&fixture);
    (void)expect_bytes_of_rows();
}

static void expect_databases(uint64_t zero, uint64_t one)
{
    uint64_t bytes[BASE_DATABASES_MAX];
    cr_assert(shard_bytes_of_databases(fixture.machine, bytes));
    cr_assert(bytes[0] == zero && bytes[1] == one, "%llu and %llu", (unsigned long long)bytes[0],
              (unsigned long long)bytes[1]);
}

/* The journal of an older level has no databases. So the raise needs a recount, and then no start does. */
Test(shard_bytes, databases_are_counted_after_a_raise)
{
    uint8_t key[BASE_KEY_HEAD_SIZE + 1];
    uint64_t bytes[BASE_DATABASES_MAX];
    struct wire_op op = op_put("k", "one");
    start_at(&fixture, CLUSTER_LEVEL_SAFE - 1);
    (void)fixture_do_op(&fixture, op);
    op.key = base_key_write(key, 1 /* database */, op.key);
    (void)fixture_do_op(&fixture, op);
    expect_databases(4, BASE_KEY_HEAD_SIZE + 4);
    fixture_reopen(&fixture);
    cr_assert_not(shard_bytes_of_databases(fixture.machine, bytes));
    fixture.level = CLUSTER_LEVEL_SAFE;
    (void)fixture_do_op(&fixture, op_append("k", "!"));
    cr_assert(shard_bytes_need_recount(fixture.machine));
    shard_bytes_recount_step(fixture.machine);
    op.value = base_bytes_text("three");
    (void)fixture_do_op(&fixture, op);
    fixture_reopen(&fixture);
    expect_databases(5, BASE_KEY_HEAD_SIZE + 6);
}

static void put_many(unsigned count)
{
    enum { BATCH = 50 };
    char keys[BATCH][16];
    struct wire_op ops[BATCH];
    for (unsigned i = 0; i < count; i++) {
        snprintf(keys[i % BATCH], sizeof(keys[0]), "many%u", i);
        ops[i % BATCH] = op_put(keys[i % BATCH], "v");
        if (i % BATCH == BATCH - 1)
            (void)fixture_do(&fixture, ops, BATCH);
    }
}

/* A snapshot keeps deleted rows on the disk, so a long count must not hold one to its end. Only a newer snapshot
 * has a row that was put past the machine. */
Test(shard_bytes, a_long_count_renews_its_snapshot)
{
    uint8_t key[SHARD_KEY_DATA_SIZE + 3], row[SHARD_DATA_HEAD_SIZE];
    start_at(&fixture, CLUSTER_LEVEL_BALANCE - 1);
    fill(&fixture);
    put_many(75000);
    fixture_reopen(&fixture);
    cr_assert_gt(recount(), 70);
    (void)expect_bytes_of_rows();
    uint64_t before = shard_bytes_of_vnode(fixture.machine, VNODES - 1);
    fixture_reopen(&fixture);
    shard_bytes_recount_step(fixture.machine);
    shard_key_data_write(key, FIXTURE_GROUP, UINT64_MAX, base_bytes_text("new"));
    shard_data_head_write(row, 1 /* version */, 0 /* no expiry */);
    store_batch_put(fixture.batch, base_bytes_of(key, sizeof(key)),
                    base_bytes_of(row, sizeof(row)));
    fixture_write(&fixture);
    while (shard_bytes_need_recount(fixture.machine))
        shard_bytes_recount_step(fixture.machine);
    cr_assert_eq(shard_bytes_of_vnode(fixture.machine, VNODES - 1), before + strlen("new"));
}

/* Without the sums, a write does not tell the size of the row that it replaces. */
Test(shard_bytes, a_recount_waits_for_the_sums)
{
    start_at(&fixture, 0 /* level */);
    (void)fixture_do_op(&fixture, op_put("key", "value"));
    cr_assert(!shard_bytes_are_known(fixture.machine) &&
              !shard_bytes_need_recount(fixture.machine));
    fixture.level = CLUSTER_LEVEL_BALANCE;
    fixture_count_rows(&fixture);
    const struct wire_op op = op_put("other", "value");
    (void)fixture_request(&fixture, &op, 1);
    fixture_apply(&fixture);
    shard_bytes_recount_step(fixture.machine);
    cr_assert_not(shard_bytes_are_known(fixture.machine), "the batch is not written");
    fixture_write(&fixture);
    shard_bytes_recount_step(fixture.machine);
    cr_assert_eq(expect_bytes_of_rows(), strlen("keyvalueothervalue"));
}

/* Changes one byte of the first segment, or with `at` 0 and `byte` 0 deletes the segment. */
static void spoil(size_t at, uint8_t byte)
{
    uint8_t key[SEGMENT_KEY_SIZE] = {0}, end[SHARD_KEY_STATE_SIZE], row[512];
    struct store_value value;
    shard_key_letter_write(key, end, FIXTURE_GROUP, SHARD_BYTES_LETTER);
    cr_assert_eq(store_kv_get(fixture.kv, NULL, base_bytes_of(key, sizeof(key)), &value), TORC_OK);
    memcpy(row, value.bytes.data, value.bytes.size);
    row[at] = byte;
    if (at == 0 && byte == 0)
        store_batch_delete(fixture.batch, base_bytes_of(key, sizeof(key)));
    else
        store_batch_put(fixture.batch, base_bytes_of(key, sizeof(key)),
                        base_bytes_of(row, value.bytes.size));
    store_value_release(&value);
    fixture_write(&fixture);
}

/* A flaw in the journal stops nothing: the replica counts again. */
Test(shard_bytes, a_flawed_journal_is_replaced)
{
    /* No row; another format; too many items; bytes below zero; a vnode beyond the ring. */
    static const uint8_t flaws[][2] = {{0, 0}, {0, 2}, {1, 33}, {13, 0xFF}, {15, 0xFF}};
    start_at(&fixture, CLUSTER_LEVEL_BALANCE);
    (void)fixture_do_op(&fixture, op_put("key", "value"));
    for (size_t i = 0; i < sizeof(flaws) / sizeof(flaws[0]); i++) {
        spoil(flaws[i][0], flaws[i][1]);
        fixture_reopen(&fixture);
        cr_assert(shard_bytes_need_recount(fixture.machine), "flaw %zu", i);
        shard_bytes_recount_step(fixture.machine);
        (void)fixture_do_op(&fixture, op_append("key", "more"));
        fixture_reopen(&fixture);
        cr_assert_eq(expect_bytes_of_rows(), strlen("keyvalue") + 4 * (i + 1));
    }
}

/* Rows that cannot be read end the recount, and the replica goes on without the numbers. */
Test(shard_bytes, damage_only_ends_the_recount)
{
    start_at(&fixture, CLUSTER_LEVEL_BALANCE - 1);
    (void)fixture_do_op(&fixture, op_put("key", "value"));
    fixture_reopen(&fixture);
    store_sim_kv_faults_set(fixture.kv, (struct store_sim_kv_faults){.iterator_end_ppm = 1000000});
    shard_bytes_recount_step(fixture.machine);
    store_sim_kv_faults_set(fixture.kv, (struct store_sim_kv_faults){0});
    cr_assert(!shard_bytes_are_known(fixture.machine) &&
              !shard_bytes_need_recount(fixture.machine));
    (void)fixture_do_op(&fixture, op_put("key", "other"));
}

/* A replica without the numbers has the same hash and the same rows as one that keeps them. */
Test(shard_bytes, they_are_no_part_of_the_replicated_state)
{
    struct fixture other;
    start_at(&other, CLUSTER_LEVEL_BALANCE);
    for (int i = 0; i < 300; i++)
        write_something(&other);
    start_at(&fixture, CLUSTER_LEVEL_BALANCE);
    spoil(0, 0);
    fixture_reopen(&fixture);
    for (int i = 0; i < 300; i++)
        write_something(&fixture);
    cr_assert(shard_bytes_are_known(other.machine) && !shard_bytes_are_known(fixture.machine));
    cr_assert_eq(fixture_info(&fixture).hash, fixture_info(&other).hash);
    cr_assert_eq(fixture_content(&fixture), fixture_content(&other));
    fixture_fini(&other);
}
