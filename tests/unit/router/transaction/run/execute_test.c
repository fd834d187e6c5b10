#include "router/transaction/run/execute.h"

#include <criterion/criterion.h>
#include <string.h>

#include "tests/unit/router/small_router.h"

static struct counting counting;
static struct router *router;
static struct router_batch *batch;

/* Begins the batch of these commands. No node answers its reads. */
static void begin(const char *commands)
{
    struct router_config config = small_config();
    bool closed = false;
    router = router_new(counting_init(&counting), &config, 1);
    small_send(router, small_open(router), commands);
    (void)small_end_turn(router, &closed);
    batch = router_transactions_of(router)->first->batch;
}

static void end(void)
{
    router_free(router);
    counting_fini(&counting);
}

/* Answers all reads: no key exists. */
static void rows_fill(void)
{
    const struct wire_result absent = {.kind = WIRE_RESULT_NIL};
    for (size_t i = 0; i < batch->space.count; i++) {
        struct router_row *row = batch->space.rows[i];
        if (row->wanted != row->read)
            cr_assert(router_workspace_fill(&batch->space, row, &absent, 1 /* clock */));
    }
    batch->space.wanted = NULL;
}

/* Runs a statement of the batch's transaction. `reply` NULL: it must wait for rows. */
static void expect(size_t statement, const char *reply)
{
    struct base_builder out = base_builder_empty(router->allocator);
    enum router_progress progress = router_execute(&(struct router_execution){
        batch, &batch->first->statements.list[statement], 2 /* protocol */, &out});
    cr_assert_eq(progress, reply == NULL ? ROUTER_WAITS : ROUTER_DONE);
    cr_assert(
        base_bytes_equal(base_builder_bytes(&out), base_bytes_text(reply == NULL ? "" : reply)),
        "%zu: %.*s", statement, (int)out.size, (const char *)out.data);
    base_builder_fini(&out);
}

/* A failed MSETNX writes none of its keys, and the commands behind it still run. */
Test(execute, commands_see_earlier_writes)
{
    begin("MULTI\r\nINCR b\r\nMSETNX a 5 b 5\r\nMSETNX c 6 d 7\r\nMGET a b c\r\nEXEC\r\n");
    rows_fill();
    expect(0, ":1\r\n");
    expect(1, ":0\r\n");
    expect(2, ":1\r\n");
    expect(3, "*3\r\n$-1\r\n$1\r\n1\r\n$1\r\n6\r\n");
    end();
}

Test(execute, a_command_changes_nothing_until_its_rows_are_there)
{
    begin("MULTI\r\nINCR a\r\nRENAMENX a b\r\nEXEC\r\n");
    rows_fill();
    expect(0, ":1\r\n");
    expect(1, NULL);
    cr_assert(batch->space.rows[0]->now.live && !batch->space.rows[1]->written);
    rows_fill();
    expect(1, ":1\r\n");
    cr_assert(!batch->space.rows[0]->now.live && batch->space.rows[1]->now.live);
    end();
}
