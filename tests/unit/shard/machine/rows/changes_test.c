#include "shard/machine/rows/changes.h"

#include <stdio.h>

#include "tests/lib/machine_fixture.h"
#include "tests/lib/test_body.h"

static struct fixture fixture;
static struct shard_changes changes;

static void begin(void)
{
    fixture_init(&fixture);
    changes = (struct shard_changes){.list = base_builder_empty(fixture.allocator)};
    shard_machine_note_changes(fixture.machine, &changes);
}

static void end(void)
{
    base_builder_fini(&changes.list);
    fixture_fini(&fixture);
}

/* Takes the changes. Each is a letter for its kind, and its key. */
static void expect(const char *wanted)
{
    char found[64] = "";
    struct base_bytes rest = base_builder_bytes(&changes.list);
    for (struct wire_change change; wire_change_next(&rest, &change);) {
        size_t at = strlen(found);
        if (change.kind != WIRE_CHANGE_ORIGIN)
            snprintf(found + at, sizeof(found) - at, "%c%.*s ", " WEAV"[change.kind],
                     (int)change.name.size,
                     change.name.size > 0 ? (const char *)change.name.data : "");
    }
    cr_assert_str_eq(found, wanted);
    changes.list.size = 0;
}

#define TEST(name) TEST_BODY(changes, name, begin, end)

TEST(only_real_changes_are_noted)
{
    fixture_do_op(&fixture, op_put_for("k", "1", 10));
    fixture_do_op(&fixture, op_delete("none"));
    expect("Wk ");
    fixture_sleep(&fixture, 20);
    fixture_do_op(&fixture, op_add("k", 1));
    expect("Ek Wk ");
}

TEST(a_transaction_is_noted_at_its_prepare)
{
    const struct txn_attempt attempt = {FIXTURE_GROUP + 1, {1, 1, 1}, 1};
    const struct wire_op ops[] = {op_get("read"), op_put("k", "1")};
    fixture_prepare(&fixture, &attempt, ops, 2);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    expect("Wk ");
    fixture_commit(&fixture, &attempt);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    cr_assert(bytes_are(fixture_do_op(&fixture, op_get("k")).bytes, "1"));
    expect("");
}

TEST(a_vnode_that_is_handed_over_is_noted)
{
    const struct move_entry entry = {.kind = MOVE_ENTRY_SEAL,
                                     .vnode = 3,
                                     .copy = {2, 1, {3, 1, 1}, 1},
                                     .sender = {5, 1, 1},
                                     .to = FIXTURE_GROUP + 1};
    fixture_move(&fixture, &entry);
    fixture_apply(&fixture);
    fixture_write(&fixture);
    expect("V ");
}
