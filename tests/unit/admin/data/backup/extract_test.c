/* Extracts the keys of a trio after every millisecond of a transaction, and of a move. */
#include "admin/data/backup/extract.h"

#include <criterion/criterion.h>

#include "lib/collection/bundle.h"
#include "lib/collection/tree.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "tests/lib/scratch.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"

enum { KEYS = 8 };

static const char letters[] = "abcdefgh";
static struct trio *trio;
static struct admin_spool spool; /* Has a directory only in tests with collections. */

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

/* Counts the bytes of a string, and the elements in the leaves of a collection. */
static bool add_size(void *context, const struct admin_record *record)
{
    struct collection_bundle bundle;
    struct collection_page page;
    struct base_bytes bytes;
    uint64_t number;
    if (!record->is_collection) {
        *(size_t *)context += record->value.size;
        return true;
    }
    cr_assert(collection_bundle_read(record->value, &bundle));
    collection_page_init(&page, base_allocator_system(), 0 /* level */);
    for (size_t at = 0; collection_bundle_next(&bundle, &at, &number, &bytes);) {
        cr_assert(collection_page_read(&page, bytes));
        *(size_t *)context += collection_page_level(&page) == 0 ? page.count : 0;
    }
    collection_page_fini(&page);
    return true;
}

static size_t size_of_values(void)
{
    static const uint32_t shards[] = {1, 2, 3};
    static const struct admin_shard_clock clocks[3];
    const struct admin_states states = {shards, 3,      trio_map(trio)->vnode_bits,       read_rows,
                                        trio,   clocks, spool.dir != NULL ? &spool : NULL};
    const char *flaw;
    size_t size = 0;
    bool good = admin_extract(&states, add_size, &size, &flaw);
    cr_assert(good, "%s", flaw);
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
    trio_settle(trio);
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
static void move_first_key(size_t size)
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
        cr_assert_eq(size_of_values(), size);
    }
    cr_assert_eq(trio_newest_map(trio)->owners[vnode], target);
}

Test(admin_extract, a_moving_key_comes_once, .init = start)
{
    move_first_key(KEYS);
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

/* ---- Collections ---- */

enum { LIST_STEP = 20 };

/* The pages that the changes so far have written. A later one with the same number replaces an earlier one. */
static struct base_builder stored;

static enum torc_status stored_get(void *context, uint64_t number, uint64_t size,
                                   struct base_bytes *ret_page)
{
    const struct collection_bundle all = {.pages = base_builder_bytes(&stored)};
    struct base_bytes page;
    uint64_t found;
    (void)context, (void)size;
    for (size_t at = 0; collection_bundle_next(&all, &at, &found, &page);)
        *ret_page = found == number ? page : *ret_page;
    return TORC_OK;
}

/* Replaces the changes of a list by those of LIST_STEP more elements in its middle. */
static void list_grow(struct base_builder *changes)
{
    const struct collection_config config = {.allocator = base_allocator_system(),
                                             .get = stored_get,
                                             .read_size_max = UINT64_MAX,
                                             .page_size = COLLECTION_PAGE_SIZE_MIN};
    struct collection list;
    struct collection_bundle bundle;
    collection_init(&list, &config);
    if (collection_bundle_read(base_builder_bytes(changes), &bundle)) {
        base_builder_append(&stored, bundle.pages);
        collection_load(&list, bundle.head);
    } else {
        collection_start(&list, BASE_TYPE_LIST);
    }
    for (int i = 0; i < LIST_STEP; i++)
        collection_tree_insert(collection_first_tree(&list), collection_count(&list) / 2,
                               (struct collection_item){.value = base_bytes_text(letters)});
    cr_assert(collection_end(&list) != COLLECTION_DELETED && list.trouble == TORC_OK);
    changes->size = 0;
    collection_changes_write(&list, changes);
    collection_fini(&list);
}

static uint64_t version_of(struct base_bytes key)
{
    uint8_t state_key[SHARD_KEY_DATA_SIZE + 1];
    struct store_value row;
    uint32_t group = trio_group_of(trio, (char[2]){(char)key.data[0]});
    shard_key_data_write(state_key, group, ring_token(key, trio_map(trio)->vnode_bits), key);
    cr_assert_eq(store_kv_get(trio_kv(trio, trio_leader(trio, group)), NULL,
                              base_bytes_of(state_key, sizeof(state_key)), &row),
                 TORC_OK);
    uint64_t version = base_get_le64(row.bytes.data);
    store_value_release(&row);
    return version;
}

/* The first transaction replaces strings by lists. The others patch the lists, so their prepared rows have
 * some of the pages, and the others are stored. */
Test(admin_extract, a_change_of_collections_is_whole_or_absent, .init = start)
{
    struct base_builder changes = stored = base_builder_empty(base_allocator_system());
    struct wire_op ops[KEYS];
    struct trio_answer answer;
    char dir[SCRATCH_PATH_SIZE];
    size_t size = KEYS;
    spool.dir = scratch_make(dir);
    for (size_t step = 1; step <= 3; step++) {
        list_grow(&changes);
        for (size_t i = 0; i < KEYS; i++) {
            struct base_bytes key = base_bytes_of(&letters[i], 1);
            ops[i] = (struct wire_op){.type = WIRE_OP_STORE_ADD,
                                      .key = key,
                                      .condition = step == 1 ? WIRE_IF_ALWAYS : WIRE_IF_VERSION,
                                      .a = step == 1 ? 0 : version_of(key),
                                      .value = base_builder_bytes(&changes)};
        }
        uint64_t done = trio_done(trio);
        size_t before = size;
        size = step * KEYS * LIST_STEP;
        cr_assert_not(trio_request_ops(trio, trio_leader(trio, trio_group_of(trio, "a")), done + 1,
                                       ops, KEYS, 0, &answer));
        for (int ms = 0; ms < 30; ms++) {
            trio_run(trio, 1);
            size_t now = size_of_values();
            cr_assert(now == size || (now == before && trio_done(trio) == done));
        }
        cr_assert_eq(trio_done(trio), done + 1);
    }
    move_first_key(size);
    base_builder_fini(&changes);
    base_builder_fini(&stored);
    scratch_remove(dir);
    trio_free(trio);
}
