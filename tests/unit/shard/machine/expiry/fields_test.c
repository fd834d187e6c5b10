/* Tests when a shard hides the expired fields of a hash, and how it removes them. */
#include "lib/base/hlc.h"
#include "shard/machine/format/keys.h"
#include "shard/machine/rows/changes.h"
#include "tests/lib/test_body.h"
#include "tests/unit/lib/collection/on_machine.h"

static struct fixture fixture;
static uint8_t request[1 << 20];

static void set_up(void)
{
    on_machine_init(&fixture, 2048);
    fixture.level = CLUSTER_LEVEL_FIELDS;
}

static void tear_down(void)
{
    fixture_do_op(&fixture, op_walk(WIRE_OP_CLEAR, 0, 1000));
    (void)on_machine_free_garbage(&fixture);
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
    cr_assert_eq(fixture_space_count(&fixture, SHARD_PAGE_SPACE), 0);
    shard_machine_check(fixture.machine);
    fixture_fini(&fixture);
}

static void apply(void)
{
    fixture_apply(&fixture);
    fixture_write(&fixture);
}

static void tick_after(uint64_t ms)
{
    fixture_sleep(&fixture, ms);
    fixture_request_encoded(&fixture,
                            base_bytes_of(request, shard_tick_write(request, sizeof(request))));
    apply();
}

static void expect(const char *line, const char *reply)
{
    cr_assert_str_eq(on_machine_call(&fixture, line), reply, "%s", line);
}

static bool removal_add(uint32_t shares)
{
    size_t size;
    cr_assert_eq(shard_removal_write(fixture.machine, shares * SHARD_SHARE_LOAD, request,
                                     sizeof(request), &size),
                 TORC_OK);
    if (size > 0)
        fixture_request_encoded(&fixture, base_bytes_of(request, size));
    return size > 0;
}

static struct shard_removal_info info(void)
{
    return shard_removal_info(fixture.machine, SHARD_REMOVAL_KEYS);
}

static enum torc_status read_status(struct wire_op op)
{
    struct wire_answer answer;
    return fixture_read(&fixture, &op, 1, &answer);
}

static struct wire_op fetch_op(uint8_t flags)
{
    return (struct wire_op){.type = WIRE_OP_FETCH, .flags = flags, .key = base_bytes_text("h")};
}

static struct wire_op check_op(uint8_t flags, uint64_t until_ms)
{
    struct wire_op check = op_check("h", WIRE_IF_VERSION);
    check.a = fixture_do_op(&fixture, op_stat("h")).version;
    check.b = until_ms;
    check.flags = flags;
    return check;
}

static bool holds(struct wire_op check)
{
    const struct wire_op ops[] = {check, op_delete("other")};
    return fixture_do(&fixture, ops, 2).status == WIRE_DONE;
}

TEST_BODY(machine_fields, a_hash_ends_with_its_last_field, set_up, tear_down)
{
    expect("HSETEX h PX 10 FIELDS 300 1..300:#,v", "i1");
    fixture_do_op(&fixture, op_expire("h", WIRE_IF_ALWAYS, 5000));
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    uint64_t version = fixture_do_op(&fixture, op_stat("h")).version;
    tick_after(10);
    struct wire_result absent = fixture_do_op(&fixture, op_stat("h"));
    cr_assert(absent.kind == WIRE_RESULT_NIL && absent.version > version);
    cr_assert_eq(base_get_le64(fixture_do_op(&fixture, op_walk(WIRE_OP_COUNT, 0, 9)).bytes.data),
                 0);
    cr_assert(removal_add(1));
    expect("RPUSH h x", "i1");
    cr_assert_eq(fixture_do_op(&fixture, op_stat("h")).number, 0, "the new key has no expiry");
    expect("LLEN h", "i1");
}

TEST_BODY(machine_fields, a_read_waits_only_for_the_fields_that_it_sees, set_up, tear_down)
{
    expect("HSET h soon v never v", "i2");
    expect("HPEXPIRE h 10 FIELDS 1 soon", "*1 i1");
    fixture_sleep(&fixture, 9);
    cr_assert_eq(read_status(line_call("HLEN h")), TORC_OK);
    cr_assert_eq(read_status(fetch_op(WIRE_OP_FIELDS)), TORC_OK);
    fixture_sleep(&fixture, 1);
    cr_assert_eq(read_status(line_call("HGET h never")), TORC_OK);
    cr_assert_eq(read_status(line_call("HGET h soon")), TORC_STALE);
    cr_assert_eq(read_status(line_call("HLEN h")), TORC_STALE);
    cr_assert_eq(read_status(fetch_op(WIRE_OP_FIELDS)), TORC_STALE);
    tick_after(0);
    cr_assert_eq(read_status(line_call("HGET h soon")), TORC_OK);
    cr_assert_eq(read_status(fetch_op(WIRE_OP_FIELDS)), TORC_OK);
}

TEST_BODY(machine_fields, older_routers_get_no_head_and_no_new_command, set_up, tear_down)
{
    expect("HSETEX h PX 10 FIELDS 1 f v", "i1");
    cr_assert_eq(fixture_do_op(&fixture, fetch_op(0)).kind, WIRE_RESULT_ERROR);
    cr_assert_eq(fixture_do_op(&fixture, fetch_op(WIRE_OP_FIELDS)).kind, WIRE_RESULT_COLLECTION);
    struct wire_op call = line_call("HGETDEL h FIELDS 1 f");
    call.flags = 0;
    cr_assert_eq(fixture_do_op(&fixture, call).kind, WIRE_RESULT_ERROR);
    expect("HGET h f", "v");
}

TEST_BODY(machine_fields, a_check_fails_from_its_time_on, set_up, tear_down)
{
    expect("HSET h soon v never v", "i2");
    expect("HPEXPIRE h 10 FIELDS 1 soon", "*1 i1");
    uint64_t at_ms = base_hlc_to_ms(fixture.stamp) + 10;
    tick_after(9);
    cr_assert(holds(check_op(0, at_ms)) && holds(check_op(WIRE_OP_WATCH, 0)));
    tick_after(1);
    cr_assert(!holds(check_op(0, at_ms)) && !holds(check_op(WIRE_OP_WATCH, 0)));
    cr_assert(holds(check_op(0, 0)) && holds(check_op(0, at_ms + 1)));
}

TEST_BODY(machine_fields, a_lock_keeps_a_field, set_up, tear_down)
{
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {1, 1, 1}, 1};
    expect("HSET h soon v never v", "i2");
    expect("HPEXPIRE h 10 FIELDS 1 soon", "*1 i1");
    const struct wire_op ops[] = {check_op(0, base_hlc_to_ms(fixture.stamp) + 10),
                                  op_put("other", "v")};
    fixture_prepare(&fixture, &attempt, ops, 2);
    apply();
    tick_after(20);
    cr_assert_not(removal_add(1));
    expect("HGET h soon", "v");
    expect("HPTTL h FIELDS 1 soon", "*1 i0");
    fixture_commit(&fixture, &attempt);
    apply();
    expect("HGET h soon", "n");
    cr_assert(removal_add(1));
    apply();
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
}

TEST_BODY(machine_fields, an_absolute_time_follows_a_clock_that_is_ahead, set_up, tear_down)
{
    expect("HSET h f v", "i1");
    struct wire_op call = line_call("HPEXPIREAT h 5000000 FIELDS 1 f");
    call.a |= UINT64_C(7000) << WIRE_CALL_AHEAD_SHIFT;
    fixture_do_op(&fixture, call);
    expect("HPEXPIRETIME h FIELDS 1 f", "*1 i5007000");
}

/* Each entry waits for its pages before it changes anything, and a client's write between search and entry does
 * not void it. */
TEST_BODY(machine_fields, a_mass_expiry_goes_in_bounded_entries, set_up, tear_down)
{
    expect("HSET h stays v", "i1");
    uint64_t added = info().added;
    expect("HSETEX h PX 10 FIELDS 500 1..500:a#,v", "i1");
    expect("HSETEX h PX 10 FIELDS 500 1..500:b#,v", "i1");
    expect("HSETEX h PX 10 FIELDS 500 1..500:c#,v", "i1");
    cr_assert_eq(info().added - added, 1500 + 1 /* index row */);
    fixture_do_op(&fixture, op_put_for("behind", "v", 11));
    tick_after(11);
    uint64_t removed = info().removed;
    cr_assert(removal_add(1));
    apply();
    cr_assert_eq(info().removed - removed, SHARD_SHARE_LOAD + 1, "a key behind the hash goes too");
    cr_assert(info().is_behind);

    struct wire_op write = line_call("HSET h stays w");
    fixture_request(&fixture, &write, 1);
    cr_assert(removal_add(4));
    apply();
    cr_assert_eq(info().removed - removed, 5 * SHARD_SHARE_LOAD + 1);
    expect("HLEN h", "i1");

    fixture_reopen(&fixture);
    cr_assert(removal_add(1));
    cr_assert_eq(fixture_apply_cold(&fixture), 0);
    cr_assert_not(removal_add(1));
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
    expect("HGET h stays", "w");
}

TEST_BODY(machine_fields, the_index_row_follows_the_earlier_expiry, set_up, tear_down)
{
    expect("HSET h 1 v 2 v 3 v", "i3");
    expect("HPEXPIRE h 10 FIELDS 1 1", "*1 i1");
    expect("HPEXPIRE h 30 FIELDS 1 2", "*1 i1");
    fixture_do_op(&fixture, op_expire("h", WIRE_IF_ALWAYS, 20));
    tick_after(10);
    cr_assert(removal_add(1));
    apply();
    cr_assert_not(removal_add(1));
    cr_assert_eq(info().due_ms, base_hlc_to_ms(fixture.stamp) + 10);
    fixture_do_op(&fixture, op_persist("h"));
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 1);
    fixture_do_op(&fixture, op_put("h", "a string"));
    cr_assert_eq(fixture_space_count(&fixture, 'e'), 0);
}

/* Returns the kinds of the changes, and checks that older routers would know all of them. */
static unsigned kinds_take(struct shard_changes *changes)
{
    struct base_bytes rest = base_builder_bytes(&changes->list);
    unsigned kinds = 0;
    for (size_t at = 0; at < rest.size; at += 4U + base_get_le16(rest.data + at + 2))
        cr_assert_leq(rest.data[at], WIRE_CHANGE_ORIGIN);
    for (struct wire_change change; wire_change_next(&rest, &change);)
        kinds |= wire_change_is_expiry(change.kind) ? 1U << change.kind : 0;
    changes->list.size = 0;
    return kinds;
}

TEST_BODY(machine_fields, routers_hear_of_expired_fields, set_up, tear_down)
{
    struct shard_changes changes = {.list = base_builder_empty(fixture.allocator)};
    shard_machine_note_changes(fixture.machine, &changes);
    expect("HSETEX h PX 10 FIELDS 1 1 v", "i1");
    expect("HSETEX h PX 20 FIELDS 1 2 v", "i1");
    expect("HSETEX h PX 30 FIELDS 1 3 v", "i1");
    cr_assert_eq(kinds_take(&changes), 0);
    tick_after(10);
    cr_assert(removal_add(1));
    apply();
    cr_assert_eq(kinds_take(&changes), 1U << WIRE_CHANGE_FIELDS_EXPIRED);
    tick_after(10);
    expect("HSETEX h PX 5 FIELDS 1 2 v", "i1");
    cr_assert_eq(kinds_take(&changes), 1U << WIRE_CHANGE_FIELDS_EXPIRED);
    tick_after(10);
    cr_assert(removal_add(1));
    apply();
    cr_assert_eq(kinds_take(&changes), 1U << WIRE_CHANGE_ALL_FIELDS_EXPIRED);
    shard_machine_note_changes(fixture.machine, NULL);
    base_builder_fini(&changes.list);
}
