/* Tests shard/machine/format/pending_bytes, and its use in shard/machine/rows/split_rows.c. */
#include "shard/machine/format/pending_bytes.h"

#include <criterion/criterion.h>

#include "lib/base/prng.h"
#include "ring/token.h"
#include "shard/machine/format/pieces.h"
#include "shard/machine/format/sums.h"
#include "shard/machine/state/first_count.h"
#include "shard/machine/vnodes/vnodes.h"
#include "tests/lib/machine_fixture.h"
#include "lib/value/hll.h"

enum { KEYS = 3, OPS_MAX = 6, UPDATES_MAX = 40, OTHER = 9, SIZE = VALUE_HLL_DENSE_SIZE };

static const char *const keys[KEYS] = {"a", "b", "c"};
static const uint8_t outdated[SIZE] = {'H', 'Y', 'L', 'L', [15] = 0x80};
static const uint8_t counted[SIZE] = {'H', 'Y', 'L', 'L'};

static struct wire_op op_hll_add(const char *key, const uint8_t *updates, size_t count)
{
    struct wire_op op = op_append(key, "");
    op.type = WIRE_OP_HLL_ADD;
    op.value = base_bytes_of(updates, count * VALUE_HLL_UPDATE_SIZE);
    return op;
}

static struct wire_op op_put_dense(const char *key, const uint8_t *value)
{
    struct wire_op op = op_put(key, "");
    op.value = base_bytes_of(value, SIZE);
    return op;
}

static void start(struct fixture *fixture, uint32_t level)
{
    fixture_init_large(fixture);
    fixture->level = level;
    fixture_count_rows(fixture);
    for (size_t i = 0; i < KEYS; i++)
        fixture_do_op(fixture, op_put_dense(keys[i], outdated));
}

static uint64_t raise_one(struct fixture *fixture, uint32_t index, uint8_t rank)
{
    const uint8_t update[] = {(uint8_t)index, (uint8_t)(index >> 8), rank};
    return fixture_do_op(fixture, op_hll_add(keys[0], update, 1)).number;
}

/* Checks the sum of the pieces against the heads. Returns the number of heads with pending bytes. */
static size_t heads_check(const struct fixture *fixture)
{
    struct shard_sum named = {0};
    struct base_bytes key, row;
    size_t count = 0;
    struct store_iterator *rows =
        store_kv_iterate(fixture->kv, NULL, base_bytes_text("d"), base_bytes_text("e"));
    while (store_iterator_next(rows, &key, &row) == TORC_OK) {
        struct shard_data head;
        cr_assert_eq(shard_data_read(row, &head), TORC_OK);
        count += shard_has_pending(&head);
        shard_sum_add(&named,
                      (struct shard_sum){shard_piece_count(&head), shard_pieces_hash(&head)});
    }
    store_iterator_free(rows);
    cr_assert_eq(named.rows, fixture_space_count(fixture, SHARD_PIECE_SPACE));
    cr_assert(shard_sum_equal(
        named, shard_sums_of_part(shard_machine_sums(fixture->machine), SHARD_PART_PIECES)));
    return count;
}

/* ---- The stored form ---- */

Test(pending_bytes, damaged_heads_are_refused)
{
    const struct shard_data head = {
        .version = 1, .value = {NULL, SIZE}, .piece_size = SHARD_PENDING_PIECE_SIZE};
    struct shard_pending_bytes pending = {0};
    uint8_t good[SHARD_PENDING_HEAD_SIZE + 1] = {0}, row[SHARD_PENDING_HEAD_SIZE];
    shard_pending_bytes_add(&pending, SIZE - 3, (const uint8_t *)"abc", base_bytes_text("xbz"));
    shard_pending_head_write(good, &head, &pending);
    for (size_t size = 0; size <= sizeof(good); size++)
        cr_assert_eq(shard_pending_bytes_read(base_bytes_of(good, size), &pending),
                     size == sizeof(row));
    cr_assert_eq(pending.count, 2);
    /* The size of the value, the count, and the offset of the last byte. */
    const uint8_t damages[][2] = {{32, 0x11}, {40, SHARD_PENDING_BYTES_MAX + 1}, {44, 0x10}};
    for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
        memcpy(row, good, sizeof(row));
        row[damages[i][0]] = damages[i][1];
        cr_assert(!shard_pending_bytes_read(base_bytes_of(row, sizeof(row)), &pending));
    }
}

Test(pending_bytes, a_join_that_overlooks_them_does_not_become_whole)
{
    const struct base_bytes key = base_bytes_text("b"), piece = base_bytes_of(outdated, SIZE);
    const struct shard_data head = {.version = 1,
                                    .value = {NULL, SIZE},
                                    .piece_size = SHARD_PENDING_PIECE_SIZE,
                                    .pieces_hash = ~shard_sum_of_row(key, piece).hash};
    struct shard_pending_bytes pending = {0};
    uint8_t row[SHARD_PENDING_HEAD_SIZE];
    shard_pending_bytes_add(&pending, 99, outdated + 99, base_bytes_text("x"));
    shard_pending_head_write(row, &head, &pending);
    for (int knows = 0; knows < 2; knows++) {
        struct shard_join join = shard_join_begin(base_allocator_system(), &head);
        if (knows)
            shard_join_pending(&join, base_bytes_of(row, sizeof(row)));
        cr_assert(shard_join_add(&join, key, piece));
        cr_assert_eq(shard_join_is_whole(&join), knows);
        cr_assert_eq(join.at[99], knows ? 'x' : 0);
        store_value_release(&join.whole);
    }
}

/* ---- Costs ---- */

/* Returns the mean work of a PFADD that raises a register, and of an EXPIRE behind it. */
static uint64_t work_at(uint32_t level)
{
    enum { COUNT = 1000 };
    static uint8_t registers[VALUE_HLL_REGISTERS], wanted[SIZE];
    struct fixture fixture;
    start(&fixture, level);
    (void)shard_machine_take_work(fixture.machine);
    for (uint32_t i = 0; i < COUNT; i++) {
        uint32_t index = i * 4099 % VALUE_HLL_REGISTERS;
        registers[index] = (uint8_t)(1 + i % VALUE_HLL_RANK_MAX);
        cr_assert_eq(raise_one(&fixture, index, registers[index]), 1);
        fixture_do_op(&fixture, op_expire(keys[0], WIRE_IF_ALWAYS, 100000));
        cr_assert(level >= CLUSTER_LEVEL_HISTORY || heads_check(&fixture) == 0);
    }
    uint64_t work = shard_machine_take_work(fixture.machine) / COUNT;
    value_hll_write(base_bytes_of(outdated, SIZE), registers, false /* may be sparse */, wanted);
    cr_assert(base_bytes_equal(fixture_do_op(&fixture, op_get(keys[0])).bytes,
                               base_bytes_of(wanted, SIZE)));
    fixture_fini(&fixture);
    return work;
}

Test(pending_bytes, most_changes_write_only_the_head)
{
    cr_assert_gt(work_at(CLUSTER_LEVEL_HISTORY - 1), 3 * SIZE);
    cr_assert_lt(work_at(CLUSTER_LEVEL_HISTORY), SIZE / 4);
}

/* Replicas of level 18 must still split it. */
Test(pending_bytes, a_sparse_value_stays_whole)
{
    for (uint32_t level = CLUSTER_LEVEL_HISTORY - 1; level <= CLUSTER_LEVEL_HISTORY; level++) {
        struct fixture fixture;
        start(&fixture, level);
        fixture_do_op(&fixture, op_delete(keys[0]));
        for (uint32_t i = 0; i < 1300; i++)
            cr_assert_eq(raise_one(&fixture, 12 * i, 1), 1);
        size_t size = fixture_do_op(&fixture, op_get(keys[0])).bytes.size;
        cr_assert(size > 2048 && size <= VALUE_HLL_SPARSE_SIZE_MAX);
        cr_assert_eq(fixture_space_count(&fixture, SHARD_PIECE_SPACE),
                     KEYS - (level == CLUSTER_LEVEL_HISTORY));
        cr_assert_eq(heads_check(&fixture), 0);
        fixture_fini(&fixture);
    }
}

Test(pending_bytes, an_entry_waits_for_its_rows_without_blocking)
{
    const uint8_t update[] = {1, 1, 1};
    const struct wire_op ops[] = {op_hll_add(keys[0], update, 1), op_get(keys[0]),
                                  op_append(keys[0], "x"), op_delete(keys[0])};
    for (size_t i = 0; i < sizeof(ops) / sizeof(ops[0]); i++) {
        struct fixture fixture;
        start(&fixture, CLUSTER_LEVEL_HISTORY);
        cr_assert_eq(raise_one(&fixture, 7, 7), 1);
        const struct wire_op request[] = {ops[i], op_put(keys[1], "")};
        fixture_request(&fixture, request, 2);
        cr_assert_eq(fixture_apply_cold(&fixture), 0);
        fixture_fini(&fixture);
    }
}

Test(pending_bytes, a_prepared_pfadd_changes_the_key_only_at_its_commit)
{
    const uint8_t update[] = {1, 1, 1};
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, 1};
    const struct wire_op op = op_hll_add(keys[0], update, 1);
    struct fixture fixture;
    struct move_row row;
    struct store_value held;
    start(&fixture, CLUSTER_LEVEL_HISTORY);
    cr_assert_eq(raise_one(&fixture, 0, 7), 1);
    for (int commits = 0; commits < 2; commits++) {
        if (commits)
            fixture_commit(&fixture, &attempt);
        else
            fixture_prepare(&fixture, &attempt, &op, 1);
        fixture_apply(&fixture);
        fixture_write(&fixture);
        cr_assert_eq(shard_vnode_row(fixture.machine, op.key, &row, &held), TORC_OK);
        const uint8_t *registers = row.value.data + VALUE_HLL_HEADER_SIZE;
        cr_assert(registers[0] == 7 && registers[256 * 6 / 8] == (commits ? 1 << 6 : 0));
        store_value_release(&held);
    }
    fixture_fini(&fixture);
}

/* ---- Random requests, with and without pending bytes ---- */

static uint64_t draw(struct base_prng *prng, uint64_t max)
{
    return base_prng_range(prng, 0, max);
}

/* Half of the lists use only the first or the last registers, so that the same bytes change again. */
static struct wire_op hll_add_draw(struct base_prng *prng, const char *key, uint8_t *updates)
{
    size_t count = draw(prng, 3) != 0 ? 1 : draw(prng, draw(prng, 3) != 0 ? 4 : UPDATES_MAX);
    uint64_t span = draw(prng, 1) ? VALUE_HLL_REGISTERS : UPDATES_MAX;
    uint64_t first = draw(prng, 1) ? VALUE_HLL_REGISTERS - span : 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t index = first + i * (span / count) + draw(prng, span / count - 1);
        base_put_le16(updates + i * VALUE_HLL_UPDATE_SIZE, (uint16_t)index);
        updates[i * VALUE_HLL_UPDATE_SIZE + 2] = (uint8_t)(1 + draw(prng, draw(prng, 50)));
    }
    if (count > 0 && draw(prng, 99) == 0)
        updates[2] = 0; /* The list is invalid. */
    return op_hll_add(key, updates, count);
}

static struct wire_op op_draw(struct base_prng *prng, uint8_t *updates)
{
    const char *key = keys[draw(prng, KEYS - 1)];
    if (draw(prng, 9) < 8)
        return hll_add_draw(prng, key, updates);
    uint64_t at = draw(prng, draw(prng, 3) == 0 ? 20 : SIZE);
    struct wire_op get_and_persist = op_persist(key);
    get_and_persist.flags = WIRE_OP_RETURN_OLD;
    const struct wire_op kinds[] = {
        op_put_dense(key, outdated),
        op_put_dense(key, outdated),
        op_put_dense(key, counted),
        op_get(key),
        op_stat(key),
        op_get_range(key, (int64_t)at, (int64_t)at + 99),
        op_bits(WIRE_OP_BIT_COUNT, key, 0, -1, 0),
        op_set_range(key, at, draw(prng, 3) != 0 ? "x" : ""),
        op_set_bit(key, 8 * at, true),
        op_append(key, draw(prng, 1) ? "x" : ""),
        op_expire(key, WIRE_IF_ALWAYS, draw(prng, 5) != 0 ? 100000 : (int64_t)draw(prng, 20)),
        op_persist(key),
        get_and_persist,
        draw(prng, 1) ? op_delete(key) : op_add(key, 1),
    };
    return kinds[draw(prng, sizeof(kinds) / sizeof(kinds[0]) - 1)];
}

/* Adds the same requests to the entry of each machine. */
static void entries_draw(struct base_prng *prng, struct fixture fixtures[2])
{
    static uint8_t updates[OPS_MAX][UPDATES_MAX * VALUE_HLL_UPDATE_SIZE];
    const struct txn_attempt attempt = {OTHER, {3, 1, 1}, fixture_info(fixtures).applied};
    bool prepares = draw(prng, 9) == 0;
    for (uint64_t requests = prepares ? 1 : 1 + draw(prng, 3); requests > 0; requests--) {
        struct wire_op ops[OPS_MAX];
        size_t count = draw(prng, 1) ? 1 : 1 + draw(prng, OPS_MAX - 1);
        for (size_t i = 0; i < count; i++)
            ops[i] = op_draw(prng, updates[i]);
        for (int i = 0; i < 2; i++) {
            if (prepares) {
                fixture_prepare(&fixtures[i], &attempt, ops, count);
                fixture_commit(&fixtures[i], &attempt);
            } else {
                fixture_request(&fixtures[i], ops, count);
            }
        }
    }
}

static void assert_same_outcomes(const struct fixture fixtures[2])
{
    struct shard_outcome old, new;
    size_t cursors[2] = {0, 0};
    while (shard_outcomes_next(fixtures[0].outcomes, &cursors[0], &old)) {
        cr_assert(shard_outcomes_next(fixtures[1].outcomes, &cursors[1], &new));
        cr_assert(old.kind == new.kind &&base_bytes_equal(old.answer, new.answer));
    }
}

static void assert_same_reads(struct fixture fixtures[2], const char *key)
{
    const struct wire_op ops[] = {op_get(key), op_stat(key)};
    struct wire_answer answers[2];
    for (size_t count = 1; count <= 2; count++) { /* Only several operations use drafts. */
        enum torc_status status = fixture_read(&fixtures[0], ops, count, &answers[0]);
        cr_assert(status == TORC_OK || status == TORC_STALE /* The key is expiring. */);
        cr_assert_eq(fixture_read(&fixtures[1], ops, count, &answers[1]), status);
        cr_assert(status != TORC_OK || base_bytes_equal(answers[0].encoded, answers[1].encoded));
    }
}

/* A move reads a vnode's keys one after the other, and changed ones by their names. */
static void assert_same_moves(struct fixture fixtures[2], const char *name)
{
    struct base_bytes key = base_bytes_text(name);
    struct move_row wanted, row;
    struct store_value held[2];
    cr_assert_eq(shard_vnode_row(fixtures[0].machine, key, &wanted, &held[0]), TORC_OK);
    cr_assert_eq(shard_vnode_row(fixtures[1].machine, key, &row, &held[1]), TORC_OK);
    cr_assert(row.present == wanted.present && base_bytes_equal(row.value, wanted.value));
    struct shard_vnode_scan *scan = shard_vnode_scan_new(
        fixtures[1].machine, ring_vnode(ring_token(key, FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS));
    for (bool is_found = !wanted.present; !is_found;) {
        cr_assert_eq(shard_vnode_scan_next(scan, &row), TORC_OK);
        is_found = base_bytes_equal(row.key, key);
        cr_assert(!is_found || base_bytes_equal(row.value, wanted.value));
    }
    shard_vnode_scan_free(scan);
    for (int i = 0; i < 2; i++)
        store_value_release(&held[i]);
}

Test(pending_bytes, they_change_no_answer, .timeout = 120)
{
    enum { ROUNDS = 4000 };
    static struct fixture fixtures[2];
    struct base_prng prng = base_prng_seeded(19);
    size_t heads = 0;
    start(&fixtures[0], CLUSTER_LEVEL_HISTORY - 1);
    start(&fixtures[1], CLUSTER_LEVEL_HISTORY);
    for (int round = 0; round < ROUNDS; round++) {
        uint64_t ms = draw(&prng, 3);
        entries_draw(&prng, fixtures);
        for (int i = 0; i < 2; i++) {
            fixture_apply(&fixtures[i]);
            fixture_sleep(&fixtures[i], ms);
        }
        assert_same_outcomes(fixtures);
        if (draw(&prng, 3) == 0) /* The next entry shares the batch. */
            continue;
        const char *key = keys[draw(&prng, KEYS - 1)];
        for (int i = 0; i < 2; i++) {
            fixture_write(&fixtures[i]);
            if (round % 100 == 0)
                fixture_reopen(&fixtures[i]);
        }
        assert_same_reads(fixtures, key);
        assert_same_moves(fixtures, key);
        cr_assert_eq(heads_check(&fixtures[0]), 0);
        heads += heads_check(&fixtures[1]);
    }
    cr_assert_gt(heads, ROUNDS / 2);
    for (int i = 0; i < 2; i++)
        fixture_fini(&fixtures[i]);
}
