#include "shard/machine/format/load_items.h"

#include <stdio.h>

#include "lib/base/hlc.h"
#include "lib/base/key.h"
#include "ring/token.h"
#include "shard/machine/rows/changes.h"
#include "shard/machine/state/settings.h"
#include "tests/lib/machine_fixture.h"
#include "tests/lib/test_body.h"

static struct fixture fixture;
static struct shard_settings settings;
static struct base_builder items;

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void mark(bool is_loading, enum wire_mark kind)
{
    uint8_t request[SHARD_SETTINGS_REQUEST_SIZE];
    settings.version++;
    settings.is_loading = is_loading;
    settings.mark = kind;
    fixture_request_encoded(
        &fixture, base_bytes_of(request, shard_settings_request_write(request, &settings)));
    apply();
}

static void set_up(void)
{
    fixture_init_large(&fixture);
    fixture.level = CLUSTER_LEVEL_HISTORY;
    fixture_count_rows(&fixture);
    items = base_builder_empty(fixture.allocator);
    settings = (struct shard_settings){.limits = fixture.config.limits};
    mark(true, WIRE_MARK_STANDBY);
}

static void tear_down(void)
{
    shard_machine_check(fixture.machine);
    base_builder_fini(&items);
    fixture_fini(&fixture);
}

static uint64_t add_as_loader(struct wire_op op)
{
    size_t size = WIRE_REQUEST_HEADER_SIZE + wire_op_size(&op);
    uint8_t *at = base_alloc(fixture.allocator, size);
    size_t head = wire_request_begin(at, size, (struct wire_client_id){WIRE_LOADER_HIGH, 1},
                                     ++fixture.number, fixture.stamp + base_hlc_from_ms(1000), 0);
    wire_request_end(at, head + wire_op_write(at + head, size - head, &op), 1);
    fixture_request_encoded(&fixture, base_bytes_of(at, size));
    base_free(fixture.allocator, at, size);
    return fixture.number;
}

static struct wire_op op_load(void)
{
    return (struct wire_op){
        .type = WIRE_OP_LOAD, .a = settings.version, .b = 1, .value = base_builder_bytes(&items)};
}

/* Drops the items that the shard has finished. */
static struct wire_result result_take(uint64_t number)
{
    struct wire_answer answer = fixture_answer(&fixture, number);
    cr_assert_eq(answer.status, WIRE_DONE);
    struct wire_result result = fixture_result(&answer, 0);
    if (result.number > 0)
        memmove(items.data, items.data + result.number, items.size -= result.number);
    return result;
}

static struct wire_result load_as(struct wire_op op)
{
    uint64_t number = add_as_loader(op);
    apply();
    return result_take(number);
}

/* Returns how many entries the items have taken. No entry may wait for a row that it has not named. */
static unsigned load_all(void)
{
    unsigned count = 0;
    for (; items.size > 0; count++) {
        uint64_t number = add_as_loader(op_load());
        cr_assert_eq(fixture_apply_cold(&fixture), 0);
        cr_assert_eq(result_take(number).version, SHARD_LOAD_GOES_ON);
    }
    return count;
}

static void add_row(struct move_row row)
{
    row.version = row.present;
    shard_load_item_append(&items, &(struct shard_load_item){.kind = SHARD_LOAD_ROW, .row = row});
}

static void add_put(const char *key, const char *value, uint64_t expiry_ms)
{
    add_row((struct move_row){.key = base_bytes_text(key),
                              .present = true,
                              .value = base_bytes_text(value),
                              .expiry_ms = expiry_ms});
}

static void add_item(enum shard_load_kind kind, const char *key, uint64_t rows)
{
    uint32_t vnode =
        ring_vnode(ring_token(base_bytes_text(key), FIXTURE_VNODE_BITS), FIXTURE_VNODE_BITS);
    shard_load_item_append(
        &items, &(struct shard_load_item){
                    .kind = kind, .vnode = vnode, .rows = rows, .position = base_bytes_text(key)});
}

static bool is_kept_out(struct wire_op op)
{
    struct wire_answer answer = fixture_do(&fixture, &op, 1);
    return answer.status == WIRE_REFUSED && answer.detail == TORC_LOADING;
}

TEST_BODY(load, each_mark_admits_only_its_requests, set_up, tear_down)
{
    add_put("k", "v", 0);
    cr_assert(is_kept_out(op_get("k")) && is_kept_out(op_load()));
    uint64_t number = add_as_loader(op_put("k", "a late write of a restore"));
    apply();
    cr_assert_eq(fixture_answer(&fixture, number).status, WIRE_REFUSED);
    (void)load_all();

    mark(true, WIRE_MARK_PAUSED);
    add_put("k", "other", 0);
    cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_REPLACED);
    cr_assert(is_kept_out(op_put("k", "w")) && is_kept_out(op_delete("k")) &&
              is_kept_out(op_load()) && is_kept_out(op_persist("k")) &&
              is_kept_out(op_walk(WIRE_OP_CLEAR, 0, 10)));
    cr_assert_not(is_kept_out(wire_op_empty_write(base_bytes_text("k"))));
    cr_assert_not(
        is_kept_out((struct wire_op){.type = WIRE_OP_RESERVE, .key = base_bytes_text("k")}));

    mark(true, WIRE_MARK_RESTORE);
    cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_REPLACED);
    mark(false, WIRE_MARK_RESTORE);
    cr_assert_eq(fixture_do_op(&fixture, op_load()).version, SHARD_LOAD_REPLACED);
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("k")).bytes, "v"));
}

TEST_BODY(load, only_the_present_loader_writes_and_not_into_a_history, set_up, tear_down)
{
    add_item(SHARD_LOAD_POSITION, "here", 0);
    add_put("k", "v", 0);
    struct wire_op op = op_load();
    op.a++;
    cr_assert_eq(load_as(op).version, SHARD_LOAD_EARLY);
    op.a--;
    settings.history = (struct wire_history){1, 1 << 20};
    mark(true, WIRE_MARK_STANDBY);
    cr_assert_eq(load_as(op).version, SHARD_LOAD_REPLACED);
    cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_HAS_HISTORY);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 0);
    fixture_reopen(&fixture);
    cr_assert(bytes_are(load_as((struct wire_op){.type = WIRE_OP_LOAD}).bytes, "here"));
}

TEST_BODY(load, rows_that_no_shard_could_have_are_refused, set_up, tear_down)
{
    uint8_t table[BASE_KEY_TABLE_SIZE], page[BASE_KEY_PAGE_SIZE], stage[BASE_KEY_STAGE_SIZE];
    const struct base_bytes text = base_bytes_text("no head, and no table");
    const struct move_row rows[] = {
        {.key = base_bytes_text("k"), .present = true, .is_head = true, .value = text},
        {.key = base_key_table_write(table, 0), .present = true, .value = text},
        {.key = base_key_page_write(page, UINT64_C(1) << 48, 1, 1), .present = true, .value = text},
        {.key = base_key_stage_write(stage, 0, (struct base_stage_id){1, 1})},
        {.key = base_bytes_text(BASE_KEY_MARK "??")},
    };
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++, items.size = 0) {
        add_row(rows[i]);
        cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_INVALID, "%zu", i);
    }
    add_put("k", "v", 0);
    struct wire_op op = op_load();
    op.b = 0; /* That would get it past a full disk. */
    cr_assert_eq(load_as(op).version, SHARD_LOAD_INVALID);
    items.size--;
    cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_INVALID);
    cr_assert_eq(fixture_space_count(&fixture, 'd') + fixture_space_count(&fixture, 'c'), 0);
}

Test(load, a_full_disk_takes_what_writes_no_row)
{
    uint8_t at[WIRE_REQUEST_HEADER_SIZE + WIRE_OP_HEADER_SIZE];
    for (uint64_t writes = 0; writes <= 1; writes++) {
        size_t size = wire_request_begin(at, sizeof(at),
                                         (struct wire_client_id){WIRE_LOADER_HIGH, 1}, 1, 0, 0);
        size += wire_op_write(at + size, sizeof(at) - size,
                              &(struct wire_op){.type = WIRE_OP_LOAD, .b = writes});
        wire_request_end(at, size, 1);
        struct wire_request request = wire_request_reread(base_bytes_of(at, size));
        cr_assert_eq(wire_request_growth(&request), writes ? WIRE_GROWTH_ANY : WIRE_GROWTH_NONE);
    }
}

TEST_BODY(load, a_vnode_is_emptied_in_steps_and_counted, set_up, tear_down)
{
    char key[32];
    for (unsigned i = 0; i < 3000; i++) {
        snprintf(key, sizeof(key), "{a}%u", i);
        add_put(key, "v", i % 2 == 0 ? 0 : FIXTURE_START_MS - 1000 + i);
    }
    add_put("{b}", "v", 0);
    add_item(SHARD_LOAD_COUNT, "{a}", 3000);
    cr_assert_eq(load_all(), 2);
    add_item(SHARD_LOAD_EMPTY, "{a}", 0);
    add_put("{a}1", "v", 0);
    add_item(SHARD_LOAD_EMPTY, "{a}", 0);
    unsigned steps = 0;
    for (; items.size > 0; steps++)
        cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_GOES_ON);
    cr_assert_geq(steps, 3000 / 256);
    cr_assert_eq(fixture_space_count(&fixture, 'd'), 1);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
    add_item(SHARD_LOAD_COUNT, "{b}", 2);
    cr_assert_eq(load_as(op_load()).version, SHARD_LOAD_COUNT_DIFFERS);
}

TEST_BODY(load, the_work_of_an_entry_is_limited, set_up, tear_down)
{
    static uint8_t value[FIXTURE_LARGE_SIZE];
    char key[2] = "a";
    for (; key[0] <= 'f'; key[0]++) {
        add_row((struct move_row){.key = base_bytes_text(key),
                                  .present = true,
                                  .value = base_bytes_of(value, sizeof(value))});
        (void)load_all();
    }
    fixture.config.work_max = 64 << 10;
    fixture_reopen(&fixture);
    for (key[0] = 'a'; key[0] <= 'f'; key[0]++)
        add_row((struct move_row){.key = base_bytes_text(key)});
    cr_assert_gt(load_all(), 1);
    cr_assert_eq(fixture_space_count(&fixture, 'b'), 0);
}

/* A client may watch a key in one pause, and commit after the promotion. */
TEST_BODY(load, watch_sees_what_has_happened_between_two_pauses, set_up, tear_down)
{
    const char *keys[] = {"{a}deleted", "{b}emptied", "{c}expired", "{a}untouched"};
    struct wire_op stat = op_stat(keys[0]);
    stat.flags = WIRE_OP_WATCH;
    mark(true, WIRE_MARK_PAUSED);
    uint64_t version = fixture_do_op(&fixture, stat).version;
    mark(true, WIRE_MARK_STANDBY);
    for (int i = 0; i < 3; i++)
        add_put(keys[i], "v", 0);
    add_row((struct move_row){.key = base_bytes_text(keys[0])});
    add_item(SHARD_LOAD_EMPTY, keys[1], 0);
    add_put(keys[2], "v", 1);
    (void)load_all();
    mark(false, WIRE_MARK_RESTORE);
    for (int i = 0; i < 4; i++) {
        struct wire_op check = op_check(keys[i], WIRE_IF_ABSENT);
        check.flags = WIRE_OP_WATCH;
        check.a = version;
        cr_assert_eq(fixture_do(&fixture, &check, 1).status, i < 3 ? WIRE_CHECK_FAILED : WIRE_DONE,
                     "%s", keys[i]);
    }
}

TEST_BODY(load, expired_keys_go_only_after_the_promotion, set_up, tear_down)
{
    uint8_t request[4096];
    size_t size;
    add_put("k", "v", FIXTURE_START_MS - 5);
    (void)load_all();
    cr_assert_eq(shard_removal_info(fixture.machine, SHARD_REMOVAL_KEYS).due_ms, 0);
    cr_assert_eq(shard_removal_write(fixture.machine, 16, request, sizeof(request), &size),
                 TORC_OK);
    for (size_t left = 2; left-- > 0;) {
        fixture_request_encoded(&fixture, base_bytes_of(request, size));
        apply();
        cr_assert_eq(fixture_space_count(&fixture, 'd'), left);
        mark(false, WIRE_MARK_RESTORE);
    }
}

TEST_BODY(load, a_row_with_an_old_version_ends_the_settled_clocks, set_up, tear_down)
{
    const struct shard_settled before = shard_machine_settled(fixture.machine);
    add_put("lives", "v", 0);
    (void)load_as(op_load());
    cr_assert_eq(shard_machine_settled(fixture.machine).unversioned_at, before.unversioned_at);
    add_put("has expired", "v", FIXTURE_START_MS - 5);
    (void)load_as(op_load());
    uint64_t loaded_at = shard_machine_settled(fixture.machine).unversioned_at;
    cr_assert_neq(loaded_at, before.unversioned_at);
    mark(false, WIRE_MARK_RESTORE); /* That key is no longer kept. */
    cr_assert_neq(shard_machine_settled(fixture.machine).unversioned_at, loaded_at);
}

TEST_BODY(load, each_change_of_the_mark_empties_the_caches, set_up, tear_down)
{
    const enum wire_mark kinds[] = {WIRE_MARK_PAUSED, WIRE_MARK_STANDBY, WIRE_MARK_RESTORE,
                                    WIRE_MARK_STANDBY};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        struct shard_changes changes = {.list = base_builder_empty(fixture.allocator)};
        shard_machine_note_changes(fixture.machine, &changes);
        mark(kinds[i] != WIRE_MARK_RESTORE, kinds[i]);
        cr_assert(changes.has_all, "%zu", i);
        shard_machine_note_changes(fixture.machine, NULL);
        base_builder_fini(&changes.list);
    }
}
