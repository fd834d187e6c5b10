/* Reads the keys of a trio as a backup does, at each millisecond of a transaction, and at each step of a move. */
#include "admin/client/cut/walk.h"

#include <criterion/criterion.h>

#include "admin/data/backup/extract_keys.h"
#include "lib/collection/bundle.h"
#include "lib/collection/tree.h"
#include "ring/token.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/vnodes/recover.h"
#include "tests/lib/scratch.h"
#include "tests/lib/trio_map.h"
#include "tests/lib/trio_txn.h"
#include "tests/sim/store/sim_kv.h"

enum { KEYS = 8, SHARDS = 3, DELAYS = 20 /* A transaction takes fewer ms. */ };

static const char letters[] = "abcdefgh";
static struct trio *trio;
static struct admin_extracted_keys
    keys; /* Its spool has a directory only in tests with collections. */
static struct cut_client client;
static struct cut_walk walk;
static struct admin_cut_result result;
static struct wire_arena *arena;
static uint64_t cuts, cuts_with_overlay;
static bool repeats_questions;

static bool on_send(void *context, const struct cluster_map_node *node,
                    struct admin_message message)
{
    (void)context;
    for (int copy = 0; copy <= repeats_questions; copy++)
        trio_send(trio, node->id, message.type, message.body);
    return true;
}

static void on_message(void *context, struct base_bytes message)
{
    struct wire_envelope envelope;
    const ProtobufCMessage *body;
    (void)context;
    cr_assert_eq(wire_envelope_read(message, &envelope), TORC_OK);
    if (envelope.type != WIRE_TYPE_BACKUP_REPLY)
        return;
    cr_assert_eq(wire_body_read(arena, &envelope, &body), TORC_OK);
    cut_readers_receive(&client, &envelope, body);
}

static bool on_row(void *context, uint32_t vnode, const struct move_row *row)
{
    bool is_key;
    (void)context;
    return admin_extract_row(&keys, vnode, row, &is_key) &&
           (!is_key || admin_extract_key(&keys, row));
}

static void on_shard(void *context)
{
    (void)context;
    admin_extract_forget(&keys);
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

/* The nodes take all these messages in one millisecond, so the views are of one instant, and delay nothing. */
static void views_tell(Torc__Wire__Backup__Step what)
{
    Torc__Wire__Backup step = TORC__WIRE__BACKUP__INIT;
    step.cut = cuts;
    step.step = what;
    for (uint32_t node = 1; node <= TRIO_NODES; node++) {
        step.id = ++client.question;
        cut_send(&client, node, ADMIN_BARE(WIRE_TYPE_BACKUP, step));
    }
}

/* Returns SIZE_MAX if the walk fails. */
static size_t size_of_values(void)
{
    const struct admin_instant_config config = {base_allocator_system(), NULL, on_send, NULL};
    size_t size = 0;
    enum admin_step step;
    client = cut_client_of(&config, trio_map(trio), 1 /* us */);
    client.question += ++cuts << 32;
    result.shard_count = SHARDS;
    for (uint32_t at = 0; at < SHARDS; at++) {
        result.shards[at] = at + 1;
        result.leaders[at] = trio_leader(trio, at + 1) != 0 ? trio_leader(trio, at + 1) : at + 1;
    }
    keys.vnode_bits = trio_map(trio)->vnode_bits;
    keys.marks.allocator = config.allocator;
    keys.take = add_size;
    keys.context = &size;
    arena = wire_arena_new(config.allocator, 1 << 20);
    trio_pass_messages(trio, on_message, NULL);
    views_tell(TORC__WIRE__BACKUP__STEP__HOLD);
    views_tell(TORC__WIRE__BACKUP__STEP__RELEASE);
    cut_walk_init(&walk, &client, cuts, &result, (struct cut_taker){on_row, on_shard, NULL});
    while ((step = cut_walk_run(&walk)) == ADMIN_GOES_ON || step == ADMIN_WAITS) {
        trio_run(trio, step == ADMIN_WAITS);
        client.now_us += step == ADMIN_WAITS ? 1000 : 0;
    }
    cuts_with_overlay += store_batch_count(walk.snapshot.overlay) > 0;
    views_tell(TORC__WIRE__BACKUP__STEP__END);
    trio_pass_messages(trio, NULL, NULL);
    cut_walk_fini(&walk);
    admin_extract_forget(&keys);
    wire_arena_free(arena);
    return step == ADMIN_DONE ? size : SIZE_MAX;
}

/* Takes a cut so long after the request, and one after the answer. */
static void expect_whole_or_absent(const struct wire_op *ops, uint64_t delay_ms, size_t after)
{
    struct trio_answer answer;
    size_t before = size_of_values();
    uint64_t done = trio_done(trio);
    cr_assert_not(trio_request_ops(trio, trio_leader(trio, trio_group_of(trio, "a")), done + 1, ops,
                                   KEYS, 0, &answer));
    trio_run(trio, delay_ms);
    bool is_answered = trio_done(trio) > done;
    size_t now = size_of_values();
    cr_assert(now == after || (now == before && !is_answered), "%s", walk.failure.text);
    trio_run(trio, 100);
    cr_assert_eq(trio_done(trio), done + 1);
    cr_assert_eq(size_of_values(), after, "%s", walk.failure.text);
}

/* Gives all keys a value of this size, or deletes them if it is 0. */
static void write_all(size_t size, uint64_t delay_ms)
{
    struct wire_op ops[KEYS];
    for (size_t i = 0; i < KEYS; i++)
        ops[i] = (struct wire_op){.type = size == 0 ? WIRE_OP_DELETE : WIRE_OP_PUT,
                                  .key = base_bytes_of(&letters[i], 1),
                                  .value = base_bytes_of(letters, size)};
    expect_whole_or_absent(ops, delay_ms, KEYS * size);
}

static void start(void)
{
    trio = trio_new(SHARDS);
    trio_init(trio);
    cr_assert(trio_run_until_serving(trio, 5000));
    write_all(1, 0 /* ms */);
}

static void create_change_and_delete(void)
{
    for (uint64_t delay_ms = 0; delay_ms < DELAYS; delay_ms++) {
        write_all(3, delay_ms);
        write_all(5, delay_ms);
        write_all(0, delay_ms);
    }
    cr_assert_geq(cuts_with_overlay, 3, "%d", (int)cuts_with_overlay);
    trio_free(trio);
}

/* Shards apply a commit later than its coordinator does. */
Test(cut_walk, a_transaction_is_whole_or_absent, .init = start)
{
    create_change_and_delete();
}

Test(cut_walk, also_with_three_phase_commit)
{
    trio = trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_REPLICATED);
    create_change_and_delete();
}

/* The walk then finds the end of a shard by an empty answer. */
Test(cut_walk, also_while_the_shards_count_their_rows, .init = start)
{
    result.lacks_sums = true;
    create_change_and_delete();
}

/* Removes the shard's first key from its leader, as a damaged file does. */
static void lose_row(uint32_t shard)
{
    uint8_t first[SHARD_KEY_SPACE_SIZE];
    struct base_bytes key, value;
    struct store_kv *kv = trio_kv(trio, trio_leader(trio, shard));
    struct store_batch *batch = store_batch_new(base_allocator_system());
    shard_key_space_write(first, 'd', shard);
    struct store_iterator *rows =
        store_kv_iterate(kv, NULL, base_bytes_of(first, sizeof(first)), base_bytes_text("e"));
    cr_assert_eq(store_iterator_next(rows, &key, &value), TORC_OK);
    store_batch_delete(batch, key);
    store_iterator_free(rows);
    cr_assert_eq(store_kv_write(kv, batch), TORC_OK);
    store_batch_free(batch);
}

/* The node gives up its replica, so the next try reads another one. */
Test(cut_walk, a_lost_row_fails_the_walk, .init = start)
{
    trio_run(trio, 5000);
    uint32_t shard = trio_group_of(trio, "a"), leader = trio_leader(trio, shard);
    lose_row(shard);
    cr_assert_eq(size_of_values(), SIZE_MAX);
    cr_assert_not_null(strstr(walk.failure.text, "has damaged rows"), "%s", walk.failure.text);
    trio_run(trio, 5000);
    cr_assert_neq(trio_leader(trio, shard), leader);
    cr_assert_eq(size_of_values(), KEYS, "%s", walk.failure.text);
    trio_free(trio);
}

/* Pieces come by a GET, which has no range. */
Test(cut_walk, an_unreadable_piece_costs_its_replica_too, .init = start)
{
    static const uint8_t bytes[30000];
    struct trio_answer answer;
    const struct wire_op op = {.type = WIRE_OP_APPEND,
                               .key = base_bytes_text("a"),
                               .value = base_bytes_of(bytes, sizeof(bytes))};
    uint32_t shard = trio_group_of(trio, "a"), leader = trio_leader(trio, shard);
    cr_assert(trio_request(trio, leader, 2, &op, 100, &answer));
    trio_run(trio, 5000);
    store_kv_flush(trio_kv(trio, leader));
    store_sim_kv_corrupt(trio_kv(trio, leader), base_bytes_text("b"), base_bytes_text("c"));
    cr_assert_eq(size_of_values(), SIZE_MAX);
    trio_run(trio, 5000);
    cr_assert_eq(size_of_values(), KEYS + sizeof(bytes), "%s", walk.failure.text);
    trio_free(trio);
}

/* A node checks no range of which it has sent an answer twice. */
Test(cut_walk, a_repeated_question_hides_no_lost_row, .init = start)
{
    enum { MANY = 700 }; /* They need several answers. */
    static const uint8_t bytes[1000];
    struct trio_answer answer;
    for (unsigned i = 0; i < MANY; i++) {
        char name[16];
        snprintf(name, sizeof(name), "{a}%u", i);
        const struct wire_op op = {.type = WIRE_OP_PUT,
                                   .key = base_bytes_text(name),
                                   .value = base_bytes_of(bytes, sizeof(bytes))};
        cr_assert(trio_request(trio, trio_leader(trio, trio_group_of(trio, name)), 2 + i, &op, 100,
                               &answer));
    }
    trio_run(trio, 5000);
    repeats_questions = true;
    cr_assert_eq(size_of_values(), KEYS + MANY * sizeof(bytes), "%s", walk.failure.text);
    lose_row(trio_group_of(trio, "a"));
    cr_assert_eq(size_of_values(), SIZE_MAX);
    cr_assert_not_null(strstr(walk.failure.text, "differ from their checksum"), "%s",
                       walk.failure.text);
    trio_free(trio);
}

/* The coordinator is cut off after the others have pre-committed, and they commit without it. */
Test(cut_walk, a_commit_without_the_coordinator_counts)
{
    struct trio_answer answer;
    struct wire_op ops[TRIO_TXN_GROUPS];
    trio = trio_txn_new(CLUSTER_COMMIT_THREE_PHASE, TRIO_TXN_APART);
    struct trio_txn_keys names = trio_txn_keys(trio, "k");
    for (size_t i = 0; i < TRIO_TXN_GROUPS; i++)
        ops[i] = trio_txn_add(names.names[i], 1);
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

static unsigned state_of(uint32_t shard, uint32_t vnode)
{
    const struct shard_machine *machine =
        shard_node_machine(trio_node(trio, trio_leader(trio, shard)), shard);
    const struct move_vnode *found = shard_vnode_at(machine, vnode);
    return found == NULL ? 0 : (unsigned)found->state;
}

/* Moves the first key to the next shard, and takes a cut after so many changes of its state in the two shards. */
static void move_first_key(size_t size, int changes)
{
    uint32_t bits = trio_map(trio)->vnode_bits;
    uint32_t vnode = ring_vnode(ring_token(base_bytes_text("a"), bits), bits);
    uint32_t source = trio_newest_map(trio)->owners[vnode], target = source % SHARDS + 1;
    Torc__Wire__SetTargets targets = TORC__WIRE__SET_TARGETS__INIT;
    Torc__Wire__Place place = TORC__WIRE__PLACE__INIT;
    targets.vnodes = &vnode;
    targets.targets = &target;
    targets.n_vnodes = targets.n_targets = 1;
    place.change_case = TORC__WIRE__PLACE__CHANGE_SET_TARGETS;
    place.set_targets = &targets;
    trio_send(trio, trio_leader(trio, 0), WIRE_TYPE_PLACE, &place.base);
    for (int ms = 0; ms < 2000 && changes > 0; ms++) {
        unsigned from = state_of(source, vnode), to = state_of(target, vnode);
        trio_run(trio, 1);
        changes -= from != state_of(source, vnode) || to != state_of(target, vnode);
    }
    cr_assert_eq(size_of_values(), size, "%s", walk.failure.text);
    trio_run(trio, 2000);
    cr_assert_eq(trio_newest_map(trio)->owners[vnode], target);
}

/* For a while two shards have the rows, and for a moment none owns them. */
Test(cut_walk, a_moving_key_comes_once, .init = start)
{
    for (int changes = 1; changes <= 7; changes++)
        move_first_key(KEYS, changes);
    trio_free(trio);
}

/* Values of this size are split. Each transaction appends to all of them, so its prepared rows have
 * pieces that a backup must put on top of the stored ones. */
Test(cut_walk, a_change_of_split_values_is_whole_or_absent)
{
    enum { STEP = 1500, STEPS = 2 * DELAYS };
    static const uint8_t bytes[STEP] = {1};
    struct wire_op ops[KEYS];
    start();
    for (size_t step = 0; step < STEPS; step++) {
        for (size_t i = 0; i < KEYS; i++)
            ops[i] = (struct wire_op){.type = WIRE_OP_APPEND,
                                      .key = base_bytes_of(&letters[i], 1),
                                      .value = base_bytes_of(bytes, STEP)};
        expect_whole_or_absent(ops, step % DELAYS, KEYS * (1 + (step + 1) * STEP));
    }
    cr_assert_gt(cuts_with_overlay, 0);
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
Test(cut_walk, a_change_of_collections_is_whole_or_absent, .init = start)
{
    struct base_builder changes = stored = base_builder_empty(base_allocator_system());
    struct wire_op ops[KEYS];
    char dir[SCRATCH_PATH_SIZE];
    size_t size = KEYS;
    keys.spool.dir = scratch_make(dir);
    for (size_t step = 1; step <= DELAYS; step++) {
        list_grow(&changes);
        for (size_t i = 0; i < KEYS; i++) {
            struct base_bytes key = base_bytes_of(&letters[i], 1);
            ops[i] = (struct wire_op){.type = WIRE_OP_STORE_ADD,
                                      .key = key,
                                      .condition = step == 1 ? WIRE_IF_ALWAYS : WIRE_IF_VERSION,
                                      .a = step == 1 ? 0 : version_of(key),
                                      .value = base_builder_bytes(&changes)};
        }
        size = step * KEYS * LIST_STEP;
        expect_whole_or_absent(ops, step - 1, size);
    }
    cr_assert_gt(cuts_with_overlay, 0);
    for (int count = 1; count <= 7; count++)
        move_first_key(size, count);
    base_builder_fini(&changes);
    base_builder_fini(&stored);
    scratch_remove(dir);
    trio_free(trio);
}
