/* Extracts the keys of a trio after every millisecond of a transaction, and of a move. */
#include "admin/backup/extract.h"

#include <criterion/criterion.h>

#include "ring/token.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { KEYS = 8 };

static const char letters[] = "abcdefgh";
static struct trio *trio;

static bool read_rows(void *context, const struct admin_row_range *range)
{
    struct base_bytes key, value;
    uint32_t shard = (uint32_t)range->shard_at + 1, leader = trio_leader(context, shard);
    struct store_iterator *rows = store_kv_iterate(trio_kv(context, leader != 0 ? leader : shard),
                                                   NULL, range->first, range->end);
    while (store_iterator_next(rows, &key, &value) == TORC_OK)
        cr_assert(range->take(range->context, key, value));
    store_iterator_free(rows);
    return true;
}

static bool add_size(void *context, const struct admin_record *record)
{
    *(size_t *)context += record->value.size;
    return true;
}

static size_t size_of_values(void)
{
    static const uint32_t shards[] = {1, 2, 3};
    static const struct admin_shard_clock clocks[3];
    const struct admin_states states = {shards,    3,    trio_map(trio)->vnode_bits,
                                        read_rows, trio, clocks};
    const char *flaw;
    size_t size = 0;
    cr_assert(admin_extract(&states, add_size, &size, &flaw));
    return size;
}

/* Gives all keys a value of this size, or deletes them if it is 0. */
static void write_all(size_t size)
{
    struct wire_op ops[KEYS];
    struct trio_answer answer;
    for (size_t i = 0; i < KEYS; i++)
        ops[i] = (struct wire_op){.type = size == 0 ? WIRE_OP_DELETE : WIRE_OP_PUT,
                                  .key = base_bytes_of(&letters[i], 1),
                                  .value = base_bytes_of(letters, size)};
    size_t before = size_of_values();
    uint64_t done = trio_done(trio);
    cr_assert_not(trio_request_ops(trio, trio_leader(trio, trio_group_of(trio, "a")), done + 1, ops,
                                   KEYS, 0, &answer));
    for (int ms = 0; ms < 100; ms++) {
        trio_run(trio, 1);
        size_t now = size_of_values();
        cr_assert(now == KEYS * size || (now == before && trio_done(trio) == done));
    }
    cr_assert_eq(trio_done(trio), done + 1);
}

static void start(void)
{
    trio = trio_new(3);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    trio_raise_level(trio, CLUSTER_LEVEL_MEMBERS);
    write_all(1);
}

/* Shards apply a commit later than its coordinator does. */
Test(admin_extract, a_transaction_is_whole_or_absent, .init = start)
{
    write_all(5);
    write_all(0);
    trio_free(trio);
}

Test(admin_extract, also_with_three_phase_commit)
{
    trio = trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_REPLICATED);
    write_all(5);
    write_all(0);
    trio_free(trio);
}

/* The coordinator is cut off after the others have pre-committed, and they commit without it. */
Test(admin_extract, a_commit_without_the_coordinator_counts)
{
    struct trio_answer answer;
    struct wire_op ops[TRIO_TXN_GROUPS];
    trio = trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_APART);
    struct trio_txn_keys keys = trio_txn_keys(trio, "k");
    for (size_t i = 0; i < TRIO_TXN_GROUPS; i++)
        ops[i] = trio_txn_add(keys.names[i], 1);
    (void)trio_request_ops(trio, 1, 1, ops, TRIO_TXN_GROUPS, 0, &answer);
    for (int ms = 0; ms < 50 && trio_txn_rows(trio, 2, 2, 'q') == 0; ms++)
        trio_run(trio, 1);
    trio_isolate(trio, 1, true);
    trio_disk_hold(trio, 1, true); /* So it does not commit by its own timeout. */
    cr_assert_eq(size_of_values(), 0);
    trio_run(trio, 2500);
    cr_assert_eq(trio_txn_rows(trio, 1, 1, 'q'), 1);
    cr_assert_eq(size_of_values(), TRIO_TXN_GROUPS);
    trio_disk_hold(trio, 1, false);
    trio_free(trio);
}

/* For a while two shards have the rows, and for a moment none owns them. */
Test(admin_extract, a_moving_key_comes_once, .init = start)
{
    uint32_t bits = trio_map(trio)->vnode_bits, target = trio_group_of(trio, "a") % 3 + 1;
    uint32_t vnode = ring_vnode(ring_token(base_bytes_text("a"), bits), bits);
    Torc__Wire__SetTargets targets = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    targets.vnodes = &vnode;
    targets.targets = &target;
    targets.n_vnodes = targets.n_targets = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &targets;
    trio_send(trio, trio_leader(trio, 0), WIRE_TYPE_PLACE, &place.base);
    for (int ms = 0; ms < 2000; ms++) {
        trio_run(trio, 1);
        cr_assert_eq(size_of_values(), KEYS);
    }
    cr_assert_eq(trio_newest_map(trio)->owners[vnode], target);
    trio_free(trio);
}

/* Values of this size are split. Each transaction appends to all of them, so its prepared rows have
 * pieces that a backup must put on top of the stored ones. */
Test(admin_extract, a_change_of_split_values_is_whole_or_absent)
{
    enum { STEP = 3000, STEPS = 20 };
    static const uint8_t bytes[STEP] = {1};
    struct wire_op ops[KEYS];
    struct trio_answer answer;
    start();
    trio_raise_level(trio, CLUSTER_LEVEL_PIECES);
    trio_run(trio, 1000);
    for (size_t step = 0; step < STEPS; step++) {
        for (size_t i = 0; i < KEYS; i++)
            ops[i] = (struct wire_op){.type = WIRE_OP_APPEND,
                                      .key = base_bytes_of(&letters[i], 1),
                                      .value = base_bytes_of(bytes, STEP)};
        uint64_t done = trio_done(trio);
        size_t before = KEYS * (1 + step * STEP);
        cr_assert_not(trio_request_ops(trio, trio_leader(trio, trio_group_of(trio, "a")), done + 1,
                                       ops, KEYS, 0, &answer));
        for (int ms = 0; ms < 30; ms++) {
            trio_run(trio, 1);
            size_t now = size_of_values();
            cr_assert(now == before + (size_t)KEYS * STEP ||
                      (now == before && trio_done(trio) == done));
        }
        cr_assert_eq(trio_done(trio), done + 1);
    }
    struct base_bytes key, value;
    struct store_iterator *pieces =
        store_kv_iterate(trio_kv(trio, 1), NULL, base_bytes_text("b"), base_bytes_text("c"));
    cr_assert_eq(store_iterator_next(pieces, &key, &value), TORC_OK);
    store_iterator_free(pieces);
    trio_free(trio);
}
