#include <criterion/criterion.h>

#include "lib/base/hlc.h"
#include "router/transaction/commit/commit.h"
#include "router/transaction/state/workspace.h"

static struct router_workspace space;

/* Runs an operation on "k". If it needs the key, a node answers `stored` at the time 1000 ms. */
static const struct wire_result *run(struct wire_op op, struct wire_result stored)
{
    if (space.allocator == NULL)
        space = router_workspace_empty(base_allocator_system());
    space.whole_size_max = UINT32_MAX;
    op.key = base_bytes_text("k");
    router_workspace_want_for(&space, &op);
    if (space.wanted != NULL)
        router_workspace_fill(&space, space.wanted, &stored, base_hlc_from_ms(1000));
    space.wanted = NULL;
    return router_workspace_run(&space, &op, 100);
}

/* Returns the operations of the commit, without keys and values. Type 0: there is no more. */
static const struct wire_op *commit(void)
{
    static struct wire_op ops[3];
    struct base_builder bytes = base_builder_empty(space.allocator);
    struct router_commit encoded = {.ops = &bytes, .pages_size_max = SIZE_MAX};
    for (size_t i = 0; i < space.count; i++)
        router_commit_check(&encoded, space.rows[i]);
    for (size_t i = 0; i < space.count; i++)
        router_commit_write(&encoded, space.rows[i]);
    size_t count = encoded.op_count, cursor = 0;
    for (size_t i = 0; i < count; i++)
        cr_assert(wire_op_next(&(struct wire_request){.ops = base_builder_bytes(&bytes)}, &cursor,
                               &ops[i]));
    base_builder_fini(&bytes);
    router_workspace_fini(&space);
    return ops;
}

static const struct wire_result absent = {.kind = WIRE_RESULT_NIL, .version = 3};

/* A key that is only overwritten conflicts with nobody, and its expiry is by its group's clock. */
Test(workspace, a_blind_write_needs_no_check)
{
    run((struct wire_op){.type = WIRE_OP_PUT,
                         .expiry_mode = WIRE_EXPIRY_RELATIVE,
                         .b = 50,
                         .value = base_bytes_text("7")},
        absent);
    cr_assert_eq(run((struct wire_op){.type = WIRE_OP_ADD, .a = 1}, absent)->number, 8);
    const struct wire_op *ops = commit();
    cr_assert(ops[0].type == WIRE_OP_PUT && ops[0].expiry_mode == WIRE_EXPIRY_ABSOLUTE &&
              ops[0].b == 1050 && ops[1].type == 0);
}

/* If the value is read later than the size, it must have the version that the commit checks. */
Test(workspace, a_second_read_must_find_the_first_version)
{
    struct wire_result value = {
        .kind = WIRE_RESULT_BYTES, .version = 6, .bytes = base_bytes_text("v")};
    run((struct wire_op){.type = WIRE_OP_STAT},
        (struct wire_result){
            .kind = WIRE_RESULT_STAT, .version = 5, .bytes = base_bytes_of("\1\0\0\0\0\0\0", 8)});
    struct router_row *row = space.rows[0];
    router_workspace_want(&space, row, ROUTER_DEPTH_VALUE);
    cr_assert_not(router_workspace_fill(&space, row, &value, 1 /* clock */));
    cr_assert_not(router_workspace_fill(&space, row, &absent, 1 /* clock */));
    value.version = 5;
    cr_assert(router_workspace_fill(&space, row, &value, 1 /* clock */));
    const struct wire_op *ops = commit();
    cr_assert(ops[0].condition == WIRE_IF_VERSION && ops[0].a == 5 && ops[1].type == 0);
}

/* A key that came and went within the workspace still gets a new version, for WATCH. */
Test(workspace, a_passing_key_leaves_a_trace)
{
    run((struct wire_op){.type = WIRE_OP_ADD, .a = 1}, absent);
    cr_assert_eq(run((struct wire_op){.type = WIRE_OP_DELETE}, absent)->number, 1);
    const struct wire_op *ops = commit();
    cr_assert(ops[0].condition == WIRE_IF_ABSENT && ops[1].type == WIRE_OP_PUT &&
              ops[1].expiry_mode == WIRE_EXPIRY_ABSOLUTE && ops[1].b == 0);
}

/* After a read of its head, the value of a key is still missing. */
Test(workspace, an_operation_that_misses_its_row_wants_it_and_changes_nothing)
{
    const struct wire_op append = {
        .type = WIRE_OP_APPEND, .key = base_bytes_text("k"), .value = base_bytes_text("w")};
    run((struct wire_op){.type = WIRE_OP_STAT},
        (struct wire_result){.kind = WIRE_RESULT_STAT,
                             .bytes = base_bytes_of("\1\0\0\0\0\0\0", 8)});
    cr_assert_null(router_workspace_run(&space, &append, 100));
    struct router_row *row = space.wanted;
    cr_assert(row != NULL && row->wanted == ROUTER_DEPTH_VALUE && !row->written);
    const struct wire_result value = {.kind = WIRE_RESULT_BYTES, .bytes = base_bytes_text("v")};
    cr_assert(router_workspace_fill(&space, row, &value, 1 /* clock */));
    cr_assert_eq(router_workspace_run(&space, &append, 100)->number, 2);
    cr_assert(base_bytes_equal(row->now.value, base_bytes_text("vw")));
    router_workspace_fini(&space);
}

static const struct wire_op expire = {
    .type = WIRE_OP_EXPIRE, .expiry_mode = WIRE_EXPIRY_RELATIVE, .b = 50};
static const struct wire_result head = {
    .kind = WIRE_RESULT_STAT, .version = 5, .bytes = {(const uint8_t *)"\1\0\0\0\0\0\0", 8}};

/* A new expiry needs neither a read nor a write of the value. */
Test(workspace, an_expiry_is_committed_alone)
{
    cr_assert_eq(run(expire, head)->number, 1);
    cr_assert_eq(space.rows[0]->read, ROUTER_DEPTH_STAT);
    const struct wire_op *ops = commit();
    cr_assert(ops[0].condition == WIRE_IF_VERSION && ops[1].type == WIRE_OP_EXPIRE &&
              ops[1].b == 1050);
}

Test(workspace, a_passing_expiry_leaves_a_trace)
{
    run(expire, head);
    cr_assert_eq(run((struct wire_op){.type = WIRE_OP_PERSIST}, head)->number, 1);
    cr_assert_eq(commit()[1].type, WIRE_OP_APPEND);
}

Test(workspace, a_value_that_is_read_later_has_the_new_expiry)
{
    const struct wire_result value = {
        .kind = WIRE_RESULT_BYTES, .version = 5, .bytes = base_bytes_text("7")};
    run(expire, head);
    cr_assert_eq(run((struct wire_op){.type = WIRE_OP_ADD, .a = 1}, value)->number, 8);
    const struct wire_op *ops = commit();
    cr_assert(ops[1].type == WIRE_OP_PUT && ops[1].b == 1050);
}
