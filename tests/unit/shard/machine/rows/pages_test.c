/* Tests pages.c and collections.c. */
#include "shard/machine/rows/pages.h"

#include <string.h>

#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

#define FILL "RPUSH k 1..1000:#x*8"

static struct fixture fixture;

static void set_up(void)
{
    on_machine_init(&fixture, 128);
}

static void tear_down(void)
{
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

static void expect(const char *text, const char *reply)
{
    const char *got = on_machine_call(&fixture, text);
    cr_assert_str_eq(got, reply, "%s: %s", text, got);
}

static size_t page_count(void)
{
    return fixture_space_count(&fixture, SHARD_PAGE_SPACE);
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void expect_no_pages(void)
{
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(page_count(), 0);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
}

/* A STORE of an empty stream. */
static struct wire_op op_store(void)
{
    static const char bundle[] =
        "\x26\0\0\0\5\0\x80\0\0\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
        "\1\0\0\0\0\1\0\0\0\0\0\0\0\0";
    return (struct wire_op){.type = WIRE_OP_STORE,
                            .key = base_bytes_text("k"),
                            .value = base_bytes_of(bundle, sizeof(bundle) - 1)};
}

/* ---- Garbage ---- */

/* The operation itself deletes no page, and each removal deletes only some. */
TEST_BODY(pages, each_end_of_a_value_frees_its_pages, set_up, tear_down)
{
    const struct wire_op ends[] = {op_delete("k"),
                                   op_put("k", "v"),
                                   op_expire("k", WIRE_IF_ALWAYS, -1),
                                   op_expire("k", WIRE_IF_ALWAYS, 1),
                                   op_walk(WIRE_OP_CLEAR, 0, 10),
                                   op_store()};
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        expect(FILL, "i1000");
        size_t count = page_count();
        cr_assert_neq(fixture_do_op(&fixture, ends[i]).kind, WIRE_RESULT_ERROR);
        cr_assert_geq(page_count(), count);
        cr_assert_geq(on_machine_free_garbage(&fixture), count / 16, "%zu", i);
        expect_no_pages();
        fixture_do_op(&fixture, op_delete("k"));
    }
}

TEST_BODY(pages, a_write_over_an_expired_collection_frees_its_pages, set_up, tear_down)
{
    for (int i = 0; i < 5; i++) {
        expect(FILL, "i1000");
        fixture_do_op(&fixture, op_expire("k", WIRE_IF_ALWAYS, 10));
        fixture_sleep(&fixture, 10);
        const struct wire_op writes[] = {line_call("SADD k x"), op_append("k", "v"), op_add("k", 1),
                                         op_put("k", "v"), op_delete("k")};
        cr_assert_neq(fixture_do_op(&fixture, writes[i]).kind, WIRE_RESULT_ERROR);
        expect_no_pages();
        fixture_do_op(&fixture, op_delete("k"));
    }
}

TEST_BODY(pages, garbage_takes_nothing_that_lives, set_up, tear_down)
{
    expect(FILL, "i1000");
    fixture_do_op(&fixture, op_delete("k"));
    expect(FILL, "i1000");
    fixture_do_op(&fixture, op_expire("k", WIRE_IF_ALWAYS, 100000));
    expect("LTRIM k 490 509", "+OK");
    cr_assert_gt(fixture_do_op(&fixture, op_stat("k")).number, FIXTURE_START_MS);
    fixture_do_op(&fixture, op_persist("k"));
    fixture_reopen(&fixture);
    (void)on_machine_free_garbage(&fixture);
    cr_assert_lt(page_count(), 10);
    cr_assert_eq(strncmp(on_machine_call(&fixture, "RPOP k 19"), "*19 510xxxxxxxx 509", 19), 0);
    expect("LPOP k", "491xxxxxxxx");
    expect_no_pages();
}

/* A STORE deletes 256 pages itself. The others fill three garbage rows, since one would grow without limit. */
TEST_BODY(pages, many_deleted_pages_make_several_garbage_rows, set_up, tear_down)
{
    struct base_builder value = base_builder_empty(fixture.allocator);
    struct wire_op op = op_store();
    for (size_t deletes = 0; deletes <= 1; deletes++) {
        value.size = 0;
        base_builder_append(&value, op_store().value);
        for (uint64_t number = 1; number <= 5000; number++)
            collection_bundle_add(&value, number, base_bytes_of("", 1 - deletes));
        op.value = base_builder_bytes(&value);
        op.a = fixture_do_op(&fixture, op).version;
        op.condition = WIRE_IF_VERSION;
    }
    base_builder_fini(&value);
    cr_assert_eq(page_count(), 5000 - 256 + 3);
    expect_no_pages();
}

/* ---- Transactions ---- */

static void attempt_end(const struct txn_attempt *attempt, enum txn_state end)
{
    uint8_t at[SHARD_TXN_VALUE_AT + TXN_ENTRY_END_SIZE];
    txn_entry_end_write(&(struct txn_entry_end){*attempt, {9, {3, 1, 1}, 1}, end},
                        at + SHARD_TXN_VALUE_AT);
    fixture_request_encoded(
        &fixture,
        base_bytes_of(at, shard_txn_op_write(WIRE_OP_TXN_END, TXN_ENTRY_END_SIZE, at, sizeof(at))));
}

/* The part makes pages, makes garbage of them, and makes others. Its commit comes after the garbage is due. */
TEST_BODY(pages, only_a_commit_writes_the_pages_of_a_prepare, set_up, tear_down)
{
    for (uint64_t commits = 0; commits <= 1; commits++) {
        const struct txn_attempt attempt = {9, {3, 1, 1}, 1 + commits};
        const struct wire_op fill = line_call(FILL),
                             ops[] = {fill, op_put("k", "v"), op_delete("k"), fill, fill};
        fixture_prepare(&fixture, &attempt, ops, 5);
        apply();
        cr_assert(fixture_info(&fixture).txn_prepared == 1 && page_count() == 0);
        fixture_sleep(&fixture, 100);
        attempt_end(&attempt, commits ? TXN_COMMITTED : TXN_ABORTED);
        apply();
        cr_assert_eq(page_count() > 0, commits);
        (void)on_machine_free_garbage(&fixture);
        expect("LINDEX k 1500", commits ? "501xxxxxxxx" : "n");
        fixture_do_op(&fixture, op_delete("k"));
        expect_no_pages();
    }
}

/* A SET reads no row while its vnode has no pages. The entry that brings the first ones must count. */
TEST_BODY(pages, a_set_sees_the_pages_of_its_own_entry, set_up, tear_down)
{
    const struct txn_attempt attempt = {9, {3, 1, 1}, 1};
    const struct wire_op fill = line_call(FILL), put = op_put("k", "v");
    fixture_prepare(&fixture, &attempt, &fill, 1);
    apply();
    attempt_end(&attempt, TXN_COMMITTED);
    fixture_request(&fixture, &put, 1);
    apply();
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("k")).bytes, "v"));
    expect_no_pages();
}

/* ---- Cold pages ---- */

TEST_BODY(pages, an_entry_does_not_block_on_a_cold_page, set_up, tear_down)
{
    static const char *const lines[] = {"LSET k 500 x", "RPOP k 100", "SPOP s 5", "ZINCRBY z 900 7",
                                        "LPUSH k 1..100:#"};
    expect(FILL, "i1000");
    expect("SADD s 1..1000:m#", "i1000");
    expect("ZADD z 1..500:#,#", "i500");
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        struct wire_op op = line_call(lines[i]);
        fixture_request(&fixture, &op, 1);
        uint64_t blocked = fixture_apply_cold(&fixture);
        cr_expect_eq(blocked, 0, "%s: %d", lines[i], (int)blocked);
    }
    /* The keys of a garbage row and of its index row have the entry's clock, which is not known before. */
    struct wire_op trim = line_call("LTRIM k 400 410");
    fixture_request(&fixture, &trim, 1);
    cr_expect_leq(fixture_apply_cold(&fixture), 2);
    size_t count = page_count();
    cr_assert(on_machine_add_removal(&fixture));
    cr_expect_leq(fixture_apply_cold(&fixture), 1);
    cr_assert_lt(page_count(), count);
    expect("LLEN k", "i11");
}

/* ---- Limits ---- */

static void expect_error(struct wire_op op, enum wire_error error)
{
    uint64_t version = fixture_do_op(&fixture, op_stat("k")).version;
    size_t count = page_count();
    cr_assert_eq(fixture_do_op(&fixture, op).error, error);
    cr_assert(fixture_do_op(&fixture, op_stat("k")).version == version && page_count() == count);
}

TEST_BODY(pages, errors_change_nothing, set_up, tear_down)
{
    for (int i = 0; i < 20; i++)
        cr_assert_eq(on_machine_call(&fixture, "RPUSH k x*60000")[0], 'i');
    expect_error(line_call("RPUSH k a x*100000"), WIRE_ERROR_TOO_LARGE);
    expect_error(line_call("LPOP k 20"), WIRE_ERROR_TOO_LARGE);
    expect_error(line_call("LREM k 0 x"), WIRE_ERROR_TOO_LARGE);
    expect_error(op_get("k"), WIRE_ERROR_WRONG_TYPE);
    struct wire_op op = line_call("LPOP k 5");
    op.b = 4; /* The weight that it claims. */
    expect_error(op, WIRE_ERROR_DAMAGED);
    op = line_call("LREM k 0 x");
    op.flags = 0; /* As in the entries of lower levels. */
    expect_error(op, WIRE_ERROR_DAMAGED);
    op = line_call("LPOP k");
    op.type = WIRE_OP_CALL_READ;
    expect_error(op, WIRE_ERROR_DAMAGED);
    op = op_store();
    op.condition = WIRE_IF_VERSION;
    op.a = 1;
    expect_error(op, WIRE_ERROR_DAMAGED);
    op = op_store();
    op.value.size--;
    expect_error(op, WIRE_ERROR_DAMAGED);
}

/* Each FETCH brings a page of 60,000 bytes, until the answer has passed request_size_max. */
TEST_BODY(pages, the_fetches_of_a_request_share_one_limit, set_up, tear_down)
{
    enum { COUNT = 100 };
    struct wire_op ops[COUNT];
    struct wire_answer answer;
    expect("RPUSH k x*60000", "i1");
    for (size_t i = 0; i < COUNT; i++)
        ops[i] = (struct wire_op){.type = WIRE_OP_FETCH, .key = base_bytes_text("k")};
    cr_assert_eq(fixture_read(&fixture, ops, COUNT, &answer), TORC_OK);
    cr_assert_gt(fixture_result(&answer, 0).bytes.size, 60000);
    cr_assert_eq(fixture_result(&answer, COUNT - 1).error, WIRE_ERROR_TOO_LARGE);
    cr_assert_lt(answer.encoded.size, fixture.config.limits.request_size_max + 70000);
}
